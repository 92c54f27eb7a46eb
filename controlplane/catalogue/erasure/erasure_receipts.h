/* Receipts: what a summary keeps of each member in order to list and report it. */
#ifndef CATALOGUE_ERASURE_RECEIPTS_H
#define CATALOGUE_ERASURE_RECEIPTS_H

#include "catalogue/erasure/erasure_members.h"

struct receipt_topic {
    int32_t index; /* in erasure_receipts.topic */
    int32_t partitions;
    int64_t records;
};

struct erasure_receipt {
    struct slice reference, requester, approver;
    int64_t created_ms, updated_ms, done_ms, people;
    const struct receipt_topic *topic;
    size_t topics_n;
    const struct erasure_gap *gap;
    size_t gaps_n;
};

struct erasure_receipts {
    const struct topic_id *topic;
    size_t topics_n;
    const struct erasure_receipt *item; /* in the order of the members */
    size_t n;
};

/* One for each member, in the arena. Damaged receipts are read as empty ones, because the records
 * must still be erased. */
struct erasure_receipts erasure_receipts_read(const struct view_erasure *summary, struct arena *a);
/* Returns members.receipts, in the arena, for a summary of these erasures. Only the first of them
 * can be a summary itself. */
struct slice erasure_receipts_write(const struct view_erasure *const *e, size_t n, struct arena *a);

/* Reads all erasures of a view in the order of their IDs, also the members of summaries. */
struct erasure_reader;
struct erasure_reader *erasure_reader_new(const struct view *v, int64_t after_id,
                                          bool only_pending);
void erasure_reader_free(struct erasure_reader *r);
/* NULL after the last. The result is valid until the next call. A member of a summary has what its
 * report needs, but no digests and ranges, and its topics have no partitions. */
const struct view_erasure *erasure_reader_next(struct erasure_reader *r);

/* The same for one ID, or NULL. The partitions have only their numbers and the count of records.
 * The result lives as long as the view and the arena. */
const struct view_erasure *view_erasure_report(const struct view *v, int64_t id, struct arena *a);
/* Has an erasure with another key this ID? */
bool view_erasure_id_is_taken(const struct view *v, int64_t id,
                              const uint8_t key[ERASURE_KEY_BYTES]);

#endif
