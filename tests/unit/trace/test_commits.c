/* The history of commits: its times bound the true ones, also after thinning and a restart. */
#include "log_fixture.h"

#include "base/codec.h"
#include "trace/commits.h"
#include "wire/batch.h"

enum { SEED = 9, START_MS = 1000000, COMMITS = 600 };

struct history {
    struct fixture fx;
    struct plog *p;
    struct commits *c;
};

static void open_history(struct history *h)
{
    struct plog_id id = fx_id(1, 3);
    fx_init(&h->fx, 1);
    assert_int_equal(fx_open(&h->fx), 0);
    h->p = store_create(h->fx.s, &id, h->fx.now_ms);
    h->c = commits_new(SEED);
}

/* A commit of the one-letter group on partition 0 of topic "t". A negative offset deletes it. */
static void commit(struct history *h, char group, int64_t offset, int64_t time_ms)
{
    const uint8_t key[] = {0, 1, 0, 1, (uint8_t)group, 0, 1, 't', 0, 0, 0, 0};
    uint8_t value[24] = {0, 3};
    struct wire_batch_builder bb;
    struct bytes out = {0};
    be64_put(value + 2, (uint64_t)offset);
    be64_put(value + 16, (uint64_t)time_ms);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, time_ms, slice_of(key, sizeof key),
                           offset < 0 ? SLICE_NULL : slice_of(value, sizeof value), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &out, NULL), 0);
    struct buf *b = buf_from(out.p, out.n);
    fx_append_buf(&h->fx, h->p, b, 1, time_ms);
    fx_drain(&h->fx);
    buf_unref(b);
    bytes_free(&out);
    wire_batch_builder_free(&bb);
}

static void catch_up(struct history *h)
{
    struct arena a;
    arena_init(&a, 0);
    struct plog_segments log = plog_list_segments(h->p, &a);
    while (commits_read(h->c, sim_disk_disk(h->fx.sd), &log, plog_stable_offset(h->p), 500) >= 500)
        ;
    commits_sweep(h->c);
    arena_free(&a);
}

struct told {
    size_t groups;
    bool exact;
    int64_t time_ms, after_ms; /* 0: null */
};

static struct told ask(const struct history *h, int64_t offset)
{
    struct bytes out = {0};
    struct json_writer w;
    struct json_doc doc = {0};
    size_t room = 10;
    json_writer_init(&w, &out);
    json_begin_array(&w);
    assert_true(commits_put(h->c, SLICE_LIT("t"), 0, offset, &room, &w));
    json_end_array(&w);
    assert_int_equal(json_parse(&doc, bytes_slice(&out), NULL, NULL), 0);
    uint32_t group = json_first(&doc, 0);
    uint32_t time = json_get(&doc, group, "time"), after = json_get(&doc, group, "after");
    struct told t = {.groups = 10 - room,
                     .exact = json_type(&doc, json_get(&doc, group, "exact")) == JSON_TRUE};
    assert_true(json_type(&doc, time) == JSON_NULL || time_parse(json_raw(&doc, time), &t.time_ms));
    assert_true(json_type(&doc, after) == JSON_NULL ||
                time_parse(json_raw(&doc, after), &t.after_ms));
    json_free(&doc);
    bytes_free(&out);
    return t;
}

static void test_times_survive_thinning_and_a_restart(void **state)
{
    struct history h;
    struct bytes saved = {0};
    size_t exact = 0;
    (void)state;
    open_history(&h);
    for (int64_t i = 1; i <= COMMITS; i++) {
        commit(&h, 'g', 10 * i, START_MS + 1000 * i);
        if (i != COMMITS / 2)
            continue;
        catch_up(&h);
        commits_encode(h.c, &saved);
        commits_free(h.c);
        assert_null(commits_decode(bytes_slice(&saved), SEED + 1));
        assert_null(commits_decode(slice_of(saved.p, saved.n - 1), SEED));
        h.c = commits_decode(bytes_slice(&saved), SEED);
    }
    commit(&h, 'g', 5, START_MS + 1000 * (COMMITS + 1)); /* a reset does not change the past */
    catch_up(&h);
    for (int64_t i = 1; i <= COMMITS; i++) {
        struct told t = ask(&h, 10 * i - 1);
        int64_t true_ms = START_MS + 1000 * i, age_ms = 1000 * (COMMITS - i);
        assert_true(t.exact ? t.time_ms == true_ms : t.after_ms < true_ms && true_ms <= t.time_ms);
        assert_true(t.time_ms - true_ms <= age_ms / 20);
        exact += t.exact;
    }
    assert_in_range(exact, 50, COMMITS_SERIES_POINTS_MAX);
    assert_int_equal(ask(&h, INT64_C(10) * COMMITS).time_ms, 0);
    bytes_free(&saved);
    commits_free(h.c);
    fx_free(&h.fx);
}

static void test_deleted_offsets_are_forgotten(void **state)
{
    struct history h;
    (void)state;
    open_history(&h);
    commit(&h, 'a', 1, START_MS);
    commit(&h, 'b', 1, START_MS);
    commit(&h, 'c', 1, START_MS);
    catch_up(&h);
    assert_int_equal(ask(&h, 0).groups, 3);
    commit(&h, 'c', -1, START_MS);
    catch_up(&h);
    assert_int_equal(ask(&h, 0).groups, 2);
    assert_int_equal(plog_delete_before(h.fx.s, h.p, 1, NULL), 0); /* 'a' was not rewritten */
    fx_drain(&h.fx);
    catch_up(&h);
    assert_int_equal(ask(&h, 0).groups, 1);
    commits_sweep(h.c); /* the replica has moved away */
    assert_int_equal(ask(&h, 0).groups, 0);
    commits_free(h.c);
    fx_free(&h.fx);
}

/* An ordinary follower truncates only what was not committed, and so keeps its history. */
static void test_truncated_commits_are_forgotten(void **state)
{
    struct history h;
    (void)state;
    open_history(&h);
    commit(&h, 'g', 10, START_MS);
    commit(&h, 'g', 20, START_MS + 1000);
    plog_set_high_watermark(h.fx.s, h.p, 2);
    catch_up(&h);
    assert_int_equal(plog_delete_before(h.fx.s, h.p, 1, NULL), 0);
    commit(&h, 'g', 30, START_MS + 2000);
    assert_int_equal(plog_truncate(h.fx.s, h.p, 2, NULL), 0);
    fx_drain(&h.fx);
    catch_up(&h);
    assert_int_equal(ask(&h, 9).time_ms, START_MS);

    assert_int_equal(plog_truncate(h.fx.s, h.p, 1, NULL), 0);
    commit(&h, 'g', 15, START_MS + 3000); /* the log regains its length */
    catch_up(&h);
    assert_int_equal(ask(&h, 14).time_ms, START_MS + 3000);
    assert_int_equal(ask(&h, 19).time_ms, 0);
    commits_free(h.c);
    fx_free(&h.fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_times_survive_thinning_and_a_restart),
                                       cmocka_unit_test(test_deleted_offsets_are_forgotten),
                                       cmocka_unit_test(test_truncated_commits_are_forgotten)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
