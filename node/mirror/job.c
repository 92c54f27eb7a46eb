#include "mirror/job.h"

#include "base/mem.h"
#include "base/minmax.h"

static void notes_init(struct job *j, struct job_notes *n)
{
    arena_init(&n->arena, 0);
    map_init(&n->by_topic, gateway_seed(j->run->gateway));
}

static void notes_free(struct job_notes *n)
{
    map_free(&n->by_topic);
    arena_free(&n->arena);
}

static void begin_round(void *arg)
{
    struct job *j = arg;
    if (!gateway_view_is_confirmed(j->run->gateway)) { /* another node may have taken over */
        task_pause(&j->task, MIRROR_RETRY_MS, begin_round);
        return;
    }
    j->view = view_ref(j->run->view);
    j->began_ms = gateway_now_ms(j->run->gateway);
    if (j->is_paused && j->is_paused(j))
        job_end_round(j, MIRROR_RETRY_MS);
    else
        j->first_step(j);
}

void *job_new(struct link_run *run, size_t size_bytes, task_step *first_step)
{
    struct job *j = mem_zalloc(1, size_bytes);
    j->run = run;
    j->first_step = first_step;
    notes_init(j, &j->notes);
    notes_init(j, &j->last_notes);
    task_init(&j->task, run->gateway, run->source, j);
    task_pause(&j->task, 0, begin_round);
    return j;
}

void job_use_own_source(struct job *j)
{
    j->task.source = source_open(j->run->gateway, &j->run->document->source, j->run->state);
    j->owns_source = true;
}

void job_free(struct job *j)
{
    if (!j)
        return;
    if (j->close)
        j->close(j);
    task_reset(&j->task);
    if (j->owns_source)
        source_close(j->task.source);
    view_unref(j->view);
    notes_free(&j->notes);
    notes_free(&j->last_notes);
    mem_free(j);
}

void job_wake(struct job *j)
{
    if (j && !j->view)
        task_pause(&j->task, 0, begin_round);
}

void job_end_round(struct job *j, int64_t pause_ms)
{
    int64_t took_ms = gateway_now_ms(j->run->gateway) - j->began_ms;
    task_reset(&j->task);
    view_unref(j->view);
    j->view = NULL;
    notes_free(&j->last_notes);
    j->last_notes = j->notes;
    notes_init(j, &j->notes);
    if (pause_ms > 0)
        pause_ms = max_i64(pause_ms, min_i64(took_ms, MIRROR_PAUSE_MAX_MS));
    task_pause(&j->task, pause_ms, begin_round);
}

struct job_note *job_note(struct job *j, struct slice topic)
{
    struct job_note *note = map_get(&j->notes.by_topic, topic);
    if (note)
        return note;
    const struct job_note *last = map_get(&j->last_notes.by_topic, topic);
    note = arena_zalloc(&j->notes.arena, 1, sizeof *note);
    note->since_ms = last && last->problem.code ? last->since_ms : j->began_ms;
    map_put(&j->notes.by_topic, topic, note);
    return note;
}

bool job_has_failed(struct job *j, struct slice topic, const struct task_reply *reply)
{
    if (reply->problem)
        job_note(j, topic)->problem = *reply->problem;
    return reply->problem != NULL;
}

size_t job_topics(struct job *j, bool (*wanted)(const struct link_status *s),
                  const struct view_topic ***out)
{
    size_t n = 0;
    *out = NULL;
    for (size_t i = 0; i < j->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(j->view, i);
        if (!run_owns(j->run, t) || !wanted(&t->link->status))
            continue;
        if (n == 0)
            *out = TASK_NEW(&j->task, const struct view_topic *, j->view->topics_n - i);
        (*out)[n++] = t;
    }
    return n;
}

void job_set_status(struct job *j, const struct view_topic *t, struct link_status status)
{
    (void)task_ask_catalogue(&j->task, run_update(j->run, t, &status, 0, NULL));
}
