#include "draft/editor_schema.h"

#include "base/check.h"
#include "base/json_read.h"
#include "base/json_write.h"
#include "policy/contract.h"

#define DEFAULTS_DEFINITION "TopicDefaults"

/* How a subschema differs from that of the API. */
enum treatment {
    TREAT_SAME,
    TREAT_POLICY,   /* `defaults` is described */
    TREAT_TOPIC,    /* only kind and name are required, since Policies can supply the rest */
    TREAT_DEFAULTS, /* a Topic without them */
    TREAT_OPTIONAL, /* a field or group of a Topic: it and its fields may be omitted or null */
};

struct editing {
    struct json_doc doc;
    struct json_writer w;
    struct arena arena;
};

static void edit_subschema(struct editing *e, uint32_t node, enum treatment treatment);

/* The manual's links are relative to its pages, so only their text is kept. */
static void put_without_links(struct editing *e, uint32_t node)
{
    struct bytes text = {0};
    for (const char *p = json_cstr(&e->doc, node, &e->arena); *p; p++) {
        const char *close = *p == '[' ? strchr(p, ']') : NULL;
        const char *end = close && close[1] == '(' ? strchr(close, ')') : NULL;
        bytes_add(&text, end ? p + 1 : p, end ? (size_t)(close - p) - 1 : 1);
        p = end ? end : p;
    }
    json_member_string(&e->w, "description", bytes_slice(&text));
    bytes_free(&text);
}

/* Writes a value, or the items of a list, as a list that includes `null`. */
static void put_with_null(struct editing *e, uint32_t node, struct slice null)
{
    json_begin_array(&e->w);
    for (uint32_t i = node + (json_type(&e->doc, node) == JSON_ARRAY); i < e->doc.node[node].next;
         i++)
        if (!slice_eq(json_verbatim(&e->doc, i), null))
            json_put_raw(&e->w, json_verbatim(&e->doc, i));
    json_put_raw(&e->w, null);
    json_end_array(&e->w);
}

/* In a file, a path can stand for a certificate. */
static void put_pattern(struct editing *e, uint32_t node)
{
    const char *pattern = json_cstr(&e->doc, node, &e->arena);
    json_put_cstr(&e->w, strstr(pattern, "-----BEGIN")
                             ? arena_printf(&e->arena, "^[.]{0,2}/|%s", pattern)
                             : pattern);
}

static void edit_properties(struct editing *e, uint32_t node, enum treatment treatment)
{
    bool is_of_topic = treatment >= TREAT_TOPIC;
    json_begin_object(&e->w);
    for (uint32_t i = json_first(&e->doc, node); i != JSON_NONE;
         i = json_sibling(&e->doc, node, i + 1)) {
        struct slice name = json_raw(&e->doc, i);
        bool identifies = treatment != TREAT_OPTIONAL &&
                          (slice_eq_str(name, "kind") || slice_eq_str(name, "name"));
        if (treatment == TREAT_DEFAULTS && (identifies || slice_eq_str(name, "policy_defaults")))
            continue;
        json_name_slice(&e->w, name);
        if (treatment == TREAT_POLICY && slice_eq_str(name, "defaults"))
            json_put_raw(&e->w, SLICE_LIT("{\"$ref\":\"#/definitions/" DEFAULTS_DEFINITION "\"}"));
        else
            edit_subschema(e, i + 1, is_of_topic && !identifies ? TREAT_OPTIONAL : TREAT_SAME);
    }
    json_end_object(&e->w);
}

static void edit_keyword(struct editing *e, struct slice name, uint32_t value,
                         enum treatment treatment)
{
    bool may_be_null = treatment >= TREAT_DEFAULTS;
    json_name_slice(&e->w,
                    slice_eq_str(name, "dependentRequired") ? SLICE_LIT("dependencies") : name);
    if (slice_eq_str(name, "properties")) {
        edit_properties(e, value, treatment);
    } else if (slice_eq_str(name, "pattern")) {
        put_pattern(e, value);
    } else if (slice_eq_str(name, "items")) {
        edit_subschema(e, value, TREAT_SAME);
    } else if (slice_eq_str(name, "anyOf")) {
        json_begin_array(&e->w);
        JSON_EACH (branch, &e->doc, value)
            edit_subschema(e, branch, TREAT_SAME);
        json_end_array(&e->w);
    } else if (may_be_null && (slice_eq_str(name, "type") || slice_eq_str(name, "enum"))) {
        put_with_null(e, value,
                      slice_eq_str(name, "type") ? SLICE_LIT("\"null\"") : SLICE_LIT("null"));
    } else {
        json_put_raw(&e->w, json_verbatim(&e->doc, value));
    }
}

static void edit_subschema(struct editing *e, uint32_t node, enum treatment treatment)
{
    json_begin_object(&e->w);
    for (uint32_t i = json_first(&e->doc, node); i != JSON_NONE;
         i = json_sibling(&e->doc, node, i + 1)) {
        struct slice name = json_raw(&e->doc, i);
        bool demands = slice_eq_str(name, "required") || slice_eq_str(name, "if") ||
                       slice_eq_str(name, "then") || slice_eq_str(name, "else");
        if (slice_eq_str(name, "description") && treatment == TREAT_DEFAULTS)
            json_member_cstr(&e->w, "description",
                             "Fields of a Topic, whose values complete new contracts. Schemas and "
                             "examples must be inline. Null withdraws a default.");
        else if (slice_eq_str(name, "description"))
            put_without_links(e, i + 1);
        else if (!demands || treatment < TREAT_TOPIC)
            edit_keyword(e, name, i + 1, treatment);
    }
    if (treatment == TREAT_TOPIC) {
        json_name(&e->w, "required");
        json_put_raw(&e->w, SLICE_LIT("[\"kind\",\"name\"]"));
    }
    json_end_object(&e->w);
}

static void put_definition(struct editing *e, const char *name, enum document_kind kind,
                           enum treatment treatment)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    document_describe(kind, false, &w);
    int rc = json_parse(&e->doc, bytes_slice(&text), NULL, NULL);
    ASSERT(rc == 0);
    json_name(&e->w, name);
    edit_subschema(e, 0, treatment);
    bytes_free(&text);
}

/* Unlike oneOf, conditions make an editor report only the errors of the document's own kind. */
static void put_choice_by_kind(struct editing *e)
{
    struct bytes names = {0};
    json_name(&e->w, "allOf");
    json_begin_array(&e->w);
    for (enum document_kind kind = 0; kind < DOCUMENT_KINDS; kind++) {
        const char *name = document_kind_name(kind);
        bytes_printf(&names, "%s\"%s\"", names.n ? "," : "", name);
        json_put_raw(&e->w,
                     slice_str(arena_printf(&e->arena,
                                            "{\"if\":{\"type\":\"object\",\"required\":[\"kind\"],"
                                            "\"properties\":{\"kind\":{\"const\":\"%s\"}}},"
                                            "\"then\":{\"$ref\":\"#/definitions/%s\"}}",
                                            name, name)));
    }
    json_end_array(&e->w);
    json_name(&e->w, "properties");
    json_put_raw(&e->w, slice_str(arena_printf(
                            &e->arena,
                            "{\"kind\":{\"description\":\"The kind of document.\",\"enum\":[%s]}}",
                            bytes_cstr(&names))));
    bytes_free(&names);
}

void editor_schema_write(struct bytes *out)
{
    static const enum treatment treatments[DOCUMENT_KINDS] = {
        [DOCUMENT_TOPIC] = TREAT_TOPIC, [DOCUMENT_POLICY] = TREAT_POLICY};
    struct editing e = {0};
    json_writer_init(&e.w, out);
    json_begin_object(&e.w);
    json_member_cstr(&e.w, "$schema", "http://json-schema.org/draft-07/schema#");
    json_member_cstr(&e.w, "title", "Writ document");
    json_name(&e.w, "type");
    json_put_raw(&e.w, SLICE_LIT("[\"object\",\"null\"]")); /* an empty document is skipped */
    json_name(&e.w, "required");
    json_put_raw(&e.w, SLICE_LIT("[\"kind\"]"));
    put_choice_by_kind(&e);
    json_name(&e.w, "definitions");
    json_begin_object(&e.w);
    for (enum document_kind kind = 0; kind < DOCUMENT_KINDS; kind++)
        put_definition(&e, document_kind_name(kind), kind, treatments[kind]);
    put_definition(&e, DEFAULTS_DEFINITION, DOCUMENT_TOPIC, TREAT_DEFAULTS);
    json_end_object(&e.w);
    json_end_object(&e.w);
    json_free(&e.doc);
    arena_free(&e.arena);
}
