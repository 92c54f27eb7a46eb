/* rejections: a list with filters, and following it. */
#include "cli/internal.h"

#include "audit/actions.h"
#include "base/codec.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

struct ledger {
    const char *path;
    const char *number; /* the member that orders the entries */
    const char *const *filters;
    const struct column *columns;
    size_t columns_n;
};

static const char *const rejection_filters[] = {"topic",  "code",           "principal",
                                                "key-id", "correlation-id", NULL};
static const struct column rejection_columns[] = {{"TIME", "time"},
                                                  {"TOPIC", "topic"},
                                                  {"PARTITION", "partition"},
                                                  {"CODE", "code"},
                                                  {"AT", "path"},
                                                  {"WHY", "detail"},
                                                  {"KEY", "key_id"},
                                                  {"PRINCIPAL", "principal"},
                                                  {"OUTCOME", "outcome"}};
static const struct ledger rejections = {"/v1/rejections", "id", rejection_filters,
                                         rejection_columns,
                                         sizeof rejection_columns / sizeof rejection_columns[0]};

/* Of writ audit, too: its list is the only one with such members. */
static const char *const audit_filters[] = {"principal", "action", "target", "correlation-id",
                                            NULL};

/* Which option has this time, as RFC 3339: the API's form. */
static int put_time(const struct cli *c, const char *option, struct bytes *path)
{
    const char *given = cli_value(c, option);
    char text[TIME_TEXT_SIZE];
    int64_t ms;
    if (given == NULL)
        return 0;
    if (!time_read(given, clock_now_ms(), strcmp(option, "until") == 0, &ms))
        return cli_usage(c,
                         "--%s must be a time (2026-12-01T09:00:00Z), a date (2026-12-01, today, "
                         "yesterday; UTC) or a duration before now (90m, 2d), not \"%s\"",
                         option, given);
    time_text(ms, text);
    query_add(path, option, text);
    return 0;
}

/* The list's path with the filters that were given; the API's names have underscores. */
static int add_path(const struct cli *c, const char *list, const char *const *filters,
                    struct bytes *path)
{
    bytes_add_str(path, list);
    for (const char *const *f = filters; *f != NULL; f++) {
        char name[32];
        (void)snprintf(name, sizeof name, "%s", *f);
        for (char *p = name; *p != '\0'; p++) {
            if (*p == '-')
                *p = '_';
        }
        query_add(path, name, cli_value(c, *f));
    }
    int rc = put_time(c, "since", path);
    return rc != 0 ? rc : put_time(c, "until", path);
}

int ledger_path(const struct cli *c, const char *list, struct bytes *path)
{
    return add_path(c, list, audit_filters, path);
}

/* One line per entry, for following: columns with two blanks between. */
static void print_line(const struct cli *c, const struct ledger *l, const cJSON *item,
                       struct slice raw)
{
    struct bytes cell = {0};
    if (c->format == CLI_TABLE) {
        for (size_t k = 0; k < l->columns_n; k++) {
            bytes_add_str(&cell, k > 0 ? "  " : "");
            output_cell(item, l->columns[k].path, &cell);
        }
        bytes_add_u8(&cell, '\n');
        (void)fwrite(cell.p, 1, cell.n, stdout);
    } else {
        (void)printf("%s", c->format == CLI_YAML ? "---\n" : "");
        (void)output_value(c, raw);
    }
    bytes_free(&cell);
}

/* Prints the page's entries, oldest first, and raises *last to the largest number. */
static int print_page(const struct cli *c, const struct ledger *l, const struct answer *a,
                      bool newest_first, int64_t *last)
{
    struct json_doc doc = {0};
    int n = cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(a->json, "items"));
    const cJSON *items = cJSON_GetObjectItemCaseSensitive(a->json, "items");
    if (json_parse(&doc, bytes_slice(&a->body), NULL, NULL) != 0) {
        json_free(&doc);
        return cli_fail(
            CLI_UNREACHABLE,
            "the response is not a list; check that this is the admin address of a Writ node");
    }
    uint32_t list = json_get(&doc, 0, "items");
    for (int i = 0; i < n; i++) {
        int at = newest_first ? n - 1 - i : i;
        uint32_t node = json_first(&doc, list);
        for (int k = 0; k < at; k++)
            node = json_sibling(&doc, list, node);
        int64_t number;
        if (json_int64(&doc, json_get(&doc, node, l->number), &number) && number > *last)
            *last = number;
        print_line(c, l, cJSON_GetArrayItem(items, at), json_raw(&doc, node));
    }
    json_free(&doc);
    (void)fflush(stdout);
    return 0;
}

/* after: where the page before ended, or NULL. */
static int fetch(struct cli *c, const struct ledger *l, unsigned long limit, bool ascending,
                 const char *after, struct answer *a)
{
    struct bytes path = {0};
    char text[24];
    *a = (struct answer){0};
    int rc = add_path(c, l->path, l->filters, &path);
    (void)snprintf(text, sizeof text, "%lu", limit);
    query_add(&path, "limit", text);
    if (ascending)
        query_add(&path, "order", "asc");
    query_add(&path, "cursor", after);
    if (rc == 0)
        rc = answer_get(c, "GET", bytes_cstr(&path), NULL, a);
    bytes_free(&path);
    return rc;
}

/* Where to go on: what the list says (rejections: of each node), or after the largest number. */
static void put_cursor(const struct answer *a, int64_t last, struct bytes *out)
{
    const char *told = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(a->json, "follow"));
    bytes_clear(out);
    if (told != NULL)
        bytes_add_str(out, told);
    else
        bytes_printf(out, "%" PRId64, last);
}

void ledger_tell_missing(const struct answer *a, struct bytes *told)
{
    struct bytes now = {0};
    const cJSON *missing = cJSON_GetObjectItemCaseSensitive(a->json, "missing");
    if (cJSON_GetArraySize(missing) > 0)
        output_cell(a->json, "missing", &now);
    if (now.n > 0 && !slice_eq(bytes_slice(&now), bytes_slice(told)))
        (void)fprintf(stderr, "writ: no answer from node %s: the results may be incomplete\n",
                      bytes_cstr(&now));
    bytes_free(told);
    *told = now;
}

/* Until interrupted, or the node is away. */
static int follow(struct cli *c, const struct ledger *l)
{
    struct bytes cursor = {0}, missing = {0};
    int64_t last = 0;
    struct answer a;
    int rc = fetch(c, l, 10, false, NULL, &a);
    if (rc == 0)
        rc = print_page(c, l, &a, true, &last);
    while (rc == 0 && !ferror(stdout)) { /* an error: the reader has gone */
        put_cursor(&a, last, &cursor);
        ledger_tell_missing(&a, &missing);
        answer_free(&a);
        clock_pause_ms(CLI_FOLLOW_PAUSE_MS);
        rc = fetch(c, l, 100, true, bytes_cstr(&cursor), &a);
        if (rc == 0)
            rc = print_page(c, l, &a, false, &last);
    }
    answer_free(&a);
    bytes_free(&cursor);
    bytes_free(&missing);
    return rc;
}

/* A rejected change is also found by its API operation or Kafka request, such as CreateTopics. */
static bool is_request_name(const char *action)
{
    for (const char *p = action; *p != '\0'; p++)
        if (*p >= 'a' && *p <= 'z' && p[1] >= 'A' && p[1] <= 'Z')
            return true;
    return false;
}

void ledger_warn_of_empty_span(const struct cli *c)
{
    const char *since = cli_value(c, "since"), *until = cli_value(c, "until");
    int64_t now_ms = clock_now_ms(), since_ms, until_ms;
    if (since != NULL && until != NULL && time_read(since, now_ms, false, &since_ms) &&
        time_read(until, now_ms, true, &until_ms) && since_ms > until_ms)
        (void)fprintf(stderr, "--since is later than --until, so nothing can match.\n");
}

/* Filters whose value may be misspelt: then an empty list is no good news. */
int ledger_none(struct cli *c)
{
    static const char *const kinds[] = {
        "Topic",   "Team",   "Producer", "Policy",      "Grant",   "Quota",
        "Key",     "Node",   "Cluster",  "ProducerIds", "Group",   "TransactionalId",
        "Webhook", "Access", "Change",   "Proposal",    "Session", "Subject",
        "Token",   "User",   "Link",     "Erasure"};
    const char *action = cli_value(c, "action"), *target = cli_value(c, "target");
    const char *slash = target != NULL ? strchr(target, '/') : NULL;
    int rc = answer_known(c, "topics", cli_value(c, "topic"));
    const char *actions[AUDIT_ACTIONS_MAX];
    if (rc == 0 && action != NULL && !is_request_name(action))
        rc = cli_known(c, "action", slice_str(action), actions, audit_actions_list(actions));
    if (rc == 0 && slash != NULL) {
        struct slice kind = slice_of(target, (size_t)(slash - target));
        rc = cli_known(c, "kind of target", kind, kinds, sizeof kinds / sizeof kinds[0]);
    }
    if (rc == 0)
        (void)fprintf(stderr, "None.\n");
    if (rc == 0 && target != NULL && strchr(target, '*') != NULL)
        (void)fprintf(stderr, "--target compares whole names, and takes no pattern.\n");
    if (rc == 0)
        ledger_warn_of_empty_span(c);
    return rc;
}

/* The pages' items, joined; for JSON they are printed as they come, so that any number will do. */
struct pages {
    struct bytes items; /* not printed yet */
    struct bytes next;  /* cursor; empty: that was all */
    struct bytes rest;  /* "follow" and "missing" of the first page */
    unsigned long left, taken;
};

static void put_rest(const struct answer *a, struct bytes *out)
{
    static const char *const names[] = {"follow", "missing"};
    for (size_t i = 0; i < 2; i++) {
        const cJSON *member = cJSON_GetObjectItemCaseSensitive(a->json, names[i]);
        char *text = member != NULL ? cJSON_PrintUnformatted(member) : NULL;
        if (text != NULL)
            bytes_printf(out, ",\"%s\":%s", names[i], text);
        cJSON_free(text);
    }
}

static int take_page(struct cli *c, const struct ledger *l, struct pages *p, struct bytes *missing)
{
    struct answer a;
    unsigned long limit = p->left < CLI_PAGE_ITEMS ? p->left : CLI_PAGE_ITEMS;
    int rc = fetch(c, l, limit, false, p->next.n > 0 ? bytes_cstr(&p->next) : NULL, &a);
    if (rc == 0) {
        ledger_tell_missing(&a, missing);
        if (p->taken == 0)
            put_rest(&a, &p->rest);
        const cJSON *items = cJSON_GetObjectItemCaseSensitive(a.json, "items");
        unsigned long n = (unsigned long)cJSON_GetArraySize(items);
        if (p->taken > 0 && n > 0)
            bytes_add_u8(&p->items, ',');
        p->taken += n;
        p->left -= n < p->left ? n : p->left;
        if (!answer_page(&a, &p->items, &p->next))
            rc = cli_fail(
                CLI_UNREACHABLE,
                "the response is not a list; check that this is the admin address of a Writ node");
    }
    answer_free(&a);
    return rc;
}

static void tell_neighbours(const cJSON *items)
{
    const cJSON *item;
    double n = 0;
    cJSON_ArrayForEach(item, items)
    {
        const cJSON *member = cJSON_GetObjectItemCaseSensitive(item, "neighbours");
        n += cJSON_IsNumber(member) ? member->valuedouble : 0;
    }
    (void)fflush(stdout);
    if (n > 0)
        (void)fprintf(stderr,
                      "Other records rejected because they shared a batch with these: %.0f. With "
                      "mode: quarantine they are stored.\n",
                      n);
}

static void print_found(const struct ledger *l, const struct pages *p)
{
    struct bytes text = {0};
    bytes_printf(&text, "[%.*s]", SLICE_FMT(bytes_slice(&p->items)));
    cJSON *items = cJSON_ParseWithLength((const char *)text.p, text.n);
    output_table(items, l->columns, l->columns_n);
    tell_neighbours(items);
    if (p->next.n > 0)
        (void)fprintf(stderr, "There are more entries. Use --limit to show more, or --since and "
                              "--until to narrow the range.\n");
    cJSON_Delete(items);
    bytes_free(&text);
}

/* The object that one page is, with the items of all. */
static int print_object(struct cli *c, struct pages *p, bool begun)
{
    struct bytes end = {0};
    bytes_add_str(&end, begun ? "" : "{\"items\":[");
    bytes_add_slice(&end, bytes_slice(&p->items));
    bytes_add_str(&end, "],\"next\":");
    if (p->next.n > 0)
        bytes_printf(&end, "\"%.*s\"", SLICE_FMT(bytes_slice(&p->next)));
    else
        bytes_add_str(&end, "null");
    bytes_add_slice(&end, bytes_slice(&p->rest));
    bytes_add_u8(&end, '}');
    int rc = output_value(c, bytes_slice(&end));
    bytes_free(&end);
    return rc;
}

static int list(struct cli *c, const struct ledger *l)
{
    const char *limit = cli_value(c, "limit");
    struct pages p = {.left = c->format == CLI_TABLE ? CLI_TABLE_ITEMS : ULONG_MAX};
    struct bytes missing = {0};
    bool begun = false;
    if (cli_flag(c, "follow"))
        return follow(c, l);
    if (limit != NULL && (!cli_is_number(limit) || (p.left = strtoul(limit, NULL, 10)) == 0))
        return cli_usage(c, "--limit must be a positive number, not %s", limit);
    int rc;
    while ((rc = take_page(c, l, &p, &missing)) == 0 && p.next.n > 0 && p.left > 0) {
        if (c->format != CLI_JSON)
            continue;
        (void)printf("%s%.*s", begun ? "" : "{\"items\":[", SLICE_FMT(bytes_slice(&p.items)));
        bytes_clear(&p.items);
        begun = true;
    }
    if (rc == 0 && c->format != CLI_TABLE)
        rc = print_object(c, &p, begun);
    else if (rc == 0 && p.taken > 0)
        print_found(l, &p);
    if (rc == 0 && p.taken == 0)
        rc = c->format == CLI_TABLE ? ledger_none(c) : 0;
    bytes_free(&p.items);
    bytes_free(&p.next);
    bytes_free(&p.rest);
    bytes_free(&missing);
    return rc;
}

int cli_rejections(struct cli *c)
{
    return list(c, &rejections);
}
