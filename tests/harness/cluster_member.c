/* Members of consumer groups in the simulated cluster, as ordinary consumers are: they join, ask
 * for their assignment, look where their group has read to, commit from there and send heartbeats.
 * They crash, leave, stand still, lose patience, want something else; every third is static. Now
 * and then one commits as it would have in a generation before. What they hear:
 * cluster_group_check.c.
 */
#include "harness/cluster_impl.h"

#include <stdio.h>

enum {
    JOIN_VERSION = 9,
    SYNC_VERSION = 5,
    HEARTBEAT_VERSION = 4,
    LEAVE_VERSION = 5,
    COMMIT_VERSION = 8,
    FETCH_VERSION = 7,
    SUBSCRIPTION_VERSION = 2,
    ASSIGNMENT_VERSION = 0,
};
enum {
    HEARTBEAT_US = MEMBER_SESSION_MS * 1000 / 5,
    AGAIN_US = 50000,
    AWAY_US = 3000000,      /* at most, after a crash or a stall */
    UNDER_WAY_US = 4000000, /* a commit on a connection that broke: nothing newer is sent before */
    FATES_ONE_IN = 1500,
    RESTARTS_ONE_IN = 150,
};

static struct consumer_group *group_of(struct cluster *c, const struct group_member *m)
{
    return &c->group[m->group];
}

static struct slice instance_of(const struct group_member *m)
{
    return m->instance[0] ? slice_str(m->instance) : SLICE_NULL;
}

/* ---- what befalls it ---- */

static void member_joins_again(struct group_member *m)
{
    m->state = MEMBER_OUT;
    m->called = false;
    memset(m->owns, 0, sizeof m->owns);
    memset(m->keeps, 0, sizeof m->keeps);
}

static void member_is_nobody(struct group_member *m)
{
    m->id[0] = 0;
    m->life++;
    m->leaves_unanswered = 0;
}

/* Another process takes its place after a while, under the same name if it has one. */
static void member_dies(struct cluster *c, struct group_member *m)
{
    cluster_trace(c, "%s: member %d dies", m->at.group, (int)(m - c->member));
    member_joins_again(m);
    member_is_nobody(m);
    consumer_begins(c, m);
    m->held = m->before = -1;
    m->commits_from_us = 0;
    caller_seek(c, &m->at, c->ending ? AGAIN_US : cluster_between(c, AGAIN_US, AWAY_US));
}

/* The member finds its coordinator again. What it has it keeps, unless it was about to change. */
static void member_lost(struct cluster *c, struct sim_caller *at)
{
    struct group_member *m = (struct group_member *)at; /* its first member */
    if (at->asked == ASKED_COMMIT)
        m->commits_from_us = c->now_us + UNDER_WAY_US;
    if (at->asked == ASKED_JOIN || (m->modern && at->asked == ASKED_HEARTBEAT))
        m->doubtful_until_us = c->now_us + UNDER_WAY_US + MEMBER_REBALANCE_MS * 1000;
    if (m->state == MEMBER_JOINED || at->asked == ASKED_JOIN)
        member_joins_again(m);
    caller_seek(c, at, AGAIN_US);
}

static void ask_leave(struct cluster *c, struct group_member *m)
{
    struct wire_leave_group_request req = wire_leave_group_request_default;
    struct wire_leave_group_request_member who = wire_leave_group_request_member_default;
    if (m->modern) {
        consumer_leaves(c, m);
        return;
    }
    req.group_id = slice_str(m->at.group);
    req.members = &who;
    req.members_n = 1;
    who.member_id = slice_str(m->id);
    who.group_instance_id = instance_of(m);
    caller_ask(c, &m->at, ASKED_LEAVE, WIRE_LEAVE_GROUP, LEAVE_VERSION, &req);
}

static void member_fate(struct cluster *c, struct group_member *m)
{
    if (c->ending)
        return;
    /* The mixed group is restarted member by member, to the protocol of the day. */
    bool restarts = m->group == MIXED_GROUP && m->modern == consumers_go_classic(c) &&
                    cluster_random(c, RESTARTS_ONE_IN) == 0;
    switch (restarts ? 1 : cluster_random(c, FATES_ONE_IN)) {
    case 0:
        member_dies(c, m);
        break;
    case 1:
        if (m->state == MEMBER_OWNS && m->at.conn && !m->at.asked)
            ask_leave(c, m);
        break;
    case 2: /* it stands still, and believes afterwards what it believed before */
        m->at.wait_until_us = c->now_us + cluster_between(c, AGAIN_US, AWAY_US);
        break;
    case 3: /* it loses patience */
        member_lost(c, &m->at);
        break;
    case 4:
        m->wish++;
        m->called = true;
        break;
    default:
        break;
    }
}

/* ---- joining ---- */

static void opaque(struct bytes *out, enum wire_data kind, int16_t version, const void *message)
{
    bytes_add_be16(out, (uint16_t)version);
    int rc = wire_encode_data(kind, version, message, out);
    ASSERT(rc == 0);
}

static void ask_join(struct cluster *c, struct group_member *m)
{
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_consumer_protocol_subscription wants = wire_consumer_protocol_subscription_default;
    struct slice topic = slice_str(client_topic(0));
    struct bytes metadata = {0};
    wants.topics = &topic;
    wants.topics_n = 1;
    wants.generation_id = m->wish;
    opaque(&metadata, WIRE_DATA_consumer_protocol_subscription, SUBSCRIPTION_VERSION, &wants);
    struct wire_join_group_request_protocol range = {SLICE_LIT("range"), bytes_slice(&metadata)};
    req.group_id = slice_str(m->at.group);
    req.session_timeout_ms = MEMBER_SESSION_MS;
    req.rebalance_timeout_ms = MEMBER_REBALANCE_MS;
    req.member_id = slice_str(m->id);
    req.group_instance_id = instance_of(m);
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &range;
    req.protocols_n = 1;
    caller_ask(c, &m->at, ASKED_JOIN, WIRE_JOIN_GROUP, JOIN_VERSION, &req);
    bytes_free(&metadata);
}

/* The leader deals the partitions out, each time in another way. */
static void deal(struct cluster *c, const struct group_member *m, struct bytes *assignment)
{
    int first = (int)cluster_random(c, (uint64_t)m->leads_n);
    for (int i = 0; i < m->leads_n; i++) {
        int32_t mine[ASSIGNED], n = 0;
        for (int32_t p = 0; p < ASSIGNED; p++)
            if ((p + first) % m->leads_n == i)
                mine[n++] = p;
        struct wire_consumer_protocol_assignment_topic t = {slice_str(client_topic(0)), mine, n};
        struct wire_consumer_protocol_assignment all = wire_consumer_protocol_assignment_default;
        all.assigned_partitions = &t;
        all.assigned_partitions_n = n > 0;
        opaque(&assignment[i], WIRE_DATA_consumer_protocol_assignment, ASSIGNMENT_VERSION, &all);
    }
}

static void ask_sync(struct cluster *c, struct group_member *m)
{
    struct wire_sync_group_request req = wire_sync_group_request_default;
    struct wire_sync_group_request_assignment to[MEMBERS];
    struct bytes assignment[MEMBERS] = {{0}};
    if (m->leads_n)
        deal(c, m, assignment);
    for (int i = 0; i < m->leads_n; i++)
        to[i] = (struct wire_sync_group_request_assignment){slice_str(m->leads[i]),
                                                            bytes_slice(&assignment[i])};
    req.group_id = slice_str(m->at.group);
    req.generation_id = m->generation;
    req.member_id = slice_str(m->id);
    req.group_instance_id = instance_of(m);
    req.protocol_type = SLICE_LIT("consumer");
    req.protocol_name = SLICE_LIT("range");
    req.assignments = to;
    req.assignments_n = m->leads_n;
    caller_ask(c, &m->at, ASKED_SYNC, WIRE_SYNC_GROUP, SYNC_VERSION, &req);
    for (int i = 0; i < m->leads_n; i++)
        bytes_free(&assignment[i]);
}

/* ---- having ---- */

static void ask_heartbeat(struct cluster *c, struct group_member *m)
{
    struct wire_heartbeat_request req = wire_heartbeat_request_default;
    req.group_id = slice_str(m->at.group);
    req.generation_id = m->generation;
    req.member_id = slice_str(m->id);
    req.group_instance_id = instance_of(m);
    m->heartbeat_us = c->now_us + HEARTBEAT_US;
    caller_ask(c, &m->at, ASKED_HEARTBEAT, WIRE_HEARTBEAT, HEARTBEAT_VERSION, &req);
}

static void ask_fetch(struct cluster *c, struct group_member *m)
{
    static int32_t partition[ASSIGNED] = {0, 1, 2};
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = wire_offset_fetch_request_topic_default;
    req.group_id = slice_str(m->at.group);
    req.topics = &t;
    req.topics_n = 1;
    t.name = slice_str(client_topic(0));
    t.partition_indexes = partition;
    t.partition_indexes_n = ASSIGNED;
    for (int i = 0; i < ASSIGNED; i++)
        m->least[i] = group_of(c, m)->progress[i].known;
    caller_ask(c, &m->at, ASKED_FETCH, WIRE_OFFSET_FETCH, FETCH_VERSION, &req);
}

static void ask_commit(struct cluster *c, struct group_member *m, int32_t generation, int partition,
                       int64_t offset)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    m->commit = (struct member_commit){generation, group_of(c, m)->told, partition, offset,
                                       check_is_superseded(c, m, generation, partition)};
    req.group_id = slice_str(m->at.group);
    req.generation_id_or_member_epoch = generation;
    req.member_id = slice_str(m->id);
    req.group_instance_id = instance_of(m);
    req.topics = &t;
    req.topics_n = 1;
    t.name = slice_str(client_topic(0));
    t.partitions = &p;
    t.partitions_n = 1;
    p.partition_index = partition;
    p.committed_offset = offset;
    caller_ask(c, &m->at, ASKED_COMMIT, WIRE_OFFSET_COMMIT, COMMIT_VERSION, &req);
}

/* False: it has nothing to commit now. */
static bool member_commits(struct cluster *c, struct group_member *m)
{
    int partition = (int)cluster_random(c, ASSIGNED);
    /* In the mixed group an older epoch is good for a partition that has not moved since. */
    if (m->before >= 0 && m->before < m->held && cluster_random(c, 10) == 0 &&
        (m->group != MIXED_GROUP || check_is_superseded(c, m, m->before, partition))) {
        ask_commit(c, m, m->before, partition, 0);
        return true;
    }
    if (!m->owns[partition] || c->now_us < m->commits_from_us)
        return false;
    ask_commit(c, m, m->generation, partition, ++m->position[partition]);
    return true;
}

static void member_works(struct cluster *c, struct group_member *m)
{
    if (cluster_random(c, 4) == 0 && member_commits(c, m))
        return;
    if (m->modern)
        return;
    if (m->called) {
        member_joins_again(m);
        ask_join(c, m);
    } else if (c->now_us >= m->heartbeat_us) {
        ask_heartbeat(c, m);
    }
}

static void member_tick(struct cluster *c, struct group_member *m)
{
    member_fate(c, m);
    if (check_waits(c, m))
        member_lost(c, &m->at);
    if (m->at.asked || c->now_us < m->at.wait_until_us || !caller_ready(c, &m->at))
        return;
    if (m->modern && consumer_beats(c, m))
        return;
    if (m->state == MEMBER_OUT)
        ask_join(c, m);
    else if (m->state == MEMBER_JOINED)
        ask_sync(c, m);
    else if (m->state == MEMBER_ASSIGNED)
        ask_fetch(c, m);
    else
        member_works(c, m);
}

/* ---- answers ---- */

/* True: an error. */
static bool member_refused(struct cluster *c, struct group_member *m, int16_t error)
{
    bool joins = m->at.asked == ASKED_JOIN || m->at.asked == ASKED_SYNC;
    if (error == WIRE_E_FENCED_INSTANCE_ID) {
        member_dies(c, m);
    } else if (error == WIRE_E_UNKNOWN_MEMBER_ID || error == WIRE_E_ILLEGAL_GENERATION ||
               error == WIRE_E_REBALANCE_IN_PROGRESS) {
        m->at.asked = ASKED_NOTHING;
        if (error == WIRE_E_UNKNOWN_MEMBER_ID)
            member_is_nobody(m);
        member_joins_again(m);
    } else if (caller_refused(c, &m->at, error) && joins) {
        member_joins_again(m);
    }
    return error != 0;
}

static void hear_join(struct cluster *c, struct group_member *m, const struct buf *frame)
{
    const struct wire_join_group_response *r =
        client_answer(c, frame, WIRE_JOIN_GROUP, JOIN_VERSION);
    if (!r)
        return;
    if (r->error_code != WIRE_E_MEMBER_ID_REQUIRED && member_refused(c, m, r->error_code))
        return;
    m->at.asked = ASKED_NOTHING;
    snprintf(m->id, sizeof m->id, "%.*s", SLICE_FMT(r->member_id));
    if (r->error_code)
        return;
    m->state = MEMBER_JOINED;
    m->generation = r->generation_id;
    m->leads_n = r->skip_assignment ? 0 : r->members_n;
    for (int i = 0; i < m->leads_n; i++)
        snprintf(m->leads[i], sizeof m->leads[i], "%.*s", SLICE_FMT(r->members[i].member_id));
}

static void hear_sync(struct cluster *c, struct group_member *m, const struct buf *frame)
{
    const struct wire_sync_group_response *r =
        client_answer(c, frame, WIRE_SYNC_GROUP, SYNC_VERSION);
    if (!r || member_refused(c, m, r->error_code))
        return;
    m->at.asked = ASKED_NOTHING;
    m->state = MEMBER_ASSIGNED;
    m->heartbeat_us = c->now_us + HEARTBEAT_US;
    m->since_us = c->now_us;
    if (m->held != m->generation)
        m->before = m->held;
    m->held = m->generation;
    check_told(c, m, r->assignment);
}

static void hear_fetch(struct cluster *c, struct group_member *m, const struct buf *frame)
{
    const struct wire_offset_fetch_response *r =
        client_answer(c, frame, WIRE_OFFSET_FETCH, FETCH_VERSION);
    if (!r || member_refused(c, m, r->error_code))
        return;
    m->at.asked = ASKED_NOTHING;
    m->state = MEMBER_OWNS;
    for (int i = 0; i < ASSIGNED; i++) {
        int64_t shown = r->topics[0].partitions[i].committed_offset;
        check_shown(c, &m->at, &group_of(c, m)->progress[i], shown, m->least[i]);
        m->position[i] = shown > m->least[i] ? shown : m->least[i];
    }
}

static void hear_commit(struct cluster *c, struct group_member *m, const struct buf *frame)
{
    const struct wire_offset_commit_response *r =
        client_answer(c, frame, WIRE_OFFSET_COMMIT, COMMIT_VERSION);
    if (!r)
        return;
    int16_t error = r->topics[0].partitions[0].error_code;
    bool late = m->commit.generation != m->generation;
    bool stale = error == WIRE_E_STALE_MEMBER_EPOCH; /* its next heartbeat tells it more */
    if (stale || (late && error == WIRE_E_ILLEGAL_GENERATION))
        c->result->late_commits += late;
    else if (member_refused(c, m, error))
        return;
    m->at.asked = ASKED_NOTHING;
    if (!error)
        check_commit_taken(c, m);
}

static void hear_heartbeat(struct cluster *c, struct group_member *m, const struct buf *frame)
{
    const struct wire_heartbeat_response *r =
        client_answer(c, frame, WIRE_HEARTBEAT, HEARTBEAT_VERSION);
    if (!r)
        return;
    m->called = r->error_code == WIRE_E_REBALANCE_IN_PROGRESS;
    if (m->called || !member_refused(c, m, r->error_code))
        m->at.asked = ASKED_NOTHING;
}

static void member_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct group_member *m = (struct group_member *)at;
    switch (at->asked) {
    case ASKED_JOIN:
        hear_join(c, m, frame);
        break;
    case ASKED_SYNC:
        hear_sync(c, m, frame);
        break;
    case ASKED_FETCH:
        hear_fetch(c, m, frame);
        break;
    case ASKED_COMMIT:
        hear_commit(c, m, frame);
        break;
    case ASKED_HEARTBEAT:
        if (m->modern)
            member_refused(c, m, consumer_hears(c, m, frame));
        else
            hear_heartbeat(c, m, frame);
        break;
    case ASKED_LEAVE:
        member_dies(c, m);
        break;
    case ASKED_NOTHING:
    case ASKED_FIND:
        break;
    }
}

/* ---- all of them ---- */

struct group_config members_config(void)
{
    struct group_config config = group_config_default();
    config.session_timeout_min_ms = MEMBER_SESSION_MS;
    config.initial_rebalance_delay_ms = 200;
    config.consumer_session_timeout_ms = MEMBER_SESSION_MS;
    config.consumer_heartbeat_interval_ms = HEARTBEAT_US / 1000;
    config.write_timeout_ms = MEMBER_WRITE_MS;
    return config;
}

void members_open(struct cluster *c)
{
    for (int i = 0; i < GROUPS; i++) {
        snprintf(c->group[i].id, sizeof c->group[i].id, "members-%d", i);
        c->group[i].owner = mem_zalloc(GENERATIONS_MAX, sizeof *c->group[i].owner);
        for (int p = 0; p < ASSIGNED; p++)
            c->group[i].progress[p].known = -1;
    }
    for (int i = 0; i < MEMBERS; i++) {
        struct group_member *m = &c->member[i];
        m->at = (struct sim_caller){.coordinator = -1, .hear = member_hear, .lost = member_lost};
        m->group = i < CLASSIC_MEMBERS ? i % MIXED_GROUP : MIXED_GROUP;
        m->held = m->before = -1;
        consumer_begins(c, m);
        snprintf(m->at.group, sizeof m->at.group, "%s", c->group[m->group].id);
        if (i % 3 == 0)
            snprintf(m->instance, sizeof m->instance, "static-%d", i);
    }
}

void members_free_all(struct cluster *c)
{
    for (int i = 0; i < GROUPS; i++) {
        mem_free(c->group[i].owner);
    }
}

void members_tick_all(struct cluster *c)
{
    for (int i = 0; i < MEMBERS; i++)
        member_tick(c, &c->member[i]);
}
