/* Sessions of followers and consumers (KIP-227): fetch_session.c. */
#ifndef BROKER_SESSIONS_FETCH_SESSION_H
#define BROKER_SESSIONS_FETCH_SESSION_H

#include "broker/sessions/conn.h"

struct fetch_work;
struct session_part;

/* What a response depends on besides the partitions. */
struct fetch_terms {
    uint64_t view_version, broker_epoch;
    bool may_read; /* the lease and the login are valid */
    bool is_full;  /* the follower's disk */
};

/* A request that is told when a partition becomes active. */
struct fetch_listener {
    void (*invite)(struct broker *b, struct fetch_work *work); /* NULL: none */
    struct fetch_work *work;
};

struct fetch_parking {
    struct partition_watches *watches;
    struct replica_leader *const *lead; /* NULL for a consumer */
    int32_t follower;
    bool is_brief; /* the response could change with time alone */
};

/* The first Fetch versions with a top-level error, topic IDs, replica_state and leader
 * addresses. */
enum { FETCH_TOP_ERROR = 7, FETCH_BY_ID = 13, FETCH_REPLICA_STATE = 15, FETCH_WITH_LEADERS = 16 };

void fetch_session_end(struct broker *b, struct conn *c); /* if it has one */
/* Merges the request into its connection's session, or starts a session. Returns 0, or an error for
 * the whole request. */
int16_t fetch_session_begin(struct broker *b, struct request_row *row, int32_t follower);
/* Applies a follower's one-way report, so that it also holds for its next request. s may be
 * NULL. */
void fetch_session_tell(struct fetch_session *s, const struct wire_fetch_request *req);
int32_t fetch_session_id(const struct fetch_session *s); /* 0 if s is NULL */
void fetch_session_set_terms(struct fetch_session *s,
                             struct fetch_terms terms); /* may activate all */
void fetch_session_listen(struct fetch_session *s, struct fetch_listener waiter);
uint32_t fetch_session_size(const struct fetch_session *s);
uint32_t fetch_session_active(const struct fetch_session *s);
/* The partition as it was last requested. The result points into the session. */
struct wire_fetch_request_topic fetch_session_asked(struct session_part *sp);
/* For an active partition about which the client has been told everything. */
void fetch_session_park(const struct broker *b, struct session_part *sp,
                        const struct fetch_parking *where);
/* The active partitions. Until the response, more are only added at the end. */
struct session_part *fetch_session_next(const struct fetch_session *s, struct session_part *after);
/* Must the response include this partition? If so, the session records it as sent.
 * `unusual`: it has an error, diverges or is redirected. */
bool fetch_session_news(struct fetch_session *s, struct session_part *sp, bool unusual,
                        bool has_records, const struct wire_fetch_response_partition *out);

#endif
