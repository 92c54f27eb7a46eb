#include "commands/backup/manifest_seal.h"

#include "base/codec.h"
#include "commands/backup/manifest.h"

#define CODE_BEGIN ",\"correction\":\""
#define SUM_BEGIN  "\n,\"sha256\":\""
#define SUM_END    "\"}\n"

enum {
    CODE_DIGITS = 2 * CORRECTION_CODE_BYTES,
    SUM_DIGITS = DIGEST_TEXT_BYTES - 1,
    SUM_LINE_BYTES = sizeof SUM_BEGIN - 1 + SUM_DIGITS + sizeof SUM_END - 1,
    SEAL_BYTES = sizeof CODE_BEGIN - 1 + CODE_DIGITS + 1 + SUM_LINE_BYTES,
};

static void add_sum_line(struct bytes *text)
{
    char sum[DIGEST_TEXT_BYTES];
    manifest_digest(bytes_slice(text), sum);
    bytes_printf(text, SUM_BEGIN "%s" SUM_END, sum);
}

static void add_seal(struct bytes *text)
{
    uint8_t code[CORRECTION_CODE_BYTES];
    correction_code(bytes_slice(text), code);
    bytes_add_str(text, CODE_BEGIN);
    hex_add(text, slice_of(code, sizeof code));
    bytes_add_u8(text, '"');
    add_sum_line(text);
}

void manifest_seal(struct bytes *text)
{
    text->n--; /* the closing brace */
    add_seal(text);
}

/* Reads a string of hexadecimal digits for n bytes, which begins so far before the text's end. */
static bool read_digits(struct slice text, size_t from_end, const char *begin, uint8_t *out,
                        size_t n)
{
    size_t got = 0;
    if (text.n < from_end)
        return false;
    struct slice rest = slice_from(text, text.n - from_end);
    return slice_take(&rest, begin) && hex_get(slice_of(rest.p, 2 * n), out, n, &got) && got == n;
}

/* Replaces the text by a candidate that has a right ending, if they differ in at most one byte.
 * Damage that produces a nearly matching SHA-256 by chance does not occur. */
static enum manifest_condition adopt_candidate(struct bytes *text, const struct bytes *candidate)
{
    size_t differences = 0;
    for (size_t i = 0; i < text->n; i++)
        differences += text->p[i] != candidate->p[i];
    if (differences > 1)
        return MANIFEST_DAMAGED;
    memcpy(text->p, candidate->p, text->n);
    return differences == 0 ? MANIFEST_INTACT : MANIFEST_CORRECTED;
}

/* Succeeds if all is intact but one byte of the ending. With `code`, that byte is before it. */
static enum manifest_condition rebuild_ending(struct bytes *text, size_t ending_bytes,
                                              void (*add_ending)(struct bytes *text),
                                              const uint8_t *code)
{
    struct bytes candidate = {0};
    if (text->n <= ending_bytes)
        return MANIFEST_DAMAGED;
    bytes_add(&candidate, text->p, text->n - ending_bytes);
    if (code != NULL)
        (void)correction_apply(candidate.p, candidate.n, code);
    add_ending(&candidate);
    enum manifest_condition condition = adopt_candidate(text, &candidate);
    bytes_free(&candidate);
    return condition;
}

enum manifest_condition manifest_correct(struct bytes *text)
{
    uint8_t code[CORRECTION_CODE_BYTES], sum[SUM_DIGITS / 2];
    bool has_code = read_digits(bytes_slice(text), SEAL_BYTES, CODE_BEGIN, code, sizeof code);
    enum manifest_condition condition = rebuild_ending(text, SUM_LINE_BYTES, add_sum_line, NULL);
    if (condition == MANIFEST_DAMAGED)
        condition = rebuild_ending(text, SEAL_BYTES, add_seal, NULL);
    if (condition == MANIFEST_DAMAGED && has_code)
        condition = rebuild_ending(text, SEAL_BYTES, add_seal, code);
    if (condition != MANIFEST_DAMAGED || has_code)
        return condition;

    if (text->n < SUM_LINE_BYTES ||
        !slice_starts(slice_from(bytes_slice(text), text->n - SUM_LINE_BYTES),
                      SLICE_LIT(SUM_BEGIN)))
        return MANIFEST_UNCHECKED;
    if (text->n <= MANIFEST_SEARCH_MAX_BYTES &&
        read_digits(bytes_slice(text), SUM_LINE_BYTES, SUM_BEGIN, sum, sizeof sum) &&
        correction_search(text->p, text->n - SUM_LINE_BYTES, sum))
        return MANIFEST_CORRECTED;
    return MANIFEST_DAMAGED;
}
