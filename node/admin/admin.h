/* The API thread: the HTTP server and the admin API over the current view. What a call asks of
 * other threads (the catalogue, the broker, the ledger) goes there as a message and comes back as
 * one; this thread never waits, and leaves long work to a second one (worker.c). It also serves the
 * status socket. */
#ifndef ADMIN_ADMIN_H
#define ADMIN_ADMIN_H

#include "auditstore/ledger.h"
#include "control/control.h"
#include "disk/folder.h"
#include "identity/identity.h"
#include "policy/caller.h"
#include "runtime/runtime.h"
#include "threads/histogram.h"

struct admin;

/* What the node says of itself, asked on the API thread. */
struct admin_hooks {
    void *arg;
    void (*status)(void *arg, struct bytes *out);  /* the status object */
    void (*reasons)(void *arg, struct bytes *out); /* why not ready; nothing: ready */
    void (*note)(void *arg, char out[IDENTITY_NOTE_BYTES]);
    void (*metrics)(void *arg, struct bytes *out);
    /* Has the call a bearer token of somebody else than the cluster? *c says whose then. */
    void (*bearer)(void *arg, struct slice token, struct caller *c);
};

/* All borrowed for the API thread's life. */
struct admin_config {
    const char *listen;          /* "host:port"; NULL: it serves who is handed to it */
    const char *trusted_proxies; /* admin/proxies.h; NULL: none */
    const struct folder *folder;
    const char *ca_cert_pem, *cert_pem;
    struct runtime *runtime;
    struct ledger *ledger;
    struct admin_hooks hooks;
    const char *join_role; /* the setting; may be NULL */
    bool metrics_login;
};

/* Binds the listener and the socket; on the caller's thread. */
int admin_open(struct admin **out, const struct admin_config *config, struct err *err);
/* Once, before admin_run. */
void admin_set_control(struct admin *a, struct control *control);
int admin_port(const struct admin *a);
int admin_run(struct admin *a, struct err *err);
/* Serves who has come in elsewhere; from any thread. The socket is taken, the texts are copied. */
void admin_take(struct admin *a, int fd, struct slice peer, struct slice principal);
/* The node has another certificate, or trusts other authorities; from any thread, copied. */
void admin_renew(struct admin *a, const char *ca_cert_pem, const char *cert_pem);
/* A new view, from any thread; takes the reference. Calls that begin after it see it. */
void admin_set_view(struct admin *a, const struct view *v);
/* A call that another node passes on, on the control thread; it is answered by control_http_answer.
 */
struct link_answer;
void admin_received(struct admin *a, struct slice call, struct link_answer *to);
const struct view *admin_view(struct admin *a); /* a reference; NULL before the first */
void admin_stop(struct admin *a, unsigned grace_ms);
void admin_free(struct admin *a);

enum { ADMIN_STATUS_CLASSES = 5 };
struct admin_facts {
    unsigned connections;
    uint64_t answers[ADMIN_STATUS_CLASSES]; /* 1xx .. 5xx */
    uint64_t logins_failed;
    const struct histogram *latency;
};
void admin_facts(const struct admin *a, struct admin_facts *out);

#endif
