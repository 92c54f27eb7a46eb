/* Explores every history of a first start. Each request and each decision is a step of its own,
 * any response can be lost, and a bounded number of times a node restarts or loses its volume. */
#include "base/mem.h"
#include "formation/formation.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { NODES = 3, CLUSTERS_MAX = 8, STATES_MAX = 1 << 20, SETTLE_ROUNDS = 8 };

/* All members are bytes, so that states can be compared and hashed as memory. */
struct seen {
    uint8_t state, cluster, run, offers;
};
struct node {
    struct seen self, report[NODES];
    uint8_t planned_run[NODES];
    uint8_t asked; /* reports collected in this round */
};
struct world {
    struct node node[NODES];
    uint8_t clusters, faults, volumes_lost;
    uint8_t started[CLUSTERS_MAX]; /* a bit for each bundle that has been used */
};

struct search {
    struct world *state; /* in the order of discovery */
    uint32_t *slot;      /* hash table of positions plus 1 */
    size_t n, stuck, formed_again;
    size_t voters_n, faults_max;
};

static struct formation_report expand(const struct seen *s, size_t i)
{
    return (struct formation_report){.state = (enum formation_state)s->state,
                                     .node = (int32_t)i + 1,
                                     .run = s->run,
                                     .may_form = true,
                                     .offers = s->offers != 0,
                                     .cluster_id = {(char)s->cluster}};
}

static struct seen shrink(const struct formation_report *r)
{
    return (struct seen){(uint8_t)r->state, (uint8_t)r->cluster_id[0], (uint8_t)r->run, r->offers};
}

static struct formation core_of(const struct search *s, const struct world *w, size_t i)
{
    struct formation f = {
        .self = expand(&w->node[i].self, i), .nodes_n = NODES, .voters_n = s->voters_n};
    for (size_t k = 0; k < NODES; k++)
        f.planned_run[k] = w->node[i].planned_run[k];
    return f;
}

static size_t members(const struct world *w, size_t among)
{
    size_t n = 0;
    for (size_t i = 0; i < among; i++)
        n += w->node[i].self.state == FORMATION_MEMBER;
    return n;
}

/* Safety: all members belong to one cluster. */
static void enter(struct world *w, struct formation *f, const char *cluster_id)
{
    for (size_t i = 0; i < NODES; i++)
        if (w->node[i].self.state == FORMATION_MEMBER)
            assert_int_equal(w->node[i].self.cluster, cluster_id[0]);
    formation_entered(f, cluster_id);
}

/* The cluster admits a node only while it has a majority of its voters. */
static bool admits(const struct search *s, const struct world *w, const char *cluster_id)
{
    size_t n = 0;
    for (size_t i = 0; i < s->voters_n; i++)
        n += w->node[i].self.state == FORMATION_MEMBER &&
             w->node[i].self.cluster == (uint8_t)cluster_id[0];
    return 2 * n > s->voters_n;
}

static void decide(const struct search *s, struct world *w, size_t i)
{
    struct node *n = &w->node[i];
    struct formation f = core_of(s, w, i);
    struct formation_report report[NODES];
    for (size_t k = 0; k < NODES; k++)
        report[k] = expand(&n->report[k], k);
    struct formation_decision d = formation_decide(&f, report);
    char id[2] = {(char)n->self.cluster};
    if (d.action == FORMATION_PLAN) {
        assert_true(++w->clusters < CLUSTERS_MAX);
        id[0] = (char)w->clusters;
        formation_planned(&f, report, id);
    } else if (d.action == FORMATION_PREPARE) {
        formation_prepared(&f, report[0].cluster_id);
    } else if (d.action == FORMATION_COMMIT) {
        /* Safety: no bundle, and so no Raft ID, is used twice. */
        assert_true(i < s->voters_n && (w->started[n->self.cluster] & (1U << i)) == 0);
        w->started[n->self.cluster] |= (uint8_t)(1U << i);
        enter(w, &f, id);
    } else if (d.action == FORMATION_JOIN && admits(s, w, d.cluster_id)) {
        enter(w, &f, d.cluster_id);
    }
    *n = (struct node){.self = shrink(&f.self)};
    if (f.self.state == FORMATION_MEMBER)
        n->self.run = 1;
    for (size_t k = 0; k < NODES && f.self.state != FORMATION_MEMBER; k++)
        n->planned_run[k] = (uint8_t)f.planned_run[k];
}

/* Keeps the number of states down. Only the founder reads `run`. After a lost response, only
 * members count, as test_formation.c shows. */
static void forget_what_is_unread(struct node *n, size_t i)
{
    bool lost = false, member = false;
    for (size_t k = 0; k < n->asked; k++) {
        uint8_t state = n->report[k < i ? k : k + 1].state;
        lost = lost || state == FORMATION_SILENT;
        member = member || state == FORMATION_MEMBER;
    }
    for (size_t k = 0; k < NODES; k++) {
        struct seen *r = &n->report[k];
        if ((lost || member) && r->state != FORMATION_MEMBER)
            *r = (struct seen){0};
        if (i != 0 || member)
            r->run = 0;
    }
}

static void step(const struct search *s, struct world *w, size_t i, bool delivered)
{
    struct node *n = &w->node[i];
    if (n->self.state == FORMATION_MEMBER)
        return;
    if (n->asked == NODES - 1) {
        decide(s, w, i);
        return;
    }
    size_t other = n->asked < i ? n->asked : n->asked + 1U;
    struct formation responder = core_of(s, w, other);
    struct formation_report r = formation_respond(&responder, (int32_t)i + 1, n->self.run);
    n->report[other] = delivered ? shrink(&r) : (struct seen){0};
    n->asked++;
    forget_what_is_unread(n, i);
}

static void restart(struct world *w, size_t i, bool loses_volume)
{
    struct seen self = w->node[i].self;
    if (loses_volume || (i == 0 && self.state == FORMATION_PREPARED))
        self = (struct seen){.state = FORMATION_EMPTY, .run = self.run};
    if (i != 0 && self.state != FORMATION_MEMBER)
        self.run = (uint8_t)(w->faults + 2);
    w->node[i] = (struct node){.self = self};
    w->faults++;
    w->volumes_lost |= loses_volume;
}

/* Liveness: once the faults end, every node becomes a member, unless lost volumes have left the
 * cluster without a majority. */
static void settle(struct search *s, struct world w)
{
    for (size_t k = 0; k < (size_t)SETTLE_ROUNDS * NODES && members(&w, NODES) < NODES; k++)
        for (size_t i = 0; i < NODES; i++)
            step(s, &w, i, true);
    if (members(&w, NODES) == NODES) {
        s->formed_again += w.node[0].self.cluster > 1 && w.started[1] != 0;
        return;
    }
    assert_true(w.volumes_lost && members(&w, NODES) > 0);
    assert_true(2 * members(&w, s->voters_n) < s->voters_n);
    s->stuck++;
}

static void add(struct search *s, const struct world *w)
{
    uint32_t hash = 2166136261U;
    for (size_t i = 0; i < sizeof *w; i++)
        hash = (hash ^ ((const uint8_t *)w)[i]) * 16777619U;
    size_t at = hash % (2 * (size_t)STATES_MAX);
    for (; s->slot[at] != 0; at = (at + 1) % (2 * (size_t)STATES_MAX))
        if (memcmp(&s->state[s->slot[at] - 1], w, sizeof *w) == 0)
            return;
    assert_true(s->n < STATES_MAX);
    s->state[s->n++] = *w;
    s->slot[at] = (uint32_t)s->n;
}

static void explore(struct search *s)
{
    struct world first = {0};
    s->state = mem_zalloc(STATES_MAX, sizeof *s->state);
    s->slot = mem_zalloc(2 * (size_t)STATES_MAX, sizeof *s->slot);
    for (size_t i = 0; i < NODES; i++)
        first.node[i].self = (struct seen){.state = FORMATION_EMPTY, .run = 1};
    add(s, &first);
    for (size_t at = 0; at < s->n; at++) {
        settle(s, s->state[at]);
        for (size_t choice = 0; choice < 4 * (size_t)NODES; choice++) {
            struct world next = s->state[at];
            if (choice % 4 < 2)
                step(s, &next, choice / 4, choice % 2 == 0);
            else if (next.faults < s->faults_max)
                restart(&next, choice / 4, choice % 2 == 0);
            add(s, &next);
        }
    }
    print_message("%zu states, %zu without a majority, %zu with a second cluster\n", s->n, s->stuck,
                  s->formed_again);
    mem_free(s->state);
    mem_free(s->slot);
}

static void test_partitions_only_delay_the_cluster(void **state)
{
    struct search s = {.voters_n = 3};
    (void)state;
    explore(&s);
    assert_true(s.n > 100 && s.stuck == 0 && s.formed_again == 0);
}

static void test_three_voters_with_two_faults(void **state)
{
    struct search s = {.voters_n = 3, .faults_max = 2};
    (void)state;
    explore(&s);
    assert_true(s.stuck > 0 && s.formed_again > 0);
}

static void test_one_voter_and_two_observers(void **state)
{
    struct search s = {.voters_n = 1, .faults_max = 2};
    (void)state;
    explore(&s);
    assert_true(s.stuck > 0 && s.formed_again > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_partitions_only_delay_the_cluster),
        cmocka_unit_test(test_three_voters_with_two_faults),
        cmocka_unit_test(test_one_voter_and_two_observers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
