/* What must hold for consumer groups, whatever happens: rules 27, 28 and 29. */
#include "harness/cluster_impl.h"

#include <stdio.h>

enum {
    SLACK_MS = 1500,
    /* A join phase, and the sync phase with its write, each end by their time-outs. */
    ANSWER_US = (MEMBER_REBALANCE_MS + MEMBER_WRITE_MS + SLACK_MS) * 1000,
    /* Of a join phase in which only static members are left, and those are away. */
    PHASE_US = (2 * MEMBER_REBALANCE_MS + MEMBER_SESSION_MS + SLACK_MS) * 1000,
    SETTLED_US = 2 * MEMBER_SESSION_MS * 1000,
};

/* ---- 27: what is committed does not go back ---- */

void progress_known(struct group_progress *p, int64_t offset)
{
    if (offset > p->known)
        p->known = offset;
}

void check_shown(struct cluster *c, const struct sim_caller *at, struct group_progress *p,
                 int64_t shown, int64_t least)
{
    if (shown >= least) {
        progress_known(p, shown);
        return;
    }
    const struct sim_node *n = &c->node[net_find(c, at->conn)->server];
    cluster_violation(c, "%s has committed %lld by node %d, and had %lld", at->group,
                      (long long)shown, n->at + 1, (long long)least);
}

/* ---- 28: one owner in a generation, and no older one commits ---- */

/* Who has the partitions: a static member is the same over its lives. */
static uint32_t owner_of(const struct cluster *c, const struct group_member *m)
{
    uint32_t life = m->instance[0] ? 0 : m->life;
    return 1 + (uint32_t)(m - c->member) + MEMBERS * life;
}

/* Does its true coordinator know it, in a group of the new protocol? A static classic member is
 * known also when it has missed a generation, and one of the new protocol when its own leave has
 * arrived late, on a connection that broke. */
static bool is_counted_on(struct cluster *c, const struct group_member *m)
{
    struct wire_consumer_group_describe_response_group g;
    const struct group_shard *s;
    int node = true_coordinator(c, m->at.group);
    if (node < 0 || !c->node[node].up || c->now_us < m->doubtful_until_us ||
        (!m->modern && m->instance[0]) ||
        broker_group(c->node[node].broker, slice_str(m->at.group), &s) != 0)
        return false;
    group_consumer_describe(s, slice_str(m->at.group), &c->arena, &g);
    for (int32_t i = 0; i < g.members_n; i++)
        if (slice_eq_str(g.members[i].member_id, m->id))
            return g.members[i].member_epoch >= 0 || m->leaves_unanswered == 0;
    return false;
}

/* Of the new protocol members are in different epochs: who had it must have given it back, or be
 * out.
 */
static void check_given_back(struct cluster *c, const struct group_member *m, int32_t partition)
{
    for (const struct group_member *other = c->member; other < c->member + MEMBERS; other++)
        if (other != m && other->group == m->group && other->owns[partition] &&
            is_counted_on(c, other) && is_counted_on(c, m))
            cluster_violation(c, "%s: member %d is given partition %d, which member %d still has",
                              m->at.group, (int)(m - c->member), partition,
                              (int)(other - c->member));
}

bool check_is_superseded(const struct cluster *c, const struct group_member *m, int32_t generation,
                         int partition)
{
    const struct consumer_group *g = &c->group[m->group];
    for (int32_t later = generation + 1; later <= g->told; later++)
        if (g->owner[later][partition] && g->owner[later][partition] != owner_of(c, m))
            return true;
    return false;
}

void check_owner(struct cluster *c, struct group_member *m, int32_t partition)
{
    if (m->generation > c->group[m->group].told)
        c->group[m->group].told = m->generation;
    if (m->group == MIXED_GROUP && !m->owns[partition])
        check_given_back(c, m, partition);
    uint32_t *owner = &c->group[m->group].owner[m->generation][partition];
    if (*owner && *owner != owner_of(c, m))
        cluster_violation(c, "%s: partition %d has two owners in generation %d, members %d and %d",
                          m->at.group, partition, m->generation, (int)((*owner - 1) % MEMBERS),
                          (int)(m - c->member));
    *owner = owner_of(c, m);
    m->owns[partition] = true;
}

void check_told(struct cluster *c, struct group_member *m, struct slice assignment)
{
    struct consumer_group *g = &c->group[m->group];
    struct err err = {0};
    void *out;
    ASSERT(m->generation > 0 && m->generation < GENERATIONS_MAX);
    c->result->assignments++;
    if (m->generation > g->told)
        g->told = m->generation;
    cluster_trace(c, "%s: member %d is told its part of generation %d", m->at.group,
                  (int)(m - c->member), m->generation);
    if (assignment.n == 0)
        return;
    if (assignment.n < 2 ||
        wire_decode_data(WIRE_DATA_consumer_protocol_assignment, (int16_t)be16_get(assignment.p),
                         slice_of(assignment.p + 2, assignment.n - 2), &c->arena, &out, &err)) {
        cluster_violation(c, "%s: an assignment cannot be read: %s", m->at.group, err.msg);
        return;
    }
    const struct wire_consumer_protocol_assignment *all = out;
    for (int32_t i = 0; i < all->assigned_partitions_n; i++)
        for (int32_t k = 0; k < all->assigned_partitions[i].partitions_n; k++)
            check_owner(c, m, all->assigned_partitions[i].partitions[k]);
}

void check_commit_taken(struct cluster *c, struct group_member *m)
{
    struct consumer_group *g = &c->group[m->group];
    if (m->group == MIXED_GROUP ? m->commit.superseded : m->commit.generation < m->commit.told)
        cluster_violation(c, "%s: member %d commits in generation %d, after %d was told",
                          m->at.group, (int)(m - c->member), m->commit.generation, m->commit.told);
    progress_known(&g->progress[m->commit.partition], m->commit.offset);
    c->result->commits++;
}

/* ---- 29: rebalances end ---- */

/* True: whom it asks stood still, and it asks again. A node that runs answers in time. */
bool check_waits(struct cluster *c, struct group_member *m)
{
    const struct sim_conn *k = net_find(c, m->at.conn);
    if (!m->at.asked || !k || c->now_us - m->at.sent_us < ANSWER_US)
        return false;
    if (m->at.sent_us > c->node[k->server].still_us)
        cluster_violation(c, "%s: member %d waits %d ms for node %d, which runs", m->at.group,
                          (int)(m - c->member), ANSWER_US / 1000, k->server + 1);
    return true;
}

struct watch {
    struct cluster *c;
    struct sim_node *n;
};

static void watch_group(void *arg, const struct group_fact *f)
{
    const struct watch *w = arg;
    struct cluster *c = w->c;
    for (int i = 0; i < GROUPS; i++) {
        struct phase *p = &w->n->phase[i];
        if (!slice_eq_str(f->id, c->group[i].id))
            continue;
        if (p->state != f->state || p->generation != f->generation || w->n->still_us > p->since_us)
            *p = (struct phase){f->state, f->generation, c->now_us};
        bool rests = !strcmp(f->state, "Stable") || !strcmp(f->state, "Empty");
        if (!rests && c->now_us - p->since_us > PHASE_US)
            cluster_violation(c, "%s: node %d has it in %s for %d ms", c->group[i].id, w->n->at + 1,
                              f->state, PHASE_US / 1000);
    }
}

void check_groups(struct cluster *c, struct sim_node *n)
{
    struct watch w = {c, n};
    broker_groups_each(n->broker, watch_group, &w);
}

/* ---- at the end ---- */

struct settled {
    const char *id;
    int32_t generation;
    int coordinators, members;
    bool stable;
};

static void settled_group(void *arg, const struct group_fact *f)
{
    struct settled *s = arg;
    if (!slice_eq_str(f->id, s->id))
        return;
    s->coordinators++;
    s->generation = f->generation;
    s->members = (int)f->members_n;
    s->stable = !strcmp(f->state, "Stable");
}

static bool group_is_settled(const struct cluster *c, int group, char *why, size_t size)
{
    struct settled s = {.id = c->group[group].id};
    int owners[ASSIGNED] = {0}, members = 0;
    for (int i = 0; i < c->nodes; i++)
        broker_groups_each(c->node[i].broker, settled_group, &s);
    snprintf(why, size, "%s has %d coordinators, generation %d, %d members%s", s.id, s.coordinators,
             s.generation, s.members, s.stable ? ", stable" : "");
    if (s.coordinators != 1 || !s.stable)
        return false;
    for (int i = 0; i < MEMBERS; i++) {
        const struct group_member *m = &c->member[i];
        if (m->group != group)
            continue;
        bool stays_behind = group == MIXED_GROUP && !m->modern; /* while nothing is asked of it */
        if (m->state != MEMBER_OWNS || (m->generation != s.generation && !stays_behind) ||
            c->now_us - m->since_us < SETTLED_US)
            return false;
        members++;
        for (int p = 0; p < ASSIGNED; p++)
            owners[p] += m->owns[p];
    }
    for (int p = 0; p < ASSIGNED; p++)
        if (owners[p] != 1)
            return false;
    return members == s.members;
}

bool members_are_settled(const struct cluster *c, char *why, size_t size)
{
    for (int i = 0; i < GROUPS; i++)
        if (!group_is_settled(c, i, why, size))
            return false;
    return true;
}
