/* What the files of the API thread share: calls under way, and what they wait for. */
#ifndef ADMIN_INTERNAL_H
#define ADMIN_INTERNAL_H

#include "admin/admin.h"

#include "admin/ask.h"
#include "admin/proxies.h"
#include "admin/sock.h"
#include "api/api.h"
#include "http/http.h"
#include "threads/inbox.h"

struct gather;
struct passed;
struct received;
struct link_answer;

/* A call that the controller answers, while it is passed on (relay.c). */
struct relay {
    struct flight *prev, *next;
    struct bytes call;     /* as it goes over the link */
    int32_t target;        /* the node that has it now; -1: none */
    uint64_t id;           /* of the attempt: a late answer to an earlier one is not taken */
    bool sent;             /* a node may have done it */
    bool refused;          /* the last one said that it is not the controller */
    int64_t idle_since_ms; /* no node has it since */
    int64_t again_ms, deadline_ms;
};

/* A call that waits for another thread or another node. Its answer goes to the client (http_id), to
 * the node that passed it on (to), or into a gathering of this node (gather). */
enum { AUDIT_REASON_MAX = 400 };
struct flight {
    struct admin *admin;
    uint64_t http_id;
    bool head_only;        /* only its password is checked; the call itself follows with the body */
    const char *challenge; /* for WWW-Authenticate, if the response has none; NULL: Bearer */
    bool body_dropped;     /* http_request.body_dropped */
    struct link_answer *to;
    struct gather *gather;
    size_t part;
    struct caller caller;       /* who asks, once api_call has said it */
    struct api_attempt attempt; /* and what it wants to change */
    struct bytes documents;     /* api_attempt_documents, when the attempt is of such */
    char reason[AUDIT_REASON_MAX + 1];
    struct relay relay;           /* in the list when call.n > 0 */
    struct api_pending *pending;  /* freed by api_result, api_reply or api_gathered */
    struct api_question question; /* borrows from pending */
    struct request *request;      /* gone to the control thread */
    unsigned moved;               /* how often the subject had changed meanwhile */
    struct result *result;        /* owned; of the catalogue */
    struct api_reply reply;       /* body owned */
    struct ask ask;               /* while another thread has the question */
    char correlation_id[64];
    char method[16], path[256]; /* for the log */
    uint64_t start_ns;
    bool is_probe; /* it asks for health, readiness, metrics or status: see flight_work */
};

struct basic;
struct worker;
struct worker_job;

struct admin {
    struct admin_config config;
    struct control *control;
    uv_loop_t loop;
    struct inbox inbox;
    pthread_t thread;
    bool running, stopping, ended;
    struct http_server *http;
    int port;
    struct sock *sock, *admin_sock;
    struct proxies proxies;
    struct api *api;          /* the worker's; the API thread only reads what is set from outside */
    pthread_mutex_t api_lock; /* held to set that, and by a step of a probe */
    struct worker *worker;    /* NULL: it does not run */
    size_t waiting_bytes;     /* of the bodies of calls that the worker has */
    struct basic *basic;
    pthread_mutex_t lock; /* of view */
    const struct view *view;
    unsigned flights;
    struct flight *relay_first;
    uint64_t relay_id;
    uv_timer_t relay_timer; /* runs while there are relays */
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
    MESSAGE_STOP
};

/* admin.c */
/* Before the catalogue is there, only what tells about that is answered. */
bool admin_may_answer(struct admin *a, struct slice path);
/* Answers, and frees the flight; takes the response. */
void flight_finish(struct flight *f, struct api_response *r);
/* Ends a flight that is head_only, and lets the HTTP server read the body. */
void flight_read_body(struct flight *f, bool known);
struct flight *flight_new(struct admin *a, struct slice method, struct slice path);
void flight_correlate(struct flight *f, struct slice id); /* one of our own if it is no id */

/* call_steps.c */
/* Copies the call and runs it; time, random, controller and correlation id are filled in here. */
void flight_begin(struct flight *f, const struct api_call *call);
/* f->result (MESSAGE_RESULT) or f->reply (MESSAGE_REPLY) has come. */
void flight_resume(struct flight *f, enum admin_message kind);

/* worker.c */
typedef void worker_step(void *arg);
int worker_start(struct admin *a, struct err *err);
void worker_stop(struct admin *a); /* after the API thread; the steps that wait are still run */
bool worker_is_stopping(const struct admin *a);
/* Runs `work` on the worker and then `done` on the API thread; without a worker, both at once. */
void worker_run(struct admin *a, worker_step *work, worker_step *done, void *arg);
void worker_done(struct worker_job *job); /* MESSAGE_WORKED */
/* The same for a step of a call. That of a probe is run at once, so its handler may read only the
 * view, the configuration and what api_lock protects. */
void flight_work(struct flight *f, worker_step *work, worker_step *done, void *arg);

/* answers.c: takes f->question to whoever knows; MESSAGE_REPLY comes back. */
void flight_ask(struct flight *f);

/* basic.c: users with passwords */
struct basic *basic_new(void);
void basic_free(struct basic *b);
/* Who shows a password is entered into the call, if it is known to be right. True: the call waits
 * until it has been checked, and goes on by itself; or it is refused and the flight has ended. */
bool basic_check(struct flight *f, struct api_call *call, const struct view *v);

/* ask.c */
void flight_post(struct admin *a, enum admin_message kind, struct flight *f); /* from any thread */
/* For one whose answer will never come: the API thread has ended. */
void flight_drop(struct flight *f);

/* relay.c: calls that other nodes answer. */
void relay_open(struct admin *a);
int32_t relay_controller(struct admin *a); /* node id, -1: none is known */
void relay_close(struct admin *a);         /* ends what is left; closes the timer */
/* API_FORWARD: to the controller, whoever that is or becomes. */
void relay_forward(struct flight *f, const struct api_call *call);
/* Keeps the call for relay_again, which looks for the controller after the one here (or what was
 * taken for it) turned out not to be one. */
void relay_keep(struct flight *f, const struct api_call *call);
void relay_again(struct flight *f);
/* API_GATHER: f->pending waits for the parts. */
void relay_gather(struct flight *f, struct api_part *part, size_t n);
/* The answer of this node's own part. Takes the response. */
void relay_part(struct gather *g, size_t part, struct api_response *r);
/* The answer to a node that passed the call on. Takes the response. */
void relay_answer(struct flight *f, struct api_response *r);
/* Messages; they take theirs. */
void relay_passed(struct admin *a, struct passed *p);
void relay_received(struct admin *a, struct received *got);

#endif
