/* A pattern, a newline and a text. If the pattern's table accepts the text, or the text with
 * another last character, then so does PCRE2, in far fewer steps than its lowest limit allows. The
 * pattern's DFA agrees with PCRE2 in both directions. */
#include "base/check.h"
#include "base/codec.h"
#include "json/run.h"

enum { STEPS_MAX = 2 * PATTERN_TABLE_TERMS_MAX };
_Static_assert(STEPS_MAX < (int)JSON_PATTERN_STEPS_FIRST, "no match has a lower limit");

static void compare_text(const struct pattern *pattern, struct slice text)
{
    static struct json_scratch_run *s;
    if (s == NULL)
        s = json_scratch_new();
    uint8_t padded[PATTERN_FIXED_BYTES_MAX] = {0};
    if (text.n > 0 && text.n <= sizeof padded)
        ASSERT(!pattern_table_accepts_fixed(pattern->table,
                                            slice_of(memcpy(padded, text.p, text.n), text.n),
                                            padded + sizeof padded) ||
               pattern_table_accepts(pattern->table, text));
    enum dfa_result known = dfa_search(pattern->dfa, text);
    if (known != DFA_UNKNOWN && utf8_valid(text))
        ASSERT(regex_match(pattern->code, text, JSON_PATTERN_STEPS_FIRST, s->match, s->context) !=
               (known == DFA_YES ? REGEX_NO : REGEX_YES));
    if (pattern_table_accepts(pattern->table, text) && utf8_valid(text))
        ASSERT(regex_match(pattern->code, text, STEPS_MAX, s->match, s->context) == REGEX_YES);
}

/* Frees the code, which may be NULL. */
static void compare_pattern(pcre2_code *code, struct slice source, struct slice text, bool is_ecma)
{
    int64_t visits = DFA_VISITS_MAX;
    struct arena arena = {0};
    struct bytes changed = {0};
    struct pattern pattern = {.code = code,
                              .table = code ? pattern_table_new(source, &arena) : NULL};
    if (code != NULL && is_ecma)
        pattern.dfa = dfa_new(source, &regex_library, &visits, &arena);
    compare_text(&pattern, text);
    bytes_add_slice(&changed, text);
    for (uint8_t c = 0; pattern.table != NULL && text.n > 0 && c < 0x80; c++) {
        changed.p[text.n - 1] = c;
        compare_text(&pattern, bytes_slice(&changed));
    }
    bytes_free(&changed);
    arena_free(&arena);
    pcre2_code_free(code);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *newline = slice_find(slice_of(data, size), '\n');
    if (newline == NULL)
        return 0;
    struct slice source = slice_of(data, (size_t)(newline - data));
    struct slice text = slice_of(newline + 1, size - source.n - 1);
    compare_pattern(regex_compile(source, NULL), source, text, true);
    compare_pattern(regex_compile_published(source, NULL), source, text, false);
    return 0;
}
