/* Why a redrive leaves a queue's dead letter where it is, besides DEAD_LETTER_MISSING. */
#ifndef POLICY_DEAD_LETTER_REASONS_H
#define POLICY_DEAD_LETTER_REASONS_H

#define DEAD_LETTER_SUPERSEDED "the key has been written or deleted since"
#define DEAD_LETTER_FOREIGN                                                                        \
    "the queue did not write this dead letter; to deliver it, send it to the topic"
#define DEAD_LETTER_ALTERED                                                                        \
    "the dead letter differs from the record at its offset; to deliver it, send it to the topic"
#define DEAD_LETTER_FILTERED                                                                       \
    "the webhook's filter does not select the record; to deliver it, widen the filter"

#endif
