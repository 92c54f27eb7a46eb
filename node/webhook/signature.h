/* The signatures of Standard Webhooks: v1 (HMAC-SHA256) and v1a (Ed25519) of "ID.TIME.BODY". */
#ifndef WEBHOOK_SIGNATURE_H
#define WEBHOOK_SIGNATURE_H

#include "catalogue/webhooks.h"

struct webhook_signer {
    struct {
        struct webhook_keys keys;
        uint8_t private_key[64];
    } set[2]; /* the current keys and the previous ones */
    int64_t old_until_ms;
};

void webhook_signer_init(struct webhook_signer *s, const struct view_webhook *w);

/* Appends the header lines webhook-id, webhook-timestamp and webhook-signature to `fields`. Stores
 * the signed text in `text`, and returns the part of it that is the body. */
struct slice webhook_sign(const struct webhook_signer *s, const char *id, int64_t time_ms,
                          struct slice body, struct bytes *text, struct bytes *fields);

#endif
