/* writ link status --applications, and what a promotion repeats of it. */
#include "cli/links/link.h"

#include "base/map.h"
#include "cli/display.h"
#include "cli/table.h"
#include "cli/terminal.h"

enum {
    TOPIC_ROWS_MAX = 20, /* of a team; more are combined by their states, unless --topic is given */
    NAMES_IN_CELL = 3,
    STEP_INDENT = 5,
};

/* Topics that are shown in one row. */
struct topic_set {
    struct body_application_row row;
    struct body_slice_array topics, clients;
};

/* Such as "a, b, c and 12 more". */
static const char *some_names(struct body_slice_array names, struct arena *a)
{
    const char *text = "";
    size_t shown = names.n > NAMES_IN_CELL + 1 ? NAMES_IN_CELL : names.n;
    for (size_t i = 0; i < shown; i++)
        text = arena_printf(a, "%s%s%.*s", text, i > 0 ? ", " : "", SLICE_FMT(names.item[i]));
    return shown < names.n ? arena_printf(a, "%s and %zu more", text, names.n - shown) : text;
}

/* An anonymous client is known only by its client ID. */
static void add_producer_name(struct body_slice_array *names, const struct body_link_producer *p,
                              struct arena *a)
{
    struct slice name =
        slice_eq_str(p->name, "anonymous") && p->client_id.n ? p->client_id : p->name;
    BODY_EACH (known, *names)
        if (slice_eq(*known, name))
            return;
    *BODY_ADD(names, a) = name;
}

static void print_moving_groups(const struct body_link_team *team, struct arena *a)
{
    static const struct column columns[] = {
        {"GROUP", "name"}, {"STATE", "state"}, {"TOPICS", "others"}};
    struct body_application_row_array rows = {0};
    BODY_EACH (g, team->groups)
        *BODY_ADD(&rows, a) = (struct body_application_row){.name = arena_strdup(a, g->name),
                                                            .state = g->state,
                                                            .others = some_names(g->topics, a)};
    output_body_table(BODY_VALUE(application_row_array, &rows), columns,
                      sizeof columns / sizeof *columns);
}

static bool has_same_states(const struct topic_set *set, const struct body_link_topic_producers *t)
{
    return strcmp(set->row.state, t->state) == 0 && strcmp(set->row.producers, t->producers) == 0;
}

/* A combined row has the age of the newest record of its topics. */
static void add_topic_to_set(struct topic_set *set, const struct body_link_topic_producers *t,
                             struct arena *a)
{
    double *least = &set->row.last_record_seconds;
    *BODY_ADD(&set->topics, a) = t->name;
    BODY_EACH (producer, t->producers_here)
        add_producer_name(&set->clients, producer, a);
    if (t->last_record_seconds >= 0 && (*least < 0 || t->last_record_seconds < *least))
        *least = t->last_record_seconds;
}

static void print_moving_topics(const struct body_link_team *team, bool combines, struct arena *a)
{
    static const struct column columns[] = {{"TOPIC", "name"},
                                            {"STATE", "state"},
                                            {"PRODUCERS", "producers"},
                                            {"LAST_RECORD_SECONDS", "last_record_seconds"},
                                            {"PRODUCERS_HERE", "others"}};
    struct topic_set *set = arena_zalloc(a, team->topics.n + 1, sizeof *set);
    struct body_application_row_array rows = {0};
    size_t n = 0;
    BODY_EACH (t, team->topics) {
        size_t i = combines ? 0 : n;
        while (i < n && !has_same_states(&set[i], t))
            i++;
        if (i == n)
            set[n++].row = (struct body_application_row){
                .state = t->state, .producers = t->producers, .last_record_seconds = -1};
        add_topic_to_set(&set[i], t, a);
    }
    for (size_t i = 0; i < n; i++) {
        set[i].row.name = some_names(set[i].topics, a);
        set[i].row.others = some_names(set[i].clients, a);
        *BODY_ADD(&rows, a) = set[i].row;
    }
    output_body_table(BODY_VALUE(application_row_array, &rows), columns,
                      sizeof columns / sizeof *columns);
}

/* A command is never wrapped, so that it can be pasted. */
static void print_next_steps(const char *title, struct body_link_step_array steps, struct arena *a)
{
    size_t width = terminal_columns();
    int number = 0;
    BODY_EACH (step, steps) {
        if (number++ == 0)
            (void)printf("\n%s:\n", title);
        (void)printf("%*d. ", STEP_INDENT - 2, number);
        display_wrap(stdout, slice_str(output_escaped(a, step->text)), STEP_INDENT,
                     width > (size_t)STEP_INDENT * 2 ? width : SIZE_MAX);
        if (step->command.n > 0)
            (void)printf("%*s%s\n", STEP_INDENT + 2, "", output_escaped(a, step->command));
    }
}

static const char *progress_text(const struct body_link_progress *p, struct arena *a)
{
    return arena_printf(a, "%lld of %lld topics promoted, %lld of %lld groups moved",
                        (long long)p->promoted, (long long)p->topics, (long long)p->moved,
                        (long long)p->groups);
}

/* Returns whether there is a cause. */
static bool print_unknown(const char *cause, struct arena *a)
{
    if (*cause)
        table_fact("Unknown", output_escaped(a, slice_str(cause)));
    return *cause != '\0';
}

/* One cause usually applies to many groups or topics. */
static void print_first_unknowns(const struct body_link_team *team, struct arena *a)
{
    BODY_EACH (group, team->groups)
        if (print_unknown(group->unknown, a))
            break;
    BODY_EACH (topic, team->topics)
        if (print_unknown(topic->unknown, a))
            break;
}

static void print_moving_team(const struct body_link_team *team, bool lists_all, bool explains,
                              struct arena *a)
{
    (void)putchar('\n');
    table_fact("Team", team->team.n ? arena_strdup(a, team->team)
                                    : "none (no contract or Policy names an owner)");
    table_fact("Progress", progress_text(&team->progress, a));
    if (explains)
        print_first_unknowns(team, a);
    if (team->groups_hidden)
        table_fact("Note", "Groups that you may not see also read these topics.");
    if (team->groups.n > 0) {
        (void)putchar('\n');
        print_moving_groups(team, a);
    }
    (void)putchar('\n');
    print_moving_topics(team, !lists_all && team->topics.n > TOPIC_ROWS_MAX, a);
    print_next_steps("Next", team->next, a);
}

static void print_applications(const struct body_link_applications *all, bool lists_all,
                               struct arena *a)
{
    bool source_responds = true;
    table_fact("Link", arena_strdup(a, all->name));
    table_fact("All teams", progress_text(&all->progress, a));
    BODY_EACH (unknown, all->unknown) {
        source_responds &= strcmp(unknown->code, "source") != 0;
        (void)print_unknown(unknown->detail, a);
    }
    BODY_EACH (team, all->teams)
        print_moving_team(team, lists_all, source_responds, a);
    print_next_steps("Finally", all->next, a);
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
    int rc = cli_link_get(c, c->argument[0], bytes_cstr(&below), &a);
    const struct body_link_applications *all = ANSWER_READ(&a, link_applications);
    if (rc == 0 && all->teams.n == 0)
        rc = answer_known(c, "teams", team);
    if (rc == 0 && c->format == CLI_TABLE)
        print_applications(all, topic != NULL, &a.arena);
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&a.body));
    answer_free(&a);
    bytes_free(&below);
    return rc;
}

static bool may_run_at_source(const char *state)
{
    return strcmp(state, "source") == 0 || strcmp(state, "both") == 0 ||
           strcmp(state, "diverged") == 0 || strcmp(state, "unselected") == 0;
}

static void warn_of_reader(const struct body_link_group *g, const struct map *topics,
                           struct arena *a)
{
    struct body_slice_array read = {0};
    BODY_EACH (topic, g->topics)
        if (map_get(topics, *topic) != NULL)
            *BODY_ADD(&read, a) = *topic;
    if (read.n > 0 && may_run_at_source(g->state))
        (void)fprintf(stderr,
                      "writ: warning: the group %s has not left the source, where it receives no "
                      "new records of %s\n",
                      output_escaped(a, g->name), some_names(read, a));
}

/* A failure is not reported, because the promotion does not depend on this. */
void cli_link_warn_of_readers(const struct cli *c, const struct map *topics)
{
    struct bytes path = {0};
    struct answer a = {0};
    struct err err;
    kind_path(&path, "links", c->argument[0]);
    bytes_add_str(&path, "/applications");
    if (answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, &a, &err) == 0 && a.status == 200) {
        const struct body_link_applications *all = ANSWER_READ(&a, link_applications);
        BODY_EACH (team, all->teams)
            BODY_EACH (group, team->groups)
                warn_of_reader(group, topics, &a.arena);
    }
    answer_free(&a);
    bytes_free(&path);
}
