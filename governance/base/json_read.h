/* Reads responses of other releases, in which any member may be absent or of another type. */
#ifndef BASE_JSON_READ_H
#define BASE_JSON_READ_H

#include "base/json.h"

/* Visits the elements of `array`, or nothing if it is no array. */
#define JSON_EACH(item, doc, array)                                                                \
    for (uint32_t item##_list = (array), (item) = json_first_item(doc, item##_list);               \
         (item) != JSON_NONE; (item) = json_sibling(doc, item##_list, item))

/* Like json_get, but returns JSON_NONE if `object` is no object. */
static inline uint32_t json_find(const struct json_doc *doc, uint32_t object, const char *name)
{
    return json_type(doc, object) == JSON_OBJECT ? json_get(doc, object, name) : JSON_NONE;
}

/* True for an absent value, null, "", [] and {}. */
static inline bool json_is_empty(const struct json_doc *doc, uint32_t i)
{
    enum json_type type = json_type(doc, i);
    return type == JSON_NULL || (type == JSON_STRING && !doc->node[i].length) ||
           (type >= JSON_ARRAY && !doc->node[i].count);
}

/* Returns "" unless the member is a string. */
static inline const char *json_get_cstr(const struct json_doc *doc, uint32_t object,
                                        const char *name, struct arena *a)
{
    uint32_t value = json_find(doc, object, name);
    return json_type(doc, value) == JSON_STRING ? json_cstr(doc, value, a) : "";
}

#endif
