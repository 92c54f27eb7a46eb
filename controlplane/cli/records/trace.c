#include "cli/records/trace.h"

#include "base/codec.h"

#include <stdlib.h>

enum { LIMIT_DEFAULT = 100, PAGE_ITEMS = 1000 };

struct trace {
    struct bytes items;  /* of all pages, separated by commas */
    struct bytes cursor; /* of the next page; empty at the end */
    cJSON *first;        /* the first response, with the gaps of all pages */
    unsigned long n;
};

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

int cli_query_time(const struct cli *c, const char *option, struct bytes *path)
{
    const char *given = cli_value(c, option);
    int64_t ms;
    if (given == NULL)
        return 0;
    if (!time_read(given, clock_now_ms(), strcmp(option, "until") == 0, &ms))
        return cli_usage(c, "--%s must be a time, a date or a duration before now, not \"%s\"",
                         option, given);
    query_add(path, option, TIME_TEXT(ms));
    return 0;
}

/* Adds the elements of another page's array that the first page lacks. */
static void add_distinct(cJSON *first, const cJSON *page, const char *name)
{
    cJSON *into = cJSON_GetObjectItemCaseSensitive(first, name);
    const cJSON *element, *known;
    cJSON_ArrayForEach(element, member(page, name))
    {
        bool is_known = false;
        cJSON_ArrayForEach(known, into) is_known |= cJSON_Compare(known, element, true) != 0;
        if (!is_known)
            cJSON_AddItemToArray(into, cJSON_Duplicate(element, true));
    }
}

static int fetch_page(const struct cli *c, struct trace *t, unsigned long left)
{
    struct bytes path = {0};
    struct answer a = {0};
    char limit[24];
    (void)snprintf(limit, sizeof limit, "%lu", left < PAGE_ITEMS ? left : PAGE_ITEMS);
    bytes_add_str(&path, "/v1/trace/-"); /* a path cannot hold every ID */
    query_add(&path, "id", c->argument[0]);
    query_add(&path, "limit", limit);
    query_add(&path, "cursor", t->cursor.n ? bytes_cstr(&t->cursor) : NULL);
    int rc = cli_query_time(c, "since", &path);
    rc = rc ? rc : cli_query_time(c, "until", &path);
    rc = rc ? rc : answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    unsigned long n = (unsigned long)cJSON_GetArraySize(member(a.json, "items"));
    if (rc == 0 && t->n > 0 && n > 0)
        bytes_add_u8(&t->items, ',');
    if (rc == 0 && !answer_page(&a, &t->items, &t->cursor))
        rc = cli_fail(CLI_UNREACHABLE, "the response is not a trace; check that this is the admin "
                                       "address of a Writ node");
    t->n += n;
    if (t->first == NULL) {
        t->first = a.json;
        a.json = NULL;
    }
    add_distinct(t->first, a.json, "missing");
    add_distinct(t->first, a.json, "not_covered");
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* ---- the time line ---- */

/* Appends the member, if it has a value, with the words before it. */
static void add_part(struct bytes *out, const char *before, const cJSON *item, const char *name)
{
    const cJSON *value = member(item, name);
    if (value == NULL || cJSON_IsNull(value) || (cJSON_IsString(value) && !*value->valuestring))
        return;
    bytes_add_str(out, out->n ? before : before + strspn(before, ",;: "));
    output_cell(item, name, out);
}

static void describe_verdict(struct bytes *out, const cJSON *item)
{
    add_part(out, "; ", item, "code");
    add_part(out, " at ", item, "path");
    add_part(out, ": ", item, "detail");
}

static void describe_record(struct bytes *out, const cJSON *item)
{
    const char *signature = answer_text(item, "signature");
    const char *transaction = answer_text(item, "transaction");
    if (*transaction && strcmp(transaction, "committed") != 0)
        bytes_printf(out, "%s transaction", transaction);
    if (cJSON_HasObjectItem(item, "redriven"))
        bytes_add_str(out, out->n ? ", redriven" : "redriven");
    if (cJSON_HasObjectItem(item, "copied"))
        bytes_add_str(out, out->n ? ", copied by a link" : "copied by a link");
    add_part(out, ", key ", item, "key");
    add_part(out, ", producer ", item, "producer");
    if (strcmp(answer_text(item, "producer_from"), "grant") == 0)
        bytes_add_str(out, " (inferred)");
    add_part(out, ", signed by ", item, "signed_by");
    if (*signature && strcmp(signature, "valid") != 0)
        bytes_printf(out, " (signature %s)", signature);
    if (cJSON_HasObjectItem(item, "may_be_backdated"))
        bytes_add_str(out, " (the key is revoked, and the signature may be backdated)");
    add_part(out, ", principal ", item, "principal");
    add_part(out, "; attempt ", item, "attempts");
    add_part(out, ": ", item, "reason");
    describe_verdict(out, item);
    if (cJSON_HasObjectItem(item, "ambiguous"))
        bytes_add_str(out, " (ambiguous: schema versions read it differently)");
}

static void describe_rejection(struct bytes *out, const cJSON *entry)
{
    const char *outcome = answer_text(entry, "outcome");
    if (strcmp(outcome, "refused") != 0 && strcmp(outcome, "duplicate") != 0)
        bytes_add_str(out, strcmp(outcome, "shadow") == 0 ? "stored in shadow mode" : outcome);
    add_part(out, ", principal ", entry, "principal");
    add_part(out, ", signed by ", entry, "key_id");
    describe_verdict(out, entry);
    add_part(out, ", at offset ", entry, "first_offset");
}

static void describe_audit(struct bytes *out, const cJSON *entry)
{
    add_part(out, " ", entry, "action");
    add_part(out, " by ", entry, "principal");
    add_part(out, " at site ", entry, "site");
    add_part(out, ", rejected: ", entry, "code");
}

static void describe_log(struct bytes *out, const cJSON *line)
{
    add_part(out, " ", line, "level");
    add_part(out, ": ", line, "event");
    add_part(out, " ", line, "method");
    add_part(out, " ", line, "path");
    add_part(out, ", status ", line, "status");
}

static void add_row(cJSON *rows, const char *time, const char *kind, struct bytes *where,
                    struct bytes *what)
{
    cJSON *row = cJSON_CreateObject();
    cJSON_AddStringToObject(row, "when", time);
    cJSON_AddStringToObject(row, "kind", kind);
    cJSON_AddStringToObject(row, "where", bytes_cstr(where));
    cJSON_AddStringToObject(row, "what", bytes_cstr(what));
    cJSON_AddItemToArray(rows, row);
    bytes_free(where);
    bytes_free(what);
}

static void add_group_row(cJSON *rows, const cJSON *item, const cJSON *group)
{
    struct bytes where = {0}, what = {0};
    bytes_printf(&where, "  group %s", answer_text(group, "group"));
    bool is_past = cJSON_IsTrue(member(group, "committed"));
    if (cJSON_IsTrue(member(group, "share")) && is_past) {
        add_part(&what, "skipped or finished it no later than ", group, "time");
    } else if (cJSON_IsTrue(member(group, "share"))) {
        add_part(&what, "may not have finished it; its first unfinished offset is ", group,
                 "offset");
    } else if (!is_past) {
        bytes_add_str(&what, "has not committed past it");
        add_part(&what, "; it is at offset ", group, "offset");
    } else {
        bytes_add_str(&what, "committed past it");
        add_part(&what, " after ", group, "after");
        add_part(&what, cJSON_IsTrue(member(group, "exact")) ? " at " : ", no later than ", group,
                 "time");
    }
    if (is_past && cJSON_GetNumberValue(member(group, "offset")) <=
                       cJSON_GetNumberValue(member(item, "offset")))
        add_part(&what, ", but has moved back to offset ", group, "offset");
    add_row(rows, "", "", &where, &what);
}

static void add_attempt_row(cJSON *rows, const cJSON *attempt)
{
    struct bytes where = {0}, what = {0};
    bytes_printf(&where, "  group %s", answer_text(attempt, "group"));
    add_part(&what, "attempt failed at ", attempt, "time");
    add_part(&what, ", ", attempt, "outcome");
    add_part(&what, " by ", attempt, "principal");
    add_part(&what, ": ", attempt, "reason");
    add_row(rows, "", "", &where, &what);
}

static void add_unfinished_row(cJSON *rows, const cJSON *queue)
{
    struct bytes where = {0}, what = {0};
    bytes_printf(&where, "  group %s", answer_text(queue, "group"));
    add_part(&what, "unfinished: ", queue, "state");
    add_part(&what, " until ", queue, "until");
    add_part(&what, "; attempts used: ", queue, "attempts");
    if (cJSON_IsTrue(member(queue, "lock_expired")))
        bytes_add_str(&what, "; a lock has expired");
    add_row(rows, "", "", &where, &what);
}

static void add_rows(cJSON *rows, const cJSON *item)
{
    struct bytes where = {0}, what = {0};
    const char *kind = answer_text(item, "kind");
    const cJSON *entry = member(item, kind), *group;
    add_part(&where, "", entry ? entry : item, "topic");
    add_part(&where, "/", entry ? entry : item, "partition");
    add_part(&where, "@", item, "offset");
    if (entry == NULL) {
        describe_record(&what, item);
    } else if (strcmp(kind, "rejection") == 0) {
        describe_rejection(&what, entry);
        if (strcmp(answer_text(entry, "outcome"), "duplicate") == 0)
            kind = "duplicate";
    } else if (strcmp(kind, "audit") == 0) {
        add_part(&where, "", entry, "target");
        describe_audit(&what, entry);
    } else {
        add_part(&where, "node ", entry, "node");
        describe_log(&what, entry);
    }
    add_row(rows, answer_text(item, "time"), kind, &where, &what);
    cJSON_ArrayForEach(group, member(item, "groups")) add_group_row(rows, item, group);
    cJSON_ArrayForEach(group, member(item, "failed_attempts")) add_attempt_row(rows, group);
    cJSON_ArrayForEach(group, member(item, "unfinished")) add_unfinished_row(rows, group);
}

/* A redriven record keeps its timestamp, so the table shows it before its rejection. */
static void tell_redriven(const cJSON *item)
{
    struct bytes where = {0};
    if (!cJSON_HasObjectItem(item, "redriven"))
        return;
    add_part(&where, "", item, "topic");
    add_part(&where, "/", item, "partition");
    add_part(&where, "@", item, "offset");
    (void)fprintf(stderr,
                  "Redriven: %s reached the topic after its rejection. For the time, run: writ "
                  "audit --action redrive --target Topic/%s\n",
                  bytes_cstr(&where), answer_text(item, "topic"));
    bytes_free(&where);
}

static void print_table(const struct cli *c, struct trace *t)
{
    static const struct column columns[] = {
        {"TIME", "when"}, {"WHAT", "kind"}, {"WHERE", "where"}, {"DETAILS", "what"}};
    struct bytes text = {0};
    const cJSON *item;
    bytes_printf(&text, "[%.*s]", SLICE_FMT(bytes_slice(&t->items)));
    cJSON *items = cJSON_ParseWithLength((const char *)text.p, text.n), *rows = cJSON_CreateArray();
    cJSON_ArrayForEach(item, items) add_rows(rows, item);
    if (t->n > 0)
        output_table(rows, columns, sizeof columns / sizeof *columns);
    (void)fflush(stdout);
    cJSON_ArrayForEach(item, items) tell_redriven(item);
    if (t->n == 0)
        (void)fprintf(stderr, "Nothing was found. Keys and fields of values are searched only if "
                              "the topic's contract lists them in index. Give a binary key as a "
                              "decimal integer (4 or 8 bytes) or as a UUID (16 bytes).\n");
    if (t->n == 0 && (cli_value(c, "since") || cli_value(c, "until")))
        (void)fprintf(stderr, "Only the times within --since and --until were searched.\n");
    if (t->cursor.n > 0)
        (void)fprintf(
            stderr, "%lu of %.0f items are shown. Raise --limit, or continue with --cursor %s\n",
            t->n, cJSON_GetNumberValue(member(t->first, "total")), bytes_cstr(&t->cursor));
    cJSON_ArrayForEach(item, member(t->first, "earlier_gaps"))
    {
        (void)fprintf(stderr, "Not covered: %s.\n", answer_text(item, "detail"));
    }
    cJSON_Delete(items);
    cJSON_Delete(rows);
    bytes_free(&text);
}

/* The items are printed as the node wrote them, so that large offsets stay exact. */
static int print_object(const struct cli *c, struct trace *t)
{
    struct bytes text = {0};
    cJSON_DeleteItemFromObjectCaseSensitive(t->first, "items");
    cJSON_ReplaceItemInObjectCaseSensitive(t->first, "next",
                                           t->cursor.n ? cJSON_CreateString(bytes_cstr(&t->cursor))
                                                       : cJSON_CreateNull());
    char *rest = cJSON_PrintUnformatted(t->first);
    bytes_printf(&text, "{\"items\":[%.*s],%s", SLICE_FMT(bytes_slice(&t->items)), rest + 1);
    int rc = output_value(c, bytes_slice(&text));
    cJSON_free(rest);
    bytes_free(&text);
    return rc;
}

/* Returns the exit code. A trace is asked to search what its caller may read, so what is hidden is
 * not work left undone. Otherwise it would always fail for a team's member. */
static int report_gaps(const struct cli *c, const struct trace *t)
{
    const cJSON *gap;
    size_t n = 0;
    cJSON_ArrayForEach(gap, member(t->first, "not_covered"))
    {
        struct bytes text = {0};
        bool is_hidden = strcmp(answer_text(gap, "reason"), "permission") == 0;
        add_part(&text, "", gap, "topic");
        add_part(&text, ", partitions ", gap, "partitions");
        add_part(&text, ": ", gap, "detail");
        if (c->format == CLI_TABLE || !is_hidden)
            (void)fprintf(stderr, "Not covered: %s.\n", bytes_cstr(&text));
        n += !is_hidden;
        bytes_free(&text);
    }
    if (n == 0)
        return 0;
    return cli_fail(CLI_REFUSED,
                    "the trace is incomplete: %zu %s named above could not be searched", n,
                    n == 1 ? "part" : "parts");
}

int cli_trace(struct cli *c)
{
    const char *given = cli_value(c, "limit"), *cursor = cli_value(c, "cursor");
    unsigned long limit = c->format == CLI_TABLE ? LIMIT_DEFAULT : PAGE_ITEMS;
    struct trace t = {0};
    int rc;
    if (!*c->argument[0])
        return cli_usage(c, "the ID is empty");
    if (given != NULL && (!cli_is_number(given) || (limit = strtoul(given, NULL, 10)) == 0))
        return cli_usage(c, "--limit must be a positive number, not %s", given);
    bytes_add_str(&t.cursor, cursor ? cursor : "");
    bytes_reserve(&t.items, 1);
    do
        rc = fetch_page(c, &t, limit - t.n);
    while (rc == 0 && t.cursor.n > 0 && t.n < limit);
    if (rc == 0 && c->format == CLI_TABLE)
        print_table(c, &t);
    else if (rc == 0)
        rc = print_object(c, &t);
    if (rc == 0)
        ledger_warn_of_empty_span(c);
    if (rc == 0)
        rc = report_gaps(c, &t);
    cJSON_Delete(t.first);
    bytes_free(&t.items);
    bytes_free(&t.cursor);
    return rc;
}
