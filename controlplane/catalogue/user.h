/* What views share of credentials. A change copies only the part of the list that it falls into.
 * Internal to the room. */
#ifndef CATALOGUE_USER_H
#define CATALOGUE_USER_H

#include "catalogue/internal.h"

#include <stdatomic.h>

struct leaf_credential {
    struct view_credential v; /* first */
    _Atomic uint32_t refs;
    uint8_t text[]; /* what its slices point to */
};

struct part_users {
    _Atomic uint32_t refs;
    struct sorted by_user; /* then by hash; holds the references */
    uint8_t secret[SCRAM_KEY_MAX];
    size_t secret_n;
};

extern const struct sorted_kind kind_credential;

#endif
