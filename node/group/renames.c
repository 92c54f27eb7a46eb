/* The value of an entry is the ID (8 bytes) and the new name. */
#include "group/renames.h"

#include "base/codec.h"
#include "group/internal.h"

struct group_rename group_rename_find(struct group_shard *s, struct slice old_name)
{
    struct slice value = entry_value(s, GROUP_ENTRY_RENAME, old_name);
    if (value.n <= sizeof(int64_t))
        return (struct group_rename){0};
    return (struct group_rename){(int64_t)be64_get(value.p), slice_from(value, sizeof(int64_t))};
}

bool group_rename_begin(struct group_shard *s, struct slice old_name, struct group_rename rename)
{
    ASSERT(rename.id > 0 && rename.new_name.n > 0);
    struct holder *holder = group_holder(s, old_name);
    struct bytes value = {0};
    bytes_add_be64(&value, (uint64_t)rename.id);
    bytes_add_slice(&value, rename.new_name);
    bool has_room = group_entry_has_room(s, holder, group_entry_memory_bytes(old_name.n + value.n));
    if (has_room)
        (void)group_entry_put(s, GROUP_ENTRY_RENAME, old_name, bytes_slice(&value), holder);
    bytes_free(&value);
    return has_room;
}

void group_rename_end(struct group_shard *s, struct slice old_name)
{
    if (entry_value(s, GROUP_ENTRY_RENAME, old_name).p)
        (void)group_entry_put(s, GROUP_ENTRY_RENAME, old_name, SLICE_NULL, NULL);
}
