/* Tells the catalogue how far this node has carried out the parts of erasures. */
#ifndef BROKER_PARTITIONS_ERASE_CONFIRM_H
#define BROKER_PARTITIONS_ERASE_CONFIRM_H

#include "broker/partitions/partition.h"
#include "catalogue/erasure/erasures.h"

/* Records that the part is finished for all steps up to `sequence`. Requests are then sent, and
 * repeated, until the view shows that value. A lower value than before withdraws a confirmation.
 * It is cheap enough to be called in every step. */
void erase_confirm(struct broker *b, enum erasure_part part, int64_t sequence);
/* Does the catalogue have a confirmation of this sequence, or may one be on its way there? */
bool erase_may_be_confirmed(const struct broker *b, enum erasure_part part, int64_t sequence);

struct erase_confirmations *erase_confirmations_new(void); /* freed with mem_free */
void erase_confirm_step(struct broker *b);
int64_t erase_confirm_deadline_ms(const struct broker *b);

#endif
