/* Who a node is to the others: the cluster's authority (a P-256 CA), the node's certificate under
 * it, and the node's link key (X25519). Also the two ways to get one: the bundle that `writ init`
 * makes for each of the first voters, and a join token.
 *
 *   certificate subject   CN=writ-node-<id>, O=<cluster id>; SAN DNS writ-node-<id>
 *   join token            "<id>.<secret>.<digest of the CA certificate>", base64url parts: whoever
 *                         joins knows that it talks to the right cluster, and proves the secret by
 *                         a MAC instead of sending it
 *
 * No function here opens a file: texts in, texts out (main/ keeps them in the data folder). */
#ifndef LINK_IDENTITY_H
#define LINK_IDENTITY_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"

enum { LINK_KEY_BYTES = 32, LINK_PEM_MAX = 4096, LINK_VOTERS_MAX = 7 };

struct link_identity {
    int32_t node_id;
    uint64_t incarnation; /* of the data folder */
    char cluster_id[64];
    char ca_cert_pem[LINK_PEM_MAX]; /* two certificates while the authority is changed */
    char cert_pem[LINK_PEM_MAX], key_pem[LINK_PEM_MAX];
    uint8_t link_public[LINK_KEY_BYTES], link_secret[LINK_KEY_BYTES];
};

/* A voter of the first configuration, as every bundle of one `writ init` lists it. */
struct link_voter {
    int32_t node_id;
    uint64_t raft_id;  /* never 0, never given twice */
    char address[256]; /* "host:port" of its link listener */
    uint8_t link_public[LINK_KEY_BYTES];
};

enum { LINK_ADMINISTRATOR_MAX = 63, LINK_VERIFIERS_BYTES = 240 };

/* How a production cluster begins (decide/decide_production.h). */
struct link_production {
    bool is_on;
    char administrator[LINK_ADMINISTRATOR_MAX + 1]; /* "": none, for a restore or a standby */
    uint8_t verifiers[LINK_VERIFIERS_BYTES];        /* of the administrator's first password */
};

/* What a node starts with. A single node makes itself one. */
struct link_bundle {
    struct link_identity identity; /* incarnation 0 */
    uint64_t raft_id;
    char ca_key_pem[LINK_PEM_MAX]; /* "" in the bundle of a node that joined later */
    struct link_voter
        voter[LINK_VOTERS_MAX]; /* [0..n) the first voters; empty for a node that joins */
    size_t voters_n;
    uint8_t admin_sha256[32]; /* of the cluster's admin token */
    /* Releases up to 0.7.0 store what the admin token is made of, and read no other bundle. Such a
     * bundle keeps its form until the cluster's level has risen. */
    bool has_secret;
    uint8_t secret[32];
    /* The cluster keeps clients out from its first moment until a backup has been restored. */
    bool await_restore;
    bool is_standby;
    struct link_production production;
};

/* Bundles for `voters` (node_id and address filled in), out[i] for voters[i]. Makes the cluster id,
 * the authority, all keys, and the digest of an admin token that nobody has. ERR_INVALID: no or
 * doubled ids, more than LINK_VOTERS_MAX. */
int link_bundles_make(const struct link_voter *voters, size_t n, struct link_bundle *out,
                      struct err *err);
/* JSON, and back (strict). */
void link_bundle_write(const struct link_bundle *b, struct bytes *out);
int link_bundle_read(struct slice text, struct link_bundle *out, struct err *err);

/* A token is 32 bytes in base64url. */
enum { LINK_TOKEN_TEXT_SIZE = 44 };
void link_token_text(const uint8_t secret[32], char out[LINK_TOKEN_TEXT_SIZE]);
/* Sets the digest of the admin token that is made of `secret`. */
void link_bundle_set_admin(struct link_bundle *b, const uint8_t secret[32]);
/* The same, in the form of release 0.7.0. */
void link_bundle_set_secret(struct link_bundle *b, const uint8_t secret[32]);
/* The node's own token for that admin token. It is derived from the node's secret link key. */
void link_node_token(const struct link_identity *id, const uint8_t admin_sha256[32],
                     char out[LINK_TOKEN_TEXT_SIZE]);
/* The content of the file `token`: the node's own, or the admin token if the bundle has that. */
void link_bundle_token(const struct link_bundle *b, char out[LINK_TOKEN_TEXT_SIZE]);
/* The SHA-256 of the public key in the node's certificate. */
void link_identity_key_digest(const struct link_identity *id, uint8_t out[32]);

/* A fresh key pair and a certificate request for a node that joins; the private halves in *id. */
int link_identity_request(struct link_identity *id, struct bytes *csr_pem, struct err *err);
/* Signs it for that node id (whatever subject the request names). */
int link_identity_sign(const char *ca_cert_pem, const char *ca_key_pem, const char *cluster_id,
                       int32_t node_id, struct slice csr_pem, struct bytes *cert_pem,
                       struct err *err);
/* A request for another certificate of the key that the node has. */
int link_identity_renew(const struct link_identity *id, struct bytes *csr_pem, struct err *err);
/* The end of a certificate's validity, milliseconds since the epoch; -1: not a certificate. */
int64_t link_identity_expires_ms(const char *cert_pem);
/* When it was made; of the authority's: when its cluster began. -1: not a certificate. */
int64_t link_identity_made_ms(const char *cert_pem);
/* Does the certificate belong to the key, the node id and the authority? ERR_INVALID says what not.
 */
int link_identity_check(const struct link_identity *id, struct err *err);
/* The node id in a certificate's subject that our authority has signed; -1: not one of ours. */
int32_t link_identity_node(const char *ca_cert_pem, const char *cert_pem);

/* Another authority for a cluster that has one. */
int link_authority_make(const char *cluster_id, char cert_pem[LINK_PEM_MAX],
                        char key_pem[LINK_PEM_MAX], struct err *err);
/* Which one of the authorities has signed the certificate, from 0; -1: none. */
int link_identity_signer(const char *ca_cert_pem, const char *cert_pem);

struct link_token {
    char id[24]; /* base64url of 16 bytes: what the catalogue stores it under */
    uint8_t secret[32];
    uint8_t ca_digest[16]; /* first bytes of SHA-256 of the CA certificate (DER) */
};
int link_token_read(const char *text, struct link_token *out, struct err *err);
void link_token_ca_digest(const char *ca_cert_pem, uint8_t out[16]); /* of the first one */
/* Those of all of them, as tokens have them: base64url. How many. */
size_t link_authorities(const char *ca_cert_pem, char out[2][25]);
/* MAC over a join's body, both ways (`who` 0: the node that joins, 1: the cluster). */
void link_token_mac(const struct link_token *t, int who, struct slice body, uint8_t out[32]);

#endif
