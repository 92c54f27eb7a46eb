/* Members of the new protocol (KIP-848) in the simulated cluster. They are in the last group, whose
 * members speak now this protocol and then the classic one, so that it changes while it runs. What
 * befalls them, their offsets and their commits are as in cluster_member.c. */
#include "harness/cluster_impl.h"

#include <stdio.h>

enum { BEAT_VERSION = 1, EPOCH_LEAVE = -1, EPOCH_AWAY = -2 };
enum { GIVE_BACK_US = 500000, PHASE_US = 6000000 };

bool consumers_go_classic(const struct cluster *c)
{
    return ((uint64_t)(c->now_us - c->began_us) / PHASE_US + c->options.seed) % 2 == 0;
}

void consumer_begins(struct cluster *c, struct group_member *m)
{
    m->modern =
        m->group == MIXED_GROUP && cluster_random(c, 8) < (consumers_go_classic(c) ? 1u : 6u);
    m->doubtful_until_us = 0;
    m->joins_unanswered = 0;
}

static void beat(struct cluster *c, struct group_member *m, enum asked what, int32_t epoch)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_request_topic owned = {0};
    struct slice topic = slice_str(client_topic(0));
    int32_t partition[ASSIGNED];
    if (!m->id[0])
        (void)snprintf(m->id, sizeof m->id, "new-%d-%u", (int)(m - c->member), m->life);
    req.group_id = slice_str(m->at.group);
    req.member_id = slice_str(m->id);
    req.member_epoch = epoch;
    req.instance_id = m->instance[0] ? slice_str(m->instance) : SLICE_NULL;
    req.subscribed_topic_names_n = -1;
    if (epoch == 0 || m->called) {
        req.rebalance_timeout_ms = MEMBER_REBALANCE_MS;
        req.server_assignor = m->wish % 2 ? SLICE_LIT("range") : SLICE_LIT("uniform");
        req.subscribed_topic_names = &topic;
        req.subscribed_topic_names_n = m->life % 2;
        req.subscribed_topic_regex = m->life % 2 ? SLICE_LIT("")
                                     : c->tiered ? SLICE_LIT("t\\.d.*") /* it has more topics */
                                                 : SLICE_LIT("t\\..*");
    }
    memcpy(owned.topic_id, c->topic[0].bytes, sizeof owned.topic_id);
    owned.partitions = partition;
    for (int32_t p = 0; p < ASSIGNED; p++)
        if (m->owns[p])
            partition[owned.partitions_n++] = p;
    req.topic_partitions = &owned;
    req.topic_partitions_n = owned.partitions_n > 0;
    m->joins_unanswered += epoch == 0;
    m->called = true; /* until it is answered */
    caller_ask(c, &m->at, what, WIRE_CONSUMER_GROUP_HEARTBEAT, BEAT_VERSION, &req);
}

void consumer_leaves(struct cluster *c, struct group_member *m)
{
    memset(m->owns, 0, sizeof m->owns);
    m->leaves_unanswered += m->instance[0] != 0; /* with the answer its id ends */
    beat(c, m, ASKED_LEAVE, m->instance[0] ? EPOCH_AWAY : EPOCH_LEAVE);
}

bool consumer_beats(struct cluster *c, struct group_member *m)
{
    bool gives_back =
        c->now_us >= m->gives_back_us && memcmp(m->owns, m->keeps, sizeof m->owns) != 0;
    if (m->state != MEMBER_OUT && !gives_back && c->now_us < m->heartbeat_us)
        return false;
    for (int p = 0; p < ASSIGNED && gives_back; p++)
        m->owns[p] = m->owns[p] && m->keeps[p];
    beat(c, m, ASKED_HEARTBEAT, m->state == MEMBER_OUT ? 0 : m->generation);
    return true;
}

static void hear_assignment(struct cluster *c, struct group_member *m,
                            const struct wire_consumer_group_heartbeat_response_assignment *a)
{
    if (memcmp(m->owns, m->keeps, sizeof m->owns) == 0)
        m->gives_back_us = c->now_us + cluster_between(c, 0, GIVE_BACK_US);
    memset(m->keeps, 0, sizeof m->keeps);
    c->result->assignments++;
    for (int32_t i = 0; i < a->topic_partitions_n; i++)
        for (int32_t k = 0; k < a->topic_partitions[i].partitions_n; k++) {
            int32_t p = a->topic_partitions[i].partitions[k];
            m->keeps[p] = true;
            if (!m->owns[p])
                m->state = MEMBER_ASSIGNED; /* it looks where the group has read to */
            check_owner(c, m, p);
        }
}

/* An epoch that was told is known to every later coordinator. Only a join that arrives late, on a
 * connection that broke, can make it too old. And a static member that goes on after a leave whose
 * answer it never got may be away, without any epoch: that fences it once, for then it joins. */
static void check_fenced(struct cluster *c, struct group_member *m)
{
    int node = net_find(c, m->at.conn)->server;
    if (m->joins_unanswered > 0 || node != true_coordinator(c, m->at.group))
        return;
    if (m->leaves_unanswered > 0)
        m->leaves_unanswered--;
    else
        cluster_violation(c, "%s: node %d does not know epoch %d, which member %d was told",
                          m->at.group, node + 1, m->generation, (int)(m - c->member));
}

int16_t consumer_hears(struct cluster *c, struct group_member *m, const struct buf *frame)
{
    const struct wire_consumer_group_heartbeat_response *r =
        client_answer(c, frame, WIRE_CONSUMER_GROUP_HEARTBEAT, BEAT_VERSION);
    if (!r)
        return 0;
    m->joins_unanswered -= m->state == MEMBER_OUT;
    if (r->error_code == WIRE_E_UNRELEASED_INSTANCE_ID)
        return WIRE_E_FENCED_INSTANCE_ID;
    if (r->error_code == WIRE_E_FENCED_MEMBER_EPOCH) {
        check_fenced(c, m);
        return WIRE_E_ILLEGAL_GENERATION;
    }
    if (r->error_code)
        return r->error_code;
    ASSERT(r->member_epoch > 0 && r->member_epoch < GENERATIONS_MAX);
    m->at.asked = ASKED_NOTHING;
    m->called = false;
    m->heartbeat_us = c->now_us + (int64_t)r->heartbeat_interval_ms * 1000;
    if (m->state == MEMBER_OUT)
        m->state = MEMBER_OWNS;
    if (m->held != r->member_epoch) {
        m->before = m->held;
        m->since_us = c->now_us;
    }
    m->held = m->generation = r->member_epoch;
    if (r->assignment)
        hear_assignment(c, m, r->assignment);
    return 0;
}
