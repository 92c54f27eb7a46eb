/* Users who log in with a password: how views represent them and how requests change them. An
 * extension of view.h and request.h. */
#ifndef CATALOGUE_USERS_H
#define CATALOGUE_USERS_H

#include "sasl/scram.h"

struct view;

/* A user has one credential for each hash function. */
struct view_credential {
    struct slice user;
    struct scram_keys keys;
    uint64_t rev; /* the catalogue version that wrote this password */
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
/* Returns a pointer that is equal for views that share the same credential list. */
const void *view_credentials_id(const struct view *v);

/* REQUEST_CREDENTIALS: a credential to set or remove. */
struct request_credential {
    struct slice user;
    struct scram_keys keys; /* with remove, only hash is used; 0: all hashes */
    bool remove;
};

#endif
