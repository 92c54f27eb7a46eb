/* Creates queues, and keeps their state with the coordinator of their group (queue_calls.h). One
 * call is in flight at a time, and all changes that are made meanwhile share the next one. */
#include "broker/catalogue_wait.h"
#include "broker/partitions/record_time.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/unfinished.h"
#include "broker/partitions/visible.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"
#include "catalogue/development.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/groups/view_groups.h"
#include "policy/webhooks/webhook_group.h"

enum { SESSION_SAVES = 5 }; /* of the head, in each session timeout of an idle HTTP worker */

_Static_assert((int)LADDER_RUNGS_MAX <= (int)QUEUE_DELAYS_MAX, "a queue takes all delays");

struct partition *led_queue_partition(const struct broker *b, const struct topic_id *topic,
                                      int32_t index, int16_t *error)
{
    struct topic_row *t = topic_by_id_live(b, topic->bytes);
    *error = WIRE_E_UNKNOWN_TOPIC_ID;
    struct partition *p = t ? partition_find(b, t, index, error) : NULL;
    if (!p || unfinished_serves_queues(b, p))
        return p;
    *error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    return NULL;
}

struct led_queue *led_queue_find(const struct partition *p, struct slice group)
{
    struct led_queue *q = p->queues;
    while (q && !slice_eq(q->name.group, group))
        q = q->sibling;
    return q;
}

const struct queue_policy *led_queue_policy(const struct broker *b, struct led_queue *q)
{
    const struct contract *k = q->partition->topic->view->contract;
    struct queue_policy *policy = &q->policy;
    if (q->policy_version != b->view->version + 1) {
        q->policy_version = b->view->version + 1;
        struct contract own = k ? *k : (struct contract){0};
        own.retry = view_group_retry(b->view, q->name.group, k);
        policy->dead_letters = k && contract_has_dead_letters(&own);
        policy->delays_n = (int32_t)own.retry.n;
        for (int32_t i = 0; i < policy->delays_n; i++)
            policy->delay_ms[i] =
                development_retry_delay_ms(b->view->development, ladder_delay_ms(&own, i + 1));
    }
    policy->attempts = policy->delays_n ? policy->delays_n + 1 : QUEUE_ATTEMPTS;
    if (q->settings.attempts > 0)
        policy->attempts = q->settings.attempts;
    /* A webhook may have lost its own delays since its last take. */
    if (q->settings.keeps_trying ||
        (q->had_webhook && !view_group_limits_attempts(b->view, q->name.group, k)))
        policy->attempts = INT32_MAX;
    policy->needs_attempt_alone = q->settings.attempts == 0;
    q->ordered = q->settings.ordered || (k && k->queue.ordering == QUEUE_ORDERING_KEY) ||
                 (q->core && queue_head(q->core)->ordered) || b->now_ms < q->ordered_until_ms;
    if (!q->ordered)
        q->keys_read_until = 0;
    return policy;
}

/* A webhook drops a record only if the contract says so. That also holds when its document, and
 * with it its own `retry`, is gone. */
bool led_queue_keeps_dead_letters(const struct broker *b, struct led_queue *q)
{
    const struct contract *k = q->partition->topic->view->contract;
    if (k && webhook_name_of_group(q->name.group).n && ladder_topic_ok(k->name))
        return k->queue.dead_letters != DEAD_LETTERS_DROP;
    return led_queue_policy(b, q)->dead_letters;
}

/* ---- calls ---- */

static struct queue_time time_of(const struct broker *b)
{
    return (struct queue_time){b->now_ms, b->time_ms};
}

void led_queue_note_worker(const struct broker *b, struct led_queue *q, int32_t session_ms)
{
    if (q->core && session_ms > 0)
        queue_note_worker(q->core, b->time_ms + session_ms, session_ms / SESSION_SAVES);
}

static int16_t opened(struct broker *b, struct led_queue *q, struct slice response)
{
    ASSERT(!q->core);
    struct queue_state state;
    if (!queue_state_get(response, &state))
        return WIRE_E_CORRUPT_MESSAGE;
    q->core =
        queue_open(&state, plog_end_offset(q->partition->log), time_of(b), &b->queues.counters);
    led_queue_note_worker(b, q, q->settings.session_ms);
    led_queue_locks_opened(b, q);
    queue_copies_opened(b, q);
    led_queue_follow_webhook(b, q);
    for (struct queue_take_part *part = TAILQ_FIRST(&q->takes); part; part = TAILQ_NEXT(part, link))
        broker_timer_set(b, &part->take->timer, 0); /* some have waited only for this */
    return 0;
}

/* Passes over markers and aborted records. The first step reads only one batch, because the queue
 * may exist already. Returns false unless the search has ended. */
static bool find_record(struct broker *b, struct partition *p, int64_t time_ms,
                        struct queue_start_search *search, struct partition_time *at)
{
    bool continues = search->has_begun && search->time_ms <= time_ms;
    int64_t budget_bytes = continues ? RECORD_TIME_STEP_BYTES : 1;
    at->offset = search->offset;
    if (!continues && partition_find_time(b, p, time_ms, at) != TIER_FOUND)
        return false;
    if (at->offset < 0 || record_time_find(b, p, time_ms, &budget_bytes, at) == TIER_FOUND)
        return true;
    int64_t until_ms = continues ? search->until_ms : 0;
    if (until_ms == 0 && !tier_serves(p, at->offset))
        until_ms = b->now_ms + RECORD_TIME_LOCAL_MS;
    *search = (struct queue_start_search){true, time_ms, at->offset, until_ms};
    return until_ms != 0 && b->now_ms >= until_ms;
}

/* Returns -1 if the log cannot be searched, or not yet. */
static int64_t start_of(struct broker *b, struct partition *p, struct slice group,
                        const struct queue_settings *s, struct queue_start_search *search)
{
    struct partition_time found = {.offset = -1};
    if (s->start == QUEUE_START_EARLIEST)
        return partition_start(p);
    int64_t start_ms = s->start_ms;
    int64_t fixed = s->start == QUEUE_START_TIME
                        ? view_group_start(b->view, group, p->topic->view, p->index, &start_ms)
                        : -1;
    if (fixed >= 0)
        return max_i64(partition_start(p), min_i64(fixed, plog_end_offset(p->log)));
    /* A webhook is to get what was written after a time, and so a marker of that time counts. */
    if (s->start == QUEUE_START_TIME &&
        !(webhook_name_of_group(group).n ? partition_find_time(b, p, start_ms, &found) == TIER_FOUND
                                         : find_record(b, p, start_ms, search, &found)))
        return -1;
    return found.offset >= 0 ? found.offset
                             : visible_offset(b, AUDIENCE_APPLICATION, p, s->committed);
}

/* Without a start, only an existing queue can be opened, which thus does not wait for the tier. */
static void open_request_put(struct broker *b, struct led_queue *q,
                             const struct queue_settings *settings, int64_t start)
{
    const struct partition *p = q->partition;
    struct queue_head head = {.token = broker_random(b) | 1,
                              .start = max_i64(start, 0),
                              .front = max_i64(start, 0),
                              .leader_epoch = p->leader_epoch,
                              .partitions_n = settings->must_exist || start < 0
                                                  ? QUEUE_OPEN_EXISTING
                                                  : p->topic->view->partitions_n,
                              .ordered = settings->ordered};
    memcpy(head.topic_id, p->topic->id.bytes, sizeof head.topic_id);
    if (settings->session_ms > 0)
        head.workers_until_ms = b->time_ms + settings->session_ms;
    q->seeks_start = start < 0 && !settings->must_exist;
    bytes_clear(&q->payload);
    if (q->client->name.n > 0 && q->client->name.n <= GROUP_HOLDER_MAX_BYTES) {
        bytes_add_u8(&q->payload, 0);
        bytes_add_be16(&q->payload, (uint16_t)q->client->name.n);
        bytes_add_slice(&q->payload, q->client->name);
    }
    queue_name_put(&q->payload, &q->name);
    queue_head_put(&q->payload, &head);
}

static void answered(struct broker *b, struct peer_call *call, int16_t error, struct slice response)
{
    struct led_queue *q = OWNER_OF(call, struct led_queue, call);
    if (!error && q->core) {
        queue_save_done(q->core, b->now_ms);
        led_queue_keep_members(b, q, response);
    } else if (!error) {
        error = opened(b, q, response);
    }
    if (!error) {
        q->checked_ms = q->sent_ms;
        q->token_unchecked = false;
        bytes_free(&q->payload);
    } else if (error == WIRE_E_FENCED_LEADER_EPOCH) {
        b->queues.fenced++;
        q->is_fenced = true;
        q->error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    } else if (q->seeks_start &&
               (error == WIRE_E_GROUP_ID_NOT_FOUND || error == QUEUE_E_NO_STATE)) {
        open_request_put(b, q, &q->settings,
                         start_of(b, q->partition, q->name.group, &q->settings, &q->search));
        q->again_ms = b->now_ms + TIER_ASK_AGAIN_MS;
    } else if (error == WIRE_E_GROUP_ID_NOT_FOUND || error == WIRE_E_INVALID_GROUP_ID ||
               error == QUEUE_E_NO_STATE) {
        q->error = error;
    } else {
        q->again_ms = b->now_ms + QUEUE_AGAIN_MS;
    }
    led_queue_notify(b, q);
}

static void topic_asked(struct broker *b, struct request_row *row, uint32_t part,
                        const struct result *r)
{
    (void)row;
    (void)part;
    (void)r; /* the view shows it, or it is asked for again */
    for (struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        q->again_ms = 0;
        led_queue_mark(b, q);
    }
}

/* Returns -1 if there is none. The first group of a cluster may be one that has no members. */
static int32_t coordinator_of(struct broker *b, struct slice group)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (t)
        return t->view->partition[group_shard_of(group, t->view->partitions_n)].leader;
    if (b->now_ms >= b->queues.ask_ms) {
        struct request *r = request_new(REQUEST_GROUPS_TOPIC);
        r->topic.partitions = b->config.groups_partitions;
        b->queues.ask_ms = b->now_ms + QUEUE_CALL_MS;
        (void)catalogue_ask(b, r, NULL, 0, topic_asked);
    }
    return -1;
}

static bool is_to_save(const struct broker *b, const struct led_queue *q)
{
    return q->token_unchecked || queue_changes(q->core) > queue_saved(q->core) ||
           (q->used_ms > q->checked_ms && b->now_ms - q->checked_ms >= QUEUE_CHECK_MS);
}

void led_queue_call(struct broker *b, struct led_queue *q)
{
    ASSERT(q->core || q->payload.n > 0);
    if (peer_call_is_pending(&q->call) || b->now_ms < q->again_ms)
        return;
    q->again_ms = 0;
    if (q->payload.n == 0)
        led_queue_locks_call(b, q);
    if (q->payload.n == 0) {
        if (!is_to_save(b, q))
            return;
        b->queues.saves++;
        if (queue_changes(q->core) > queue_saved(q->core))
            q->locks_ms = 0; /* they are part of this save */
        queue_save_begin(q->core, &q->name, time_of(b), QUEUE_SAVE_BYTES, &q->payload);
    }
    int32_t node = coordinator_of(b, q->name.group);
    if (node < 0) {
        q->again_ms = b->now_ms + QUEUE_AGAIN_MS;
        return;
    }
    q->sent_ms = b->now_ms;
    peer_call(b, &q->call,
              &(struct peer_request){.kind = q->core ? PEER_CALL_QUEUE_SAVE : PEER_CALL_QUEUE_OPEN,
                                     .node = node,
                                     .timeout_ms = QUEUE_CALL_MS,
                                     .payload = bytes_slice(&q->payload)});
}

static void last_save_add(struct broker *b, struct led_queue *q)
{
    bytes_add_be32(&b->queues.last_saves, (uint32_t)q->payload.n);
    bytes_add_slice(&b->queues.last_saves, bytes_slice(&q->payload));
    bytes_clear(&q->payload);
}

void led_queue_save_last(struct broker *b, struct led_queue *q)
{
    if (!q->core || !q->has_stored_locks)
        return;
    if (q->payload.n > 0)
        last_save_add(b, q);
    queue_flush_locks(q->core);
    if (queue_changes(q->core) == queue_saved(q->core))
        return;
    queue_save_begin(q->core, &q->name, time_of(b), QUEUE_SAVE_BYTES, &q->payload);
    last_save_add(b, q);
}

void led_queues_send_last_saves(struct broker *b)
{
    for (struct slice rest = bytes_slice(&b->queues.last_saves); rest.n > 0;) {
        struct slice save = slice_of(rest.p + sizeof(uint32_t), be32_get(rest.p)), fields = save;
        struct queue_name name;
        rest = slice_from(rest, sizeof(uint32_t) + save.n);
        int32_t node = queue_name_get(&fields, &name) ? coordinator_of(b, name.group) : -1;
        if (node >= 0)
            peer_send(b, &(struct peer_request){
                             .kind = PEER_CALL_QUEUE_SAVE, .node = node, .payload = save});
    }
    bytes_free(&b->queues.last_saves);
}

/* ---- creation ---- */

static struct led_queue *led_queue_new(struct broker *b, struct partition *p, struct slice group)
{
    ASSERT(p->role == ROLE_LEADER);
    struct slice topic = view_topic_name(p->topic->view);
    struct led_queue *q = mem_zalloc(1, sizeof *q + group.n + topic.n);
    memcpy(q->text, group.p, group.n);
    memcpy(q->text + group.n, topic.p, topic.n);
    q->name = (struct queue_name){slice_of(q->text, group.n), slice_of(q->text + group.n, topic.n),
                                  p->index};
    q->partition = p;
    q->sibling = p->queues;
    p->queues = q;
    TAILQ_INIT(&q->takes);
    TAILQ_INIT(&q->acks);
    LIST_INSERT_HEAD(&b->queues.led, q, link);
    b->queues.n++;
    q->call.done = answered;
    wire_batch_builder_init(&q->writer.builder, WIRE_CODEC_NONE);
    return q;
}

static void set_client(struct broker *b, struct led_queue *q, struct slice name)
{
    if (q->client)
        share_add(b->queues.open, q->client, -1);
    holder_unref(q->client);
    q->client = account_holder(b->account, name);
    share_add(b->queues.open, q->client, 1);
}

static bool has_room_for_queue(struct broker *b, struct slice client_name)
{
    struct holder *client = account_holder(b->account, client_name);
    bool has_room = !share_refuses(b->queues.open, client, 1);
    holder_unref(client);
    if (!has_room)
        log_limit("queues", "queues", "too many groups take records from this node's partitions",
                  LOG_I("most", QUEUES_MAX),
                  LOG_S("largest_holder", share_largest(b->queues.open)->name));
    return has_room;
}

static int16_t led_queue_open(struct broker *b, struct partition *p, struct slice group,
                              const struct queue_settings *settings)
{
    if (group.n == 0 || group.n > GROUP_ID_MAX_BYTES)
        return WIRE_E_INVALID_GROUP_ID;
    if (!has_room_for_queue(b, settings->client))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    struct queue_start_search search = {0};
    int64_t start = start_of(b, p, group, settings, &search);
    if (start < 0 && !p->tier && !search.has_begun)
        return WIRE_E_KAFKA_STORAGE_ERROR;
    struct led_queue *q = led_queue_new(b, p, group);
    q->search = search;
    set_client(b, q, settings->client);
    open_request_put(b, q, settings, start);
    return 0;
}

struct led_queue *led_queue_get(struct broker *b, struct partition *p, struct slice group,
                                const struct queue_settings *settings, int16_t *error)
{
    struct led_queue *q = led_queue_find(p, group);
    *error = 0;
    if (!q) {
        *error = led_queue_open(b, p, group, settings);
        if (*error)
            return NULL;
        q = p->queues;
    }
    /* Workers that disagree would otherwise have the keys read again for each take. */
    if (q->settings.ordered && !settings->ordered)
        q->ordered_until_ms = b->now_ms + QUEUE_ORDERED_MS;
    if (q->client->name.n == 0 && settings->client.n > 0)
        set_client(b, q, settings->client);
    q->settings = *settings;
    q->settings.client = SLICE_NULL;
    if (!settings->must_exist)
        q->has_worker = !view_group_webhook(b->view, group, q->name.topic);
    led_queue_note_worker(b, q, settings->session_ms);
    q->used_ms = b->now_ms;
    q->is_unrequested = false;
    led_queue_mark(b, q);
    return q;
}
