#include "mirror/migrate/waiting_producers.h"

#include "mirror/job.h"
#include "wire/append.h"

struct waiting_producers {
    struct job job;
    struct task_reply **reply; /* by node; NULL for one that was not asked */
    struct map by_topic;       /* of the last round; the values are in its notes' arena */
};

static bool is_before_promotion(const struct link_status *s)
{
    return s->state < LINK_PROMOTED;
}

static void note_waiting(struct waiting_producers *w, const struct wire_append_response_waiting *in)
{
    struct job *j = &w->job;
    struct arena *a = &j->notes.arena;
    const struct waiting_producer *known = map_get(&w->by_topic, in->topic);
    if (!run_owns(j->run, view_topic_by_name(j->view, in->topic)) ||
        (known && known->waited_ms >= in->waited_ms))
        return;
    struct waiting_producer *p = arena_alloc(a, sizeof *p);
    *p = (struct waiting_producer){arena_copy(a, in->principal), arena_copy(a, in->client_id),
                                   in->waited_ms};
    map_put(&w->by_topic, in->topic, p);
    mirror_problem_set(&job_note(j, in->topic)->waiting, "link.producer-waits",
                       "a producer (%.*s) waits here for the promotion", SLICE_FMT(p->principal));
    if (p->waited_ms >= MIRROR_WAITING_LONG_MS)
        mirror_problem_set(&job_note(j, JOB_LINK)->problem, "link.producer-waits",
                           "a producer has waited for over a minute for the promotion of %.*s, and "
                           "its sends fail when their timeout passes",
                           SLICE_FMT(in->topic));
}

static void forget_waiting(struct job *j)
{
    struct waiting_producers *w = (struct waiting_producers *)j;
    map_free(&w->by_topic);
    map_init(&w->by_topic, gateway_seed(j->run->gateway));
}

/* The producers at a node that does not respond soon turn to another one. */
static void on_waiting_listed(void *arg)
{
    struct waiting_producers *w = arg;
    forget_waiting(&w->job);
    for (size_t i = 0; i < w->job.view->nodes_n; i++) {
        const struct wire_append_response *r = w->reply[i] ? w->reply[i]->response : NULL;
        for (int32_t k = 0; r && k < r->waiting_n; k++)
            note_waiting(w, &r->waiting[k]);
    }
    job_end_round(&w->job, MIRROR_PRODUCERS_MS);
}

static void list_waiting(void *arg)
{
    struct waiting_producers *w = arg;
    struct job *j = &w->job;
    const struct view_topic **topic;
    bool asks = j->run->document->producers == LINK_PRODUCERS_WAIT &&
                job_topics(j, is_before_promotion, &topic) > 0;
    struct wire_append_request *body = TASK_NEW(&j->task, struct wire_append_request, 1);
    *body = wire_append_request_default;
    body->purpose = WIRE_PURPOSE_WAITING;
    w->reply = TASK_NEW(&j->task, struct task_reply *, j->view->nodes_n);
    for (size_t i = 0; asks && i < j->view->nodes_n; i++)
        if (!j->view->node[i].fenced)
            w->reply[i] = task_call_broker(
                &j->task, (struct call_request){.node = j->view->node[i].id,
                                                .api_key = WIRE_APPEND,
                                                .version = WIRE_APPEND_VERSION,
                                                .body = body,
                                                .timeout_ms = MIRROR_WAITING_TIMEOUT_MS});
    task_then(&j->task, on_waiting_listed);
}

struct job *waiting_producers_new(struct link_run *run)
{
    struct waiting_producers *w = job_new(run, sizeof *w, list_waiting);
    w->job.close = forget_waiting;
    map_init(&w->by_topic, gateway_seed(run->gateway));
    return &w->job;
}

const struct waiting_producer *waiting_producer_of(const struct job *j, struct slice topic)
{
    return j ? map_get(&((const struct waiting_producers *)j)->by_topic, topic) : NULL;
}
