/* Appends at a site that is not, or may not be, the primary. */
#ifndef BROKER_PARTITIONS_PRODUCE_SITE_H
#define BROKER_PARTITIONS_PRODUCE_SITE_H

#include "broker/partitions/produce.h"

/* Returns true if it has ended the part with a retriable error. */
bool produce_site_rejects(struct broker *b, struct produce_part *part);

#endif
