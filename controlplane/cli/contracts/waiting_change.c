/* writ change: changes that are waiting for approval. */
#include "cli/internal.h"

#include "base/json.h"

#include <unistd.h>

static void make_path(const struct cli *c, const char *more, struct bytes *path)
{
    bytes_add_str(path, "/v1/changes");
    if (c->arguments_n > 0)
        path_add(path, c->argument[0]);
    bytes_add_str(path, more);
}

/* Joins the lines of each change's summary so that it fits on one table row. */
static void join_lines(const cJSON *list)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
    {
        char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "summary"));
        for (; text != NULL && *text != '\0'; text++)
            *text = *text == '\n' ? ',' : *text;
    }
}

int cli_change_list(struct cli *c)
{
    static const struct column columns[] = {
        {"ID", "id"},        {"WHO", "principal"},    {"NEEDS", "team"},
        {"WHAT", "summary"}, {"SINCE", "created_at"}, {"UNTIL", "expires_at"}};
    struct bytes path = {0}, items = {0};
    make_path(c, "", &path);
    int rc = answer_list(c, bytes_cstr(&path), &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *list = cJSON_ParseWithLength((const char *)items.p, items.n);
        if (cJSON_GetArraySize(list) == 0)
            (void)printf("No changes are waiting for approval.\n");
        join_lines(list);
        if (cJSON_GetArraySize(list) > 0)
            output_table(list, columns, sizeof columns / sizeof columns[0]);
        cJSON_Delete(list);
    }
    bytes_free(&items);
    bytes_free(&path);
    return rc;
}

/* Piped text stays as it was before a change had these members. */
static void drop_access(struct bytes *body)
{
    struct json_doc doc = {0};
    struct bytes rest = {0};
    if (json_parse(&doc, bytes_slice(body), NULL, NULL) == 0 &&
        json_get(&doc, 0, "access") != JSON_NONE) {
        for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i + 1))
            if (!slice_starts(json_raw(&doc, i), SLICE_LIT("access")))
                bytes_printf(&rest, "%c%.*s:%.*s", rest.n ? ',' : '{',
                             SLICE_FMT(json_verbatim(&doc, i)),
                             SLICE_FMT(json_verbatim(&doc, i + 1)));
        bytes_clear(body);
        bytes_printf(body, "%.*s}", SLICE_FMT(bytes_slice(&rest)));
    }
    json_free(&doc);
    bytes_free(&rest);
}

int cli_change_show(struct cli *c)
{
    struct bytes path = {0};
    struct answer a;
    make_path(c, "", &path);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    enum cli_format asked = c->format;
    if (rc == 0 && asked == CLI_TABLE && !isatty(STDOUT_FILENO))
        drop_access(&a.body);
    if (asked == CLI_TABLE)
        c->format = CLI_YAML;
    if (rc == 0)
        rc = output_value(c, bytes_slice(&a.body));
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
