/* writ upgrade: upgrades one node at a time and waits until it is back in sync before the next.
 * The upgrade itself is performed by the operator or by the --run command. */
#include "base/version.h"
#include "cli/context.h"
#include "cli/upgrade/live_level.h"
#include "cli/upgrade/upgrade_notes.h"
#include "cli/upgrade/waiting.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

struct upgrade {
    struct cli *c;
    struct waiting_node node[WAITING_NODES_MAX];
    size_t n;
    struct release target;
    char name[RELEASE_NAME_BYTES];
    const char *version, *command; /* version: as given, for {version} */
    bool restart;
    int64_t timeout_ms;
};

/* ---- the command ---- */

/* Appends any value as a single shell word, quoted if necessary. */
static void put_word(struct bytes *out, const char *value)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:_-";
    if (value[0] != '\0' && strspn(value, plain) == strlen(value)) {
        bytes_add_str(out, value);
        return;
    }
    bytes_add_u8(out, '\'');
    for (; *value != '\0'; value++)
        bytes_add_str(out, *value == '\'' ? "'\\''" : (char[]){*value, '\0'});
    bytes_add_u8(out, '\'');
}

static void put_command(struct bytes *out, const struct upgrade *u, const struct waiting_node *n)
{
    char id[16];
    (void)snprintf(id, sizeof id, "%d", n->id);
    const char *const places[][2] = {{"{host}", n->host}, {"{id}", id}, {"{version}", u->version}};
    for (const char *p = u->command; *p != '\0';) {
        size_t k = 0;
        while (k < 3 && strncmp(p, places[k][0], strlen(places[k][0])) != 0)
            k++;
        if (k < 3)
            put_word(out, places[k][1]);
        else
            bytes_add_u8(out, (uint8_t)*p);
        p += k < 3 ? strlen(places[k][0]) : 1;
    }
}

/* Returns the child's wait status, or -1 if it timed out and was killed. */
static int wait_child(pid_t pid, int64_t timeout_ms)
{
    int64_t end_ms = clock_monotonic_ms() + timeout_ms;
    int status = 0;
    bool late = false;
    for (;;) {
        pid_t rc = waitpid(pid, &status, WNOHANG);
        if (rc == pid)
            return late ? -1 : status;
        if (rc < 0 && errno != EINTR)
            return -1;
        if (!late && clock_monotonic_ms() >= end_ms) {
            late = true;
            (void)kill(pid, SIGTERM);
            end_ms += CLIENT_CONNECT_TIMEOUT_MS;
        } else if (late && clock_monotonic_ms() >= end_ms) {
            (void)kill(pid, SIGKILL);
        }
        clock_pause_ms(50);
    }
}

static int run(const struct upgrade *u, const struct waiting_node *n)
{
    struct bytes text = {0};
    put_command(&text, u, n);
    const char *command = bytes_cstr(&text);
    (void)printf("Node %d: %s\n", n->id, command);
    (void)fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        (void)execl("/bin/sh", "sh", "-c", command, (char *)NULL);
        _exit(127);
    }
    int status = pid > 0 ? wait_child(pid, u->timeout_ms) : -1;
    bytes_free(&text);
    if (status == 0)
        return 0;
    if (status > 0 && WIFEXITED(status))
        return cli_fail(
            CLI_REFUSED,
            "the command ended with %d: the other nodes are as they were; run this again "
            "when it is fixed",
            WEXITSTATUS(status));
    return cli_fail(CLI_REFUSED,
                    "the command did not end by itself: the other nodes are as they were");
}

/* ---- the cluster ---- */

static const struct waiting_node *first_bad(const struct upgrade *u)
{
    for (size_t i = 0; i < u->n; i++)
        if (!u->node[i].gone && !u->node[i].in_sync)
            return &u->node[i];
    return NULL;
}

/* All nodes must be in sync before one is taken out of service. Waits briefly for one that lags. */
static int check_all(struct upgrade *u)
{
    int64_t end_ms = clock_monotonic_ms() + CLIENT_CONNECT_TIMEOUT_MS;
    int rc = waiting_look(u->c, u->node, &u->n, false);
    while (rc == 0 && first_bad(u) != NULL && clock_monotonic_ms() < end_ms) {
        clock_pause_ms(CLI_JOB_PAUSE_MS);
        rc = waiting_look(u->c, u->node, &u->n, false);
    }
    const struct waiting_node *bad = rc == 0 ? first_bad(u) : NULL;
    return bad == NULL
               ? rc
               : cli_fail(CLI_REFUSED,
                          "node %d is not in sync: %s\nNo node is restarted while another one "
                          "is away: wait for it (writ node wait %d), or fix it",
                          bad->id, bad->why, bad->id);
}

/* Upgrade order: observers first, then voters, and the controller last. */
static int rank(const struct waiting_node *n)
{
    return n->controller ? 2 : n->voter;
}

static bool wants(const struct upgrade *u, const struct waiting_node *n)
{
    return !n->gone && (u->restart || !release_satisfies(&n->runs, &u->target));
}

static const struct waiting_node *next(const struct upgrade *u, const bool *done)
{
    const struct waiting_node *best = NULL;
    for (size_t i = 0; i < u->n; i++)
        if (!done[i] && wants(u, &u->node[i]) && (best == NULL || rank(&u->node[i]) < rank(best)))
            best = &u->node[i];
    return best;
}

static void ask_to_install(const struct upgrade *u, const struct waiting_node *n)
{
    char wanted[RELEASE_NAME_BYTES], running[RELEASE_NAME_BYTES];
    bool same = strcmp(n->runs.version, u->target.version) == 0;
    (void)printf("Node %d: install %s on %s in place of %s, and restart the node.\n", n->id,
                 same ? release_name(&u->target, wanted) : u->version, n->host,
                 same ? release_name(&n->runs, running) : n->runs.version);
}

static int upgrade_one(struct upgrade *u, const struct waiting_node *n)
{
    struct waiting_for w = {.node = n->id,
                            .release = u->restart ? NULL : &u->target,
                            .after_epoch = n->broker_epoch,
                            .timeout_ms = u->timeout_ms};
    struct waiting_node now;
    int rc = turn_take(u->c, n->id, u->timeout_ms);
    if (rc != 0)
        return rc;
    if (u->command != NULL)
        rc = run(u, n);
    else if (u->restart)
        (void)printf("Node %d: restart it on %s.\n", n->id, n->host);
    else
        ask_to_install(u, n);
    (void)fflush(stdout);
    if (rc == 0)
        rc = waiting_until(u->c, &w, &now);
    if (rc == 0)
        (void)printf("Node %d is back in sync with version %s.\n", n->id, now.runs.version);
    if (rc == 0 && !u->restart)
        (void)printf("Node %d runs build %s.\n", n->id, now.runs.build);
    return rc;
}

/* This program's version, whether explicit or the default, means this build or a later one. */
static bool choose_target(struct upgrade *u)
{
    if (!waiting_release(u->c, "to", &u->target, NULL))
        return false;
    if (u->version != NULL && strcmp(u->version, writ_version) != 0) {
        u->version = release_name(&u->target, u->name);
        return true;
    }
    u->version = writ_version;
    (void)snprintf(u->target.version, sizeof u->target.version, "%s", writ_version);
    (void)snprintf(u->target.build, sizeof u->target.build, "%s", writ_build);
    u->target.or_later = true;
    return true;
}

/* Everything that must be known before a node stops. */
static int prepare(struct upgrade *u)
{
    char why[WAITING_WHY_BYTES];
    int rc = context_target(u->c);
    if (rc != 0)
        return rc;
    node_know_others(u->c, "0"); /* each node will be down for a while */
    rc = waiting_look(u->c, u->node, &u->n, false);
    if (rc != 0)
        return rc;
    if (live_level_find(u->c, u->node, u->n, why) != LIVE_LEVEL_REACHED)
        return cli_fail(CLI_REFUSED, "%s", why);
    if (!u->restart)
        upgrade_notes_print(u->c, u->node, u->n);
    return check_all(u);
}

static void print_order(const struct upgrade *u)
{
    bool done[WAITING_NODES_MAX] = {false};
    for (const struct waiting_node *n; (n = next(u, done)) != NULL; done[n - u->node] = true)
        (void)printf("Node %d on %s would be %s.\n", n->id, n->host,
                     u->restart ? "restarted" : "upgraded");
    (void)printf("Nothing was changed.\n");
}

int cli_upgrade(struct cli *c)
{
    struct upgrade u = {.c = c,
                        .version = cli_value(c, "to"),
                        .command = cli_value(c, "run"),
                        .restart = cli_flag(c, "restart")};
    bool done[WAITING_NODES_MAX] = {false};
    int32_t ids[WAITING_NODES_MAX];
    size_t n = 0, all = 0;
    if (!choose_target(&u) || !waiting_timeout(c, &u.timeout_ms))
        return CLI_USAGE;
    int rc = prepare(&u);
    if (rc == 0 && cli_flag(c, "dry-run")) {
        print_order(&u);
        return 0;
    }
    while (rc == 0) {
        /* The list is refreshed after each node, in the same order. */
        for (size_t i = 0; i < u.n; i++) {
            done[i] = false;
            for (size_t k = 0; k < n; k++)
                done[i] |= ids[k] == u.node[i].id;
        }
        const struct waiting_node *one = next(&u, done);
        if (one == NULL)
            break;
        ids[n++] = one->id;
        rc = upgrade_one(&u, one);
        if (rc == 0)
            rc = check_all(&u);
    }
    for (size_t i = 0; i < u.n; i++)
        all += !u.node[i].gone;
    if (rc == 0 && n == 0)
        (void)printf("All %zu nodes run %s already, and are in sync. --restart restarts them.\n",
                     all, u.version);
    else if (rc == 0)
        (void)printf("Done: all %zu nodes are in sync.\n", all);
    return rc;
}
