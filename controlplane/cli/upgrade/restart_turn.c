/* writ node turn: requests permission to restart a node. */
#include "apiclient/client.h"
#include "cli/upgrade/live_level.h"
#include "cli/upgrade/waiting.h"

#include "base/codec.h"

enum { TURN_PAUSE_MS = 1000 };

struct turn {
    const struct cli *cli;
    struct bytes path;
    int64_t until_ms; /* 0: do not retry */
    char told[512];   /* last reason printed, to avoid repeats */
};

/* Gets the ID of the local node, which --data identifies. */
static int own_number(const struct cli *c, char *id, size_t size)
{
    struct answer a;
    if (cli_value(c, "data") == NULL)
        return cli_usage(c, "specify a node id, or the node's data directory with --data");
    int rc = answer_get(c, "GET", "/healthz", NULL, &a);
    const cJSON *node = cJSON_GetObjectItemCaseSensitive(a.json, "node");
    if (rc == 0 && !cJSON_IsNumber(node))
        rc = cli_fail(CLI_UNREACHABLE, "the node did not report its id");
    if (rc == 0)
        (void)snprintf(id, size, "%d", node->valueint);
    answer_free(&a);
    return rc;
}

static bool later(struct turn *t, const char *why)
{
    if (t->until_ms == 0 || clock_monotonic_ms() + TURN_PAUSE_MS >= t->until_ms)
        return false;
    if (strncmp(why, t->told, sizeof t->told - 1) != 0) {
        (void)snprintf(t->told, sizeof t->told, "%s", why);
        (void)fprintf(stderr, "writ: waiting for the turn to restart: %s\n", t->told);
    }
    clock_pause_ms(TURN_PAUSE_MS);
    return true;
}

/* Is the failure transient? Another node may have the turn, replicas may be catching up, or the
 * cluster may have no controller yet. */
static bool passes(const struct answer *a)
{
    return a->status == 503 ||
           (a->status == 409 && strncmp(answer_text(a->json, "code"), "turn.", 5) == 0);
}

static void tell_interrupted(const cJSON *node)
{
    const cJSON *total = cJSON_GetObjectItemCaseSensitive(node, "interrupted_topics_total"), *t;
    int more = cJSON_IsNumber(total) ? total->valueint : 0;
    cJSON_ArrayForEach(t, cJSON_GetObjectItemCaseSensitive(node, "interrupted_topics"))
    {
        bool is_offline = strcmp(answer_text(t, "effect"), "offline") == 0;
        (void)fprintf(stderr, "writ: warning: during the restart, %s %s\n", answer_text(t, "topic"),
                      is_offline ? "is offline: the node has the only replica of a partition"
                                 : "rejects writes: it has fewer than min_insync_replicas");
        more--;
    }
    if (more > 0)
        (void)fprintf(stderr, "writ: warning: the restart interrupts %d more topics\n", more);
}

static int ask(struct turn *t)
{
    for (;;) {
        struct answer a;
        int rc = answer_any(t->cli, "POST", bytes_cstr(&t->path), NULL, &a);
        bool again = rc == CLI_UNREACHABLE   ? later(t, "no node responds")
                     : rc == 0 && passes(&a) ? later(t, answer_text(a.json, "detail"))
                                             : false;
        if (!again && rc == 0 && (a.status < 200 || a.status > 299))
            rc = answer_tell(&a);
        else if (!again && rc == 0)
            tell_interrupted(a.json);
        if (!again && rc == 0 && t->cli->format != CLI_TABLE)
            rc = output_value(t->cli, bytes_slice(&a.body));
        answer_free(&a);
        if (!again)
            return rc;
    }
}

/* The node may come back with this program, which cannot join a cluster below the level. */
static int check_level(struct turn *t)
{
    struct waiting_node nodes[WAITING_NODES_MAX];
    char why[WAITING_WHY_BYTES];
    size_t n;
    for (;;) {
        int rc = waiting_look(t->cli, nodes, &n, false);
        if (rc == CLI_UNREACHABLE && later(t, "no node responds"))
            continue;
        enum live_level level =
            rc == 0 ? live_level_find(t->cli, nodes, n, why) : LIVE_LEVEL_REACHED;
        if (level == LIVE_LEVEL_REACHED)
            return rc;
        if (level == LIVE_LEVEL_OLDER_NODE || !later(t, why))
            return cli_fail(CLI_REFUSED, "%s", why);
    }
}

int turn_take(const struct cli *c, int32_t node, int64_t timeout_ms)
{
    struct turn t = {.cli = c, .until_ms = clock_monotonic_ms() + timeout_ms};
    bytes_printf(&t.path, "/v1/nodes/%d/turn", node);
    int rc = ask(&t);
    bytes_free(&t.path);
    return rc;
}

int cli_node_turn(struct cli *c)
{
    const char *timeout = cli_value(c, "timeout");
    int64_t timeout_ms = CLI_JOB_TIMEOUT_MS;
    char own[16] = "";
    if (timeout != NULL && (!duration_parse(slice_str(timeout), &timeout_ms) || timeout_ms <= 0))
        return cli_usage(c, "--timeout must be a duration such as 90s or 10m, not %s", timeout);
    const char *id = c->arguments_n > 0 ? c->argument[0] : own;
    int rc = c->arguments_n > 0 ? 0 : own_number(c, own, sizeof own);
    if (rc != 0)
        return rc;
    if (!cli_is_number(id))
        return cli_usage(
            c, "a node id must be a number, not \"%s\"; writ node list shows the nodes", id);
    struct turn t = {.cli = c,
                     .until_ms = cli_flag(c, "wait") ? clock_monotonic_ms() + timeout_ms : 0};
    bytes_printf(&t.path, "/v1/nodes/%s/turn%s", id, cli_flag(c, "strict") ? "?strict=true" : "");
    rc = check_level(&t);
    if (rc == 0)
        rc = ask(&t);
    if (rc == 0 && c->format == CLI_TABLE)
        (void)printf("Node %s may restart now, within five minutes.\n", id);
    bytes_free(&t.path);
    return rc;
}
