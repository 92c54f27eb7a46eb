/* Small writes to segments are made by the thread of their journal group, in their own order. */
#include "runtime/internal.h"

#include "base/mem.h"
#include "runtime/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static struct runtime *rt;
static struct files_root root;
static char directory[64];
static uint64_t ops_n;

static void on_fatal(void *arg, const char *message)
{
    (void)arg;
    fail_msg("%s", message);
}

static int setup(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/writ-lending-XXXXXX");
    assert_non_null(mkdtemp(directory));
    root.dir_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    ops_n = 0;
    rt = MEM_NEW(struct runtime);
    rt->config.root = &root;
    rt->config.hooks.fatal = on_fatal;
    assert_int_equal(inbox_open(&rt->inbox, &rt->loop, runtime_receive, rt, NULL), 0);
    return runtime_start_writers(rt, NULL);
}

static int teardown(void **state)
{
    (void)state;
    for (int q = 0; q < DISK_QUEUES_N; q++) {
        writer_stop(rt->writer[q]);
        writer_free(rt->writer[q]);
        mem_free(rt->batch[q].op);
    }
    inbox_end(&rt->inbox);
    mem_free(rt->result);
    mem_free(rt);
    (void)unlinkat(root.dir_fd, "segment", 0);
    (void)unlinkat(root.dir_fd, "journal", 0);
    (void)close(root.dir_fd);
    return rmdir(directory);
}

static void add(enum disk_queue queue, enum disk_op_kind kind, const char *path, size_t size_bytes)
{
    static const uint8_t zeros[LENT_MAX_BYTES + 1];
    struct disk_batch *b = &rt->batch[queue];
    struct disk_ops ops = {b->op, b->n, b->cap};
    struct disk_op *op = disk_ops_add(&ops, queue, kind, path);
    op->id = ++ops_n;
    if (size_bytes)
        disk_op_add_part(op, NULL, slice_of(zeros, size_bytes));
    *b = (struct disk_batch){.op = ops.op, .n = ops.n, .cap = ops.cap};
}

static void submit(void)
{
    runtime_lend_writes(rt);
    for (int q = 0; q < DISK_QUEUES_N; q++)
        runtime_submit(rt, (enum disk_queue)q);
}

static void wait_for_results(size_t n)
{
    while (rt->results_n < n)
        (void)uv_run(&rt->loop, UV_RUN_ONCE);
}

static uint64_t written_by(enum disk_queue queue)
{
    return writer_stats(rt->writer[queue])->written_bytes;
}

static void test_a_removal_waits_for_a_lent_write(void **state)
{
    (void)state;
    add(DISK_FILES, DISK_WRITE, "segment", 100);
    add(DISK_JOURNAL_SYNC, DISK_WRITE, "journal", 4096);
    add(DISK_JOURNAL_SYNC, DISK_SYNC, "journal", 0);
    submit();
    add(DISK_FILES, DISK_REMOVE, "segment", 0);
    submit();
    assert_int_equal(rt->batch[DISK_FILES].n, 1);
    wait_for_results(3);
    submit();
    wait_for_results(4);
    for (size_t i = 0; i < 4; i++)
        assert_true(rt->result[i].id == i + 1 && rt->result[i].status == 0);
    assert_int_equal(written_by(DISK_JOURNAL_SYNC), 100);
    assert_int_equal(faccessat(root.dir_fd, "segment", F_OK, 0), -1);
}

static void test_no_write_overtakes_the_segments_thread(void **state)
{
    (void)state;
    struct writer_stats *files = (struct writer_stats *)writer_stats(rt->writer[DISK_FILES]);
    files->queued++; /* as if an earlier operation were slow */
    add(DISK_FILES, DISK_WRITE, "segment", 100);
    add(DISK_JOURNAL, DISK_WRITE_SYNC, "journal", 4096);
    submit();
    wait_for_results(2);
    assert_int_equal(written_by(DISK_FILES), 100);
}

static void test_a_large_write_runs_beside_the_journal(void **state)
{
    (void)state;
    add(DISK_FILES, DISK_WRITE, "segment", LENT_MAX_BYTES + 1);
    add(DISK_JOURNAL, DISK_WRITE_SYNC, "journal", 4096);
    submit();
    wait_for_results(2);
    assert_int_equal(written_by(DISK_JOURNAL), 0);
}

static void test_a_failed_lent_write_is_no_failure_of_the_journal(void **state)
{
    (void)state;
    add(DISK_FILES, DISK_WRITE, "absent/segment", 100);
    add(DISK_JOURNAL, DISK_WRITE_SYNC, "journal", 4096);
    submit();
    wait_for_results(2);
    assert_int_equal(written_by(DISK_JOURNAL), 100);
    assert_int_equal(rt->result[0].status, -ENOENT);
    assert_int_equal(rt->result[1].status, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_removal_waits_for_a_lent_write),
        TEST(test_no_write_overtakes_the_segments_thread),
        TEST(test_a_large_write_runs_beside_the_journal),
        TEST(test_a_failed_lent_write_is_no_failure_of_the_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
