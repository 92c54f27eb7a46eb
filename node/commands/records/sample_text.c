#include "commands/records/internal.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_text.h"
#include "policy/masks/erasure_digest.h"
#include "policy/masks/subjects.h"

enum { UNICODE_ESCAPE_BYTES = 6 };

struct slice sample_fold(struct slice text, struct arena *a)
{
    struct bytes marked = {0}, room = {0};
    const struct slice mark = SLICE_LIT("@@@"); /* or a traceparent would be cut to its trace ID */
    bytes_add_slice(&marked, mark);
    for (size_t i = 0; i < text.n; i++)
        bytes_add_u8(&marked, text.p[i] == '+' ? ' ' : text.p[i]);
    struct slice lower =
        subject_canonical(SLICE_LIT(SUBJECT_KIND_EMAIL), bytes_slice(&marked), &room);
    struct slice folded = slice_from(arena_copy(a, lower), mark.n);
    bytes_free(&marked);
    bytes_free(&room);
    return folded;
}

/* The number that n hexadecimal digits after the prefix write, or -1. */
static int32_t escaped_number(struct slice text, struct slice prefix, size_t n)
{
    int32_t number = slice_starts(text, prefix) && text.n >= prefix.n + n ? 0 : -1;
    for (size_t i = prefix.n; i < prefix.n + n && number >= 0; i++)
        number = hex_digit(text.p[i]) < 0 ? -1 : number << 4 | hex_digit(text.p[i]);
    return number;
}

/* The length of the valid JSON escape at the start of the text, or 0. */
static size_t json_escape_length(struct slice text)
{
    int32_t unit = escaped_number(text, SLICE_LIT("\\u"), 4);
    if (unit < 0)
        return text.n > 1 && text.p[0] == '\\' &&
                       slice_find(SLICE_LIT("\"\\/bfnrt"), (char)text.p[1])
                   ? 2
                   : 0;
    if (unit < 0xd800 || unit > 0xdfff)
        return UNICODE_ESCAPE_BYTES;
    int32_t low = escaped_number(slice_from(text, UNICODE_ESCAPE_BYTES), SLICE_LIT("\\u"), 4);
    return unit <= 0xdbff && low >= 0xdc00 && low <= 0xdfff ? 2 * UNICODE_ESCAPE_BYTES : 0;
}

/* Undoes one level of the escapes of JSON, or of those of URLs and forms. */
static struct slice without_escapes(struct slice text, bool of_json, struct arena *a)
{
    uint8_t *out = arena_alloc(a, text.n + 1);
    size_t n = 0;
    while (text.n > 0) {
        size_t length = of_json ? json_escape_length(text) : 0;
        int32_t byte = of_json ? -1 : escaped_number(text, SLICE_LIT("%"), 2);
        if (length > 0)
            n += json_unescape(slice_of(text.p, length), out + n);
        else
            out[n++] = byte < 0 ? text.p[0] : (uint8_t)byte;
        text = slice_from(text, length > 0 ? length : byte < 0 ? 1 : 3);
    }
    return slice_of(out, n);
}

struct sample_forms sample_forms_of(struct slice text, struct arena *a)
{
    struct sample_forms forms = {0};
    for (size_t longer = SIZE_MAX; text.n < longer && forms.n < SAMPLE_FORMS_MAX;) {
        forms.form[forms.n++] = sample_fold(text, a);
        longer = text.n;
        text = without_escapes(text, true, a);
        if (text.n == longer)
            text = without_escapes(text, false, a);
    }
    return forms;
}

bool sample_forms_contain(const struct sample_forms *forms, struct slice folded)
{
    for (size_t i = 0; i < forms->n; i++)
        if (erasure_text_has_id(forms->form[i], folded))
            return true;
    return false;
}
