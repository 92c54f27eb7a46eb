#include "commands/migrate/resync.h"

#include "catalogue/request.h"
#include "cli/link.h"
#include "commands/backup/backup.h"
#include "commands/migrate/surplus.h"
#include "policy/access.h"
#include "policy/plan_code.h"

static void warn_of_erased_offsets(const cJSON *impacts)
{
    const cJSON *impact;
    cJSON_ArrayForEach(impact, impacts)
    {
        if (plan_code_is(answer_text(impact, "code"), IMPACT_LINK_ERASED))
            (void)fprintf(stderr, "writ: warning: %s: %s\n", answer_text(impact, "name"),
                          answer_text(impact, "detail"));
    }
}

/* The request names exactly the saved topics, because more may have stopped meanwhile. */
static int replace_topics(struct resync *r, cJSON *names)
{
    cJSON *body = cli_link_new_request(true, false);
    struct answer a;
    cJSON_AddItemReferenceToObject(body, "topics", names);
    int exit = cli_link_call(r->c, "POST", r->c->argument[0], "/resync", body, &a);
    for (const cJSON *t = names->child; t && exit == 0 && r->c->format == CLI_TABLE; t = t->next)
        (void)printf("%s is being copied afresh.\n", t->valuestring);
    (void)fflush(stdout);
    if (exit == 0)
        warn_of_erased_offsets(output_member(a.json, "impact"));
    answer_free(&a);
    cJSON_Delete(body);
    return exit;
}

static int select_changed(struct resync *r, const cJSON *changes, cJSON *names)
{
    cJSON *t;
    cJSON_ArrayForEach(t, changes)
    {
        if (strcmp(answer_text(t, "action"), "unchanged") != 0 &&
            map_put(&r->names, slice_str(answer_text(t, "name")), t) == NULL)
            cJSON_AddItemToArray(names, cJSON_CreateString(answer_text(t, "name")));
    }
    if (names->child == NULL)
        return cli_fail(CLI_REFUSED, "no selected topic is stopped or reverted; name any other "
                                     "one exactly with --topic");
    if (cJSON_GetArraySize(names) > REQUEST_LINK_ITEMS_MAX)
        return cli_fail(CLI_REFUSED, "select at most %d topics with --topic",
                        REQUEST_LINK_ITEMS_MAX);
    return 0;
}

/* A revert has taken this position to the source. Committing it here would keep the link from
 * copying the group's progress there. */
static bool has_moved_back(const struct resync *r, const struct offset *o)
{
    const cJSON *pattern, *fields = output_member(map_get(&r->names, o->topic), "fields");
    if (o->queue.n > 0 ||
        strcmp(answer_text(cJSON_GetArrayItem(fields, 0), "old"), "reverted") != 0)
        return false;
    cJSON_ArrayForEach(pattern, r->groups)
    {
        if (cJSON_IsString(pattern) &&
            access_pattern_fits(slice_str(pattern->valuestring), o->group))
            return true;
    }
    return r->groups == NULL;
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

static int resync_topics(struct resync *r, const cJSON *changes)
{
    cJSON *result = cJSON_CreateObject(), *names = cJSON_AddArrayToObject(result, "topics");
    cJSON_AddStringToObject(result, "saved_to", r->where);
    r->outcomes = cJSON_AddArrayToObject(result, "positions");
    int exit = select_changed(r, changes, names);
    if (exit == 0)
        exit = save_with_positions(r);
    if (exit != 0)
        (void)fprintf(stderr, "No topic was replaced.\n");
    else
        exit = replace_topics(r, names);
    if (exit == 0) {
        exit = r->positions.n > 0 ? resync_keep_positions(r) : 0;
        if (r->c->format != CLI_TABLE && cli_link_output(r->c, result) != 0)
            exit = CLI_REFUSED;
    }
    cJSON_Delete(result);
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
        exit = cli_link_call(c, "GET", c->argument[0], "", NULL, &link);
    r.groups = output_member(link.json, "document.groups");
    bool is_site =
        strcmp(answer_text(output_member(link.json, "document.source"), "kind"), "writ") == 0;
    if (exit == 0 && is_site)
        exit = resync_site(c, r.where);
    else if (exit == 0)
        exit = cli_link_request(c, "/resync", cli_link_new_request(true, true), &plan);
    if (exit == 0 && !is_site)
        exit = resync_topics(&r, output_member(plan.json, "changes"));
    offsets_free(&r.positions);
    map_free(&r.names);
    answer_free(&plan);
    answer_free(&link);
    return exit;
}
