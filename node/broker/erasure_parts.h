/* For the shells that carry out a part of erasures. */
#ifndef BROKER_ERASURE_PARTS_H
#define BROKER_ERASURE_PARTS_H

#include "broker/broker.h"
#include "catalogue/erasure/erasures.h"

/* The part is finished for all steps up to `sequence`. May be called between steps. */
void broker_confirm_erasure(struct broker *b, enum erasure_part part, int64_t sequence);

#endif
