/* writ node turn: requests permission to restart a node. */
#include "apiclient/client.h"
#include "cli/upgrade/waiting.h"

#include "base/codec.h"

enum { TURN_PAUSE_MS = 1000 };

struct turn {
    const struct cli *cli;
    struct bytes path;
    int64_t until_ms; /* 0: do not retry */
    char told[512];   /* last reason printed, to avoid repeats */
    bool may_lack;    /* succeed if the release does not support turns */
    bool is_strict;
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

/* Does the controller lack support for turns? This is reported either by the controller or by
 * the newer node that forwarded the request. */
static bool lacks(const struct answer *a)
{
    const char *code = answer_text(a->json, "code");
    return (a->status == 404 && strcmp(code, "path.unknown") == 0) ||
           (a->status == 409 && strcmp(code, "nodes.older") == 0);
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

/* A controller of an earlier release ignores the parameter, and lists nothing. */
static int accept_turn(const struct turn *t, const cJSON *node)
{
    if (t->is_strict && !cJSON_HasObjectItem(node, "interrupted_topics"))
        return cli_fail(CLI_REFUSED,
                        "the controller runs a release that does not support --strict; it has "
                        "granted the turn without that check, so other nodes wait until this one "
                        "has restarted or five minutes have passed");
    tell_interrupted(node);
    return 0;
}

static int ask(struct turn *t)
{
    for (;;) {
        struct answer a;
        int rc = answer_any(t->cli, "POST", bytes_cstr(&t->path), NULL, &a);
        bool again = rc == CLI_UNREACHABLE   ? later(t, "no node responds")
                     : rc == 0 && passes(&a) ? later(t, answer_text(a.json, "detail"))
                                             : false;
        if (!again && rc == 0 && lacks(&a))
            rc = t->may_lack
                     ? 0
                     : cli_fail(CLI_REFUSED, "the controller runs a release that does not "
                                             "coordinate restarts; restart the nodes one at a "
                                             "time, each after the previous one is in sync again");
        else if (!again && rc == 0 && (a.status < 200 || a.status > 299))
            rc = answer_tell(&a);
        else if (!again && rc == 0)
            rc = accept_turn(t, a.json);
        if (!again && rc == 0 && t->cli->format != CLI_TABLE)
            rc = output_value(t->cli, bytes_slice(&a.body));
        answer_free(&a);
        if (!again)
            return rc;
    }
}

int turn_take(const struct cli *c, int32_t node, int64_t timeout_ms)
{
    struct turn t = {.cli = c, .until_ms = clock_monotonic_ms() + timeout_ms, .may_lack = true};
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
                     .is_strict = cli_flag(c, "strict"),
                     .until_ms = cli_flag(c, "wait") ? clock_monotonic_ms() + timeout_ms : 0};
    bytes_printf(&t.path, "/v1/nodes/%s/turn%s", id, t.is_strict ? "?strict=true" : "");
    rc = ask(&t);
    if (rc == 0 && c->format == CLI_TABLE)
        (void)printf("Node %s may restart now, within five minutes.\n", id);
    bytes_free(&t.path);
    return rc;
}
