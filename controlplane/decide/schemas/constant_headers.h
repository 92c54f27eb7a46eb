/* The headers by whose constant values consumers identify the messages of a contract. */
#ifndef DECIDE_CONSTANT_HEADERS_H
#define DECIDE_CONSTANT_HEADERS_H

#include "base/arena.h"
#include "policy/contract.h"

struct constant_header {
    struct slice name, message; /* in the arena, or in the old contract */
};

/* Returns the first header to which `now` gives another value. Its name is SLICE_NULL if there is
 * none. Both contracts must have their schemas' texts. */
struct constant_header constant_header_changed(const struct contract *was,
                                               const struct contract *now, struct arena *a);

#endif
