/* writ personal list. */
#include "cli/table.h"

enum { UNSTATED_NAMED_MAX = 20 };

static bool has(const cJSON *item, const char *member, const char *text)
{
    return strcmp(answer_text(item, member), text) == 0;
}

static bool is_true(const cJSON *item, const char *member)
{
    return cJSON_IsTrue(output_member(item, member));
}

static void separate(struct bytes *text)
{
    bytes_add_str(text, text->n > 0 ? ", " : "");
}

/* Prints the text as a fact, and clears it. */
static void print_fact(const char *label, struct bytes *text)
{
    table_fact(label, bytes_cstr(text));
    bytes_clear(text);
}

static void add_retention(const cJSON *topic, struct bytes *text)
{
    bool expires = cJSON_IsNumber(output_member(topic, "retention_ms"));
    if (expires)
        table_cell(topic, "retention_ms", text);
    else
        bytes_add_str(text, is_true(topic, "compacted") ? "until replaced" : "forever");
    if (is_true(topic, "tiered"))
        bytes_add_str(text, ", also in the object store");
    if (*answer_text(topic, "kept_until"))
        bytes_printf(text, "; deleted, and kept until %s", answer_text(topic, "kept_until"));
}

static void add_fields(const cJSON *topic, struct bytes *text)
{
    const cJSON *field;
    cJSON_ArrayForEach(field, output_member(topic, "fields"))
    {
        if (has(field, "replacement", "pseudonym"))
            continue;
        separate(text);
        output_cell(field, "field", text);
        if (has(field, "replacement", "withheld"))
            bytes_add_str(text, " (withholds its record)");
    }
    if (!is_true(topic, "fields_complete"))
        bytes_add_str(text, " (incomplete: a schema is too complex)");
}

static void print_lists(const cJSON *topic, struct bytes *text)
{
    const cJSON *show = output_member(topic, "show"), *item;
    cJSON_ArrayForEach(item, show)
    {
        separate(text);
        bytes_add_str(text, cJSON_IsString(item) ? item->valuestring : "");
    }
    if (cJSON_IsArray(show))
        bytes_add_str(text, text->n > 0 ? "; everything else is hidden" : "nothing");
    print_fact("Shown", text);
    cJSON_ArrayForEach(item, output_member(topic, "pseudonyms"))
    {
        separate(text);
        bytes_printf(text, "%s (%s)", item->string, cJSON_IsString(item) ? item->valuestring : "");
    }
    print_fact("Pseudonyms", text);
}

static void add_derived(const cJSON *topic, struct bytes *text)
{
    const cJSON *derived;
    cJSON_ArrayForEach(derived, output_member(topic, "derived"))
    {
        separate(text);
        if (has(derived, "kind", "internal"))
            bytes_add_str(text, "possibly in ");
        output_cell(derived, *answer_text(derived, "topic") ? "topic" : "kind", text);
        bytes_add_str(text, " (");
        add_retention(derived, text);
        bytes_add_u8(text, ')');
    }
}

static void add_readers(const cJSON *topic, const char *effect, struct bytes *text)
{
    const cJSON *reader;
    cJSON_ArrayForEach(reader, output_member(topic, "readers"))
    {
        if (!has(reader, "effect", effect))
            continue;
        bytes_add_str(text, text->n > 0 ? "; " : "");
        bytes_add_str(text, answer_text(reader, "who"));
        if (has(reader, "kind", "Grant") || has(reader, "kind", "Team") ||
            has(reader, "kind", "Producer"))
            bytes_printf(text, " (%s %s)", answer_text(reader, "kind"),
                         answer_text(reader, "name"));
    }
}

static void print_readers(const cJSON *topic, struct bytes *text)
{
    add_readers(topic, "allow", text);
    if (*answer_text(topic, "other_readers"))
        bytes_printf(text, "; %s", answer_text(topic, "other_readers"));
    print_fact("Seen by", text);
    add_readers(topic, "deny", text);
    print_fact("Except", text);
}

static void add_webhooks(const cJSON *topic, struct bytes *text)
{
    const cJSON *webhook;
    cJSON_ArrayForEach(webhook, output_member(topic, "webhooks"))
    {
        const char *name = answer_text(webhook, "name");
        separate(text);
        bytes_printf(text, "%s (%s)", *name ? name : "one that you may not view",
                     is_true(webhook, "masked") ? "masked" : "unmasked");
    }
}

static void print_topic(const cJSON *topic)
{
    struct bytes text = {0};
    table_fact("Topic", answer_text(topic, "topic"));
    table_fact("Team", answer_text(topic, "team"));
    table_fact("Mode", answer_text(topic, "mode"));
    print_lists(topic, &text);
    add_fields(topic, &text);
    print_fact("Fields", &text);
    const cJSON *place;
    cJSON_ArrayForEach(place, output_member(topic, "subjects"))
    {
        bytes_printf(&text, "%s%s (%s)", text.n ? ", " : "", place->string,
                     cJSON_IsString(place) ? place->valuestring : "");
    }
    if (!text.n && *answer_text(topic, "subject"))
        output_cell(topic, "subject", &text);
    else if (!text.n)
        bytes_add_str(&text, "none, so a person's records cannot be found");
    print_fact("Subject", &text);
    add_retention(topic, &text);
    print_fact("Retention", &text);
    add_derived(topic, &text);
    print_fact("Copies", &text);
    print_readers(topic, &text);
    add_webhooks(topic, &text);
    print_fact("Webhooks", &text);
    (void)putchar('\n');
    bytes_free(&text);
}

/* Names the topics with this mode. */
static void print_names(const cJSON *topics, const char *mode, int most, const char *label)
{
    struct bytes text = {0};
    const cJSON *topic;
    int n = 0;
    cJSON_ArrayForEach(topic, topics)
    {
        if (!has(topic, "mode", mode) || n++ >= most)
            continue;
        separate(&text);
        bytes_add_str(&text, answer_text(topic, "topic"));
    }
    if (n > most)
        bytes_printf(&text, " and %d more (--mode %s lists all)", n - most, mode);
    print_fact(label, &text);
    bytes_free(&text);
}

static void print_topics(const cJSON *topics, bool names_all)
{
    const cJSON *topic;
    int most = names_all ? INT32_MAX : UNSTATED_NAMED_MAX;
    cJSON_ArrayForEach(topic, topics)
    {
        if (has(topic, "mode", "mask") || has(topic, "mode", "label"))
            print_topic(topic);
    }
    print_names(topics, "none", most, "Have none");
    print_names(topics, "unstated", most, "Unstated");
    if (cJSON_GetArraySize(topics) == 0)
        (void)fprintf(stderr, "None.\n");
}

int cli_personal_list(struct cli *c)
{
    struct bytes path = {0}, items = {0};
    bytes_add_str(&path, "/v1/personal");
    query_add(&path, "topic", c->arguments_n > 0 ? c->argument[0] : NULL);
    query_add(&path, "team", cli_value(c, "team"));
    query_add(&path, "mode", cli_value(c, "mode"));
    int rc = answer_list(c, bytes_cstr(&path), &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *topics = cJSON_Parse(bytes_cstr(&items));
        print_topics(topics, cli_value(c, "mode") != NULL);
        cJSON_Delete(topics);
    }
    bytes_free(&path);
    bytes_free(&items);
    return rc;
}
