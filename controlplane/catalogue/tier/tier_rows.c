#include "catalogue/tier/tier_rows.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/values.h"

enum { PACKED_MAX_BYTES = sizeof(struct partition_tier) * 4 / 3 }; /* varints add a quarter */

struct part_purges {
    struct view_tier_purge *item;
    size_t n;
};

/* --- the rows of partitions --- */

struct partition_tier view_tier(const struct view_topic *t, int32_t partition)
{
    bool has = t->tier && partition >= 0 && partition < t->partitions_n;
    return has ? t->tier[partition] : (struct partition_tier){0};
}

struct row tier_row(const struct view_topic *t, int32_t partition,
                    const struct partition_tier *state, enum view_level level, struct arena *a)
{
    struct bytes packed = {0};
    if (state)
        pack_partition_tier(&packed, state, level);
    return partition_state_row(topic_id_slice(&t->id), TOPIC_STATE_TIER, partition,
                               pack_to_text(&packed, a), a);
}

void tier_set(struct leaf_topic *leaf, int32_t partition, struct slice text)
{
    if (partition < 0 || partition >= leaf->v.partitions_n)
        return;
    if (!leaf->tier)
        leaf->v.tier = leaf->tier = mem_zalloc((size_t)leaf->v.partitions_n, sizeof *leaf->tier);
    uint8_t packed[PACKED_MAX_BYTES];
    struct unpack u = unpack_of_text(text, packed, sizeof packed);
    struct partition_tier row = {0};
    leaf->tier[partition] =
        unpack_partition_tier(&u, NULL, &row) ? row : (struct partition_tier){0};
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

struct part_purges *part_purges_make(struct catalogue *c)
{
    struct part_purges *p = MEM_NEW(struct part_purges);
    size_t cap = 0, skip = strlen(meta_name(META_KEY_TIER_PURGE)), n;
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

const struct view_tier_purge *part_purges_list(const struct part_purges *p, size_t *n)
{
    *n = p->n;
    return p->item;
}

void part_purges_free(struct part_purges *p)
{
    mem_free(p->item);
    mem_free(p);
}
