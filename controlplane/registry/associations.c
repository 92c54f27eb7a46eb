/* Lists the subjects associated with each topic, derived from the topics themselves. Newer
 * serializers request this instead of constructing the name "<topic>-value". */
#include "registry/internal.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "catalogue/schemas/record_subjects.h"

static bool wants(const struct registry_ctx *x, const char *parameter, const char *value)
{
    struct slice first = registry_query(x, parameter, 0);
    for (size_t i = 0; first.n; i++) {
        struct slice one = registry_query(x, parameter, i);
        if (!one.p)
            return false;
        if (slice_eq_nocase(one, slice_str(value)))
            return true;
    }
    return true;
}

static void put(struct registry_ctx *x, struct json_writer *w, const struct view_topic *t,
                bool is_key, struct registry_page *page)
{
    /* A serializer would use the associated subject instead of the record's name. */
    if (!is_key && contract_lists_types(t->contract))
        return;
    const char *type = is_key ? "key" : "value";
    struct slice name = slice_str(arena_printf(x->arena, "%.*s-%s", SLICE_FMT(t->name), type));
    const struct view_subject *s = view_subject_by_name(x->view, SLICE_LIT(""), name);
    bool of_key;
    const char *lifecycle =
        view_subject_topic(x->view, SLICE_LIT(""), name, &of_key) ? "STRONG" : "WEAK";
    if (!s || !s->living_n || !registry_sees(x, s) || !wants(x, "associationType", type) ||
        !wants(x, "lifecycle", lifecycle) || !registry_page_take(page))
        return;
    struct bytes id = {0};
    base64url_add(&id, slice_of(t->id.bytes, sizeof t->id.bytes));
    json_begin_object(w);
    json_member_string(w, "subject", name);
    json_member_string(w, "resourceName", t->name);
    json_member_string(w, "resourceNamespace", x->view->cluster_id);
    json_member_string(w, "resourceId", bytes_slice(&id));
    json_member_cstr(w, "resourceType", "topic");
    json_member_cstr(w, "associationType", type);
    json_member_cstr(w, "lifecycle", lifecycle);
    json_end_object(w);
    bytes_free(&id);
}

/* "-" is a wildcard. As a namespace it means this cluster, the only one. */
static bool is_any(struct slice s)
{
    return slice_eq_str(s, "-");
}

void registry_list_associations(struct registry_ctx *x)
{
    struct slice space = x->call->param[0], name = x->call->param[1];
    struct registry_page page = registry_page(x, REGISTRY_SCHEMAS_MAX);
    bool ours = (is_any(space) || slice_eq(space, x->view->cluster_id)) &&
                wants(x, "resourceType", "topic");
    const struct view_topic *one = is_any(name) ? NULL : view_topic_by_name(x->view, name);
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    for (size_t i = 0; ours && i < (is_any(name) ? x->view->topics_n : 1) && page.left; i++) {
        const struct view_topic *t = is_any(name) ? view_topic_at(x->view, i) : one;
        if (!t || t->deleted)
            continue;
        put(x, &w, t, true, &page);
        put(x, &w, t, false, &page);
    }
    json_end_array(&w);
}

void registry_list_subject_associations(struct registry_ctx *x)
{
    struct registry_name name;
    if (!registry_subject(x, &name))
        return;
    bool is_key =
        name.name.n > 4 && slice_eq_str(slice_of(name.name.p + name.name.n - 4, 4), "-key");
    size_t suffix = is_key ? 4 : 6;
    struct registry_page page = registry_page(x, REGISTRY_SCHEMAS_MAX);
    const struct view_topic *t = NULL;
    if (!name.context.n && name.name.n > suffix &&
        (is_key || slice_eq_str(slice_of(name.name.p + name.name.n - 6, 6), "-value")))
        t = view_topic_by_name(x->view, slice_of(name.name.p, name.name.n - suffix));
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    if (t && !t->deleted && wants(x, "resourceType", "topic"))
        put(x, &w, t, is_key, &page);
    json_end_array(&w);
}
