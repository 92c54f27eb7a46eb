/* writ overdue. */
#include "cli/bodies.h"

#include "base/codec.h"
#include "base/minmax.h"

enum { LIMIT_DEFAULT = 1000, PAGE_ITEMS = 1000 };

static const char *service_of(const struct cli *c)
{
    return c->arguments_n > 0 ? c->argument[0] : NULL;
}

static int dismiss(const struct cli *c, const char *record)
{
    const char *reason = cli_value(c, "reason"), *slash = strchr(record, '/');
    struct slice rest = slice_str(slash ? slash + 1 : "");
    struct body_overdue_dismissal d = {.partition = slice_take_int(&rest, INT32_MAX)};
    d.offset = slice_take(&rest, "@") ? slice_to_int(rest, INT64_MAX) : -1;
    if (!slash || slash == record || d.partition < 0 || d.offset < 0)
        return cli_usage(c, "--dismiss needs a record such as shop.orders/0@17, not %s", record);
    if (!service_of(c))
        return cli_usage(c, "--dismiss needs the SERVICE that owes the reply");
    if (!reason || *reason == '\0')
        return cli_usage(c, "--dismiss needs --reason, which is recorded in the audit log");
    d.service = slice_str(service_of(c));
    d.topic = slice_of(record, (size_t)(slash - record));
    d.reason = slice_str(reason);
    struct answer a = {0};
    int rc = answer_send(c, "POST", "/v1/overdue/dismiss", BODY_VALUE(overdue_dismissal, &d), &a);
    if (rc == 0 && c->format == CLI_TABLE)
        (void)printf("%s no longer needs a reply from %s\n", record, service_of(c));
    else if (rc == 0)
        rc = output_body(c, BODY_VALUE(overdue_dismissal, &d));
    answer_free(&a);
    return rc;
}

/* The items are kept only in the form in which they will be printed. */
struct collected {
    struct body_overdue_list list; /* without items */
    int64_t items_n;
    struct cells cells;
    struct bytes json; /* the array of items, without its closing bracket */
    struct arena arena;
};

static void add_items(const struct cli *c, struct collected *all,
                      struct body_overdue_item_array items, struct arena *a)
{
    struct body_overdue_row_array rows = {0};
    BODY_EACH (item, items) {
        if (c->format == CLI_TABLE) {
            *BODY_ADD(&rows, a) = (struct body_overdue_row){
                .due = item->due,
                .service = item->service,
                .record = arena_printf(a, "%.*s/%lld@%lld", SLICE_FMT(item->topic),
                                       (long long)item->partition, (long long)item->offset),
                .id = item->id,
                .cause = item->cause,
                .reason = item->reason};
        } else {
            bytes_add_u8(&all->json, all->items_n == 0 ? '[' : ',');
            body_append(&all->json, BODY_VALUE(overdue_item, item));
        }
        all->items_n++;
    }
    cells_add_body(&all->cells, BODY_VALUE(overdue_row_array, &rows));
}

/* The counts and relations are those of the last page, unless an earlier one was incomplete. */
static void add_summary(struct body_overdue_list *all, struct body_overdue_list *with_items,
                        struct arena *a)
{
    struct body_overdue_list before = *all;
    struct bytes json = {0};
    with_items->parsed = (struct body_source){0};
    with_items->items = (struct body_overdue_item_array){0};
    body_append(&json, BODY_VALUE(overdue_list, with_items));
    const struct body_overdue_list *page =
        BODY_READ(overdue_list, arena_copy(a, bytes_slice(&json)), a);
    bytes_free(&json);
    if (!before.is_present || before.complete)
        *all = *page;
    all->parsed = (struct body_source){0};
    all->next = *page->next != '\0' ? page->next : NULL;
    all->hidden = before.hidden;
    BODY_EACH (text, page->hidden) {
        bool is_new = true;
        BODY_EACH (other, all->hidden)
            is_new &= strcmp(*other, *text) != 0;
        if (is_new)
            *BODY_ADD(&all->hidden, a) = *text;
    }
}

static int fetch_page(const struct cli *c, int64_t limit, struct collected *all)
{
    struct bytes path = {0};
    struct answer answer = {0};
    bytes_printf(&path, "/v1/overdue?limit=%lld", (long long)min_i64(limit, PAGE_ITEMS));
    query_add(&path, "service", service_of(c));
    query_add(&path, "after", all->list.next);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &answer);
    if (rc == 0 && answer.status == 404) /* this suggests the nearest name */
        rc = answer_known(c, "producers", service_of(c));
    if (rc == 0)
        rc = answer_check(&answer);
    if (rc == 0) {
        struct body_overdue_list *page = ANSWER_READ(&answer, overdue_list);
        add_items(c, all, page->items, &answer.arena);
        add_summary(&all->list, page, &all->arena);
    }
    answer_free(&answer);
    bytes_free(&path);
    return rc;
}

static void print_total(const struct cli *c, const struct collected *all, int64_t limit)
{
    const struct body_overdue_list *list = &all->list;
    long long n = list->overdue;
    if (list->relations.n == 0 && list->hidden.n == 0)
        (void)printf("%s declares %sreplies. To check that a service answers its records, add the "
                     "field replies to its Producer.\n",
                     service_of(c) ? service_of(c) : "No Producer", service_of(c) ? "no " : "");
    else if (all->items_n == 0 && n == 0)
        (void)puts(list->complete && list->relations.n > 0 ? "No record is overdue."
                                                           : "No record is known to be overdue.");
    else if (all->items_n == 0)
        (void)printf("%lld %s overdue.\n", n, n == 1 ? "reply is" : "replies are");
    else if (all->items_n < n)
        (void)printf("%lld of %lld overdue replies are shown.%s\n", (long long)all->items_n, n,
                     all->items_n >= limit ? " Raise --limit to see more." : "");
}

static void print_notes(const struct body_overdue_relation *r, struct arena *a)
{
    const char *name =
        arena_printf(a, "%.*s, replies to %.*s", SLICE_FMT(r->service), SLICE_FMT(r->to));
    const char *event = strcmp(r->began, "restored") == 0  ? "a restore or a failover"
                        : strcmp(r->began, "history") == 0 ? "a change of a topic's history"
                                                           : NULL;
    if (strcmp(r->state, "checking") != 0)
        (void)fprintf(stderr, "%s: not checking (%s): %s.\n", name, r->state, r->why);
    else if (*r->why != '\0')
        (void)fprintf(stderr, "%s: %s.\n", name, r->why);
    if (event)
        (void)fprintf(stderr,
                      "%s: checking began again at %s, after %s. Earlier records are not "
                      "checked.\n",
                      name, r->since, event);
    if (r->unknown > 0)
        (void)fprintf(stderr,
                      "%s: %lld unknown and not listed, because a record or a reply could "
                      "not be decoded, or compaction, retention or an erasure may have removed a "
                      "reply.\n",
                      name, (long long)r->unknown);
    if (r->without_id > 0)
        (void)fprintf(stderr, "%s: %lld without an ID, and so not checked.\n", name,
                      (long long)r->without_id);
}

static int print_list(const struct cli *c, struct collected *all, int64_t limit)
{
    struct body_overdue_list *list = &all->list;
    struct bytes text = {0};
    int rc = 0;
    if (c->format == CLI_TABLE) {
        if (all->items_n > 0)
            cells_print(&all->cells);
        print_total(c, all, limit);
    } else { /* without output_body, so that large offsets stay exact */
        bytes_add_str(&all->json, all->items_n > 0 ? "]" : "[]");
        list->items.json = bytes_slice(&all->json);
        body_append(&text, BODY_VALUE(overdue_list, list));
        rc = output_value(c, bytes_slice(&text));
    }
    (void)fflush(stdout);
    BODY_EACH (r, list->relations)
        print_notes(r, &all->arena);
    BODY_EACH (hidden, list->hidden)
        (void)fprintf(stderr, "Not shown: %s.\n", *hidden);
    bytes_free(&text);
    return rc;
}

int cli_overdue(struct cli *c)
{
    const char *given = cli_value(c, "limit");
    int64_t limit = given ? slice_to_int(slice_str(given), INT32_MAX) : LIMIT_DEFAULT;
    if (service_of(c) && *service_of(c) == '\0')
        return cli_usage(c, "the name of the service is empty");
    if (cli_value(c, "dismiss"))
        return cli_value_at(c, "dismiss", 1) ? cli_usage(c, "dismiss one record at a time")
                                             : dismiss(c, cli_value(c, "dismiss"));
    if (cli_value(c, "reason"))
        return cli_usage(c, "--reason needs --dismiss");
    if (limit < 0)
        return cli_usage(c, "--limit must be a number, not %s", given);
    static const struct column columns[] = {{"DUE", "due"},       {"SERVICE", "service"},
                                            {"RECORD", "record"}, {"ID", "id"},
                                            {"CAUSE", "cause"},   {"REASON", "reason"}};
    struct collected all = {
        .cells = {.column = columns, .columns_n = sizeof columns / sizeof *columns}};
    int rc;
    do
        rc = fetch_page(c, limit - all.items_n, &all);
    while (rc == 0 && all.list.next && all.items_n < limit);
    if (rc == 0)
        rc = print_list(c, &all, limit);
    cells_free(&all.cells);
    bytes_free(&all.json);
    arena_free(&all.arena);
    return rc;
}
