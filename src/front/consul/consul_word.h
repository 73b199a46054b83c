/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_word.h: words as Consul reads them, which is as Go's libraries do: keys of
 * JSON in any letter case, booleans, durations.
 */
#ifndef KITH_QUERY_CONSUL_WORD_H
#define KITH_QUERY_CONSUL_WORD_H

#include "codec/tree.h"

/* The value of a key, written in any letter case and with or without underscores ("ServiceID",
 * "service_id"); the last one if it comes twice; without tree if it is not there. */
struct kith_value kith_consul_get(struct kith_value map, const char *key);
/* 1 t T true TRUE True, and the same of false. */
[[nodiscard]] bool kith_consul_bool(struct kith_bytes text, bool *out);
/* "10s", "1m30s", "1.5h", "0"; units ns us ms s m h. Above a year it is a year. */
[[nodiscard]] bool kith_consul_duration(struct kith_bytes text, kith_us *out);

/* Compares a key as kith_consul_get() does. */
bool kith_consul_is_key(struct kith_bytes text, const char *key);
/* Returns false for null, "", 0, false, {} and [], which Go's clients send for a field that nobody set. */
bool kith_consul_is_set(struct kith_value v);
/* The same, and false for an object that holds only such values. */
bool kith_consul_has_content(struct kith_value v);

#endif
