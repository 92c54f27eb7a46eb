#include "main/dev/process.h"

#include "address/address.h"
#include "apiclient/client.h"
#include "base/check.h"
#include "base/mem.h"
#include "main/serve.h"
#include "os/clock.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STOP_MAX_MS = 15000, STOP_POLL_MS = 5 };

static int check_port(int port, const char *use, struct err *err)
{
    struct addresses at;
    struct address_doors sockets;
    struct err why;
    bool is_number = address_number("127.0.0.1", port, &at);
    ASSERT(is_number);
    if (address_listen(&at, 1, &sockets, &why) != 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "port %d, for %s, is not available (%s). Stop the program that uses it, or "
                       "choose other ports with --port N, or free ones with --port 0",
                       port, use, why.msg);
    address_close(&sockets);
    return 0;
}

__attribute__((format(printf, 3, 4))) static void set(struct config *c, const char *key,
                                                      const char *format, ...)
{
    char value[CONFIG_TEXT_MAX];
    struct err err;
    va_list args;
    va_start(args, format);
    (void)vsnprintf(value, sizeof value, format, args);
    va_end(args);
    int rc = conf_set(c, slice_str(key), slice_str(value), &err);
    ASSERT(rc == 0);
}

/* No variable or file is read, so those of a production node cannot affect this one. */
static void configure(struct config *c, const struct dev_process *p, const char *directory,
                      int port)
{
    conf_defaults(c);
    set(c, "data", "%s", p->data);
    set(c, "tier-store", "%s/tier", directory);
    set(c, "log-file", "%s/log", directory);
    set(c, "cluster-name", "development");
    set(c, "kafka-listen", "127.0.0.1:%d", port);
    set(c, "admin-listen", "127.0.0.1:%d", port ? port + DEV_ADMIN_OFFSET : 0);
    set(c, "events-listen",
        "127.0.0.1:%d anonymous=on origins=http://localhost:*,http://127.0.0.1:*",
        port ? port + DEV_EVENTS_OFFSET : 0);
    set(c, "group-initial-rebalance-delay", "0s");
    set(c, "stop-grace", "1s");
}

static _Noreturn void run_node(const struct config *config, struct dev_directory *directory,
                               pid_t parent)
{
    int status = 1;
    (void)unsetenv("NOTIFY_SOCKET");
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent && setsid() >= 0 &&
        dup2(STDERR_FILENO, STDOUT_FILENO) >= 0)
        status = serve(config);
    if (getppid() != parent)
        dev_directory_close(directory);
    _exit(status);
}

int dev_process_start(struct dev_process *p, struct dev_directory *directory, int port,
                      const struct development *development, struct err *err)
{
    if (port && (check_port(port, "Kafka", err) ||
                 check_port(port + DEV_ADMIN_OFFSET, "the registry and the console", err) ||
                 check_port(port + DEV_EVENTS_OFFSET, "events over HTTP", err)))
        return err->code;
    struct config *config = MEM_NEW(struct config);
    sigset_t stops, before;
    (void)snprintf(p->data, sizeof p->data, "%s/node", directory->path);
    configure(config, p, directory->path, port);
    config->development = development;
    (void)sigemptyset(&stops);
    (void)sigaddset(&stops, SIGTERM);
    (void)fflush(NULL);
    /* Otherwise the parent's handler would take a signal that comes before the node waits for it.
     */
    (void)sigprocmask(SIG_BLOCK, &stops, &before);
    pid_t parent = getpid(), pid = fork();
    if (pid == 0)
        run_node(config, directory, parent);
    int rc = pid < 0 ? err_set(err, ERR_IO, "cannot start a process: %s", strerror(errno)) : 0;
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    mem_free(config);
    p->pid = pid > 0 ? pid : 0;
    return rc;
}

bool dev_process_runs(struct dev_process *p)
{
    if (p->pid && waitpid(p->pid, NULL, WNOHANG) != 0)
        p->pid = 0;
    return p->pid != 0;
}

cJSON *dev_process_ready(const struct dev_process *p)
{
    struct bytes text = {0};
    struct err err;
    cJSON *status = client_status(p->data, &text, &err) == 0
                        ? cJSON_ParseWithLength((const char *)text.p, text.n)
                        : NULL;
    bytes_free(&text);
    if (cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(status, "ready")))
        return status;
    cJSON_Delete(status);
    return NULL;
}

void dev_process_stop(struct dev_process *p, bool keeps_data)
{
    int64_t until_ms = clock_monotonic_ms() + STOP_MAX_MS;
    if (keeps_data && dev_process_runs(p) && kill(p->pid, SIGTERM) == 0)
        while (dev_process_runs(p) && clock_monotonic_ms() < until_ms)
            clock_pause_ms(STOP_POLL_MS);
    if (dev_process_runs(p))
        (void)kill(p->pid, SIGKILL);
    while (p->pid && waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    p->pid = 0;
}
