/* The data of a queue. A file calls only those that are declared above it. */
#ifndef QUEUE_INTERNAL_H
#define QUEUE_INTERNAL_H

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "queue/queue.h"
#include "timer/deadline.h"

enum span_state {
    SPAN_READY,
    SPAN_HELD,     /* `number`: when its lock expires */
    SPAN_WAITING,  /* `number`: when it is due */
    SPAN_BEHIND,   /* an earlier record has its key; `number`: when it is due, or 0 */
    SPAN_GIVEN_UP, /* `number`: the sequence number of its dead letters, or 0 */
    SPAN_STATES,
    SPAN_FINISHED = SPAN_STATES, /* removed when its page is next settled */
};

struct queue_span {
    int64_t number;
    uint64_t holder;
    uint64_t key;         /* not 0: the span is one record */
    uint16_t first, last; /* from the beginning of the page */
    uint16_t deliveries;
    uint8_t cause;
    unsigned state : 3;
    bool is_member : 1, is_alone : 1, is_inherited : 1; /* of its lock, while it is held */
    bool has_failed : 1; /* it was released or redriven; a new leader infers this from `cause` */
    bool is_behind : 1;  /* it is held or given up, but an earlier record has its key */
};

/* The unfinished records among QUEUE_PAGE_OFFSETS offsets: the unit of searching and of saving. */
struct queue_page {
    int64_t number;
    struct queue_span *span; /* owned; ordered */
    uint32_t spans_n, spans_cap;
    int32_t count[SPAN_STATES];
    struct deadline due, ready, given_up; /* its places in the queue's heaps */
    struct queue_page *dirty_next;
    bool dirty;
    bool stored; /* the store has a version of it */
};

/* A key whose first record is finished. The next one is acquired when that change is saved. */
struct queue_turn {
    uint64_t key, change;
};

struct queue {
    struct queue_head head; /* as last saved */
    int64_t front;
    struct queue_page **page; /* owned; ordered */
    size_t pages_n, pages_cap;
    int64_t count[SPAN_STATES];
    size_t spans_cap;          /* of all pages */
    struct deadlines due;      /* pages, by their next expiry or retry */
    struct deadlines ready;    /* pages with ready records, by number */
    struct deadlines given_up; /* likewise; those with a sequence number come first */
    struct queue_page *dirty_first, *dirty_last;
    uint64_t changes, saving, saved;
    uint64_t redrive;
    int64_t resumed_ms, workers_until_ms;
    bool stores_locks, has_inherited;
    struct map keys;         /* -> struct queue_line, for each key that has a first record */
    struct queue_turn *turn; /* owned */
    size_t turns_n, turns_cap;
    struct queue_counters *counters;
};

static inline int64_t page_base(const struct queue_page *page)
{
    return page->number * QUEUE_PAGE_OFFSETS;
}

static inline int32_t span_records(const struct queue_span *span)
{
    return span->last - span->first + 1;
}

/* ---- pages.c ---- */

size_t queue_page_place(const struct queue *q, int64_t number);     /* of the first not below it */
struct queue_page *queue_page_get(struct queue *q, int64_t number); /* created if needed */
void queue_page_remove(struct queue *q, struct queue_page *page);
void queue_page_touch(struct queue *q, struct queue_page *page); /* it is to be saved */
/* Call after changing spans: removes finished ones, joins equal ones, and updates the counts and
 * the heaps. */
void queue_page_settle(struct queue *q, struct queue_page *page);
uint32_t queue_span_place(const struct queue_page *page, int64_t offset); /* first to reach it */
struct queue_span *queue_span_at(const struct queue *q, int64_t offset);  /* NULL: finished */
/* Adds a span where there is none. The page must be settled afterwards, unless the span is ready or
 * behind another. */
void queue_span_insert(struct queue *q, struct queue_page *page, struct queue_span span);

/* Returns true if it has changed the span in a way that the next save must include. */
typedef bool queue_span_visit(struct queue *q, struct queue_span *span, int64_t base, void *arg);
/* Visits the unfinished records of a range, in spans that do not reach beyond it. */
void queue_spans_each(struct queue *q, int64_t first, int64_t last, queue_span_visit *visit,
                      void *arg);

/* ---- keys.c ---- */

/* Returns true if the record is now the first of its key, and false if it must wait. */
bool queue_key_join(struct queue *q, uint64_t key, int64_t offset);
void queue_span_finish(struct queue *q, struct queue_span *span);
void queue_keys_saved(struct queue *q, int64_t now_ms);
void queue_keys_free(struct queue *q);

#endif
