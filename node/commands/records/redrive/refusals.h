/* Counts the records that a redrive leaves where they are, by reason. */
#ifndef COMMANDS_REDRIVE_REFUSALS_H
#define COMMANDS_REDRIVE_REFUSALS_H

#include "commands/client/kafka.h"

enum { REFUSAL_REASONS_MAX = 50 };

/* Zero-initialize it. */
struct redrive_refusals {
    uint64_t n; /* also of the reasons that are not listed */
    struct refusal_reason {
        char *text; /* owned */
        uint64_t n;
    } reason[REFUSAL_REASONS_MAX];
    size_t reasons_n;
};

void redrive_refusals_add(struct redrive_refusals *all, struct slice text, int32_t n);
void redrive_refusals_add_rejected(struct redrive_refusals *all,
                                   const struct wire_append_response *answer);
void redrive_refusals_add_staying(struct redrive_refusals *all,
                                  const struct wire_queue_redrive_response *got);
void redrive_refusals_add_forgotten(struct redrive_refusals *all, int32_t n); /* superseded.h */
void redrive_refusals_free(struct redrive_refusals *all);

#endif
