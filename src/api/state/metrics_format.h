/* SPDX-License-Identifier: ISC */
/* api/state/metrics_format.h: the text formats of Prometheus and OpenMetrics, for metrics.c. */
#ifndef KITH_QUERY_METRICS_FORMAT_H
#define KITH_QUERY_METRICS_FORMAT_H

#include "api/state/metrics.h"
#include "api/state/problems.h"
#include "base/text.h"

#include <string.h>

struct scrape {
	const struct kith_app *s;
	struct kith_rpc_time t;
	enum kith_metrics_form form;
	struct kith_buf *out;
	struct kith_condition state;
};

static inline void put(struct scrape *m, const char *text)
{
	kith_buf_add(m->out, text, strlen(text));
}

/* 1500000 with 6 digits behind the point is "1.5", and 1000000 "1.0", as OpenMetrics wants it. */
static inline void put_number(struct scrape *m, uint64_t v, unsigned digits)
{
	char text[48];
	struct kith_text t;
	uint64_t one = 1;

	for (unsigned i = 0; i < digits; i++)
		one *= 10;
	kith_text_init(&t, text, sizeof(text));
	kith_text_u64(&t, v / one);
	kith_text_str(&t, digits > 0 ? "." : "");
	for (v %= one; digits > 0; digits--) {
		one /= 10;
		kith_text_u64(&t, v / one);
		v %= one;
		if (v == 0)
			break;
	}
	put(m, text);
}

/* Borrowed; texts from elsewhere were judged to be one line of UTF-8 when they came. */
struct label {
	const char *name;
	struct kith_bytes value;
};

static inline void put_label(struct scrape *m, const struct label *label)
{
	put(m, label->name);
	put(m, "=\"");
	for (size_t i = 0; i < label->value.len; i++) {
		if (label->value.p[i] == '"' || label->value.p[i] == '\\')
			put(m, "\\");
		kith_buf_add(m->out, label->value.p + i, 1);
	}
	put(m, "\"");
}

static inline void sample(struct scrape *m, const char *name, const struct label *labels,
			  size_t count, uint64_t value)
{
	put(m, name);
	for (size_t i = 0; i < count; i++) {
		put(m, i == 0 ? "{" : ",");
		put_label(m, &labels[i]);
	}
	put(m, count > 0 ? "} " : " ");
	put_number(m, value, 0);
	put(m, "\n");
}

static inline bool ends_in(const char *name, const char *end)
{
	size_t len = strlen(name), end_len = strlen(end);

	return len > end_len && strcmp(name + len - end_len, end) == 0;
}

static inline void head_line(struct scrape *m, const char *what, const char *name, const char *end,
			     const char *value)
{
	put(m, what);
	put(m, name);
	put(m, end);
	put(m, " ");
	put(m, value);
	put(m, "\n");
}

/* What stands above the samples of one metric. OpenMetrics calls a counter by its name without "_total",
 * and knows units. */
static inline void head(struct scrape *m, const char *name, const char *type, const char *help)
{
	const bool is_open = m->form == KITH_METRICS_OPEN;
	const char *end = strcmp(type, "counter") == 0 && !is_open ? "_total" : "";

	head_line(m, "# HELP ", name, end, help);
	head_line(m, "# TYPE ", name, end, type);
	if (is_open && ends_in(name, "_seconds"))
		head_line(m, "# UNIT ", name, "", "seconds");
	else if (is_open && ends_in(name, "_bytes"))
		head_line(m, "# UNIT ", name, "", "bytes");
}

#endif
