#include "json/extensible.h"

#include "base/mem.h"
#include "json/internal.h"

uint32_t json_extensible_value(const struct json_doc *doc, uint32_t item)
{
    return json_type(doc, item) == JSON_OBJECT ? json_get(doc, item, "value") : item;
}

uint32_t json_extensible_list(const struct json_doc *doc, uint32_t subschema)
{
    if (json_type(doc, subschema) != JSON_OBJECT)
        return JSON_NONE;
    uint32_t list = json_get(doc, subschema, "x-extensible-enum");
    uint32_t first = json_first_item(doc, list);
    if (first == JSON_NONE || json_get(doc, subschema, "enum") != JSON_NONE)
        return JSON_NONE;
    for (uint32_t item = first; item != JSON_NONE; item = json_sibling(doc, list, item)) {
        uint32_t value = json_extensible_value(doc, item);
        if (value == JSON_NONE || json_type(doc, value) >= JSON_ARRAY)
            return JSON_NONE;
    }
    return list;
}

bool json_program_is_extensible(const struct json_program *program)
{
    for (uint32_t i = 0; i < program->rules_n; i++)
        if (program->rules[i].is_extensible)
            return true;
    return false;
}

void json_program_open_lists(const struct json_program *program, struct json_program *out)
{
    *out = *program;
    out->rules = mem_zalloc(program->rules_n, sizeof *out->rules);
    memcpy(out->rules, program->rules, program->rules_n * sizeof *out->rules);
    for (struct rule *r = out->rules; r < out->rules + out->rules_n; r++) {
        if (!r->is_extensible)
            continue;
        /* A new value has one of the types that the list has. */
        uint8_t listed = r->values->types;
        r->types &= listed & TYPE_NUMBER ? listed | TYPE_INTEGER : listed;
        r->values = NULL;
        out->plain_of = NULL; /* the fast path has its own copies of the lists */
    }
}
