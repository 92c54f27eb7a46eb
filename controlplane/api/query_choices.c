/* Query parameters that take one of a fixed set of values. */
#include "api/internal.h"

#include "base/codec.h"
#include "policy/verdict.h"

#include <stdio.h>

const char *const *api_words(const char *parameter, size_t *n)
{
#define CODE(symbol, code, cause, remedy) code,
    static const char *const codes[] = {VERDICT_CODES(CODE)};
#undef CODE
    static const char *const orders[] = {"asc", "desc"};
    static const char *const scopes[] = {"node"};
    static const char *const modes[] = {"enforce", "quarantine", "shadow", "off", "internal"};
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    static const char *const purposes[] = {"backup"};
    static const char *const booleans[] = {"true", "false"};
    static const struct {
        const char *name;
        const char *const *word;
        size_t n;
    } parameters[] = {
        {"code", codes, sizeof codes / sizeof codes[0]},
        {"order", orders, 2},
        {"scope", scopes, 1},
        {"level", levels, 4},
        {"purpose", purposes, 1},
        {"mode", modes, sizeof modes / sizeof modes[0]},
        {"unclean", booleans, 2},
        {"operation", access_operation_names, ACCESS_OPERATIONS_N},
        {"resource", access_resource_names, ACCESS_RESOURCES_N},
        {"history", booleans, 2},
        {"derived", booleans, 2},
        {"own", booleans, 2},
        {"series", booleans, 2},
        {"observed", booleans, 2},
        {"force", booleans, 2},
    };
    for (size_t i = 0; i < sizeof parameters / sizeof parameters[0]; i++)
        if (strcmp(parameters[i].name, parameter) == 0) {
            *n = parameters[i].n;
            return parameters[i].word;
        }
    *n = 0;
    return NULL;
}

/* Rejects an unknown value, which would otherwise match nothing or be ignored. */
static bool check_words(struct api_ctx *x, const char *name)
{
    size_t n;
    const char *const *words = api_words(name, &n);
    struct slice given = n ? api_query(x, name) : SLICE_NULL;
    const char *nearest = "";
    unsigned least = UINT32_MAX;
    for (size_t i = 0; given.p && i < n && least; i++) {
        unsigned d = text_distance(given, slice_str(words[i]));
        if (d < least) {
            least = d;
            nearest = words[i];
        }
    }
    if (!given.n || !least)
        return true;
    api_problem(x, 400, "query.invalid", "%s cannot be \"%.*s\"; did you mean \"%s\"?", name,
                (int)(given.n > 64 ? 64 : given.n), (const char *)given.p, nearest);
    return false;
}
bool api_query_ok(struct api_ctx *x, const char *names)
{
    char name[32];
    for (const char *p = names; p && *p;) {
        size_t n = strcspn(p, " ");
        snprintf(name, sizeof name, "%.*s", (int)n, p);
        if (!check_words(x, name))
            return false;
        p += n + (p[n] == ' ');
    }
    return true;
}
