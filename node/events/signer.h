/* Finds out who signed a record and verifies the signature. */
#ifndef EVENTS_SIGNER_H
#define EVENTS_SIGNER_H

#include "base/json.h"
#include "sign/sign.h"

enum signer_state {
    SIGNER_NONE,    /* not signed */
    SIGNER_VALID,   /* valid for this topic, key and value */
    SIGNER_INVALID, /* altered, copied from another topic, or malformed */
    SIGNER_UNKNOWN, /* the signing key does not exist (any more) */
};

struct signer {
    enum signer_state state;
    char kid[SIGN_PROTECTED_MAX_BYTES]; /* "" if it is unreadable */
};

/* The 32 bytes of the public key, borrowed; NULL: there is no such key. */
typedef const uint8_t *signer_find_key(void *arg, const char *kid);

void signer_check(const struct sign_record *r, signer_find_key *find_key, void *arg,
                  struct signer *out);
/* Writes the members "signed_by" and "signature" of a signed record. */
void signer_put(struct json_writer *w, enum signer_state state, const char *kid);

#endif
