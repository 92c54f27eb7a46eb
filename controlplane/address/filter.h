/* A transformation of a socket's bytes, such as an established TLS session. It does no I/O: the
 * owner of the socket passes it what was read and sends what it appends to `wire`, in order. It
 * belongs to one thread at a time. */
#ifndef ADDRESS_FILTER_H
#define ADDRESS_FILTER_H

#include "base/bytes.h"

#include <stdbool.h>

enum filter_input {
    FILTER_INPUT_OPEN,
    FILTER_INPUT_ENDED, /* the peer will send no more */
    FILTER_INPUT_FAILED,
};

enum filter_verdict {
    FILTER_VALID,
    FILTER_UNCHECKED, /* valid for now, but too many other checks were due */
    FILTER_EXPIRED,   /* the peer must reconnect, but may first receive its responses */
    FILTER_REVOKED,   /* the connection must be closed at once */
};

struct filter {
    const struct filter_methods *methods;
};

struct filter_methods {
    /* Consumes all of `in` and retains no complete data. The new owner first calls it without
     * input, to get what arrived earlier. */
    enum filter_input (*decode)(struct filter *f, struct slice in, struct bytes *plain,
                                struct bytes *wire);
    bool (*encode)(struct filter *f, struct slice plain, struct bytes *wire);
    void (*end)(struct filter *f, struct bytes *wire); /* ends the output; may be repeated */
    enum filter_verdict (*check)(struct filter *f);    /* call at least once a second */
    void (*destroy)(struct filter *f);
};

static inline void filter_free(struct filter *f) /* NULL is allowed */
{
    if (f)
        f->methods->destroy(f);
}

#endif
