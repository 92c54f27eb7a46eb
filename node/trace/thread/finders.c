#include "trace/thread/finders.h"

#include "base/codec.h"
#include "threads/thread.h"
#include "threads/worker.h"
#include "trace/finder.h"
#include "trace/thread/broker_call.h"

enum {
    STEP_MS = 50,
    RESPOND_MS = 1000, /* with the progress, if the search has not ended by then */
    UNASKED_MS = 60000,
    WAIT_NS = 2000000,
    IDLE_NS = 1000000000,
    REPLICA_KEY_BYTES = sizeof(struct topic_id) + sizeof(int32_t),
};

/* ---- the host of a step ---- */

struct step {
    struct search_state *state;
    struct map replicas; /* replica_key -> struct listed_replica */
    int64_t until_ms;
};

static struct slice replica_key(const struct topic_id *topic, int32_t partition,
                                uint8_t room[REPLICA_KEY_BYTES])
{
    memcpy(room, topic->bytes, sizeof topic->bytes);
    be32_put(room + sizeof topic->bytes, (uint32_t)partition);
    return slice_of(room, REPLICA_KEY_BYTES);
}

static bool find_replica(void *arg, const struct topic_id *topic, int32_t partition,
                         struct finder_replica *out)
{
    struct step *step = arg;
    const struct replica_list *list = &step->state->list;
    uint8_t room[REPLICA_KEY_BYTES];
    const struct listed_replica *r = map_get(&step->replicas, replica_key(topic, partition, room));
    if (!r || !view_topic_by_id(list->view, topic))
        return false;
    *out = (struct finder_replica){search_state_replica(step->state, (size_t)(r - list->replica)),
                                   r->high_watermark,
                                   r->stable,
                                   r->end,
                                   r->leads,
                                   r->has_tiered,
                                   r->start};
    return true;
}

struct transaction_question {
    const struct plog_id *id;
    int64_t producer_id, offset;
    const char *state;
};

static void read_transaction(void *arg, struct broker *b)
{
    struct transaction_question *q = arg;
    q->state = broker_transaction_state(b, q->id, q->producer_id, q->offset);
}

static const char *find_transaction(void *arg, const struct plog_id *id, int64_t producer_id,
                                    int64_t offset)
{
    struct transaction_question q = {id, producer_id, offset, "open"};
    call_broker(((struct step *)arg)->state->runtime, read_transaction, &q);
    return q.state;
}

static enum tiered_state fetch_blocks(void *arg, struct tiered *s)
{
    return tier_thread_fetch(((struct step *)arg)->state->runtime, s);
}

static const struct commits *current_commits(void *arg)
{
    struct search_state *s = ((struct step *)arg)->state;
    return search_state_read_commits(s) ? s->commits : NULL;
}

static bool step_is_late(void *arg)
{
    return thread_steady_ms() >= ((struct step *)arg)->until_ms;
}

static enum finder_state take_step(struct finder *f, struct search_state *s)
{
    struct step step = {.state = s};
    uint8_t room[REPLICA_KEY_BYTES];
    map_init(&step.replicas, s->list.store_id);
    for (struct listed_replica *r = s->list.replica; r < s->list.replica + s->list.n; r++)
        map_put(&step.replicas, replica_key(&r->topic->id, r->log.id.partition, room), r);
    step.until_ms = thread_steady_ms() + STEP_MS;
    enum finder_state state = finder_step(f, &(struct finder_host){.index = s->index,
                                                                   .disk = &s->disk.disk,
                                                                   .view = s->list.view,
                                                                   .replica = find_replica,
                                                                   .transaction = find_transaction,
                                                                   .fetch = fetch_blocks,
                                                                   .is_late = step_is_late,
                                                                   .commits = current_commits,
                                                                   .arg = &step});
    map_free(&step.replicas);
    return state;
}

/* ---- the table ---- */

static void respond(struct running_finder *r, struct tracer_job **waiting)
{
    struct tracer_job *job = *waiting;
    *waiting = NULL;
    finder_report(r->finder, job->report);
    job->done(job, NULL);
}

static void drop(struct running_finder *r)
{
    for (size_t i = 0; i < FINDER_JOBS_MAX; i++)
        if (r->job[i])
            respond(r, &r->job[i]);
    if (r->finder)
        finder_free(r->finder);
    bytes_free(&r->search);
    *r = (struct running_finder){0};
}

/* The search's own slot, or else a free one, or else that of the stalest search that has ended. */
static struct running_finder *slot_for(struct finders *all, struct slice search)
{
    struct running_finder *spare = NULL;
    for (struct running_finder *r = all->slot; r < all->slot + FINDERS_MAX; r++) {
        if (r->finder && slice_eq(bytes_slice(&r->search), search))
            return r;
        if ((!r->finder || r->is_done) && (!spare || r->asked_ms < spare->asked_ms))
            spare = r;
    }
    if (spare)
        drop(spare);
    return spare;
}

static void reject(struct tracer_job *job, enum err_code code, const char *why)
{
    struct err err;
    err_set(&err, code, "%s", why);
    job->done(job, &err);
}

void finders_submit(struct finders *all, struct search_state *s, struct tracer_job *job)
{
    struct running_finder *r = slot_for(all, job->search);
    if (!r) {
        reject(job, ERR_UNAVAILABLE, "too many searches are pending: try again");
        return;
    }
    if (!r->finder && !search_state_refresh(s)) {
        reject(job, ERR_UNAVAILABLE, "the node is not in service: try again");
        return;
    }
    if (!r->finder && !(r->finder = finder_new(job->search))) {
        reject(job, ERR_INVALID, "this node cannot read the search");
        return;
    }
    if (!r->search.n)
        bytes_add_slice(&r->search, job->search);
    r->asked_ms = thread_steady_ms();
    size_t i = 0;
    while (i < FINDER_JOBS_MAX && r->job[i])
        i++;
    if (i == FINDER_JOBS_MAX || r->is_done)
        respond(r, &job);
    else
        r->job[i] = job;
}

uint64_t finders_work(struct finders *all, struct search_state *s)
{
    enum finder_state state = FINDER_DONE;
    bool is_used = false, is_busy = false;
    for (size_t i = 0; i < FINDERS_MAX; i++) {
        struct running_finder *r = &all->slot[all->turn = (all->turn + 1) % FINDERS_MAX];
        if (!r->finder || r->is_done)
            continue;
        state = s->list.view ? take_step(r->finder, s) : FINDER_WAITS;
        r->is_done = state == FINDER_DONE;
        break;
    }
    if (state == FINDER_STALE) {
        plain_disk_close(&s->disk);
        (void)search_state_refresh(s);
    }
    for (struct running_finder *r = all->slot; r < all->slot + FINDERS_MAX; r++) {
        for (size_t i = 0; i < FINDER_JOBS_MAX; i++)
            if (r->job[i] &&
                (r->is_done || thread_steady_ms() - r->job[i]->submitted_ms >= RESPOND_MS))
                respond(r, &r->job[i]);
        if (r->finder && thread_steady_ms() - r->asked_ms >= UNASKED_MS)
            drop(r);
        is_used |= r->finder != NULL;
        is_busy |= r->finder && !r->is_done;
    }
    if (!is_busy)
        return is_used ? thread_clock_ns() + IDLE_NS : WORKER_FOREVER;
    return thread_clock_ns() + (state == FINDER_WAITS || state == FINDER_STALE ? WAIT_NS : 0);
}

void finders_free(struct finders *all)
{
    for (size_t i = 0; i < FINDERS_MAX; i++)
        drop(&all->slot[i]);
}
