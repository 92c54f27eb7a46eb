/* The credentials that views share. A change copies only the affected part of the list. Internal
 * to this module. */
#ifndef CATALOGUE_USER_H
#define CATALOGUE_USER_H

#include "catalogue/internal.h"

#include <stdatomic.h>

struct leaf_credential {
    struct view_credential v; /* must be first */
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
