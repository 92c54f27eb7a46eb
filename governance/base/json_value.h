/* Typed access to JSON values that may be absent or of another type. */
#ifndef BASE_JSON_VALUE_H
#define BASE_JSON_VALUE_H

#include "base/json.h"

/* Like json_string, but returns SLICE_NULL unless the node is a string. */
static inline struct slice json_string_or_null(const struct json_doc *doc, uint32_t i,
                                               struct arena *a)
{
    return json_type(doc, i) == JSON_STRING ? json_string(doc, i, a) : SLICE_NULL;
}

/* Returns SLICE_NULL unless the member is a string. */
static inline struct slice json_get_string(const struct json_doc *doc, uint32_t object,
                                           const char *name, struct arena *a)
{
    return json_string_or_null(doc, json_get(doc, object, name), a);
}

/* Returns "" unless the member is a string. */
static inline struct slice json_get_text(const struct json_doc *doc, uint32_t object,
                                         const char *name, struct arena *a)
{
    uint32_t i = json_get(doc, object, name);
    return json_type(doc, i) == JSON_STRING ? json_string(doc, i, a) : SLICE_LIT("");
}

#endif
