# SPDX-License-Identifier: ISC
#
# kith. It speaks the RPC, signs, and writes the files of a member, so it links the inside of seal
# and files, never libkith. All but main() is an archive, which the unit tests link too.

noinst_LTLIBRARIES += libkith_cli.la
libkith_cli_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE \
	-DKITH_CONFIG_DIR='"$(sysconfdir)/kith"' -DKITH_STATE_DIR='"$(localstatedir)/lib/kith"' \
	-DKITH_RUN_DIR='"$(runstatedir)/kith"' -DKITH_SBIN_DIR='"$(sbindir)"'
libkith_cli_la_SOURCES = \
	%D%/admit.c \
	%D%/admit.h \
	%D%/admit_io.c \
	%D%/admit_io.h \
	%D%/answer.c \
	%D%/answer.h \
	%D%/args.c \
	%D%/args.h \
	%D%/ask.c \
	%D%/ask.h \
	%D%/caller.c \
	%D%/caller.h \
	%D%/change.c \
	%D%/change.h \
	%D%/child.c \
	%D%/child.h \
	%D%/cli.c \
	%D%/cli.h \
	%D%/cmd_admit.c \
	%D%/cmd_authority.c \
	%D%/cmd_check.c \
	%D%/cmd_completion.c \
	%D%/cmd_config.c \
	%D%/cmd_demo.c \
	%D%/cmd_deregister.c \
	%D%/cmd_dns.c \
	%D%/cmd_drain.c \
	%D%/cmd_forget.c \
	%D%/cmd_help.c \
	%D%/cmd_init.c \
	%D%/cmd_issued.c \
	%D%/cmd_join.c \
	%D%/cmd_key.c \
	%D%/cmd_leave.c \
	%D%/cmd_members.c \
	%D%/cmd_pick.c \
	%D%/cmd_ping.c \
	%D%/cmd_register.c \
	%D%/cmd_release.c \
	%D%/cmd_reload.c \
	%D%/cmd_renew.c \
	%D%/cmd_revoke.c \
	%D%/cmd_rtt.c \
	%D%/cmd_run.c \
	%D%/cmd_services.c \
	%D%/cmd_stats.c \
	%D%/cmd_status.c \
	%D%/cmd_tag.c \
	%D%/cmd_ticket.c \
	%D%/cmd_undrain.c \
	%D%/cmd_version.c \
	%D%/cmd_wait.c \
	%D%/cmd_watch.c \
	%D%/cmd_why.c \
	%D%/define.c \
	%D%/define.h \
	%D%/demo_cluster.c \
	%D%/demo_cluster.h \
	%D%/dispatch.c \
	%D%/dispatch.h \
	%D%/install.c \
	%D%/install.h \
	%D%/issued.c \
	%D%/issued.h \
	%D%/pages.c \
	%D%/pages.h \
	%D%/passphrase.c \
	%D%/passphrase.h \
	%D%/place.c \
	%D%/place.h \
	%D%/spawn.c \
	%D%/spawn.h \
	%D%/text.c \
	%D%/text.h \
	%D%/ticket.c \
	%D%/ticket.h \
	%D%/verb.c \
	%D%/verb.h \
	%D%/vouch.c \
	%D%/vouch.h \
	%D%/why.c \
	%D%/why.h

cli_libs = libkith_cli.la libkith_exchange.la libkith_json.la libkith_files.la libkith_wire.la \
	libkith_seal.la libkith_base.la \
	$(MSGPACK_LIBS) $(SODIUM_LIBS)

bin_PROGRAMS += kith
kith_SOURCES = %D%/main.c
kith_LDADD = $(cli_libs)
