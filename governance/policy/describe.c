/* Describes the documents as JSON Schemas. These are generated from the field tables, so that
 * /openapi.json cannot omit a field or allow what parse.c rejects. Checks that depend on other
 * documents or compare two fields are not included. */
#include "base/json_write.h"
#include "policy/fields.h"

/* A year may be a number or a string. */

/* A field that has a default may be null, which selects the default. */
static bool may_be_null(const struct field *f)
{
    return f->standard != NULL;
}

static void put_type(struct json_writer *w, const struct field *f, const char *type)
{
    json_name(w, "type");
    if (!may_be_null(f)) {
        json_put_cstr(w, type);
        return;
    }
    json_begin_array(w);
    json_put_cstr(w, type);
    json_put_cstr(w, "null");
    json_end_array(w);
}

/* The limits are in bytes, and a character takes at least one byte. */
static void put_length(struct json_writer *w, int64_t least, int64_t most)
{
    if (least > 0)
        json_member_int(w, "minLength", least);
    json_member_int(w, "maxLength", most);
}

static void put_text(struct json_writer *w, const struct field *f, const char *form)
{
    put_type(w, f, "string");
    put_length(w, f->least, f->most);
    if (form != NULL)
        json_member_cstr(w, "pattern", form);
}

/* Writes the names of the choices. on and off are also allowed as booleans, because YAML 1.1
 * reads them that way. */
static void put_choices(struct json_writer *w, const struct field *f, bool null)
{
    json_name(w, "enum");
    json_begin_array(w);
    for (const struct field_choice *c = f->choices; c->name != NULL; c++) {
        if (!c->built)
            continue;
        json_put_cstr(w, c->name);
        bool off = strcmp(c->name, "off") == 0;
        if (f->type == FIELD_CHOICE && (off || strcmp(c->name, "on") == 0))
            json_put_bool(w, !off);
    }
    if (null)
        json_put_null(w);
    json_end_array(w);
}

static void put_boolean(struct json_writer *w, const struct field *f)
{
    if (f->third == NULL) {
        put_type(w, f, "boolean");
        return;
    }
    json_name(w, "type");
    json_begin_array(w);
    json_put_cstr(w, "boolean");
    json_put_cstr(w, "string");
    json_put_cstr(w, "null");
    json_end_array(w);
    json_name(w, "enum");
    json_begin_array(w);
    json_put_bool(w, true);
    json_put_bool(w, false);
    json_put_cstr(w, f->third);
    json_put_null(w);
    json_end_array(w);
}

static void put_quantity(struct json_writer *w, const struct field *f)
{
    bool unbounded =
        f->most == INT64_MAX && (f->may_be_forever || strcmp(f->standard, "null") != 0);
    bool size = f->type == FIELD_SIZE;
    json_name(w, "type");
    json_begin_array(w);
    json_put_cstr(w, "string");
    if (size)
        json_put_cstr(w, "integer");
    if (may_be_null(f))
        json_put_cstr(w, "null");
    json_end_array(w);
    struct bytes form = {0};
    bytes_printf(&form, "^[0-9]+(\\.[0-9]{1,6})?%s$",
                 size ? "([KMGT]i?B|kB|B)?" : "(ms|s|m|h|d|y)");
    if (unbounded)
        bytes_printf(&form, "|^(forever|unlimited)$");
    json_member_string(w, "pattern", bytes_slice(&form));
    bytes_free(&form);
    if (size) {
        json_member_int(w, "minimum", f->least);
        if (f->most != INT64_MAX)
            json_member_int(w, "maximum", f->most);
    }
}

static void put_items(struct json_writer *w, const struct field *f)
{
    put_type(w, f, "array");
    if (f->least > 0)
        json_member_int(w, "minItems", f->least);
    json_member_int(w, "maxItems", f->most);
    json_name(w, "items");
    json_begin_object(w);
    if (f->type == FIELD_CHOICES) {
        put_choices(w, f, false);
    } else if (f->type == FIELD_LIST) {
        json_member_cstr(w, "type", "string");
        put_length(w, 1, f->item_most);
        if (f->form != NULL)
            json_member_cstr(w, "pattern", f->form);
    }
    json_end_object(w);
    if (f->type != FIELD_SOURCES && !f->repeats)
        json_member_bool(w, "uniqueItems", true);
}

static void put_tags(struct json_writer *w, const struct field *f)
{
    put_type(w, f, "object");
    json_member_int(w, "maxProperties", f->most);
    json_name(w, "propertyNames");
    json_begin_object(w);
    put_length(w, 1, f->item_most);
    json_end_object(w);
    json_name(w, "additionalProperties");
    json_begin_object(w);
    if (f->type == FIELD_TAGS) {
        json_member_cstr(w, "type", "string");
        put_length(w, 0, f->item_most);
    }
    json_end_object(w);
}

static void put_fields(struct json_writer *w, const struct field_table *t, bool in_path);

static void put_objects(struct json_writer *w, const struct field *f)
{
    put_type(w, f, "array");
    json_member_int(w, "maxItems", f->most);
    json_name(w, "items");
    json_begin_object(w);
    put_fields(w,
               f->type == FIELD_KEYS      ? field_table_keys()
               : f->type == FIELD_READS   ? field_table_reads()
               : f->type == FIELD_REPLIES ? &reply_table
                                          : field_table_rules(),
               false);
    json_end_object(w);
}

static void put_field(struct json_writer *w, const struct field *f);

static void put_reply_topics(struct json_writer *w, const struct field *f)
{
    put_type(w, f, "array");
    json_member_int(w, "minItems", f->least);
    json_member_int(w, "maxItems", f->most);
    json_name(w, "items");
    json_begin_object(w);
    json_name(w, "anyOf");
    json_begin_array(w);
    put_field(w, &reply_topic_table.field[0]);
    json_begin_object(w);
    put_fields(w, &reply_topic_table, false);
    json_end_object(w);
    json_end_array(w);
    json_end_object(w);
}

static void put_map(struct json_writer *w, const struct field *f)
{
    json_name(w, "anyOf");
    json_begin_array(w);
    json_begin_object(w);
    put_fields(w, f->members, false);
    json_end_object(w);
    json_put_raw(w, f->may_be_off ? SLICE_LIT("{\"enum\":[\"on\",\"off\",true,false,null]}")
                                  : SLICE_LIT("{\"type\":\"null\"}"));
    json_end_array(w);
}

static void put_field(struct json_writer *w, const struct field *f)
{
    json_begin_object(w);
    switch (f->type) {
    case FIELD_NAME:
        put_text(w, f, "^(?!\\.{1,2}$)[A-Za-z0-9._-]+$");
        break;
    case FIELD_TEXT:
    case FIELD_PATTERN:
        put_text(w, f, f->form);
        break;
    case FIELD_BOOL:
    case FIELD_TRISTATE:
        put_boolean(w, f);
        break;
    case FIELD_CHOICE:
    case FIELD_CHOICE_BOOL:
    case FIELD_CHOICE_TEXT:
        put_choices(w, f, may_be_null(f));
        break;
    case FIELD_INT:
        put_type(w, f, "integer");
        json_member_int(w, "minimum", f->least);
        json_member_int(w, "maximum", f->most);
        break;
    case FIELD_DURATION:
    case FIELD_SIZE:
        put_quantity(w, f);
        break;
    case FIELD_TIME:
        put_type(w, f, "string");
        if (f->or_date)
            json_member_cstr(w, "pattern", "^[0-9]{4}-[0-9]{2}-[0-9]{2}([Tt].+)?$");
        else
            json_member_cstr(w, "format", "date-time");
        break;
    case FIELD_LIST:
    case FIELD_CHOICES:
    case FIELD_SOURCES:
        put_items(w, f);
        break;
    case FIELD_TAGS:
    case FIELD_VALUES:
        put_tags(w, f);
        break;
    case FIELD_PUBLIC_KEY:
        json_member_cstr(w, "type", "string");
        json_member_cstr(w, "pattern", "^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$");
        break;
    case FIELD_KEYS:
    case FIELD_RULES:
    case FIELD_READS:
    case FIELD_REPLIES:
        put_objects(w, f);
        break;
    case FIELD_WITH:
        put_reply_topics(w, f);
        break;
    case FIELD_MAP:
        put_map(w, f);
        break;
    case FIELD_SOURCE: /* a string, or any inline JSON value */
    case FIELD_NOT_BUILT:
        break;
    }
    json_member_cstr(w, "description", f->about);
    json_end_object(w);
}

static struct slice group_of(const struct field *f)
{
    const char *dot = strchr(f->path, '.');
    return dot != NULL ? slice_of(f->path, (size_t)(dot - f->path)) : SLICE_NULL;
}

/* Writes the names of the required members. A non-empty in_group selects the fields of that
 * group. */
static void put_required(struct json_writer *w, const struct field_table *t, struct slice in_group,
                         bool in_path)
{
    struct slice last = SLICE_NULL;
    bool has_kind = in_group.n == 0 && !in_path && field_table_has_kind(t);
    /* Tools that merge the alternatives of a oneOf would demand the members of a kind that was
     * added after 0.2.0 of every document. Making them depend on `kind` allows the same documents.
     */
    bool depends = has_kind && (t == &webhook_table || t == &link_table);
    json_name(w, "required");
    json_begin_array(w);
    if (has_kind)
        json_put_cstr(w, "kind");
    if (depends) {
        json_end_array(w);
        json_name(w, "dependentRequired");
        json_begin_object(w);
        json_name(w, "kind");
        json_begin_array(w);
    }
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        struct slice group = group_of(f);
        if (f->type == FIELD_NOT_BUILT || f->standard != NULL ||
            (in_path && strcmp(f->path, "name") == 0))
            continue;
        if (in_group.n > 0 && slice_eq(group, in_group))
            json_put_cstr(w, f->path + group.n + 1);
        else if (in_group.n == 0 && group.n == 0)
            json_put_cstr(w, f->path);
        else if (in_group.n == 0 && !slice_eq(group, last))
            json_put_string(w, last = group);
    }
    json_end_array(w);
    if (depends)
        json_end_object(w);
}

static bool needs(const struct field_table *t, struct slice group)
{
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        if (slice_eq(group_of(f), group) && f->type != FIELD_NOT_BUILT && f->standard == NULL)
            return true;
    }
    return false;
}

/* Mirrors check_topic in parse.c. */
static void put_value_rule(struct json_writer *w)
{
    json_name(w, "if");
    json_put_raw(w, SLICE_LIT("{\"properties\":{\"format\":{\"const\":\"bytes\"}}}"));
    json_name(w, "then");
    json_put_raw(w, SLICE_LIT("{\"properties\":{\"schema\":{\"enum\":[null,\"\"]}}}"));
    json_name(w, "else");
    json_put_raw(w, SLICE_LIT("{\"required\":[\"schema\"],\"properties\":{\"schema\":{\"type\":"
                              "[\"object\",\"array\",\"boolean\",\"string\"],\"minLength\":1}}}"));
}

/* Mirrors check_key in parse.c. */
static void put_key_rule(struct json_writer *w)
{
    json_name(w, "if");
    json_put_raw(w, SLICE_LIT("{\"required\":[\"format\"],\"properties\":{\"format\":{\"enum\":"
                              "[\"json\",\"avro\",\"protobuf\",\"msgpack\"]}}}"));
    json_name(w, "then");
    json_put_raw(w, SLICE_LIT("{\"required\":[\"schema\"],\"properties\":{\"schema\":{\"type\":"
                              "[\"object\",\"array\",\"boolean\",\"string\"],\"minLength\":1}}}"));
    json_name(w, "else");
    json_put_raw(w, SLICE_LIT("{\"properties\":{\"schema\":{\"enum\":[null,\"\"]},"
                              "\"examples\":{\"maxItems\":0}}}"));
}

/* Writes the group that starts at field i, and returns the index after its last field. */
static size_t put_group(struct json_writer *w, const struct field_table *t, size_t i)
{
    struct slice group = group_of(&t->field[i]);
    json_name_slice(w, group);
    json_begin_object(w);
    bool needed = needs(t, group);
    json_name(w, "type");
    json_put_raw(w, needed ? SLICE_LIT("\"object\"") : SLICE_LIT("[\"object\",\"null\"]"));
    json_name(w, "properties");
    json_begin_object(w);
    for (; i < t->n && slice_eq(group_of(&t->field[i]), group); i++) {
        if (t->field[i].type == FIELD_NOT_BUILT)
            continue;
        json_name(w, t->field[i].path + group.n + 1);
        put_field(w, &t->field[i]);
    }
    json_end_object(w);
    put_required(w, t, group, false);
    json_member_bool(w, "additionalProperties", false);
    if (t == field_table_of(DOCUMENT_TOPIC) && slice_eq_str(group, "value"))
        put_value_rule(w);
    if (t == field_table_of(DOCUMENT_TOPIC) && slice_eq_str(group, "key"))
        put_key_rule(w);
    json_end_object(w);
    return i;
}

static void put_fields(struct json_writer *w, const struct field_table *t, bool in_path)
{
    json_member_cstr(w, "type", "object");
    json_member_cstr(w, "description", t->about);
    json_name(w, "properties");
    json_begin_object(w);
    if (field_table_has_kind(t)) {
        json_name(w, "kind");
        json_begin_object(w);
        json_member_cstr(w, "const", t->title);
        json_end_object(w);
    }
    for (size_t i = 0; i < t->n;) {
        const struct field *f = &t->field[i];
        if (group_of(f).n > 0) {
            i = put_group(w, t, i);
            continue;
        }
        if (f->type != FIELD_NOT_BUILT) {
            json_name(w, f->path);
            put_field(w, f);
        }
        i++;
    }
    json_end_object(w);
    put_required(w, t, SLICE_NULL, in_path);
    json_member_bool(w, "additionalProperties", false);
}

void document_describe(enum document_kind kind, bool in_path, struct json_writer *w)
{
    json_begin_object(w);
    put_fields(w, field_table_of(kind), in_path);
    json_end_object(w);
}
