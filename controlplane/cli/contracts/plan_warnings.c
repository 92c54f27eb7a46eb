/* The parts of a plan that go to standard error. */
#include "base/json_read.h"
#include "cli/contracts/contracts.h"
#include "cli/internal.h"
#include "policy/plan_code.h"

static void print_warnings(const cJSON *plan, const char *member)
{
    const cJSON *weak;
    (void)fflush(stdout);
    cJSON_ArrayForEach(weak, cJSON_GetObjectItemCaseSensitive(plan, member))
    {
        (void)fprintf(stderr, "writ: warning: %s %s: %s; %s (%s)\n", answer_text(weak, "kind"),
                      answer_text(weak, "name"), answer_text(weak, "detail"),
                      answer_text(weak, "remedy"), answer_text(weak, "code"));
    }
}

void cli_tell_notices(const cJSON *plan)
{
    print_warnings(plan, "notices");
}

void cli_tell_weaknesses(const cJSON *plan)
{
    print_warnings(plan, "weaknesses");
}

/* Returns the first item of the list whose `member` is the code of an impact on running clients, or
 * JSON_NONE. */
static uint32_t find_broken_clients(const struct json_doc *plan, uint32_t list, const char *member)
{
    static const enum plan_code codes[] = {IMPACT_SCHEMA_PRODUCERS, IMPACT_SCHEMA_SENDERS,
                                           IMPACT_SCHEMA_BACKWARD, IMPACT_SCHEMA_FORWARD};
    JSON_EACH (item, plan, list)
        for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
            if (json_string_is(plan, json_find(plan, item, member), plan_code_slice(codes[i])))
                return item;
    return JSON_NONE;
}

static bool accepts_broken_schemas(const struct cli *c)
{
    const char *guard;
    for (size_t i = 0; (guard = cli_value_at(c, "accept", i)) != NULL; i++)
        if (plan_code_is(guard, GUARD_BREAKS_SCHEMA))
            return true;
    return false;
}

static int report_broken_clients(const struct cli *c, struct slice topic)
{
    (void)fflush(stdout);
    if (strcmp(c->command->path, "plan") == 0 && cli_flag(c, "strict"))
        return cli_fail(
            CLI_REFUSED,
            "--strict: the new schema of %.*s can break running producers or consumers, "
            "as the impacts say; if they are prepared, add --accept breaks-schema",
            SLICE_FMT(topic));
    (void)fprintf(stderr,
                  "writ: warning: the new schema of %.*s can break running producers or consumers, "
                  "as the impacts say; writ plan --strict fails for such a change\n",
                  SLICE_FMT(topic));
    return CLI_DONE;
}

int cli_check_broken_clients(const struct cli *c, struct slice plan)
{
    static const struct json_limits limits = {.max_depth = 1024};
    struct json_doc doc = {0};
    int rc = CLI_DONE;
    if (!accepts_broken_schemas(c) && json_parse(&doc, plan, &limits, NULL) == 0) {
        uint32_t impact = find_broken_clients(&doc, json_find(&doc, 0, "impact"), "code");
        if (impact != JSON_NONE)
            rc = report_broken_clients(c, json_raw(&doc, json_find(&doc, impact, "name")));
        else if (find_broken_clients(&doc, json_find(&doc, 0, "omitted"), "list") != JSON_NONE)
            rc = report_broken_clients(c, SLICE_LIT("a topic"));
    }
    json_free(&doc);
    return rc;
}
