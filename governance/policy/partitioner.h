/* The partition of a key, as Kafka's clients compute it and `key.partitioner` prescribes it. */
#ifndef POLICY_PARTITIONER_H
#define POLICY_PARTITIONER_H

#include "policy/contract.h"

/* Everything on which the partition of a key depends. */
struct key_layout {
    enum contract_partitioner partitioner;
    enum contract_window window;
    int32_t partitions_n;
};

/* `c` may be NULL. */
struct key_layout key_layout_of(const struct contract *c, int32_t partitions_n);
/* A number that differs between layouts, and is 0 without a partitioner. Nodes store it. */
uint64_t key_layout_id(struct key_layout layout);
/* The name in a contract, or NULL if it is unset. */
const char *partitioner_name(enum contract_partitioner partitioner);
/* Returns PARTITIONER_UNSET for any other text. */
enum contract_partitioner partitioner_parse(struct slice name);

/* The partition to which Writ sends a key. Without a partitioner, it is that of Java's client. */
int32_t key_partition(struct key_layout layout, struct slice key);

enum {
    /* Clients refresh their metadata every 5 or 10 minutes, and retry a batch for up to 5 more. */
    LAYOUT_STALE_COUNT_MS = 15 * 60000,
    LAYOUT_STALE_HASH_MS = 30000, /* for which an HTTP request can wait after it was partitioned */
    LAYOUT_COUNTS_MAX = 4,
    LAYOUT_GUESSES_MAX = 256,
};

/* The earlier layouts of a topic that correct senders may still be using. Zero means none. */
struct layout_history {
    int32_t count[LAYOUT_COUNTS_MAX]; /* numbers of partitions */
    size_t counts_n;
    bool has_unknown_counts; /* any lower number may have been in use */
    int64_t counts_until_ms;
    enum contract_partitioner partitioner;
    int64_t partitioner_until_ms;
};

void layout_history_note(struct layout_history *h, struct key_layout was, struct key_layout now,
                         int64_t now_ms);
/* For a topic that had an unknown change at this time, before the caller began to follow it. */
void layout_history_assume(struct layout_history *h, int64_t changed_ms);
/* The part that applies to a sender now. Only Writ's own follow a new partitioner by themselves. */
struct layout_history layout_history_at(const struct layout_history *h, bool is_own_sender,
                                        int64_t now_ms);
/* Has the layout changed within LAYOUT_STALE_COUNT_MS? */
bool layout_history_is_recent(const struct layout_history *h, int64_t now_ms);

/* Whether no correct sender puts the key into this partition. `earlier` is a result of
 * layout_history_at. Always false without a partitioner, and for a null key. */
bool key_is_misplaced(struct key_layout layout, const struct layout_history *earlier,
                      struct slice key, int32_t partition);
/* Why such a record is rejected. */
struct verdict;
void key_misplaced_verdict(struct key_layout layout, struct slice key, int32_t partition,
                           struct verdict *out);
/* Are such records violations of the contract? Otherwise they are only counted. */
bool contract_rejects_misplaced(const struct contract *c);

enum { KEY_TALLY_KEYS = 14, KEY_TALLY_ODDS = 10000 }; /* 14 keys reach these in 2 partitions */

/* Finds the hash by which stored keys were partitioned. Begin with only partitions_n set. */
struct key_tally {
    int32_t partitions_n;
    bool is_refuted[PARTITIONER_CRC32 + 1];
    uint32_t digest[KEY_TALLY_KEYS]; /* of distinct keys */
    size_t distinct_n;
};

void key_tally_add(struct key_tally *c, struct slice key, int32_t partition);
/* PARTITIONER_UNSET unless exactly one hash fits all keys, and they are too many for an accident.
 */
enum contract_partitioner key_tally_result(const struct key_tally *c);

#endif
