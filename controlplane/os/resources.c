#include "os/resources.h"

#include "os/files.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { PATH_BYTES = 4096, TEXT_MAX_BYTES = 64 * 1024 };

/* Version 1 reports the absence of a memory limit as a number near INT64_MAX. */
static const int64_t unlimited_from = INT64_C(1) << 62;

/* Reads up to two numbers. "max", -1 and a missing file all give 0. */
static void read_numbers(const char *directory, const char *name, int64_t out[2])
{
    struct bytes path = {0}, text = {0};
    struct err err;
    out[0] = out[1] = 0;
    bytes_printf(&path, "%s/%s", directory, name);
    if (file_read(bytes_cstr(&path), TEXT_MAX_BYTES, &text, &err) == 0) {
        const char *at = bytes_cstr(&text);
        for (size_t i = 0; i < 2; i++) {
            char *end;
            int64_t n = strtoll(at, &end, 10);
            out[i] = n > 0 && n < unlimited_from ? n : 0;
            at = end;
        }
    }
    bytes_free(&path);
    bytes_free(&text);
}

/* Reads a line of the form "KEY NUMBER". `key` begins with a newline and ends with a space. */
static bool read_statistic(const char *path, const char *key, int64_t *out)
{
    struct bytes text = {0};
    struct err err;
    bytes_add_u8(&text, '\n');
    (void)file_read(path, TEXT_MAX_BYTES, &text, &err);
    const char *at = strstr(bytes_cstr(&text), key);
    if (at != NULL)
        *out = strtoll(at + strlen(key), NULL, 10);
    bytes_free(&text);
    return at != NULL;
}

static void lower(int64_t *limit, int64_t to)
{
    if (to > 0 && (*limit == 0 || to < *limit))
        *limit = to;
}

/* Version 1 also shows the limit of ancestors that are not mounted in the container. */
static int64_t read_inherited_bytes(const char *directory)
{
    struct bytes path = {0};
    int64_t bytes = 0;
    bytes_printf(&path, "%s/memory.stat", directory);
    (void)read_statistic(bytes_cstr(&path), "\nhierarchical_memory_limit ", &bytes);
    bytes_free(&path);
    return bytes < unlimited_from ? bytes : 0;
}

static void read_group(const char *directory, struct resource_limits *out)
{
    static const char *const memory[] = {"memory.max", "memory.high", "memory.limit_in_bytes"};
    int64_t n[2], period[2];
    for (size_t i = 0; i < sizeof memory / sizeof *memory; i++) {
        read_numbers(directory, memory[i], n);
        lower(&out->memory_bytes, n[0]);
    }
    read_numbers(directory, "cpu.max", n);
    if (n[1] > 0)
        lower(&out->cpus, (n[0] + n[1] - 1) / n[1]);
    read_numbers(directory, "cpu.cfs_quota_us", n);
    read_numbers(directory, "cpu.cfs_period_us", period);
    if (period[0] > 0)
        lower(&out->cpus, (n[0] + period[0] - 1) / period[0]);
}

/* A container may have its own group mounted as the top of the hierarchy while /proc shows the
 * host's path. Going up through the ancestors finds the limits in that case too. */
static void read_hierarchy(const char *root, const char *controllers, const char *group,
                           struct resource_limits *out)
{
    char directory[PATH_BYTES];
    size_t top = strlen(root) + strlen("/sys/fs/cgroup/") + strlen(controllers);
    int n =
        snprintf(directory, sizeof directory, "%s/sys/fs/cgroup/%s%s", root, controllers, group);
    if (n < 0 || (size_t)n >= sizeof directory)
        return;
    for (;;) {
        read_group(directory, out);
        if (strstr(controllers, "memory") != NULL)
            lower(&out->memory_bytes, read_inherited_bytes(directory));
        char *slash = strrchr(directory + top, '/');
        if (slash == NULL)
            return;
        *slash = '\0';
    }
}

struct resource_limits resources_limits(const char *root)
{
    struct resource_limits limits = {0};
    struct bytes path = {0}, text = {0};
    struct err err;
    char *rest = NULL;
    bytes_printf(&path, "%s/proc/self/cgroup", root);
    (void)file_read(bytes_cstr(&path), TEXT_MAX_BYTES, &text, &err);
    bytes_add_u8(&text, 0);
    /* Each line is ID:CONTROLLERS:PATH. Version 2 has no controllers. */
    for (char *line = strtok_r((char *)text.p, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        char *controllers = strchr(line, ':');
        char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
        if (group == NULL)
            continue;
        *group = '\0';
        read_hierarchy(root, controllers + 1, group + 1, &limits);
    }
    bytes_free(&path);
    bytes_free(&text);
    return limits;
}

int resources_cpus(void)
{
    cpu_set_t allowed;
    int64_t cpus = 0;
    lower(&cpus, sysconf(_SC_NPROCESSORS_ONLN));
    if (sched_getaffinity(0, sizeof allowed, &allowed) == 0)
        lower(&cpus, CPU_COUNT(&allowed));
    lower(&cpus, resources_limits("").cpus);
    return cpus > 0 ? (int)cpus : 1;
}

static bool read_socket_bytes(const char *root, const char *group, int64_t *out)
{
    struct bytes path = {0};
    bytes_printf(&path, "%s/sys/fs/cgroup%.*s/memory.stat", root, (int)strcspn(group, "\n"), group);
    bool found = read_statistic(bytes_cstr(&path), "\nsock ", out);
    bytes_free(&path);
    return found;
}

int64_t resources_socket_bytes(const char *root)
{
    static const char line[] = "0::";
    struct bytes path = {0}, text = {0};
    struct err err;
    int64_t bytes = 0;
    bytes_printf(&path, "%s/proc/self/cgroup", root);
    (void)file_read(bytes_cstr(&path), TEXT_MAX_BYTES, &text, &err);
    const char *at = strstr(bytes_cstr(&text), line);
    if (at != NULL && !read_socket_bytes(root, at + strlen(line), &bytes))
        (void)read_socket_bytes(root, "", &bytes); /* as in read_hierarchy */
    bytes_free(&path);
    bytes_free(&text);
    return bytes;
}
