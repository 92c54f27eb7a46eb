#include "policy/access/issuer_groups.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"

#include <sodium.h>

void issuer_group_digest(struct slice name, uint8_t out[ISSUER_GROUP_BYTES])
{
    uint8_t whole[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(whole, name.p, name.n);
    memcpy(out, whole, ISSUER_GROUP_BYTES);
}

bool issuer_groups_add(struct issuer_groups *g, struct slice name)
{
    if (g->size_bytes == sizeof g->digests)
        return false;
    issuer_group_digest(name, g->digests + g->size_bytes);
    g->size_bytes += ISSUER_GROUP_BYTES;
    return true;
}

bool issuer_groups_have(struct slice digests, struct slice name)
{
    uint8_t wanted[ISSUER_GROUP_BYTES];
    issuer_group_digest(name, wanted);
    for (size_t at = 0; at < digests.n; at += sizeof wanted)
        if (memcmp(digests.p + at, wanted, sizeof wanted) == 0)
            return true;
    return false;
}

void issuer_groups_write(struct slice digests, char out[ISSUER_GROUPS_TEXT_BYTES])
{
    struct bytes text = {0};
    out[0] = '\0';
    if (!digests.n)
        return;
    base64url_add(&text, digests);
    ASSERT(text.n < ISSUER_GROUPS_TEXT_BYTES);
    memcpy(out, bytes_cstr(&text), text.n + 1);
    bytes_free(&text);
}

bool issuer_groups_read(struct slice text, struct issuer_groups *out)
{
    size_t n = 0;
    bool valid =
        base64url_get(text, out->digests, sizeof out->digests, &n) && n % ISSUER_GROUP_BYTES == 0;
    out->size_bytes = valid ? n : 0;
    return valid;
}
