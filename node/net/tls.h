/* Mutual TLS 1.3 between nodes on non-blocking sockets, by OpenSSL. Both sides show a certificate
 * of the cluster's authority with the subject CN=writ-node-<id> (link/identity.h); nothing else is
 * trusted, no session is resumed. Owned by one thread. Writing to a connection that is gone raises
 * SIGPIPE: the process ignores it. */
#ifndef NET_TLS_H
#define NET_TLS_H

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

enum {
    TLS_RECORD_BYTES = 16384, /* RFC 8446 5.1: the most that one record holds */
    TLS_ANY_NODE = -1,
};

/* The node's own certificate and whom it trusts. */
struct tls;
/* PEM texts, borrowed during the call. The certificate must be one of the authority, valid now, for
 * this node, and the key must be its key: ERR_INVALID says what is not. */
int tls_new(struct tls **out, const char *ca_cert_pem, const char *cert_pem, const char *key_pem,
            int32_t node_id, struct err *err);
/* Another certificate, or other authorities, for sessions that begin from now on. */
int tls_renew(struct tls *t, const char *ca_cert_pem, const char *cert_pem, const char *key_pem,
              int32_t node_id, struct err *err);
void tls_free(struct tls *t);

/* Decides whether the holder of a key, given as the SHA-256 of its public half, is that node. */
struct tls_key_check {
    bool (*accepts)(void *arg, int32_t node, const uint8_t key_sha256[32]);
    void *arg;
};
/* For sessions that begin from now on. Without a check, the certificate alone decides. */
void tls_set_key_check(struct tls *t, struct tls_key_check check);

struct tls_session {
    struct ssl_st *ssl;
    int32_t meant;          /* the other side must be this node; TLS_ANY_NODE: any of the cluster */
    int32_t node;           /* whose certificate was shown; after the handshake */
    uint8_t key_sha256[32]; /* likewise, of the key in that certificate */
    struct tls_key_check key_check;
    /* What the call that said EAGAIN waits for, when it is not what its name says. */
    bool read_wants_write, write_wants_read;
    /* The last read found nothing more: poll knows the rest. Else there may be bytes that have been
     * taken from the socket, of which poll knows nothing. */
    bool drained;
    const uint8_t *retry; /* a send that said EAGAIN must be repeated with the same bytes */
    size_t retry_n;
    uint8_t *stage;  /* room for one record; owned */
    bool is_invalid; /* TLS itself failed, and not the connection */
    char why[160];   /* after a failure */
};

/* The descriptor stays the caller's. */
struct tls_session *tls_accept(struct tls *t, int fd);
struct tls_session *tls_connect(struct tls *t, int fd, int32_t node);
/* Repeats the check of the other side's key. True until the handshake has shown one. */
bool tls_key_is_accepted(const struct tls_session *s);
/* Whether the other side's first message of the handshake has been accepted. */
bool tls_has_hello(const struct tls_session *s);
/* To a server outside the cluster. The context decides whom to trust. */
struct ssl_ctx_st;
struct tls_session *tls_connect_with(struct ssl_ctx_st *context, int fd);
void tls_session_free(struct tls_session *s); /* NULL is allowed */

/* 0: done. -1 with errno: EAGAIN, or EPROTO with `why`. */
int tls_handshake(struct tls_session *s);
/* As recvmsg: fills the parts one after the other. 0: the other side has ended. -1: as above. */
ssize_t tls_receive(struct tls_session *s, const struct iovec *part, int parts_n);
/* As send, one record at most. After EAGAIN, the same bytes again (retry, retry_n). */
ssize_t tls_send(struct tls_session *s, const uint8_t *p, size_t n);
/* Tells the other side that nothing more comes, if the socket takes it. */
void tls_end(struct tls_session *s);

#endif
