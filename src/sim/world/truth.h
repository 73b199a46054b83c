/* SPDX-License-Identifier: ISC */
/*
 * sim/world/truth.h: the two invariants of readiness, for clusters with opts.readiness.
 *
 * - A ready, connected host neither denies a long-running instance nor keeps a long-deleted one.
 * - A valid, connected host becomes ready.
 *
 * "Long" is the present conditions_network_recovery_us(), which each call takes. A host is
 * connected while the network has had no fault for that long, and a valid seed links it to the
 * cluster. Its own expiry, wrong clock or revocation is no excuse: it must then be unready, or
 * still right. Some hosts may lag, as kithd(8) states: one with a recent snapshot, a first host
 * that remembers nothing, and a seed that starts together with other hosts.
 */
#ifndef KITH_SIM_TRUTH_H
#define KITH_SIM_TRUTH_H

#include "sim/world/checker.h"
#include "sim/world/cluster.h"

struct truth;

/* Ends the program without memory. Release it with free(). */
struct truth *truth_new(struct cluster *c, checker_fail_fn *fail);
/* The host's process has started, and has loaded its snapshot. */
void truth_begin(struct truth *t, uint32_t host, kith_us long_us);
/* Compares one host's answers with the truth. Call it when the host has become ready. */
void truth_check_host(struct truth *t, uint32_t host, kith_us long_us);
/* Asks an unready host for some service. An early answer must be as true as a ready one. */
void truth_ask_early(struct truth *t, uint32_t host, kith_us long_us);
/* Follows the conditions and checks all hosts. Call it once a second. */
void truth_check(struct truth *t, kith_us long_us);

#endif
