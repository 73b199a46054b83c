/* SPDX-License-Identifier: ISC */
/* api/state/diagnosis.h: what the evidence about a member means, for kith why and the history. */
#ifndef KITH_QUERY_STATE_DIAGNOSIS_H
#define KITH_QUERY_STATE_DIAGNOSIS_H

#include "api/state/state.h"

/* A failure of UDP or TCP counts once it has repeated, because a single one may be chance. */
enum { KITH_SYMPTOM_CONFIRMED = 2, KITH_HINT_TEXT = KITH_NAME_MAX + 256 };

/* A row of KITH_CALL_VERDICTS. The word NODE in the hint stands for the member. */
struct kith_diagnosis {
	const char *word, *text, *hint;
};

const struct kith_diagnosis *kith_diagnose(const struct kith_app *s, const struct kith_member *m);
/* Returns the diagnosis of a member that was dropped for its expired certificate. */
const struct kith_diagnosis *kith_diagnose_expired(void);
/* Returns the hint of d in out, with the member in place of the word NODE. */
const char *kith_diagnosis_hint(const struct kith_app *s, const struct kith_member *m,
				const struct kith_diagnosis *d, char out[KITH_HINT_TEXT]);
/* Returns how often in a row the node has seen this symptom with m. */
uint32_t kith_symptom_count(const struct kith_node *node, const struct kith_member *m,
			    enum kith_symptom_kind kind);
/* Returns whether the cause is an announced restart or shutdown. */
bool kith_diagnosis_is_stop(const struct kith_diagnosis *d);
/* Returns whether m runs a release below the floor; see codec/floor.h. */
bool kith_member_is_too_old(const struct kith_member *m);
/* Returns whether a second process has run under this host's identity in the last seconds. */
bool kith_has_rival(const struct kith_node *node);
/* Return the error of this host that explains a failed seed or a silent member, or NULL. */
const char *kith_seed_send_error(const struct kith_app *s, const struct kith_seed *seed);
const char *kith_member_send_error(const struct kith_app *s, const struct kith_member *m);

#endif
