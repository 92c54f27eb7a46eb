/* The parts of a plan that go to standard error. */
#include "cli/internal.h"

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
