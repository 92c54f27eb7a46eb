/* The space of a volume, as file systems report it. */
#include "disk/volume.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/statvfs.h>

#include <cmocka.h>

static const struct statvfs *reported;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
__typeof__(fstatvfs) __wrap_fstatvfs;

int __wrap_fstatvfs(int fd, struct statvfs *out)
{
    (void)fd;
    if (!reported)
        return -1;
    *out = *reported;
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static struct volume_space space_of(fsblkcnt_t blocks, fsblkcnt_t unused, fsblkcnt_t available)
{
    struct statvfs v = {
        .f_frsize = 1000, .f_blocks = blocks, .f_bfree = unused, .f_bavail = available};
    struct volume_space space;
    reported = &v;
    assert_true(volume_measure(-1, &space));
    reported = NULL;
    return space;
}

static void test_the_reserve_is_what_is_unused_but_not_available(void **state)
{
    (void)state;
    struct volume_space space = space_of(100, 90, 20);
    assert_int_equal(space.total_bytes, 100000);
    assert_int_equal(space.reserved_bytes, 70000);
    assert_int_equal(space.free_bytes, 20000);
    assert_int_equal(space_of(100, 3, 0).reserved_bytes, 3000);
}

static void test_inconsistent_numbers_give_no_reserve(void **state)
{
    (void)state;
    assert_int_equal(space_of(100, 0, 20).reserved_bytes, 0);
    assert_int_equal(space_of(100, 500, 20).reserved_bytes, 0);
    assert_false(volume_measure(-1, &(struct volume_space){0}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_reserve_is_what_is_unused_but_not_available),
        cmocka_unit_test(test_inconsistent_numbers_give_no_reserve),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
