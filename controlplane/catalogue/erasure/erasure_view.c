/* From the rows of erasures to a part of the view. An entry costs the erasures that it changes. */
#include "catalogue/erasure/erasure_view.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_limits.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/erasure/erasure_topics.h"

/* --- orders --- */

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

static const struct sorted_kind kind_by_key = {compare_keys, erasure_leaf_take, erasure_leaf_drop};
static const struct sorted_kind kind_by_id = {compare_ids, NULL, NULL};

static const struct leaf_erasure *leaf_by_key(const struct part_erasures *p, const uint8_t *key)
{
    struct view_erasure wanted;
    memcpy(wanted.key, key, sizeof wanted.key);
    return p ? sorted_get(&p->by_key, compare_keys, &wanted) : NULL;
}

/* --- reading the rows that an entry has touched --- */

struct rereading {
    struct catalogue *c;
    const struct part_erasures *old;
    struct map found; /* key -> struct leaf_erasure: those that `change` has */
    struct map stale; /* the key of a pack that was touched -> anything */
    struct sorted_change *change;
    size_t n, cap;
};

static sqlite3_stmt *query_below(struct catalogue *c, const char *columns, struct slice prefix)
{
    sqlite3_stmt *st = rows_query(
        &c->rows,
        arena_printf(&c->scratch, "SELECT %s FROM meta WHERE name>?1 AND name<?1||'~'", columns));
    rows_bind_slice(st, 1, prefix, true);
    return st;
}

static void note_change(struct rereading *x, const struct leaf_erasure *old,
                        const struct leaf_erasure *now)
{
    MEM_ROOM(x->change, x->n, x->cap, 16);
    x->change[x->n++] = (struct sorted_change){old, now};
}

static void take_packed(struct rereading *x, const struct packed_erasure *e,
                        struct erasure_home home)
{
    struct slice key = slice_of(e->key, sizeof e->key);
    const struct leaf_erasure *old = leaf_by_key(x->old, e->key);
    struct leaf_erasure *leaf = map_get(&x->found, key) ? NULL : erasure_leaf_new(e, home, old);
    if (!leaf)
        return;
    map_put(&x->found, key, leaf);
    note_change(x, old, leaf);
}

static struct slice decoded_content(const struct row *r, struct arena *a)
{
    struct slice text = r->cell[META_CONTENT].b;
    struct unpack u = unpack_of_text(text, arena_alloc(a, text.n + 1), text.n);
    return u.failed ? SLICE_NULL : slice_of(u.p, (size_t)(u.end - u.p));
}

static size_t row_bytes(const struct row *r)
{
    return r->cell[META_NAME].b.n + r->cell[META_CONTENT].b.n;
}

static void read_own_rows(struct rereading *x, const struct row *head, const uint8_t *key)
{
    struct arena *a = &x->c->scratch;
    struct packed_erasure e = {.id = head->cell[META_NUMBER].i, .head = decoded_content(head, a)};
    struct erasure_home home = {.size_bytes = row_bytes(head)};
    size_t cap = 0;
    memcpy(e.key, key, sizeof e.key);
    sqlite3_stmt *st = query_below(x->c, "*", head->cell[META_NAME].b);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        MEM_ROOM(e.step, e.steps_n, cap, 4);
        e.step[e.steps_n++] = (struct packed_step){r.cell[META_NUMBER].i, decoded_content(&r, a)};
        home.size_bytes += row_bytes(&r);
        home.rev = r.rev > home.rev ? r.rev : home.rev;
    }
    (void)sqlite3_finalize(st);
    if (e.head.n > 0)
        take_packed(x, &e, home);
    mem_free(e.step);
}

static void read_pack(struct rereading *x, const struct row *r, const uint8_t *key)
{
    struct erasure_home home = {.is_packed = true, .rev = r->rev};
    struct erasure_pack pack;
    if (!erasure_pack_read(r->cell[META_CONTENT].b, &x->c->scratch, &pack))
        return;
    memcpy(home.pack, key, sizeof home.pack);
    home.size_bytes = row_bytes(r) / pack.n;
    for (size_t i = 0; i < pack.n; i++)
        take_packed(x, &pack.item[i], home);
}

static void note_if_gone(struct rereading *x, const struct leaf_erasure *old)
{
    if (!map_get(&x->found, slice_of(old->v.key, sizeof old->v.key)))
        note_change(x, old, NULL);
}

/* The names are sorted, so an erasure's own rows come before the packs, and take precedence. */
static void reread(struct rereading *x, const struct touched_keys *names)
{
    uint8_t key[ERASURE_KEY_BYTES];
    for (size_t i = 0; i < names->n; i++) {
        struct row r = row_new(TABLE_META);
        r.cell[META_NAME].b = names->key[i];
        enum erasure_row kind = erasure_row_kind(&r, key);
        bool exists = kind != ERASURE_ROW_NONE && rows_get(&x->c->rows, &r, &x->c->scratch);
        if (kind == ERASURE_ROW_PACK)
            map_put(&x->stale, slice_of(key, sizeof key), x);
        if (exists)
            (kind == ERASURE_ROW_PACK ? read_pack : read_own_rows)(x, &r, key);
        arena_reset(&x->c->scratch);
    }
    for (size_t i = 0; i < names->n; i++) {
        struct row r = row_new(TABLE_META);
        r.cell[META_NAME].b = names->key[i];
        const struct leaf_erasure *old =
            erasure_row_kind(&r, key) == ERASURE_ROW_HEAD ? leaf_by_key(x->old, key) : NULL;
        if (old && !old->home.is_packed)
            note_if_gone(x, old);
    }
    for (size_t i = 0; x->stale.n > 0 && i < x->old->by_id.n; i++) {
        const struct leaf_erasure *old = sorted_at(&x->old->by_id, i);
        if (old->home.is_packed && map_get(&x->stale, slice_of(old->home.pack, sizeof key)))
            note_if_gone(x, old);
    }
}

static void read_local_rows(struct catalogue *c, struct part_erasures *p)
{
    size_t confirmations_cap = 0, surplus_cap = 0;
    struct row r;
    sqlite3_stmt *st = query_below(c, "*", slice_str(meta_name(META_KEY_ERASURE_NODE)));
    while (rows_step(st)) {
        rows_column_row(st, TABLE_META, &r);
        MEM_ROOM(p->confirmation, p->confirmations_n, confirmations_cap, 4);
        p->confirmations_n += erasure_confirmation_read(&r, &p->confirmation[p->confirmations_n]);
    }
    (void)sqlite3_finalize(st);
    st = query_below(c, "*", slice_str(meta_name(META_KEY_ERASURE_SURPLUS)));
    while (rows_step(st)) {
        rows_column_row(st, TABLE_META, &r);
        MEM_ROOM(p->surplus, p->surplus_n, surplus_cap, 4);
        struct surplus_step *s = &p->surplus[p->surplus_n];
        p->surplus_n += erasure_step_name_read(&r, s->key, s->hash);
    }
    (void)sqlite3_finalize(st);
}

/* --- the part --- */

void erasures_touch(struct touched *t, const struct row *r)
{
    struct slice name = r->cell[META_NAME].b;
    if (!slice_starts(name, SLICE_LIT("erasure")))
        return;
    if (erasure_row_kind(r, NULL) == ERASURE_ROW_STEP)
        name.n = strlen(meta_name(META_KEY_ERASURE)) + (size_t)2 * ERASURE_KEY_BYTES;
    touched_keys_add(&t->erasures, arena_copy(&t->arena, name));
}

void erasures_unref(struct part_erasures *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    erased_topics_free(&p->by_topic);
    sorted_free(&p->summaries, &kind_by_id);
    sorted_free(&p->pending, &kind_by_id);
    sorted_free(&p->by_id, &kind_by_id);
    sorted_free(&p->by_key, &kind_by_key);
    mem_free(p->confirmation);
    mem_free(p->surplus);
    mem_free(p);
}

static bool is_any(const struct view_erasure *e)
{
    return e != NULL;
}

static bool is_pending(const struct view_erasure *e)
{
    return e && !e->done_ms;
}

static bool is_a_summary(const struct view_erasure *e)
{
    return e && erasure_is_summary(e);
}

static struct sorted change_by_id(const struct sorted *from, const struct rereading *x,
                                  bool (*belongs)(const struct view_erasure *e))
{
    struct sorted_change *list = mem_zalloc(2 * x->n + 1, sizeof *list);
    size_t n = 0;
    for (size_t i = 0; i < x->n; i++) {
        const struct view_erasure *old = belongs(x->change[i].old) ? x->change[i].old : NULL;
        const struct view_erasure *now = belongs(x->change[i].now) ? x->change[i].now : NULL;
        bool replaces = old && now && old->id == now->id;
        if (old)
            list[n++] = (struct sorted_change){old, replaces ? now : NULL};
        if (now && !replaces)
            list[n++] = (struct sorted_change){NULL, now};
    }
    struct sorted result = sorted_change(from, list, n, &kind_by_id);
    mem_free(list);
    return result;
}

static struct erasure_totals totals_of(const struct view_erasure *e)
{
    if (!e)
        return (struct erasure_totals){0};
    bool is_archivable = e->done_ms && !erasure_is_oversized(e);
    return (struct erasure_totals){
        .size_bytes = erasure_home_of(e)->size_bytes,
        .unpacked_n = is_archivable && !erasure_home_of(e)->is_packed,
        .recent_weight = is_archivable && !erasure_is_summary(e) ? erasure_weight(e) : 0,
        .later_n = erasure_needs_kinds(e)};
}

static void count_change(struct part_erasures *p, const struct sorted_change *change)
{
    const struct erasure_totals was = totals_of(change->old), is = totals_of(change->now);
    const struct view_erasure *e = change->now;
    p->totals.size_bytes += is.size_bytes - was.size_bytes;
    p->totals.unpacked_n += is.unpacked_n - was.unpacked_n;
    p->totals.recent_weight += is.recent_weight - was.recent_weight;
    p->totals.later_n += is.later_n - was.later_n;
    p->sequence = max_i64(p->sequence, e ? e->sequence : 0);
    if (e && e->has_digest && (!p->has_salt || e->id <= p->salt_id)) {
        p->has_salt = true;
        p->salt_id = e->id;
        memcpy(p->salt, e->salt, sizeof p->salt);
    }
}

static struct part_erasures *change_part(struct catalogue *c, const struct part_erasures *old,
                                         const struct touched_keys *names)
{
    struct part_erasures *p = MEM_NEW(struct part_erasures);
    struct rereading x = {.c = c, .old = old};
    atomic_init(&p->refs, 1);
    p->sequence = old->sequence;
    p->totals = old->totals;
    p->has_salt = old->has_salt;
    p->salt_id = old->salt_id;
    memcpy(p->salt, old->salt, sizeof p->salt);
    map_init(&x.found, 0);
    map_init(&x.stale, 0);
    MEM_ROOM(x.change, x.n, x.cap, 16);
    reread(&x, names);
    for (size_t i = 0; i < x.n; i++)
        count_change(p, &x.change[i]);
    p->by_topic = erased_topics_change(&old->by_topic, x.change, x.n);
    p->by_id = change_by_id(&old->by_id, &x, is_any);
    p->pending = change_by_id(&old->pending, &x, is_pending);
    p->summaries = change_by_id(&old->summaries, &x, is_a_summary);
    p->by_key = sorted_change(&old->by_key, x.change, x.n, &kind_by_key);
    read_local_rows(c, p);
    map_free(&x.found);
    map_free(&x.stale);
    mem_free(x.change);
    return p;
}

static struct part_erasures *read_all(struct catalogue *c, const struct part_erasures *none)
{
    static const enum meta_key kinds[] = {META_KEY_ERASURE, META_KEY_ERASURE_PACK};
    struct touched all = {0};
    arena_init(&all.arena, 0);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        sqlite3_stmt *st = query_below(c, "name", slice_str(meta_name(kinds[i])));
        while (rows_step(st)) {
            struct row r = row_new(TABLE_META);
            r.cell[META_NAME].b = rows_column_slice(st, 0);
            erasures_touch(&all, &r);
        }
        (void)sqlite3_finalize(st);
    }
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
    if (t->erasures.n) {
        struct part_erasures *p = change_part(c, old ? old : &none, &t->erasures);
        if (old || p->by_id.n > 0)
            return p;
        erasures_unref(p); /* only a backup was noted */
    }
    if (old)
        atomic_fetch_add_explicit(&old->refs, 1, memory_order_relaxed);
    return old;
}

/* --- looking up --- */

const struct view_erasure *view_erasure_by_key(const struct view *v,
                                               const uint8_t key[ERASURE_KEY_BYTES])
{
    return (const struct view_erasure *)leaf_by_key(full_of(v)->parts.erasures, key);
}

size_t view_erasure_find(const struct view *v, int64_t id)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    return p ? sorted_find(&p->by_id, compare_ids, &(struct view_erasure){.id = id}) : 0;
}

const struct view_erasure *view_erasure_summary(const struct view *v, size_t i)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    return p && i < p->summaries.n ? sorted_at(&p->summaries, i) : NULL;
}

bool view_supersedes_erasure(const struct view *v, const struct view_erasure *e)
{
    const struct view_erasure *summary;
    for (size_t i = 0; (summary = view_erasure_summary(v, i)); i++)
        if (erasure_supersedes(summary, e))
            return true;
    return false;
}

struct erasure_totals view_erasure_totals(const struct view *v)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    return p ? p->totals : (struct erasure_totals){0};
}

struct erasure_confirmation view_erasure_confirmation(const struct view *v, int32_t node)
{
    const struct part_erasures *p = full_of(v)->parts.erasures;
    for (size_t i = 0; p && i < p->confirmations_n; i++)
        if (p->confirmation[i].node == node)
            return p->confirmation[i];
    return (struct erasure_confirmation){.node = node};
}
