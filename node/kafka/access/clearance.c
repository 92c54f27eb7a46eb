#include "kafka/access/checks.h"

#include "broker/lease.h"

enum disclosure clearance_of(const struct broker *b, const struct request_row *row,
                             const struct view_topic *t, enum disclosure_purpose purpose,
                             bool as_uncleared)
{
    /* A Produce with acks=0 has only the connection's ID. */
    const struct conn *c = row->conn ? row->conn : idmap_get(&b->sessions.conns, row->conn_id);
    struct recipient to = {0};
    if (c)
        to = (struct recipient){.caller = &c->caller,
                                .is_node = peer_is_node(c->node),
                                .is_link = c->is_link,
                                .backs_up = c->backs_up,
                                .administers = c->administers,
                                .as_uncleared = as_uncleared};
    return view_disclose(b->view, &to, t, purpose, lease_of(b));
}

bool clearance_is_lacking(const struct broker *b, const struct request_row *row,
                          const struct view_topic *t)
{
    return clearance_of(b, row, t, PURPOSE_COMPARE, false) != DISCLOSURE_REAL;
}

int16_t clearance_error(enum disclosure d)
{
    if (d == DISCLOSURE_UNCONFIRMED)
        return WIRE_E_NOT_LEADER_OR_FOLLOWER; /* the client refreshes metadata and retries */
    return d == DISCLOSURE_DENIED ? WIRE_E_TOPIC_AUTHORIZATION_FAILED : 0;
}
