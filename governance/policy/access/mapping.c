#define PCRE2_CODE_UNIT_WIDTH 8
#include "policy/access/mapping.h"

#include "base/arena.h"
#include "base/mem.h"
#include "policy/access/caller.h"
#include "policy/limits.h"

#include <pcre2.h>

enum { GROUPS_MAX = 10 }; /* $0 to $9 */

struct rule {
    pcre2_code *code;    /* NULL: DEFAULT */
    uint32_t groups;     /* capture groups in the pattern */
    struct slice result; /* in the arena */
    char letters;        /* 'L', 'U' or 0 */
};

struct mapping {
    struct rule rule[MAPPING_RULES_MAX];
    size_t n;
    struct arena arena;
};

/* ---- parsing ---- */

static struct slice skip_blanks(struct slice in)
{
    while (in.n && (*in.p == ' ' || *in.p == '\t'))
        in = slice_of(in.p + 1, in.n - 1);
    return in;
}

/* Consumes the input up to and including the next unescaped slash. Returns false if there is
 * none. */
static bool take_part(struct slice *in, struct slice *out)
{
    for (size_t i = 0; i < in->n; i++) {
        if (in->p[i] == '\\') {
            i++;
        } else if (in->p[i] == '/') {
            *out = slice_of(in->p, i);
            *in = slice_of(in->p + i + 1, in->n - i - 1);
            return true;
        }
    }
    return false;
}

static int compile(struct rule *r, struct slice pattern, struct err *err)
{
    int error;
    size_t offset;
    r->code =
        pcre2_compile(pattern.p, pattern.n,
                      PCRE2_UTF | PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_NEVER_BACKSLASH_C,
                      &error, &offset, NULL);
    if (r->code) {
        (void)pcre2_pattern_info(r->code, PCRE2_INFO_CAPTURECOUNT, &r->groups);
        return 0;
    }
    unsigned char text[96];
    (void)pcre2_get_error_message(error, text, sizeof text);
    return err_set(err, ERR_INVALID, "\"%.*s\" is not a valid regular expression: %s at offset %zu",
                   SLICE_FMT(pattern), (char *)text, offset);
}

static int take_rule(struct mapping *m, struct slice *in, struct err *err)
{
    static const struct slice whole = SLICE_LIT("DEFAULT"), begin = SLICE_LIT("RULE:");
    struct rule *r = &m->rule[m->n++];
    struct slice pattern, all = *in;
    *r = (struct rule){0};
    if (slice_starts(*in, whole)) {
        *in = slice_of(in->p + whole.n, in->n - whole.n);
        return 0;
    }
    if (!slice_starts(*in, begin))
        return err_set(err, ERR_INVALID, "\"%.*s\" begins with neither RULE: nor DEFAULT",
                       SLICE_FMT(all));
    *in = slice_of(in->p + begin.n, in->n - begin.n);
    if (!take_part(in, &pattern) || !take_part(in, &r->result))
        return err_set(err, ERR_INVALID, "\"%.*s\" is not RULE:pattern/replacement/",
                       SLICE_FMT(all));
    if (in->n && (*in->p == 'L' || *in->p == 'U')) {
        r->letters = (char)*in->p;
        *in = slice_of(in->p + 1, in->n - 1);
    }
    return compile(r, pattern, err);
}

int mapping_new(struct mapping **out, struct slice rules, struct err *err)
{
    struct mapping *m = MEM_NEW(struct mapping);
    arena_init(&m->arena, 0);
    struct slice in = skip_blanks(arena_copy(&m->arena, rules));
    int rc = 0;
    while (!rc) {
        rc = m->n == MAPPING_RULES_MAX
                 ? err_set(err, ERR_INVALID, "more than %d rules", MAPPING_RULES_MAX)
                 : take_rule(m, &in, err);
        in = skip_blanks(in);
        if (rc || !in.n)
            break;
        if (*in.p != ',')
            rc = err_set(err, ERR_INVALID, "a comma is missing before \"%.*s\"", SLICE_FMT(in));
        in = skip_blanks(slice_of(in.p + 1, in.n - 1));
    }
    if (rc) {
        mapping_free(m);
        return rc;
    }
    *out = m;
    return 0;
}

void mapping_free(struct mapping *m)
{
    for (size_t i = 0; m && i < m->n; i++)
        pcre2_code_free(m->rule[i].code);
    if (m)
        arena_free(&m->arena);
    mem_free(m);
}

/* ---- applying ---- */

struct name {
    char *p;
    size_t n;
    bool too_long;
};

static void add(struct name *out, const uint8_t *p, size_t n)
{
    if (n > MAPPING_NAME_MAX - out->n) {
        out->too_long = true;
        return;
    }
    if (n)
        memcpy(out->p + out->n, p, n);
    out->n += n;
}

/* Like Java's replaceAll: $1 is a group, and a backslash escapes the next character. A reference
 * to a group that the pattern lacks is literal text. */
static void replace(const struct rule *r, struct slice subject, const size_t *at, struct name *out)
{
    for (size_t i = 0; i < r->result.n; i++) {
        uint8_t c = r->result.p[i];
        uint32_t group = i + 1 < r->result.n ? (uint32_t)r->result.p[i + 1] - '0' : GROUPS_MAX;
        if (c == '$' && group < GROUPS_MAX && group <= r->groups) {
            if (at[2 * group] != PCRE2_UNSET)
                add(out, subject.p + at[2 * group], at[2 * group + 1] - at[2 * group]);
            i++;
            continue;
        }
        if (c == '\\' && i + 1 < r->result.n)
            i++;
        add(out, r->result.p + i, 1);
    }
}

static void change_letters(const struct rule *r, struct name *name)
{
    for (size_t i = 0; i < name->n && r->letters; i++) {
        char c = name->p[i];
        if (r->letters == 'L' && c >= 'A' && c <= 'Z')
            name->p[i] = (char)(c + 32);
        if (r->letters == 'U' && c >= 'a' && c <= 'z')
            name->p[i] = (char)(c - 32);
    }
}

/* Returns >0 for a match, 0 for no match, and <0 if the limits were exceeded. */
static int apply_one(const struct rule *r, struct slice subject, struct name *out)
{
    if (!r->code) {
        add(out, subject.p, subject.n);
        return 1;
    }
    pcre2_match_data *match = pcre2_match_data_create(GROUPS_MAX, NULL);
    pcre2_match_context *context = pcre2_match_context_create(NULL);
    int rc = -1;
    if (match && context) {
        pcre2_set_match_limit(context, POLICY_PATTERN_MATCH_LIMIT);
        pcre2_set_depth_limit(context, POLICY_PATTERN_DEPTH_LIMIT);
        pcre2_set_heap_limit(context, POLICY_PATTERN_HEAP_KIB);
        rc = pcre2_match(r->code, subject.p, subject.n, 0, 0, match, context);
    }
    if (rc >= 0) {
        size_t *at = pcre2_get_ovector_pointer(match);
        for (uint32_t i = rc ? (uint32_t)rc : GROUPS_MAX; i < GROUPS_MAX; i++)
            at[2 * i] = PCRE2_UNSET;
        replace(r, subject, at, out);
        change_letters(r, out);
    }
    pcre2_match_context_free(context);
    pcre2_match_data_free(match);
    return rc >= 0 ? 1 : rc == PCRE2_ERROR_NOMATCH ? 0 : -1;
}

int mapping_apply(const struct mapping *m, struct slice subject, char out[MAPPING_NAME_MAX + 1],
                  struct err *err)
{
    struct name name = {.p = out};
    int fits = 0;
    if (!subject.n)
        subject = SLICE_LIT(""); /* PCRE2 does not accept NULL */
    if (subject.n > MAPPING_SUBJECT_MAX)
        return err_set(err, ERR_DENIED, "its certificate's subject is too long");
    for (size_t i = 0; i < m->n && !fits; i++)
        fits = apply_one(&m->rule[i], subject, &name);
    out[name.n] = 0;
    if (!fits)
        return err_set(err, ERR_DENIED, "no rule of certificate-principal matches \"%.*s\"",
                       SLICE_FMT(subject));
    if (name.too_long)
        return err_set(err, ERR_DENIED,
                       "its principal would be longer than %d bytes: add a rule to "
                       "certificate-principal that shortens \"%.*s\"",
                       MAPPING_NAME_MAX, SLICE_FMT(subject));
    if (fits < 0 || !caller_principal_ok(slice_of(out, name.n)))
        return err_set(err, ERR_DENIED, "certificate-principal maps \"%.*s\" to an invalid name",
                       SLICE_FMT(subject));
    return 0;
}
