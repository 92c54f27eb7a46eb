/* A topic is deleted and created again, and the coordinator fails before it has noticed. */
#include "group/topic_ids.h"
#include "store_log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct ids_fixture {
    struct group_config config;
    struct group_shard *shard;
    struct test_log log;
    struct group_out out;
    const char *id;
    const char *lost_id; /* the catalogue has no trace of it */
};

static struct slice current_id(const void *arg, struct slice topic)
{
    (void)topic;
    return slice_str(((const struct ids_fixture *)arg)->id);
}

static bool id_is_deleted(const void *arg, struct slice id)
{
    return !slice_eq_str(id, ((const struct ids_fixture *)arg)->lost_id);
}

static void change_coordinator(struct ids_fixture *f, const char *id)
{
    log_settle(&f->log, f->shard, 1, &f->out);
    group_shard_rewrite(f->shard);
    log_settle(&f->log, f->shard, 1, &f->out);
    group_shard_free(f->shard);
    f->id = id;
    f->shard = log_load(&f->log, &f->config, f->log.start, f->log.end, 1);
    group_reconcile_topics(f->shard, id_is_deleted);
    group_shard_check_invariants(f->shard);
}

static void commit_to_topic(struct ids_fixture *f, bool transactional)
{
    struct group_commit_item item = {.topic = SLICE_LIT("t"), .offset = 7};
    struct group_commit c = {.group_id = SLICE_LIT("g"),
                             .generation = -1,
                             .item = &item,
                             .items_n = 1,
                             .transactional = transactional};
    group_offset_commit(f->shard, &(struct group_call){.request = 1}, &c, 1, &f->out);
}

static bool has_offset(const struct ids_fixture *f)
{
    struct group_offset_fact fact;
    return group_offset_find(f->shard, SLICE_LIT("g"), SLICE_LIT("t"), 0, &fact) ||
           group_offset_is_unstable(f->shard, SLICE_LIT("g"), SLICE_LIT("t"), 0);
}

static void test_offsets_belong_to_one_topic(void **state)
{
    (void)state;
    struct ids_fixture f = {.config = group_config_default(), .id = "", .lost_id = "lost"};
    f.config.topic_id = current_id;
    f.config.topics_arg = &f;
    f.shard = log_load(&f.log, &f.config, 0, 0, 1);
    commit_to_topic(&f, false); /* without an ID, as by an earlier release */
    change_coordinator(&f, "first");
    assert_true(has_offset(&f));
    change_coordinator(&f, "second");
    assert_false(has_offset(&f));
    for (int transactional = 0; transactional <= 1; transactional++) {
        commit_to_topic(&f, transactional);
        change_coordinator(&f, transactional ? "fourth" : "third");
        assert_false(has_offset(&f));
    }
    commit_to_topic(&f, false);
    change_coordinator(&f, "fourth");
    assert_true(has_offset(&f));
    for (int commits = 0; commits <= 1; commits++) {
        change_coordinator(&f, "lost");
        commit_to_topic(&f, false);
        change_coordinator(&f, "");
        assert_true(has_offset(&f));
        f.id = "restored";
        if (commits)
            commit_to_topic(&f, false);
        else
            change_coordinator(&f, "restored");
        assert_true(has_offset(&f));
        change_coordinator(&f, "");
        assert_false(has_offset(&f));
    }
    group_shard_free(f.shard);
    log_free(&f.log);
    group_out_free(&f.out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_offsets_belong_to_one_topic)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
