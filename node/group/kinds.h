/* Every kind of record in __consumer_offsets, and how a backup treats it. The number that begins
 * a record's key is defined only here, so no kind can be added without that decision.
 *
 *   SAVED(name, number, reader)     commands/backup/cut_log.c must define the function `reader`
 *   LEFT_OUT(name, number, reason)
 *
 * A partition's other state is derived from its records and rebuilt as they are restored: the
 * signatures seen, and the IDs stored under `once`. Producers' sequence numbers are left out,
 * because a restore removes producer IDs from the batches and never reuses them. */
#ifndef GROUP_KINDS_H
#define GROUP_KINDS_H

#define GROUP_RECORD_KINDS(SAVED, LEFT_OUT)                                                        \
    SAVED(RECORD_OFFSET_FIRST, 0, read_offset) /* as RECORD_OFFSET; only read */                   \
    SAVED(RECORD_OFFSET, 1, read_offset)                                                           \
    LEFT_OUT(RECORD_GROUP, 2, "members and their assignments: consumers join again")               \
    LEFT_OUT(RECORD_MEMBER, 848, "a member of a group of the new protocol: it joins again")        \
    LEFT_OUT(RECORD_PIECE, 849, "a piece of a large record of the two kinds above")                \
    /* A transactional id: decides which transactions are saved. Producers initialise again. */    \
    SAVED(RECORD_TRANSACTION, 1000, read_transaction)                                              \
    /* Offsets in an open transaction: saved if the transaction is. */                             \
    SAVED(RECORD_TRANSACTION_OFFSETS, 1001, read_transaction_offsets)                              \
    /* The head or a page of a queue (queue/store.h). */                                           \
    SAVED(RECORD_QUEUE, 1002, read_queue)                                                          \
    LEFT_OUT(RECORD_TOPIC, 1003, "the ID of a topic with offsets: a restore commits them again")   \
    LEFT_OUT(RECORD_PARTITIONS, 1004, "a topic's partition count: a commit records it again")      \
    LEFT_OUT(RECORD_RENAME, 1005, "a rename: a restore brings both groups back")                   \
    LEFT_OUT(RECORD_DELETED, 1006, "a deletion of offsets: older cursors fail after a restore")

#define GROUP_KIND_NUMBER(name, number, what) name = (number),
enum group_record_kind { GROUP_RECORD_KINDS(GROUP_KIND_NUMBER, GROUP_KIND_NUMBER) };
#undef GROUP_KIND_NUMBER

/* The generation in an OffsetCommit from `writ restore`. While a restore is open, an operator
 * may add offsets to a group that has members. */
enum { GROUP_GENERATION_RESTORE = -2 };

/* The leader epoch in the record of an offset that a link has copied. Clients see -1. */
enum { GROUP_EPOCH_COPIED = -1000000 };

#endif
