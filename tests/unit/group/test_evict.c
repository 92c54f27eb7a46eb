/* At a memory limit, the oldest idle groups of the holder that has filled it expire. */
#include "group/share.h"
#include "store_log.h"
#include "usage/share.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { SMALL_BYTES = 64 << 10, FILL_MAX = 1000 };

struct evict_fixture {
    struct group_config config;
    struct group_evictions evictions;
    struct group_time time;
    struct group_shard *shard;
    struct test_log log;
    struct group_out out;
    struct holder *large, *small;
};

static void open_evict(struct evict_fixture *f, bool is_total_small)
{
    *f = (struct evict_fixture){.config = group_config_default(), .time.now_ms = 1700000000000};
    f->config.account = account_new(1, NULL, NULL);
    f->config.memory =
        share_new(f->config.account, "memory-limit", is_total_small ? 2 * SMALL_BYTES : INT32_MAX);
    f->config.memory_max_bytes = is_total_small ? INT32_MAX : SMALL_BYTES;
    f->config.evictions = &f->evictions;
    f->config.time = &f->time;
    f->large = account_holder(f->config.account, SLICE_LIT("large"));
    f->small = account_holder(f->config.account, SLICE_LIT("small"));
    f->shard = log_load(&f->log, &f->config, 0, 0, f->time.now_ms);
}

static void close_evict(struct evict_fixture *f)
{
    group_shard_check_invariants(f->shard);
    group_shard_free(f->shard);
    share_free(f->config.memory);
    holder_unref(f->large);
    holder_unref(f->small);
    account_free(f->config.account);
    log_free(&f->log);
    group_out_free(&f->out);
}

static struct slice name_of(const struct holder *h, int number, char name[32])
{
    (void)snprintf(name, 32, "%.*s-%03d", SLICE_FMT(h->name), number);
    return slice_str(name);
}

/* Returns false if the commit is refused. */
static bool commit_as(struct evict_fixture *f, struct holder *h, int number)
{
    char name[32];
    struct group_commit_item item = {.topic = SLICE_LIT("t"), .offset = 7};
    struct group_commit c = {
        .group_id = name_of(h, number, name), .generation = -1, .item = &item, .items_n = 1};
    int64_t now_ms = f->time.now_ms += 2;
    group_out_clear(&f->out);
    group_offset_commit(f->shard, &(struct group_call){.holder = h}, &c, now_ms, &f->out);
    group_shard_tick(f->shard, now_ms, &f->out);
    log_settle(&f->log, f->shard, now_ms, &f->out);
    assert_int_equal(f->out.n, 1);
    return f->out.reply[0].error == 0;
}

static bool exists(const struct evict_fixture *f, const struct holder *h, int number)
{
    char name[32];
    struct group_fact fact;
    return group_find_fact(f->shard, name_of(h, number, name), &fact);
}

/* Returns the number of the first group that is refused. */
static int fill(struct evict_fixture *f, struct holder *h, int number)
{
    while (commit_as(f, h, number))
        assert_true(++number < FILL_MAX);
    return number;
}

static void test_the_holders_oldest_idle_groups_expire(void **state)
{
    (void)state;
    for (int is_total_small = 0; is_total_small <= 1; is_total_small++) {
        struct evict_fixture f;
        open_evict(&f, is_total_small);
        assert_true(commit_as(&f, f.small, 0));
        assert_int_equal(group_share_claim(f.shard, SLICE_LIT("queue"), f.large, f.time.now_ms), 0);
        int next = fill(&f, f.large, 0);
        assert_false(commit_as(&f, f.large, next)); /* none is idle yet */
        f.time.now_ms += GROUP_EVICT_IDLE_MS;
        assert_true(commit_as(&f, f.large, 0));
        f.time.doubted = true;
        assert_false(commit_as(&f, f.large, next));
        assert_int_equal(f.evictions.total, 0);
        f.time.doubted = false;
        assert_false(commit_as(&f, f.large, next));
        assert_true(commit_as(&f, f.large, next));
        assert_in_range(f.evictions.total, 1, next / 8);
        assert_string_equal(f.evictions.holder, "large");
        for (int i = 0; i <= next; i++)
            assert_int_equal(exists(&f, f.large, i), i == 0 || i > (int)f.evictions.total);
        assert_true(exists(&f, f.small, 0));
        assert_int_equal(group_share_idle(f.shard, SLICE_LIT("queue")), 0);
        close_evict(&f);
    }
}

static void test_nothing_expires_for_what_else_fills_the_memory(void **state)
{
    struct evict_fixture f;
    (void)state;
    open_evict(&f, true);
    for (int i = 0; i < 3; i++)
        assert_true(commit_as(&f, f.small, i) && commit_as(&f, f.large, i));
    f.time.now_ms += 2 * (int64_t)GROUP_EVICT_IDLE_MS;
    share_add(f.config.memory, f.large, 3 * (int64_t)SMALL_BYTES); /* as by its producers */
    assert_false(commit_as(&f, f.small, 3));
    assert_false(commit_as(&f, f.large, 3));
    assert_int_equal(f.evictions.total, 0);
    close_evict(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_holders_oldest_idle_groups_expire),
        cmocka_unit_test(test_nothing_expires_for_what_else_fills_the_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
