#include "events/id_forms.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "events/value.h"

struct slice id_uuid_text(struct arena *a, const uint8_t *p)
{
    return slice_str(arena_printf(a, "%08x-%04x-%04x-%04x-%04x%08x", be32_get(p), be16_get(p + 4),
                                  be16_get(p + 6), be16_get(p + 8), be16_get(p + 10),
                                  be32_get(p + 12)));
}

/* JSON shows Protobuf's bytes in base64, and Avro's with one character for each byte. */
bool id_read_binary_uuid(struct slice text, uint8_t out[UUID_BYTES])
{
    enum { BASE64_CHARACTERS = 24 };
    if (text.n == BASE64_CHARACTERS && slice_eq_str(slice_from(text, text.n - 2), "==")) {
        struct bytes decoded = {0};
        bool is_uuid = base64_get(text, &decoded) && decoded.n == UUID_BYTES;
        if (is_uuid)
            memcpy(out, decoded.p, UUID_BYTES);
        bytes_free(&decoded);
        return is_uuid;
    }
    size_t n = 0, at = 0;
    for (; at < text.n && n < UUID_BYTES; at++) {
        uint8_t lead = text.p[at];
        if (lead < 0x80)
            out[n++] = lead;
        else if ((lead & 0xfe) == 0xc2 && at + 1 < text.n)
            out[n++] = (uint8_t)(lead << 6 | (text.p[++at] & 0x3f));
        else
            return false;
    }
    return at == text.n && n == UUID_BYTES && values_kind(slice_of(out, n)) == SHOWN_BINARY;
}

/* Protobuf's JSON form spells order_id as orderId. */
uint32_t id_member_like(const struct json_doc *doc, uint32_t node, struct slice name)
{
    uint32_t i = json_type(doc, node) == JSON_OBJECT ? json_first(doc, node) : JSON_NONE;
    while (i != JSON_NONE) {
        uint32_t value = json_sibling(doc, node, i);
        if (field_names_alike(json_raw(doc, i), name))
            return value;
        i = json_sibling(doc, node, value);
    }
    return JSON_NONE;
}

bool id_is_in_undecoded_any(const struct json_doc *doc, uint32_t node)
{
    return id_member_like(doc, node, SLICE_LIT("type_url")) != JSON_NONE &&
           doc->node[node].count == 2 &&
           json_type(doc, json_get(doc, node, "value")) == JSON_STRING;
}
