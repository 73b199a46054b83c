/* SPDX-License-Identifier: ISC */
/*
 * files/machine.h: notices a state directory that came with the image of another machine.
 *
 * A host is a copy if it has another machine id, or if two of three marks have changed since its
 * last start: the host name, the firmware's UUID and the id's time. With a read-only /etc, each
 * boot makes a temporary id, which counts only as the third mark. A copy keeps its stored services,
 * and its former identity moves to the subdirectory former-ID, from which kithd can start.
 *
 * The file `machine` has a line of eight hex digits for each mark, and one for their CRC-32.
 * Release 1.2.0 writes and reads only the first line. Marks are checksums, as machine-id(5) asks.
 */
#ifndef KITH_FILES_MACHINE_H
#define KITH_FILES_MACHINE_H

#include "files/state.h"

enum kith_machine_mark {
	KITH_MARK_ID,	    /* /etc/machine-id */
	KITH_MARK_ID_LASTS, /* 1 unless that id is mounted for this boot only */
	KITH_MARK_ID_TIME,  /* when that file was written */
	KITH_MARK_HOST_NAME,
	KITH_MARK_HARDWARE, /* the firmware's UUID, which only root can read */
	KITH_MARK_IS_COPY,  /* 1: root found that out, and kithd may be unable to */
	KITH_MARK_HAS_RUN,  /* 1: the member itself has seen these marks */
	KITH_MARKS
};

struct kith_machine_marks {
	bool is_known;		    /* it has a machine id */
	uint32_t marks[KITH_MARKS]; /* 0: unknown */
};

struct kith_machine_marks kith_machine_here(void);
/* A missing or damaged file gives an unknown machine, and is no failure. */
enum kith_file_result kith_machine_read(const struct kith_state *s, struct kith_machine_marks *m,
					struct kith_report *r);
enum kith_file_result kith_machine_write(const struct kith_state *s,
					 const struct kith_machine_marks *m, struct kith_report *r);
bool kith_machine_differs(const struct kith_machine_marks *recorded,
			  const struct kith_machine_marks *here);

#endif
