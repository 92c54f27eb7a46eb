/* What views share of credentials. They are few and change seldom, so a view has all of them in one
 * list, which is made anew when one has changed. Internal to the room. */
#ifndef CATALOGUE_USER_H
#define CATALOGUE_USER_H

#include "catalogue/internal.h"

#include <stdatomic.h>

struct part_users {
    _Atomic uint32_t refs;
    size_t n;
    struct view_credential *item; /* owned; by user, then hash */
    struct arena arena;           /* of the names */
    uint8_t secret[SCRAM_KEY_MAX];
    size_t secret_n;
};

#endif
