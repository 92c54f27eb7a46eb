/* A mistake blocks a contract, so each rule here needs more evidence than a warning of lint.c. */
#include "json/mistakes.h"

#include "base/check.h"
#include "json/compile.h"

enum {
    VALUE_BOOLEAN = 1 << JSON_TRUE | 1 << JSON_FALSE,
    VALUE_STRING = 1 << JSON_STRING,
    VALUE_LIMIT = 1 << JSON_NUMBER | VALUE_STRING, /* a number may be in quotes */
    VALUE_ARRAY = 1 << JSON_ARRAY,
    VALUE_OBJECT = 1 << JSON_OBJECT,
    VALUE_CONTAINER = VALUE_OBJECT | VALUE_ARRAY,
    LONG_KEYWORD_BYTES = 16, /* a keyword that no other word resembles by chance */
};

/* The keywords that reject values, by the types of value that a misspelling of them would have. */
static const struct {
    unsigned types;
    const char *names[16];
} checking_keywords[] = {
    {VALUE_STRING, {"$ref", "$dynamicRef", "$recursiveRef", "pattern", "format"}},
    {VALUE_STRING | VALUE_ARRAY, {"type", "required"}},
    {VALUE_ARRAY, {"enum"}},
    {VALUE_BOOLEAN, {"uniqueItems"}},
    {VALUE_BOOLEAN | VALUE_LIMIT | VALUE_CONTAINER, {"const"}},
    {VALUE_LIMIT,
     {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "minLength",
      "maxLength", "minItems", "maxItems", "minContains", "maxContains", "minProperties",
      "maxProperties"}},
    {VALUE_CONTAINER,
     {"properties", "patternProperties", "propertyNames", "dependencies", "dependentRequired",
      "dependentSchemas", "items", "prefixItems", "allOf", "anyOf", "oneOf"}},
    {VALUE_OBJECT, {"contains", "not", "if", "then"}},
    {VALUE_CONTAINER | VALUE_BOOLEAN,
     {"additionalProperties", "additionalItems", "unevaluatedProperties", "unevaluatedItems",
      "else"}},
};

/* 0: the keyword rejects nothing. */
static unsigned value_types_of(const char *keyword)
{
    for (size_t i = 0; i < sizeof checking_keywords / sizeof *checking_keywords; i++)
        for (const char *const *name = checking_keywords[i].names; *name != NULL; name++)
            if (strcmp(*name, keyword) == 0)
                return checking_keywords[i].types;
    return 0;
}

/* By convention, these prefixes mark a member that is meant for another program. */
static bool is_extension(struct slice name)
{
    return slice_starts(name, SLICE_LIT("x-")) || slice_starts(name, SLICE_LIT("_")) ||
           slice_starts(name, SLICE_LIT("@"));
}

static void add_mistake(struct compiler *c, uint32_t node, const char *message)
{
    struct json_program *p = c->program;
    struct json_mistakes *m = &p->mistakes;
    if (m->n == JSON_MISTAKES_MAX) {
        m->omitted++;
        return;
    }
    if (m->item == NULL)
        m->item = arena_zalloc(&p->arena, JSON_MISTAKES_MAX, sizeof *m->item);
    bytes_clear(&c->text);
    json_pointer(&c->documents[0].doc, node, &c->text);
    m->item[m->n++] = (struct json_warning){
        .path = c->text.n > 0 ? arena_copy(&p->arena, bytes_slice(&c->text)) : SLICE_LIT(""),
        .message = arena_copy(&p->arena, slice_str(message)),
    };
}

/* The member is a misspelling if the keyword checks something and could have the member's value.
 * Three edits are evidence only with a subschema or a long keyword: maxBytes is not maxItems. A
 * string beside the keyword itself, such as "Type" beside "type", is another program's. */
void mistakes_check_member(struct compiler *c, const struct place *at, uint32_t value,
                           const char *keyword, unsigned edits)
{
    ASSERT(at->document == 0 && at->doc->node[value - 1].is_name);
    const unsigned type = 1U << json_type(at->doc, value);
    if (!(type & value_types_of(keyword)) || is_extension(json_raw(at->doc, value - 1)))
        return;
    if (edits > 2 && !(type & VALUE_CONTAINER) && strlen(keyword) < LONG_KEYWORD_BYTES)
        return;
    if (type == VALUE_STRING && compile_charge(c, at->doc->node[at->node].count) &&
        json_get(at->doc, at->node, keyword) != JSON_NONE)
        return;
    add_mistake(c, value,
                arena_printf(&c->arena, "is not a keyword and checks nothing; did you mean \"%s\"?",
                             keyword));
}

static bool has_unused_definition(const struct document *d, uint32_t list)
{
    if (json_type(&d->doc, list) != JSON_OBJECT)
        return false;
    for (uint32_t i = json_first(&d->doc, list); i != JSON_NONE;
         i = json_sibling(&d->doc, list, i + 1))
        if (d->rule_of[i + 1] == RULE_NONE)
            return true;
    return false;
}

static bool has_unknown_keyword(const struct json_doc *doc)
{
    for (uint32_t i = json_first(doc, 0); i != JSON_NONE; i = json_sibling(doc, 0, i + 1)) {
        const struct slice name = json_raw(doc, i);
        enum json_dialect newer;
        if (!is_extension(name) && !keyword_known(name, JSON_DRAFT_2020, &newer) &&
            !lint_is_customary(name))
            return true;
    }
    return false;
}

/* A schema such as {} or {"type": "object"} is meant to check little. The root schema is missing
 * only if the text has something else that was meant to apply. */
void mistakes_check_root(struct compiler *c, unsigned open_types)
{
    const struct document *d = &c->documents[0];
    const struct rule *root = &c->program->rules[c->program->root];
    if (json_type(&d->doc, 0) != JSON_OBJECT || root->ops_n > 0)
        return;
    const bool accepts_any = open_types == TYPE_ANY;
    if (!accepts_any && (root->types != TYPE_OBJECT || open_types != TYPE_OBJECT))
        return;
    const char *what = accepts_any ? "value" : "object";
    if (has_unused_definition(d, json_get(&d->doc, 0, "$defs")) ||
        has_unused_definition(d, json_get(&d->doc, 0, "definitions")))
        add_mistake(c, 0,
                    arena_printf(&c->arena,
                                 "accepts any %s, because its root uses none of its definitions; "
                                 "add a \"$ref\" there",
                                 what));
    else if (accepts_any && c->program->mistakes.n == 0 && has_unknown_keyword(&d->doc))
        add_mistake(c, 0,
                    "accepts any value, because the members of its root are not keywords; describe "
                    "the value there, with \"type\" and \"properties\"");
}

const struct json_mistakes *json_program_mistakes(const struct json_program *program)
{
    return &program->mistakes;
}
