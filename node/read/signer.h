/* Finds out who signed a record and verifies the signature. Each key is fetched once from the
 * admin API. */
#ifndef READ_SIGNER_H
#define READ_SIGNER_H

#include "cli/tool.h"
#include "sign/sign.h"

enum signer_state {
    SIGNER_NONE,    /* not signed */
    SIGNER_VALID,   /* valid for this topic, key and value */
    SIGNER_INVALID, /* altered, copied from another topic, or malformed */
    SIGNER_UNKNOWN, /* the signing key does not exist (any more) */
};

struct signer_key {
    char kid[SIGN_PROTECTED_MAX_BYTES];
    uint8_t public_key[32];
    bool known;
};

struct signers {
    const struct cli *c;
    struct signer_key *item; /* owned */
    size_t n, cap;
    char kid[SIGN_PROTECTED_MAX_BYTES]; /* of the last record; "" if unreadable */
};

enum signer_state signers_check(struct signers *s, const struct sign_record *r);
void signers_free(struct signers *s);

#endif
