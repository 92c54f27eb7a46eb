#include "api/erasure/erase_call.h"

#include "base/check.h"

enum { ERASE_CALL_FORM = 1, ACCEPTED_MAX = 64 };

static void pack_consent(struct bytes *out, const struct consent *c)
{
    pack_i64(out, c->change);
    pack_slice(out, c->principal);
    pack_u64(out, c->may_all);
    pack_u64(out, c->root);
    pack_slice(out, c->token);
    pack_slice(out, c->issuer_groups);
}

static void unpack_consent(struct unpack *u, struct arena *a, struct consent *c)
{
    c->change = unpack_i32(u);
    c->principal = unpack_copy(u, a);
    c->may_all = unpack_bool(u);
    c->root = unpack_bool(u);
    c->token = unpack_copy(u, a);
    c->issuer_groups = unpack_copy(u, a);
}

void erase_call_encode(const struct erase_call *c, struct bytes *out)
{
    const struct slice texts[] = {c->token, c->reference, c->offsets, c->reason,
                                  c->idempotency_key};
    pack_u64(out, ERASE_CALL_FORM);
    pack_u64(out, c->stage);
    pack_u64(out, c->dry_run);
    pack_u64(out, c->all_topics);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        pack_slice(out, texts[i]);
    pack_u64(out, c->accept.n);
    for (size_t i = 0; i < c->accept.n; i++)
        pack_slice(out, c->accept.item[i]);
    pack_consent(out, &c->consent);
    pack_u64(out, c->gaps.n);
    for (size_t i = 0; i < c->gaps.n; i++) {
        const struct search_gap *g = &c->gaps.item[i];
        pack_slice(out, g->gap.topic);
        pack_i64(out, g->gap.partition);
        pack_slice(out, g->gap.reason);
        pack_i64(out, g->gap.records);
        pack_slice(out, g->offsets);
    }
    record_search_encode(&c->search, out);
}

bool erase_call_is_encoded(struct slice body)
{
    return body.n && body.p[0] == ERASE_CALL_FORM;
}

bool erase_call_decode(struct slice in, struct arena *a, struct erase_call *out)
{
    struct slice *texts[] = {&out->token, &out->reference, &out->offsets, &out->reason,
                             &out->idempotency_key};
    struct unpack u = unpack_of(in);
    u.failed |= unpack_u64(&u) != ERASE_CALL_FORM;
    *out = (struct erase_call){.stage = (enum erase_stage)unpack_count(&u, ERASE_STAGES - 1)};
    out->dry_run = unpack_bool(&u);
    out->all_topics = unpack_bool(&u);
    for (size_t i = 0; i < sizeof texts / sizeof(void *); i++)
        *texts[i] = unpack_copy(&u, a);
    out->accept.n = unpack_count(&u, ACCEPTED_MAX);
    out->accept.item = arena_zalloc(a, out->accept.n + 1, sizeof *out->accept.item);
    for (size_t i = 0; i < out->accept.n; i++)
        out->accept.item[i] = unpack_copy(&u, a);
    unpack_consent(&u, a, &out->consent);
    for (size_t n = unpack_count(&u, ERASURE_STEP_GAPS_MAX); n > 0; n--) {
        struct search_gap g = {.gap.topic = unpack_slice(&u)};
        g.gap.partition = unpack_i32(&u);
        g.gap.reason = unpack_slice(&u);
        g.gap.records = unpack_i64(&u);
        g.offsets = unpack_slice(&u);
        search_gaps_add(&out->gaps, a, g);
    }
    record_search_decode(&u, &out->search);
    return !u.failed && u.p == u.end;
}

struct api_pending *erase_call_keep(struct api_ctx *x, const struct erase_call *c)
{
    struct api_pending *p = api_pending_new(x);
    struct bytes encoded = {0};
    erase_call_encode(c, &encoded);
    p->item = arena_copy(&p->arena, bytes_slice(&encoded));
    bytes_free(&encoded);
    return p;
}

void erase_call_resume(struct api_pending *p, struct erase_call *out)
{
    bool is_whole = erase_call_decode(p->item, &p->arena, out);
    ASSERT(is_whole);
}

void erase_call_continue(struct api_pending *p, struct erase_call *c, enum erase_stage stage)
{
    struct bytes body = {0};
    c->stage = stage;
    erase_call_encode(c, &body);
    struct api_call call = {.method = SLICE_LIT("POST"),
                            .path = SLICE_LIT(ERASURES_PATH),
                            .body = bytes_slice(&body),
                            .correlation_id = p->correlation_id};
    api_call_encode(&call, &p->caller, SLICE_NULL, &p->again);
    bytes_free(&body);
}
