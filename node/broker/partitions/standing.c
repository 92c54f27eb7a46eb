#include "broker/partitions/standing.h"
#include "broker/partitions/history_start.h"

#include "base/minmax.h"

enum {
    WAIT_FOR_ANY_MS = 2000, /* until the first replica agrees */
    WAIT_FOR_REST_MS = 500, /* after that */
    LOOK_AGAIN_MS = 50,     /* least time between two searches for waits that are over */
};

static void wait_until(struct broker *b, struct partition *p, int64_t until_ms)
{
    struct comparisons *all = &b->partitions.comparisons;
    int64_t look_ms = max_i64(until_ms, b->now_ms + LOOK_AGAIN_MS);
    p->standing.term.wait_until_ms = until_ms;
    all->expire_ms = all->expire_ms ? min_i64(all->expire_ms, look_ms) : look_ms;
}

void standing_init(const struct broker *b, struct partition *p)
{
    p->standing = (struct partition_standing){.unproven = !b->partitions.has_view,
                                              .term = {.leader_epoch = -1}};
}

bool standing_replaces_snapshot(const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    return history_is_pending(h) && h.change[h.n - 1].cause == HISTORY_BY_SNAPSHOT &&
           p->view->replicas_n > 1;
}

void standing_look(struct broker *b, struct partition *p)
{
    struct partition_standing *s = &p->standing;
    const struct view_partition *v = p->view;
    int32_t self = b->config.node_id;
    bool in_sync = b->partitions.registered && view_ids_have(v->isr, v->isr_n, self);
    /* A node that registers leaves every ISR that has other members, so these have joined since. */
    if (in_sync && (v->isr_n == v->replicas_n || (v->leader >= 0 && v->leader != self)))
        s->unproven = false;
    if (s->term.leader_epoch == v->leader_epoch)
        return;
    s->term = (struct standing_term){.leader_epoch = v->leader_epoch};

    /* Only a leader that is alone in the ISR waits, and only if its log may be outdated. */
    if (b->config.borrowed || v->leader != self || v->isr_n != 1)
        return;
    if (standing_replaces_snapshot(p) || (s->unproven && !history_starts_in_this_epoch(p)))
        wait_until(b, p, b->now_ms + WAIT_FOR_ANY_MS);
}

bool standing_may_lead(const struct partition *p)
{
    return !p->standing.term.wait_until_ms && p->standing.term.yield.cause == YIELD_NONE;
}

void standing_heard(struct broker *b, struct partition *p, int32_t node, bool agrees)
{
    struct standing_term *term = &p->standing.term;
    const struct view_partition *v = p->view;
    bool all = true;
    if (!term->wait_until_ms || !view_ids_have(v->replicas, v->replicas_n, node))
        return;
    for (int32_t i = 0; i < v->replicas_n; i++) {
        uint64_t bit = (uint64_t)1 << (i % 64);
        if (agrees && v->replicas[i] == node)
            term->agreed |= bit;
        all &= v->replicas[i] == b->config.node_id || (term->agreed & bit) != 0;
    }
    if (!agrees && !term->disputed)
        wait_until(b, p, b->now_ms + WAIT_FOR_ANY_MS);
    term->disputed |= !agrees;
    if (all)
        term->wait_until_ms = 0;
    else if (!term->disputed)
        wait_until(b, p, min_i64(term->wait_until_ms, b->now_ms + WAIT_FOR_REST_MS));
}

bool standing_expire(struct broker *b, struct partition *p)
{
    int64_t until_ms = p->standing.term.wait_until_ms;
    if (until_ms > b->now_ms)
        wait_until(b, p, until_ms);
    else
        p->standing.term.wait_until_ms = 0;
    return (until_ms && until_ms <= b->now_ms) || p->standing.term.saves_log;
}

/* ---- what other files have found ---- */

void standing_allow_truncation(struct partition *p)
{
    p->standing.term.may_truncate = true;
}

void standing_set_saving(struct partition *p, bool saves_log)
{
    p->standing.term.saves_log = saves_log;
}

void standing_set_yield(struct partition *p, const struct standing_yield *yield)
{
    p->standing.term.yield = *yield;
}

void standing_mark_outdated(struct partition *p, int32_t leader_epoch)
{
    p->standing.outdated = true;
    p->standing.outdated_epoch = leader_epoch;
}

/* ---- after a loss of power ---- */

/* Positions change with the list of replicas, and the others keep asking, so it can start over. */
void standing_outranks(struct partition *p, int32_t node, bool is_empty)
{
    struct standing_term *term = &p->standing.term;
    const struct view_partition *v = p->view;
    if (term->agreed_in != v->partition_epoch)
        term->agreed = 0;
    term->agreed_in = v->partition_epoch;
    term->saw_empty |= is_empty;
    for (int32_t i = 0; i < v->replicas_n; i++)
        if (v->replicas[i] == node)
            term->agreed |= (uint64_t)1 << (i % 64);
}

static bool has_outranked(const struct broker *b, const struct partition *p, int32_t position)
{
    const struct standing_term *term = &p->standing.term;
    return p->view->replicas[position] == b->config.node_id ||
           (term->agreed_in == p->view->partition_epoch && (term->agreed >> (position % 64) & 1));
}

bool standing_is_best(const struct broker *b, const struct partition *p)
{
    for (int32_t i = 0; i < p->view->replicas_n; i++)
        if (!has_outranked(b, p, i) && !view_node_by_id(b->view, p->view->replicas[i])->fenced)
            return false;
    return p->standing.term.yield.cause == YIELD_NONE;
}

bool standing_has_seen_all(const struct broker *b, const struct partition *p)
{
    for (int32_t i = 0; i < p->view->replicas_n; i++)
        if (!has_outranked(b, p, i))
            return false;
    return !p->standing.term.saw_empty;
}
