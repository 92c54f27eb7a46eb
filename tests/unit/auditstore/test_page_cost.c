/* A page of the audit log, of the rejections and of the refusals costs the same when the list is
 * ten times as long. The work is counted in bytes read, or in steps of SQLite. */
#include "auditstore/auditlog.h"
#include "auditstore/refusals.h"

#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { PAGE = 10 };

static size_t bytes_read(void)
{
    char line[64];
    FILE *f = fopen("/proc/thread-self/io", "re");
    if (!f)
        skip();
    assert_non_null(fgets(line, sizeof line, f));
    (void)fclose(f);
    return strtoull(line + strlen("rchar:"), NULL, 10);
}

static size_t audit_page(int dir_fd, int64_t after, bool ascending)
{
    struct auditlog_query q = {.after = after, .ascending = ascending, .limit = PAGE};
    struct bytes out = {0};
    struct err err;
    int64_t next;
    size_t before = bytes_read();
    assert_int_equal(auditlog_find(dir_fd, &q, &out, &next, &err), 0);
    assert_int_equal(next, ascending ? after + PAGE : after - PAGE);
    bytes_free(&out);
    return bytes_read() - before;
}

static void test_audit(void **state)
{
    (void)state;
    char dir[] = "/tmp/writ-pages-XXXXXX";
    struct auditlog a;
    struct audit_head head = {0};
    struct audit_entry e = {.time_ms = 1000000, .action = SLICE_LIT("apply")};
    struct bytes line = {0};
    struct err err;
    size_t cost[2];
    assert_non_null(mkdtemp(dir));
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(auditlog_open(&a, dir_fd, &err), 0);
    for (uint64_t size = 4000, i = 0; i < 2; size *= 10, i++) {
        while (head.seq < size) {
            bytes_clear(&line);
            audit_append(&head, &e, &line);
            auditlog_append(&a, head.seq, bytes_slice(&line));
        }
        cost[i] = audit_page(dir_fd, 100, false) + audit_page(dir_fd, (int64_t)size - 100, true);
    }
    assert_in_range(cost[1], 1, 2 * cost[0]);
    bytes_free(&line);
    auditlog_close(&a);
    assert_int_equal(unlinkat(dir_fd, AUDITLOG_PATH, 0), 0);
    assert_int_equal(unlinkat(dir_fd, "audit", AT_REMOVEDIR), 0);
    close(dir_fd);
    assert_int_equal(rmdir(dir), 0);
}

struct pages {
    int64_t size;
    size_t cost[3];
    int64_t next[3];
    sem_t done;
};

static int count_step(void *arg)
{
    ++*(size_t *)arg;
    return 0;
}

/* On the ledger's thread: a page in the middle of each list. */
static void read_pages(void *arg, struct ledger *l)
{
    struct pages *p = arg;
    struct ledger_query all = {.after = p->size / 2, .limit = PAGE}, of_topic = all;
    struct refusals_query refused = {.after = p->size / 2, .limit = PAGE};
    struct bytes out = {0};
    struct err err;
    sqlite3 *db;
    of_topic.topic = SLICE_LIT("t");
    (void)ledger_db(l, &db, &err);
    sqlite3_progress_handler(db, 1, count_step, &p->cost[0]);
    (void)ledger_find(l, &all, &out, &p->next[0], &err);
    sqlite3_progress_handler(db, 1, count_step, &p->cost[1]);
    (void)ledger_find(l, &of_topic, &out, &p->next[1], &err);
    sqlite3_progress_handler(db, 1, count_step, &p->cost[2]);
    (void)refusals_find(ledger_refusals(l), &refused, &out, &p->next[2], &err);
    sqlite3_progress_handler(db, 0, NULL, NULL);
    bytes_free(&out);
    sem_post(&p->done);
}

static struct pages measure(struct ledger *l, int64_t size)
{
    struct pages p = {.size = size};
    sem_init(&p.done, 0, 0);
    assert_true(ledger_run(l, read_pages, &p));
    sem_wait(&p.done);
    sem_destroy(&p.done);
    return p;
}

static void test_rejections_and_refusals(void **state)
{
    (void)state;
    struct ledger_config config = {.path = ":memory:", .rows_max = 10000, .age_max_ms = INT64_MAX};
    struct ledger *l;
    struct err err;
    struct pages small = {0}, large = {0};
    assert_int_equal(ledger_start(&l, &config, &err), 0);
    for (int64_t i = 1; i <= 2000; i++) {
        int64_t time_ms = i * REFUSALS_BUCKET_MS;
        char target[32];
        (void)snprintf(target, sizeof target, "User/u%d", (int)i);
        ledger_add(l, &(struct rejection){.time_ms = time_ms, .topic = SLICE_LIT("t"), .count = 1});
        refusals_add(ledger_refusals(l),
                     &(struct refusal){.time_ms = time_ms, .target = slice_str(target)});
        if (i % 200 == 0) /* this also writes what waits */
            large = measure(l, i);
        if (i == 200)
            small = measure(l, i);
    }
    large = measure(l, large.size);
    for (size_t k = 0; k < 3; k++) {
        assert_int_equal(large.next[k], 1000 - PAGE);
        assert_in_range(large.cost[k], 1, small.cost[k]);
    }
    ledger_stop(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_audit),
                                       cmocka_unit_test(test_rejections_and_refusals)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
