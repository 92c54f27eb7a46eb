/* An input that is a sequence of steps: a kind (1 byte), a length (1 byte) and a payload. */
#ifndef FUZZ_STEPS_H
#define FUZZ_STEPS_H

#include "base/slice.h"

struct fuzz_step {
    uint8_t kind;
    struct slice payload; /* the last one may be shorter than its length says */
};

static inline bool fuzz_take_step(struct slice *in, struct fuzz_step *out)
{
    if (in->n < 2)
        return false;
    size_t n = in->p[1] < in->n - 2 ? in->p[1] : in->n - 2;
    *out = (struct fuzz_step){in->p[0], slice_of(in->p + 2, n)};
    *in = slice_from(*in, 2 + n);
    return true;
}

#endif
