#include "placement/clock.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"

/* The anchor moves by at most a minute per hour. That is far more than a time service's slew
 * (under 0.1%), and soon absorbs a step of a few seconds. */
enum { ANCHOR_PACE = 60 };

static bool near(int64_t a, int64_t b)
{
    return a - b <= CLOCK_JUMP_MS && b - a <= CLOCK_JUMP_MS;
}

/* Accepts the wall clock's current value as correct. */
static void settle(struct clock *c)
{
    c->own_ms = c->anchor_ms = c->wall_ms;
    c->jumped = false;
    if (c->has_gap) {
        c->has_gap = false;
        c->continues = true;
        c->offset_ms = c->own_ms;
    }
}

void clock_begin(struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others)
{
    *c = (struct clock){.wall_ms = wall_ms - boot_ms, .look_ms = boot_ms, .told_ms = boot_ms};
    settle(c);
    c->offset_ms = c->own_ms;
    c->sure = c->has_basis = others == 0;
}

/* Starts the period of doubt, or starts it again if the clock has moved since. */
static void note_jump(struct clock *c)
{
    if (c->jumped && near(c->wall_ms, c->jumped_to_ms))
        return;
    c->jumped = true;
    c->continues = false;
    c->jumped_ms = c->look_ms;
    c->jumped_to_ms = c->wall_ms;
}

static bool is_ordinary_stop(const struct clock *c)
{
    int64_t by_ms = c->wall_ms - c->own_ms;
    return by_ms >= -CLOCK_JUMP_MS && by_ms <= CLOCK_STOP_MS;
}

void clock_resume(struct clock *c, int64_t own_ms, bool has_gap, int64_t jumped_ms,
                  int64_t jumped_to_ms)
{
    c->own_ms = c->anchor_ms = own_ms;
    c->has_basis = true;
    if (has_gap ? is_ordinary_stop(c) : near(c->wall_ms, own_ms)) {
        settle(c);
        c->continues = true;
        return;
    }
    c->has_gap = has_gap;
    c->offset_ms = has_gap ? max_i64(own_ms, c->wall_ms) : own_ms;
    c->sure = false;
    c->jumped = jumped_ms != 0;
    c->jumped_ms = jumped_ms;
    c->jumped_to_ms = jumped_to_ms;
    note_jump(c);
}

static void follow_anchor(struct clock *c, int64_t passed_ms)
{
    int64_t most = passed_ms / ANCHOR_PACE + 1, by = c->wall_ms - c->anchor_ms;
    c->anchor_ms += by > most ? most : by < -most ? -most : by;
}

static void look_at_own(struct clock *c, int64_t boot_ms, int64_t wall_ms)
{
    int64_t passed_ms = boot_ms - c->look_ms;
    c->wall_ms = wall_ms - boot_ms;
    c->look_ms = boot_ms;
    if (!c->has_gap && near(c->wall_ms, c->anchor_ms)) {
        c->jumped = false;
        c->own_ms = c->wall_ms;
        follow_anchor(c, passed_ms);
        return;
    }
    note_jump(c);
    if (boot_ms - c->jumped_ms >= CLOCK_ALONE_MS || (c->has_gap && is_ordinary_stop(c)))
        settle(c);
}

static bool counts(const struct clock_vote *v, int64_t boot_ms)
{
    return !v->jumped && boot_ms - v->heard_ms <= CLOCK_FRESH_MS;
}

/* Has a node's clock jumped away from a trusted time other than this one? */
static bool is_disputed(const struct clock *c, int64_t offset_ms)
{
    for (size_t i = 0; i < c->votes_n; i++) {
        const struct clock_vote *v = &c->vote[i];
        if (v->jumped && v->has_basis && c->look_ms - v->heard_ms <= CLOCK_FRESH_MS &&
            !near(v->offset_ms, offset_ms))
            return true;
    }
    return c->jumped && c->has_basis && !near(c->own_ms, offset_ms);
}

/* Counts the nodes, including this one, that agree with the offset. *ruled: the controller
 * agrees and is sure. New nodes have only their machines' clocks, so they cannot end a doubt. */
static size_t support(const struct clock *c, int64_t offset_ms, int32_t controller, bool *ruled)
{
    size_t n = near(c->own_ms, offset_ms) && !c->jumped;
    bool needs_witnesses = !c->sure && !c->continues && is_disputed(c, offset_ms);
    *ruled = false;
    for (size_t i = 0; i < c->votes_n; i++) {
        const struct clock_vote *v = &c->vote[i];
        if (!counts(v, c->look_ms) || !near(v->offset_ms, offset_ms) ||
            (needs_witnesses && !v->is_witness))
            continue;
        n++;
        *ruled |= v->node == controller && v->sure;
    }
    return n;
}

static void believe(struct clock *c, int64_t offset_ms, bool wrong)
{
    c->offset_ms = offset_ms;
    c->sure = c->has_basis = true;
    c->continues = false;
    c->wrong = wrong;
}

void clock_confirm(struct clock *c)
{
    settle(c);
    believe(c, c->own_ms, false);
}

/* Do the other nodes confirm this offset? A clock that has jumped votes for the time
 * extrapolated from before the jump, not for its new value. Whatever set all clocks wrong also
 * sets that of a starting node, and with that node each clock would have a majority. */
static bool is_borne_out(struct clock *c, int64_t offset_ms, size_t others, int32_t controller)
{
    bool ruled;
    size_t n = support(c, offset_ms, controller, &ruled) + (c->jumped && offset_ms == c->own_ms);
    if (others == 0 || (n <= (others + 1) / 2 && !ruled))
        return false;
    c->told_ms = c->look_ms;
    return true;
}

/* Adopts a different time if a majority without this node, or (by_rule) the controller, agrees
 * on it. */
static bool is_overruled(struct clock *c, size_t others, int32_t controller, bool by_rule)
{
    for (size_t i = 0; i < c->votes_n; i++) {
        const struct clock_vote *v = &c->vote[i];
        bool ruled;
        if (!counts(v, c->look_ms) ||
            (support(c, v->offset_ms, controller, &ruled) <= (others + 1) / 2 &&
             !(by_rule && ruled)))
            continue;
        /* Any agreeing vote would do; keeping the previous offset keeps the time steady. */
        bool stays = c->wrong && near(c->offset_ms, v->offset_ms);
        believe(c, stays ? c->offset_ms : v->offset_ms, true);
        c->told_ms = c->look_ms;
        return true;
    }
    return false;
}

static bool is_contradicted(const struct clock *c)
{
    for (size_t i = 0; i < c->votes_n; i++)
        if (counts(&c->vote[i], c->look_ms) && !near(c->vote[i].offset_ms, c->own_ms))
            return true;
    return false;
}

/* Has a node recently reported a jump? Then the time adopted from the others is also uncertain. */
static bool has_jumped_vote(const struct clock *c)
{
    for (size_t i = 0; i < c->votes_n; i++)
        if (c->vote[i].jumped && c->look_ms - c->vote[i].heard_ms <= CLOCK_FRESH_MS)
            return true;
    return false;
}

static void decide(struct clock *c, size_t others, int32_t controller)
{
    bool even = !c->jumped && near(c->own_ms, c->offset_ms);
    bool by_own = c->sure && !c->wrong && even; /* was using its own clock until now */
    bool right = is_borne_out(c, c->own_ms, others, controller);
    if (!right && c->jumped && is_borne_out(c, c->wall_ms, others, controller)) {
        settle(c);
        right = true;
    }
    if (!right && is_overruled(c, others, controller, !by_own))
        return;
    /* No other node has an opinion: there is none, or the wait is over. */
    bool waited = (others == 0 && !c->wrong) || c->look_ms - c->told_ms >= CLOCK_ALONE_MS;
    if (right || by_own || (!c->jumped && !is_contradicted(c) && waited)) {
        believe(c, c->own_ms, false);
    } else if (!c->wrong) { /* otherwise keep the time adopted from the others */
        c->sure = false;
        c->offset_ms = even ? c->own_ms : c->offset_ms;
    } else if (has_jumped_vote(c)) {
        c->sure = false;
    }
}

/* A witness knows how long this node was down. If its time differs from this node's clock, what
 * remains is an ordinary jump. The earliest witness is taken, because its time deletes least. */
static void close_gap(struct clock *c)
{
    ASSERT(c->jumped && !c->sure);
    int64_t known_ms = INT64_MAX;
    for (size_t i = 0; i < c->votes_n; i++) {
        const struct clock_vote *v = &c->vote[i];
        if (counts(v, c->look_ms) && v->is_witness && v->offset_ms >= c->own_ms - CLOCK_JUMP_MS)
            known_ms = min_i64(known_ms, v->offset_ms);
    }
    if (known_ms == INT64_MAX) {
        c->offset_ms = max_i64(c->own_ms, c->wall_ms);
    } else if (near(known_ms, c->wall_ms)) {
        settle(c);
    } else {
        c->has_gap = false;
        c->own_ms = c->anchor_ms = c->offset_ms = known_ms;
    }
}

void clock_look(struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others,
                int32_t controller)
{
    look_at_own(c, boot_ms, wall_ms);
    if (others == 0)
        c->votes_n = 0; /* one stale vote would be a majority */
    if (c->has_gap)
        close_gap(c);
    if (!c->has_gap)
        decide(c, others, controller);
}

void clock_heard(struct clock *c, int32_t node, const struct clock_word *word, int64_t boot_ms)
{
    struct clock_vote vote = {.node = node,
                              .jumped = word->jumped,
                              .sure = word->sure,
                              .has_basis = word->has_basis,
                              .is_witness = word->sure || word->continues,
                              .offset_ms = word->time_ms - boot_ms,
                              .heard_ms = boot_ms};
    size_t at = 0, oldest = 0;
    while (at < c->votes_n && c->vote[at].node != node) {
        if (c->vote[at].heard_ms < c->vote[oldest].heard_ms)
            oldest = at;
        at++;
    }
    if (at == CLOCK_VOTES_MAX)
        at = oldest;
    else if (at == c->votes_n)
        c->votes_n++;
    c->vote[at] = vote;
}

struct clock_word clock_word(const struct clock *c, int64_t boot_ms)
{
    return (struct clock_word){boot_ms + c->own_ms, c->jumped, c->sure && !c->wrong, c->continues,
                               c->has_basis};
}

enum {
    WORD_VERSION = 1,
    WORD_BYTES = 1 + 8 + 1,
    JUMPED = 1,
    SURE = 2,
    CONTINUES = 4,
    HAS_BASIS = 8
};

void clock_word_encode(const struct clock_word *w, struct bytes *out)
{
    bytes_add_u8(out, WORD_VERSION);
    bytes_add_be64(out, (uint64_t)w->time_ms);
    bytes_add_u8(out, (uint8_t)((w->jumped ? JUMPED : 0) | (w->sure ? SURE : 0) |
                                (w->continues ? CONTINUES : 0) | (w->has_basis ? HAS_BASIS : 0)));
}

/* Ignores trailing fields that later versions may add. */
bool clock_word_decode(struct slice in, struct clock_word *out)
{
    if (in.n < WORD_BYTES || in.p[0] < WORD_VERSION)
        return false;
    *out = (struct clock_word){(int64_t)be64_get(in.p + 1), in.p[9] & JUMPED, in.p[9] & SURE,
                               in.p[9] & CONTINUES, in.p[9] & HAS_BASIS};
    return true;
}

int64_t clock_other_ms(const struct clock *c)
{
    return c->has_gap ? min_i64(c->own_ms, c->wall_ms) : c->wall_ms;
}

int64_t clock_ahead_ms(const struct clock *c)
{
    return c->wall_ms - c->offset_ms;
}

int64_t clock_left_ms(const struct clock *c, int64_t boot_ms)
{
    int64_t since_ms = c->jumped ? c->jumped_ms : c->told_ms;
    int64_t left_ms = since_ms + CLOCK_ALONE_MS - boot_ms;
    return c->sure || left_ms < 0 ? 0 : left_ms;
}
