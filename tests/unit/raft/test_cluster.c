/* Three nodes in one process on real files, joined by this test instead of the link: the
 * transport's joint, fail-over, and a node that comes back by a snapshot. */
#include "world.h"

#include "raft/wire.h"

#include "../../lib/speed.h"

enum { NODES = 5 };

static const char *const address[NODES] = {"1@a:1", "2@b:1", "3@c:1", "4@d:1", "5@e:1"};

struct member {
    struct world world;
    struct cluster *cluster;
    unsigned number;
    struct raft_transport transport;
};

struct packet {
    unsigned to;
    struct raft_message m;
    struct packet *next;
};

struct cluster {
    struct member member[NODES];
    struct packet *first, **end;
    bool cut[NODES];
    bool usual; /* the product's time-outs, not the tests' */
    unsigned changed;
    enum raft_node_outcome outcome;
    char why[200];
};

/* Over the wire and back. */
static void copy_message(const struct raft_message *m, struct raft_message *out)
{
    static uint64_t transfers;
    struct raft_wire_assembler a = {0};
    struct raft_wire_split s;
    struct bytes bytes = {0};
    struct err e = {0};
    int rc = 0;

    if (!raft_wire_is_bulk(m)) {
        assert_true(raft_wire_encode(m, &bytes));
        assert_int_equal(raft_wire_decode(bytes_slice(&bytes), out, &e), 0);
        bytes_free(&bytes);
        return;
    }
    assert_true(raft_wire_split_begin(&s, m, ++transfers, 256));
    for (; raft_wire_split_chunk(&s, &bytes); raft_wire_split_advance(&s)) {
        rc = raft_wire_assemble(&a, 1, bytes_slice(&bytes), 0, out, &e);
        bytes_clear(&bytes);
    }
    assert_int_equal(rc, 1);
    raft_wire_split_free(&s);
    bytes_free(&bytes);
}

static void cluster_send(void *arg, uint64_t to_id, const char *to_address,
                         const struct raft_message *m)
{
    struct member *from = arg;
    struct cluster *c = from->cluster;
    struct packet *p = MEM_NEW(struct packet);

    assert_string_equal(to_address, address[to_id - 1]);
    p->to = (unsigned)to_id - 1;
    copy_message(m, &p->m);
    p->m.server_id = from->number + 1;
    p->m.server_address = address[from->number];
    *c->end = p;
    c->end = &p->next;
}

static void cluster_run(struct cluster *c)
{
    for (unsigned i = 0; i < NODES; i++)
        if (c->member[i].world.node != NULL)
            uv_run(&c->member[i].world.loop, UV_RUN_NOWAIT);
    usleep(500);
    while (c->first != NULL) {
        struct packet *p = c->first;
        struct world *w = &c->member[p->to].world;

        c->first = p->next;
        if (c->first == NULL)
            c->end = &c->first;
        if (w->node != NULL && !c->cut[p->to] && !c->cut[p->m.server_id - 1])
            raft_node_receive(w->node, &p->m);
        else
            raft_wire_release(&p->m);
        mem_free(p);
    }
}

static void cluster_run_ms(struct cluster *c, unsigned ms)
{
    uint64_t limit = uv_hrtime() + UINT64_C(1000000) * ms;

    while (uv_hrtime() < limit)
        cluster_run(c);
}

/* The first `first` nodes have a configuration; the others wait to be added. */
static void cluster_start(struct cluster *c, unsigned i, unsigned first, const char *folder)
{
    struct raft_node_voter voters[NODES];
    struct member *m = &c->member[i];
    struct raft_node_config config;

    for (unsigned k = 0; k < first; k++)
        voters[k] = (struct raft_node_voter){k + 1, address[k]};
    m->cluster = c;
    m->number = i;
    snprintf(m->world.path, sizeof m->world.path, "%s/%u", folder, i);
    config = config_of(&m->world);
    config.raft_id = i + 1;
    config.address = address[i];
    config.voters = i < first ? voters : NULL;
    config.voters_n = i < first ? first : 0;
    config.dormant = i >= first;
    if (!c->usual) {
        config.options.election_timeout_ms = 200;
        config.options.heartbeat_ms = 20;
        config.options.snapshot_entries = 30;
        config.options.trailing_entries = 5;
        config.options.catch_up_ms = 500;
    }
    config.transport = (struct raft_transport){.arg = m, .send = cluster_send};
    start(&m->world, &config);
}

static struct cluster *cluster_make(struct world *home, unsigned first, unsigned nodes, bool usual)
{
    struct cluster *c = MEM_NEW(struct cluster);

    c->usual = usual;
    c->end = &c->first;
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(uv_loop_init(&c->member[i].world.loop), 0);
    for (unsigned i = 0; i < nodes; i++)
        cluster_start(c, i, first, home->folder);
    return c;
}

static struct cluster *cluster_new(struct world *home, unsigned first, unsigned nodes)
{
    return cluster_make(home, first, nodes, false);
}

static void cluster_free(struct cluster *c)
{
    for (unsigned i = 0; i < NODES; i++) {
        struct world *w = &c->member[i].world;

        if (w->node != NULL) {
            assert_string_equal(w->fatal, "");
            stop(w);
        }
        while (uv_run(&w->loop, UV_RUN_DEFAULT) != 0)
            ;
        assert_int_equal(uv_loop_close(&w->loop), 0);
        bytes_free(&w->state);
    }
    while (c->first != NULL) {
        struct packet *next = c->first->next;

        raft_wire_release(&c->first->m);
        mem_free(c->first);
        c->first = next;
    }
    mem_free(c);
}

static struct world *cluster_leader(struct cluster *c, int without)
{
    uint64_t limit = uv_hrtime() + speed_deadline_ms(10000) * 1000000;

    while (uv_hrtime() < limit) {
        for (int i = 0; i < NODES; i++)
            if (i != without && c->member[i].world.node != NULL &&
                raft_node_ready(c->member[i].world.node))
                return &c->member[i].world;
        cluster_run(c);
    }
    fail_msg("no leader");
    return NULL;
}

static void cluster_propose(struct cluster *c, struct world *leader, int n)
{
    struct err e = {0};

    for (int i = 0; i < n; i++) {
        unsigned before = leader->done;

        if (raft_node_propose(leader->node, SLICE_LIT("agreed"), on_done, leader, &e) != 0)
            fail_msg("%s", e.msg);
        while (leader->done == before)
            cluster_run(c);
    }
}

static void cluster_until_equal(struct cluster *c)
{
    uint64_t limit = uv_hrtime() + speed_deadline_ms(10000) * 1000000;

    for (;;) {
        const struct bytes *some = NULL;
        bool equal = true;

        for (int i = 0; i < NODES; i++) {
            struct world *w = &c->member[i].world;

            if (w->node == NULL || raft_node_role(w->node) != RAFT_NODE_VOTER)
                continue;
            if (some != NULL)
                equal &= slice_eq(bytes_slice(&w->state), bytes_slice(some));
            some = &w->state;
        }
        if (equal)
            return;
        assert_true(uv_hrtime() < limit);
        cluster_run(c);
    }
}

static int cluster_number(const struct cluster *c, const struct world *w)
{
    for (int i = 0; i < NODES; i++)
        if (w == &c->member[i].world)
            return i;
    fail_msg("no member");
    return -1;
}

static void on_changed(void *arg, enum raft_node_outcome outcome, const char *text)
{
    struct cluster *c = arg;

    c->changed++;
    c->outcome = outcome;
    snprintf(c->why, sizeof c->why, "%s", text);
}

static enum raft_node_outcome cluster_await_change(struct cluster *c)
{
    uint64_t limit = uv_hrtime() + speed_deadline_ms(10000) * 1000000;

    while (c->changed == 0) {
        assert_true(uv_hrtime() < limit);
        cluster_run(c);
    }
    assert_int_equal(c->changed, 1);
    c->changed = 0;
    return c->outcome;
}

static const struct raft_node_member *find_member(const struct world *w, uint64_t id)
{
    static struct raft_node_member list[RAFT_NODE_MEMBERS_MAX];
    size_t n = raft_node_members(w->node, list, RAFT_NODE_MEMBERS_MAX);

    for (size_t i = 0; i < n; i++)
        if (list[i].id == id)
            return &list[i];
    return NULL;
}

/* Three nodes over the transport's joint: agreement, a dead leader, one that comes back by a
 * snapshot. */
static void test_three_voters(void **state)
{
    struct cluster *c = cluster_new(*state, 3, 3);
    struct world *leader = cluster_leader(c, -1);
    struct raft_node_metrics m;
    uint64_t id;

    cluster_propose(c, leader, 10);
    cluster_until_equal(c);

    int lost = cluster_number(c, leader);

    c->cut[lost] = true;
    leader = cluster_leader(c, lost);
    id = raft_node_leader(leader->node, NULL);
    assert_int_not_equal(id, lost + 1);
    raft_node_metrics(leader->node, &m);
    assert_true(m.elections >= 1);
    cluster_propose(c, leader, 100); /* beyond what the log keeps for it */
    c->cut[lost] = false;
    cluster_until_equal(c);
    raft_node_metrics(c->member[lost].world.node, &m);
    assert_true(m.snapshots_installed >= 1);
    cluster_free(c);
}

static void test_five_voters_survive_two(void **state)
{
    struct cluster *c = cluster_new(*state, 5, 5);
    struct world *leader = cluster_leader(c, -1);

    cluster_propose(c, leader, 10);
    for (int k = 0; k < 2; k++) {
        int lost = cluster_number(c, leader);

        stop(leader);
        leader = cluster_leader(c, lost);
        cluster_propose(c, leader, 10);
    }
    cluster_until_equal(c);
    assert_int_equal(leader->state.n, 30 * 10);
    cluster_free(c);
}

/* A node without a configuration stays quiet, is added by a snapshot and the log behind it, and
 * takes the place of one that is removed. */
static void test_dormant_node_is_added(void **state)
{
    struct world *home = *state;
    struct cluster *c = cluster_new(home, 3, 4);
    struct world *leader = cluster_leader(c, -1), *fresh = &c->member[3].world;
    struct err e = {0};

    cluster_propose(c, leader, 100);
    cluster_run_ms(c, 400);
    assert_int_equal(raft_node_role(fresh->node), RAFT_NODE_NO_MEMBER);
    assert_int_equal(raft_node_state(fresh->node), RAFT_NODE_FOLLOWER);
    assert_int_equal(fresh->applied, 0);
    stop(fresh); /* and a dormant folder opens again */
    cluster_start(c, 3, 3, home->folder);

    assert_int_equal(raft_node_add(fresh->node, 4, address[3], on_changed, c, &e), ERR_UNAVAILABLE);
    assert_int_equal(raft_node_add(leader->node, 4, address[1], on_changed, c, &e), ERR_CONFLICT);
    assert_int_equal(raft_node_add(leader->node, 2, address[1], on_changed, c, &e), ERR_CONFLICT);
    assert_int_equal(raft_node_add(leader->node, 4, address[3], on_changed, c, &e), 0);
    assert_int_equal(raft_node_add(leader->node, 5, address[4], on_changed, c, &e),
                     ERR_UNAVAILABLE);
    assert_int_equal(cluster_await_change(c), RAFT_NODE_APPLIED);
    assert_int_equal(find_member(leader, 4)->role, RAFT_NODE_VOTER);
    cluster_propose(c, leader, 3);
    cluster_run_ms(c, 200);
    assert_int_equal(raft_node_role(fresh->node), RAFT_NODE_VOTER);
    assert_int_equal(fresh->restored, 1);
    assert_true(find_member(leader, 4)->match_index > 100);
    assert_speed(find_member(leader, 4)->contact_age_ms < 300);
    cluster_until_equal(c);

    uint64_t gone = leader == &c->member[0].world ? 2 : 1;

    assert_int_equal(
        raft_node_remove(leader->node, raft_node_leader(leader->node, NULL), on_changed, c, &e),
        ERR_CONFLICT);
    assert_int_equal(raft_node_remove(leader->node, 9, on_changed, c, &e), ERR_NOT_FOUND);
    assert_int_equal(raft_node_remove(leader->node, gone, on_changed, c, &e), 0);
    assert_int_equal(cluster_await_change(c), RAFT_NODE_APPLIED);
    assert_null(find_member(leader, gone));
    stop(&c->member[gone - 1].world);
    stop(leader); /* the new one is needed now */
    leader = cluster_leader(c, (int)gone - 1);
    cluster_propose(c, leader, 3);
    cluster_until_equal(c);
    cluster_free(c);
}

/* A node that does not answer stays a spare, can be added again or removed. */
static void test_adding_a_dead_node(void **state)
{
    struct world *home = *state;
    struct cluster *c = cluster_new(home, 3, 3);
    struct world *leader = cluster_leader(c, -1);
    struct err e = {0};

    assert_int_equal(raft_node_add(leader->node, 5, address[4], on_changed, c, &e), 0);
    assert_int_equal(cluster_await_change(c), RAFT_NODE_NOT_APPLIED);
    assert_non_null(strstr(c->why, "did not catch up"));
    assert_int_equal(find_member(leader, 5)->role, RAFT_NODE_SPARE);
    cluster_propose(c, leader, 2);
    cluster_start(c, 4, 3, home->folder);
    assert_int_equal(raft_node_add(leader->node, 5, address[4], on_changed, c, &e), 0);
    assert_int_equal(cluster_await_change(c), RAFT_NODE_APPLIED);
    assert_int_equal(find_member(leader, 5)->role, RAFT_NODE_VOTER);
    cluster_free(c);
}

/* One voter becomes three: the quickest way from a single node to a cluster. */
static void test_one_becomes_three(void **state)
{
    struct cluster *c = cluster_new(*state, 1, 3);
    struct world *leader = cluster_leader(c, -1);
    struct err e = {0};

    cluster_propose(c, leader, 5);
    for (unsigned i = 1; i < 3; i++) {
        assert_int_equal(raft_node_add(leader->node, i + 1, address[i], on_changed, c, &e), 0);
        assert_int_equal(cluster_await_change(c), RAFT_NODE_APPLIED);
    }
    cluster_propose(c, leader, 5);
    stop(leader);
    leader = cluster_leader(c, 0);
    cluster_propose(c, leader, 5);
    cluster_until_equal(c);
    assert_int_equal(leader->state.n, 15 * 10);
    cluster_free(c);
}

/* Hands over to `to` (0: anyone) until it works: a busy machine may take longer than libraft waits.
 * Returns the new leader. */
static struct world *hand_over(struct cluster *c, struct world *leader, uint64_t to)
{
    enum raft_node_outcome outcome = RAFT_NODE_NOT_APPLIED;
    int old = cluster_number(c, leader);

    for (int i = 0; i < 10 && outcome == RAFT_NODE_NOT_APPLIED; i++) {
        struct err e = {0};
        unsigned done = leader->done, applied = leader->done_applied;
        uint64_t t0 = uv_hrtime();

        assert_int_equal(raft_node_transfer(leader->node, to, on_changed, c, &e), 0);
        assert_int_equal(raft_node_propose(leader->node, SLICE_LIT("waits"), on_done, leader, &e),
                         0);
        outcome = cluster_await_change(c);
        print_message("transfer: outcome %d after %llu us\n", outcome,
                      (unsigned long long)(uv_hrtime() - t0) / 1000);
        while (leader->done == done)
            cluster_run(c);
        /* Refused, and may be tried at the new leader; or the old one goes on. */
        assert_int_equal(leader->done_applied > applied, outcome == RAFT_NODE_NOT_APPLIED);
    }
    assert_int_equal(outcome, RAFT_NODE_APPLIED);
    assert_true(to == 0 || raft_node_leader(leader->node, NULL) == to);
    return cluster_leader(c, old);
}

static void test_leadership_is_handed_over(void **state)
{
    struct cluster *c = cluster_new(*state, 3, 3);
    struct world *leader = cluster_leader(c, -1);
    struct err e = {0};

    cluster_propose(c, leader, 5);

    int old = cluster_number(c, leader);
    uint64_t to = old == 0 ? 2 : 1;

    assert_int_equal(raft_node_transfer(leader->node, 9, on_changed, c, &e), ERR_NOT_FOUND);
    leader = hand_over(c, leader, to);
    assert_int_equal(cluster_number(c, leader), to - 1);
    leader = hand_over(c, leader, 0);
    old = cluster_number(c, leader);
    c->cut[old == 0 ? 1 : 0] = true; /* to one that cannot hear it */
    assert_int_equal(raft_node_transfer(leader->node, old == 0 ? 2 : 1, on_changed, c, &e), 0);
    assert_int_equal(cluster_await_change(c), RAFT_NODE_NOT_APPLIED);
    cluster_propose(c, leader, 1);
    cluster_run_ms(c, 500);
    leader = hand_over(c, leader, 0); /* which is not the one that is gone */
    c->cut[0] = c->cut[1] = c->cut[2] = true;
    c->cut[cluster_number(c, leader)] = false;
    cluster_run_ms(c, 310);
    assert_int_not_equal(raft_node_transfer(leader->node, 0, on_changed, c, &e), 0);
    cluster_free(c);
}

#define QUICK_NS UINT64_C(450000000) /* the shortest time-out alone is 500 ms */

/* Told that the leader's process has ended, the others need not wait; told wrongly, nothing is
 * lost. */
static void test_a_hint_saves_the_wait(void **state)
{
    struct cluster *c = cluster_make(*state, 3, 3, true);
    struct world *leader = cluster_leader(c, -1);
    int lost = cluster_number(c, leader);
    uint64_t id = (uint64_t)lost + 1, least = UINT64_MAX;

    cluster_propose(c, leader, 3);
    raft_node_leader_lost(leader->node, id); /* it is not a follower */
    raft_node_leader_lost(c->member[(lost + 1) % 3].world.node,
                          id % 3 + 1); /* nor this its leader */
    assert_true(raft_node_ready(leader->node));
    /* The best of some: the machine may be busy. */
    for (int round = 0; round < 3 || (speed_is_checked() && round < 40 && least >= QUICK_NS);
         round++) {
        uint64_t t0 = uv_hrtime();

        c->cut[lost] = true;
        for (int i = 0; i < 3; i++)
            raft_node_leader_lost(c->member[i].world.node, id);
        leader = cluster_leader(c, lost);
        if (uv_hrtime() - t0 < least)
            least = uv_hrtime() - t0;
        cluster_propose(c, leader, 3);
        c->cut[lost] = false;
        cluster_until_equal(c);
        leader = cluster_leader(c, -1);
        lost = cluster_number(c, leader);
        id = (uint64_t)lost + 1;
    }
    print_message("told that the leader has ended: the next after %.0f ms\n", (double)least / 1e6);
    assert_speed(least < QUICK_NS);
    cluster_free(c);
}

/* With one of three gone, removing another is refused: the rest could not commit it. */
static void test_removal_needs_a_reachable_majority(void **state)
{
    struct cluster *c = cluster_new(*state, 3, 3);
    struct world *leader = cluster_leader(c, -1);
    struct err e = {0};
    uint64_t id = raft_node_leader(leader->node, NULL);
    uint64_t dead = id % 3 + 1, alive = dead % 3 + 1;

    cluster_propose(c, leader, 1);
    c->cut[dead - 1] = true;
    cluster_run_ms(c, 900);
    assert_int_equal(raft_node_remove(leader->node, alive, on_changed, c, &e), ERR_CONFLICT);
    assert_int_equal(raft_node_remove(leader->node, dead, on_changed, c, &e), 0);
    assert_int_equal(cluster_await_change(c), RAFT_NODE_APPLIED);
    cluster_propose(c, leader, 1);
    cluster_free(c);
}

#ifdef RAFT_CLUSTER_TIMES
enum { STARTS = 12, FAILOVERS = 30 };

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return x < y ? -1 : x > y;
}

static double told(const char *what, double *ms, size_t n)
{
    qsort(ms, n, sizeof *ms, by_size);
    print_message("%s: p50 %.0f ms, p90 %.0f ms, max %.0f ms of %zu\n", what, ms[n / 2],
                  ms[n * 9 / 10], ms[n - 1], n);
    return ms[n / 2];
}

/* With the product's time-outs: three fresh nodes to a ready leader, and from a leader that fell
 * silent (as after SIGKILL) to the next one that is ready. */
static void test_times(void **state)
{
    struct world *home = *state;
    double start_ms[STARTS], failover_ms[FAILOVERS];
    char command[128];

    for (int i = 0; i < STARTS; i++) {
        uint64_t t0 = uv_hrtime();
        struct cluster *c = cluster_make(home, 3, 3, true);

        cluster_leader(c, -1);
        start_ms[i] = (double)(uv_hrtime() - t0) / 1e6;
        for (int k = 0; i == STARTS - 1 && k < FAILOVERS; k++) {
            cluster_run_ms(c, 700);
            int lost = cluster_number(c, cluster_leader(c, -1));

            t0 = uv_hrtime();
            c->cut[lost] = true;
            cluster_leader(c, lost);
            failover_ms[k] = (double)(uv_hrtime() - t0) / 1e6;
            c->cut[lost] = false;
        }
        cluster_free(c);
        snprintf(command, sizeof command, "rm -rf %s/[0-9]", home->folder);
        assert_int_equal(system(command), 0);
    }
    assert_speed(told("three fresh nodes to a ready leader", start_ms, STARTS) < 1200);
    assert_speed(told("silent leader to the next", failover_ms, FAILOVERS) < 1000);
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
#ifdef RAFT_CLUSTER_TIMES
        cmocka_unit_test_setup_teardown(test_times, setup, teardown),
#endif
        cmocka_unit_test_setup_teardown(test_three_voters, setup, teardown),
        cmocka_unit_test_setup_teardown(test_five_voters_survive_two, setup, teardown),
        cmocka_unit_test_setup_teardown(test_dormant_node_is_added, setup, teardown),
        cmocka_unit_test_setup_teardown(test_adding_a_dead_node, setup, teardown),
        cmocka_unit_test_setup_teardown(test_one_becomes_three, setup, teardown),
        cmocka_unit_test_setup_teardown(test_leadership_is_handed_over, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_hint_saves_the_wait, setup, teardown),
        cmocka_unit_test_setup_teardown(test_removal_needs_a_reachable_majority, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
