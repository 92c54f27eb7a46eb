/* The records of __consumer_offsets, byte for byte as Kafka writes them (its messages
 * OffsetCommitKey, OffsetCommitValue, GroupMetadataKey, GroupMetadataValue; see wire/data.def). */
#include "group/internal.h"

#include "base/codec.h"

enum { RECORD_OVERHEAD_BYTES = 32 }; /* lengths, attributes, deltas */

void record_offset_key(struct bytes *out, struct slice group, struct slice topic, int32_t partition)
{
    bytes_clear(out);
    bytes_add_be16(out, RECORD_OFFSET);
    struct wire_offset_commit_key key = {.group = group, .topic = topic, .partition = partition};
    int rv = wire_encode_data(WIRE_DATA_offset_commit_key, RECORD_OFFSET, &key, out);
    ASSERT(rv == 0); /* all names are bounded */
}

void record_group_key(struct bytes *out, struct slice group)
{
    bytes_clear(out);
    bytes_add_be16(out, RECORD_GROUP);
    struct wire_group_metadata_key key = {.group = group};
    int rv = wire_encode_data(WIRE_DATA_group_metadata_key, RECORD_GROUP, &key, out);
    ASSERT(rv == 0);
}

void record_offset_value(struct bytes *out, const struct committed *value)
{
    int16_t version = value->expires_ms >= 0 ? OFFSET_VERSION_EXPIRES : OFFSET_VERSION;
    bytes_clear(out);
    bytes_add_be16(out, (uint16_t)version);
    struct wire_offset_commit_value v = wire_offset_commit_value_default;
    v.offset = value->offset;
    v.leader_epoch = value->leader_epoch;
    v.metadata = value->metadata;
    v.commit_timestamp = value->time_ms;
    v.expire_timestamp = value->expires_ms;
    int rv = wire_encode_data(WIRE_DATA_offset_commit_value, version, &v, out);
    ASSERT(rv == 0);
}

int record_group_value(struct bytes *out, const struct wire_group_metadata_value *value)
{
    bytes_clear(out);
    bytes_add_be16(out, GROUP_VERSION);
    return wire_encode_data(WIRE_DATA_group_metadata_value, GROUP_VERSION, value, out);
}

size_t record_bytes(size_t key_n, size_t value_n)
{
    return RECORD_OVERHEAD_BYTES + key_n + value_n;
}

size_t record_offset_bytes(struct slice group, struct slice topic, size_t metadata_n)
{
    return record_bytes(10 + group.n + topic.n, 32 + metadata_n);
}
