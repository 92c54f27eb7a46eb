/* Random histories of the controller with the real catalogue: nodes that die, stand still, lose
 * their connections and come back; heartbeats and answers that are late or lost; views that arrive
 * late; requests that are refused; controllers that follow each other. What must hold:
 *
 *   - what the controller calls enforced is enforced by every process whose lease still runs by its
 *     own clock (docs/internals/invariants.md 36, 38);
 *   - a node that was heard a moment ago is not fenced for silence;
 *   - when all is well again for a while, every node serves, every partition that can have a leader
 *     has one, what was drained is empty, and the controller asks for nothing more (no flapping).
 *
 * WRIT_SEED=n runs one longer history. */
#include "../catalogue/cluster.h"

#include "base/mem.h"
#include "placement/controller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { NODES = 4, LIVENESS = 500, LEASE = 2000, BEAT = 100, FLIGHTS = 64 };

struct process {
    bool up;
    int64_t still_until_ms; /* it does not run until then; its clock does */
    uint64_t broker_epoch, version;
    int64_t lease_until_ms, beat_ms, see_ms;
    bool slow;
};

/* An answer on its way. */
struct flight {
    int64_t at_ms; /* 0: free */
    int32_t node;
    uint64_t life;
    struct heartbeat_answer answer;
};

struct sim {
    struct world w;
    struct controller *c;
    struct process at[NODES + 1];
    struct flight flight[FLIGHTS];
    int64_t now_ms, heard_ms[NODES + 1];
    uint64_t term;
    bool calm;     /* nothing is lost, late or refused */
    bool was_slow; /* a node was, and may not be trusted with leaderships for minutes */
    int asked, fenced, enforced, moved;
};

static unsigned pick(struct sim *s, unsigned n)
{
    return (unsigned)(world_random(&s->w) % n);
}

static void show(struct sim *s)
{
    const struct view *v = catalogue_view(s->w.a);
    controller_view(s->c, v, s->now_ms);
    view_unref(v);
}

static void new_controller(struct sim *s)
{
    const struct view *v = catalogue_view(s->w.a);
    controller_free(s->c);
    struct controller_config config = {.node_id = 1,
                                       .term = ++s->term,
                                       .liveness_ms = LIVENESS,
                                       .lease_ms = LEASE,
                                       .slow_ms = 1000,
                                       .balance_ms = 3000,
                                       .moves_per_node = 3,
                                       .rebalance_ms = 2000,
                                       .seed = s->term};
    s->c = controller_new(&config, v, s->now_ms);
    view_unref(v);
}

/* --- nodes ---------------------------------------------------------------------------------------
 */

static void start(struct sim *s, int32_t id, bool clean)
{
    struct process *p = &s->at[id];
    struct result out = world_do(&s->w, cluster_register(&s->w, id, clean));
    assert_int_equal(out.code, ERR_OK);
    *p =
        (struct process){.up = true, .broker_epoch = out.node.broker_epoch, .version = out.version};
    result_free(&out);
    show(s);
}

static void beat(struct sim *s, int32_t id)
{
    struct process *p = &s->at[id];
    p->beat_ms = s->now_ms + BEAT;
    if (!s->calm && pick(s, 8) == 0)
        return; /* lost */
    struct heartbeat h = {.node_id = id,
                          .incarnation = 100 + (uint64_t)id,
                          .broker_epoch = p->broker_epoch,
                          .sent_boot_ms = s->now_ms - (s->calm ? 0 : (int64_t)pick(s, 40)),
                          .applied_version = p->version,
                          .enforced_version = p->version,
                          .data_age_ms = p->slow ? 5000 : 0,
                          .ready = true,
                          .level = VIEW_LEVEL_LAST};
    struct heartbeat_answer a;
    controller_heard(s->c, &h, s->now_ms, &a);
    s->heard_ms[id] = s->now_ms;
    struct flight *f = &s->flight[pick(s, FLIGHTS)];
    if (!s->calm && (pick(s, 8) == 0 || f->at_ms))
        return; /* the answer is */
    *f = (struct flight){s->now_ms + 1 + (s->calm ? 0 : pick(s, 200)), id, p->broker_epoch, a};
}

static void land(struct sim *s)
{
    for (size_t i = 0; i < FLIGHTS; i++) {
        struct flight *f = &s->flight[i];
        struct process *p = &s->at[f->node];
        if (!f->at_ms || f->at_ms > s->now_ms)
            continue;
        int64_t until_ms = f->answer.sent_boot_ms + LEASE * 95 / 100;
        if (f->answer.granted && p->up && f->life == p->broker_epoch &&
            until_ms > p->lease_until_ms)
            p->lease_until_ms = until_ms;
        f->at_ms = 0;
    }
}

static void run_nodes(struct sim *s)
{
    for (int32_t id = 1; id <= NODES; id++) {
        struct process *p = &s->at[id];
        if (!p->up || p->still_until_ms > s->now_ms)
            continue;
        if (s->now_ms >= p->see_ms) { /* the newest view is there */
            p->version = catalogue_version(s->w.a);
            p->see_ms = s->now_ms + (s->calm ? 10 : pick(s, 400));
        }
        if (s->now_ms >= p->beat_ms)
            beat(s, id);
    }
}

/* Followers of a reassignment catch up: the leader says so. */
static void catch_up(struct sim *s)
{
    const struct view *v = catalogue_view(s->w.a);
    for (int32_t k = 0; k < view_topic_at(v, 0)->partitions_n; k++) {
        const struct view_partition *p = &view_topic_at(v, 0)->partition[k];
        if (p->leader < 0 || p->isr_n == p->replicas_n)
            continue;
        struct request *r = cluster_ask(&s->w, REQUEST_PARTITION_ALTER, "t", k, NULL);
        struct request_partition *a = (struct request_partition *)(uintptr_t)r->partitions.item;
        for (int32_t i = 0; i < p->replicas_n; i++) {
            const struct view_node *n = view_node_by_id(v, p->replicas[i]);
            if (n->fenced)
                continue;
            ((int32_t *)(uintptr_t)a->replica)[a->replicas_n] = n->id;
            ((uint64_t *)(uintptr_t)a->broker_epoch)[a->replicas_n++] = n->broker_epoch;
        }
        r->partitions.sender_id = p->leader;
        r->partitions.sender_epoch = cluster_broker_epoch(&s->w, p->leader);
        struct result out = world_do(&s->w, r);
        s->moved += out.changed;
        result_free(&out);
    }
    view_unref(v);
    show(s);
}

/* --- the controller's asking ---------------------------------------------------------------------
 */

static void check_fence(struct sim *s, const struct request *r)
{
    const struct process *p = &s->at[r->node.id];
    s->fenced++;
    if (p->up && p->broker_epoch == r->node.broker_epoch)
        assert_true(s->now_ms - s->heard_ms[r->node.id] > LIVENESS / 4);
}

static void drive(struct sim *s)
{
    struct request *r;
    for (int i = 0; (r = controller_next(s->c, s->now_ms)); i++) {
        assert_true(i < 20); /* not in a circle */
        s->asked++;
        if (r->kind == REQUEST_NODE_FENCE)
            check_fence(s, r);
        uint64_t id = r->id;
        struct result out = {.request_id = id, .code = ERR_UNAVAILABLE};
        if (s->calm || pick(s, 6)) {
            r->principal = SLICE_LIT("controller");
            r->now_ms = s->w.now_ms += 1;
            int32_t unfit[NODES];
            catalogue_set_unfit(s->w.a, unfit, controller_unfit(s->c, unfit, NODES));
            out = world_do(&s->w, r);
        } else {
            request_free(r);
        }
        out.request_id = id;
        if (pick(s, 2)) { /* the answer may come before the view or behind it */
            show(s);
            controller_asked(s->c, &out, s->now_ms);
        } else {
            controller_asked(s->c, &out, s->now_ms);
            show(s);
        }
        result_free(&out);
    }
}

/* --- what must hold ------------------------------------------------------------------------------
 */

static void check(struct sim *s)
{
    controller_check_invariants(s->c);
    uint64_t now = catalogue_version(s->w.a);
    for (uint64_t version = now > 3 ? now - 3 : 1; version <= now; version++) {
        if (!controller_enforced(s->c, version, s->now_ms))
            continue;
        s->enforced++;
        for (int32_t id = 1; id <= NODES; id++) {
            const struct process *p = &s->at[id];
            if (p->up && p->lease_until_ms > s->now_ms && p->version < version)
                fail_msg("version %d is called enforced at %d, but node %d has %d and a lease "
                         "until %d",
                         (int)version, (int)s->now_ms, id, (int)p->version, (int)p->lease_until_ms);
        }
    }
}

static void happen(struct sim *s)
{
    int32_t id = 1 + (int32_t)pick(s, NODES);
    struct process *p = &s->at[id];
    switch (pick(s, 300)) {
    case 0:
    case 1:
        p->up = false; /* and its lease with it */
        if (pick(s, 2))
            controller_lost(s->c, id, s->now_ms);
        break;
    case 2:
    case 3:
    case 4:
        p->still_until_ms = s->now_ms + (int64_t)pick(s, 4000);
        break;
    case 5:
        p->slow = !p->slow;
        s->was_slow = true;
        break;
    case 6:
        new_controller(s);
        break;
    case 7:
    case 8:
    case 9:
        if (!p->up)
            start(s, id, pick(s, 4) > 0);
        break;
    case 10:
        s->now_ms += pick(s, 1500); /* the controller stands still */
        break;
    default:
        break;
    }
}

static void calm_down(struct sim *s)
{
    s->calm = true;
    for (int32_t id = 1; id <= NODES; id++) {
        s->at[id].still_until_ms = 0;
        s->at[id].slow = false;
        if (!s->at[id].up)
            start(s, id, true);
    }
}

static void run_for(struct sim *s, int64_t ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms;) {
        s->now_ms += 1 + pick(s, 20);
        if (!s->calm)
            happen(s);
        run_nodes(s);
        land(s);
        drive(s);
        if (pick(s, 40) == 0)
            catch_up(s);
        check(s);
    }
}

/* Where all who might lead have lost their disks only an operator helps. */
static void elect_unclean(struct sim *s)
{
    for (int32_t k = 0; k < 6; k++) {
        if (cluster_partition(&s->w, "t", k)->leader >= 0)
            continue;
        assert_true(cluster_partition(&s->w, "t", k)->isr_n == 0);
        struct request *r = cluster_ask(&s->w, REQUEST_ELECT, "t", k, NULL);
        ((struct request_partition *)(uintptr_t)r->partitions.item)->unclean = true;
        cluster_outcome(&s->w, r, ERR_OK, "");
    }
    show(s);
}

static void check_calm(struct sim *s, int32_t drained)
{
    const struct view *v = catalogue_view(s->w.a);
    for (size_t i = 0; i < v->nodes_n; i++)
        assert_false(v->node[i].fenced);
    for (int32_t k = 0; k < view_topic_at(v, 0)->partitions_n; k++) {
        const struct view_partition *p = &view_topic_at(v, 0)->partition[k];
        assert_true(p->leader >= 0 || p->isr_n == 0);
        for (int32_t i = 0; p->leader >= 0 && i < p->replicas_n; i++)
            assert_int_not_equal(p->replicas[i], drained);
        if (p->leader >= 0 && !s->was_slow)
            assert_int_equal(p->leader, p->replicas[0]);
    }
    assert_true(controller_enforced(s->c, v->version, s->now_ms));
    view_unref(v);
}

/* The drained node is taken back: it gets its share, and then nothing moves any more. */
static void fill_again(struct sim *s)
{
    int32_t held[NODES + 1] = {0};
    cluster_do(&s->w, cluster_about(&s->w, REQUEST_NODE_DRAIN, 2), true);
    show(s);
    run_for(s, 40000);
    const struct view *v = catalogue_view(s->w.a);
    for (int32_t k = 0; k < view_topic_at(v, 0)->partitions_n; k++)
        for (int32_t i = 0; i < view_topic_at(v, 0)->partition[k].replicas_n; i++)
            held[view_topic_at(v, 0)->partition[k].replicas[i]]++;
    view_unref(v);
    for (int32_t id = 1; id <= NODES && !s->was_slow; id++)
        assert_in_range(held[id], 4, 5);
    int asked = s->asked;
    run_for(s, 10000);
    assert_true(s->asked == asked || s->was_slow);
}

static void run(uint64_t seed, int64_t ms)
{
    struct sim *s = mem_zalloc(1, sizeof *s);
    cluster_open(&s->w, NODES);
    s->w.random = seed * 104729 + 7;
    s->w.check = false; /* the catalogue's own tests do */
    s->now_ms = 1000000;
    cluster_topic(&s->w, "t", 6, 3, 2);
    new_controller(s);
    for (int32_t id = 1; id <= NODES; id++)
        start(s, id, true);
    run_for(s, ms);
    calm_down(s);
    run_for(s, 8000);
    elect_unclean(s);
    /* One node is drained; when all is done nothing more is asked. */
    struct request *r = cluster_about(&s->w, REQUEST_NODE_DRAIN, 2);
    r->node.drain = true;
    cluster_do(&s->w, r, true);
    show(s);
    run_for(s, 15000);
    check_calm(s, 2);
    int asked = s->asked;
    run_for(s, 5000);
    assert_true(s->asked == asked || s->was_slow);
    struct controller_job job[4];
    assert_int_equal(controller_jobs(s->c, job, 4), 1);
    assert_true(job[0].ended);
    fill_again(s);
    catalogue_check_invariants(s->w.a);
    assert_true(s->fenced > 0 && s->enforced > 100);
    controller_free(s->c);
    world_close(&s->w);
    mem_free(s);
}

static void test_histories(void **state)
{
    (void)state;
    const char *seed = getenv("WRIT_SEED");
    if (seed)
        run(strtoull(seed, NULL, 10), 600000);
    for (uint64_t i = 1; !seed && i <= 10; i++)
        run(i, 30000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_histories)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
