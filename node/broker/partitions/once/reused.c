#include "broker/partitions/once/reused.h"

#include "admit/reused.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "broker/catalogue_wait.h"
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/team_storage.h"
#include "catalogue/redrive/resolved.h"

enum {
    REUSED_PAUSE_MS = 50,     /* while a new quarantine does not have its leader yet */
    REUSED_REFUSAL_MS = 5000, /* until a refused quarantine is requested again */
};

/* In the append's arena. It outlives the job's results, which every new view replaces. */
struct reused_wait {
    struct produce_part *part;
    struct broker_timer pause;
    int64_t until_ms; /* when the part gives up, unless more of its records are kept */
    bool has_failed, has_requested;
    bool *is_kept; /* by the record's place in the batch as it came */
    /* Of the pending call: */
    int32_t *sending; /* indexes in the job */
    size_t sending_n;
};

static const struct topic_row *quarantine_of(const struct broker *b, const struct partition *p)
{
    const struct view_topic *q = view_quarantine(b->view, p->topic->view);
    return q && q->partitions_n > 0 ? topic_by_name(b, q->name) : NULL;
}

/* ---- records that were kept recently ---- */

/* Changes when records may have been removed from the quarantine's partition on request. */
static uint64_t quarantine_state(const struct topic_row *q, const struct partition *p)
{
    const struct view_topic *t = q->view;
    int32_t index = p->index % t->partitions_n;
    uint64_t state =
        hash_bytes(slice_of(t->id.bytes, sizeof t->id.bytes), (uint64_t)p->emptied_offset);
    state = random_mix(state + (uint64_t)view_resolved_serial(t, index));
    return random_mix(state + (uint64_t)(index < t->cuts_n ? t->cut[index].offset : 0));
}

static uint64_t record_hash(const struct admit_id *id, uint64_t seed)
{
    return hash_bytes(slice_of(id->bytes, sizeof id->bytes), random_mix(seed + id->digest));
}

/* A large batch displaces its own records from the table, so it also has an entry as a whole. */
static uint64_t set_hash(const struct admit_job *job, const int32_t *index, size_t n, uint64_t seed)
{
    for (size_t i = 0; i < n; i++)
        seed = record_hash(&job->id_of[index[i]], seed);
    return seed;
}

/* The copy must be durable, and stay for longer than it is remembered. */
static void remember_kept(struct broker *b, const struct produce_part *part, uint64_t hash)
{
    int64_t retention_ms = part->partition->topic->view->retention_ms;
    int64_t time_ms =
        retention_ms < 0 ? REUSED_RECENT_MS : min_i64(REUSED_RECENT_MS, retention_ms / 2);
    if (!(part->batch.attributes & WIRE_BATCH_TRANSACTIONAL))
        reused_recent_add(&b->partitions.reused, hash, b->now_ms + time_ms);
}

/* ---- waiting ---- */

static void resume_part(struct broker *b, struct produce_part *part)
{
    ASSERT(part->state == PART_QUARANTINING && part->partition->admission.first == part);
    part->state = PART_JUDGED;
    partition_note(b, part->partition, CHANGED_HEAD);
}

static void pause_ended(struct broker *b, struct broker_timer *timer)
{
    resume_part(b, OWNER_OF(timer, struct reused_wait, pause)->part);
}

static enum once_result pause_part(struct broker *b, struct reused_wait *w)
{
    w->part->state = PART_QUARANTINING;
    broker_timer_set(b, &w->pause, REUSED_PAUSE_MS);
    return ONCE_WAIT;
}

bool reused_is_pausing(const struct produce_part *part)
{
    return part->reused && broker_timer_is_set(&part->reused->pause);
}

void reused_cancel(struct broker *b, struct produce_part *part)
{
    if (part->reused)
        broker_timer_stop(b, &part->reused->pause);
}

static struct reused_wait *wait_of(const struct broker *b, struct produce_part *part)
{
    struct arena *a = part->append->arena;
    size_t records_n = (size_t)part->batch.records_count;
    if (part->reused)
        return part->reused;
    part->reused = arena_alloc(a, sizeof *part->reused);
    *part->reused = (struct reused_wait){.part = part,
                                         .pause.fire = pause_ended,
                                         .until_ms = b->now_ms + BROKER_QUARANTINE_WAIT_MS,
                                         .is_kept = arena_zalloc(a, records_n, sizeof(bool)),
                                         .sending = arena_zalloc(a, records_n, sizeof(int32_t))};
    return part->reused;
}

/* ---- keeping ---- */

/* A sender without clearance may be able to read the ledger. */
static void log_records(struct broker *b, struct produce_part *part, const int32_t *index, size_t n,
                        bool are_kept)
{
    struct admit_refusal first;
    if (part->hides_reuse || n == 0)
        return;
    admit_describe_reused(part->job, broker_scratch(b), index, 1, &first);
    produce_log_reused(b, part, &first, (uint32_t)n, are_kept);
}

static void records_kept(struct broker *b, struct peer_call *call, int16_t error,
                         struct slice response)
{
    struct produce_part *part = call->arg;
    struct reused_wait *w = part->reused;
    const struct topic_row *q = quarantine_of(b, part->partition);
    (void)response;

    /* A new quarantine's leader may learn of it later than this node. */
    if (error == WIRE_E_NOT_LEADER_OR_FOLLOWER || error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION) {
        (void)pause_part(b, w);
        return;
    }
    w->has_failed = error != 0 || !q;
    if (!w->has_failed) {
        uint64_t state = quarantine_state(q, part->partition);
        for (size_t i = 0; i < w->sending_n; i++) {
            w->is_kept[admit_place(part->job, w->sending[i])] = true;
            remember_kept(b, part, record_hash(&part->job->id_of[w->sending[i]], state));
        }
        log_records(b, part, w->sending, w->sending_n, true);
        w->until_ms = b->now_ms + BROKER_QUARANTINE_WAIT_MS;
    }
    resume_part(b, part);
}

/* The records go the way of any invalid ones, because they cannot be kept. */
static enum once_result make_invalid(struct admit_job *job, const int32_t *index, size_t n)
{
    if (!job->seen)
        job->seen = mem_zalloc(job->signatures_n, sizeof *job->seen);
    for (size_t i = 0; i < n; i++)
        job->seen[index[i]] = VERDICT_ONCE_ID_REUSED;
    return ONCE_JUDGE;
}

/* Under this key, the table of recent records also remembers that the topic gets no quarantine. */
static uint32_t refusal_key(const struct topic_row *t)
{
    return (uint32_t)hash_bytes(t->name, t->view->version);
}

static void quarantine_created(struct broker *b, struct request_row *row, uint32_t key,
                               const struct result *r)
{
    (void)row;
    if (r->code)
        log_event(LOG_WARN, "broker", "a quarantine cannot be created", LOG_T("why", r->message));
    if (r->code && r->code != ERR_UNAVAILABLE)
        reused_recent_add(&b->partitions.reused, key, b->now_ms + REUSED_REFUSAL_MS);
}

static void request_quarantine(struct broker *b, struct reused_wait *w)
{
    if (w->has_requested)
        return;
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = arena_copy(&r->arena, w->part->partition->topic->name);
    r->topic.partitions = REQUEST_QUARANTINE;
    w->has_requested =
        catalogue_ask(b, r, NULL, refusal_key(w->part->partition->topic), quarantine_created);
}

/* Lists the records that have no copy in the quarantine yet in w->sending. */
static void select_unkept(const struct broker *b, struct reused_wait *w, const int32_t *index,
                          size_t n, uint64_t state)
{
    const struct admit_job *job = w->part->job;
    const struct reused_recent *recent = &b->partitions.reused;
    w->sending_n = 0;
    if (reused_recent_has(recent, set_hash(job, index, n, state), b->now_ms))
        return;
    for (size_t i = 0; i < n; i++)
        if (!w->is_kept[admit_place(job, index[i])] &&
            !reused_recent_has(recent, record_hash(&job->id_of[index[i]], state), b->now_ms))
            w->sending[w->sending_n++] = index[i];
}

static enum once_result send_unkept(struct broker *b, struct reused_wait *w,
                                    const struct topic_row *q)
{
    struct produce_part *part = w->part;
    const struct partition *p = part->partition;
    if (!part_is_redrive(part) && !team_storage_can_keep(q))
        return make_invalid(part->job, w->sending, w->sending_n);
    struct buf *batch = admit_split_reused(part->job, broker_scratch(b), w->sending, w->sending_n,
                                           plog_end_offset(p->log), &w->sending_n);
    if (!batch)
        return make_invalid(part->job, w->sending, 1);
    bool is_sent = quarantine_call(b, part, q, buf_bytes(batch), p->leader_epoch, records_kept);
    if (is_sent)
        team_storage_add_kept(b, q, batch->n);
    buf_unref(batch);
    return is_sent ? ONCE_WAIT : pause_part(b, w);
}

/* Returns ONCE_STORE when all records are in the quarantine. */
static enum once_result keep_records(struct broker *b, struct produce_part *part,
                                     const int32_t *index, size_t n, const char **why)
{
    struct reused_wait *w = wait_of(b, part);
    const struct topic_row *q = quarantine_of(b, part->partition);
    *why = "a record has a reused ID, and the quarantine cannot accept it now; try again";
    if (!q &&
        reused_recent_has(&b->partitions.reused, refusal_key(part->partition->topic), b->now_ms))
        return make_invalid(part->job, index, n);
    if (!q) {
        request_quarantine(b, w);
        return b->now_ms < w->until_ms ? pause_part(b, w) : ONCE_PUT_OFF;
    }
    uint64_t state = quarantine_state(q, part->partition);
    select_unkept(b, w, index, n, state);
    if (w->sending_n == 0) {
        uint64_t hash = set_hash(part->job, index, n, state);
        if (w->is_kept[admit_place(part->job, index[0])] &&
            !reused_recent_has(&b->partitions.reused, hash, b->now_ms))
            remember_kept(b, part, hash);
        return ONCE_STORE;
    }
    return w->has_failed || b->now_ms >= w->until_ms ? ONCE_PUT_OFF : send_unkept(b, w, q);
}

/* While the cluster has a node of release 0.7.0, only the ledger tells of the records. */
static void log_unkept(struct broker *b, struct produce_part *part, const int32_t *index, size_t n)
{
    struct reused_wait *w = wait_of(b, part);
    select_unkept(b, w, index, n, 0);
    log_records(b, part, w->sending, w->sending_n, false);
    for (size_t i = 0; i < n; i++)
        w->is_kept[admit_place(part->job, index[i])] = true;
}

static bool sender_reports(const struct produce_part *part)
{
    return !part->hides_reuse && part->acks != 0 &&
           (outcomes_are_wanted(part) || part->append->rejects_reused);
}

enum once_result reused_keep(struct broker *b, struct produce_part *part, const int32_t *index,
                             size_t n, const char **why)
{
    struct admit_job *job = part->job;
    ASSERT(n > 0 && job->refusals_n == 0);
    if (job->corrects) /* its original stays where it is */
        return make_invalid(job, index, n);
    if (sender_reports(part) && n > ADMIT_REFUSALS_MAX) /* it sends the others again */
        n = ADMIT_REFUSALS_MAX;
    enum once_result result = ONCE_STORE;
    if (view_allows(b->view, FEATURE_REUSED_IDS))
        result = keep_records(b, part, index, n, why);
    else
        log_unkept(b, part, index, n);
    if (result != ONCE_STORE || !sender_reports(part))
        return result;
    job->refusal = mem_realloc(job->refusal, n * sizeof *job->refusal);
    job->refusals_n = n;
    admit_describe_reused(job, broker_scratch(b), index, n, job->refusal);
    return ONCE_REUSED;
}
