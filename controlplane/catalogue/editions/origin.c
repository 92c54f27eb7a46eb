#include "catalogue/editions/origin.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/internal.h"

/* --- rows --- */

static const char *const kind_names[ORIGIN_KINDS] = {"topic/", "webhook/", "group/", "shard/"};

const char *origin_mark_name(enum origin_kind kind, struct slice key, struct arena *a)
{
    struct bytes name = {0};
    bytes_printf(&name, "%s%s", meta_name(META_KEY_EARLIER), kind_names[kind]);
    hex_add(&name, key);
    const char *copy = arena_strdup(a, bytes_slice(&name));
    bytes_free(&name);
    return copy;
}

struct slice origin_shard_key(int32_t shard, uint8_t key[ORIGIN_SHARD_KEY_BYTES])
{
    be32_put(key, (uint32_t)shard);
    return slice_of(key, ORIGIN_SHARD_KEY_BYTES);
}

enum origin_kind origin_mark_parse(struct slice name, uint8_t key[ORIGIN_KEY_MAX_BYTES], size_t *n)
{
    enum origin_kind kind = ORIGIN_TOPIC;
    if (!slice_take(&name, meta_name(META_KEY_EARLIER)))
        return ORIGIN_KINDS;
    while (kind < ORIGIN_KINDS && !slice_take(&name, kind_names[kind]))
        kind++;
    return hex_get(name, key, ORIGIN_KEY_MAX_BYTES, n) ? kind : ORIGIN_KINDS;
}

/* --- the part of a view --- */

/* Immutable once created; shared by views until a mark changes. */
struct part_origins {
    bool was_created_earlier; /* the cluster, by a release before 0.5.0 */
    struct map marks[ORIGIN_KINDS];
};

struct part_origins *part_origins_make(struct catalogue *c)
{
    struct part_origins *p = MEM_NEW(struct part_origins);
    struct row id = meta_row(META_KEY_CLUSTER_ID, 0, SLICE_LIT(""));
    p->was_created_earlier = rows_get(&c->rows, &id, &c->scratch) && id.cell[META_NUMBER].i == 0;
    for (size_t i = 0; i < ORIGIN_KINDS; i++)
        map_init(&p->marks[i], 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name>?1 AND name<?1||'~'");
    rows_bind_slice(st, 1, slice_str(meta_name(META_KEY_EARLIER)), true);
    while (rows_step(st)) {
        struct row r;
        uint8_t key[ORIGIN_KEY_MAX_BYTES];
        size_t n = 0;
        rows_column_row(st, TABLE_META, &r);
        enum origin_kind kind = origin_mark_parse(r.cell[META_NAME].b, key, &n);
        if (kind != ORIGIN_KINDS)
            map_put(&p->marks[kind], slice_of(key, n), p);
    }
    (void)sqlite3_finalize(st);
    return p;
}

void part_origins_free(struct part_origins *p)
{
    for (size_t i = 0; i < ORIGIN_KINDS; i++)
        map_free(&p->marks[i]);
    mem_free(p);
}

/* --- origins --- */

bool view_is_earlier(const struct view *v)
{
    const struct part_origins *p = full_of(v)->parts.meta.origins;
    return v->level < VIEW_LEVEL_FOURTH && p && p->was_created_earlier;
}

const struct map *view_origin_marks(const struct view *v, enum origin_kind kind)
{
    static const struct map none;
    const struct part_origins *p = full_of(v)->parts.meta.origins;
    return p ? &p->marks[kind] : &none;
}

bool view_comes_from_earlier(const struct view *v, enum origin_kind kind, struct slice key)
{
    return view_is_earlier(v) || map_get(view_origin_marks(v, kind), key) != NULL;
}

bool view_topic_comes_from_earlier(const struct view *v, const struct view_topic *t)
{
    return view_comes_from_earlier(v, ORIGIN_TOPIC, slice_of(t->id.bytes, sizeof t->id.bytes));
}

bool view_shard_comes_from_earlier(const struct view *v, int32_t shard)
{
    uint8_t key[ORIGIN_SHARD_KEY_BYTES];
    return view_comes_from_earlier(v, ORIGIN_SHARD, origin_shard_key(shard, key));
}
