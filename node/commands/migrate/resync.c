#include "commands/migrate/resync.h"

#include "catalogue/request.h"
#include "cli/links/link.h"
#include "commands/backup/backup.h"
#include "commands/migrate/surplus.h"
#include "policy/plan_code.h"

static void warn_of_erased_offsets(const struct body_plan *plan)
{
    BODY_EACH (impact, plan->impact) {
        if (plan_code_is(impact->code, IMPACT_LINK_ERASED))
            (void)fprintf(stderr, "writ: warning: %s: %s\n", impact->name, impact->detail);
    }
}

/* The request names exactly the saved topics, because more may have stopped meanwhile. */
static int replace_topics(struct resync *r)
{
    struct body_link_command body = {.topics = r->result.topics, .accept = cli_link_guards(true)};
    struct answer a;
    int exit = cli_link_send(r->c, "POST", "/resync", BODY_VALUE(link_command, &body), &a);
    for (size_t i = 0; i < body.topics.n && exit == 0 && r->c->format == CLI_TABLE; i++)
        (void)printf("%.*s is being copied afresh.\n", SLICE_FMT(body.topics.item[i]));
    (void)fflush(stdout);
    if (exit == 0)
        warn_of_erased_offsets(ANSWER_READ(&a, plan));
    answer_free(&a);
    return exit;
}

static int select_changed(struct resync *r, const struct body_plan *plan)
{
    BODY_EACH (t, plan->changes) {
        if (strcmp(t->action, "unchanged") != 0 &&
            map_put(&r->names, slice_str(t->name), t) == NULL)
            *BODY_ADD(&r->result.topics, &r->arena) = slice_str(t->name);
    }
    if (r->result.topics.n == 0)
        return cli_fail(CLI_REFUSED, "no selected topic is stopped or reverted; name any other "
                                     "one exactly with --topic");
    if (r->result.topics.n > REQUEST_LINK_ITEMS_MAX)
        return cli_fail(CLI_REFUSED, "select at most %d topics with --topic",
                        REQUEST_LINK_ITEMS_MAX);
    return 0;
}

/* A revert has taken this position to the source. Committing it here would keep the link from
 * copying the group's progress there. */
static bool has_moved_back(const struct resync *r, const struct offset *o)
{
    const struct body_plan_change *change = map_get(&r->names, o->topic);
    return o->queue.n == 0 && change != NULL && change->fields.n > 0 &&
           strcmp(change->fields.item[0].old, "reverted") == 0 &&
           cli_link_selects_group(r->link, o->group);
}

static int save_with_positions(struct resync *r)
{
    struct offsets committed;
    offsets_init(&committed);
    int exit = resync_save(r, &committed);
    for (size_t i = 0; i < committed.n; i++)
        if (!has_moved_back(r, committed.item[i]))
            offsets_copy(&r->positions, committed.item[i]);
    offsets_free(&committed);
    return exit;
}

static int resync_topics(struct resync *r, const struct body_plan *plan)
{
    r->result.saved_to = r->where;
    int exit = select_changed(r, plan);
    if (exit == 0)
        exit = save_with_positions(r);
    if (exit != 0)
        (void)fprintf(stderr, "No topic was replaced.\n");
    else
        exit = replace_topics(r);
    if (exit == 0) {
        exit = r->positions.n > 0 ? resync_keep_positions(r) : 0;
        if (r->c->format != CLI_TABLE &&
            output_body(r->c, BODY_VALUE(resync_result, &r->result)) != 0)
            exit = CLI_REFUSED;
    }
    return exit;
}

int link_resync_run(struct cli *c)
{
    struct resync r = {.c = c, .where = cli_value(c, "save"), .timeout_ms = INT64_MAX};
    struct answer link = {0}, plan = {0};
    if (r.where == NULL || *r.where == '\0')
        return cli_usage(c, "--save is required, because the topics may have the only copy of "
                            "some records");
    map_init(&r.names, 0);
    offsets_init(&r.positions);
    int exit = cli_link_timeout(c, &r.timeout_ms);
    if (exit == 0)
        exit = cli_link_get(c, c->argument[0], "", &link);
    r.link = &ANSWER_READ(&link, stored_link)->document;
    bool is_site = strcmp(r.link->source.kind, "writ") == 0;
    if (exit == 0 && is_site)
        exit = resync_site(c, r.where);
    else if (exit == 0)
        exit = cli_link_request(
            c, "/resync",
            (struct body_link_command){.accept = cli_link_guards(true), .dry_run = true}, &plan);
    if (exit == 0 && !is_site)
        exit = resync_topics(&r, ANSWER_READ(&plan, plan));
    arena_free(&r.arena);
    offsets_free(&r.positions);
    map_free(&r.names);
    answer_free(&plan);
    answer_free(&link);
    return exit;
}
