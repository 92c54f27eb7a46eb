#include "commands/records/byte_literal.h"

#include "base/codec.h"

void byte_literal_add(struct bytes *out, struct slice s)
{
    bytes_add_str(out, "b\"");
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\\' || s.p[i] == '"')
            bytes_printf(out, "\\%c", s.p[i]);
        else if (s.p[i] >= 0x20 && s.p[i] < 0x7F)
            bytes_add_u8(out, s.p[i]);
        else
            bytes_printf(out, "\\x%02x", s.p[i]);
    }
    bytes_add_u8(out, '"');
}

bool byte_literal_read(struct slice text, struct bytes *out)
{
    struct slice rest = text;
    struct bytes again = {0};
    bytes_clear(out);
    if (!slice_take(&rest, "b\""))
        return false;
    while (rest.n > 1) {
        uint8_t byte = 0;
        size_t n = 1;
        if (rest.n > 4 && slice_take(&rest, "\\x")) {
            (void)hex_get(slice_of(rest.p, 2), &byte, 1, &n);
            n = 2;
        } else {
            (void)slice_take(&rest, "\\");
            byte = rest.p[0];
        }
        bytes_add_u8(out, byte);
        rest = slice_from(rest, n);
    }
    byte_literal_add(&again, bytes_slice(out));
    bool is_literal = slice_eq(bytes_slice(&again), text);
    bytes_free(&again);
    return is_literal;
}
