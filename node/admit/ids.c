/* Computes the ID by which a record is deduplicated. The result is the same for a record from a
 * client and for one read from the log. */
#include "admit/scratch.h"

#include "base/base64.h"
#include "base/codec.h"
#include "base/map.h"
#include "policy/attachments.h"
#include "policy/delivery/once_headers.h"
#include "wire/once_checksum.h"
#include "wire/outcome.h"
#include "wire/removed_ids.h"

#include <sodium.h>

static void id_of_bytes(struct slice bytes, struct admit_id *out)
{
    crypto_generichash(out->bytes, sizeof out->bytes, bytes.p, bytes.n, NULL, 0);
    out->present = true;
}

/* Returns the last non-empty value with this name. Kafka clients also use the last header. */
static struct slice header_value(const struct wire_record *record, struct slice name)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice value = SLICE_NULL;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h))
        if (h.value.n > 0 && slice_eq(h.key, name))
            value = h.value;
    return value;
}

static void id_of_cloudevent(const struct wire_record *record, struct admit_id *out)
{
    struct slice source = header_value(record, SLICE_LIT("ce_source"));
    struct slice id = header_value(record, SLICE_LIT("ce_id"));
    uint8_t both[2][crypto_generichash_BYTES];
    out->present = false;
    if (source.n == 0 || id.n == 0)
        return;
    crypto_generichash(both[0], sizeof both[0], source.p, source.n, NULL, 0);
    crypto_generichash(both[1], sizeof both[1], id.p, id.n, NULL, 0);
    id_of_bytes(slice_of(both, sizeof both), out);
}

/* Does the ID have the form "ID/0", which the gateway gives to the records of one request? */
static bool is_numbered(struct slice id)
{
    size_t at = id.n;
    while (at > 0 && id.p[at - 1] >= '0' && id.p[at - 1] <= '9')
        at--;
    return at > 0 && at < id.n && id.p[at - 1] == '/';
}

/* The same in any order of the attachments, and whatever their names are. 0: there are none. */
static uint32_t attachments_checksum(const struct wire_record *record)
{
    struct wire_header_iter it;
    struct slice list;
    struct attachment a;
    uint32_t sum = 0;
    wire_header_iter_init(&it, record);
    while (wire_header_next_named(&it, ATTACHMENT_HEADER, &list))
        while (list.p)
            if (attachment_parse(attachment_next(&list), &a))
                sum += be32_get(a.sha256) & ~1U;
    return sum;
}

/* A header that an application has copied to a record with other bytes does not count. */
static uint32_t source_checksum(const struct wire_record *record, struct slice id, uint32_t stored)
{
    struct slice text = header_value(record, SLICE_LIT(ONCE_CHECKSUM_HEADER));
    int64_t source = text.n > 0 ? slice_take_int(&text, UINT32_MAX) : -1;
    if (source <= 0)
        return stored;
    if (text.n == 0)
        return is_numbered(id) ? (uint32_t)source : stored;
    bool is_own = slice_take(&text, "/") && slice_to_int(text, UINT32_MAX) == stored;
    return is_own ? (uint32_t)source : stored;
}

/* `id` is the value of once.header, if the contract has one. */
static uint64_t digest_of(const struct wire_record *record, struct slice id)
{
    uint32_t stored = wire_once_checksum(record->key, record->value);
    uint32_t attachments = attachments_checksum(record);
    return wire_once_digest(stored + attachments,
                            source_checksum(record, id, stored) + attachments);
}

static void set_home(const struct contract *c, const struct wire_record *record, struct slice text,
                     struct admit_id *out)
{
    out->home = key_partition(key_layout_of(c, c->partitions), text);
    out->is_key = slice_eq(record->key, text);
}

void admit_id_of(const struct contract *c, const struct wire_record *record, struct admit_id *out)
{
    out->digest = 0;
    out->home = -1;
    out->is_key = false;
    if (c->once.id == ONCE_CLOUDEVENT) {
        id_of_cloudevent(record, out);
        if (!out->present)
            return;
        set_home(c, record, header_value(record, SLICE_LIT("ce_id")), out);
        out->digest = digest_of(record, SLICE_NULL);
        return;
    }
    bool by_header = c->once.id == ONCE_HEADER;
    struct slice value =
        header_value(record, by_header ? c->once.header : SLICE_LIT(SIGN_HEADER_NAME));
    struct sign_envelope e;
    uint8_t text[SIGN_JTI_BYTES + ADMIT_KID_MAX];
    out->present = false;
    if (value.n > 0 && by_header) {
        id_of_bytes(value, out);
        set_home(c, record, value, out);
        out->digest = digest_of(record, value);
    } else if (value.n > 0 && sign_decode(value, &e, NULL) == SIGN_OK && e.kid.n <= ADMIT_KID_MAX) {
        memcpy(text, e.jti, SIGN_JTI_BYTES);
        memcpy(text + SIGN_JTI_BYTES, e.kid.p, e.kid.n);
        id_of_bytes(slice_of(text, SIGN_JTI_BYTES + e.kid.n), out);
        out->digest = digest_of(record, SLICE_NULL);
    }
}

/* Traces, signatures, times and schemas may differ between the attempts of a request. */
static bool varies_by_attempt(struct slice name)
{
    static const char *const names[] = {"traceparent",    "tracestate",     "baggage",
                                        SIGN_HEADER_NAME, "ce_time",        "ce_traceparent",
                                        "ce_tracestate",  FRAME_KEY_HEADER, FRAME_VALUE_HEADER};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (slice_eq_nocase(name, slice_str(names[i])))
            return true;
    return correlation_is_header(name) ||
           (name.n >= strlen("writ-") &&
            slice_eq_nocase(slice_of(name.p, strlen("writ-")), SLICE_LIT("writ-")));
}

/* Makes the record's attachments and other headers part of its checksum. The header's checksum
 * leaves them out, so that it is the same at a node of any release, and in the records that such a
 * node has stored. */
static void add_headers(const struct wire_record *record, struct admit_id *id)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    uint8_t *checksum = id->bytes + WIRE_IDEMPOTENCY_ID_BYTES;
    uint32_t sum = be32_get(checksum) + attachments_checksum(record);
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h))
        if (!varies_by_attempt(h.key)) /* the last bit is the broker's */
            sum += (uint32_t)hash_bytes(h.value, hash_bytes(h.key, 0)) & ~1U;
    be32_put(checksum, sum);
}

void admit_idempotency_id(const struct wire_record *record, struct admit_id *out)
{
    _Static_assert(sizeof out->bytes == WIRE_IDEMPOTENCY_BYTES, "the header holds one ID");
    struct slice value = header_value(record, SLICE_LIT(IDEMPOTENCY_HEADER));
    size_t n = 0;
    out->present = value.n > 0 && base64url_get_public(value, out->bytes, sizeof out->bytes, &n) &&
                   n == sizeof out->bytes;
    if (out->present)
        add_headers(record, out);
}

uint64_t admit_id_rule(const struct contract *c)
{
    return hash_bytes(c->once.header, (uint64_t)c->once.id);
}

bool admit_id_encode(const void *ctx, const struct wire_record *record, uint8_t *out)
{
    struct admit_id id;
    admit_id_of(ctx, record, &id);
    if (!id.present)
        return false;
    memcpy(out, id.bytes, WIRE_REMOVED_HASH_BYTES);
    be64_put(out + WIRE_REMOVED_HASH_BYTES, id.digest);
    return true;
}

struct removed_ids {
    struct slice rest;
    int64_t next_delta; /* no ID is reported below it */
    admit_id_seen seen;
    void *arg;
};

static void report_removed_below(struct removed_ids *r, int64_t end_delta)
{
    for (; r->rest.n > 0 && be32_get(r->rest.p) < end_delta;
         r->rest = slice_from(r->rest, WIRE_REMOVED_ID_BYTES)) {
        int64_t delta = be32_get(r->rest.p);
        struct admit_id id = {.present = true,
                              .digest = be64_get(r->rest.p + 4 + WIRE_REMOVED_HASH_BYTES)};
        memcpy(id.bytes, r->rest.p + 4, WIRE_REMOVED_HASH_BYTES);
        if (delta < r->next_delta)
            continue;
        r->seen(r->arg, (int32_t)delta, &id);
        r->next_delta = delta + 1;
    }
    r->next_delta = end_delta + 1;
}

int admit_ids(const struct wire_batch *batch, const struct contract *c,
              struct admit_scratch *scratch, admit_id_seen seen, void *arg, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record record;
    struct admit_id id;
    struct bytes list = {0};
    struct removed_ids removed = {.seen = seen, .arg = arg};
    if (batch->attributes & WIRE_BATCH_CONTROL)
        return 0;
    if (c && wire_removed_ids_get(batch, &list) && be64_get(list.p) == admit_id_rule(c))
        removed.rest = slice_from(bytes_slice(&list), WIRE_REMOVED_RULE_BYTES);
    int code = 0;
    if (batch->records_count > 0)
        code = wire_record_iter_open(&it, batch, ADMIT_RECORDS_MAX_BYTES, scratch->codec,
                                     &scratch->records[0], err);
    while (batch->records_count > 0 && code >= 0 &&
           (code = wire_record_next(&it, &record, err)) == 1) {
        if (c)
            admit_id_of(c, &record, &id);
        else
            admit_idempotency_id(&record, &id);
        report_removed_below(&removed, record.offset_delta);
        if (id.present)
            seen(arg, record.offset_delta, &id);
    }
    if (code == 0)
        report_removed_below(&removed, wire_batch_offsets(batch));
    bytes_free(&list);
    return code;
}
