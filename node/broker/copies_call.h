/* The peer call from a queue to the leader of its group's first retry topic (queues/copies.c).
 *
 *   COPIES  A copies_action (1 byte), the topic's ID (16), the partition (4), its leader epoch (4)
 *           and an offset (8). The response to COPIES_READ is the offset at which to continue (8),
 *           whether that is the high watermark (1), and the batches from the given offset on. */
#ifndef BROKER_COPIES_CALL_H
#define BROKER_COPIES_CALL_H

enum copies_action {
    COPIES_READ = 0,
    COPIES_DELETE = 1, /* the records below the offset */
};

enum {
    COPIES_REQUEST_BYTES = 33,
    COPIES_RESPONSE_HEAD_BYTES = 9,
    COPIES_READ_BYTES = 128 << 10, /* the last batch may exceed it */
    COPIES_CALL_MS = 3000,
};

#endif
