/* The running process: signals, stop, what systemd hears. */
#include "main/serve.h"

#include "admin/admin.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/version.h"
#include "identity/discovery.h"
#include "identity/run_file.h"
#include "main/conf_loopback.h"
#include "main/listeners.h"
#include "main/log_file.h"
#include "main/node.h"
#include "main/observe.h"
#include "main/start_failure.h"
#include "main/start_reserve.h"
#include "oidc/oidc.h"
#include "os/resources.h"
#include "otlp/otlp.h"
#include "threads/cores.h"
#include "threads/logger.h"
#include "threads/thread.h"
#include "usage/connections.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    ARENAS_MAX = 2,       /* of malloc: many threads allocate little */
    TRIM_BYTES = 8 << 20, /* free memory at the heap's top that is kept */
    MAP_BYTES = 4 << 20,  /* larger blocks are mapped each for itself */
    API_GRACE_MS = 2000,
};

void node_fatal(const struct node *n, const char *why)
{
    run_file_fail(n->folder.dir_fd);
    log_event(LOG_ERROR, "main", "the node ends at once", LOG_T("why", why),
              LOG_T("do", "fix the cause and start it again: it recovers what it acknowledged"));
    observe_flush();
    _exit(EXIT_FATAL);
}

/* ---- Stop ---- */

/* Nobody new, then what is under way, then the threads that answered it; memory last, because late
 * messages may still point to it. */
static void stop(struct node *n)
{
    struct gateway_threads *gateway = n->events_http.gateway;
    discovery_stop(n->discovery);
    doors_stop(n);
    if (gateway)
        gateway_stop(gateway, API_GRACE_MS);
    if (n->admin)
        admin_stop(n->admin, API_GRACE_MS);
    if (n->tracer)
        tracer_stop(n->tracer);
    if (n->runtime)
        runtime_stop(n->runtime, (unsigned)n->config.stop_grace_ms);
    if (n->has_begun && runtime_has_deferred(n->runtime))
        run_file_fail(n->folder.dir_fd); /* nobody has seen the result of the last sync */
    else if (n->has_begun)
        run_file_end(n->folder.dir_fd);
    otlp_stop(n->otlp);
    if (n->control)
        control_stop(n->control);
    if (n->ledger)
        ledger_stop(n->ledger);
    ledger_eraser_free(n->ledger_eraser);
    if (n->control)
        control_free(n->control);
    doors_join(n); /* until then, its threads pass clients to the admin API and the gateway */
    if (n->admin)
        admin_free(n->admin);
    if (gateway)
        gateway_free(gateway);
    if (n->runtime)
        runtime_free(n->runtime);
    doors_free(n);
    if (n->tracer)
        tracer_free(n->tracer);
    oidc_stop(n->oidc);
    folder_close(&n->folder);
    if (n->first_view)
        view_unref(n->first_view);
    sodium_memzero(n->bundle, sizeof *n->bundle);
    mem_free(n->bundle);
    mem_free(n->peers);
    close(n->event_fd);
}

/* systemd's readiness protocol (sd_notify(3)): one datagram to the socket it names. */
static void tell_supervisor(const char *state)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    if (!path || (*path != '/' && *path != '@') || strlen(path) >= sizeof sa.sun_path)
        return;
    memcpy(sa.sun_path, path, strlen(path));
    if (*path == '@')
        sa.sun_path[0] = 0;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t n = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path));
    if (fd < 0)
        return;
    if (sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&sa, n) < 0)
        log_event(LOG_WARN, "main", "supervisor was not told", LOG_T("why", strerror(errno)));
    close(fd);
}

/* ---- The main thread ---- */

/* False: a signal to stop has come. */
static bool take_signal(int signal_fd)
{
    struct signalfd_siginfo info;
    if (read(signal_fd, &info, sizeof info) != sizeof info)
        return true;
    if (info.ssi_signo == SIGHUP) {
        logger_reopen();
        return true;
    }
    log_event(LOG_INFO, "main", "stopping", LOG_T("signal", strsignal((int)info.ssi_signo)),
              LOG_I("from_pid", info.ssi_pid));
    return false;
}

static unsigned take_events(struct node *n)
{
    uint64_t count;
    ssize_t got = read(n->event_fd, &count, sizeof count);
    (void)got;
    return atomic_exchange(&n->events, 0);
}

static void tell_ready(const struct node *n)
{
    log_event(LOG_INFO, "main", "ready", LOG_T("version", writ_version),
              LOG_T("cluster_id", n->folder.cluster_id), LOG_T("kafka", n->kafka_address),
              LOG_T("admin", n->admin_url), LOG_T("data", n->folder.path),
              LOG_I("took_us", (thread_clock_ns() - n->started_ns) / 1000),
              LOG_T("build", writ_build));
    tell_supervisor("READY=1");
}

static void log_warnings(const struct config *c)
{
    struct bytes text = {0};
    conf_warnings(c, &text);
    conf_loopback_warnings(c, &text);
    for (const char *line = bytes_cstr(&text); *line; line += strcspn(line, "\n") + 1)
        log_event(LOG_WARN, "main", "configuration warning",
                  LOG_S("why", slice_of(line, strcspn(line, "\n"))));
    bytes_free(&text);
}

static void log_limits(const struct config *c)
{
    if (c->memory_limit_bytes || resources_limits("").cpus)
        log_event(LOG_INFO, "main", "resource limits", LOG_I("cpus", resources_cpus()),
                  LOG_I("memory_limit", c->memory_limit_bytes), LOG_I("memory", c->memory_bytes),
                  LOG_I("replay_memory", c->replay_memory_bytes),
                  LOG_I("once_memory", c->once_memory_bytes),
                  LOG_I("compaction_memory", c->compaction_memory_bytes));
}

static int begin_run(struct node *n, struct err *err)
{
    int rc = run_file_begin(n->folder.dir_fd, err);
    n->has_begun = rc == 0;
    return rc ? rc : node_run_data(n, err);
}

/* Until a signal, or until the node cannot go on. */
static int run(struct node *n, int signal_fd, struct err *err)
{
    struct pollfd fd[2] = {{.fd = signal_fd, .events = POLLIN},
                           {.fd = n->event_fd, .events = POLLIN}};
    for (;;) {
        if (!n->config.development && !n->config.borrowed)
            start_reserve_keep(n->folder.dir_fd, n->config.free_space_min_bytes);
        if (poll(fd, 2, memory_watch_step(n)) <= 0)
            continue;
        if (fd[0].revents && !take_signal(signal_fd))
            return 0;
        unsigned events = fd[1].revents ? take_events(n) : 0;
        int rc = events & NODE_REGISTERED ? begin_run(n, err) : 0;
        if (rc)
            return rc;
        if (events & NODE_REGISTERED)
            doors_let_in(n);
        if (events & NODE_SERVING) {
            tell_ready(n);
            node_check(n);
        }
        if (events & NODE_ENDED)
            return err_set(err, ERR_CONFLICT, "%s. What to do: %s", n->end_why, n->end_do);
    }
}

/* Leaderships first, then the stop; a second signal does not wait. */
static void leave(struct node *n, int signal_fd)
{
    struct pollfd fd[2] = {{.fd = signal_fd, .events = POLLIN},
                           {.fd = n->event_fd, .events = POLLIN}};
    int64_t left_ms = n->config.stop_grace_ms + 500;
    int64_t end_ms = (int64_t)(thread_clock_ns() / 1000000) + left_ms;
    control_leave(n->control, n->config.stop_grace_ms);
    while (left_ms > 0) {
        if (poll(fd, 2, (int)left_ms) > 0 && ((fd[0].revents && !take_signal(signal_fd)) ||
                                              (fd[1].revents && take_events(n) & NODE_LEFT)))
            return;
        left_ms = end_ms - (int64_t)(thread_clock_ns() / 1000000);
    }
}

void serve_keep_cores_empty(void)
{
    int fd = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    if (write(fd, "0", 1) != 1)
        log_event(LOG_WARN, "main", "core files of this process would have its secrets");
    close(fd);
}

static int set_process(const struct config *c)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    sigprocmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
    /* Network threads and gateway loops allocate for every request, and must not share a lock. */
    mallopt(M_ARENA_MAX, ARENAS_MAX + 2 * (int)cores_loops(node_cores(c)));
    mallopt(M_TRIM_THRESHOLD, TRIM_BYTES);
    mallopt(M_MMAP_THRESHOLD, MAP_BYTES);
    /* As many descriptors as the connections need, and some for files; what the system allows. */
    struct rlimit r;
    int64_t sockets = c->max_connections + (int64_t)events_descriptors(c);
    rlim_t want = (rlim_t)connections_ceiling(sockets) + 4096;
    if (getrlimit(RLIMIT_NOFILE, &r) == 0 && r.rlim_cur < want) {
        r.rlim_cur = r.rlim_max < want ? r.rlim_max : want;
        setrlimit(RLIMIT_NOFILE, &r);
    }
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static struct node *node_new(const struct config *config)
{
    struct node *n = MEM_NEW(struct node);
    n->config = *config;
    n->folder.dir_fd = n->folder.lock_fd = -1;
    n->bundle = MEM_NEW(struct link_bundle);
    n->peers = MEM_NEW(struct cluster_peers);
    n->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return n;
}

int serve(const struct config *config)
{
    struct node *n = node_new(config);
    struct err err = {0};
    enum log_level level = LOG_INFO;
    int signal_fd = n->event_fd < 0 ? -1 : set_process(config), signal_error = errno;
    logger_level(config->log_level, &level);
    config = &n->config;
    log_place_make(config);
    int rc = logger_open(config->log_file, level, (int32_t)config->node, &err);
    if (!rc && signal_fd < 0)
        rc = err_set(&err, ERR_IO, "cannot wait for signals: %s", strerror(signal_error));
    observe_open(n);
    if (!rc) {
        log_warnings(config);
        log_limits(config);
        start_reserve_release(config->data);
        rc = node_start(n, &err);
        if (rc == ERR_IO && n->runtime) /* the recovery of the logs syncs them */
            run_file_fail(n->folder.dir_fd);
    }
    if (!rc && !(rc = run(n, signal_fd, &err))) {
        n->stopping = true;
        tell_supervisor("STOPPING=1");
        leave(n, signal_fd);
    }
    n->stopping = true;
    int status = 0;
    if (rc) {
        status = *n->end_why ? EXIT_REFUSED : start_failure_explain(config->data, &err);
        log_event(LOG_ERROR, "main", *n->end_why ? "the node stops" : "the node cannot start",
                  LOG_T("why", err.msg));
        if (isatty(2) || *config->log_file)
            fprintf(stderr, "writ %s: %s\n", config->development ? "dev" : "serve", err.msg);
    }
    observe_flush();
    stop(n);
    if (!rc)
        log_event(LOG_INFO, "main", "stopped");
    observe_close(n);
    mem_free(n);
    close(signal_fd);
    return status;
}
