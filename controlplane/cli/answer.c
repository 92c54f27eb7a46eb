/* Calls of the admin API and what they say. Answers are read with cJSON where people look at them;
 * what programs get (-o json, yaml) stays the node's own text, so 64-bit numbers stay exact. */
#include "cli/context.h"
#include "cli/development.h"
#include "cli/internal.h"

#include "base/codec.h"

#include <strings.h>

/* These commands show an old cluster, or explain themselves how to upgrade it. */
static bool serves_any_release(const struct cli_command *command)
{
    static const char *const paths[] = {"status", "version", "upgrade", "node turn", "node wait"};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        if (strcmp(command->path, paths[i]) == 0)
            return true;
    return false;
}

int answer_any(const struct cli *c, const char *method, const char *path, const struct bytes *body,
               struct answer *out)
{
    struct err err = {0};
    *out = (struct answer){0};
    if (c->instead) {
        int rc = c->instead(c->of, method, path, body, out);
        if (rc == 0)
            answer_parse(out);
        return rc;
    }
    int rc = context_target(c);
    if (rc != 0)
        return rc;
    if (c->target->release == CLIENT_RELEASE_TOO_OLD) /* which has been reported */
        return CLI_REFUSED;
    rc = serves_any_release(c->command) ? 0 : answer_check_release(c->target, &err);
    if (rc == ERR_UNSUPPORTED)
        return cli_fail(CLI_REFUSED, "%s", err.msg);
    if (rc == 0)
        rc = answer_fetch(c->target, method, path, body, out, &err);
    if (rc == ERR_UNAVAILABLE)
        return cli_fail(
            CLI_UNREACHABLE,
            "%s\n"
            "Is the node running? Specify its admin address, not its Kafka address, with "
            "--server http://HOST:PORT, or set WRIT_SERVER.",
            err.msg);
    if (rc != 0)
        return cli_fail(CLI_UNREACHABLE, "%s", err.msg);
    return 0;
}

int answer_tell(const struct answer *a)
{
    const char *detail = answer_text(a->json, "detail"), *code = answer_text(a->json, "code");
    if (a->status == 401 && strcmp(code, "token.revoked") == 0)
        return cli_fail(CLI_REFUSED,
                        "%s\n"
                        "Create a new one with writ token add. For a team's token, any member of "
                        "the team can do that.",
                        detail);
    if (a->status == 401 && strcmp(code, "token.ended") == 0)
        return cli_fail(CLI_REFUSED, "%s", detail);
    if (a->status == 401)
        return cli_fail(CLI_REFUSED,
                        "%s\n"
                        "Each node has a token in its data directory. Use --token-file "
                        "DATA/token, --data DATA or WRIT_TOKEN.",
                        detail[0] != '\0' ? detail : "a token is required");
    if (a->json == NULL || detail[0] == '\0')
        return cli_fail(a->status >= 500 ? CLI_UNREACHABLE : CLI_REFUSED,
                        "the node returned status %d without details%s", a->status,
                        client_proxy_hint(a->status));
    (void)fprintf(stderr, "writ: %s (%s)\n", detail, code);
    if (strcmp(code, "path.unknown") == 0)
        (void)fprintf(stderr, "The node may run an older release than this command: writ status "
                              "shows the versions.\n");
    const cJSON *e;
    cJSON_ArrayForEach(e, cJSON_GetObjectItemCaseSensitive(a->json, "errors"))
    {
        const char *pointer = answer_text(e, "pointer");
        (void)fprintf(stderr, "  %s%s%s (%s)\n", pointer, pointer[0] != '\0' ? ": " : "",
                      answer_text(e, "detail"), answer_text(e, "code"));
    }
    return a->status == 503 ? CLI_UNREACHABLE : CLI_REFUSED;
}

int answer_get(const struct cli *c, const char *method, const char *path, const struct bytes *body,
               struct answer *out)
{
    int rc = answer_any(c, method, path, body, out);
    return rc != 0 ? rc : answer_check(out);
}

int answer_check(const struct answer *a)
{
    if (a->status < 200 || a->status > 299)
        return answer_tell(a);
    if (a->status != 204 && a->json == NULL)
        return cli_fail(
            CLI_UNREACHABLE,
            "the response is not JSON; check that this is the admin address of a Writ node");
    return 0;
}

/* A list that lacks what a node knows must not pass for a whole one, also where only programs look
 * at it. `told`: what was said last. */
static void tell_missing(const struct answer *a, struct bytes *told)
{
    struct bytes ids = {0};
    if (cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(a->json, "missing")) > 0) {
        output_cell(a->json, "missing", &ids);
        if (!slice_eq(bytes_slice(&ids), bytes_slice(told)))
            (void)fprintf(stderr, "No answer from node %s: the results may be incomplete.\n",
                          bytes_cstr(&ids));
        bytes_clear(told);
        bytes_add_slice(told, bytes_slice(&ids));
    }
    bytes_free(&ids);
}

int answer_list(const struct cli *c, const char *path, struct bytes *items)
{
    struct bytes next = {0}, missing = {0};
    int rc = 0;
    bytes_clear(items);
    bytes_add_u8(items, '[');
    for (unsigned page = 0; page < CLI_PAGES_MAX; page++) {
        struct bytes at = {0}, found = {0};
        struct answer a;
        bytes_add_str(&at, path);
        if (next.n > 0)
            query_add(&at, "cursor", bytes_cstr(&next));
        rc = answer_get(c, "GET", bytes_cstr(&at), NULL, &a);
        if (rc == 0 && !answer_page(&a, &found, &next))
            rc = cli_fail(
                CLI_UNREACHABLE,
                "the response is not a list; check that this is the admin address of a Writ node");
        if (items->n > 1 && found.n > 0)
            bytes_add_u8(items, ',');
        bytes_add_slice(items, bytes_slice(&found));
        bytes_free(&found);
        if (rc == 0)
            tell_missing(&a, &missing);
        answer_free(&a);
        bytes_free(&at);
        if (rc != 0 || next.n == 0)
            break;
    }
    bytes_add_u8(items, ']');
    bytes_free(&next);
    bytes_free(&missing);
    return rc;
}

/* The nearest of the names that begin like this one. */
static int tell_unknown(const char *kinds, const char *name, const struct bytes *list)
{
    cJSON *items = cJSON_ParseWithLength((const char *)list->p, list->n);
    const char *nearest = NULL;
    unsigned least = (unsigned)strlen(name) / 2 + 1;
    const cJSON *item;
    cJSON_ArrayForEach(item, items)
    {
        const char *known = answer_text(item, "name");
        unsigned d = text_distance(slice_str(name), slice_str(known));
        if (d < least) {
            least = d;
            nearest = known;
        }
    }
    int rc = nearest != NULL ? cli_fail(CLI_REFUSED,
                                        "nothing found, and there is no %.*s \"%s\"; did you mean "
                                        "\"%s\"?",
                                        (int)strlen(kinds) - 1, kinds, name, nearest)
                             : cli_fail(CLI_REFUSED, "nothing found, and there is no %.*s \"%s\"",
                                        (int)strlen(kinds) - 1, kinds, name);
    cJSON_Delete(items);
    return rc;
}

int answer_known(const struct cli *c, const char *kinds, const char *name)
{
    struct bytes path = {0}, list = {0};
    struct answer a = {0};
    if (name == NULL || name[0] == '\0')
        return 0;
    bytes_printf(&path, "/v1/%s", kinds);
    path_add(&path, name);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    bool unknown = rc == 0 && a.status == 404;
    if (rc == 0 && a.status == 403 && strcmp(kinds, "topics") == 0)
        rc = answer_tell(&a); /* its refusals are hidden, not missing */
    answer_free(&a);
    if (unknown) {
        char begins[2] = {name[0], '\0'};
        bytes_clear(&path);
        bytes_printf(&path, "/v1/%s", kinds);
        query_add(&path, "prefix", begins);
        query_add(&path, "limit", "1000");
        rc = answer_list(c, bytes_cstr(&path), &list);
        if (rc == 0)
            rc = tell_unknown(kinds, name, &list);
    }
    bytes_free(&path);
    bytes_free(&list);
    return rc;
}

static int list_nodes(const void *arg, struct bytes *items, int32_t *own)
{
    struct answer health = {0};
    int rc = answer_list(arg, "/v1/nodes", items);
    if (rc == 0)
        rc = answer_get(arg, "GET", "/healthz", NULL, &health);
    const cJSON *id = cJSON_GetObjectItemCaseSensitive(health.json, "node");
    *own = cJSON_IsNumber(id) ? (int32_t)id->valuedouble : -1;
    answer_free(&health);
    return rc;
}

static int reject_nodes(const char *why)
{
    return cli_fail(CLI_REFUSED, "%s", why);
}

struct client_cluster cli_nodes(const struct cli *c)
{
    return (struct client_cluster){.target = c->target,
                                   .caller = c->command->path,
                                   .list_nodes = list_nodes,
                                   .reject = reject_nodes,
                                   .arg = c};
}

int cli_is_development(const struct cli *c, bool *is_development)
{
    struct answer session = {0};
    struct json_doc doc = {0};
    int rc = answer_any(c, "GET", "/v1/session", NULL, &session);
    *is_development = json_parse(&doc, bytes_slice(&session.body), NULL, NULL) == 0 &&
                      json_type(&doc, json_get(&doc, 0, "development")) == JSON_TRUE;
    json_free(&doc);
    answer_free(&session);
    return rc;
}
