/* The value of an entry is the ID (8 bytes), the time of the end (8) and the new name. */
#include "group/renames.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "group/expire.h"

enum { RENAME_END_AT = 8, RENAME_NAME_AT = 16 };

static struct group_rename rename_of(struct slice value)
{
    if (value.n <= RENAME_NAME_AT)
        return (struct group_rename){0};
    return (struct group_rename){.id = (int64_t)be64_get(value.p),
                                 .ended_ms = (int64_t)be64_get(value.p + RENAME_END_AT),
                                 .new_name = slice_from(value, RENAME_NAME_AT)};
}

static void rename_write(struct group_shard *s, struct slice old_name, struct group_rename rename,
                         struct holder *holder)
{
    struct bytes value = {0};
    bytes_add_be64(&value, (uint64_t)rename.id);
    bytes_add_be64(&value, (uint64_t)rename.ended_ms);
    bytes_add_slice(&value, rename.new_name);
    (void)group_entry_put(s, GROUP_ENTRY_RENAME, old_name, bytes_slice(&value), holder);
    bytes_free(&value);
}

struct group_rename group_rename_find(struct group_shard *s, struct slice old_name)
{
    return rename_of(entry_value(s, GROUP_ENTRY_RENAME, old_name));
}

bool group_is_being_renamed(struct group_shard *s, struct slice name)
{
    const struct group_rename rename = group_rename_find(s, name);
    return rename.id != 0 && rename.ended_ms == 0;
}

bool group_rename_begin(struct group_shard *s, struct slice old_name, int64_t id,
                        struct slice new_name)
{
    ASSERT(id > 0 && new_name.n > 0);
    struct holder *holder = group_holder(s, old_name);
    size_t entry_bytes = old_name.n + RENAME_NAME_AT + new_name.n;
    if (!group_entry_has_room(s, holder, group_entry_memory_bytes(entry_bytes)))
        return false;
    rename_write(s, old_name, (struct group_rename){.id = id, .new_name = new_name}, holder);
    return true;
}

void group_rename_end(struct group_shard *s, struct slice old_name, int64_t now_ms)
{
    s->now_ms = now_ms;
    if (!group_is_being_renamed(s, old_name))
        return;
    struct group_rename rename = group_rename_find(s, old_name);
    rename.ended_ms = max_i64(group_time_ms(s), 1);
    rename_write(s, old_name, rename, entry_holder(s, GROUP_ENTRY_RENAME, old_name));
}

static void expire_rename(void *shard, struct slice old_name, struct slice value)
{
    int64_t ended_ms = rename_of(value).ended_ms;
    if (ended_ms > 0)
        expire_entry(shard, GROUP_ENTRY_RENAME, old_name, ended_ms);
}

void group_renames_expire(struct group_shard *s)
{
    group_entry_each(s, GROUP_ENTRY_RENAME, expire_rename, s);
}
