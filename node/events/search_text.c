#include "events/search_text.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "events/value.h"
#include "policy/masks/lower_case.h"

#include <stdio.h>

enum { ESCAPE_BYTES = 6, UUID_SIZE_BYTES = 16, UUID_LENGTH = 36, DUMP_MIN_LENGTH = 8 };

/* Returns -1 unless there are n hex digits at this position. */
static int32_t hex_at(struct slice s, size_t at, size_t n)
{
    int32_t v = 0;
    for (size_t i = at; i < at + n; i++) {
        int digit = i < s.n ? hex_digit(s.p[i]) : -1;
        if (digit < 0)
            return -1;
        v = v * 16 + digit;
    }
    return v;
}

static int32_t code_unit_at(struct slice s, size_t at)
{
    bool is_escape = at + ESCAPE_BYTES <= s.n &&
                     (memcmp(s.p + at, "\\u", 2) == 0 || memcmp(s.p + at, "U+", 2) == 0);
    return is_escape ? hex_at(s, at + 2, 4) : -1;
}

/* Returns the code point and advances *at, or returns -1 if no escape starts there. */
static int32_t take_escaped(struct slice s, size_t *at)
{
    static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    int32_t unit = code_unit_at(s, *at);
    if (unit >= 0) {
        *at += ESCAPE_BYTES;
        int32_t low = unit >= 0xd800 && unit < 0xdc00 ? code_unit_at(s, *at) : -1;
        if (low < 0xdc00 || low > 0xdfff)
            return unit;
        *at += ESCAPE_BYTES;
        return 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
    }
    const char *letter = s.p[*at] == '\\' && *at + 1 < s.n
                             ? memchr(letters, s.p[*at + 1], sizeof letters - 1)
                             : NULL;
    if (letter == NULL)
        return -1;
    *at += 2;
    return (uint8_t)meanings[letter - letters];
}

static bool is_json_punctuation(int32_t c)
{
    return c == ',' || c == ':' || c == '{' || c == '}' || c == '[' || c == ']';
}

/* Appends a character beyond ASCII in lower case. The sharp s is SS in capitals, so it becomes ss.
 */
static void add_folded(struct bytes *out, struct slice character)
{
    size_t start = out->n;
    lower_case_add(out, character);
    if (slice_eq_str(slice_from(bytes_slice(out), start), "\xc3\x9f"))
        out->p[start] = out->p[start + 1] = 's';
}

void search_text_normalize(struct slice text, struct bytes *out)
{
    bool spaced = false;
    bytes_clear(out);
    bytes_reserve(out, text.n + text.n / 2); /* a letter of two bytes can get a third */
    for (size_t at = 0; at < text.n;) {
        int32_t escaped = take_escaped(text, &at), c = escaped >= 0 ? escaped : text.p[at++];
        if (c == ' ' || c == '\n' || c == '\r' || c == '\t') {
            spaced = out->n > 0 && !is_json_punctuation(out->p[out->n - 1]);
            continue;
        }
        if (spaced && !is_json_punctuation(c))
            out->p[out->n++] = ' ';
        spaced = false;
        if (c < 0x80) {
            out->p[out->n++] = (uint8_t)(c >= 'A' && c <= 'Z' ? c | 0x20 : c);
        } else if (escaped >= 0) {
            uint8_t encoded[4];
            add_folded(out, slice_of(encoded, utf8_put(encoded, (uint32_t)escaped)));
        } else {
            const uint8_t *first = text.p + at - 1;
            size_t n = (size_t)max_u64(utf8_sequence(first, slice_end(text)), 1);
            add_folded(out, slice_of(first, n));
            at += n - 1;
        }
    }
}

static bool denotes_in_hex(struct slice text, struct slice bytes, bool is_uuid)
{
    size_t at = is_uuid ? 0 : 2;
    for (size_t i = 0; i < bytes.n; i++, at += 2) {
        if (is_uuid && i >= 4 && i <= 10 && i % 2 == 0 && text.p[at++] != '-')
            return false;
        if (hex_at(text, at, 2) != bytes.p[i])
            return false;
    }
    return at == text.n;
}

bool search_text_denotes(struct slice text, struct slice bytes)
{
    char number[24];
    if (bytes.n == 0)
        return false;
    if (slice_starts(text, SLICE_LIT("0x")))
        return denotes_in_hex(text, bytes, false);
    if (bytes.n == UUID_SIZE_BYTES)
        return text.n == UUID_LENGTH && denotes_in_hex(text, bytes, true);
    /* A search for 49 must not find the text "1". */
    if (bytes.n != 4 && bytes.n != 8 && (bytes.n > 2 || values_kind(bytes) != SHOWN_BINARY))
        return false;
    uint64_t v = bytes.p[0] & 0x80 ? UINT64_MAX : 0;
    for (size_t i = 0; i < bytes.n; i++)
        v = v << 8 | bytes.p[i];
    (void)snprintf(number, sizeof number, "%lld", (long long)v);
    return slice_eq_str(text, number);
}

void search_text_read_hex(struct slice text, struct bytes *out)
{
    bool is_dump = !slice_starts(text, SLICE_LIT("0x"));
    bool ok = !is_dump || text.n >= DUMP_MIN_LENGTH;
    bytes_clear(out);
    for (size_t at = is_dump ? 0 : 2; ok && at < text.n; at += is_dump ? 3 : 2) {
        int32_t byte = hex_at(text, at, 2);
        ok = byte >= 0 && (!is_dump || at + 2 == text.n || text.p[at + 2] == ' ');
        bytes_add_u8(out, (uint8_t)byte);
    }
    if (!ok)
        bytes_clear(out);
}
