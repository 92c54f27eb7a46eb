#include "main/dev/command.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "cli/terminal.h"
#include "main/dev/apply.h"
#include "main/dev/dead_letters.h"
#include "main/dev/overdue.h"
#include "main/dev/process.h"
#include "main/dev/rejections.h"
#include "main/dev/schemas.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

enum {
    START_POLL_MS = 2,
    START_MAX_MS = 600000,
    TICK_MS = 100,
    OUTPUT_WAIT_S = 1,
    READ_EVERY_MS = 200,
    READ_SHARE = 20,       /* reading unchanged files takes at most one part in this many */
    PRUNE_AFTER_MS = 1000, /* an editor may remove or empty a file before it writes the new one */
    PORT_MAX = 65535 - DEV_EVENTS_OFFSET,
};

struct dev {
    struct cli *c;
    struct development development;
    struct dev_directory directory;
    struct dev_process node;
    struct dev_applier applier;
    struct dev_dead_letters dead_letters;
    struct dev_overdue overdue;
    struct bytes cursor;    /* of the rejections */
    struct dev_files files; /* as last read */
    int64_t changed_ms, read_due_ms;
    bool is_pending; /* `files` have not been applied or refused yet */
    bool would_prune;
};

static volatile sig_atomic_t is_stopping;

static void on_signal(int number)
{
    (void)number;
    is_stopping = 1;
    (void)alarm(OUTPUT_WAIT_S);
}

/* A pipe that nobody empties must not keep the command from stopping. */
static void discard_output(int number)
{
    int fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    (void)number;
    (void)dup2(fd, STDOUT_FILENO);
    (void)dup2(fd, STDERR_FILENO);
}

static void catch_signals(void)
{
    const struct sigaction stop = {.sa_handler = on_signal};
    struct sigaction hangup;
    (void)sigaction(SIGALRM, &(struct sigaction){.sa_handler = discard_output}, NULL);
    (void)sigaction(SIGINT, &stop, NULL);
    (void)sigaction(SIGTERM, &stop, NULL);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) /* nohup */
        (void)sigaction(SIGHUP, &stop, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL);
}

/* Returns false if the command should stop. A fixture holds the other end of standard output, so
 * the node cannot outlive a test run, however that ends. */
static bool pause_for(int ms)
{
    struct pollfd output = {.fd = STDOUT_FILENO};
    if (!is_stopping && poll(&output, 1, ms) > 0)
        is_stopping = 1;
    return !is_stopping;
}

static bool is_interrupted(void *arg)
{
    (void)arg;
    return is_stopping;
}

static int report_exit(const struct dev *d)
{
    if (d->directory.is_temporary)
        return cli_fail(CLI_UNREACHABLE, "the node has stopped; to keep its log, add --data DIR");
    return cli_fail(CLI_UNREACHABLE, "the node has stopped; see %s/log", d->directory.path);
}

static void print_addresses(const struct dev *d, const cJSON *status)
{
    const char *kafka = answer_text(status, "kafka"), *admin = answer_text(status, "admin");
    const char *events = answer_text(status, "events");
    struct bytes text = {0}, console = {0};
    struct json_writer w;
    bytes_printf(&console, "%s/console/", admin);
    if (d->c->format == CLI_TABLE) {
        (void)printf("Kafka     %s\nRegistry  %s\nEvents    %s\nConsole   %s\nData      %s%s\n"
                     "Clients need no login. To act as a service, log in with its principal and "
                     "the password " DEVELOPMENT_PASSWORD ".\nReady. Press Ctrl-C to stop.\n",
                     kafka, admin, events, bytes_cstr(&console), d->directory.path,
                     d->directory.is_temporary ? " (deleted on exit)" : "");
    } else {
        json_writer_init(&w, &text);
        json_begin_object(&w);
        json_member_cstr(&w, "bootstrap", kafka);
        json_member_cstr(&w, "registry", admin);
        json_member_cstr(&w, "admin", admin);
        json_member_cstr(&w, "events", events);
        json_member_cstr(&w, "console", bytes_cstr(&console));
        json_member_cstr(&w, "token", d->c->target->token);
        json_member_cstr(&w, "password", DEVELOPMENT_PASSWORD);
        json_member_cstr(&w, "data", d->directory.path);
        json_end_object(&w);
        (void)output_value(d->c, bytes_slice(&text));
    }
    bytes_free(&text);
    bytes_free(&console);
}

/* A service gets its real permissions, and masks work, only with access control. */
static int connect_node(struct dev *d)
{
    struct bytes path = {0}, token = {0}, body = {0};
    struct answer a = {0};
    struct err err;
    bytes_printf(&path, "%s/token", d->node.data);
    int rc = file_read(bytes_cstr(&path), sizeof d->c->target->token, &token, &err)
                 ? cli_fail(CLI_UNREACHABLE, "%s", err.msg)
                 : context_delegate(d->c->target, d->node.data, bytes_slice(&token));
    d->c->target->stopped = is_interrupted;
    bytes_add_str(&body,
                  "{\"access\":\"on\",\"accept\":[\"no-administrator\",\"unchecked-changes\"]}");
    if (!rc)
        rc = answer_get(d->c, "PUT", "/v1/access", &body, &a);
    answer_free(&a);
    bytes_free(&path);
    bytes_free(&token);
    bytes_free(&body);
    return rc;
}

static int prepare(struct dev *d)
{
    cJSON *status = NULL;
    int64_t until_ms = clock_monotonic_ms() + START_MAX_MS;
    while (pause_for(START_POLL_MS) && !(status = dev_process_ready(&d->node))) {
        if (!dev_process_runs(&d->node))
            return report_exit(d);
        if (clock_monotonic_ms() > until_ms)
            return cli_fail(CLI_UNREACHABLE, "the node has not become ready");
    }
    int rc = status ? connect_node(d) : 0;
    if (!rc && status) {
        dev_rejections_follow(d->c, &d->cursor, NULL);
        dev_schemas_import(d->c, &d->files.documents);
        d->dead_letters.since_ms = d->overdue.after_ms = clock_now_ms();
        if (cli_value(d->c, "file") && dev_apply(&d->applier, &d->files, true) != DEV_APPLIED)
            rc = CLI_REFUSED;
        else
            print_addresses(d, status);
    }
    cJSON_Delete(status);
    return rc;
}

/* Files are applied when two readings agree, so that a file that is being written is not. */
static void follow_files(struct dev *d)
{
    int64_t now_ms = clock_monotonic_ms();
    struct dev_files now;
    if (now_ms < d->read_due_ms)
        return;
    dev_files_read(d->c, &now);
    int64_t took_ms = clock_monotonic_ms() - now_ms;
    bool is_same = dev_files_equal(&now, &d->files);
    dev_files_free(&d->files);
    d->files = now;
    if (!is_same) {
        d->is_pending = true;
        d->would_prune = false;
        d->changed_ms = now_ms;
    }
    bool may_prune = now_ms - d->changed_ms >= PRUNE_AFTER_MS;
    if (is_same && d->is_pending && (may_prune || !d->would_prune)) {
        enum dev_applied result = dev_apply(&d->applier, &d->files, may_prune);
        d->is_pending = d->would_prune = result == DEV_WOULD_PRUNE;
        if (result == DEV_REFUSED)
            (void)fputs("The previous documents stay in force until the files change.\n", stderr);
    }
    d->read_due_ms = now_ms + (d->is_pending ? 0 : max_i64(READ_EVERY_MS, took_ms * READ_SHARE));
}

static int follow(struct dev *d)
{
    while (fflush(stdout) == 0 && pause_for(TICK_MS)) {
        if (!dev_process_runs(&d->node))
            return report_exit(d);
        dev_rejections_follow(d->c, &d->cursor, d->applier.out);
        dev_dead_letters_follow(d->c, &d->dead_letters, d->applier.out);
        dev_overdue_follow(d->c, &d->overdue, d->applier.out);
        if (cli_value(d->c, "file"))
            follow_files(d);
    }
    d->c->target->stopped = NULL;
    dev_rejections_follow(d->c, &d->cursor, d->applier.out);
    d->dead_letters.due_ms = 0;
    dev_dead_letters_follow(d->c, &d->dead_letters, d->applier.out);
    return 0;
}

static int run(struct dev *d, int port)
{
    struct err err;
    if (dev_directory_open(&d->directory, cli_value(d->c, "data"), &err) ||
        dev_process_start(&d->node, &d->directory, port, &d->development, &err))
        return cli_fail(CLI_REFUSED, "%s", err.msg);
    int rc = prepare(d);
    return rc || is_stopping ? rc : follow(d);
}

int dev_run(struct cli *c)
{
    const char *given = cli_value(c, "port");
    int64_t port = given ? slice_to_int(slice_str(given), PORT_MAX) : DEV_PORT;
    if (port < 0)
        return cli_usage(c, "--port must be a number from 0 to %d", PORT_MAX);
    const char *delay = cli_value(c, "max-retry-delay");
    int64_t delay_max_ms = -1;
    if (delay && !duration_parse(slice_str(delay), &delay_max_ms))
        return cli_usage(c, "--max-retry-delay must be a duration such as 10ms, not %s", delay);
    struct dev d = {.c = c, .directory.mark_fd = -1};
    d.applier = (struct dev_applier){.c = c,
                                     .directory = &d.directory,
                                     .development = &d.development,
                                     .out = c->format == CLI_TABLE ? stdout : stderr};
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    progress_silence();
    catch_signals();
    development_init(&d.development, cli_value(c, "file") ? GOVERNANCE_ON : GOVERNANCE_OPTIONAL,
                     cli_flag(c, "outbound"));
    d.development.retry_delay_max_ms = delay_max_ms;
    dev_files_read(c, &d.files);
    int rc = 0;
    if (d.files.err.code) {
        (void)fputs(bytes_cstr(&d.files.documents.notes), stderr);
        rc = cli_fail(CLI_USAGE, "%s", d.files.err.msg);
    } else {
        if (cli_value(c, "file") && d.files.documents.n == 0)
            (void)fputs("There are no documents yet (files named *.yaml).\n", stderr);
        rc = run(&d, (int)port);
    }
    dev_process_stop(&d.node, !d.directory.is_temporary);
    dev_directory_close(&d.directory);
    dev_files_free(&d.files);
    bytes_free(&d.applier.off);
    bytes_free(&d.cursor);
    dev_overdue_free(&d.overdue);
    dev_dead_letters_free(&d.dead_letters);
    return rc;
}
