#include "trace/copies.h"

#include "base/codec.h"
#include "events/versions.h"

struct copy_origin copies_origin(const struct view_topic *ladder, const struct wire_record *r)
{
    struct record_place p = record_place_of(ladder->kind, ladder->parent.topic, r, 0, 0, 0);
    return (struct copy_origin){p.partition, p.offset < 0 ? -1 : p.offset};
}

uint64_t copies_content(const struct wire_record *r)
{
    return hash_bytes(r->value, hash_bytes(r->key, 0));
}

uint32_t copies_hash_of_origin(struct copy_origin origin)
{
    uint8_t block[sizeof(uint64_t)];
    be64_put(block, (uint64_t)origin.offset / COPIES_BLOCK_OFFSETS);
    return (uint32_t)hash_bytes(slice_of(block, sizeof block), (uint64_t)origin.partition);
}

uint32_t copies_hash_of(const struct view_topic *ladder, const struct wire_record *r)
{
    struct copy_origin origin = copies_origin(ladder, r);
    return origin.offset >= 0 ? copies_hash_of_origin(origin)
                              : copies_hash_of_content(copies_content(r));
}
