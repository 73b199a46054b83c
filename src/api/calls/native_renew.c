/* SPDX-License-Identifier: ISC */
/* The row kith.renew: a certificate that an authority signed elsewhere enters the cluster here. */
#include "api/calls/native.h"
#include "base/text.h"

#include <string.h>

void kith_native_renew(struct kith_request *r)
{
	char hex[2 * KITH_CERTIFICATE_MAX + 1] = "";
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	struct kith_bytes text;
	int rc = KITH_EMALFORMED;
	size_t len;

	if (kith_value_text(kith_value_get(r->args, "certificate"), &text) && text.len < sizeof(hex))
		memcpy(hex, text.p, text.len);
	len = strlen(hex) / 2;
	if (len > 0 && kith_hex_read(hex, bytes, len) == 0)
		rc = kith_node_renew(r->s->host.node, r->t.now, (struct kith_bytes){bytes, len});
	if (rc == KITH_ESCOPE) {
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "the signing authority may not replace this certificate through the "
				  "cluster, or the new one is outside its scope",
				  "use the authority that admitted the member; to move the host to this one, "
				  "run kith renew NODE --file; then on the host, stop kithd and run kith join FILE");
		return;
	}
	if (rc != 0) {
		kith_reply_refuse(r, rc == KITH_ENOTFOUND ? KITH_CALL_NOT_FOUND : KITH_CALL_REFUSED,
				  kith_strerror(rc), "run kith renew NODE with the file of the authority "
				  "that admitted the member; for an unreachable host, use kith renew NODE "
				  "--file");
		return;
	}
	kith_reply_ok(r);
	kith_write_key_bool(&r->w, "renewed", true);
	kith_reply_end(r);
}
