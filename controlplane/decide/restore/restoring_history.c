#include "decide/restore/restore.h"

#include "base/check.h"
#include "catalogue/history/history_chain.h"
#include "decide/decide_history.h"

struct saved_histories restoring_histories(const struct restoring *x)
{
    uint32_t chains = json_get(x->doc, x->unit, "histories");
    uint32_t ends = json_get(x->doc, x->unit, "ends");
    return (struct saved_histories){chains, json_first_item(x->doc, chains), ends,
                                    json_first_item(x->doc, ends)};
}

struct slice restoring_take_history(struct restoring *x, struct saved_histories *h,
                                    struct slice topic_id)
{
    const struct json_doc *d = x->doc;
    struct history_chain chain;
    struct topic_id id;
    struct bytes text = {0};
    uint32_t at = h->chain_at;
    int64_t end = restoring_take_offset(d, h->ends, &h->end_at);
    if (at == JSON_NONE)
        return SLICE_NULL;
    h->chain_at = json_sibling(d, h->chains, at);
    history_chain_read(json_type(d, at) == JSON_STRING ? json_raw(d, at) : SLICE_NULL, &chain);
    if (chain.n == 0 || end == INT64_MAX)
        return SLICE_NULL;
    ASSERT(topic_id.n == sizeof id.bytes);
    memcpy(id.bytes, topic_id.p, sizeof id.bytes);
    history_chain_restore(&chain, history_topic_id(&id), end);
    history_chain_write(&chain, &text);
    struct slice inherited = arena_copy(&x->p->arena, bytes_slice(&text));
    bytes_free(&text);
    return inherited;
}

void restoring_continue_histories(struct restoring *x, const struct view_topic *t)
{
    struct saved_histories h = restoring_histories(x);
    for (int32_t k = 0; t && x->p->v->restore == RESTORE_ALONE && k < t->partitions_n; k++) {
        int64_t end = restoring_take_offset(x->doc, h.ends, &h.end_at);
        if (end != INT64_MAX)
            history_extended(x->p, t, k, end);
    }
}
