/* The lag's tables: what is behind by how much, the question to a leader and its answer, what is
 * known from the look before, and the bound on series. */
#include "control/lag.h"
#include "control/lag_division.h"

#include "base/codec.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static const uint8_t id_a[16] = {1}, id_b[16] = {2};

static struct lag *two_groups(void)
{
    struct lag *l = lag_new();
    uint32_t a = lag_add_topic(l, SLICE_LIT("a"), id_a), b = lag_add_topic(l, SLICE_LIT("b"), id_b);
    assert_int_equal(lag_add_topic(l, SLICE_LIT("a"), id_a), a);
    assert_true(lag_add_group(l, SLICE_LIT("g\"1"), SLICE_LIT("consumer"), "Stable", 2));
    assert_true(lag_add_row(l, a, 0, 1, 10, 5));
    assert_true(lag_add_row(l, a, 1, 2, 20, 5));
    assert_true(lag_add_group(l, SLICE_LIT("g2"), SLICE_LIT(""), "Empty", 0));
    assert_true(lag_add_row(l, b, 0, 1, 30, 5));
    return l;
}

static void test_records_and_time(void **state)
{
    (void)state;
    struct lag_row r = {.offset = 5, .known = false, .time_ms = -1, .first = -1};
    assert_int_equal(lag_records(&r), -1);
    assert_int_equal(lag_ms(&r, 1000), -1);
    r = (struct lag_row){.offset = 5, .known = true, .end = 5, .time_ms = -1};
    assert_int_equal(lag_records(&r), 0);
    assert_int_equal(lag_ms(&r, 1000), 0);
    r = (struct lag_row){.offset = 5, .known = true, .end = 9, .first = 5, .time_ms = 400};
    assert_int_equal(lag_records(&r), 4);
    assert_int_equal(lag_ms(&r, 1000), 600);
    assert_int_equal(lag_ms(&r, 300), 0); /* a producer's clock that is ahead */
    r.time_ms = -1;
    assert_int_equal(lag_ms(&r, 1000), -1);
    /* All that was not read has been deleted: still behind in records, nothing waits. */
    r = (struct lag_row){.offset = 5, .known = true, .start = 9, .end = 9, .first = 9};
    assert_int_equal(lag_records(&r), 4);
    assert_int_equal(lag_ms(&r, 1000), 0);
    /* Ahead of the log, as after an unclean election. */
    r = (struct lag_row){.offset = 50, .known = true, .end = 9};
    assert_int_equal(lag_records(&r), 0);
}

static const char *label_at(const struct lag *l, int64_t now_ms, size_t members)
{
    struct lag_sums sums = lag_sum(l, l->group, now_ms);
    assert_int_equal(lag_health(&sums, "Stable", members, false).state, HEALTH_UNKNOWN);
    return lag_health(&sums, members ? "Stable" : "Empty", members, true).label;
}

static void test_health(void **state)
{
    (void)state;
    struct lag *l = lag_new();
    lag_add_group(l, SLICE_LIT("g"), SLICE_LIT("consumer"), "Stable", 1);
    assert_true(lag_add_row(l, lag_add_topic(l, SLICE_LIT("t"), id_a), 0, 1, -1, 0));
    assert_int_equal(lag_health(NULL, "Stable", 1, true).state, HEALTH_UNKNOWN);
    assert_string_equal(label_at(l, 1000, 1), "lag unknown");
    l->row[0] = (struct lag_row){.known = true, .offset = -1, .end = 8};
    assert_string_equal(label_at(l, 1000, 1), "never committed");
    l->row[0] = (struct lag_row){.known = true, .offset = 7, .end = 8, .committed_ms = 900};
    assert_string_equal(label_at(l, 1000, 1), "active");
    assert_string_equal(label_at(l, 1000, 0), "recently active");
    l->row[0].is_reset = true;
    assert_string_equal(label_at(l, 1000, 0), "idle");
    l->row[0].committed_ms = 98000;
    struct lag_sums reset = lag_sum(l, l->group, 99000);
    assert_non_null(strstr(lag_health(&reset, "Empty", 0, true).detail, "No consumer"));
    l->row[0].committed_ms = 900;
    assert_string_equal(label_at(l, 99000, 1), "behind");
    l->row[0].time_ms = -1; /* the unread record has no timestamp */
    struct lag_sums untimed = lag_sum(l, l->group, 99000);
    assert_int_equal(untimed.records, 1);
    assert_int_equal(untimed.ms, -1);
    assert_non_null(strstr(lag_health(&untimed, "Empty", 0, true).detail, "unknown age"));
    l->row[0].offset = 8;
    assert_string_equal(label_at(l, 99000, 0), "idle");
    l->row[0].start = 8;
    for (int64_t offset = 7; offset <= 9; offset++) {
        l->row[0].offset = offset;
        struct lag_sums sums = lag_sum(l, l->group, 99000);
        assert_non_null(strstr(lag_health(&sums, "Empty", 0, true).detail,
                               offset == 8 ? "no record has waited" : "outside"));
    }
    l->row[0].offset = 8;

    struct lag *next = lag_new();
    lag_add_group(next, SLICE_LIT("g"), SLICE_LIT("share"), "Empty", 0);
    assert_true(lag_add_row(next, lag_add_topic(next, SLICE_LIT("t"), id_a), 0, 1, 8, 0));
    next->row[0].known = next->row[0].is_queue = true;
    lag_note_progress(next, l, 99000);
    assert_string_equal(label_at(next, 99000, 0), "idle");
    next->row[0].offset += next->row[0].moved = 500; /* a reset */
    lag_note_progress(next, l, 99000);
    assert_string_equal(label_at(next, 99000, 0), "idle");
    next->row[0].finished = 1;
    lag_note_progress(next, l, 99000);
    assert_string_equal(label_at(next, 99000, 0), "recently active");
    lag_free(next);
    lag_free(l);
}

/* A member that has never committed: it may have read all, or stand at the first record. */
static void test_uncommitted(void **state)
{
    (void)state;
    struct lag *l = lag_new();
    struct bytes out = {0};
    uint32_t t = lag_add_topic(l, SLICE_LIT("t"), id_a);
    lag_add_group(l, SLICE_LIT("g"), SLICE_LIT("consumer"), "Stable", 1);
    for (int i = 0; i < 2; i++)
        assert_true(lag_add_row(l, t, i, 1, -1, 0));
    struct lag_sums none = lag_sum(l, l->group, 1000);
    assert_int_equal(none.records, -1); /* no leader has answered */
    assert_int_equal(none.unknown, 2);
    l->row[0].known = l->row[1].known = true;
    l->row[0].start = 3;
    l->row[0].end = 8;
    struct lag_sums sums = lag_sum(l, l->group, 1000);
    assert_int_equal(lag_records(&l->row[0]), -1);
    assert_int_equal(lag_ms(&l->row[0], 1000), -1);
    assert_int_equal(lag_records(&l->row[1]), 0); /* there is nothing to read */
    assert_int_equal(sums.uncommitted, 1);
    assert_int_equal(sums.unknown, 0);
    assert_int_equal(sums.records, -1);
    assert_int_equal(sums.ms, -1);
    struct metric_set set = {0};
    lag_metrics(l, 1000, 0, 0, &set);
    metric_set_write_text(&set, &out);
    const char *text = bytes_cstr(&out);
    assert_non_null(strstr(text, "writ_group_uncommitted_records{group=\"g\",topic=\"t\","
                                 "partition=\"0\"} 5\n"));
    assert_null(strstr(text, "lag_records{group=\"g\",topic=\"t\",partition=\"0\"}"));
    l->row[1].offset = 4; /* the other partition tells at least something */
    l->row[1].end = 6;
    assert_int_equal(lag_sum(l, l->group, 1000).records, 2);
    bytes_free(&out);
    lag_free(l);
}

static void test_question_and_answer(void **state)
{
    (void)state;
    struct lag *l = two_groups();
    struct bytes asks = {0}, told = {0};
    size_t n;
    l->row[2].first = 31;
    l->row[2].time_ms = 77;
    lag_encode_asks(l, 1, &asks, &n);
    assert_int_equal(n, 2);
    assert_true(lag_asks_ok(bytes_slice(&asks), &n));
    assert_int_equal(n, 2);
    struct lag_ask first = lag_ask_at(bytes_slice(&asks), 0),
                   second = lag_ask_at(bytes_slice(&asks), 1);
    assert_memory_equal(first.topic, id_a, 16);
    assert_int_equal(first.offset, 10);
    assert_int_equal(first.time_of, -1);
    assert_memory_equal(second.topic, id_b, 16);
    assert_int_equal(second.offset, 30);
    assert_int_equal(second.time_of, 31);
    assert_false(lag_asks_ok(slice_of(asks.p, asks.n - 1), &n));
    assert_false(lag_asks_ok(SLICE_NULL, &n));

    lag_begin_told(&told);
    lag_add_told(&told, &(struct lag_told){true, 0, 15, 10, 400});
    assert_false(lag_take_told(l, 1, bytes_slice(&told)));        /* one answer is missing */
    lag_add_told(&told, &(struct lag_told){true, 0, 40, 31, -1}); /* its time is known here */
    assert_true(lag_take_told(l, 1, bytes_slice(&told)));
    assert_int_equal(lag_records(&l->row[0]), 5);
    assert_int_equal(lag_ms(&l->row[0], 1000), 600);
    assert_int_equal(lag_ms(&l->row[2], 1000), 923);
    assert_false(l->row[1].known);
    assert_int_equal(lag_unknown(l), 1);
    bytes_free(&asks);
    bytes_free(&told);
    lag_free(l);
}

static void test_remembers(void **state)
{
    (void)state;
    struct lag *before = two_groups(), *l = two_groups();
    before->row[1].first = 20;
    before->row[1].time_ms = 9;
    before->row[2].first = 30;
    before->row[2].time_ms = 8;
    before->row[0].partition = 7; /* gone since */
    lag_remember(l, before);
    assert_int_equal(l->row[0].time_ms, -1);
    assert_int_equal(l->row[1].time_ms, 9);
    assert_int_equal(l->row[1].first, 20);
    assert_int_equal(l->row[2].time_ms, 8);
    lag_free(before);
    lag_free(l);
}

/* A time that is remembered for another record than the first one now does not stay. */
static void test_remembered_time_goes(void **state)
{
    (void)state;
    struct lag *l = two_groups();
    struct bytes told = {0};
    l->row[1].first = 18;
    l->row[1].time_ms = 9;
    lag_begin_told(&told);
    lag_add_told(&told, &(struct lag_told){true, 0, 40, 20, -1});
    assert_true(lag_take_told(l, 2, bytes_slice(&told)));
    assert_int_equal(lag_ms(&l->row[1], 1000), -1);
    bytes_free(&told);
    lag_free(l);
}

static void test_text(void **state)
{
    (void)state;
    struct lag *l = two_groups();
    struct bytes out = {0};
    l->row[0] = (struct lag_row){.leader = 1, .known = true, .offset = 10, .end = 12, .time_ms = 1};
    struct metric_set set = {0};
    lag_metrics(l, 2001, 0, 3, &set);
    metric_set_write_text(&set, &out);
    const char *text = bytes_cstr(&out);
    assert_non_null(strstr(text, "writ_group_lag_records{group=\"g\\\"1\",topic=\"a\","
                                 "partition=\"0\"} 2\n"));
    assert_non_null(strstr(text, "writ_group_lag_seconds{group=\"g\\\"1\",topic=\"a\","
                                 "partition=\"0\"} 2.000\n"));
    assert_null(strstr(text, "partition=\"1\"")); /* not known: absent */
    assert_non_null(strstr(text, "writ_group_size{group=\"g2\",state=\"Empty\"} 0\n"));
    assert_non_null(strstr(text, "writ_group_lag_unknown 2\n"));
    assert_non_null(strstr(text, "writ_group_lag_unknown_total 3\n"));
    bytes_free(&out);
    lag_free(l);
}

/* Anybody may call a group as he likes; one that is no text must not hide the others. */
static void test_names_that_are_no_text(void **state)
{
    (void)state;
    static const char name[] = "b\xfc\0\x1b\x7f\n\\\xc3\xbc";
    struct lag *l = lag_new();
    struct bytes out = {0};
    uint32_t t = lag_add_topic(l, SLICE_LIT("t"), id_a);
    assert_true(lag_add_group(l, slice_of(name, sizeof name - 1), SLICE_LIT(""), "Empty", 0));
    assert_true(lag_add_row(l, t, 0, 1, 0, 0));
    l->row[0].known = true;
    struct metric_set set = {0};
    lag_metrics(l, 2001, 0, 3, &set);
    metric_set_write_text(&set, &out);
#define SHOWN "b\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\\n\\\\\xc3\xbc\""
    assert_non_null(
        strstr(bytes_cstr(&out), "writ_group_size{group=\"" SHOWN ",state=\"Empty\"} 0\n"));
    assert_non_null(strstr(bytes_cstr(&out), "writ_group_lag_records{group=\"" SHOWN
                                             ",topic=\"t\",partition=\"0\"} 0\n"));
#undef SHOWN
    assert_true(utf8_valid(bytes_slice(&out)));
    bytes_free(&out);
    lag_free(l);
}

static void test_series_are_bounded(void **state)
{
    (void)state;
    struct lag *l = lag_new();
    struct bytes out = {0};
    uint32_t t = lag_add_topic(l, SLICE_LIT("t"), id_a);
    lag_add_group(l, SLICE_LIT("wide"), SLICE_LIT(""), "Empty", 0);
    for (int i = 0; i < LAG_SERIES_MAX + 1; i++)
        assert_true(lag_add_row(l, t, i, 1, 0, 0));
    for (size_t i = 0; i < l->rows_n; i++) {
        l->row[i].known = true;
        l->row[i].end = 2;
        l->row[i].time_ms = 1000;
    }
    struct metric_set set = {0};
    lag_metrics(l, 3000, 0, 0, &set);
    metric_set_write_text(&set, &out);
    assert_non_null(strstr(bytes_cstr(&out), "writ_group_lag_records{group=\"wide\"} 20002\n"));
    assert_non_null(strstr(bytes_cstr(&out), "writ_group_lag_seconds{group=\"wide\"} 2.000\n"));
    assert_null(strstr(bytes_cstr(&out), "partition="));
    assert_non_null(strstr(bytes_cstr(&out), "writ_group_lag_folded 1\n"));
    while (l->rows_n < LAG_ROWS_MAX)
        assert_true(lag_add_row(l, t, 0, 1, 0, 0));
    assert_false(lag_add_row(l, t, 0, 1, 0, 0));
    assert_int_equal(l->rows_left_out, 1);
    bytes_free(&out);
    lag_free(l);
}

static void test_a_webhook_that_has_another_topic(void **state)
{
    (void)state;
    struct lag *l = lag_new();
    struct bytes out = {0};
    struct metric_set set = {0};
    lag_add_group(l, SLICE_LIT("w"), SLICE_LIT("share"), "Empty", 0);
    for (int i = 0; i < 4; i++) {
        lag_add_row(l, lag_add_topic(l, slice_str(i < 2 ? "new" : "old"), id_a), i % 2, 1, 0, 0);
        struct lag_row *r = &l->row[i];
        r->is_queue = r->known = true;
        r->start = r->end = 1;
        r->has_webhook = i < 2;
        r->had_webhook = i >= 2;
    }
    lag_metrics(l, 3000, 0, 0, &set);
    metric_set_write_text(&set, &out);
    assert_non_null(strstr(bytes_cstr(&out),
                           "gauge\nwrit_group_webhook{group=\"w\",topic=\"new\"} 1\n"
                           "writ_group_webhook{group=\"w\",topic=\"old\"} 0\n#"));
    assert_non_null(strstr(bytes_cstr(&out), "used_percent{group=\"w\",topic=\"new\""));
    assert_null(strstr(bytes_cstr(&out), "used_percent{group=\"w\",topic=\"old\""));
    bytes_free(&out);
    lag_free(l);
}

static void test_a_queue_is_at_risk_until_it_loses_records(void **state)
{
    (void)state;
    struct lag *l = two_groups();
    struct lag_row *r = &l->row[2];
    l->topic[r->topic].retention_ms = 1000;
    r->known = true;
    r->end = r->offset + 1;
    r->time_ms = 5000;
    assert_null(lag_find_at_risk(l, 80, 5800));
    r->is_queue = true;
    assert_null(lag_find_at_risk(l, 80, 5799));
    assert_ptr_equal(lag_find_at_risk(l, 80, 5800), r);
    assert_ptr_equal(lag_find_at_risk(l, 80, 9000), r);
    r->had_webhook = true;
    assert_null(lag_find_at_risk(l, 80, 9000));
    r->had_webhook = false;
    r->start = r->end++;
    assert_null(lag_find_at_risk(l, 80, 9000));
    lag_free(l);
}

/* The next round, in which the log of the queue at offset 30 starts here; -1: no leader responds.
 */
static struct lag *measure_queue(struct lag *before, int64_t start, int64_t now_ms)
{
    struct lag *l = two_groups();
    if (before)
        lag_remember(l, before);
    lag_free(before);
    l->row[2].is_queue = true;
    l->row[2].known = start >= 0;
    l->row[2].start = start;
    lag_note_losses(l, now_ms);
    return l;
}

static void test_a_loss_is_noted_when_it_begins(void **state)
{
    (void)state;
    struct lag *l = measure_queue(NULL, 31, 1000);
    assert_null(lag_find_loss(l, 0)); /* it may be years old */
    l = measure_queue(l, 30, 2000);
    l = measure_queue(l, -1, 3000);
    assert_null(lag_find_loss(l, 0));
    l = measure_queue(l, 31, 4000);
    assert_ptr_equal(lag_find_loss(l, 3999), &l->row[2]);
    l = measure_queue(l, 40, 5000);
    assert_ptr_equal(lag_find_loss(l, 3999), &l->row[2]);
    assert_null(lag_find_loss(l, 4000));
    l = measure_queue(l, 30, 6000);
    assert_null(lag_find_loss(l, -1));
    lag_free(l);
}

/* The careless holder's groups come first. */
static void add_two_holders(struct lag *l, int careless_groups, int32_t rows)
{
    uint32_t topic = lag_add_topic(l, SLICE_LIT("a"), id_a);
    for (int i = 0; i < careless_groups + 20; i++) {
        char name[32];
        bool is_shop = i >= careless_groups;
        (void)snprintf(name, sizeof name, "%d", is_shop ? careless_groups - i - 1 : i);
        lag_set_holder(l, slice_str(is_shop ? "shop" : "ads"));
        lag_add_group(l, slice_str(name), SLICE_LIT(""), "Empty", 0);
        for (int32_t k = 0; k < (is_shop ? 200 : rows); k++)
            lag_add_row(l, topic, k, 1, 0, 5);
    }
}

static void test_one_holder_displaces_no_other(void **state)
{
    static const int careless[][2] = {{2500, 100}, {LAG_GROUPS_MAX + 1, 1}};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct lag *first = lag_new(), *l = lag_new();
        add_two_holders(first, careless[i][0], careless[i][1]);
        lag_divide(l, first);
        add_two_holders(l, careless[i][0], careless[i][1]);
        lag_arrange(l);
        assert_true(l->rows_n == LAG_ROWS_MAX || l->groups_n == LAG_GROUPS_MAX);
        assert_ptr_equal(lag_find_group(l, SLICE_LIT("-20")), &l->group[19]);
        for (uint32_t k = 0; k < 20; k++) {
            const struct lag_group *g = &l->group[k];
            assert_true(g->id.p[0] == '-' && g->rows_n == 200 && !g->is_folded);
            assert_true(l->row[g->first_row].group == k && l->row[g->first_row].partition == 0);
        }
        lag_free(first);
        lag_free(l);
    }
}

/* Offsets that a link has kept, or that a faulty node reports, can be of any size. */
static void test_sums_do_not_overflow(void **state)
{
    (void)state;
    struct lag *l = lag_new();
    uint32_t t = lag_add_topic(l, SLICE_LIT("t"), id_a);
    lag_add_group(l, SLICE_LIT("g"), SLICE_LIT("consumer"), "Stable", 1);
    for (int i = 0; i < 4; i++) {
        assert_true(lag_add_row(l, t, i, 1, i < 2 ? 0 : -1, 0));
        l->row[i].known = true;
        l->row[i].end = INT64_MAX - 1;
    }
    struct lag_sums sums = lag_sum(l, l->group, 1000);
    assert_int_equal(sums.records, INT64_MAX);
    assert_int_equal(sums.uncommitted_records, INT64_MAX);
    lag_free(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_records_and_time),
        cmocka_unit_test(test_question_and_answer),
        cmocka_unit_test(test_remembers),
        cmocka_unit_test(test_remembered_time_goes),
        cmocka_unit_test(test_text),
        cmocka_unit_test(test_names_that_are_no_text),
        cmocka_unit_test(test_uncommitted),
        cmocka_unit_test(test_sums_do_not_overflow),
        cmocka_unit_test(test_health),
        cmocka_unit_test(test_series_are_bounded),
        cmocka_unit_test(test_one_holder_displaces_no_other),
        cmocka_unit_test(test_a_webhook_that_has_another_topic),
        cmocka_unit_test(test_a_queue_is_at_risk_until_it_loses_records),
        cmocka_unit_test(test_a_loss_is_noted_when_it_begins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
