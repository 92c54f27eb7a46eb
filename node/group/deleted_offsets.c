/* The name of an entry is the topic, a slash and the group. Its value is the stamp (8 bytes). */
#include "group/deleted_offsets.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "group/expire.h"
#include "wire/cursor_commit.h"

static struct bytes deletion_name(struct slice group_id, struct slice topic)
{
    struct bytes name = {0};
    bytes_add_slice(&name, topic);
    bytes_add_u8(&name, '/');
    bytes_add_slice(&name, group_id);
    return name;
}

static int64_t deletion_stamp(struct slice value)
{
    int64_t stamp = value.n == sizeof(int64_t) ? (int64_t)be64_get(value.p) : 0;
    return max_i64(min_i64(stamp, CURSOR_STAMP_MAX), CURSOR_STAMP_FIRST);
}

int64_t deleted_offsets_stamp(struct group_shard *s, struct slice group_id, struct slice topic)
{
    struct bytes name = deletion_name(group_id, topic);
    int64_t stamp = deletion_stamp(entry_value(s, GROUP_ENTRY_DELETED, bytes_slice(&name)));
    bytes_free(&name);
    return stamp;
}

void deleted_offsets_note(const struct offset_row *row)
{
    const struct group *g = row->group;
    struct group_shard *s = g->shard;
    bool is_of_cursor = row->is_of_cursor || cursor_commit_stamp(row->committed.metadata) >= 0;
    int64_t stamp = group_time_ms(s);
    if (row->deleted || !is_of_cursor || stamp <= deleted_offsets_stamp(s, g->id, row->topic->name))
        return;
    uint8_t value[sizeof(int64_t)];
    struct bytes name = deletion_name(g->id, row->topic->name);
    struct holder *holder = group_holder(s, g->id);
    be64_put(value, (uint64_t)stamp);
    if (group_entry_has_room(s, holder, group_entry_memory_bytes(name.n + sizeof value)))
        (void)group_entry_put(s, GROUP_ENTRY_DELETED, bytes_slice(&name),
                              slice_of(value, sizeof value), holder);
    bytes_free(&name);
}

static void expire_deletion(void *shard, struct slice name, struct slice value)
{
    expire_entry(shard, GROUP_ENTRY_DELETED, name, deletion_stamp(value));
}

void deleted_offsets_expire(struct group_shard *s)
{
    group_entry_each(s, GROUP_ENTRY_DELETED, expire_deletion, s);
}
