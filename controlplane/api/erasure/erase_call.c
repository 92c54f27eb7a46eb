#include "api/erasure/erase_call.h"

#include "base/check.h"
#include "catalogue/coder_fields.h"
#include "policy/plan_code.h"

enum { ERASE_CALL_FORM = 1, ACCEPTED_MAX = 64 };

/* clang-format off */
PART(consent, struct consent,
    INT(change) SLICE(principal) BOOL(may_all) BOOL(root) SLICE(token) SLICE(issuer_groups))
PART(gap, struct search_gap,
    SLICE(gap.topic) INT(gap.partition) SLICE(gap.reason) INT(gap.records) SLICE(offsets))
VALUE(erase_call, struct erase_call,
    CONSTANT(ERASE_CALL_FORM) BELOW(stage, ERASE_STAGES) BOOL(dry_run) BOOL(all_topics)
    SLICE(token) SLICE(reference) SLICE(offsets) SLICE(reason) SLICE(idempotency_key)
    COUNT(accept.n, ACCEPTED_MAX) ALLOCATE(accept.item, v->accept.n) EACH(v->accept.n, SLICE(accept.item[i]))
    STRUCT(consent, consent) COUNT(gaps.n, ERASURE_STEP_GAPS_MAX)
    /* search_gaps_add expects room for all. */
    IF(v->gaps.n > 0, ALLOCATE(gaps.item, ERASURE_STEP_GAPS_MAX) ITEMS(gaps.item, gaps.n, gap)))
/* clang-format on */

void erase_call_encode(const struct erase_call *c, struct bytes *out)
{
    pack_erase_call(out, c, VIEW_LEVEL_LIVE);
    record_search_encode(&c->search, out);
}

bool erase_call_is_encoded(struct slice body)
{
    return body.n && body.p[0] == ERASE_CALL_FORM;
}

bool erase_call_decode(struct slice in, struct arena *a, struct erase_call *out)
{
    struct unpack u = unpack_of(in);
    *out = (struct erase_call){0};
    (void)unpack_erase_call(&u, a, out);
    record_search_decode(&u, &out->search);
    return unpack_is_done(&u);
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

bool erase_call_accepts_gaps(const struct erase_call *c)
{
    for (size_t i = 0; i < c->accept.n; i++)
        if (slice_eq_str(c->accept.item[i], plan_code_name(GUARD_INCOMPLETE)))
            return true;
    return false;
}
