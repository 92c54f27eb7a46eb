/* GET /v1/overdue gathers twice: a page of records from the nodes that check the relations, and
 * then the clues about those records from all nodes. The receiving node decides the causes, and
 * only then applies the caller's permissions, so that every caller gets the same cause. */
#ifndef API_OVERDUE_H
#define API_OVERDUE_H

#include "bodies/bodies.h"

/* These numbers, and those of the doubts, are exchanged between nodes. */
enum overdue_clue_kind {
    CLUE_RETRY,       /* a copy in a retry topic */
    CLUE_RETRY_DONE,  /* its group has committed past the copy at this place */
    CLUE_DEAD_LETTER, /* a copy in a dead-letter topic */
    CLUE_PASSED,      /* a group has committed past the record, or a queue has finished it */
    CLUE_QUEUED,      /* a queue has not finished it, and knows of no failure */
    CLUE_FAILED,      /* a queue has not finished it, and an attempt has failed */
    CLUE_UNDECIDED,   /* only the partition's leader can tell whether a queue has finished it */
    CLUE_ATTEMPT,     /* a queue's failed attempt, from a ledger */
    CLUE_REJECTED,    /* a rejected or quarantined reply */
};

enum overdue_doubt {
    DOUBT_NO_GROUPS = 1,
    DOUBT_NODE = 2,    /* it has not responded */
    DOUBT_GROUPS = 4,  /* the progress of some group is not known */
    DOUBT_COPIES = 8,  /* overdue_page.lacks_copies */
    DOUBT_LEDGER = 16, /* it has a gap at that time */
    DOUBT_NO_ID = 32,  /* a reply was rejected at that time, and its ID could not be read */
};

enum overdue_cause {
    OVERDUE_RETRYING,
    OVERDUE_DEAD_LETTER,
    OVERDUE_REPLY_REJECTED,
    OVERDUE_NO_REPLY,
    OVERDUE_UNREAD,
};

struct overdue_decision {
    enum overdue_cause cause;
    const struct body_overdue_clue *clue; /* that has the group and the reason; may be NULL */
    const char *doubt;                    /* static; NULL: the cause is certain */
};

/* The cause is the first of these that applies:
 *
 *   retrying        a group has not committed past a copy in its retry topic, and has no newer dead
 *                   letter; or a queue has failed at the record and has not finished it
 *   dead-letter     a group has a dead letter, and no newer copy in a retry topic
 *   reply-rejected  a reply was rejected or quarantined
 *   no-reply        a group has passed the record or a copy of it
 *   unread
 *
 * Among equal clues, the newest decides. A doubt counts if what is missing could change the cause.
 */
struct overdue_decision overdue_decide_cause(struct body_overdue_clue_array clues, unsigned doubts);
const char *overdue_cause_name(enum overdue_cause cause);

/* Moves the page's end back to this position, if that is present and earlier. */
void overdue_page_end_at(struct body_overdue_page *page, struct body_overdue_position end);
/* Sorts the records, and keeps the first `limit` of those up to the end. */
void overdue_page_cut(struct body_overdue_page *page, size_t limit);

#endif
