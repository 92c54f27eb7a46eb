/* writ link list, status and secret. */
#include "cli/link.h"

#include "base/codec.h"
#include "cli/link_rules.h"
#include "cli/link_site.h"
#include "cli/table.h"
#include "documents/text.h"

#include <unistd.h>

enum { SECRET_FILE_MAX_BYTES = 65536 };

int cli_link_call(const struct cli *c, const char *method, const char *name, const char *below,
                  const cJSON *body, struct answer *out)
{
    struct bytes path = {0}, json = {0};
    char *text = cJSON_PrintUnformatted(body);
    bytes_add_str(&json, text != NULL ? text : "");
    kind_path(&path, "links", name);
    bytes_add_str(&path, below);
    int rc = answer_get(c, method, bytes_cstr(&path), body != NULL ? &json : NULL, out);
    cJSON_free(text);
    bytes_free(&json);
    bytes_free(&path);
    return rc;
}

int cli_link_output(const struct cli *c, const cJSON *value)
{
    char *text = cJSON_PrintUnformatted(value);
    int rc = output_value(c, slice_str(text));
    cJSON_free(text);
    return rc;
}

/* ---- status ---- */

bool cli_link_topic_is(const cJSON *topic, const char *state)
{
    return strcmp(answer_text(topic, "state"), state) == 0;
}

const char *cli_link_topic_note(const cJSON *topic)
{
    const char *problem = answer_text(output_member(topic, "problem"), "detail");
    const char *waiting = answer_text(output_member(topic, "waiting"), "detail");
    return *problem ? problem : *waiting ? waiting : answer_text(topic, "unknown");
}

static bool is_copied(const cJSON *topic)
{
    return cli_link_topic_is(topic, "following") || cli_link_topic_is(topic, "promoting");
}

static void name_unknown_lag(cJSON *object)
{
    static const char *const members[] = {"lag_seconds", "lag_records"};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (cJSON_IsNull(output_member(object, members[i])))
            cJSON_ReplaceItemInObject(object, members[i], cJSON_CreateString("unknown"));
}

void cli_link_print_topics(const cJSON *topics)
{
    static const struct column columns[] = {{"TOPIC", "name"},
                                            {"STATE", "state"},
                                            {"LAG_SECONDS", "lag_seconds"},
                                            {"LAG_RECORDS", "lag_records"},
                                            {"PROBLEM", "problem.code"},
                                            {"NOTE", "note"}};
    cJSON *rows = cJSON_Duplicate(topics, true), *row;
    cJSON_ArrayForEach(row, rows)
    {
        if (is_copied(row))
            name_unknown_lag(row);
        const char *note = cli_link_topic_note(row);
        cJSON_AddStringToObject(row, "note",
                                *note ? note : answer_text(output_member(row, "gaps"), "detail"));
    }
    output_table(rows, columns, sizeof columns / sizeof *columns);
    cJSON_Delete(rows);
}

static void print_status(const cJSON *status)
{
    const cJSON *health = output_member(status, "health"),
                *topics = output_member(status, "topics");
    const cJSON *problem = output_member(status, "problem");
    struct bytes text = {0};
    table_fact("Link", answer_text(status, "name"));
    table_fact("Health", answer_text(health, "label"));
    table_fact("Note", answer_text(health, "detail"));
    if (cJSON_IsObject(problem))
        bytes_printf(&text, "%s (%s)", answer_text(problem, "detail"),
                     answer_text(problem, "code"));
    table_fact("Problem", bytes_cstr(&text));
    bytes_clear(&text);
    if (cJSON_IsNumber(output_member(status, "groups"))) {
        table_cell(status, "groups", &text);
        bytes_add_str(&text, ", offsets copied ");
        table_cell(status, "offsets_age_seconds", &text);
        bytes_add_str(&text, " ago");
    }
    if (cJSON_HasObjectItem(status, "site"))
        cli_site_print_pair(status);
    else
        table_fact("Groups", text.n > 0 ? bytes_cstr(&text) : "unknown");
    cli_link_print_rules(status);
    bytes_clear(&text);
    if (cJSON_GetArraySize(output_member(status, "missing")) > 0) {
        bytes_add_str(&text, "node ");
        output_cell(status, "missing", &text);
    }
    table_fact("No response", bytes_cstr(&text));
    bytes_free(&text);
    if (cJSON_GetArraySize(topics) > 0) {
        (void)putchar('\n');
        cli_link_print_topics(topics);
    }
}

int cli_describe_link(struct cli *c, const char *name)
{
    struct answer a;
    int rc = cli_link_call(c, "GET", name, "/status", NULL, &a);
    if (rc == 0 && c->format == CLI_TABLE)
        print_status(a.json);
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&a.body));
    answer_free(&a);
    return rc;
}

/* The documents, each with the member "status". Delete *links in any case. */
static int read_links(const struct cli *c, cJSON **links)
{
    struct bytes items = {0};
    int rc = answer_list(c, "/v1/links", &items);
    *links = rc == 0 ? cJSON_Parse(bytes_cstr(&items)) : NULL;
    for (cJSON *link = cJSON_GetArrayItem(*links, 0); link != NULL && rc == 0; link = link->next) {
        struct answer a;
        rc = cli_link_call(c, "GET", answer_text(link, "name"), "/status", NULL, &a);
        cJSON_AddItemToObject(link, "status", a.json);
        a.json = NULL;
        answer_free(&a);
    }
    bytes_free(&items);
    return rc;
}

int cli_link_status(struct cli *c)
{
    if (c->arguments_n > 0)
        return cli_describe_link(c, c->argument[0]);
    cJSON *links, *link, *statuses = cJSON_CreateArray();
    int rc = read_links(c, &links);
    cJSON_ArrayForEach(link, links)
        cJSON_AddItemToArray(statuses, cJSON_DetachItemFromObject(link, "status"));
    if (rc == 0 && c->format != CLI_TABLE)
        rc = cli_link_output(c, statuses);
    else if (rc == 0 && statuses->child == NULL)
        (void)printf("There are no links.\n");
    for (link = statuses->child; link && rc == 0 && c->format == CLI_TABLE; link = link->next) {
        print_status(link);
        (void)fputs(link->next != NULL ? "\n" : "", stdout);
    }
    cJSON_Delete(statuses);
    cJSON_Delete(links);
    return rc;
}

/* ---- list ---- */

static void add_topic_counts(cJSON *link)
{
    const cJSON *topic, *topics = output_member(link, "status.topics");
    int promoted = 0;
    cJSON_ArrayForEach(topic, topics)
    {
        promoted += cli_link_topic_is(topic, "promoted");
        if (is_copied(topic))
            name_unknown_lag(cJSON_GetObjectItem(link, "status"));
    }
    cJSON_AddNumberToObject(link, "topics", cJSON_GetArraySize(topics));
    if (output_member(link, "status.site") == NULL)
        cJSON_AddNumberToObject(link, "promoted", promoted);
}

int cli_link_list(struct cli *c)
{
    static const struct column columns[] = {{"NAME", "name"},
                                            {"SOURCE", "document.source.servers"},
                                            {"TOPICS", "topics"},
                                            {"PROMOTED", "promoted"},
                                            {"LAG_SECONDS", "status.lag_seconds"},
                                            {"HEALTH", "status.health.label"}};
    cJSON *links, *link;
    int rc = read_links(c, &links);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = cli_link_output(c, links);
    } else if (rc == 0) {
        cJSON_ArrayForEach(link, links) add_topic_counts(link);
        output_table(links, columns, sizeof columns / sizeof *columns);
    }
    cJSON_Delete(links);
    return rc;
}

/* ---- secret ---- */

static int read_secret(const struct cli *c, struct bytes *secret)
{
    struct err err;
    if (isatty(STDIN_FILENO))
        return cli_usage(c,
                         "the secret is read from standard input, which must be a file or a pipe");
    if (text_read_secret("-", SECRET_FILE_MAX_BYTES, secret, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    while (secret->n > 0 && (secret->p[secret->n - 1] == '\n' || secret->p[secret->n - 1] == '\r'))
        secret->n--;
    if (secret->n == 0 || memchr(secret->p, 0, secret->n) || !utf8_valid(bytes_slice(secret)))
        return cli_usage(
            c, "standard input must have a password, a token or a key in PEM, as UTF-8 text");
    return 0;
}

int cli_link_secret(struct cli *c)
{
    struct bytes secret = {0};
    struct answer a = {0};
    cJSON *body = cJSON_CreateObject();
    int rc = read_secret(c, &secret);
    cJSON_AddStringToObject(body, "secret", bytes_cstr(&secret));
    if (cli_flag(c, "registry"))
        cJSON_AddBoolToObject(body, "registry", true);
    if (rc == 0)
        rc = cli_link_call(c, "PUT", c->argument[0], "/secret", body, &a);
    if (rc == 0)
        (void)printf("Set the secret of %sLink %s.\n",
                     cli_flag(c, "registry") ? "the registry of " : "", c->argument[0]);
    cJSON_Delete(body);
    answer_free(&a);
    bytes_free(&secret);
    return rc;
}
