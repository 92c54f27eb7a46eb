/* writ link list, status and secret. */
#include "cli/links/link.h"

#include "base/codec.h"
#include "cli/display.h"
#include "cli/links/link_rules.h"
#include "cli/links/link_site.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "os/files.h"
#include "policy/access/access.h"

enum { SECRET_FILE_MAX_BYTES = 65536 };

int cli_link_get(const struct cli *c, const char *name, const char *below, struct answer *out)
{
    struct bytes path = {0};
    kind_path(&path, "links", name);
    bytes_add_str(&path, below);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, out);
    bytes_free(&path);
    return rc;
}

int cli_link_send(const struct cli *c, const char *method, const char *below,
                  struct body_value body, struct answer *out)
{
    struct bytes path = {0};
    kind_path(&path, "links", c->argument[0]);
    bytes_add_str(&path, below);
    int rc = answer_send(c, method, bytes_cstr(&path), body, out);
    bytes_free(&path);
    return rc;
}

bool cli_link_selects_group(const struct body_link_document *link, struct slice group)
{
    BODY_EACH (pattern, link->groups)
        if (access_pattern_fits(slice_str(*pattern), group))
            return true;
    return !BODY_HAS(link, groups);
}

/* ---- status ---- */

bool cli_link_topic_is(const struct body_linked_topic *topic, const char *state)
{
    return strcmp(topic->state, state) == 0;
}

const char *cli_link_topic_note(const struct body_linked_topic *topic)
{
    const char *problem = topic->problem.detail;
    const char *waiting = topic->waiting.detail;
    return *problem ? problem : *waiting ? waiting : topic->unknown;
}

static bool is_copied(const struct body_linked_topic *topic)
{
    return cli_link_topic_is(topic, "following") || cli_link_topic_is(topic, "promoting");
}

static struct slice lag_cell(double lag, bool is_expected, struct arena *a)
{
    return slice_str(lag >= 0      ? arena_printf(a, "%.17g", lag)
                     : is_expected ? "\"unknown\""
                                   : "null");
}

void cli_link_print_topics(const struct body_linked_topic_array *topics)
{
    static const struct column columns[] = {
        {"TOPIC", "topic.name"},           {"STATE", "topic.state"},
        {"LAG_SECONDS", "lag_seconds"},    {"LAG_RECORDS", "lag_records"},
        {"PROBLEM", "topic.problem.code"}, {"NOTE", "note"}};
    struct body_linked_topic_row_array rows = {0};
    struct arena arena = {0};
    BODY_EACH (t, *topics) {
        const char *note = cli_link_topic_note(t);
        *BODY_ADD(&rows, &arena) = (struct body_linked_topic_row){
            .topic = *t,
            .lag_seconds = lag_cell(t->lag_seconds, is_copied(t), &arena),
            .lag_records = lag_cell((double)t->lag_records, is_copied(t), &arena),
            .note = *note ? note : t->gaps.detail};
    }
    output_body_table(BODY_VALUE(linked_topic_row_array, &rows), columns,
                      sizeof columns / sizeof *columns);
    arena_free(&arena);
}

static void print_status(const struct body_link_status *status)
{
    struct bytes text = {0};
    table_fact("Link", status->name);
    table_fact("Health", status->health.label);
    table_fact("Note", status->health.detail);
    if (status->problem.is_present)
        bytes_printf(&text, "%s (%s)", status->problem.detail, status->problem.code);
    table_fact("Problem", bytes_cstr(&text));
    bytes_clear(&text);
    if (status->groups >= 0) {
        bytes_printf(&text, "%lld, offsets copied ", (long long)status->groups);
        if (status->offsets_age_seconds >= 0)
            display_duration(status->offsets_age_seconds * 1000, &text);
        else
            bytes_add_u8(&text, '-');
        bytes_add_str(&text, " ago");
    }
    if (status->site.is_present)
        cli_site_print_pair(status);
    else
        table_fact("Groups", text.n > 0 ? bytes_cstr(&text) : "unknown");
    cli_link_print_rules(status);
    bytes_clear(&text);
    BODY_EACH (node, status->missing)
        bytes_printf(&text, "%s%lld", text.n > 0 ? "," : "node ", (long long)*node);
    table_fact("No response", bytes_cstr(&text));
    bytes_free(&text);
    if (status->topics.n > 0) {
        (void)putchar('\n');
        cli_link_print_topics(&status->topics);
    }
}

int cli_describe_link(struct cli *c, const char *name)
{
    struct answer a;
    int rc = cli_link_get(c, name, "/status", &a);
    if (rc == 0 && c->format == CLI_TABLE)
        print_status(ANSWER_READ(&a, link_status));
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&a.body));
    answer_free(&a);
    return rc;
}

/* All links, with their statuses in the same order. */
struct links {
    struct answer list; /* owns the others; free it in any case */
    const struct body_stored_link_array *stored;
    struct body_link_status_array statuses;
};

static int read_links(const struct cli *c, struct links *all)
{
    struct arena *arena = &all->list.arena;
    int rc = answer_list(c, "/v1/links", &all->list.body);
    all->stored = ANSWER_READ(&all->list, stored_link_array);
    for (size_t i = 0; i < all->stored->n && rc == 0; i++) {
        struct answer a;
        rc = cli_link_get(c, all->stored->item[i].name, "/status", &a);
        *BODY_ADD(&all->statuses, arena) =
            *BODY_READ(link_status, arena_copy(arena, bytes_slice(&a.body)), arena);
        answer_free(&a);
    }
    return rc;
}

int cli_link_status(struct cli *c)
{
    if (c->arguments_n > 0)
        return cli_describe_link(c, c->argument[0]);
    struct links all = {0};
    int rc = read_links(c, &all);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_body(c, BODY_VALUE(link_status_array, &all.statuses));
    else if (rc == 0 && all.statuses.n == 0)
        (void)printf("There are no links.\n");
    for (size_t i = 0; i < all.statuses.n && rc == 0 && c->format == CLI_TABLE; i++) {
        (void)fputs(i > 0 ? "\n" : "", stdout);
        print_status(&all.statuses.item[i]);
    }
    answer_free(&all.list);
    return rc;
}

/* ---- list ---- */

static struct body_link_row row_of_link(const struct body_stored_link *link,
                                        const struct body_link_status *status, struct arena *a)
{
    int64_t promoted = 0;
    bool copies = false;
    BODY_EACH (topic, status->topics) {
        promoted += cli_link_topic_is(topic, "promoted");
        copies |= is_copied(topic);
    }
    return (struct body_link_row){.link = *link,
                                  .topics = (int64_t)status->topics.n,
                                  .promoted = status->site.is_present ? -1 : promoted,
                                  .lag_seconds = lag_cell(status->lag_seconds, copies, a),
                                  .health = status->health.label};
}

int cli_link_list(struct cli *c)
{
    static const struct column columns[] = {
        {"NAME", "link.name"},          {"SOURCE", "link.document.source.servers"},
        {"TOPICS", "topics"},           {"PROMOTED", "promoted"},
        {"LAG_SECONDS", "lag_seconds"}, {"HEALTH", "health"}};
    struct links all = {0};
    struct arena *arena = &all.list.arena;
    struct body_link_row_array rows = {0};
    struct body_json_array items = {0};
    int rc = read_links(c, &all);
    for (size_t i = 0; i < all.statuses.n && rc == 0; i++) {
        const struct body_stored_link *link = &all.stored->item[i];
        const struct body_link_status *status = &all.statuses.item[i];
        *BODY_ADD(&rows, arena) = row_of_link(link, status, arena);
        *BODY_ADD(&items, arena) = output_merged(
            link->parsed.json,
            BODY_VALUE(link_listing, &(struct body_link_listing){.status = *status}), arena);
    }
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_body(c, BODY_VALUE(json_array, &items));
    else if (rc == 0)
        output_body_table(BODY_VALUE(link_row_array, &rows), columns,
                          sizeof columns / sizeof *columns);
    answer_free(&all.list);
    return rc;
}

/* ---- secret ---- */

static int read_secret(const struct cli *c, struct bytes *secret)
{
    struct err err;
    if (terminal_is_input())
        return cli_usage(c,
                         "the secret is read from standard input, which must be a file or a pipe");
    if (file_read_text("-", SECRET_FILE_MAX_BYTES, secret, &err) != 0)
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
    int rc = read_secret(c, &secret);
    struct body_link_secret body = {.secret = bytes_slice(&secret),
                                    .registry = cli_flag(c, "registry")};
    if (rc == 0)
        rc = cli_link_send(c, "PUT", "/secret", BODY_VALUE(link_secret, &body), &a);
    if (rc == 0)
        (void)printf("Set the secret of %sLink %s.\n",
                     cli_flag(c, "registry") ? "the registry of " : "", c->argument[0]);
    answer_free(&a);
    bytes_free(&secret);
    return rc;
}
