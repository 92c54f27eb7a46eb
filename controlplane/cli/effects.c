#include "cli/effects.h"

#include "cli/bodies.h"

void cli_print_access(FILE *to, struct answer *a)
{
    const struct body_plan_access *plan = ANSWER_READ(a, plan_access);
    for (size_t i = 0; i < plan->access.n; i++)
        (void)fprintf(to, "access: %s%s\n", plan->access.item[i].text,
                      plan->access.item[i].needs_approval ? " (needs approval)" : "");
    if (plan->access_omitted > 0)
        (void)fprintf(to, "access: and %lld more\n", (long long)plan->access_omitted);
}

void cli_print_deletion(struct answer *a, const char *kind, const char *name)
{
    const cJSON *item;
    (void)fflush(stdout);
    cJSON_ArrayForEach(item, output_member(a->json, "changes"))
    {
        const char *action = answer_text(item, "action");
        if (strcmp(action, "unchanged") != 0 && (strcmp(answer_text(item, "kind"), kind) != 0 ||
                                                 strcmp(answer_text(item, "name"), name) != 0))
            (void)fprintf(stderr, "also: %s %s %s\n", action, answer_text(item, "kind"),
                          answer_text(item, "name"));
    }
    cJSON_ArrayForEach(item, output_member(a->json, "impact"))
    {
        (void)fprintf(stderr, "impact: %s %s: %s\n", answer_text(item, "kind"),
                      answer_text(item, "name"), answer_text(item, "detail"));
    }
    cli_print_access(stderr, a);
    cli_tell_notices(a->json);
}
