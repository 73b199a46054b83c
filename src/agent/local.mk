# SPDX-License-Identifier: ISC
#
# The functions of kith/agent.h; a part of libkith.

noinst_LTLIBRARIES += libkith_agent.la
libkith_agent_la_SOURCES = \
	%D%/agent.h \
	%D%/commands.c \
	%D%/events.c \
	%D%/events.h \
	%D%/follow.c \
	%D%/follow.h \
	%D%/fork.c \
	%D%/fork.h \
	%D%/loop.c \
	%D%/open.c \
	%D%/pick.c \
	%D%/pick.h \
	%D%/poller.c \
	%D%/poller.h \
	%D%/services.c \
	%D%/services.h \
	%D%/settings.c \
	%D%/settings.h \
	%D%/transport.c

agent_libs = libkith_agent.la libkith_host.la libkith_files.la libkith_directory.la

EXTRA_DIST += %D%/README.md
