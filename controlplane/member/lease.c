/* What a lease is worth: when it is granted, how long it runs, and what a node says that it
 * enforces. Invariants 36 to 39. */
#include "member/internal.h"

enum {
    LEASE_PERCENT = 95,    /* margin for clocks that run apart */
    QUORUM_FRESH_MS = 400, /* a majority must have answered so lately, and within a liveness
                            * time-out */
};

/* From the sending of the heartbeat, not from its answer: the controller counts from before. */
int64_t lease_end_ms(int64_t sent_ms, int64_t lease_ms)
{
    return sent_ms + lease_ms * LEASE_PERCENT / 100;
}

/* Only a leader that a majority of the voters has answered lately may grant leases. One that was
 * replaced therefore stops granting within a liveness time-out, which its successor waits for
 * before it takes any lease of that time for lapsed. */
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

/* Nothing judges by an older view while the data thread does not run. */
uint64_t lease_enforced(const struct member *m)
{
    return m->data_runs ? m->enforced : m->view->version;
}

/* Changes of what the data threads judge by: in force on every node before they are answered. The
 * others are placement, numbers and nodes, which guard themselves by epochs. */
bool ask_is_governance(const struct request *r)
{
    switch (r->kind) {
    case REQUEST_APPLY:
    case REQUEST_DELETE:
    case REQUEST_KEY_ADD:
    case REQUEST_KEY_REVOKE:
    case REQUEST_TOPIC_CREATE:
    case REQUEST_TOPIC_DELETE:
    case REQUEST_PARTITIONS_ADD:
    case REQUEST_CONFIG_SET:
    case REQUEST_GROUP_SETTINGS:
    case REQUEST_GRANTS:
    case REQUEST_SUBJECT:
    case REQUEST_UNDELETE:
    case REQUEST_TOKEN_ADD:
    case REQUEST_TOKEN_REVOKE:
    case REQUEST_ADMIN_TOKEN:
        return true;
    default:
        return false;
    }
}

/* Is what this answer says in force? A change of governance on every node that may act. */
bool ask_in_force(const struct member *m, const struct ask *a)
{
    if (m->data_runs && m->enforced < a->result.version)
        return false;
    /* A leader that does not know of a restore would take a backup's records for new ones. */
    bool everywhere = ask_is_governance(a->request) || a->request->kind == REQUEST_RESTORE ||
                      a->request->kind == REQUEST_ACCESS;
    if (!everywhere || a->call || !m->controller)
        return true;
    return controller_enforced(m->controller, a->result.version, m->now.boot_ms);
}
