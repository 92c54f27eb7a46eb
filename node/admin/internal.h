/* Internal to the API thread: calls in progress (flights) and what they wait for. */
#ifndef ADMIN_INTERNAL_H
#define ADMIN_INTERNAL_H

#include "admin/admin.h"

#include "admin/ask.h"
#include "admin/findings_watch.h"
#include "admin/last_search.h"
#include "admin/passwords.h"
#include "admin/proxies.h"
#include "admin/sock.h"
#include "api/api.h"
#include "http/http.h"
#include "threads/inbox.h"

#include <sys/queue.h>

struct gather;
struct received;
struct link_answer;

/* The state of a call that is being forwarded to the controller (relay.c). */
struct relay {
    LIST_ENTRY(flight) link;
    struct bytes call;     /* encoded for the link */
    int32_t target;        /* the node that has it now; -1: none */
    uint64_t id;           /* attempt ID; responses to earlier ones are ignored */
    bool sent;             /* a node may have executed it */
    bool refused;          /* the last target was not the controller */
    int64_t idle_since_ms; /* since when no node has the call */
    int64_t again_ms, deadline_ms;
};

/* A flight is a call that waits for another thread or node. Its response goes to the client
 * (http_id), to the node that forwarded it (to), or into a multi-node request of this node
 * (gather). */
enum { AUDIT_REASON_MAX = 400 };
struct flight {
    struct admin *admin;
    uint64_t http_id;
    bool head_only;        /* only checks the password; the call follows with the body */
    const char *challenge; /* for WWW-Authenticate, if the response has none; NULL: Bearer */
    bool body_dropped;     /* http_request.body_dropped */
    bool from_console;     /* it has API_CONSOLE_FIELD */
    bool is_secure;        /* the page that sent it was loaded over HTTPS */
    bool same_origin;      /* it has "Sec-Fetch-Site: same-origin" */
    bool is_browser;       /* api_is_browser, of the client's own request */
    uint64_t session;      /* of that request; `caller` loses it when the call starts again */
    struct link_answer *to;
    struct gather *gather;
    size_t part;
    /* Of a call that the node makes by itself: receives the response instead. */
    void (*on_response)(struct admin *a, const struct api_response *r);
    struct caller caller;       /* set once api_call has identified it */
    struct api_attempt attempt; /* what the caller wants to change */
    struct bytes documents;     /* api_attempt_documents, if it has documents */
    char reason[AUDIT_REASON_MAX + 1];
    struct relay relay;                  /* in the list when call.n > 0 */
    struct api_pending *pending;         /* freed by api_result, api_reply or api_gathered */
    const struct api_question *question; /* borrows from pending */
    struct request *request;             /* handed to the control thread */
    unsigned moved;                      /* restarts due to a changed subject */
    struct result *result;               /* owned; from the catalogue */
    struct api_reply reply;              /* body owned */
    struct ask ask;                      /* while another thread has the question */
    char correlation_id[64];
    char method[16], path[256]; /* for the log */
    uint64_t start_ns;
    bool is_probe; /* health, readiness, metrics or status; see flight_work */
};

struct admission;
struct operations;
struct worker;
struct worker_job;

enum admin_lane { LANE_WORK, LANE_LOOKUPS, LANES };

struct admin {
    struct admin_config config;
    struct control *control;
    uv_loop_t loop;
    struct inbox inbox;
    pthread_t thread;
    bool running, stopping, ended;
    struct http_server *http;
    struct admission *admission;
    int port;
    struct sock *sock, *admin_sock;
    struct proxies proxies;
    struct api *api;             /* the worker's; the API thread reads only its settings */
    pthread_mutex_t api_lock;    /* held to change those settings, and in a probe's step */
    pthread_mutex_t lookup_lock; /* api_config.set_locked */
    struct worker *worker;       /* one for each admin_lane; NULL: not running */
    _Atomic size_t memory_bytes; /* for bodies, under memory-limit; 0: the default */
    size_t waiting_bytes;        /* total body size of the worker's calls */
    struct passwords *passwords;
    struct operations *operations; /* NULL: there are none */
    unsigned issuer_steps;         /* in progress */
    pthread_mutex_t lock;          /* protects view and catches_up_until_ms */
    const struct view *view;
    int64_t catches_up_until_ms; /* boot time; 0: no view has had a version; -1: registered */
    unsigned flights;
    LIST_HEAD(, flight) relaying;
    uint64_t relay_id;
    uv_timer_t relay_timer; /* runs while there are relays */
    struct last_search last_search;
    struct findings_watch *findings;
    uint64_t answers[ADMIN_STATUS_CLASSES], logins_failed;
    struct histogram latency;
};

enum admin_message {
    MESSAGE_RESULT,
    MESSAGE_REPLY,
    MESSAGE_WORKED,
    MESSAGE_PASSED,
    MESSAGE_RECEIVED,
    MESSAGE_GUEST,
    MESSAGE_RENEWED,
    MESSAGE_CALL,
    MESSAGE_STOP
};

/* admin.c */
/* Until the node has the catalogue, only probes are served. */
bool admin_may_answer(struct admin *a, struct slice path);
bool admin_has_catalogue(struct admin *a); /* the view is no longer one of the startup */
/* Sends the response and frees the flight. Takes ownership of the response. */
void flight_finish(struct flight *f, struct api_response *r);
/* Ends a flight that is head_only, and lets the HTTP server read the body. */
void flight_read_body(struct flight *f, bool known);
struct flight *flight_new(struct admin *a, struct slice method, struct slice path);

/* correlation.c */
void flight_correlate(struct flight *f, struct slice id); /* generates one if id is invalid */
/* Uses the client's X-Request-Id, else the trace ID in its traceparent, else a random ID. */
void flight_correlate_request(struct flight *f, const struct http_request *req);

/* call_steps.c */
/* Counts the call's connection for its caller. False: it is refused, and the flight has ended. */
bool flight_admit(struct flight *f, const struct api_call *call);
/* Copies the call and runs it; time, random, controller and correlation id are filled in here. */
void flight_begin(struct flight *f, const struct api_call *call);
/* The memory for the bodies of all connections, and likewise of the calls that await the worker. */
size_t admin_bodies_bytes(const struct admin *a);
/* Continues the call when f->result (MESSAGE_RESULT) or f->reply (MESSAGE_REPLY) has arrived. */
void flight_resume(struct flight *f, enum admin_message kind);

/* worker.c */
typedef void worker_step(void *arg);
int admin_worker_start(struct admin *a, struct err *err);
void admin_worker_stop(struct admin *a); /* after the API thread ends; runs queued steps first */
bool worker_is_stopping(const struct admin *a);
/* Runs `work` on a worker and then `done` on the API thread; without a worker, both at once. */
void worker_run(struct admin *a, enum admin_lane lane, worker_step *work, worker_step *done,
                void *arg);
void worker_done(struct worker_job *job); /* MESSAGE_WORKED */
/* Like worker_run, for a step of a call. A probe's step runs immediately on the API thread, so
 * its handler may read only the view, the configuration and what api_lock protects. */
void flight_work(struct flight *f, worker_step *work, worker_step *done, void *arg);

/* answers.c: dispatches f->question to its handler; the result arrives as MESSAGE_REPLY. */
void flight_ask(struct flight *f);

/* basic.c: users with passwords */
/* Sets the call's caller if its password is already known to be correct. Returns true if it has
 * taken over the flight: the call either continues after the password check or has been
 * rejected. */
bool basic_check(struct flight *f, struct api_call *call, const struct view *v);
/* An old view may accept a credential that has been revoked since. The admin token is exempt, so
 * that an operator can see why a node does not start. */
bool admin_login_must_wait(struct admin *a, const struct http_request *req, struct caller c);

/* console_files.c: returns true if the request was for the console and has been responded to. */
bool admin_serve_console(struct admin *a, const struct http_request *req);

/* audit_read.c: audits api_response.topics_read if the client is a browser. */
void flight_audit_reads(const struct flight *f, struct slice topics);
/* Records that the caller has used its permission to read these topics, one on each line. */
void flight_count_reads(const struct flight *f, struct slice topics);

/* operations.c: kills the operations that still run. */
void operations_close(struct admin *a);

/* ask.c */
void flight_post(struct admin *a, enum admin_message kind, struct flight *f); /* from any thread */
/* Frees a flight that will get no reply because the API thread has ended. */
void flight_drop(struct flight *f);

/* relay.c: calls that are forwarded to other nodes. */
void relay_open(struct admin *a);
int32_t relay_controller(struct admin *a); /* node id, -1: none is known */
void relay_close(struct admin *a);         /* ends remaining relays; closes the timer */
/* API_FORWARD: forwards the saved call to the current or next controller. */
void relay_forward(struct flight *f);
/* On the worker, because a large call is compressed: saves the call for relay_forward, or for
 * relay_again, which looks for the controller again if this node turns out not to be it. */
void relay_keep(struct flight *f, const struct api_call *call, const struct caller *caller);
void relay_again(struct flight *f);
/* API_GATHER: f->pending waits for the parts. */
void relay_gather(struct flight *f, struct api_part *part, size_t n);
/* Delivers the response for this node's own part. Takes ownership of it. */
void relay_part(struct gather *g, size_t part, struct api_response *r);
/* Responds to the node that forwarded the call. Takes ownership of the response. */
void relay_answer(struct flight *f, struct api_response *r);
/* What is sent to another node, and what came back. */
struct passed {
    struct admin *admin;
    struct gather *gather; /* of a part; NULL: of a relay */
    size_t part;
    uint64_t relay_id;
    enum err_code code;
    struct bytes body;
};
/* Message handlers. They take ownership of the message. */
void relay_passed(struct admin *a, struct passed *p);
void relay_received(struct admin *a, struct received *got);

#endif
