#include "cli/access/access.h"

#include "base/codec.h"
#include "cli/internal.h"

#include <string.h>

#define GUARD "loses-offsets"

enum { REQUESTS_MAX = 1000 }; /* each deletes for about a second */

static long long number_of(const struct answer *a, const char *path)
{
    const cJSON *n = output_member(a->json, path);
    return cJSON_IsNumber(n) ? (long long)n->valuedouble : 0;
}

/* Names come from clients, and are printed as JSON strings to keep control characters out. */
static void print_found(const struct answer *a, const char *member, const char *title)
{
    const cJSON *found = output_member(a->json, member), *name;
    const cJSON *count = output_member(found, "count");
    const char *separator = ", such as ";
    (void)printf("  %s: %.0f", title, cJSON_IsNumber(count) ? count->valuedouble : 0);
    cJSON_ArrayForEach(name, output_member(found, "examples"))
    {
        char *quoted = cJSON_PrintUnformatted(name);
        (void)printf("%s%s", separator, quoted ? quoted : "");
        cJSON_free(quoted);
        separator = ", ";
    }
    (void)printf("\n");
}

/* Returns CLI_DONE if every coordinator was examined. */
static int tell_gaps(const struct answer *a)
{
    long long all = number_of(a, "coordinators"), left = all - number_of(a, "examined");
    struct bytes nodes = {0};
    const cJSON *node;
    if (left <= 0)
        return CLI_DONE;
    cJSON_ArrayForEach(node, output_member(a->json, "missing"))
        bytes_printf(&nodes, "%s%d", nodes.n ? ", " : " (no response from node ", node->valueint);
    if (nodes.n > 0)
        bytes_add_str(&nodes, ")");
    (void)fflush(stdout);
    int rc = cli_fail(CLI_REFUSED,
                      "%lld of the %lld coordinators could not be examined%s, so there may be "
                      "more: repeat the command when writ status shows no problem",
                      left, all, bytes_cstr(&nodes));
    bytes_free(&nodes);
    return rc;
}

static int preview(const struct cli *c, const char *path)
{
    struct answer a;
    int rc = answer_get(c, "GET", path, NULL, &a);
    if (rc == 0) {
        (void)printf("Not used by %s for %s:\n", c->argument[1], cli_value(c, "for"));
        print_found(&a, "groups", "groups");
        print_found(&a, "transactional_ids", "transactional IDs");
        (void)fflush(stdout);
        rc = tell_gaps(&a);
    }
    if (a.status == 200 &&
        number_of(&a, "groups.count") + number_of(&a, "transactional_ids.count") > 0)
        rc = cli_fail(CLI_REFUSED,
                      "nothing was deleted: the groups would lose their offsets, and a job could "
                      "no longer restore a checkpoint that names one of the IDs; to proceed, add "
                      "--accept " GUARD);
    answer_free(&a);
    return rc;
}

static int delete_all(const struct cli *c, const char *path)
{
    long long groups = 0, ids = 0;
    struct answer a = {0};
    bool has_more = true;
    int rc = 0, requests = 0;
    for (; rc == 0 && has_more && requests < REQUESTS_MAX; requests++) {
        answer_free(&a);
        rc = answer_get(c, "DELETE", path, NULL, &a);
        groups += number_of(&a, "groups.count");
        ids += number_of(&a, "transactional_ids.count");
        has_more = cJSON_IsTrue(output_member(a.json, "more"));
    }
    if (rc == 0 || groups + ids > 0)
        (void)printf("Deleted %lld group%s and %lld transactional ID%s of %s.\n", groups,
                     groups == 1 ? "" : "s", ids, ids == 1 ? "" : "s", c->argument[1]);
    if (rc == 0)
        rc = tell_gaps(&a);
    answer_free(&a);
    return rc;
}

int cli_delete_unused(struct cli *c)
{
    const char *time = cli_value(c, "for"), *guard = cli_value(c, "accept");
    struct bytes path = {0};
    int64_t ms;
    if (!time || !duration_parse(slice_str(time), &ms) || ms < 1000)
        return cli_usage(c, "writ delete unused needs --for with at least 1s, such as --for 2d");
    if (guard && strcmp(guard, GUARD) != 0)
        return cli_usage(c, "the only guard of writ delete unused is " GUARD);
    if (cli_flag(c, "now"))
        return cli_usage(c, "--now does not apply to writ delete unused");
    bytes_add_str(&path, "/v1/unused");
    query_add(&path, "principal", c->argument[1]);
    query_add(&path, "for", time);
    query_add(&path, "accept", guard);
    int rc = guard ? delete_all(c, bytes_cstr(&path)) : preview(c, bytes_cstr(&path));
    bytes_free(&path);
    return rc;
}
