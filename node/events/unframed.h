/* A key or value without a frame: the `arg` of versions_read and of its callback. */
#ifndef EVENTS_UNFRAMED_H
#define EVENTS_UNFRAMED_H

#include "base/bytes.h"

struct unframed {
    struct values *values;
    struct slice bytes;
};

#endif
