/* Lease rules: when a lease is granted, how long it lasts, and which version a node reports as
 * enforced. See invariants 36 to 39.
 *
 * No lease lasts longer than a controller assumes:
 * - The holder counts from its heartbeat, which precedes the response from which the grantor
 * counts.
 * - The holder uses the shorter of its own duration and the grantor's. Measured delays lengthen
 *   only the time until a node is fenced, and never a lease.
 * - A replaced controller soon stops granting (lease_may_be_granted). Its successor allows for
 *   that, and for the longest duration of which it has heard (takeover_ms).
 * A node can be elected before it has heard a duration. In that case the argument needs the same
 * catalogue-lease on all nodes. */
#include "catalogue/replies/relations.h"
#include "member/internal.h"

enum {
    LEASE_PERCENT = 95,    /* margin for clock drift */
    QUORUM_FRESH_MS = 400, /* max age of a majority's responses (at most liveness_ms) */
};

/* Counts from when the heartbeat was sent, not from the response, so that the lease ends here
 * before it ends for the controller. */
int64_t lease_end_ms(int64_t sent_ms, int64_t lease_ms)
{
    return sent_ms + lease_ms * LEASE_PERCENT / 100;
}

/* Only a leader that has recently heard from a majority of the voters may grant leases. A
 * deposed leader therefore stops granting within one liveness timeout, and its successor waits
 * that long before it treats any lease from that time as expired. */
bool lease_may_be_granted(const struct member_raft *raft, int64_t liveness_ms)
{
    size_t voters = 0, fresh = 0;
    int64_t limit_ms = liveness_ms < QUORUM_FRESH_MS ? liveness_ms : QUORUM_FRESH_MS;
    for (size_t i = 0; i < raft->servers_n; i++) {
        const struct member_server *s = &raft->server[i];
        if (!s->votes)
            continue;
        voters++;
        fresh += s->self || (s->silent_ms >= 0 && s->silent_ms <= limit_ms);
    }
    return fresh > voters / 2;
}

/* While the data thread is not running, nothing validates against an older view. */
uint64_t lease_enforced(const struct member *m)
{
    return m->data_runs ? m->enforced : m->view->version;
}

/* True for changes to the rules that the data threads apply, which every node must enforce
 * before the response is sent. Other changes (placement, IDs and nodes) are protected by epochs. */
bool ask_is_governance(const struct request *r)
{
    return request_wait_of(r->kind) == REQUEST_WAIT_GOVERNANCE;
}

/* A save has no version of its own, so only the relation tells whether the view has it. */
bool save_is_awaited(const struct member *m, const struct ask *a)
{
    const struct request *r = a->request;
    const struct view_relation *saved =
        r->kind == REQUEST_RELATION_SAVE ? view_relation_by_key(m->view, r->relation.key) : NULL;
    return saved && saved->serial == r->relation.serial;
}

/* Is the request's change in force? A governance change must be enforced on every node that may
 * still act. */
bool ask_in_force(const struct member *m, const struct ask *a)
{
    if ((m->data_runs && m->enforced < a->result.version) || save_is_awaited(m, a))
        return false;
    if (request_wait_of(a->request->kind) == REQUEST_WAIT_THIS_NODE || a->call || !m->controller)
        return true;
    return controller_enforced(m->controller, a->result.version, m->now.boot_ms) &&
           standby_leases_enforce(m, a);
}
