#include "commands/records/redrive/corrected_record.h"

#include "base/codec.h"
#include "base/mem.h"
#include "cli/tool.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/once_headers.h"
#include "policy/delivery/quarantine.h"

#include <inttypes.h>
#include <sodium.h>

enum { ADDED_HEADERS_MAX = 4 };

void corrected_builder_free(struct corrected_builder *b)
{
    mem_free(b->header);
    bytes_free(&b->original);
    bytes_free(&b->signature);
    bytes_free(&b->encoded);
}

static bool describes_old_value(struct slice name)
{
    return slice_eq_str(name, SIGN_HEADER_NAME) || slice_eq_str(name, FRAME_VALUE_HEADER) ||
           slice_eq_str(name, ONCE_CHECKSUM_HEADER) ||
           slice_eq_str(name, REDRIVE_ORIGINAL_HEADER) ||
           slice_eq_str(name, REDRIVE_CORRECTED_BY_HEADER);
}

static bool is_assigned(const struct corrected *c, struct slice name)
{
    for (size_t i = 0; i < c->headers_n; i++)
        if (slice_eq(name, c->header[i].key))
            return true;
    return false;
}

static bool is_retry_header(struct slice name)
{
    for (int i = 0; i < LADDER_HEADERS; i++)
        if (slice_eq_str(name, ladder_header_name[i]))
            return true;
    return dead_letters_is_own_header(name);
}

/* How many headers precede those that the source has added. */
static int32_t count_own_headers(const struct corrected_builder *b, const struct wire_record *r)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    int32_t own = b->is_of_quarantine ? r->headers_count : 0;
    wire_header_iter_init(&it, r);
    for (int32_t i = 0; wire_header_next(&it, &h); i++) {
        if (b->is_of_quarantine && slice_eq_str(h.key, quarantine_header_name[0]))
            own = i;
        else if (!b->is_of_quarantine && !is_retry_header(h.key))
            own = i + 1;
    }
    return own;
}

static void add_header(struct corrected_builder *b, struct slice name, struct slice value)
{
    MEM_ROOM(b->header, b->headers_n, b->headers_cap, 16);
    b->header[b->headers_n++] = (struct sign_header){name, value};
}

/* The signature also covers what the record says about its correction, as far as it has room. */
static int add_signature(struct corrected_builder *b, const struct wire_record *r, int64_t now_ms,
                         struct err *err)
{
    const struct sign_record record = {b->topic, r->key, r->value, b->header, b->headers_n};
    const struct slice own[] = {SLICE_LIT(REDRIVE_ORIGINAL_HEADER),
                                SLICE_LIT(REDRIVE_CORRECTED_BY_HEADER)};
    struct slice covered[SIGN_SH_MAX];
    uint8_t jti[SIGN_JTI_BYTES];
    size_t n = 0;
    for (; b->contract && n < b->contract->signing.headers.n && n < SIGN_SH_MAX; n++)
        covered[n] = b->contract->signing.headers.item[n];
    for (size_t i = 0; i < sizeof own / sizeof *own && n < SIGN_SH_MAX; i++)
        covered[n++] = own[i];
    randombytes_buf(jti, sizeof jti);
    bytes_clear(&b->signature);
    int rc = sign_make(&record, slice_str(b->kid), b->key->secret, now_ms, jti, covered, n,
                       &b->signature, err);
    add_header(b, SLICE_LIT(SIGN_HEADER_NAME), bytes_slice(&b->signature));
    return rc;
}

static void encode_text(struct bytes *out, struct slice text)
{
    bytes_add_varint(out, zigzag_encode(text.p ? (int64_t)text.n : -1));
    bytes_add_slice(out, text);
}

int corrected_build(struct corrected_builder *b, struct slice source,
                    const struct wire_batch *batch, const struct expression_record *r,
                    const struct corrected *value, struct wire_record *out, struct err *err)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    int32_t own = count_own_headers(b, r->wire);
    if (r->wire->headers_count >
        WIRE_RECORD_HEADERS_MAX - ADDED_HEADERS_MAX - (int32_t)value->headers_n)
        return err_set(err, ERR_INVALID, "the record has too many headers");
    *out = *r->wire;
    out->value = value->value;
    b->headers_n = 0;
    wire_header_iter_init(&it, r->wire);
    for (int32_t i = 0; i < own && wire_header_next(&it, &h); i++)
        if (!describes_old_value(h.key) && !is_assigned(value, h.key))
            add_header(b, h.key, h.value);
    for (size_t i = 0; i < value->headers_n; i++)
        add_header(b, value->header[i].key, value->header[i].value);
    if (value->schema_header.p)
        add_header(b, SLICE_LIT(FRAME_VALUE_HEADER), value->schema_header);
    bytes_clear(&b->original);
    bytes_printf(&b->original, "%.*s/%d/%" PRId64, SLICE_FMT(source), r->partition, r->offset);
    add_header(b, SLICE_LIT(REDRIVE_ORIGINAL_HEADER), bytes_slice(&b->original));
    add_header(b, SLICE_LIT(REDRIVE_CORRECTED_BY_HEADER), b->principal);
    if (b->key) {
        int64_t now_ms = clock_now_ms();
        out->timestamp_delta = (int64_t)((uint64_t)now_ms - (uint64_t)batch->base_timestamp);
        if (add_signature(b, out, now_ms, err) != 0)
            return ERR_INVALID;
    }
    bytes_clear(&b->encoded);
    for (size_t i = 0; i < b->headers_n; i++) {
        encode_text(&b->encoded, b->header[i].name);
        encode_text(&b->encoded, b->header[i].value);
    }
    bytes_add(&b->encoded, it.p, (size_t)(it.end - it.p));
    out->headers = bytes_slice(&b->encoded);
    out->headers_count = (int32_t)b->headers_n + r->wire->headers_count - own;
    return 0;
}
