/* Files have their descriptors before connections. */
#include "disk/descriptors.h"
#include "disk/fdcache.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

static void test_share(void **state)
{
    (void)state;
    struct descriptors all = descriptors_share(10000 + 4096, 10000);
    assert_int_equal(all.clients, 10000); /* what the node asks the system for is enough */
    assert_int_equal(descriptors_share(1 << 20, 1000000).clients, 1000000);
    for (uint32_t limit = 160; limit < 20000; limit += 20) {
        struct descriptors d = descriptors_share(limit, 10000), more;
        more = descriptors_share(limit + 20, 10000);
        assert_true(d.clients > 0 && d.clients + d.files + 64 <= limit);
        assert_true(d.clients >= limit / 8 || d.clients == 10000);
        assert_true(more.files >= d.files);
    }
    assert_int_equal(descriptors_share(1, 10000).clients, 1);
    descriptors_set_files(descriptors_share(300, 10000).files);
    assert_in_range(descriptors_of_cache(512), 2, 50);
    descriptors_set_files(all.files);
    assert_int_equal(descriptors_of_cache(512), 512);
}

/* Others have taken all that were free: a cache opens what it needs in the place of what it keeps.
 */
static void test_a_cache_gives_way(void **state)
{
    (void)state;
    char dir[] = "/tmp/writ-descriptors-XXXXXX", name[16];
    struct fdcache cache;
    struct rlimit before, few;
    assert_non_null(mkdtemp(dir));
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY), taken[64], n = 0;
    fdcache_init(&cache, dir_fd, O_RDWR | O_CREAT, 100);
    for (int i = 0; i < 10; i++) {
        snprintf(name, sizeof name, "%d", i);
        struct fdcache_file *f = fdcache_get(&cache, name, 0);
        assert_non_null(f);
        fdcache_put(f);
    }
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = (struct rlimit){.rlim_cur = 64, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    while (n < 64 && (taken[n] = dup(0)) >= 0)
        n++;
    struct fdcache_file *next = fdcache_get(&cache, "next", 0);
    while (n)
        close(taken[--n]);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_non_null(next);
    fdcache_put(next);
    fdcache_free(&cache);
    for (int i = 0; i < 10; i++) {
        snprintf(name, sizeof name, "%d", i);
        unlinkat(dir_fd, name, 0);
    }
    unlinkat(dir_fd, "next", 0);
    close(dir_fd);
    rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_share),
        cmocka_unit_test(test_a_cache_gives_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
