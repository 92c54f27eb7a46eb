#include "broker/partitions/forward.h"

#include "base/codec.h"
#include "base/log.h"
#include "broker/catalogue_wait.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/team_storage.h"
#include "policy/delivery/quarantine.h"

enum { FORWARD_PAUSE_MS = 50 }; /* while a new topic does not have its leader yet */

struct forwarded_set {
    uint64_t set;
    struct forwarded_set *next;
};

/* In the append's arena. It outlives the job's results, which every new view replaces. */
struct forwarding {
    struct produce_part *part;
    struct broker_timer pause;
    int64_t until_ms; /* when the part gives up, unless more of its letters are stored */
    bool has_failed;
    uint64_t sending; /* the set of the pending call */
    struct forwarded_set *stored;
};

/* ---- the topics ---- */

static void destination_created(struct broker *b, struct request_row *row, uint32_t part,
                                const struct result *r)
{
    (void)b, (void)row, (void)part;
    if (r->code)
        log_event(LOG_WARN, "broker", "a dead-letter topic cannot be created",
                  LOG_T("why", r->message));
}

static struct slice group_of(const struct produce_part *part, char room[LADDER_NAME_SIZE])
{
    return ladder_group(&part->partition->topic->view->parent, room);
}

/* Returns NULL if the topic does not exist yet. */
static const struct topic_row *destination_of(const struct broker *b,
                                              const struct produce_part *part,
                                              const struct admit_forward *letters)
{
    char group[LADDER_NAME_SIZE];
    const struct view_topic *t =
        view_dead_letters(b->view, letters->origin->name, group_of(part, group));
    return t && t->partitions_n > 0 ? topic_by_name(b, t->name) : NULL;
}

static void request_destinations(struct broker *b, const struct produce_part *part)
{
    char group[LADDER_NAME_SIZE], room[LADDER_NAME_SIZE];
    for (size_t i = 0; i < part->job->forwards_n; i++) {
        const struct admit_forward *letters = &part->job->forward[i];
        if (destination_of(b, part, letters))
            continue;
        struct slice name = ladder_dead_name(letters->origin->name, group_of(part, group), room);
        ASSERT(name.p); /* or the letters would not have been forwarded */
        (void)catalogue_ask(b, dead_letters_request(name, part->append->principal), NULL, 0,
                            destination_created);
    }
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
    resume_part(b, OWNER_OF(timer, struct forwarding, pause)->part);
}

static enum forward_result pause_part(struct broker *b, struct forwarding *f)
{
    f->part->state = PART_QUARANTINING;
    broker_timer_set(b, &f->pause, FORWARD_PAUSE_MS);
    return FORWARD_WAIT;
}

bool forward_is_pausing(const struct produce_part *part)
{
    return part->forwarding && broker_timer_is_set(&part->forwarding->pause);
}

void forward_cancel(struct broker *b, struct produce_part *part)
{
    if (part->forwarding)
        broker_timer_stop(b, &part->forwarding->pause);
}

/* ---- one origin's letters ---- */

static bool is_forwarded(const struct forwarding *f, uint64_t set)
{
    for (const struct forwarded_set *s = f->stored; s; s = s->next)
        if (s->set == set)
            return true;
    return false;
}

/* Gives the batch a producer ID and a sequence number by which its destination recognizes it if the
 * client sends it again.
 *
 * The client may also write to the destination itself, and its own sequence there must not be
 * disturbed, so the ID is another one, except in a transaction, which consists of its ID's batches.
 * Without an ID, equal letters are a repetition only until a batch has been accepted here. */
static void identify_letters(const struct produce_part *part, const struct admit_forward *letters)
{
    const struct partition *p = part->partition;
    const struct wire_batch *sent = &part->batch;
    uint64_t set = hash_bytes(p->topic->name, letters->set + (uint64_t)p->index);
    int64_t id = sent->producer_id;
    int16_t epoch = sent->producer_epoch;
    if (sent->producer_id < 0)
        set = random_mix(set + p->topic->counters.batches_in);
    if (!(sent->attributes & WIRE_BATCH_TRANSACTIONAL)) {
        uint64_t sender = hash_bytes(p->topic->name, (uint64_t)sent->producer_id);
        sender = random_mix(random_mix(sender + (uint64_t)p->index) + (uint64_t)epoch);
        id = (int64_t)(sender >> 2) | QUARANTINE_PRODUCER_ID;
        epoch = 0;
    }
    const struct slice batch = buf_bytes(letters->batch);
    wire_batch_set_producer((uint8_t *)batch.p, batch.n, id, epoch,
                            FORWARD_SEQUENCE_FIRST + (int32_t)(set % FORWARD_SEQUENCES));
}

static void letters_forwarded(struct broker *b, struct peer_call *call, int16_t error,
                              struct slice response)
{
    struct produce_part *part = call->arg;
    struct forwarding *f = part->forwarding;
    (void)response;

    /* A new topic's leader may learn of it later than this node. */
    if (error == WIRE_E_NOT_LEADER_OR_FOLLOWER || error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION) {
        (void)pause_part(b, f);
        return;
    }
    if (error) {
        f->has_failed = true;
    } else {
        struct forwarded_set *s = arena_alloc(part->append->arena, sizeof *s);
        *s = (struct forwarded_set){f->sending, f->stored};
        f->stored = s;
        f->until_ms = b->now_ms + BROKER_QUARANTINE_WAIT_MS;
    }
    resume_part(b, part);
}

static enum forward_result put_off(const struct forwarding *f, const struct admit_forward *letters,
                                   const char *action, const char **why)
{
    *why = arena_printf(f->part->append->arena,
                        "the batch has dead letters of %.*s, whose dead-letter topic cannot be %s "
                        "now; try again",
                        SLICE_FMT(letters->origin->name), action);
    return FORWARD_PUT_OFF;
}

/* Returns FORWARD_DONE if the letters' topic exists and has room. */
static enum forward_result check_destination(struct broker *b, struct forwarding *f,
                                             const struct admit_forward *letters, const char **why)
{
    const struct topic_row *to = destination_of(b, f->part, letters);
    if (!to)
        return b->now_ms < f->until_ms ? pause_part(b, f) : put_off(f, letters, "created", why);
    if (team_storage_can_keep(to))
        return FORWARD_DONE;
    *why = arena_printf(f->part->append->arena,
                        "the team has no room for more dead letters in %.*s: redrive or cut "
                        "those that it has, or raise its Quota",
                        SLICE_FMT(to->name));
    return FORWARD_PUT_OFF;
}

static enum forward_result forward_one(struct broker *b, struct forwarding *f,
                                       const struct admit_forward *letters, const char **why)
{
    struct produce_part *part = f->part;
    const struct topic_row *to = destination_of(b, part, letters);
    ASSERT(to);
    if (f->has_failed || b->now_ms >= f->until_ms)
        return put_off(f, letters, "written", why);
    identify_letters(part, letters);
    f->sending = letters->set;
    if (!quarantine_call(b, part, to, buf_bytes(letters->batch), -1, letters_forwarded))
        return pause_part(b, f);
    team_storage_add_kept(b, to, letters->batch->n);
    return FORWARD_WAIT;
}

/* ---- the batch ---- */

enum forward_result forward_letters(struct broker *b, struct produce_part *part, const char **why)
{
    const struct admit_job *job = part->job;
    if (!job || job->forwards_n == 0)
        return FORWARD_DONE;
    ASSERT(view_is_ladder(part->partition->topic->view) && !job->error);
    if (!part->forwarding) {
        part->forwarding = arena_alloc(part->append->arena, sizeof *part->forwarding);
        *part->forwarding = (struct forwarding){.part = part,
                                                .pause.fire = pause_ended,
                                                .until_ms = b->now_ms + BROKER_QUARANTINE_WAIT_MS};
        request_destinations(b, part);
    }

    /* Nothing is sent until every topic is ready. That can take days, during which each attempt of
     * a producer without an ID would store the letters of the other origins again. */
    const struct admit_forward *next = NULL;
    for (size_t i = 0; i < job->forwards_n; i++) {
        const struct admit_forward *letters = &job->forward[i];
        if (is_forwarded(part->forwarding, letters->set))
            continue;
        enum forward_result result = check_destination(b, part->forwarding, letters, why);
        if (result != FORWARD_DONE)
            return result;
        if (!next)
            next = letters;
    }
    return next ? forward_one(b, part->forwarding, next, why) : FORWARD_DONE;
}

/* An empty batch would count as dead letters in the metrics. It is needed only to remember the
 * sequence numbers of a producer, or for outcomes, which have offsets. */
bool forward_leaves_nothing(const struct produce_part *part)
{
    struct wire_batch kept;
    if (!part->forwarding || part->batch.producer_id >= 0 || part->append->lists_outcomes)
        return false;
    int code = wire_batch_parse(buf_bytes(part->job->kept), &kept, NULL);
    ASSERT(code == 0);
    return kept.records_count == 0;
}
