/* SPDX-License-Identifier: ISC */
/* containers/registration.h: decides the next request to kithd for one id, without I/O. */
#ifndef KITH_CONTAINERS_REGISTRATION_H
#define KITH_CONTAINERS_REGISTRATION_H

#include "containers/service.h"

/* Who has the id in kithd. */
enum kith_holder { KITH_HOLDER_UNKNOWN, KITH_HOLDER_NONE, KITH_HOLDER_OTHER, KITH_HOLDER_ENGINE };
/* Which arguments of struct kith_labelled this process has registered. */
enum kith_sent { KITH_SENT_NOTHING, KITH_SENT_BARE, KITH_SENT_FULL };

/* Starts as all zeros. */
struct kith_registration {
	enum kith_holder holder;
	enum kith_sent sent;
	bool is_passing;	    /* the TTL check, as kithd has it */
	char note[KITH_FAULT_SIZE]; /* of the last report */
	int64_t renew_at_ms, paused_until_ms;
	char refusal[KITH_FAULT_SIZE]; /* kithd's reason against the full arguments; "": none */
	int64_t retry_at_ms, retry_gap_ms;
};

struct kith_wish {
	bool is_wanted;	  /* a container has the id */
	bool may_remove;  /* none has it, and that is certain */
	const char *note; /* "": it passes; NULL: its health is not known yet */
};

enum kith_step_kind {
	KITH_STEP_WAIT,
	KITH_STEP_AUDIT, /* ask kithd who has the id */
	KITH_STEP_FORGET,
	KITH_STEP_REGISTER,
	KITH_STEP_REGISTER_BARE,
	KITH_STEP_REPORT,
	KITH_STEP_DEREGISTER
};

struct kith_step {
	enum kith_step_kind kind;
	bool is_urgent;	  /* it takes a passing instance out of the answers */
	const char *note; /* of a report; borrowed from the wish or the registration */
	int64_t due_ms;	  /* of a wait: when to ask again at the latest */
};

struct kith_step kith_registration_step(const struct kith_registration *r, struct kith_wish wish,
					int64_t now_ms);
/* Notes that a step is being sent, so that a change meanwhile makes it due again. */
void kith_registration_begin(struct kith_registration *r, struct kith_step step, int64_t now_ms);
/* Takes kithd's success. */
void kith_registration_succeed(struct kith_registration *r, enum kith_step_kind kind);
/* Takes a refusal. Without a `message`, the same request may succeed in a moment. */
void kith_registration_fail(struct kith_registration *r, enum kith_step_kind kind,
			    const char *message, int64_t now_ms);
/* Takes kithd's own account of the id. */
void kith_registration_audit(struct kith_registration *r, enum kith_holder holder, bool is_passing);
/* The arguments have changed. */
void kith_registration_redefine(struct kith_registration *r);

#endif
