/* The stored form of a queue (docs/internals/group.md): a head, and pages that list the unfinished
 * records below its front. The same form travels between nodes and into backups. */
#ifndef QUEUE_FORMAT_H
#define QUEUE_FORMAT_H

#include "base/bytes.h"
#include "queue/types.h"

enum {
    QUEUE_PAGE_OFFSETS = 1024,
    QUEUE_PAGE_MAX_BYTES = 32 * QUEUE_PAGE_OFFSETS,
    QUEUE_HEAD_PAGE = -1, /* the head's place among the pages */
};
#define QUEUE_OFFSET_MAX (INT64_C(1) << 62)

struct queue_name {
    struct slice group, topic;
    int32_t partition;
};

struct queue_head {
    uint8_t topic_id[16];
    uint64_t token;    /* of the leader that may save; 0: none may */
    uint64_t sequence; /* of its last save */
    uint64_t redrive;  /* identifies the last batch of dead letters that came back */
    int64_t start, front, unfinished, waiting; /* as in struct queue_progress */
    int32_t leader_epoch;
    int32_t partitions_n; /* of the topic, when the group's first queue on it was created */
    bool ordered;
    int64_t resumed_ms;       /* the last resume that has ended its delays */
    int64_t workers_until_ms; /* since 1970; HTTP workers count as running so long. 0: never any */
};

/* A whole queue, or its head and the pages that have changed. */
struct queue_state {
    struct queue_name name;
    struct queue_head head;
    struct slice pages; /* for queue_pages_next; an empty page is a removed one */
};

/* Consecutive unfinished records of one page that are in the same condition. */
struct queue_stored_span {
    uint16_t first, last; /* from the beginning of the page */
    uint16_t deliveries;
    uint8_t cause;  /* enum queue_cause */
    bool given_up;  /* on the way to the dead letters */
    int64_t number; /* when it is due, since 1970, or the sequence of its dead letter; 0: none */
    uint64_t key;   /* 0: not ordered */
    /* The fields above are as before the records were acquired. */
    struct queue_stored_lock {
        int64_t until_ms; /* since 1970; 0: there is no lock */
        uint64_t holder;
        bool is_member, is_alone;
    } lock;
};

/* The functions that read return false for malformed input. Results borrow from the input. */

void queue_name_put(struct bytes *out, const struct queue_name *name);
bool queue_name_get(struct slice *in, struct queue_name *out);
int queue_name_compare(const struct queue_name *a, const struct queue_name *b);
void queue_head_put(struct bytes *out, const struct queue_head *head);
bool queue_head_get(struct slice *in, struct queue_head *out);
/* The value of a head in the log. There, workers_until_ms follows the head, because the backup
 * command of release 0.7.0 ignores further bytes, but omits a queue whose head has a new version.
 */
void queue_head_put_stored(struct bytes *out, const struct queue_head *head);
bool queue_head_get_stored(struct slice value, struct queue_head *out);

/* A state is a name, a head, and any number of pages. */
void queue_pages_add(struct bytes *out, int64_t number, struct slice page);
bool queue_pages_next(struct slice *pages, int64_t *number, struct slice *page);
bool queue_state_get(struct slice in, struct queue_state *out); /* validates every page */

/* `next` is the position after the previous span of the page, and is 0 at its beginning. */
void queue_span_put(struct bytes *page, uint16_t *next, const struct queue_stored_span *span);
bool queue_span_get(struct slice *page, uint16_t *next, struct queue_stored_span *out);
bool queue_page_is_valid(struct slice page);
void queue_page_put_unlocked(struct bytes *out, struct slice page); /* copies all but its locks */

uint64_t queue_holder(struct slice name); /* the hash by which a holder is known */

#endif
