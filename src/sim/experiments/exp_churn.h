/* SPDX-License-Identifier: ISC */
/*
 * sim/experiments/exp_churn.h: churn in a cluster that another experiment has formed.
 */
#ifndef KITH_SIM_EXP_CHURN_H
#define KITH_SIM_EXP_CHURN_H

#include "sim/experiments/experiment.h"

struct sim_churn_sums {
	struct sim_samples back, left,
		failed; /* seconds until a host knew, for each host and event */
	struct sim_samples same, datagrams, sent;
	uint32_t lives, wrong, missed;
};

/* Stops and starts hosts with this mean uptime for `length`, waits until the running ones agree,
 * and adds the results to *s. All hosts must run at the start. Clears the cluster's event callback. */
void sim_churn_cluster(struct sim_trial *t, struct cluster *c, kith_us session, kith_us length,
		       uint32_t run, struct sim_churn_sums *s);

#endif
