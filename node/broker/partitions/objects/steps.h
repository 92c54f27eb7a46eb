/* Operations on attachments. */
#ifndef BROKER_PARTITIONS_OBJECTS_STEPS_H
#define BROKER_PARTITIONS_OBJECTS_STEPS_H

#include "attachments/format.h"
#include "broker/partitions/objects/keeper.h"
#include "broker/partitions/produce.h"
#include "broker/peer_call.h"
#include "catalogue/erasure/erasures.h"

/* ---- claim.c: Before a batch whose records name stored objects is appended, its leader *claims*
 * them at the leader of the object index. That tells it which are missing, and keeps the others
 * until a sweep can see the records (docs/internals/gateway.md). */
enum object_claimed {
    OBJECT_CLAIMED,       /* the job's verdicts take missing objects into account */
    OBJECT_CLAIM_WAITS,   /* the part is PART_ASKING */
    OBJECT_CLAIM_MISSING, /* the job has learned of missing objects and must be validated again */
    OBJECT_CLAIM_FAILED,  /* the index did not respond in time */
};

/* Call when the part is at the head of its queue and its job names objects. */
enum object_claimed object_claim(struct broker *b, struct produce_part *part);
void object_claim_cancel(struct broker *b, struct produce_part *part); /* it need not have one */
bool object_claim_is_pending(const struct produce_part *part);
/* The `claimed_at` of object_barrier_pass. */
const uint64_t *object_claim_waiting(const struct partition *p);

/* ---- erase.c: Extends an erasure to the attachments that only its records named
 * (docs/internals/erasure.md). */
/* The first erasure that is not done and waits for this object store; NULL: none. */
const struct view_erasure *object_erase_awaited(const struct view *v,
                                                const struct view_topic *store);
/* The sequence up to which this node can confirm ERASURE_ATTACHMENTS. */
int64_t object_erase_progress(const struct broker *b);

/* Call when sweeps have turned all unused objects of the erasures up to k->erasing.sequence into
 * garbage. Returns the time until the next step. */
int64_t object_erase_step(struct broker *b, struct object_keeper *k, const struct view_erasure *e);
/* Ends the round. The next one begins with sweeps, and keeps the offsets in the index. */
void object_erase_restart(struct broker *b, struct object_keeper *k);
void object_erase_free(struct object_erasing *x); /* frees memory only */

/* ---- locate.c: PEER_CALL_OBJECT_LOCATE: at which offsets are the chunks of an object? An erasure
 * needs them. */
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
