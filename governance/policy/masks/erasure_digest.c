#include "policy/masks/erasure_digest.h"

#include "base/codec.h"
#include "base/map.h"
#include "policy/trace/correlation.h"
#include "policy/trace/trace_id.h"

#include <sodium.h>

enum { LEDGER_KEY_AT = ERASURE_DIGEST_BYTES - 8, SHORT_ID_BYTES = 5 };

uint32_t erasure_index_hash(struct slice id)
{
    char room[TRACE_ID_SIZE];
    struct slice normal = trace_id_normal(id, room);
    return (uint32_t)hash_bytes(normal.n ? normal : id, 0);
}

void erasure_digest(const uint8_t salt[ERASURE_SALT_BYTES], struct slice id,
                    uint8_t out[ERASURE_DIGEST_BYTES])
{
    char room[TRACE_ID_SIZE];
    id = correlation_canonical(id);
    struct slice normal = id.n >= TRACE_ID_DIGITS ? trace_id_normal(id, room) : SLICE_NULL;
    if (normal.n && slice_eq_nocase(id, normal))
        id = normal;
    crypto_generichash(out, ERASURE_DIGEST_BYTES, id.p, id.n, salt, ERASURE_SALT_BYTES);
    be32_put(out, erasure_index_hash(id));
    be64_put(out + LEDGER_KEY_AT, correlation_key(id, true));
}

uint64_t erasure_digest_ledger_key(const uint8_t digest[ERASURE_DIGEST_BYTES])
{
    return be64_get(digest + LEDGER_KEY_AT);
}

uint32_t erasure_digest_index_hash(const uint8_t digest[ERASURE_DIGEST_BYTES])
{
    return be32_get(digest);
}

static bool is_word_at(struct slice text, size_t at)
{
    uint8_t c = at < text.n ? text.p[at] : ' ';
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

static bool text_has(struct slice text, struct slice id, bool as_word)
{
    for (size_t at = 0; id.n && at + id.n <= text.n; at++)
        if (slice_eq_nocase(slice_of(text.p + at, id.n), id) &&
            (!as_word || (!is_word_at(text, at - 1) && !is_word_at(text, at + id.n))))
            return true;
    return false;
}

bool erasure_text_has_id(struct slice text, struct slice id)
{
    return text_has(text, id, id.n <= SHORT_ID_BYTES);
}

bool erasure_text_has_listed_id(struct slice text, struct slice id)
{
    return id.n > SHORT_ID_BYTES && text_has(text, id, true);
}
