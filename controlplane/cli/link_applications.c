/* writ link status --applications. */
#include "cli/link.h"

#include "cli/display.h"
#include "cli/table.h"

enum {
    TOPIC_ROWS_MAX = 20, /* of a team; more are combined by their states, unless --topic is given */
    NAMES_IN_CELL = 3,
    STEP_INDENT = 5,
};

/* Adds a member such as "a, b, c and 12 more". */
static void add_names(cJSON *row, const char *member, const cJSON *names)
{
    struct bytes text = {0};
    int n = cJSON_GetArraySize(names), shown = n > NAMES_IN_CELL + 1 ? NAMES_IN_CELL : n;
    for (int i = 0; i < shown; i++)
        bytes_printf(&text, "%s%s", i > 0 ? ", " : "", cJSON_GetArrayItem(names, i)->valuestring);
    if (shown < n)
        bytes_printf(&text, " and %d more", n - shown);
    cJSON_AddStringToObject(row, member, bytes_cstr(&text));
    bytes_free(&text);
}

static void add_name_once(cJSON *names, const char *name)
{
    const cJSON *known;
    cJSON_ArrayForEach(known, names) if (strcmp(known->valuestring, name) == 0) return;
    cJSON_AddItemToArray(names, cJSON_CreateString(name));
}

/* An anonymous client is known only by its client ID. */
static void add_producer_names(cJSON *names, const cJSON *topic)
{
    const cJSON *producer;
    cJSON_ArrayForEach(producer, output_member(topic, "producers_here"))
    {
        const char *name = answer_text(producer, "name"), *id = answer_text(producer, "client_id");
        add_name_once(names, strcmp(name, "anonymous") == 0 && *id ? id : name);
    }
}

static void print_moving_groups(const cJSON *groups)
{
    static const struct column columns[] = {
        {"GROUP", "name"}, {"STATE", "state"}, {"TOPICS", "names"}};
    cJSON *rows = cJSON_Duplicate(groups, true), *row;
    cJSON_ArrayForEach(row, rows) add_names(row, "names", output_member(row, "topics"));
    output_table(rows, columns, sizeof columns / sizeof *columns);
    cJSON_Delete(rows);
}

static bool has_same_states(const cJSON *a, const cJSON *b)
{
    return strcmp(answer_text(a, "state"), answer_text(b, "state")) == 0 &&
           strcmp(answer_text(a, "producers"), answer_text(b, "producers")) == 0;
}

/* A combined row has the age of the newest record of its topics. */
static void add_topic_to_row(cJSON *row, const cJSON *topic)
{
    const cJSON *age = output_member(topic, "last_record_seconds");
    const cJSON *least = output_member(row, "last_record_seconds");
    cJSON_AddItemToArray(cJSON_GetObjectItem(row, "topics"),
                         cJSON_CreateString(answer_text(topic, "name")));
    add_producer_names(cJSON_GetObjectItem(row, "clients"), topic);
    if (cJSON_IsNumber(age) && (!cJSON_IsNumber(least) || age->valuedouble < least->valuedouble))
        cJSON_ReplaceItemInObject(row, "last_record_seconds", cJSON_Duplicate(age, false));
}

static void print_moving_topics(const cJSON *topics, bool combines)
{
    static const struct column columns[] = {{"TOPIC", "names"},
                                            {"STATE", "state"},
                                            {"PRODUCERS", "producers"},
                                            {"LAST_RECORD_SECONDS", "last_record_seconds"},
                                            {"PRODUCERS_HERE", "here"}};
    cJSON *rows = cJSON_CreateArray(), *row;
    const cJSON *topic;
    cJSON_ArrayForEach(topic, topics)
    {
        row = combines ? rows->child : NULL;
        while (row != NULL && !has_same_states(row, topic))
            row = row->next;
        if (row == NULL) {
            row = cJSON_Duplicate(topic, true);
            cJSON_AddArrayToObject(row, "topics");
            cJSON_AddArrayToObject(row, "clients");
            cJSON_AddItemToArray(rows, row);
        }
        add_topic_to_row(row, topic);
    }
    cJSON_ArrayForEach(row, rows)
    {
        add_names(row, "names", output_member(row, "topics"));
        add_names(row, "here", output_member(row, "clients"));
    }
    output_table(rows, columns, sizeof columns / sizeof *columns);
    cJSON_Delete(rows);
}

/* A command is never wrapped, so that it can be pasted. */
static void print_next_steps(const char *title, const cJSON *steps)
{
    size_t width = display_columns();
    struct bytes text = {0};
    const cJSON *step;
    int number = 0;
    cJSON_ArrayForEach(step, steps)
    {
        if (number++ == 0)
            (void)printf("\n%s:\n", title);
        (void)printf("%*d. ", STEP_INDENT - 2, number);
        bytes_clear(&text);
        output_cell(step, "text", &text);
        display_wrap(stdout, bytes_slice(&text), STEP_INDENT,
                     width > (size_t)STEP_INDENT * 2 ? width : SIZE_MAX);
        bytes_clear(&text);
        output_cell(step, "command", &text);
        if (*answer_text(step, "command"))
            (void)printf("%*s%s\n", STEP_INDENT + 2, "", bytes_cstr(&text));
    }
    bytes_free(&text);
}

static void print_move_progress(const char *label, const cJSON *of)
{
    const cJSON *progress = output_member(of, "progress");
    struct bytes text = {0};
    output_cell(progress, "promoted", &text);
    bytes_add_str(&text, " of ");
    output_cell(progress, "topics", &text);
    bytes_add_str(&text, " topics promoted, ");
    output_cell(progress, "moved", &text);
    bytes_add_str(&text, " of ");
    output_cell(progress, "groups", &text);
    bytes_add_str(&text, " groups moved");
    table_fact(label, bytes_cstr(&text));
    bytes_free(&text);
}

static void print_unknown(const cJSON *item, const char *member)
{
    struct bytes text = {0};
    output_cell(item, member, &text);
    table_fact("Unknown", bytes_cstr(&text));
    bytes_free(&text);
}

/* One cause usually applies to many groups or topics. */
static void print_first_unknown(const cJSON *items)
{
    const cJSON *item = cJSON_GetArrayItem(items, 0);
    while (item != NULL && *answer_text(item, "unknown") == '\0')
        item = item->next;
    if (item != NULL)
        print_unknown(item, "unknown");
}

static void print_moving_team(const cJSON *team, bool lists_all, bool explains)
{
    const cJSON *groups = output_member(team, "groups"), *topics = output_member(team, "topics");
    const char *name = answer_text(team, "team");
    (void)putchar('\n');
    table_fact("Team", *name ? name : "none (no contract or Policy names an owner)");
    print_move_progress("Progress", team);
    if (explains) {
        print_first_unknown(groups);
        print_first_unknown(topics);
    }
    if (cJSON_IsTrue(output_member(team, "groups_hidden")))
        table_fact("Note", "Groups that you may not see also read these topics.");
    if (cJSON_GetArraySize(groups) > 0) {
        (void)putchar('\n');
        print_moving_groups(groups);
    }
    (void)putchar('\n');
    print_moving_topics(topics, !lists_all && cJSON_GetArraySize(topics) > TOPIC_ROWS_MAX);
    print_next_steps("Next", output_member(team, "next"));
}

static void print_applications(const cJSON *all, bool lists_all)
{
    const cJSON *item;
    bool source_responds = true;
    table_fact("Link", answer_text(all, "name"));
    print_move_progress("All teams", all);
    cJSON_ArrayForEach(item, output_member(all, "unknown"))
    {
        source_responds &= strcmp(answer_text(item, "code"), "source") != 0;
        print_unknown(item, "detail");
    }
    cJSON_ArrayForEach(item, output_member(all, "teams"))
        print_moving_team(item, lists_all, source_responds);
    print_next_steps("Finally", output_member(all, "next"));
}

int cli_link_applications(struct cli *c)
{
    const char *team = cli_value(c, "team"), *topic = cli_value(c, "topic");
    struct bytes below = {0};
    struct answer a;
    if (!cli_flag(c, "applications"))
        return cli_usage(c, "--team and --topic need --applications");
    if (c->arguments_n == 0)
        return cli_usage(c, "--applications needs the name of a link");
    if (cli_value_at(c, "topic", 1) != NULL || cli_value_at(c, "team", 1) != NULL)
        return cli_usage(c, "--team and --topic can each be given once");
    bytes_add_str(&below, "/applications");
    query_add(&below, "team", team);
    query_add(&below, "topic", topic);
    int rc = cli_link_call(c, "GET", c->argument[0], bytes_cstr(&below), NULL, &a);
    if (rc == 0 && cJSON_GetArraySize(output_member(a.json, "teams")) == 0)
        rc = answer_known(c, "teams", team);
    if (rc == 0 && c->format == CLI_TABLE)
        print_applications(a.json, topic != NULL);
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&a.body));
    answer_free(&a);
    bytes_free(&below);
    return rc;
}
