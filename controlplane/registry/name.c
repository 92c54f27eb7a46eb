/* Subject names. A name in the default context is written as is, and others as ":.context:name".
 * A path under /contexts/{context} supplies the context for unqualified names. */
#include "registry/internal.h"

#include "base/codec.h"

/* ":.dev:", ".dev" and "dev" are equivalent. "." and "" mean the default context. */
static struct slice context_name(struct slice s)
{
    if (s.n && s.p[0] == ':')
        s = slice_from(s, 1);
    if (s.n && s.p[s.n - 1] == ':')
        s.n--;
    if (s.n && s.p[0] == '.')
        s = slice_from(s, 1);
    return s.n ? s : SLICE_LIT("");
}

struct registry_name registry_name_parse(struct slice path_context, struct slice text)
{
    struct registry_name out = {.context = context_name(path_context), .name = text};
    if (slice_starts(text, SLICE_LIT(":*:"))) {
        out.anywhere = true;
        out.name = slice_from(text, 3);
    } else if (slice_starts(text, SLICE_LIT(":."))) {
        const uint8_t *end = memchr(text.p + 2, ':', text.n - 2);
        size_t n = end ? (size_t)(end - text.p) : text.n;
        out.context = context_name(slice_of(text.p, n));
        out.name = end ? slice_from(text, n + 1) : SLICE_LIT("");
    }
    return out;
}

struct slice registry_name_text(struct slice context, struct slice name, struct arena *a)
{
    if (!context.n)
        return name;
    return slice_str(arena_printf(a, ":.%.*s:%.*s", SLICE_FMT(context), SLICE_FMT(name)));
}

bool registry_sees(const struct registry_ctx *x, const struct view_subject *s)
{
    return !x->call->sees ||
           x->call->sees(x->call->sees_arg, registry_name_text(s->context, s->name, x->arena));
}

struct slice registry_subject_name(const struct registry_call *call, struct arena *a)
{
    struct registry_name n = registry_name_parse(call->context, call->param[0]);
    return registry_name_text(n.context, n.name, a);
}

static void follow_alias(const struct view *v, struct registry_call *call, struct registry_name n,
                         struct arena *a)
{
    const struct view_subject *s = n.name.n ? view_subject_by_name(v, n.context, n.name) : NULL;
    struct json_doc doc = {0};
    bool is_key;
    if (s && !s->versions_n && s->config.n && !view_subject_topic(v, n.context, n.name, &is_key) &&
        json_parse(&doc, s->config, NULL, NULL) == 0) {
        uint32_t alias = json_get(&doc, 0, "alias");
        if (json_type(&doc, alias) == JSON_STRING && json_raw(&doc, alias).n) {
            call->context = n.context.n ? n.context : SLICE_NULL;
            call->param[0] = arena_copy(a, json_string(&doc, alias, a));
        }
    }
    json_free(&doc);
}

void registry_redirect(const struct view *v, struct registry_call *call, struct arena *a)
{
    static const char *const paths[] = {
#define REGISTRY_ROUTE(operation, method, path, ...) [REGISTRY_##operation] = method " " path,
#include "registry/routes.def"
#undef REGISTRY_ROUTE
    };
    const char *route = paths[call->operation];
    struct registry_name n = registry_name_parse(call->context, call->param[0]);
    if (strstr(route, " /config") || strstr(route, " /mode")) {
        if (slice_eq_str(n.name.n ? n.name : n.context, REGISTRY_GLOBAL) &&
            (!n.name.n || !n.context.n))
            call->context = call->param[0] = SLICE_NULL;
    } else if (strstr(route, "/subjects/{subject}") && !strstr(route, "DELETE ")) {
        follow_alias(v, call, n, a);
    }
}

/* Control characters are rejected because names appear in logs and on terminals. */
static bool is_name(struct slice s)
{
    bool good = s.n <= REGISTRY_SUBJECT_MAX_BYTES && utf8_valid(s);
    for (size_t i = 0; i < s.n; i++)
        good &= s.p[i] >= 0x20 && s.p[i] != 0x7f;
    return good;
}

bool registry_subject(struct registry_ctx *x, struct registry_name *out)
{
    *out = registry_name_parse(x->call->context, x->call->param[0]);
    bool context_good =
        is_name(out->context) && out->context.n <= 249 && !slice_find(out->context, ':');
    if (is_name(out->name) && context_good && !out->anywhere)
        return true;
    registry_fail(x, SUBJECT_WRONG,
                  "Invalid subject name: it must have at most %d bytes of UTF-8 without control "
                  "characters, and the context must not contain a colon",
                  REGISTRY_SUBJECT_MAX_BYTES);
    return false;
}
