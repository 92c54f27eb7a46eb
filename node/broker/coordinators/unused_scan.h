/* Carries out a struct broker_unused in bounded steps. */
#ifndef BROKER_COORDINATORS_UNUSED_SCAN_H
#define BROKER_COORDINATORS_UNUSED_SCAN_H

#include "broker/unused.h"

struct broker;

/* Ends with EFFECT_GROUP_DONE for this ID. */
void unused_scan_begin(struct broker *b, uint64_t id, struct broker_unused *request);
void unused_scans_free(struct broker *b); /* does not touch their requests */

#endif
