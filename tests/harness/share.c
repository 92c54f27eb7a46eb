/* `cluster_sim --share`: the members of a share group work through jobs. Each has a share session
 * with every leader, as Java's consumer has. They are slow, renew locks, leave and crash. */
#include "harness/jobs.h"
#include "harness/tiered.h"

#include "broker/queues/acknowledge.h"
#include "catalogue/groups/group_settings.h"

#include <stdio.h>

enum {
    SHARE_WORKERS = 3,
    SHARE_HELD_MAX = 64,
    SHARE_LOCK_MS = 800,
    SHARE_VERSION = 2,
    SHARE_HEARTBEAT_US = 400000,
    SHARE_END_ONE_IN = 600, /* ticks at which a worker crashes, and likewise leaves */
    RESOURCE_OF_GROUP = 32,
};

struct worker_session {
    struct line line; /* the first member */
    struct share_worker *worker;
    int32_t epoch; /* of the next request */
    int32_t most;  /* records that the response may have */
    struct job_delivery held[SHARE_HELD_MAX];
    int held_n;
};

struct share_worker {
    struct line line; /* the first member; for heartbeats */
    char id[16];
    int32_t epoch;
    bool is_leaving;
    bool reads[JOBS_PARTITIONS];
    int leader[JOBS_PARTITIONS];
    struct worker_session session[CLUSTER_NODES_MAX];
};

static struct share_play {
    struct jobs *jobs;
    struct line settings;
    bool limits_attempts, limits_locks, is_configured;
    struct share_worker worker[SHARE_WORKERS];
    int lives;
} * share;

/* ---- responses of leaders ---- */

static bool is_failure(struct cluster *c, int16_t error)
{
    if (error && !wire_error_is_retriable(error) && error != WIRE_E_INVALID_RECORD_STATE)
        cluster_violation(c, "a share consumer gets error %d", error);
    return error != 0;
}

static void hear_acknowledged(struct cluster *c, struct worker_session *s, int32_t partition,
                              int16_t error)
{
    bool failed = is_failure(c, error);
    int kept = 0;
    for (const struct job_delivery *d = s->held; d < s->held + s->held_n; d++) {
        if (d->partition != partition || (d->verdict == QUEUE_RENEW && !failed))
            s->held[kept++] = *d;
        else if (!failed)
            job_confirmed(c, share->jobs, d);
    }
    s->held_n = kept;
}

/* Returns -1 if the batches lack the offset. */
static int32_t number_in(struct cluster *c, struct slice batches, int64_t offset)
{
    struct wire_batch b;
    struct admit_cursor cursor;
    for (; wire_batch_parse(batches, &b, NULL) == 0; batches = slice_from(batches, b.bytes.n))
        if (offset >= b.base_offset && offset <= wire_batch_last_offset(&b) &&
            wire_batch_crc_ok(&b) && admit_cursor_open(&cursor, c->scratch, 0, b.bytes) &&
            admit_cursor_at(&cursor, (int32_t)(offset - b.base_offset)))
            return job_number(cursor.record.value);
    return -1;
}

static void hear_records(struct cluster *c, struct worker_session *s,
                         const struct wire_share_fetch_response_partition *p)
{
    if (is_failure(c, p->error_code))
        s->worker->leader[p->partition_index] = -1;
    for (int32_t i = 0; i < p->acquired_records_n; i++) {
        const struct wire_share_acquired *range = &p->acquired_records[i];
        for (int64_t at = range->first_offset; at <= range->last_offset; at++) {
            if (s->most-- <= 0) {
                cluster_violation(c, "a share consumer gets more records than it asked for");
                return;
            }
            struct job_delivery *d = &s->held[s->held_n++];
            *d = (struct job_delivery){
                .partition = p->partition_index, .offset = at, .attempt = range->delivery_count};
            job_delivered(c, share->jobs, d, number_in(c, p->records, at));
        }
    }
}

/* Some records outlast their lock on the last attempt but one, so that the last is made alone. */
static bool session_stalls(const struct worker_session *s)
{
    for (const struct job_delivery *d = s->held; d < s->held + s->held_n; d++)
        if (d->attempt == share->jobs->attempts - 1 && d->offset % 3 == 0)
            return true;
    return false;
}

static void session_heard(struct cluster *c, struct line *l, void *answer)
{
    struct worker_session *s = (struct worker_session *)l;
    const struct wire_share_fetch_response *fetch = l->api == WIRE_SHARE_FETCH ? answer : NULL;
    const struct wire_share_acknowledge_response *ack = fetch ? NULL : answer;
    bool is_slow = !c->ending && cluster_random(c, 20) == 0;
    l->at.wait_until_us = c->now_us + cluster_between(c, 0, is_slow ? SHARE_LOCK_MS * 2000 : 80000);
    if (!answer || (fetch && is_failure(c, fetch->error_code)) ||
        (ack && is_failure(c, ack->error_code))) {
        s->epoch = s->held_n = 0;
        return;
    }
    for (int32_t i = 0; ack && ack->responses_n && i < ack->responses->partitions_n; i++)
        hear_acknowledged(c, s, ack->responses->partitions[i].partition_index,
                          ack->responses->partitions[i].error_code);
    for (int32_t i = 0; fetch && fetch->responses_n && i < fetch->responses->partitions_n; i++) {
        const struct wire_share_fetch_response_partition *p = &fetch->responses->partitions[i];
        hear_acknowledged(c, s, p->partition_index, p->acknowledge_error_code);
        hear_records(c, s, p);
    }
    if (!c->ending && session_stalls(s))
        l->at.wait_until_us = c->now_us + (int64_t)SHARE_LOCK_MS * 1100;
    s->epoch++;
}

/* ---- requests to leaders ---- */

static bool session_reads(const struct worker_session *s, int32_t partition)
{
    const struct share_worker *w = s->worker;
    return w->reads[partition] && w->leader[partition] == s - w->session && !w->is_leaving;
}

/* Names the partitions that the session reads or holds records of, with a verdict for each record.
 */
static struct wire_share_request_topic session_topic(struct cluster *c, struct worker_session *s,
                                                     bool renews)
{
    struct wire_share_request_topic t = {0};
    int8_t *type = arena_alloc(&c->arena, SHARE_HELD_MAX);
    memcpy(t.topic_id, jobs_topic(c, share->jobs)->id.bytes, sizeof t.topic_id);
    t.partitions = arena_zalloc(&c->arena, JOBS_PARTITIONS, sizeof *t.partitions);
    for (int32_t i = 0; i < JOBS_PARTITIONS; i++) {
        struct wire_share_acknowledgement *range =
            arena_zalloc(&c->arena, (size_t)s->held_n + 1, sizeof *range);
        int32_t n = 0;
        for (struct job_delivery *d = s->held; d < s->held + s->held_n; d++) {
            if (d->partition != i)
                continue;
            job_decided(c, share->jobs, d,
                        renews && cluster_random(c, 2) ? QUEUE_RENEW
                                                       : job_draw_verdict(c, share->jobs, d));
            if (n == 0 || range[n - 1].last_offset + 1 != d->offset)
                range[n++] = (struct wire_share_acknowledgement){.first_offset = d->offset,
                                                                 .acknowledge_types = type};
            range[n - 1].last_offset = d->offset;
            range[n - 1].acknowledge_types_n++;
            *type++ = (int8_t)d->verdict;
        }
        if (n > 0 || session_reads(s, i))
            t.partitions[t.partitions_n++] =
                (struct wire_share_request_partition){.partition_index = i,
                                                      .acknowledgement_batches = range,
                                                      .acknowledgement_batches_n = n};
    }
    return t;
}

static bool session_acknowledge(struct cluster *c, struct worker_session *s, int node, bool closes)
{
    bool renews = !closes && cluster_random(c, 3) == 0;
    if (closes && cluster_random(c, 2))
        s->held_n = 0; /* closing gives them back */
    s->epoch = closes ? -1 : s->epoch;
    struct wire_share_request_topic topic = session_topic(c, s, renews);
    struct wire_share_acknowledge_request req = {.group_id = slice_str(share->jobs->group),
                                                 .member_id = slice_str(s->worker->id),
                                                 .share_session_epoch = s->epoch,
                                                 .is_renew_ack = renews,
                                                 .topics = &topic,
                                                 .topics_n = 1};
    return line_ask(c, &s->line, node, WIRE_SHARE_ACKNOWLEDGE, SHARE_VERSION, &req);
}

static bool session_fetch(struct cluster *c, struct worker_session *s, int node)
{
    int32_t others[JOBS_PARTITIONS];
    struct wire_share_request_topic topic = session_topic(c, s, false);
    struct wire_share_fetch_request_forgotten_topic forgotten = {.partitions = others};
    struct wire_share_fetch_request req = {.group_id = slice_str(share->jobs->group),
                                           .member_id = slice_str(s->worker->id),
                                           .share_session_epoch = s->epoch,
                                           .max_wait_ms = 400,
                                           .topics = &topic,
                                           .topics_n = 1,
                                           .forgotten_topics_data = &forgotten,
                                           .forgotten_topics_data_n = 1};
    req.max_bytes = cluster_random(c, 4) ? 1 << 20 : 200;
    req.max_records = (int32_t)cluster_between(c, 1, 8);
    req.share_acquire_mode = (int8_t)cluster_random(c, 2);
    s->most = req.share_acquire_mode ? req.max_records : SHARE_HELD_MAX / 2;
    memcpy(forgotten.topic_id, topic.topic_id, sizeof topic.topic_id);
    for (int32_t i = 0; i < JOBS_PARTITIONS; i++)
        if (!session_reads(s, i))
            others[forgotten.partitions_n++] = i;
    return line_ask(c, &s->line, node, WIRE_SHARE_FETCH, SHARE_VERSION, &req);
}

static void session_tick(struct cluster *c, struct worker_session *s, int node)
{
    bool reads = session_reads(s, 0) || session_reads(s, 1);
    if (!line_is_free(c, &s->line) || (!reads && s->epoch == 0))
        return;
    bool fetches = reads && (s->held_n == 0 || cluster_random(c, 2));
    if (!(fetches ? session_fetch(c, s, node) : session_acknowledge(c, s, node, !reads)))
        s->epoch = s->held_n = 0;
}

/* ---- membership ---- */

static void heartbeat_heard(struct cluster *c, struct line *l, void *answer)
{
    struct share_worker *w = (struct share_worker *)l;
    const struct wire_share_group_heartbeat_response *r = answer;
    l->at.wait_until_us = c->now_us + SHARE_HEARTBEAT_US / 4;
    if (!r || l->api == WIRE_FIND_COORDINATOR || w->epoch < 0)
        return;
    if (r->error_code == WIRE_E_UNKNOWN_MEMBER_ID || r->error_code == WIRE_E_FENCED_MEMBER_EPOCH) {
        w->epoch = 0;
        return;
    }
    if (is_failure(c, r->error_code))
        return;
    l->at.wait_until_us = c->now_us + SHARE_HEARTBEAT_US;
    w->epoch = r->member_epoch;
    if (!r->assignment)
        return;
    const struct wire_share_group_heartbeat_response_topic *t = r->assignment->topic_partitions;
    memset(w->reads, 0, sizeof w->reads);
    for (int32_t i = 0; r->assignment->topic_partitions_n && i < t->partitions_n; i++)
        w->reads[t->partitions[i]] = true;
}

static void share_worker_start(struct cluster *c, struct share_worker *w)
{
    caller_again(c, &w->line.at, 0);
    for (int i = 0; i < c->nodes; i++)
        caller_again(c, &w->session[i].line.at, 0);
    *w = (struct share_worker){.line.heard = heartbeat_heard, .leader = {-1, -1}};
    (void)snprintf(w->id, sizeof w->id, "m%d", ++share->lives);
    for (int i = 0; i < c->nodes; i++) {
        w->session[i].line.heard = session_heard;
        w->session[i].worker = w;
    }
}

static void share_worker_tick(struct cluster *c, struct share_worker *w)
{
    struct slice topic = slice_str(share->jobs->topic);
    struct wire_share_group_heartbeat_request req = wire_share_group_heartbeat_request_default;
    bool must_stop = jobs_are_being_reset(share->jobs);
    w->is_leaving |= must_stop || (!c->ending && cluster_random(c, SHARE_END_ONE_IN) == 0);
    for (int32_t i = 0; i < JOBS_PARTITIONS; i++)
        if (w->leader[i] < 0 || cluster_random(c, 60) == 0)
            w->leader[i] = jobs_leader(c, share->jobs, i);
    for (int i = 0; i < c->nodes; i++)
        session_tick(c, &w->session[i], i);
    bool is_free = line_is_free(c, &w->line), has_left = is_free && w->epoch < 0;
    if (!must_stop && (has_left || (!c->ending && cluster_random(c, SHARE_END_ONE_IN) == 0)))
        share_worker_start(c, w);
    if (!is_free || has_left)
        return;
    req.group_id = slice_str(share->jobs->group);
    req.member_id = slice_str(w->id);
    req.member_epoch = w->epoch = w->is_leaving ? -1 : w->epoch;
    req.subscribed_topic_names = &topic;
    req.subscribed_topic_names_n = w->epoch == 0 ? 1 : -1;
    line_ask(c, &w->line, jobs_coordinator(c, share->jobs, &w->line), WIRE_SHARE_GROUP_HEARTBEAT, 1,
             &req);
}

/* ---- the group's settings ---- */

static void settings_heard(struct cluster *c, struct line *l, void *answer)
{
    (void)answer; /* the views show it */
    line_pause(c, l);
}

static void send_settings(struct cluster *c)
{
    const char *value[SHARE_SETTINGS] = {
        [SHARE_SESSION_TIMEOUT] = "1500",
        [SHARE_HEARTBEAT_INTERVAL] = "400",
        [SHARE_LOCK_DURATION] = arena_printf(&c->arena, "%d", SHARE_LOCK_MS),
        [SHARE_DELIVERY_LIMIT] =
            share->limits_attempts ? arena_printf(&c->arena, "%d", share->jobs->attempts) : NULL,
        [SHARE_LOCKS_MAX] = share->limits_locks ? "6" : NULL,
        [SHARE_OFFSET_RESET] = c->options.seed % 3 ? "earliest" : "by_duration:PT1H",
        [SHARE_ORDERING] = share->jobs->is_ordered && share->jobs->orders_by_group ? "key" : NULL,
        [SHARE_ASSIGN_ALL] = c->options.seed % 4 ? NULL : "all",
        [SHARE_ISOLATION] = share->jobs->reads_aborted ? "read_uncommitted" : NULL,
    };
    struct wire_incremental_alter_configs_request_config config[SHARE_SETTINGS];
    struct wire_incremental_alter_configs_request_resource group = {
        .resource_type = RESOURCE_OF_GROUP,
        .resource_name = slice_str(share->jobs->group),
        .configs = config};
    struct wire_incremental_alter_configs_request req = {.resources = &group, .resources_n = 1};
    for (enum view_share_setting s = 0; s < SHARE_SETTINGS; s++)
        if (value[s])
            config[group.configs_n++] = (struct wire_incremental_alter_configs_request_config){
                .name = slice_str(view_share_setting_name(s)), .value = slice_str(value[s])};
    line_ask(c, &share->settings, c->leader, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
}

static bool all_have_settings(const struct cluster *c)
{
    bool any = false;
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        if (n->serving && !view_group_of(n->broker->view, slice_str(share->jobs->group))
                               .share.value[SHARE_LOCK_DURATION])
            return false;
        any |= n->serving;
    }
    return any;
}

/* ---- planted bugs ---- */

static const struct cluster_plant share_plants[] = {
    {PLANT_CONFIRMED_UNSAVED, "safety 63", "an acknowledgement is confirmed before it is saved"},
    {PLANT_LETTERS_RENUMBERED, "safety 64", "a new leader sends dead letters as a new batch"},
    {PLANT_DELAYS_NOT_LOADED, "safety 68", "retry delays end when the leader changes"},
    {PLANT_KEYS_IGNORED, "safety 69", "a record does not wait for an earlier one with its key"},
    {PLANT_GIVEN_UP_IS_DROPPED, "safety 84",
     "a record that an operator gives up has no dead letter"},
    {PLANT_RETENTION_IGNORES_QUEUES, "safety 283", "retention does not wait for dead letters"},
    {PLANT_COMPACTION_IGNORES_QUEUES, "safety 283", "compaction does not wait for dead letters"},
    {0},
};

WRAPPED(void, queue_acknowledge, struct broker *b, struct queue_ack *ack)
{
    __real_queue_acknowledge(b, ack);
    for (uint32_t i = 0; jobs_planted(PLANT_CONFIRMED_UNSAVED) && i < ack->items_n; i++)
        ack->item[i].change = 0;
}

WRAPPED(bool, queue_letters, const struct queue *q, struct queue_letters *out)
{
    bool any = __real_queue_letters(q, out);
    if (jobs_planted(PLANT_LETTERS_RENUMBERED))
        out->sequence = 0;
    return any;
}

WRAPPED(struct queue *, queue_open, const struct queue_state *state, int64_t log_end,
        struct queue_time time, struct queue_counters *counters)
{
    jobs_observe_open(state, time);
    time.wall_ms += jobs_planted(PLANT_DELAYS_NOT_LOADED) ? QUEUE_DELAY_MAX_MS : 0;
    return __real_queue_open(state, log_end, time, counters);
}

WRAPPED(uint64_t, queue_key, struct slice key)
{
    return jobs_planted(PLANT_KEYS_IGNORED) ? 0 : __real_queue_key(key);
}

/* ---- the workload ---- */

static void share_open(struct cluster *c)
{
    share = MEM_NEW(struct share_play);
    share->jobs = jobs_new(c, "j.share", "sharers");
    share->jobs->lock_ms = SHARE_LOCK_MS;
    share->jobs->reads_aborted = cluster_random(c, 4) == 0;
    share->limits_locks = cluster_random(c, 4) == 0;
    share->limits_attempts = c->options.seed % 5 == 0 || c->options.seed % 8 == 0;
    share->jobs->has_delivery_limit = share->limits_attempts;
    if (share->limits_attempts)
        share->jobs->attempts = (int32_t)cluster_between(c, 1, 4);
    share->settings.heard = settings_heard;
    for (int i = 0; i < SHARE_WORKERS; i++)
        share_worker_start(c, &share->worker[i]);
}

static const char *share_documents(struct cluster *c)
{
    return jobs_documents(c, share->jobs, "");
}

static void share_play_tick(struct cluster *c)
{
    share->is_configured = share->is_configured || all_have_settings(c);
    if (!share->is_configured && line_is_free(c, &share->settings))
        send_settings(c);
    jobs_tick(c, share->jobs);
    for (int i = 0; share->is_configured && !tiered_workers_rest(c) && i < SHARE_WORKERS; i++)
        share_worker_tick(c, &share->worker[i]);
}

static void share_stepped(struct cluster *c, struct sim_node *n)
{
    jobs_follow(c, share->jobs, n);
}

static bool share_is_done(struct cluster *c, char *why, size_t size)
{
    (void)c;
    return jobs_are_done(share->jobs, why, size);
}

static void share_close(struct cluster *c)
{
    jobs_free(c, share->jobs);
    mem_free(share);
}

const struct workload workload_share = {
    .option = "--share",
    .plants = share_plants,
    .open = share_open,
    .documents = share_documents,
    .topic = "j.share",
    .tick = share_play_tick,
    .stepped = share_stepped,
    .is_done = share_is_done,
    .close = share_close,
};
