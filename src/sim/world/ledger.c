/* SPDX-License-Identifier: ISC */
#include "sim/world/ledger.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

uint64_t ledger_digest(const struct kith_member *m)
{
	uint64_t hash = sim_hash(m->addrs, m->addr_count * sizeof(m->addrs[0]));

	hash = sim_hash_word(hash, (uint64_t)m->proto_min << 32 | m->proto_max);
	hash = sim_hash_word(hash, sim_hash(m->version, sizeof(m->version)));
	hash = sim_hash_word(hash, m->back_s);
	return sim_hash_word(hash, sim_hash(m->tags.p, m->tags.len));
}

struct ledger_entry *ledger_find(struct ledger_entry *ledger, uint32_t owner, const struct kith_member *m,
				 uint64_t digest)
{
	struct ledger_entry key, *e = NULL;

	memset(&key, 0, sizeof(key));
	key.key.owner = owner;
	key.key.epoch = m->epoch;
	key.key.seq = m->seq;
	key.key.digest = digest;
	HASH_FIND(hh, ledger, &key.key, sizeof(key.key), e);
	return e;
}

bool ledger_is_twice(struct ledger_entry *ledger, uint32_t owner, const struct kith_member *m,
		     uint64_t digest)
{
	const struct ledger_entry *e = ledger_find(ledger, owner, m, digest);

	return e != NULL && e->is_twice;
}

void ledger_enter(struct ledger_entry **ledger, uint32_t owner, uint32_t life, const struct kith_member *m,
		  uint64_t digest)
{
	struct ledger_entry *e = ledger_find(*ledger, owner, m, digest);

	if (e == NULL) {
		e = calloc(1, sizeof(*e));
		assert(e != NULL);
		e->key.owner = owner;
		e->key.epoch = m->epoch;
		e->key.seq = m->seq;
		e->key.digest = digest;
		HASH_ADD(hh, *ledger, key, sizeof(e->key), e);
	}
	e->is_twice |= e->life != 0 && e->life != life;
	e->life = life;
	e->statuses |= 1u << m->status;
}

void ledger_free(struct ledger_entry **ledger)
{
	struct ledger_entry *e, *next;

	HASH_ITER(hh, *ledger, e, next) {
		HASH_DEL(*ledger, e);
		free(e);
	}
}
