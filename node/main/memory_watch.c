#include "main/memory_watch.h"

#include "admin/admin.h"
#include "base/log.h"
#include "base/minmax.h"
#include "main/conf_host.h"
#include "main/node.h"
#include "os/resources.h"
#include "runtime/memory.h"
#include "threads/thread.h"

#include <fcntl.h>
#include <malloc.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    LOOK_MS = 100,
    APPLY_MS = 1000,         /* while the resident memory does not change by: */
    APPLY_BYTES = 256 << 10, /* in either direction */
    TRIM_MS = 10000,         /* while it does not grow by this part of the total: */
    TRIM_PART = 16,
    CONTAINER_MS = 2000, /* between two reads of the cgroup's limit */
};

int64_t memory_resident_bytes(void)
{
    char text[128], *resident;
    int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    ssize_t n = read(fd, text, sizeof text - 1);
    close(fd);
    text[n > 0 ? n : 0] = '\0';
    (void)strtoll(text, &resident, 10);
    return strtoll(resident, NULL, 10) * sysconf(_SC_PAGESIZE);
}

static void warn_of_container(const struct config *c, int64_t container_bytes, int64_t total_bytes)
{
    log_event(LOG_WARN, "main", "the container has less memory than the node may need",
              LOG_I("container", container_bytes), LOG_I("needed", total_bytes),
              LOG_T("do", c->memory_total_bytes > 0
                              ? "raise the container's limit, or lower memory-limit"
                              : "raise the container's limit, or lower request-max and memory"));
}

static void log_total(const struct config *c, int64_t container_bytes,
                      const struct memory_plan *plan)
{
    log_event(LOG_INFO, "main", "memory limit", LOG_I("memory_limit", plan->total_bytes),
              LOG_I("memory", plan->requests_bytes), LOG_I("batch_bytes", plan->batch_bytes),
              LOG_I("max_connections", min_i64(c->max_connections, plan->connections_n)));
    if (c->memory_total_bytes == 0 && plan->total_bytes > container_bytes)
        warn_of_container(c, container_bytes, plan->total_bytes);
}

/* A running container can be resized, and can get a limit that it did not have. */
static void read_container(struct node *n, int64_t now_ms)
{
    struct memory_watch *w = &n->memory;
    if (w->container_ms == 0)
        w->container_bytes = n->config.memory_limit_bytes;
    else if (now_ms - w->container_ms < CONTAINER_MS)
        return;
    w->container_ms = now_ms;
    int64_t bytes = resources_limits("").memory_bytes;
    /* Without a free descriptor, every limit would seem to have gone. */
    if (bytes == w->container_bytes || memory_resident_bytes() == 0)
        return;
    w->container_bytes = bytes;
    if (bytes > 0 && bytes < n->config.memory_total_bytes)
        warn_of_container(&n->config, bytes, n->config.memory_total_bytes);
}

/* Free memory inside the heap is resident too. Returning it holds up other threads' allocations,
 * so this is done only when memory is scarce. Returns the resident memory afterwards. */
static int64_t trim(struct memory_watch *w, const struct memory_plan *plan, int64_t resident_bytes,
                    int64_t now_ms)
{
    bool is_scarce = plan->free_bytes - plan->reserved_bytes < plan->total_bytes / 8;
    bool has_grown = resident_bytes - w->trimmed_bytes > plan->total_bytes / TRIM_PART;
    if (!is_scarce || (!has_grown && now_ms - w->trimmed_ms < TRIM_MS))
        return resident_bytes;
    malloc_trim(0);
    w->trimmed_ms = now_ms;
    return w->trimmed_bytes = memory_resident_bytes();
}

static int64_t total_in_force(const struct node *n, const struct memory_settings *s)
{
    const struct config *c = &n->config;
    if (c->memory_total_bytes > 0)
        return c->memory_total_bytes;
    return memory_default_total(s, n->memory.container_bytes);
}

int memory_watch_step(struct node *n)
{
    struct memory_watch *w = &n->memory;
    struct memory_settings s = conf_memory_settings(&n->config);
    int64_t now_ms = (int64_t)(thread_clock_ns() / 1000000);
    read_container(n, now_ms);
    int64_t total = total_in_force(n, &s);
    bool is_new = total != w->total_bytes;
    if (total == 0 && !is_new)
        return CONTAINER_MS;
    int64_t resident = memory_resident_bytes();
    if (resident == 0) /* no descriptor is free */
        resident = w->applied_bytes;
    if (w->container_bytes > 0 && now_ms - w->sockets_ms >= APPLY_MS) {
        w->sockets_bytes = resources_socket_bytes("");
        w->sockets_ms = now_ms;
    }
    struct memory_plan plan = memory_divide(&s, total, resident + w->sockets_bytes);
    resident = trim(w, &plan, resident, now_ms);
    if (!is_new && now_ms - w->applied_ms < APPLY_MS &&
        llabs(resident - w->applied_bytes) < APPLY_BYTES)
        return LOOK_MS;
    plan = memory_divide(&s, total, resident + w->sockets_bytes);
    if (is_new)
        log_total(&n->config, w->container_bytes, &plan);
    w->total_bytes = total;
    admin_set_memory(n->admin, plan.admin_bytes);
    gateway_set_memory(n->events_http.gateway, plan.gateway_bytes);
    if (runtime_runs(n->runtime)) {
        runtime_set_memory(n->runtime, &plan);
        w->applied_ms = now_ms;
        w->applied_bytes = resident;
    }
    return LOOK_MS;
}
