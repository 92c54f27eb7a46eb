/* An object's index of IDs and its list of attachments. The input is read as the footer's section
 * and as the block of each, and then as entries from which an index is built. */
#include "base/check.h"
#include "base/codec.h"
#include "tier/attachments.h"
#include "tier/ids.h"
#include "wire/batch.h"

static void read_as_stored(struct slice in, uint32_t hash)
{
    struct bytes bytes = {0};
    struct tier_block footer;
    struct tier_ids_head head;
    struct tier_entry entry;
    uint32_t position;
    tier_block_write(&bytes, NULL, 0);
    tier_section_write(&bytes, TIER_SECTION_IDS, in);
    tier_section_write(&bytes, TIER_SECTION_ATTACHMENTS, in);
    ASSERT(tier_block_open(bytes_slice(&bytes), &footer));
    if (tier_ids_open(&footer, &head) && tier_ids_bucket(&footer, hash, &entry))
        ASSERT(entry.block_bytes > 0 && entry.block_bytes <= TIER_BLOCK_MAX_BYTES);
    if (tier_uses_block(&footer, &entry) == TIER_FOUND)
        ASSERT(entry.block_bytes > 0 && entry.block_bytes <= TIER_BLOCK_MAX_BYTES);
    (void)tier_ids_next(in, hash, hash % 256, &position);
    bytes_clear(&bytes);
    int64_t next = tier_uses_copy(in, hash % 256, 1000, 1 + hash % 100, &bytes);
    ASSERT(next > hash % 256 && next <= 1000 && bytes.n <= in.n);
    bytes_free(&bytes);
}

static void build(struct slice in)
{
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    struct tier_writer w;
    struct tier_ids ids = {0};
    struct tier_block footer;
    struct tier_entry bucket;
    wire_batch_put_empty(batch, 0, 0, 0);
    tier_writer_init(&w, 0, sizeof batch, sizeof batch);
    tier_writer_add(&w, slice_of(batch, sizeof batch), -1);
    for (uint32_t at = 0; at + 4 <= in.n; at++)
        tier_ids_add(&ids, be32_get(in.p + at), at / 8);
    tier_ids_write(&ids, &w);
    struct tier_entry object = tier_writer_finish(&w, 0, 0);
    ASSERT(tier_block_open(slice_from(buf_bytes(w.body), object.position), &footer));
    for (uint32_t at = 0, found; at + 4 <= in.n; at++) {
        uint32_t hash = be32_get(in.p + at);
        ASSERT(tier_ids_bucket(&footer, hash, &bucket));
        struct slice bytes = slice_of(w.body->data + bucket.position, bucket.block_bytes);
        ASSERT(tier_ids_next(bytes, hash, at / 8, &found) && found == at / 8);
    }
    tier_ids_free(&ids);
    tier_writer_free(&w);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 4 || size > TIER_IDS_MAX)
        return 0;
    read_as_stored(slice_of(data + 4, size - 4), be32_get(data));
    build(slice_of(data, size));
    return 0;
}
