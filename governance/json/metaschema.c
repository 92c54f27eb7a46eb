/* The metaschemas of the drafts, for schemas that refer to them. They are generated from one
 * table, which gives each keyword's drafts, its vocabulary and the schema of its value. */
#include "json/compile.h"

#include <stdio.h>

enum vocabulary {
    CORE = 1,
    APPLICATOR = 2,
    UNEVALUATED = 4,
    VALIDATION = 8,
    META = 16,
    CONTENT = 32,
    FORMAT = 64,
    OLD = 128,
    ALL = 255
};

/* "@" stands for the draft's reference to itself, and "~" for the name of its definitions
 * keyword. */
#define SCHEMA        "@"
#define LIST          "{\"$ref\":\"#/~/schemaArray\"}"
#define STRINGS       "{\"$ref\":\"#/~/stringArray\"}"
#define MAP           "{\"type\":\"object\",\"additionalProperties\":@}"
#define COUNT         "{\"$ref\":\"#/~/nonNegativeInteger\"}"
#define COUNT_0       "{\"$ref\":\"#/~/nonNegativeIntegerDefault0\"}"
#define COUNT_4       "{\"$ref\":\"#/~/positiveInteger\"}"
#define COUNT_40      "{\"$ref\":\"#/~/positiveIntegerDefault0\"}"
#define TYPE(t)       "{\"type\":\"" t "\"}"
#define TEXT(f)       "{\"type\":\"string\",\"format\":\"" f "\"}"
#define URI           TEXT("uri")
#define URI_REFERENCE TEXT("uri-reference")
#define OR_BOOL       "{\"anyOf\":[{\"type\":\"boolean\"},@]}"
#define EITHER        "{\"anyOf\":[@," LIST "]}"
#define SET           "{\"type\":\"array\",\"minItems\":1,\"uniqueItems\":true}"
#define DEPENDS       "{\"type\":\"object\",\"additionalProperties\":{\"anyOf\":[@," STRINGS "]}}"
#define ANCHOR        "{\"type\":\"string\",\"pattern\":\"^[A-Za-z_][-A-Za-z0-9._]*$\"}"
#define D4            JSON_DRAFT_4
#define D6            JSON_DRAFT_6
#define D7            JSON_DRAFT_7
#define D19           JSON_DRAFT_2019
#define D20           JSON_DRAFT_2020

static const struct {
    const char *name;
    uint8_t from, to, vocabulary;
    const char *value;
} keywords[] = {
    {"id", D4, D4, CORE, TYPE("string")},
    {"$id", D6, D7, CORE, URI_REFERENCE},
    {"$id", D19, D20, CORE,
     "{\"type\":\"string\",\"format\":\"uri-reference\",\"pattern\":\"^[^#]*#?$\"}"},
    {"$schema", D4, D4, CORE, TYPE("string")},
    {"$schema", D6, D20, CORE, URI},
    {"$ref", D4, D4, CORE, "{}"},
    {"$ref", D6, D20, CORE, URI_REFERENCE},
    {"$anchor", D19, D20, CORE, ANCHOR},
    {"$dynamicRef", D20, D20, CORE, URI_REFERENCE},
    {"$dynamicAnchor", D20, D20, CORE, ANCHOR},
    {"$recursiveRef", D19, D20, CORE, URI_REFERENCE},
    {"$recursiveAnchor", D19, D19, CORE, TYPE("boolean")},
    {"$recursiveAnchor", D20, D20, OLD, ANCHOR},
    {"$vocabulary", D19, D20, CORE,
     "{\"type\":\"object\",\"additionalProperties\":{\"type\":\"boolean\"}}"},
    {"$comment", D7, D20, CORE, TYPE("string")},
    {"$defs", D19, D20, CORE, MAP},
    {"definitions", D4, D7, CORE, MAP},
    {"definitions", D19, D20, OLD, MAP},
    {"dependencies", D4, D7, APPLICATOR, DEPENDS},
    {"dependencies", D19, D20, OLD, DEPENDS},
    {"title", D4, D20, META, TYPE("string")},
    {"description", D4, D20, META, TYPE("string")},
    {"default", D4, D20, META, "{}"},
    {"examples", D6, D20, META, TYPE("array")},
    {"deprecated", D19, D20, META, TYPE("boolean")},
    {"readOnly", D7, D20, META, TYPE("boolean")},
    {"writeOnly", D7, D20, META, TYPE("boolean")},
    {"format", D4, D20, FORMAT, TYPE("string")},
    {"contentMediaType", D7, D20, CONTENT, TYPE("string")},
    {"contentEncoding", D7, D20, CONTENT, TYPE("string")},
    {"contentSchema", D19, D20, CONTENT, SCHEMA},
    {"multipleOf", D4, D4, VALIDATION,
     "{\"type\":\"number\",\"minimum\":0,\"exclusiveMinimum\":true}"},
    {"multipleOf", D6, D20, VALIDATION, "{\"type\":\"number\",\"exclusiveMinimum\":0}"},
    {"maximum", D4, D20, VALIDATION, TYPE("number")},
    {"minimum", D4, D20, VALIDATION, TYPE("number")},
    {"exclusiveMaximum", D4, D4, VALIDATION, TYPE("boolean")},
    {"exclusiveMinimum", D4, D4, VALIDATION, TYPE("boolean")},
    {"exclusiveMaximum", D6, D20, VALIDATION, TYPE("number")},
    {"exclusiveMinimum", D6, D20, VALIDATION, TYPE("number")},
    {"maxLength", D4, D4, VALIDATION, COUNT_4},
    {"maxLength", D6, D20, VALIDATION, COUNT},
    {"minLength", D4, D4, VALIDATION, COUNT_40},
    {"minLength", D6, D20, VALIDATION, COUNT_0},
    {"pattern", D4, D20, VALIDATION, TEXT("regex")},
    {"maxItems", D4, D4, VALIDATION, COUNT_4},
    {"maxItems", D6, D20, VALIDATION, COUNT},
    {"minItems", D4, D4, VALIDATION, COUNT_40},
    {"minItems", D6, D20, VALIDATION, COUNT_0},
    {"uniqueItems", D4, D20, VALIDATION, TYPE("boolean")},
    {"maxContains", D19, D20, VALIDATION, COUNT},
    {"minContains", D19, D20, VALIDATION, COUNT},
    {"maxProperties", D4, D4, VALIDATION, COUNT_4},
    {"maxProperties", D6, D20, VALIDATION, COUNT},
    {"minProperties", D4, D4, VALIDATION, COUNT_40},
    {"minProperties", D6, D20, VALIDATION, COUNT_0},
    {"required", D4, D20, VALIDATION, STRINGS},
    {"dependentRequired", D19, D20, VALIDATION,
     "{\"type\":\"object\",\"additionalProperties\":" STRINGS "}"},
    {"const", D6, D20, VALIDATION, "{}"},
    {"enum", D4, D6, VALIDATION, SET},
    {"enum", D7, D20, VALIDATION, TYPE("array")},
    {"type", D4, D20, VALIDATION,
     "{\"anyOf\":[{\"$ref\":\"#/~/simpleTypes\"},{\"type\":\"array\",\"items\":{\"$ref\":"
     "\"#/~/simpleTypes\"},\"minItems\":1,\"uniqueItems\":true}]}"},
    {"items", D4, D19, APPLICATOR, EITHER},
    {"items", D20, D20, APPLICATOR, SCHEMA},
    {"prefixItems", D20, D20, APPLICATOR, LIST},
    {"additionalItems", D4, D4, APPLICATOR, OR_BOOL},
    {"additionalItems", D6, D19, APPLICATOR, SCHEMA},
    {"contains", D6, D20, APPLICATOR, SCHEMA},
    {"additionalProperties", D4, D4, APPLICATOR, OR_BOOL},
    {"additionalProperties", D6, D20, APPLICATOR, SCHEMA},
    {"properties", D4, D20, APPLICATOR, MAP},
    {"patternProperties", D4, D4, APPLICATOR, MAP},
    {"patternProperties", D6, D20, APPLICATOR,
     "{\"type\":\"object\",\"additionalProperties\":@,\"propertyNames\":{\"format\":\"regex\"}}"},
    {"propertyNames", D6, D20, APPLICATOR, SCHEMA},
    {"dependentSchemas", D19, D20, APPLICATOR, MAP},
    {"if", D7, D20, APPLICATOR, SCHEMA},
    {"then", D7, D20, APPLICATOR, SCHEMA},
    {"else", D7, D20, APPLICATOR, SCHEMA},
    {"allOf", D4, D20, APPLICATOR, LIST},
    {"anyOf", D4, D20, APPLICATOR, LIST},
    {"oneOf", D4, D20, APPLICATOR, LIST},
    {"not", D4, D20, APPLICATOR, SCHEMA},
    {"unevaluatedItems", D19, D19, APPLICATOR, SCHEMA},
    {"unevaluatedProperties", D19, D19, APPLICATOR, SCHEMA},
    {"unevaluatedItems", D20, D20, UNEVALUATED, SCHEMA},
    {"unevaluatedProperties", D20, D20, UNEVALUATED, SCHEMA},
};

static const char definitions[] =
    "{\"anchorString\":" ANCHOR ",\"uriString\":" URI ",\"uriReferenceString\":" URI_REFERENCE ","
    "\"schemaArray\":{\"type\":\"array\",\"minItems\":1,\"items\":@},"
    "\"nonNegativeInteger\":{\"type\":\"integer\",\"minimum\":0},"
    "\"nonNegativeIntegerDefault0\":{\"type\":\"integer\",\"minimum\":0,\"default\":0},"
    "\"simpleTypes\":{\"enum\":[\"array\",\"boolean\",\"integer\",\"null\",\"number\",\"object\","
    "\"string\"]},"
    "\"stringArray\":{\"type\":\"array\",\"items\":{\"type\":\"string\"},\"uniqueItems\":true}}";
static const char definitions_4[] =
    "{\"schemaArray\":{\"type\":\"array\",\"minItems\":1,\"items\":@},"
    "\"positiveInteger\":{\"type\":\"integer\",\"minimum\":0},"
    "\"positiveIntegerDefault0\":{\"type\":\"integer\",\"minimum\":0,\"default\":0},"
    "\"simpleTypes\":{\"enum\":[\"array\",\"boolean\",\"integer\",\"null\",\"number\",\"object\","
    "\"string\"]},"
    "\"stringArray\":{\"type\":\"array\",\"items\":{\"type\":\"string\"},\"minItems\":1,"
    "\"uniqueItems\":true}}";

/* Returns the draft that the URI (without fragment) names, or 0 for none, and sets its
 * vocabulary. */
static enum json_dialect known_uri(struct slice uri, enum vocabulary *vocabulary)
{
    static const struct {
        const char *name;
        enum vocabulary vocabulary;
    } parts[] = {{"core", CORE},
                 {"applicator", APPLICATOR},
                 {"unevaluated", UNEVALUATED},
                 {"validation", VALIDATION},
                 {"meta-data", META},
                 {"content", CONTENT},
                 {"format", FORMAT},
                 {"format-annotation", FORMAT},
                 {"format-assertion", FORMAT}};
    *vocabulary = ALL;
    if (dialect_of(uri) != JSON_DIALECT_DEFAULT)
        return dialect_of(uri);
    for (enum json_dialect d = D19; d <= D20; d++) {
        for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
            char name[96];
            (void)snprintf(name, sizeof name, "https://json-schema.org/draft/%s/meta/%s",
                           d == D19 ? "2019-09" : "2020-12", parts[i].name);
            *vocabulary = parts[i].vocabulary;
            if (slice_eq_str(uri, name))
                return d;
        }
    }
    return JSON_DIALECT_DEFAULT;
}

static void add_value(struct bytes *out, const char *value, enum json_dialect d)
{
    for (; *value != '\0'; value++) {
        if (*value == '@')
            bytes_add_str(out, d == D20   ? "{\"$dynamicRef\":\"#meta\"}"
                               : d == D19 ? "{\"$recursiveRef\":\"#\"}"
                                          : "{\"$ref\":\"#\"}");
        else if (*value == '~')
            bytes_add_str(out, d >= D19 ? "$defs" : "definitions");
        else
            bytes_add_u8(out, (uint8_t)*value);
    }
}

static void write(struct bytes *out, struct slice uri, enum json_dialect d,
                  enum vocabulary vocabulary)
{
    static const char *const schema[] = {[D4] = "http://json-schema.org/draft-04/schema#",
                                         [D6] = "http://json-schema.org/draft-06/schema#",
                                         [D7] = "http://json-schema.org/draft-07/schema#",
                                         [D19] = "https://json-schema.org/draft/2019-09/schema",
                                         [D20] = "https://json-schema.org/draft/2020-12/schema"};
    bytes_printf(out, "{\"$schema\":\"%s\",\"%s\":\"%.*s\",\"type\":%s,", schema[d],
                 d == D4 ? "id" : "$id", SLICE_FMT(uri),
                 d == D4 ? "\"object\"" : "[\"object\",\"boolean\"]");
    if (d == D4)
        bytes_add_str(out, "\"dependencies\":{\"exclusiveMaximum\":[\"maximum\"],"
                           "\"exclusiveMinimum\":[\"minimum\"]},");
    else if (d >= D19)
        bytes_add_str(out,
                      d == D19 ? "\"$recursiveAnchor\":true," : "\"$dynamicAnchor\":\"meta\",");
    add_value(out, "\"~\":", d);
    add_value(out, d == D4 ? definitions_4 : definitions, d);
    bytes_add_str(out, ",\"properties\":{");
    bool first = true;
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++) {
        if (d < keywords[i].from || d > keywords[i].to || !(keywords[i].vocabulary & vocabulary))
            continue;
        bytes_printf(out, "%s\"%s\":", first ? "" : ",", keywords[i].name);
        add_value(out, keywords[i].value, d);
        first = false;
    }
    bytes_add_str(out, "}}");
}

bool metaschema_text(struct slice uri, struct arena *a, struct slice *text)
{
    enum vocabulary vocabulary;
    enum json_dialect d = known_uri(uri, &vocabulary);
    if (d == JSON_DIALECT_DEFAULT)
        return false;
    struct bytes out = {0};
    write(&out, uri, d, vocabulary);
    *text = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return true;
}

const char *keyword_name(size_t i)
{
    return i < sizeof keywords / sizeof *keywords ? keywords[i].name : NULL;
}

bool keyword_known(struct slice name, enum json_dialect d, enum json_dialect *newer)
{
    enum json_dialect from = JSON_DIALECT_DEFAULT;
    bool known = false, asserts = false;
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++) {
        if (!slice_eq_str(name, keywords[i].name))
            continue;
        known = true;
        if (keywords[i].from <= d) /* older keywords still work, or are annotations */
            return true;
        from = keywords[i].from;
        asserts |= (keywords[i].vocabulary & (APPLICATOR | UNEVALUATED | VALIDATION)) != 0;
    }
    *newer = asserts ? from : JSON_DIALECT_DEFAULT;
    return known;
}
