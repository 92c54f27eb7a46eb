/* A ticket lets its holder read one topic through a filter, in the name of the caller that minted
 * it. It is encrypted and authenticated with a key that all nodes have, so no node stores it, and
 * its holder can neither read nor change it. */
#ifndef EVENTS_READ_TICKET_H
#define EVENTS_READ_TICKET_H

#include "events/filter.h"
#include "policy/access/caller.h"

enum { TICKET_KEY_BYTES = 32, TICKET_NONCE_BYTES = 24 };

/* What a ticket can withhold, as bits. */
enum { TICKET_KEYS = 1, TICKET_HEADERS = 2, TICKET_PERSONAL = 4, TICKET_PARTS = 7 };

struct ticket {
    uint8_t topic_id[16];
    int64_t expires_ms; /* Unix time */
    uint8_t withholds;
    struct filter filter;
};

/* What a request to mint a ticket asks for. Zero-initialize it; free `terms` afterwards. */
struct ticket_request {
    int64_t ttl_ms; /* 0: not given */
    uint8_t includes;
    struct filter filter;
    struct bytes terms; /* the filter's parameters, as the ticket holds them */
};

/* Add one parameter, or the members of a JSON object. They return 0, ERR_INVALID or ERR_LIMIT. An
 * unknown name is an error, because a misspelled filter would show every record. */
int ticket_request_add(struct ticket_request *r, struct slice name, struct slice value,
                       struct arena *a, struct err *err);
int ticket_request_parse(struct ticket_request *r, struct slice json, struct arena *a,
                         struct err *err);

/* The value of `include` that the holder's filter needs and the ticket lacks, or NULL. */
const char *ticket_lacks(const struct ticket *t, const struct filter *f);

/* Appends the ticket as base64url. Its filter is given by `terms`. The nonce must be random. */
void ticket_seal(const struct ticket *t, struct slice terms, const struct caller *minter,
                 const uint8_t key[TICKET_KEY_BYTES], const uint8_t nonce[TICKET_NONCE_BYTES],
                 struct bytes *out);
/* Returns false unless the text was sealed with this key. It does not check the expiry. */
bool ticket_open(struct slice text, const uint8_t key[TICKET_KEY_BYTES], struct arena *a,
                 struct ticket *out, struct caller *minter);

#endif
