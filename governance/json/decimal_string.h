/* A decimal that is written as a string, as Python and Java do: "-12.50", "1.5E-7", "1E+3". A
 * subschema describes one if it has "format": "decimal" and one of these patterns. The format alone
 * is not enough, because stored contracts may have rules that read such a field as a string. */
#ifndef JSON_DECIMAL_STRING_H
#define JSON_DECIMAL_STRING_H

#include "base/json_read.h"

#define DECIMAL_SYNTAX            "^-?((0|[1-9][0-9]*)(\\.[0-9]+)?|(0|[1-9](\\.[0-9]+)?)E[+-][1-9][0-9]*)$"
#define DECIMAL_OR_SPECIAL_SYNTAX "^-?([0-9]+(\\.[0-9]+)?(E[+-][0-9]+)?|Infinity|s?NaN)$"

static inline bool json_is_decimal_string(const struct json_doc *doc, uint32_t schema)
{
    if (!json_string_is(doc, json_find(doc, schema, "format"), SLICE_LIT("decimal")))
        return false;
    uint32_t pattern = json_find(doc, schema, "pattern");
    return json_string_is(doc, pattern, SLICE_LIT(DECIMAL_SYNTAX)) ||
           json_string_is(doc, pattern, SLICE_LIT(DECIMAL_OR_SPECIAL_SYNTAX));
}

#endif
