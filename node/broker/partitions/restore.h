/* Writing of batches from a backup (restore.c). */
#ifndef BROKER_PARTITIONS_RESTORE_H
#define BROKER_PARTITIONS_RESTORE_H

#include "broker/partitions/produce.h"

bool restore_decide(struct broker *b, struct produce_part *part); /* false: no space yet */

#endif
