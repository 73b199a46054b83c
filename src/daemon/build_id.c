/* SPDX-License-Identifier: ISC */
#include "daemon/build_id.h"

#include "base/text.h"

#include <link.h>

static size_t padded(size_t len)
{
	return (len + 3) / 4 * 4;
}

static int read_notes(struct dl_phdr_info *program, size_t, void *out)
{
	for (int i = 0; i < program->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &program->dlpi_phdr[i];
		const uint8_t *notes = (const uint8_t *)(program->dlpi_addr + segment->p_vaddr);

		for (size_t at = 0;
		     segment->p_type == PT_NOTE && at + sizeof(ElfW(Nhdr)) <= segment->p_memsz;) {
			const ElfW(Nhdr) *note = (const void *)(notes + at);

			at += sizeof(*note) + padded(note->n_namesz);
			if (note->n_type == NT_GNU_BUILD_ID &&
			    note->n_descsz >= KITH_BUILD_ID_TEXT / 2)
				kith_hex_write(notes + at, KITH_BUILD_ID_TEXT / 2, out);
			at += padded(note->n_descsz);
		}
	}
	return 1; /* the libraries follow the program */
}

void kith_build_id(char out[KITH_BUILD_ID_TEXT])
{
	out[0] = '\0';
	dl_iterate_phdr(read_notes, out);
}
