/* The state of client sessions: connections, their requests, logins and quotas. A connection owns
 * the order of its requests. A request row owns its frame, and an arena with everything that is
 * decoded from it or prepared for its response. */
#ifndef BROKER_SESSIONS_STATE_H
#define BROKER_SESSIONS_STATE_H

#include "base/map.h"
#include "broker/idmap.h"
#include "broker/limits.h"
#include "broker/pending.h"
#include "timer/deadline.h"
#include "txn/ids.h"

#include <sys/queue.h>

struct request_row;

struct node_left {
    int32_t id;
    int64_t ms; /* when, by now_ms */
};

enum { UNREPORTED_TOPIC_SLOTS = 1024 };

/* A name that a client asked for, and that no topic has (kafka/metadata/unknown_topics.c). */
struct unknown_topic {
    uint64_t name;   /* its hash */
    int64_t told_ms; /* 0: the place is free */
};

/* A denied write that the ledger was told of recently (kafka/access/denied.c). */
struct denial {
    uint64_t principal, what; /* hashes */
    int64_t told_ms;          /* 0: the place is free */
    uint32_t untold;          /* repetitions since then */
};

enum { SESSIONS_TOPIC_LISTS = 16 };
enum { SESSIONS_REFUSALS = 5 };

struct sessions {
    /* Owned: the topics of a full Metadata response under the current view, by the request's
     * version (kafka/metadata/metadata_all.c). Empty: not encoded yet. */
    struct bytes topic_list[SESSIONS_TOPIC_LISTS];
    struct idmap conns;
    struct idmap rows; /* active requests by ID */
    struct request_row *free_rows;
    size_t free_rows_n;
    uint64_t next_row_id;
    bool is_stopping;                            /* conn_stop_all was called */
    struct deadlines deadlines;                  /* of rows */
    size_t fetch_sessions_n;                     /* of consumers */
    struct share *fetch_sessions;                /* owned: their bytes */
    struct map shares;                           /* share sessions, by group and member */
    struct share *share_sessions, *share_places; /* owned; count them, and their partitions */

    /* requests.c. The lists are empty between steps. */
    TAILQ_HEAD(, conn) ready;       /* connections that may have a response to send */
    STAILQ_HEAD(, request_row) due; /* requests that are about to begin */
    int running_handlers;           /* nested calls: completing one request can complete another */
    bool is_switching_view;         /* from conn_view_moves to conn_view_moved */

    struct connections *connections; /* owned (conn_limit.c) */
    struct share *backlog;           /* owned (backlog.c) */
    int64_t writers_n;               /* connections with conn.writer */
    TAILQ_HEAD(, conn) backlogged;

    struct logins *logins;    /* owned */
    const void *credentials;  /* view_credentials_id when connections were last checked */
    struct access_seen *seen; /* owned: what clients have done */
    uint64_t seen_kept;       /* access_seen_moves when it was last written, and the time of that */
    int64_t seen_kept_ms;

    struct quota_book *quotas; /* owned */
    size_t quotas_n;           /* the number of documents that it was built from */
    uint64_t quotas_newest;    /* the version of the newest of them */
    struct deadlines rests;    /* of connections that have exceeded their quota */

    struct node_left left[BROKER_LEFT_NODES]; /* the last nodes that stopped serving */
    size_t left_at;                           /* the next entry to use */

    /* off_primary.h */
    uint32_t closed_listeners; /* a bit for each value of conn.listener */
    struct idmap misdirected;  /* a set of clients, by hash, that the timer disconnects */
    struct broker_timer off_primary_timer;

    /* isolation.h */
    struct idmap refused[SESSIONS_REFUSALS]; /* sets of clients, by hash; the newest first */
    struct broker_timer isolation_timer;

    /* For the handlers in node/kafka. */
    struct idmap view_polls; /* request rows that are resumed with the next view, by ID */
    struct txn_ids ids;
    struct request_row *ids_first, *ids_last; /* InitProducerId requests that wait for a block */
    struct unknown_topic unknown[BROKER_UNKNOWN_TOPICS];
    /* By the hash of a name for which `unknown` had no room: until when it counts as waited for. */
    int64_t unreported_until_ms[UNREPORTED_TOPIC_SLOTS];
    struct denial denial[BROKER_DENIALS];
};

#endif
