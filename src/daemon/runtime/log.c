/* SPDX-License-Identifier: ISC */
#include "daemon/runtime/log.h"
#include "base/addr.h"
#include "base/date.h"
#include "base/escape.h"
#include "daemon/runtime/log_queue.h"
#include "host/clock.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	LINE_ROOM = 2048,
	FOLD_MS = 60 * 1000 /* a line that repeats itself is written again after a minute */
};

static const struct {
	const char *id, *help;
	enum kith_log_level level;
} events[KITH_LOG_ID_COUNT] = {
#define X(upper, id, level, help) {id, help, KITH_LOG_##level},
	KITH_LOGS(X)
#undef X
};

static const char *const level_names[] = {"error", "warn", "info", "debug"};
static const int priorities[] = {3, 4, 6, 7}; /* syslog(3), as the journal reads them */

struct kith_log {
	int fd;
	struct kith_log_queue *queue; /* owned */
	uint64_t overflows;           /* lines that did not fit into it */
	uint64_t reported;            /* those that a line log.dropped has counted */
	enum kith_log_level level;
	enum kith_log_format format; /* never AUTO */
	bool verbose, sink_debug;
	kith_log_sink_f sink;
	void *sink_ctx; /* borrowed */
	struct fold {
		uint32_t hash;
		int64_t written_unix_ms; /* 0 = never */
		uint32_t suppressed;
	} folds[KITH_LOG_ID_COUNT];
};

/* The journal tells us by $JOURNAL_STREAM which device and inode it reads from (systemd.exec(5)). */
static bool is_journal(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	unsigned long long device, inode;
	struct stat st;

	return stream != NULL && sscanf(stream, "%llu:%llu", &device, &inode) == 2 &&
	       fstat(fd, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

static enum kith_log_format choose(int fd, enum kith_log_format format)
{
	if (format != KITH_LOG_AUTO)
		return format;
	if (is_journal(fd))
		return KITH_LOG_JOURNAL;
	return isatty(fd) ? KITH_LOG_TEXT : KITH_LOG_JSON;
}

struct kith_log *kith_log_new(int fd, enum kith_log_level level, enum kith_log_format format)
{
	struct kith_log *log = calloc(1, sizeof *log);

	if (log == NULL)
		return NULL;
	log->fd = fd;
	log->queue = kith_log_queue_new(fd);
	if (log->queue == NULL) {
		free(log);
		return NULL;
	}
	kith_log_set(log, level, format);
	return log;
}

void kith_log_free(struct kith_log **log)
{
	if (*log != NULL)
		kith_log_queue_free((*log)->queue);
	free(*log);
	*log = NULL;
}

uint64_t kith_log_dropped(const struct kith_log *log)
{
	return log->overflows + kith_log_queue_failures(log->queue);
}

void kith_log_sink(struct kith_log *log, kith_log_sink_f sink, void *ctx)
{
	log->sink = sink;
	log->sink_ctx = ctx;
}

void kith_log_set(struct kith_log *log, enum kith_log_level level, enum kith_log_format format)
{
	log->level = level;
	log->format = choose(log->fd, format);
}

void kith_log_verbose(struct kith_log *log, bool on)
{
	log->verbose = on;
}

void kith_log_sink_debug(struct kith_log *log, bool on)
{
	log->sink_debug = on;
}

bool kith_log_wants(const struct kith_log *log, enum kith_log_level level)
{
	return log->verbose || log->sink_debug || level <= log->level;
}

/* --- values ---------------------------------------------------------------------------------- */

/* JSON has no \x: it gets the code point, or U+FFFD for a byte that is not UTF-8. Returns the number
 * of bytes that it used. */
static size_t escape_json(struct kith_text *t, const char *s, size_t left)
{
	uint32_t code = 0xfffd;
	const size_t len = kith_text_character(s, left, &code);

	kith_text_str(t, "\\u");
	kith_text_hex(t, (const uint8_t[]){(uint8_t)(code >> 8), (uint8_t)code}, 2);
	return len > 0 ? len : 1;
}

/* Both forms escape quotes, backslashes and all that is not printable. */
static void escape(struct kith_text *t, const char *s, bool json)
{
	for (size_t left = strlen(s), len; left > 0; s += len, left -= len) {
		len = kith_printable_len(s, left);
		if (len == 0 && json) {
			len = escape_json(t, s, left);
			continue;
		}
		if (*s == '"' || *s == '\\')
			kith_text_mem(t, "\\", 1);
		len += len == 0;
		kith_text_escaped(t, s, len);
	}
}

static bool is_plain(const char *s)
{
	if (*s == '\0' || strpbrk(s, " \"\\=") != NULL)
		return false;
	for (size_t left = strlen(s), len; left > 0; s += len, left -= len)
		if ((len = kith_printable_len(s, left)) == 0)
			return false;
	return true;
}

static void quote(struct kith_text *t, const char *s, bool json)
{
	if (!json && is_plain(s)) {
		escape(t, s, false);
		return;
	}
	kith_text_mem(t, "\"", 1);
	escape(t, s, json);
	kith_text_mem(t, "\"", 1);
}

static void append_value(struct kith_text *t, const struct kith_log_field *f, bool json)
{
	char addr[KITH_ADDR_TEXT_MAX];

	switch (f->kind) {
	case KITH_F_TEXT:
		quote(t, f->text != NULL ? f->text : "", json);
		break;
	case KITH_F_NUMBER:
		kith_text_i64(t, f->number);
		break;
	case KITH_F_ADDR:
		quote(t, kith_addr_print(f->addr, addr, sizeof addr), json);
		break;
	}
}

/* A parser keeps only one value of a repeated key, so a key that the line already has gets a number.
 * The search cannot match inside a value, where quotes are escaped. */
static void append_json_key(struct kith_text *t, const char *key)
{
	char quoted[64];

	if (strcmp(key, "id") == 0) /* a service's id; in JSON, the event's id has that key */
		key = "service_id";
	snprintf(quoted, sizeof quoted, "\"%.40s\":", key);
	for (unsigned n = 2; strstr(t->buf, quoted) != NULL; n++)
		snprintf(quoted, sizeof quoted, "\"%.40s_%u\":", key, n);
	kith_text_str(t, quoted);
}

static void append_field(struct kith_text *t, const struct kith_log_field *f, bool json)
{
	kith_text_str(t, json ? "," : " ");
	if (json) {
		append_json_key(t, f->key);
	} else {
		kith_text_str(t, f->key);
		kith_text_str(t, "=");
	}
	append_value(t, f, json);
}

static void append_fields(struct kith_text *t, const struct kith_log_field *fields,
			  uint32_t suppressed, bool json)
{
	struct kith_log_field count = kith_f_number("suppressed", suppressed);

	for (; fields->key != NULL; fields++)
		append_field(t, fields, json);
	if (suppressed > 0)
		append_field(t, &count, json);
}

/* --- lines ----------------------------------------------------------------------------------- */

static void append_time(struct kith_text *t, int64_t unix_ms)
{
	char text[KITH_DATE_MILLISECOND];

	kith_text_str(t, kith_date_format(unix_ms, KITH_DATE_MILLISECOND, text));
}

static void begin_json(struct kith_text *t, enum kith_log_id id, int64_t unix_ms)
{
	kith_text_str(t, "{\"time\":\"");
	append_time(t, unix_ms);
	kith_text_str(t, "\",\"level\":\"");
	kith_text_str(t, level_names[events[id].level]);
	kith_text_str(t, "\",\"id\":\"");
	kith_text_str(t, events[id].id);
	kith_text_str(t, "\",\"msg\":");
	quote(t, events[id].help, true);
}

/* A document that was cut would be none: then it goes without its fields, and says so. */
static void make_json(struct kith_text *t, enum kith_log_id id, int64_t unix_ms,
		      const struct kith_log_field *fields, uint32_t suppressed)
{
	begin_json(t, id, unix_ms);
	append_fields(t, fields, suppressed, true);
	kith_text_str(t, "}");
	if (!t->cut)
		return;
	kith_text_init(t, t->buf, t->size);
	begin_json(t, id, unix_ms);
	kith_text_str(t, ",\"cut\":true}");
}

static void begin_plain(struct kith_text *t, const struct kith_log *log, enum kith_log_id id,
			int64_t unix_ms)
{
	char level[16];

	if (log->format == KITH_LOG_JOURNAL) {
		snprintf(level, sizeof level, "<%d>", priorities[events[id].level]);
		kith_text_str(t, level);
	} else {
		append_time(t, unix_ms);
		snprintf(level, sizeof level, " %-5s ", level_names[events[id].level]);
		kith_text_str(t, level);
	}
}

/* FNV-1a; it only decides whether a line repeats the one before it. */
static uint32_t hash_of(const char *s, size_t len)
{
	uint32_t h = 2166136261u;

	for (size_t i = 0; i < len; i++)
		h = (h ^ (unsigned char)s[i]) * 16777619u;
	return h;
}

/* A line that repeats the last one of its id is only counted; the trace repeats nothing. */
static bool is_folded(struct kith_log *log, enum kith_log_id id, const struct kith_text *t,
		      int64_t unix_ms, uint32_t *suppressed)
{
	struct fold *f = &log->folds[id];
	uint32_t hash = hash_of(t->buf, t->len);

	if (f->written_unix_ms != 0 && f->hash == hash && unix_ms >= f->written_unix_ms &&
	    unix_ms - f->written_unix_ms < FOLD_MS) {
		f->suppressed++;
		return true;
	}
	*suppressed = f->suppressed;
	*f = (struct fold){.hash = hash, .written_unix_ms = unix_ms};
	return false;
}

/* The ids of one subject ("member.") report the states of one thing. After another of them, a line is a
 * new change of state and no longer a repetition. */
static void unfold_subject(struct kith_log *log, enum kith_log_id id)
{
	const size_t subject_len = strcspn(events[id].id, ".") + 1;

	for (size_t other = 0; other < KITH_LOG_ID_COUNT; other++)
		if (other != id && strncmp(events[other].id, events[id].id, subject_len) == 0)
			log->folds[other].written_unix_ms = 0;
}

/* Returns the length with the newline. `line` has LINE_ROOM bytes. */
static size_t make_line(const struct kith_log *log, enum kith_log_id id, int64_t unix_ms,
			const struct kith_log_field *fields, uint32_t suppressed, char *line)
{
	struct kith_text t;

	kith_text_init(&t, line, LINE_ROOM);
	if (log->format == KITH_LOG_JSON) {
		make_json(&t, id, unix_ms, fields, suppressed);
	} else {
		begin_plain(&t, log, id, unix_ms);
		kith_text_str(&t, events[id].id);
		append_fields(&t, fields, suppressed, false);
	}
	line[t.len] = '\n';
	return t.len + 1;
}

/* The first line after an overflow is preceded by the number of dropped lines. */
static void enqueue(struct kith_log *log, enum kith_log_id id, int64_t unix_ms,
		    const struct kith_log_field *fields, uint32_t suppressed)
{
	const struct kith_log_field gap[] = {
		kith_f_number("count", (int64_t)(log->overflows - log->reported)), {.key = NULL}};
	char lines[2 * LINE_ROOM];
	size_t len = 0;

	if (log->overflows > log->reported)
		len = make_line(log, KITH_LOG_ID_LOG_DROPPED, unix_ms, gap, 0, lines);
	len += make_line(log, id, unix_ms, fields, suppressed, lines + len);
	if (kith_log_queue_add(log->queue, lines, len))
		log->reported = log->overflows;
	else
		log->overflows++;
}

void kith_log_write(struct kith_log *log, enum kith_log_id id, const struct kith_log_field *fields)
{
	char plain[LINE_ROOM];
	struct kith_text p;
	uint32_t suppressed;
	int64_t unix_ms;

	if (events[id].level != KITH_LOG_DEBUG)
		unfold_subject(log, id);
	if (!kith_log_wants(log, events[id].level))
		return;
	unix_ms = kith_clock_unix_ms();
	kith_text_init(&p, plain, sizeof plain);
	kith_text_str(&p, events[id].id);
	append_fields(&p, fields, 0, false);
	if (is_folded(log, id, &p, unix_ms, &suppressed))
		return;
	if (log->verbose || events[id].level <= log->level)
		enqueue(log, id, unix_ms, fields, suppressed);
	if (log->sink != NULL)
		log->sink(log->sink_ctx, events[id].level, plain);
}
