/* Groups and members whose records are larger than a batch. */
#include "store_log.h"

#include "group/modern.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { MEMBERS = 500, SUBSCRIPTION_BYTES = 3000, ASSIGNMENT_BYTES = 3000, NOW_MS = 1000 };

struct fixture {
    struct group_config config;
    struct group_shard *s;
    struct test_log log;
    struct group_out out;
    struct arena arena;
};

static void open_fixture(struct fixture *f, uint64_t memory_bytes)
{
    *f = (struct fixture){.config = group_config_default()};
    f->config.memory_max_bytes = memory_bytes;
    f->config.batch_max_bytes = 256 << 10;
    f->config.initial_rebalance_delay_ms = 1;
    f->s = group_shard_new(&f->config, 0, NOW_MS);
    group_shard_loaded(f->s, NOW_MS);
}

static void close_fixture(struct fixture *f)
{
    group_shard_check_invariants(f->s);
    group_shard_free(f->s);
    log_free(&f->log);
    group_out_free(&f->out);
    arena_free(&f->arena);
}

static struct slice filled(struct fixture *f, size_t n, int seed)
{
    uint8_t *p = arena_alloc(&f->arena, n);
    for (size_t i = 0; i < n; i++)
        p[i] = (uint8_t)((i + (size_t)seed) % 251);
    return slice_of(p, n);
}

/* Returns the number of members that were accepted. */
static size_t join_all(struct fixture *f)
{
    struct wire_join_group_request_protocol p = {.name = SLICE_LIT("range")};
    struct wire_join_group_request req = wire_join_group_request_default;
    req.group_id = SLICE_LIT("g");
    req.session_timeout_ms = req.rebalance_timeout_ms = 60000;
    req.protocol_type = SLICE_LIT("connect");
    req.protocols = &p;
    req.protocols_n = 1;
    for (int i = 0; i < MEMBERS; i++) {
        p.metadata = filled(f, SUBSCRIPTION_BYTES, i);
        group_join(f->s, &(struct group_call){.version = 3}, &req, NOW_MS, &f->out);
    }
    for (size_t i = 0; i < f->out.n; i++)
        assert_int_equal(f->out.reply[i].error, WIRE_E_GROUP_MAX_SIZE_REACHED);
    group_shard_tick(f->s, NOW_MS + 10, &f->out);
    group_shard_tick(f->s, NOW_MS + 20, &f->out);
    group_out_clear(&f->out);
    return group_find(f->s, req.group_id)->members_n;
}

static void assign_all(struct fixture *f)
{
    const struct group *g = group_find(f->s, SLICE_LIT("g"));
    struct wire_sync_group_request req = wire_sync_group_request_default;
    assert_int_equal(g->state, GROUP_COMPLETING);
    req.group_id = g->id;
    req.generation_id = g->generation;
    req.member_id = g->leader->id;
    req.assignments = arena_zalloc(&f->arena, MEMBERS, sizeof *req.assignments);
    for (const struct member *m = g->first; m; m = m->next, req.assignments_n++)
        req.assignments[req.assignments_n] = (struct wire_sync_group_request_assignment){
            m->id, filled(f, ASSIGNMENT_BYTES, req.assignments_n)};
    group_sync(f->s, &(struct group_call){.version = 3}, &req, NOW_MS + 20, &f->out);
}

static void settle(struct fixture *f)
{
    log_settle(&f->log, f->s, NOW_MS + 20, &f->out);
    for (size_t i = 0; i < f->log.n; i++)
        assert_true(f->log.batch[i].bytes.n <= f->config.batch_max_bytes);
}

/* The members of a shard that is loaded from this part of the log. Any must be those of f->s. */
static size_t members_loaded_from(struct fixture *f, int64_t from, int64_t to)
{
    struct group_shard *s = log_load(&f->log, &f->config, from, to, NOW_MS + 20);
    const struct group *g = group_find(s, SLICE_LIT("g"));
    const struct member *wanted = group_find(f->s, SLICE_LIT("g"))->first;
    size_t n = 0;
    for (const struct member *m = g ? g->first : NULL; m; m = m->next, wanted = wanted->next, n++)
        assert_true(slice_eq(m->id, wanted->id) && slice_eq(m->assignment, wanted->assignment) &&
                    slice_eq(m->protocol[0].metadata, wanted->protocol[0].metadata));
    group_shard_free(s);
    return n;
}

static void test_a_large_group_is_stored_whole_or_not_at_all(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f, 64 << 20);
    assert_int_equal(join_all(&f), MEMBERS);
    assign_all(&f);
    assert_int_equal(f.out.n, 0);
    settle(&f);
    assert_true(f.out.n == 1 && f.out.reply[0].error == 0);
    assert_int_equal(members_loaded_from(&f, 0, f.log.end), MEMBERS);
    assert_int_equal(members_loaded_from(&f, 0, f.log.end - 1), 0);
    assert_int_equal(members_loaded_from(&f, 1, f.log.end), 0);

    /* An incomplete series leaves the earlier record valid, and does not harm the next one. */
    int64_t first_end = f.log.end;
    group_shard_rewrite(f.s);
    settle(&f);
    log_cut(&f.log, first_end + 2);
    assert_int_equal(members_loaded_from(&f, 0, f.log.end), MEMBERS);
    group_shard_free(f.s);
    f.s = log_load(&f.log, &f.config, 0, f.log.end, NOW_MS + 20);
    group_shard_rewrite(f.s);
    settle(&f);
    assert_int_equal(members_loaded_from(&f, first_end, f.log.end), MEMBERS);
    close_fixture(&f);
}

static void test_a_rewrite_that_begins_between_pieces_keeps_the_group(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f, 64 << 20);
    join_all(&f);
    assign_all(&f);
    assert_true(log_pull(&f.log, f.s, NOW_MS + 20));
    group_shard_rewrite(f.s);
    settle(&f);
    int64_t start = group_shard_rewritten(f.s);
    assert_true(start > 0);
    assert_int_equal(members_loaded_from(&f, start, f.log.end), MEMBERS);
    close_fixture(&f);
}

/* A record that replaces another needs no memory for both. */
static void test_the_largest_group_loads_after_rewrites(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f, 9200 << 10);
    join_all(&f);
    assign_all(&f);
    settle(&f);
    group_shard_rewrite(f.s);
    settle(&f);
    assert_int_equal(members_loaded_from(&f, 0, f.log.end), MEMBERS);
    close_fixture(&f);
}

static void test_limits(void **state)
{
    (void)state;
    struct fixture f;

    open_fixture(&f, 6 << 20);
    assert_int_equal(join_all(&f), MEMBERS);
    assign_all(&f);
    assert_true(f.out.n == 1 && f.out.reply[0].error == WIRE_E_INVALID_COMMIT_OFFSET_SIZE);
    close_fixture(&f);
}

static void test_a_large_subscription_of_the_consumer_protocol(void **state)
{
    enum { TOPICS = 10000 };
    (void)state;
    struct fixture f;
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_response response;
    open_fixture(&f, 64 << 20);
    req.group_id = SLICE_LIT("g");
    req.member_id = SLICE_LIT("m");
    req.rebalance_timeout_ms = 60000;
    req.topic_partitions_n = 0;
    req.subscribed_topic_names = arena_zalloc(&f.arena, TOPICS, sizeof(struct slice));
    req.subscribed_topic_names_n = TOPICS;
    for (int i = 0; i < TOPICS; i++)
        req.subscribed_topic_names[i] = slice_str(arena_printf(&f.arena, "%0200d", i));
    group_consumer_heartbeat(f.s, &(struct group_call){.version = 1}, &req, NOW_MS, &f.arena,
                             &response, &f.out);
    settle(&f);
    assert_int_equal(response.error_code, 0);
    struct group_shard *s = log_load(&f.log, &f.config, 0, f.log.end, NOW_MS + 20);
    assert_int_equal(group_find(s, req.group_id)->first->modern->subscription->wish.names_n,
                     TOPICS);
    group_shard_free(s);
    close_fixture(&f);
}

static void beat_as_modern(struct fixture *f, int32_t epoch)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_response response;
    req.group_id = SLICE_LIT("g");
    req.member_id = SLICE_LIT("m");
    req.member_epoch = epoch;
    req.rebalance_timeout_ms = 60000;
    req.topic_partitions_n = req.subscribed_topic_names_n = 0;
    group_consumer_heartbeat(f->s, &(struct group_call){.version = 1}, &req, NOW_MS, &f->arena,
                             &response, &f->out);
    settle(f);
    assert_int_equal(response.error_code, 0);
}

/* Joins and syncs with a subscription to no topic, which has this much user data. */
static void enter_as_classic(struct fixture *f, struct slice member_id, size_t user_bytes)
{
    struct bytes subscription = {0};
    bytes_add_be16(&subscription, 0);
    bytes_add_be32(&subscription, 0);
    bytes_add_be32(&subscription, (uint32_t)user_bytes);
    bytes_add_slice(&subscription, filled(f, user_bytes, 0));
    struct wire_join_group_request_protocol p = {SLICE_LIT("range"), bytes_slice(&subscription)};
    struct wire_join_group_request join = wire_join_group_request_default;
    join.group_id = SLICE_LIT("g");
    join.member_id = member_id;
    join.session_timeout_ms = join.rebalance_timeout_ms = 60000;
    join.protocol_type = SLICE_LIT("consumer");
    join.protocols = &p;
    join.protocols_n = 1;
    group_join(f->s, &(struct group_call){.version = 3}, &join, NOW_MS + 20, &f->out);
    settle(f);
    const struct member *m = group_find(f->s, join.group_id)->last;
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    sync.group_id = join.group_id;
    sync.member_id = m->id;
    sync.generation_id = m->modern->epoch;
    group_sync(f->s, &(struct group_call){.version = 3}, &sync, NOW_MS + 20, &f->out);
    settle(f);
    bytes_free(&subscription);
}

static void test_a_large_group_becomes_classic_only_if_memory_allows(void **state)
{
    enum { MEMORY_BYTES = 16 << 20, USER_BYTES = 2 << 20, LEAVES = -1 };
    (void)state;
    struct fixture f;
    open_fixture(&f, MEMORY_BYTES);
    beat_as_modern(&f, 0);
    enter_as_classic(&f, SLICE_LIT(""), USER_BYTES);
    beat_as_modern(&f, LEAVES);
    struct group *g = group_find(f.s, SLICE_LIT("g"));
    enter_as_classic(&f, g->first->id, USER_BYTES);
    struct wire_heartbeat_request beat = wire_heartbeat_request_default;
    beat.group_id = g->id;
    beat.member_id = g->first->id;
    beat.generation_id = g->generation;

    group_account(g, 2 * MEMORY_BYTES); /* as if other groups had grown */
    assert_int_equal(group_heartbeat(f.s, &beat, NOW_MS + 20), 0);
    assert_non_null(g->modern);
    group_account(g, -2 * MEMORY_BYTES);
    assert_int_equal(group_heartbeat(f.s, &beat, NOW_MS + 20), WIRE_E_REBALANCE_IN_PROGRESS);
    assert_null(g->modern);
    settle(&f);
    assert_int_equal(members_loaded_from(&f, 0, f.log.end), 1);
    close_fixture(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_group_is_stored_whole_or_not_at_all),
        cmocka_unit_test(test_a_rewrite_that_begins_between_pieces_keeps_the_group),
        cmocka_unit_test(test_the_largest_group_loads_after_rewrites),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_a_large_subscription_of_the_consumer_protocol),
        cmocka_unit_test(test_a_large_group_becomes_classic_only_if_memory_allows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
