/* No transaction can hang: a partition takes its batches, and a group its offsets, only with the
 * permit of its coordinator, who will then send a marker. Mostly the permit has come when the
 * client added the partition; else it is asked for here. */
#ifndef BROKER_TXN_GATE_H
#define BROKER_TXN_GATE_H

#include "broker/conn.h"
#include "broker/txn_state.h"

struct produce_part;

/* Of one batch or commit; lies in its row's arena. */
struct txn_gate {
    struct slice id; /* transactional; NULL: it is in no transaction */
    int64_t producer_id;
    int16_t epoch;
    bool joins;     /* a quarantine, which adds itself */
    int64_t number; /* of its transaction; -1: not known yet. It never passes as of another */
    bool asking;
    int16_t error; /* the answer */
};

/* 0: it may be stored now. TXN_WAIT: call again when the partition tells CHANGED_PERMIT, or, of a
 * row that is no Produce, when that is resumed. COORDINATOR_NOT_AVAILABLE: it is to be sent again.
 * Else why it is refused. */
int16_t gate_check(struct broker *b, struct partition *p, struct request_row *row,
                   struct txn_gate *g);
/* The part is refused for good. Its row waits until the transaction cannot commit any more. */
void gate_doom(struct broker *b, struct partition *p, struct produce_part *part);
void gate_hear(struct broker *b, const struct wire_txn_post *post); /* TXN_PERMIT */
void gate_tick(struct broker *b);
void gate_free_all(struct broker *b);

#endif
