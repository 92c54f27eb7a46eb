/* Access to the parts of a request: headers, query and body. */
#include "api/internal.h"

#include "base/codec.h"

struct slice api_header(const struct api_call *call, const char *lower_name)
{
    for (size_t i = 0; i < call->fields_n; i++)
        if (slice_eq_str(call->field[i].name, lower_name))
            return call->field[i].value;
    return SLICE_NULL;
}

struct slice api_query(struct api_ctx *x, const char *name)
{
    struct slice q = x->call->query;
    size_t want = strlen(name), from = 0;
    while (from < q.n) {
        size_t to = from;
        while (to < q.n && q.p[to] != '&')
            to++;
        struct slice pair = slice_of(q.p + from, to - from);
        from = to + 1;
        if (pair.n > want && memcmp(pair.p, name, want) == 0 && pair.p[want] == '=')
            return percent_decode(slice_of(pair.p + want + 1, pair.n - want - 1), true, x->arena);
    }
    return SLICE_NULL;
}

/* A group name is free text, so decode whatever http_path_clean left encoded. */
struct slice api_group_name(struct api_ctx *x)
{
    struct slice name = api_query(x, "group"); /* for names no path can hold: "", "..", NUL */
    return name.p ? name : percent_decode(x->param[0], false, x->arena);
}

struct slice api_user_name(struct api_ctx *x)
{
    struct slice name = api_query(x, "user"); /* for names no path can hold: "." or ".." */
    return name.p ? name : percent_decode(x->param[0], false, x->arena);
}

/* Rejects an unknown value, which would otherwise match nothing or be ignored. */
static bool choice_ok(struct api_ctx *x, const struct parameter *p)
{
    struct slice given = api_query(x, p->name);
    const char *nearest = "";
    unsigned least = UINT32_MAX;
    for (size_t i = 0; given.n && i < p->choices_n && least; i++) {
        unsigned d = text_distance(given, slice_str(p->choices[i]));
        if (d < least) {
            least = d;
            nearest = p->choices[i];
        }
    }
    if (!given.n || !least)
        return true;
    api_problem(x, 400, "query.invalid", "%s cannot be \"%.*s\"; did you mean \"%s\"?", p->name,
                (int)(given.n > 64 ? 64 : given.n), (const char *)given.p, nearest);
    return false;
}

bool api_choices_ok(struct api_ctx *x)
{
    for (const enum parameter_id *id = x->route->query; id && *id; id++) {
        const struct parameter *p = parameter_of(*id);
        if ((p->type == PARAMETER_CHOICE || p->type == PARAMETER_BOOL) && !choice_ok(x, p))
            return false;
    }
    return true;
}

bool api_query_value(struct api_ctx *x, enum parameter_id id, int64_t *out)
{
    struct slice text = api_query(x, parameter_of(id)->name);
    struct err err;
    if (!text.p || parameter_parse(id, text, out, &err) == 0)
        return true;
    api_problem(x, 400, "query.invalid", "%s", err.msg);
    return false;
}

bool api_query_times(struct api_ctx *x, int64_t *since_ms, int64_t *until_ms)
{
    return api_query_value(x, PARAM_SINCE, since_ms) && api_query_value(x, PARAM_UNTIL, until_ms);
}

bool api_reject_cursor(struct api_ctx *x)
{
    api_problem(x, 400, "query.invalid", "cursor must be a value returned by this API");
    return false;
}

bool api_page(struct api_ctx *x, int32_t *limit, struct slice *cursor)
{
    int64_t n = parameter_of(PARAM_LIMIT)->preset;
    bool ok = api_query_value(x, PARAM_LIMIT, &n);
    *limit = (int32_t)n;
    *cursor = api_query(x, "cursor");
    if (!cursor->n)
        *cursor = SLICE_NULL;
    return ok;
}

size_t api_page_start(const struct view *v, size_t from, size_t to,
                      struct slice (*name_at)(const struct view *v, size_t i), struct slice cursor,
                      struct slice prefix)
{
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        struct slice name = name_at(v, middle);
        if ((cursor.p && slice_cmp(name, cursor) <= 0) || slice_cmp(name, prefix) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

bool api_body(struct api_ctx *x, struct json_doc *doc)
{
    struct err err = {0};
    if (x->call->body.n == 0) {
        api_problem(x, 400, "body.missing", "this operation needs a JSON body");
        return false;
    }
    if (json_parse(doc, x->call->body, NULL, &err)) {
        api_problem(x, 400, "body.malformed", "the body is not valid JSON: %s", err.msg);
        return false;
    }
    if (json_type(doc, 0) != JSON_OBJECT) {
        api_problem(x, 400, "body.malformed", "the body must be a JSON object");
        return false;
    }
    return true;
}

bool api_known_members(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                       const char *const *names, size_t n)
{
    uint32_t i = json_first(doc, object);
    while (i != JSON_NONE) {
        struct slice name = json_string(doc, i, x->arena);
        size_t best = 0;
        unsigned best_distance = UINT32_MAX;
        for (size_t k = 0; k < n && best_distance; k++) {
            unsigned d = text_distance(name, slice_str(names[k]));
            if (d < best_distance) {
                best_distance = d;
                best = k;
            }
        }
        if (best_distance) {
            api_problem(x, 400, "field.unknown", "unknown member \"%.*s\"; did you mean \"%s\"?",
                        (int)(name.n > 64 ? 64 : name.n), (const char *)name.p, names[best]);
            return false;
        }
        i = json_sibling(doc, object, json_sibling(doc, object, i));
    }
    return true;
}
