/* A request for the overdue records of one relation, to the node that checks it. */
#ifndef REPLIES_QUERY_H
#define REPLIES_QUERY_H

#include "catalogue/replies/relations.h"
#include "wire/batch.h"

enum { OVERDUE_PAGE_MAX = 1000, OVERDUE_WAIT_MS = 3000, OVERDUE_TEXT_MAX_BYTES = 1024 };

enum relation_state {
    RELATION_CHECKING,
    RELATION_STARTING, /* it reads the logs again; counts and records are not known yet */
    RELATION_WAITING, /* nothing new becomes overdue: a partition, the clock or the disk is at fault
                       */
    RELATION_STOPPED, /* view_relation_check fails; there are no counts and no records */
};

/* Why checking began at since_ms. These numbers are stored. */
enum relation_origin {
    RELATION_DECLARED,
    RELATION_RESTORED, /* no progress was stored: after a restore or a failover */
    RELATION_HISTORY,  /* a partition's history has changed, or a topic was created again */
    RELATION_RESET,    /* writ.reset() */
};

struct relation_status {
    enum relation_state state;
    char why[256]; /* unless RELATION_CHECKING; it names only the relation's topics */
    enum relation_origin origin;
    int64_t since_ms;
    int64_t checked_ms; /* every reply until then has been seen; 0: the counts are not known */
    int64_t overdue;
    int64_t unknown;    /* due and unanswered, but it or a reply may not have been read */
    int64_t pending;    /* unanswered and not due yet */
    int64_t without_id; /* since since_ms; it includes those for which `when` has failed */
};

/* A stored record with the ID of an overdue one: in a retry or dead-letter topic of `to` that
 * belongs to one of the service's groups, or in the quarantine of a topic of `with`. */
struct overdue_copy {
    const struct view_topic *topic;
    int32_t partition;
    int64_t offset;
    int64_t time_ms;           /* the record's timestamp */
    struct wire_record record; /* only the headers that Writ adds, cut like an ID */
};

struct overdue_place {
    int64_t due_ms;
    int32_t partition;
    int64_t offset;
};

struct overdue_record {
    struct overdue_place place;
    int64_t readable_ms; /* it was not readable before this time */
    struct slice id;     /* as record_ids.h spells it; a record is listed for each unanswered one */
    struct slice trace_id; /* an ID by which a trace finds the record; empty: it has none */
    /* Those two are cut at OVERDUE_TEXT_MAX_BYTES. The next two concern the whole ID. */
    uint64_t id_key; /* its correlation_key */
    bool is_trace_id;
    /* The newest few of each topic, newest first. They may stem from other records with this ID. */
    const struct overdue_copy *copy;
    size_t copies_n;
};

/* Nothing in it is filtered by a caller's permissions. */
struct overdue_page {
    const struct view *view; /* of the copies' topics */
    struct relation_status status;
    const struct overdue_record *record; /* in the order of the members of overdue_place */
    size_t n;
    bool more;                 /* further records follow `last` */
    struct overdue_place last; /* for the next query's `after` */
    bool lacks_copies;         /* some of those topics could not be read completely */
    int64_t unidentified_ms;   /* when a reply without a readable ID was last quarantined, or 0 */
    bool lacks_records;        /* some overdue records could not be read, and are left out */
};

struct overdue_query {
    uint64_t key;               /* of the relation */
    size_t limit;               /* at most OVERDUE_PAGE_MAX; 0: only the status, without waiting */
    struct overdue_place after; /* zero: from the oldest */
    bool at_once;               /* treat pending records as due, in the counts too */
    /* If set, the page has only the record at after.partition and after.offset, if it is
     * unanswered.
     */
    bool is_for_one;
    /* Called once, on the gateway's thread or at once; the arguments are valid during the call. The
     * page reflects all records that were readable before the query, unless reading them takes
     * more than OVERDUE_WAIT_MS; the state then says why. The call comes within twice that time.
     * `err` is NULL or ERR_UNAVAILABLE: this node does not check the relation, or is stopping. */
    void (*done)(void *arg, const struct overdue_page *page, const struct err *err);
    void *arg;
};

#endif
