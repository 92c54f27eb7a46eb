/* Whole clusters under faults: guarded ones keep every promise. The quick round plays a few hundred
 * seeds; with RAFT_SIM_SLOW it is 2,200. A seed that fails prints the command that plays it again.
 */
#include "raft_sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#ifdef RAFT_SIM_SLOW
enum { FACTOR = 20, FIRST_SEED = 100000 };
#else
enum { FACTOR = 1, FIRST_SEED = 1 };
#endif

static uint64_t seeds;

static void many(const char *name, unsigned nodes, unsigned count,
                 void (*change)(struct raft_sim_options *o))
{
    struct raft_sim_result sum = {0};

    for (uint64_t seed = FIRST_SEED; seed < FIRST_SEED + (uint64_t)count * FACTOR; seed++) {
        struct raft_sim_options o = raft_sim_defaults(seed, nodes);
        struct raft_sim_result r;

        if (change != NULL)
            change(&o);
        raft_sim_run(&o, &r);
        if (r.violated) {
            char replay[600];

            raft_sim_replay(&o, replay, sizeof replay);
            fail_msg("%s, seed %llu: %s\nplay it again: %s", name, (unsigned long long)seed, r.what,
                     replay);
        }
        sum.acknowledged += r.acknowledged;
        sum.crashes += r.crashes;
        sum.snapshots_installed += r.snapshots_installed;
        sum.added += r.added;
        sum.removed += r.removed;
        sum.wiped += r.wiped;
        seeds++;
    }
    print_message("%s: %u histories, %llu acknowledged, %llu crashes, %llu snapshots received, "
                  "%llu steps of adding, %llu removed, %llu wiped\n",
                  name, count * FACTOR, (unsigned long long)sum.acknowledged,
                  (unsigned long long)sum.crashes, (unsigned long long)sum.snapshots_installed,
                  (unsigned long long)sum.added, (unsigned long long)sum.removed,
                  (unsigned long long)sum.wiped);
    assert_true(sum.acknowledged > (uint64_t)count * FACTOR * 100); /* it did something */
}

static void everything(struct raft_sim_options *o)
{
    o->members = o->slow_bulk = true;
    o->first_voters = 3;
    o->transfers = 40;
}

static void test_same_seed_same_history(void **state)
{
    struct raft_sim_options o = raft_sim_defaults(42, 5);
    struct raft_sim_result a, b, other;

    (void)state;
    everything(&o);
    raft_sim_run(&o, &a);
    raft_sim_run(&o, &b);
    o.seed = 43;
    raft_sim_run(&o, &other);
    assert_true(a.hash == b.hash);
    assert_int_equal(a.acknowledged, b.acknowledged);
    assert_true(a.hash != other.hash);
}

/* What is printed plays the same history. */
static void test_the_replay_command_says_all(void **state)
{
    struct raft_sim_options o = raft_sim_defaults(7, 4), again;
    char text[600], *word;
    int n = 0;

    (void)state;
    memcpy(&again, &o, sizeof o); /* with the padding, which is compared too */
    everything(&o);
    o.guard_off = 2;
    o.loss_ppm = 0;
    raft_sim_replay(&o, text, sizeof text);
    for (word = strtok(text, " "); word != NULL; word = strtok(NULL, " "))
        if (++n > 4)
            assert_true(raft_sim_set(&again, word));
    assert_memory_equal(&o, &again, sizeof o);
    assert_false(raft_sim_set(&again, "nonsense=1"));
}

static void test_three_nodes(void **state)
{
    (void)state;
    many("three nodes", 3, 16, NULL);
}

static void one_node(struct raft_sim_options *o)
{
    o->crash_ms = 700;
    o->write_error_ms = 2000;
}

static void test_one_node(void **state)
{
    (void)state;
    many("one node", 1, 4, one_node);
}

static void stalls(struct raft_sim_options *o)
{
    o->stall_ppm = 50000;
    o->no_pre_vote = true;
    o->send_fails = true;
}

static void test_slow_disks_without_pre_vote(void **state)
{
    (void)state;
    many("slow disks", 3, 8, stalls);
}

static void hunted(struct raft_sim_options *o)
{
    o->hunt_leaders = true;
    o->back_ms = 400;
    o->client_ms = 500;
    o->hints = 4;
}

static void test_leaders_are_hunted(void **state)
{
    (void)state;
    many("leaders are hunted", 5, 8, hunted);
}

static void members(struct raft_sim_options *o)
{
    o->members = true;
    o->hints = 20;
    o->transfers = 40;
}

static void grows(struct raft_sim_options *o)
{
    o->members = true;
    o->first_voters = 1;
    o->hunt_leaders = true;
}

static void test_members_come_and_go(void **state)
{
    (void)state;
    many("five nodes, members come and go", 5, 14, members);
    many("three of five, snapshots are slow", 5, 8, everything);
    many("one node becomes three", 3, 8, grows);
    many("three nodes, members come and go", 3, 10, members);
    many("four nodes", 4, 6, members);
}

static void roles(struct raft_sim_options *o)
{
    o->roles = true;
    o->transfers = 40;
}

static void test_changing_roles(void **state)
{
    (void)state;
    many("five nodes with changing roles", 5, 6, roles);
    many("three nodes with changing roles", 3, 6, roles);
}

static void rough_network(struct raft_sim_options *o)
{
    o->loss_ppm = 100000;
    o->duplicate_ppm = 100000;
    o->reorder_ppm = 200000;
    o->delay_ppm = 50000;
}

static void test_rough_network(void **state)
{
    (void)state;
    many("rough network", 5, 8, rough_network);
}

static void frequent_snapshots(struct raft_sim_options *o)
{
    o->snapshot_entries = 8;
    o->trailing_entries = 1;
    o->crash_ms = 800;
    o->slow_bulk = true;
}

static void test_frequent_snapshots(void **state)
{
    (void)state;
    many("frequent snapshots", 3, 6, frequent_snapshots);
}

static void large(struct raft_sim_options *o)
{
    o->large_entry_bytes = 400000;
    o->duration_ms = 6000;
    o->client_ms = 150;
}

static void test_large_entries(void **state)
{
    (void)state;
    many("large entries", 3, 2, large);
}

static void test_seeds_together(void **state)
{
    (void)state;
    print_message("%llu seeds\n", (unsigned long long)seeds);
    assert_true(seeds >= 100 * FACTOR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_same_seed_same_history),
        cmocka_unit_test(test_the_replay_command_says_all),
        cmocka_unit_test(test_three_nodes),
        cmocka_unit_test(test_one_node),
        cmocka_unit_test(test_slow_disks_without_pre_vote),
        cmocka_unit_test(test_leaders_are_hunted),
        cmocka_unit_test(test_members_come_and_go),
        cmocka_unit_test(test_changing_roles),
        cmocka_unit_test(test_rough_network),
        cmocka_unit_test(test_frequent_snapshots),
        cmocka_unit_test(test_large_entries),
        cmocka_unit_test(test_seeds_together),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
