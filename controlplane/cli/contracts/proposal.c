/* writ proposal: schemas that applications have proposed for topics with a contract. */
#include "cli/internal.h"

static void make_path(const struct cli *c, const char *more, struct bytes *path)
{
    bytes_add_str(path, "/v1/proposals");
    if (c->arguments_n > 0)
        path_add(path, c->argument[0]);
    bytes_add_str(path, more);
}

int cli_proposal_list(struct cli *c)
{
    static const struct column columns[] = {
        {"ID", "id"},       {"TOPIC", "topic"},  {"PART", "part"},    {"FORMAT", "format"},
        {"TIMES", "times"}, {"LAST", "last_at"}, {"CLIENT", "client"}};
    struct bytes path = {0}, items = {0};
    make_path(c, "", &path);
    query_add(&path, "topic", cli_value(c, "topic"));
    int rc = answer_list(c, bytes_cstr(&path), &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *list = cJSON_ParseWithLength((const char *)items.p, items.n);
        if (cJSON_GetArraySize(list) == 0)
            (void)printf("No proposals.\n");
        else
            output_table(list, columns, sizeof columns / sizeof columns[0]);
        cJSON_Delete(list);
    }
    bytes_free(&items);
    bytes_free(&path);
    return rc;
}

/* Builds the request body, including the guards named by --accept. */
static void make_body(const struct cli *c, bool dry_run, struct bytes *body)
{
    const char *name;
    struct json_writer w;
    json_writer_init(&w, body);
    json_begin_object(&w);
    json_member_bool(&w, "dry_run", dry_run);
    json_name(&w, "accept");
    json_begin_array(&w);
    for (size_t i = 0; (name = cli_value_at(c, "accept", i)) != NULL; i++)
        json_put_cstr(&w, name);
    json_end_array(&w);
    json_end_object(&w);
}

/* Reminds the user to update the contract files of the topic that now has the schema. */
static void tell_files(const cJSON *plan)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, cJSON_GetObjectItemCaseSensitive(plan, "changes"))
    {
        if (strcmp(answer_text(change, "kind"), "Topic") == 0)
            (void)printf("If you keep the contract in files, add the schema there too. Otherwise "
                         "the next apply stops at the guard reverts-schema.\n"
                         "writ get topic %s -o yaml prints the current contract.\n",
                         answer_text(change, "name"));
    }
}

/* Accepts the proposal, or previews the effect if dry_run is set. */
static int decide(struct cli *c, bool dry_run)
{
    struct bytes path = {0}, body = {0}, preview = {0};
    struct answer a;
    make_path(c, "/accept", &path);
    make_body(c, dry_run, &body);
    make_body(c, true, &preview);
    int rc = cli_post_change(c, bytes_cstr(&path), &body, bytes_cstr(&path),
                             dry_run ? NULL : &preview, &a);
    if (rc == 0 && dry_run && a.status == 403) /* the proposer may see only the proposal */
        (void)printf(
            "change the contract. Only the topic's team can see the details and accept it.\n");
    else if (rc == 0)
        rc = cli_tell_change(c, &a, !dry_run);
    if (rc == 0 && !dry_run && c->format == CLI_TABLE)
        tell_files(a.json);
    answer_free(&a);
    bytes_free(&path);
    bytes_free(&body);
    bytes_free(&preview);
    return rc;
}

int cli_proposal_show(struct cli *c)
{
    struct bytes path = {0}, cell = {0};
    struct answer a;
    make_path(c, "", &path);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    const cJSON *schema = cJSON_GetObjectItemCaseSensitive(a.json, "schema");
    char *text = cJSON_IsString(schema) ? NULL : cJSON_Print(schema);
    if (rc == 0 && cli_flag(c, "schema")) {
        (void)printf("%s\n", text ? text : answer_text(a.json, "schema"));
    } else if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0) {
        output_cell(a.json, "times", &cell);
        (void)printf("Proposal %s: %s schema for the %s of %s\n", c->argument[0],
                     answer_text(a.json, "format"), answer_text(a.json, "part"),
                     answer_text(a.json, "topic"));
        (void)printf("From %s, first %s, last %s (%s times)\n\n%s\n\nAccepting it would:\n",
                     answer_text(a.json, "client"), answer_text(a.json, "first_at"),
                     answer_text(a.json, "last_at"), bytes_cstr(&cell),
                     text ? text : answer_text(a.json, "schema"));
        rc = decide(c, true);
    }
    cJSON_free(text);
    answer_free(&a);
    bytes_free(&cell);
    bytes_free(&path);
    return rc;
}

int cli_proposal_accept(struct cli *c)
{
    return decide(c, false);
}

int cli_proposal_refuse(struct cli *c)
{
    struct bytes path = {0};
    struct answer a;
    make_path(c, "/refuse", &path);
    int rc = answer_get(c, "POST", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format == CLI_TABLE)
        (void)printf("Refused: proposal %s was removed. The application can propose it again.\n",
                     c->argument[0]);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}
