/* Endpoints that describe the registry itself. */
#include "base/json_write.h"
#include "base/version.h"
#include "registry/internal.h"

void registry_get_root(struct registry_ctx *x)
{
    struct json_writer w;
    registry_json(x, &w);
    json_begin_object(&w);
    json_end_object(&w);
}

void registry_get_cluster(struct registry_ctx *x)
{
    struct json_writer w;
    registry_json(x, &w);
    json_begin_object(&w);
    json_member_cstr(&w, "id", "");
    json_name(&w, "scope");
    json_begin_object(&w);
    json_name(&w, "path");
    json_begin_array(&w);
    json_end_array(&w);
    json_name(&w, "clusters");
    json_begin_object(&w);
    json_member_string(&w, "kafka-cluster", x->view->cluster_id);
    json_member_cstr(&w, "schema-registry-cluster", "writ");
    json_end_object(&w);
    json_end_object(&w);
    json_end_object(&w);
}

void registry_get_release(struct registry_ctx *x)
{
    struct json_writer w;
    registry_json(x, &w);
    json_begin_object(&w);
    json_member_cstr(&w, "version", writ_version);
    json_member_cstr(&w, "commitId", "");
    json_end_object(&w);
}

void registry_list_types(struct registry_ctx *x)
{
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    for (int f = SCHEMA_BYTES; f <= SCHEMA_MSGPACK; f++) {
        const char *name = registry_type_name((enum schema_format)f);
        if (name && schema_format_built((enum schema_format)f))
            json_put_cstr(&w, name);
    }
    json_end_array(&w);
}

void registry_list_contexts(struct registry_ctx *x)
{
    struct slice prefix = registry_query(x, "contextPrefix", 0), last = SLICE_LIT("");
    struct registry_page page = registry_page(x, REGISTRY_NAMES_MAX);
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    if (slice_starts(SLICE_LIT("."), prefix) && registry_page_take(&page))
        json_put_cstr(&w, ".");
    for (size_t i = 0, n = view_subjects_n(x->view); i < n && page.left; i++) {
        const struct view_subject *s = view_subject_at(x->view, i);
        if (slice_eq(s->context, last)) { /* skip the context: "\xff" sorts after all names */
            size_t next = view_subject_find(x->view, s->context, SLICE_LIT("\xff"));
            i = next > i ? next - 1 : i;
            continue;
        }
        if (!registry_sees(x, s))
            continue;
        last = s->context;
        struct slice name = slice_str(arena_printf(x->arena, ".%.*s", SLICE_FMT(s->context)));
        if (slice_starts(name, prefix) && registry_page_take(&page))
            json_put_string(&w, name);
    }
    json_end_array(&w);
}
