/* Offsets that wait for the end of a transaction: what they cost in records and memory. */
#include "store_log.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { NOW = 1000, PLAIN = -1, PRODUCER = 7, ITEMS_MAX = 400 };

struct fixture {
    struct group_config config;
    struct group_shard *s;
    struct test_log log;
    struct group_out out;
    uint64_t request;
};

static void open_fixture(struct fixture *f, uint64_t memory_bytes, uint32_t batch_bytes)
{
    *f = (struct fixture){.config = group_config_default()};
    f->config.memory_max_bytes = memory_bytes;
    f->config.batch_max_bytes = batch_bytes;
    f->s = group_shard_new(&f->config, 0, NOW);
    group_shard_loaded(f->s, NOW);
}

static void close_fixture(struct fixture *f)
{
    group_shard_free(f->s);
    log_free(&f->log);
    group_out_free(&f->out);
}

static void settle(struct fixture *f)
{
    log_settle(&f->log, f->s, NOW, &f->out);
    group_shard_check_invariants(f->s);
}

/* Commits the offset for n partitions from `first` on, in the producer's transaction or PLAIN. */
static int16_t commit(struct fixture *f, int64_t producer, const char *group, int32_t first,
                      size_t n, int64_t offset)
{
    struct group_commit_item item[ITEMS_MAX];
    struct group_commit c = {.group_id = slice_str(group),
                             .generation = -1,
                             .item = item,
                             .items_n = n,
                             .transactional = producer != PLAIN,
                             .producer_id = producer};
    for (size_t i = 0; i < n; i++)
        item[i] = (struct group_commit_item){
            .topic = SLICE_LIT("t"), .partition = first + (int32_t)i, .offset = offset};
    group_offset_commit(f->s, &(struct group_call){.request = ++f->request, .version = 8}, &c, NOW,
                        &f->out);
    settle(f);
    assert_int_equal(f->out.reply[f->out.n - 1].request, f->request);
    return f->out.reply[f->out.n - 1].error;
}

static void end(struct fixture *f, bool commits)
{
    group_transaction_end(f->s, PRODUCER, 0, commits, NOW);
    settle(f);
}

static int64_t shown(const struct fixture *f, const char *group, int32_t partition)
{
    struct arena arena = {0};
    struct wire_offset_fetch_request_group_topic t = {
        .name = SLICE_LIT("t"), .partition_indexes = &partition, .partition_indexes_n = 1};
    struct wire_offset_fetch_request_group req = {
        .group_id = slice_str(group), .topics = &t, .topics_n = 1};
    struct wire_offset_fetch_response_group resp;
    group_offset_fetch(f->s, &req, &arena, &resp);
    int64_t offset = resp.topics[0].partitions[0].committed_offset;
    arena_free(&arena);
    return offset;
}

/* Commits new offsets until memory is full; returns how many there are. */
static int32_t fill(struct fixture *f)
{
    int32_t n = 0;
    while (n < 10000 && commit(f, PLAIN, "filler", n, 1, 1) == 0)
        n++;
    assert_in_range(n, 1, 9999);
    return n;
}

static void test_overtaken_offsets_are_written_once_for_a_request(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f, 1 << 20, 0);
    assert_int_equal(commit(&f, PLAIN, "g", 0, 1, 1), 0);
    assert_int_equal(commit(&f, PRODUCER, "g", 0, 101, 2), 0);
    int64_t before = f.log.end;
    assert_int_equal(commit(&f, PLAIN, "g", 0, 100, 3), 0);
    assert_int_equal(f.log.end - before, 100 + 1);
    group_shard_free(f.s);
    f.s = log_load(&f.log, &f.config, 0, f.log.end, NOW);
    end(&f, true);
    assert_int_equal(shown(&f, "g", 99), 3);
    assert_int_equal(shown(&f, "g", 100), 2);
    close_fixture(&f);
}

static void test_waiting_offsets_reserve_their_memory(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f, 64 << 10, 0);
    int32_t alone = fill(&f);
    close_fixture(&f);
    open_fixture(&f, 64 << 10, 0);
    assert_int_equal(commit(&f, PRODUCER, "g", 0, 100, 2), 0);
    assert_true(fill(&f) <= alone - 100);
    end(&f, false);
    assert_false(group_offset_is_unstable(f.s, SLICE_LIT("g"), SLICE_LIT("t"), 0));
    assert_int_equal(fill(&f), alone);
    close_fixture(&f);
}

/* The producer has been told that its transaction is committed. New groups reserve nothing. */
static void test_a_commit_is_never_rejected_for_memory(void **state)
{
    (void)state;
    struct fixture f;
    static const char *const groups[] = {"a", "b", "c", "d"};
    open_fixture(&f, 64 << 10, 0);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(commit(&f, PRODUCER, groups[i], 0, 1, 2), 0);
    fill(&f);
    end(&f, true);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(shown(&f, groups[i], 0), 2);
    close_fixture(&f);
}

/* All waiting offsets of a producer are one record. */
static void test_waiting_offsets_fit_a_small_journal(void **state)
{
    (void)state;
    struct fixture f;
    open_fixture(&f, 1 << 20, 4096);
    assert_int_equal(commit(&f, PRODUCER, "g", 0, ITEMS_MAX, 2), WIRE_E_INVALID_COMMIT_OFFSET_SIZE);
    assert_int_equal(commit(&f, PRODUCER, "g", 0, 20, 2), 0);
    close_fixture(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_overtaken_offsets_are_written_once_for_a_request),
        cmocka_unit_test(test_waiting_offsets_reserve_their_memory),
        cmocka_unit_test(test_a_commit_is_never_rejected_for_memory),
        cmocka_unit_test(test_waiting_offsets_fit_a_small_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
