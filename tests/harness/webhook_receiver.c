/* `cluster_sim --webhooks`: a webhook delivers jobs to a receiver that rejects some, and that is at
 * times unreachable, slow, broken, throttling or gone. In other histories, the receiver only limits
 * its rate. Invariants 73 and 74. */
#include "harness/known_faults.h"
#include "harness/tagged.h"
#include "harness/webhook_owner.h"

#include "base/minmax.h"
#include "catalogue/groups/view_groups.h"
#include "webhook/outbox.h"

#include <sodium.h>

enum {
    HOOK_OUTAGE_ONE_IN = 40, /* requests begin one */
    HOOK_OUTAGE_US = 1500000,
    HOOK_JITTER_US = 50000,   /* by which signing and a stall can bring requests together */
    HOOK_FREE_REJECTIONS = 8, /* of one record by 503, according to the manual */
    HOOK_TIMER_US = 2000,     /* a gateway's timers count milliseconds */
};

/* What a node has been told. It binds the node until its view changes or it stands still. */
struct hook_sender {
    uint64_t version;
    int64_t still_us;
    int64_t quiet_from_us, quiet_until_us;
    int64_t paced_us;    /* when `rate` allows the next request */
    int64_t accepted_us; /* from when it knows of an accepted request; 0: never */
    int64_t busy_until_us[HOOK_CONCURRENCY_MAX];
};

static struct hook_play {
    struct jobs *jobs;
    struct hook_owner owner;
    struct hook_limit { /* a leaky bucket */
        int status;     /* 0: the receiver has no limit */
        int64_t interval_us, burst_us, empty_us;
        int rejections[JOBS_PARTITIONS][JOBS_OFFSETS], rejections_n;
    } limit;
    struct sim_reply outage;
    int64_t outage_until_us;
    struct hook_sender sender[CLUSTER_NODES_MAX];
    struct map jobs_by_id;
    uint8_t ids_n[JOBS_PARTITIONS][JOBS_OFFSETS];
} * hook;

/* ---- what a request must be like ---- */

/* Returns an empty text if there is none. */
static struct slice hook_field(const struct bytes *fields, const char *prefix)
{
    const uint8_t *at = memmem(fields->p, fields->n, prefix, strlen(prefix));
    struct slice value = at ? slice_of(at + strlen(prefix), 0) : SLICE_LIT("");
    while (at && value.p[value.n] != '\r')
        value.n++;
    return value;
}

static bool is_signed_by(struct cluster *c, const struct sim_post *post,
                         const struct webhook_keys *keys)
{
    const struct bytes *fields = &post->signature->fields;
    struct slice id = hook_field(fields, "webhook-id: "),
                 time = hook_field(fields, "webhook-timestamp: ");
    struct slice text =
        slice_str(arena_printf(&c->arena, "%.*s.%.*s.%.*s", SLICE_FMT(id), SLICE_FMT(time),
                               SLICE_FMT(bytes_slice(&post->message->body))));
    crypto_auth_hmacsha256_state state;
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    char expected[64] = " v1,";
    crypto_auth_hmacsha256_init(&state, keys->secret, keys->secret_n);
    crypto_auth_hmacsha256_update(&state, text.p, text.n);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_bin2base64(expected + 4, sizeof expected - 4, mac, sizeof mac,
                      sodium_base64_VARIANT_ORIGINAL);
    return memmem(fields->p, fields->n, expected, strlen(expected)) != NULL;
}

static void check_signature(struct cluster *c, const struct sim_post *post)
{
    const struct view_webhook *w =
        view_webhook_by_name(gateway_view(gateway_at(c, post->node)), SLICE_LIT(HOOK_NAME));
    int64_t time_ms = node_time_ms(c, &c->node[post->node]);
    int64_t age_s =
        time_ms / 1000 -
        slice_to_int(hook_field(&post->signature->fields, "webhook-timestamp: "), INT64_MAX);
    if (!is_signed_by(c, post, &w->keys) ||
        is_signed_by(c, post, &w->old_keys) != (time_ms < w->old_until_ms))
        cluster_violation(c, "a webhook's request is not signed with exactly the valid secrets");
    for (size_t i = 0; i < w->older_n; i++)
        if (is_signed_by(c, post, &w->older[i].keys) != (time_ms < w->older[i].until_ms))
            cluster_violation(c, "a webhook's earlier secret does not sign as long as promised");
    if (w->is_paused && hook_field(&post->message->fields, "writ-test: ").n == 0)
        cluster_violation(c, "a paused webhook sends a request");
    if (age_s < 0 || age_s > 1)
        cluster_violation(c, "a webhook's timestamp is %lld s old", (long long)age_s);
}

static void check_own_headers(struct cluster *c, const struct sim_post *post)
{
    const struct view *v = gateway_view(gateway_at(c, post->node));
    struct slice stored = view_webhook_by_name(v, SLICE_LIT(HOOK_NAME))->headers;
    const struct bytes *fields = &post->message->fields;
    const uint8_t *at = memmem(fields->p, fields->n, HOOK_HEADER, strlen(HOOK_HEADER));
    if (at ? !slice_eq(slice_from(bytes_slice(fields), (size_t)(at - fields->p)), stored)
           : stored.n > 0)
        cluster_violation(c, "a request does not end with exactly the webhook's current headers");
}

static bool may_be_reused(struct cluster *c, const struct sim_post *post,
                          const struct job_delivery *d)
{
    const struct view *v = gateway_view(gateway_at(c, post->node));
    const struct view_topic *t = view_topic_by_name(v, slice_str(hook->jobs->topic));
    return d->offset >= history_reused_from(view_history(t, d->partition));
}

static void check_id(struct cluster *c, const struct sim_post *post, const struct job_delivery *d)
{
    struct job *job = job_at(hook->jobs, d->partition, d->offset);
    const struct job *known =
        map_put(&hook->jobs_by_id, hook_field(&post->signature->fields, "webhook-id: "), job);
    uint8_t *ids_n = &hook->ids_n[d->partition][d->offset];
    if (!known)
        ++*ids_n;
    if (known == job || (!known && *ids_n == 1))
        return;
    if (known || *ids_n > 2 || !may_be_reused(c, post, d) ||
        !known_fault_is_exempt(FAULT_webhook_id_of_survivor))
        job_violation(c, hook->jobs, job, "has a second webhook-id, or that of another record");
}

static struct hook_sender *hook_sender_at(const struct cluster *c, int node)
{
    struct hook_sender *s = &hook->sender[node];
    uint64_t version = gateway_view(gateway_at(c, node))->version;
    if (s->version != version || s->still_us != c->node[node].still_us)
        *s = (struct hook_sender){.version = version, .still_us = c->node[node].still_us};
    return s;
}

static void check_pace(struct cluster *c, const struct sim_post *post, struct sim_reply reply)
{
    const struct sim_node *n = &c->node[post->node];
    const struct view *v = gateway_view(gateway_at(c, n->at));
    struct hook_sender *s = hook_sender_at(c, n->at);
    int64_t end_us =
        c->now_us + 1000 * (reply.delay_ms < HOOK_TIMEOUT_MS ? reply.delay_ms : HOOK_TIMEOUT_MS);
    int slot = 0;
    if (node_boot_ms(c, n) > n->broker->lease_until_ms ||
        view_webhook_is_disabled(v,
                                 view_document_by_name(v, DOCUMENT_WEBHOOK, SLICE_LIT(HOOK_NAME))))
        cluster_violation(c, "node %d delivers a disabled webhook, or without a lease", n->at + 1);
    if (c->now_us > s->quiet_from_us && c->now_us < s->quiet_until_us)
        cluster_violation(c, "node %d sends a request in spite of Retry-After or 410", n->at + 1);
    if (c->now_us < s->paced_us - HOOK_JITTER_US)
        cluster_violation(c, "node %d exceeds the webhook's rate", n->at + 1);
    if (hook->owner.rate)
        s->paced_us = max_i64(s->paced_us, c->now_us) + 1000000 / hook->owner.rate;
    if (reply.response.status == 204 && !s->accepted_us)
        s->accepted_us = end_us + HOOK_TIMER_US;
    while (slot < hook->owner.concurrency && s->busy_until_us[slot] > c->now_us)
        slot++;
    if (slot == hook->owner.concurrency)
        cluster_violation(c, "node %d exceeds the webhook's concurrency", n->at + 1);
    else
        s->busy_until_us[slot] = end_us - HOOK_TIMER_US;
    if (reply.response.retry_after_ms == 0 && reply.response.status != 410)
        return;
    s->quiet_from_us = end_us + HOOK_TIMER_US;
    s->quiet_until_us = reply.response.status == 410
                            ? INT64_MAX
                            : end_us + 1000 * reply.response.retry_after_ms - HOOK_TIMER_US;
}

/* ---- the receiver ---- */

static bool hook_skips(const struct job *job)
{
    return job->key < 1 || job->key > 9;
}

/* An array has items that identify their records. */
static struct job_delivery receive_item(struct cluster *c, const struct sim_post *post,
                                        const struct json_doc *doc, uint32_t item)
{
    const struct bytes *fields = &post->message->fields;
    struct job_delivery d = {.partition = (int32_t)response_int(doc, item, "partition"),
                             .offset = response_int(doc, item, "offset")};
    if (hook->owner.batch_size == 1) {
        d.partition = (int32_t)slice_to_int(hook_field(fields, "writ-partition: "), INT32_MAX);
        d.offset = slice_to_int(hook_field(fields, "writ-offset: "), INT64_MAX);
        check_id(c, post, &d);
    }
    const struct job *job = job_at(hook->jobs, d.partition, d.offset);
    if (hook->jobs->is_filtered && job->kind != JOB_UNREAD && hook_skips(job))
        job_violation(c, hook->jobs, job, "is sent, although the filter does not select it");
    job_delivered(c, hook->jobs, &d, job_number_of_item(c, doc, item));
    return d;
}

static bool limit_admits(struct hook_limit *l, int64_t now_us)
{
    if (now_us < l->empty_us - l->burst_us) {
        l->rejections_n++;
        return false;
    }
    l->empty_us = max_i64(l->empty_us, now_us) + l->interval_us;
    return true;
}

/* Whether the node can tell this 503 from an outage and from a bad record. */
static bool limit_is_evident(const struct cluster *c, int node, const struct job_delivery *first)
{
    const struct hook_sender *s = hook_sender_at(c, node);
    return ++hook->limit.rejections[first->partition][first->offset] <= HOOK_FREE_REJECTIONS &&
           s->accepted_us && c->now_us > s->accepted_us;
}

static struct sim_reply draw_reply(struct cluster *c, const struct job_delivery *d, int n)
{
    static const struct sim_reply outage[] = {
        {{false, 0, 0}, 1},     {{true, 0, 0}, 30},     {{true, 200, 0}, HOOK_TIMEOUT_MS + 1},
        {{true, 503, 0}, 5},    {{true, 503, 1000}, 5}, {{true, 429, 0}, 5},
        {{true, 429, 1000}, 5}, {{true, 500, 0}, 5},    {{true, 302, 0}, 5},
        {{true, 410, 0}, 5}};
    struct sim_reply reply = {{true, 204, 0}, cluster_between(c, 1, 40)};
    if (c->ending)
        return reply;
    if (hook->limit.status)
        return limit_admits(&hook->limit, c->now_us)
                   ? reply
                   : (struct sim_reply){{true, hook->limit.status, 0}, 2};
    if (c->now_us >= hook->outage_until_us && cluster_random(c, HOOK_OUTAGE_ONE_IN) == 0) {
        hook->outage = outage[cluster_random(c, sizeof outage / sizeof *outage)];
        hook->outage_until_us = c->now_us + cluster_between(c, 1, HOOK_OUTAGE_US);
    }
    for (int i = 0; i < n; i++) {
        enum queue_verdict verdict = job_draw_verdict(c, hook->jobs, &d[i]);
        if (verdict != QUEUE_ACCEPT)
            reply.response.status = verdict == QUEUE_REJECT ? 422 : 500;
    }
    return c->now_us < hook->outage_until_us ? hook->outage : reply;
}

/* By the manual's table of responses. A release may still be spared, because it is a probe. */
static enum queue_verdict verdict_of_reply(struct sim_reply reply)
{
    struct endpoint_response r = reply.response;
    if (!r.connected || r.status == 410 || r.status == 429 || r.retry_after_ms > 0)
        return QUEUE_RETURN;
    return r.status / 100 == 2 && reply.delay_ms <= HOOK_TIMEOUT_MS ? QUEUE_ACCEPT : QUEUE_RELEASE;
}

static struct sim_reply receive_post(struct cluster *c, const struct sim_post *post)
{
    struct job_delivery *d = arena_zalloc(&c->arena, (size_t)hook->owner.batch_size, sizeof *d);
    struct json_doc doc = {0};
    int n = 0;
    check_signature(c, post);
    check_own_headers(c, post);
    if (hook_field(&post->message->fields, "writ-test: ").n == 0) {
        int code = json_parse(&doc, bytes_slice(&post->message->body), NULL, NULL);
        ASSERT(code == 0);
        uint32_t i = hook->owner.batch_size == 1 ? 0 : json_first(&doc, 0);
        for (; i != JSON_NONE && n < hook->owner.batch_size;
             i = i ? json_sibling(&doc, 0, i) : JSON_NONE)
            d[n++] = receive_item(c, post, &doc, i);
        if (n == 0 || i != JSON_NONE)
            cluster_violation(c, "a webhook's batch is empty or too large");
    }
    json_free(&doc);
    struct sim_reply reply = draw_reply(c, d, n);
    enum queue_verdict verdict = verdict_of_reply(reply);
    if (hook->limit.status && verdict == QUEUE_RELEASE && n > 0 &&
        limit_is_evident(c, post->node, d))
        verdict = QUEUE_RETURN;
    for (int i = 0; i < n; i++) {
        cluster_trace(c, "j.hook/%d: node %d posts %lld and gets %d", d[i].partition,
                      post->node + 1, (long long)d[i].offset, reply.response.status);
        job_decided(c, hook->jobs, &d[i], verdict);
    }
    if (n > 0)
        check_pace(c, post, reply);
    return reply;
}

/* ---- planted bugs ---- */

static const struct cluster_plant hook_plants[] = {
    {PLANT_TIMEOUT_IS_DELIVERY, "safety 73", "a request without a response counts as delivered"},
    {PLANT_OUTAGE_USES_ATTEMPTS, "safety 73", "records lose attempts while their endpoint is down"},
    {PLANT_RETRY_AFTER_IGNORED, "safety 74", "a webhook ignores Retry-After"},
    {PLANT_ID_OF_ATTEMPT, "safety 74", "webhook-id changes with each attempt"},
    {PLANT_RATE_DOUBLED, "safety 74", "a webhook sends at twice its rate"},
    {PLANT_LIMIT_USES_ATTEMPTS, "safety 73", "a rate limit that responds 503 uses attempts"},
    {PLANT_START_BY_TIME, "safety 85", "a webhook starts at the time of its last edit"},
    {0},
};

WRAPPED(struct endpoint_decision, endpoint_note, struct endpoint *e, uint64_t epoch, uint64_t key,
        struct endpoint_response r, int64_t now_ms)
{
    if (jobs_planted(PLANT_TIMEOUT_IS_DELIVERY) && r.connected && r.status == 0)
        r.status = 200;
    if (jobs_planted(PLANT_RETRY_AFTER_IGNORED) && r.status == 429)
        r.retry_after_ms = 0;
    struct endpoint_decision d = __real_endpoint_note(e, epoch, key, r, now_ms);
    if (jobs_planted(PLANT_OUTAGE_USES_ATTEMPTS) && d.outcome == ATTEMPT_POSTPONED)
        d.outcome = ATTEMPT_FAILED;
    return d;
}

WRAPPED(void, webhook_message_of, const struct webhook *w, const struct view_topic *t,
        struct item_ref r, struct webhook_message *out)
{
    __real_webhook_message_of(w, t, r, out);
    if (jobs_planted(PLANT_ID_OF_ATTEMPT))
        out->id[0] = (char)('0' + r.record->deliveries);
}

WRAPPED(void, outbox_init, struct outbox *o, const struct webhook *w)
{
    __real_outbox_init(o, w);
    if (jobs_planted(PLANT_RATE_DOUBLED))
        o->pace.rate *= 2;
}

WRAPPED(enum rejection_cause, suspects_note_rejected, struct suspects *s, struct suspect *x,
        bool is_probe, bool is_alone, int64_t now_ms)
{
    return jobs_planted(PLANT_LIMIT_USES_ATTEMPTS)
               ? REJECTION_BY_FAULT
               : __real_suspects_note_rejected(s, x, is_probe, is_alone, now_ms);
}

WRAPPED(int64_t, view_group_start, const struct view *v, struct slice group,
        const struct view_topic *t, int32_t partition, int64_t *time_ms)
{
    return jobs_planted(PLANT_START_BY_TIME)
               ? -1
               : __real_view_group_start(v, group, t, partition, time_ms);
}

/* ---- the workload ---- */

static void hook_open(struct cluster *c)
{
    struct jobs *j = jobs_new(c, "j.hook", "webhook." HOOK_NAME);
    sim_gateway_enable(c);
    sim_gateway_set_endpoint(c, receive_post);
    hook = MEM_NEW(struct hook_play);
    hook->jobs = j;
    hook_owner_init(c, &hook->owner, j);
    if (cluster_random(c, 4) == 0) {
        hook->limit.status = cluster_random(c, 3) ? 503 : 429;
        hook->limit.interval_us = cluster_between(c, 10000, 40000);
        hook->limit.burst_us = cluster_between(c, 0, 3) * hook->limit.interval_us;
    }
    j->has_few_jobs = hook->limit.status || hook->owner.rate;
    map_init(&hook->jobs_by_id, c->options.seed);
    j->is_filtered = cluster_random(c, 4) ? NULL : hook_skips;
    if (j->admin.plan > JOBS_RESET) /* a webhook's group cannot be deleted */
        j->admin.plan = JOBS_RESET;
}

static const char *hook_documents(struct cluster *c)
{
    return hook_owner_documents(c, &hook->owner);
}

static void hook_tick(struct cluster *c)
{
    jobs_tick(c, hook->jobs);
    hook_owner_tick(c, &hook->owner);
}

static void hook_stepped(struct cluster *c, struct sim_node *n)
{
    jobs_follow(c, hook->jobs, n);
    hook_owner_follow(c, &hook->owner);
}

static bool hook_is_done(struct cluster *c, char *why, size_t size)
{
    (void)c;
    return jobs_are_done(hook->jobs, why, size);
}

static void hook_close(struct cluster *c)
{
    if (hook->limit.status)
        workload_report(c, "j.hook: the receiver's limit rejects %d requests with %d",
                        hook->limit.rejections_n, hook->limit.status);
    jobs_free(c, hook->jobs);
    map_free(&hook->jobs_by_id);
    bytes_free(&hook->owner.answer);
    mem_free(hook);
}

const struct workload workload_webhooks = {
    .option = "--webhooks",
    .plants = hook_plants,
    .open = hook_open,
    .documents = hook_documents,
    .topic = "j.hook",
    .tick = hook_tick,
    .stepped = hook_stepped,
    .is_done = hook_is_done,
    .close = hook_close,
};
