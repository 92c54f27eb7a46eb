/* A schema registry that is compatible with Confluent's clients and tools
 * (docs/reference/registry.md). The module is pure: given a call and the view, it returns either
 * a response or a change for the catalogue to decide, whose result then yields the response.
 * controlplane/api serves it. */
#ifndef REGISTRY_REGISTRY_H
#define REGISTRY_REGISTRY_H

#include "base/arena.h"
#include "base/bytes.h"
#include "catalogue/request.h"
#include "catalogue/schemas/subjects.h"

enum registry_operation {
#define REGISTRY_ROUTE(operation, ...) REGISTRY_##operation,
#include "registry/routes.def"
#undef REGISTRY_ROUTE
    REGISTRY_OPERATIONS
};

#define REGISTRY_CONTENT_TYPE       "application/vnd.schemaregistry.v1+json"
#define REGISTRY_OTHER_CONTENT_TYPE "application/vnd.schemaregistry+json"
enum { REGISTRY_PARAMS_MAX = 2 };

/* Which versions of a subject the caller may read. */
enum registry_reading {
    REGISTRY_READS,        /* all */
    REGISTRY_READS_SHARED, /* those that another version shares with it (references.c) */
    REGISTRY_READS_NONE,   /* a Grant denies it */
};

struct registry_call {
    enum registry_operation operation;
    struct slice context;                    /* from /contexts/{context}; NULL: none */
    struct slice param[REGISTRY_PARAMS_MAX]; /* path parameters, decoded */
    struct slice query, body;
    struct slice client; /* the client program's own name; may be NULL */
    bool trusted;        /* the caller presented the admin token */
    bool is_lookup;      /* see registry_answer.is_no_lookup */
    int64_t now_ms;
    /* Filters lists: may the caller see this subject? NULL: all are visible. */
    bool (*sees)(void *sees_arg, struct slice subject);
    void *sees_arg;
    /* Do the caller's own permissions allow registering under this subject? NULL: they allow all.
     */
    bool (*may_write)(void *sees_arg, struct slice subject);
    enum registry_reading (*reading)(void *sees_arg, struct slice subject); /* NULL: it reads all */
    bool (*administers)(void *sees_arg); /* is the caller an administrator? NULL: no */
};

struct registry_answer {
    int status;
    struct bytes body; /* JSON; owned by the caller */
    /* If not NULL, there is no response yet: the catalogue decides this change, and
     * registry_result creates the response. It and everything that it points to are in the
     * arena. */
    struct request_subject *change;
    /* With is_lookup: there is no response, because the schema would have to be checked for
     * compatibility, or compared with many versions. */
    bool is_no_lookup;
    /* The response body if the change succeeds; NULL: derive it from the result. */
    struct slice done;
    /* Set for a compatible proposal that this topic's policy accepts immediately. */
    const struct view_topic *accept;
    bool is_key;
    /* With `accept`, for a new version of a record type: the contract's next schema. `change` is
     * then the registration that follows. */
    struct slice accept_schema;
};

/* The schema that the topic's values get if a proposal with this self-contained text is accepted.
 * For a record type, that is the contract's list with the type replaced. */
struct slice registry_with_type(const struct view *v, const struct view_topic *t,
                                struct slice proposed, struct arena *a);

void registry_call(const struct view *v, const struct registry_call *call, struct arena *a,
                   struct registry_answer *out);
/* `change` and `done` come from registry_call's output, or are copies. The view must include the
 * change. */
void registry_result(const struct view *v, const struct request_subject *change, struct slice done,
                     const struct result *r, struct arena *a, struct registry_answer *out);

/* Does the call register or look up a Protobuf file under a subject that the caller may not write,
 * while a topic to which it may write imports a file of that name? */
bool registry_is_import(const struct view *v, const struct registry_call *call, struct arena *a);
/* Responds to such a call from the contracts' files. It never asks for a change. */
void registry_call_import(const struct view *v, const struct registry_call *call, struct arena *a,
                          struct registry_answer *out);

/* Does the call ask for a version that the caller may read only because another refers to it? For
 * a lookup: does the subject have such a version? registry_find_shared must then respond. */
bool registry_asks_for_shared(const struct view *v, const struct registry_call *call,
                              struct arena *a);
/* Looks a schema up among those versions. It never asks for a change. */
void registry_find_shared(const struct view *v, const struct registry_call *call, struct arena *a,
                          struct registry_answer *out);

/* Does the path belong to the registry, so that errors must use its format? */
bool registry_has_path(struct slice path);
/* {"error_code":..,"message":..}, and no other member. */
void registry_put_error(struct bytes *out, int error_code, struct slice message);
/* Maps an error from another module to a registry error code. */
int registry_error_code(int status, struct slice problem_code);

/* Rewrites the call if the path's subject stands for something else: an alias for its target, or
 * __GLOBAL for the whole registry. Permissions are checked after this. */
void registry_redirect(const struct view *v, struct registry_call *call, struct arena *a);
/* Returns "orders-value", or ":.dev:orders-value" outside the default context. */
struct slice registry_subject_name(const struct registry_call *call, struct arena *a);

#endif
