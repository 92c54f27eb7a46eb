/* status: every node at a glance. */
#include "cli/status.h"

#include "alarm/table.h"
#include "cli/health/health.h"
#include "cli/links/link_site.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "cli/webhook.h"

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
    table_note("ALARM on node %s: %s", bytes_cstr(&ids), text);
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
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(node, "reasons"))
        table_note("Node %s is not ready: %s", bytes_cstr(&id),
                   cJSON_IsString(item) ? item->valuestring : "?");
    double repaired = cJSON_GetNumberValue(output_member(node, "damage.repaired"));
    if (repaired > 0)
        table_note(
            "Node %s has repaired damaged records since it started (ranges: %.0f); check its "
            "disk",
            bytes_cstr(&id), repaired);
    if (cJSON_HasObjectItem(node, "note"))
        table_note("Node %s: %s", bytes_cstr(&id), text_of(node, "note"));
    bytes_free(&id);
}

void status_tell_node_alarms(const struct cli *c)
{
    struct answer a = {0};
    const cJSON *nodes = NULL, *node;
    if (answer_any(c, "GET", "/v1/status", NULL, &a) == 0)
        nodes = output_member(a.json, "nodes");
    cJSON_ArrayForEach(node, nodes) tell_alarms(nodes, node);
    answer_free(&a);
}

/* Every node that was asked reports a topic: the first report is enough. */
static void tell_waiting(const cJSON *nodes)
{
    cJSON *told = cJSON_CreateObject();
    const cJSON *node, *item;
    cJSON_ArrayForEach(node, nodes)
    {
        cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(node, "waiting_topics"))
        {
            const char *topic = text_of(item, "topic");
            if (cJSON_GetObjectItemCaseSensitive(told, topic))
                continue;
            cJSON_AddTrueToObject(told, topic);
            table_note("Client %s has been waiting for the topic %s since %s: %s",
                       text_of(item, "client_id"), topic, text_of(item, "since"),
                       text_of(item, "detail"));
        }
    }
    cJSON_Delete(told);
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

/* This is not an alarm, because one team's receiver must not fail the check of the cluster. */
static void tell_webhooks(const cJSON *stopped)
{
    enum { NAMED_MAX = 5 };
    int n = cJSON_GetArraySize(stopped);
    for (int i = 0; i < n && i < NAMED_MAX; i++) {
        const char *name = cJSON_GetStringValue(cJSON_GetArrayItem(stopped, i));
        if (name != NULL)
            table_note("The webhook %s is disabled or blocked: writ describe webhook %s shows why",
                       name, name);
    }
    if (n > NAMED_MAX)
        table_note("Further webhooks are disabled or blocked: writ status -o json lists all %d", n);
}

/* The responding node may be cut off from a controller that the others follow. */
static const cJSON *knower_of_controller(const cJSON *status)
{
    const cJSON *node;
    if (cJSON_IsNumber(output_member(status, "controller")))
        return status;
    cJSON_ArrayForEach(node, output_member(status, "nodes"))
    {
        if (cJSON_IsNumber(output_member(node, "controller")))
            return node;
    }
    return status;
}

static void print_site_role(const cJSON *site)
{
    struct arena arena = {0};
    char *json = cJSON_PrintUnformatted(site);
    if (json != NULL)
        cli_site_print_role(BODY_READ(site, slice_str(json), &arena));
    cJSON_free(json);
    arena_free(&arena);
}

static void print_pending_erasures(const cJSON *status)
{
    const cJSON *pending = output_member(status, "pending_erasures");
    bool awaits_backups = output_member(status, "erasures_awaiting_backups") != NULL;
    if (cJSON_IsNumber(pending))
        table_note("%d %s not done yet%s (writ erase status)", pending->valueint,
                   pending->valueint == 1 ? "erasure is" : "erasures are",
                   awaits_backups ? ", and backups are awaited" : "");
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
    output_cell(knower_of_controller(status), "controller", &cell);
    table_note("Cluster %s, controller: node %s", text_of(status, "cluster_id"), bytes_cstr(&cell));
    print_site_role(output_member(status, "site"));
    if (cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(status, "digests_agree")))
        table_note("ALARM: %s", ALARM_FORMAT(DIGESTS_DIFFER));
    bytes_clear(&cell);
    if (cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(status, "missing")) > 0) {
        output_cell(status, "missing", &cell);
        (void)printf("No answer from node %s\n", bytes_cstr(&cell));
    }
    const cJSON *alarm, *idle = cJSON_GetObjectItemCaseSensitive(status, "idle_contracts");
    cJSON_ArrayForEach(alarm, cJSON_GetObjectItemCaseSensitive(status, "cluster_alarms"))
    {
        if (cJSON_IsString(alarm))
            table_note("ALARM: %s", alarm->valuestring);
    }
    if (cJSON_GetNumberValue(idle) > 0)
        (void)printf("%.0f contracts are idle: governance is off for their names (writ get topics "
                     "shows them)\n",
                     cJSON_GetNumberValue(idle));
    tell_webhooks(cJSON_GetObjectItemCaseSensitive(status, "stopped_webhooks"));
    print_pending_erasures(status);
    tell_waiting(nodes);
    status_tell_quarantines(nodes);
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

static void print_section(const char *title, const cJSON *value, const struct column *columns,
                          size_t n)
{
    if (value == NULL || value->child == NULL)
        return;
    cJSON *one = cJSON_CreateArray();
    cJSON_AddItemToArray(one, cJSON_Duplicate(value, true));
    (void)printf("\n%s", title);
    output_table(cJSON_IsArray(value) ? value : one, columns, n);
    cJSON_Delete(one);
}

static void print_node_problems(const cJSON *nodes, const cJSON *node)
{
    tell_alarms(nodes, node);
    tell_waiting(nodes);
    status_tell_quarantines(nodes);
}

static void tell_node(const cJSON *nodes, const cJSON *node)
{
    static const struct column own[] = {{"NODE", "node"},       {"READY", "ready"},
                                        {"ROLE", "role"},       {"CONTROLLER", "controller"},
                                        {"RELEASE", "version"}, {"UPTIME", "uptime_s"},
                                        {"FREE", "free_bytes"}, {"LEASE", "lease_left_ms"},
                                        {"PID", "pid"}};
    static const struct column catalogue[] = {{"VERSION", "catalogue.version"},
                                              {"ENFORCED", "catalogue.enforced_version"},
                                              {"APPLIED", "catalogue.applied_index"},
                                              {"COMMITTED", "raft.commit_index"},
                                              {"TERM", "raft.term"},
                                              {"SIZE", "catalogue.state_bytes"}};
    static const struct column partitions[] = {{"TOTAL", "total"},
                                               {"LEADERLESS", "leaderless"},
                                               {"UNDER_REPLICATED", "under_replicated"},
                                               {"UNDER_MIN_ISR", "under_min_isr"},
                                               {"HELD", "held"},
                                               {"LED", "led"},
                                               {"OUT_OF_SYNC", "out_of_sync"}};
    static const struct column peers[] = {{"NODE", "node"},
                                          {"ALIVE", "alive"},
                                          {"FENCED", "fenced"},
                                          {"SLOW", "slow"},
                                          {"DISK_FULL", "disk_full"},
                                          {"LAST_HEARD", "heard_ago_ms"},
                                          {"ENFORCED", "enforced_version"}};
    table_fact("Cluster", answer_text(node, "cluster_id"));
    print_site_role(output_member(node, "site"));
    table_fact("Data", answer_text(node, "data"));
    table_fact("Kafka", answer_text(node, "kafka"));
    table_fact("Admin", answer_text(node, "admin"));
    table_fact("Peer", answer_text(node, "peer"));
    print_node_problems(nodes, node);
    print_section("", node, own, sizeof own / sizeof own[0]);
    print_section("Catalogue\n", node, catalogue, sizeof catalogue / sizeof catalogue[0]);
    print_section("Partitions\n", output_member(node, "partitions"), partitions,
                  sizeof partitions / sizeof partitions[0]);
    print_section("Heartbeats\n", output_member(node, "heard"), peers,
                  sizeof peers / sizeof peers[0]);
}

bool cli_status_local(struct slice json)
{
    cJSON *node = cJSON_ParseWithLength((const char *)json.p, json.n);
    bool has_tables = terminal_columns() > 0;
    if (!cJSON_IsObject(node)) {
        cJSON_Delete(node);
        return false;
    }
    cJSON *nodes = cJSON_CreateArray();
    cJSON_AddItemToArray(nodes, node);
    terminal_guard();
    if (has_tables) {
        tell_node(nodes, node);
    } else {
        terminal_begin_further_facts();
        print_site_role(output_member(node, "site"));
        print_node_problems(nodes, node);
        terminal_end_further_facts();
    }
    status_print_notes(json, false);
    cJSON_Delete(nodes);
    return has_tables;
}

static int count_of(const cJSON *object, const char *name)
{
    return cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(object, name));
}

/* Why --check fails; NULL: it passes. */
static const char *check_failure(const cJSON *status)
{
    const cJSON *node;
    bool alarm = count_of(status, "cluster_alarms") > 0 ||
                 cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(status, "digests_agree"));
    bool ready = count_of(status, "nodes") > 0;
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(status, "nodes"))
    {
        alarm |= count_of(node, "alarms") > 0;
        ready &= cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(node, "ready"));
    }
    if (alarm)
        return "there is an alarm";
    if (count_of(status, "missing") > 0)
        return "a node does not respond";
    return ready ? NULL : "a node is not ready";
}

int cli_status(struct cli *c)
{
    struct answer a;
    int rc = answer_get(c, "GET", "/v1/status", NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0 && cli_flag(c, "health")) {
        rc = status_print_health(c, a.json);
    } else if (rc == 0) {
        tell_cluster(a.json);
        if (!cJSON_IsFalse(output_member(a.json, "site.accepts_writes")))
            cli_tell_all_webhook_states(c);
        status_print_unanswered(bytes_slice(&a.body));
        status_hint_health(a.json);
        status_print_moves(c, a.json);
    }
    if (rc == 0 && c->format == CLI_TABLE)
        status_print_notes(bytes_slice(&a.body), cli_flag(c, "health"));
    const char *failure = rc == 0 && cli_flag(c, "check") ? check_failure(a.json) : NULL;
    if (failure != NULL) {
        (void)fflush(stdout);
        rc = cli_fail(CLI_REFUSED, "the check failed: %s", failure);
    }
    answer_free(&a);
    return rc;
}
