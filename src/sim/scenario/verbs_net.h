/* SPDX-License-Identifier: ISC */
/* sim/scenario/verbs_net.h: the rows of sim/scenario/verbs.c that set network conditions. */
#ifndef KITH_SIM_VERBS_NET_H
#define KITH_SIM_VERBS_NET_H

#include "sim/scenario/verbs.h"

void scenario_run_weather(struct scenario *s, const struct scenario_value *v);
void scenario_run_zone_weather(struct scenario *s, const struct scenario_value *v);
void scenario_run_path_weather(struct scenario *s, const struct scenario_value *v);
void scenario_run_link(struct scenario *s, const struct scenario_value *v);
void scenario_run_star(struct scenario *s, const struct scenario_value *v);
void scenario_run_nat(struct scenario *s, const struct scenario_value *v);
void scenario_run_forward(struct scenario *s, const struct scenario_value *v);
void scenario_run_metered(struct scenario *s, const struct scenario_value *v);
void scenario_run_firewall(struct scenario *s, const struct scenario_value *v);

#endif
