#include "cli/health/health.h"

#include "cli/terminal.h"

static void print_findings(const cJSON *list, const char *label)
{
    const cJSON *item, *word;
    cJSON_ArrayForEach(item, list)
    {
        const char *advice = answer_text(item, "advice");
        struct bytes command = {0};
        cJSON_ArrayForEach(word, output_member(item, "command"))
            bytes_printf(&command, " %s", cJSON_IsString(word) ? word->valuestring : "");
        table_note("%s: %s%s%s", label ? label : answer_text(item, "state"),
                   answer_text(item, "summary"), *advice ? " " : "", advice);
        if (strcmp(bytes_cstr(&command), " status --health") != 0)
            table_note("  See: writ%s", bytes_cstr(&command));
        bytes_free(&command);
    }
}

static int print_affected(struct cli *c)
{
    static const struct column columns[] = {{"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"HEALTH", "health.label"},
                                            {"REASON", "health.detail"}};
    struct answer a;
    int rc = answer_get(c, "GET", "/v1/status/partitions?limit=100", NULL, &a);
    const cJSON *items = rc == 0 ? output_member(a.json, "items") : NULL;
    if (cJSON_GetArraySize(items) > 0) {
        (void)printf("\n");
        output_table(items, columns, sizeof columns / sizeof columns[0]);
        if (*answer_text(a.json, "next"))
            table_note("These are the most urgent of %.0f; /v1/status/partitions lists all.",
                       cJSON_GetNumberValue(output_member(a.json, "total")));
    }
    answer_free(&a);
    return rc;
}

int status_print_health(struct cli *c, const cJSON *status)
{
    const cJSON *health = output_member(status, "health");
    if (!cJSON_IsObject(health))
        return cli_fail(CLI_REFUSED, "the node does not report the health of the cluster");
    table_note("%s", answer_text(health, "summary"));
    print_findings(output_member(health, "problems"), NULL);
    print_findings(output_member(health, "notices"), "notice");
    return print_affected(c);
}

void status_hint_health(const cJSON *status)
{
    if (cJSON_GetArraySize(output_member(status, "health.problems")) == 0)
        return;
    terminal_begin_further_facts();
    (void)printf("\n");
    table_note("%s: see writ status --health",
               answer_text(output_member(status, "health"), "summary"));
    terminal_end_further_facts();
}
