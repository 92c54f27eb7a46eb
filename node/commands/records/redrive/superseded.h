/* Finds the quarantined records of a compacted topic, or of a topic of changes, whose key has been
 * written since. Redriving one would make an old value current, or bring back a deleted key. The
 * same holds for a group and its dead letters. */
#ifndef COMMANDS_SUPERSEDED_H
#define COMMANDS_SUPERSEDED_H

#include "base/arena.h"
#include "base/map.h"
#include "catalogue/history/partition_history.h"
#include "cli/tool.h"
#include "commands/client/reader.h"
#include "policy/partitioner.h"

struct superseded {
    bool compacted;
    bool of_changes;            /* event: change, or a schema of Debezium's, or windowed keys */
    size_t windowed_from_bytes; /* not 0: only for keys that have a window after this many bytes */
    bool keeps;                 /* superseded records stay where they are, and are not discarded */
    bool of_queue;              /* the records are a queue's dead letters; set before the scan */
    bool of_consumers;          /* they are those of a consumer group; likewise */
    int64_t memory_ms;          /* minimum retention of a key's last write */
    struct key_layout layout;   /* by which the records return; set before the scan */
    /* The number of records whose key is not in the topic, which may have forgotten its deletion.
     */
    uint64_t doubtful;
    struct history_list *history; /* owned; for each partition */
    int32_t histories_n;
    struct reader topic;
    int64_t *start;  /* of each partition, at the scan; in the arena */
    struct map keys; /* partition and key of each quarantined record -> its last writes */
    struct arena arena;
    struct bytes key;
};

/* What is compared of a consumer group's dead letter, as it was before any correction. */
struct stored_letter {
    int64_t time_ms;
    uint64_t value_digest;
};

enum letter_status {
    LETTER_IS_CURRENT,
    LETTER_IS_SUPERSEDED,
    LETTER_MAY_BE_SUPERSEDED, /* it names no offset, and its key has another value */
};

/* If not, no record is superseded; call only superseded_free. */
static inline bool superseded_applies(const struct superseded *s)
{
    return s->compacted || s->of_changes;
}

/* Reads the topic's contract and history. Returns 0, or an exit code after printing a message. Call
 * superseded_free in either case. */
int superseded_init(struct superseded *s, const struct cli *c, const char *topic);
/* Reads the quarantine and the partitions of the topic that may have its records' keys. */
int superseded_scan(struct superseded *s, struct kafka *k, struct slice topic,
                    struct slice quarantine, struct err *err);
/* Reads what has been written to the partition since the last read. Sets *undecided if an open
 * transaction hides part of it. */
int superseded_catch_up(struct superseded *s, int32_t partition, bool *undecided, struct err *err);
bool superseded_has(struct superseded *s, const struct wire_batch *b,
                    const struct wire_record *record);
struct stored_letter superseded_describe_letter(const struct wire_batch *b,
                                                const struct wire_record *letter);
/* In place of superseded_has, for a consumer group's dead letter. */
enum letter_status superseded_compare_letter(struct superseded *s, const struct wire_record *letter,
                                             struct stored_letter stored);
/* For a queue's dead letter that is not superseded: has compaction removed its record all the same?
 * Its key was then deleted, and the tombstone has expired. */
bool superseded_is_forgotten(struct superseded *s, const struct wire_record *letter);
/* Is the record among those that `doubtful` counts? `time_ms` is that of a stored_letter. */
bool superseded_is_doubtful(struct superseded *s, const struct wire_record *record,
                            int64_t time_ms);
/* Up to which offset the partition has been read. The node checks the rest when it stores the
 * records. -1: no keys are compared. */
int64_t superseded_compared_end(const struct superseded *s, int32_t partition);
/* Adds a quarantined record of a selection. It keeps the headers that say when it arrived, from
 * which a later redrive learns which records of its key are older. */
void superseded_add_with_arrival(struct wire_batch_builder *to, int64_t time_ms,
                                 const struct wire_record *record);
/* Appends the quarantine's batch without its superseded records, or nothing if none is left, and
 * sets *left_out to their number. With `marks`, they remain and get QUARANTINE_KEEP_HEADER. */
int superseded_filter(struct superseded *s, const struct wire_batch *b, bool marks,
                      struct bytes *out, int32_t *left_out, struct err *err);
void superseded_free(struct superseded *s);

#endif
