/* SPDX-License-Identifier: ISC */
/*
 * kith/stats.h: every counter of a node, as one table. The structure, `kith stats` and the
 * metrics with their HELP lines are made from it; a counter that is not here does not exist.
 */
#ifndef KITH_STATS_H
#define KITH_STATS_H

#include <stdint.h>

/* Reasons to drop what a peer sent. Columns: name, meaning with its likely cause. */
#define KITH_DROPS(X) \
	X(length, "datagram of an invalid length") \
	X(type, "datagram of an unknown type or version; the peer may be newer") \
	X(unknown_key, "packet with an unknown cluster key; compare the keys of both hosts") \
	X(unknown_receiver, "packet for an ended session; the sender has not yet seen this node's restart") \
	X(unknown_sender, "packet from an unknown session; the sender introduces itself within seconds") \
	X(own, "packet that this node sent itself") \
	X(not_member, "the sender is revoked, has left, or its record has expired") \
	X(replay, "packet that is a duplicate, or too old to check") \
	X(bad_tag, "packet that fails authentication: corrupted or forged") \
	X(rate, "packet over the sender's rate limit") \
	X(malformed, "authenticated packet with malformed content") \
	X(record_malformed, "malformed record") \
	X(record_unknown_owner, "record of a member with no known certificate") \
	X(record_expired, "a record past its expiry, or too far in the future; check the clocks") \
	X(record_old, "record no newer than the stored one (normal: gossip arrives more than once)") \
	X(record_quota, "record over the rate limit of its owner or sender") \
	X(record_certificate, "certificate from an untrusted authority") \
	X(record_revoked, "revoked certificate") \
	X(record_scope, "certificate or revocation outside its authority's scope") \
	X(record_authority, "delegation or revocation from an untrusted or unauthorised authority") \
	X(record_signature, "record with a bad signature; counted against its sender") \
	X(record_right, "a service that its owner's certificate does not allow") \
	X(services_full, "service record over the limit: 512 per member, 131,072 in all") \
	X(revocations_full, "revocation or delegation over its authority's quota; " \
			    "replace the authority, or retire unused ones") \
	X(ticket_full, "new host with a ticket that is at its member limit") \
	X(table_full, "a table is full") \
	X(stream_handshake, "a TCP connection whose handshake failed") \
	X(stream_frame, "a TCP frame that fails authentication or is too long") \
	X(stream_late, "a TCP connection that missed a deadline") \
	X(stream_rate, "too many TCP connections or handshakes") \
	X(unlisted_address, "outgoing packet to an address that no member advertises")

/* Columns: name, meaning. X rises from the start on; NOW is how it stands at the moment. */
#define KITH_STATS_BY_KIND(X, NOW) \
	X(datagrams_received, "datagrams received") \
	X(datagrams_sent, "datagrams sent") \
	X(bytes_received, "datagram bytes received") \
	X(bytes_sent, "datagram bytes sent") \
	X(stream_bytes_received, "TCP bytes received") \
	X(stream_bytes_sent, "TCP bytes sent") \
	X(zone_bytes_received, "bytes received from other zones") \
	X(zone_bytes_sent, "bytes sent to other zones") \
	X(intros_received, "session introductions received") \
	X(intros_sent, "session introductions sent") \
	X(messages_unknown, "messages of an unknown kind, from a newer peer") \
	X(records_accepted, "new records accepted") \
	X(records_unknown, "records of an unknown kind, from a newer peer") \
	X(gossip_sent, "records sent in gossip") \
	NOW(revocations, "revocations stored now") \
	NOW(authorities, "authorities and tickets valid now") \
	NOW(service_records, "service records stored now, including fragments and tombstones") \
	NOW(gossip_queue, "records waiting in the gossip queue now") \
	X(gossip_full, "records dropped from the full gossip queue") \
	X(signatures_made, "signatures made") \
	X(signatures_checked, "signatures checked") \
	X(sessions, "local sessions started: at each start, daily, and when peers seem to see replays") \
	X(key_agreements, "pairwise keys derived") \
	X(rounds, "probe rounds started") \
	X(rounds_failed, "probe rounds without any answer") \
	X(rounds_express, "extra probe rounds to confirm a suspicion or a failure") \
	X(rounds_zone, "extra probe rounds after a member of the same remote zone did not answer") \
	X(rounds_relayed, "probe rounds answered only through a relay") \
	X(rounds_stream, "probe rounds answered only over TCP") \
	X(relays, "packets relayed for others") \
	X(suspicions_sent, "suspicions signed") \
	X(suspicions_received, "suspicions accepted as evidence") \
	X(refutations, "suspicions that this node refuted") \
	X(members_failed, "members declared failed") \
	X(quarantines, "members quarantined for flapping") \
	X(pauses, "pauses of this process detected") \
	NOW(health, "local health score now, from 0 (good) to 8 (bad)") \
	NOW(clock_apart_s, "seconds between the local clock and the cluster's median now") \
	X(joins, "seeds joined") \
	X(joins_failed, "seeds that could not be joined") \
	X(syncs, "synchronisations completed") \
	X(streams_opened, "TCP connections opened") \
	X(streams_accepted, "TCP connections accepted") \
	NOW(streams, "TCP connections now, usually 2 at rest") \
	X(duplicate_identity, "newer records of this node received; another process may use its identity") \
	X(out_dropped, "outgoing datagrams dropped because the program did not collect them")
#define KITH_STATS(X) KITH_STATS_BY_KIND(X, X)

struct kith_stats {
#define KITH_ROW_(name, help) uint64_t name;
	KITH_STATS(KITH_ROW_)
#undef KITH_ROW_
	struct {
#define KITH_ROW_(name, help) uint64_t name;
		KITH_DROPS(KITH_ROW_)
#undef KITH_ROW_
	} drops;
};

/* How often something took how long: up to each bound and above the one before it, the last above all. The
 * bounds are 0.25, 0.5, 1, 2.5, 5 milliseconds and so on, up to 2.5 seconds. */
enum { KITH_HISTOGRAM_BOUNDS = 13 };
struct kith_histogram {
	uint64_t counts[KITH_HISTOGRAM_BOUNDS + 1];
	uint64_t sum_us;
};

#endif
