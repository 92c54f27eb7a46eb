/* Who signed a record, and does the signature hold? Keys come from the admin API, each once. */
#ifndef READ_SIGNER_H
#define READ_SIGNER_H

#include "cli/tool.h"
#include "sign/sign.h"

enum signer_state {
    SIGNER_NONE,    /* not signed */
    SIGNER_VALID,   /* by this key, for this topic, key and value */
    SIGNER_INVALID, /* altered, copied from another topic, or no signature at all */
    SIGNER_UNKNOWN, /* there is no such key (any more) */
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
    char kid[SIGN_PROTECTED_MAX_BYTES]; /* of the last record, "" when it cannot be read */
};

enum signer_state signers_check(struct signers *s, const struct sign_record *r);
void signers_free(struct signers *s);

#endif
