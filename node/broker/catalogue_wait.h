/* Requests to the catalogue, and who waits for their answers (catalogue_wait.c). */
#ifndef BROKER_CATALOGUE_WAIT_H
#define BROKER_CATALOGUE_WAIT_H

#include "broker/conn.h"

/* One request to the catalogue on behalf of part `part` of a request row (or of the broker itself).
 */
struct catalogue_wait {
    uint64_t id;
    uint64_t row_id; /* 0: the broker's own */
    uint32_t part;
    struct request_row *row; /* NULL: the row is gone */
    void (*done)(struct broker *b, struct request_row *row, uint32_t part, const struct result *r);
    bool must_see;    /* also what was so before: another node may have made it just now */
    uint64_t version; /* the result waits for the view to reach it */
    struct result *result;
    struct catalogue_wait *next; /* list of those that wait for a view */
};

typedef void (*catalogue_done)(struct broker *b, struct request_row *row, uint32_t part,
                               const struct result *r);
/* Sends r (taken) and calls done when the answer is here and the view has reached its version. row
 * may be NULL (the broker's own wish). False: too many under way, r is freed. */
bool catalogue_ask(struct broker *b, struct request *r, struct request_row *row, uint32_t part,
                   catalogue_done done);
/* The same in the name of a client (NULL: of this node) that does not wait for it. */
bool catalogue_tell(struct broker *b, struct request *r, const struct conn *c, uint32_t part,
                    catalogue_done done);
void catalogue_answered(struct broker *b, struct result *result); /* takes it */
void catalogue_view_moved(struct broker *b);
void catalogue_row_gone(struct broker *b, struct request_row *row);
void catalogue_free_all(struct broker *b);
/* The Kafka error and sentence for a result. */
int16_t catalogue_error(const struct result *r);
const char *catalogue_message(const struct result *r, struct arena *a);

#endif
