#include "catalogue/proofs/retired_keys.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/internal.h"

/* Both are immutable, and shared by views. */
struct retired_key {
    struct view_key v; /* first */
    _Atomic uint32_t refs;
    struct producer producer;
    struct producer_key key;
    struct arena arena;
};

struct part_retired {
    _Atomic uint32_t refs;
    struct sorted keys; /* by producer, then by ID */
};

/* ---- rows ---- */

struct producer_key key_of_row(const struct row *r, struct arena *a)
{
    struct producer_key k = {
        .id = arena_copy(a, r->cell[KEY_ID].b),
        .state = r->cell[KEY_STATE].i & KEY_ROW_REVOKED ? KEY_REVOKED : KEY_ACTIVE,
        .not_before_ms = r->cell[KEY_NOT_BEFORE].i,
        .not_after_ms = r->cell[KEY_NOT_AFTER].i,
        .revoked_at_ms = r->cell[KEY_REVOKED_AT].i,
        .reason = arena_copy(a, r->cell[KEY_REASON].b),
    };
    ASSERT(r->cell[KEY_PUBLIC].b.n == sizeof k.public_key);
    memcpy(k.public_key, r->cell[KEY_PUBLIC].b.p, sizeof k.public_key);
    return k;
}

void key_row_end(struct row *r, int64_t end_ms)
{
    if (r->cell[KEY_NOT_AFTER].i == 0 || r->cell[KEY_NOT_AFTER].i > end_ms)
        r->cell[KEY_NOT_AFTER].i = end_ms;
}

static const char *deletion_name(struct slice producer, int64_t deleted_ms, struct arena *a)
{
    return arena_printf(a, "%s%.*s/%lld", meta_name(META_KEY_DELETED_PRODUCER), SLICE_FMT(producer),
                        (long long)deleted_ms);
}

struct row deleted_producer_row(const struct producer *p, int64_t deleted_ms, struct arena *a)
{
    struct bytes text = {0};
    bytes_printf(&text, "%.*s\n", SLICE_FMT(p->team));
    for (size_t i = 0; i < p->topics.n; i++)
        bytes_printf(&text, "%.*s\n", SLICE_FMT(p->topics.item[i]));
    struct slice content = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return meta_row_named(deletion_name(p->name, deleted_ms, a), 0, content);
}

static void read_deletion(struct slice text, struct producer *p, struct arena *a)
{
    size_t n = 0;
    for (size_t i = 0; i < text.n; i++)
        n += text.p[i] == '\n';
    if (n == 0)
        return;
    struct slice *line = arena_zalloc(a, n, sizeof *line);
    for (size_t i = 0; i < n; i++) {
        line[i] = arena_copy(a, slice_of(text.p, (size_t)(slice_find(text, '\n') - text.p)));
        text = slice_from(text, line[i].n + 1);
    }
    p->team = line[0];
    p->topics = (struct name_list){line + 1, n - 1};
}

/* ---- their part of a view ---- */

static struct retired_key *retired_new(struct catalogue *c, const struct row *r)
{
    struct retired_key *k = MEM_NEW(struct retired_key);
    struct row deletion = row_new(TABLE_META);
    atomic_init(&k->refs, 1);
    arena_init(&k->arena, 0);
    k->v = (struct view_key){arena_copy(&k->arena, r->cell[KEY_KID].b), &k->producer, &k->key};
    k->key = key_of_row(r, &k->arena);
    k->producer.name = arena_copy(&k->arena, r->cell[KEY_PRODUCER].b);
    k->producer.deleted = true;
    deletion.cell[META_NAME].b =
        slice_str(deletion_name(k->producer.name, r->cell[KEY_POSITION].i, &c->scratch));
    if (rows_get(&c->rows, &deletion, &c->scratch))
        read_deletion(deletion.cell[META_CONTENT].b, &k->producer, &k->arena);
    return k;
}

static void retired_take(const void *item)
{
    atomic_fetch_add_explicit(&((struct retired_key *)item)->refs, 1, memory_order_relaxed);
}

static void retired_drop(const void *item)
{
    struct retired_key *k = (struct retired_key *)item;
    if (atomic_fetch_sub_explicit(&k->refs, 1, memory_order_acq_rel) != 1)
        return;
    arena_free(&k->arena);
    mem_free(k);
}

static struct slice producer_in(struct slice kid)
{
    const uint8_t *slash = slice_find(kid, '/');
    return slash ? slice_of(kid.p, (size_t)(slash - kid.p)) : kid;
}

static int retired_compare(const void *a, const void *b)
{
    const struct view_key *x = a, *y = b;
    int order = slice_cmp(producer_in(x->kid), producer_in(y->kid));
    return order ? order : slice_cmp(x->kid, y->kid);
}

static const struct sorted_kind kind_retired = {retired_compare, retired_take, retired_drop};

struct part_retired *retired_build(struct catalogue *c, struct part_retired *old,
                                   const struct touched_keys *kids)
{
    if (old && kids->n == 0) {
        atomic_fetch_add_explicit(&old->refs, 1, memory_order_relaxed);
        return old;
    }
    const struct sorted before = old ? old->keys : (struct sorted){0};
    struct sorted_change *list = NULL;
    size_t n = 0, cap = 0;
    sqlite3_stmt *st = rows_query(&c->rows, old ? "SELECT * FROM producer_key WHERE kid=?"
                                                : "SELECT * FROM producer_key WHERE state>=2");
    for (size_t i = 0; i < (old ? kids->n : 1); i++) {
        if (old)
            rows_bind_slice(st, 1, kids->key[i], true);
        while (rows_step(st)) {
            struct row r;
            rows_column_row(st, TABLE_KEY, &r);
            const struct retired_key *k = retired_new(c, &r);
            MEM_ROOM(list, n, cap, 8);
            list[n++] = (struct sorted_change){sorted_get(&before, retired_compare, k), k};
        }
        (void)sqlite3_reset(st);
    }
    (void)sqlite3_finalize(st);
    struct part_retired *p = MEM_NEW(struct part_retired);
    atomic_init(&p->refs, 1);
    p->keys = sorted_change(&before, list, n, &kind_retired);
    mem_free(list);
    return p;
}

void retired_unref(struct part_retired *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    sorted_free(&p->keys, &kind_retired);
    mem_free(p);
}

/* ---- queries ---- */

const struct view_key *view_retired_key(const struct view *v, struct slice kid)
{
    const struct view_key wanted = {.kid = kid};
    return sorted_get(&full_of(v)->parts.retired->keys, retired_compare, &wanted);
}

const struct view_key *view_retired_key_at(const struct view *v, size_t i)
{
    return sorted_at(&full_of(v)->parts.retired->keys, i);
}

size_t view_retired_keys_of(const struct view *v, struct slice producer, size_t *from)
{
    const struct sorted *all = &full_of(v)->parts.retired->keys;
    *from = 0;
    if (!producer.p)
        return all->n;
    size_t to = *from = sorted_find(all, retired_compare, &(struct view_key){.kid = producer});
    while (to < all->n && slice_eq(view_retired_key_at(v, to)->producer->name, producer))
        to++;
    return to - *from;
}

int64_t view_key_end_ms(const struct producer *p, const struct producer_key *k, int64_t now_ms)
{
    return p->deleted && k->not_after_ms == 0 ? now_ms : k->not_after_ms;
}
