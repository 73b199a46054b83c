# SPDX-License-Identifier: ISC

noinst_LTLIBRARIES += libkith_registry.la
libkith_registry_la_SOURCES = \
	%D%/batch.c \
	%D%/batch.h \
	%D%/check.c \
	%D%/check.h \
	%D%/check_codes.c \
	%D%/check_codes.h \
	%D%/check_note.c \
	%D%/check_target.c \
	%D%/check_target.h \
	%D%/checks.c \
	%D%/checks.h \
	%D%/checks_find.c \
	%D%/checks_in.h \
	%D%/checks_keep.c \
	%D%/checks_ttl.c \
	%D%/checks_verdict.c \
	%D%/claim.c \
	%D%/claim.h \
	%D%/claim_rules.c \
	%D%/claim_rules.h \
	%D%/definition.c \
	%D%/definition.h \
	%D%/definition_write.c \
	%D%/external_rules.c \
	%D%/external_rules.h \
	%D%/ignored.c \
	%D%/ignored.h \
	%D%/losses.c \
	%D%/losses.h \
	%D%/meta_write.c \
	%D%/meta_write.h \
	%D%/offers.c \
	%D%/offers.h \
	%D%/offers_address.c \
	%D%/offers_boot.c \
	%D%/offers_check.c \
	%D%/offers_drained.c \
	%D%/offers_in.h \
	%D%/offers_keep.c \
	%D%/offers_queue.c \
	%D%/offers_queue.h \
	%D%/offers_session.c \
	%D%/offers_sockets.c \
	%D%/offers_tags.c \
	%D%/offers_twin.c \
	%D%/offers_unsigned.c \
	%D%/offers_withheld.c \
	%D%/override.c \
	%D%/override.h \
	%D%/override_copy.c \
	%D%/override_copy.h \
	%D%/overrides.c \
	%D%/overrides.h \
	%D%/overrides_set.c \
	%D%/owner.c \
	%D%/owner.h \
	%D%/published.c \
	%D%/published.h \
	%D%/role.c \
	%D%/role.h \
	%D%/share.c \
	%D%/share.h \
	%D%/share_rules.c \
	%D%/share_rules.h \
	%D%/warm_up.c \
	%D%/warm_up.h \
	%D%/timed_drain.c \
	%D%/timed_drain.h

EXTRA_DIST += %D%/README.md
