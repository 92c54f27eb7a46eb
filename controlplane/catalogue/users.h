/* Who logs in with a password: what views have of them, and how they are changed. Part of view.h
 * and request.h for whoever includes these. */
#ifndef CATALOGUE_USERS_H
#define CATALOGUE_USERS_H

#include "sasl/scram.h"

struct view;

/* A user has one for each hash. */
struct view_credential {
    struct slice user;
    struct scram_keys keys;
    uint64_t rev; /* the catalogue version that wrote it: another password has another one */
    int64_t updated_ms;
    struct slice unchecked; /* as in struct view_document */
};

size_t view_credentials_n(const struct view *v);
const struct view_credential *view_credential_at(const struct view *v,
                                                 size_t i); /* by user, hash */
const struct view_credential *view_credential(const struct view *v, struct slice user,
                                              enum scram_hash hash); /* NULL: there is none */
/* For scram_keys_of_nobody: the same on all nodes. */
struct slice view_credentials_secret(const struct view *v);
/* Views with the same list have the same pointer here. */
const void *view_credentials_id(const struct view *v);

/* REQUEST_CREDENTIALS: one that is set or removed. */
struct request_credential {
    struct slice user;
    struct scram_keys keys; /* with remove: only the hash counts, 0 is all of the user's */
    bool remove;
};

#endif
