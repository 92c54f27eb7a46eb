/* The terms where=EXPRESSION of a read and of its ticket. They test the record as it was fetched
 * for the reader, and so after masks and erasures. */
#ifndef EVENTS_READ_EXPRESSION_FILTER_H
#define EVENTS_READ_EXPRESSION_FILTER_H

#include "events/expression/selection.h"
#include "events/read/request.h"
#include "events/read/topic.h"

/* Zero-initialize it. */
struct expression_filter {
    /* By topic; NULL: there is no expression. The ticket's come first, so that nothing is reported
     * about the records that its holder may not read. */
    struct selection *of_ticket[READ_TOPICS_MAX], *of_query[READ_TOPICS_MAX];
    int64_t failed;       /* records on which one has failed */
    struct bytes failure; /* of the first */
    bool has_news;        /* set when a record fails; the caller clears it */
    size_t steps;
};

/* Compiles them for each of the request's topics. False: the request is rejected, also if it tests
 * what its ticket does not return. Call expression_filter_free in either case. */
bool expression_filter_open(struct expression_filter *f, const struct read_request *r,
                            struct read_topic *const *topic, struct read_problem *problem);
void expression_filter_free(struct expression_filter *f);

bool expression_filter_matches(struct expression_filter *f, size_t topic, struct item_ref r);
size_t expression_filter_take_steps(struct expression_filter *f); /* since the last call */
/* Writes the members "where_failed" and "where_error", if a record has failed. */
void expression_filter_put_failures(const struct expression_filter *f, struct json_writer *w);

/* For a new ticket: do its expressions compile? Returns 0 or ERR_INVALID. */
int expression_filter_check(const struct filter *f, const struct view *v,
                            const struct view_topic *t, struct err *err);
/* Would it select other records with clearance than without? */
struct view_mask;
bool expression_filter_is_masked(struct slice expression, const struct view_mask *mask);

#endif
