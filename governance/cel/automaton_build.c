/* Thompson's construction. Whatever the two syntaxes or the versions of their libraries read
 * differently is not supported, which leaves such a pattern to its library. */
#include "cel/automaton_program.h"

#include "base/bytes.h"
#include "base/mem.h"

const char automaton_specials[SET_SPECIALS][4] = {"\xc5\xbf", "\xe2\x84\xaa", "\xe2\x80\xa8",
                                                  "\xe2\x80\xa9", "\xc3\xa9"};

enum { FLAG_FOLD = 1, FLAG_LINES = 2, FLAG_DOT_ALL = 4, FLAG_LAZY = 8 }; /* "imsU" */

struct automaton_builder {
    struct automaton *a;
    struct slice rest;
    size_t states_cap, sets_cap;
    struct {
        struct slice text;
        unsigned flags;
    } source[AUTOMATON_SETS_MAX];
    unsigned classes_n;
    int64_t work;
};

static bool starts_with_one_of(struct slice s, const char *set)
{
    return s.n > 0 && s.p[0] != 0 && strchr(set, s.p[0]) != NULL;
}

static bool is_alphanumeric(uint8_t c)
{
    return (uint8_t)((c | 0x20) - 'a') < 26 || (uint8_t)(c - '0') < 10;
}

/* ---- characters and classes ---- */

static bool take_through(struct slice *s, const char *end)
{
    const uint8_t *p = s->n > 0 ? memmem(s->p, s->n, end, strlen(end)) : NULL;
    if (p != NULL)
        *s = slice_from(*s, (size_t)(p - s->p) + strlen(end));
    return p != NULL;
}

static bool take_characters(struct slice *s, size_t n)
{
    for (; n > 0 && s->n > 0; n--) {
        do
            *s = slice_from(*s, 1);
        while (s->n > 0 && (s->p[0] & 0xc0) == 0x80);
    }
    return n == 0;
}

/* After a backslash. */
static bool take_escape(struct slice *s)
{
    if (starts_with_one_of(*s, "pPxu") && s->n > 1 && s->p[1] == '{')
        return take_through(s, "}");
    if (slice_take(s, "u")) /* a surrogate pair is two escapes but one character */
        return !starts_with_one_of(*s, "dD") && take_characters(s, 4);
    if (slice_take(s, "x"))
        return take_characters(s, 2);
    if (starts_with_one_of(*s, "pP"))
        return take_characters(s, 2);
    return s->n > 0 && (starts_with_one_of(*s, "dDwWsSnrtfv") || !is_alphanumeric(s->p[0])) &&
           take_characters(s, 1);
}

/* After the opening bracket. RE2 reads a first "]" as a member, and knows [:alpha:]. */
static bool take_class(struct slice *s, bool is_ecma)
{
    (void)slice_take(s, "^");
    if (!is_ecma)
        (void)slice_take(s, "]");
    while (!slice_take(s, "]")) {
        if (!is_ecma && slice_starts(*s, SLICE_LIT("-[:")))
            return false; /* the bracket may end a range */
        bool is_named = !is_ecma && slice_take(s, "[:");
        if (is_named ? !take_through(s, ":]") : !take_characters(s, s->n && *s->p == '\\' ? 2 : 1))
            return false;
    }
    return true;
}

static bool is_written_in_ascii(struct slice text, bool is_ecma)
{
    for (size_t i = 0; i < text.n; i++) {
        bool escaped = text.p[i] == '\\' && i + 1 < text.n;
        struct slice c = slice_from(text, i += escaped);
        if (c.p[0] >= 0x80 ||
            (escaped && starts_with_one_of(c, is_ecma ? "pPxusS" : "pPx01234567")))
            return false;
    }
    return true;
}

static void set_add(struct automaton_set *set, uint8_t c)
{
    set->ascii[c / 64] |= UINT64_C(1) << c % 64;
}

/* Fills in the set of one ASCII character without the library. */
static bool fill_literal(struct automaton_set *set, struct slice text, unsigned flags)
{
    bool escaped = slice_take(&text, "\\");
    if (text.n != 1 || text.p[0] >= 0x80 || (escaped ? is_alphanumeric(*text.p) : *text.p == '.'))
        return false;
    bool folds = flags & FLAG_FOLD && (uint8_t)((text.p[0] | 0x20) - 'a') < 26;
    if (folds && starts_with_one_of(text, "kKsS"))
        return false;
    set_add(set, text.p[0]);
    if (folds)
        set_add(set, text.p[0] ^ 0x20);
    return true;
}

static bool fill_class(struct automaton_builder *b, struct automaton_set *set, struct slice text,
                       unsigned flags)
{
    const struct automaton_library *library = b->a->library;
    struct bytes pattern = {0};
    if (b->classes_n++ == AUTOMATON_CLASSES_MAX)
        return false;
    b->work += AUTOMATON_VISITS_PER_CLASS;
    bytes_add_str(&pattern, flags & FLAG_FOLD ? "(?i)" : "");
    bytes_add_str(&pattern, flags & FLAG_DOT_ALL ? "(?s)" : "");
    bytes_add_slice(&pattern, text);
    void *compiled = library->compile(bytes_slice(&pattern));
    bytes_free(&pattern);
    if (compiled == NULL)
        return false;
    for (uint8_t c = 0; c < 0x80; c++)
        if (library->matches(compiled, slice_of(&c, 1)))
            set_add(set, c);
    for (int i = 0; i < SET_SPECIALS; i++)
        if (library->matches(compiled, slice_str(automaton_specials[i])))
            set->specials |= (uint8_t)(1 << i);
    if (is_written_in_ascii(text, library->is_ecma))
        library->release(compiled);
    else
        set->compiled = compiled;
    return true;
}

static bool set_of(struct automaton_builder *b, struct slice text, unsigned flags, uint8_t *out)
{
    struct automaton *a = b->a;
    for (*out = 0; *out < a->sets_n; ++*out)
        if (b->source[*out].flags == flags && slice_eq(b->source[*out].text, text))
            return true;
    if (a->sets_n == AUTOMATON_SETS_MAX)
        return false;
    b->source[*out].text = text;
    b->source[*out].flags = flags;
    MEM_ROOM(a->set, a->sets_n, b->sets_cap, 8);
    struct automaton_set *set = &a->set[a->sets_n++];
    *set = (struct automaton_set){0};
    return fill_literal(set, text, flags) || fill_class(b, set, text, flags);
}

/* ---- structure ---- */

static bool insert_state(struct automaton_builder *b, uint32_t at, struct automaton_state state)
{
    struct automaton *a = b->a;
    if (a->states_n == AUTOMATON_STATES_MAX)
        return false;
    MEM_ROOM(a->state, a->states_n, b->states_cap, 32);
    memmove(a->state + at + 1, a->state + at, (a->states_n++ - at) * sizeof state);
    a->state[at] = state;
    b->work += 1 + (a->states_n - at) / 8;
    return true;
}

static bool add_state(struct automaton_builder *b, enum state_kind kind, int64_t offset)
{
    return insert_state(b, b->a->states_n,
                        (struct automaton_state){.kind = (uint8_t)kind, .offset = (int32_t)offset});
}

/* RE2 reads a number with a leading zero as text. */
static bool take_count(struct slice *s, uint32_t *out)
{
    if (starts_with_one_of(*s, "0") && starts_with_one_of(slice_from(*s, 1), "0123456789"))
        return false;
    int64_t n = slice_take_int(s, INT32_MAX);
    *out = (uint32_t)n;
    return n >= 0 && n <= AUTOMATON_COUNT_MAX;
}

/* Without a quantifier, both counts are 1. */
static bool take_quantifier(struct slice *s, uint32_t *min, uint32_t *max)
{
    *min = *max = 1;
    if (starts_with_one_of(*s, "*+?")) {
        *min = s->p[0] == '+';
        *max = s->p[0] == '?' ? 1 : AUTOMATON_UNBOUNDED;
        *s = slice_from(*s, 1);
    } else if (slice_take(s, "{")) {
        if (!take_count(s, min))
            return false;
        *max = *min;
        if (slice_take(s, ",}"))
            *max = AUTOMATON_UNBOUNDED;
        else if ((slice_take(s, ",") && !take_count(s, max)) || !slice_take(s, "}"))
            return false;
    } else {
        return true;
    }
    (void)slice_take(s, "?"); /* laziness does not change whether there is a match */
    return *min <= *max;
}

static bool add_run(struct automaton_builder *b, unsigned flags)
{
    struct slice *s = &b->rest, text = *s;
    struct automaton_state run = {.kind = STATE_RUN};
    bool taken = slice_take(s, "[")    ? take_class(s, b->a->library->is_ecma)
                 : slice_take(s, "\\") ? take_escape(s)
                                       : !starts_with_one_of(*s, "*+?{") && take_characters(s, 1);
    text.n -= s->n;
    if (!taken || !set_of(b, text, flags, &run.set) || !take_quantifier(s, &run.min, &run.max))
        return false;
    if (run.max == 0)
        return true;
    if (run.min == 0 && !add_state(b, STATE_SPLIT, 2))
        return false;
    run.min += run.min == 0;
    return insert_state(b, b->a->states_n, run);
}

/* Replaces the group, which is the states from `start` on, by its repetitions. */
static bool repeat_group(struct automaton_builder *b, uint32_t start, uint32_t min, uint32_t max)
{
    struct automaton *a = b->a;
    uint32_t n = a->states_n - start;
    if (n == 0 || (min == 1 && max == 1))
        return true;
    struct automaton_state *group = mem_alloc(n * sizeof *group);
    memcpy(group, a->state + start, n * sizeof *group);
    a->states_n = start;
    bool loops = max == AUTOMATON_UNBOUNDED, ok = true;
    uint32_t copies = !loops ? max : min > 0 ? min : 1;
    for (uint32_t i = 0; ok && i < copies; i++) {
        if (i >= min) /* skips this copy and all later ones */
            ok = add_state(b, STATE_SPLIT, (int64_t)(copies - i) * (n + 1) + loops);
        for (uint32_t k = 0; ok && k < n; k++)
            ok = insert_state(b, a->states_n, group[k]);
    }
    mem_free(group);
    return ok && (!loops || add_state(b, STATE_SPLIT, -(int64_t)n));
}

static void take_flags(struct slice *s, unsigned *flags)
{
    static const char letters[] = "imsU";
    bool clears = false;
    for (; starts_with_one_of(*s, "imsU-"); *s = slice_from(*s, 1)) {
        clears |= s->p[0] == '-';
        unsigned bit = s->p[0] == '-' ? 0 : 1U << (strchr(letters, s->p[0]) - letters);
        *flags = clears ? *flags & ~bit : *flags | bit;
    }
}

static bool add_alternatives(struct automaton_builder *b, unsigned flags, int depth);

/* After the opening parenthesis. (?i) changes *flags for the rest of the enclosing group. */
static bool add_group(struct automaton_builder *b, unsigned *flags, int depth)
{
    struct slice *s = &b->rest;
    uint32_t start = b->a->states_n, min = 1, max = 1;
    unsigned inner = *flags;
    if (slice_take(s, "?P<") || slice_take(s, "?<")) {
        if (starts_with_one_of(*s, "=!") || !take_through(s, ">"))
            return false;
    } else if (slice_take(s, "?")) {
        take_flags(s, &inner);
        if (slice_take(s, ")")) {
            *flags = inner;
            return true;
        }
        if (!slice_take(s, ":"))
            return false;
    }
    return depth < AUTOMATON_DEPTH_MAX && add_alternatives(b, inner, depth + 1) &&
           slice_take(s, ")") && take_quantifier(s, &min, &max) && repeat_group(b, start, min, max);
}

static bool add_term(struct automaton_builder *b, unsigned *flags, int depth)
{
    struct slice *s = &b->rest;
    if (slice_take(s, "("))
        return add_group(b, flags, depth);
    if (slice_take(s, "^"))
        return add_state(b, *flags & FLAG_LINES ? STATE_LINE_START : STATE_TEXT_START, 0);
    if (slice_take(s, "$"))
        return add_state(b, *flags & FLAG_LINES ? STATE_LINE_END : STATE_TEXT_END, 0);
    if (slice_take(s, "\\b"))
        return add_state(b, STATE_WORD_BOUNDARY, 0);
    if (slice_take(s, "\\A"))
        return add_state(b, STATE_TEXT_START, 0);
    if (slice_take(s, "\\z"))
        return add_state(b, STATE_TEXT_END, 0);
    return add_run(b, *flags);
}

/* Each alternative but the last has a split before it and a jump to the end after it. Until the
 * end is known, a jump's offset leads to the jump before it, or is 0. */
static bool add_alternatives(struct automaton_builder *b, unsigned flags, int depth)
{
    struct automaton *a = b->a;
    uint32_t start = a->states_n, jump = 0;
    while (b->rest.n > 0 && b->rest.p[0] != ')') {
        if (!slice_take(&b->rest, "|")) {
            if (!add_term(b, &flags, depth))
                return false;
            continue;
        }
        struct automaton_state split = {.kind = STATE_SPLIT,
                                        .offset = (int32_t)(a->states_n - start + 2)};
        if (!insert_state(b, start, split) ||
            !add_state(b, STATE_JUMP, jump ? a->states_n - jump : 0))
            return false;
        start = a->states_n;
        jump = start - 1;
    }
    while (jump != 0) {
        uint32_t back = (uint32_t)a->state[jump].offset;
        a->state[jump].offset = (int32_t)(a->states_n - jump);
        jump = back ? jump - back : 0;
    }
    return true;
}

static bool place_rings(struct automaton *a)
{
    for (uint32_t i = 0; i < a->states_n && a->ring_n <= AUTOMATON_RING_MAX; i++) {
        struct automaton_state *state = &a->state[i];
        if (state->kind != STATE_RUN)
            continue;
        while (state->ring_mask < state->min)
            state->ring_mask = state->ring_mask * 2 + 1;
        state->ring = a->ring_n;
        a->ring_n += state->ring_mask + 1;
    }
    return a->ring_n <= AUTOMATON_RING_MAX;
}

struct automaton *automaton_new(struct slice pattern, const struct automaton_library *library,
                                int64_t *visits)
{
    struct automaton_builder b = {
        .a = MEM_NEW(struct automaton), .rest = pattern, .work = (int64_t)pattern.n};
    b.a->library = library;
    bool ok = add_alternatives(&b, 0, 0) && b.rest.n == 0 && add_state(&b, STATE_MATCH, 0) &&
              place_rings(b.a);
    if (visits != NULL)
        *visits -= b.work;
    if (ok)
        return b.a;
    automaton_free(b.a);
    return NULL;
}

void automaton_free(struct automaton *a)
{
    if (a == NULL)
        return;
    for (uint32_t i = 0; i < a->sets_n; i++)
        if (a->set[i].compiled != NULL)
            a->library->release(a->set[i].compiled);
    mem_free(a->set);
    mem_free(a->state);
    mem_free(a);
}
