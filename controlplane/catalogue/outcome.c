#include "catalogue/outcome.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/schemas/parsed_schemas.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/values.h"

#include <stdio.h>

void outcome_set(struct result *out, enum err_code code, const char *reason, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    out->code = code;
    snprintf(out->reason, sizeof out->reason, "%s", reason);
    vsnprintf(out->message, sizeof out->message, fmt, ap);
    va_end(ap);
}

/* u8 format | be64 version | be64 producer id | topic id | u8 length, message | be32 size of the
 * body | body */
enum { PACKED_FORMAT = 1, PACKED_HEAD = 1 + 8 + 8 + 16 + 1 };

void outcome_pack(const struct result *r, const struct result_wire *w, struct bytes *out)
{
    size_t message_n = strnlen(r->message, 255);
    struct slice body = bytes_slice(&r->body);
    struct bytes summary = {0};
    if (body.n > CATALOGUE_IDEMPOTENCY_BODY_MAX_BYTES) {
        bytes_printf(&summary, "{\"version\":%llu,\"changed\":true,\"repeated\":true}",
                     (unsigned long long)r->version);
        body = bytes_slice(&summary);
    }
    bytes_add_u8(out, PACKED_FORMAT);
    bytes_add_be64(out, r->version);
    bytes_add_be64(out, (uint64_t)w->number);
    bytes_add(out, w->topic_id.bytes, sizeof w->topic_id.bytes);
    bytes_add_u8(out, (uint8_t)message_n);
    bytes_add(out, r->message, message_n);
    bytes_add_be32(out, (uint32_t)body.n);
    bytes_add_slice(out, body);
    bytes_free(&summary);
}

static void read_recorded(enum request_kind kind, struct slice s, struct result *out)
{
    if (s.n < PACKED_HEAD || s.p[0] != PACKED_FORMAT)
        return;
    out->code = ERR_OK;
    out->changed = true;
    out->version = be64_get(s.p + 1);
    struct result_wire w = {.number = (int64_t)be64_get(s.p + 9)};
    memcpy(w.topic_id.bytes, s.p + 17, sizeof w.topic_id.bytes);
    result_from_wire(out, kind, &w);
    size_t message_n = s.p[33];
    if (s.n < PACKED_HEAD + message_n + 4)
        return;
    memcpy(out->message, s.p + PACKED_HEAD, message_n);
    out->message[message_n] = 0;
    bytes_clear(&out->body);
    bytes_add(&out->body, s.p + PACKED_HEAD + message_n + 4, s.n - PACKED_HEAD - message_n - 4);
}

/* --- outcomes of partitions ----------------------------------------------------------------------
 */

void outcome_pack_partitions(const struct result *r, struct bytes *out)
{
    if (r->type == RESULT_PARTITIONS && r->partitions.n > 0)
        pack_outcomes(out, r, VIEW_LEVEL_FOURTH);
}

void result_partitions_new(struct result *r, size_t n)
{
    r->type = RESULT_PARTITIONS;
    r->partitions.item = mem_zalloc(n ? n : 1, sizeof *r->partitions.item);
    r->partitions.n = n;
}

bool outcome_unpack_partitions(struct slice in, struct result *r)
{
    if (in.n == 0 || r->type != RESULT_PARTITIONS)
        return in.n == 0;
    struct unpack u = unpack_of(in);
    return unpack_outcomes(&u, NULL, r) && unpack_is_done(&u);
}

bool outcome_recorded(struct catalogue *c, enum request_kind kind, struct slice principal,
                      struct slice key, struct slice request, struct result *out)
{
    struct row r = row_new(TABLE_IDEMPOTENCY);
    r.cell[IDEMPOTENCY_PRINCIPAL].b = principal;
    r.cell[IDEMPOTENCY_KEY].b = key;
    if (!rows_get(&c->rows, &r, &c->scratch))
        return false;
    if (slice_eq(r.cell[IDEMPOTENCY_REQUEST].b, request))
        read_recorded(kind, r.cell[IDEMPOTENCY_RESULT].b, out);
    else
        outcome_set(out, ERR_CONFLICT, "idempotency.mismatch",
                    "this Idempotency-Key was used before for another request");
    return true;
}

/* --- the digest of a request ---------------------------------------------------------------------
 */

static void add(struct bytes *b, struct slice s)
{
    bytes_add_be32(b, (uint32_t)s.n);
    bytes_add_slice(b, s);
}

static void add_subject(struct bytes *b, const struct request_subject *s)
{
    const struct slice text[] = {s->context,
                                 s->subject,
                                 s->text,
                                 s->metadata,
                                 s->rules,
                                 s->config,
                                 slice_of(s->guid, sizeof s->guid)};
    for (size_t i = 0; i < sizeof text / sizeof *text; i++)
        add(b, text[i]);
    bytes_add_u8(b, (uint8_t)s->change);
    bytes_add_u8(b, (uint8_t)(s->permanent | s->remove << 1 | s->force << 2));
    bytes_add_u8(b, (uint8_t)s->format);
    bytes_add_u8(b, (uint8_t)s->mode);
    bytes_add_be32(b, (uint32_t)s->version);
    bytes_add_be32(b, (uint32_t)s->id);
    bytes_add_be32(b, (uint32_t)s->level);
    references_pack(s->reference, s->references_n, b);
}

/* Without ranges and ends, which a repeated search finds changed. */
static void add_erasure(struct bytes *b, const struct request_erasure *e)
{
    add(b, e->reference);
    add(b, e->list);
    bytes_add(b, e->digest, sizeof e->digest);
    for (size_t i = 0; !e->has_digest && i < e->topics_n; i++)
        bytes_add(b, e->topic[i].id.bytes, sizeof e->topic[i].id.bytes);
}

void outcome_request_digest(const struct request *r, uint8_t out[DIGEST_BYTES])
{
    const struct request_wire w = request_to_wire(r);
    const struct request_apply *apply = request_as_apply(r);
    struct slice prepared = parsed_request_digest(apply->parsed);
    if (prepared.p) {
        memcpy(out, prepared.p, DIGEST_BYTES);
        return;
    }
    struct bytes b = {0};
    bytes_add_u8(&b, (uint8_t)r->kind);
    bytes_add_u8(&b, (uint8_t)w.target_kind);
    bytes_add_u8(&b, (uint8_t)(w.prune | w.replace_configs << 1 | w.governance_off << 2));
    add(&b, w.name);
    add(&b, apply->prune_scope);
    bytes_add_be32(&b, (uint32_t)w.partitions);
    bytes_add_be32(&b, (uint32_t)w.replicas);
    bytes_add_be32(&b, (uint32_t)w.count);
    for (size_t i = 0; i < r->accept.n; i++)
        add(&b, r->accept.item[i]);
    add(&b, w.key.id);
    add(&b, w.key.reason);
    bytes_add(&b, w.key.public_key, sizeof w.key.public_key);
    bytes_add_be64(&b, (uint64_t)w.key.not_before_ms);
    bytes_add_be64(&b, (uint64_t)w.key.not_after_ms);
    for (size_t i = 0; i < w.config_n; i++) {
        add(&b, w.config[i].name);
        bytes_add_u8(&b, w.config[i].value.p != NULL);
        add(&b, w.config[i].value);
    }
    if (r->kind == REQUEST_SUBJECT)
        add_subject(&b, r->subject);
    if (r->kind == REQUEST_LINK_COMMAND) /* without the secret */
        pack_request_link(&b, &r->link, VIEW_LEVEL_LAST);
    if (request_is_about_erasure(r))
        add_erasure(&b, &r->erasure);
    if (r->kind == REQUEST_SITE_COMMAND)
        pack_request_site(&b, &r->site, VIEW_LEVEL_LAST);
    for (size_t i = 0; i < w.credentials_n; i++) { /* a salt differs each time */
        add(&b, w.credential[i].user);
        bytes_add_u8(&b, (uint8_t)(w.credential[i].keys.hash << 1 | w.credential[i].remove));
    }
    for (size_t i = 0; i < apply->documents_n; i++)
        document_write(apply->documents[i].document, &b);
    digest_of(bytes_slice(&b), out);
    bytes_free(&b);
}

void outcome_prepare_digest(struct request *r)
{
    uint8_t digest[DIGEST_BYTES];
    if (r->kind != REQUEST_APPLY || !r->idempotency_key.n)
        return;
    outcome_request_digest(r, digest);
    if (!r->apply.parsed)
        r->apply.parsed = parsed_schemas_new(be64_get(r->random));
    parsed_keep_request_digest(r->apply.parsed, slice_of(digest, sizeof digest));
}
