/* Reads the guards that a request accepts. */
#include "api/internal.h"

bool api_take_guards(struct api_ctx *x, const struct json_doc *doc, uint32_t list,
                     struct request *r)
{
    if (list == JSON_NONE)
        return true;
    if (json_type(doc, list) != JSON_ARRAY) {
        api_problem(x, 400, "value.invalid", "\"accept\" must be an array of guard names");
        return false;
    }
    uint32_t n = doc->node[list].count;
    r->accept.item = arena_zalloc(&r->arena, n ? n : 1, sizeof *r->accept.item);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        if (json_type(doc, i) != JSON_STRING) {
            api_problem(x, 400, "value.invalid", "\"accept\" must hold strings");
            return false;
        }
        r->accept.item[r->accept.n++] = arena_copy(&r->arena, json_string(doc, i, x->arena));
    }
    return true;
}
