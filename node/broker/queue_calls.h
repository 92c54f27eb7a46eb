/* The peer calls of the leader of a queue's partition and of the coordinator of its group.
 *
 *   QUEUE_OPEN  To the coordinator: a state without pages (queue/format.h), whose head applies if
 *               the queue is new. The response is the whole state. If the head's partitions_n is
 *               QUEUE_OPEN_EXISTING, a new queue fails with QUEUE_E_NO_STATE.
 *               A zero byte, a length (2 bytes) and the name of the client's holder may precede the
 *               state.
 *   QUEUE_SAVE  To the coordinator: a save. FENCED_LEADER_EPOCH if its token is no longer valid.
 *               One without changes may have QUEUE_SAVE_ASKS_MEMBERS as its partitions_n. The
 *               response is then a zero byte, and the queue_holder (8 bytes) of each member that
 *               reads the partition. A former leader sends its last save as a one-way call.
 *   QUEUE_ASK   To the leader: a queue_ask (1 byte) and a name. The response is the offset up to
 *               which the partition can be read (8 bytes).
 *   QUEUE_ACKS  To the leader: a name, the topic's ID (16), the leader's epoch (4), a count (4), so
 *               many of first offset (8), last offset (8) and verdict (1), and the member's ID. The
 *               response (1) says whether the member still has inherited locks.
 *   QUEUE_ALONE To any node: the ID of a claim (8), a queue_holder (8) and the group. The response
 *               is a queue_alone (1). A one-way call ends the claim.
 *   QUEUE_LIST  To a node with coordinators: the caller's ID (4), its view's version (8), and the
 *               partitions of the groups' topic (4 each). The response has the names of their
 * queues that the caller leads and must have open. It fails unless the list is complete. */
#ifndef BROKER_QUEUE_CALLS_H
#define BROKER_QUEUE_CALLS_H

enum queue_ask {
    QUEUE_ASK_END = 0,
    QUEUE_ASK_CLOSE = 1, /* the stored state has been replaced or deleted */
    QUEUE_ASK_OPEN = 2,  /* it has unfinished records */
};

enum queue_alone {
    QUEUE_ALONE_GRANTED = 0,
    QUEUE_ALONE_HOLDS = 1,   /* the member is reserved, but still holds records on this node */
    QUEUE_ALONE_REFUSED = 2, /* it is reserved for another claim */
};

enum { QUEUE_LIST_HEAD_BYTES = 12 };
enum { QUEUE_CALL_MS = 3000, QUEUE_OPEN_EXISTING = 0, QUEUE_SAVE_ASKS_MEMBERS = 0 };
#define QUEUE_E_NO_STATE WIRE_E_RESOURCE_NOT_FOUND

#endif
