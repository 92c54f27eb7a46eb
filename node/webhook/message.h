/* What a webhook sends for a record: its ID, its JSON and its own HTTP headers. */
#ifndef WEBHOOK_MESSAGE_H
#define WEBHOOK_MESSAGE_H

#include "catalogue/view.h"
#include "events/webhook_filter.h"

enum { WEBHOOK_ID_SIZE = 40 };

struct webhook_message {
    char id[WEBHOOK_ID_SIZE]; /* the same on every node and in every attempt */
    struct bytes body;
    struct bytes fields; /* header lines, which are sent only if batch_size is 1 */
};

/* These take a zeroed message. An option that `w` does not set has its current value. */
void webhook_message_of(const struct webhook *w, const struct view_topic *t, struct item_ref r,
                        struct webhook_message *out);
void webhook_test_message(const struct webhook *w, struct slice random, int64_t time_ms,
                          struct webhook_message *out);
void webhook_message_free(struct webhook_message *m);

/* Joins messages into the one that is sent: an array if batch_size is above 1, and with all headers
 * but the signature's. The ID of an array depends only on its members. */
void webhook_message_join(const struct webhook *w, const struct webhook_message *const *part,
                          size_t n, struct webhook_message *out);

#endif
