/* SPDX-License-Identifier: ISC */
/* base/service_marks.h: texts in a service record that kithd and the agent must read alike. */
#ifndef KITH_BASE_SERVICE_MARKS_H
#define KITH_BASE_SERVICE_MARKS_H

/* The note of a service whose health is still the initial one of its check. */
#define KITH_CHECKS_UNCHECKED "not checked yet"
/* The meta key of an instance that is still chosen when all instances are critical. */
#define KITH_FAIL_OPEN_KEY "kith-fail-open"

#endif
