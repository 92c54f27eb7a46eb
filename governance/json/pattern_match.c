/* Matches the pattern of a schema within the budgets of a payload.
 *
 * PCRE2 is fastest, but does not report how much work a match was. Its limit also begins anew at
 * each position where a match could start, so it does not bound a search through a long text. The
 * automaton counts its work, but has no lookaround and no backreferences. */
#include "json/run.h"

#include "base/minmax.h"

/* ---- the automaton ---- */

static bool is_kept(const struct kept_automaton *k, struct slice source)
{
    return k->is_built && slice_eq(bytes_slice(&k->source), source);
}

/* The charge does not depend on what the scratch has kept, so that a verdict does not either. */
static const struct automaton *automaton_of(struct run *v, const struct pattern *pattern)
{
    struct json_scratch_run *s = v->s;
    struct kept_automaton *k = s->automata;
    while (k < s->automata + JSON_AUTOMATA_KEPT && !is_kept(k, pattern->source))
        k++;
    if (k == s->automata + JSON_AUTOMATA_KEPT) {
        k = &s->automata[s->automata_built++ % JSON_AUTOMATA_KEPT];
        automaton_free(k->automaton);
        bytes_clear(&k->source);
        bytes_add_slice(&k->source, pattern->source);
        k->is_built = true;
        k->charge = 0;
        k->automaton = automaton_new(pattern->source, &regex_library, &k->charge);
    }
    if (v->counted != pattern)
        v->visits += k->charge;
    v->counted = pattern;
    return k->automaton;
}

static enum regex_result match_counted(struct run *v, const struct pattern *pattern,
                                       struct slice subject)
{
    const struct automaton *a = v->visits >= 0 ? automaton_of(v, pattern) : NULL;
    enum automaton_result found = a ? automaton_search(a, subject, &v->visits) : AUTOMATON_LIMIT;
    return found == AUTOMATON_LIMIT ? REGEX_LIMIT : found == AUTOMATON_YES ? REGEX_YES : REGEX_NO;
}

/* ---- PCRE2 ---- */

/* Without backtracking: the price is known before. Few states are enough for nearly every pattern,
 * and a byte of the text costs the square of their number. */
static enum regex_result match_linear(struct run *v, const struct pattern *pattern,
                                      struct slice subject)
{
    static const struct {
        size_t states;
        int64_t halves; /* half steps for each byte */
    } tries[] = {{40, 1}, {REGEX_STATES_MAX, 96}};
    struct json_scratch_run *s = v->s;
    enum regex_result result = REGEX_LIMIT;
    for (size_t i = 0; i < sizeof tries / sizeof *tries && result == REGEX_LIMIT; i++) {
        int64_t price = (int64_t)subject.n * tries[i].halves / 2;
        if (price > v->steps / (i == 0 ? 1 : 4)) /* the costly try leaves room for other ways */
            break;
        run_charge(v, price);
        result = regex_linear(pattern->source, subject, tries[i].states, s->match, s->context);
    }
    return result;
}

/* What a match of an ordinary pattern takes. */
static uint64_t fair_limit(struct slice subject)
{
    return JSON_PATTERN_STEPS_FIRST + (uint64_t)subject.n * JSON_PATTERN_STEPS_PER_BYTE;
}

static uint32_t first_limit(struct slice subject)
{
    return (uint32_t)min_u64(fair_limit(subject), JSON_PATTERN_STEPS_TRY);
}

static bool is_long_search(const struct pattern *pattern, struct slice subject)
{
    return subject.n > JSON_PATTERN_SEARCH_BYTES && !pattern->is_anchored;
}

bool pattern_found_soon(struct json_scratch_run *s, const struct pattern *pattern,
                        struct slice subject)
{
    if (pattern_table_accepts(pattern->table, subject))
        return true;
    enum dfa_result known = dfa_search(pattern->dfa, subject);
    if (known != DFA_UNKNOWN)
        return known == DFA_YES;
    /* Most valid texts match near their beginning, and then the rest need not be searched. */
    size_t last_start = is_long_search(pattern, subject) ? JSON_PATTERN_STARTS_FIRST : PCRE2_UNSET;
    pcre2_set_offset_limit(s->context, last_start);
    enum regex_result result =
        regex_match(pattern->code, subject, first_limit(subject), s->match, s->context);
    pcre2_set_offset_limit(s->context, PCRE2_UNSET);
    return result == REGEX_YES;
}

/* The limit grows, and each attempt that reaches it is charged. */
static enum regex_result match_growing(struct run *v, const struct pattern *pattern,
                                       struct slice subject)
{
    struct json_scratch_run *s = v->s;
    uint64_t fair = fair_limit(subject), limit = first_limit(subject);
    enum regex_result result = REGEX_LIMIT;
    while (result == REGEX_LIMIT && !v->limit && limit < JSON_PATTERN_STEPS_MAX) {
        limit = limit < fair ? fair : limit * JSON_PATTERN_STEPS_GROWTH;
        limit = min_u64(limit, JSON_PATTERN_STEPS_MAX);
        result = regex_match(pattern->code, subject, (uint32_t)limit, s->match, s->context);
        scratch_new_match(s);
        if (result == REGEX_LIMIT)
            run_charge(v, (int64_t)limit / JSON_PATTERN_STEPS_PRICE);
    }
    return result;
}

/* For a pattern that is anchored, or a text that is short. */
static enum regex_result match_directly(struct run *v, const struct pattern *pattern,
                                        struct slice subject)
{
    struct json_scratch_run *s = v->s;
    if (pattern_table_accepts(pattern->table, subject))
        return REGEX_YES;
    uint32_t limit = first_limit(subject);
    enum regex_result result = regex_match(pattern->code, subject, limit, s->match, s->context);
    if (result != REGEX_LIMIT)
        return result;
    scratch_new_match(s); /* frees the memory that an unusual match has taken */
    v->visits -= limit;
    if ((result = match_counted(v, pattern, subject)) != REGEX_LIMIT)
        return result;
    run_charge(v, limit / JSON_PATTERN_STEPS_PRICE);
    result = match_linear(v, pattern, subject);
    return result != REGEX_LIMIT ? result : match_growing(v, pattern, subject);
}

static enum regex_result match_long_search(struct run *v, const struct pattern *pattern,
                                           struct slice subject)
{
    struct json_scratch_run *s = v->s;
    enum regex_result result = match_counted(v, pattern, subject);
    if (result == REGEX_LIMIT && v->metered_steps >= 0) {
        result = regex_metered(pattern->source, subject, &v->metered_steps, s->match, s->context);
        scratch_new_match(s);
    }
    return result != REGEX_LIMIT ? result : match_linear(v, pattern, subject);
}

bool leaf_pattern(struct run *v, const struct pattern *pattern, struct slice subject)
{
    run_charge(v, 8 + (int64_t)subject.n / 32);
    enum regex_result result = is_long_search(pattern, subject)
                                   ? match_long_search(v, pattern, subject)
                                   : match_directly(v, pattern, subject);
    v->limit |= result == REGEX_LIMIT;
    return result == REGEX_YES;
}
