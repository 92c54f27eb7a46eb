/* Sealed credentials: values that are encrypted and authenticated with a key that all nodes have.
 * Any node accepts them and none stores them. A sealed caller includes its credential, so it is
 * valid only as long as that credential is. */
#ifndef API_SEAL_H
#define API_SEAL_H

#include "base/bytes.h"
#include "policy/access/caller.h"

enum { SEAL_NONCE_BYTES = 24, SEAL_TEXT_MAX_BYTES = 3400 };

/* A bearer token with this prefix is sealed for SEAL_OPERATION. */
#define SEAL_OPERATION_PREFIX "writ_operation_"

/* A value can be opened only for the purpose for which it was sealed. */
enum seal_purpose {
    SEAL_SESSION = 1, /* the cookie of a browser */
    SEAL_LINK,        /* exchanged once for a session */
    SEAL_SIGN_IN,     /* a browser's state while it visits the issuer */
    SEAL_OPERATION,   /* acts for a caller, from that caller's address */
    SEAL_RENEWAL,     /* renews a session at the issuer */
    SEAL_SEARCH,      /* continues a search for a person's records */
};

struct view;

struct sealed {
    struct caller_credential credential; /* expires_ms must be set */
    char text[SEAL_TEXT_MAX_BYTES + 1];
};

/* Appends base64url. The nonce must be random. False: the cluster has no key yet. */
bool seal(const struct view *v, enum seal_purpose purpose, const struct sealed *value,
          const uint8_t nonce[SEAL_NONCE_BYTES], struct bytes *out);
/* False if the text was not sealed by this cluster for this purpose, or has expired. */
bool seal_open(const struct view *v, enum seal_purpose purpose, struct slice text, int64_t now_ms,
               struct sealed *out);

/* The same for a caller. Opening also fails if its credential or its session has ended. */
bool seal_caller(const struct view *v, enum seal_purpose purpose, const struct caller *c,
                 const uint8_t nonce[SEAL_NONCE_BYTES], struct bytes *out);
bool seal_open_caller(const struct view *v, enum seal_purpose purpose, struct slice text,
                      int64_t now_ms, struct caller *out);
/* Makes the caller's credential expire within lifetime_ms, unless it does so already. */
void seal_limit(const struct view *v, struct caller *c, int64_t now_ms, int64_t lifetime_ms);

#endif
