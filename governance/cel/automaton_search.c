/* Advances all possible matches together, one character at a time.
 *
 * Matches that are inside the same run all continue or all end with the next character. They differ
 * only in where they entered it. The run can be left if one of them has between `min` and `max`
 * characters, and the latest entry that has at least `min` decides that. A ring holds the entries
 * until they are that old. Positions count characters from 1, so that 0 means none. */
#include "cel/automaton_program.h"

#include "base/mem.h"

enum { SEARCH_WORDS_PER_VISIT = 32 }; /* the price of clearing the search's memory */

struct state_progress {
    uint32_t reached; /* the last position at which the state was reached */
    uint32_t first;   /* the earliest entry since the run became active; 0: it is not active */
    uint32_t latest;  /* the latest entry */
    uint32_t ready;   /* the latest entry that has at least `min` characters */
};

struct automaton_search {
    const struct automaton *a;
    struct state_progress *progress;
    uint32_t *ring;
    uint32_t *pending, pending_n; /* states that are reached, but not yet followed */
    uint32_t *active, active_n;   /* runs that contain a match */
    uint32_t *asked;              /* for each set: twice the position of its last answer, plus it */
    uint32_t position;
    int64_t visits;
};

static void reach_state(struct automaton_search *s, uint32_t i)
{
    if (s->progress[i].reached == s->position)
        return;
    s->progress[i].reached = s->position;
    s->pending[s->pending_n++] = i;
}

static bool is_word_byte(int c)
{
    return (unsigned)((c | 0x20) - 'a') < 26 || (unsigned)(c - '0') < 10 || c == '_';
}

/* `before` and `after` are the bytes around the position, or -1. */
static bool assertion_holds(enum state_kind kind, int before, int after)
{
    switch (kind) {
    case STATE_TEXT_START:
        return before < 0;
    case STATE_TEXT_END:
        return after < 0;
    case STATE_LINE_START:
        return before < 0 || before == '\n';
    case STATE_LINE_END:
        return after < 0 || after == '\n';
    default:
        return is_word_byte(before) != is_word_byte(after);
    }
}

/* Follows the pending states up to the runs. True: the pattern has matched. */
static bool follow_pending(struct automaton_search *s, int before, int after)
{
    while (s->pending_n > 0) {
        uint32_t i = s->pending[--s->pending_n];
        const struct automaton_state *state = &s->a->state[i];
        s->visits--;
        if (state->kind == STATE_MATCH)
            return true;
        if (state->kind == STATE_RUN) {
            s->ring[state->ring + (s->position & state->ring_mask)] = s->position;
            s->progress[i].latest = s->position;
            if (s->progress[i].first == 0) {
                s->progress[i].first = s->position;
                s->progress[i].ready = 0;
                s->active[s->active_n++] = i;
            }
        } else if (state->kind == STATE_SPLIT || state->kind == STATE_JUMP) {
            reach_state(s, i + (uint32_t)state->offset);
            if (state->kind == STATE_SPLIT)
                reach_state(s, i + 1);
        } else if (assertion_holds((enum state_kind)state->kind, before, after)) {
            reach_state(s, i + 1);
        }
    }
    return false;
}

static bool set_has(struct automaton_search *s, uint8_t i, struct slice c)
{
    const struct automaton_set *set = &s->a->set[i];
    if (c.p[0] < 0x80)
        return set->ascii[c.p[0] / 64] >> c.p[0] % 64 & 1;
    if (set->compiled == NULL) {
        int special = 0;
        while (special < SET_SPECIALS - 1 && (c.p[0] != (uint8_t)automaton_specials[special][0] ||
                                              !slice_eq_str(c, automaton_specials[special])))
            special++;
        return set->specials >> special & 1;
    }
    if (s->asked[i] / 2 != s->position) {
        s->visits -= AUTOMATON_VISITS_PER_QUERY;
        s->asked[i] = s->position * 2 + s->a->library->matches(set->compiled, c);
    }
    return s->asked[i] % 2;
}

/* True: the run remains active. The position is already the one after the character. */
static bool extend_run(struct automaton_search *s, uint32_t i, struct slice c)
{
    const struct automaton_state *run = &s->a->state[i];
    struct state_progress *p = &s->progress[i];
    if (!set_has(s, run->set, c))
        return false;
    uint32_t entry = s->position - run->min;
    if (s->position - p->first >= run->min &&
        s->ring[run->ring + (entry & run->ring_mask)] == entry)
        p->ready = entry;
    if (p->ready != 0 && s->position - p->ready <= run->max)
        reach_state(s, i + 1);
    return s->position - p->latest < run->max;
}

static void consume_character(struct automaton_search *s, struct slice c)
{
    uint32_t kept = 0;
    s->position++;
    s->visits -= s->active_n;
    for (uint32_t k = 0; k < s->active_n; k++) {
        uint32_t i = s->active[k];
        if (extend_run(s, i, c))
            s->active[kept++] = i;
        else
            s->progress[i].first = 0;
    }
    s->active_n = kept;
}

static enum automaton_result search_text(struct automaton_search *s, struct slice text)
{
    for (int before = -1; s->visits >= 0;) {
        reach_state(s, 0);
        if (follow_pending(s, before, text.n > 0 ? text.p[0] : -1))
            return AUTOMATON_YES;
        if (text.n == 0 || (s->active_n == 0 && s->a->state[0].kind == STATE_TEXT_START))
            return AUTOMATON_NO;
        size_t n = 1;
        while (n < text.n && (text.p[n] & 0xc0) == 0x80)
            n++;
        consume_character(s, slice_of(text.p, n));
        before = text.p[0];
        text = slice_from(text, n);
    }
    return AUTOMATON_LIMIT;
}

enum automaton_result automaton_search(const struct automaton *a, struct slice text,
                                       int64_t *visits)
{
    struct automaton_search s = {.a = a, .position = 1, .visits = *visits};
    size_t words = a->ring_n + 2 * (size_t)a->states_n + a->sets_n;
    if (text.n >= INT32_MAX - 1)
        return AUTOMATON_LIMIT;
    s.visits -= (int64_t)(words + 4 * (size_t)a->states_n) / SEARCH_WORDS_PER_VISIT;
    s.progress = mem_zalloc(a->states_n, sizeof *s.progress);
    s.ring = mem_zalloc(words, sizeof *s.ring);
    s.pending = s.ring + a->ring_n;
    s.active = s.pending + a->states_n;
    s.asked = s.active + a->states_n;
    enum automaton_result result = search_text(&s, text);
    mem_free(s.progress);
    mem_free(s.ring);
    *visits = s.visits;
    return result;
}
