/* writ logs: the log lines of all nodes, oldest first. */
#include "base/mem.h"
#include "cli/internal.h"

#include <stdlib.h>

enum { FOLLOW_LINES = 10 };

struct listing {
    struct cli *c;
    struct bytes path;         /* with the filters */
    struct bytes next, follow; /* cursors */
    struct bytes missing;      /* the nodes of the last response, as a JSON array */
    struct bytes *line;        /* fetched and not yet printed */
    size_t n, cap;
};

/* Text from a client must not reach the terminal as control characters. */
static void add_value(struct bytes *out, const cJSON *value)
{
    const char *text = cJSON_GetStringValue(value);
    bool plain = text != NULL && *text != '\0';
    for (const char *p = text; plain && *p != '\0'; p++)
        plain = *p > ' ' && *p != '"' && *p != 0x7f;
    char *quoted = plain ? NULL : cJSON_PrintUnformatted(value);
    bytes_add_str(out, plain ? text : quoted);
    cJSON_free(quoted);
}

static void print_text(struct slice line)
{
    struct bytes out = {0};
    cJSON *item = cJSON_ParseWithLength((const char *)line.p, line.n);
    const cJSON *event = cJSON_GetObjectItemCaseSensitive(item, "event");
    bytes_printf(&out, "%s  node ", answer_text(item, "time"));
    output_cell(item, "node", &out);
    bytes_printf(&out, "  %-5s  %s: %s", answer_text(item, "level"), answer_text(item, "room"),
                 answer_text(item, "event"));
    for (const cJSON *f = event != NULL ? event->next : NULL; f != NULL; f = f->next) {
        bytes_printf(&out, " %s=", f->string);
        add_value(&out, f);
    }
    (void)puts(bytes_cstr(&out));
    bytes_free(&out);
    cJSON_Delete(item);
}

static void clear_lines(struct listing *l)
{
    while (l->n > 0)
        bytes_free(&l->line[--l->n]);
}

static void print_lines(struct listing *l, bool reversed)
{
    for (size_t i = 0; i < l->n; i++) {
        struct slice line = bytes_slice(&l->line[reversed ? l->n - 1 - i : i]);
        if (l->c->format == CLI_TABLE) {
            print_text(line);
        } else if (l->c->format == CLI_JSON) {
            (void)printf("%.*s\n", SLICE_FMT(line));
        } else {
            (void)puts("---");
            (void)output_value(l->c, line);
        }
    }
    clear_lines(l);
    (void)fflush(stdout);
}

/* The form of every list: one object with the items. */
static int print_object(struct listing *l)
{
    struct bytes out = {0};
    struct json_writer w;
    json_writer_init(&w, &out);
    json_begin_object(&w);
    json_name(&w, "items");
    json_begin_array(&w);
    for (size_t i = l->n; i > 0; i--)
        json_put_raw(&w, bytes_slice(&l->line[i - 1]));
    json_end_array(&w);
    json_member_text(&w, "next", bytes_slice(&l->next));
    json_member_text(&w, "follow", bytes_slice(&l->follow));
    json_name(&w, "missing");
    json_put_raw(&w, bytes_slice(&l->missing));
    json_end_object(&w);
    int rc = output_value(l->c, bytes_slice(&out));
    bytes_free(&out);
    return rc;
}

static void set_text(struct bytes *b, struct slice text)
{
    bytes_clear(b);
    bytes_add_slice(b, text);
}

static int take_page(struct listing *l, const struct answer *a)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.allow_duplicates = true};
    bool ok = json_parse(&doc, bytes_slice(&a->body), &limits, NULL) == 0 &&
              json_type(&doc, 0) == JSON_OBJECT;
    uint32_t list = ok ? json_get(&doc, 0, "items") : JSON_NONE;
    uint32_t missing = ok ? json_get(&doc, 0, "missing") : JSON_NONE;
    if (json_type(&doc, list) != JSON_ARRAY || json_type(&doc, missing) != JSON_ARRAY) {
        json_free(&doc);
        return cli_fail(CLI_UNREACHABLE, "the response is not a list of log lines");
    }
    for (uint32_t i = json_first(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i)) {
        MEM_ROOM(l->line, l->n, l->cap, 128);
        l->line[l->n] = (struct bytes){0};
        bytes_add_slice(&l->line[l->n++], json_raw(&doc, i));
    }
    struct slice nodes = json_raw(&doc, missing);
    if (nodes.n > 2 && !slice_eq(nodes, bytes_slice(&l->missing)))
        (void)fprintf(stderr,
                      "writ: node %.*s is unreachable: only the lines "
                      "that it has copied to other nodes are shown\n",
                      (int)nodes.n - 2, (const char *)nodes.p + 1);
    set_text(&l->missing, nodes);
    set_text(&l->next, slice_str(answer_text(a->json, "next")));
    if (*answer_text(a->json, "follow") != '\0')
        set_text(&l->follow, slice_str(answer_text(a->json, "follow")));
    json_free(&doc);
    return 0;
}

static int fetch(struct listing *l, size_t limit, bool ascending)
{
    struct bytes path = {0}, *cursor = ascending ? &l->follow : &l->next;
    struct answer a = {0};
    char text[24];
    (void)snprintf(text, sizeof text, "%zu", limit < CLI_PAGE_ITEMS ? limit : CLI_PAGE_ITEMS);
    bytes_add_slice(&path, bytes_slice(&l->path));
    query_add(&path, "limit", text);
    query_add(&path, "order", ascending ? "asc" : NULL);
    query_add(&path, "cursor", cursor->n > 0 ? bytes_cstr(cursor) : NULL);
    int rc = answer_get(l->c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0)
        rc = take_page(l, &a);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static int follow(struct listing *l)
{
    int rc = 0;
    print_lines(l, true);
    while (rc == 0 && !ferror(stdout)) {
        rc = fetch(l, CLI_PAGE_ITEMS, true);
        print_lines(l, false);
        if (rc == 0 && l->next.n == 0)
            clock_pause_ms(CLI_FOLLOW_PAUSE_MS);
    }
    return rc;
}

/* The lines of a removed node may still be kept, so only an empty result is explained. */
static void explain_none(const struct cli *c)
{
    const char *node = cli_value(c, "node");
    ledger_warn_of_empty_span(c);
    if (node == NULL)
        return;
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/nodes");
    path_add(&path, node);
    if (answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 && a.status == 404)
        (void)fprintf(stderr, "The cluster has no node %s. Run writ node list.\n", node);
    answer_free(&a);
    bytes_free(&path);
}

static int show(struct listing *l, size_t limit)
{
    int rc;
    do {
        rc = fetch(l, limit - l->n, false);
    } while (rc == 0 && l->next.n > 0 && l->n < limit);
    if (rc != 0)
        return rc;
    if (l->n == 0)
        explain_none(l->c);
    if (cli_flag(l->c, "follow"))
        return follow(l);
    if (l->c->format != CLI_TABLE)
        return print_object(l);
    if (l->n == 0)
        (void)fputs("None.\n", stderr);
    else if (l->next.n > 0)
        (void)fputs("There are earlier lines. Use --since or --limit to show more.\n", stderr);
    print_lines(l, true);
    return 0;
}

static int add_filters(const struct cli *c, struct bytes *path)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    const char *level = cli_value(c, "level"), *node = cli_value(c, "node");
    bool known = level == NULL;
    level = level != NULL && strcmp(level, "warning") == 0 ? "warn" : level;
    for (size_t i = 0; i < sizeof levels / sizeof *levels && !known; i++)
        known = strcmp(level, levels[i]) == 0;
    if (!known)
        return cli_usage(c, "--level must be debug, info, warn or error, not %s", level);
    if (node != NULL && (!cli_is_number(node) || strtol(node, NULL, 10) == 0))
        return cli_usage(c, "--node must be the ID of a node, not %s", node);
    int rc = ledger_path(c, "/v1/logs", path);
    query_add(path, "level", level);
    query_add(path, "node", node);
    query_add(path, "request_id", cli_value(c, "request-id"));
    return rc;
}

int cli_logs(struct cli *c)
{
    struct listing l = {.c = c};
    const char *given = cli_value(c, "limit");
    size_t limit = cli_flag(c, "follow") ? FOLLOW_LINES : CLI_TABLE_ITEMS;
    if (cli_value(c, "since") != NULL || (c->format != CLI_TABLE && !cli_flag(c, "follow")))
        limit = SIZE_MAX;
    if (given != NULL && (!cli_is_number(given) || (limit = strtoul(given, NULL, 10)) == 0))
        return cli_usage(c, "--limit must be a positive number, not %s", given);
    int rc = add_filters(c, &l.path);
    if (rc == 0)
        rc = show(&l, limit);
    clear_lines(&l);
    mem_free(l.line);
    bytes_free(&l.path);
    bytes_free(&l.next);
    bytes_free(&l.follow);
    bytes_free(&l.missing);
    return rc;
}
