#include "events/queue/receipt.h"

#include "base/codec.h"

#include <inttypes.h>
#include <stdio.h>

struct receipt_holder holder_of(const uint8_t random[HOLDER_RANDOM_BYTES])
{
    static const char digit[] = "0123456789abcdef";
    struct receipt_holder h;
    for (size_t i = 0; i < HOLDER_RANDOM_BYTES; i++) {
        h.id[2 * i] = digit[random[i] >> 4];
        h.id[2 * i + 1] = digit[random[i] & 15];
    }
    return h;
}

void receipt_write(const struct receipt *r, char text[RECEIPT_SIZE])
{
    (void)snprintf(text, RECEIPT_SIZE, "%.*s.%" PRId32 ".%" PRId64, HOLDER_LENGTH, r->holder.id,
                   r->partition, r->offset);
}

bool receipt_read(struct slice text, struct receipt *r)
{
    if (text.n < HOLDER_LENGTH || text.n >= RECEIPT_SIZE)
        return false;
    for (size_t i = 0; i < HOLDER_LENGTH; i++)
        if (hex_digit(text.p[i]) < 0)
            return false;
    struct slice rest = slice_from(text, HOLDER_LENGTH);
    int64_t partition = slice_take(&rest, ".") ? slice_take_int(&rest, INT32_MAX - 1) : -1;
    r->offset = slice_take(&rest, ".") ? slice_to_int(rest, INT64_MAX - 1) : -1;
    if (partition < 0 || r->offset < 0)
        return false;
    memcpy(r->holder.id, text.p, HOLDER_LENGTH);
    r->partition = (int32_t)partition;
    return true;
}
