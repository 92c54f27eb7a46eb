/* PEER_CALL_OBJECT_LOCATE: at which offsets are the chunks of an object? An erasure needs them. */
#ifndef BROKER_PARTITIONS_OBJECTS_LOCATE_H
#define BROKER_PARTITIONS_OBJECTS_LOCATE_H

#include "broker/peer_call.h"
#include "objects/format.h"

enum {
    /* The request: the store's topic ID and the object's entry. */
    OBJECT_LOCATE_BYTES = 16 + OBJECT_ENTRY_BYTES,
    /* The response is empty if the log lacks the object's root. Otherwise it has the lowest and the
     * highest timestamp, and then each chunk's offset and leader epoch. All are big-endian. */
    OBJECT_LOCATED_HEAD_BYTES = 8 + 8,
    OBJECT_LOCATED_CHUNK_BYTES = 8 + 4,
};

void object_serve_locate(struct broker *b, struct peer_incoming *in);

#endif
