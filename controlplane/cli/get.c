/* get, describe, delete, node list. */
#include "cli/kinds.h"

#include "base/codec.h"
#include "base/json_read.h"
#include "cli/access/access.h"
#include "cli/dead_letters.h"
#include "cli/effects.h"
#include "cli/links/link.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "cli/webhook.h"
#include "cli/workers_wait.h"
#include "policy/attachments.h"
#include "policy/delivery/http_workers.h"

#include <strings.h>

static const struct column topic_columns[] = {
    {"NAME", "name"},
    {"VERSION", "version"},
    {"MODE", "mode"},
    {"TEAM", "document.team"},
    {"FORMAT", "document.value.format"},
    {"SIGNED", "document.signing.required"},
    {"PARTITIONS", "partitions"},
    {"UPDATED", "updated_at"},
};
static const struct column team_columns[] = {
    {"NAME", "name"},
    {"CONTACT", "document.contact"},
    {"MEMBERS", "document.members"},
    {"UPDATED", "updated_at"},
};
static const struct column producer_columns[] = {
    {"NAME", "name"},
    {"TEAM", "document.team"},
    {"TOPICS", "document.topics"},
    {"PRINCIPALS", "document.principals"},
    {"UPDATED", "updated_at"},
};
static const struct column policy_columns[] = {
    {"NAME", "name"},
    {"PREFIX", "document.prefix"},
    {"GOVERNANCE", "document.governance"},
    {"PATTERN", "document.naming.pattern"},
    {"UPDATED", "updated_at"},
};
static const struct column grant_columns[] = {
    {"NAME", "name"},
    {"EFFECT", "document.effect"},
    {"PRINCIPALS", "document.principals"},
    {"ROLE", "document.role"},
    {"OPERATIONS", "document.operations"},
    {"TOPICS", "document.topics"},
    {"GROUPS", "document.groups"},
    {"UPDATED", "updated_at"},
    {"PERSONAL", "document.personal"}, /* only if a Grant has it */
};
static const struct column quota_columns[] = {
    {"NAME", "name"},
    {"PRINCIPAL", "document.principal"},
    {"CLIENT_ID", "document.client_id"},
    {"ADDRESS", "document.address"},
    {"PRODUCE", "document.produce"},
    {"FETCH", "document.fetch"},
    {"REQUESTS", "document.requests"},
    {"UPDATED", "updated_at"},
    {"STORAGE", "document.storage"}, /* these two only if a Quota has one of them */
    {"PARTITIONS", "document.partitions"},
};
static const struct column webhook_columns[] = {
    {"NAME", "name"},        {"TEAM", "document.team"}, {"TOPIC", "document.topic"},
    {"URL", "document.url"}, {"UPDATED", "updated_at"},
};
static const struct column link_columns[] = {
    {"NAME", "name"},
    {"SERVERS", "document.source.servers"},
    {"TOPICS", "document.topics"},
    {"UPDATED", "updated_at"},
};
static const struct column node_columns[] = {
    {"ID", "id"},
    {"STATE", "state"},
    {"ROLE", "role"},
    {"CONTROLLER", "controller"},
    {"ALIVE", "alive"},
    {"LEASE_MS", "lease_left_ms"},
    {"VERSION", "enforced_version"},
    {"REPLICAS", "replicas"},
    {"LEADERS", "leaders"},
    {"COMING", "arriving"},
    {"GOING", "leaving"},
    {"KAFKA", "kafka"},
    {"ADMIN", "admin"},
    {"RACK", "rack"},
};

static const struct column group_columns[] = {
    {"NAME", "name"},
    {"STATE", "state"},
    {"TYPE", "protocol_type"},
    {"MEMBERS", "members"},
    {"OFFSETS", "offsets"},
    {"LAG", "lag"},
    {"LAG_SECONDS", "lag_seconds"},
    {"UNCOMMITTED", "uncommitted"},
    {"COORDINATOR", "coordinator"},
    {"PROTOCOL", "group_protocol"},
};

#define COLUMNS(list) list, sizeof(list) / sizeof((list)[0])
static const struct kind kinds[] = {
    {"topic", "topics", "Topic", true, COLUMNS(topic_columns)},
    {"team", "teams", "Team", true, COLUMNS(team_columns)},
    {"producer", "producers", "Producer", true, COLUMNS(producer_columns)},
    {"policy", "policies", "Policy", true, COLUMNS(policy_columns)},
    {"grant", "grants", "Grant", true, COLUMNS(grant_columns)},
    {"quota", "quotas", "Quota", true, COLUMNS(quota_columns)},
    {"webhook", "webhooks", "Webhook", true, COLUMNS(webhook_columns)},
    {"link", "links", "Link", true, COLUMNS(link_columns)},
    {"node", "nodes", "Node", false, COLUMNS(node_columns)},
    {"group", "groups", "Group", false, COLUMNS(group_columns)},
};

const struct kind *kind_named(const char *word)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (strcasecmp(word, kinds[i].one) == 0 || strcasecmp(word, kinds[i].many) == 0)
            return &kinds[i];
    return NULL;
}

const struct kind *kind_find(const struct cli *c, const char *word)
{
    const struct kind *nearest = NULL;
    unsigned least = UINT32_MAX;
    if (strcasecmp(word, "schema") == 0 || strcasecmp(word, "schemas") == 0) {
        (void)cli_usage(
            c, "a schema is part of its topic's contract; use writ get topic NAME -o yaml");
        return NULL;
    }
    if (kind_named(word) != NULL)
        return kind_named(word);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct kind *k = &kinds[i];
        unsigned d = text_distance(slice_str(word), slice_str(k->many));
        if (d < least) {
            least = d;
            nearest = k;
        }
    }
    (void)cli_usage(c,
                    "unknown kind \"%s\"; did you mean %s? (topics, teams, producers, policies, "
                    "grants, quotas, webhooks, links, nodes, groups)",
                    word, nearest->many);
    return NULL;
}

/* A contract that wants to judge, where governance is off: it is stored and not looked at. */
static bool is_idle(const cJSON *topic)
{
    const char *mode = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(topic, "mode"));
    return mode != NULL && strcmp(mode, "off") != 0 && strcmp(mode, "internal") != 0 &&
           cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(topic, "governed"));
}

/* Tables show it in the column of the mode, and say once what it means. */
static void mark_idle(cJSON *topics)
{
    bool any = false;
    cJSON *topic;
    cJSON_ArrayForEach(topic, topics)
    {
        if (!is_idle(topic))
            continue;
        cJSON_SetValuestring(cJSON_GetObjectItemCaseSensitive(topic, "mode"), "idle");
        any = true;
    }
    if (any)
        (void)fprintf(stderr,
                      "idle: the contract is not enforced, because governance is off for the "
                      "topic's name; a Policy with governance: optional turns it on.\n");
}

/* Any text can name a group; what would mean something else in a path goes into the query. */
void kind_path(struct bytes *path, const char *many, const char *name)
{
    bool in_query = strcmp(many, "groups") == 0 &&
                    (!*name || strcmp(name, ".") == 0 || strcmp(name, "..") == 0);
    bytes_printf(path, "/v1/%s", many);
    path_add(path, in_query ? "-" : name);
    query_add(path, "group", in_query ? name : NULL);
}

static void print_table(const cJSON *list, const struct column *columns, size_t n)
{
    size_t optional = columns == grant_columns ? 1 : columns == quota_columns ? 2 : 0;
    bool is_used = false;
    for (const cJSON *item = list->child; item != NULL; item = item->next)
        for (size_t i = n - optional; i < n; i++)
            is_used |= output_member(item, columns[i].path) != NULL;
    output_table(list, columns, is_used ? n : n - optional);
}

static int get_one(struct cli *c, const struct kind *k, const char *name)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, k->many, name);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0 && strcmp(k->one, "group") == 0) {
        rc = group_print(a.json);
    } else if (rc == 0) {
        cJSON *list = cJSON_CreateArray();
        cJSON_AddItemReferenceToArray(list, a.json);
        if (strcmp(k->one, "topic") == 0)
            mark_idle(list);
        print_table(list, k->columns, k->columns_n);
        if (k->columns == webhook_columns)
            cli_tell_webhook_states(c, list);
        cJSON_Delete(list);
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* An empty list is no news of a team that does not exist. */
static int tell_none(const struct cli *c, const char *none)
{
    int rc = answer_known(c, "teams", cli_value(c, "team"));
    if (rc == 0)
        (void)fprintf(stderr, "%s\n", none);
    return rc;
}

static int print_list(struct cli *c, const char *path, const struct column *columns, size_t n,
                      const char *none)
{
    struct bytes items = {0};
    int rc = answer_list(c, path, &items);
    if (rc == 0 && c->format == CLI_JSON && columns == team_columns)
        team_usage_add(c, &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *list = cJSON_ParseWithLength((const char *)items.p, items.n);
        if (cJSON_GetArraySize(list) == 0)
            rc = tell_none(c, none);
        else if (columns == topic_columns)
            mark_idle(list);
        if (cJSON_GetArraySize(list) > 0)
            print_table(list, columns, n);
        if (columns == webhook_columns)
            cli_tell_webhook_states(c, list);
        cJSON_Delete(list);
    }
    bytes_free(&items);
    return rc;
}

int cli_get(struct cli *c)
{
    const struct kind *k = kind_find(c, c->argument[0]);
    if (k == NULL)
        return CLI_USAGE;
    if (c->arguments_n == 2)
        return get_one(c, k, c->argument[1]);
    struct bytes path = {0};
    char none[64];
    bytes_printf(&path, "/v1/%s", k->many);
    query_add(&path, "prefix", cli_value(c, "prefix"));
    query_add(&path, "team", cli_value(c, "team"));
    query_add(&path, "mode", cli_value(c, "mode"));
    query_add(&path, "state", cli_value(c, "state"));
    query_add(&path, "protocol_type", cli_value(c, "protocol-type"));
    (void)snprintf(none, sizeof none, "No %s.", k->many);
    int rc = print_list(c, bytes_cstr(&path), k->columns, k->columns_n, none);
    bytes_free(&path);
    return rc;
}

int cli_node_list(struct cli *c)
{
    return print_list(c, "/v1/nodes", COLUMNS(node_columns), "No nodes.");
}

/* Prints the changes of history that a list of partitions has, if any. */
static void describe_histories(const cJSON *partitions)
{
    static const struct column columns[] = {{"PARTITION", "partition"},
                                            {"OFFSET", "offset"},
                                            {"EPOCH", "leader_epoch"},
                                            {"CAUSE", "cause"},
                                            {"TIME", "time"}};
    cJSON *rows = cJSON_CreateArray();
    const cJSON *p, *change;
    cJSON_ArrayForEach(p, partitions)
    {
        cJSON_ArrayForEach(change, cJSON_GetObjectItemCaseSensitive(p, "history"))
        {
            cJSON *row = cJSON_Duplicate(change, true);
            cJSON_AddItemToObject(row, "partition",
                                  cJSON_Duplicate(output_member(p, "partition"), true));
            cJSON_AddItemToArray(rows, row);
        }
    }
    if (cJSON_GetArraySize(rows) > 0) {
        table_note("\nChanges of history (offsets from OFFSET on may have been assigned again)");
        output_table(rows, COLUMNS(columns));
    }
    cJSON_Delete(rows);
}

/* One part of describe: a title and a list below it. */
/* Prints nothing unless the items are the offsets of a topic that uses tiered storage. */
static void describe_tier(const cJSON *offsets)
{
    static const struct column columns[] = {{"PARTITION", "partition"},
                                            {"LOCAL_START", "tier.local_start"},
                                            {"LOCAL_BYTES", "size_bytes"},
                                            {"TIERED_END", "tier.end"},
                                            {"TIERED_BYTES", "tier.size_bytes"},
                                            {"OBJECTS", "tier.objects"},
                                            {"WAITING_BYTES", "tier.unuploaded_bytes"},
                                            {"TOTAL_BYTES", "tier.total_bytes"}};
    const cJSON *uploads = output_member(cJSON_GetArrayItem(offsets, 0), "tier.uploads");
    if (uploads == NULL)
        return;
    table_note("\nTiered storage (%s)", cJSON_IsTrue(uploads)
                                            ? "WAITING_BYTES: not uploaded yet"
                                            : "off: uploaded records stay until they expire");
    output_table(offsets, columns, sizeof columns / sizeof columns[0]);
}

static void describe_clearance(const cJSON *rights)
{
    const cJSON *row;
    cJSON_ArrayForEach(row, rights)
    {
        struct bytes who = {0};
        output_cell(row, "who", &who);
        if (output_member(row, "unmasked"))
            (void)printf("Cleared to read personal data unmasked: %s\n", bytes_cstr(&who));
        bytes_free(&who);
    }
}

static int describe_list(struct cli *c, const char *title, const char *name, const char *what,
                         const struct column *columns, size_t n)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, name);
    bytes_printf(&path, "/%s", what);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    const cJSON *items = cJSON_GetObjectItemCaseSensitive(a.json, "items");
    if (rc == 0) {
        table_note("\n%s", title);
        if (cJSON_GetArraySize(items) == 0)
            (void)printf("none\n");
        else
            output_table(items, columns, n);
        const cJSON *missing = cJSON_GetObjectItemCaseSensitive(a.json, "missing");
        struct bytes ids = {0};
        output_cell(a.json, "missing", &ids);
        if (cJSON_GetArraySize(missing) > 0)
            (void)printf("No answer from node %s: the results may be incomplete.\n",
                         bytes_cstr(&ids));
        bytes_free(&ids);
        if (*answer_text(a.json, "others"))
            table_note("Not listed: %s.", answer_text(a.json, "others"));
        describe_histories(items);
        describe_tier(items);
        describe_clearance(items);
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static const char *mode_note(const cJSON *topic)
{
    const char *mode = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(topic, "mode"));
    if (is_idle(topic))
        return "THE CONTRACT IS IDLE: governance is off for this name, so records are not "
               "validated.\n"
               "To enforce it, apply a Policy for the name with governance: optional or on.";
    if (mode != NULL && strcmp(mode, "shadow") == 0)
        return "MODE SHADOW: every record is stored. Records that mode: enforce would reject are "
               "counted in writ_shadow_verdicts_total and listed below with the outcome "
               "\"shadow\".";
    if (mode != NULL && strcmp(mode, "quarantine") == 0)
        return "MODE QUARANTINE: records that violate the contract are written to "
               "TOPIC.quarantine, with the reason in their headers. Producers receive no error.";
    if (mode != NULL && strcmp(mode, "internal") == 0 &&
        attachment_store_name(slice_str(answer_text(topic, "name")), &(struct slice){0}))
        return "This topic holds the attachments of another topic, and follows its contract.";
    return NULL;
}

static int describe_mode(struct cli *c, const char *name)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, name);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    const char *note = rc == 0 ? mode_note(a.json) : NULL;
    if (note != NULL)
        (void)printf("\n%s\n", note);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static int describe_as_value(struct cli *c, const struct kind *k, const char *name)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, k->many, name);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0) {
        dead_letters_add_member(c, k->one, name, &a.body);
        rc = output_value(c, bytes_slice(&a.body));
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* The first part of describe. A pipe gets YAML; a terminal gets a summary of a topic or node. */
static int describe_object(struct cli *c, const struct kind *k, const char *name)
{
    bool topic = strcmp(k->one, "topic") == 0;
    bool group = strcmp(k->one, "group") == 0;
    if (c->format != CLI_TABLE && (topic || group))
        return describe_as_value(c, k, name);
    if (c->format != CLI_TABLE || group)
        return get_one(c, k, name);
    if (terminal_columns() == 0 || (!topic && strcmp(k->one, "node") != 0)) {
        c->format = CLI_YAML;
        int rc = get_one(c, k, name);
        c->format = CLI_TABLE;
        return rc == 0 && topic ? describe_mode(c, name) : rc;
    }
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, k->many, name);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && topic)
        summary_topic(a.json, mode_note(a.json));
    else if (rc == 0)
        summary_node(a.json);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* Expressions are not wrapped, so that they can be copied. */
static void print_rule(const cJSON *rule)
{
    const char *policy = answer_text(rule, "policy"), *message = answer_text(rule, "message");
    const char *dialect = answer_text(rule, "dialect");
    struct bytes text = {0};
    bytes_printf(&text, "%s (%s%s%s%s%s)%s%s\n%s", answer_text(rule, "name"),
                 answer_text(rule, "mode"), *dialect ? ", dialect " : "", dialect,
                 *policy ? ", from the Policy " : "", policy, *message ? ": " : "", message,
                 answer_text(rule, "expression"));
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != '\n')
            (void)putchar(text.p[i] < ' ' ? ' ' : text.p[i]);
        else if (i + 1 < text.n)
            (void)printf("\n    ");
    }
    (void)putchar('\n');
    bytes_free(&text);
}

static int describe_rules(struct cli *c, const char *name)
{
    struct bytes path = {0};
    struct answer a;
    const cJSON *rule;
    kind_path(&path, "topics", name);
    bytes_add_str(&path, "/rules");
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    const cJSON *items = rc == 0 && a.status == 200 ? output_member(a.json, "items") : NULL;
    if (cJSON_GetArraySize(items) > 0)
        table_note("\nRules");
    cJSON_ArrayForEach(rule, items) print_rule(rule);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int cli_describe(struct cli *c)
{
    static const struct column partitions[] = {{"PARTITION", "partition"},
                                               {"LEADER", "leader"},
                                               {"EPOCH", "leader_epoch"},
                                               {"REPLICAS", "replicas"},
                                               {"ISR", "isr"},
                                               {"ELR", "elr"},
                                               {"HIGH_WATERMARK", "high_watermark"},
                                               {"LAG", "lag"}};
    static const struct column offsets[] = {
        {"PARTITION", "partition"}, {"START", "start"}, {"END", "end"}, {"BYTES", "size_bytes"}};
    static const struct column refused[] = {{"TIME", "time"},  {"PARTITION", "partition"},
                                            {"CODE", "code"},  {"AT", "path"},
                                            {"WHY", "detail"}, {"OUTCOME", "outcome"}};
    static const struct column rights[] = {{"WHO", "who"},           {"WRITES", "write"},
                                           {"READS", "read"},        {"CHANGES", "alter"},
                                           {"EFFECT", "effect"},     {"BY", "document.kind"},
                                           {"NAME", "document.name"}};
    const char *name = c->argument[1];
    const struct kind *k = kind_find(c, c->argument[0]);
    if (k == NULL)
        return CLI_USAGE;
    if (strcmp(k->one, "webhook") == 0)
        return cli_describe_webhook(c, name);
    if (strcmp(k->one, "team") == 0)
        return cli_describe_team(c, name);
    int rc = describe_object(c, k, name);
    if (rc == 0 && c->format == CLI_TABLE && strcmp(k->one, "link") == 0) {
        (void)putchar('\n');
        return cli_describe_link(c, name);
    }
    if (rc == 0 && c->format == CLI_TABLE && strcmp(k->one, "group") == 0)
        dead_letters_print(c, k->one, name);
    if (rc != 0 || c->format != CLI_TABLE || strcmp(k->one, "topic") != 0)
        return rc;
    rc = describe_rules(c, name);
    if (rc == 0 && cli_tell_discovered(c, name))
        return 0;
    if (rc == 0)
        rc = describe_list(
            c, "Partitions (LAG: records that each replica is missing, in replica order)", name,
            "partitions", COLUMNS(partitions));
    if (rc == 0)
        rc = describe_list(c, "Offsets", name, "offsets", COLUMNS(offsets));
    if (rc == 0)
        rc = describe_list(c, "Who may write and read it", name, "rights", COLUMNS(rights));
    if (rc == 0)
        rc = describe_list(c, "Last refusals (writ rejections --topic NAME has more)", name,
                           "rejections?limit=5", COLUMNS(refused));
    if (rc == 0)
        dead_letters_print(c, k->one, name);
    return rc == 0 ? cli_describe_flows(c, name) : rc;
}

static int request_deletion(const struct cli *c, const char *path, struct answer *a)
{
    struct workers_wait wait = {0};
    int rc = answer_any(c, "DELETE", path, NULL, a);
    while (rc == 0 && a->status == 409 &&
           workers_wait_pause(&wait, http_workers_wait_ms(bytes_slice(&a->body)))) {
        answer_free(a);
        rc = answer_any(c, "DELETE", path, NULL, a);
    }
    return rc != 0 ? rc : answer_check(a);
}

int cli_delete(struct cli *c)
{
    if (strcmp(c->argument[0], "unused") == 0)
        return cli_delete_unused(c);
    if (cli_value(c, "for"))
        return cli_usage(c, "--for applies only to writ delete unused");
    const struct kind *k = kind_find(c, c->argument[0]);
    struct bytes path = {0}, accept = {0};
    struct answer a;
    if (k == NULL)
        return CLI_USAGE;
    if (!k->document && strcmp(k->one, "group") != 0)
        return cli_usage(c, "this command cannot delete a node; use writ node remove");
    kind_path(&path, k->many, c->argument[1]);
    cli_join_values(c, "accept", &accept);
    if (cli_flag(c, "now"))
        bytes_printf(&accept, "%sno-grace", accept.n > 0 ? "," : "");
    query_add(&path, "accept", accept.n > 0 ? bytes_cstr(&accept) : NULL);
    query_add(&path, "report", k->document ? "true" : NULL);
    int rc = request_deletion(c, bytes_cstr(&path), &a);
    if (rc == 0)
        (void)printf("Deleted %s %s.\n", k->title, c->argument[1]);
    if (rc == 0)
        cli_print_deletion(&a, k->title, c->argument[1]);
    if (rc == 0 && strcmp(k->one, "topic") == 0)
        cli_tell_kept(c, c->argument[1]);
    if (rc == 0 && k->columns == webhook_columns)
        cli_tell_webhook_deleted(c->argument[1]);
    answer_free(&a);
    bytes_free(&path);
    bytes_free(&accept);
    return rc;
}
