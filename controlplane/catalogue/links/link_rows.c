#include "catalogue/links/link_rows.h"

#include "base/codec.h"
#include "base/mem.h"
#include "policy/limits.h"

enum { PACKED_MAX_BYTES = 256 };

struct leaf_link {
    struct topic_link v;
    uint8_t name[POLICY_NAME_MAX];
    struct partition_link partition[];
};

/* Frees `packed`. */
static struct slice text_of(struct bytes *packed, struct arena *a)
{
    struct bytes text = {0};
    base64url_add(&text, bytes_slice(packed));
    struct slice value = arena_copy(a, bytes_slice(&text));
    bytes_free(packed);
    bytes_free(&text);
    return value;
}

struct row link_topic_row(const struct topic_id *topic, const struct topic_link *l, struct arena *a)
{
    struct bytes packed = {0};
    pack_slice(&packed, l->link);
    pack_i64(&packed, l->changed_ms);
    pack_slice(&packed, slice_of(l->source_id, sizeof l->source_id));
    link_status_pack(&packed, &l->status);
    return topic_state_row(topic_id_slice(topic), TOPIC_STATE_LINK_STATUS, text_of(&packed, a));
}

struct row link_partition_row(const struct topic_id *topic, int32_t partition,
                              const struct partition_link *state, struct arena *a)
{
    struct bytes packed = {0};
    link_partition_pack(&packed, state);
    return partition_state_row(topic_id_slice(topic), TOPIC_STATE_LINK, partition,
                               text_of(&packed, a), a);
}

static struct unpack open_text(struct slice text, uint8_t packed[PACKED_MAX_BYTES])
{
    size_t n = 0;
    bool is_valid = base64url_get(text, packed, PACKED_MAX_BYTES, &n);
    return unpack_of(slice_of(packed, is_valid ? n : 0));
}

static bool read_topic(struct slice text, uint8_t room[POLICY_NAME_MAX], struct topic_link *out)
{
    uint8_t packed[PACKED_MAX_BYTES];
    struct unpack u = open_text(text, packed);
    struct slice name = unpack_slice(&u);
    if (name.n > POLICY_NAME_MAX)
        return false;
    out->link = slice_of(name.n ? memcpy(room, name.p, name.n) : room, name.n);
    out->changed_ms = unpack_i64(&u);
    unpack_exactly(&u, out->source_id, sizeof out->source_id);
    out->status = link_status_unpack(&u);
    return !u.failed;
}

bool link_topic_read(struct slice text, struct arena *a, struct topic_link *out)
{
    return read_topic(text, arena_alloc(a, POLICY_NAME_MAX), out);
}

bool link_partition_read(struct slice text, struct partition_link *out)
{
    uint8_t packed[PACKED_MAX_BYTES];
    struct unpack u = open_text(text, packed);
    *out = link_partition_unpack(&u);
    return !u.failed;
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
