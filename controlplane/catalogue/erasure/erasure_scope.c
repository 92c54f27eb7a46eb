#include "catalogue/erasure/erasure_scope.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_leaf.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/masks/view_personal.h"

int64_t erasure_done_steps(const struct view_erasure *e)
{
    const struct packed_erasure packed = erasure_as_packed(e);
    struct erasure_head head;
    return packed_erasure_head(&packed, &head) ? min_i64(head.done_steps, e->steps) : 0;
}

bool erasure_is_done_in(const struct view_erasure *e, const struct topic_id *topic)
{
    const struct erasure_topic *t = erasure_topic_by_id(e, topic);
    const struct erasure_body *b = erasure_body_of(e);
    int64_t newest = 0, steps = 0;
    if (!t || e->done_ms)
        return t != NULL;
    for (size_t k = 0; k < t->partitions_n; k++)
        newest = max_i64(newest, t->partition[k].sequence);
    for (size_t i = 0; i < b->steps_n; i++)
        steps += b->step[i].sequence <= newest;
    return steps <= erasure_done_steps(e);
}

struct slice erasure_searched_places(const struct view *v, const struct view_erasure *e,
                                     const struct view_topic *t)
{
    const struct erasure_topic *listed = erasure_topic_by_id(e, &t->id);
    const struct view_topic *origin = listed || t->deleted ? NULL : view_contract_origin(v, t);
    if (origin)
        listed = erasure_topic_by_id(e, &origin->id);
    return listed ? listed->subject : SLICE_NULL;
}

static int64_t first_created_ms(const struct view_erasure *e)
{
    return erasure_is_summary(e) ? e->members.first_created_ms : e->created_ms;
}

/* The keys of the erasures from the summary's period that are done in the topic, in any form. */
static struct map completed_members(const struct view *v, const struct view_erasure *summary,
                                    const struct topic_id *topic)
{
    struct map keys;
    map_init(&keys, 0);
    for (size_t i = 0; i < view_erasures_n(v); i++) {
        const struct view_erasure *e = view_erasure_at(v, i);
        if (e->created_ms < first_created_ms(summary) ||
            first_created_ms(e) > summary->created_ms || !erasure_is_done_in(e, topic))
            continue;
        for (struct erasure_member m = {0}; erasure_next_member(e, &m);)
            map_put(&keys, slice_of(m.key, ERASURE_KEY_BYTES), (void *)e);
    }
    return keys;
}

int64_t *erasure_digest_deadlines(const struct view *v, const struct view_erasure *summary,
                                  const struct topic_id *topic)
{
    int64_t *deadline_ms = mem_zalloc(erasure_digests_n(summary) + 1, sizeof *deadline_ms);
    struct map completed = completed_members(v, summary, topic);
    struct arena a;
    arena_init(&a, 0);
    const struct erasure_receipts receipts = erasure_receipts_read(summary, &a);
    for (struct erasure_member m = {0}; erasure_next_member(summary, &m);) {
        int64_t time_ms = receipts.item[m.index].created_ms;
        if (map_get(&completed, slice_of(m.key, ERASURE_KEY_BYTES)))
            time_ms = INT64_MIN;
        else if (time_ms == 0) /* the receipts are damaged */
            time_ms = summary->created_ms;
        for (size_t i = 0; i < m.digests_n; i++)
            deadline_ms[m.first_digest + i] = time_ms;
    }
    arena_free(&a);
    map_free(&completed);
    return deadline_ms;
}
