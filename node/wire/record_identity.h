#ifndef WIRE_RECORD_IDENTITY_H
#define WIRE_RECORD_IDENTITY_H

#include "base/record_identity.h"
#include "wire/batch.h"

static inline struct record_identity wire_record_identity(const struct wire_batch *b,
                                                          const struct wire_record *r)
{
    return (struct record_identity){.offset = wire_record_offset(b, r),
                                    .leader_epoch = b->partition_leader_epoch,
                                    .timestamp = wire_record_visible_time(b, r),
                                    .key = r->key,
                                    .value = r->value,
                                    .headers = r->headers};
}

#endif
