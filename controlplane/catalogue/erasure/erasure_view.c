/* From the rows of erasures to a part of the view. An entry costs the erasures that it changes. */
#include "catalogue/erasure/erasure_view.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_topics.h"

/* --- leaves --- */

static void body_unref(struct erasure_body *b)
{
    if (atomic_fetch_sub_explicit(&b->refs, 1, memory_order_acq_rel) != 1)
        return;
    arena_free(&b->arena);
    mem_free(b->step);
    mem_free(b);
}

static void leaf_take(const void *item)
{
    atomic_fetch_add_explicit(&((struct leaf_erasure *)item)->refs, 1, memory_order_relaxed);
}

static void leaf_drop(const void *item)
{
    struct leaf_erasure *leaf = (struct leaf_erasure *)item;
    if (atomic_fetch_sub_explicit(&leaf->refs, 1, memory_order_acq_rel) != 1)
        return;
    body_unref(leaf->body);
    mem_free(leaf);
}

static int compare_keys(const void *a, const void *b)
{
    const struct view_erasure *x = a, *y = b;
    return memcmp(x->key, y->key, sizeof x->key);
}

/* At a standby, an erasure that the primary lacks may have the ID of another for a while. */
static int compare_ids(const void *a, const void *b)
{
    const struct view_erasure *x = a, *y = b;
    return x->id == y->id ? compare_keys(a, b) : (x->id > y->id) - (x->id < y->id);
}

static const struct sorted_kind kind_by_key = {compare_keys, leaf_take, leaf_drop};
static const struct sorted_kind kind_by_id = {compare_ids, NULL, NULL};

static sqlite3_stmt *query_below(struct catalogue *c, const char *columns, struct slice prefix)
{
    sqlite3_stmt *st = rows_query(
        &c->rows,
        arena_printf(&c->scratch, "SELECT %s FROM meta WHERE name>?1 AND name<?1||'~'", columns));
    rows_bind_slice(st, 1, prefix, true);
    return st;
}

static size_t count_steps(struct catalogue *c, struct slice head)
{
    sqlite3_stmt *st = query_below(c, "count(*)", head);
    size_t n = rows_step(st) ? (size_t)sqlite3_column_int64(st, 0) : 0;
    (void)sqlite3_finalize(st);
    return n;
}

static struct erasure_body *body_read(struct catalogue *c, struct slice head, size_t steps)
{
    struct erasure_body *b = MEM_NEW(struct erasure_body);
    struct erasure_step *step = arena_zalloc(&c->scratch, steps + 1, sizeof *step);
    atomic_init(&b->refs, 1);
    arena_init(&b->arena, 0);
    b->step = mem_zalloc(steps + 1, sizeof *b->step);
    sqlite3_stmt *st = query_below(c, "*", head);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        if (b->steps_n == steps || !erasure_step_read(&r, &c->scratch, &step[b->steps_n]))
            continue;
        b->step[b->steps_n++] = (struct stored_step){arena_copy(&b->arena, r.cell[META_NAME].b),
                                                     arena_copy(&b->arena, r.cell[META_CONTENT].b)};
        b->rev = r.rev > b->rev ? r.rev : b->rev;
    }
    (void)sqlite3_finalize(st);
    b->merged = erasure_steps_merge(step, b->steps_n, &b->arena);
    return b;
}

struct erasure_step erasure_step_at(const struct view_erasure *e, size_t i, struct arena *a)
{
    const struct erasure_body *b = erasure_body_of(e);
    struct erasure_step step;
    ASSERT(i < b->steps_n);
    struct row r = meta_row(META_KEY_ERASURE, 0, b->step[i].content);
    bool is_valid = erasure_step_read(&r, a, &step);
    ASSERT(is_valid);
    return step;
}

static struct leaf_erasure *leaf_new(const struct view_erasure *e)
{
    struct leaf_erasure *leaf =
        mem_zalloc(1, sizeof *leaf + e->reference.n + e->requester.n + e->approver.n + 1);
    struct slice *text[] = {&leaf->v.reference, &leaf->v.requester, &leaf->v.approver};
    uint8_t *next = leaf->texts;
    leaf->v = *e;
    atomic_init(&leaf->refs, 1);
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++) {
        if (text[i]->n)
            memcpy(next, text[i]->p, text[i]->n);
        text[i]->p = next;
        next += text[i]->n;
    }
    return leaf;
}

/* Returns NULL if the head is missing. Steps are only ever added, so their number tells whether
 * those of `old` have changed. */
static struct leaf_erasure *leaf_read(struct catalogue *c, struct slice name,
                                      const struct sorted *by_key, const struct leaf_erasure **old)
{
    struct row r = row_new(TABLE_META);
    struct erasure_head head;
    r.cell[META_NAME].b = name;
    if (!rows_get(&c->rows, &r, &c->scratch) || !erasure_head_read(&r, &c->scratch, &head))
        return NULL;
    struct leaf_erasure *leaf = leaf_new(&head.e);
    size_t steps = count_steps(c, name);
    *old = sorted_get(by_key, compare_keys, leaf);
    if (*old && (*old)->body->steps_n == steps) {
        leaf->body = (*old)->body;
        atomic_fetch_add_explicit(&leaf->body->refs, 1, memory_order_relaxed);
    } else {
        leaf->body = body_read(c, name, steps);
    }
    erasure_take_steps(&leaf->v, &leaf->body->merged, leaf->body->steps_n);
    leaf->v.is_checked = head.checked_steps >= leaf->v.steps;
    if (head.done_steps < leaf->v.steps)
        leaf->v.done_ms = 0;
    return leaf;
}

/* --- the part --- */

void erasures_touch(struct touched *t, const struct row *r)
{
    struct slice name = r->cell[META_NAME].b;
    if (!slice_starts(name, SLICE_LIT("erasure")))
        return;
    if (erasure_row_kind(r, NULL) != ERASURE_ROW_NONE)
        name.n = strlen(meta_name(META_KEY_ERASURE)) + (size_t)2 * ERASURE_KEY_BYTES;
    touched_keys_add(&t->erasures, arena_copy(&t->arena, name));
}

void erasures_unref(struct part_erasures *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    erased_topics_free(&p->by_topic);
    sorted_free(&p->pending, &kind_by_id);
    sorted_free(&p->by_id, &kind_by_id);
    sorted_free(&p->by_key, &kind_by_key);
    mem_free(p->confirmation);
    mem_free(p->surplus);
    arena_free(&p->arena);
    mem_free(p);
}

static void read_local_rows(struct catalogue *c, struct part_erasures *p)
{
    size_t confirmations_cap = 0, surplus_cap = 0;
    sqlite3_stmt *st = query_below(c, "*", SLICE_LIT("erasure_"));
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name = r.cell[META_NAME].b;
        if (slice_take(&name, meta_name(META_KEY_ERASURE_SURPLUS))) {
            MEM_ROOM(p->surplus, p->surplus_n, surplus_cap, 4);
            p->surplus[p->surplus_n++] = slice_str(
                arena_printf(&p->arena, "%s%.*s", meta_name(META_KEY_ERASURE), SLICE_FMT(name)));
        } else {
            MEM_ROOM(p->confirmation, p->confirmations_n, confirmations_cap, 4);
            p->confirmations_n +=
                erasure_confirmation_read(&r, &p->confirmation[p->confirmations_n]);
        }
    }
    (void)sqlite3_finalize(st);
}

static void add_change(struct sorted_change *list, size_t *n, const struct view_erasure *old,
                       const struct view_erasure *now)
{
    bool replaces = old && now && old->id == now->id;
    if (old)
        list[(*n)++] = (struct sorted_change){old, replaces ? now : NULL};
    if (now && !replaces)
        list[(*n)++] = (struct sorted_change){NULL, now};
}

static struct sorted change_by_id(const struct sorted *from, const struct sorted_change *change,
                                  size_t n, bool only_pending)
{
    struct sorted_change *list = mem_zalloc(2 * n + 1, sizeof *list);
    size_t listed = 0;
    for (size_t i = 0; i < n; i++) {
        const struct view_erasure *old = change[i].old, *now = change[i].now;
        add_change(list, &listed, old && !(only_pending && old->done_ms) ? old : NULL,
                   only_pending && now->done_ms ? NULL : now);
    }
    struct sorted result = sorted_change(from, list, listed, &kind_by_id);
    mem_free(list);
    return result;
}

static struct part_erasures *change_part(struct catalogue *c, const struct part_erasures *old,
                                         const struct touched_keys *heads)
{
    struct part_erasures *p = MEM_NEW(struct part_erasures);
    struct sorted_change *change = mem_zalloc(heads->n + 1, sizeof *change);
    size_t n = 0;
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    p->sequence = old->sequence;
    p->salted = old->salted;
    for (size_t i = 0; i < heads->n; i++) {
        const struct leaf_erasure *was = NULL;
        const struct leaf_erasure *is = leaf_read(c, heads->key[i], &old->by_key, &was);
        arena_reset(&c->scratch);
        if (!is)
            continue;
        change[n++] = (struct sorted_change){was, is};
        p->sequence = max_i64(p->sequence, is->v.sequence);
        if (was && p->salted == &was->v)
            p->salted = NULL;
        if (is->v.has_digest && (!p->salted || is->v.id <= p->salted->id))
            p->salted = &is->v;
    }
    p->by_topic = erased_topics_change(&old->by_topic, change, n);
    p->by_id = change_by_id(&old->by_id, change, n, false);
    p->pending = change_by_id(&old->pending, change, n, true);
    p->by_key = sorted_change(&old->by_key, change, n, &kind_by_key);
    read_local_rows(c, p);
    mem_free(change);
    return p;
}

static struct part_erasures *read_all(struct catalogue *c, const struct part_erasures *none)
{
    struct touched all = {0};
    arena_init(&all.arena, 0);
    sqlite3_stmt *st = query_below(c, "name", slice_str(meta_name(META_KEY_ERASURE)));
    while (rows_step(st)) {
        struct row r = row_new(TABLE_META);
        r.cell[META_NAME].b = rows_column_slice(st, 0);
        erasures_touch(&all, &r);
    }
    (void)sqlite3_finalize(st);
    touched_keys_settle(&all.erasures);
    struct part_erasures *p = all.erasures.n ? change_part(c, none, &all.erasures) : NULL;
    mem_free(all.erasures.key);
    arena_free(&all.arena);
    return p;
}

struct part_erasures *erasures_build(struct catalogue *c, struct part_erasures *old,
                                     const struct touched *t)
{
    static const struct part_erasures none;
    if (t->everything)
        return read_all(c, &none);
    if (t->erasures.n)
        return change_part(c, old ? old : &none, &t->erasures);
    if (old)
        atomic_fetch_add_explicit(&old->refs, 1, memory_order_relaxed);
    return old;
}

/* --- looking up --- */

const struct view_erasure *view_erasure_by_key(const struct view *v,
                                               const uint8_t key[ERASURE_KEY_BYTES])
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    struct view_erasure wanted;
    memcpy(wanted.key, key, sizeof wanted.key);
    return p ? sorted_get(&p->by_key, compare_keys, &wanted) : NULL;
}

size_t view_erasure_find(const struct view *v, int64_t id)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    return p ? sorted_find(&p->by_id, compare_ids, &(struct view_erasure){.id = id}) : 0;
}

struct erasure_confirmation view_erasure_confirmation(const struct view *v, int32_t node)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    for (size_t i = 0; p && i < p->confirmations_n; i++)
        if (p->confirmation[i].node == node)
            return p->confirmation[i];
    return (struct erasure_confirmation){.node = node};
}
