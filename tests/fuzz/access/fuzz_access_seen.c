/* The file of what clients did, with any rows in it: what is read is written, and read as the same.
 */
#include "access/seen.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct access_seen *a = access_seen_new(1), *b = access_seen_new(2);
    struct bytes file = {0}, again = {0}, third = {0};
    (void)access_seen_read(a, slice_of(data, size));
    access_seen_write(a, &file); /* its head, for other rows */
    file.n = 16;
    bytes_add(&file, data, size);
    be32_put(file.p + 8, (uint32_t)size);
    be32_put(file.p + 12, crc32c(0, data, size));
    ASSERT(access_seen_read(a, bytes_slice(&file)));
    access_seen_write(a, &again);
    ASSERT(access_seen_read(b, bytes_slice(&again)));
    access_seen_write(b, &third);
    ASSERT(slice_eq(bytes_slice(&again), bytes_slice(&third)));
    bytes_free(&file);
    bytes_free(&again);
    bytes_free(&third);
    access_seen_free(a);
    access_seen_free(b);
    return 0;
}
