/* Decides under which topic's rules a dead letter is stored. Pure.
 *
 * Kafka Connect and Kafka Streams write the failed records of all their inputs to one topic. A
 * dead-letter topic has the access rules, masks and erasures of its parent only, so a letter whose
 * headers name another topic is stored in that topic's dead-letter topic, for the same group. */
#ifndef ADMIT_LETTER_ORIGIN_H
#define ADMIT_LETTER_ORIGIN_H

#include "admit/admit.h"

enum letter_route {
    LETTER_IS_OWN,       /* it counts as a record of the topic to which it was sent */
    LETTER_IS_FORWARDED, /* it goes to the dead-letter topic of its origin */
    LETTER_HAS_NO_PLACE, /* it is another topic's, but cannot be stored under that topic's rules */
};

struct letter_origin {
    enum letter_route route;
    const struct view_topic *topic; /* NULL for LETTER_IS_OWN */
};

/* Decides for the letters of one batch. Zero-initialize the members after `is_redrive`. */
struct letter_router {
    const struct view *view;
    const struct ladder_name *to; /* the topic to which the batch was sent */
    const struct caller *writer;  /* NULL: every letter is the topic's own */
    bool is_redrive;

    /* The last decision, which borrows from the batch. Most batches have a single origin. */
    struct slice last_named, last_by;
    struct letter_origin last;
};

struct letter_origin letter_route(struct letter_router *r, const struct wire_record *record);

/* Does the value of a header writ-retry-origin name a topic other than `home` whose rules would
 * apply? A letter that is stored under `home` must not have such an origin. */
bool letter_origin_is_elsewhere(const struct view *v, struct slice home, struct slice origin);

#endif
