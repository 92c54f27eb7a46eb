/* The subset construction. A *position* is a place where a match waits: in a run after some of its
 * characters, or before the end of the text. A state of the DFA is a set of positions. */
#include "cel/dfa.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "cel/automaton_program.h"

enum {
    DFA_POSITIONS_MAX = 1024,
    DFA_STATES_MAX = 1000,
    DFA_COLUMNS_MAX = 64,
    DFA_ASCII_N = 128,
    COLUMN_RESULT = 0,
    COLUMN_NOT_ASCII = 1,
    COLUMN_FIRST_CLASS = 2,
};
_Static_assert(DFA_STATES_MAX *DFA_COLUMNS_MAX <= UINT16_MAX, "a state is stored in 16 bits");

struct dfa_limits {
    uint32_t pattern_bytes, positions, states, visits;
};

static const struct dfa_limits usual_limits = {512, 512, 320, DFA_VISITS_MAX};
/* Enough for the patterns of a decimal with 38 digits. */
static const struct dfa_limits large_limits = {4096, DFA_POSITIONS_MAX, DFA_STATES_MAX,
                                               5000 * 1000};

struct position_set {
    uint64_t word[DFA_POSITIONS_MAX / 64];
};

struct dfa_builder {
    const struct automaton *a;
    const struct dfa_limits *limits;
    int64_t visits;
    uint32_t positions_n, states_n, columns_n;
    uint16_t first_position[DFA_POSITIONS_MAX]; /* of each of the automaton's states */
    uint16_t owner[DFA_POSITIONS_MAX];          /* the automaton's state of each position */
    uint32_t reached[DFA_POSITIONS_MAX];        /* the last `pass` that visited such a state */
    uint32_t pass;
    uint8_t column_of[DFA_ASCII_N], example[DFA_COLUMNS_MAX];
    struct position_set *state; /* limits->states of them */
    uint16_t *next;             /* a row for each */
};

static void position_add(struct position_set *set, uint32_t position)
{
    set->word[position / 64] |= UINT64_C(1) << position % 64;
}

/* Removes the lowest position. False: the set is empty. */
static bool position_take(struct position_set *set, uint32_t *position)
{
    for (uint32_t i = 0; i < DFA_POSITIONS_MAX / 64; i++) {
        if (set->word[i] == 0)
            continue;
        *position = 64 * i + (uint32_t)__builtin_ctzll(set->word[i]);
        set->word[i] &= set->word[i] - 1;
        return true;
    }
    return false;
}

static bool set_has_ascii(const struct automaton_set *set, uint8_t c)
{
    return set->ascii[c / 64] >> c % 64 & 1;
}

/* A run without a maximum stops counting when the next character reaches its minimum. */
static uint32_t run_positions(const struct automaton_state *run)
{
    return run->max == AUTOMATON_UNBOUNDED ? run->min : run->max;
}

static bool number_positions(struct dfa_builder *b)
{
    for (uint32_t i = 0; i < b->a->states_n; i++) {
        const struct automaton_state *s = &b->a->state[i];
        uint32_t n = s->kind == STATE_RUN ? run_positions(s) : s->kind == STATE_TEXT_END;
        if (i == b->limits->positions || n > b->limits->positions - b->positions_n ||
            s->kind == STATE_LINE_START || s->kind == STATE_LINE_END ||
            s->kind == STATE_WORD_BOUNDARY)
            return false;
        b->first_position[i] = (uint16_t)b->positions_n;
        for (; n > 0; n--)
            b->owner[b->positions_n++] = (uint16_t)i;
    }
    return true;
}

static bool is_same_class(struct dfa_builder *b, uint8_t c, uint8_t other)
{
    for (uint32_t i = 0; i < b->a->sets_n; i++)
        if (set_has_ascii(&b->a->set[i], c) != set_has_ascii(&b->a->set[i], other))
            return false;
    return true;
}

/* Characters that no set distinguishes share a column. */
static bool find_classes(struct dfa_builder *b)
{
    b->columns_n = COLUMN_FIRST_CLASS;
    for (uint8_t c = 0; c < (uint8_t)DFA_ASCII_N; c++) {
        uint32_t column = COLUMN_FIRST_CLASS;
        while (column < b->columns_n && !is_same_class(b, c, b->example[column]))
            column++;
        if (column == DFA_COLUMNS_MAX)
            return false;
        if (column == b->columns_n)
            b->example[b->columns_n++] = c;
        b->column_of[c] = (uint8_t)column;
        b->visits -= column;
    }
    return true;
}

/* Adds the positions that the automaton's state reaches without a character. True: it matches. */
static bool follow_state(struct dfa_builder *b, uint32_t first, bool at_start, bool at_end,
                         struct position_set *to)
{
    uint32_t pending[DFA_POSITIONS_MAX + 1], n = 0; /* each state adds at most one */
    pending[n++] = first;
    while (n > 0) {
        uint32_t i = pending[--n];
        const struct automaton_state *s = &b->a->state[i];
        b->visits--;
        if (b->reached[i] == b->pass)
            continue;
        b->reached[i] = b->pass;
        if (s->kind == STATE_MATCH)
            return true;
        if (s->kind == STATE_RUN || (s->kind == STATE_TEXT_END && !at_end))
            position_add(to, b->first_position[i]);
        else if (s->kind != STATE_JUMP && (s->kind != STATE_TEXT_START || at_start))
            pending[n++] = i + 1;
        if (s->kind == STATE_JUMP || s->kind == STATE_SPLIT)
            pending[n++] = i + (uint32_t)s->offset;
    }
    return false;
}

static bool matches_at_end(struct dfa_builder *b, struct position_set from, bool at_start)
{
    struct position_set unused = {0};
    b->pass++;
    for (uint32_t position; position_take(&from, &position); b->visits--)
        if (b->a->state[b->owner[position]].kind == STATE_TEXT_END &&
            follow_state(b, b->owner[position], at_start, true, &unused))
            return true;
    return false;
}

/* The positions after the character, at which a new match may also begin. True: it matches. */
static bool step_positions(struct dfa_builder *b, struct position_set from, uint8_t c,
                           struct position_set *to)
{
    b->pass++;
    for (uint32_t position; position_take(&from, &position); b->visits--) {
        uint32_t i = b->owner[position], taken = position - b->first_position[i] + 1;
        const struct automaton_state *run = &b->a->state[i];
        if (run->kind != STATE_RUN || !set_has_ascii(&b->a->set[run->set], c))
            continue;
        if (taken < run->max)
            position_add(to, taken < run_positions(run) ? position + 1 : position);
        if (taken >= run->min && follow_state(b, i + 1, false, false, to))
            return true;
    }
    return follow_state(b, 0, false, false, to);
}

/* The number of the set's state, or the limit of states. The first open state is only for the start
 * of the text, where other assertions hold. */
static uint32_t state_of_set(struct dfa_builder *b, const struct position_set *set)
{
    if (memcmp(set, &b->state[DFA_NO], sizeof *set) == 0)
        return DFA_NO;
    uint32_t i = DFA_RESULTS + 1;
    while (i < b->states_n && memcmp(set, &b->state[i], sizeof *set) != 0)
        i++;
    b->visits -= i / 4;
    if (i == b->states_n && i < b->limits->states)
        b->state[b->states_n++] = *set;
    return i;
}

static bool fill_row(struct dfa_builder *b, uint32_t i)
{
    uint16_t *row = &b->next[i * b->columns_n];
    row[COLUMN_RESULT] = matches_at_end(b, b->state[i], i == DFA_RESULTS) ? DFA_YES : DFA_NO;
    row[COLUMN_NOT_ASCII] = (uint16_t)(DFA_UNKNOWN * b->columns_n);
    for (uint32_t column = COLUMN_FIRST_CLASS; column < b->columns_n; column++) {
        struct position_set to = {0};
        bool matches = step_positions(b, b->state[i], b->example[column], &to);
        uint32_t next = matches ? DFA_YES : state_of_set(b, &to);
        b->visits -= (int64_t)sizeof *row;
        if (next == b->limits->states || b->visits < 0)
            return false;
        row[column] = (uint16_t)(next * b->columns_n);
    }
    return true;
}

static const struct dfa *build_table(struct dfa_builder *b, struct arena *a)
{
    if (b->visits < 0 || !number_positions(b) || !find_classes(b))
        return NULL;
    b->state = mem_zalloc(b->limits->states, sizeof *b->state);
    b->next = mem_zalloc((size_t)b->limits->states * b->columns_n, sizeof *b->next);
    for (uint32_t result = 0; result < DFA_RESULTS; result++)
        b->next[result * b->columns_n + COLUMN_RESULT] = (uint16_t)result;
    b->pass++;
    bool matches_at_once = follow_state(b, 0, true, false, &b->state[DFA_RESULTS]);
    b->states_n = DFA_RESULTS + !matches_at_once;
    for (uint32_t i = DFA_RESULTS; i < b->states_n; i++)
        if (!fill_row(b, i))
            return NULL;
    size_t table_bytes = sizeof *b->next * b->states_n * b->columns_n;
    struct dfa *d = arena_alloc(a, sizeof *d + table_bytes);
    d->first_open = DFA_RESULTS * b->columns_n;
    d->start = matches_at_once ? DFA_YES * b->columns_n : d->first_open;
    memset(d->column_of, COLUMN_NOT_ASCII, sizeof d->column_of);
    memcpy(d->column_of, b->column_of, sizeof b->column_of);
    memcpy(d->next, b->next, table_bytes);
    return d;
}

static const struct dfa *dfa_build(struct slice pattern, const struct automaton_library *library,
                                   const struct dfa_limits *limits, int64_t *visits,
                                   struct arena *a)
{
    if (*visits <= 0 || pattern.n > limits->pattern_bytes)
        return NULL;
    int64_t allowed = min_i64(*visits, limits->visits);
    struct dfa_builder *b = MEM_NEW(struct dfa_builder);
    b->limits = limits;
    b->visits = allowed;
    struct automaton *automaton = automaton_new(pattern, library, &b->visits);
    b->a = automaton;
    const struct dfa *d = automaton != NULL ? build_table(b, a) : NULL;
    *visits -= allowed - b->visits;
    automaton_free(automaton);
    mem_free(b->state);
    mem_free(b->next);
    mem_free(b);
    return d;
}

const struct dfa *dfa_new(struct slice pattern, const struct automaton_library *library,
                          int64_t *visits, struct arena *a)
{
    return dfa_build(pattern, library, &usual_limits, visits, a);
}

const struct dfa *dfa_new_large(struct slice pattern, const struct automaton_library *library,
                                int64_t *visits, struct arena *a)
{
    return dfa_build(pattern, library, &large_limits, visits, a);
}
