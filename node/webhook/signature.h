/* The signatures of Standard Webhooks: v1 (HMAC-SHA256) and v1a (Ed25519) of "ID.TIME.BODY". */
#ifndef WEBHOOK_SIGNATURE_H
#define WEBHOOK_SIGNATURE_H

#include "catalogue/webhooks/webhooks.h"
#include "webhook/message.h"

enum { WEBHOOK_SIGNATURE_AGE_MAX_MS = 1000 }; /* when its request starts */

struct webhook_signer {
    struct {
        struct webhook_keys keys;
        uint8_t private_key[64];
        int64_t until_ms;
    } set[2 + WEBHOOK_OLDER_KEYS_MAX]; /* the current keys and the previous ones */
    size_t sets_n;
    uint64_t rev; /* of the keys in the catalogue */
};

/* Zero-initialize it, and free `fields`. */
struct webhook_signature {
    struct bytes fields; /* the header lines webhook-id, webhook-timestamp and webhook-signature */
    int64_t time_ms;
    uint64_t keys_rev;
};

/* What one thread reuses from signature to signature. Zero-initialize it. */
struct webhook_scratch {
    struct bytes text;
    struct evp_mac_ctx_st *hmac;
};

void webhook_scratch_free(struct webhook_scratch *scratch);
void webhook_signer_init(struct webhook_signer *s, const struct view_webhook *w);

void webhook_sign(const struct webhook_signer *s, const struct webhook_message *m, int64_t time_ms,
                  struct webhook_scratch *scratch, struct webhook_signature *out);
/* False if the keys have changed or the timestamp has become old. */
bool webhook_signature_is_current(const struct webhook_signature *signature,
                                  const struct webhook_signer *s, int64_t time_ms);

#endif
