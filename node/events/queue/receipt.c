#include "events/queue/receipt.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/number_text.h"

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
    char wide[HOLDER_LENGTH + 2 * (1 + NUMBER_TEXT_SIZE)];
    size_t n = HOLDER_LENGTH;
    memcpy(wide, r->holder.id, n);
    wide[n++] = '.';
    n += number_write_signed(r->partition, wide + n);
    wide[n++] = '.';
    n += number_write_signed(r->offset, wide + n);
    ASSERT(n < RECEIPT_SIZE);
    memcpy(text, wide, n);
    text[n] = '\0';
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
