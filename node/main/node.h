/* The running node: all rooms together. serve.c makes and stops it; admin.c, status.c and sock.c
 * look into it. Only main includes this. */
#ifndef MAIN_NODE_H
#define MAIN_NODE_H

#include "auditstore/ledger_erase.h"
#include "control/control.h"
#include "disk/folder.h"
#include "identity/formed.h"
#include "identity/identity.h"
#include "identity/runs_file.h"
#include "main/conf.h"
#include "main/events.h"
#include "main/expiries.h"
#include "main/memory_watch.h"
#include "main/status_waiting.h"
#include "runtime/runtime.h"
#include "trace/thread/tracer.h"

struct admin;
struct oidc;
struct doors;

/* What systemd hears (deploy/writ.service): it starts the node again after all but 1 and 2. */
enum {
    EXIT_REFUSED = 1, /* a person must mend it first; 2: flags or configuration */
    EXIT_FATAL = 70,  /* EX_SOFTWARE: a failed sync, a broken log */
    EXIT_AGAIN = 75,  /* EX_TEMPFAIL: it could not start now; that may pass by itself */
};

/* What the main thread waits for; bits of node.events. */
enum {
    NODE_REGISTERED = 1, /* first_view and broker_epoch are there: the data thread may run */
    NODE_SERVING = 2,
    NODE_LEFT = 4,
    NODE_ENDED = 8, /* it must stop: why is in end_why, end_do */
};

struct node {
    struct config config;
    struct link_bundle *bundle; /* owned: who this node is */
    struct cluster_peers *peers;
    struct discovery *discovery; /* NULL without cluster-nodes */
    struct formed_record formed;
    struct runs runs; /* only with a tier store */
    struct folder folder;
    struct files_root root;
    struct runtime *runtime;
    struct control *control;
    struct ledger *ledger;
    struct ledger_eraser *ledger_eraser;
    uint64_t audit_indexed_version; /* of the catalogue; for the control thread */
    struct logstore *logs;
    struct otlp *otlp;              /* NULL: nothing is exported */
    struct metric_set otlp_metrics; /* being collected, while */
    _Atomic bool collects_metrics;  /* this is set */
    struct tracer *tracer;
    struct waiting_topics waiting;
    struct admin *admin;
    struct oidc *oidc;   /* NULL: no tokens of an issuer are taken */
    struct doors *doors; /* owned */
    struct events events_http;
    struct memory_watch memory;
    char kafka_host[256], kafka_address[300], admin_url[300], admin_local[300], peer_address[300];
    char replica_host[256], replica_address[300];
    int kafka_port, replica_port;
    uint32_t max_connections;     /* of Kafka clients; fewer than the setting if files are scarce */
    struct expiry_cache expiries; /* API thread */
    bool linked;                  /* it has listeners for other nodes */

    int event_fd; /* readable when `events` has a new bit */
    _Atomic unsigned events;
    const struct view *first_view; /* of REGISTERED */
    uint64_t broker_epoch;
    bool has_begun;  /* run_file_begin has succeeded */
    bool data_views; /* control thread: views are for the data thread too */
    char end_why[512], end_do[512];
    int64_t started_ms;  /* wall clock */
    uint64_t started_ns; /* monotonic */
    _Atomic bool stopping;
    bool was_in_sync; /* API thread: rollout.h */
};

/* start.c: opens everything up to the threads of the control plane and the API. */
int node_start(struct node *n, struct err *err);
unsigned node_cores(const struct config *c); /* the setting, or else the processors available */
/* The data thread with the first view. */
int node_run_data(struct node *n, struct err *err);
/* When it serves: looks beside the service whether what it keeps is whole. */
void node_check(struct node *n);

/* Logs, then ends the process at once (design 6.7). */
_Noreturn void node_fatal(const struct node *n, const char *why);

/* The status object: of GET /v1/status, of the socket, of `writ status --data`. */
void status_write(struct node *n, struct bytes *out);
/* Reasons why not ready as JSON strings, comma-separated; nothing: ready. */
void status_reasons(struct node *n, struct bytes *out);
/* What a person should know though all is well; "": nothing. */
void status_note(struct node *n, char out[IDENTITY_NOTE_BYTES]);
/* Prometheus text of what main knows; the data thread's text stands before it. */
void status_metrics(struct node *n, struct metric_set *out);

#endif
