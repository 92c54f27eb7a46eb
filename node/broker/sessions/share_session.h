/* Share sessions (KIP-932): the partitions that one member of a share group reads from this node,
 * and the number of its next request. A session ends when the member closes it, or with the
 * connection that used it last. */
#ifndef BROKER_SESSIONS_SHARE_SESSION_H
#define BROKER_SESSIONS_SHARE_SESSION_H

#include "broker/sessions/conn.h"

struct share_place {
    struct topic_id topic;
    int32_t partition;
};

struct share_session {
    struct slice key;           /* owned */
    struct slice group, member; /* point into the key */
    int32_t next_epoch;
    struct share_place *place; /* owned */
    uint32_t places_n;
    /* Called when the connection is lost, before the session is freed. */
    void (*lost)(struct broker *b, const struct share_session *s);
    struct conn *conn;
    struct holder *holder;          /* a reference */
    LIST_ENTRY(share_session) link; /* of the connection */
};

struct share_session *share_session_find(struct broker *b, struct slice group, struct slice member);
/* Replaces any session of this member. Returns NULL at the limit. */
struct share_session *share_session_open(struct broker *b, struct conn *c, struct slice group,
                                         struct slice member);
/* Counts a request, which came on this connection. */
void share_session_advance(struct share_session *s, struct conn *c);
/* Copies the places. Returns false, and changes nothing, at a limit. */
bool share_session_set(struct broker *b, struct share_session *s, const struct share_place *place,
                       uint32_t n);
void share_session_close(struct broker *b, struct share_session *s);
void share_sessions_lose(struct broker *b, struct conn *c);

#endif
