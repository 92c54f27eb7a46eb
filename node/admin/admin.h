/* The API thread runs the HTTP server and the admin API on the current view. Work for other
 * threads (the catalogue, the broker, the ledger) is sent as a message, and the result returns
 * as one. This thread never blocks, and leaves long work to a second thread (worker.c). It also
 * serves the status socket. */
#ifndef ADMIN_ADMIN_H
#define ADMIN_ADMIN_H

#include "admin/link_question.h"
#include "admin/relayed_client.h"
#include "auditstore/ledger.h"
#include "base/metrics.h"
#include "control/control.h"
#include "disk/folder.h"
#include "identity/identity.h"
#include "policy/access/caller.h"
#include "runtime/runtime.h"
#include "threads/histogram.h"
#include "webhook/question.h"

struct admin;
struct inspect_request;
struct api_issuer_step;
struct http_client;
struct overdue_query;
struct usage;

/* Callbacks that report the node's state. They run on the API thread. */
struct admin_hooks {
    void *arg;
    void (*status)(void *arg, struct bytes *out);  /* the status object */
    void (*reasons)(void *arg, struct bytes *out); /* why not ready; empty if ready */
    void (*rollout)(void *arg, struct bytes *out); /* why not in sync; empty if it is */
    void (*note)(void *arg, char out[IDENTITY_NOTE_BYTES]);
    void (*metrics)(void *arg, struct metric_set *out);
    /* The node's own clientconfig/description.h. It reads files, and runs on the ledger thread. */
    void (*connection)(void *arg, struct bytes *out);
    bool (*lacks_lease)(void *arg);    /* see struct api_call; may be NULL */
    bool (*has_site_lease)(void *arg); /* likewise */
    /* For writ doctor: members of the node's report, and its use of all limits (doctor/usage.h).
     * Both may be NULL. */
    void (*report)(void *arg, struct json_writer *w);
    void (*usage)(void *arg, struct usage *out);
    /* Checks for a bearer token from an external issuer, and sets *c to its owner. */
    void (*bearer)(void *arg, struct slice token, struct caller *c);
    /* Performs a step of signing in at the issuer. Unlike the others, it blocks and runs on a pool
     * thread. NULL: the console has no single sign-on. */
    int (*issuer)(void *arg, const struct api_issuer_step *step, struct bytes *out,
                  struct err *err);
    /* The gateway takes a connection whose next request is for one of its routes. */
    bool (*is_event_route)(struct slice path);
    void (*serve_events)(void *arg, struct http_client *client);
    void (*ask_link_report)(void *arg, const struct link_report_question *q);
    void (*relay_kafka)(void *arg, const struct relayed_client *client);
    void (*inspect_source)(void *arg, const struct inspect_request *request);
    void (*ask_webhook)(void *arg, const struct webhook_question *q);
    void (*query_overdue)(void *arg, const struct overdue_query *q);
    void (*reset_relations)(void *arg); /* on the data thread, after the reset of writ dev */
};

/* All pointers are borrowed for the lifetime of the API thread. */
struct admin_config {
    const char *listen;          /* "host:port"; NULL: only admin_take connections */
    const char *trusted_proxies; /* admin/proxies.h; NULL: none */
    const uint8_t *admin_sha256; /* of the admin token, as in the bundle */
    const struct folder *folder;
    const char *ca_cert_pem, *cert_pem;
    struct runtime *runtime;
    struct ledger *ledger;
    struct logstore *logs;
    struct tracer *tracer;
    struct admin_hooks hooks;
    const char *cluster_name, *access_contact; /* borrowed; may be NULL */
    int64_t idempotency_window_ms;             /* for the console */
    bool metrics_login;
    /* A starting node passes through old views. Clients get 503 until admin_set_registered, but at
     * most this long after the first view, so that a node without a majority can be read. */
    int64_t catch_up_ms;
};

/* Binds the listener and the socket; on the caller's thread. */
int admin_open(struct admin **out, const struct admin_config *config, struct err *err);
/* Once, before admin_run. */
void admin_set_control(struct admin *a, struct control *control);
int admin_port(const struct admin *a);
int admin_run(struct admin *a, struct err *err);
/* Serves a connection that was accepted elsewhere. Callable from any thread. Takes the client. */
void admin_take(struct admin *a, struct http_client *client);
/* Runs `call` on the API thread, unless that is stopping. Callable from any thread. */
void admin_call(struct admin *a, void (*call)(void *arg), void *arg);
/* Updates the node's certificate and trusted CAs. Callable from any thread; copies both. */
void admin_renew(struct admin *a, const char *ca_cert_pem, const char *cert_pem);
/* Installs a view for later calls and takes over the reference. Callable from any thread. */
void admin_set_view(struct admin *a, const struct view *v);
/* Reports that the view includes this start of the node. Callable from any thread. */
void admin_set_registered(struct admin *a);
/* Lowers the memory for request bodies. Callable from any thread. */
void admin_set_memory(struct admin *a, int64_t bytes);
/* Accepts a call forwarded by another node. Called on the control thread; the response is sent
 * by control_http_answer. */
struct link_answer;
void admin_received(struct admin *a, struct slice call, struct link_answer *to);
/* Records in the audit log that the caller has read the topic, at most once in 15 minutes for each
 * session and topic. Callable from any thread. */
void admin_audit_read(struct admin *a, const struct caller *c, struct slice topic,
                      struct slice correlation_id);
const struct view *admin_view(struct admin *a); /* new reference; NULL before the first view */
void admin_stop(struct admin *a, unsigned grace_ms);
void admin_free(struct admin *a);

enum { ADMIN_STATUS_CLASSES = 5 };
/* Evaluates the findings for later calls of admin_metrics, if they are out of date. */
void admin_refresh_findings(struct admin *a);
void admin_metrics(const struct admin *a, struct metric_set *out);

#endif
