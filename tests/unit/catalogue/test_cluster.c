/* Random histories of a cluster: the real catalogue, and brokers as simple as can be that do what
 * KIP-497, 903 and 966 ask of them, late, with old views, over restarts with and without their
 * disks. What must hold at each step, whatever is asked:
 *
 *   - every member of ISR and ELR has everything that was acknowledged
 * (docs/internals/invariants.md 2, 11), so that no clean leader can ever lack it;
 *   - at most one leader for each (partition, epoch), epochs only rise, and each change of a
 *     partition raises its epoch (5);
 *   - a partition is without a leader only while nobody who may lead serves (catalogue invariants);
 *   - only an unclean election by request forgets records (12).
 *
 * WRIT_SEED=n runs one longer history. */
#include "cluster.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { NODES = 5, TOPICS = 2, PARTITIONS = 2, LOG_MAX = 400, EPOCHS_MAX = 4096 };

/* A log is the leader epoch of each record: two logs that agree at an offset agree before it. */
struct records {
    int n;
    int32_t epoch[LOG_MAX];
};

/* What a node knows of a partition: an old view, and as leader what its followers have told. */
struct replica {
    struct records log;
    int32_t leader, leader_epoch, partition_epoch, min_insync;
    struct {
        int32_t id[2 * NODES];
        int n;
    } isr, proposed; /* proposed: counts with isr until the next view */
    struct {
        bool known;
        int end;
        uint64_t life;
    } told[NODES + 1]; /* by its last fetch in this epoch */
    int high_watermark;
    /* Where its own leader epoch starts: who joins the ISR has all before it, because a new leader
     * may know of a lower high watermark than there was. */
    int epoch_start;
};

struct part {
    char topic[8];
    int32_t number;
    struct records acked;
    struct replica at[NODES + 1];
    int32_t leader_of[EPOCHS_MAX]; /* by epoch; 0: none yet */
    int32_t leader_epoch, partition_epoch;
    /* Of the last unclean election: a leader of before that does not know of it yet acknowledges
     * what the operator has given up. */
    int32_t unclean_epoch;
};

struct sim {
    struct world w;
    struct part part[TOPICS * PARTITIONS];
    uint64_t life[NODES + 1];        /* broker epoch that the process has; 0: down */
    uint64_t incarnation[NODES + 1]; /* of its folder */
    uint64_t next_incarnation;
    int unclean, acked, joined, altered, moved;
};

static unsigned pick(struct sim *s, unsigned n)
{
    return (unsigned)(world_random(&s->w) % n);
}

static bool in(const int32_t *list, int n, int32_t id)
{
    for (int i = 0; i < n; i++)
        if (list[i] == id)
            return true;
    return false;
}

static bool has(const struct records *log, const struct records *prefix)
{
    return log->n >= prefix->n &&
           memcmp(log->epoch, prefix->epoch, (size_t)prefix->n * sizeof log->epoch[0]) == 0;
}

/* --- brokers -------------------------------------------------------------------------------------
 */

/* The node sees the present view of the partition. */
static void refresh(struct sim *s, struct part *p, int32_t node)
{
    const struct view_partition *v = cluster_partition(&s->w, p->topic, p->number);
    struct replica *r = &p->at[node];
    if (r->leader_epoch != v->leader_epoch) {
        memset(r->told, 0, sizeof r->told);
        r->epoch_start = r->log.n;
    }
    r->leader = v->leader;
    r->leader_epoch = v->leader_epoch;
    r->partition_epoch = v->partition_epoch;
    r->isr.n = v->isr_n;
    memcpy(r->isr.id, v->isr, (size_t)v->isr_n * sizeof r->isr.id[0]);
    r->proposed.n = 0;
    const struct view *view = catalogue_view(s->w.a);
    r->min_insync = view_topic_by_name(view, slice_str(p->topic))->min_insync_replicas;
    view_unref(view);
}

static bool leads(const struct sim *s, const struct part *p, int32_t node)
{
    return s->life[node] && p->at[node].leader == node;
}

/* Moves the high watermark as far as the leader may, and acknowledges up to it. */
static void acknowledge(struct sim *s, struct part *p, int32_t leader)
{
    struct replica *r = &p->at[leader];
    if (r->isr.n < r->min_insync || r->isr.n == 0)
        return;
    int n = r->log.n;
    for (int32_t id = 1; id <= NODES; id++) {
        if (id == leader ||
            (!in(r->isr.id, r->isr.n, id) && !in(r->proposed.id, r->proposed.n, id)))
            continue;
        /* It has told so much in this epoch, and only then it counts. */
        int common = 0;
        const struct records *log = &p->at[id].log;
        while (common < log->n && common < n && log->epoch[common] == r->log.epoch[common])
            common++;
        bool told = r->told[id].known && p->at[id].leader_epoch == r->leader_epoch;
        int reach = told ? common : r->high_watermark;
        n = reach < n ? reach : n;
    }
    if (n > r->high_watermark)
        r->high_watermark = n;
    if (r->high_watermark <= p->acked.n || r->leader_epoch < p->unclean_epoch)
        return;
    /* What is acknowledged goes on from what was: at most one lineage is. */
    if (!has(&r->log, &p->acked))
        fail_msg("%s/%d: node %d acknowledges another history in epoch %d", p->topic, p->number,
                 leader, r->leader_epoch);
    s->acked += r->high_watermark - p->acked.n;
    p->acked.n = r->high_watermark;
    memcpy(p->acked.epoch, r->log.epoch, (size_t)p->acked.n * sizeof p->acked.epoch[0]);
}

/* One fetch: the follower drops what the leader does not have, and gets some of what it lacks. */
static void fetch(struct sim *s, struct part *p, int32_t leader, int32_t node)
{
    struct replica *l = &p->at[leader], *f = &p->at[node];
    if (node == leader || !s->life[node] || !leads(s, p, leader) || f->leader != leader ||
        f->leader_epoch != l->leader_epoch)
        return;
    int common = 0;
    while (common < f->log.n && common < l->log.n && f->log.epoch[common] == l->log.epoch[common])
        common++;
    int n = common + (pick(s, 2) ? LOG_MAX : (int)pick(s, 4));
    f->log.n = n < l->log.n ? n : l->log.n;
    memcpy(f->log.epoch, l->log.epoch, (size_t)f->log.n * sizeof f->log.epoch[0]);
    f->high_watermark = l->high_watermark < f->log.n ? l->high_watermark : f->log.n;
    l->told[node].known = true;
    l->told[node].end = f->log.n;
    l->told[node].life = s->life[node];
    acknowledge(s, p, leader);
}

static void append(struct sim *s, struct part *p, int32_t leader)
{
    struct replica *r = &p->at[leader];
    if (!leads(s, p, leader) || r->log.n == LOG_MAX)
        return;
    r->log.epoch[r->log.n++] = r->leader_epoch;
    acknowledge(s, p, leader);
}

/* The leader proposes an ISR by what it knows, which may be old. */
static void propose(struct sim *s, struct part *p, int32_t leader)
{
    struct replica *l = &p->at[leader];
    if (!leads(s, p, leader) || l->proposed.n)
        return;
    struct request *r = cluster_ask(&s->w, REQUEST_PARTITION_ALTER, p->topic, p->number, NULL);
    struct request_partition *a = (struct request_partition *)(uintptr_t)r->partitions.item;
    int32_t *isr = (int32_t *)(uintptr_t)a->replica;
    uint64_t *epoch = (uint64_t *)(uintptr_t)a->broker_epoch;
    int n = 0;
    for (int32_t id = 1; id <= NODES; id++) {
        bool member = in(l->isr.id, l->isr.n, id);
        bool keep = id == leader || (member && pick(s, 3)) ||
                    (!member && l->told[id].known && l->told[id].end >= l->high_watermark &&
                     l->told[id].end >= l->epoch_start && pick(s, 3));
        if (!keep)
            continue;
        isr[n] = id;
        epoch[n++] = id == leader ? s->life[id] : l->told[id].life;
    }
    a->replicas_n = n;
    a->leader_epoch = l->leader_epoch;
    a->partition_epoch = l->partition_epoch;
    r->partitions.sender_id = leader;
    r->partitions.sender_epoch = s->life[leader];
    l->proposed.n = n;
    memcpy(l->proposed.id, isr, (size_t)n * sizeof isr[0]);
    struct result out = world_do(&s->w, r);
    s->altered += out.changed;
    if (out.partitions.n != 1 || out.partitions.item[0].code != ERR_OK)
        l->proposed.n = 0; /* refused: nothing came of it */
    result_free(&out);
}

/* --- nodes ---------------------------------------------------------------------------------------
 */

static void crash(struct sim *s, int32_t node, bool disk_too)
{
    s->life[node] = 0;
    for (size_t i = 0; disk_too && i < TOPICS * PARTITIONS; i++)
        s->part[i].at[node].log.n = 0;
}

static void start(struct sim *s, int32_t node, bool clean)
{
    struct request *r = cluster_register(&s->w, node, clean);
    r->registration.node.incarnation = s->incarnation[node];
    r->registration.node.raft_id = 1000 + s->incarnation[node];
    struct result out = world_do(&s->w, r);
    if (out.code == ERR_OK)
        s->life[node] = out.node.broker_epoch;
    result_free(&out);
    for (size_t i = 0; i < TOPICS * PARTITIONS; i++) {
        struct replica *x = &s->part[i].at[node];
        *x = (struct replica){.log = x->log, .leader = -1, .leader_epoch = -1};
    }
}

/* The folder is emptied, and the node joins with a token. */
static void replace(struct sim *s, int32_t node)
{
    struct world *w = &s->w;
    struct request *r = cluster_about(w, REQUEST_JOIN_TOKEN, node);
    static const char text[] = "tok.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
    r->join_token.token = request_text(r, text);
    struct result out = world_do(w, r);
    bool given = out.code == ERR_OK;
    result_free(&out);
    if (!given)
        return; /* it serves, as far as the cluster knows */
    crash(s, node, true);
    r = cluster_about(w, REQUEST_NODE_JOIN, node);
    r->join.token = request_text(r, text);
    r->join.node.incarnation = s->incarnation[node] = ++s->next_incarnation;
    r->join.node.raft_id = 1000 + s->incarnation[node];
    cluster_do(w, r, true);
    s->joined++;
}

static void about_node(struct sim *s, int32_t node)
{
    static const enum request_kind kinds[] = {REQUEST_NODE_FENCE, REQUEST_NODE_UNFENCE,
                                              REQUEST_NODE_UNFENCE, REQUEST_NODE_DEMOTE,
                                              REQUEST_NODE_DRAIN};
    enum request_kind kind = kinds[pick(s, 5)];
    if (kind == REQUEST_NODE_UNFENCE && !s->life[node])
        return; /* nobody asks for it */
    struct request *r = cluster_about(&s->w, kind, node);
    r->node.drain = pick(s, 4) == 0;
    struct result out = world_do(&s->w, r);
    result_free(&out);
}

/* --- operators -----------------------------------------------------------------------------------
 */

static void reassign(struct sim *s, struct part *p)
{
    char list[32] = "";
    unsigned n = pick(s, 6); /* 0 cancels */
    n = n > 3 ? 3 : n;
    int32_t first = 1 + (int32_t)pick(s, NODES);
    for (unsigned i = 0; i < n; i++)
        snprintf(list + strlen(list), sizeof list - strlen(list), i ? ",%d" : "%d",
                 1 + (first + (int32_t)(i * (1 + pick(s, 2)))) % NODES);
    struct result out =
        world_do(&s->w, cluster_ask(&s->w, REQUEST_REASSIGN, p->topic, p->number, list));
    s->moved += out.changed;
    result_free(&out);
}

static void elect(struct sim *s, struct part *p)
{
    struct request *r = cluster_ask(&s->w, REQUEST_ELECT, p->topic, p->number, NULL);
    struct request_partition *a = (struct request_partition *)(uintptr_t)r->partitions.item;
    a->unclean = pick(s, 3) == 0;
    struct result out = world_do(&s->w, r);
    bool unclean = out.changed && strstr(s->w.audit_line, "elect-unclean");
    int32_t leader = out.partitions.n ? out.partitions.item[0].leader : -1;
    result_free(&out);
    if (!unclean)
        return;
    /* What its log does not have was given up, knowingly. */
    const struct records *log = &p->at[leader].log;
    int common = 0;
    while (common < log->n && common < p->acked.n && log->epoch[common] == p->acked.epoch[common])
        common++;
    p->acked.n = common;
    p->unclean_epoch = cluster_partition(&s->w, p->topic, p->number)->leader_epoch;
    s->unclean++;
}

static void set_min_insync(struct sim *s, const char *topic)
{
    struct request *r = world_request(&s->w, REQUEST_CONFIG_SET);
    struct view_config *c = arena_zalloc(&r->arena, 1, sizeof *c);
    r->name = request_text(r, topic);
    c->name = request_text(r, "min.insync.replicas");
    c->value = slice_str(arena_printf(&r->arena, "%u", 1 + pick(s, 3)));
    r->topic.config = c;
    r->topic.config_n = 1;
    struct result out = world_do(&s->w, r);
    result_free(&out);
}

/* --- what must hold ------------------------------------------------------------------------------
 */

static void check_has(const struct part *p, const int32_t *list, int32_t n, const char *what)
{
    for (int32_t i = 0; i < n; i++)
        if (!has(&p->at[list[i]].log, &p->acked))
            fail_msg("%s/%d: node %d is in the %s, but lacks some of %d acknowledged records",
                     p->topic, p->number, list[i], what, p->acked.n);
}

static void check_part(struct sim *s, struct part *p)
{
    const struct view_partition *v = cluster_partition(&s->w, p->topic, p->number);
    check_has(p, v->isr, v->isr_n, "ISR");
    check_has(p, v->elr, v->elr_n, "ELR");
    assert_true(v->leader_epoch >= p->leader_epoch && v->partition_epoch >= p->partition_epoch);
    assert_true(v->leader_epoch < EPOCHS_MAX);
    if (v->leader >= 0) {
        int32_t *leader = &p->leader_of[v->leader_epoch];
        assert_true(*leader == 0 || *leader == v->leader);
        *leader = v->leader;
    }
    p->leader_epoch = v->leader_epoch;
    p->partition_epoch = v->partition_epoch;
}

/* A stretch in which things go well: everybody is up and hears, and replicas catch up. */
static void heal(struct sim *s)
{
    for (int32_t id = 1; id <= NODES; id++) {
        if (!s->life[id])
            start(s, id, true);
        struct result out = world_do(&s->w, cluster_about(&s->w, REQUEST_NODE_UNFENCE, id));
        result_free(&out);
    }
    for (size_t i = 0; i < TOPICS * PARTITIONS; i++) {
        struct part *p = &s->part[i];
        if (cluster_partition(&s->w, p->topic, p->number)->leader < 0)
            elect(s, p);
        for (unsigned round = 0; round < 6; round++) {
            for (int32_t id = 1; id <= NODES; id++)
                refresh(s, p, id);
            int32_t leader = p->at[1].leader;
            if (leader < 0)
                break;
            for (int32_t id = 1; id <= NODES; id++)
                if (pick(s, 6))
                    fetch(s, p, leader, id);
            append(s, p, leader);
            if (round % 2)
                propose(s, p, leader);
        }
    }
}

static void step(struct sim *s)
{
    struct part *p = &s->part[pick(s, TOPICS * PARTITIONS)];
    int32_t node = 1 + (int32_t)pick(s, NODES), other = 1 + (int32_t)pick(s, NODES);
    int32_t leader = p->at[node].leader > 0 ? p->at[node].leader : other;
    switch (pick(s, 40)) {
    case 0:
        crash(s, node, false);
        break;
    case 1:
        crash(s, node, pick(s, 3) == 0);
        start(s, node, false);
        break;
    case 2:
    case 3:
    case 4:
        crash(s, node, false);
        start(s, node, true);
        break;
    case 5:
        if (pick(s, 3) == 0)
            replace(s, node);
        break;
    case 6:
    case 7:
    case 8:
    case 9:
        about_node(s, node);
        break;
    case 10:
        reassign(s, p);
        break;
    case 11:
        elect(s, p);
        break;
    case 12:
        set_min_insync(s, p->topic);
        break;
    case 13:
    case 14:
    case 15:
    case 16:
    case 17:
        propose(s, p, leader);
        break;
    case 18:
    case 19:
    case 20:
    case 21:
    case 22:
        append(s, p, leader);
        break;
    case 23:
    case 24:
    case 25:
    case 26:
    case 27:
    case 28:
        if (s->life[node])
            refresh(s, p, node);
        break;
    case 29: /* views come: some history in which all goes well */
        for (int32_t id = 1; id <= NODES; id++)
            if (s->life[id])
                refresh(s, p, id);
        break;
    default:
        fetch(s, p, leader, node);
        break;
    }
    for (size_t i = 0; i < TOPICS * PARTITIONS; i++)
        check_part(s, &s->part[i]);
}

static void run(uint64_t seed, unsigned steps, struct sim *total)
{
    struct sim *s = mem_zalloc(1, sizeof *s);
    cluster_open(&s->w, 0);
    s->w.random = seed * 7919 + 1;
    for (int32_t id = 1; id <= NODES; id++) {
        s->incarnation[id] = ++s->next_incarnation;
        start(s, id, true);
        cluster_unfence(&s->w, id);
    }
    for (int i = 0; i < TOPICS; i++) {
        char name[8];
        snprintf(name, sizeof name, "t%d", i);
        cluster_topic(&s->w, name, PARTITIONS, 3, 1 + i);
        for (int k = 0; k < PARTITIONS; k++) {
            struct part *p = &s->part[i * PARTITIONS + k];
            snprintf(p->topic, sizeof p->topic, "%s", name);
            p->number = k;
            for (int32_t id = 1; id <= NODES; id++)
                refresh(s, p, id);
        }
    }
    for (unsigned i = 0; i < steps; i++) {
        if (i % 40 == 20)
            heal(s);
        step(s);
    }
    total->unclean += s->unclean;
    total->acked += s->acked;
    total->joined += s->joined;
    total->altered += s->altered;
    total->moved += s->moved;
    world_close(&s->w);
    mem_free(s);
}

static void test_histories(void **state)
{
    (void)state;
    const char *seed = getenv("WRIT_SEED");
    struct sim *total = mem_zalloc(1, sizeof *total);
    if (seed) {
        run(strtoull(seed, NULL, 10), 5000, total);
    } else {
        for (uint64_t i = 1; i <= 6; i++)
            run(i, 500, total);
    }
    printf("%d acknowledged, %d ISR changes, %d moves, %d replaced, %d unclean\n", total->acked,
           total->altered, total->moved, total->joined, total->unclean);
    /* The histories must have had what they are about. */
    assert_true(seed || (total->acked > 300 && total->altered > 60 && total->moved > 20 &&
                         total->joined > 5 && total->unclean > 2));
    mem_free(total);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_histories)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
