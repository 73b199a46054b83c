/* SPDX-License-Identifier: ISC */
/* query/front/rpc/sending.h: the steps that user events and queries share. */
#ifndef KITH_QUERY_SENDING_H
#define KITH_QUERY_SENDING_H

#include "query/front/rpc/table.h"
#include <kith/broadcast.h>

/* Returns an argument that has one name in Serf's call and another in kith's. */
struct kith_value kith_sending_arg(const struct kith_request *r, const char *serf,
				   const char *native);
/* Returns whether this client may start programs on other hosts. */
bool kith_sending_is_allowed(const struct kith_request *r);
/* Reads name and payload and checks the client's right. Otherwise refuses and returns false. */
bool kith_sending_read(struct kith_request *r, bool is_query, struct kith_content *content);
/* Refuses the request with an error of kith_node_user_event() or kith_node_query(). */
void kith_sending_refuse(struct kith_request *r, bool is_query, int error);
/* Logs "WHAT 'NAME' from ORIGIN". */
void kith_sending_log(struct kith_rpc *s, enum kith_rpc_level level, const char *what,
		      const struct kith_broadcast *b);

#endif
