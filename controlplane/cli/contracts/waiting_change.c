/* writ change: changes that are waiting for approval. */
#include "cli/internal.h"

#include "base/json_value.h"
#include "base/json_write.h"
#include "cli/effects.h"
#include "cli/terminal.h"

static void make_path(const struct cli *c, const char *more, struct bytes *path)
{
    bytes_add_str(path, "/v1/changes");
    if (c->arguments_n > 0)
        path_add(path, c->argument[0]);
    bytes_add_str(path, more);
}

/* Who must still approve; empty if any second person can. */
static const char *needs_of(const struct json_doc *doc, uint32_t change, const char *separator,
                            struct arena *a)
{
    uint32_t list = json_get(doc, change, "teams");
    const char *teams = "";
    if (json_type(doc, json_get(doc, change, "needs_administrator")) == JSON_TRUE)
        return "administrator";
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        teams = arena_printf(a, "%s%s%s", teams, *teams ? separator : "", json_cstr(doc, i, a));
    return *teams ? teams : arena_strdup(a, json_get_text(doc, change, "team", a));
}

/* Joins the lines of the summary so that it fits on one table row. */
static void write_row(const struct json_doc *doc, uint32_t change, struct arena *a,
                      struct json_writer *w)
{
    static const char *const copied[] = {"id", "principal", "created_at", "expires_at"};
    struct slice summary = json_get_text(doc, change, "summary", a);
    struct bytes what = {0};
    for (size_t i = 0; i < summary.n; i++)
        if (summary.p[i] == '\n')
            bytes_add_str(&what, "; ");
        else
            bytes_add_u8(&what, summary.p[i]);
    json_begin_object(w);
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++) {
        uint32_t value = json_get(doc, change, copied[i]);
        json_name(w, copied[i]);
        json_put_raw(w, value != JSON_NONE ? json_verbatim(doc, value) : SLICE_LIT("null"));
    }
    json_member_text(w, "needs", slice_str(needs_of(doc, change, ",", a)));
    json_member_text(w, "what", bytes_slice(&what));
    json_end_object(w);
    bytes_free(&what);
}

static void print_list(struct answer *page)
{
    static const struct column columns[] = {
        {"ID", "id"},     {"WHO", "principal"},    {"NEEDS", "needs"},
        {"WHAT", "what"}, {"SINCE", "created_at"}, {"UNTIL", "expires_at"}};
    static const struct column ended_columns[] = {
        {"ID", "id"}, {"WHO", "principal"}, {"WHAT", "summary"}, {"OUTCOME", "outcome"}};
    struct json_doc doc = {0};
    struct bytes text = {0};
    struct json_writer w;
    uint32_t root = json_parse(&doc, bytes_slice(&page->body), NULL, NULL) == 0 ? 0 : JSON_NONE;
    uint32_t list = json_get(&doc, root, "items");
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (uint32_t i = json_first_item(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i))
        write_row(&doc, i, &page->arena, &w);
    json_end_array(&w);
    cJSON *rows = cJSON_Parse(bytes_cstr(&text));
    if (json_first_item(&doc, list) != JSON_NONE)
        output_table(rows, columns, sizeof columns / sizeof columns[0]);
    else
        (void)printf("No changes are waiting for approval.\n");
    if (json_first_item(&doc, json_get(&doc, root, "ended")) != JSON_NONE) {
        terminal_begin_further_facts();
        (void)printf("\nNo longer pending:\n");
        output_table(output_member(page->json, "ended"), ended_columns,
                     sizeof ended_columns / sizeof ended_columns[0]);
        terminal_end_further_facts();
    }
    cJSON_Delete(rows);
    bytes_free(&text);
    json_free(&doc);
}

int cli_change_list(struct cli *c)
{
    struct bytes items = {0};
    struct answer a = {0};
    int rc = c->format == CLI_TABLE ? answer_get(c, "GET", "/v1/changes", NULL, &a)
                                    : answer_list(c, "/v1/changes", &items);
    if (rc == 0 && c->format == CLI_TABLE)
        print_list(&a);
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&items));
    answer_free(&a);
    bytes_free(&items);
    return rc;
}

/* The lines of a plan say all about an update of a contract, and nothing about a new document. */
static bool needs_text(const struct json_doc *doc, uint32_t document, struct arena *a)
{
    struct slice kind = json_get_text(doc, document, "kind", a);
    struct slice name = json_get_text(doc, document, "name", a);
    uint32_t list = json_get(doc, 0, "changes");
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (json_string_is(doc, json_get(doc, i, "kind"), kind) &&
            json_string_is(doc, json_get(doc, i, "name"), name))
            return !slice_eq_str(kind, "Topic") ||
                   !json_string_is(doc, json_get(doc, i, "action"), SLICE_LIT("update"));
    return json_type(doc, list) != JSON_ARRAY;
}

static int print_request(const struct cli *c, const struct json_doc *doc, struct arena *a)
{
    uint32_t body = json_get(doc, 0, "body"), list = json_get(doc, body, "documents");
    int rc = 0;
    if (list == JSON_NONE && json_type(doc, body) == JSON_OBJECT)
        rc = output_value(c, json_raw(doc, body));
    for (uint32_t i = json_first_item(doc, list); rc == 0 && i != JSON_NONE;
         i = json_sibling(doc, list, i))
        if (needs_text(doc, i, a)) {
            (void)printf("---\n");
            rc = output_value(c, json_raw(doc, i));
        }
    return rc;
}

/* Shows the members of the YAML that a pipe gets as a plan does. */
static int print_readable(const struct cli *c, struct answer *a)
{
    struct json_doc doc = {0};
    if (json_parse(&doc, bytes_slice(&a->body), NULL, NULL) != 0) {
        json_free(&doc);
        return output_value(c, bytes_slice(&a->body));
    }
    const char *needs = needs_of(&doc, 0, ", ", &a->arena);
    (void)printf("Change %s, requested by %s at %s, expires at %s\nNeeds: %s\n\n%s\n\n",
                 c->argument[0], answer_text(a->json, "principal"),
                 answer_text(a->json, "created_at"), answer_text(a->json, "expires_at"),
                 needs[0] != '\0' ? needs : "a second person", answer_text(a->json, "summary"));
    cli_print_changes(a);
    cli_print_access(stdout, a);
    (void)printf("\nRequest: %s %s (all of it with -o yaml)\n", answer_text(a->json, "method"),
                 answer_text(a->json, "path"));
    int rc = print_request(c, &doc, &a->arena);
    json_free(&doc);
    return rc;
}

int cli_change_show(struct cli *c)
{
    struct bytes path = {0};
    struct answer a;
    make_path(c, "", &path);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    enum cli_format asked = c->format;
    if (asked == CLI_TABLE)
        c->format = CLI_YAML;
    if (rc == 0)
        rc = asked == CLI_TABLE && terminal_columns() > 0 ? print_readable(c, &a)
                                                          : output_value(c, bytes_slice(&a.body));
    c->format = asked;
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static int decide(struct cli *c, const char *how, const char *said)
{
    struct bytes path = {0};
    struct answer a;
    make_path(c, how, &path);
    int rc = answer_any(c, "POST", bytes_cstr(&path), NULL, &a);
    /* The approval has succeeded, although the change needs further ones. */
    bool waits =
        rc == 0 && a.status == 409 && strcmp(answer_text(a.json, "code"), "change.waits") == 0;
    if (rc == 0 && !waits)
        rc = answer_check(&a);
    if (rc == 0 && c->format != CLI_TABLE && a.body.n > 0)
        rc = output_value(c, bytes_slice(&a.body));
    else if (waits)
        (void)printf("Accepted: %s.\n", answer_text(a.json, "detail"));
    else if (rc == 0)
        (void)printf(said, c->argument[0]);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int cli_change_accept(struct cli *c)
{
    return decide(c, "/accept", "Accepted: change %s was applied.\n");
}

int cli_change_refuse(struct cli *c)
{
    return decide(c, "/refuse", "Refused: change %s was removed, and nothing was changed.\n");
}
