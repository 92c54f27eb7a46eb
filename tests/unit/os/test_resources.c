/* The limits of control groups, from directories that look like /proc and /sys. */
#include "os/resources.h"

#include <ftw.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static int remove_entry(const char *path, const struct stat *s, int type, struct FTW *at)
{
    (void)s;
    (void)type;
    (void)at;
    return remove(path);
}

/* `files` has pairs of a path and its contents, and ends with NULL. Returns the bytes of sockets.
 */
static int64_t expect(const char *const *files, int64_t cpus, int64_t memory_bytes)
{
    char root[] = "/tmp/writ-cgroup-XXXXXX", path[256];
    assert_non_null(mkdtemp(root));
    for (; *files != NULL; files += 2) {
        (void)snprintf(path, sizeof path, "%s/%s", root, files[0]);
        for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/')) != NULL;) {
            *slash = '\0';
            (void)mkdir(path, 0700);
            *slash = '/';
        }
        FILE *f = fopen(path, "w");
        assert_true(f != NULL && fputs(files[1], f) >= 0 && fclose(f) == 0);
    }
    struct resource_limits limits = resources_limits(root);
    int64_t socket_bytes = resources_socket_bytes(root);
    assert_int_equal(nftw(root, remove_entry, 8, FTW_DEPTH), 0);
    assert_int_equal(limits.cpus, cpus);
    assert_int_equal(limits.memory_bytes, memory_bytes);
    return socket_bytes;
}

static void test_socket_buffers(void **state)
{
    static const char *const groups[] = {"0::/pod\n", "0::/\n", "0::/of/the/host\n",
                                         "4:memory:/\n"};
    static const int64_t bytes[] = {4096, 8192, 8192, 0};
    (void)state;
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++) {
        const char *files[] = {"proc/self/cgroup",
                               groups[i],
                               "sys/fs/cgroup/pod/memory.stat",
                               "anon 1\nsock 4096\n",
                               "sys/fs/cgroup/memory.stat",
                               "anon 1\nsock 8192\n",
                               NULL};
        assert_int_equal(expect(files, 0, 0), bytes[i]);
    }
}

static void test_version_2(void **state)
{
    (void)state;
    expect((const char *[]){NULL}, 0, 0);
    expect((const char *[]){"proc/self/cgroup", "0::/\n", "sys/fs/cgroup/cpu.max", "max 100000\n",
                            "sys/fs/cgroup/memory.max", "max\n", NULL},
           0, 0);
    expect((const char *[]){"proc/self/cgroup", "0::/\n", "sys/fs/cgroup/cpu.max", "50000 100000\n",
                            "sys/fs/cgroup/memory.max", "268435456\n", NULL},
           1, 268435456);
    expect((const char *[]){"proc/self/cgroup", "0::/pod/a:b\n", "sys/fs/cgroup/pod/cpu.max",
                            "250000 100000\n", "sys/fs/cgroup/pod/a:b/cpu.max", "800000 100000\n",
                            "sys/fs/cgroup/pod/memory.max", "2000\n",
                            "sys/fs/cgroup/pod/a:b/memory.high", "1000\n", NULL},
           3, 1000);
}

static void test_version_1(void **state)
{
    static const char groups[] = "4:memory:/docker/1\n2:cpu,cpuacct:/docker/1\n0::/\n";
    (void)state;
    expect((const char *[]){"proc/self/cgroup", groups,
                            "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "200000\n",
                            "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n",
                            "sys/fs/cgroup/memory/memory.limit_in_bytes", "4096\n", NULL},
           2, 4096);
    expect((const char *[]){"proc/self/cgroup", groups,
                            "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n",
                            "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n",
                            "sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n",
                            NULL},
           0, 0);
    /* The limit is on an ancestor that the container cannot see. */
    expect((const char *[]){"proc/self/cgroup", groups, "sys/fs/cgroup/memory/memory.stat",
                            "rss 1\nhierarchical_memory_limit 8192\n", NULL},
           0, 8192);
    expect((const char *[]){"proc/self/cgroup", groups, "sys/fs/cgroup/memory/memory.stat",
                            "hierarchical_memory_limit 9223372036854771712\n", NULL},
           0, 0);
}

static void test_affinity(void **state)
{
    cpu_set_t one;
    (void)state;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(resources_cpus(), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_socket_buffers), cmocka_unit_test(test_version_2),
        cmocka_unit_test(test_version_1), cmocka_unit_test(test_affinity)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
