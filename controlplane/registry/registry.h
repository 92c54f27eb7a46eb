/* The schema registry as Confluent's clients and tools know it (docs/reference/registry.md), pure:
 * a call and the view in; out comes an answer, or a change that the catalogue decides on, whose
 * result makes the answer. controlplane/api mounts it. */
#ifndef REGISTRY_REGISTRY_H
#define REGISTRY_REGISTRY_H

#include "base/arena.h"
#include "base/bytes.h"
#include "catalogue/request.h"
#include "catalogue/subjects.h"

enum registry_operation {
#define REGISTRY_ROUTE(operation, ...) REGISTRY_##operation,
#include "registry/routes.def"
#undef REGISTRY_ROUTE
    REGISTRY_OPERATIONS
};

#define REGISTRY_CONTENT_TYPE       "application/vnd.schemaregistry.v1+json"
#define REGISTRY_OTHER_CONTENT_TYPE "application/vnd.schemaregistry+json"
enum { REGISTRY_PARAMS_MAX = 2 };

struct registry_call {
    enum registry_operation operation;
    struct slice context;                    /* of a path below /contexts/{context}; NULL: none */
    struct slice param[REGISTRY_PARAMS_MAX]; /* of the path, decoded */
    struct slice query, body;
    struct slice client; /* the program that asks, as it calls itself; may be NULL */
    bool trusted;        /* it has shown the operators' token */
    int64_t now_ms;
    /* For lists: may who asks see this subject? NULL: all. */
    bool (*sees)(void *sees_arg, struct slice subject);
    void *sees_arg;
};

struct registry_answer {
    int status;
    struct bytes body; /* JSON; owned by the caller */
    /* Not NULL: there is no answer yet. The catalogue decides, and registry_result answers. In the
     * arena, like all that it points to. */
    struct request_subject *change;
    /* Where the change is done: what the answer is, or NULL: it comes from the result. */
    struct slice done;
    /* With a proposal: a policy wants it to be accepted at once, for it is compatible. */
    const struct view_topic *accept;
    bool is_key;
};

void registry_call(const struct view *v, const struct registry_call *call, struct arena *a,
                   struct registry_answer *out);
/* `change` and `done` are those of the answer before, or copies. The view has the change. */
void registry_result(const struct view *v, const struct request_subject *change, struct slice done,
                     const struct result *r, struct arena *a, struct registry_answer *out);

/* Does the path belong to the registry, so that what goes wrong is told in its form? */
bool registry_has_path(struct slice path);
/* {"error_code":..,"message":..}, and no other member. */
void registry_put_error(struct bytes *out, int error_code, struct slice message);
/* The registry's number for a problem that another part of the program has. */
int registry_error_code(int status, struct slice problem_code);

/* Where the path's subject stands for another, puts that into the call: an alias for its subject,
 * __GLOBAL for the whole registry. Permissions are checked after this. */
void registry_redirect(const struct view *v, struct registry_call *call, struct arena *a);
/* "orders-value", or ":.dev:orders-value" in another context than the default one. */
struct slice registry_subject_name(const struct registry_call *call, struct arena *a);

#endif
