/* The part of a redaction that runs in the pool. */
#ifndef BROKER_PARTITIONS_REDACT_JOB_H
#define BROKER_PARTITIONS_REDACT_JOB_H

#include "broker/partitions/masks/redact.h"

struct redact_job {
    struct work work;              /* must be first; its ID is that of the owner's read */
    const struct view *view;       /* a reference */
    struct admit_scratch *scratch; /* owned */
    struct redact_item *item;      /* owned */
    size_t items_n, items_cap;
    uint64_t stored_bytes, room;
};

void redact_job_run(struct work *work);
void redact_job_free(struct work *work);

#endif
