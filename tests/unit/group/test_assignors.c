/* Large groups of the new protocol: how even and how sticky assignments are, how soon they are
 * heard of, what patterns may cost, and the limit of memory. */
#include "store_log.h"

#include "base/codec.h"
#include "base/mem.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum { MEMBERS = 1000, TOPICS = 20000, NAME_BYTES = 48 };

struct consumer {
    bool in;
    int32_t epoch, has;
    int64_t due_ms;
    int first_topic, topics_n;
    const char *regex;
    struct arena arena;
    struct wire_consumer_group_heartbeat_response_assignment told;
};

struct world {
    struct group_config config;
    struct group_shard *s;
    struct test_log log;
    struct group_out out;
    int64_t now_ms;
    const char *assignor;
    char name[TOPICS][NAME_BYTES];
    size_t topics_n;
    int32_t partitions_n;
    int32_t taken, given_up;
    struct consumer member[MEMBERS];
};

static uint64_t topics_version(const void *arg)
{
    return ((const struct world *)arg)->topics_n;
}

static size_t topics_count(const void *arg)
{
    return ((const struct world *)arg)->topics_n;
}

static void topics_at(const void *arg, size_t i, struct group_topic *out)
{
    const struct world *w = arg;
    *out = (struct group_topic){.name = slice_str(w->name[i]), .partitions_n = w->partitions_n};
    be32_put(out->id, (uint32_t)i);
}

static bool topics_find(const void *arg, struct slice name, struct group_topic *out)
{
    size_t i = 0;
    for (size_t k = 0; k < 5; k++)
        i = i * 10 + (size_t)(name.p[k] - '0');
    topics_at(arg, i, out);
    return true;
}

static struct world *world_new(size_t topics_n, int32_t partitions_n, uint64_t memory_bytes)
{
    static const struct group_topics topics = {topics_version, topics_find, topics_count,
                                               topics_at};
    struct world *w = MEM_NEW(struct world);
    w->topics_n = topics_n;
    w->partitions_n = partitions_n;
    for (size_t i = 0; i < topics_n; i++)
        (void)snprintf(w->name[i], NAME_BYTES, "%05zu-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", i);
    w->config = group_config_default();
    w->config.topics = &topics;
    w->config.topics_arg = w;
    if (memory_bytes)
        w->config.memory_max_bytes = memory_bytes;
    w->s = log_load(&w->log, &w->config, 0, 0, 0);
    return w;
}

static void world_free(struct world *w)
{
    group_shard_check_invariants(w->s);
    group_shard_free(w->s);
    group_out_free(&w->out);
    log_free(&w->log);
    for (int i = 0; i < MEMBERS; i++)
        arena_free(&w->member[i].arena);
    mem_free(w);
}

static void hear(struct world *w, struct consumer *m,
                 const struct wire_consumer_group_heartbeat_response *r)
{
    int32_t has = 0;
    m->epoch = r->member_epoch;
    m->due_ms = w->now_ms + r->heartbeat_interval_ms;
    if (r->assignment == NULL)
        return;
    m->told = *r->assignment;
    for (int32_t i = 0; i < m->told.topic_partitions_n; i++)
        has += m->told.topic_partitions[i].partitions_n;
    w->taken += has > m->has ? has - m->has : 0;
    w->given_up += has < m->has ? m->has - has : 0;
    m->due_ms = has != m->has ? w->now_ms : m->due_ms; /* it says so at once */
    m->has = has;
}

/* It owns what it was last told. */
static int16_t beat(struct world *w, int i, int32_t epoch)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_response resp;
    struct consumer *m = &w->member[i];
    struct slice name[4];
    req.group_id = SLICE_LIT("g");
    req.member_id = slice_str(arena_printf(&m->arena, "m%04d", i));
    req.member_epoch = epoch;
    req.subscribed_topic_names_n = -1;
    req.topic_partitions_n = m->told.topic_partitions_n;
    req.topic_partitions =
        arena_zalloc(&m->arena, (size_t)req.topic_partitions_n + 1, sizeof *req.topic_partitions);
    for (int32_t k = 0; k < req.topic_partitions_n; k++) {
        memcpy(req.topic_partitions[k].topic_id, m->told.topic_partitions[k].topic_id, 16);
        req.topic_partitions[k].partitions = m->told.topic_partitions[k].partitions;
        req.topic_partitions[k].partitions_n = m->told.topic_partitions[k].partitions_n;
    }
    if (epoch == 0) {
        for (int k = 0; k < m->topics_n; k++)
            name[k] = slice_str(w->name[m->first_topic + k]);
        req.subscribed_topic_names = name;
        req.subscribed_topic_names_n = m->topics_n;
        req.subscribed_topic_regex = slice_str(m->regex);
        req.server_assignor = slice_str(w->assignor);
        req.rebalance_timeout_ms = 60000;
    }
    group_consumer_heartbeat(w->s, &(struct group_call){.version = 1}, &req, w->now_ms, &m->arena,
                             &resp, &w->out);
    log_settle(&w->log, w->s, w->now_ms, &w->out);
    assert_int_equal(w->out.n, 1);
    group_out_clear(&w->out);
    m->in = resp.error_code == 0 && epoch >= 0;
    if (m->in)
        hear(w, m, &resp);
    return resp.error_code;
}

static void join(struct world *w, int i, int first_topic, int topics_n)
{
    w->member[i].first_topic = first_topic;
    w->member[i].topics_n = topics_n;
    assert_int_equal(beat(w, i, 0), 0);
}

static void pass(struct world *w, int64_t ms)
{
    for (int64_t until_ms = w->now_ms + ms; w->now_ms < until_ms; w->now_ms += 50)
        for (int i = 0; i < MEMBERS; i++)
            if (w->member[i].in && w->member[i].due_ms <= w->now_ms)
                assert_int_equal(beat(w, i, w->member[i].epoch), 0);
}

static void assert_even(const struct world *w, int32_t all)
{
    int32_t least = INT32_MAX, most = 0;
    for (const struct consumer *m = w->member; m < w->member + MEMBERS; m++) {
        if (!m->in)
            continue;
        least = m->has < least ? m->has : least;
        most = m->has > most ? m->has : most;
        all -= m->has;
    }
    assert_int_equal(all, 0);
    assert_in_range(most - least, 0, 1);
}

static void test_uniform_moves_no_more_than_it_must(void **state)
{
    (void)state;
    struct world *w = world_new(3, 11, 0);
    for (int n = 1; n <= 12; n++) {
        w->given_up = 0;
        join(w, n - 1, 0, 3);
        pass(w, 6000);
        assert_even(w, 33);
        assert_int_equal(w->given_up, n == 1 ? 0 : 33 / n);
    }
    w->given_up = 0;
    for (int i = 0; i < 11; i++) {
        assert_int_equal(beat(w, i * 5 % 12, -1), 0);
        pass(w, 6000);
        assert_even(w, 33);
    }
    assert_int_equal(w->given_up, 0);
    world_free(w);
}

static void test_uniform_evens_out_over_different_subscriptions(void **state)
{
    (void)state;
    struct world *w = world_new(3, 8, 0);
    join(w, 0, 0, 3);
    join(w, 1, 0, 2);
    pass(w, 6000);
    join(w, 2, 0, 1);
    pass(w, 6000);
    assert_even(w, 24);
    assert_int_equal(w->member[2].told.topic_partitions_n, 1);
    world_free(w);
}

static void test_range_gives_the_same_partitions_of_each_topic(void **state)
{
    (void)state;
    struct world *w = world_new(2, 7, 0);
    w->assignor = "range";
    for (int i = 0; i < 3; i++)
        join(w, i, 0, 2);
    pass(w, 6000);
    for (int i = 0; i < 3; i++) {
        const struct wire_consumer_group_heartbeat_response_topic *t =
            w->member[i].told.topic_partitions;
        assert_int_equal(w->member[i].has, i == 0 ? 6 : 4);
        assert_int_equal(t[0].partitions[0], i == 0 ? 0 : 2 * i + 1);
        assert_memory_equal(t[0].partitions, t[1].partitions, (size_t)t[0].partitions_n * 4);
    }
    world_free(w);
}

/* All have joined in one moment, so their heartbeats come together; and with 1,999 partitions there
 * is just one member to whom the first that is left can go. */
static void test_what_one_of_a_thousand_leaves_is_taken_soon(void **state)
{
    (void)state;
    struct world *w = world_new(1, 1999, 0);
    for (int i = 0; i < MEMBERS; i++)
        join(w, i, 0, 1);
    pass(w, 17000);
    assert_even(w, 1999);
    w->given_up = 0;
    for (int i = 0; i < 8; i++) {
        assert_int_equal(beat(w, i * 137, -1), 0);
        pass(w, 250);
        assert_even(w, 1999);
    }
    assert_int_equal(w->given_up, 0);
    world_free(w);
}

static void test_a_pattern_is_matched_in_bounded_steps(void **state)
{
    (void)state;
    struct world *w = world_new(TOPICS, 1, 0);
    w->member[0].regex = "1999\\d-.*";
    join(w, 0, 0, 0);
    assert_int_equal(w->member[0].has, 0);
    pass(w, 1500);
    assert_int_equal(w->member[0].has, 10);
    world_free(w);
}

/* The first branch takes 2^40 steps by backtracking. */
static void test_a_pattern_that_backtracks_matches_all_the_same(void **state)
{
    (void)state;
    struct world *w = world_new(10, 1, 0);
    w->member[0].regex = "\\d+-(a|a?a)*[bc]|0000[0-6].*";
    join(w, 0, 0, 0);
    assert_int_equal(w->member[0].has, 0);
    pass(w, 1500);
    assert_int_equal(w->member[0].has, 7);
    world_free(w);
}

static void test_memory_is_bounded_and_given_back(void **state)
{
    (void)state;
    struct world *w = world_new(1, 100, 64 << 10);
    struct group_stats stats;
    int n = 0;
    while (w->member[n].topics_n = 1, beat(w, n, 0) == 0)
        n++;
    assert_int_equal(beat(w, n, 0), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_in_range(n, 20, 200);
    pass(w, 6000);
    assert_even(w, 100);
    group_shard_free(w->s);
    w->s = log_load(&w->log, &w->config, 0, w->log.end, w->now_ms);
    pass(w, 6000);
    assert_even(w, 100);
    while (n > 0)
        assert_int_equal(beat(w, --n, -1), 0);
    group_shard_stats(w->s, &stats);
    assert_in_range(stats.memory_bytes, 1, 2048);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_uniform_moves_no_more_than_it_must),
        cmocka_unit_test(test_uniform_evens_out_over_different_subscriptions),
        cmocka_unit_test(test_range_gives_the_same_partitions_of_each_topic),
        cmocka_unit_test(test_what_one_of_a_thousand_leaves_is_taken_soon),
        cmocka_unit_test(test_a_pattern_is_matched_in_bounded_steps),
        cmocka_unit_test(test_a_pattern_that_backtracks_matches_all_the_same),
        cmocka_unit_test(test_memory_is_bounded_and_given_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
