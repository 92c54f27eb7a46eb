#include "placement/clock.h"

#include "base/codec.h"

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
}

void clock_begin(struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others)
{
    *c = (struct clock){.wall_ms = wall_ms - boot_ms, .look_ms = boot_ms, .told_ms = boot_ms};
    settle(c);
    c->offset_ms = c->own_ms;
    c->sure = others == 0;
}

void clock_resume(struct clock *c, int64_t own_ms, int64_t jumped_ms, int64_t jumped_to_ms)
{
    c->own_ms = c->anchor_ms = c->offset_ms = own_ms;
    c->jumped = true;
    c->jumped_ms = jumped_ms;
    c->jumped_to_ms = jumped_to_ms;
    c->sure = false;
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
    if (near(c->wall_ms, c->anchor_ms)) {
        c->jumped = false;
        c->own_ms = c->wall_ms;
        follow_anchor(c, passed_ms);
    } else if (!c->jumped || !near(c->wall_ms, c->jumped_to_ms)) {
        c->jumped = true;
        c->jumped_ms = boot_ms;
        c->jumped_to_ms = c->wall_ms;
    } else if (boot_ms - c->jumped_ms >= CLOCK_ALONE_MS) {
        settle(c);
    }
}

static bool counts(const struct clock_vote *v, int64_t boot_ms)
{
    return !v->jumped && boot_ms - v->heard_ms <= CLOCK_FRESH_MS;
}

/* Counts the nodes, including this one, that agree with the offset. *ruled: the controller
 * agrees and is sure. */
static size_t support(const struct clock *c, int64_t offset_ms, int32_t controller, bool *ruled)
{
    size_t n = near(c->own_ms, offset_ms) && !c->jumped;
    *ruled = false;
    for (size_t i = 0; i < c->votes_n; i++) {
        const struct clock_vote *v = &c->vote[i];
        if (!counts(v, c->look_ms) || !near(v->offset_ms, offset_ms))
            continue;
        n++;
        *ruled |= v->node == controller && v->sure;
    }
    return n;
}

static void believe(struct clock *c, int64_t offset_ms, bool wrong)
{
    c->offset_ms = offset_ms;
    c->sure = true;
    c->wrong = wrong;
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

void clock_look(struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others,
                int32_t controller)
{
    look_at_own(c, boot_ms, wall_ms);
    if (others == 0)
        c->votes_n = 0; /* one stale vote would be a majority */
    decide(c, others, controller);
}

void clock_heard(struct clock *c, int32_t node, const struct clock_word *word, int64_t boot_ms)
{
    struct clock_vote vote = {node, word->jumped, word->sure, word->time_ms - boot_ms, boot_ms};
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
    return (struct clock_word){boot_ms + c->own_ms, c->jumped, c->sure && !c->wrong};
}

enum { WORD_VERSION = 1, WORD_BYTES = 1 + 8 + 1, JUMPED = 1, SURE = 2 };

void clock_word_encode(const struct clock_word *w, struct bytes *out)
{
    bytes_add_u8(out, WORD_VERSION);
    bytes_add_be64(out, (uint64_t)w->time_ms);
    bytes_add_u8(out, (uint8_t)((w->jumped ? JUMPED : 0) | (w->sure ? SURE : 0)));
}

/* Ignores trailing fields that later versions may add. */
bool clock_word_decode(struct slice in, struct clock_word *out)
{
    if (in.n < WORD_BYTES || in.p[0] < WORD_VERSION)
        return false;
    *out = (struct clock_word){(int64_t)be64_get(in.p + 1), in.p[9] & JUMPED, in.p[9] & SURE};
    return true;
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
