/* SPDX-License-Identifier: ISC */
#include "cli/admission/log/log_file.h"

#include "base/encoding.h"
#include "base/text.h"
#include "files/base64.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SIG_BYTES = KITH_LOG_FILE_SIG_BYTES, TAIL_BYTES = 4 * KITH_LOG_FILE_LINE_BYTES };

bool kith_log_file_open(struct kith_log_file *f, const char *path, bool appends)
{
	const int flags = appends ? O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW : O_RDONLY;
	const int fd = open(path, flags | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0600);
	struct stat st;

	*f = (struct kith_log_file){.file = NULL};
	/* A file system without locks has no writer, so a reader can go on. */
	if (fd >= 0 && (flock(fd, appends ? LOCK_EX : LOCK_SH) == 0 || !appends) &&
	    fstat(fd, &st) == 0) {
		f->size_bytes = st.st_size;
		if (appends && S_ISREG(st.st_mode) && (st.st_mode & 0600) != 0600 &&
		    st.st_size == 0)
			(void)fchmod(fd, 0600); /* the umask took the owner's rights */
		errno = EISDIR;			/* stands for all that is no regular file */
		f->file = S_ISREG(st.st_mode) ? fdopen(fd, "r") : NULL;
	}
	if (f->file != NULL)
		return true;
	f->error = errno;
	if (fd >= 0)
		close(fd);
	return false;
}

void kith_log_file_close(struct kith_log_file *f)
{
	if (f->file != NULL)
		fclose(f->file);
	free(f->buffer);
}

static struct kith_log_link read_link(const char *line, size_t len)
{
	struct kith_log_link link = {.number = 0};
	size_t sig_len = sizeof(link.signature);
	char text[SIG_BYTES + 1] = "";

	if (len <= SIG_BYTES + 1 || line[len - SIG_BYTES - 1] != '\t')
		return link;
	memcpy(text, line + len - SIG_BYTES, SIG_BYTES);
	if (kith_base64_read(text, link.signature, &sig_len) == 0 && sig_len == KITH_SIG_LEN)
		link.number = strtoull(line, NULL, 10);
	return link;
}

/* Skips what an editor may add: a BOM, indentation and CRLF. Returns false for a comment or a blank
 * line. */
static bool trim(struct kith_log_file *f, size_t len)
{
	const char *end = f->buffer + len;

	f->line = f->buffer + (f->read_bytes == 0 ? kith_bom_length(f->buffer, len) : 0);
	f->line += strspn(f->line, " \t");
	while (end > f->line && isspace((unsigned char)end[-1]))
		end--;
	f->len = (size_t)(end - f->line);
	return f->len > 0 && *f->line != '#';
}

/* An unfinished entry lacks its end, or has zeros in place of its first disk block. A whole entry
 * with a wrong byte in place of its newline is damaged instead. */
static bool is_unfinished(const struct kith_log_file *f, bool has_newline)
{
	if (f->len > KITH_LOG_FILE_LINE_BYTES)
		return false;
	if (has_newline)
		return *f->line == '\0';
	return read_link(f->line, f->len).number == 0 && read_link(f->line, f->len - 1).number == 0;
}

bool kith_log_file_next(struct kith_log_file *f)
{
	ssize_t len;

	while ((len = getline(&f->buffer, &f->buffer_bytes, f->file)) > 0 && !ferror(f->file)) {
		const bool is_last = f->read_bytes + len >= f->size_bytes;
		const bool has_newline = f->buffer[len - 1] == '\n';
		bool is_entry;

		while (len > 0 && f->buffer[len - 1] == '\0')
			len--;
		is_entry = trim(f, (size_t)len);
		if (len == 0 || (is_last && is_entry && is_unfinished(f, has_newline)))
			return false;
		f->read_bytes += len;
		f->line_number++;
		f->lacks_newline = !has_newline;
		if (is_entry) {
			f->link = read_link(f->line, f->len);
			return true;
		}
	}
	if (ferror(f->file) || !feof(f->file))
		f->error = errno;
	return false;
}

static size_t last_after(struct kith_log_file *f, off_t offset_bytes)
{
	size_t last = 0;

	f->read_bytes = offset_bytes;
	f->line_number = 0;
	f->lacks_newline = false;
	f->link = (struct kith_log_link){.number = 0};
	if (fseeko(f->file, offset_bytes, SEEK_SET) != 0)
		f->error = errno;
	while (f->error == 0 && kith_log_file_next(f))
		last = f->line_number;
	return last;
}

/* The tail usually suffices. Its first line does not count, because the tail may begin inside it. */
size_t kith_log_file_last(struct kith_log_file *f)
{
	size_t last = f->size_bytes > TAIL_BYTES ? last_after(f, f->size_bytes - TAIL_BYTES) : 0;

	if (last <= 1 || f->link.number == 0)
		last = last_after(f, 0);
	return f->link.number == 0 ? last : 0;
}
