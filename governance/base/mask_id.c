#include "base/mask_id.h"

#include "base/codec.h"

struct slice mask_id_digits(uint64_t bits, bool is_signed, uint8_t room[MASK_ID_TEXT_SIZE])
{
    bool is_negative = is_signed && (int64_t)bits < 0;
    uint64_t rest = is_negative ? 0 - bits : bits;
    size_t at = MASK_ID_TEXT_SIZE;
    do {
        room[--at] = (uint8_t)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (is_negative)
        room[--at] = '-';
    return slice_of(room + at, MASK_ID_TEXT_SIZE - at);
}

struct slice mask_id_uuid_text(const uint8_t uuid[MASK_ID_UUID_BYTES],
                               uint8_t room[MASK_ID_TEXT_SIZE])
{
    size_t n = 0;
    for (size_t i = 0; i < MASK_ID_UUID_BYTES; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10)
            room[n++] = '-';
        hex_put(room + n, slice_of(uuid + i, 1));
        n += 2;
    }
    return slice_of(room, n);
}

/* Unlike the index of IDs, this takes a tab or a line break for binary, as in the integer 10. */
static bool is_binary_id(struct slice bytes)
{
    for (size_t i = 0; i < bytes.n; i++)
        if (bytes.p[i] < ' ')
            return true;
    return !utf8_valid(bytes);
}

enum mask_id_action mask_id_convert(const struct mask_ids *ids, struct mask_id id,
                                    struct mask_pseudonym *out)
{
    uint8_t room[MASK_ID_TEXT_SIZE];
    struct slice text = id.id;
    if (!ids)
        return MASK_ID_HIDE;
    if (text.n == 0 || ids->are_pseudonyms)
        return MASK_ID_KEEP;
    bool is_uuid =
        id.storage >= MASK_STORED_AS_BYTES && text.n == MASK_ID_UUID_BYTES && is_binary_id(text);
    bool is_integer = id.storage == MASK_STORED_UNTYPED &&
                      (text.n == sizeof(int32_t) || text.n == sizeof(int64_t)) &&
                      is_binary_id(text);
    if (is_uuid)
        text = mask_id_uuid_text(text.p, room);
    else if (is_integer && text.n == sizeof(int32_t))
        text = mask_id_digits((uint64_t)(int64_t)(int32_t)be32_get(text.p), true, room);
    else if (is_integer)
        text = mask_id_digits(be64_get(text.p), true, room);
    ids->make(ids->secret, id.kind, text, out);
    if (id.storage == MASK_STORED_AS_NUMBER)
        return out->form == MASK_ID_DIGITS && id.forms & MASK_ID_NUMBER ? MASK_ID_WRITE
                                                                        : MASK_ID_HIDE;
    if (is_uuid && out->form == MASK_ID_UUID) {
        memcpy(out->text, out->uuid, sizeof out->uuid);
        out->text_n = sizeof out->uuid;
    } else if (is_integer && out->form == MASK_ID_DIGITS) {
        be64_put(out->text, out->number);
        out->text_n = sizeof out->number;
    }
    return id.forms & out->form ? MASK_ID_WRITE : MASK_ID_HIDE;
}
