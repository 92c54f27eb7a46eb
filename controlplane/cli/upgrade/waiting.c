/* writ node wait, and checking whether nodes are in sync. */
#include "cli/upgrade/waiting.h"

#include "apiclient/client.h"
#include "base/codec.h"
#include "base/uri_parts.h"
#include "cli/context.h"

#include <stdlib.h>

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

static int64_t number_of(const cJSON *object, const char *name)
{
    const cJSON *v = member(object, name);
    return cJSON_IsNumber(v) ? (int64_t)v->valuedouble : -1;
}

/* "http://[::1]:9192" -> "::1" */
static void take_host(const char *url, char out[256])
{
    struct uri_authority server;
    (void)uri_parse_authority(uri_parse_server(slice_str(url)).authority, &server);
    (void)snprintf(out, 256, "%.*s", SLICE_FMT(server.host));
}

/* Reads the node's entry in the cluster's node list. */
static void take_member(struct waiting_node *n, const cJSON *item)
{
    *n = (struct waiting_node){
        .id = (int32_t)number_of(item, "id"),
        .voter = strcmp(answer_text(item, "role"), "voter") == 0,
        .controller = cJSON_IsTrue(member(item, "controller")),
        .broker_epoch = number_of(item, "broker_epoch"),
        .replicas = number_of(item, "replicas"),
    };
    const char *state = answer_text(item, "state");
    n->gone = strcmp(state, "gone") == 0;
    take_host(answer_text(item, "admin"), n->host);
    if (cJSON_IsTrue(member(item, "fenced")))
        (void)snprintf(n->why, sizeof n->why, "it is not serving clients (%s)", state);
}

/* Reads the status that the node itself reports. */
static void take_status(struct waiting_node *n, const cJSON *own, int64_t version)
{
    const cJSON *partitions = member(own, "partitions"), *catalogue = member(own, "catalogue");
    const cJSON *reason = cJSON_GetArrayItem(member(own, "reasons"), 0);
    int64_t out = number_of(partitions, "out_of_sync");
    n->answers = true;
    n->is_ready = cJSON_IsTrue(member(own, "ready"));
    n->applied = number_of(catalogue, "version");
    (void)snprintf(n->runs.version, sizeof n->runs.version, "%s", answer_text(own, "version"));
    (void)snprintf(n->runs.build, sizeof n->runs.build, "%s", answer_text(own, "build"));
    if (n->why[0] != '\0')
        return;
    if (!n->is_ready)
        (void)snprintf(n->why, sizeof n->why, "%s",
                       cJSON_IsString(reason) ? reason->valuestring : "it is not ready");
    else if (out > 0)
        (void)snprintf(n->why, sizeof n->why, "%lld of its %lld replicas are not in sync yet",
                       (long long)out, (long long)number_of(partitions, "held"));
    else if (n->applied < version)
        (void)snprintf(n->why, sizeof n->why, "its catalogue is at version %lld, not at %lld yet",
                       (long long)n->applied, (long long)version);
}

struct waiting_node *waiting_find(struct waiting_node *list, size_t n, int32_t id)
{
    for (size_t i = 0; i < n; i++)
        if (list[i].id == id)
            return &list[i];
    return NULL;
}

static int ask(const struct cli *c, const char *path, struct answer *a, bool quiet)
{
    if (!quiet)
        return answer_get(c, "GET", path, NULL, a);
    struct err err;
    *a = (struct answer){0};
    if (client_call(c->target, "GET", path, NULL, &a->status, &a->body, &err) != 0 ||
        a->status != 200) {
        if (a->status == 401 || a->status == 403) { /* permanent: repeat to print the error */
            answer_free(a);
            return answer_get(c, "GET", path, NULL, a);
        }
        (void)client_target_next(c->target);
        return CLI_UNREACHABLE;
    }
    a->json = cJSON_ParseWithLength((const char *)a->body.p, a->body.n);
    return a->json != NULL ? 0 : CLI_UNREACHABLE;
}

int waiting_look(const struct cli *c, struct waiting_node *list, size_t *n, bool quiet)
{
    struct answer nodes = {0}, status = {0};
    const cJSON *item;
    *n = 0;
    int rc = ask(c, "/v1/nodes?limit=1000", &nodes, quiet);
    if (rc == 0)
        rc = ask(c, "/v1/status", &status, quiet);
    if (rc == 0) {
        int64_t version = number_of(member(status.json, "catalogue"), "version");
        cJSON_ArrayForEach(item, member(nodes.json, "items")) if (*n < WAITING_NODES_MAX)
            take_member(&list[(*n)++], item);
        cJSON_ArrayForEach(item, member(status.json, "nodes"))
        {
            struct waiting_node *one = waiting_find(list, *n, (int32_t)number_of(item, "node"));
            if (one != NULL)
                take_status(one, item, version);
        }
        for (size_t i = 0; i < *n; i++) {
            if (!list[i].answers && list[i].why[0] == '\0')
                (void)snprintf(list[i].why, sizeof list[i].why, "it does not respond");
            list[i].in_sync = list[i].answers && list[i].why[0] == '\0';
        }
    }
    answer_free(&nodes);
    answer_free(&status);
    return rc;
}

/* ---- waiting ---- */

/* Does the node meet the conditions? If not, n->why has the reason. */
static bool is_there(const struct waiting_for *w, struct waiting_node *n)
{
    if (n->answers && n->broker_epoch <= w->after_epoch)
        (void)snprintf(n->why, sizeof n->why, "it has not been restarted");
    else if (!n->answers || w->release == NULL || release_satisfies(&n->runs, w->release))
        return n->in_sync;
    else if (w->release->version[0] != '\0' && strcmp(n->runs.version, w->release->version) != 0)
        (void)snprintf(n->why, sizeof n->why, "it runs version %s, not %s", n->runs.version,
                       w->release->version);
    else
        (void)snprintf(n->why, sizeof n->why, "it runs build %s, not %s%s", n->runs.build,
                       w->release->build, w->release->or_later ? " or a later one" : "");
    return false;
}

int waiting_until(const struct cli *c, const struct waiting_for *w, struct waiting_node *out)
{
    struct waiting_node list[WAITING_NODES_MAX];
    /* One list without the node proves nothing: the responding node may be lagging or starting. */
    enum { MISSED_MS = 1000 };
    int64_t missed_ms = clock_monotonic_ms(), end_ms = missed_ms + w->timeout_ms;
    struct progress p;
    char what[64];
    size_t n;
    int rc;
    (void)snprintf(what, sizeof what, "waiting for node %d", w->node);
    progress_start(&p, what);
    *out = (struct waiting_node){.why = "the cluster does not respond"};
    for (;;) {
        rc = waiting_look(c, list, &n, true);
        if (rc != 0 && rc != CLI_UNREACHABLE) {
            progress_end(&p);
            return rc;
        }
        const struct waiting_node *one = rc == 0 ? waiting_find(list, n, w->node) : NULL;
        if (one != NULL)
            *out = *one;
        if ((one != NULL && is_there(w, out)) || clock_monotonic_ms() >= end_ms)
            break;
        if (rc != 0 || one != NULL)
            missed_ms = clock_monotonic_ms();
        if (one != NULL ? one->gone : clock_monotonic_ms() - missed_ms >= MISSED_MS)
            break;
        progress_step(&p, 0, 0);
        clock_pause_ms(CLI_JOB_PAUSE_MS);
    }
    progress_end(&p);
    const struct waiting_node *last = waiting_find(list, n, w->node);
    if (rc == 0 && (last == NULL || last->gone))
        return cli_fail(CLI_REFUSED, "there is no node %d; writ node list shows the nodes",
                        w->node);
    if (rc == 0 && is_there(w, out))
        return 0;
    return cli_fail(rc != 0 ? CLI_UNREACHABLE : CLI_REFUSED, "node %d is not in sync: %s", w->node,
                    out->why);
}

bool waiting_timeout(const struct cli *c, int64_t *ms)
{
    const char *text = cli_value(c, "timeout");
    *ms = CLI_JOB_TIMEOUT_MS;
    if (text == NULL || (duration_parse(slice_str(text), ms) && *ms >= 0))
        return true;
    (void)cli_usage(c, "--timeout must be a duration such as 90s or 10m, not %s", text);
    return false;
}

bool waiting_release(const struct cli *c, const char *option, struct release *out, const char **id)
{
    struct bytes text = {0};
    const char *value = cli_value(c, option), *unexpected = NULL;
    bytes_add_str(&text, value != NULL ? value : "");
    for (size_t i = 0; i < (size_t)c->arguments_n; i++) {
        if (value != NULL && release_is_build_word(c->argument[i]))
            bytes_printf(&text, " %s", c->argument[i]);
        else if (id != NULL && *id == NULL)
            *id = c->argument[i];
        else if (unexpected == NULL)
            unexpected = c->argument[i];
    }
    bool valid = value == NULL || release_parse(bytes_cstr(&text), out);
    if (unexpected != NULL)
        (void)cli_usage(c, "unexpected argument: \"%s\"", unexpected);
    else if (!valid)
        (void)cli_usage(c, "--%s takes VERSION or VERSION~BUILD, not \"%s\"", option,
                        bytes_cstr(&text));
    bytes_free(&text);
    return valid && unexpected == NULL;
}

int cli_node_wait(struct cli *c)
{
    struct release release;
    struct waiting_for w = {.release = cli_value(c, "version") != NULL ? &release : NULL};
    struct waiting_node node;
    const char *id = NULL;
    if (!waiting_release(c, "version", &release, &id))
        return CLI_USAGE;
    if (id == NULL)
        return cli_usage(c, "an argument is missing");
    if (!cli_is_number(id))
        return cli_usage(
            c, "a node id must be a number, not \"%s\"; writ node list shows the nodes", id);
    if (!waiting_timeout(c, &w.timeout_ms))
        return CLI_USAGE;
    w.node = (int32_t)strtol(id, NULL, 10);
    int rc = context_target(c);
    if (rc != 0)
        return rc;
    node_know_others(c, id); /* the target node may be the one that is down */
    rc = waiting_until(c, &w, &node);
    if (rc == 0)
        (void)printf("Node %d is in sync: %lld replicas, version %s.\n", w.node,
                     (long long)node.replicas, node.runs.version);
    return rc;
}
