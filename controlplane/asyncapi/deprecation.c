/* How the document shows a deprecated topic. An import reads only the field in x-writ. */
#include "asyncapi/internal.h"

#include "base/json_write.h"
#include "policy/deprecation.h"

void asyncapi_put_deprecation(struct json_writer *w, const struct contract *k,
                              const struct json_doc *deprecations)
{
    if (!contract_is_deprecated(k))
        return;
    json_name(w, "x-writ-deprecated");
    for (uint32_t i = deprecations ? json_first(deprecations, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(deprecations, 0, i)) {
        if (json_string_is(deprecations, json_get(deprecations, i, "topic"), k->name)) {
            json_put_raw(w, json_raw(deprecations, json_get(deprecations, i, "deprecated")));
            return;
        }
    }
    json_begin_object(w);
    deprecation_put_members(w, k);
    json_end_object(w);
}

void asyncapi_put_deprecation_summary(struct json_writer *w, const struct contract *k)
{
    if (!contract_is_deprecated(k))
        return;
    struct arena a;
    arena_init(&a, 0);
    json_member_cstr(w, "summary", arena_printf(&a, "The topic is %s.", deprecation_text(k, &a)));
    arena_free(&a);
}
