/* The leader's rules, one test for each, and a long random history against a plain model. */
#include "base/random.h"
#include "replica/leader.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { LAG = 10000 };

struct set {
    int32_t node[8];
    int32_t n;
};
#define SET(...)                                                                                   \
    ((struct set){{__VA_ARGS__}, (int32_t)(sizeof((int32_t[]){__VA_ARGS__}) / sizeof(int32_t))})

static struct replica_assignment assignment(int32_t partition_epoch, const struct set *replicas,
                                            const struct set *isr, int32_t min_insync)
{
    return (struct replica_assignment){.leader_epoch = 7,
                                       .partition_epoch = partition_epoch,
                                       .replicas = replicas->node,
                                       .replicas_n = replicas->n,
                                       .isr = isr->node,
                                       .isr_n = isr->n,
                                       .min_insync = min_insync};
}

/* Node 1 leads; its log ends at 10, all of it stable; the high watermark is known up to 5. */
static struct replica_leader *leads(struct set replicas, struct set isr, int32_t min_insync)
{
    struct replica_assignment a = assignment(3, &replicas, &isr, min_insync);
    return replica_leader_new(1, LAG, &a, 5, 10, 10, 10, 1000);
}

static void view(struct replica_leader *l, int32_t partition_epoch, struct set replicas,
                 struct set isr, int32_t min_insync, int64_t now_ms)
{
    struct replica_assignment a = assignment(partition_epoch, &replicas, &isr, min_insync);
    replica_leader_assign(l, &a, now_ms);
    replica_leader_check_invariants(l);
}

static enum replica_fetch_answer fetched(struct replica_leader *l, int32_t node, int64_t end,
                                         int64_t synced, int64_t now_ms)
{
    struct replica_progress p = {
        .node = node, .broker_epoch = (uint64_t)node * 10, .end = end, .synced = synced};
    enum replica_fetch_answer a = replica_leader_fetched(l, &p, now_ms);
    replica_leader_check_invariants(l);
    return a;
}

/* Nodes in service, by bit; their broker epoch is ten times their number. */
static bool in_service(void *arg, int32_t node, uint64_t *broker_epoch)
{
    *broker_epoch = (uint64_t)node * 10;
    return (*(unsigned *)arg >> node & 1) != 0;
}

static bool propose(struct replica_leader *l, unsigned up, int64_t now_ms,
                    struct replica_proposal *out)
{
    bool any = replica_leader_propose(l, in_service, &up, now_ms, out);
    replica_leader_check_invariants(l);
    return any;
}

static void assert_members(const struct replica_proposal *p, struct set s)
{
    assert_int_equal(p->members_n, s.n);
    for (int32_t i = 0; i < s.n; i++) {
        assert_int_equal(p->member[i], s.node[i]);
        assert_int_equal(p->broker_epoch[i], s.node[i] * 10);
    }
}

enum { ALL = 0xff };

/* ---- the high watermark ---- */

static void test_alone(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1), SET(1), 1);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    replica_leader_moved(l, 15, 12); /* the stable offset, not the written one */
    assert_int_equal(replica_leader_high_watermark(l), 12);
    replica_leader_set_start(l, 7, -1);
    assert_true(replica_leader_start_is_held(l));
    int64_t start = 0;
    assert_true(replica_leader_raise_start(l, 9, &start));
    assert_int_equal(start, 9);
    assert_false(replica_leader_raise_start(l, 9, &start));
    assert_int_equal(replica_leader_deadline_ms(l), INT64_MAX);
    replica_leader_free(l);
}

static void test_smallest_synced(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2, 3), 2);
    assert_int_equal(replica_leader_high_watermark(l), 5); /* nobody has fetched yet */
    fetched(l, 2, 10, 10, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 5);
    fetched(l, 3, 10, 7, 1000); /* has ten, synced seven */
    assert_int_equal(replica_leader_high_watermark(l), 7);
    fetched(l, 3, 9, 12, 1000); /* nothing is synced that is not there */
    assert_int_equal(replica_leader_high_watermark(l), 9);
    fetched(l, 3, 10, 10, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    fetched(l, 2, 12, 12, 1000); /* this node is one of them */
    fetched(l, 3, 12, 12, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    replica_leader_moved(l, 12, 12);
    assert_int_equal(replica_leader_high_watermark(l), 12);
    replica_leader_free(l);
}

/* Who is not in the ISR neither holds nor helps. */
static void test_outsiders_do_not_count(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2), 1);
    fetched(l, 2, 8, 8, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 8);
    fetched(l, 3, 10, 10, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 8);
    replica_leader_free(l);
}

/* KIP-966: while fewer than min.insync.replicas are in sync it stands still. */
static void test_min_insync(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2), 2);
    fetched(l, 2, 9, 9, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 9);
    view(l, 4, SET(1, 2, 3), SET(1), 2, 2000);
    assert_false(replica_leader_accepts(l));
    replica_leader_moved(l, 20, 20);
    fetched(l, 2, 20, 20, 2000);
    assert_int_equal(replica_leader_high_watermark(l), 9);
    view(l, 5, SET(1, 2, 3), SET(1, 2), 2, 3000);
    assert_true(replica_leader_accepts(l));
    assert_int_equal(replica_leader_high_watermark(l), 20);
    replica_leader_free(l);
}

/* More than there are replicas cannot be asked for; less than one neither. */
static void test_effective_min_insync(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 3);
    assert_true(replica_leader_accepts(l));
    view(l, 4, SET(1, 2), SET(1), 3, 1000);
    assert_false(replica_leader_accepts(l));
    replica_leader_free(l);
    l = leads(SET(1), SET(1), 0);
    assert_true(replica_leader_accepts(l));
    replica_leader_free(l);
}

/* It never goes back: a follower that lost what it had not synced, a member that is behind. */
static void test_never_back(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 1);
    fetched(l, 2, 10, 10, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    fetched(l, 2, 6, 6, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    replica_leader_moved(l, 14, 14);
    assert_int_equal(replica_leader_high_watermark(l), 10); /* but it holds what comes */
    fetched(l, 2, 14, 14, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 14);
    replica_leader_free(l);
}

/* ---- views ---- */

static void test_older_view_is_ignored(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 1);
    view(l, 2, SET(1, 2), SET(1), 1, 1000);
    replica_leader_moved(l, 20, 20);
    assert_int_equal(replica_leader_high_watermark(l), 5); /* node 2 still counts */
    view(l, 2, SET(1, 2), SET(1, 2), 3, 1000);
    view(l, 4, SET(1, 2), SET(1), 1, 1000);
    assert_int_equal(replica_leader_high_watermark(l), 20);
    view(l, 3, SET(1, 2), SET(1), 2, 1000); /* its settings neither */
    assert_true(replica_leader_accepts(l));
    replica_leader_free(l);
}

/* The same partition epoch with another min.insync.replicas: a setting of the topic. */
static void test_setting_changes(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2), SET(1), 2);
    assert_false(replica_leader_accepts(l));
    view(l, 3, SET(1, 2), SET(1), 1, 1000);
    assert_true(replica_leader_accepts(l));
    assert_int_equal(replica_leader_high_watermark(l), 10);
    replica_leader_free(l);
}

static void test_strangers_and_stale_lives(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 1);
    assert_int_equal(fetched(l, 3, 10, 10, 1000), REPLICA_FETCH_STRANGER);
    assert_int_equal(fetched(l, 2, 10, 10, 1000), REPLICA_FETCH_OK);
    struct replica_progress old = {.node = 2, .broker_epoch = 19, .end = 3, .synced = 3};
    assert_int_equal(replica_leader_fetched(l, &old, 1000), REPLICA_FETCH_STALE);
    struct replica_follower_facts f;
    assert_int_equal(replica_leader_facts(l, &f, 1), 1);
    assert_int_equal(f.end, 10); /* not taken */
    replica_leader_free(l);
}

static void test_what_followers_were_told(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2, 3), 1);
    assert_true(replica_leader_owes(l, 2)); /* nothing yet */
    replica_leader_told(l, 2);
    assert_false(replica_leader_owes(l, 2));
    fetched(l, 2, 10, 10, 1000);
    fetched(l, 3, 10, 10, 1000);
    assert_true(replica_leader_owes(l, 2));
    replica_leader_told(l, 2);
    assert_false(replica_leader_owes(l, 2));
    assert_true(replica_leader_owes(l, 3));
    assert_false(replica_leader_owes(l, 4)); /* a stranger */
    replica_leader_free(l);
}

/* ---- log start ---- */

static void starts_at(struct replica_leader *l, int32_t node, int64_t start)
{
    struct replica_progress p = {
        .node = node, .broker_epoch = (uint64_t)node * 10, .start = start, .end = 10, .synced = 10};
    assert_int_equal(replica_leader_fetched(l, &p, 1000), REPLICA_FETCH_OK);
}

/* The leader goes where all in-sync replicas are, and no further. */
static void test_start_is_raised_last(void **state)
{
    (void)state;
    int64_t start = -1;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2), 1);
    replica_leader_set_start(l, 0, -1);
    assert_true(replica_leader_start_is_held(l)); /* nobody can be below */
    assert_false(replica_leader_raise_start(l, 6, &start));
    starts_at(l, 2, 4);
    assert_true(replica_leader_raise_start(l, 6, &start)); /* node 3 is not in the ISR */
    assert_int_equal(start, 4);
    assert_false(replica_leader_raise_start(l, 6, &start));
    starts_at(l, 2, 8);
    assert_true(replica_leader_raise_start(l, 6, &start));
    assert_int_equal(start, 6);
    replica_leader_free(l);
}

/* A new leader knows its own start only: others may be behind it. */
static void test_start_of_a_new_leader(void **state)
{
    (void)state;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2, 3), 2);
    replica_leader_set_start(l, 5, 4);
    assert_false(replica_leader_start_is_held(l));
    starts_at(l, 2, 5);
    assert_false(replica_leader_start_is_held(l));
    starts_at(l, 3, 4);
    assert_false(replica_leader_start_is_held(l));
    starts_at(l, 3, 5);
    assert_true(replica_leader_start_is_held(l));
    replica_leader_free(l);

    l = leads(SET(1, 2, 3), SET(1, 2, 3), 2); /* the leader before it has told that all have it */
    replica_leader_set_start(l, 5, 5);
    assert_true(replica_leader_start_is_held(l));
    replica_leader_free(l);
}

/* Who left an ISR that is too small may yet lead (KIP-966): it is not left behind. */
static void test_start_waits_below_min_isr(void **state)
{
    (void)state;
    int64_t start;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1), 2);
    replica_leader_set_start(l, 5, -1);
    assert_false(replica_leader_start_is_held(l));
    assert_false(replica_leader_raise_start(l, 8, &start));
    replica_leader_free(l);
}

/* Nobody joins with a lower start; a member that is only proposed holds the start back. */
static void test_start_and_joining(void **state)
{
    (void)state;
    int64_t start;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2), 1);
    replica_leader_set_start(l, 5, -1);
    starts_at(l, 2, 9);
    starts_at(l, 3, 4);
    assert_false(propose(l, ALL, 1000, &p));
    starts_at(l, 3, 5);
    assert_true(propose(l, ALL, 1000, &p));
    assert_int_equal(p.members_n, 3);
    assert_false(replica_leader_raise_start(l, 9, &start));
    replica_leader_settle(l, p.partition_epoch, REPLICA_REFUSED, p.partition_epoch, 1000);
    assert_true(replica_leader_raise_start(l, 9, &start));
    assert_int_equal(start, 9);
    replica_leader_free(l);
}

/* ---- leaving the ISR ---- */

static void test_leaves_after_lag(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2, 3), 2);
    fetched(l, 2, 10, 10, 1000);
    fetched(l, 3, 10, 10, 1000);
    /* At the end, however long ago: nothing was missed. */
    assert_false(propose(l, ALL, 900000, &p));
    replica_leader_moved(l, 11, 11);
    assert_int_equal(replica_leader_deadline_ms(l), 1000 + LAG + 1);
    assert_false(propose(l, ALL, 1000 + LAG, &p));
    fetched(l, 2, 11, 11, 1000 + LAG);
    assert_true(propose(l, ALL, 1001 + LAG, &p));
    assert_members(&p, SET(1, 2));
    assert_int_equal(p.partition_epoch, 3);
    assert_int_equal(p.leader_epoch, 7);
    /* Until the catalogue has decided it counts (KIP-497). */
    assert_int_equal(replica_leader_high_watermark(l), 10);
    replica_leader_settle(l, 3, REPLICA_ACCEPTED, 4, 12000);
    assert_int_equal(replica_leader_high_watermark(l), 10); /* accepted, not yet seen */
    view(l, 4, SET(1, 2, 3), SET(1, 2), 2, 12000);
    assert_int_equal(replica_leader_high_watermark(l), 11);
    replica_leader_free(l);
}

/* Under steady load a follower is never at the very end: it counts as caught up at its last fetch
 * if it has now what there was then. */
/* Who says that it takes no records is waited for by nobody, and does not come in. */
static void test_a_full_one_leaves_at_once(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2, 3), 2);
    struct replica_progress full = {
        .node = 3, .broker_epoch = 30, .end = 10, .synced = 10, .full = true};
    fetched(l, 2, 10, 10, 1000);
    replica_leader_fetched(l, &full, 1000);
    assert_false(propose(l, ALL, 1001, &p)); /* it has everything */
    replica_leader_moved(l, 11, 11);
    assert_true(replica_leader_deadline_ms(l) <= 1001);
    assert_true(propose(l, ALL, 1001, &p));
    assert_members(&p, SET(1, 2));
    replica_leader_settle(l, 3, REPLICA_ACCEPTED, 4, 1002);
    view(l, 4, SET(1, 2, 3), SET(1, 2), 2, 1002);
    full.end = full.synced = 11;
    replica_leader_fetched(l, &full, 1003);
    assert_false(propose(l, ALL, 2000, &p));
    fetched(l, 3, 11, 11, 2001);
    assert_true(propose(l, ALL, 2001, &p));
    assert_members(&p, SET(1, 2, 3));
    replica_leader_free(l);
}

static void test_a_loading_one_joins_only_if_writes_need_it(void **state)
{
    (void)state;
    for (int32_t min_insync = 2; min_insync <= 3; min_insync++) {
        struct replica_proposal p;
        struct replica_leader *l = leads(SET(1, 2, 3), SET(1, 2), min_insync);
        struct replica_progress loading = {
            .node = 3, .broker_epoch = 30, .end = 10, .synced = 10, .is_loading = true};
        fetched(l, 2, 10, 10, 1000);
        replica_leader_fetched(l, &loading, 1000);
        if (min_insync == 2) {
            assert_false(propose(l, ALL, 1001, &p));
            fetched(l, 3, 10, 10, 1001);
        }
        assert_true(propose(l, ALL, 1001, &p));
        assert_members(&p, SET(1, 2, 3));
        replica_leader_free(l);
    }
}

static void test_steady_load_keeps_members(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 1);
    int64_t at = 10, now = 1000;
    fetched(l, 2, at, at, now);
    for (int i = 0; i < 100; i++) { /* each fetch is one step behind */
        replica_leader_moved(l, at + 5, at + 5);
        now += 500;
        fetched(l, 2, at, at, now);
        assert_false(propose(l, ALL, now, &p));
        at += 5;
    }
    /* One that fetches always the same is not. */
    for (int i = 0; i < 22; i++) {
        at += 5;
        now += 500;
        replica_leader_moved(l, at, at);
        fetched(l, 2, 500, 500, now);
    }
    assert_true(propose(l, ALL, now, &p));
    assert_members(&p, SET(1));
    replica_leader_free(l);
}

/* A follower that fetches on while it syncs asks more often than its disk answers: what it is asked
 * to have by is the offset of one fetch until it has that, not always of the last one. */
static void test_several_fetches_for_one_sync(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 1);
    int64_t written = 10, now = 1000;
    fetched(l, 2, written, written, now);
    for (int i = 0; i < 400; i++) { /* synced is three fetches behind */
        written += 5;
        now += 100;
        replica_leader_moved(l, written, written);
        fetched(l, 2, written - 5, written < 30 ? 10 : written - 20, now);
        assert_false(propose(l, ALL, now, &p));
    }
    /* One whose disk has stopped leaves, however often it asks. */
    int64_t synced = written - 20;
    for (int i = 0; i < 110; i++) {
        written += 5;
        now += 100;
        replica_leader_moved(l, written, written);
        fetched(l, 2, written - 5, synced, now);
    }
    assert_true(propose(l, ALL, now, &p));
    assert_members(&p, SET(1));
    replica_leader_free(l);
}

/* A new leader gives each member the whole time. */
static void test_new_leader_is_patient(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 1);
    assert_false(propose(l, ALL, 1000 + LAG, &p));
    assert_true(propose(l, ALL, 1001 + LAG, &p));
    replica_leader_free(l);
}

/* ---- joining ---- */

static void test_joins_when_caught_up(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1), 1);
    replica_leader_moved(l, 20, 20);
    assert_int_equal(replica_leader_high_watermark(l), 20);
    fetched(l, 2, 20, 19, 2000); /* not synced */
    assert_false(propose(l, ALL, 2000, &p));
    fetched(l, 2, 20, 20, 2001);
    assert_true(propose(l, ALL, 2001, &p));
    assert_members(&p, SET(1, 2));
    replica_leader_moved(l, 21, 21);
    assert_int_equal(replica_leader_high_watermark(l), 20); /* the proposed one counts */
    assert_false(propose(l, ALL, 2002, &p));                /* one at a time */
    view(l, 4, SET(1, 2, 3), SET(1, 2), 1, 2003);
    assert_int_equal(replica_leader_high_watermark(l), 20);
    fetched(l, 2, 21, 21, 2004);
    assert_int_equal(replica_leader_high_watermark(l), 21);
    replica_leader_free(l);
}

/* The start of this leader's epoch, not only the high watermark, which a new leader knows late. */
static void test_joins_not_before_epoch_start(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l =
        leads(SET(1, 2, 3), SET(1, 3), 1); /* knows 5, its epoch begins at 10 */
    fetched(l, 2, 9, 9, 2000);
    assert_int_equal(replica_leader_high_watermark(l), 5);
    assert_false(propose(l, ALL, 2000, &p));
    fetched(l, 2, 10, 10, 2000);
    assert_true(propose(l, ALL, 2000, &p));
    replica_leader_free(l);
}

/* KIP-903: with the broker epoch that the catalogue knows; KIP-841: in service. */
static void test_joins_only_this_life_in_service(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1), 1);
    struct replica_progress old = {.node = 2, .broker_epoch = 19, .end = 10, .synced = 10};
    replica_leader_fetched(l, &old, 2000);
    assert_false(propose(l, ALL, 2000, &p));
    fetched(l, 2, 10, 10, 2000);
    assert_false(propose(l, 1u << 1, 2000, &p)); /* fenced */
    assert_true(propose(l, ALL, 2000, &p));
    replica_leader_free(l);
}

/* While the ISR is too small the high watermark stands still; a silent node that left must not come
 * back only because of that. */
static void test_silent_one_does_not_come_back(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1, 2), 2);
    fetched(l, 2, 10, 10, 1000);
    replica_leader_moved(l, 11, 11);
    assert_true(propose(l, ALL, 20000, &p));
    view(l, 4, SET(1, 2), SET(1), 2, 20001);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    assert_false(propose(l, ALL, 20001, &p));
    assert_false(propose(l, ALL, 40000, &p));
    fetched(l, 2, 11, 11, 40000);
    assert_true(propose(l, ALL, 40000, &p));
    replica_leader_free(l);
}

/* ---- outcomes ---- */

static void test_refused(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1), 1);
    fetched(l, 2, 10, 10, 2000);
    assert_true(propose(l, ALL, 2000, &p));
    replica_leader_moved(l, 12, 12);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    replica_leader_settle(l, 3, REPLICA_REFUSED, 3, 2000); /* for good: it cannot be accepted yet */
    assert_int_equal(replica_leader_high_watermark(l), 12);
    fetched(l, 2, 12, 12, 2001);
    assert_false(propose(l, ALL, 2000 + REPLICA_PROPOSE_AGAIN_MS - 1, &p));
    assert_true(propose(l, ALL, 2000 + REPLICA_PROPOSE_AGAIN_MS, &p));
    replica_leader_free(l);
}

/* The catalogue is further than this node: the proposed one may be in the ISR there. */
static void test_conflict_waits_for_the_view(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1), 1);
    fetched(l, 2, 10, 10, 2000);
    assert_true(propose(l, ALL, 2000, &p));
    replica_leader_settle(l, 3, REPLICA_REFUSED, 5, 2000);
    replica_leader_moved(l, 12, 12);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    assert_false(propose(l, ALL, 90000, &p));
    view(l, 5, SET(1, 2), SET(1, 2), 1, 2500);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    fetched(l, 2, 12, 12, 2600);
    assert_int_equal(replica_leader_high_watermark(l), 12);
    replica_leader_free(l);
}

/* No answer: it may be accepted yet. It counts until a newer state is seen, or for a long time. */
static void test_lost_answer(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2), SET(1), 1);
    fetched(l, 2, 10, 10, 2000);
    assert_true(propose(l, ALL, 2000, &p));
    replica_leader_settle(l, 3, REPLICA_UNKNOWN, 0, 2000);
    replica_leader_moved(l, 12, 12);
    assert_int_equal(replica_leader_high_watermark(l), 10);
    assert_int_equal(replica_leader_deadline_ms(l), 2000 + REPLICA_DOUBT_MS);
    assert_false(propose(l, 1u << 1, 1999 + REPLICA_DOUBT_MS, &p)); /* it is fenced meanwhile */
    assert_int_equal(replica_leader_high_watermark(l), 10);
    assert_false(propose(l, 1u << 1, 2000 + REPLICA_DOUBT_MS, &p));
    assert_int_equal(replica_leader_high_watermark(l), 12);
    replica_leader_free(l);

    l = leads(SET(1, 2), SET(1), 1);
    fetched(l, 2, 10, 10, 2000);
    assert_true(propose(l, ALL, 2000, &p));
    replica_leader_settle(l, 3, REPLICA_UNKNOWN, 0, 2000);
    replica_leader_moved(l, 12, 12);
    view(l, 4, SET(1, 2), SET(1), 1, 2100); /* something else was decided: not that */
    assert_int_equal(replica_leader_high_watermark(l), 12);
    replica_leader_free(l);
}

static void test_late_answer_is_ignored(void **state)
{
    (void)state;
    struct replica_proposal p;
    struct replica_leader *l = leads(SET(1, 2, 3), SET(1), 1);
    fetched(l, 2, 10, 10, 2000);
    assert_true(propose(l, ALL, 2000, &p));
    view(l, 4, SET(1, 2, 3), SET(1, 2), 1, 2001);
    fetched(l, 3, 10, 10, 2002);
    assert_true(propose(l, ALL, 2002, &p));
    replica_leader_settle(l, 3, REPLICA_REFUSED, 4, 2003); /* of the first one */
    replica_leader_moved(l, 12, 12);
    fetched(l, 2, 12, 12, 2004);
    assert_int_equal(replica_leader_high_watermark(l), 10); /* node 3 still counts */
    replica_leader_free(l);
}

/* ---- divergence ---- */

static void test_divergence(void **state)
{
    (void)state;
    assert_false(replica_diverges(-1, 100, 3, 50)); /* has nothing, or does not say */
    assert_false(replica_diverges(3, 50, 3, 50));
    assert_false(replica_diverges(3, 40, 3, 50));
    assert_true(replica_diverges(3, 51, 3, 50));   /* longer than that epoch is here */
    assert_true(replica_diverges(3, 10, 2, 50));   /* that epoch is not known here */
    assert_false(replica_diverges(3, 50, -1, 50)); /* all of this log is newer, and behind it */
    assert_true(replica_diverges(3, 51, -1, 50));
}

/* ---- a long history against a plain model ---- */

static uint64_t rng;

struct model {
    unsigned isr;      /* by bit, as the catalogue has it */
    unsigned seen_isr; /* as the leader has seen it */
    int32_t epoch, seen_epoch;
    unsigned asked;   /* members of the proposal under way ... */
    int32_t asked_at; /* ... which can be accepted while the partition epoch is this */
    int64_t synced[4];
};

/* Nothing below the high watermark is missing on anybody whom the catalogue counts, or may count
 * soon; and it stood still while the ISR that the leader knew was too small. */
static void model_check(const struct model *m, const struct replica_leader *l)
{
    int64_t hw = replica_leader_high_watermark(l);
    for (int n = 1; n <= 3; n++)
        if ((m->isr | (m->asked_at == m->epoch ? m->asked : 0)) >> n & 1)
            assert_true(m->synced[n] >= hw);
}

static struct set set_of(unsigned bits)
{
    struct set s = {.n = 0};
    for (int32_t n = 1; n <= 3; n++)
        if (bits >> n & 1)
            s.node[s.n++] = n;
    return s;
}

static void play_history(uint64_t seed)
{
    rng = seed;
    struct model m = {.isr = 0xe, .seen_isr = 0xe};
    struct set all = SET(1, 2, 3);
    struct replica_assignment a = assignment(0, &all, &all, 2);
    struct replica_leader *l = replica_leader_new(1, 1000, &a, 0, 0, 0, 0, 0);
    struct replica_proposal p = {0};
    bool asked = false;
    int64_t now = 1, end[4] = {0};
    for (int step = 0; step < 3000; step++) {
        now += (int64_t)random_below(&rng, 300);
        int32_t n = (int32_t)random_below(&rng, 2) + 2;
        int64_t before = replica_leader_high_watermark(l);
        bool small = __builtin_popcount(m.seen_isr) < 2;
        switch (random_below(&rng, 7)) {
        case 0:
            end[1] += (int64_t)random_below(&rng, 5);
            m.synced[1] += (int64_t)random_below(&rng, (uint64_t)(end[1] - m.synced[1]) + 1);
            replica_leader_moved(l, end[1], m.synced[1]);
            break;
        case 1:
        case 2:
            end[n] += (int64_t)random_below(&rng, (uint64_t)(end[1] - end[n]) + 1);
            m.synced[n] += (int64_t)random_below(&rng, (uint64_t)(end[n] - m.synced[n]) + 1);
            fetched(l, n, end[n], m.synced[n], now);
            break;
        case 3:
            if (!asked && propose(l, ALL, now, &p)) {
                asked = true;
                m.asked = 0;
                m.asked_at = p.partition_epoch;
                for (int32_t i = 0; i < p.members_n; i++)
                    m.asked |= 1u << p.member[i];
            }
            break;
        case 4: /* the catalogue decides what was asked */
            if (!asked)
                break;
            if (p.partition_epoch == m.epoch && random_below(&rng, 3)) {
                m.isr = m.asked;
                m.epoch++;
            }
            if (p.partition_epoch != m.epoch || random_below(&rng, 2))
                replica_leader_settle(l, p.partition_epoch,
                                      random_below(&rng, 2) ? REPLICA_REFUSED : REPLICA_UNKNOWN,
                                      m.epoch, now);
            else
                replica_leader_settle(l, p.partition_epoch, REPLICA_REFUSED, m.epoch, now);
            asked = false;
            m.asked = 0;
            break;
        case 5: /* the controller takes one out */
            if (random_below(&rng, 4) == 0 && (m.isr >> n & 1)) {
                m.isr &= ~(1u << n);
                m.epoch++;
            }
            break;
        case 6: /* a view arrives */
            m.seen_isr = m.isr;
            m.seen_epoch = m.epoch;
            view(l, m.epoch, all, set_of(m.isr), 2, now);
            break;
        }
        assert_true(replica_leader_high_watermark(l) >= before);
        if (small && __builtin_popcount(m.seen_isr) < 2)
            assert_int_equal(replica_leader_high_watermark(l), before);
        model_check(&m, l);
    }
    replica_leader_free(l);
}

static void test_history(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++)
        play_history(seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_alone),
        cmocka_unit_test(test_smallest_synced),
        cmocka_unit_test(test_outsiders_do_not_count),
        cmocka_unit_test(test_min_insync),
        cmocka_unit_test(test_effective_min_insync),
        cmocka_unit_test(test_never_back),
        cmocka_unit_test(test_older_view_is_ignored),
        cmocka_unit_test(test_setting_changes),
        cmocka_unit_test(test_strangers_and_stale_lives),
        cmocka_unit_test(test_what_followers_were_told),
        cmocka_unit_test(test_start_is_raised_last),
        cmocka_unit_test(test_start_of_a_new_leader),
        cmocka_unit_test(test_start_waits_below_min_isr),
        cmocka_unit_test(test_start_and_joining),
        cmocka_unit_test(test_leaves_after_lag),
        cmocka_unit_test(test_a_full_one_leaves_at_once),
        cmocka_unit_test(test_a_loading_one_joins_only_if_writes_need_it),
        cmocka_unit_test(test_steady_load_keeps_members),
        cmocka_unit_test(test_several_fetches_for_one_sync),
        cmocka_unit_test(test_new_leader_is_patient),
        cmocka_unit_test(test_joins_when_caught_up),
        cmocka_unit_test(test_joins_not_before_epoch_start),
        cmocka_unit_test(test_joins_only_this_life_in_service),
        cmocka_unit_test(test_silent_one_does_not_come_back),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_conflict_waits_for_the_view),
        cmocka_unit_test(test_lost_answer),
        cmocka_unit_test(test_late_answer_is_ignored),
        cmocka_unit_test(test_divergence),
        cmocka_unit_test(test_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
