/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_prometheus.h: what Prometheus asks: the metrics of this host, and whom else to
 * ask (its http_sd_configs). Whoever is listed stays so while his host is failed, so that `up` tells of
 * it; who left is gone.
 */
#ifndef KITH_QUERY_HTTP_PROMETHEUS_H
#define KITH_QUERY_HTTP_PROMETHEUS_H

#include "front/http/http.h"

extern const struct kith_http_route kith_http_prometheus_routes[];

#endif
