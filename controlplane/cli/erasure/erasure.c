#include "cli/erasure/erasure.h"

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
    {"CLUSTER CLEAN", "done_at"},
};

/* ---- the report ---- */

static void print_fact(const char *label, struct slice text, struct arena *a)
{
    if (text.n > 0)
        table_fact(label, output_escaped(a, text));
}

static void print_table(const char *title, struct body_value items, const struct column *columns,
                        size_t n)
{
    if (((const struct body_list *)items.data)->n == 0)
        return;
    (void)printf("\n%s", title);
    output_body_table(items, columns, n);
}

static void print_topics(const struct body_erasure *erasure)
{
    static const struct column topics[] = {
        {"TOPIC", "name"}, {"PARTITIONS", "partitions"}, {"RECORDS", "records"}};
    static const struct column gaps[] = {{"TOPIC", "topic"},
                                         {"PARTITION", "partition"},
                                         {"REASON", "reason"},
                                         {"RECORDS", "records"}};
    print_table("", BODY_VALUE(erased_topic_array, &erasure->topics), topics,
                sizeof topics / sizeof *topics);
    print_table("Not covered, so records may remain there:\n",
                BODY_VALUE(erasure_gap_array, &erasure->not_covered), gaps,
                sizeof gaps / sizeof *gaps);
}

static void print_nodes(const struct body_erasure *erasure)
{
    static const struct column columns[] = {{"NODE", "node"},
                                            {"STATE", "state"},
                                            {"LOGS", "parts.logs"},
                                            {"TIER", "parts.tier"},
                                            {"ATTACHMENTS", "parts.attachments"},
                                            {"LEDGER", "parts.ledger"},
                                            {"INDEX", "parts.index"}};
    print_table("Confirmed so far:\n", BODY_VALUE(erasure_node_array, &erasure->nodes), columns,
                sizeof columns / sizeof *columns);
    table_note("A running node that makes no progress gives the reason in writ logs --node NODE.");
}

/* Whether the nodes and the standby have finished. A backup may not run for a day, so no command
 * waits for one. */
static bool is_clean(const struct body_erasure *erasure)
{
    const char *state = erasure->summary.state;
    return strcmp(state, "done") == 0 || strcmp(state, "awaiting-backups") == 0;
}

static void print_backups(const struct body_erasure *erasure, struct arena *a)
{
    if (erasure->awaited_backups.n == 0)
        return;
    (void)printf("\n%s these backups may have the records until they run again:\n",
                 is_clean(erasure) ? "The cluster is clean, but" : "Besides,");
    BODY_EACH (name, erasure->awaited_backups) {
        table_note("- %s", output_escaped(a, slice_str(*name)));
    }
    table_note("If you have deleted one, run writ erase give-up LOCATION.");
}

static void print_report(const struct body_erasure *erasure, struct arena *a)
{
    const struct body_erasure_summary *s = &erasure->summary;
    table_fact("Erasure", arena_printf(a, "%" PRId64, s->id));
    table_fact("State", s->state);
    print_fact("Waits for", slice_str(erasure->waiting_for), a);
    print_fact("Reference", s->reference, a);
    print_fact("Requester", s->requester, a);
    print_fact("Approver", s->approver, a);
    table_fact("Begun", s->created_at);
    table_fact("Cluster clean", s->done_at);
    table_fact("Records", arena_printf(a, "%" PRId64, s->records));
    table_fact("Standby", erasure->standby);
    print_fact("Kind", s->kind, a);
    if (s->subjects > 0)
        table_fact("People", arena_printf(a, "%" PRId64, s->subjects));
    print_topics(erasure);
    if (!is_clean(erasure))
        print_nodes(erasure);
    print_backups(erasure, a);
    (void)printf("\nOut of reach:\n");
    BODY_EACH (item, erasure->out_of_reach) {
        table_note("- %s", item->detail);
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
    struct answer a = {0};
    const struct body_erasure *e;
    int rc;
    (void)snprintf(path, sizeof path, "/v1/erasures/%" PRId64, id);
    do {
        answer_free(&a);
        rc = answer_get(c, "GET", path, NULL, &a);
        e = ANSWER_READ(&a, erasure);
    } while (rc == 0 && w && !is_clean(e) && wait_more(w, id, e->waiting_for));
    if (rc == 0 && prints && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0 && prints)
        print_report(e, &a.arena);
    if (rc == 0 && w && !is_clean(e))
        rc = cli_fail(CLI_REFUSED,
                      "erasure %" PRId64 " is not done yet, and continues: it waits for %s", id,
                      e->waiting_for);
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
    struct answer pending = {0};
    struct wait w = wait_begin(timeout_ms);
    int rc = answer_list(c, "/v1/erasures?state=pending", &pending.body);
    const struct body_erasure_summary_array *list = ANSWER_READ(&pending, erasure_summary_array);
    bool is_table = c->format == CLI_TABLE;
    BODY_EACH (item, *list) {
        if (rc == 0 && is_table && item != list->item)
            (void)putchar('\n');
        if (rc == 0 && (waits || is_table))
            rc = follow(c, item->id, waits ? &w : NULL, is_table);
    }
    if (rc == 0 && !is_table)
        rc = output_list(c, "/v1/erasures?state=pending", list_columns, 0);
    else if (rc == 0 && list->n == 0)
        (void)printf("No erasure is pending.\n");
    bytes_free(&w.told);
    answer_free(&pending);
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

int cli_erase_give_up(struct cli *c)
{
    struct body_backup_give_up request = {.location = slice_str(c->argument[0])};
    struct answer a = {0};
    while (request.location.n > 1 && request.location.p[request.location.n - 1] == '/')
        request.location.n--;
    int rc =
        answer_send_any(c, "POST", "/v1/backups/give-up", BODY_VALUE(backup_give_up, &request), &a);
    if (rc == 0 && a.status != 204)
        rc = answer_tell(&a);
    if (rc == 0)
        (void)printf("Erasures no longer wait for %s, unless a backup runs there again. If it "
                     "still exists, it may have erased records.\n",
                     c->argument[0]);
    answer_free(&a);
    return rc;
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
