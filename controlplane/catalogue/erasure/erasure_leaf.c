#include "catalogue/erasure/erasure_leaf.h"

#include "base/check.h"
#include "base/mem.h"

enum { WEIGHT_OF_HEAD = 32, ITEMS_PER_WEIGHT = 4 };

/* --- bodies --- */

static struct erasure_body *body_new(const struct packed_erasure *e, uint64_t rev)
{
    struct erasure_body *b = MEM_NEW(struct erasure_body);
    struct arena scratch;
    atomic_init(&b->refs, 1);
    arena_init(&b->arena, 0);
    arena_init(&scratch, 0);
    struct erasure_step *step = arena_zalloc(&scratch, e->steps_n + 1, sizeof *step);
    b->step = arena_zalloc(&b->arena, e->steps_n + 1, sizeof *b->step);
    b->hash = arena_zalloc(&b->arena, e->steps_n + 1, sizeof *b->hash);
    b->rev = rev;
    for (size_t i = 0; i < e->steps_n; i++) {
        if (!packed_step_read(e->step[i], &scratch, &step[b->steps_n]))
            continue;
        erasure_step_hash(&step[b->steps_n], b->hash[b->steps_n]);
        b->step[b->steps_n++] =
            (struct packed_step){e->step[i].sequence, arena_copy(&b->arena, e->step[i].content)};
    }
    b->merged = erasure_steps_merge(step, b->steps_n, &b->arena);
    b->ranges_n = erasure_step_ranges(&b->merged);
    for (size_t i = 0; i < b->merged.topics_n; i++)
        b->partitions_n += b->merged.topic[i].partitions_n;
    arena_free(&scratch);
    return b;
}

static bool body_has_steps(const struct erasure_body *b, const struct packed_erasure *e)
{
    for (size_t i = 0; i < e->steps_n && b->steps_n == e->steps_n; i++)
        if (b->step[i].sequence != e->step[i].sequence ||
            !slice_eq(b->step[i].content, e->step[i].content))
            return false;
    return b->steps_n == e->steps_n;
}

/* --- leaves --- */

struct leaf_erasure *erasure_leaf_new(const struct packed_erasure *e, struct erasure_home home,
                                      const struct leaf_erasure *old)
{
    struct leaf_erasure *leaf = mem_alloc(sizeof *leaf + e->head.n);
    struct packed_erasure own = *e;
    struct erasure_head head;
    memcpy(leaf->texts, e->head.p, e->head.n);
    own.head = slice_of(leaf->texts, e->head.n);
    if (!packed_erasure_head(&own, &head)) {
        mem_free(leaf);
        return NULL;
    }
    leaf->v = head.e;
    leaf->head = own.head;
    leaf->home = home;
    atomic_init(&leaf->refs, 1);
    if (old && body_has_steps(old->body, e)) {
        leaf->body = old->body;
        atomic_fetch_add_explicit(&leaf->body->refs, 1, memory_order_relaxed);
    } else {
        leaf->body = body_new(e, home.rev);
    }
    erasure_take_steps(&leaf->v, &leaf->body->merged, leaf->body->steps_n);
    leaf->v.is_checked = head.checked_steps >= leaf->v.steps;
    if (head.done_steps < leaf->v.steps)
        leaf->v.done_ms = 0;
    return leaf;
}

void erasure_leaf_take(const void *leaf)
{
    atomic_fetch_add_explicit(&((struct leaf_erasure *)leaf)->refs, 1, memory_order_relaxed);
}

void erasure_leaf_drop(const void *leaf)
{
    struct leaf_erasure *own = (struct leaf_erasure *)leaf;
    if (atomic_fetch_sub_explicit(&own->refs, 1, memory_order_acq_rel) != 1)
        return;
    if (atomic_fetch_sub_explicit(&own->body->refs, 1, memory_order_acq_rel) == 1) {
        arena_free(&own->body->arena);
        mem_free(own->body);
    }
    mem_free(own);
}

/* --- reading --- */

struct packed_erasure erasure_as_packed(const struct view_erasure *e)
{
    const struct leaf_erasure *leaf = (const struct leaf_erasure *)e;
    struct packed_erasure packed = {
        .id = e->id, .head = leaf->head, .step = leaf->body->step, .steps_n = leaf->body->steps_n};
    memcpy(packed.key, e->key, sizeof packed.key);
    return packed;
}

struct erasure_step erasure_step_at(const struct view_erasure *e, size_t i, struct arena *a)
{
    const struct erasure_body *b = erasure_body_of(e);
    struct erasure_step step;
    ASSERT(i < b->steps_n);
    bool is_valid = packed_step_read(b->step[i], a, &step);
    ASSERT(is_valid);
    return step;
}

size_t erasure_step_find(const struct view_erasure *e, const uint8_t hash[ERASURE_HASH_BYTES])
{
    for (size_t i = 0; e && i < erasure_body_of(e)->steps_n; i++)
        if (memcmp(erasure_body_of(e)->hash[i], hash, ERASURE_HASH_BYTES) == 0)
            return i;
    return SIZE_MAX;
}

bool erasure_is_oversized(const struct view_erasure *e)
{
    const struct packed_erasure packed = erasure_as_packed(e);
    return packed.steps_n == 0 || erasure_body_of(e)->ranges_n > ERASURE_SUMMARY_RANGES_MAX ||
           packed_erasure_bytes(&packed) > ERASURE_PACKED_MAX_BYTES;
}

size_t erasure_weight(const struct view_erasure *e)
{
    const struct erasure_body *b = erasure_body_of(e);
    return WEIGHT_OF_HEAD + b->partitions_n +
           (b->ranges_n + erasure_digests_n(e)) / ITEMS_PER_WEIGHT;
}
