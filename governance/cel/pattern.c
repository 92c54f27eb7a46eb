/* matches(). The limit and the price of a pattern are calculated from its text, because the size of
 * RE2's program depends on the library's version, and nodes must agree. That price assumes the
 * worst text. If it is high, an automaton searches instead and only its actual work is charged. */
#include "base/minmax.h"
#include "cel/cel.h"
#include "cel/dfa.h"
#include "cel/library.h"
#include "cel/regex.h"

enum {
    PATTERN_SIZE_MAX = 10000,
    PATTERN_UNICODE_CLASSES_MAX = 256, /* each compiles to more than a thousand instructions */
    PATTERN_DEPTH_MAX = 64,
    PATTERN_WEIGHT_BASE = 2000, /* and one for each item */
    PATTERN_WEIGHT_PER_UNICODE_CLASS = 256,
    PATTERN_MEMORY_BYTES_PER_WEIGHT = 256, /* the most that RE2 may use, including its cache */
    /* At worst, a search visits each item of the pattern for each byte. */
    PATTERN_VISITS_PER_STEP = 32,
    PATTERN_EFFORT_BASE = 200, /* in place of PATTERN_WEIGHT_BASE */
    /* Each floating item can double the number of states. Without its cache, RE2 is much slower. */
    PATTERN_FLOATING_CACHED_MAX = 12,
    PATTERN_VISITS_PER_FLOATING_ITEM = 8,
    PATTERN_FLOATING_ANCHORED_MAX = 64, /* half of the budget that a byte brings */
    PATTERN_VISITS_COUNTED_MIN = 96,    /* per byte; a cheaper pattern has no automaton */
    PATTERN_DFA_VISITS = 8000,          /* to build one */
    PATTERN_CLASS_MEMORY_BYTES = 1 << 20,
};

/* With counted repetitions written out. */
struct pattern_size {
    int64_t items, unicode_classes;
};

struct prepared_pattern {
    struct cel_regex *regex;     /* NULL: deferred */
    struct automaton *automaton; /* NULL: RE2 searches */
    const struct dfa *dfa; /* may be NULL; decides short texts faster than RE2, at the same price */
    struct slice text;
    size_t visits_per_byte, weight;
};

/* Removes everything up to and including `end`. False, with nothing removed: there is none. */
static bool skip_through(struct slice *s, const char *end)
{
    const uint8_t *p = s->n > 0 ? memmem(s->p, s->n, end, strlen(end)) : NULL;
    if (p != NULL)
        *s = slice_from(*s, (size_t)(p - s->p) + strlen(end));
    return p != NULL;
}

/* Removes a character or an escape sequence. True: it was a Unicode class. */
static bool skip_pattern_character(struct slice *s)
{
    bool unicode = slice_take(s, "\\p") || slice_take(s, "\\P");
    if (slice_take(s, unicode ? "{" : "\\x{")) {
        skip_through(s, "}");
        return unicode;
    }
    slice_take(s, "\\");
    *s = slice_from(*s, s->n > 0);
    while (s->n > 0 && (s->p[0] & 0xc0) == 0x80)
        *s = slice_from(*s, 1);
    return unicode;
}

static struct pattern_size take_pattern_item(struct slice *s)
{
    if (!slice_take(s, "["))
        return (struct pattern_size){1, skip_pattern_character(s)};
    bool unicode = false;
    slice_take(s, "^");
    do {
        if (slice_take(s, "[:"))
            skip_through(s, ":]");
        else
            unicode |= skip_pattern_character(s);
    } while (s->n > 0 && !slice_take(s, "]"));
    return (struct pattern_size){1, unicode};
}

/* Removes a repetition operator, and returns how many copies it makes. 0: there is none. */
static int64_t take_repetition(struct slice *s)
{
    if (slice_take(s, "*") || slice_take(s, "+") || slice_take(s, "?"))
        return 1;
    struct slice rest = *s;
    int64_t low = slice_take(&rest, "{") ? slice_take_int(&rest, INT32_MAX) : -1;
    int64_t high = slice_take(&rest, ",") ? slice_take_int(&rest, INT32_MAX) : low;
    if (low < 0 || !slice_take(&rest, "}"))
        return 0;
    *s = rest;
    return max_i64(1, max_i64(low, high));
}

/* Removes (?i) or an empty quotation. A repetition after these applies to what precedes them. */
static bool skip_pattern_flags(struct slice *s)
{
    struct slice rest = *s;
    if (!slice_take(&rest, "(?"))
        return slice_take(s, "\\Q\\E");
    while (rest.n > 0 && slice_find(SLICE_LIT("imsU-"), (char)rest.p[0]) != NULL)
        rest = slice_from(rest, 1);
    if (!slice_take(&rest, ")"))
        return false;
    *s = rest;
    return true;
}

/* A *drift* says whether a search can be at several places of the pattern at once. It is 0, or has
 * DRIFTS and a bit for each separator that a repetition can consume, and that does not end it. */
static const char separators[] = " #,-./:;=@_";
enum { DRIFTS = 1 << (sizeof separators - 1), DRIFTS_ALWAYS = 2 * DRIFTS - 1 };

static bool is_among(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

static bool is_pattern_class(struct slice item)
{
    return is_among(item.p[0], "[.") || (item.n > 1 && is_among(item.p[1], "dDwWsSpPC"));
}

static unsigned separators_between(uint8_t low, uint8_t high)
{
    unsigned bits = 0;
    for (size_t i = 0; separators[i]; i++)
        bits |= (unsigned)(separators[i] >= low && separators[i] <= high) << i;
    return bits;
}

/* The drift that repeating the item causes. What is not understood may match every separator. */
static unsigned drift_of_item(struct slice item)
{
    if (slice_eq_str(item, "."))
        return DRIFTS_ALWAYS;
    bool bracketed = slice_take(&item, "["), negated = bracketed && slice_take(&item, "^");
    size_t end = item.n - (bracketed && item.n > 0);
    unsigned bits = 0;
    for (size_t i = 0; i < end; i++) {
        bool escaped = item.p[i] == '\\' && i + 1 < end;
        uint8_t c = item.p[i += escaped], high = c;
        if (escaped ? is_among(c, "DWSpPCx01234567") : c == '[')
            return DRIFTS_ALWAYS;
        if (escaped && is_among(c, "sw"))
            c = high = c == 's' ? ' ' : '_';
        else if (i + 2 < end && item.p[i + 1] == '-')
            high = item.p[i += 2];
        if (high == '\\' && c != high)
            return DRIFTS_ALWAYS;
        bits |= separators_between(c, high);
    }
    return DRIFTS | (negated ? ~bits & (DRIFTS - 1) : bits);
}

struct pattern_group {
    unsigned start, end; /* the drift before it, and after its earlier alternatives */
    unsigned consumes;   /* the drift that repeating it causes */
    int64_t floating;    /* before it */
    bool alternates;
};

struct pattern_walk {
    struct pattern_group group[PATTERN_DEPTH_MAX + 1];
    int depth;
    unsigned drift;
    int64_t floating;
    /* Of the last item or group: the drift before it and if it is repeated, and how much floats. */
    unsigned before, repeated;
    int64_t last;
};

static void walk_item(struct pattern_walk *w, struct slice item)
{
    struct pattern_group *g = &w->group[w->depth];
    unsigned own = drift_of_item(item),
             separator = is_pattern_class(item) ? 0 : own & ~(unsigned)DRIFTS;
    w->before = w->drift;
    w->last = w->drift != 0 && is_pattern_class(item);
    w->floating += w->last;
    if (slice_eq_str(item, "^") || slice_eq_str(item, "\\A") || (separator & ~w->drift))
        w->drift = 0;
    w->repeated = separator & ~g->consumes ? 0 : own;
    g->consumes |= own;
}

/* A group that ends with a separator, and has it nowhere else, can be repeated in only one way. */
static void close_group(struct pattern_walk *w)
{
    const struct pattern_group *g = &w->group[w->depth--];
    w->drift |= g->end;
    w->floating += g->alternates && w->drift != 0;
    w->last = w->floating - g->floating;
    w->before = g->start;
    w->repeated = w->repeated || g->alternates ? g->consumes : 0;
    w->group[w->depth].consumes |= g->consumes;
}

static void walk_repetition(struct pattern_walk *w, struct slice text, int64_t copies)
{
    w->floating += w->last * (copies - 1);
    w->last *= copies;
    if (text.p[0] == '{' ? text.p[text.n - 2] == ',' : text.p[0] != '?')
        w->drift |= w->repeated;
    if (is_among(text.p[0], "*?") || slice_starts(text, SLICE_LIT("{0"))) {
        w->drift |= w->before;
        w->repeated |= DRIFTS;
    }
}

/* Estimates how many classes and alternations of a measured pattern have no fixed position. */
static int64_t count_floating(struct slice s)
{
    struct pattern_walk w = {.group = {{.start = DRIFTS_ALWAYS}}, .drift = DRIFTS_ALWAYS};
    while (s.n > 0) {
        const uint8_t *start = s.p;
        if (skip_pattern_flags(&s))
            continue;
        int64_t copies = take_repetition(&s);
        if (copies > 0) {
            walk_repetition(&w, slice_of(start, (size_t)(s.p - start)), copies);
        } else if (w.depth < PATTERN_DEPTH_MAX && slice_take(&s, "(")) {
            slice_take(&s, "?:");
            w.group[++w.depth] = (struct pattern_group){.start = w.drift, .floating = w.floating};
        } else if (slice_take(&s, "|")) {
            w.group[w.depth].end |= w.drift;
            w.group[w.depth].alternates = true;
            w.drift = w.group[w.depth].start;
        } else if (w.depth > 0 && slice_take(&s, ")")) {
            close_group(&w);
        } else if (slice_take(&s, "\\Q")) {
            if (!skip_through(&s, "\\E"))
                break;
            w.last = 0;
        } else {
            take_pattern_item(&s);
            walk_item(&w, slice_of(start, (size_t)(s.p - start)));
        }
    }
    return w.floating;
}

/* Returns NULL, or which limit is exceeded. It leaves errors of syntax to RE2. */
static const char *measure_pattern(struct slice s, struct pattern_size *total)
{
    struct pattern_size before[PATTERN_DEPTH_MAX], last = {0};
    int depth = 0;
    if (s.n > CEL_SOURCE_BYTES_MAX)
        return "it is too long";
    while (s.n > 0) {
        if (skip_pattern_flags(&s))
            continue;
        int64_t copies = take_repetition(&s);
        if (copies > 0) {
            total->items += last.items * (copies - 1);
            total->unicode_classes += last.unicode_classes * (copies - 1);
            last = (struct pattern_size){last.items * copies, last.unicode_classes * copies};
        } else if (slice_take(&s, "(")) {
            if (depth == PATTERN_DEPTH_MAX)
                return "its groups are nested too deeply";
            slice_take(&s, "?:");
            before[depth++] = *total;
        } else if (depth > 0 && slice_take(&s, ")")) {
            depth--;
            total->items += total->items == before[depth].items;
            last.items = total->items - before[depth].items;
            last.unicode_classes = total->unicode_classes - before[depth].unicode_classes;
        } else if (slice_take(&s, "\\Q")) {
            size_t n = s.n;
            if (!skip_through(&s, "\\E"))
                s.n = 0;
            total->items += (int64_t)(n - s.n);
            last = (struct pattern_size){1, 0};
        } else {
            last = take_pattern_item(&s);
            total->items += last.items;
            total->unicode_classes += last.unicode_classes;
        }
        if (total->items > PATTERN_SIZE_MAX || total->unicode_classes > PATTERN_UNICODE_CLASSES_MAX)
            return "it is too large; use size() instead of a counted repetition";
    }
    return NULL;
}

/* Copies the pattern with (?P<name> for each (?<name>, which only newer versions of RE2 accept. */
static struct slice rewrite_named_groups(struct slice s, struct arena *a)
{
    uint8_t *out = arena_zalloc(a, s.n + s.n / 3 + 1, 1);
    size_t n = 0;
    while (s.n > 0) {
        struct slice piece = s;
        bool is_named = slice_take(&s, "(?<");
        if (!is_named && !slice_take(&s, "\\Q"))
            take_pattern_item(&s);
        else if (!is_named && !skip_through(&s, "\\E"))
            s = slice_from(s, s.n);
        piece = is_named ? SLICE_LIT("(?P<") : slice_of(piece.p, piece.n - s.n);
        memcpy(out + n, piece.p, piece.n);
        n += piece.n;
    }
    return slice_of(out, n);
}

static const char *prepare_pattern(const struct cel_value *const *constants, struct arena *a,
                                   void **out)
{
    if (constants[1] == NULL)
        return "the pattern of matches() must be a constant";
    struct slice text = rewrite_named_groups(constants[1]->s, a);
    struct pattern_size size = {0};
    struct prepared_pattern *p = arena_zalloc(a, 1, sizeof *p);
    const char *why = measure_pattern(text, &size);
    if (why != NULL)
        return arena_printf(a, "invalid pattern: %s", why);
    p->text = text;
    p->weight = (size_t)(PATTERN_WEIGHT_BASE + size.items +
                         size.unicode_classes * PATTERN_WEIGHT_PER_UNICODE_CLASS);
    p->visits_per_byte = (size_t)size.items + PATTERN_VISITS_PER_STEP / CEL_BYTES_PER_STEP;
    int64_t floating = count_floating(text);
    skip_pattern_flags(&text);
    if (slice_take(&text, "^") || slice_take(&text, "\\A"))
        floating = min_i64(floating, PATTERN_FLOATING_ANCHORED_MAX);
    if (floating > PATTERN_FLOATING_CACHED_MAX)
        p->visits_per_byte += (size_t)floating * PATTERN_VISITS_PER_FLOATING_ITEM;
    *out = p;
    return NULL;
}

static void *compile_re2_class(struct slice pattern)
{
    const char *why = NULL;
    return cel_regex_compile((const char *)pattern.p, pattern.n, PATTERN_CLASS_MEMORY_BYTES, &why);
}

static bool re2_class_matches(void *regex, struct slice character)
{
    return cel_regex_search(regex, (const char *)character.p, character.n);
}

static void release_re2_class(void *regex)
{
    cel_regex_free(regex);
}

const struct automaton_library automaton_re2 = {false, compile_re2_class, re2_class_matches,
                                                release_re2_class};

static const char *compile_pattern(struct prepared_pattern *p, struct arena *a)
{
    const char *why = NULL;
    size_t memory_bytes = p->weight * PATTERN_MEMORY_BYTES_PER_WEIGHT;
    p->regex = cel_regex_compile((const char *)p->text.p, p->text.n, (int)memory_bytes, &why);
    if (p->regex != NULL && p->visits_per_byte >= PATTERN_VISITS_COUNTED_MIN)
        p->automaton = automaton_new(p->text, &automaton_re2, NULL);
    return p->regex ? NULL : arena_printf(a, "invalid pattern: %s", why);
}

/* A deferred pattern is compiled for few searches, which would not repay a DFA. */
static const char *finish_pattern(void *prepared, struct arena *a)
{
    struct prepared_pattern *p = prepared;
    int64_t visits = PATTERN_DFA_VISITS;
    const char *problem = compile_pattern(p, a);
    if (problem == NULL && p->automaton == NULL &&
        p->weight < PATTERN_WEIGHT_BASE + PATTERN_WEIGHT_PER_UNICODE_CLASS)
        p->dfa = dfa_new(p->text, &automaton_re2, &visits, a);
    return problem;
}

static void release_pattern(void *prepared)
{
    struct prepared_pattern *p = prepared;
    cel_regex_free(p->regex);
    automaton_free(p->automaton);
}

static size_t weigh_pattern(const void *prepared)
{
    return ((const struct prepared_pattern *)prepared)->weight;
}

static size_t pattern_effort(const void *prepared)
{
    return weigh_pattern(prepared) - PATTERN_WEIGHT_BASE + PATTERN_EFFORT_BASE;
}

/* The automaton gives up at RE2's price, so no search costs more than that. */
static struct cel_value string_matches(const struct cel_call *c)
{
    const struct prepared_pattern *p = c->prepared;
    struct slice s = c->args[0].s;
    size_t price = s.n * p->visits_per_byte / PATTERN_VISITS_PER_STEP;
    if (p->regex == NULL && compile_pattern((void *)(uintptr_t)p, c->run->scratch) != NULL)
        return cel_error("invalid pattern");
    if (p->automaton != NULL) {
        int64_t allowed = min_i64((int64_t)price, c->run->steps) * AUTOMATON_VISITS_PER_STEP;
        int64_t left = allowed;
        enum automaton_result found = automaton_search(p->automaton, s, &left);
        if (found != AUTOMATON_LIMIT && left >= 0) {
            (void)cel_charge(c->run, (size_t)(allowed - left) / AUTOMATON_VISITS_PER_STEP);
            return cel_bool(found == AUTOMATON_YES);
        }
    }
    if (!cel_charge(c->run, price))
        return cel_over_budget();
    enum dfa_result known = dfa_search(p->dfa, s);
    if (known != DFA_UNKNOWN)
        return cel_bool(known == DFA_YES);
    return cel_bool(cel_regex_search(p->regex, (const char *)s.p, s.n));
}

static const struct cel_preparer pattern_preparer = {prepare_pattern, release_pattern,
                                                     weigh_pattern, pattern_effort, finish_pattern};

#define MATCHES(member)                                                                            \
    {                                                                                              \
        "matches", member, CEL_T(BOOL), {CEL_T(STRING), CEL_T(STRING)}, string_matches, 0, 10,     \
            &pattern_preparer                                                                      \
    }

static const struct cel_overload pattern_rows[] = {MATCHES(true), MATCHES(false)};

const struct cel_overloads cel_pattern_overloads = CEL_ROWS(pattern_rows);
