/* How clients connect to a cluster: its listeners, their logins, and the authority of their
 * certificates. A node describes itself in this form, merge.h combines the nodes' descriptions, and
 * GET /v1/connection serves the result as JSON. It contains no secret.
 *
 * Whoever fills a description owns its texts and lists, usually in an arena. No text is NULL. */
#ifndef CLIENTCONFIG_DESCRIPTION_H
#define CLIENTCONFIG_DESCRIPTION_H

#include "base/json.h"

#define CONNECT_FIRST_LISTENER "kafka" /* the name of kafka-listen */

/* In the order of preference. A set of them has the bit 1 << mechanism for each. */
enum connect_mechanism {
    CONNECT_SCRAM_SHA_512,
    CONNECT_SCRAM_SHA_256,
    CONNECT_PLAIN,
    CONNECT_OAUTHBEARER,
    CONNECT_MECHANISMS
};
enum {
    CONNECT_WITH_TOKEN = 1 << CONNECT_OAUTHBEARER,
    CONNECT_WITH_PASSWORD = CONNECT_WITH_TOKEN - 1,
};

enum connect_certificates {
    CONNECT_CERTIFICATES_NONE,
    CONNECT_CERTIFICATES_OPTIONAL, /* a client certificate replaces the login */
    CONNECT_CERTIFICATES_REQUIRED, /* it is needed in addition to any login */
};

struct connect_security {
    bool tls;
    enum connect_certificates certificates;
    unsigned mechanisms;
};

struct connect_address {
    int32_t node;
    const char *address; /* HOST:PORT, as advertised */
    bool is_primary;     /* the address that GET /v1/nodes shows for the node */
};

/* A Kafka listener. Nodes that give different settings to one name have an entry each. */
struct connect_listener {
    const char *name;
    bool is_known; /* false: no node that has it has described it, so `security` means nothing */
    struct connect_security security;
    struct connect_address *address; /* those of the nodes that responded come first */
    size_t addresses_n;
};

/* An events listener, or an admin listener, which is also the schema registry. */
struct connect_http {
    int32_t node;
    const char *url; /* without a path */
    bool is_known;   /* false: the node did not describe it, so the rest is a default */
    bool tls;        /* also true for an http:// URL whose port accepts HTTPS too */
    bool anonymous;  /* no login is needed */
    enum connect_certificates certificates;
};

/* What a client needs to verify the nodes. A cluster has the greatest value of its nodes. */
enum connect_trust {
    CONNECT_TRUST_NONE,    /* no listener uses TLS */
    CONNECT_TRUST_SYSTEM,  /* the authorities that the operating system trusts */
    CONNECT_TRUST_PRIVATE, /* those in `authorities` */
    CONNECT_TRUST_UNKNOWN, /* an authority whose certificate the node does not have */
};

/* The topics with several partitions that a user may write. A *copy* is one that a Link has brought
 * from Kafka, and whose contract does not state murmur2. */
enum connect_copies {
    CONNECT_COPIES_NONE,
    CONNECT_COPIES_ONLY,  /* the client's own partitioner keeps their keys in place */
    CONNECT_COPIES_MIXED, /* there may also be topics that began here, and state murmur2 */
};

struct connect_description {
    struct connect_listener *listener;
    size_t listeners_n;
    struct connect_http *events, *registry;
    size_t events_n, registry_n;
    enum connect_trust trust;
    const char *authorities; /* the root certificates that are known, in PEM */
    /* For OAUTHBEARER. Each is empty if it is not set or not known. */
    const char *issuer, *audience, *scope, *token_endpoint;
    int32_t *missing; /* the nodes that did not describe themselves */
    size_t missing_n;
    /* murmur2 has always been the default of this cluster's contracts, so settings that are made
     * for no particular topic can have it without moving keys. Only in a merged description. */
    bool defaults_to_murmur2;
    enum connect_copies copies;
    /* Limits below CONNECT_LARGE_BYTES, or 0: on the records of one request, and on
     * max.message.bytes of the user's internal topics. */
    int64_t request_bytes, internal_batch_bytes;
};

/* A framework stops at a record that its producer refuses to send. With this limit, an oversized
 * record reaches the broker, which can quarantine it. */
enum { CONNECT_LARGE_BYTES = 10 << 20 };

/* Lowers one of the description's limits to `bytes`, unless that is 0. */
void connect_lower_limit(int64_t *limit_bytes, int64_t bytes);

struct connect_description connect_empty(void);
void connect_write(const struct connect_description *d, struct bytes *out);
/* Returns false, and an empty description, if the text is not one. Ignores unknown members and
 * mechanisms, which a later release may add. */
bool connect_read(struct slice json, struct arena *a, struct connect_description *out);

const char *connect_mechanism_name(enum connect_mechanism m); /* as in SaslHandshake */
const char *connect_protocol_name(struct connect_security s); /* as in security.protocol */
bool connect_security_eq(struct connect_security a, struct connect_security b);

/* The credentials that a client has. */
struct connect_wish {
    const char *listener; /* NULL: any */
    unsigned mechanisms;  /* it logs in with one of these; 0: not stated */
    bool has_certificate;
};

/* Returns the best known listener that accepts these credentials, or NULL. It prefers, in this
 * order, one that needs no further credentials if some are stated, one that more nodes have, TLS,
 * one that identifies its clients, one that requires no certificate, and the earlier one. */
const struct connect_listener *connect_choose(const struct connect_description *d,
                                              const struct connect_wish *wish);

#endif
