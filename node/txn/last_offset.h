#ifndef TXN_LAST_OFFSET_H
#define TXN_LAST_OFFSET_H

#include "txn/producer.h"

/* The base offset of the producer's last stored batch, or -1. */
int64_t txn_last_offset(const struct txn_producers *t, int64_t producer_id);

#endif
