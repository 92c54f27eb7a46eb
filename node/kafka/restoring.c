#include "kafka/restoring.h"

bool restore_by(const struct broker *b, const struct request_row *row)
{
    return b->view->restore != RESTORE_NONE && row->conn && row->conn->administers;
}

bool restore_hides(const struct broker *b, const struct request_row *row,
                   const struct view_topic *t, int32_t partition)
{
    /* A Produce with acks=0 has only the connection's ID. */
    return (view_topic_is_closed(b->view, t) || view_history(t, partition).refilling) &&
           (!row->conn || (row->conn->node == PEER_CLIENT && !row->conn->administers));
}

struct partition *restore_find_partition(const struct broker *b, const struct request_row *row,
                                         struct topic_row *t, int32_t index, int16_t *error)
{
    struct partition *p = partition_find(b, t, index, error);
    bool may_hide = b->view->restore == RESTORE_BESIDE ||
                    (p && view_restored_topic_hold(b->view, t->view) == HOLD_ALL);
    if (!p || !may_hide || !restore_hides(b, row, t->view, index))
        return p;
    *error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    return NULL;
}
