/* `writ describe` on a terminal: a topic as a summary with the fields of its schemas, and a node
 * with units. */
#include "cli/kinds.h"
#include "cli/table.h"
#include "fields/fields.h"

#include <ctype.h>

static void add_value(const cJSON *v, struct bytes *out);

/* Empty lists and objects are left out. */
static bool is_shown(const cJSON *v)
{
    return (!cJSON_IsArray(v) && !cJSON_IsObject(v)) || v->child != NULL;
}

static bool is_one_of(const char *name, const char *words)
{
    size_t n = strlen(name);
    for (const char *p = words; n > 0 && (p = strstr(p, name)) != NULL; p += n)
        if ((p == words || p[-1] == ' ') && (p[n] == ' ' || p[n] == '\0'))
            return true;
    return false;
}

static void add_members(const cJSON *object, const char *except, struct bytes *out)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, object)
    {
        if (!is_shown(v) || is_one_of(v->string, except))
            continue;
        bytes_printf(out, "%s%s: ", out->n > 0 ? ", " : "", v->string);
        add_value(v, out);
    }
}

static void add_value(const cJSON *v, struct bytes *out)
{
    if (cJSON_IsObject(v))
        add_members(v, "", out);
    else if (cJSON_IsString(v))
        bytes_add_str(out, v->valuestring);
    else
        output_cell(v, "", out);
}

/* "min_insync_replicas" is shown as "Min insync replicas". */
static void print_member(const cJSON *v)
{
    struct bytes text = {0};
    char label[64];
    if (v == NULL || !is_shown(v))
        return;
    (void)snprintf(label, sizeof label, "%s", v->string);
    label[0] = (char)toupper(label[0]);
    for (char *p = label; (p = strchr(p, '_')) != NULL;)
        *p = ' ';
    add_value(v, &text);
    table_fact(label, bytes_cstr(&text));
    bytes_free(&text);
}

static void print_part(const cJSON *document, const char *label, const char *name)
{
    const cJSON *part = output_member(document, name);
    struct bytes text = {0};
    bytes_add_str(&text, answer_text(part, "format"));
    add_members(part, "format schema examples", &text);
    table_fact(label, bytes_cstr(&text));
    bytes_free(&text);
}

static void print_partitions(const cJSON *topic)
{
    struct bytes text = {0};
    output_cell(topic, "partitions", &text);
    if (output_member(topic, "document.replicas") != NULL) {
        bytes_add_str(&text, ", replicas: ");
        output_cell(topic, "document.replicas", &text);
        bytes_add_str(&text, ", min_insync_replicas: ");
        output_cell(topic, "document.min_insync_replicas", &text);
    }
    table_fact("Partitions", bytes_cstr(&text));
    bytes_free(&text);
}

static void print_fields(const struct fields_table *table)
{
    static const struct column columns[] = {
        {"FIELD", "field"}, {"TYPE", "type"}, {"REQUIRED", "required"}, {"DETAILS", "details"}};
    cJSON *rows = cJSON_CreateArray();
    for (size_t i = 0; i < table->n; i++) {
        cJSON *row = cJSON_CreateObject();
        cJSON_AddStringToObject(row, "field", table->row[i].field);
        cJSON_AddStringToObject(row, "type", table->row[i].type);
        cJSON_AddStringToObject(row, "required", table->row[i].required);
        cJSON_AddStringToObject(row, "details", table->row[i].details);
        cJSON_AddItemToArray(rows, row);
    }
    output_table(rows, columns, sizeof columns / sizeof columns[0]);
    cJSON_Delete(rows);
}

static void print_schema(const cJSON *part, const char *title, const char *type)
{
    const cJSON *schema = output_member(part, "schema");
    struct fields_table f;
    if (schema == NULL)
        return;
    char *printed = cJSON_IsString(schema) ? NULL : cJSON_Print(schema);
    const char *text = printed != NULL ? printed : answer_text(part, "schema");
    (void)printf("\n%s\n", title);
    if (fields_make_table(answer_text(part, "format"), slice_str(text), slice_str(type), &f))
        print_fields(&f);
    else
        (void)printf("%s\n", text);
    if (f.partial)
        table_note("More fields are not shown. Use -o yaml to see the whole schema.");
    arena_free(&f.arena);
    cJSON_free(printed);
}

static void print_link(const cJSON *link)
{
    const char *name = answer_text(link, "name"), *reason = answer_text(link, "reason");
    struct bytes text = {0};
    if (link != NULL)
        bytes_printf(&text, "%s, %s%s%s", *name ? name : "(deleted)", answer_text(link, "state"),
                     *reason ? ": " : "", reason);
    table_fact("Link", bytes_cstr(&text));
    bytes_free(&text);
}

void summary_topic(const cJSON *topic, const char *mode_note)
{
    const cJSON *document = output_member(topic, "document"), *v;
    struct bytes text = {0};
    table_fact("Topic", answer_text(topic, "name"));
    table_fact("Description", answer_text(document, "description"));
    table_fact("Team", answer_text(document, "team"));
    table_fact("Mode", answer_text(topic, "mode"));
    print_link(output_member(topic, "link"));
    print_partitions(topic);
    print_part(document, "Value", "value");
    print_part(document, "Key", "key");
    cJSON_ArrayForEach(v, document)
    {
        if (!is_one_of(v->string, "kind name description team mode partitions replicas "
                                  "min_insync_replicas value key rules"))
            print_member(v);
    }
    print_member(output_member(topic, "schema_id"));
    print_member(output_member(topic, "topic_id"));
    output_cell(topic, "version", &text);
    if (*answer_text(topic, "updated_at") != '\0')
        bytes_printf(&text, ", updated %s", answer_text(topic, "updated_at"));
    table_fact("Version", bytes_cstr(&text));
    bytes_free(&text);
    if (mode_note != NULL)
        table_note("\n%s", mode_note);
    print_schema(output_member(document, "value"), "Value schema", answer_text(document, "type"));
    print_schema(output_member(document, "key"), "Key schema", "");
}

void summary_node(const cJSON *node)
{
    static const struct column columns[] = {{"FIELD", "field"}, {"VALUE", "value"}};
    cJSON *rows = cJSON_CreateArray();
    struct bytes text = {0}, raw = {0};
    const cJSON *v;
    cJSON_ArrayForEach(v, node)
    {
        cJSON *row = cJSON_CreateObject();
        bytes_clear(&text);
        bytes_clear(&raw);
        table_cell(node, v->string, &text);
        output_cell(node, v->string, &raw);
        /* A value that has its own unit does not need the one in its name. */
        const char *unit =
            slice_eq(bytes_slice(&text), bytes_slice(&raw)) ? NULL : strrchr(v->string, '_');
        bytes_clear(&raw);
        bytes_add(&raw, v->string, unit != NULL ? (size_t)(unit - v->string) : strlen(v->string));
        if (cJSON_IsObject(v)) {
            bytes_clear(&text);
            add_value(v, &text);
        }
        cJSON_AddStringToObject(row, "field", bytes_cstr(&raw));
        cJSON_AddStringToObject(row, "value", bytes_cstr(&text));
        cJSON_AddItemToArray(rows, row);
    }
    output_table(rows, columns, sizeof columns / sizeof columns[0]);
    cJSON_Delete(rows);
    bytes_free(&text);
    bytes_free(&raw);
}
