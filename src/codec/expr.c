/* SPDX-License-Identifier: ISC */
#include "codec/expr.h"
#include "base/ascii.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/glob.h"

#include <string.h>

static struct kith_bytes text_at(const struct kith_expr *e, uint16_t at, uint16_t len)
{
	return (struct kith_bytes){(const uint8_t *)e->text + at, len};
}

static bool is_in(struct kith_bytes part, struct kith_bytes text)
{
	for (size_t at = 0; at + part.len <= text.len; at++)
		if (part.len == 0 || memcmp(text.p + at, part.p, part.len) == 0)
			return true;
	return false;
}

/* --- order ----------------------------------------------------------------------------------- */

/* Takes the digits at the beginning of a text, without leading zeros. */
static struct kith_bytes take_digits(struct kith_bytes *text)
{
	struct kith_bytes digits;
	size_t len = 0, zeros = 0;

	while (len < text->len && kith_is_digit(text->p[len]))
		len++;
	while (zeros < len && text->p[zeros] == '0')
		zeros++;
	digits = (struct kith_bytes){text->p + zeros, len - zeros};
	text->p += len;
	text->len -= len;
	return digits;
}

/* Byte by byte, but digits as the number that they are: web-9 comes before web-10. */
static int compare(struct kith_bytes a, struct kith_bytes b)
{
	while (a.len > 0 && b.len > 0) {
		int order;

		if (kith_is_digit(*a.p) && kith_is_digit(*b.p)) {
			const struct kith_bytes x = take_digits(&a), y = take_digits(&b);

			order = x.len != y.len ? (x.len < y.len ? -1 : 1) : memcmp(x.p, y.p, x.len);
		} else {
			order = *a.p - *b.p;
			a = (struct kith_bytes){a.p + 1, a.len - 1};
			b = (struct kith_bytes){b.p + 1, b.len - 1};
		}
		if (order != 0)
			return order;
	}
	return (a.len > 0) - (b.len > 0);
}

/* --- tests ----------------------------------------------------------------------------------- */

static const struct kith_expr_field *row_of(const struct kith_expr_node *n)
{
	return n->is_finer ? n->field->finer : n->field;
}

/* The next value that a test is about. */
static bool next_value(const struct kith_expr *e, const struct kith_expr_node *n, const void *object,
		       size_t *at, struct kith_expr_value *v)
{
	const struct kith_expr_field *f = row_of(n);
	const bool is_map = f->kind == KITH_EXPR_MAP || f->member != NULL;
	const bool is_one = !f->is_each && !f->has_several && f->kind != KITH_EXPR_LIST && !is_map;

	if (is_one && (*at)++ > 0)
		return false;
	while (e->fields->next(f, object, at, v)) {
		if (!is_map)
			return true;
		if (n->key_len == 0) {
			v->text = v->key;
			return true;
		}
		if (kith_bytes_equal(v->key, text_at(e, n->key_at, n->key_len)))
			return true;
	}
	return false;
}

static bool is_number(const struct kith_expr_field *f)
{
	return f->kind == KITH_EXPR_NUMBER || f->kind == KITH_EXPR_TIME || f->kind == KITH_EXPR_BOOL;
}

static bool is_text(const struct kith_expr_node *n)
{
	return n->field->kind == KITH_EXPR_TEXT || (n->field->kind == KITH_EXPR_MAP && n->key_len > 0);
}

static bool judge(const struct kith_expr *e, const struct kith_expr_node *n,
		  const struct kith_expr_value *v)
{
	const struct kith_bytes value = text_at(e, n->value_at, n->value_len);
	int order;

	switch (n->op) {
	case KITH_EXPR_HAS:
		return !(is_text(n) || (n->field->is_each && n->field->kind == KITH_EXPR_LIST)) ||
		       v->text.len > 0;
	case KITH_EXPR_CONTAINS:
		return is_text(n) ? is_in(value, v->text)
				  : v->text.p != NULL && kith_bytes_equal(value, v->text);
	case KITH_EXPR_MATCHES:
		return kith_pattern_matches(&e->patterns, &n->pattern, v->text);
	case KITH_EXPR_GLOB:
		if (!is_number(n->field))
			return kith_glob_matches(value, v->text);
		return v->number == n->number;
	case KITH_EXPR_EQUAL:
		return is_number(n->field) ? v->number == n->number : kith_bytes_equal(value, v->text);
	default:
		break;
	}
	order = is_number(n->field) ? (v->number > n->number) - (v->number < n->number)
				    : compare(v->text, value);
	switch (n->op) {
	case KITH_EXPR_LESS:
		return order < 0;
	case KITH_EXPR_AT_MOST:
		return order <= 0;
	case KITH_EXPR_MORE:
		return order > 0;
	default:
		KITH_ASSERT(n->op == KITH_EXPR_AT_LEAST);
		return order >= 0;
	}
}

/* One value for which it holds decides. Of each of several the contrary is asked one by one. */
static bool test(const struct kith_expr *e, const struct kith_expr_node *n, const void *object)
{
	const bool is_each = n->field->is_each;
	struct kith_expr_value v;
	size_t at = 0;

	while (next_value(e, n, object, &at, &v))
		if (judge(e, n, &v) != (is_each && n->is_not))
			return is_each || !n->is_not;
	return !is_each && n->is_not;
}

static bool holds(const struct kith_expr *e, uint16_t i, const void *object)
{
	const struct kith_expr_node *n = &e->nodes[i];

	switch (n->op) {
	case KITH_EXPR_AND:
		return holds(e, n->left, object) && holds(e, n->right, object);
	case KITH_EXPR_OR:
		return holds(e, n->left, object) || holds(e, n->right, object);
	case KITH_EXPR_NOT:
		return !holds(e, n->left, object);
	default:
		return test(e, n, object);
	}
}

bool kith_expr_matches(const struct kith_expr *e, const void *object)
{
	return e->count == 0 || holds(e, e->root, object);
}

bool kith_expr_asks(const struct kith_expr *e, const char *field)
{
	for (uint16_t i = 0; i < e->count; i++)
		if (e->nodes[i].op > KITH_EXPR_NOT && strcmp(e->nodes[i].field->name, field) == 0)
			return true;
	return false;
}

bool kith_expr_is_cacheable(const struct kith_expr *e)
{
	for (uint16_t i = 0; i < e->count; i++)
		if (e->nodes[i].op > KITH_EXPR_NOT && !row_of(&e->nodes[i])->is_cacheable)
			return false;
	return true;
}
