/* Topic patterns. Kafka matches them with RE2, which runs in linear time. PCRE2 accepts a
 * superset of that syntax, so the extra features are rejected. A match that backtracks too much
 * falls back to DFA matching. */
#include "group/modern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

enum {
    NEST_MAX = 32,
    HEAP_KIB = 256,
    STEPS_FIRST = 500, /* backtracking steps per unit of work */
    STEPS_SECOND = 20000,
    WORK_DFA = 1024,
    DFA_INTS = 1000, /* about 160 active states; a name that needs more does not match */
    MATCH_DATA_BYTES = 24 << 10, /* PCRE2 keeps its frames there */
};

struct pattern {
    pcre2_code *code;
    pcre2_match_context *context;
    pcre2_match_data *data;
};

/* Does the text after "(" start a lookaround, atomic or conditional group, recursion or verb? */
static bool opens_beyond_re2(struct slice rest)
{
    if (rest.n >= 1 && rest.p[0] == '*')
        return true;
    if (rest.n < 2 || rest.p[0] != '?')
        return false;
    uint8_t c = rest.p[1], next = rest.n > 2 ? rest.p[2] : 0;
    if (c == '<')
        return next == '=' || next == '!';
    if (c == 'P')
        return next != '<';
    if (c == '-')
        return next >= '0' && next <= '9';
    return c != ':' && c != 'i' && c != 'm' && c != 's' && c != 'U';
}

static bool is_beyond_re2(struct slice s)
{
    bool in_class = false;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\\') {
            if (++i < s.n && s.p[i] == 'g')
                return true;
        } else if (s.p[i] == '[' || s.p[i] == ']') {
            in_class = s.p[i] == '[';
        } else if (s.p[i] == '(' && !in_class &&
                   opens_beyond_re2(slice_of(s.p + i + 1, s.n - i - 1))) {
            return true;
        }
    }
    return false;
}

static pcre2_code *compile(struct slice source, struct arena *a, const char **why)
{
    int error;
    PCRE2_SIZE offset;
    uint32_t references = 0;
    pcre2_compile_context *context = pcre2_compile_context_create(NULL);
    ASSERT(context != NULL);
    pcre2_set_parens_nest_limit(context, NEST_MAX);
    pcre2_code *code = pcre2_compile(source.p, source.n,
                                     PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_NO_AUTO_CAPTURE |
                                         PCRE2_NEVER_UTF | PCRE2_NEVER_BACKSLASH_C,
                                     &error, &offset, context);
    pcre2_compile_context_free(context);
    if (code == NULL) {
        PCRE2_UCHAR text[128];
        (void)pcre2_get_error_message(error, text, sizeof text);
        *why = arena_printf(a, "the topic pattern is invalid at byte %zu: %s", (size_t)offset,
                            (const char *)text);
        return NULL;
    }
    (void)pcre2_pattern_info(code, PCRE2_INFO_BACKREFMAX, &references);
    if (references == 0 && !is_beyond_re2(source))
        return code;
    pcre2_code_free(code);
    *why =
        "the topic pattern uses a feature that RE2 lacks: lookaround, a backreference or recursion";
    return NULL;
}

struct pattern *pattern_new(struct slice source, struct arena *a, const char **why)
{
    if (source.n > GROUP_PATTERN_MAX_BYTES) {
        *why =
            arena_printf(a, "the topic pattern is longer than %d bytes", GROUP_PATTERN_MAX_BYTES);
        return NULL;
    }
    pcre2_code *code = compile(source, a, why);
    if (code == NULL)
        return NULL;
    struct pattern *p = MEM_NEW(struct pattern);
    p->code = code;
    p->context = pcre2_match_context_create(NULL);
    p->data = pcre2_match_data_create(1, NULL);
    ASSERT(p->context != NULL && p->data != NULL);
    pcre2_set_heap_limit(p->context, HEAP_KIB);
    return p;
}

void pattern_free(struct pattern *p)
{
    if (p == NULL)
        return;
    pcre2_match_data_free(p->data);
    pcre2_match_context_free(p->context);
    pcre2_code_free(p->code);
    mem_free(p);
}

uint64_t pattern_bytes(const struct pattern *p)
{
    size_t bytes = 0;
    (void)pcre2_pattern_info(p->code, PCRE2_INFO_SIZE, &bytes);
    return sizeof *p + bytes + MATCH_DATA_BYTES;
}

static int backtrack(struct pattern *p, struct slice name, uint32_t steps, size_t *work)
{
    *work += steps / STEPS_FIRST;
    pcre2_set_match_limit(p->context, steps);
    return pcre2_match(p->code, name.p, name.n, 0, 0, p->data, p->context);
}

bool pattern_matches(struct pattern *p, struct slice name, size_t *work)
{
    int states[DFA_INTS];
    int rc = backtrack(p, name, STEPS_FIRST, work);
    if (rc < PCRE2_ERROR_NOMATCH)
        rc = backtrack(p, name, STEPS_SECOND, work);
    if (rc < PCRE2_ERROR_NOMATCH) {
        *work += WORK_DFA;
        rc = pcre2_dfa_match(p->code, name.p, name.n, 0, 0, p->data, p->context, states, DFA_INTS);
    }
    return rc >= 0;
}
