/* SPDX-License-Identifier: ISC */
/*
 * sim/scenario/verbs_trust.h: those rows of the table in sim/scenario/verbs.c that are about
 * authorities.
 */
#ifndef KITH_SIM_VERBS_TRUST_H
#define KITH_SIM_VERBS_TRUST_H

#include "sim/scenario/verbs.h"

void scenario_run_authority(struct scenario *s, const struct scenario_value *v);
void scenario_run_admit(struct scenario *s, const struct scenario_value *v);
void scenario_run_share(struct scenario *s, const struct scenario_value *v);
void scenario_run_vouch(struct scenario *s, const struct scenario_value *v);
void scenario_run_revoke(struct scenario *s, const struct scenario_value *v);
void scenario_run_retire(struct scenario *s, const struct scenario_value *v);
void scenario_run_convert(struct scenario *s, const struct scenario_value *v);

#endif
