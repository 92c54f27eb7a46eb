/* status: every node at a glance. */
#include "cli/internal.h"

static const char *text_of(const cJSON *object, const char *name)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, name));
    return text != NULL ? text : "-";
}

static bool has_alarm(const cJSON *node, const char *text)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(node, "alarms"))
    {
        if (cJSON_IsString(item) && strcmp(item->valuestring, text) == 0)
            return true;
    }
    return false;
}

/* What concerns the cluster is told by each node: once is enough, with all who say so. */
static void tell_alarm(const cJSON *nodes, const cJSON *teller, const char *text)
{
    struct bytes ids = {0};
    const cJSON *node;
    cJSON_ArrayForEach(node, nodes)
    {
        if (!has_alarm(node, text))
            continue;
        if (!ids.n && node != teller)
            return;
        bytes_add_str(&ids, ids.n ? ", " : "");
        output_cell(node, "node", &ids);
    }
    (void)printf("ALARM on node %s: %s\n", bytes_cstr(&ids), text);
    bytes_free(&ids);
}

static void tell_alarms(const cJSON *nodes, const cJSON *node)
{
    struct bytes id = {0};
    const cJSON *item;
    output_cell(node, "node", &id);
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(node, "alarms"))
    {
        if (cJSON_IsString(item))
            tell_alarm(nodes, node, item->valuestring);
    }
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(node, "reasons"))(void)
        printf("Node %s is not ready: %s\n", bytes_cstr(&id),
               cJSON_IsString(item) ? item->valuestring : "?");
    if (cJSON_HasObjectItem(node, "note"))
        (void)printf("Node %s: %s\n", bytes_cstr(&id), text_of(node, "note"));
    bytes_free(&id);
}

/* Its digest against those of the others at the same version of the catalogue. */
static const char *compare_digest(const cJSON *nodes, const cJSON *node)
{
    const cJSON *own = cJSON_GetObjectItemCaseSensitive(node, "catalogue"), *other;
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(own, "version");
    const char *found = "-";
    cJSON_ArrayForEach(other, nodes)
    {
        const cJSON *its = cJSON_GetObjectItemCaseSensitive(other, "catalogue");
        if (other == node || !cJSON_IsNumber(version) ||
            !cJSON_Compare(version, cJSON_GetObjectItemCaseSensitive(its, "version"), true))
            continue;
        if (strcmp(text_of(own, "digest"), text_of(its, "digest")) != 0)
            return "DIFFERS";
        found = "agrees";
    }
    return found;
}

static void tell_cluster(const cJSON *status)
{
    static const struct column columns[] = {{"NODE", "node"},
                                            {"READY", "ready"},
                                            {"ROLE", "role"},
                                            {"VERSION", "catalogue.version"},
                                            {"ENFORCED", "catalogue.enforced_version"},
                                            {"APPLIED", "catalogue.applied_index"},
                                            {"DIGEST", "digest"},
                                            {"UPTIME", "uptime_s"},
                                            {"FREE", "free_bytes"},
                                            {"KAFKA", "kafka"},
                                            {"ADMIN", "admin"},
                                            {"RELEASE", "version"},
                                            {"BUILD", "build"}};
    cJSON *nodes = cJSON_GetObjectItemCaseSensitive(status, "nodes"), *node;
    struct bytes cell = {0};
    output_cell(status, "controller", &cell);
    (void)printf("Cluster %s, controller: node %s\n", text_of(status, "cluster_id"),
                 bytes_cstr(&cell));
    if (cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(status, "digests_agree")))
        (void)printf("ALARM: nodes at the same version of the catalogue do not agree on it\n");
    bytes_clear(&cell);
    if (cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(status, "missing")) > 0) {
        output_cell(status, "missing", &cell);
        (void)printf("No answer from node %s\n", bytes_cstr(&cell));
    }
    const cJSON *alarm, *idle = cJSON_GetObjectItemCaseSensitive(status, "idle_contracts");
    cJSON_ArrayForEach(alarm, cJSON_GetObjectItemCaseSensitive(status, "cluster_alarms"))
    {
        if (cJSON_IsString(alarm))
            (void)printf("ALARM: %s\n", alarm->valuestring);
    }
    if (cJSON_GetNumberValue(idle) > 0)
        (void)printf("%.0f contracts are idle: governance is off for their names (writ get topics "
                     "shows them)\n",
                     cJSON_GetNumberValue(idle));
    cJSON_ArrayForEach(node, nodes)
    {
        tell_alarms(nodes, node);
        if (cJSON_IsObject(node))
            cJSON_AddStringToObject(node, "digest", compare_digest(nodes, node));
    }
    (void)printf("\n");
    output_table(nodes, columns, sizeof columns / sizeof columns[0]);
    bytes_free(&cell);
}

int cli_status(struct cli *c)
{
    struct answer a;
    int rc = answer_get(c, "GET", "/v1/status", NULL, &a);
    if (rc == 0 && c->format == CLI_TABLE)
        tell_cluster(a.json);
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&a.body));
    answer_free(&a);
    return rc;
}
