/* What the files of the api room share: one call in progress, the route table's row, the answers.
 */
#ifndef API_INTERNAL_H
#define API_INTERNAL_H

#include "api/question.h"

#include "base/json.h"
#include "catalogue/access/tokens.h"
#include "routes/parameter.h"

enum {
    API_PARAMS_MAX = 2,
    API_DOCUMENTS_MAX = 30000,
    API_PROBLEMS_MAX = 64, /* of one validated payload */
    API_PARTS_MAX = 128,   /* nodes that one call asks */
    API_PART_TIMEOUT_MS = 3000,
    API_PART_FENCED_TIMEOUT_MS = 700, /* a node that the controller does not hear either */
    API_RETRY_AFTER_S = 1,
    API_LOOKUP_MAX_BYTES = 256 << 10,    /* of its body; a larger one would delay the others */
    API_BASIC_MAX = 1024,                /* bytes of basic authentication */
    API_REASON_MAX = 400,                /* of a caller's reason, for the audit log */
    API_TOKEN_LIFETIME_MS = 3600 * 1000, /* of tokens to join with */
    API_TOKEN_LIFETIME_MAX_MS = 7 * 24 * 3600 * 1000,
};
#define API_NAMED_TOKEN_LIFETIME_MAX_MS (3650 * INT64_C(86400000))
#define API_CURSOR_MAX                  (INT64_MAX - 98) /* leaves room for arithmetic */

struct api {
    struct api_config config;
    char ca_digest[48]; /* the last part of join tokens; "" before it is known */
    struct api_authorities authorities;
    int64_t nodes_ready_ms; /* when all were found ready for the next step (rotate.c) */
    struct schema_scratch *schema_scratch;
    struct judge_scratch *judge_scratch;
    struct examination_memory *examination_memory;
    struct access_seen *seen; /* requests to the schema registry; NULL before the first */
};

/* Must be held to use a->seen. */
static inline void api_set_locked(const struct api *a, bool is_locked)
{
    if (a->config.set_locked)
        a->config.set_locked(a->config.set_locked_arg, is_locked);
}

struct api_ctx;
struct api_registry_wait;
typedef void (*api_handler)(struct api_ctx *x);

/* One declaration of the handlers of all routes. The last serves those of registry/routes.def. */
#define ROUTE(method, path, handler, ...) handler(struct api_ctx *x)
void
#include "api/admin_routes.def"
api_registry(struct api_ctx *x);
#undef ROUTE

enum api_access { API_TOKEN, API_OPEN };     /* a route requires a token unless it says otherwise */
enum api_where { API_HERE, API_CONTROLLER }; /* who answers */

/* One row of the route table, from which requests are dispatched and /openapi.json is made. */
struct api_route {
    const char *method;
    const char *path; /* "/v1/topics/{name}" */
    api_handler handle;
    enum api_access access;
    struct access_need need; /* asked before the handler runs (access.c) */
    const char *operation;   /* operationId */
    const char *tag;
    const char *summary;
    const enum parameter_id *query; /* PARAMS(...), or NULL */
    const char *request;            /* component schema of the body, or NULL */
    const char *response;           /* component schema of the answer, or NULL: no JSON body */
    int status;                     /* of success */
    bool conditional;               /* takes If-Match / If-None-Match and Idempotency-Key */
    bool all_names; /* the parameter of the path does not name the resource of `need` */
    enum api_where where;
};

/* A call while it is handled. Lives on the stack; pending calls keep what they need themselves. */
struct api_ctx {
    struct api *api;
    const struct view *view;
    const struct api_call *call;
    struct slice path;             /* of the call, without /contexts/{context} */
    struct slice registry_context; /* decoded; NULL: none */
    size_t registry_row;           /* of registry/routes.def, for its routes */
    const struct api_route *route;
    struct slice param[API_PARAMS_MAX];
    struct caller caller;
    const struct view_token *token; /* by which it came in; NULL: by another way */
    const struct view_token *over;  /* what it has shown instead: a token that is good no more */
    const struct view_node *former; /* or the token of this removed or replaced node */
    struct slice principal;         /* the caller's */
    const struct api_call *again;   /* to be made in the place of this one */
    struct consent consent;         /* who agrees to the call; change 0: it waits for nobody */
    const struct api_call *first;   /* by whose call this one is made again; NULL: it came itself */
    struct caller first_caller;
    struct api_response *resp;   /* the answer being made */
    struct api_outcome *outcome; /* NULL while a pending call is continued */
    struct arena *arena;
};

typedef void (*api_result_fn)(struct api_ctx *x, struct api_pending *p, const struct result *r);
typedef void (*api_reply_fn)(struct api_ctx *x, struct api_pending *p, const struct api_reply *r);
typedef void (*api_gathered_fn)(struct api_ctx *x, struct api_pending *p,
                                const struct api_part *part, size_t n);

struct api_pending {
    struct arena arena; /* owns what the question and the continuation need */
    const struct api_route *route;
    struct caller caller;
    struct slice correlation_id, name, item;
    enum document_kind kind;
    bool created_expected;
    bool reports_waiting; /* on_result also gets a change that waits for approval */
    api_result_fn on_result;
    api_reply_fn on_reply; /* NULL: the reply is the response, as JSON or (takes_body) as bytes */
    bool takes_body;       /* the reply's body is the answer's as it is: long ones are not copied */
    api_gathered_fn on_gathered;
    struct api_question question;
    struct api_part *part;
    size_t parts_n;
    int32_t node;                       /* of a call about a node; the partition of an election */
    int64_t expires_ms;                 /* of a join token */
    bool dry_run;                       /* of a proposal that would be accepted */
    struct api_registry_wait *registry; /* of a change that registry.c asks for */
    struct request *next; /* what the catalogue is asked then, where on_result leaves one here */
    struct request *otherwise; /* kept for that */
    struct bytes again;        /* the call to be begun anew when the nodes have answered */
    struct api_cursor *after;  /* gather.c: where each node's list stands */
    size_t after_n;
    int32_t limit; /* of a page that is merged */
    bool ascending;
    int64_t began_ms;
    void *state; /* the handler's own, in the arena */
};

/* ---- answer.c ---- */
void api_json(struct api_ctx *x, int status, struct json_writer *w); /* begins a JSON body */
/* {"items":[ ... ],"next":null}; a list with more to come, or with missing nodes, ends by itself.
 */
void api_begin_list(struct api_ctx *x, struct json_writer *w);
void api_end_list(struct json_writer *w);
void api_field(struct api_ctx *x, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* RFC 9457. code is ours, stable; detail says what to do next. */
void api_problem(struct api_ctx *x, int status, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
void api_problem_list(struct api_ctx *x, int status, const char *code, const char *detail,
                      const struct document_errors *errors);
void api_problem_result(struct api_ctx *x, const struct result *r);
/* Continuations that respond with 204, or with the result's problem. */
void api_no_content(struct api_ctx *x, struct api_pending *p, const struct result *r);
void api_no_content_with_version(struct api_ctx *x, struct api_pending *p, const struct result *r);
int api_status_of(enum err_code code, const char *reason);

/* ---- call.c ---- */
struct slice api_header(const struct api_call *call, const char *lower_name);
/* Query parameter as text in the arena; SLICE_NULL when absent. */
struct slice api_query(struct api_ctx *x, const char *name);
/* Checks the route's parameters that have a fixed set of values. False: answered 400. */
bool api_choices_ok(struct api_ctx *x);
/* Parses a parameter into *out, if it is present. False: answered 400. */
bool api_query_value(struct api_ctx *x, enum parameter_id id, int64_t *out);
/* Parses since and until likewise. */
bool api_query_times(struct api_ctx *x, int64_t *since_ms, int64_t *until_ms);
bool api_reject_cursor(struct api_ctx *x); /* answers 400 and returns false */
/* limit and cursor; answers 400 and returns false when they make no sense. */
bool api_page(struct api_ctx *x, int32_t *limit, struct slice *cursor);
/* In [from, to), which is sorted by name: the first index after the cursor that can have the
 * prefix. */
size_t api_page_start(const struct view *v, size_t from, size_t to,
                      struct slice (*name_at)(const struct view *v, size_t i), struct slice cursor,
                      struct slice prefix);
/* The consumer group that a call is about, in x->arena. */
struct slice api_group_name(struct api_ctx *x);
struct slice api_user_name(struct api_ctx *x);
/* Parses the body as one JSON object; answers 400 and returns false otherwise. */
bool api_body(struct api_ctx *x, struct json_doc *doc);
/* Refuses members that the operation does not know, naming the nearest one. */
bool api_known_members(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                       const char *const *names, size_t n);

/* ---- condition.c ---- */
/* If-None-Match: does the client have the answer with this ETag already? */
bool api_client_has(const struct api_ctx *x, const char *tag);
bool api_conditions_ok(struct api_ctx *x); /* false: answered 400, they have no sense */
/* If-Match / If-None-Match -> request->if_resource_version; false: answered 412. */
bool api_condition(struct api_ctx *x, struct request *r);
/* The same for a request that changes nothing, about a resource that has this version. */
bool api_condition_holds(struct api_ctx *x, uint64_t version);

/* ---- caller.c ---- */
/* Sets x->caller and x->principal: by the call's token, else by what the connection is known for.
 */
void api_authenticate(struct api_ctx *x);

/* ---- bounds.c ---- */
/* Of the named token that calls; NULL: none does. A call that goes on after it has waited knows
 * only the token's name, and the token may have gone meanwhile. */
const struct access_bounds *api_bounds(const struct api_ctx *x);
/* Does the request redrive the caller's own dead letters, or manage its own webhook's records? */
bool api_manages_own_queue(struct api_ctx *x);
struct access_question api_access_question(const struct api_ctx *x, struct access_need need,
                                           struct slice name);

/* ---- access.c ---- */
bool api_route_is_open(const struct api_ctx *x); /* it needs no login */
/* May the caller do what the route declares, to the resource that the path names? false: answered
 * 403. subject: that of the schema registry which it is about. is_import: api_registry_admits. */
bool api_may_call(struct api_ctx *x, struct slice subject, bool is_import);
/* May it write this document, which came among others? */
bool api_may_write(struct api_ctx *x, const struct document *d);
/* The same for a set; a plan is answered all the same, and tells it. */
bool api_may_write_all(struct api_ctx *x, struct request *r);
/* May it know what is in force of what the document is about? For plans. */
bool api_may_read(struct api_ctx *x, const struct document *d);
/* May it change the subject of the schema registry, and not only propose? */
bool api_is_trusted(const struct api_ctx *x, struct slice subject);
bool api_is_administrator(const struct api_ctx *x);
/* For lists, which have in them what the caller may see. */
bool api_sees_all_topics(const struct api_ctx *x);
/* Of a document with all there is; false: answered 403. */
bool api_may_see_all(struct api_ctx *x);
bool api_sees_every_topic(const struct api_ctx *x);
bool api_sees_topic(const struct api_ctx *x, struct slice name);
bool api_sees(const struct api_ctx *x, struct access_need need, struct slice name);
/* Their names, each between line ends; SLICE_NULL: all, also of topics that are gone. */
struct slice api_topics_seen(struct api_ctx *x, struct arena *a);
/* A permission on a name says nothing about earlier topics of that name. Returns "NAME CREATED_MS"
 * between newlines for each topic on which the caller has the permission, or SLICE_NULL if the
 * caller has it throughout the cluster. */
struct slice api_topic_creations(struct api_ctx *x, struct access_need need, struct arena *a);
/* A backup has all records and what is kept of secrets: who runs the cluster may make one. Answers
 * 403 otherwise. */
bool api_may_back_up(struct api_ctx *x);

/* ---- delegate.c ---- */
struct api_pending *api_pending_new(struct api_ctx *x);
/* Asks the running node what the route's operation says, or p->question.operation. */
void api_ask(struct api_ctx *x, struct api_pending *p);
void api_on_json_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r);
/* For permission checks on another thread while the question is pending. */
const struct api_ctx *api_keep_asker(struct api_ctx *x, struct api_pending *p);
bool api_is_controller(const struct api_ctx *x);
/* The controller answers this call (once: one that was passed on already is answered 503). */
void api_pass_on(struct api_ctx *x);

/* ---- change.c ---- */
struct request *api_request_new(struct api_ctx *x, enum request_kind kind);
void api_ask_catalogue(struct api_ctx *x, struct request *r, struct api_pending *p);

/* ---- gather.c: questions to several nodes ---- */
/* scope=node in the query: this node is asked for itself alone. */
bool api_scope_node(struct api_ctx *x);
/* A part for each node that is not gone, with the same path and query ("scope=node" is put in
 * front of it; may be SLICE_NULL). p->on_gathered is set. */
void api_gather_all(struct api_ctx *x, struct api_pending *p, struct slice path,
                    struct slice query);
/* The same, to one node. */
void api_gather_one(struct api_ctx *x, struct api_pending *p, int32_t node, struct slice path);
/* After either of these: one more part, the last, which asks this node. */
void api_gather_own_too(struct api_ctx *x, struct api_pending *p, struct slice path,
                        uint32_t timeout_ms);
/* The merged lists of all nodes, newest first or (order=asc) oldest first. */
void api_gather_pages(struct api_ctx *x);
/* Sets p->limit, p->ascending and p->after (with room for API_PARTS_MAX). False: answered 400. */
bool api_take_paging(struct api_ctx *x, struct api_pending *p);
void api_gather_status(struct api_ctx *x);
/* "missing": ids of the nodes that did not answer. */
void api_put_missing(struct json_writer *w, const struct api_part *part, size_t n);
/* Parses a part's body; false when it did not answer with 200 and an object. */
bool api_part_parse(const struct api_part *part, struct json_doc *doc);

/* ---- resource.c ---- */
void api_write_topic(struct api_ctx *x, struct json_writer *w, const struct view_topic *t);
void api_put_topic_id(struct json_writer *w, const struct topic_id *id);
const char *api_topic_mode(const struct view_topic *t);
/* The resource as it now stands in the view, with its ETag; 404 when it does not. */
void api_answer_resource(struct api_ctx *x, enum document_kind kind, struct slice name, int status);
/* Writes what GET returns. false: there is no such resource that the caller may see. */
bool api_write_resource(struct api_ctx *x, enum document_kind kind, struct slice name,
                        struct json_writer *w);
/* The node of the document in the body of a PUT, which may be the response to a GET
 * (resource_body.c). JSON_NONE: the request has been answered. */
uint32_t api_document_in_body(struct api_ctx *x, enum document_kind kind,
                              const struct json_doc *body);

/* ---- document.c ---- */
/* Parses, compiles the schema and checks the examples of one document; errors' pointers get
 * `prefix` in front. False when it is refused. */
bool api_prepare_document(struct api_ctx *x, const struct json_doc *doc, uint32_t node,
                          const char *prefix, struct request_document *out,
                          struct document_errors *errors);

/* ---- references.c ---- */
/* Puts the schemas that a contract's value.references name into its own, and takes the list away.
 */
bool api_put_references(struct api_ctx *x, struct document *d, struct document_errors *errors);

/* ---- nodes.c ---- */
const struct view_node *api_node_or_404(struct api_ctx *x); /* of the path */
void api_answer_node(struct api_ctx *x, int32_t id);        /* 200 as the view has it, or 404 */
/* Leaves the node's object open. f: the controller's facts, or NULL. */
void api_begin_node(struct json_writer *w, const struct view *v, const struct view_node *n,
                    const struct json_doc *f);

/* ---- topics.c ---- */
const struct view_topic *api_topic_or_404(struct api_ctx *x);
void api_on_list_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r);
/* Answers with the topic p->name as it is after a change, or with why there was none. */
void api_on_topic_result(struct api_ctx *x, struct api_pending *p, const struct result *r);

/* ---- plan.c ---- */
/* What a change does or did. Violations are a good answer to "what would happen" (planning); to an
 * apply they are none. */
void api_put_plan(struct api_ctx *x, const struct result *r, bool planning);
/* ?accept=loses-records,... names the guards that are overridden: into r->accept. */
void api_take_accept(struct api_ctx *x, struct request *r);
/* A list of guards that are overridden, into r->accept; JSON_NONE: none. Answers and returns false
 * when it is no such list. */
bool api_take_guards(struct api_ctx *x, const struct json_doc *doc, uint32_t list,
                     struct request *r);

/* ---- proposals.c ---- */
/* With what it refers to in the text itself, as a contract has it; as it is where that cannot be.
 */
struct slice api_whole_schema(struct api_ctx *x, enum schema_format format, struct slice text,
                              const struct view_reference *refs, size_t refs_n);
/* Makes the request apply the contract with another schema. False: with *errors, that cannot be. */
bool api_put_schema(struct api_ctx *x, struct request *r, const struct document *d, bool is_key,
                    struct slice schema, struct document_errors *errors);

/* ---- registry.c ---- */
/* Sets x->path and x->registry_context. */
void api_registry_path(struct api_ctx *x);
/* The subject that the path is about, as clients write it; NULL: none. */
struct slice api_registry_subject(struct api_ctx *x);

/* ---- handlers, one file per resource ---- */

/* Of any route that only asks the running node: the name is that of the path, the answer is the
 * JSON that the node writes (node/admin/ask.h). */
void api_ask_node(struct api_ctx *x);

void api_put_history(struct json_writer *w, struct partition_history h); /* the member "history" */
bool api_group_state_ok(struct api_ctx *x); /* of the query; false: answered 400 */
void api_put_authorities(struct api_ctx *x, struct json_writer *w);     /* of this node */
void api_export_tokens(const struct api_ctx *x, struct json_writer *w); /* a member */

/* Shared by the document resources (document.c). */
void api_put_document(struct api_ctx *x, enum document_kind kind);
/* Responds to a deletion: with its plan if the query has report=true, and otherwise with 204. */
api_result_fn api_deletion_result(struct api_ctx *x);
void api_delete_document(struct api_ctx *x, enum document_kind kind);
void api_list_documents(struct api_ctx *x, enum document_kind kind);
void api_get_document(struct api_ctx *x, enum document_kind kind);

/* ---- openapi.c ---- */
void api_openapi(struct api_ctx *x, const struct api_route *routes, size_t n);
/* Copies the document, with schemas that client generators can use (openapi_spelling.c). */
void api_openapi_spell(struct json_writer *w, struct slice document);

/* ---- routes.c ---- */
const struct api_route *api_routes(size_t *n);

#endif
