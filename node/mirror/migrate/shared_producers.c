/* A producer has written if its state in some partition differs from that of the previous round.
 * The timestamps of its records are not compared with any clock. */
#include "mirror/migrate/shared_producers.h"

#include "policy/limits.h"

struct source_producer {
    int64_t id;
    int64_t active_ms;  /* when it was last seen to have written */
    struct slice topic; /* where; empty: it was only seen for the first time */
    bool is_transactional;
    bool is_unobserved; /* the source has not described `topic`, so it may have written there */
};

struct producer_state {
    struct wire_describe_producers_response_producer seen;
    int32_t partition;
    struct source_producer *producer;
    struct producer_state *next; /* in the topic */
};

struct producers_of_topic {
    int32_t missing_n; /* partitions that the source has not described */
    struct producer_state *first;
};

struct state_key {
    uint8_t bytes[12 + POLICY_TOPIC_NAME_MAX];
};

/* What one round has found. Everything is in the arena. */
struct producer_census {
    struct arena arena;
    struct map states, producers, topics;
    int64_t began_ms;
};

struct leader_question {
    int32_t leader;
    struct wire_describe_producers_request body;
    struct task_reply *reply;
};

struct shared_producers {
    struct job job;
    struct task_reply *metadata;
    struct leader_question *question;
    int32_t questions_n;
    struct producer_census last;
};

static void census_init(struct producer_census *c, const struct job *j)
{
    arena_init(&c->arena, 0);
    map_init(&c->states, gateway_seed(j->run->gateway));
    map_init(&c->producers, gateway_seed(j->run->gateway));
    map_init(&c->topics, gateway_seed(j->run->gateway));
    c->began_ms = j->began_ms;
}

static void free_last_census(struct job *j)
{
    struct producer_census *c = &((struct shared_producers *)j)->last;
    map_free(&c->states);
    map_free(&c->producers);
    map_free(&c->topics);
    arena_free(&c->arena);
}

static void end_census(struct shared_producers *s, const struct producer_census *c)
{
    free_last_census(&s->job);
    s->last = *c;
    job_end_round(&s->job, c->topics.n > 0 ? MIRROR_PRODUCERS_MS : MIRROR_MOVE_MS);
}

static struct source_producer *producer_in(struct shared_producers *s, struct producer_census *c,
                                           int64_t id)
{
    struct slice key = slice_of(&id, sizeof id);
    struct source_producer *p = map_get(&c->producers, key);
    const struct source_producer *old = map_get(&s->last.producers, key);
    if (p)
        return p;
    p = arena_alloc(&c->arena, sizeof *p);
    *p = old ? *old
             : (struct source_producer){.id = id, .active_ms = gateway_now_ms(s->job.run->gateway)};
    p->topic = p->topic.n ? arena_copy(&c->arena, p->topic) : p->topic;
    p->is_unobserved = false;
    map_put(&c->producers, key, p);
    return p;
}

static bool is_same_state(const struct wire_describe_producers_response_producer *a,
                          const struct wire_describe_producers_response_producer *b)
{
    return a->producer_epoch == b->producer_epoch && a->last_sequence == b->last_sequence &&
           a->last_timestamp == b->last_timestamp;
}

static struct slice key_of_state(struct state_key *room, struct slice topic, int32_t partition,
                                 int64_t producer_id)
{
    memcpy(room->bytes, &producer_id, 8);
    memcpy(room->bytes + 8, &partition, 4);
    memcpy(room->bytes + 12, topic.p, topic.n);
    return slice_of(room->bytes, 12 + topic.n);
}

/* A state that is new counts as a write only if the previous round had the whole topic. */
static void count_producer(struct shared_producers *s, struct producer_census *c,
                           struct slice topic, int32_t partition,
                           const struct wire_describe_producers_response_producer *seen)
{
    struct state_key room;
    struct slice key = key_of_state(&room, topic, partition, seen->producer_id);
    struct producers_of_topic *t = map_get(&c->topics, topic);
    const struct producers_of_topic *known = map_get(&s->last.topics, topic);
    const struct producer_state *old = map_get(&s->last.states, key);
    struct source_producer *p = producer_in(s, c, seen->producer_id);
    struct producer_state *state = arena_alloc(&c->arena, sizeof *state);
    bool is_open = seen->current_txn_start_offset >= 0;
    *state = (struct producer_state){*seen, partition, p, t->first};
    t->first = state;
    map_put(&c->states, key, state);
    p->is_transactional |= is_open || seen->coordinator_epoch >= 0;
    if (is_open || (old ? !is_same_state(&old->seen, seen) : known && known->missing_n == 0)) {
        p->active_ms = gateway_now_ms(s->job.run->gateway);
        p->topic = arena_copy(&c->arena, topic);
    }
}

static void count_topic(struct shared_producers *s, struct producer_census *c,
                        const struct wire_describe_producers_response_topic *in)
{
    struct producers_of_topic *t = map_get(&c->topics, in->name);
    for (int32_t i = 0; t && i < in->partitions_n; i++) {
        const struct wire_describe_producers_response_partition *p = &in->partitions[i];
        t->missing_n -= p->error_code == 0;
        for (int32_t k = 0; k < p->active_producers_n && c->states.n < MIRROR_PRODUCERS_MAX; k++)
            count_producer(s, c, in->name, p->partition_index, &p->active_producers[k]);
    }
}

/* A source that lacks the request has no producers to show. */
static void count_leader(struct shared_producers *s, struct producer_census *c,
                         const struct leader_question *q)
{
    const struct wire_describe_producers_response *r = q->reply->response;
    for (int32_t i = 0; r && i < r->topics_n; i++)
        count_topic(s, c, &r->topics[i]);
    if (r || strcmp(q->reply->problem->code, "link.protocol") != 0)
        return;
    for (int32_t i = 0; i < q->body.topics_n; i++) {
        struct producers_of_topic *t = map_get(&c->topics, q->body.topics[i].name);
        t->missing_n -= q->body.topics[i].partition_indexes_n;
    }
}

/* The producers of a partition that the source has not described may still be writing to it. */
static void keep_unobserved(struct shared_producers *s, struct producer_census *c,
                            struct slice topic)
{
    const struct producers_of_topic *t = map_get(&c->topics, topic);
    const struct producers_of_topic *known = map_get(&s->last.topics, topic);
    if (!t || t->missing_n <= 0 || !known)
        return;
    for (const struct producer_state *old = known->first; old && c->states.n < MIRROR_PRODUCERS_MAX;
         old = old->next) {
        struct state_key room;
        if (map_get(&c->states, key_of_state(&room, topic, old->partition, old->seen.producer_id)))
            continue;
        count_producer(s, c, topic, old->partition, &old->seen);
        struct source_producer *p = t->first->producer;
        p->active_ms = gateway_now_ms(s->job.run->gateway);
        p->topic = arena_copy(&c->arena, topic);
        p->is_unobserved = true;
    }
}

static bool may_exist(const struct wire_metadata_response_topic *t)
{
    return t->error_code != WIRE_E_UNKNOWN_TOPIC_OR_PARTITION && t->name.n > 0 &&
           t->name.n <= POLICY_TOPIC_NAME_MAX;
}

static bool is_usable(const struct wire_metadata_response_topic *t)
{
    return t->error_code == 0 && may_exist(t);
}

static void on_producers_described(void *arg)
{
    struct shared_producers *s = arg;
    const struct wire_metadata_response *m = s->metadata->response;
    struct producer_census c;
    census_init(&c, &s->job);
    for (int32_t i = 0; i < m->topics_n; i++) {
        struct producers_of_topic *t = arena_zalloc(&c.arena, 1, sizeof *t);
        t->missing_n = m->topics[i].error_code ? INT32_MAX : m->topics[i].partitions_n;
        if (may_exist(&m->topics[i]))
            map_put(&c.topics, m->topics[i].name, t);
    }
    for (int32_t i = 0; i < s->questions_n; i++)
        if (s->question[i].reply)
            count_leader(s, &c, &s->question[i]);
    for (int32_t i = 0; i < m->topics_n; i++)
        if (may_exist(&m->topics[i]))
            keep_unobserved(s, &c, m->topics[i].name);
    end_census(s, &c);
}

static void add_led_partitions(struct task *task, struct leader_question *q,
                               const struct wire_metadata_response_topic *t)
{
    struct wire_describe_producers_request_topic *out = &q->body.topics[q->body.topics_n];
    for (int32_t i = 0; is_usable(t) && i < t->partitions_n; i++) {
        if (t->partitions[i].leader_id != q->leader)
            continue;
        if (out->partition_indexes_n == 0)
            out->partition_indexes = TASK_NEW(task, int32_t, t->partitions_n - i);
        out->partition_indexes[out->partition_indexes_n++] = t->partitions[i].partition_index;
    }
    out->name = t->name;
    q->body.topics_n += out->partition_indexes_n > 0;
}

static void describe_producers(void *arg)
{
    struct shared_producers *s = arg;
    struct task *task = &s->job.task;
    const struct wire_metadata_response *m = s->metadata->response;
    if (!m) { /* the last census stays, and proves no more than it did */
        job_end_round(&s->job, MIRROR_PRODUCERS_MS);
        return;
    }
    s->question = TASK_NEW(task, struct leader_question, m->brokers_n + 1);
    s->questions_n = m->brokers_n;
    for (int32_t i = 0; i < m->brokers_n; i++) {
        struct leader_question *q = &s->question[i];
        q->leader = m->brokers[i].node_id;
        q->body.topics =
            TASK_NEW(task, struct wire_describe_producers_request_topic, m->topics_n + 1);
        for (int32_t k = 0; k < m->topics_n; k++)
            add_led_partitions(task, q, &m->topics[k]);
        if (q->body.topics_n > 0)
            q->reply = task_ask_source(task, q->leader, WIRE_DESCRIBE_PRODUCERS, &q->body);
    }
    task_then(task, on_producers_described);
}

static bool is_written_at_source(const struct link_status *s)
{
    return s->state < LINK_PROMOTED;
}

static void begin_census(void *arg)
{
    struct shared_producers *s = arg;
    const struct view_topic **topic;
    size_t n = job_topics(&s->job, is_written_at_source, &topic);
    bool is_needed = false;
    for (size_t i = 0; i < n; i++) {
        const struct link_status *status = &topic[i]->link->status;
        is_needed |= status->handover.quiet_ms > 0 &&
                     (status->state == LINK_PROMOTING || status->state == LINK_SEALED);
    }
    if (!is_needed) {
        struct producer_census none;
        census_init(&none, &s->job);
        end_census(s, &none);
        return;
    }
    struct wire_metadata_request *body = run_metadata(&s->job.task, n);
    for (size_t i = 0; i < n; i++)
        body->topics[body->topics_n++].name = topic[i]->name;
    s->metadata = task_ask_source(&s->job.task, SOURCE_ANY_BROKER, WIRE_METADATA, body);
    task_then(&s->job.task, describe_producers);
}

struct job *shared_producers_new(struct link_run *run)
{
    struct shared_producers *s = job_new(run, sizeof *s, begin_census);
    s->job.close = free_last_census;
    census_init(&s->last, &s->job);
    return &s->job;
}

bool shared_producers_hold_up(const struct job *j, const struct view_topic *t,
                              struct mirror_problem *why)
{
    const struct producer_census *c = &((const struct shared_producers *)j)->last;
    const struct link_handover *options = &t->link->status.handover;
    const struct producers_of_topic *found = map_get(&c->topics, t->name);
    bool is_unknown = !found || found->missing_n > 0;
    for (const struct producer_state *s = found ? found->first : NULL; s; s = s->next) {
        const struct source_producer *p = s->producer;
        if (c->began_ms - p->active_ms >= options->quiet_ms ||
            !(p->is_transactional || options->awaits_producers))
            continue;
        is_unknown = true;
        if (p->topic.n == 0 || slice_eq(p->topic, t->name))
            continue;
        mirror_problem_set(why, "link.shared-producer",
                           "%sits %sproducer %lld still writes to %.*s%s",
                           p->is_unobserved ? "the source does not tell whether " : "",
                           p->is_transactional ? "transactional " : "", (long long)p->id,
                           SLICE_FMT(p->topic), p->is_unobserved ? "" : " at the source");
        return true;
    }
    if (is_unknown)
        mirror_problem_set(why, "link.writing", "its producers at the source are being watched");
    return is_unknown;
}
