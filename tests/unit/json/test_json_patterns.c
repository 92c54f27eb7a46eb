/* The automata agree with both libraries, and everyday patterns stay within the budgets. */
#include "base/bytes.h"
#include "cel/cel.h"
#include "cel/dfa.h"
#include "json/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static uint32_t pattern_random(uint32_t *seed, size_t below)
{
    *seed = *seed * 1664525 + 1013904223;
    return *seed / 65536 % (uint32_t)below;
}

#define PATTERN_PICK(seed, list) (list)[pattern_random(seed, sizeof(list) / sizeof *(list))]

static void add_random_pattern(uint32_t *seed, struct bytes *out)
{
    static const char *const atoms[] = {
        "a",   "a",    "b",    "k",      "[ab]",        "[^a]", ".",   "\\w", "\\s",    "\\.",
        "é",   "[é1]", "[]a]", "\\p{L}", "\\x61",       "^",    "$",   "\\b", "|",      "|",
        "\\n", "\\D",  "(?i)", "(?m)",   "[[:alpha:]]", "(?s)", "\\z", "}",   "[\\w-a]"};
    static const char *const counts[] = {"",    "",      "",      "",     "*",      "+",   "?",
                                         "{2}", "{1,3}", "{0,2}", "{2,}", "{3,4}?", "{0}", "{0,}"};
    static const char *const groups[] = {"(", "(?:", "(?i:"};
    int depth = 0;
    for (uint32_t n = 1 + pattern_random(seed, 7); n > 0 || depth > 0; n -= n > 0) {
        uint32_t choice = pattern_random(seed, 5);
        if (choice == 0 && n > 0) {
            bytes_add_str(out, PATTERN_PICK(seed, groups));
            depth++;
            continue;
        }
        bool closes = depth > 0 && (choice == 1 || n == 0);
        depth -= closes;
        bytes_add_str(out, closes ? ")" : PATTERN_PICK(seed, atoms));
        bytes_add_str(out, PATTERN_PICK(seed, counts));
    }
}

static unsigned compare_with_library(const struct automaton_library *library, uint32_t *seed)
{
    static const char *const characters[] = {"a", "a", "a", "a", "b", "b",  "A",      "1",
                                             " ", "é", "É", ".", "k", "\n", "\u212a", "\u2028"};
    struct bytes pattern = {0}, text = {0};
    unsigned compared = 0;
    add_random_pattern(seed, &pattern);
    void *whole = library->compile(bytes_slice(&pattern));
    struct automaton *a = whole ? automaton_new(bytes_slice(&pattern), library, NULL) : NULL;
    for (; a != NULL && compared < 20; compared++) {
        int64_t visits = INT32_MAX;
        bytes_clear(&text);
        for (uint32_t n = pattern_random(seed, 11); n > 0; n--)
            bytes_add_str(&text, PATTERN_PICK(seed, characters));
        struct slice subject = slice_str(bytes_cstr(&text));
        if (automaton_search(a, subject, &visits) !=
            (library->matches(whole, subject) ? AUTOMATON_YES : AUTOMATON_NO))
            fail_msg("%s on \"%s\"", bytes_cstr(&pattern), bytes_cstr(&text));
    }
    automaton_free(a);
    if (whole != NULL)
        library->release(whole);
    bytes_free(&pattern);
    bytes_free(&text);
    return compared;
}

static void automaton_agrees_with_libraries(void **state)
{
    uint32_t seed = 1;
    unsigned re2 = 0, ecma = 0;
    (void)state;
    for (int i = 0; i < 2000; i++) {
        re2 += compare_with_library(&automaton_re2, &seed);
        ecma += compare_with_library(&regex_library, &seed);
    }
    assert_true(re2 > 10000 && ecma > 10000);
}

/* Returns the number of texts that the DFA has decided. */
static unsigned compare_dfa(const struct automaton_library *library, uint32_t *seed)
{
    static const char *const characters[] = {"a", "a", "a", "a", "a", "a", "b", "b",  "b",
                                             "A", "1", " ", ".", "k", "}", "-", "\n", "é"};
    struct bytes pattern = {0}, text = {0};
    struct arena arena = {0};
    int64_t visits = DFA_VISITS_MAX;
    unsigned decided = 0;
    add_random_pattern(seed, &pattern);
    void *whole = library->compile(bytes_slice(&pattern));
    const struct dfa *d = whole ? dfa_new(bytes_slice(&pattern), library, &visits, &arena) : NULL;
    for (int i = 0; d != NULL && i < 30; i++) {
        bytes_clear(&text);
        for (uint32_t n = pattern_random(seed, 9); n > 0; n--)
            bytes_add_str(&text, PATTERN_PICK(seed, characters));
        struct slice subject = slice_str(bytes_cstr(&text));
        enum dfa_result result = dfa_search(d, subject);
        if (result == DFA_UNKNOWN ? strstr(bytes_cstr(&text), "é") == NULL
                                  : (result == DFA_YES) != library->matches(whole, subject))
            fail_msg("%s on \"%s\"", bytes_cstr(&pattern), bytes_cstr(&text));
        decided += result != DFA_UNKNOWN;
    }
    if (whole != NULL)
        library->release(whole);
    arena_free(&arena);
    bytes_free(&pattern);
    bytes_free(&text);
    return decided;
}

static void dfa_agrees_with_libraries(void **state)
{
    uint32_t seed = 1;
    unsigned re2 = 0, ecma = 0;
    (void)state;
    for (int i = 0; i < 2000; i++) {
        re2 += compare_dfa(&automaton_re2, &seed);
        ecma += compare_dfa(&regex_library, &seed);
    }
    assert_true(re2 > 10000 && ecma > 10000);
}

static void plain_patterns_have_tables(void **state)
{
    static const char *const plain[][3] = {
        /* the pattern, a text that its table accepts, and one that it leaves to PCRE2 */
        {"^[A-Z]{3}$", "EUR", "EUR\n"},
        {"^[A-Z]{2}-[0-9]{6}$", "AB-012345", "AB-01234"},
        {"^\\+?\\d{2,4}\\s[\\w.-]{2,}$", "+31 a.-_", "12345 ab"},
        {"^https?://", "http://é", " http://"},
        {"^[^-@]+@.*$", "a@", "é@"},
        {"^a*[ab]$", "aab", "aa"},
        {"^$", "", "a"},
    };
    static const char *const others[] = {"a$",
                                         "^a|b",
                                         "^(a)",
                                         "^a+?",
                                         "^a{,2}",
                                         "^[]a]",
                                         "^[\\w-a]",
                                         "^a$b",
                                         "^é",
                                         "^\\b",
                                         "^abcdefghijklmnopq"};
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++) {
        const struct pattern_table *t = pattern_table_new(slice_str(plain[i][0]), &arena);
        assert_true(pattern_table_accepts(t, slice_str(plain[i][1])));
        assert_false(pattern_table_accepts(t, slice_str(plain[i][2])));
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        assert_null(pattern_table_new(slice_str(others[i]), &arena));
    arena_free(&arena);
}

static void tables_agree_with_pcre2_on_classes(void **state)
{
    static const char *const parts[] = {"a", "z", "0",   "!",   "-",   "-",   "^",   "]",   "[",
                                        ".", ":", "\\d", "\\w", "\\s", "\\-", "\\]", "\\\\"};
    struct bytes pattern = {0};
    struct arena arena = {0};
    uint32_t seed = 1, compared = 0;
    (void)state;
    for (int i = 0; i < 2000; i++) {
        bytes_clear(&pattern);
        bytes_add_str(&pattern, "^[");
        for (uint32_t n = pattern_random(&seed, 6); n > 0; n--)
            bytes_add_str(&pattern, PATTERN_PICK(&seed, parts));
        bytes_add_str(&pattern, "]$");
        void *code = regex_library.compile(bytes_slice(&pattern));
        if (code == NULL)
            continue;
        const struct pattern_table *t = pattern_table_new(bytes_slice(&pattern), &arena);
        for (uint8_t c = 0; t != NULL && c < 0x80; c++) {
            const uint8_t padded[PATTERN_FIXED_BYTES_MAX] = {c};
            bool matches = regex_library.matches(code, slice_of(&c, 1));
            if (pattern_table_accepts(t, slice_of(&c, 1)) != matches ||
                (!matches &&
                 pattern_table_accepts_fixed(t, slice_of(padded, 1), padded + sizeof padded)))
                fail_msg("%s on the character %d", bytes_cstr(&pattern), c);
        }
        compared += t != NULL;
        regex_library.release(code);
    }
    assert_true(compared > 500);
    bytes_free(&pattern);
    arena_free(&arena);
}

static void the_uuid_format_agrees_with_its_pattern(void **state)
{
    uint8_t text[] = "01234567-89ab-cdef-ABCD-EF01234567890";
    const char *name;
    format_check is_uuid = format_find(SLICE_LIT("uuid"), &name);
    void *code =
        regex_library.compile(SLICE_LIT("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){4}[0-9a-fA-F]{8}$"));
    (void)state;
    for (size_t n = 0; n < sizeof text; n++)
        assert_int_equal(is_uuid(slice_of(text, n)), n == 36);
    struct slice uuid = slice_of(text, 36);
    for (size_t at = 0; at < uuid.n; at++)
        for (int i = 0; i < 256; i++, text[at]++) /* ends with the original byte */
            assert_int_equal(is_uuid(uuid), regex_library.matches(code, uuid));
    regex_library.release(code);
}

static void add_filled(struct bytes *out, const char *start, const char *fill, size_t n,
                       const char *end)
{
    size_t from = out->n;
    bytes_add_str(out, start);
    while (out->n - from < n)
        bytes_add_str(out, fill);
    bytes_add_str(out, end);
}

/* "", or the rule that an array of copies of the text violates. */
static const char *schema_verdict_of(const char *pattern, struct slice text, size_t copies)
{
    static struct schema_problem problem;
    struct bytes schema = {0}, payload = {0};
    struct json_program *program = NULL;
    struct json_writer w;
    json_writer_init(&w, &schema);
    bytes_add_str(&schema, "{\"items\":{\"pattern\":");
    json_put_cstr(&w, pattern);
    bytes_add_str(&schema, "}}");
    for (size_t i = 0; i < copies; i++)
        bytes_printf(&payload, "%c\"%.*s\"", i ? ',' : '[', SLICE_FMT(text));
    bytes_add_str(&payload, "]");
    assert_int_equal(
        json_program_compile(bytes_slice(&schema), NULL, 0, NULL, &program, NULL, NULL), 0);
    struct json_scratch_run *scratch = json_scratch_new();
    problem = (struct schema_problem){0};
    (void)json_program_run(program, bytes_slice(&payload), scratch, &problem, 1, NULL);
    json_scratch_free(scratch);
    json_program_free(program);
    bytes_free(&schema);
    bytes_free(&payload);
    return problem.rule;
}

/* The same for a rule that is evaluated for each copy. */
static const char *rule_verdict_of(const char *pattern, struct slice text, size_t copies)
{
    const struct cel_variable s = {"s", CEL_T(STRING), NULL};
    const struct cel_env env = {.variables = &s, .n_variables = 1};
    struct cel_problem problem;
    struct arena a = {0};
    struct cel_run run = cel_run_for(text.n * copies, &a, NULL);
    struct cel_value in = cel_string(text), out = {0};
    enum cel_status status = CEL_EVAL_OK;
    struct cel_program *p =
        cel_compile(&env, slice_str(arena_printf(&a, "s.matches(r'%s')", pattern)), &problem);
    assert_non_null(p);
    for (size_t i = 0; i < copies && status == CEL_EVAL_OK; i++)
        status = cel_eval(p, &in, &run, &out);
    cel_program_free(p);
    arena_free(&a);
    return status != CEL_EVAL_OK ? "limit" : out.b ? "" : "pattern";
}

static void everyday_patterns_reach_a_verdict(void **state)
{
    static const struct {
        const char *pattern, *start, *fill, *end, *verdict;
    } cases[] = {
        {"https?://[a-z0-9.-]{1,256}\\.[a-z]{2,6}", "https://example.com/?q=", "0", "", ""},
        {"https?://[a-z0-9.-]{1,256}\\.[a-z]{2,6}", "https://", "x", "", "pattern"},
        {"[-\\w@:%.+~#=]{1,256}\\.[a-zA-Z0-9()]{1,6}\\b([-\\w()@:%+.~#?&/=]*)$", "", "Ab3", ".io/a",
         ""},
        {"[\\w.%+-]{1,64}@([a-z0-9-]{1,63}\\.){1,8}[a-z]{2,63}", "", "write to ", "a@b.org", ""},
        {"(?i)\\b[a-z0-9._%+-]{1,64}@[a-z0-9.-]{1,255}\\.[a-z]{2,24}\\b", "", "Grüße ", "A@B.DE",
         ""},
        {"^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\\.)+[a-z]{2,63}$", "", "shop-1.", "com", ""},
        {"^[^<>]{0,1000}[^<>]{0,1000}<|done$", "", "текст ", "done", ""},
        {"[\\p{L} ]{1,200}!", "", "Ünïcode ", "!", ""},
        {"^(\\w{1,100}\\s?)+$", "", "some words ", "!", "pattern"},
    };
    static const size_t sizes[][2] = {{60, 500}, {400, 1}, {2000, 30}, {100000, 1}};
    struct bytes text = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++) {
            bytes_clear(&text);
            add_filled(&text, cases[i].start, cases[i].fill, sizes[k][0], cases[i].end);
            const char *of_rule =
                rule_verdict_of(cases[i].pattern, bytes_slice(&text), sizes[k][1]);
            const char *of_schema =
                schema_verdict_of(cases[i].pattern, bytes_slice(&text), sizes[k][1]);
            if (strcmp(of_rule, cases[i].verdict) != 0 || strcmp(of_schema, cases[i].verdict) != 0)
                fail_msg("%s, %zu bytes: '%s' and '%s'", cases[i].pattern, text.n, of_rule,
                         of_schema);
        }
    }
    bytes_free(&text);
}

/* PCRE2's own limit begins anew at each position, so the first two would take many minutes. */
static void hostile_searches_end(void **state)
{
    struct bytes text = {0};
    (void)state;
    add_filled(&text, "", "a", 1000000, "@yx");
    assert_string_equal(schema_verdict_of("[a-z]+@x", bytes_slice(&text), 1), "pattern");
    assert_string_equal(schema_verdict_of("(?=[a-z]*\\d)", bytes_slice(&text), 1), "limit");
    assert_string_equal(schema_verdict_of("(?<=@)y", bytes_slice(&text), 1), "");
    assert_string_equal(rule_verdict_of("(a|aa){900}b", slice_of(text.p, 5000), 1), "limit");
    bytes_free(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(automaton_agrees_with_libraries),
        cmocka_unit_test(dfa_agrees_with_libraries),
        cmocka_unit_test(plain_patterns_have_tables),
        cmocka_unit_test(tables_agree_with_pcre2_on_classes),
        cmocka_unit_test(the_uuid_format_agrees_with_its_pattern),
        cmocka_unit_test(everyday_patterns_reach_a_verdict),
        cmocka_unit_test(hostile_searches_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
