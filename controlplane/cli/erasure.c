#include "cli/erasure.h"

#include "base/codec.h"
#include "cli/table.h"

#include <inttypes.h>

enum {
    POLL_FIRST_MS = 50,
    POLL_MAX_MS = 1000,
    QUIET_MS = 1000, /* a shorter wait shows no progress */
};

static const struct column list_columns[] = {
    {"ID", "id"},
    {"STATE", "state"},
    {"REFERENCE", "reference"},
    {"BY", "by"},
    {"RECORDS", "records"},
    {"REQUESTER", "requester"},
    {"BEGUN", "created_at"},
    {"DONE", "done_at"},
};

/* ---- the report ---- */

static void print_member(const char *label, const cJSON *item, const char *path)
{
    struct bytes text = {0};
    if (!cJSON_IsNull(output_member(item, path)))
        output_cell(item, path, &text);
    table_fact(label, bytes_cstr(&text));
    bytes_free(&text);
}

static void print_table(const char *title, const cJSON *items, const struct column *columns,
                        size_t n)
{
    if (cJSON_GetArraySize(items) == 0)
        return;
    (void)printf("\n%s", title);
    output_table(items, columns, n);
}

static void print_topics(const cJSON *erasure)
{
    static const struct column topics[] = {
        {"TOPIC", "name"}, {"PARTITIONS", "partitions"}, {"RECORDS", "records"}};
    static const struct column gaps[] = {{"TOPIC", "topic"},
                                         {"PARTITION", "partition"},
                                         {"REASON", "reason"},
                                         {"RECORDS", "records"}};
    print_table("", output_member(erasure, "topics"), topics, sizeof topics / sizeof *topics);
    print_table("Not covered, so records may remain there:\n",
                output_member(erasure, "not_covered"), gaps, sizeof gaps / sizeof *gaps);
}

static void print_nodes(const cJSON *erasure)
{
    static const struct column columns[] = {{"NODE", "node"},
                                            {"STATE", "state"},
                                            {"LOGS", "parts.logs"},
                                            {"TIER", "parts.tier"},
                                            {"ATTACHMENTS", "parts.attachments"},
                                            {"LEDGER", "parts.ledger"},
                                            {"INDEX", "parts.index"}};
    print_table("Confirmed so far:\n", output_member(erasure, "nodes"), columns,
                sizeof columns / sizeof *columns);
    table_note("A running node that makes no progress gives the reason in writ logs --node NODE.");
}

static bool is_done(const cJSON *erasure)
{
    return strcmp(answer_text(erasure, "state"), "done") == 0;
}

static void print_report(const cJSON *erasure)
{
    static const struct column facts[] = {
        {"Erasure", "id"},          {"State", "state"},         {"Waits for", "waiting_for"},
        {"Reference", "reference"}, {"Requester", "requester"}, {"Approver", "approver"},
        {"Begun", "created_at"},    {"Done", "done_at"},        {"Records", "records"},
        {"Standby", "standby"}};
    const cJSON *item;
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++)
        print_member(facts[i].title, erasure, facts[i].path);
    if (output_member(erasure, "kind"))
        print_member("Kind", erasure, "kind");
    if (output_member(erasure, "subjects"))
        print_member("People", erasure, "subjects");
    print_topics(erasure);
    if (!is_done(erasure))
        print_nodes(erasure);
    (void)printf("\nOut of reach:\n");
    cJSON_ArrayForEach(item, output_member(erasure, "out_of_reach"))
    {
        table_note("- %s", answer_text(item, "detail"));
    }
}

/* ---- waiting ---- */

struct wait {
    int64_t began_ms, timeout_ms, pause_ms;
    struct bytes told; /* what it waited for when progress was last shown */
};

static struct wait wait_begin(int64_t timeout_ms)
{
    return (struct wait){clock_monotonic_ms(), timeout_ms, POLL_FIRST_MS, {0}};
}

/* Pauses, or returns false if the time is over. */
static bool wait_more(struct wait *w, int64_t id, const char *waiting_for)
{
    int64_t waited_ms = clock_monotonic_ms() - w->began_ms;
    if (w->timeout_ms > 0 && waited_ms >= w->timeout_ms)
        return false;
    if (waited_ms >= QUIET_MS && strcmp(bytes_cstr(&w->told), waiting_for) != 0) {
        (void)fprintf(stderr, "Erasure %" PRId64 " waits for %s.%s\n", id, waiting_for,
                      w->told.n ? "" : " It continues if you stop this command.");
        bytes_clear(&w->told);
        bytes_add_str(&w->told, waiting_for);
    }
    clock_pause_ms(w->pause_ms);
    w->pause_ms = 2 * w->pause_ms < POLL_MAX_MS ? 2 * w->pause_ms : POLL_MAX_MS;
    return true;
}

/* `w` is NULL if the command does not wait. */
static int follow(const struct cli *c, int64_t id, struct wait *w, bool prints)
{
    char path[48];
    struct answer a;
    int rc;
    (void)snprintf(path, sizeof path, "/v1/erasures/%" PRId64, id);
    while ((rc = answer_get(c, "GET", path, NULL, &a)) == 0 && w && !is_done(a.json) &&
           wait_more(w, id, answer_text(a.json, "waiting_for")))
        answer_free(&a);
    if (rc == 0 && prints && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0 && prints)
        print_report(a.json);
    if (rc == 0 && w && !is_done(a.json))
        rc = cli_fail(CLI_REFUSED,
                      "erasure %" PRId64 " is not done yet, and continues: it waits for %s", id,
                      answer_text(a.json, "waiting_for"));
    answer_free(&a);
    return rc;
}

int cli_erasure_follow(const struct cli *c, int64_t id, bool waits, int64_t timeout_ms)
{
    struct wait w = wait_begin(timeout_ms);
    int rc = follow(c, id, waits ? &w : NULL, true);
    bytes_free(&w.told);
    return rc;
}

/* ---- commands ---- */

static int follow_pending(const struct cli *c, bool waits, int64_t timeout_ms)
{
    struct bytes items = {0};
    struct wait w = wait_begin(timeout_ms);
    const cJSON *item;
    int rc = answer_list(c, "/v1/erasures?state=pending", &items);
    cJSON *list = rc == 0 ? cJSON_Parse(bytes_cstr(&items)) : NULL;
    bool is_table = c->format == CLI_TABLE;
    cJSON_ArrayForEach(item, list)
    {
        int64_t id = (int64_t)cJSON_GetNumberValue(output_member(item, "id"));
        if (rc == 0 && is_table && item != list->child)
            (void)putchar('\n');
        if (rc == 0 && (waits || is_table))
            rc = follow(c, id, waits ? &w : NULL, is_table);
    }
    if (rc == 0 && !is_table)
        rc = output_list(c, "/v1/erasures?state=pending", list_columns, 0);
    else if (rc == 0 && cJSON_GetArraySize(list) == 0)
        (void)printf("No erasure is pending.\n");
    cJSON_Delete(list);
    bytes_free(&w.told);
    bytes_free(&items);
    return rc;
}

int cli_erase_status(struct cli *c)
{
    const char *timeout = cli_value(c, "timeout");
    bool waits = cli_flag(c, "wait") || timeout;
    int64_t timeout_ms = 0;
    if (timeout && (!duration_parse(slice_str(timeout), &timeout_ms) || timeout_ms <= 0))
        return cli_usage(c, "--timeout must be a duration, such as 10m");
    if (c->arguments_n == 0)
        return follow_pending(c, waits, timeout_ms);
    int64_t id = slice_to_int(slice_str(c->argument[0]), INT64_MAX / 10);
    if (id <= 0)
        return cli_usage(c, "ID is the number of an erasure, as writ erase list shows it");
    return cli_erasure_follow(c, id, waits, timeout_ms);
}

int cli_erase_list(struct cli *c)
{
    return output_list(c, cli_flag(c, "pending") ? "/v1/erasures?state=pending" : "/v1/erasures",
                       list_columns, sizeof list_columns / sizeof *list_columns);
}

int cli_erase_export(struct cli *c)
{
    struct answer a;
    int rc = answer_get(c, "GET", "/v1/erasures/export", NULL, &a);
    if (rc == 0 && (fwrite(a.body.p, 1, a.body.n, stdout) != a.body.n || fflush(stdout) != 0))
        rc = cli_fail(CLI_REFUSED, "cannot write the list to standard output");
    answer_free(&a);
    return rc;
}

void cli_erasure_tell_pending(const cJSON *status)
{
    const cJSON *pending = output_member(status, "pending_erasures");
    if (cJSON_IsNumber(pending))
        table_note("%d %s not done yet (writ erase status)", pending->valueint,
                   pending->valueint == 1 ? "erasure is" : "erasures are");
}
