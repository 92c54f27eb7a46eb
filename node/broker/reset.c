#include "broker/reset.h"

#include "broker/coordinators/coordinators.h"
#include "broker/partitions/emptying.h"
#include "txn/coordinator.h"

enum { POLL_MS = 1, RESET_MAX_MS = 20000 };
enum {
    TRANSACTION_GRACE_MS = 500
}; /* so that a running service is not fenced just before a commit */

static void reset_step(struct broker *b, struct broker_timer *timer)
{
    bool are_topics_empty = emptying_advance(b), are_groups_gone = unused_delete_all_groups(b);
    bool is_done = are_topics_empty && are_groups_gone;
    if (!is_done && b->now_ms < b->reset.until_ms) {
        broker_timer_set(b, timer, POLL_MS);
        return;
    }
    b->reset.is_running = false;
    groups_done(b, b->reset.id, is_done ? 0 : WIRE_E_REQUEST_TIMED_OUT);
}

/* An open transaction would hide the next test's records from read_committed consumers. */
static void await_transactions(struct broker *b, struct broker_timer *timer)
{
    int64_t timeout_at_ms = b->reset.until_ms - RESET_MAX_MS + TRANSACTION_GRACE_MS;
    bool waits = false;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        waits |= c->transactions && txn_coordinator_is_ending(c->transactions, timeout_at_ms);
    if (waits && b->now_ms < b->reset.until_ms) {
        broker_timer_set(b, timer, POLL_MS);
        return;
    }
    timer->fire = reset_step;
    emptying_begin(b);
    reset_step(b, timer);
}

void reset_begin(struct broker *b, uint64_t id)
{
    if (!b->view || !b->view->development) {
        groups_done(b, id, WIRE_E_POLICY_VIOLATION);
        return;
    }
    if (b->reset.is_running) {
        groups_done(b, id, WIRE_E_COORDINATOR_NOT_AVAILABLE);
        return;
    }
    b->reset.is_running = true;
    b->reset.id = id;
    b->reset.until_ms = b->now_ms + RESET_MAX_MS;
    b->reset.timer.fire = await_transactions;
    for (struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (c->transactions)
            txn_coordinator_shorten(c->transactions, b->now_ms + TRANSACTION_GRACE_MS);
    await_transactions(b, &b->reset.timer);
}
