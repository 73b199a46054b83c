# SPDX-License-Identifier: ISC
#
# The units. Installed when configure was given --with-systemdsystemunitdir.

unit_paths = -e 's|[@]bindir[@]|$(bindir)|g' -e 's|[@]sbindir[@]|$(sbindir)|g' \
	-e 's|[@]sysconfdir[@]|$(sysconfdir)|g'

kithd.service: %D%/kithd.service.in Makefile
	$(AM_V_GEN)$(SED) $(unit_paths) $(srcdir)/%D%/kithd.service.in >$@

kith-handle.service: %D%/kith-handle.service.in Makefile
	$(AM_V_GEN)$(SED) -e 's|[@]bindir[@]|$(bindir)|g' -e 's|[@]sysconfdir[@]|$(sysconfdir)|g' \
		$(srcdir)/%D%/kith-handle.service.in >$@

kith-renew.service: %D%/kith-renew.service.in Makefile
	$(AM_V_GEN)$(SED) -e 's|[@]bindir[@]|$(bindir)|g' $(srcdir)/%D%/kith-renew.service.in >$@

kith-join.service: %D%/kith-join.service.in Makefile
	$(AM_V_GEN)$(SED) $(unit_paths) $(srcdir)/%D%/kith-join.service.in >$@

kith-ready@.service: %D%/kith-ready@.service.in Makefile
	$(AM_V_GEN)$(SED) $(unit_paths) $(srcdir)/%D%/kith-ready@.service.in >$@

kith-containers.service: %D%/kith-containers.service.in Makefile
	$(AM_V_GEN)$(SED) $(unit_paths) $(srcdir)/%D%/kith-containers.service.in >$@

kith-proxy.service: %D%/kith-proxy.service.in Makefile
	$(AM_V_GEN)$(SED) $(unit_paths) $(srcdir)/%D%/kith-proxy.service.in >$@

kithd@.service: %D%/kithd.service.in %D%/instance.sed Makefile
	$(AM_V_GEN)$(SED) -f $(srcdir)/%D%/instance.sed $(unit_paths) $(srcdir)/%D%/kithd.service.in >$@

generated_units = kithd.service kithd@.service kith-handle.service kith-renew.service kith-join.service \
	kith-ready@.service kith-containers.service kith-proxy.service
check_DATA += $(generated_units)
CLEANFILES += $(generated_units)

if SYSTEMD
systemdsystemunit_DATA = $(generated_units) %D%/kithd.socket %D%/kithd-bridges.socket \
	%D%/kith-shutdown.service \
	%D%/kith-renew.timer %D%/kith-lookup@.service %D%/kith-lookup@.target
pkgdata_DATA = %D%/command-checks.conf
sysusersdir = $(prefix)/lib/sysusers.d
sysusers_DATA = %D%/sysusers.d/kith.conf
endif
