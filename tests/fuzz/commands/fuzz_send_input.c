/* The input of writ send. The first byte selects the options and the size of the pieces, on which
 * the values must not depend: a repeated command has to make the same requests. */
#include "base/check.h"
#include "commands/records/byte_literal.h"
#include "commands/records/send_input.h"

static bool divide(uint8_t options, struct slice rest, size_t size, struct bytes *out)
{
    struct value_input in = {.whole = options & 1, .raw = options & 2, .is_json = options & 4};
    bool ok = true;
    while (ok && !in.ended) {
        size_t n = rest.n < size ? rest.n : size;
        ok = value_input_add(&in, slice_of(rest.p, n), NULL) == 0;
        rest = slice_from(rest, n);
        for (struct slice value; ok && (value = value_input_next(&in, false)).p;) {
            bytes_add_be32(out, (uint32_t)in.number);
            bytes_add_slice(out, value);
        }
    }
    value_input_free(&in);
    return ok;
}

/* Any bytes have exactly one literal. */
static void check_literal(struct slice text)
{
    struct bytes literal = {0}, key = {0};
    byte_literal_add(&literal, text);
    ASSERT(byte_literal_read(bytes_slice(&literal), &key) && key.n == text.n);
    bytes_clear(&literal);
    if (byte_literal_read(text, &key)) {
        byte_literal_add(&literal, bytes_slice(&key));
        ASSERT(slice_eq(bytes_slice(&literal), text));
    }
    bytes_free(&literal);
    bytes_free(&key);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes at_once = {0}, in_pieces = {0};
    if (size == 0)
        return 0;
    struct slice text = slice_of(data + 1, size - 1);
    check_literal(text);
    bool ok = divide(data[0], text, size, &at_once);
    ASSERT(divide(data[0], text, 1 + data[0] / 8U + size / 256, &in_pieces) == ok);
    ASSERT(!ok || slice_eq(bytes_slice(&at_once), bytes_slice(&in_pieces)));
    bytes_free(&at_once);
    bytes_free(&in_pieces);
    return 0;
}
