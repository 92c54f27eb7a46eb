/* Whatever a source sends, the local broker gets valid batches without gaps or producers. The first
 * byte is the local end. CRCs are corrected, so that the input gets past them. */
#include "base/check.h"
#include "mirror/copy/batches.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes in = {0}, out = {0};
    struct wire_batch batch;
    if (size < 2)
        return 0;
    bytes_add(&in, data + 1, size - 1);
    for (size_t at = 0; !wire_batch_parse(slice_of(in.p + at, in.n - at), &batch, NULL);
         at += batch.bytes.n)
        wire_batch_set_crc(in.p + at, batch.bytes.n);
    int64_t next = data[0];
    struct batches b = {.next = next, .max_epoch = 100, .input = bytes_slice(&in)};
    (void)batches_convert(&b, &out);
    for (struct slice s = bytes_slice(&out); s.n > 0; s = slice_from(s, batch.bytes.n)) {
        ASSERT(!wire_batch_parse(s, &batch, NULL) && !wire_batch_check(&batch, NULL));
        ASSERT(batch.base_offset == next && batch.producer_id < 0);
        next = wire_batch_last_offset(&batch) + 1;
    }
    ASSERT(next == b.next);
    bytes_free(&in);
    bytes_free(&out);
    return 0;
}
