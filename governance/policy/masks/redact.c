#include "policy/masks/redact.h"

#include "base/field_path.h"
#include "cel/cel.h"
#include "policy/rules/rule_programs.h"

#include <stdio.h>

enum { INDEX_MAX = 99999 }; /* a larger number may be a key that is out of place */

/* ---- paths ---- */

/* Returns the type that the step leads to, or NULL if that is unknown. */
static const struct cel_type *descend(const struct cel_type *t, struct slice name, bool *declared)
{
    const struct cel_field *f = t && t->kind == CEL_MESSAGE ? cel_type_field(t, name) : NULL;
    bool is_list = t && t->kind == CEL_LIST;
    *declared = f || (is_list && slice_to_int(name, INDEX_MAX) >= 0);
    if (f)
        return f->type;
    return is_list || (t && t->kind == CEL_MAP) ? t->element : NULL;
}

static void redact_path(struct verdict *v, const struct cel_type *t)
{
    char out[sizeof v->path] = "";
    size_t n = 0;
    for (struct slice rest = slice_str(v->path); rest.n && n < sizeof out;) {
        struct slice step = field_path_step(rest), name = slice_from(step, 1);
        bool declared;
        t = descend(t, name, &declared);
        n += (size_t)snprintf(out + n, sizeof out - n, "/%.*s",
                              SLICE_FMT(declared ? name : SLICE_LIT("*")));
        rest = slice_from(rest, step.n);
    }
    memcpy(v->path, out, sizeof out);
}

/* ---- details ---- */

/* The keywords of JSON Schema whose messages quote only the schema. */
static bool quotes_only_schema(const struct verdict *v, enum schema_format format)
{
    static const char keywords[][20] = {"type",
                                        "enum",
                                        "const",
                                        "minimum",
                                        "maximum",
                                        "multipleOf",
                                        "minLength",
                                        "maxLength",
                                        "exclusiveMinimum",
                                        "exclusiveMaximum",
                                        "pattern",
                                        "format",
                                        "required",
                                        "minProperties",
                                        "maxProperties",
                                        "items",
                                        "minItems",
                                        "maxItems",
                                        "uniqueItems",
                                        "dependentRequired",
                                        "contains",
                                        "maxContains",
                                        "not",
                                        "anyOf",
                                        "oneOf"};
    struct slice keyword = slice_str(v->rule);
    if ((format != SCHEMA_JSON && format != SCHEMA_MSGPACK) ||
        !slice_take(&keyword, "value.schema#"))
        return false;
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
        if (slice_eq_str(keyword, keywords[i]))
            return true;
    return false;
}

/* CEL's errors never quote the record. Only a message that a rule has computed can. */
static void redact_rule(struct verdict *v, const struct cel_type *root)
{
    v->detail[verdict_public_detail(v).n] = '\0';
    v->private_at = 0;
    if (slice_starts(slice_str(v->rule), SLICE_LIT(RULE_OPTIONS_ID "#")))
        redact_path(v, root); /* other rules take their path from their expression */
}

/* These concern the connection, the key, the time or the signature, or name what is missing. A
 * code that is not listed is redacted. */
static bool ignores_content(enum verdict_code code)
{
    return (code >= VERDICT_TOPIC_UNKNOWN && code <= VERDICT_HEADER_MISSING) ||
           (code >= VERDICT_SIGNATURE_MISSING && code <= VERDICT_ACCESS_DENIED) ||
           code == VERDICT_SCHEMA_MISSING || code == VERDICT_SCHEMA_WRONG_SUBJECT ||
           code == VERDICT_SCHEMA_RETIRED || code == VERDICT_TOPIC_LINKED ||
           code == VERDICT_RECORD_MASKED;
}

void verdict_redact(struct verdict *v, enum schema_format format, const struct cel_type *root)
{
    if (ignores_content(v->code))
        return;
    if (verdict_is_of_rule(v->code)) {
        redact_rule(v, root);
        return;
    }
    if (v->code == VERDICT_PAYLOAD_INVALID || v->code == VERDICT_PAYLOAD_MALFORMED)
        redact_path(v, root);
    if (v->code != VERDICT_PAYLOAD_INVALID || !quotes_only_schema(v, format))
        (void)snprintf(v->detail, sizeof v->detail, "%s", verdict_cause(v->code));
}
