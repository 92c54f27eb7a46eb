/* The index of the audit log agrees with a scan, and reads only the entries that it returns. The
 * ledger's thread has no tasks, so the test can use its database. */
#include "auditstore/audit_index.h"
#include "auditstore/ledger.h"

#include <fcntl.h>
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static struct indexed_log {
    char dir[32];
    int dir_fd;
    struct auditlog log;
    struct audit_head head;
    struct ledger *ledger;
    struct err err;
} fx;

static void add_entries(int n, const char *id, const char *detail)
{
    struct audit_entry e = {.time_ms = 1000,
                            .action = SLICE_LIT("apply"),
                            .correlation_id = slice_str(id),
                            .detail_json = slice_str(detail)};
    struct bytes line = {0};
    for (int i = 0; i < n; i++) {
        bytes_clear(&line);
        audit_append(&fx.head, &e, &line);
        auditlog_append(&fx.log, fx.head.seq, bytes_slice(&line));
    }
    bytes_free(&line);
}

static int open_log(void **state)
{
    (void)state;
    fx = (struct indexed_log){.dir = "/tmp/writ-index-XXXXXX"};
    assert_non_null(mkdtemp(fx.dir));
    fx.dir_fd = open(fx.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(auditlog_open(&fx.log, fx.dir_fd, &fx.err), 0);
    add_entries(3, "a\"b", "{" AUDIT_PRODUCER_PREFIX "p\"}");
    add_entries(50, "other", "{" AUDIT_PRODUCER_PREFIX "p2\"}");
    return ledger_start(&fx.ledger, &(struct ledger_config){.path = ":memory:"}, &fx.err);
}

static int remove_log(void **state)
{
    (void)state;
    ledger_stop(fx.ledger);
    auditlog_close(&fx.log);
    assert_int_equal(unlinkat(fx.dir_fd, AUDITLOG_PATH, 0), 0);
    assert_int_equal(unlinkat(fx.dir_fd, "audit", AT_REMOVEDIR), 0);
    close(fx.dir_fd);
    return rmdir(fx.dir);
}

static void assert_agrees_with_scan(bool ascending)
{
    struct trace_id_spellings ids;
    trace_id_spell(SLICE_LIT("a\"b"), &ids);
    struct auditlog_query q = {
        .correlation_ids = &ids, .after = -1, .ascending = ascending, .limit = 2};
    struct bytes indexed = {0}, scanned = {0};
    do {
        int64_t next;
        assert_int_equal(audit_index_find(fx.ledger, fx.dir_fd, &q, &indexed, &next, &fx.err), 0);
        q.after = next;
    } while (q.after >= 0);
    do {
        int64_t next;
        assert_int_equal(auditlog_find(fx.dir_fd, &q, &scanned, &next, &fx.err), 0);
        q.after = next;
    } while (q.after >= 0);
    assert_true(scanned.n > 0);
    assert_string_equal(bytes_cstr(&indexed), bytes_cstr(&scanned));
    bytes_free(&indexed);
    bytes_free(&scanned);
}

static int count_entry(void *arg, const struct audit_head *before, struct slice line,
                       struct err *err)
{
    struct audit_head at = *before;
    ++*(int *)arg;
    return audit_check(&at, line, err);
}

static bool selects(void)
{
    const struct audit_lookup lookup = {audit_term(AUDIT_BY_PRODUCER, SLICE_LIT("p")), 0};
    int n = 0;
    struct audit_selection s = {.lookup = &lookup,
                                .lookups_n = 1,
                                .limit = 2,
                                .last_seq = fx.head.seq,
                                .take = count_entry,
                                .arg = &n};
    if (!audit_index_select(fx.ledger, fx.dir_fd, &s))
        return false;
    assert_true(n == 2 && s.omitted == 1);
    assert_memory_equal(s.head.hash, fx.head.hash, AUDIT_HASH_BYTES);
    return true;
}

static size_t thread_bytes_read(void)
{
    char line[64];
    FILE *f = fopen("/proc/thread-self/io", "re");
    if (f == NULL)
        skip();
    assert_non_null(fgets(line, sizeof line, f));
    (void)fclose(f);
    return strtoull(line + strlen("rchar:"), NULL, 10);
}

static void test_cost_is_constant(void **state)
{
    struct trace_id_spellings ids;
    trace_id_spell(SLICE_LIT("absent"), &ids);
    const struct auditlog_query q = {.correlation_ids = &ids, .after = -1, .limit = 1};
    struct bytes out = {0};
    int64_t next;
    (void)state;
    add_entries(8000, "other", "{}"); /* several steps */
    assert_true(selects());
    add_entries(1, "a\"b", "{}");
    size_t before = thread_bytes_read();
    assert_true(selects());
    assert_int_equal(audit_index_find(fx.ledger, fx.dir_fd, &q, &out, &next, &fx.err), 0);
    assert_in_range(thread_bytes_read() - before, 0, fx.log.size_bytes / 4);
    assert_agrees_with_scan(true);
    assert_agrees_with_scan(false);
}

static void test_altered_entry(void **state)
{
    const off_t year = sizeof "{\"seq\":1,\"time\":\"" - 1;
    (void)state;
    assert_true(selects());
    assert_int_equal(pwrite(fx.log.fd, "2", 1, year), 1);
    assert_false(selects());
    assert_false(selects()); /* nor can the index be rebuilt */
    assert_agrees_with_scan(false);
    assert_int_equal(pwrite(fx.log.fd, "1", 1, year), 1);
    assert_true(selects());
}

static void test_replaced_log(void **state)
{
    (void)state;
    assert_true(selects());
    assert_int_equal(ftruncate(fx.log.fd, 0), 0);
    auditlog_close(&fx.log);
    assert_int_equal(auditlog_open(&fx.log, fx.dir_fd, &fx.err), 0);
    fx.head = (struct audit_head){0};
    add_entries(60, "other", "{}");
    add_entries(3, "a\"b", "{" AUDIT_PRODUCER_PREFIX "p\"}");
    assert_agrees_with_scan(true);
    assert_true(selects());
}

static void test_full_disk(void **state)
{
    sqlite3 *db;
    (void)state;
    assert_true(selects());
    assert_int_equal(ledger_db(fx.ledger, &db, &fx.err), 0);
    assert_int_equal(sqlite3_exec(db, "PRAGMA max_page_count=1", NULL, NULL, NULL), SQLITE_OK);
    add_entries(300, "other", "{}");
    add_entries(1, "a\"b", "{}");
    assert_false(selects());
    assert_agrees_with_scan(true);
    assert_int_equal(sqlite3_exec(db, "PRAGMA max_page_count=9999", NULL, NULL, NULL), SQLITE_OK);
    assert_true(selects());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_cost_is_constant, open_log, remove_log),
        cmocka_unit_test_setup_teardown(test_altered_entry, open_log, remove_log),
        cmocka_unit_test_setup_teardown(test_replaced_log, open_log, remove_log),
        cmocka_unit_test_setup_teardown(test_full_disk, open_log, remove_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
