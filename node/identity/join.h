/* How a node joins a running cluster: POST /v1/join at any node with a join token.
 *
 *   question  {"token":"<id>","body":"<base64url>","mac":"<base64url>"}
 *     body    {"format":1,"csr":"PEM","link_key":"<base64url>","incarnation":"<hex>",
 *              "raft_id":"<hex>","node":4,"peer_address":"host:port","nonce":"<base64url>",
 *              "proof":"<base64url>"}
 *   answer    {"body":"<base64url>","mac":"<base64url>"}
 *     body    {"format":1,"cluster_id":"..","node":4,"ca":"PEM","cert":"PEM",
 *              "admin_token_sha256":"<base64url>","peers":[..],"nonce":"<base64url>"}
 *
 * Both are authenticated by the token's secret (link_token_mac). The cluster stores only its
 * SHA-256, and recovers it from the proof, like the ClientKey of SCRAM (RFC 5802): the proof is the
 * secret XOR a MAC of the nonce under that digest. The nonce ties the answer to the question.
 *
 * Release 0.7.0 sends no proof. Until the level has risen from that release, the answer has
 * "secret" in place of the admin token's digest: what that token is made of, sealed with a key
 * that is derived from the join token (secretbox). */
#ifndef IDENTITY_JOIN_H
#define IDENTITY_JOIN_H

#include "base/bytes.h"
#include "base/err.h"
#include "identity/cluster_file.h"
#include "link/identity.h"

enum { JOIN_NONCE_BYTES = 16, JOIN_TEXT_MAX_BYTES = 256 * 1024 };

struct join_question {
    char csr_pem[LINK_PEM_MAX];
    uint8_t link_public[LINK_KEY_BYTES];
    uint64_t incarnation, raft_id;
    int32_t node_id; /* that the token must be for; 0: whichever it is for */
    char peer_address[256];
    uint8_t nonce[JOIN_NONCE_BYTES];
};
struct join_answer {
    char cluster_id[64];
    int32_t node_id;
    char ca_cert_pem[LINK_PEM_MAX], cert_pem[LINK_PEM_MAX];
    bool has_secret; /* as in struct link_bundle, but only one of the next two is set */
    uint8_t admin_sha256[32], secret[32];
    struct cluster_peers peers;
    uint8_t nonce[JOIN_NONCE_BYTES];
};

void join_question_write(const struct link_token *t, const struct join_question *q,
                         struct bytes *out);
/* In two steps, because the secret is found by the token's id. ERR_INVALID: not of this form. */
int join_question_token(struct slice text, char id[24], struct err *err);
/* Recovers the token's secret from the proof. ERR_DENIED: it does not have this digest. */
int join_question_secret(struct slice text, const uint8_t sha256[32], uint8_t secret[32],
                         struct err *err);
/* ERR_DENIED: the MAC is not of this token. */
int join_question_read(const struct link_token *t, struct slice text, struct join_question *out,
                       struct err *err);
void join_answer_write(const struct link_token *t, const struct join_answer *a, struct bytes *out);
/* ERR_DENIED: whoever answered does not have the token's secret, or the CA is not the token's. */
int join_answer_read(const struct link_token *t, struct slice text, struct join_answer *out,
                     struct err *err);

struct join_target {
    const char *urls; /* of nodes, with commas: the next is asked when one does not answer */
    const char *token;
    const char *ca_file; /* for https://; NULL or "": WRIT_CA, or the system's authorities */
    int32_t node_id;     /* as in the question */
    const char *peer_address;
    bool (*stopped)(void *arg); /* true ends it with ERR_UNAVAILABLE */
    void *arg;
    /* If set, it delivers the request in place of `urls`, and there is only one attempt. */
    int (*relay)(void *arg, const struct bytes *body, int *status, struct bytes *answer,
                 struct err *err);
};
/* The joining side: makes keys, asks until it has an answer, and fills the bundle. Blocks.
 * ERR_UNAVAILABLE: it was stopped. */
int join_cluster(const struct join_target *to, uint64_t incarnation, struct link_bundle *bundle,
                 struct cluster_peers *peers, struct err *err);
/* Turns an error response of the admin API into *err. */
int join_rejected(int status, struct slice answer, struct err *err);

#endif
