#include "cli/link_rules.h"

#include "cli/table.h"

bool cli_link_follows(const cJSON *document, const char *rule)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, output_member(document, "follow"))
    {
        if (cJSON_IsString(item) && strcmp(item->valuestring, rule) == 0)
            return true;
    }
    return false;
}

static void describe_followed(const cJSON *rule, struct bytes *text)
{
    const cJSON *problem = output_member(rule, "problem");
    if (cJSON_IsTrue(output_member(rule, "finished"))) {
        bytes_add_str(text, "no longer followed, because all topics are promoted");
        return;
    }
    if (cJSON_IsNumber(output_member(rule, "age_seconds"))) {
        output_cell(rule, "at_source", text);
        bytes_add_str(text, " at the source, followed ");
        table_cell(rule, "age_seconds", text);
        bytes_add_str(text, " ago");
    } else {
        bytes_add_str(text, "not followed yet");
    }
    if (cJSON_GetNumberValue(output_member(rule, "left_out")) > 0) {
        bytes_add_str(text, ", ");
        output_cell(rule, "left_out", text);
        bytes_add_str(text, " left out");
    }
    if (cJSON_IsObject(problem))
        bytes_printf(text, "; %s (%s)", answer_text(problem, "detail"),
                     answer_text(problem, "code"));
}

void cli_link_print_rules(const cJSON *status)
{
    static const char *const rules[][2] = {
        {"rules.acls", "ACLs"}, {"rules.quotas", "Quotas"}, {"rules.schemas", "Subjects"}};
    struct bytes text = {0};
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        const cJSON *rule = output_member(status, rules[i][0]);
        if (!cJSON_IsObject(rule))
            continue;
        bytes_clear(&text);
        describe_followed(rule, &text);
        table_fact(rules[i][1], bytes_cstr(&text));
    }
    bytes_free(&text);
}
