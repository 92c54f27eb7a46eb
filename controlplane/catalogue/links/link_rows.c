#include "catalogue/links/link_rows.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/values.h"
#include "policy/limits.h"

enum { PACKED_MAX_BYTES = 384 };

struct leaf_link {
    struct topic_link v;
    uint8_t name[POLICY_NAME_MAX];
    struct partition_link partition[];
};

struct row link_topic_row(const struct topic_id *topic, const struct topic_link *l,
                          enum view_level level, struct arena *a)
{
    struct bytes packed = {0};
    pack_topic_link(&packed, l, level);
    ASSERT(packed.n <= PACKED_MAX_BYTES);
    return topic_state_row(topic_id_slice(topic), TOPIC_STATE_LINK_STATUS,
                           pack_to_text(&packed, a));
}

struct row link_partition_row(const struct topic_id *topic, int32_t partition,
                              const struct partition_link *state, enum view_level level,
                              struct arena *a)
{
    struct bytes packed = {0};
    pack_partition_link(&packed, state, level);
    ASSERT(packed.n <= PACKED_MAX_BYTES);
    return partition_state_row(topic_id_slice(topic), TOPIC_STATE_LINK, partition,
                               pack_to_text(&packed, a), a);
}

static bool read_topic(struct slice text, uint8_t room[POLICY_NAME_MAX], struct topic_link *out)
{
    uint8_t packed[PACKED_MAX_BYTES];
    struct unpack u = unpack_of_text(text, packed, sizeof packed);
    struct topic_link l = {.partition = out->partition, .partitions_n = out->partitions_n};
    (void)unpack_topic_link(&u, NULL, &l);
    if (l.link.n > POLICY_NAME_MAX)
        return false;
    l.link.p = l.link.n ? memcpy(room, l.link.p, l.link.n) : room;
    *out = l;
    return !u.failed;
}

bool link_topic_read(struct slice text, struct arena *a, struct topic_link *out)
{
    return read_topic(text, arena_alloc(a, POLICY_NAME_MAX), out);
}

bool link_partition_read(struct slice text, struct partition_link *out)
{
    uint8_t packed[PACKED_MAX_BYTES];
    struct unpack u = unpack_of_text(text, packed, sizeof packed);
    *out = (struct partition_link){0};
    return unpack_partition_link(&u, NULL, out);
}

static void attach(struct leaf_topic *leaf, const struct leaf_link *from)
{
    size_t size = sizeof *from + (size_t)leaf->v.partitions_n * sizeof *from->partition;
    struct leaf_link *l = from ? memcpy(mem_alloc(size), from, size) : mem_zalloc(1, size);
    l->v.link.p = l->name;
    l->v.partition = l->partition;
    l->v.partitions_n = leaf->v.partitions_n;
    leaf->link = l;
    leaf->v.link = &l->v;
}

void link_leaf_copy(struct leaf_topic *leaf, const struct leaf_topic *old)
{
    if (old->link)
        attach(leaf, old->link);
}

void link_leaf_set(struct leaf_topic *leaf, struct view_config row, uint64_t rev)
{
    int64_t partition = topic_state_partition(TOPIC_STATE_LINK, row.name);
    if (!leaf->link)
        attach(leaf, NULL);
    if (topic_state_of(row.name) == TOPIC_STATE_LINK_STATUS) {
        (void)read_topic(row.value, leaf->link->name, &leaf->link->v);
        leaf->link->v.version = rev;
    } else if (partition >= 0 && partition < leaf->v.partitions_n) {
        (void)link_partition_read(row.value, &leaf->link->partition[partition]);
    }
}
