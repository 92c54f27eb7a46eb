/* What tells one record from another, whatever batch, codec and producer it is stored with. */
#ifndef BASE_RECORD_IDENTITY_H
#define BASE_RECORD_IDENTITY_H

#include "base/slice.h"

struct record_identity {
    int64_t offset;
    int32_t leader_epoch;             /* of its batch */
    int64_t timestamp;                /* as consumers see it */
    struct slice key, value, headers; /* borrowed; the headers are encoded */
};

#endif
