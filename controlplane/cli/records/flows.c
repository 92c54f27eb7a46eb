/* writ flows, and the part of writ describe topic that shows who writes and reads. */
#include "cli/table.h"

#include "base/mem.h"

#include <stdlib.h>

enum section { SERVICES, WRITERS, READERS, TELEMETRY, DIFFERENCES, SECTIONS };

static const struct column services[] = {{"SERVICE", "name"}, {"TEAM", "team"},
                                         {"USE", "use"},      {"TOPIC", "topic"},
                                         {"AS", "as"},        {"SOURCE", "reason"}};
static const struct column writers[] = {{"TOPIC", "topic"},
                                        {"PRODUCER", "name"},
                                        {"BY", "identified_by"},
                                        {"CLIENT_ID(UNVERIFIED)", "client_id"},
                                        {"RECORDS/S", "records_per_second"},
                                        {"RECORDS", "records"},
                                        {"REJECTED", "rejected"},
                                        {"LAST_SEEN", "last_seen"}};
static const struct column readers[] = {{"TOPIC", "topic"},
                                        {"READER", "name"},
                                        {"KIND", "kind"},
                                        {"CLIENT_ID(UNVERIFIED)", "client_id"},
                                        {"RECORDS/S", "records_per_second"},
                                        {"LAG", "lag"},
                                        {"LAG_SECONDS", "lag_seconds"},
                                        {"LAST_SEEN", "last_seen"}};
static const struct column telemetry[] = {{"TOPIC", "topic"},
                                          {"OF", "name"},
                                          {"CLIENT_ID", "client_id"},
                                          {"SOFTWARE", "software"},
                                          {"METRICS", "summary"}};
static const struct column differences[] = {{"TOPIC", "topic"},
                                            {"DIFFERENCE", "kind"},
                                            {"WHO", "name"},
                                            {"DOCUMENT", "document"},
                                            {"DETAIL", "detail"}};

#define SECTION(title, columns)                                                                    \
    {                                                                                              \
        title, columns, sizeof(columns) / sizeof((columns)[0])                                     \
    }
static const struct {
    const char *title;
    const struct column *columns;
    size_t n;
} sections[SECTIONS] = {
    SECTION("Services", services),
    SECTION("Who writes", writers),
    SECTION("Who reads", readers),
    SECTION("Telemetry that the clients report", telemetry),
    SECTION("Differences between declared, allowed and seen", differences),
};

/* Clients choose some of these texts, which must not control a terminal or break a table. */
static cJSON *add_row(cJSON *rows, const cJSON *item, const cJSON *topic)
{
    cJSON *row = cJSON_Duplicate(item, true), *member;
    cJSON_ArrayForEach(member, row)
    {
        for (char *p = cJSON_GetStringValue(member); p != NULL && *p != '\0'; p++)
            if ((unsigned char)*p < ' ' || *p == 0x7f)
                *p = '?';
    }
    cJSON_AddStringToObject(row, "topic", answer_text(topic, "topic"));
    cJSON_AddItemToArray(rows, row);
    return row;
}

static void add_telemetry(cJSON *rows, const cJSON *flow, const cJSON *topic)
{
    const cJSON *client, *metric;
    cJSON_ArrayForEach(client, output_member(flow, "telemetry"))
    {
        struct bytes text = {0};
        cJSON *row = add_row(rows, client, topic);
        cJSON_ArrayForEach(metric, output_member(client, "metrics"))
            bytes_printf(&text, "%s%s=%g", text.n ? " " : "", metric->string, metric->valuedouble);
        cJSON_AddStringToObject(row, "name", answer_text(flow, "name"));
        cJSON_AddStringToObject(row, "summary", bytes_cstr(&text));
        bytes_free(&text);
    }
}

static void add_service(cJSON *rows, const cJSON *flow, const cJSON *topic, bool writes)
{
    const cJSON *service = output_member(flow, "service");
    struct bytes text = {0};
    if (!cJSON_IsObject(service))
        return;
    cJSON *row = add_row(rows, service, topic);
    cJSON_AddStringToObject(row, "use", writes ? "writes" : "reads");
    bytes_printf(&text, "%s %s", answer_text(flow, "identified_by"), answer_text(flow, "name"));
    cJSON_AddStringToObject(row, "as", bytes_cstr(&text));
    bytes_clear(&text);
    bytes_printf(&text, "%s%s",
                 cJSON_IsTrue(output_member(row, "inferred")) ? "inferred from " : "",
                 answer_text(row, "source"));
    cJSON_AddStringToObject(row, "reason", bytes_cstr(&text));
    bytes_free(&text);
}

static int by_service(const void *a, const void *b)
{
    int order = 0;
    for (size_t i = 0; order == 0 && i < sections[SERVICES].n; i++)
        order = strcmp(answer_text(*(cJSON *const *)a, services[i].path),
                       answer_text(*(cJSON *const *)b, services[i].path));
    return order;
}

/* Also drops repeated rows, which come from the instances of one service. */
static void sort_services(cJSON *rows)
{
    size_t n = (size_t)cJSON_GetArraySize(rows);
    cJSON **row = (cJSON **)mem_zalloc(n + 1, sizeof(cJSON *));
    for (size_t i = 0; i < n; i++)
        row[i] = cJSON_DetachItemFromArray(rows, 0);
    qsort((void *)row, n, sizeof(cJSON *), by_service);
    for (size_t i = 0; i < n; i++) {
        if (i + 1 < n && by_service((void *)&row[i], (void *)&row[i + 1]) == 0)
            cJSON_Delete(row[i]);
        else
            cJSON_AddItemToArray(rows, row[i]);
    }
    mem_free((void *)row);
}

static void add_topic(cJSON *rows[SECTIONS], const cJSON *topic)
{
    static const char *const lists[][2] = {{"producers", "producer"},
                                           {"groups", "group"},
                                           {"consumers", "consumer"},
                                           {"http_readers", "http"}};
    const cJSON *item;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        cJSON_ArrayForEach(item, output_member(topic, lists[i][0]))
        {
            cJSON *row = add_row(rows[i == 0 ? WRITERS : READERS], item, topic);
            cJSON_AddStringToObject(row, "kind", lists[i][1]);
            add_telemetry(rows[TELEMETRY], row, topic);
            add_service(rows[SERVICES], row, topic, i == 0);
        }
    }
    cJSON_ArrayForEach(item, output_member(topic, "differences"))
        add_row(rows[DIFFERENCES], item, topic);
}

/* `status` is any page of the list. For one topic, its column is left out. */
static void print_tables(const cJSON *topics, const cJSON *status, bool one_topic,
                         enum section first)
{
    cJSON *rows[SECTIONS];
    const cJSON *topic;
    bool hidden = false;
    for (size_t i = 0; i < SECTIONS; i++)
        rows[i] = cJSON_CreateArray();
    cJSON_ArrayForEach(topic, topics)
    {
        add_topic(rows, topic);
        hidden |= cJSON_IsTrue(output_member(topic, "groups_hidden")) != 0;
        if (cJSON_GetArraySize(output_member(topic, "missing")) > 0)
            status = topic; /* a node may have failed for this page only */
    }
    sort_services(rows[SERVICES]);
    for (size_t i = first; i < SECTIONS; i++) {
        bool empty = cJSON_GetArraySize(rows[i]) == 0;
        if (!empty || i != TELEMETRY)
            table_note("%s%s", i > first || one_topic ? "\n" : "", sections[i].title);
        if (!empty)
            output_table(rows[i], sections[i].columns + one_topic, sections[i].n - one_topic);
        else if (i != TELEMETRY)
            (void)printf("none\n");
        if (i == READERS && hidden)
            table_note("Some readers are not listed: groups that you may not describe.");
    }
    for (size_t i = 0; i < SECTIONS; i++)
        cJSON_Delete(rows[i]);
    table_note("Traffic has been recorded since %s.", answer_text(status, "since"));
    if (cJSON_GetNumberValue(output_member(status, "evicted")) > 0)
        table_note("The nodes' tables have been full, so some older flows are not listed.");
    if (cJSON_GetArraySize(output_member(status, "missing")) > 0) {
        struct bytes ids = {0};
        output_cell(status, "missing", &ids);
        table_note("Node %s did not respond: flows may be missing, and differences may be wrong.",
                   bytes_cstr(&ids));
        bytes_free(&ids);
    }
}

int cli_describe_flows(struct cli *c, const char *topic)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/flows");
    query_add(&path, "topic", topic);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && a.status == 200)
        print_tables(output_member(a.json, "items"), a.json, true, WRITERS);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int cli_flows(struct cli *c)
{
    const char *topic = c->arguments_n > 0 ? c->argument[0] : cli_value(c, "topic");
    struct bytes path = {0}, items = {0};
    struct answer status = {0};
    bytes_add_str(&path, "/v1/flows?limit=1000");
    query_add(&path, "topic", topic);
    query_add(&path, "team", cli_value(c, "team"));
    query_add(&path, "series", cli_flag(c, "series") ? "true" : NULL);
    query_add(&path, "services", cli_flag(c, "services") ? "true" : NULL);
    const char *star = topic != NULL ? strchr(topic, '*') : NULL;
    if (star != NULL && star[1] != '\0')
        (void)fprintf(stderr, "No topic can match \"%s\": a pattern is a prefix followed by *.\n",
                      topic);
    if (c->arguments_n > 0 && cli_value(c, "topic") != NULL)
        (void)fprintf(stderr, "--topic is ignored, because the argument names a topic.\n");
    int rc = answer_list(c, bytes_cstr(&path), &items);
    if (rc == 0 && items.n <= 2 && topic != NULL && star == NULL)
        rc = answer_known(c, "topics", topic);
    if (rc == 0 && items.n <= 2)
        rc = answer_known(c, "teams", cli_value(c, "team"));
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0 && (rc = answer_get(c, "GET", "/v1/flows?limit=1", NULL, &status)) == 0) {
        cJSON *topics = cJSON_Parse(bytes_cstr(&items));
        print_tables(topics, status.json, false, cli_flag(c, "services") ? SERVICES : WRITERS);
        cJSON_Delete(topics);
    }
    answer_free(&status);
    bytes_free(&items);
    bytes_free(&path);
    return rc;
}
