#include "otlp/encode.h"

#include "base/codec.h"
#include "base/version.h"

enum { VARINT = 0, FIXED64 = 1, DELIMITED = 2 };

void encode_varint(struct bytes *out, unsigned field, uint64_t v)
{
    bytes_add_varint(out, field << 3 | VARINT);
    bytes_add_varint(out, v);
}

void encode_fixed64(struct bytes *out, unsigned field, uint64_t v)
{
    bytes_add_varint(out, field << 3 | FIXED64);
    for (unsigned shift = 0; shift < 64; shift += 8)
        bytes_add_u8(out, (uint8_t)(v >> shift));
}

void encode_double(struct bytes *out, unsigned field, double v)
{
    uint64_t bits;
    memcpy(&bits, &v, sizeof bits);
    encode_fixed64(out, field, bits);
}

void encode_time(struct bytes *out, unsigned field, int64_t ms)
{
    encode_fixed64(out, field, (uint64_t)ms * 1000000);
}

size_t encode_begin(struct bytes *out, unsigned field)
{
    bytes_add_varint(out, field << 3 | DELIMITED);
    return out->n;
}

void encode_end(struct bytes *out, size_t begun)
{
    size_t n = out->n - begun, prefix = varint_size(n);
    bytes_reserve(out, prefix);
    memmove(out->p + begun + prefix, out->p + begun, n);
    out->n += varint_put(out->p + begun, n);
}

void encode_bytes(struct bytes *out, unsigned field, struct slice v)
{
    bytes_add_varint(out, field << 3 | DELIMITED);
    bytes_add_varint(out, v.n);
    bytes_add_slice(out, v);
}

/* Some receivers reject a whole request for one string that is not UTF-8. */
void encode_text(struct bytes *out, unsigned field, struct slice v)
{
    size_t begun = encode_begin(out, field);
    for (size_t at = 0; at < v.n;) {
        size_t n = utf8_sequence(v.p + at, slice_end(v));
        bytes_add_slice(out, n > 0 ? slice_of(v.p + at, n) : SLICE_LIT(UTF8_REPLACEMENT));
        at += n > 0 ? n : 1;
    }
    encode_end(out, begun);
}

void encode_pair(struct bytes *out, unsigned field, struct slice name, struct slice v)
{
    size_t pair = encode_begin(out, field);
    encode_text(out, 1, name);
    size_t value = encode_begin(out, 2);
    encode_text(out, 1, v);
    encode_end(out, value);
    encode_end(out, pair);
}

void encode_attribute(struct bytes *out, unsigned field, const char *name, struct slice v)
{
    if (v.n > 0)
        encode_pair(out, field, slice_str(name), v);
}

void encode_int_attribute(struct bytes *out, unsigned field, const char *name, int64_t v)
{
    size_t pair = encode_begin(out, field);
    encode_text(out, 1, slice_str(name));
    size_t value = encode_begin(out, 2);
    encode_varint(out, 3, (uint64_t)v);
    encode_end(out, value);
    encode_end(out, pair);
}

void encode_request(struct bytes *out, struct slice resource, struct slice items)
{
    size_t of_resource = encode_begin(out, 1);
    encode_bytes(out, 1, resource);
    size_t of_scope = encode_begin(out, 2), scope = encode_begin(out, 1);
    encode_text(out, 1, SLICE_LIT("writ"));
    encode_text(out, 2, slice_str(writ_version));
    encode_end(out, scope);
    bytes_add_slice(out, items);
    encode_end(out, of_scope);
    encode_end(out, of_resource);
}
