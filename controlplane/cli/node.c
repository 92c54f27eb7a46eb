/* node add, drain, undrain, promote, replace, remove; and waiting for what takes long. */
#include "apiclient/client.h"
#include "cli/context.h"
#include "cli/internal.h"
#include "cli/upgrade/waiting.h"

#include "base/codec.h"

#include <stdlib.h>

static double number_of(const cJSON *object, const char *name)
{
    const cJSON *v = cJSON_GetObjectItemCaseSensitive(object, name);
    return cJSON_IsNumber(v) ? v->valuedouble : 0;
}

/* POST /v1/nodes/{id}/{what}. */
static int post(struct cli *c, const char *id, const char *what, const struct bytes *body,
                struct answer *a)
{
    struct bytes path = {0};
    *a = (struct answer){0};
    if (!cli_is_number(id))
        return cli_usage(
            c, "a node id must be a number, not \"%s\"; writ node list shows the nodes", id);
    bytes_printf(&path, "/v1/nodes/%s/%s", id, what);
    int64_t until_ms = clock_monotonic_ms() + CLI_MOVED_MAX_MS;
    int rc = answer_any(c, "POST", bytes_cstr(&path), body, a);
    /* 503: the controller hands over (perhaps because it is the one that this is about), or another
     * change of membership is under way. */
    while (rc == 0 && a->status == 503 && clock_monotonic_ms() < until_ms) {
        answer_free(a);
        clock_pause_ms(CLI_JOB_PAUSE_MS);
        rc = answer_any(c, "POST", bytes_cstr(&path), body, a);
    }
    if (rc == 0 && (a->status < 200 || a->status > 299))
        rc = answer_tell(a);
    bytes_free(&path);
    return rc;
}

/* ---- Waiting for a job ---- */

static bool node_is(struct cli *c, const char *id, const char *state)
{
    struct bytes path = {0};
    struct answer a;
    bytes_printf(&path, "/v1/nodes/%s", id);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    bool is = rc == 0 && a.status == 200 && strcmp(answer_text(a.json, "state"), state) == 0;
    answer_free(&a);
    bytes_free(&path);
    return is;
}

/* A job that does not go on by itself says what it needs: told when that changes. */
struct watch {
    struct progress progress;
    char told[512];
};

static void tell_stuck(struct watch *w, const cJSON *job)
{
    const char *message = answer_text(job, "message");
    if (!cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(job, "stuck")) ||
        strncmp(message, w->told, sizeof w->told - 1) == 0)
        return;
    progress_end(&w->progress);
    (void)snprintf(w->told, sizeof w->told, "%s", message);
    (void)fprintf(stderr, "writ: waiting: %s\n", message);
}

/* A removal that is run with the node's own token ends that token. */
static bool has_ended_own_token(const struct answer *a, const char *id)
{
    char node[32];
    (void)snprintf(node, sizeof node, "node %ld,", strtol(id, NULL, 10));
    return strcmp(answer_text(a->json, "code"), "token.node-gone") == 0 &&
           strstr(answer_text(a->json, "detail"), node) != NULL;
}

/* One look at the job. 1: goes on; 0: done; -1: not answered now. *fail: the exit code when it has
 * failed. */
static int look(struct cli *c, const char *job, const char *id, struct watch *w, int *fail)
{
    struct bytes path = {0};
    struct answer a;
    int state = -1;
    bytes_printf(&path, "/v1/jobs/%s", job);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && a.status == 200) {
        double done = number_of(a.json, "done"), total = number_of(a.json, "total");
        state = !cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "ended"));
        progress_step(&w->progress, (uint64_t)done, (uint64_t)total);
        tell_stuck(w, a.json);
    } else if (rc == 0 && a.status == 404) {
        /* A removal is forgotten when the node has gone; and a new controller has to find it again.
         */
        state = !(strncmp(job, "remove", 6) == 0 && node_is(c, id, "gone"));
    } else if (rc == 0 && strncmp(job, "remove", 6) == 0 && has_ended_own_token(&a, id)) {
        state = 0;
    } else if (rc == 0 && a.status != 503) {
        *fail = answer_tell(&a);
    }
    answer_free(&a);
    bytes_free(&path);
    return state;
}

/* Until the job has ended; a cluster that changes its controller meanwhile is waited for. */
static int wait_for(struct cli *c, const char *job, const char *id, int64_t timeout_ms)
{
    int64_t silent_since_ms = 0;
    struct watch w = {.told = ""};
    int fail = 0, state;
    int64_t start_ms = clock_monotonic_ms();
    progress_start(&w.progress, job);
    for (;;) {
        state = look(c, job, id, &w, &fail);
        int64_t now_ms = clock_monotonic_ms();
        if (state >= 0)
            silent_since_ms = 0;
        else if (silent_since_ms == 0)
            silent_since_ms = now_ms;
        if (state == 0 || fail != 0 || now_ms - start_ms >= timeout_ms ||
            (silent_since_ms > 0 && now_ms - silent_since_ms >= CLI_SILENCE_MAX_MS))
            break;
        clock_pause_ms(CLI_JOB_PAUSE_MS);
    }
    progress_end(&w.progress);
    if (fail != 0 || state == 0)
        return fail;
    return cli_fail(state < 0 ? CLI_UNREACHABLE : CLI_REFUSED,
                    "%s is still in progress; run the same command to keep waiting, or writ node "
                    "undrain %s to cancel it",
                    job, id);
}

/* The node that answers may be the one that leaves: the others are asked when it is gone. */
void node_know_others(struct cli *c, const char *id)
{
    struct bytes others = {0};
    struct answer a;
    const cJSON *node;
    unsigned n = 0;
    int rc = answer_any(c, "GET", "/v1/nodes", NULL, &a);
    bytes_add_str(&others, c->target->others);
    if (rc == 0 && a.status == 200)
        cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(a.json, "items"))
        {
            const char *admin = answer_text(node, "admin");
            if ((int)number_of(node, "id") == atoi(id) || admin[0] == '\0' ||
                strcmp(answer_text(node, "state"), "gone") == 0 || ++n >= CLIENT_SERVERS_MAX / 2)
                continue;
            /* Never without TLS: a node with admin-tls: optional advertises http://. */
            bool raised = c->target->tls && strncmp(admin, "http://", 7) == 0;
            bytes_printf(&others, "%s%s%s", others.n > 0 ? "," : "", raised ? "https://" : "",
                         admin + (raised ? 7 : 0));
        }
    if (others.n < sizeof c->target->others)
        (void)snprintf(c->target->others, sizeof c->target->others, "%s", bytes_cstr(&others));
    if (strstr(c->target->others, "https://") != NULL) /* while the local node is still there */
        (void)client_learn_pins(c->target);
    answer_free(&a);
    bytes_free(&others);
}

/* ---- The commands ---- */

/* Follows a removal or a replacement. */
static void note_former_disk(const struct cli *c)
{
    if (c->format != CLI_TABLE)
        return;
    (void)fflush(stdout);
    (void)fprintf(
        stderr,
        "The node's token and keys end when it has left, or its successor has joined. Its disk "
        "keeps the\nrecords, the CA's key, and the secrets of webhooks and Links, such as a "
        "standby's token. In a\ncluster from release 0.7.0 or earlier, it may also have the admin "
        "token. Erase the disk, or\nreplace these secrets.\n");
}

/* drain and remove: begun, and with --wait waited for. */
static int begin(struct cli *c, const char *what, const char *begun, const char *done)
{
    const char *id = c->argument[0], *timeout = cli_value(c, "timeout");
    int64_t timeout_ms = CLI_JOB_TIMEOUT_MS;
    struct answer a;
    if (timeout != NULL && (!duration_parse(slice_str(timeout), &timeout_ms) || timeout_ms <= 0))
        return cli_usage(c, "--timeout must be a duration such as 90s or 10m, not %s", timeout);
    int rc = post(c, id, what, NULL, &a);
    if (rc == 0 && cli_flag(c, "wait")) {
        if (strcmp(what, "remove") == 0)
            node_know_others(c, id);
        rc = wait_for(c, answer_text(a.json, "id"), id, timeout_ms);
        if (rc == 0 && c->format == CLI_TABLE)
            (void)printf(done, id);
    } else if (rc == 0 && c->format == CLI_TABLE) {
        (void)printf(begun, id);
    }
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    answer_free(&a);
    return rc;
}

int cli_node_drain(struct cli *c)
{
    return begin(c, "drain", "Node %s is being drained; use --wait to wait for completion.\n",
                 "Node %s no longer holds any replicas.\n");
}

int cli_node_remove(struct cli *c)
{
    int rc =
        begin(c, "remove",
              "Node %s is being drained and will then leave the cluster; use --wait to wait for "
              "completion.\n",
              "Node %s has left the cluster: its process may be stopped and its data removed.\n");
    if (rc == 0)
        note_former_disk(c);
    return rc;
}

static int change(struct cli *c, const char *what, const char *done)
{
    struct answer a;
    int rc = post(c, c->argument[0], what, NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        (void)printf(done, c->argument[0]);
    if (rc == 0 && strcmp(what, "undrain") == 0 && c->format == CLI_TABLE &&
        strcmp(answer_text(a.json, "role"), "observer") == 0)
        (void)printf("It does not vote; writ node promote %s makes it a voter.\n", c->argument[0]);
    answer_free(&a);
    return rc;
}

int cli_node_undrain(struct cli *c)
{
    const char *done = "Node %s may hold replicas again.\n";
    struct bytes path = {0};
    struct answer a = {0};
    int rc = 0;
    /* What it ends has to be looked at before: the answer tells of the node as it is then. */
    bytes_printf(&path, "/v1/nodes/%s", c->argument[0]);
    if (c->format == CLI_TABLE && cli_is_number(c->argument[0]))
        rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "removing")))
        done = "Node %s may hold replicas again; its removal is cancelled.\n";
    else if (cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(a.json, "draining")))
        done = "Node %s was neither being drained nor removed: nothing has changed.\n";
    answer_free(&a);
    bytes_free(&path);
    return rc != 0 ? rc : change(c, "undrain", done);
}

static void tell_even(struct cli *c)
{
    struct answer a;
    int rc = answer_any(c, "GET", "/v1/cluster", NULL, &a);
    int voters = (int)number_of(cJSON_GetObjectItemCaseSensitive(a.json, "nodes"), "voters");
    if (rc == 0 && voters > 0 && voters % 2 == 0)
        (void)printf(
            "There are now %d voters, which tolerate no more failures than %d. The next node that "
            "is ready will become a voter too. If there is none, add one (writ node add).\n",
            voters, voters - 1);
    answer_free(&a);
}

int cli_node_demote(struct cli *c)
{
    return change(c, "demote", "Node %s is an observer.\n");
}

int cli_node_promote(struct cli *c)
{
    int rc = change(c, "promote", "Node %s is a voter.\n");
    if (rc == 0 && c->format == CLI_TABLE)
        tell_even(c);
    return rc;
}

/* ---- Join tokens ---- */

static void tell_token(const struct cli *c, const struct answer *a)
{
    int node = (int)number_of(a->json, "node");
    const char *token = answer_text(a->json, "token");
    (void)printf("%s\n", token);
    (void)fflush(stdout);
    (void)fprintf(
        stderr,
        "The token is valid for one join, as node %d, until %s:\n"
        "  writ serve --node %d --data DIR --join %s://ANY-NODE:9192 --join-token %s \\\n"
        "             --peer-listen HOST:9292 --kafka-listen HOST:9092 --admin-listen HOST:9192\n"
        "HOST is the address at which other nodes and clients reach the new node. Later starts "
        "need the same\n"
        "listeners, but not --join or --join-token.\n"
        "A node that has the setting cluster-nodes joins by itself, without this token.\n",
        node, answer_text(a->json, "expires_at"), node, c->target->tls ? "https" : "http", token);
}

static int token(struct cli *c, const char *id)
{
    const char *lifetime = cli_value(c, "lifetime"), *node = cli_value(c, "node");
    struct bytes body = {0};
    struct json_writer w;
    struct answer a = {0};
    int rc = 0;
    if (node != NULL && !cli_is_number(node))
        return cli_usage(c, "--node must be a number, not %s", node);
    json_writer_init(&w, &body);
    json_begin_object(&w);
    if (lifetime != NULL) {
        json_name(&w, "lifetime");
        json_put_cstr(&w, lifetime);
    }
    if (node != NULL) {
        json_name(&w, "node");
        json_put_int(&w, atoi(node));
    }
    json_end_object(&w);
    rc = id != NULL ? post(c, id, "replace", &body, &a)
                    : answer_get(c, "POST", "/v1/join-tokens", &body, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        tell_token(c, &a);
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

int cli_node_add(struct cli *c)
{
    return token(c, NULL);
}

/* Without the secret behind the point, which only who made the token has. */
static int revoke_token(struct cli *c, const char *text)
{
    struct bytes path = {0};
    struct answer a;
    char id[64];
    (void)snprintf(id, sizeof id, "%.*s", (int)strcspn(text, "."), text);
    bytes_add_str(&path, "/v1/join-tokens");
    path_add(&path, id);
    int rc = answer_get(c, "DELETE", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format == CLI_TABLE)
        (void)printf("Revoked: the join token %s is no longer valid.\n", id);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int cli_node_tokens(struct cli *c)
{
    static const struct column columns[] = {
        {"TOKEN", "id"}, {"FOR NODE", "node"}, {"EXPIRES", "expires_at"}};
    if (cli_value(c, "revoke") != NULL)
        return revoke_token(c, cli_value(c, "revoke"));
    return output_list(c, "/v1/join-tokens", columns, sizeof columns / sizeof columns[0]);
}

int cli_node_replace(struct cli *c)
{
    int rc = token(c, c->argument[0]);
    if (rc == 0)
        note_former_disk(c);
    return rc;
}
