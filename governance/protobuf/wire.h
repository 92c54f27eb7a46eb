/* Reads Protobuf's wire format in place, one item at a time. */
#ifndef PROTOBUF_WIRE_H
#define PROTOBUF_WIRE_H

#include "base/codec.h"

#include <endian.h>

enum wire_kind { WIRE_VARINT, WIRE_64, WIRE_SIZED, WIRE_BEGIN, WIRE_END, WIRE_32 };

struct wire {
    const uint8_t *p, *end;
};

struct wire_item {
    uint32_t number;
    enum wire_kind kind;
    uint64_t value;     /* for WIRE_VARINT, WIRE_64 and WIRE_32 */
    struct slice bytes; /* for WIRE_SIZED */
};

static inline struct wire wire_of(struct slice s)
{
    const uint8_t *p = s.n > 0 ? s.p : (const uint8_t *)"";
    return (struct wire){p, p + s.n};
}

static inline bool wire_varint(struct wire *w, uint64_t *out)
{
    if (w->p < w->end && *w->p < 0x80) {
        *out = *w->p++;
        return true;
    }
    size_t n = varint_get(w->p, w->end, 10, out);
    w->p += n;
    return n > 0;
}

static inline bool wire_fixed(struct wire *w, size_t size, uint64_t *out)
{
    if (size > (size_t)(w->end - w->p))
        return false;
    uint64_t bits = 0;
    memcpy(&bits, w->p, size);
    *out = le64toh(bits);
    w->p += size;
    return true;
}

static inline bool wire_sized(struct wire *w, struct slice *out)
{
    uint64_t n;
    if (!wire_varint(w, &n) || n > (uint64_t)(w->end - w->p))
        return false;
    *out = slice_of(w->p, (size_t)n);
    w->p += n;
    return true;
}

/* Reads what follows the tag. */
static inline bool wire_payload(struct wire *w, struct wire_item *item)
{
    switch (item->kind) {
    case WIRE_VARINT:
        return wire_varint(w, &item->value);
    case WIRE_64:
        return wire_fixed(w, 8, &item->value);
    case WIRE_SIZED:
        return wire_sized(w, &item->bytes);
    case WIRE_32:
        return wire_fixed(w, 4, &item->value);
    default:
        return item->kind == WIRE_BEGIN || item->kind == WIRE_END;
    }
}

/* Returns false at the end of the input, or for malformed input (then w->p is not w->end). A
 * group is returned as separate WIRE_BEGIN and WIRE_END items. */
static inline bool wire_next(struct wire *w, struct wire_item *item)
{
    const uint8_t *before = w->p;
    uint64_t tag = 0;
    if (w->p == w->end)
        return false;
    bool ok = wire_varint(w, &tag) && tag >> 3 > 0 && tag <= UINT32_MAX;
    *item = (struct wire_item){.number = (uint32_t)(tag >> 3), .kind = (enum wire_kind)(tag & 7)};
    if (ok && wire_payload(w, item))
        return true;
    w->p = before;
    return false;
}

#endif
