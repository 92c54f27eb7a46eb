/* A sequence of steps, each of which starts any number of requests and names the step that runs
 * when all of them have ended:
 *
 *     job->metadata = task_ask_source(t, SOURCE_ANY_BROKER, WIRE_METADATA, body);
 *     task_then(t, read_metadata);
 *
 * Bodies must stay valid until then, so they are usually in the task's arena. Replies are valid
 * until task_reset. Only a limited number of requests is in flight at once. */
#ifndef MIRROR_TASK_H
#define MIRROR_TASK_H

#include "catalogue/request.h"
#include "events/client/client.h"
#include "mirror/source/source.h"

#include <sys/queue.h>

struct task_reply {
    void *response; /* struct wire_..._response, or NULL; the catalogue sends none */
    const struct mirror_problem *problem; /* NULL if the request got its response or took effect */
    int16_t version;
    uint64_t catalogue_version; /* after a request to the catalogue */
    bool has_changed;           /* that request has changed the catalogue */
    bool is_transient;          /* the catalogue has rejected it, but may accept it later */
};

/* Whether a request that the catalogue has rejected should be repeated before it is reported. */
bool task_result_is_transient(const struct result *result);

typedef void task_step(void *owner);

struct task {
    struct gateway *gateway;
    struct source *source; /* borrowed */
    void *owner;
    struct arena arena;

    STAILQ_HEAD(, task_call) calls;
    struct task_call *unsent; /* the first one */
    size_t in_flight;
    task_step *next;
    struct gateway_timer timer;
};

#define TASK_NEW(t, type, n) ((type *)arena_zalloc(&(t)->arena, (size_t)(n), sizeof(type)))

void task_init(struct task *t, struct gateway *g, struct source *source, void *owner);
/* Cancels the requests and the next step, and frees all memory. The task can be used again. A step
 * may call this, and may then free the task. */
void task_reset(struct task *t);

struct task_reply *task_ask_source(struct task *t, int32_t broker, int16_t api_key,
                                   const void *body);
struct task_reply *task_call_source(struct task *t, struct source_request request);
/* A request to a broker of this cluster, as the gateway's own caller. */
struct task_reply *task_call_broker(struct task *t, struct call_request request);
struct task_reply *task_ask_node(struct task *t, int32_t node, int16_t api_key, int16_t version,
                                 const void *body);
struct task_reply *task_ask_catalogue(struct task *t, struct request *request); /* takes it */

/* The step never runs before these functions have returned. */
void task_then(struct task *t, task_step *next);
void task_pause(struct task *t, int64_t delay_ms, task_step *next); /* no request is pending */

#endif
