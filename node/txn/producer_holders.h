/* Whose producers a partition remembers, and who may add one (usage/share.h).
 *
 * A leader learns a producer's holder from its next batch. Until then, and on followers, the
 * producer has none (usage/unheld.h). */
#ifndef TXN_PRODUCER_HOLDERS_H
#define TXN_PRODUCER_HOLDERS_H

#include "txn/producer.h"
#include "usage/share.h"

/* What the tables of a node have in common. */
struct txn_usage {
    struct account *account;
    struct share *memory; /* counts the bytes of the producers that have a holder */
    int64_t unheld_bytes; /* of the others */
};

/* Returns the share that refuses this producer, or NULL if it is known or may be added. */
struct share *txn_refuses(struct txn_producers *t, int64_t producer_id, struct holder *h);
/* Gives the producer this holder (NULL: none), if it is known and has none. A producer of which
 * nothing is stored is forgotten instead if the holder has no room for it. */
void txn_charge(struct txn_producers *t, int64_t producer_id, struct holder *h);
/* The node no longer leads: forgets all holders. */
void txn_resign(struct txn_producers *t);
/* While the table has more than `kept`, forgets the producers of this holder, and those without
 * one, that can no longer retry. */
void txn_forget_silent(struct txn_producers *t, const struct holder *h, size_t kept,
                       int64_t now_ms);

#endif
