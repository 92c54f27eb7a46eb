#include "policy/masks/pseudonym.h"

#include "base/codec.h"
#include "policy/masks/subjects.h"

#include <sodium.h>

#define PSEUDONYM_DOMAIN    "@example.com" /* validators reject the domain .invalid */
#define PSEUDONYM_ID_PREFIX "\xffpseudonym "

enum { PSEUDONYM_HASH_BYTES = crypto_shorthash_siphashx24_BYTES, PSEUDONYM_SHORT_BYTES = 192 };
_Static_assert(PSEUDONYM_SECRET_BYTES == crypto_shorthash_siphashx24_KEYBYTES, "it is the key");

/* SipHash-2-4 with 128 bits of output is a pseudorandom function, and fast for short inputs. A kind
 * has no zero byte, so that byte separates the two parts. */
static void hash_with_kind(const uint8_t *secret, struct slice kind, struct slice id,
                           uint8_t out[PSEUDONYM_HASH_BYTES])
{
    uint8_t room[PSEUDONYM_SHORT_BYTES], *text = room;
    struct bytes large = {0};
    size_t n = kind.n + 1 + id.n;
    if (n > sizeof room) {
        bytes_reserve(&large, n);
        text = large.p;
    }
    memcpy(text, kind.p, kind.n);
    text[kind.n] = 0;
    memcpy(text + kind.n + 1, id.p, id.n);
    crypto_shorthash_siphashx24(out, text, n, secret);
    bytes_free(&large);
}

/* As a number is written, so not "007". */
static bool is_integer_text(struct slice id)
{
    size_t first = id.n > 1 && id.p[0] == '-';
    for (size_t i = first; i < id.n; i++)
        if (id.p[i] < '0' || id.p[i] > '9')
            return false;
    return id.p[first] != '0' || id.n == 1;
}

static bool is_uuid_text(struct slice id)
{
    enum { UUID_CHARACTERS = 36 };
    for (size_t i = 0; id.n == UUID_CHARACTERS && i < id.n; i++)
        if (i == 8 || i == 13 || i == 18 || i == 23 ? id.p[i] != '-' : hex_digit(id.p[i]) < 0)
            return false;
    return id.n == UUID_CHARACTERS;
}

static void write_form(const uint8_t hash[PSEUDONYM_HASH_BYTES], struct mask_pseudonym *out)
{
    uint8_t room[MASK_ID_TEXT_SIZE];
    if (out->form == MASK_ID_DIGITS) { /* always 19 digits */
        out->number = be64_get(hash) >> 2 | UINT64_C(1) << 62;
        struct slice digits = mask_id_digits(out->number, false, room);
        memcpy(out->text, digits.p, digits.n);
        out->text_n = digits.n;
    } else if (out->form == MASK_ID_UUID) {
        memcpy(out->uuid, hash, sizeof out->uuid);
        out->uuid[6] = (uint8_t)((out->uuid[6] & 0x0f) | 0x40);
        out->uuid[8] = (uint8_t)((out->uuid[8] & 0x3f) | 0x80);
        out->text_n = mask_id_uuid_text(out->uuid, out->text).n;
    } else {
        struct slice domain =
            out->form == MASK_ID_ADDRESS ? SLICE_LIT(PSEUDONYM_DOMAIN) : SLICE_LIT("");
        out->text_n = 2 * (size_t)PSEUDONYM_HASH_BYTES;
        hex_put(out->text, slice_of(hash, PSEUDONYM_HASH_BYTES));
        memcpy(out->text + out->text_n, domain.p, domain.n);
        out->text_n += domain.n;
    }
}

void pseudonym_make(const uint8_t *secret, struct slice kind, struct slice id,
                    struct mask_pseudonym *out)
{
    uint8_t hash[PSEUDONYM_HASH_BYTES];
    struct bytes room = {0};
    id = subject_canonical(kind, id, &room);
    hash_with_kind(secret, kind, id, hash);
    out->form = slice_eq_str(kind, SUBJECT_KIND_EMAIL) || slice_find(id, '@') ? MASK_ID_ADDRESS
                : is_integer_text(id)                                         ? MASK_ID_DIGITS
                : is_uuid_text(id)                                            ? MASK_ID_UUID
                                                                              : MASK_ID_TEXT;
    write_form(hash, out);
    bytes_free(&room);
}

struct slice pseudonym_as_id(struct slice pseudonym, struct bytes *room)
{
    bytes_clear(room);
    bytes_add_str(room, PSEUDONYM_ID_PREFIX);
    bytes_add_slice(room, pseudonym);
    return bytes_slice(room);
}

bool pseudonym_is_id(struct slice id)
{
    return slice_starts(id, SLICE_LIT(PSEUDONYM_ID_PREFIX));
}

void pseudonym_stamp(const uint8_t *secret, const struct personal *p,
                     uint8_t out[PSEUDONYM_STAMP_BYTES])
{
    uint8_t hash[PSEUDONYM_HASH_BYTES];
    struct bytes text = {0};
    bytes_add_be32(&text, (uint32_t)p->pseudonym_places.n);
    for (size_t i = 0; i < p->pseudonym_places.n; i++) {
        bytes_add_be32(&text, (uint32_t)p->pseudonym_places.item[i].n);
        bytes_add_slice(&text, p->pseudonym_places.item[i]);
        bytes_add_slice(&text, p->pseudonym_kinds.item[i]);
    }
    hash_with_kind(secret, SLICE_LIT("The stamp"), bytes_slice(&text), hash); /* not a valid kind */
    hex_put(out, slice_of(hash, PSEUDONYM_STAMP_BYTES / 2));
    bytes_free(&text);
}
