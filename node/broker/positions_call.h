/* The peer call from a node that starts to a coordinator (partitions/standby/positions_ask.h).
 *
 *   POSITIONS  The node (4 bytes), its broker epoch (8) and a partition of the groups' topic (4).
 *              The response has an entry for each partition that only this node holds and that has
 *              been read: the topic's ID (16), the partition (4), its leader epoch in the
 *              coordinator's view (4) and the highest position (8). */
#ifndef BROKER_POSITIONS_CALL_H
#define BROKER_POSITIONS_CALL_H

enum { POSITIONS_REQUEST_BYTES = 16, POSITIONS_ENTRY_BYTES = 32 };

#endif
