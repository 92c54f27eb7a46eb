/* The record headers that come from the HTTP request: from its fields, from its query, and from its
 * Idempotency-Key. */
#include "events/send/parse.h"

#include "base/base64.h"
#include "base/codec.h"
#include "policy/delivery/once_headers.h"
#include "policy/trace/correlation.h"
#include "sign/sign.h"
#include "wire/once_checksum.h"

#include <sodium.h>

/* ---- Headers that all records of the request share ---- */

static bool is_credential(struct slice name)
{
    return slice_eq_str(name, "authorization") || slice_eq_str(name, "proxy-authorization") ||
           slice_eq_str(name, "cookie");
}

static bool is_always_carried(struct slice name)
{
    return slice_eq_str(name, "traceparent") || slice_eq_str(name, "tracestate") ||
           slice_eq_str(name, "baggage") || slice_eq_str(name, SIGN_HEADER_NAME) ||
           correlation_is_header(name) || slice_starts(name, SLICE_LIT("writ-"));
}

/* HTTP ignores the case of names and Kafka does not, so the header is spelled as `name`. */
static void carry_named(struct send_parser *p, struct send_record *shared, struct slice name)
{
    if (send_find_header(shared, name))
        return;
    for (size_t i = 0; i < p->in->fields_n; i++) {
        const struct wire_record_header *f = &p->in->field[i];
        if (slice_eq_nocase(f->key, name) && !is_credential(f->key))
            send_add_header(p, shared, arena_copy(p->arena, name), f->value);
    }
}

static void carry_list(struct send_parser *p, struct send_record *shared, const struct slice *name,
                       size_t n)
{
    for (size_t i = 0; i < n; i++)
        carry_named(p, shared, name[i]);
}

static bool has_name_in_any_case(const struct send_record *r, size_t n, struct slice name)
{
    for (size_t i = 0; i < n; i++)
        if (slice_eq_nocase(r->header[i].key, name))
            return true;
    return false;
}

static bool collect_shared(struct send_parser *p, struct send_record *shared)
{
    const struct send_input *in = p->in;
    const struct contract *c = in->topic->contract;
    struct slice signature = send_field(p, SIGN_HEADER_NAME);
    struct sign_envelope e;
    for (size_t i = 0; i < in->query_n; i++) {
        struct slice text = in->query[i].value;
        if (!slice_eq_str(in->query[i].key, "header"))
            continue;
        const uint8_t *colon = slice_find(text, ':');
        if (!colon)
            return send_reject(p->request, 400, "query.invalid", "\"header\" must be NAME:VALUE");
        size_t n = (size_t)(colon - text.p);
        send_add_header(p, shared, slice_of(text.p, n), slice_of(colon + 1, text.n - n - 1));
    }
    if (signature.p && sign_decode(signature, &e, NULL) == SIGN_OK)
        carry_list(p, shared, e.sh, e.sh_n);
    if (c) {
        carry_list(p, shared, c->headers_required.item, c->headers_required.n);
        carry_list(p, shared, c->signing.headers.item, c->signing.headers.n);
        carry_list(p, shared, &c->once.header, c->once.id == ONCE_HEADER);
    }
    size_t named_n = shared->headers_n;
    for (size_t i = 0; i < in->fields_n; i++)
        if (is_always_carried(in->field[i].key) &&
            !has_name_in_any_case(shared, named_n, in->field[i].key))
            send_add_header(p, shared, in->field[i].key, in->field[i].value);
    return shared->state == SEND_WAITING ||
           send_reject(p->request, 400, "headers.too-many", "a record may have at most %d headers",
                       SEND_HEADERS_MAX);
}

/* ---- Idempotency ---- */

static void hash_part(crypto_generichash_state *h, struct slice part)
{
    uint8_t length[8];
    be64_put(length, part.n);
    crypto_generichash_update(h, length, sizeof length);
    if (part.n > 0)
        crypto_generichash_update(h, part.p, part.n);
}

/* Leaves out what may differ between attempts: the trace, the signature field and compression. */
static void request_checksum(const struct send_parser *p, uint8_t out[WIRE_IDEMPOTENCY_BYTES])
{
    crypto_generichash_state h;
    uint8_t partition[4];
    be32_put(partition, (uint32_t)p->defaults.partition);
    crypto_generichash_init(&h, NULL, 0, WIRE_IDEMPOTENCY_BYTES);
    hash_part(&h, p->fingerprint.n ? p->fingerprint : p->body);
    hash_part(&h, p->defaults.key.bytes);
    hash_part(&h, slice_of(partition, sizeof partition));
    hash_part(&h, send_query(p, "tombstone"));
    hash_part(&h, send_field(p, "ce-source"));
    hash_part(&h, send_field(p, "ce-id"));
    /* Checksums are stored, and those of requests without these options must not change. */
    if (p->splits || send_query(p, "key_field").p) {
        hash_part(&h, slice_of(&(uint8_t){p->splits}, 1));
        hash_part(&h, send_query(p, "key_field"));
    }
    if (p->partitions_by_key)
        hash_part(&h, SLICE_LIT("partition_by_key"));
    crypto_generichash_final(&h, out, WIRE_IDEMPOTENCY_BYTES);
}

static bool take_idempotency_key(struct send_parser *p)
{
    struct send_request *r = p->request;
    struct slice key = send_field(p, "idempotency-key");
    uint8_t checksum[WIRE_IDEMPOTENCY_BYTES];
    crypto_generichash_state h;
    if (!key.p)
        key = send_query(p, "idempotency_key");
    if (!key.p)
        return true;
    if (key.n >= 2 && key.p[0] == '"' && key.p[key.n - 1] == '"') /* a structured field */
        key = slice_of(key.p + 1, key.n - 2);
    if (key.n == 0 || key.n > SEND_IDEMPOTENCY_KEY_MAX_BYTES)
        return send_reject(r, 400, "idempotency.key-invalid",
                           "Idempotency-Key must have 1 to %d bytes",
                           SEND_IDEMPOTENCY_KEY_MAX_BYTES);
    crypto_generichash_init(&h, NULL, 0, sizeof r->idempotency);
    hash_part(&h, slice_of(p->in->topic->origin.bytes, sizeof p->in->topic->origin.bytes));
    hash_part(&h, p->in->principal);
    hash_part(&h, key);
    crypto_generichash_final(&h, r->idempotency, sizeof r->idempotency);
    request_checksum(p, checksum);
    memcpy(r->idempotency + WIRE_IDEMPOTENCY_ID_BYTES, checksum,
           WIRE_IDEMPOTENCY_BYTES - WIRE_IDEMPOTENCY_ID_BYTES);
    r->idempotency[WIRE_IDEMPOTENCY_BYTES - 1] &= 0xfe; /* the broker uses the last bit */
    r->has_idempotency_key = true;
    return true;
}

/* The ID of the request plus the record's index, followed by the checksum. */
static struct slice idempotency_value(struct send_parser *p, size_t index, struct bytes *scratch)
{
    uint8_t id[WIRE_IDEMPOTENCY_BYTES];
    memcpy(id, p->request->idempotency, sizeof id);
    be32_put(id, be32_get(id) + (uint32_t)index);
    bytes_clear(scratch);
    base64url_add_public(scratch, slice_of(id, sizeof id));
    return arena_copy(p->arena, bytes_slice(scratch));
}

/* ---- Completing a record ---- */

/* For the headers that the gateway adds: one from the client belongs to another request. */
static void drop_header(struct send_record *r, struct slice name)
{
    size_t n = 0;
    for (size_t i = 0; i < r->headers_n; i++)
        if (!slice_eq(r->header[i].key, name))
            r->header[n++] = r->header[i];
    r->headers_n = n;
}

/* Lets a repeat of the record be told from another one with its ID (wire/once_checksum.h). */
static void add_once_checksum(struct send_parser *p, struct send_record *r)
{
    const struct slice name = SLICE_LIT(ONCE_CHECKSUM_HEADER);
    r->once_checksum = wire_once_checksum(r->key.source.p ? r->key.source : r->key.bytes,
                                          r->value.source.p ? r->value.source : r->value.bytes);
    drop_header(r, name);
    if (r->key.source.p || r->value.source.p)
        send_add_header(p, r, name,
                        slice_str(arena_printf(p->arena, "%u/%u", r->once_checksum,
                                               wire_once_checksum(r->key.bytes, r->value.bytes))));
}

/* One `once` ID for several records would make all but the first duplicates, so it is numbered. */
static void add_shared(struct send_parser *p, size_t index, const struct send_record *shared,
                       struct slice once)
{
    struct send_record *r = &p->request->record[index];
    size_t own_n = r->headers_n;
    for (size_t i = 0; i < shared->headers_n; i++) {
        struct wire_record_header h = shared->header[i];
        if (has_name_in_any_case(r, own_n, h.key))
            continue;
        if (once.p && p->request->records_n > 1 && h.value.n > 0 && slice_eq(h.key, once)) {
            r->is_numbered = true;
            h.value = slice_str(arena_printf(p->arena, "%.*s/%zu", SLICE_FMT(h.value), index));
        }
        send_add_header(p, r, h.key, h.value);
    }
}

static size_t record_size_bytes(const struct send_record *r)
{
    enum { RECORD_OVERHEAD_BYTES = 32, HEADER_OVERHEAD_BYTES = 10 };
    size_t n = RECORD_OVERHEAD_BYTES + r->key.bytes.n + r->value.bytes.n;
    for (size_t i = 0; i < r->headers_n; i++)
        n += HEADER_OVERHEAD_BYTES + r->header[i].key.n + r->header[i].value.n;
    return n;
}

/* Traces find failed records by the request's headers too. */
static void complete_failed(struct send_parser *p, const struct send_record *shared)
{
    enum { FAILED_MAX_BYTES = 4 << 20 };
    size_t total_bytes = 0;
    for (size_t i = 0; i < p->request->records_n && total_bytes <= FAILED_MAX_BYTES; i++) {
        struct send_record *r = &p->request->record[i];
        if (r->state != SEND_FAILED)
            continue;
        add_shared(p, i, shared, SLICE_NULL);
        r->size_bytes = record_size_bytes(r);
        total_bytes += r->size_bytes;
    }
}

bool send_carry_headers(struct send_parser *p)
{
    struct send_request *q = p->request;
    const struct contract *c = p->in->topic->contract;
    struct slice once = c && c->once.id == ONCE_HEADER ? c->once.header : SLICE_NULL;
    struct send_record shared = {0};
    struct bytes scratch = {0};
    size_t total_bytes = 0;
    if (!collect_shared(p, &shared) || !take_idempotency_key(p))
        return false;
    drop_header(&shared, SLICE_LIT(IDEMPOTENCY_HEADER));
    complete_failed(p, &shared);
    for (size_t i = 0; i < q->records_n && total_bytes <= SEND_RECORDS_MAX_BYTES; i++) {
        struct send_record *r = &q->record[i];
        if (r->state == SEND_FAILED)
            continue;
        drop_header(r, SLICE_LIT(IDEMPOTENCY_HEADER));
        add_shared(p, i, &shared, once);
        if (c && (c->once.id == ONCE_HEADER || c->once.id == ONCE_CLOUDEVENT))
            add_once_checksum(p, r);
        if (q->has_idempotency_key && r->state == SEND_WAITING) {
            struct slice id = idempotency_value(p, i, &scratch);
            if (once.p && !send_find_header(r, once))
                send_add_header(p, r, once, id);
            send_add_header(p, r, SLICE_LIT(IDEMPOTENCY_HEADER), id);
        }
        r->size_bytes = record_size_bytes(r);
        total_bytes += r->size_bytes;
    }
    bytes_free(&scratch);
    return total_bytes <= SEND_RECORDS_MAX_BYTES ||
           send_reject(q, 413, "records.too-large", "the records and their headers exceed %d MiB",
                       SEND_RECORDS_MAX_BYTES >> 20);
}
