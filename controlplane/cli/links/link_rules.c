#include "cli/links/link_rules.h"

#include "cli/display.h"
#include "cli/table.h"

bool cli_link_follows(const struct body_link_document *document, const char *rule)
{
    BODY_EACH (item, document->follow) {
        if (strcmp(*item, rule) == 0)
            return true;
    }
    return false;
}

static void describe_followed(const struct body_link_rule *rule, struct bytes *text)
{
    if (rule->finished) {
        bytes_add_str(text, "no longer followed, because all topics are promoted");
        return;
    }
    if (rule->age_seconds >= 0) {
        bytes_printf(text, "%lld at the source, followed ", (long long)rule->at_source);
        display_duration(rule->age_seconds * 1000, text);
        bytes_add_str(text, " ago");
    } else {
        bytes_add_str(text, "not followed yet");
    }
    if (rule->left_out > 0)
        bytes_printf(text, ", %lld left out", (long long)rule->left_out);
    if (rule->problem.is_present)
        bytes_printf(text, "; %s (%s)", rule->problem.detail, rule->problem.code);
}

static void print_followed(const char *label, const struct body_link_rule *rule)
{
    struct bytes text = {0};
    if (rule->is_present)
        describe_followed(rule, &text);
    table_fact(label, bytes_cstr(&text));
    bytes_free(&text);
}

void cli_link_print_rules(const struct body_link_status *status)
{
    print_followed("ACLs", &status->rules.acls);
    print_followed("Quotas", &status->rules.quotas);
    print_followed("Subjects", &status->rules.schemas);
}
