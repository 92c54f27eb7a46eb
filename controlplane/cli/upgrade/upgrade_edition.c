#include "cli/upgrade/upgrade_edition.h"

#include "policy/editions/edition.h"

#include <unistd.h>

static int request_edition(const struct cli *c, enum edition edition, bool is_dry_run,
                           struct answer *plan)
{
    struct bytes body = {0};
    bytes_printf(&body, "{\"edition\":%d,\"dry_run\":%s}", (int)edition,
                 is_dry_run ? "true" : "false");
    int rc = answer_any(c, "PUT", "/v1/cluster/edition", &body, plan);
    bytes_free(&body);
    if (rc != 0)
        return rc;
    if (strcmp(answer_text(plan->json, "code"), "path.unknown") == 0)
        return cli_fail(CLI_REFUSED, "an edition needs every node at release 0.6.0 or a later one: "
                                     "run writ upgrade first (nodes.older)");
    const cJSON *violation = cJSON_GetArrayItem(output_member(plan->json, "violations"), 0);
    return violation ? cli_fail(CLI_REFUSED, "%s (%s)", answer_text(violation, "detail"),
                                answer_text(violation, "code"))
                     : answer_check(plan);
}

static void print_edition_plan(const cJSON *plan, enum edition edition)
{
    const cJSON *impact;
    (void)printf("With edition %d:\n", (int)edition);
    cJSON_ArrayForEach(impact, output_member(plan, "impact"))
    {
        (void)printf("  %s\n", answer_text(impact, "detail"));
    }
    cli_tell_notices(plan);
}

static bool is_attended(void)
{
    return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
}

static bool is_confirmed(void)
{
    char said[8] = "";
    if (!is_attended())
        return true;
    (void)printf("This cannot be undone. Continue? [y/N] ");
    (void)fflush(stdout);
    return fgets(said, sizeof said, stdin) != NULL && (said[0] == 'y' || said[0] == 'Y');
}

static int move_after_plan(const struct cli *c, enum edition edition, const cJSON *plan)
{
    struct answer result = {0};
    if (!cJSON_IsTrue(output_member(plan, "changed"))) {
        (void)printf("The cluster has edition %d already.\n", (int)edition);
        return CLI_DONE;
    }
    print_edition_plan(plan, edition);
    if (cli_flag(c, "dry-run")) {
        (void)puts("Nothing was changed.");
        return CLI_DONE;
    }
    if (!is_confirmed())
        return cli_fail(CLI_REFUSED, "nothing was changed");
    int rc = request_edition(c, edition, false, &result);
    if (rc == 0)
        (void)printf("The cluster now has edition %d.\n", (int)edition);
    answer_free(&result);
    return rc;
}

int cli_upgrade_edition(struct cli *c)
{
    struct answer plan = {0};
    enum edition edition;
    /* A person who is about to move the cluster sees the plan first, in any format. */
    bool is_table = c->format == CLI_TABLE || (is_attended() && !cli_flag(c, "dry-run"));
    if (!edition_parse(slice_str(cli_value(c, "edition")), &edition) || edition == EDITION_NONE)
        return cli_usage(c, "--edition must be an edition of this release, such as %d",
                         (int)EDITION_LAST);
    if (cli_value(c, "to") || cli_value(c, "run") || cli_flag(c, "restart"))
        return cli_usage(c, "--edition cannot be combined with --to, --run or --restart");
    int rc = request_edition(c, edition, is_table || cli_flag(c, "dry-run"), &plan);
    if (rc == 0 && is_table) {
        rc = move_after_plan(c, edition, plan.json);
    } else if (rc == 0) {
        rc = output_value(c, bytes_slice(&plan.body));
        cli_tell_notices(plan.json);
    }
    answer_free(&plan);
    return rc;
}
