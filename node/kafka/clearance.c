#include "kafka/clearance.h"

#include "catalogue/masks/view_personal.h"

/* Only the listener decides whether a connection is a node's, never a field of the request. */
static bool is_cleared(const struct broker *b, const struct conn *c, const struct view_topic *t)
{
    return c && (peer_is_node(c->node) || view_is_cleared(b->view, &c->caller, t));
}

bool clearance_is_lacking(const struct broker *b, const struct request_row *row,
                          const struct view_topic *t)
{
    return view_mask_origin(b->view, t) &&
           !is_cleared(b, row->conn ? row->conn : idmap_get(&b->sessions.conns, row->conn_id), t);
}

enum clearance clearance_to_read(const struct broker *b, const struct request_row *row,
                                 const struct view_topic *t, struct clearance_wish wish)
{
    const struct view_topic *origin = view_mask_origin(b->view, t);
    if (!origin || (!wish.as_uncleared && is_cleared(b, row->conn, t)))
        return CLEARANCE_REAL;
    if (view_is_object_store(t))
        return personal_marks_attachments(&origin->contract->personal) ? CLEARANCE_DENIED
                                                                       : CLEARANCE_REAL;
    bool copies = wish.needs_real || (row->conn && row->conn->backs_up);
    /* The records of a quarantine do not follow the schema that locates the fields. */
    return copies || view_is_quarantine(t) ? CLEARANCE_DENIED : CLEARANCE_MASKED;
}
