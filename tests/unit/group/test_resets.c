/* Commits of readers over HTTP around a reset or a deletion, and the entry of a rename, through
 * changes of the coordinator. */
#include "group/deleted_offsets.h"
#include "group/kinds.h"
#include "group/renames.h"
#include "store_log.h"
#include "wire/cursor_commit.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { UPGRADE_MS = 1000, RESET_MS = 2000, LATER_MS = 3000, TOOL = -1 };

struct resets_fixture {
    struct group_config config;
    struct group_shard *shard;
    struct test_log log;
    struct group_out out;
    struct arena arena;
};

static int open_shard(void **state)
{
    struct resets_fixture *f = *state = test_calloc(1, sizeof *f);
    f->config = group_config_default();
    f->shard = log_load(&f->log, &f->config, 0, 0, 1);
    arena_init(&f->arena, 0);
    return 0;
}

static int close_shard(void **state)
{
    struct resets_fixture *f = *state;
    group_shard_free(f->shard);
    log_free(&f->log);
    group_out_free(&f->out);
    arena_free(&f->arena);
    test_free(f);
    return 0;
}

static void settle(struct resets_fixture *f)
{
    log_settle(&f->log, f->shard, LATER_MS, &f->out);
}

static void change_coordinator(struct resets_fixture *f)
{
    settle(f);
    group_shard_rewrite(f->shard);
    settle(f);
    group_shard_free(f->shard);
    f->shard = log_load(&f->log, &f->config, f->log.start, f->log.end, LATER_MS);
    group_shard_check_invariants(f->shard);
}

/* Returns the error with which the commit is rejected at once, or 0. */
static int16_t commit(struct resets_fixture *f, int64_t stamp, int64_t offset, int32_t epoch,
                      int64_t now_ms)
{
    struct group_commit_item item = {
        .topic = SLICE_LIT("t"), .offset = offset, .leader_epoch = epoch};
    struct group_commit c = {.group_id = SLICE_LIT("g"),
                             .generation = -1,
                             .item = &item,
                             .items_n = 1,
                             .is_of_cursor = stamp != TOOL,
                             .stamped_since_ms = UPGRADE_MS};
    if (stamp != TOOL)
        item.metadata = cursor_commit_metadata(&f->arena, stamp, SLICE_NULL);
    group_out_clear(&f->out);
    group_offset_commit(f->shard, &(struct group_call){.request = 1}, &c, now_ms, &f->out);
    return f->out.n > 0 ? f->out.reply[0].error : 0;
}

static void test_a_reset_holds_before_and_after_it_is_replicated(void **state)
{
    struct resets_fixture *f = *state;
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 8, 0, UPGRADE_MS), 0);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 9, 0, UPGRADE_MS), 0);
    assert_int_equal(commit(f, TOOL, 0, -1, RESET_MS), 0);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 10, 0, RESET_MS), WIRE_E_UNSTABLE_OFFSET_COMMIT);
    change_coordinator(f);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 10, 0, LATER_MS), WIRE_E_STALE_MEMBER_EPOCH);
    assert_int_equal(commit(f, CURSOR_STAMP_NONE, 10, 0, LATER_MS), WIRE_E_STALE_MEMBER_EPOCH);
    assert_int_equal(commit(f, RESET_MS, 1, 0, LATER_MS), 0);
    change_coordinator(f);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 10, 0, LATER_MS), WIRE_E_STALE_MEMBER_EPOCH);
    assert_int_equal(commit(f, RESET_MS, 2, 0, LATER_MS), 0);
}

static void test_offsets_that_no_reset_has_set_stop_no_reader(void **state)
{
    struct resets_fixture *f = *state;
    const struct {
        int32_t epoch;
        int64_t time_ms, stamp;
    } cases[] = {{-1, UPGRADE_MS - 1, CURSOR_STAMP_NONE}, /* by the previous release's gateway */
                 {4, RESET_MS, CURSOR_STAMP_NONE},        /* by a former member */
                 {GROUP_EPOCH_COPIED, LATER_MS, CURSOR_STAMP_FIRST}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(commit(f, TOOL, 0, cases[i].epoch, cases[i].time_ms), 0);
        log_settle(&f->log, f->shard, cases[i].time_ms, &f->out);
        assert_int_equal(commit(f, cases[i].stamp, 5, 0, cases[i].time_ms), 0);
    }
}

static void pass_retention(struct resets_fixture *f)
{
    group_shard_tick(f->shard, LATER_MS + f->config.offsets_retention_ms, &f->out);
    log_settle(&f->log, f->shard, LATER_MS + f->config.offsets_retention_ms, &f->out);
}

static void test_a_deletion_holds_before_and_after_it_is_replicated(void **state)
{
    struct resets_fixture *f = *state;
    const struct slice group = SLICE_LIT("g"), topic = SLICE_LIT("t");
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 8, 0, UPGRADE_MS), 0);
    settle(f);
    group_delete(f->shard, &(struct group_call){.request = 2}, group, LATER_MS, &f->out);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 9, 0, LATER_MS), WIRE_E_STALE_MEMBER_EPOCH);
    change_coordinator(f);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 9, 0, LATER_MS), WIRE_E_STALE_MEMBER_EPOCH);
    assert_int_equal(commit(f, deleted_offsets_stamp(f->shard, group, topic), 1, 0, LATER_MS), 0);
    settle(f);
    assert_int_equal(commit(f, CURSOR_STAMP_FIRST, 9, 0, LATER_MS), WIRE_E_STALE_MEMBER_EPOCH);
    pass_retention(f);
    assert_int_equal(deleted_offsets_stamp(f->shard, group, topic), CURSOR_STAMP_FIRST);
}

static void test_only_a_rename_that_has_ended_is_forgotten(void **state)
{
    struct resets_fixture *f = *state;
    const struct slice old = SLICE_LIT("g"), unfinished = SLICE_LIT("u");
    assert_true(group_rename_begin(f->shard, old, 7, SLICE_LIT("h")));
    assert_true(group_rename_begin(f->shard, unfinished, 8, SLICE_LIT("v")));
    change_coordinator(f);
    assert_int_equal(group_rename_find(f->shard, old).id, 7);
    assert_true(group_is_being_renamed(f->shard, old));
    assert_int_equal(group_rename_find(f->shard, SLICE_LIT("h")).id, 0);
    group_rename_end(f->shard, old, LATER_MS);
    change_coordinator(f);
    assert_false(group_is_being_renamed(f->shard, old));
    assert_true(slice_eq_str(group_rename_find(f->shard, old).new_name, "h"));
    pass_retention(f);
    assert_int_equal(group_rename_find(f->shard, old).id, 0);
    assert_true(group_is_being_renamed(f->shard, unfinished));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, open_shard, close_shard)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_reset_holds_before_and_after_it_is_replicated),
        CASE(test_offsets_that_no_reset_has_set_stop_no_reader),
        CASE(test_a_deletion_holds_before_and_after_it_is_replicated),
        CASE(test_only_a_rename_that_has_ended_is_forgotten)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
