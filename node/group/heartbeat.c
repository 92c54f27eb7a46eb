/* ConsumerGroupHeartbeat: the single request with which a KIP-848 member joins, reports its
 * subscription and owned partitions, receives its assignment, and leaves. */
#include "group/modern.h"

enum { EPOCH_JOIN = 0, EPOCH_LEAVE = -1, EPOCH_AWAY = -2 };

/* The state of one request while it is processed. */
struct beat {
    struct group_shard *shard;
    const struct group_call *call;
    const struct wire_consumer_group_heartbeat_request *req;
    struct group_out *out;
    struct member *member;
    bool group_changed, member_changed;
    const char *why; /* error message */
};

static int16_t refuse(struct beat *b, int16_t error, const char *why)
{
    b->why = why;
    return error;
}

/* Returns ASSIGNORS if the name is unknown. */
static enum assignor assignor_named(struct slice name)
{
    if (name.p == NULL)
        return ASSIGNOR_ANY;
    for (enum assignor a = ASSIGNOR_UNIFORM; a < ASSIGNORS; a++)
        if (slice_eq_str(name, assignor_name(a)))
            return a;
    return ASSIGNORS;
}

static int16_t check_request(struct beat *b)
{
    const struct wire_consumer_group_heartbeat_request *req = b->req;
    const int16_t invalid = WIRE_E_INVALID_REQUEST;
    bool joins = req->member_epoch == EPOCH_JOIN;
    if (req->group_id.n == 0 || req->group_id.n > GROUP_ID_MAX_BYTES)
        return refuse(b, invalid, "the group id is empty or longer than 1024 bytes");
    if (req->member_id.n > GROUP_MEMBER_ID_MAX_BYTES ||
        (req->member_id.n == 0 && (!joins || b->call->version >= 1))) /* KIP-1082 */
        return refuse(b, invalid, "the member id is empty or longer than 512 bytes");
    if (req->instance_id.p &&
        (req->instance_id.n == 0 || req->instance_id.n > MEMBER_INSTANCE_MAX_BYTES))
        return refuse(b, invalid, "the instance id is empty or longer than 249 bytes");
    if (req->member_epoch < EPOCH_AWAY || (req->member_epoch == EPOCH_AWAY && !req->instance_id.p))
        return refuse(b, invalid,
                      "the member epoch must be -1 to leave, or -2 with an instance id");
    if (joins && req->rebalance_timeout_ms < 0)
        return refuse(b, invalid, "a joining member must give its rebalance timeout");
    if (joins && req->topic_partitions_n > 0)
        return refuse(b, invalid, "a joining member must not own partitions");
    if (joins && req->subscribed_topic_names_n < 0 && req->subscribed_topic_regex.p == NULL)
        return refuse(b, invalid, "a joining member must give topics or a topic pattern");
    if (assignor_named(req->server_assignor) == ASSIGNORS)
        return refuse(b, WIRE_E_UNSUPPORTED_ASSIGNOR, "the assignor must be uniform or range");
    return 0;
}

/* ---- what the member reports ---- */

/* Fields that the request omits keep their values from `old`, which may be NULL. */
static struct wish wish_of(struct beat *b, const struct wish *old)
{
    const struct wire_consumer_group_heartbeat_request *req = b->req;
    struct wish wish = old ? *old : (struct wish){0};
    if (req->subscribed_topic_names_n >= 0) {
        wish.name = req->subscribed_topic_names;
        wish.names_n = (size_t)req->subscribed_topic_names_n;
    }
    if (req->subscribed_topic_regex.p)
        wish.regex = req->subscribed_topic_regex;
    wish.principal = b->call->principal;
    struct slice *copy = arena_zalloc(&b->shard->arena, wish.names_n + 1, sizeof *copy);
    for (size_t i = 0; i < wish.names_n; i++)
        copy[i] = wish.name[i];
    wish.name = copy;
    return wish;
}

static int16_t hear_wish(struct beat *b)
{
    const struct wish *old = &b->member->modern->subscription->wish;
    bool other = old->regex.n && !slice_eq(old->principal, b->call->principal);
    if (b->req->subscribed_topic_names_n < 0 && !b->req->subscribed_topic_regex.p && !other)
        return 0;
    struct wish wish = wish_of(b, old);
    return modern_subscribe(b->member, &wish, &b->group_changed, &b->why);
}

static void hear_the_rest(struct beat *b)
{
    const struct wire_consumer_group_heartbeat_request *req = b->req;
    struct member *m = b->member;
    bool joins = req->member_epoch == EPOCH_JOIN;
    enum assignor assignor = assignor_named(req->server_assignor), before = assignor_of(m->group);
    if ((joins || assignor != ASSIGNOR_ANY) && assignor != m->modern->assignor) {
        modern_member_prefer(m, assignor);
        b->member_changed = true;
        b->group_changed = b->group_changed || assignor_of(m->group) != before;
    }
    if ((joins || req->rack_id.p) && modern_member_rack(m, req->rack_id))
        b->member_changed = true;
    if (req->rebalance_timeout_ms >= 0 && req->rebalance_timeout_ms != m->rebalance_timeout_ms) {
        m->rebalance_timeout_ms = req->rebalance_timeout_ms;
        b->member_changed = true;
    }
}

/* A client sends its full state when it joins, and after an error, when it may have missed
 * responses. */
static bool says_all(const struct wire_consumer_group_heartbeat_request *req)
{
    return req->member_epoch == EPOCH_JOIN ||
           (req->rebalance_timeout_ms >= 0 && req->topic_partitions_n >= 0 &&
            (req->subscribed_topic_names_n >= 0 || req->subscribed_topic_regex.p));
}

static enum claims hear_claims(struct beat *b)
{
    const struct wire_consumer_group_heartbeat_request *req = b->req;
    struct member *m = b->member;
    if (req->topic_partitions_n < 0 && req->member_epoch != EPOCH_JOIN)
        return CLAIMS_OLD;
    ownership_claim_begin(m);
    for (int32_t i = 0; i < req->topic_partitions_n; i++) {
        const struct wire_consumer_group_heartbeat_request_topic *t = &req->topic_partitions[i];
        ownership_claim(
            m, map_get(&m->group->modern->by_id, slice_of(t->topic_id, sizeof t->topic_id)),
            t->partitions, t->partitions_n);
    }
    ownership_claim_end(m);
    return says_all(req) ? CLAIMS_FINAL : CLAIMS_NEW;
}

/* ---- identifying the member ---- */

/* Rejoins a member that was fenced or lost its response, or a static member's new client. It
 * takes over the existing member and its partitions. */
static int16_t join_again(struct beat *b, struct member *m, const struct member_about *about)
{
    struct wish wish = wish_of(b, NULL);
    bool same = slice_eq(m->id, about->id);
    if (!same && !m->modern->away && !member_is_classic(m))
        return refuse(b, WIRE_E_UNRELEASED_INSTANCE_ID,
                      "another member has this instance id, until it closes or its session ends");
    int16_t error = modern_subscribe(m, &wish, &b->group_changed, &b->why);
    if (error)
        return error;
    modern_member_renew(m, about, NULL, 0);
    b->member = m;
    return 0;
}

static int16_t join_group(struct beat *b, struct group *g)
{
    const struct wire_consumer_group_heartbeat_request *req = b->req;
    uint8_t buf[GROUP_MEMBER_ID_MAX_BYTES];
    struct member_about about = {
        .id = req->member_id.n ? req->member_id : member_make_id(g, b->call->client_id, buf),
        .instance_id = req->instance_id,
        .client_id = member_cut(b->call->client_id, GROUP_MEMBER_ID_MAX_BYTES),
        .client_host = member_cut(b->call->client_host, GROUP_MEMBER_ID_MAX_BYTES),
        .session_timeout_ms = modern_timing(g).session_timeout_ms,
        .rebalance_timeout_ms = req->rebalance_timeout_ms};
    struct member *by_id = map_get(&g->members, about.id);
    struct member *m = about.instance_id.p ? map_get(&g->instances, about.instance_id) : by_id;
    if (by_id && (by_id != m || !slice_eq(by_id->instance_id, about.instance_id)))
        return refuse(b, WIRE_E_FENCED_INSTANCE_ID, "this member id has another instance id");
    b->member_changed = true;
    if (m)
        return join_again(b, m, &about);
    struct wish wish = wish_of(b, NULL);
    b->group_changed = true;
    return modern_admit(g, &about, &wish, &b->member, &b->why);
}

/* A request that would be rejected anyway must not convert a classic group to the new protocol. */
static int16_t check_upgrade(struct beat *b, const struct group *g)
{
    struct slice regex = b->req->subscribed_topic_regex;
    struct pattern *p = regex.n ? pattern_new(regex, &b->shard->arena, &b->why) : NULL;
    if (regex.n && p == NULL)
        return WIRE_E_INVALID_REGULAR_EXPRESSION;
    pattern_free(p);
    if (g->members_n >= (size_t)b->shard->config.members_max &&
        !(b->req->instance_id.p && map_get(&g->instances, b->req->instance_id)))
        return refuse(b, WIRE_E_GROUP_MAX_SIZE_REACHED,
                      "the group has reached its member limit (group-max-members)");
    return 0;
}

static int16_t join(struct beat *b)
{
    struct group *g = group_find(b->shard, b->req->group_id);
    b->shard->stats.joins++;
    if (g == NULL && (g = group_create(b->shard, b->req->group_id, b->call->holder)) == NULL)
        return refuse(b, WIRE_E_COORDINATOR_NOT_AVAILABLE,
                      "the memory for groups is full (group-memory)");
    if (g->share.is)
        return refuse(b, WIRE_E_GROUP_ID_NOT_FOUND,
                      "a share group has this name; a consumer group needs its own");
    group_note_user(g, b->call->holder, true);
    bool was_modern = g->modern != NULL;
    int16_t error = was_modern ? 0 : check_upgrade(b, g);
    if (!was_modern && !error)
        error = mixed_upgrade(g, b->out, &b->why);
    if (!error)
        error = join_group(b, g);
    if (error && !was_modern && g->members_n == 0)
        modern_end(g);
    if (error)
        group_drop_if_unused(g);
    return error;
}

/* If the group is gone or is classic again, the member is also reported as unknown, and the
 * client rejoins. */
static int16_t find(struct beat *b)
{
    const struct wire_consumer_group_heartbeat_request *req = b->req;
    const struct group *g = group_find(b->shard, req->group_id);
    int16_t error = WIRE_E_UNKNOWN_MEMBER_ID;
    if (g && g->modern)
        error = member_check(g, req->member_id, req->instance_id, &b->member);
    if (error == WIRE_E_FENCED_INSTANCE_ID)
        return refuse(b, error, "another member has this instance id now");
    if (error || member_is_classic(b->member))
        return refuse(b, WIRE_E_UNKNOWN_MEMBER_ID, "the group has no such member");
    if (req->member_epoch > 0 && !modern_knows_epoch(b->member->modern, req->member_epoch))
        return refuse(b, WIRE_E_FENCED_MEMBER_EPOCH,
                      "the member's epoch is stale: it must give up its partitions and join again");
    return 0;
}

/* ---- the response ---- */

/* Members learn of changes only through heartbeat responses, so those likely to get a change are
 * given a short interval: members waiting for partitions, and heirs. Since members come and go
 * in waves, all get one for a while after a change, as far as the group's size allows. */
static int32_t interval_ms(const struct member *m, int64_t usual)
{
    const struct group *g = m->group;
    const struct modern_member *mm = m->modern;
    int64_t ms = usual;
    if (g->shard->now_ms - g->modern->changed_ms < usual)
        ms = (int64_t)g->members_n * GROUP_QUICK_EACH_MS;
    bool waits = !mm->fits || (mm->held.n == 0 && g->modern->assigned_epoch != g->generation);
    bool scans = mm->subscription->scans && mm->subscription->members_n < GROUP_HEIR_ONE_IN;
    if (waits || scans || mm->heir || ms < GROUP_QUICK_MS)
        ms = GROUP_QUICK_MS;
    return (int32_t)(ms < usual ? ms : usual);
}

static void tell_assignment(const struct member *m, struct arena *a,
                            struct wire_consumer_group_heartbeat_response *resp)
{
    struct topic_parts *list;
    int32_t n = ownership_list(m, PARTS_ASSIGNED, a, &list);
    struct wire_consumer_group_heartbeat_response_topic *t =
        arena_zalloc(a, (size_t)n + 1, sizeof *t);
    resp->assignment = arena_zalloc(a, 1, sizeof *resp->assignment);
    resp->assignment->topic_partitions = t;
    resp->assignment->topic_partitions_n = n;
    for (int32_t i = 0; i < n; i++) {
        memcpy(t[i].topic_id, list[i].topic->id, sizeof t[i].topic_id);
        t[i].partitions = list[i].partition;
        t[i].partitions_n = list[i].n;
    }
}

static void stay(struct beat *b, struct arena *a,
                 struct wire_consumer_group_heartbeat_response *resp)
{
    struct member *m = b->member;
    struct modern_member *mm = m->modern;
    bool joins = b->req->member_epoch == EPOCH_JOIN, behind = b->req->member_epoch != mm->epoch;
    hear_the_rest(b);
    enum claims claims = hear_claims(b);
    if (b->group_changed)
        modern_changed(m->group);
    if (m->group->members_n == 1) /* the first member needs an epoch */
        m->group->modern->assign_from_ms = 0;
    mm->due_ms = b->shard->now_ms;
    modern_refresh(m->group, m, b->call);
    bool moved = reconcile(m, claims);
    mm->known_epoch = joins ? mm->epoch : b->req->member_epoch;
    if (moved || b->member_changed || b->group_changed)
        modern_write_member(m);
    struct group_timing timing = modern_timing(m->group);
    if (joins || timing.session_timeout_ms != m->session_timeout_ms) {
        m->session_timeout_ms = timing.session_timeout_ms;
        session_restart(m);
    }
    resp->member_id = arena_copy(a, m->id);
    resp->member_epoch = mm->epoch;
    resp->heartbeat_interval_ms = interval_ms(m, timing.heartbeat_interval_ms);
    mm->due_ms += resp->heartbeat_interval_ms;
    if (behind || mm->untold || mm->revoking_n || mm->unclaimed_n || claims == CLAIMS_FINAL)
        tell_assignment(m, a, resp);
    mm->untold = false;
}

static void leave(struct beat *b, struct arena *a,
                  struct wire_consumer_group_heartbeat_response *resp)
{
    struct member *m = b->member;
    resp->member_id = arena_copy(a, m->id);
    resp->member_epoch = b->req->member_epoch;
    if (b->req->member_epoch == EPOCH_LEAVE) {
        modern_take_out(m);
        return;
    }
    m->modern->away = true;
    reconcile_away(m);
    modern_write_member(m);
}

static int16_t hear(struct beat *b)
{
    int16_t error = check_request(b);
    bool joins = b->req->member_epoch == EPOCH_JOIN;
    if (!error && !joins)
        error = find(b);
    if (error)
        return error;
    if (b->member)
        session_heard(b->member);
    if (!modern_has_room(b->shard))
        return refuse(b, WIRE_E_COORDINATOR_NOT_AVAILABLE, "too many writes are pending");
    if (joins)
        return join(b);
    return b->req->member_epoch > 0 ? hear_wish(b) : 0;
}

void group_consumer_heartbeat(struct group_shard *s, const struct group_call *call,
                              const struct wire_consumer_group_heartbeat_request *req,
                              int64_t now_ms, struct arena *a,
                              struct wire_consumer_group_heartbeat_response *resp,
                              struct group_out *out)
{
    struct beat b = {.shard = s, .call = call, .req = req, .out = out};
    s->now_ms = now_ms;
    arena_reset(&s->arena);
    *resp = wire_consumer_group_heartbeat_response_default;
    resp->error_code = hear(&b);
    if (resp->error_code) {
        resp->error_message = arena_copy(a, slice_str(b.why));
        group_answer(out, call, resp->error_code, NULL);
        return;
    }
    if (req->member_epoch < 0)
        leave(&b, a, resp);
    else
        stay(&b, a, resp);
    /* Do not report state that is uncommitted, which the next coordinator might not know. */
    if (req->member_epoch < 0 || b.member->modern->seq > s->store->committed_seq)
        write_await(s, call);
    else
        group_answer(out, call, 0, NULL);
}
