/* Writes and reads past the page cache: the bytes are those of ordinary ones, whatever the file
 * system answers. The linker wraps pwritev. */
#include "base/mem.h"
#include "disk/files.h"
#include "disk/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cmocka.h>

enum { PAGE = DIRECT_ALIGN_BYTES, ALL = 2 * BYPASS_STAGE_BYTES + 8 * PAGE };

static char dir[32];
static struct files_root root;
static struct files files;
static uint8_t *bytes, *got;
static int direct_error;   /* of direct writes; 0: none */
static size_t direct_most; /* that one of them takes; 0: all */
static size_t direct_n;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
__typeof__(pwritev) __real_pwritev, __wrap_pwritev;

ssize_t __wrap_pwritev(int fd, const struct iovec *iov, int n, off_t offset)
{
    if (!(fcntl(fd, F_GETFL) & O_DIRECT)) {
        return __real_pwritev(fd, iov, n, offset);
    }
    direct_n++;
    assert_int_equal(n, 1);
    assert_int_equal(((uintptr_t)iov->iov_base | iov->iov_len | (size_t)offset) % PAGE, 0);
    if (direct_error) {
        errno = direct_error;
        return -1;
    }
    struct iovec less = *iov;
    less.iov_len = direct_most && direct_most < less.iov_len ? direct_most : less.iov_len;
    return __real_pwritev(fd, &less, 1, offset);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int set_up(void **state)
{
    (void)state;
    memcpy(dir, "bypass-XXXXXX", sizeof "bypass-XXXXXX"); /* /tmp may be in memory */
    assert_non_null(mkdtemp(dir));
    root.dir_fd = open(dir, O_RDONLY | O_DIRECTORY);
    files_init(&files, &root, 4);
    bytes = mem_alloc(ALL);
    got = mem_alloc(ALL);
    for (uint32_t i = 0; i < ALL; i++) {
        bytes[i] = (uint8_t)((i * 2654435761U) >> 24);
    }
    direct_error = 0;
    direct_most = direct_n = 0;
    return root.dir_fd < 0;
}

static int tear_down(void **state)
{
    (void)state;
    files_free(&files);
    mem_free(bytes);
    mem_free(got);
    unlinkat(root.dir_fd, "f", 0);
    close(root.dir_fd);
    return rmdir(dir);
}

/* bytes[from, to) to the same place of the file, in uneven parts, one of them empty. */
static int put(size_t from, size_t to, bool unread)
{
    struct disk_op op = {.kind = DISK_WRITE, .path = "f", .offset = from, .unread = unread};
    size_t third = (to - from) / 3;
    disk_op_add_part(&op, NULL, slice_of(bytes + from, third));
    disk_op_add_part(&op, NULL, SLICE_NULL);
    disk_op_add_part(&op, NULL, slice_of(bytes + from + third, to - from - third));
    int rc = files_execute(&files, &op);
    disk_op_release(&op);
    return rc;
}

/* As the page cache has it, and as the disk has. */
static void assert_file(size_t n)
{
    struct disk *d = &files.disk;
    for (int round = 0; round < 2; round++) {
        assert_int_equal(d->read(d, "f", 0, got, ALL), n);
        assert_true(memcmp(got, bytes, n) == 0);
        assert_int_equal(d->sync(d, "f"), 0);
        int fd = openat(root.dir_fd, "f", O_RDONLY);
        posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
        close(fd);
    }
}

static void need_direct(void)
{
    int fd = openat(root.dir_fd, "f", O_RDWR | O_CREAT | O_DIRECT, 0600);
    if (fd < 0) {
        skip();
    }
    close(fd);
}

static void test_any_ends(void **state)
{
    (void)state;
    static const size_t edge[] = {0, 1, PAGE - 1, PAGE, PAGE + 1};
    need_direct();
    for (size_t i = 0; i < 25; i++) {
        size_t from = edge[i / 5], to = (size_t)2 * PAGE + edge[i % 5];
        uint64_t before = files.bypass.bytes;
        assert_int_equal(files.disk.remove(&files.disk, "f"), 0);
        assert_int_equal(put(0, from, false), 0);
        assert_int_equal(put(from, to, true), 0);
        assert_int_equal(files.bypass.bytes - before, to / PAGE * PAGE - from);
        assert_int_equal(put(to, to + 10, false), 0); /* the descriptor is an ordinary one again */
        assert_file(to + 10);
    }
    assert_true(direct_n > 0);
}

/* In reserved space, where the last page is filled up and remembered; ordinary writes between. A
 * new file of the same name has other bytes. */
static void test_one_after_the_other(void **state)
{
    (void)state;
    static const size_t sizes[] = {5000, 100, 3092, PAGE, BYPASS_STAGE_BYTES + 77, 1, 9000};
    need_direct();
    for (unsigned cached = 0; cached < 128; cached = cached < 8 ? cached + 1 : cached * 2) {
        size_t at = 0;
        assert_int_equal(files.disk.remove(&files.disk, "f"), 0);
        assert_int_equal(files.disk.allocate(&files.disk, "f", ALL), 0);
        for (size_t i = 0; i < sizeof sizes / sizeof *sizes; at += sizes[i++]) {
            uint64_t before = files.bypass.bytes;
            bool unread = !(cached >> i & 1);
            memset(bytes + at, (int)(cached + i + 1), 1);
            assert_int_equal(put(at, at + sizes[i], unread), 0);
            assert_int_equal(files.bypass.bytes - before, unread ? sizes[i] : 0);
        }
        memset(bytes + at, 0, ALL - at);
        assert_file(ALL);
    }
}

/* A reader near the end brings the zeros of reserved space into memory. */
static void test_no_stale_pages(void **state)
{
    (void)state;
    need_direct();
    assert_int_equal(files.disk.allocate(&files.disk, "f", ALL), 0);
    assert_int_equal(files.disk.read(&files.disk, "f", 0, got, ALL), ALL);
    assert_int_equal(put(0, 100, false), 0);
    assert_int_equal(put(100, ALL - 100, true), 0);
    assert_int_equal(direct_n, 3); /* a stage at a time */
    assert_int_equal(put(ALL - 100, ALL, true), 0);
    assert_file(ALL);
}

static void test_short_writes(void **state)
{
    (void)state;
    need_direct();
    direct_most = (size_t)2 * PAGE;
    assert_int_equal(put(0, 30000, true), 0);
    assert_int_equal(direct_n, 4);
    assert_file(30000);
}

static void test_refused_goes_through_the_cache(void **state)
{
    (void)state;
    need_direct();
    direct_error = EINVAL;
    assert_int_equal(put(0, 30000, true), 0);
    assert_int_equal(put(30000, 60000, true), 0);
    assert_int_equal(direct_n, 1); /* asked once */
    assert_int_equal(files.bypass.bytes, 0);
    assert_file(60000);
}

static void test_failure_is_told(void **state)
{
    (void)state;
    need_direct();
    assert_int_equal(put(0, 100, false), 0);
    direct_error = ENOSPC;
    assert_int_equal(put(100, 30000, true), -ENOSPC);
    assert_int_equal(files.bypass.bytes, 0);
    assert_int_equal(put(100, 30000, false), 0); /* as the log tries it again */
    direct_error = 0;
    assert_int_equal(put(30000, 60000, true), 0);
    assert_true(files.bypass.bytes > 0);
    assert_file(60000);
}

static int64_t fetch(size_t from, size_t n)
{
    int fd = openat(root.dir_fd, "f", O_RDWR);
    int64_t rc = bypass_read(&files.bypass, fd, from, got, n);
    assert_false(fcntl(fd, F_GETFL) & O_DIRECT);
    close(fd);
    return rc;
}

static void test_reads(void **state)
{
    (void)state;
    enum { SIZE = BYPASS_STAGE_BYTES + 3 * PAGE + 5 };
    static const size_t edge[] = {0, 1, PAGE - 1, PAGE, PAGE + 1};
    need_direct();
    assert_int_equal(put(0, SIZE, false), 0);
    assert_int_equal(fetch(1, PAGE), -ENOTSUP); /* memory is faster */
    assert_file(SIZE);
    if (fetch(0, 1) == -ENOTSUP) {
        skip(); /* a file system that lives in memory */
    }
    for (size_t i = 0; i < 25; i++) { /* each finds that the one before brought nothing in */
        size_t from = edge[i / 5], n = (size_t)2 * PAGE + edge[i % 5];
        assert_int_equal(fetch(from, n), n);
        assert_memory_equal(got, bytes + from, n);
    }
    assert_int_equal(fetch(SIZE - 10, 10), 10);
    assert_memory_equal(got, bytes + SIZE - 10, 10);
    assert_int_equal(fetch(SIZE - 10, 11), -ENOTSUP);
    assert_int_equal(fetch(1, BYPASS_STAGE_BYTES), -ENOTSUP);
    assert_int_equal(fetch(0, BYPASS_STAGE_BYTES), BYPASS_STAGE_BYTES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_any_ends, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_one_after_the_other, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_stale_pages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_short_writes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_refused_goes_through_the_cache, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failure_is_told, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_reads, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
