/* Recognizes the framings of other registries than Confluent's, and encrypted payloads. */
#include "base/codec.h"
#include "schema/record_types.h"
#include "survey/internal.h"

#include <ctype.h>

enum {
    GLUE_VERSION = 3, /* then the compression, and the UUID of a schema's version */
    GLUE_PLAIN = 0,
    GLUE_ZLIB = 5,
    GLUE_PREFIX_BYTES = 18,
    APICURIO_PREFIX_BYTES = 9, /* a zero, and an ID of 8 bytes */
    CIPHERTEXT_MIN_BYTES = 16, /* one block, or an authentication tag */
    NAME_TAG = 0x0a,           /* Protobuf's field 1, of a string */
    MESSAGES_MAX = 63,         /* an index of one byte */
};

struct foreign_frame foreign_frame_of(const struct survey_record *r)
{
    struct slice v = r->value;
    if (v.n >= GLUE_PREFIX_BYTES && v.p[0] == GLUE_VERSION &&
        (v.p[1] == GLUE_PLAIN || v.p[1] == GLUE_ZLIB))
        return (struct foreign_frame){true, UNCHECKED_GLUE, GLUE_PREFIX_BYTES};
    if (v.n >= APICURIO_PREFIX_BYTES && v.p[0] == 0 && be32_get(v.p + 1) == 0 &&
        be32_get(v.p + 5) > 0)
        return (struct foreign_frame){true, UNCHECKED_APICURIO, APICURIO_PREFIX_BYTES};
    for (size_t i = 0; i < r->headers_n; i++)
        if (slice_starts(r->header[i].name, SLICE_LIT("apicurio.value.")))
            return (struct foreign_frame){true, UNCHECKED_APICURIO, 0};
    return (struct foreign_frame){0};
}

bool foreign_take_message_name(struct slice *payload, struct slice *name)
{
    const uint8_t *p = payload->p;
    if (payload->n < 4 || p[0] >= 0x80 || p[0] >= payload->n || p[1] != NAME_TAG || p[2] == 0 ||
        p[2] + 2 != p[0])
        return false;
    for (size_t i = 3; i <= p[0]; i++)
        if (!isalnum(p[i]) && p[i] != '_' && p[i] != '.')
            return false;
    *name = slice_of(p + 3, p[2]);
    *payload = slice_from(*payload, 1 + (size_t)p[0]);
    return true;
}

struct slice foreign_message_index(const struct schema *s, struct slice name, struct arena *a)
{
    for (int i = 0; i <= MESSAGES_MAX; i++) {
        const uint8_t index[] = {(uint8_t)zigzag_encode(1), (uint8_t)zigzag_encode(i)};
        struct slice full = schema_value_type(s, slice_of(index, sizeof index));
        if (full.n == 0)
            break;
        if (full.n >= name.n && slice_eq(slice_from(full, full.n - name.n), name) &&
            (full.n == name.n || full.p[full.n - name.n - 1] == '.'))
            return arena_copy(a, slice_of(index, sizeof index));
    }
    return SLICE_NULL;
}

/* Half of the bytes of a ciphertext have their high bit set, and its header has few. */
bool foreign_seems_encrypted(struct slice payload)
{
    size_t high_n = 0, base64_n = 0;
    for (size_t i = 0; i < payload.n; i++) {
        high_n += payload.p[i] >= 0x80;
        base64_n += isalnum(payload.p[i]) || (payload.p[i] && strchr("+/=-_.:", payload.p[i]));
    }
    return payload.n >= CIPHERTEXT_MIN_BYTES && payload.p[0] != '{' &&
           (high_n * 5 >= payload.n || base64_n == payload.n);
}
