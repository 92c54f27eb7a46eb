/* A validated request to read records: its parameters, topics, and start. */
#ifndef EVENTS_READ_REQUEST_H
#define EVENTS_READ_REQUEST_H

#include "events/http/exchange.h"
#include "events/read/read_query.h"
#include "events/read/ticket.h"

/* Why a request or a stream has failed. */
struct read_problem {
    int status;
    const char *code;
    char detail[400];
};

void read_problem_set(struct read_problem *p, int status, const char *code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void read_problem_interrupted(struct read_problem *p, enum exchange_interrupt why);
void read_problem_respond(struct exchange *x, const struct read_problem *p); /* finishes x */

struct read_request {
    struct read_query query;
    const struct ticket *ticket; /* NULL: none */
    size_t topics_n;
    struct topic_id id[READ_TOPICS_MAX];
    struct slice name[READ_TOPICS_MAX];
    uint32_t recreated; /* as bits: the client's cursor is for an earlier topic of this name */
};

/* Validates the request and the caller's permissions. *cursor gets the topics in the same order,
 * with POSITION_UNKNOWN where the start must be looked up. The caller frees it in either case. */
bool read_request_parse(struct read_request *r, struct exchange *x, bool paged,
                        struct cursor *cursor, struct read_problem *problem);

/* Whether the caller gets the topic's records masked. t may be NULL. */
bool read_is_masked(const struct exchange *x, const struct view_topic *t);
/* Whether the query asks for dead letters without their values, as writ describe does for their
 * reasons. That does not make the caller a reader of the topic. q and t may be NULL. */
bool read_is_of_reasons(const struct read_query *q, const struct view_topic *t);
/* Whether the caller may read the topic now. q and t may be NULL. */
bool read_is_allowed(struct exchange *x, const struct read_query *q, struct slice name,
                     const struct view_topic *t, struct read_problem *problem);

#endif
