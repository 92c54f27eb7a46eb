/* The audit log's file: appended, cut, applied again, searched both ways, verified. */
#include "auditstore/auditlog.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { RECORDS = 300 };

static char dir[64];
static int dir_fd;

static int set_up(void **state)
{
    (void)state;
    strcpy(dir, "/tmp/writ-audit-XXXXXX");
    assert_non_null(mkdtemp(dir));
    dir_fd = open(dir, O_RDONLY | O_DIRECTORY);
    return dir_fd < 0;
}

static int tear_down(void **state)
{
    (void)state;
    close(dir_fd);
    char cmd[96];
    snprintf(cmd, sizeof cmd, "rm -rf %s", dir);
    return system(cmd);
}

/* Record i; some are longer than the chunks that readers read. */
static void make(struct audit_head *head, int i, struct bytes *line)
{
    struct bytes detail = {0};
    bytes_add_u8(&detail, '"');
    for (int k = 0; k < (i % 50 == 7 ? 200000 : i % 13); k++)
        bytes_add_u8(&detail, 'd');
    bytes_add_u8(&detail, '"');
    struct audit_entry e = {.time_ms = 1000000 + i * 1000,
                            .principal = i % 3 ? SLICE_LIT("alice") : SLICE_LIT("bob"),
                            .action = i % 2 ? SLICE_LIT("apply") : SLICE_LIT("key.revoke"),
                            .target = SLICE_LIT("Topic/x"),
                            .result = SLICE_LIT("done"),
                            .correlation_id = SLICE_LIT("c"),
                            .catalogue_version = (uint64_t)i,
                            .detail_json = bytes_slice(&detail)};
    bytes_clear(line);
    audit_append(head, &e, line);
    bytes_free(&detail);
}

static void fill(struct auditlog *a, struct audit_head *head, int n)
{
    struct bytes line = {0};
    struct err err;
    assert_int_equal(auditlog_open(a, dir_fd, &err), 0);
    for (int i = 1; i <= n; i++) {
        make(head, i, &line);
        auditlog_append(a, head->seq, bytes_slice(&line));
    }
    bytes_free(&line);
    assert_false(a->damaged);
}

static bool verified(const struct audit_head *head)
{
    struct bytes out = {0};
    struct err err;
    bool ok;
    assert_int_equal(auditlog_verify(dir_fd, head, &ok, &out, &err), 0);
    assert_int_equal(strstr(bytes_cstr(&out), "\"ok\":true") != NULL, ok);
    bytes_free(&out);
    return ok;
}

/* After a crash the same records are applied again: none stands twice, a torn line is written anew.
 */
static void test_applied_again(void **state)
{
    (void)state;
    struct auditlog a;
    struct audit_head head = {0}, again = {0};
    struct bytes line = {0};
    struct err err;
    fill(&a, &head, RECORDS);
    uint64_t size = a.size_bytes;
    assert_true(verified(&head));
    assert_int_equal(ftruncate(a.fd, (off_t)size - 20), 0);
    auditlog_close(&a);
    assert_int_equal(auditlog_open(&a, dir_fd, &err), 0);
    assert_int_equal(a.last_seq, RECORDS - 1);
    for (int i = 1; i <= RECORDS; i++) {
        make(&again, i, &line);
        auditlog_append(&a, again.seq, bytes_slice(&line));
    }
    assert_false(a.damaged);
    assert_int_equal(a.size_bytes, size);
    assert_true(verified(&head));
    assert_int_equal(auditlog_sync(&a), 0);
    auditlog_close(&a);
    bytes_free(&line);
}

static void test_a_full_disk_makes_no_gap(void **state)
{
    (void)state;
    struct auditlog a;
    struct audit_head head = {0};
    struct bytes line = {0};
    struct err err;
    assert_int_equal(auditlog_open(&a, dir_fd, &err), 0);
    int file = a.fd, full = open("/dev/full", O_RDWR | O_CLOEXEC);
    assert_true(full >= 0);
    for (int i = 1; i <= 5; i++) {
        a.fd = i == 3 || i == 4 ? full : file;
        make(&head, i, &line);
        auditlog_append(&a, head.seq, bytes_slice(&line));
        assert_int_equal(a.waiting.n > 0, a.fd == full);
    }
    assert_false(a.damaged);
    assert_true(verified(&head));
    a.fd = full;
    make(&head, 6, &line);
    auditlog_append(&a, head.seq, bytes_slice(&line));
    assert_int_equal(auditlog_write(&a), -ENOSPC);
    a.fd = file;
    assert_int_equal(auditlog_sync(&a), 0); /* a snapshot follows, and takes the place of entries */
    assert_true(verified(&head));
    assert_false(a.damaged);
    a.fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    make(&head, 7, &line);
    auditlog_append(&a, head.seq, bytes_slice(&line));
    assert_true(a.damaged); /* a full disk has an alarm of its own, other faults have none */
    close(a.fd);
    a.fd = file;
    close(full);
    auditlog_close(&a);
    bytes_free(&line);
}

static void test_gap_is_told(void **state)
{
    (void)state;
    struct auditlog a;
    struct audit_head head = {0};
    struct bytes line = {0};
    struct err err;
    assert_int_equal(auditlog_open(&a, dir_fd, &err), 0);
    for (int i = 1; i <= 5; i++) {
        make(&head, i, &line);
        if (i != 3)
            auditlog_append(&a, head.seq, bytes_slice(&line));
    }
    assert_true(a.damaged);
    assert_false(verified(&head));
    auditlog_close(&a);
    bytes_free(&line);
}

/* Any changed byte of any record is found. */
static void test_tampering(void **state)
{
    (void)state;
    struct auditlog a;
    struct audit_head head = {0};
    fill(&a, &head, 6);
    for (uint64_t at = 0; at < a.size_bytes; at += 37) {
        uint8_t old, new;
        assert_int_equal(pread(a.fd, &old, 1, (off_t)at), 1);
        new = old ^ 1;
        assert_int_equal(pwrite(a.fd, &new, 1, (off_t)at), 1);
        assert_false(verified(&head));
        assert_int_equal(pwrite(a.fd, &old, 1, (off_t)at), 1);
    }
    assert_true(verified(&head));
    /* A file that was rewritten whole, with a right chain of its own. */
    struct audit_head other = {0};
    struct bytes line = {0};
    assert_int_equal(ftruncate(a.fd, 0), 0);
    a.size_bytes = a.last_seq = 0;
    for (int i = 1; i <= 6; i++) {
        make(&other, i + 1, &line);
        auditlog_append(&a, other.seq, bytes_slice(&line));
    }
    assert_true(verified(&other));
    assert_false(verified(&head));
    auditlog_close(&a);
    bytes_free(&line);
}

static int count(struct slice page)
{
    int n = 0;
    static const char mark[] = "{\"seq\":";
    for (size_t i = 0; i + sizeof mark <= page.n; i++)
        n += memcmp(page.p + i, mark, sizeof mark - 1) == 0;
    return n;
}

/* Walks all pages of a query; how many records matched. */
static int walk(struct auditlog_query q)
{
    int total = 0, pages = 0;
    q.after = -1;
    do {
        struct bytes out = {0};
        struct err err;
        int64_t next;
        assert_int_equal(auditlog_find(dir_fd, &q, &out, &next, &err), 0);
        int n = count(bytes_slice(&out));
        assert_true(n <= q.limit);
        total += n;
        q.after = next;
        bytes_free(&out);
        assert_true(++pages < 1000);
    } while (q.after >= 0);
    return total;
}

static void test_find(void **state)
{
    (void)state;
    struct auditlog a;
    struct audit_head head = {0};
    fill(&a, &head, RECORDS);
    for (int ascending = 0; ascending < 2; ascending++) {
        for (int32_t limit = 1; limit < 400; limit = 3 * limit + 1) {
            struct auditlog_query q = {.ascending = ascending, .limit = limit};
            assert_int_equal(walk(q), RECORDS);
        }
        struct auditlog_query q = {.ascending = ascending, .limit = 17};
        struct trace_id_spellings ids;
        q.correlation_ids = &ids;
        trace_id_spell(SLICE_LIT(""), &ids);
        assert_int_equal(walk(q), 0);
        trace_id_spell(SLICE_LIT("c"), &ids);
        q.principal = SLICE_LIT("bob");
        assert_int_equal(walk(q), RECORDS / 3);
        q.action = SLICE_LIT("apply");
        assert_int_equal(walk(q), RECORDS / 6);
        q.since_ms = 1000000 + 150 * 1000;
        q.until_ms = 1000000 + 200 * 1000;
        assert_int_equal(walk(q), 8); /* multiples of 3, odd, 150 to 199 */
        q.target = SLICE_LIT("nothing");
        assert_int_equal(walk(q), 0);
    }
    /* The newest first. */
    struct auditlog_query q = {.after = -1, .limit = 1};
    struct bytes out = {0};
    struct err err;
    int64_t next;
    assert_int_equal(auditlog_find(dir_fd, &q, &out, &next, &err), 0);
    assert_non_null(strstr(bytes_cstr(&out), "{\"seq\":300,"));
    bytes_free(&out);
    auditlog_close(&a);
}

/* What came in a set of documents is found by each of them, not only by a record's one target. */
static void test_find_target(void **state)
{
    static const struct {
        const char *target;
        int found;
    } wanted[] = {{"Topic/a", 2},    {"Topic/b", 1}, {"Team/b", 1}, {"Team/a", 0},
                  {"Topic/", 0},     {"a", 2},       {"", 1},       {"Key/shop/k1", 2},
                  {"Key/shop/k", 0}, {"Key/k1", 0},  {"/", 0}};
    static const struct {
        const char *target, *detail;
    } made[] = {
        {"", "{\"changes\":[{\"kind\":\"Topic\",\"name\":\"a\"},"
             "{\"kind\":\"Team\",\"name\":\"b\"},{\"kind\":1}],"
             "\"impact\":[{\"code\":\"key.added\",\"kind\":\"Producer\",\"name\":\"shop\","
             "\"detail\":\"the key shop/k1\"}]}"},
        {"Topic/a", "{\"changes\":[{\"kind\":\"Topic\",\"name\":\"a\"}]}"},
        {"Topic/b", "null"},
        {"Key/shop/k1", "{\"changes\":7}"},
    };
    (void)state;
    struct auditlog a;
    struct audit_head head = {0};
    struct bytes line = {0};
    struct err err;
    assert_int_equal(auditlog_open(&a, dir_fd, &err), 0);
    for (size_t i = 0; i < sizeof made / sizeof made[0]; i++) {
        struct audit_entry e = {.time_ms = 1000000,
                                .principal = SLICE_LIT("alice"),
                                .action = SLICE_LIT("apply"),
                                .target = slice_str(made[i].target),
                                .result = SLICE_LIT("done"),
                                .detail_json = slice_str(made[i].detail)};
        bytes_clear(&line);
        audit_append(&head, &e, &line);
        auditlog_append(&a, head.seq, bytes_slice(&line));
    }
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
        struct auditlog_query q = {.limit = 10, .target = slice_str(wanted[i].target)};
        if (walk(q) != wanted[i].found)
            fail_msg("%s: %d records, not %d", wanted[i].target, walk(q), wanted[i].found);
    }
    bytes_free(&line);
    auditlog_close(&a);
}

/* Records that another node's file has are taken over in pieces, each checked against the chain. */
static void test_fetched(void **state)
{
    (void)state;
    struct auditlog a, b = {.fd = -1};
    struct audit_head head = {0}, part = {0};
    struct bytes piece = {0}, line = {0};
    struct err err;
    fill(&a, &head, RECORDS);
    auditlog_close(&a);
    assert_int_equal(auditlog_range(dir_fd, 1, SIZE_MAX, &piece, &err), 0);
    assert_int_equal(renameat(dir_fd, AUDITLOG_PATH, dir_fd, "whole"), 0);

    fill(&b, &part, 10); /* the same first records; then a snapshot skips to the end */
    const uint8_t *at = piece.p, *end = piece.p + piece.n;
    for (int i = 1; at < end; i++) {
        const uint8_t *nl = memchr(at, '\n', (size_t)(end - at));
        assert_non_null(nl);
        struct slice record = slice_of(at, (size_t)(nl - at));
        if (i == 200) { /* changed on the way */
            bytes_add_slice(&line, record);
            line.p[record.n / 2] ^= 1;
            assert_true(auditlog_fill(&b, bytes_slice(&line), &err) < 0);
        }
        if (i == 150) /* out of order */
            assert_true(auditlog_fill(&b, slice_of(piece.p, 0), &err) < 0);
        if (i > 10)
            assert_int_equal(auditlog_fill(&b, record, &err), 0);
        at = nl + 1;
    }
    assert_int_equal(b.last_seq, RECORDS);
    assert_true(verified(&head));

    /* From anywhere, and no more than asked for. */
    for (uint64_t from = 1; from <= RECORDS; from += 23) {
        char want[40];
        bytes_clear(&piece);
        assert_int_equal(auditlog_range(dir_fd, from, 1, &piece, &err), 0);
        snprintf(want, sizeof want, "{\"seq\":%d,", (int)from);
        assert_true(slice_starts(bytes_slice(&piece), slice_str(want)));
        assert_ptr_equal(memchr(piece.p, '\n', piece.n), piece.p + piece.n - 1);
    }
    bytes_clear(&piece);
    assert_int_equal(auditlog_range(dir_fd, RECORDS + 1, 100, &piece, &err), 0);
    assert_int_equal(piece.n, 0);
    bytes_free(&piece);
    bytes_free(&line);
    auditlog_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_applied_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_full_disk_makes_no_gap, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_gap_is_told, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_tampering, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_find, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_find_target, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_fetched, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
