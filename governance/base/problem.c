#include "base/problem.h"

#include "base/json_read.h"

#include <string.h>

bool problem_is_transient(const char *code)
{
    static const struct {
        const char *code;
        enum { RETRY_NO, RETRY_LATER, RETRY_SAME_KEY } retry;
    } problems[] = {
#define PROBLEM(code, retry, ...) {code, RETRY_##retry},
#include "base/problems.def"
#undef PROBLEM
    };
    for (size_t i = 0; i < sizeof problems / sizeof problems[0]; i++)
        if (strcmp(problems[i].code, code) == 0)
            return problems[i].retry == RETRY_LATER;
    return false;
}

static bool object_has_code(const struct json_doc *doc, uint32_t object, const char *code)
{
    return json_string_is(doc, json_find(doc, object, "code"), slice_str(code));
}

bool problem_has_code(struct slice response, const char *code)
{
    struct json_doc doc = {0};
    bool found = false;
    if (json_parse(&doc, response, NULL, NULL) == 0) {
        found = object_has_code(&doc, 0, code);
        JSON_EACH (i, &doc, json_find(&doc, 0, "errors"))
            found |= object_has_code(&doc, i, code);
    }
    json_free(&doc);
    return found;
}
