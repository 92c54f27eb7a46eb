#include "catalogue/tier/tier_rows.h"

#include "base/codec.h"
#include "base/mem.h"

enum { PACKED_MAX_BYTES = 192 }; /* 15 varints and a digest */

struct part_purges {
    _Atomic uint32_t refs;
    struct view_tier_purge *item;
    size_t n;
};

/* --- the rows of partitions --- */

struct partition_tier view_tier(const struct view_topic *t, int32_t partition)
{
    bool has = t->tier && partition >= 0 && partition < t->partitions_n;
    return has ? t->tier[partition] : (struct partition_tier){0};
}

void tier_pack(struct bytes *out, const struct partition_tier *row)
{
    pack_u64(out, row->version);
    pack_i64(out, row->start);
    pack_i64(out, row->end);
    pack_i64(out, row->last_epoch);
    pack_i64(out, row->size_bytes);
    pack_i64(out, row->objects);
    pack_i64(out, row->newest_ms);
    pack_i64(out, row->oldest_end);
    pack_i64(out, row->oldest_bytes);
    pack_i64(out, row->oldest_ms);
    pack_u64(out, row->root.size_bytes);
    pack_i64(out, row->root.leader_epoch);
    pack_u64(out, row->root.version);
    pack_slice(out, slice_of(row->root.digest, sizeof row->root.digest));
    pack_i64(out, row->erased);
    pack_i64(out, row->swept);
}

struct partition_tier tier_unpack(struct unpack *u)
{
    struct partition_tier row = {0};
    row.version = unpack_u64(u);
    row.start = unpack_i64(u);
    row.end = unpack_i64(u);
    row.last_epoch = unpack_i32(u);
    row.size_bytes = unpack_i64(u);
    row.objects = unpack_i64(u);
    row.newest_ms = unpack_i64(u);
    row.oldest_end = unpack_i64(u);
    row.oldest_bytes = unpack_i64(u);
    row.oldest_ms = unpack_i64(u);
    uint64_t root_bytes = unpack_u64(u);
    u->failed |= root_bytes > UINT32_MAX;
    row.root.size_bytes = (uint32_t)root_bytes;
    row.root.leader_epoch = unpack_i32(u);
    row.root.version = unpack_u64(u);
    unpack_exactly(u, row.root.digest, sizeof row.root.digest);
    row.erased = unpack_i64(u);
    row.swept = unpack_i64(u);
    return row;
}

struct row tier_row(const struct view_topic *t, int32_t partition,
                    const struct partition_tier *state, struct arena *a)
{
    struct row r =
        partition_state_row(topic_id_slice(&t->id), TOPIC_STATE_TIER, partition, SLICE_NULL, a);
    struct bytes packed = {0}, text = {0};
    if (!state)
        return r;
    tier_pack(&packed, state);
    base64url_add(&text, bytes_slice(&packed));
    r.cell[CONFIG_VALUE].b = arena_copy(a, bytes_slice(&text));
    bytes_free(&packed);
    bytes_free(&text);
    return r;
}

static struct partition_tier row_of_text(struct slice text)
{
    uint8_t packed[PACKED_MAX_BYTES];
    size_t n = 0;
    if (text.n == 0 || !base64url_get(text, packed, sizeof packed, &n))
        return (struct partition_tier){0};
    struct unpack u = unpack_of(slice_of(packed, n));
    struct partition_tier row = tier_unpack(&u);
    return u.failed ? (struct partition_tier){0} : row;
}

void tier_set(struct leaf_topic *leaf, int32_t partition, struct slice text)
{
    if (partition < 0 || partition >= leaf->v.partitions_n)
        return;
    if (!leaf->tier)
        leaf->v.tier = leaf->tier = mem_zalloc((size_t)leaf->v.partitions_n, sizeof *leaf->tier);
    leaf->tier[partition] = row_of_text(text);
}

void tier_settle(struct leaf_topic *leaf)
{
    for (int32_t i = 0; leaf->tier && i < leaf->v.partitions_n; i++)
        if (leaf->tier[i].version)
            return;
    mem_free(leaf->tier);
    leaf->v.tier = leaf->tier = NULL;
}

bool tier_was_used(const struct view_topic *t)
{
    return t->tiering.on || t->tier || leaf_of(t)->body->was_tiered;
}

/* --- the topics to purge --- */

struct row tier_purge_row(const struct topic_id *topic, int64_t removed_ms, struct arena *a)
{
    struct bytes name = {0};
    bytes_add_str(&name, meta_name(META_KEY_TIER_PURGE));
    hex_add(&name, slice_of(topic->bytes, sizeof topic->bytes));
    struct row r = meta_row_named(arena_strdup(a, bytes_slice(&name)), removed_ms, SLICE_LIT(""));
    bytes_free(&name);
    return r;
}

static struct part_purges *purges_read(struct catalogue *c)
{
    struct part_purges *p = MEM_NEW(struct part_purges);
    size_t cap = 0, skip = strlen(meta_name(META_KEY_TIER_PURGE)), n;
    atomic_init(&p->refs, 1);
    sqlite3_stmt *st =
        rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB 'tier_purge/*' ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct view_tier_purge purge = {.removed_ms = r.cell[META_NUMBER].i};
        if (!hex_get(slice_from(r.cell[META_NAME].b, skip), purge.topic.bytes,
                     sizeof purge.topic.bytes, &n))
            continue;
        MEM_ROOM(p->item, p->n, cap, 4);
        p->item[p->n++] = purge;
    }
    (void)sqlite3_finalize(st);
    return p;
}

void tier_build(struct catalogue *c, struct view_full *full, const struct view_full *old,
                const struct touched *t)
{
    struct part_purges *p = old->parts.purges;
    if (p && !t->tier_meta)
        atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    else
        p = purges_read(c);
    full->parts.purges = p;
    full->v.tier_purge = p->item;
    full->v.tier_purges_n = p->n;
}

void tier_purges_unref(struct part_purges *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    mem_free(p->item);
    mem_free(p);
}
