/* The partitions' part of a reset (broker/reset.h). A partition is emptied by raising its log start
 * to its end, so one that has had no record since the last reset costs no I/O. */
#ifndef BROKER_PARTITIONS_EMPTYING_H
#define BROKER_PARTITIONS_EMPTYING_H

#include "broker/partitions/partition.h"

void emptying_begin(struct broker *b);   /* selects all records that have been appended */
bool emptying_advance(struct broker *b); /* returns true once they are deleted and forgotten */

#endif
