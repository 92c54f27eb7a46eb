/* The control thread's data for status, metrics and the API. */
#include "control/audit_copies.h"
#include "control/internal.h"

#include <stdio.h>

static enum control_phase phase_of(const struct control *c, const struct member_facts *f,
                                   char why[160])
{
    size_t reached = 0, heard = 0, voters = 0;
    struct raft_node_member m[RAFT_NODE_MEMBERS_MAX];
    size_t n = c->raft ? raft_node_members(c->raft, m, RAFT_NODE_MEMBERS_MAX) : 0;
    for (size_t i = 0; i < n; i++) {
        if (m[i].role != RAFT_NODE_VOTER)
            continue;
        int32_t node = member_node_of(c->member, m[i].id, m[i].address);
        voters++;
        reached += m[i].self || (c->link && link_connected(c->link, node));
        heard += m[i].self || (c->link && link_hears(c->link, node));
    }
    *why = 0;
    if (f->serving && member_controller(c->member) >= 0)
        return CONTROL_SERVES;
    int32_t older = f->serving ? -1 : peer_releases_older(c);
    if (older >= 0 && member_controller(c->member) < 0) {
        const char *release = level_release(VIEW_LEVEL_LIVE);
        snprintf(why, 160,
                 "node %d runs a release before %s: upgrade to %s first, or stop all nodes", older,
                 release, release);
        return CONTROL_SEEKS;
    }
    if (f->registered && member_view(c->member)->level < VIEW_LEVEL_LIVE) {
        snprintf(why, 160, "waiting for the cluster to reach the level of release %s",
                 level_release(VIEW_LEVEL_LIVE));
        return CONTROL_REGISTERED;
    }
    if (f->registered && !f->serving) {
        snprintf(why, 160, "%s",
                 f->data_runs ? "the controller has not let this node serve yet"
                              : "the node is registered and starts to serve");
        return CONTROL_REGISTERED;
    }
    enum control_phase phase = f->serving ? CONTROL_SERVES : CONTROL_SEEKS;
    int32_t caller = c->link ? link_unknown_caller(c->link) : -1;
    if (member_controller(c->member) >= 0) {
        snprintf(why, 160, "%s",
                 !f->recovered ? "the log is being recovered"
                 : member_view(c->member)->version
                     ? "the node is not registered with the controller yet"
                     : "the catalogue is not here yet");
        return CONTROL_FOLLOWS;
    }
    if (f->reported_controller >= 0)
        snprintf(why, 160, "this node has no contact with the controller, node %d",
                 f->reported_controller);
    else if (!voters)
        snprintf(why, 160, "waiting for a node of the cluster to respond");
    else if (reached <= voters / 2 && caller >= 0)
        snprintf(why, 160,
                 "waiting for a majority of the voters: %zu of %zu reached; node %d, which joined "
                 "later, is connecting: copy its " PEERS_FILE " into this directory and restart",
                 reached, voters, caller);
    else if (reached <= voters / 2)
        snprintf(why, 160, "waiting for a majority of the voters: %zu of %zu reached", reached,
                 voters);
    else if (heard <= voters / 2)
        snprintf(why, 160, "waiting for the voters to connect to its peer address: %zu of %zu did",
                 heard, voters);
    else
        snprintf(why, 160, "the voters are electing a controller");
    return phase;
}

static void show_controller(struct control *c, struct control_facts *f)
{
    const struct controller *k = member_clockwork(c->member);
    f->nodes_n = 0;
    f->digests_differ = false;
    if (!k)
        return;
    f->nodes_n = controller_nodes(k, thread_boot_ms(), f->node, LINK_PEERS_MAX);
    for (size_t i = 0; i < f->nodes_n; i++)
        f->digests_differ |= f->node[i].digest_differs;
}

static void show_clock(const struct control *c, struct control_facts *f)
{
    const struct clock *k = &c->clock;
    int64_t now_ms = thread_boot_ms();
    f->clock.guard = clock_guard(c);
    f->clock.sure = k->sure;
    f->clock.wrong = k->wrong;
    f->clock.jumped = k->jumped;
    f->clock.off_ms = clock_ahead_ms(k);
    f->clock.doubted_ms = k->sure ? 0 : now_ms - (k->jumped ? k->jumped_ms : k->told_ms);
    f->clock.left_ms = clock_left_ms(k, now_ms);
}

static void show_raft(struct control *c, struct control_facts *f)
{
    f->ready = c->raft && raft_node_ready(c->raft);
    f->voter = control_is_voter(c);
    f->members_n = 0;
    if (c->raft) {
        raft_node_metrics(c->raft, &f->raft);
        f->members_n = raft_node_members(c->raft, f->member, RAFT_NODE_MEMBERS_MAX);
    }
    size_t voters = 0, reached = 0, heard = 0;
    for (size_t i = 0; i < f->members_n; i++) {
        const struct raft_node_member *m = &f->member[i];
        f->member_node[i] = member_node_of(c->member, m->id, m->address);
        voters += m->role == RAFT_NODE_VOTER;
        reached += m->role == RAFT_NODE_VOTER &&
                   (m->self || (c->link && link_connected(c->link, f->member_node[i])));
        heard += m->role == RAFT_NODE_VOTER &&
                 (m->self || (c->link && link_hears(c->link, f->member_node[i])));
    }
    f->majority_lost = f->voter && reached <= voters / 2;
    f->is_unreachable = reached > voters / 2 && heard <= voters / 2;
}

/* The lease is read anew, because c->shown is outdated when a frozen process resumes. */
bool control_catalogue_is_current(const struct control *c)
{
    struct member_facts m;
    size_t voters = 0;
    member_facts(c->member, &m);
    for (size_t i = 0; i < c->shown.members_n; i++)
        voters += c->shown.member[i].role == RAFT_NODE_VOTER;
    return (c->shown.voter && voters == 1) || m.lease_until_ms >= thread_boot_ms();
}

void control_show(struct control *c)
{
    struct catalogue *catalogue = member_catalogue(c->member);
    struct audit_head head = catalogue_audit_head(catalogue);
    struct member_facts m;
    member_facts(c->member, &m);
    pthread_mutex_lock(&c->lock);
    struct control_facts *f = &c->shown;
    f->phase = phase_of(c, &m, f->waits_for);
    f->controller = member_controller(c->member);
    if (f->controller >= 0)
        f->no_controller_since_ms = 0;
    else if (!f->no_controller_since_ms)
        f->no_controller_since_ms = thread_boot_ms();
    f->unreached_controller = f->controller < 0 ? m.reported_controller : -1;
    if (f->controller < 0 || !m.serving)
        f->serves_since_ms = 0;
    else if (!f->serves_since_ms)
        f->serves_since_ms = thread_boot_ms();
    f->version = catalogue_version(catalogue);
    f->enforced_version = m.enforced;
    memcpy(f->digest, m.digest, sizeof f->digest);
    if (!member_is_applying(c->member) &&
        (!f->state_bytes || f->applied_index != catalogue_applied_index(catalogue))) {
        f->applied_index = catalogue_applied_index(catalogue);
        f->state_bytes = catalogue_size_bytes(catalogue); /* runs SQL statements */
    }
    f->broker_epoch = m.broker_epoch;
    f->lease_left_ms = m.lease_until_ms ? m.lease_until_ms - thread_boot_ms() : 0;
    f->clock_ahead_ms = m.clock_ahead_ms;
    f->requests = m.requests;
    f->forwarded = m.forwarded;
    f->waiting = m.waiting;
    f->audit_seq = head.seq;
    f->audit_damaged = c->audit.damaged || copies_are_damaged(c);
    show_clock(c, f);
    show_raft(c, f);
    show_controller(c, f);
    connections_show(c, f, thread_boot_ms());
    renew_facts(c, f);
    f->linked = c->link != NULL;
    if (c->link)
        link_stats(c->link, &f->link);
    pthread_mutex_unlock(&c->lock);
    c->show = false;
}

/* Marks removals that are stuck because an empty node is still a voter, which placement cannot
 * know. */
static void tell_votes(const struct control *c, struct controller_job *job, size_t n)
{
    struct member_facts m;
    member_facts(c->member, &m);
    for (size_t i = 0; i < n; i++) {
        struct controller_job *j = &job[i];
        if (strcmp(j->kind, "remove") != 0 || j->node != m.stuck || j->done != j->total)
            continue;
        j->stuck = true;
        snprintf(j->message, sizeof j->message,
                 "node %d no longer holds replicas, but is still a voter: %s", j->node,
                 m.stuck_why);
    }
}

void control_give_cluster(struct control *c,
                          void (*done)(void *arg, const struct control_cluster *cluster), void *arg)
{
    struct controller_node node[LINK_PEERS_MAX];
    struct controller_job job[64];
    struct controller_move move[CONTROLLER_MOVES_LISTED_MAX];
    struct raft_node_member member[RAFT_NODE_MEMBERS_MAX];
    int32_t member_node[RAFT_NODE_MEMBERS_MAX];
    struct raft_node_metrics raft = {0};
    const struct controller *k = member_clockwork(c->member);
    struct control_cluster out = {.controller = member_controller(c->member),
                                  .controller_here = k != NULL,
                                  .node = node,
                                  .job = job,
                                  .move = move,
                                  .member = member,
                                  .member_node = member_node};
    if (k) {
        out.nodes_n = controller_nodes(k, thread_boot_ms(), node, LINK_PEERS_MAX);
        out.jobs_n = controller_jobs(k, job, sizeof job / sizeof *job);
        out.moves_n = controller_moves(k, move, CONTROLLER_MOVES_LISTED_MAX);
        tell_votes(c, job, out.jobs_n);
    }
    if (c->raft) {
        out.members_n = raft_node_members(c->raft, member, RAFT_NODE_MEMBERS_MAX);
        raft_node_metrics(c->raft, &raft);
    }
    for (size_t i = 0; i < out.members_n; i++)
        member_node[i] = member_node_of(c->member, member[i].id, member[i].address);
    out.term = raft.term;
    out.commit_index = raft.commit_index;
    out.applied_index = raft.applied_index;
    done(arg, &out);
}

static void add_appends(const struct raft_node_metrics *r, struct metric_set *out)
{
    enum { BUCKETS = sizeof r->append_bucket / sizeof *r->append_bucket };
    struct metric_bucket bucket[BUCKETS] = {0};
    for (unsigned i = 0; i < BUCKETS; i++) {
        (void)snprintf(bucket[i].le, sizeof bucket[i].le, "%g", 64e-6 * (double)(1U << i));
        bucket[i].count = r->append_bucket[i];
    }
    metric_add_histogram(out, (double)r->append_us_sum / 1e6, NULL, 0, bucket, BUCKETS);
}

static void add_slow_nodes(const struct control_facts *f, struct metric_set *out)
{
    for (const struct controller_node *n = f->node; n < f->node + f->nodes_n; n++) {
        char id[12];
        if (!n->alive || !n->slow)
            continue;
        (void)snprintf(id, sizeof id, "%d", n->id);
        METRIC_ADD(out, 1, slice_str(id), slice_str(symptom_name(n->evidence.kind)));
    }
}

static void add_probations(const struct control_facts *f, struct metric_set *out)
{
    for (const struct controller_node *n = f->node; n < f->node + f->nodes_n; n++) {
        char id[12];
        (void)snprintf(id, sizeof id, "%d", n->id);
        for (enum probation_cause cause = 0; cause < PROBATION_CAUSES; cause++)
            if (n->on_probation[cause])
                METRIC_ADD(out, 1, slice_str(id), slice_str(probation_cause_name(cause)));
    }
}

void control_metrics(struct control *c, struct metric_set *out)
{
    struct control_facts f;
    uint64_t alive = 0, fenced = 0;
    control_facts(c, &f);
    for (size_t i = 0; i < f.nodes_n; i++) {
        alive += f.node[i].alive;
        fenced += f.node[i].fenced;
    }
#include "control/metrics.def"
}
