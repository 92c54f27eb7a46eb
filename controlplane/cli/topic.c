/* topic elect: a leader for one partition. topic list, topic undelete: deleted ones come back. */
#include "cli/internal.h"

#include <stdlib.h>

static void tell_ids(const char *what, const cJSON *ids)
{
    const cJSON *id;
    (void)fprintf(stderr, "  %s:", what);
    cJSON_ArrayForEach(id, ids)(void) fprintf(stderr, " %d", id->valueint);
    (void)fprintf(stderr, "%s\n", cJSON_GetArraySize(ids) > 0 ? "" : " none");
}

static void tell_ends(const cJSON *p)
{
    const cJSON *replicas = cJSON_GetObjectItemCaseSensitive(p, "replicas");
    const cJSON *ends = cJSON_GetObjectItemCaseSensitive(p, "ends");
    for (int i = 0; i < cJSON_GetArraySize(replicas); i++) {
        const cJSON *end = cJSON_GetArrayItem(ends, i);
        (void)fprintf(stderr, "  node %d: ", cJSON_GetArrayItem(replicas, i)->valueint);
        if (cJSON_IsNumber(end))
            (void)fprintf(stderr, "its log ends at %.0f\n", end->valuedouble);
        else
            (void)fprintf(stderr, "does not respond, so its log end is unknown\n");
    }
}

/* What each replica has, as far as the nodes answer: the choice is easier with it. */
static void tell_replicas(struct cli *c, const char *topic, const char *number)
{
    struct bytes path = {0};
    struct answer a;
    const cJSON *p;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    bytes_add_str(&path, "/partitions");
    if (answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 && a.status == 200)
        cJSON_ArrayForEach(p, cJSON_GetObjectItemCaseSensitive(a.json, "items"))
        {
            const cJSON *n = cJSON_GetObjectItemCaseSensitive(p, "partition");
            if (!cJSON_IsNumber(n) || n->valueint != atoi(number))
                continue;
            tell_ids("in sync", cJSON_GetObjectItemCaseSensitive(p, "isr"));
            tell_ids("eligible", cJSON_GetObjectItemCaseSensitive(p, "elr"));
            tell_ends(p);
        }
    answer_free(&a);
    bytes_free(&path);
}

static void tell_elected(const struct answer *a, const char *topic, const char *number)
{
    const cJSON *leader = cJSON_GetObjectItemCaseSensitive(a->json, "leader");
    bool elected = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a->json, "elected"));
    (void)printf(elected ? "Partition %s of %s is now led by node %d.\n"
                         : "Partition %s of %s is already led by node %d.\n",
                 number, topic, cJSON_IsNumber(leader) ? leader->valueint : -1);
}

int cli_topic_elect(struct cli *c)
{
    const char *topic = c->argument[0], *number = c->argument[1];
    struct bytes path = {0};
    struct answer a;
    if (!cli_is_number(number))
        return cli_usage(
            c,
            "a partition must be a number, not \"%s\"; writ describe topic %s shows the partitions",
            number, topic);
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    bytes_printf(&path, "/partitions/%s/elect", number);
    query_add(&path, "unclean", cli_flag(c, "unclean") ? "true" : NULL);
    query_add(&path, "node", cli_value(c, "node"));
    struct bytes guards = {0};
    cli_join_values(c, "accept", &guards);
    query_add(&path, "accept", guards.n > 0 ? bytes_cstr(&guards) : NULL);
    bytes_free(&guards);
    int rc = answer_any(c, "POST", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && (a.status < 200 || a.status > 299)) {
        rc = answer_tell(&a);
        if (a.status == 422)
            tell_replicas(c, topic, number);
    } else if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0) {
        tell_elected(&a, topic, number);
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* ---- deleted topics that are kept ---- */

int cli_topic_list(struct cli *c)
{
    static const struct column columns[] = {
        {"NAME", "name"},          {"TEAM", "team"},     {"PARTITIONS", "partitions"},
        {"DELETED", "deleted_at"}, {"BY", "deleted_by"}, {"KEPT_UNTIL", "kept_until"}};
    struct bytes path = {0}, items = {0};
    if (!cli_flag(c, "deleted")) {
        c->argument[0] = "topics";
        c->arguments_n = 1;
        return cli_get(c);
    }
    bytes_add_str(&path, "/v1/deleted-topics");
    query_add(&path, "prefix", cli_value(c, "prefix"));
    int rc = answer_list(c, bytes_cstr(&path), &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *list = cJSON_ParseWithLength((const char *)items.p, items.n);
        if (cJSON_GetArraySize(list) == 0)
            (void)printf("No deleted topics can be restored.\n");
        else
            output_table(list, columns, sizeof columns / sizeof columns[0]);
        cJSON_Delete(list);
    }
    bytes_free(&items);
    bytes_free(&path);
    return rc;
}

void cli_tell_kept(const struct cli *c, const char *topic)
{
    struct bytes path = {0};
    struct answer a;
    const cJSON *t;
    bytes_add_str(&path, "/v1/deleted-topics");
    query_add(&path, "prefix", topic);
    if (answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 && a.status == 200)
        cJSON_ArrayForEach(t, cJSON_GetObjectItemCaseSensitive(a.json, "items"))
        {
            if (strcmp(answer_text(t, "name"), topic) == 0)
                (void)printf("It is kept until %s. To restore it, run: writ topic undelete %s\n",
                             answer_text(t, "kept_until"), topic);
        }
    answer_free(&a);
    bytes_free(&path);
}

int cli_topic_undelete(struct cli *c)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, c->argument[0]);
    bytes_add_str(&path, "/undelete");
    int rc = answer_get(c, "POST", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        (void)printf("Topic %s is restored. Its retention applies again, so expired records stay "
                     "for at most a day.\n",
                     c->argument[0]);
    const cJSON *impact;
    cJSON_ArrayForEach(impact, cJSON_GetObjectItemCaseSensitive(a.json, "impact"))
    {
        (void)fprintf(stderr, "warning: %s\n", answer_text(impact, "detail"));
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}
