/* The rejection ledger: written in batches, searched after what was added before, bounded, rebuilt.
 */
#include "auditstore/ledger.h"
#include "auditstore/ledger_gaps.h"
#include "auditstore/refusals.h"
#include "broker/trace_note.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[64], path[96];

static int set_up(void **state)
{
    (void)state;
    strcpy(dir, "/tmp/writ-ledger-XXXXXX");
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/ledger.db", dir);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    char cmd[96];
    snprintf(cmd, sizeof cmd, "rm -rf %s", dir);
    return system(cmd);
}

static struct ledger *start(int64_t rows_max, int64_t age_max_ms)
{
    struct ledger *l;
    struct err err;
    struct ledger_config config = {
        .path = path, .node_id = 7, .rows_max = rows_max, .age_max_ms = age_max_ms};
    assert_int_equal(ledger_start(&l, &config, &err), 0);
    return l;
}

static void add(struct ledger *l, int i, int64_t time_ms)
{
    char key[32];
    snprintf(key, sizeof key, "producer/key-%d", i % 4);
    struct rejection r = {.time_ms = time_ms,
                          .topic = i % 2 ? SLICE_LIT("odd") : SLICE_LIT("even"),
                          .partition = i,
                          .code = i % 5 ? VERDICT_PAYLOAD_INVALID : VERDICT_SIGNATURE_MISSING,
                          .path = SLICE_LIT("/a/\"b\""),
                          .detail = SLICE_LIT("must be >= 0"),
                          .key_id = slice_str(key),
                          .principal = SLICE_LIT("anonymous"),
                          .count = 1};
    ledger_add(l, &r);
}

struct ask {
    struct ledger_query query;
    struct bytes out;
    int64_t next;
    int rc;
    _Atomic bool done;
};

static void task(void *arg, struct ledger *l)
{
    struct ask *a = arg;
    struct err err;
    a->rc = ledger_find(l, &a->query, &a->out, &a->next, &err);
    a->done = true;
}

static int count(struct slice page, const char *mark)
{
    int n = 0;
    size_t k = strlen(mark);
    for (size_t i = 0; i + k <= page.n; i++)
        n += memcmp(page.p + i, mark, k) == 0;
    return n;
}

static int find(struct ledger *l, struct ledger_query q, int64_t *next, char *first, size_t cap)
{
    struct ask a = {.query = q};
    assert_true(ledger_run(l, task, &a));
    while (!a.done)
        usleep(200);
    assert_int_equal(a.rc, 0);
    *next = a.next;
    int n = count(bytes_slice(&a.out), "{\"id\":");
    if (first)
        snprintf(first, cap, "%.*s", (int)a.out.n, a.out.n ? (const char *)a.out.p : "");
    bytes_free(&a.out);
    return n;
}

static int find_all(struct ledger *l, struct ledger_query q)
{
    int total = 0;
    q.after = -1;
    do {
        total += find(l, q, &q.after, NULL, 0);
    } while (q.after >= 0);
    return total;
}

static void test_find(void **state)
{
    (void)state;
    struct ledger *l = start(100000, INT64_C(1000000000000000));
    for (int i = 0; i < 1000; i++)
        add(l, i, 1700000000000 + i);
    for (int ascending = 0; ascending < 2; ascending++) {
        struct ledger_query q = {.ascending = ascending, .limit = 77};
        assert_int_equal(find_all(l, q), 1000);
        q.topic = SLICE_LIT("odd");
        assert_int_equal(find_all(l, q), 500);
        q.code = SLICE_LIT("signature.missing");
        assert_int_equal(find_all(l, q), 100);
        q.key_id = SLICE_LIT("producer/key-1");
        assert_int_equal(find_all(l, q), 50);
        q.since_ms = 1700000000100;
        q.until_ms = 1700000000200;
        assert_int_equal(find_all(l, q), 5);
        q.principal = SLICE_LIT("nobody");
        assert_int_equal(find_all(l, q), 0);
    }
    char text[2000];
    struct ledger_query newest = {.after = -1, .limit = 1};
    int64_t next;
    assert_int_equal(find(l, newest, &next, text, sizeof text), 1);
    assert_non_null(
        strstr(text, "\"time\":\"2023-11-14T22:13:20.999Z\",\"node\":7,\"partition\":999"));
    assert_non_null(strstr(text, "\"path\":\"/a/\\\"b\\\"\""));
    ledger_stop(l);
    /* It is there after a restart, and what was added right before the stop too. */
    l = start(100000, INT64_C(1000000000000000));
    struct ledger_query all = {.limit = 1000};
    assert_int_equal(find_all(l, all), 1000);
    ledger_stop(l);
}

static void test_bounds(void **state)
{
    (void)state;
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    for (int i = 0; i < 5000; i++) {
        add(l, i, 1700000000000 + i);
        if (i % 1000 == 0)
            usleep(30000);
    }
    struct ledger_query all = {.limit = 500};
    assert_int_equal(find_all(l, all), 1000);
    struct ledger_facts f;
    ledger_facts(l, &f);
    assert_int_equal(f.written, 5000);
    assert_int_equal(f.dropped, 0);
    ledger_stop(l);
    l = start(1000, 1000); /* all of them are years old */
    add(l, 1, INT64_C(4000000000000));
    assert_int_equal(find_all(l, all), 1);
    ledger_stop(l);
}

static sem_t held, released;

static void hold(void *arg, struct ledger *l)
{
    (void)arg, (void)l;
    sem_post(&held);
    sem_wait(&released);
}

static void test_quarantined_records_leave_room_for_rejections(void **state)
{
    (void)state;
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    struct rejection away = {.topic = SLICE_LIT("q"), .outcome = REJECTION_QUARANTINED, .count = 1};
    struct ledger_facts f;
    sem_init(&held, 0, 0);
    sem_init(&released, 0, 0);
    assert_true(ledger_run(l, hold, NULL));
    sem_wait(&held);
    for (int i = 0; i < LEDGER_QUEUE_MAX; i++)
        ledger_add(l, &away);
    add(l, 1, 1700000000000);
    ledger_facts(l, &f);
    sem_post(&released);
    ledger_stop(l);
    assert_int_equal(f.dropped, 0);
}

static void test_damaged_file_is_set_aside(void **state)
{
    (void)state;
    FILE *f = fopen(path, "w");
    for (int i = 0; i < 5000; i++)
        fputs("not a database ", f);
    fclose(f);
    struct ledger *l = start(1000, 1000000000000);
    add(l, 1, 1700000000000);
    struct ledger_query all = {.limit = 10};
    assert_int_equal(find_all(l, all), 1);
    ledger_stop(l);
    char aside[128];
    snprintf(aside, sizeof aside, "%s.damaged", path);
    assert_int_equal(access(aside, F_OK), 0);
}

/* Restarts the ledger first, so that only what was stored counts. */
static int64_t gap_end_ms(struct ledger **l, enum ledger_gap_cause cause)
{
    ledger_stop(*l);
    *l = start(1000, INT64_C(1000000000000000));
    find_all(*l, (struct ledger_query){.limit = 1000});
    return ledger_gaps(*l)->until_ms[cause];
}

static void test_every_loss_leaves_a_gap(void **state)
{
    (void)state;
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    add(l, 0, 1700000000000);
    for (enum ledger_gap_cause cause = 0; cause < LEDGER_GAP_CAUSES; cause++)
        assert_int_equal(gap_end_ms(&l, cause), 0);
    sem_init(&held, 0, 0);
    sem_init(&released, 0, 0);
    assert_true(ledger_run(l, hold, NULL));
    sem_wait(&held);
    for (int i = 1; i <= LEDGER_QUEUE_MAX + 1; i++)
        add(l, i, 1700000000000 + i);
    sem_post(&released);
    assert_int_equal(gap_end_ms(&l, LEDGER_DROPPED), 1700000000000 + LEDGER_QUEUE_MAX + 1);
    assert_int_equal(gap_end_ms(&l, LEDGER_EXPIRED), 1700000000000 + LEDGER_QUEUE_MAX - 1000);
    ledger_stop(l);
    assert_int_equal(unlink(path), 0);
    l = start(1000, INT64_C(1000000000000000));
    add(l, 0, 1700000000000);
    assert_true(gap_end_ms(&l, LEDGER_LOST) > 0);
    ledger_stop(l);
}

enum crash { CRASH_IDLE, CRASH_WAITING, CRASH_OF_MACHINE };

/* Puts back the file that a clean stop removes, as it was while the thread was held. */
static bool crash_leaves_gap(enum crash crash)
{
    char mark[128], text[64] = {0};
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    sem_init(&held, 0, 0);
    sem_init(&released, 0, 0);
    add(l, 0, 1700000000000);
    assert_true(ledger_run(l, hold, NULL));
    sem_wait(&held);
    assert_true(ledger_run(l, hold, NULL));
    if (crash == CRASH_WAITING)
        add(l, 1, 1700000000000);
    sem_post(&released);
    sem_wait(&held);
    (void)snprintf(mark, sizeof mark, "%s-open", path);
    FILE *f = fopen(mark, "r");
    assert_non_null(f);
    size_t n = fread(text, 1, sizeof text, f);
    assert_int_equal(fclose(f), 0);
    sem_post(&released);
    ledger_stop(l);
    if (crash == CRASH_OF_MACHINE)
        text[1] = 'x';
    f = fopen(mark, "w");
    assert_int_equal(fwrite(text, 1, n, f), n);
    assert_int_equal(fclose(f), 0);
    l = start(1000, INT64_C(1000000000000000));
    bool has_gap = gap_end_ms(&l, LEDGER_DROPPED) > 0;
    ledger_stop(l);
    assert_int_equal(unlink(path), 0);
    return has_gap;
}

static void test_crashes(void **state)
{
    (void)state;
    assert_false(crash_leaves_gap(CRASH_IDLE));
    assert_true(crash_leaves_gap(CRASH_WAITING));
    assert_true(crash_leaves_gap(CRASH_OF_MACHINE));
}

static void test_a_huge_batch_is_not_read(void **state)
{
    (void)state;
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    ledger_add_note(l, &(struct trace_note){.time_ms = 5, .batch.n = LEDGER_QUEUE_NOTES_MAX_BYTES});
    assert_int_equal(gap_end_ms(&l, LEDGER_DROPPED), 5);
    ledger_stop(l);
}

static void test_earlier_topics_of_a_name(void **state)
{
    static const struct {
        int64_t time_ms, created_ms;
        enum verdict_code code;
        bool is_found;
    } cases[] = {
        {1500, 1000, VERDICT_PAYLOAD_INVALID, false},
        {2500, 1000, VERDICT_PAYLOAD_INVALID, false}, /* this node's clock is fast */
        {1500, 2000, VERDICT_PAYLOAD_INVALID, true},  /* or slow */
        {1500, 0, VERDICT_PAYLOAD_INVALID, false},    /* as earlier releases wrote them */
        {2500, 0, VERDICT_PAYLOAD_INVALID, true},
        {1500, 0, VERDICT_TOPIC_UNKNOWN, true},
    };
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char name[] = {(char)('a' + i), '\0'};
        ledger_add(l, &(struct rejection){.time_ms = cases[i].time_ms,
                                          .topic = SLICE_LIT("t"),
                                          .topic_created_ms = cases[i].created_ms,
                                          .code = cases[i].code,
                                          .principal = slice_str(name)});
        struct ask a = {.query = {.principal = slice_str(name),
                                  .topics = SLICE_LIT("\nat\nt\n"),
                                  .creations = SLICE_LIT("\nat 1000\nt 2000\n"),
                                  .after = -1,
                                  .limit = 9}};
        assert_true(ledger_run(l, task, &a));
        for (int waited_ms = 0; !a.done && waited_ms < 60000; waited_ms++)
            usleep(1000);
        assert_true(a.done && a.rc == 0);
        assert_int_equal(a.out.n > 0, cases[i].is_found);
        bytes_free(&a.out);
    }
    ledger_stop(l);
}

static void find_refusals(void *arg, struct ledger *l)
{
    struct ask *a = arg;
    struct err err;
    a->rc = refusals_find(ledger_refusals(l), &(struct refusals_query){.after = -1, .limit = 1000},
                          &a->out, &a->next, &err);
    a->done = true;
}

static void test_a_burst_of_refusals_is_merged(void **state)
{
    (void)state;
    struct ledger *l = start(1000, INT64_C(1000000000000000));
    struct ask a = {0};
    char target[32];
    sem_init(&held, 0, 0);
    sem_init(&released, 0, 0);
    assert_true(ledger_run(l, hold, NULL));
    sem_wait(&held);
    for (int i = 0; i < REFUSALS_WAITING_MAX + 44; i++) {
        (void)snprintf(target, sizeof target, "Topic/t%d", i);
        refusals_add(ledger_refusals(l),
                     &(struct refusal){.time_ms = 1700000000000, .target = slice_str(target)});
    }
    assert_true(ledger_run(l, find_refusals, &a));
    sem_post(&released);
    while (!a.done)
        usleep(200);
    assert_int_equal(count(bytes_slice(&a.out), "Topic/t"), REFUSALS_WAITING_MAX - 1);
    assert_int_equal(count(bytes_slice(&a.out), "\"times\":45"), 1);
    bytes_free(&a.out);
    ledger_stop(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_burst_of_refusals_is_merged, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_find, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_earlier_topics_of_a_name, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_bounds, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_quarantined_records_leave_room_for_rejections, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_every_loss_leaves_a_gap, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_crashes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_huge_batch_is_not_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_damaged_file_is_set_aside, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
