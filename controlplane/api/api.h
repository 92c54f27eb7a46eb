/* The admin HTTP resources (docs/internals/tools.md), pure: a call and the view in; out comes an
 * answer, a catalogue request, a question to the shell, or a question to other nodes. A call that
 * is not answered at once is continued with api_result, api_reply or api_gathered. Runs on the API
 * worker thread.
 *
 * Every node answers everything. What only the controller can decide comes back as API_FORWARD on
 * other nodes: the shell passes the whole call on (api_call_encode) and gives its answer. What
 * several nodes know in part comes back as API_GATHER: a GET to each, answered with scope=node. A
 * call that was passed on is never passed on again. */
#ifndef API_API_H
#define API_API_H

#include "base/arena.h"
#include "catalogue/catalogue.h"
#include "policy/access/access.h"
#include "policy/access/caller.h"

struct api_field {
    struct slice name; /* lower case */
    struct slice value;
};

#define API_CONSOLE_FIELD "x-writ-console" /* the console sends it with every request */

/* A call for which api_is_lookup holds can first be tried beside the worker's calls. */
enum api_stage {
    API_STAGE_WHOLE,
    API_STAGE_LOOKUP, /* it is answered, or api_outcome.needs_worker is set */
    API_STAGE_REST,   /* the same call again, after needs_worker */
};

/* The shell copies a call with its texts (node/admin/call_steps.c). */
struct api_call {
    struct slice method, path, query, body;
    const struct api_field *field;
    size_t fields_n;
    struct slice correlation_id; /* of X-Request-Id / traceparent, or made by the shell */
    int64_t now_ms;
    uint8_t random[64];
    int32_t controller; /* the node that this one takes for the controller; -1: none */
    /* What is known of who calls: the address, and who has logged in already (with a certificate,
     * or at the node that passed the call on). The call's own token counts before that. */
    struct caller caller;
    bool passed_on;      /* by another node, which has looked at the token */
    bool own;            /* or by this one to itself, for a client that waits here */
    bool lacks_lease;    /* other nodes may have made changes that this node's view lacks */
    bool has_site_lease; /* at a standby: the primary confirms the view */
    enum api_stage stage;
};

struct api_response {
    int status;
    const char *content_type;
    struct bytes body; /* owned */
    struct {
        const char *name; /* static */
        char value[160];
    } field[6];
    size_t fields_n;
    struct bytes
        cookie[2]; /* owned; the values of Set-Cookie. They are not passed between nodes. */
    /* Owned, and not passed between nodes: the topics whose records the response reveals, each
     * followed by a newline. */
    struct bytes topics_read;
};
void api_response_free(struct api_response *r);

/* Whether the caller's reads of records are audited. A browser with a client certificate has no
 * session; `same_origin` is true if its request has "Sec-Fetch-Site: same-origin". */
static inline bool api_is_browser(const struct caller *c, bool same_origin)
{
    return c->credential.session != 0 || (c->via == CALLER_CERTIFICATE && same_origin);
}

/* One step of the authorization code flow. With a code or a refresh token, the reply is a struct
 * api_issuer_login, followed by the new refresh token, if any. Otherwise it is the URL to which the
 * browser goes. */
struct api_issuer_step {
    const char *redirect_uri, *challenge, *verifier, *code, *refresh_token;
    bool had_groups; /* the session that is being renewed */
};

struct api_issuer_login {
    struct caller caller;
    char name[CALLER_NAME_MAX + 1]; /* for display; may be empty */
};

/* JSON items, one object each, without the surrounding array for lists with pages, offsets and
 * history; for the others one whole JSON value (NODES, JOBS: an array) or text. */
struct api_reply {
    enum err_code code;
    char message[256];
    struct bytes body; /* owned by the caller */
    int64_t next;      /* cursor of the next page, -1: none */
};

/* One node's part of a question to several. */
struct api_part {
    int32_t node;
    bool remove;              /* a DELETE instead of a GET */
    bool post;                /* a POST */
    struct slice request;     /* its body, if any; borrows from pending */
    struct slice path, query; /* of the call; borrow from pending */
    uint32_t timeout_ms;      /* for its answer */
    int status;               /* set by the shell; 0: it did not answer */
    struct bytes body;        /* set by the shell: what it answered; freed by api_gathered */
};

enum api_next { API_ANSWERED, API_CATALOGUE, API_QUESTION, API_FORWARD, API_GATHER };

struct api_pending; /* opaque: what a call waits for */

/* What the audit log tells of a call that is refused; the shell keeps it until the answer. */
struct api_attempt {
    const char *action; /* static: the operation of a change; NULL: it only reads */
    char target[300];   /* "Topic/shop.orders", or "" */
    bool of_documents;  /* its targets stand in the body: api_attempt_documents */
    bool accepts_loss;  /* deleteGroup: it has the guard loses-records */
};
/* "Kind/name" of each document of a call's body, in their order, each ended by a NUL byte. */
void api_attempt_documents(struct slice body, struct bytes *out);

enum { API_REFUSALS_MAX = 20 }; /* documents of one call that the audit log names */
struct api_refusal {
    struct slice target, code, detail;
};
/* What the audit log keeps of a problem: an entry for each of `documents` that it blames (all, when
 * it blames none), or one with `target`. 0: the answer is no problem. Texts in the arena, or
 * borrowed. */
size_t api_refusals_read(const struct api_response *r, const char *target, struct slice documents,
                         struct arena *a, struct api_refusal out[API_REFUSALS_MAX]);

struct api_outcome {
    enum api_next next;
    struct api_response response; /* API_ANSWERED */
    struct request *request;      /* API_CATALOGUE: taken by the caller */
    int32_t forget; /* API_CATALOGUE, above 0: the Raft id of this node is to be taken out first,
                     * for its folder was emptied; the request follows when that is done */
    const struct api_question *question; /* API_QUESTION: of pending (question.h) */
    struct api_part *part; /* API_GATHER: of pending. This node's own may be among them */
    size_t parts_n;
    struct caller caller; /* who asks */
    bool needs_worker;    /* there is no response: see API_STAGE_LOOKUP */
    struct api_attempt attempt;
    struct api_pending *pending; /* to be given to api_result, api_reply or api_gathered; NULL with
                                  * API_ANSWERED and API_FORWARD */
};

/* Process-wide facts of the API: the token's digest, the node's id, the schema cache. */
struct api;
struct api_config {
    /* Digests of the admin token and of the file `token`, as the data directory had them at
     * startup. They are needed until the catalogue has them. */
    uint8_t token_sha256[32], own_token_sha256[32];
    bool token_required;
    bool metrics_login;         /* /metrics is not open */
    bool has_issuer;            /* the console offers single sign-on */
    const char *cluster_name;   /* borrowed; NULL or empty: none */
    const char *access_contact; /* likewise */
    int64_t idempotency_window_ms;
    int32_t node_id;
    access_function *allows; /* who may do what; NULL: view_permits_api */
    /* Locks or unlocks the only state that lookups share with other calls. NULL: one thread runs
     * all calls. */
    void (*set_locked)(void *arg, bool is_locked);
    void *set_locked_arg;
};
struct api *api_new(const struct api_config *config);
void api_free(struct api *a);
/* The digest of the cluster's CA certificate as base64url: the end of each join token
 * (link/identity.h). Before the first call. */
void api_set_ca_digest(struct api *a, const char *digest);

/* The authorities of nodes' certificates that this node trusts since its start, as tokens to join
 * name them, and which of them has signed its own. Before the first call. */
struct api_authorities {
    char trusted[2][25];
    size_t n;
    int own; /* -1: none */
};
void api_set_authorities(struct api *a, const struct api_authorities *authorities);

/* Does the call show who it is from? */
bool api_knows_caller(const struct api *a, const struct view *view, const struct api_call *call);
/* Logs *c in if this value of an Authorization field has the admin token or a named token. */
bool api_identify(const struct api *a, const struct view *view, struct slice authorization,
                  int64_t now_ms, struct caller *c);
/* Does the value of a Cookie field name a session, valid or not, of any cluster? */
bool api_has_session_cookie(struct slice cookies);
/* Logs *c in if the call has the cookie of a valid session and comes from the console's origin. */
bool api_identify_session(const struct api *a, const struct view *view, const struct api_call *call,
                          struct caller *c);
/* Is it a request with which serializers and deserializers look up a schema in the registry? */
bool api_is_lookup(const struct api_call *call);
void api_call(struct api *a, const struct view *view, const struct api_call *call,
              struct api_outcome *out);
/* For a call that nobody will continue. */
void api_pending_free(struct api_pending *p);
/* Continue and free the pending call; *out is its answer. The reply's body may be taken. A request:
 * there is no answer yet, the call waits on, for what the catalogue says to this one. */
struct request *api_result(struct api *a, const struct view *view, struct api_pending *p,
                           const struct result *result, struct api_response *out);
void api_reply(struct api *a, const struct view *view, struct api_pending *p,
               struct api_reply *reply, struct api_response *out);
/* The parts are those that API_GATHER gave. Where *again is not empty there is no answer yet: it is
 * the call, as api_call_encode writes it, to be begun anew with what has been learned. */
void api_gathered(struct api *a, const struct view *view, struct api_pending *p,
                  struct api_response *out, struct bytes *again);

/* A problem that the shell has: no controller, too many calls. `detail` says what to do; a 503 gets
 * a Retry-After field. */
void api_refuse(int status, const char *code, const char *detail, struct api_response *out);

/* Registry clients read {"error_code":..,"message":..}: a problem that answers a path of theirs
 * gets this form. Of every answer that leaves the node, wherever it was made. */
void api_shape(struct slice path, struct api_response *r);

/* The code and the sentence of an answer that is a problem; false: it is none. `a` owns them. */
bool api_problem_read(const struct api_response *r, struct arena *a, struct slice *code,
                      struct slice *detail);

/* ---- Calls and answers between nodes (pass.c); the form is versioned ---- */

enum {
    API_PASSED_FIELDS = 8,   /* those that a handler reads: conditions, the idempotency key */
    API_PASSED_MAX = 8 << 20 /* bytes; larger calls are refused by the node that would pass them */
};
/* With an Idempotency-Key of its own when the client gave none and the call changes something
 * (`once`, may be SLICE_NULL), so that the call can be passed on again when the answer was lost. */
void api_call_encode(const struct api_call *call, const struct caller *caller, struct slice once,
                     struct bytes *out);
/* Slices borrow from `in`; fields are put into field. time, random and controller are left zero.
 * False: not a call. */
bool api_call_decode(struct slice in, struct api_call *out,
                     struct api_field *field /* [API_PASSED_FIELDS] */);
void api_response_encode(const struct api_response *r, struct bytes *out);
bool api_response_decode(struct slice in, struct api_response *out); /* body owned by *out */

#endif
