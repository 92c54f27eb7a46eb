#include "cli/access/access.h"

#include "base/json_read.h"
#include "base/map.h"
#include "cli/limits.h"
#include "cli/table.h"
#include "cli/terminal.h"

/* As the API names the principals and topics that have no team. */
static const char no_team[] = "(none)";

static struct slice without_last_brace(struct slice object)
{
    return slice_of(object.p, object.n - 1);
}

/* Enters the usage of each team of a page, with the page's "missing", under the team's name. */
static void index_usage(const struct answer *page, struct map *by_team, struct arena *a)
{
    struct json_doc doc = {0};
    uint32_t missing = json_parse(&doc, bytes_slice(&page->body), NULL, NULL) == 0
                           ? json_find(&doc, 0, "missing")
                           : JSON_NONE;
    if (missing != JSON_NONE) {
        JSON_EACH (item, &doc, json_find(&doc, 0, "items"))
            map_put(by_team, slice_str(json_get_cstr(&doc, item, "team", a)),
                    arena_printf(a, "%.*s,\"missing\":%.*s}",
                                 SLICE_FMT(without_last_brace(json_verbatim(&doc, item))),
                                 SLICE_FMT(json_verbatim(&doc, missing))));
    }
    json_free(&doc);
}

/* team NULL: all. The map stays empty if the node does not report the usage. */
static void fetch_usage(const struct cli *c, const char *team, struct map *by_team, struct arena *a)
{
    const char *cursor = "";
    for (unsigned page = 0; page < CLI_PAGES_MAX && (page == 0 || *cursor); page++) {
        struct bytes path = {0};
        struct answer answer;
        bytes_add_str(&path, "/v1/usage?limit=1000");
        query_add(&path, "team", team);
        query_add(&path, "cursor", *cursor ? cursor : NULL);
        bool has_page =
            answer_any(c, "GET", bytes_cstr(&path), NULL, &answer) == 0 && answer.status == 200;
        cursor = has_page ? arena_strdup(a, slice_str(answer_text(answer.json, "next"))) : "";
        if (has_page)
            index_usage(&answer, by_team, a);
        answer_free(&answer);
        bytes_free(&path);
    }
}

static void add_with_usage(struct bytes *out, struct slice team, const char *usage)
{
    bytes_add_slice(out, usage ? without_last_brace(team) : team);
    if (usage)
        bytes_printf(out, ",\"usage\":%s}", usage);
}

void team_usage_add(const struct cli *c, struct bytes *teams)
{
    struct json_doc doc = {0};
    struct bytes out = {0};
    struct map by_team = {0};
    struct arena a;
    arena_init(&a, 0);
    fetch_usage(c, NULL, &by_team, &a);
    if (json_parse(&doc, bytes_slice(teams), NULL, NULL) == 0) {
        bytes_add_u8(&out, '[');
        JSON_EACH (item, &doc, 0) {
            bytes_add_str(&out, out.n > 1 ? "," : "");
            add_with_usage(&out, json_verbatim(&doc, item),
                           map_get(&by_team, slice_str(json_get_cstr(&doc, item, "name", &a))));
        }
        bytes_add_u8(&out, ']');
        bytes_free(teams);
        *teams = out;
    }
    json_free(&doc);
    map_free(&by_team);
    arena_free(&a);
}

static void print_usage_tables(const char *text)
{
    static const struct column topics[] = {
        {"PARTITIONS", "partitions"}, {"LIMIT", "partitions_limit"},
        {"SIZE", "stored_bytes"},     {"LIMIT", "storage_limit_bytes"},
        {"ON_DISK", "disk_bytes"},    {"TIERED", "tiered_bytes"}};
    static const struct column clients[] = {{"PRINCIPAL", "principal"},
                                            {"CONNECTIONS", "connections"},
                                            {"PRODUCERS", "producers"},
                                            {"GROUPS", "groups"},
                                            {"TRANSACTIONAL_IDS", "transactional_ids"},
                                            {"VALIDATION", "validation_ms"},
                                            {"IN", "in_bytes"},
                                            {"OUT", "out_bytes"}};
    cJSON *usage = cJSON_Parse(text), *whole = cJSON_CreateArray();
    cJSON *principals = cJSON_DetachItemFromObjectCaseSensitive(usage, "principals");
    struct bytes missing = {0};
    cJSON_AddStringToObject(usage, "principal", "(total)");
    cJSON_AddItemReferenceToArray(whole, usage);
    cJSON_AddItemReferenceToArray(principals, usage);
    table_note("\nTopics");
    output_table(whole, topics, sizeof topics / sizeof *topics);
    table_note("\nClients (VALIDATION, IN and OUT: since each node started)");
    output_table(principals, clients, sizeof clients / sizeof *clients);
    output_cell(usage, "missing", &missing);
    if (cJSON_GetArraySize(output_member(usage, "missing")) > 0)
        table_note("No answer from node %s: the results are incomplete.", bytes_cstr(&missing));
    bytes_free(&missing);
    cJSON_Delete(principals);
    cJSON_Delete(whole);
    cJSON_Delete(usage);
}

/* A pipe gets one YAML or JSON document. */
static int print_team(struct cli *c, struct slice team, const char *usage)
{
    bool has_tables = usage && c->format == CLI_TABLE && terminal_columns() > 0;
    struct bytes out = {0};
    add_with_usage(&out, team, has_tables ? NULL : usage);
    int rc = output_value(c, bytes_slice(&out));
    if (rc == 0 && has_tables)
        print_usage_tables(usage);
    bytes_free(&out);
    return rc;
}

int cli_describe_team(struct cli *c, const char *name)
{
    struct bytes path = {0};
    struct map by_team = {0};
    struct answer team = {0};
    struct arena a;
    bool is_none = strcmp(name, no_team) == 0;
    arena_init(&a, 0);
    bytes_add_str(&path, "/v1/teams");
    path_add(&path, name);
    int rc = is_none ? 0 : answer_get(c, "GET", bytes_cstr(&path), NULL, &team);
    if (rc == 0)
        fetch_usage(c, name, &by_team, &a);
    const char *usage = map_get(&by_team, slice_str(name));
    if (is_none && usage) {
        rc = print_team(c, slice_str(arena_printf(&a, "{\"name\":\"%s\"}", no_team)), usage);
    } else if (is_none) {
        rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &team); /* reports why not */
    } else if (rc == 0) {
        struct slice body = bytes_slice(&team.body);
        while (body.n > 1 && body.p[body.n - 1] != '}')
            body.n--;
        rc = print_team(c, body, usage);
    }
    answer_free(&team);
    bytes_free(&path);
    map_free(&by_team);
    arena_free(&a);
    return rc;
}
