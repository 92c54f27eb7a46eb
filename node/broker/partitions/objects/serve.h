/* The calls that the leader of an object index makes to the leaders of other partitions. All
 * numbers are big-endian. */
#ifndef BROKER_PARTITIONS_OBJECTS_SERVE_H
#define BROKER_PARTITIONS_OBJECTS_SERVE_H

#include "broker/peer_call.h"

/* PEER_CALL_OBJECT_SCAN: which objects do the records of a partition name (attachments/sweep.h)? */
enum {
    /* The request. */
    OBJECT_SCAN_STORE = 0, /* topic ID */
    OBJECT_SCAN_STORE_EPOCH = 16,
    OBJECT_SCAN_TOPIC = 20,
    OBJECT_SCAN_PARTITION = 36,
    OBJECT_SCAN_EPOCH = 40,
    OBJECT_SCAN_FROM = 44,
    OBJECT_SCAN_COMPACTED = 52,
    OBJECT_SCAN_FIRST = 60,
    OBJECT_SCAN_BYTES = 61,
    /* The response: start, end, next and compacted, followed by the uses. */
    OBJECT_SCANNED_HEAD_BYTES = 4 * 8,
};
void object_serve_scan(struct broker *b, struct peer_incoming *in);

/* PEER_CALL_OBJECT_DROP: the store's topic ID, a partition and a batch of tombstones. */
enum { OBJECT_DROP_HEAD_BYTES = 16 + 4 };
void object_serve_drop(struct broker *b, struct peer_incoming *in);

#endif
