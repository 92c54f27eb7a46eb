/* Finds out who signed a record and verifies the signature. */
#ifndef EVENTS_SIGNER_H
#define EVENTS_SIGNER_H

#include "base/json.h"
#include "policy/contract.h"
#include "sign/sign.h"

enum signer_state {
    SIGNER_NONE,     /* not signed */
    SIGNER_VALID,    /* valid for this topic, key and value */
    SIGNER_INVALID,  /* altered, copied from another topic, or malformed */
    SIGNER_UNKNOWN,  /* the signing key does not exist */
    SIGNER_REVOKED,  /* authentic, but made or received after the key was revoked */
    SIGNER_INACTIVE, /* authentic, but made or received outside the key's period of validity */
};

struct signer {
    enum signer_state state;
    char kid[SIGN_PROTECTED_MAX_BYTES]; /* "" if it is unreadable */
    int64_t signed_ms;                  /* as the signature claims */
    int64_t arrived_ms;                 /* by the broker's clock; 0: unknown */
    /* SIGNER_VALID, but the key is revoked, and only the signer's word puts the record before that.
     */
    bool may_be_backdated;
};

/* The key, borrowed; NULL: there is no such key. */
typedef const struct producer_key *signer_find_key(void *arg, const char *kid);

/* Where a record is stored. All members are borrowed. */
struct signer_place {
    struct slice topic; /* the one that the signature names, or one that is derived from it */
    const struct contract *contract; /* of the topic that the signature names; may be NULL */
    int64_t stamped_ms;              /* the record's timestamp if the broker set it; else 0 */
};

/* Without find_key, the signature is only decoded. */
void signer_check(const struct sign_record *r, struct signer_place at, signer_find_key *find_key,
                  void *arg, struct signer *out);
/* Writes the members "signed_by" and "signature" of a signed record. */
void signer_put(struct json_writer *w, enum signer_state state, const char *kid);

#endif
