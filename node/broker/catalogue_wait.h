/* Requests to the catalogue, and the rows that wait for their results (catalogue_wait.c). */
#ifndef BROKER_CATALOGUE_WAIT_H
#define BROKER_CATALOGUE_WAIT_H

#include "broker/state.h"

struct conn;
struct request_row;

/* One request to the catalogue on behalf of part `part` of a request row (or of the broker itself).
 */
struct catalogue_wait {
    uint64_t id;
    uint64_t row_id; /* 0: the broker's own */
    uint32_t part;
    struct request_row *row; /* NULL: the row is gone */
    void (*done)(struct broker *b, struct request_row *row, uint32_t part, const struct result *r);
    bool must_see;    /* wait for the view even if unchanged: another node may have just done it */
    uint64_t version; /* hold the result until the view has this version */
    struct result *result;
    struct catalogue_wait *next; /* in the list of results waiting for a view */
};

typedef void (*catalogue_done)(struct broker *b, struct request_row *row, uint32_t part,
                               const struct result *r);
/* Sends r, taking ownership, and calls done once the result has arrived and the view has reached
 * its version. row is NULL for the broker's own request. Returns false and frees r if too many
 * requests are pending. */
bool catalogue_ask(struct broker *b, struct request *r, struct request_row *row, uint32_t part,
                   catalogue_done done);
/* The same on behalf of a client (NULL: this node) that does not wait for the result. */
bool catalogue_tell(struct broker *b, struct request *r, const struct conn *c, uint32_t part,
                    catalogue_done done);
void catalogue_answered(struct broker *b, struct result *result); /* takes ownership */
void catalogue_view_moved(struct broker *b);
void catalogue_row_gone(struct broker *b, struct request_row *row);
void catalogue_free_all(struct broker *b);
/* The Kafka error code and message for a result. */
int16_t catalogue_error(const struct result *r);
const char *catalogue_message(const struct result *r, struct arena *a);

/* The request that creates a dead-letter topic without retry topics. `worker` is the principal that
 * reads as its group, and may be empty. The caller owns the result. */
struct request *dead_letters_request(struct slice name, struct slice worker);

#endif
