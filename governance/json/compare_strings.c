/* Proves that no string satisfies several patterns at once, of which some must match and the others
 * must not. It searches the product of their automata for a text that does. A pattern without an
 * automaton is left out, which only means that less can be proved. */
#include "json/compare.h"

#include "base/mem.h"
#include "cel/dfa.h"

enum {
    PRODUCT_PATTERNS_MAX = 16,
    PRODUCT_STATES_MAX = 20 * 1000,
    /* For all such proofs of a comparison. It is a budget of its own, so that a proof that fails
     * here leaves the steps for the others. */
    PRODUCT_VISITS_MAX = 30 * 1000 * 1000,
    SYMBOL_NOT_ASCII = 128, /* stands for all other characters */
    SYMBOLS_N,
};

struct pattern_automaton {
    const struct dfa *dfa; /* NULL: the pattern has none */
    /* Each character and class of the pattern is printable ASCII, so the automaton would treat all
     * other characters as it treats NUL. */
    bool is_printable;
};

struct product {
    struct compare *v;
    const struct pattern_automaton *automaton[PRODUCT_PATTERNS_MAX];
    bool must_match[PRODUCT_PATTERNS_MAX];
    size_t n;
};

struct product_state {
    uint16_t of[PRODUCT_PATTERNS_MAX];
};

static bool is_printable_pattern(struct slice source)
{
    bool in_class = false;
    for (size_t i = 0; i < source.n; i++) {
        uint8_t c = source.p[i], next = i + 1 < source.n ? source.p[i + 1] : 0;
        if (c < ' ' || c > '~' || (c == '.' && !in_class) || (c == '[' && next == '^') ||
            (c == '(' && next == '?' && !slice_starts(slice_from(source, i), SLICE_LIT("(?:"))))
            return false;
        if (c == '\\' && (next == 0 || strchr("dw^$\\.*+?()[]{}|/-", next) == NULL))
            return false;
        in_class = c == '[' || (in_class && c != ']');
        i += c == '\\';
    }
    return true;
}

static const struct pattern_automaton *automaton_of(struct compare *v,
                                                    const struct pattern *pattern)
{
    struct pattern_automaton *a = map_get(&v->automata, pattern->source);
    if (a != NULL)
        return a;
    int64_t visits = PRODUCT_VISITS_MAX - v->automata_visits;
    a = arena_zalloc(&v->arena, 1, sizeof *a);
    if (visits > 0 && regex_is_ecma(pattern->source))
        a->dfa = dfa_new_large(pattern->source, &regex_library, &visits, &v->arena);
    a->is_printable = is_printable_pattern(pattern->source);
    v->automata_visits = PRODUCT_VISITS_MAX - visits;
    map_put(&v->automata, pattern->source, a);
    return a;
}

static void product_add(struct product *p, const struct pattern *pattern, bool must_match)
{
    if (pattern == NULL || p->n == PRODUCT_PATTERNS_MAX)
        return;
    p->automaton[p->n] = automaton_of(p->v, pattern);
    p->must_match[p->n] = must_match;
    p->n += p->automaton[p->n]->dfa != NULL;
}

/* The pattern of a rule that accepts exactly the strings that match it, or NULL. */
static const struct pattern *only_pattern_of(const struct rule *r)
{
    const struct rule_string *s = r->string;
    bool has_more = r->never || !(r->types & TYPE_STRING) || r->ops_n > 0 || r->values ||
                    r->constant || !s || s->format || s->min_length > 0 ||
                    s->max_length != UINT64_MAX;
    return has_more ? NULL : s->pattern;
}

/* Does a pattern give the wrong result? With `is_final`, that must hold for every longer text too.
 * DFA_UNKNOWN counts as the right result. */
static bool is_ruled_out(const struct product *p, const struct product_state *s, bool is_final)
{
    for (size_t i = 0; i < p->n; i++) {
        const struct dfa *d = p->automaton[i]->dfa;
        if ((!is_final || s->of[i] < d->first_open) &&
            d->next[s->of[i]] == (p->must_match[i] ? DFA_NO : DFA_YES))
            return true;
    }
    return false;
}

static uint8_t column_for(const struct pattern_automaton *a, size_t symbol)
{
    return a->dfa->column_of[symbol == SYMBOL_NOT_ASCII && a->is_printable ? 0 : symbol];
}

static struct product_state state_after(const struct product *p, struct product_state s,
                                        size_t symbol)
{
    for (size_t i = 0; i < p->n; i++) {
        const struct dfa *d = p->automaton[i]->dfa;
        if (s.of[i] >= d->first_open)
            s.of[i] = d->next[s.of[i] + column_for(p->automaton[i], symbol)];
    }
    return s;
}

/* Keeps one of the symbols that no automaton distinguishes. Returns how many remain. */
static size_t distinct_symbols(const struct product *p, uint8_t out[SYMBOLS_N])
{
    uint8_t columns[SYMBOLS_N][PRODUCT_PATTERNS_MAX] = {{0}};
    size_t n = 0;
    for (size_t symbol = 0; symbol < SYMBOLS_N; symbol++) {
        size_t k = 0;
        for (size_t i = 0; i < p->n; i++)
            columns[n][i] = column_for(p->automaton[i], symbol);
        while (memcmp(columns[k], columns[n], sizeof *columns) != 0)
            k++;
        if (k == n)
            out[n++] = (uint8_t)symbol;
    }
    p->v->automata_visits += (int64_t)(SYMBOLS_N * (p->n + n));
    return n;
}

static bool product_is_empty(const struct product *p)
{
    uint8_t symbol[SYMBOLS_N];
    size_t symbols_n = distinct_symbols(p, symbol), n = 0, cap = 0;
    struct product_state *pending = NULL, start = {{0}};
    struct map seen = {0};
    bool is_empty = true;
    for (size_t i = 0; i < p->n; i++)
        start.of[i] = (uint16_t)p->automaton[i]->dfa->start;
    MEM_ROOM(pending, n, cap, 64);
    pending[n++] = start;
    for (size_t i = 0; i < n && is_empty; i++) {
        p->v->automata_visits += (int64_t)(symbols_n * p->n);
        is_empty = is_ruled_out(p, &pending[i], false) && n < PRODUCT_STATES_MAX &&
                   p->v->automata_visits < PRODUCT_VISITS_MAX;
        for (size_t k = 0; k < symbols_n && is_empty; k++) {
            struct product_state next = state_after(p, pending[i], symbol[k]);
            if (is_ruled_out(p, &next, true) ||
                map_put(&seen, slice_of(&next, sizeof next), p->v) != NULL)
                continue;
            MEM_ROOM(pending, n, cap, 64);
            pending[n++] = next;
        }
    }
    map_free(&seen);
    mem_free(pending);
    return is_empty;
}

bool strings_are_excluded(struct compare *v, const struct facts *f, const struct pattern *unmatched)
{
    struct product p = {.v = v};
    if (v->automata_visits >= PRODUCT_VISITS_MAX)
        return false;
    for (uint32_t i = 0; i < f->is_n; i++)
        if (rule_at(v, f->is[i])->string != NULL)
            product_add(&p, rule_at(v, f->is[i])->string->pattern, true);
    if (p.n == 0)
        return false;
    product_add(&p, unmatched, false);
    for (uint32_t i = 0; i < f->isnt_n; i++)
        product_add(&p, only_pattern_of(rule_at(v, f->isnt[i])), false);
    return p.n > 1 && product_is_empty(&p);
}
