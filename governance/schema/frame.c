#include "schema/frame.h"

#include "base/codec.h"

#include <stdio.h>

enum { MAGIC_ID, MAGIC_GUID };

static const char *header_name(bool is_key)
{
    return is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER;
}

bool frame_has_prefix(struct slice data, int32_t *id)
{
    if (data.n < FRAME_PREFIX_BYTES || data.p[0] != MAGIC_ID || (data.p[1] & 0x80) != 0)
        return false;
    *id = (int32_t)be32_get(data.p + 1);
    return *id > 0;
}

static bool read_header(struct slice header, struct frame *out)
{
    size_t n = 0;
    if (frame_has_prefix(header, &out->name.id)) {
        n = FRAME_PREFIX_BYTES;
    } else if (header.n >= FRAME_GUID_BYTES && header.p[0] == MAGIC_GUID) {
        n = FRAME_GUID_BYTES;
        out->name.id = 0;
        memcpy(out->name.guid, header.p + 1, sizeof out->name.guid);
    }
    out->index = slice_of(header.p + n, header.n - n);
    return n > 0;
}

/* Formats the error for a contract with framing `confluent`. */
static void tell_no_prefix(bool is_key, struct slice header, char *why, size_t size)
{
    const char *what = is_key ? "key" : "value";
    if (header.p != NULL)
        (void)snprintf(why, size,
                       "the schema is named in the header %s, but the contract expects its id in "
                       "front of the %s: set %s.framing: header, or let the serializer write a "
                       "prefix (schema.id.serializer)",
                       header_name(is_key), what, what);
    else
        (void)snprintf(why, size,
                       "the %s has no schema id in front (0x00 and 4 bytes): send it with a "
                       "serializer for schema registries, or set %s.framing: none in the contract",
                       what, what);
}

/* Formats the error for a contract with framing `header`. */
static void tell_no_header(bool is_key, struct slice header, struct slice data, char *why,
                           size_t size)
{
    const char *what = is_key ? "key" : "value";
    int32_t id;
    if (header.p != NULL)
        (void)snprintf(why, size, "the header %s is not a schema GUID (0x01 and 16 bytes)",
                       header_name(is_key));
    else if (frame_has_prefix(data, &id))
        (void)snprintf(
            why, size,
            "the schema's id (%d) is in front of the %s, but the contract expects the header %s: "
            "set %s.framing: confluent, or let the serializer write headers (schema.id.serializer)",
            id, what, header_name(is_key), what);
    else
        (void)snprintf(why, size,
                       "there is no header %s: send the %s with a serializer for schema registries "
                       "that writes headers, or set %s.framing: none in the contract",
                       header_name(is_key), what, what);
}

enum framing frame_choose(enum framing framing, struct slice header, struct slice data,
                          struct frame *out)
{
    int32_t id = 0;
    bool has_prefix = frame_has_prefix(data, &id);
    *out = (struct frame){.payload = data};
    if (header.p != NULL && (framing == FRAMING_HEADER || !has_prefix))
        return read_header(header, out) ? FRAMING_HEADER : FRAMING_NONE;
    if (!has_prefix)
        return FRAMING_NONE;
    out->name.id = id;
    out->payload = slice_of(data.p + FRAME_PREFIX_BYTES, data.n - FRAME_PREFIX_BYTES);
    return FRAMING_CONFLUENT;
}

bool frame_read(enum framing framing, bool is_key, struct slice header, struct slice data,
                struct frame *out, char *why, size_t why_size)
{
    if (framing != FRAMING_NONE && frame_choose(framing, header, data, out) == framing)
        return true;
    *out = (struct frame){.payload = data};
    if (framing == FRAMING_HEADER)
        tell_no_header(is_key, header, data, why, why_size);
    else
        tell_no_prefix(is_key, header, why, why_size);
    return false;
}

void frame_write(enum framing framing, const struct frame_name *name, struct bytes *out)
{
    if (framing == FRAMING_HEADER) {
        bytes_add_u8(out, MAGIC_GUID);
        bytes_add(out, name->guid, sizeof name->guid);
    } else {
        uint8_t id[4];
        be32_put(id, (uint32_t)name->id);
        bytes_add_u8(out, MAGIC_ID);
        bytes_add(out, id, sizeof id);
    }
}
