/* Share groups: creation, heartbeats and descriptions. Members are ordinary rows with one protocol,
 * whose metadata is their subscription in the consumers' format. They are stored in the group's
 * record. Assignments are not stored, because no partition is exclusive: each coordinator computes
 * them again, in a new epoch. */
#include "group/share.h"
#include "base/compare.h"
#include "group/internal.h"
#include "group/pieces.h"

#include "base/codec.h"

#include <stdlib.h>

enum { EPOCH_JOIN = 0, EPOCH_LEAVE = -1, SUBSCRIPTION_VERSION = 3, BEATS_IN_SESSION = 3 };

struct beat {
    struct group_shard *shard;
    const struct group_call *call;
    const struct wire_share_group_heartbeat_request *req;
    struct group *group;
    struct member *member;
    const char *why; /* error message */
};

static int16_t refuse(struct beat *b, int16_t error, const char *why)
{
    b->why = why;
    return error;
}

/* ---- the group ---- */

static bool is_unused(const struct group *g)
{
    return g->state == GROUP_EMPTY && g->live_n == 0 && g->pending.n == 0;
}

int16_t group_share_claim(struct group_shard *s, struct slice group_id, struct holder *holder,
                          int64_t now_ms)
{
    s->now_ms = now_ms;
    struct group *g = group_find(s, group_id);
    if (g && g->share.is && holder && g->holder == s->nobody) {
        group_set_holder(g, holder);
        write_group_again(g);
    }
    if (g && g->share.is)
        return 0;
    if (g && !is_unused(g))
        return WIRE_E_GROUP_ID_NOT_FOUND;
    if (!write_has_room(s->store, record_bytes(group_id.n, 0), GROUP_PENDING_MAX_BYTES) ||
        (g == NULL && (g = group_create(s, group_id, holder)) == NULL))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    group_set_holder(g, holder);
    g->used_ms = group_time_ms(s);
    share_begin(g);
    write_group(g, false);
    return 0;
}

int16_t group_share_idle(const struct group_shard *s, struct slice group_id)
{
    const struct group *g = group_find(s, group_id);
    if (g == NULL || !g->share.is)
        return WIRE_E_GROUP_ID_NOT_FOUND;
    return g->members_n > 0 ? WIRE_E_NON_EMPTY_GROUP : 0;
}

/* The next heartbeat of another member stores the change, so many departures share one record. */
void share_take_out(struct member *m)
{
    struct group *g = m->group;
    member_remove(m);
    g->share.assigned = false;
    if (g->members_n > 0)
        return;
    group_set_state(g, GROUP_EMPTY);
    g->generation++;
    write_group(g, false);
}

/* Returns false if the new epoch cannot be written yet. */
static bool refresh(struct group *g)
{
    if (!share_assign(g))
        return true;
    g->generation++;
    g->shard->stats.rebalances++;
    g->share.assigned = write_group(g, false);
    return g->share.assigned;
}

static struct group_timing timing_of(const struct group *g)
{
    const struct group_config *config = &g->shard->config;
    struct group_timing t = {config->consumer_session_timeout_ms,
                             config->consumer_heartbeat_interval_ms, true};
    if (config->set_timing)
        config->set_timing(config->topics_arg, g->id, &t);
    if (t.heartbeat_interval_ms > t.session_timeout_ms / BEATS_IN_SESSION)
        t.heartbeat_interval_ms = t.session_timeout_ms / BEATS_IN_SESSION;
    return t;
}

/* ---- heartbeats ---- */

static int16_t check_request(struct beat *b)
{
    const struct wire_share_group_heartbeat_request *req = b->req;
    const int16_t invalid = WIRE_E_INVALID_REQUEST;
    size_t bytes = 0;
    if (req->group_id.n == 0 || req->group_id.n > GROUP_ID_MAX_BYTES)
        return refuse(b, invalid, "the group id is empty or longer than 1024 bytes");
    if (req->member_id.n == 0 || req->member_id.n > GROUP_MEMBER_ID_MAX_BYTES)
        return refuse(b, invalid, "the member id is empty or longer than 512 bytes");
    if (req->rack_id.n > GROUP_MEMBER_ID_MAX_BYTES)
        return refuse(b, invalid, "the rack id is longer than 512 bytes");
    if (req->member_epoch < EPOCH_LEAVE)
        return refuse(b, invalid, "the member epoch must be -1 to leave");
    if (req->member_epoch == EPOCH_JOIN && req->subscribed_topic_names_n <= 0)
        return refuse(b, invalid, "a joining member must give its topics");
    for (int32_t i = 0; i < req->subscribed_topic_names_n; i++) {
        if (req->subscribed_topic_names[i].n > GROUP_TOPIC_MAX_BYTES)
            return refuse(b, invalid, "a topic name is longer than 249 bytes");
        bytes += 2 + req->subscribed_topic_names[i].n;
    }
    if (bytes > pieces_limit_bytes(b->shard, GROUP_SUBSCRIPTION_MAX_BYTES))
        return refuse(b, invalid, "the topic names are too long together (group-memory)");
    return 0;
}

/* The member's subscription after this request, in the shard's arena. */
static struct slice subscription_of(const struct beat *b)
{
    const struct wire_share_group_heartbeat_request *req = b->req;
    struct arena *a = &b->shard->arena;
    struct wire_consumer_protocol_subscription sub =
        b->member ? *share_subscription(b->member, a) : wire_consumer_protocol_subscription_default;
    if (req->subscribed_topic_names_n >= 0) {
        size_t n = (size_t)req->subscribed_topic_names_n;
        sub.topics = arena_zalloc(a, n + 1, sizeof *sub.topics);
        for (size_t i = 0; i < n; i++)
            sub.topics[i] = req->subscribed_topic_names[i];
        qsort(sub.topics, n, sizeof *sub.topics, compare_as_slices);
        sub.topics_n = 0;
        for (size_t i = 0; i < n; i++)
            if (i == 0 || !slice_eq(sub.topics[i], sub.topics[sub.topics_n - 1]))
                sub.topics[sub.topics_n++] = sub.topics[i];
    }
    if (req->rack_id.p)
        sub.rack_id = req->rack_id;
    struct bytes out = {0};
    bytes_add_be16(&out, SUBSCRIPTION_VERSION);
    int rv = wire_encode_data(WIRE_DATA_consumer_protocol_subscription, SUBSCRIPTION_VERSION, &sub,
                              &out);
    ASSERT(rv == 0);
    struct slice copy = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return copy;
}

static int16_t check_room(struct beat *b, const struct member_about *about,
                          const struct wire_join_group_request_protocol *offer)
{
    enum { GROUP_FIELDS_BYTES = 2 * GROUP_ID_MAX_BYTES };
    const struct group *g = b->group;
    uint64_t others = g->members_record_bytes - (b->member ? b->member->record_bytes : 0);
    if (!b->member && (g->members_n >= (size_t)b->shard->config.members_max ||
                       g->members_n >= GROUP_SHARE_MEMBERS_MAX))
        return refuse(b, WIRE_E_GROUP_MAX_SIZE_REACHED,
                      "the share group has 1000 members, or as many as group-max-members allows");
    if (others + member_record_bytes(about, offer, 1) >
        pieces_limit_bytes(b->shard, GROUP_RECORD_MAX_BYTES) - GROUP_FIELDS_BYTES)
        return refuse(b, WIRE_E_GROUP_MAX_SIZE_REACHED,
                      "the subscriptions of the share group are too long together (group-memory)");
    if (!group_has_room(b->shard, member_memory_bytes(about, offer, 1)))
        return refuse(b, WIRE_E_COORDINATOR_NOT_AVAILABLE,
                      "the memory for groups is full (group-memory)");
    return 0;
}

/* Adds the member, or changes its subscription. */
static int16_t subscribe(struct beat *b)
{
    struct group *g = b->group;
    struct wire_join_group_request_protocol offer = {.name = SLICE_LIT(SHARE_PROTOCOL),
                                                     .metadata = subscription_of(b)};
    struct member_about about = {
        .id = b->req->member_id,
        .client_id = member_cut(b->call->client_id, GROUP_MEMBER_ID_MAX_BYTES),
        .client_host = member_cut(b->call->client_host, GROUP_MEMBER_ID_MAX_BYTES)};
    if (b->member && member_offers(b->member, &offer, 1))
        return 0;
    int16_t error = check_room(b, &about, &offer);
    if (error)
        return error;
    if (b->member)
        member_restate(b->member, &about);
    else
        b->member = member_add(g, &about);
    member_offer(b->member, &offer, 1);
    if (g->state == GROUP_EMPTY)
        group_set_state(g, GROUP_STABLE);
    g->share.assigned = false;
    return 0;
}

static int16_t identify(struct beat *b)
{
    const struct wire_share_group_heartbeat_request *req = b->req;
    bool joins = req->member_epoch == EPOCH_JOIN;
    int16_t error =
        joins ? group_share_claim(b->shard, req->group_id, b->call->holder, b->shard->now_ms) : 0;
    b->shard->stats.joins += joins;
    if (error)
        return refuse(b, error,
                      error == WIRE_E_GROUP_ID_NOT_FOUND
                          ? "a consumer group has this name; a share group needs its own"
                          : "the coordinator is at a limit (group-memory, or pending writes)");
    b->group = group_find(b->shard, req->group_id);
    if (joins)
        group_note_user(b->group, b->call->holder, true);
    if (b->group && b->group->share.is)
        b->member = map_get(&b->group->members, req->member_id);
    if (!joins && b->member == NULL)
        return refuse(b, WIRE_E_UNKNOWN_MEMBER_ID, "the share group has no such member");
    /* Any earlier epoch is valid: the response that replaced it may have been lost. */
    if (req->member_epoch > b->group->generation)
        return refuse(b, WIRE_E_FENCED_MEMBER_EPOCH,
                      "the member's epoch is unknown: it must join again");
    return 0;
}

static void tell_assignment(const struct member *m, struct arena *a,
                            struct wire_share_group_heartbeat_response *resp)
{
    const struct wire_consumer_protocol_assignment *all = share_assignment(m, a);
    struct wire_share_group_heartbeat_response_assignment *out = arena_zalloc(a, 1, sizeof *out);
    out->topic_partitions =
        arena_zalloc(a, (size_t)all->assigned_partitions_n + 1, sizeof *out->topic_partitions);
    for (int32_t i = 0; i < all->assigned_partitions_n; i++) {
        const struct wire_consumer_protocol_assignment_topic *in = &all->assigned_partitions[i];
        struct group_topic found;
        if (!share_find_topic(m->group->shard, in->topic, &found))
            continue;
        struct wire_share_group_heartbeat_response_topic *t =
            &out->topic_partitions[out->topic_partitions_n++];
        memcpy(t->topic_id, found.id, sizeof t->topic_id);
        t->partitions = in->partitions;
        t->partitions_n = in->partitions_n;
    }
    resp->assignment = out;
}

static int16_t stay(struct beat *b, struct arena *a,
                    struct wire_share_group_heartbeat_response *resp)
{
    const struct wire_share_group_heartbeat_request *req = b->req;
    bool says_all = req->subscribed_topic_names_n >= 0;
    int16_t error = says_all || req->rack_id.p ? subscribe(b) : 0;
    if (error)
        return error;
    struct member *m = b->member;
    struct group_timing timing = timing_of(b->group);
    m->session_timeout_ms = timing.session_timeout_ms;
    session_restart(m);
    if (!refresh(b->group))
        return refuse(b, WIRE_E_COORDINATOR_NOT_AVAILABLE, "too many writes are pending");
    resp->member_epoch = m->share_epoch = b->group->generation;
    resp->heartbeat_interval_ms = timing.heartbeat_interval_ms;
    if (says_all || req->member_epoch != resp->member_epoch)
        tell_assignment(m, a, resp);
    return 0;
}

void group_share_heartbeat(struct group_shard *s, const struct group_call *call,
                           const struct wire_share_group_heartbeat_request *req, int64_t now_ms,
                           struct arena *a, struct wire_share_group_heartbeat_response *resp,
                           struct group_out *out)
{
    struct beat b = {.shard = s, .call = call, .req = req};
    s->now_ms = now_ms;
    arena_reset(&s->arena);
    *resp = wire_share_group_heartbeat_response_default;
    int16_t error = check_request(&b);
    if (!error)
        error = identify(&b);
    if (!error && req->member_epoch == EPOCH_LEAVE) {
        share_take_out(b.member);
        resp->member_epoch = EPOCH_LEAVE;
    } else if (!error) {
        error = stay(&b, a, resp);
    }
    if (error) {
        resp->error_code = error;
        resp->error_message = slice_str(b.why);
        group_answer(out, call, error, NULL);
        return;
    }
    resp->member_id = req->member_id;
    /* Do not report an epoch that the next coordinator might not know. */
    if (b.group->record_seq > s->store->committed_seq)
        write_await(s, call);
    else
        group_answer(out, call, 0, NULL);
}

/* ---- descriptions ---- */

static void describe_member(const struct member *m, struct arena *a,
                            struct wire_share_group_describe_response_member *out)
{
    const struct wire_consumer_protocol_subscription *sub = share_subscription(m, a);
    const struct wire_consumer_protocol_assignment *all = share_assignment(m, a);
    struct wire_share_group_describe_response_topic *t =
        arena_zalloc(a, (size_t)all->assigned_partitions_n + 1, sizeof *t);
    *out = (struct wire_share_group_describe_response_member){
        .member_id = m->id,
        .rack_id = sub->rack_id,
        .member_epoch = m->share_epoch ? m->share_epoch : m->group->generation,
        .client_id = m->client_id,
        .client_host = m->client_host,
        .subscribed_topic_names = sub->topics,
        .subscribed_topic_names_n = sub->topics_n,
        .assignment = {.topic_partitions = t}};
    for (int32_t i = 0; i < all->assigned_partitions_n; i++) {
        const struct wire_consumer_protocol_assignment_topic *in = &all->assigned_partitions[i];
        struct group_topic found;
        if (!share_find_topic(m->group->shard, in->topic, &found))
            continue;
        memcpy(t->topic_id, found.id, sizeof t->topic_id);
        t->topic_name = in->topic;
        t->partitions = in->partitions;
        t->partitions_n = in->partitions_n;
        t++;
        out->assignment.topic_partitions_n++;
    }
}

void group_share_describe(const struct group_shard *s, struct slice group_id, struct arena *a,
                          struct wire_share_group_describe_response_group *resp)
{
    const struct group *g = group_find(s, group_id);
    *resp = wire_share_group_describe_response_group_default;
    resp->group_id = group_id;
    if (g == NULL || !g->share.is) {
        resp->error_code = WIRE_E_GROUP_ID_NOT_FOUND;
        resp->error_message =
            slice_str(g ? "this is a consumer group, not a share group" : "there is no such group");
        return;
    }
    resp->group_state = slice_str(g->members_n ? "Stable" : "Empty");
    resp->group_epoch = resp->assignment_epoch = g->generation;
    resp->assignor_name = SLICE_LIT(SHARE_ASSIGNOR);
    resp->members = arena_zalloc(a, g->members_n + 1, sizeof *resp->members);
    for (const struct member *m = g->first; m; m = m->next)
        describe_member(m, a, &resp->members[resp->members_n++]);
}

static bool may_read(const struct member *m, struct slice topic, int32_t partition, struct arena *a)
{
    const struct wire_consumer_protocol_assignment *all = share_assignment(m, a);
    for (int32_t i = 0; i < all->assigned_partitions_n; i++) {
        const struct wire_consumer_protocol_assignment_topic *t = &all->assigned_partitions[i];
        for (int32_t k = 0; k < t->partitions_n; k++)
            if (t->partitions[k] == partition && slice_eq(t->topic, topic))
                return true;
    }
    return m->assignment.n == 0;
}

void group_share_each_reader(const struct group_shard *s, struct slice group_id, struct slice topic,
                             int32_t partition, void (*visit)(void *arg, struct slice member_id),
                             void *arg)
{
    const struct group *g = group_find(s, group_id);
    struct arena a;
    arena_init(&a, 0);
    for (const struct member *m = g && g->share.is ? g->first : NULL; m; m = m->next) {
        if (may_read(m, topic, partition, &a))
            visit(arg, m->id);
        arena_reset(&a);
    }
    arena_free(&a);
}
