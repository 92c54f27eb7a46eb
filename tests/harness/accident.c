/* Disks that are put back or emptied, and the operator who deals with what follows. */
#include "harness/accident.h"
#include "harness/cluster_plant.h"
#include "harness/known_faults.h"

enum {
    SNAPSHOT_EVERY_US = 600000,
    WIPE_EVERY_US = 5000000,
    MOVE_EVERY_US = 3000000,
    OPERATOR_US = 400000,
    HASTY_ONE_IN = 4, /* looks at which the operator does not wait for a node that is down */
};

/* One cluster is played at a time, on one thread. */
static bool has_put_back;

bool accidents_have_put_back(void)
{
    return has_put_back;
}

void accidents_open(struct cluster *c)
{
    has_put_back = false;
    if (c->options.modes & (MODE_BIT(snapshots) | MODE_BIT(losses)))
        c->accidents = MEM_NEW(struct accidents);
}

void accidents_free(struct cluster *c)
{
    if (!c->accidents)
        return;
    if (c->accidents->disk)
        sim_disk_free(c->accidents->disk);
    bytes_free(&c->accidents->image);
    mem_free(c->accidents);
}

static bool is_due(struct cluster *c, int64_t mean_us, int64_t step_us)
{
    return cluster_random(c, (uint64_t)mean_us) < (uint64_t)step_us;
}

static struct sim_node *any_node(struct cluster *c)
{
    return &c->node[cluster_random(c, (uint64_t)c->nodes)];
}

static void start_within(struct cluster *c, const struct sim_node *n, int64_t least_us,
                         int64_t most_us)
{
    cluster_push(c, (struct item){.kind = ITEM_START, .node = n->at},
                 cluster_between(c, least_us, most_us));
}

/* ---- snapshots ---- */

/* As a volume's snapshot does, it has what a crash at this moment would leave. */
static void snapshot_take(struct cluster *c, const struct sim_node *n)
{
    struct accidents *a = c->accidents;
    cluster_trace(c, "a snapshot is taken of node %d", n->at + 1);
    a->disk = sim_disk_clone(n->disk, cluster_random(c, 0));
    (cluster_random(c, 2) ? sim_disk_power_cut : sim_disk_kill)(a->disk);
    a->node = n->at;
    a->incarnation = n->incarnation;
    a->last_epoch = n->last_epoch;
    a->image_index = n->image_index;
    bytes_clear(&a->image);
    bytes_add_slice(&a->image, bytes_slice(&n->image));
    memcpy(a->seen, n->seen, sizeof a->seen);
    a->due_us = c->now_us + cluster_between(c, 0, cluster_random(c, 2) ? 100000 : 2500000);
}

static void snapshot_put_back(struct cluster *c, struct sim_node *n)
{
    struct accidents *a = c->accidents;
    cluster_trace(c, "the disk of node %d is put back", n->at + 1);
    c->result->snapshots++;
    has_put_back = true;
    sim_disk_free(n->disk);
    n->disk = a->disk;
    a->disk = NULL;
    n->last_epoch = a->last_epoch;
    n->image_index = a->image_index;
    bytes_clear(&n->image);
    bytes_add_slice(&n->image, bytes_slice(&a->image));
    for (int p = 0; p < PARTITIONS; p++) {
        a->seen[p].lost = n->seen[p].durable;
        a->seen[p].lost_us = c->now_us;
    }
    memcpy(n->seen, a->seen, sizeof a->seen);
    check_crashed(c, n);
    loss_forget(c, n);
}

/* The node that registers last stays in the ISR, so the outdated one tends to start late. With
 * --losses, any other may stay away for long. */
static void stop_all_and_put_back(struct cluster *c, struct sim_node *old)
{
    bool power = cluster_random(c, 2);
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i];
        node_kill(c, n, power);
        if (n == old)
            start_within(c, n, 10000, 700000);
        else
            start_within(c, n, 10000, c->losses && cluster_random(c, 3) == 0 ? 7000000 : 400000);
    }
    snapshot_put_back(c, old);
}

static void snapshots_tick(struct cluster *c, int64_t step_us)
{
    struct accidents *a = c->accidents;
    struct sim_node *n = a->disk ? &c->node[a->node] : any_node(c);
    bool harmless = !c->cut_until_us && everything_in_sync(c) && exact_is_in_sync(c) &&
                    truth(c, GOVERNED)->leader != n->at + 1;
    if (a->disk && n->incarnation != a->incarnation) {
        sim_disk_free(a->disk);
        a->disk = NULL;
    } else if (!c->losses && !harmless) {
        return;
    } else if (!a->disk) {
        if (n->serving && is_due(c, SNAPSHOT_EVERY_US, step_us))
            snapshot_take(c, n);
    } else if (c->now_us >= a->due_us && c->losses && cluster_random(c, 2)) {
        node_kill(c, n, false);
        snapshot_put_back(c, n);
        start_within(c, n, 10000, 500000);
    } else if (c->now_us >= a->due_us) {
        stop_all_and_put_back(c, n);
        a->recovers = !c->losses;
        c->then_kill_us = 0;
    }
}

/* Raft itself survives, because no other disk is missing. */
static void wipe(struct cluster *c, struct sim_node *n)
{
    for (int i = 0; i < c->nodes; i++)
        if (c->node[i].wiped)
            return;
    if (!raft_is_whole(c))
        return;
    c->result->wipes++;
    node_wipe(c, n);
    loss_forget(c, n);
    start_within(c, n, 10000, 200000);
}

/* ---- the operator ---- */

void accidents_ask(struct cluster *c, enum request_kind kind, struct request_partition item)
{
    struct request *r = request_new(kind);
    struct slice nodes = slice_of(item.replica, (size_t)item.replicas_n * sizeof *item.replica);
    int32_t *replica = arena_alloc(&r->arena, nodes.n + sizeof *replica);
    struct request_partition *one = arena_alloc(&r->arena, sizeof *one);
    memcpy(replica, nodes.p, nodes.n);
    *one = item;
    one->replica = replica;
    r->partitions = (struct request_partitions){.item = one, .n = 1};
    if (item.unclean) {
        r->accept.item = arena_alloc(&r->arena, sizeof *r->accept.item);
        r->accept.item[r->accept.n++] = SLICE_LIT("prevents-refill");
    }
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

static struct loss_place *place_of(struct cluster *c, const struct view_topic *t, int32_t index)
{
    for (int i = 0; c->losses && c->losses->made && i < LOSS_PLACES; i++) {
        int32_t its;
        if (memcmp(&loss_topic(c, i, &its)->id, &t->id, sizeof t->id) == 0 && its == index)
            return &c->losses->place[i];
    }
    return NULL;
}

static void elect_if_needed(struct cluster *c, const struct view_topic *t, int32_t index)
{
    const struct view_partition *v = &t->partition[index];
    const struct view_conflict *conflict = view_conflict_of(t, index);
    struct loss_place *place = place_of(c, t, index);
    bool stuck = c->losses && v->isr_n + v->elr_n == 0;
    if (v->leader >= 0 ||
        !(conflict || stuck || (place && !c->ending && cluster_random(c, HASTY_ONE_IN) == 0)))
        return;
    /* With --snapshots, the second node of a conflict has everything. */
    int32_t node = conflict ? conflict->node[c->losses ? cluster_random(c, 2) : 1] : 0;
    if (conflict && !view_ids_have(v->replicas, v->replicas_n, node))
        node = v->replicas[0];
    cluster_trace(c, "the operator elects uncleanly: %.*s/%d, node %d", SLICE_FMT(t->name), index,
                  node);
    c->result->conflicts += conflict != NULL;
    c->result->elections++;
    accidents_ask(c, REQUEST_ELECT,
                  (struct request_partition){.topic = t->id,
                                             .partition = index,
                                             .replica = &node,
                                             .replicas_n = conflict != NULL,
                                             .unclean = true});
}

bool accidents_move(struct cluster *c, const struct view_topic *t, int32_t index, int32_t node)
{
    int32_t target[REPLICATION];
    const struct view_partition *v = &t->partition[index];
    if (v->target_n || v->replicas_n != REPLICATION ||
        view_ids_have(v->replicas, REPLICATION, node))
        return false;
    memcpy(target, v->replicas, sizeof target);
    target[cluster_random(c, REPLICATION)] = node;
    cluster_trace(c, "the operator moves a replica of %.*s/%d to node %d", SLICE_FMT(t->name),
                  index, node);
    accidents_ask(
        c, REQUEST_REASSIGN,
        (struct request_partition){
            .topic = t->id, .partition = index, .replica = target, .replicas_n = REPLICATION});
    return true;
}

static void move_a_replica(struct cluster *c)
{
    int32_t index, node = any_node(c)->at + 1;
    const struct view_topic *t = loss_topic(c, (int)cluster_random(c, LOSS_PLACES), &index);
    accidents_move(c, t, index, node);
}

static void operator_tick(struct cluster *c, int64_t step_us)
{
    if (c->leader < 0 || !c->node[c->leader].core || !node_runs(c, &c->node[c->leader]))
        return;
    if (c->losses && !c->ending && is_due(c, MOVE_EVERY_US, step_us))
        move_a_replica(c);
    if (c->now_us < c->accidents->operator_us)
        return;
    c->accidents->operator_us = c->now_us + OPERATOR_US;
    const struct view *v = catalogue_view(c->truth);
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            elect_if_needed(c, view_topic_at(v, i), k);
    view_unref(v);
}

bool accidents_tick(struct cluster *c, int64_t step_us)
{
    struct accidents *a = c->accidents;
    if (!a || !c->topics_made || (c->losses && !c->losses->made))
        return false;
    if (c->losses && known_fault_has_script() && c->now_us < c->faults_end_us)
        return false;
    operator_tick(c, step_us);
    a->recovers = a->recovers && !(everything_in_sync(c) && exact_is_in_sync(c));
    if (c->now_us >= c->faults_end_us || a->recovers)
        return a->recovers;
    /* Without snapshots, every loss is an accepted one, and the checks can demand more. */
    if (!c->losses || c->options.seed % 3 != 0)
        snapshots_tick(c, step_us);
    if (c->losses && is_due(c, WIPE_EVERY_US, step_us))
        wipe(c, any_node(c));
    return a->recovers;
}

/* 66: only a disk that was put back makes a leader outdated. */
void accidents_check(struct cluster *c, struct sim_node *n)
{
    uint64_t outdated = n->broker->metrics.outdated_leaders;
    bool has_risen = outdated > n->outdated_leaders;
    n->outdated_leaders = outdated;
    if (has_risen && !c->result->snapshots)
        cluster_violation(c, "node %d is called outdated, although no disk was put back",
                          n->at + 1);
    if (c->losses && c->losses->made)
        loss_follow(c, n);
}

/* ---- scripts, all on the first place of --losses ---- */

enum { SETTLE_MS = 2500 };

struct cast {
    struct sim_node *leader;
    struct sim_node *holder; /* has the last record, but does not know that it is acknowledged */
    struct sim_node *third;
};

static const struct view_partition *first_place(const struct cluster *c)
{
    int32_t index;
    return loss_topic(c, 0, &index)->partition;
}

static bool has_acknowledged(struct cluster *c)
{
    const struct loss_place *place = c->losses->place;
    return place->records_n > 0 && place->record[place->sent].acked >= 0;
}

static bool has_sent(struct cluster *c)
{
    return !has_acknowledged(c);
}

static bool has_two_in_sync(struct cluster *c)
{
    return first_place(c)->leader > 0 && first_place(c)->isr_n == 2;
}

/* The producer pauses afterwards. */
static bool write_one(struct cluster *c)
{
    c->losses->place->acked_last = false;
    c->losses->place->acked_last = script_await(c, has_sent) && script_await(c, has_acknowledged);
    return c->losses->place->acked_last;
}

static bool choose_cast(struct cluster *c, struct cast *out)
{
    if (!write_one(c))
        return false;
    script_wait(c, SETTLE_MS);
    const struct view_partition *v = first_place(c);
    if (v->leader != v->replicas[0] || v->isr_n != REPLICATION)
        return false;
    *out = (struct cast){&c->node[v->replicas[0] - 1], &c->node[v->replicas[1] - 1],
                         &c->node[v->replicas[2] - 1]};
    return true;
}

/* Leaves the holder down. `is_noticed`: the third replica can tell that the leader is outdated. */
static bool forget_last_record(struct cluster *c, bool is_noticed, struct cast *out)
{
    if (!choose_cast(c, out))
        return false;
    snapshot_take(c, out->leader);
    if (is_noticed && !write_one(c))
        return false;
    script_wait(c, SETTLE_MS);
    node_kill(c, out->third, false);
    bool has_written = write_one(c);
    node_kill(c, out->holder, true);
    script_wait(c, SETTLE_MS);
    node_kill(c, out->leader, false);
    snapshot_put_back(c, out->leader);
    node_start(c, out->leader);
    node_start(c, out->third);
    script_wait(c, (int64_t)2 * SETTLE_MS);
    return has_written && script_await(c, has_two_in_sync);
}

static void return_holder(struct cluster *c, const struct cast *cast)
{
    if (cast->holder && !cast->holder->up)
        node_start(c, cast->holder);
    script_wait(c, 5000);
    c->losses->place->acked_last = false;
}

static void reuse_offset(struct cluster *c, bool is_noticed)
{
    struct cast cast = {0};
    if (forget_last_record(c, is_noticed, &cast))
        (void)write_one(c);
    return_holder(c, &cast);
}

void script_write_after_unnoticed_snapshot(struct cluster *c)
{
    reuse_offset(c, false);
}

void script_write_after_noticed_snapshot(struct cluster *c)
{
    reuse_offset(c, true);
}

/* Either the outdated leader or the holder ceases to be a replica. */
void script_move_after_snapshot(struct cluster *c)
{
    struct cast cast = {0};
    if (forget_last_record(c, false, &cast) && c->leader >= 0) {
        int32_t index;
        const struct sim_node *stays = c->options.seed % 2 ? cast.leader : cast.holder;
        int32_t target[] = {cast.third->at + 1, stays->at + 1};
        accidents_ask(c, REQUEST_REASSIGN,
                      (struct request_partition){.topic = loss_topic(c, 0, &index)->id,
                                                 .replica = target,
                                                 .replicas_n = 2});
        script_wait(c, 1000);
    }
    return_holder(c, &cast);
}

/* The leader stops with a record that no other replica has received. */
static void stop_with_own_record(struct cluster *c, struct sim_node *n)
{
    for (int i = 0; i < c->nodes; i++)
        c->cut[n->at][i] = c->cut[i][n->at] = i != n->at;
    c->losses->place->acked_last = false;
    c->losses->place->acked_last = script_await(c, has_sent);
    script_wait(c, 200);
    node_kill(c, n, true);
    script_wait(c, (int64_t)2 * SETTLE_MS);
    memset(c->cut, 0, sizeof c->cut);
}

static bool has_pending_change(struct cluster *c)
{
    int32_t index;
    return history_is_pending(view_history(loss_topic(c, 0, &index), 0));
}

/* The second leader acknowledges another record at that offset, is put back, and yields to the
 * first. `has_holder`: the third replica, which returns just then, has that record. */
static void yield_to_diverged(struct cluster *c, bool has_holder)
{
    struct cast cast = {0};
    if (choose_cast(c, &cast)) {
        struct sim_node *second = cast.holder;
        snapshot_take(c, second);
        (void)write_one(c);
        script_wait(c, SETTLE_MS);
        if (!has_holder)
            node_kill(c, cast.third, false);
        stop_with_own_record(c, cast.leader);
        (void)write_one(c);
        if (has_holder)
            node_kill(c, cast.third, true);
        script_wait(c, (int64_t)2 * SETTLE_MS);
        node_kill(c, second, false);
        snapshot_put_back(c, second);
        node_start(c, second);
        node_start(c, cast.leader);
        (void)script_await(c, has_pending_change);
    }
    return_holder(c, &(struct cast){.holder = cast.third});
}

void script_diverged_successor(struct cluster *c)
{
    yield_to_diverged(c, false);
}

void script_diverged_successor_and_holder(struct cluster *c)
{
    yield_to_diverged(c, true);
}
