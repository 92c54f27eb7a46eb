/* The connections that the gateway opens. */
#ifndef GATEWAY_OUTBOUND_H
#define GATEWAY_OUTBOUND_H

#include "admin/relayed_client.h"
#include "events/loop/io.h"
#include "events/loop/loop.h"
#include "net/tls.h"

/* ---- foreign_tls.c: TLS 1.2 or later to a broker of another cluster. Its certificate and name are
 * always verified. */
struct foreign_tls;

struct foreign_tls *foreign_tls_new(const struct foreign_broker *to); /* copies it */
/* Parses the certificates and the key. It may read files, so call it as background work. */
void foreign_tls_load(struct foreign_tls *t);
const char *foreign_tls_load_error(const struct foreign_tls *t); /* NULL: it can connect */
struct tls_session *foreign_tls_connect(struct foreign_tls *t, int fd);
/* The reason and the likely cure, directly after a call on the session has failed. NULL if an
 * established connection was merely closed. */
const char *foreign_tls_explain(struct foreign_tls *t, const struct tls_session *s);
void foreign_tls_free(struct foreign_tls *t); /* NULL is allowed */

/* ---- foreign_upgrade.c: The HTTP request with which a link enters another Writ cluster through
 * its admin listener. */
enum { UPGRADE_HEAD_MAX_BYTES = 8192 };

/* Zero-initialize it. */
struct foreign_upgrade {
    char head[UPGRADE_HEAD_MAX_BYTES + 1];
    size_t head_n;
    int32_t node;  /* that has accepted; -1 if a proxy has removed the field */
    char why[200]; /* it has failed */
    enum upstream_failure cause;
};

enum upgrade_result { UPGRADE_INCOMPLETE, UPGRADE_ACCEPTED, UPGRADE_FAILED };

void foreign_upgrade_write(const struct foreign_broker *to, struct bytes *out);
/* Takes the next bytes of the response. Redirects are not followed. */
enum upgrade_result foreign_upgrade_read(struct foreign_upgrade *u, struct slice in);

/* ---- registry_get.c: The member `registry` of struct gateway_io. */
struct registry_get *registry_get_start(struct gateway *g, const struct registry_request *r,
                                        registry_get_done *done, void *arg);
void registry_get_cancel(struct registry_get *get);

/* ---- relay.c: Relays the Kafka connection of a command (POST /v1/kafka) to another node's broker,
 * so that the command needs to reach only one node. The bytes are passed on unparsed, and the other
 * broker checks the caller as if it had come through its own admin listener. */
/* Takes the client's socket. If the node cannot be reached, the socket is closed. */
void kafka_relay_start(struct gateway *g, const struct relayed_client *client);

/* ---- upstream.c: One connection from the gateway to a broker, on behalf of one caller. The node's
 * own broker is reached through a socket pair, any other through its replica listener
 * (net/forward.h). */
/* `flags` are those of net/forward.h, and must be 0 for the node's own broker. */
struct upstream *upstream_open(struct gateway *g, int32_t node, const struct caller *caller,
                               unsigned flags, const struct upstream_handler *handler, void *arg);
struct upstream *upstream_open_foreign(struct gateway *g, const struct foreign_broker *to,
                                       const struct upstream_handler *handler, void *arg);
void upstream_send(struct upstream *u, struct slice bytes);
/* Nothing is received from an open connection while it is paused. */
void upstream_pause(struct upstream *u);
void upstream_resume(struct upstream *u);
void upstream_close(struct upstream *u);

#endif
