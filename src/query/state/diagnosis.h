/* SPDX-License-Identifier: ISC */
/* query/state/diagnosis.h: what the evidence about a member means, for kith why and the history. */
#ifndef KITH_QUERY_STATE_DIAGNOSIS_H
#define KITH_QUERY_STATE_DIAGNOSIS_H

#include "query/state/state.h"

/* A row of KITH_CALL_VERDICTS. The word NODE in the hint stands for the member. */
struct kith_diagnosis {
	const char *word, *text, *hint;
};

const struct kith_diagnosis *kith_diagnose(const struct kith_app *s, const struct kith_member *m);
/* Returns the diagnosis of a member that was dropped for its expired certificate. */
const struct kith_diagnosis *kith_diagnose_expired(void);

#endif
