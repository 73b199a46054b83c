# SPDX-License-Identifier: ISC
#
# The public functions that change no node, and libkith itself: the archives of base, wire, seal, core,
# lib, files, host, agent and the directory of query behind the names in libkith.map.
# A public function is added to include/kith/, to the map and to a manual page.

noinst_LTLIBRARIES += libkith_lib.la
libkith_lib_la_SOURCES = \
	%D%/reads.c \
	%D%/services.c \
	%D%/tags.c \
	%D%/trust.c \
	%D%/words.c

kithincludedir = $(includedir)/kith
kithinclude_HEADERS = \
	include/kith/agent.h \
	include/kith/broadcast.h \
	include/kith/client.h \
	include/kith/kith.h \
	include/kith/mesh.h \
	include/kith/path.h \
	include/kith/rotation.h \
	include/kith/service.h \
	include/kith/stats.h \
	include/kith/tags.h \
	include/kith/trust.h \
	include/kith/types.h

# The rooms as archives, for whatever needs their inside: unit tests, fuzzers, the simulator.
room_libs = libkith_lib.la libkith_core.la libkith_seal.la libkith_wire.la libkith_base.la

lib_LTLIBRARIES += libkith.la
libkith_la_SOURCES =
libkith_la_LIBADD = $(agent_libs) $(room_libs) $(SODIUM_LIBS) $(MSGPACK_LIBS) $(PTHREAD_LIBS)
libkith_la_DEPENDENCIES = $(agent_libs) $(room_libs) %D%/libkith.map
libkith_la_LDFLAGS = $(lib_ldflags) -version-info $(LIBKITH_VERSION_INFO)
if HAVE_VERSION_SCRIPT
libkith_la_LDFLAGS += -Wl,--version-script=$(srcdir)/%D%/libkith.map
endif

# The CMake package of both libraries. make fills it in, because configure leaves ${prefix} in paths.
cmakedir = $(libdir)/cmake/kith
cmake_DATA = kith-config.cmake kith-config-version.cmake
cmake_templates = %D%/kith-config.cmake.in %D%/kith-config-version.cmake.in
$(cmake_DATA): $(cmake_templates) Makefile
	$(AM_V_GEN)sed -e 's|[@]libdir@|$(libdir)|' -e 's|[@]includedir@|$(includedir)|' \
		-e 's|[@]version@|$(PACKAGE_VERSION)|' $(srcdir)/%D%/$@.in >$@
CLEANFILES += $(cmake_DATA)

EXTRA_DIST += %D%/README.md %D%/libkith.map $(cmake_templates)
