# SPDX-License-Identifier: ISC
#
# kith. It speaks the RPC, signs, and writes the files of a member, so it links the inside of seal
# and files, and the core to verify those files, but never libkith.so.
# All but main() is an archive, which the unit tests link too.

noinst_LTLIBRARIES += libkith_cli.la
libkith_cli_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE \
	-DKITH_CONFIG_DIR='"$(sysconfdir)/kith"' -DKITH_STATE_DIR='"$(localstatedir)/lib/kith"' \
	-DKITH_RUN_DIR='"$(runstatedir)/kith"' -DKITH_SBIN_DIR='"$(sbindir)"'
libkith_cli_la_SOURCES = \
	%D%/admission/admit.c \
	%D%/admission/admit.h \
	%D%/admission/admit_io.c \
	%D%/admission/admit_io.h \
	%D%/admission/authority_file.c \
	%D%/admission/authority_file.h \
	%D%/admission/chain.c \
	%D%/admission/chain.h \
	%D%/admission/confirm.c \
	%D%/admission/confirm.h \
	%D%/admission/current_key.c \
	%D%/admission/current_key.h \
	%D%/admission/current_scope.c \
	%D%/admission/current_scope.h \
	%D%/admission/delivery.c \
	%D%/admission/delivery.h \
	%D%/admission/file_failure.c \
	%D%/admission/file_failure.h \
	%D%/admission/first_host.c \
	%D%/admission/first_host.h \
	%D%/admission/former.c \
	%D%/admission/former.h \
	%D%/admission/impact.c \
	%D%/admission/impact.h \
	%D%/admission/install.c \
	%D%/admission/install.h \
	%D%/admission/issued.c \
	%D%/admission/issued.h \
	%D%/admission/keys.c \
	%D%/admission/keys.h \
	%D%/admission/limits.c \
	%D%/admission/limits.h \
	%D%/admission/log_file.c \
	%D%/admission/log_file.h \
	%D%/admission/loss.c \
	%D%/admission/loss.h \
	%D%/admission/mend.c \
	%D%/admission/mend.h \
	%D%/admission/passphrase.c \
	%D%/admission/passphrase.h \
	%D%/admission/pool.c \
	%D%/admission/pool.h \
	%D%/admission/remote.c \
	%D%/admission/remote.h \
	%D%/admission/renewer.c \
	%D%/admission/renewer.h \
	%D%/admission/renewer_dates.c \
	%D%/admission/renewer_dates.h \
	%D%/admission/renewer_new.c \
	%D%/admission/renewer_new.h \
	%D%/admission/retire.c \
	%D%/admission/retire.h \
	%D%/admission/revocation.c \
	%D%/admission/revocation.h \
	%D%/admission/rotation.c \
	%D%/admission/rotation.h \
	%D%/admission/rotation_report.c \
	%D%/admission/rotation_report.h \
	%D%/admission/running.c \
	%D%/admission/running.h \
	%D%/admission/scripted.c \
	%D%/admission/scripted.h \
	%D%/admission/seeds.c \
	%D%/admission/seeds.h \
	%D%/admission/signed.c \
	%D%/admission/signed.h \
	%D%/admission/standing.c \
	%D%/admission/standing.h \
	%D%/admission/target.c \
	%D%/admission/target.h \
	%D%/admission/vouch.c \
	%D%/admission/vouch.h \
	%D%/common/answer.c \
	%D%/common/answer.h \
	%D%/common/args.c \
	%D%/common/args.h \
	%D%/common/cli.c \
	%D%/common/cli.h \
	%D%/common/text.c \
	%D%/common/text.h \
	%D%/dispatch.c \
	%D%/dispatch.h \
	%D%/handle/cursors.c \
	%D%/handle/cursors.h \
	%D%/handle/handlers.c \
	%D%/handle/handlers.h \
	%D%/handle/invocation.c \
	%D%/handle/invocation.h \
	%D%/handle/script.c \
	%D%/handle/script.h \
	%D%/handle/supervisor.c \
	%D%/handle/supervisor.h \
	%D%/handle/waiting.c \
	%D%/handle/waiting.h \
	%D%/handle/worker.c \
	%D%/handle/worker.h \
	%D%/host/channels.c \
	%D%/host/channels.h \
	%D%/host/child.c \
	%D%/host/child.h \
	%D%/host/descendants.c \
	%D%/host/descendants.h \
	%D%/host/keeper.c \
	%D%/host/keeper.h \
	%D%/host/place.c \
	%D%/host/place.h \
	%D%/host/signals.c \
	%D%/host/signals.h \
	%D%/host/spawn.c \
	%D%/host/spawn.h \
	%D%/host/ssh.c \
	%D%/host/ssh.h \
	%D%/rpc/ask.c \
	%D%/rpc/ask.h \
	%D%/rpc/caller.c \
	%D%/rpc/caller.h \
	%D%/rpc/change.c \
	%D%/rpc/change.h \
	%D%/rpc/content.c \
	%D%/rpc/content.h \
	%D%/rpc/define.c \
	%D%/rpc/define.h \
	%D%/rpc/fleet.c \
	%D%/rpc/fleet.h \
	%D%/rpc/import.c \
	%D%/rpc/import.h \
	%D%/rpc/on_change.c \
	%D%/rpc/on_change.h \
	%D%/rpc/pages.c \
	%D%/rpc/pages.h \
	%D%/rpc/ready.c \
	%D%/rpc/ready.h \
	%D%/rpc/why.c \
	%D%/rpc/why.h \
	%D%/verbs/cmd_admit.c \
	%D%/verbs/cmd_authority.c \
	%D%/verbs/cmd_chaos.c \
	%D%/verbs/cmd_check.c \
	%D%/verbs/cmd_completion.c \
	%D%/verbs/cmd_config.c \
	%D%/verbs/cmd_demo.c \
	%D%/verbs/cmd_deregister.c \
	%D%/verbs/cmd_dns.c \
	%D%/verbs/cmd_drain.c \
	%D%/verbs/cmd_failover.c \
	%D%/verbs/cmd_event.c \
	%D%/verbs/cmd_forget.c \
	%D%/verbs/cmd_handle.c \
	%D%/verbs/cmd_help.c \
	%D%/verbs/cmd_history.c \
	%D%/verbs/cmd_init.c \
	%D%/verbs/cmd_issued.c \
	%D%/verbs/cmd_join.c \
	%D%/verbs/cmd_join.h \
	%D%/verbs/cmd_key.c \
	%D%/verbs/cmd_leave.c \
	%D%/verbs/cmd_members.c \
	%D%/verbs/cmd_pick.c \
	%D%/verbs/cmd_ping.c \
	%D%/verbs/cmd_query.c \
	%D%/verbs/cmd_register.c \
	%D%/verbs/cmd_release.c \
	%D%/verbs/cmd_reload.c \
	%D%/verbs/cmd_remote.c \
	%D%/verbs/cmd_renew.c \
	%D%/verbs/cmd_report.c \
	%D%/verbs/cmd_revoke.c \
	%D%/verbs/cmd_rtt.c \
	%D%/verbs/cmd_run.c \
	%D%/verbs/cmd_services.c \
	%D%/verbs/cmd_start.c \
	%D%/verbs/cmd_stats.c \
	%D%/verbs/cmd_status.c \
	%D%/verbs/cmd_tag.c \
	%D%/verbs/cmd_ticket.c \
	%D%/verbs/cmd_undrain.c \
	%D%/verbs/cmd_version.c \
	%D%/verbs/cmd_wait.c \
	%D%/verbs/cmd_watch.c \
	%D%/verbs/cmd_why.c \
	%D%/verbs/completion.h \
	%D%/verbs/completion_fish.c \
	%D%/verbs/completion_zsh.c \
	%D%/verbs/demo_cluster.c \
	%D%/verbs/demo_cluster.h \
	%D%/verbs/verb.c \
	%D%/verbs/verb.h

cli_libs = libkith_cli.la libkith_exchange.la libkith_json.la libkith_host.la libkith_files.la \
	$(room_libs) $(MSGPACK_LIBS) $(SODIUM_LIBS)

bin_PROGRAMS += kith
kith_SOURCES = %D%/main.c
kith_LDADD = $(cli_libs)

EXTRA_DIST += %D%/README.md
