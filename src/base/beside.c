/* SPDX-License-Identifier: ISC */
#include "base/beside.h"
#include "base/text.h"

#include <string.h>

bool kith_socket_beside(const char *control, const char *name, char *out, size_t size)
{
	const char *slash = strrchr(control, '/');
	const bool is_usual = slash != NULL && strcmp(slash, "/kithd.sock") == 0;
	struct kith_text t;

	kith_text_init(&t, out, size);
	kith_text_mem(&t, control, is_usual ? (size_t)(slash - control) : strlen(control));
	kith_text_str(&t, is_usual ? "/" : ".");
	kith_text_str(&t, name);
	kith_text_str(&t, is_usual ? ".sock" : "");
	return !t.cut;
}

bool kith_app_socket(const char *control, char *out, size_t size)
{
	const char *dot = strrchr(control, '.');
	const char *suffix = dot != NULL && strcmp(dot, ".sock") == 0 ? dot : "";
	struct kith_text t;

	kith_text_init(&t, out, size);
	kith_text_mem(&t, control, strlen(control) - strlen(suffix));
	kith_text_str(&t, "-app");
	kith_text_str(&t, suffix);
	return !t.cut;
}
