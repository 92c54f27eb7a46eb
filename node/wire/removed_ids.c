#include "wire/removed_ids.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"

/* A member's header with FEXTRA and no other flag, and the end of a member without data. */
static const uint8_t member_start[] = {0x1f, 0x8b, 8, 4, 0, 0, 0, 0, 0, 0xff};
static const uint8_t empty_end[] = {3, 0, 0, 0, 0, 0, 0, 0, 0, 0};
static const char subfield[] = "WI";

enum {
    AT_FLAGS = 3,
    AT_SUBFIELD = sizeof member_start + 2,
    AT_DATA = AT_SUBFIELD + 4,
    SIZE_BYTES = 4,
    PART_BYTES = 60000, /* of the list in one member; an extra field has at most 65,535 */
    AT_LENGTH = 8,      /* of a batch */
};

static size_t later_members_bytes(size_t list_bytes)
{
    size_t members_n = (list_bytes - 1) / PART_BYTES;
    return members_n * (AT_DATA + sizeof empty_end) + list_bytes - min_u64(list_bytes, PART_BYTES);
}

bool wire_removed_ids_are_claimed(const struct wire_batch *b)
{
    return wire_batch_codec(b) == WIRE_CODEC_GZIP && b->records.n >= AT_DATA + SIZE_BYTES &&
           memcmp(b->records.p, member_start, AT_FLAGS + 1) == 0 &&
           memcmp(b->records.p + AT_SUBFIELD, subfield, strlen(subfield)) == 0;
}

/* Returns 0 if there is no list, or if the batch cannot hold one of the stated size. */
static size_t list_bytes_of(const struct wire_batch *b)
{
    if (b->records_count > b->last_offset_delta || !wire_removed_ids_are_claimed(b))
        return 0;
    size_t n = be32_get(b->records.p + AT_DATA);
    if (n <= WIRE_REMOVED_RULE_BYTES || (n - WIRE_REMOVED_RULE_BYTES) % WIRE_REMOVED_ID_BYTES != 0)
        return 0;
    size_t least = AT_DATA + SIZE_BYTES + min_u64(n, PART_BYTES) + later_members_bytes(n);
    return least <= b->records.n ? n : 0;
}

size_t wire_removed_ids_count(const struct wire_batch *b)
{
    return list_bytes_of(b) / WIRE_REMOVED_ID_BYTES;
}

bool wire_removed_ids_get(const struct wire_batch *b, struct bytes *list)
{
    size_t n = list_bytes_of(b);
    bytes_clear(list);
    if (n == 0)
        return false;
    bytes_add(list, b->records.p + AT_DATA + SIZE_BYTES, min_u64(n, PART_BYTES));
    const uint8_t *member = slice_end(b->records) - later_members_bytes(n);
    while (list->n < n) {
        size_t part_bytes = min_u64(n - list->n, PART_BYTES);
        bytes_add(list, member + AT_DATA, part_bytes);
        member += AT_DATA + part_bytes + sizeof empty_end;
    }
    return true;
}

static void add_little_endian(struct bytes *out, size_t number)
{
    bytes_add_u8(out, (uint8_t)number);
    bytes_add_u8(out, (uint8_t)(number >> 8));
}

static void begin_member(struct bytes *out, size_t data_bytes)
{
    bytes_add(out, member_start, sizeof member_start);
    add_little_endian(out, AT_DATA - AT_SUBFIELD + data_bytes);
    bytes_add_str(out, subfield);
    add_little_endian(out, data_bytes);
}

void wire_removed_ids_attach(struct bytes *out, size_t start, struct slice list)
{
    struct wire_batch b;
    struct bytes members = {0};
    int code = wire_batch_parse(slice_from(bytes_slice(out), start), &b, NULL);
    ASSERT(code == 0 && list.n > WIRE_REMOVED_RULE_BYTES && list.n <= UINT32_MAX);
    ASSERT(b.records_count == 0 ||
           (wire_batch_codec(&b) == WIRE_CODEC_GZIP && b.records.p[AT_FLAGS] == 0));

    size_t part_bytes = min_u64(list.n, PART_BYTES);
    begin_member(&members, SIZE_BYTES + part_bytes);
    bytes_add_be32(&members, (uint32_t)list.n);
    bytes_add(&members, list.p, part_bytes);
    bytes_add_slice(&members, b.records_count > 0 ? slice_from(b.records, sizeof member_start)
                                                  : slice_of(empty_end, sizeof empty_end));
    for (size_t at = part_bytes; at < list.n; at += part_bytes) {
        part_bytes = min_u64(list.n - at, PART_BYTES);
        begin_member(&members, part_bytes);
        bytes_add(&members, list.p + at, part_bytes);
        bytes_add(&members, empty_end, sizeof empty_end);
    }

    out->n = start + WIRE_BATCH_HEADER_BYTES;
    bytes_add_slice(out, bytes_slice(&members));
    bytes_free(&members);
    be32_put(out->p + start + AT_LENGTH, (uint32_t)(out->n - start - WIRE_BATCH_PREFIX_BYTES));
    wire_batch_set_attributes(out->p + start, out->n - start,
                              (int16_t)((b.attributes & ~WIRE_BATCH_CODEC_MASK) | WIRE_CODEC_GZIP));
}
