/* The groups and transactional IDs that a principal no longer uses. Each node knows those that it
 * coordinates, so every request goes to all nodes. */
#include "api/internal.h"
#include "api/standby/site_status.h"

#include "base/codec.h"
#include "base/saturate.h"

#define GUARD "loses-offsets"

enum { EXAMPLES_MAX = 3, PRINCIPAL_MAX_BYTES = 1024 };

struct found {
    int64_t n;
    struct slice example[EXAMPLES_MAX];
    size_t examples_n;
};

static int64_t number_at(const struct json_doc *doc, uint32_t object, const char *name)
{
    int64_t n = 0;
    uint32_t at = json_get(doc, object, name);
    return json_type(doc, at) == JSON_NUMBER && json_int64(doc, at, &n) ? n : 0;
}

static void found_add(struct api_ctx *x, struct found *f, const struct json_doc *doc,
                      const char *name)
{
    uint32_t object = json_get(doc, 0, name), list = json_get(doc, object, "examples");
    f->n = saturated_sum(f->n, number_at(doc, object, "count"));
    for (uint32_t item = json_first_item(doc, list);
         item != JSON_NONE && f->examples_n < EXAMPLES_MAX; item = json_sibling(doc, list, item))
        f->example[f->examples_n++] = arena_copy(x->arena, json_verbatim(doc, item));
}

static void found_put(struct json_writer *w, const char *name, const struct found *f)
{
    json_name(w, name);
    json_begin_object(w);
    json_member_int(w, "count", f->n);
    json_name(w, "examples");
    json_begin_array(w);
    for (size_t i = 0; i < f->examples_n; i++)
        json_put_raw(w, f->example[i]);
    json_end_array(w);
    json_end_object(w);
}

static void on_all(struct api_ctx *x, struct api_pending *p, const struct api_part *part, size_t n)
{
    const struct view_topic *t = view_topic_by_name(x->view, SLICE_LIT(VIEW_GROUPS_TOPIC));
    struct found groups = {0}, ids = {0};
    int64_t examined = 0;
    bool has_more = false;
    struct json_writer w;
    char time[TIME_TEXT_SIZE];
    for (size_t i = 0; i < n; i++) {
        struct json_doc doc = {0};
        if (api_part_parse(&part[i], &doc)) {
            found_add(x, &groups, &doc, "groups");
            found_add(x, &ids, &doc, "transactional_ids");
            examined = saturated_sum(examined, number_at(&doc, 0, "examined"));
            has_more |= json_type(&doc, json_get(&doc, 0, "more")) == JSON_TRUE;
        }
        json_free(&doc);
    }
    api_json(x, 200, &w);
    json_begin_object(&w);
    duration_text(p->question.unused.for_ms, time);
    json_member_cstr(&w, "for", time);
    found_put(&w, "groups", &groups);
    found_put(&w, "transactional_ids", &ids);
    json_member_int(&w, "examined", examined);
    json_member_bool(&w, "more", has_more);
    json_member_int(&w, "coordinators", t ? t->partitions_n : 0);
    api_put_missing(&w, part, n);
    json_end_object(&w);
}

void api_unused(struct api_ctx *x)
{
    struct slice principal = api_query(x, "principal");
    bool deletes = slice_eq_str(x->call->method, "DELETE");
    int64_t for_ms = -1;
    if (!api_query_value(x, PARAM_UNUSED_FOR, &for_ms) || !site_knows_groups(x))
        return;
    if (principal.n == 0 || principal.n > PRINCIPAL_MAX_BYTES || for_ms < 0) {
        api_problem(x, 400, "query.invalid", "the parameters principal and for are required");
        return;
    }
    if (deletes && !slice_eq_str(api_query(x, "accept"), GUARD)) {
        api_problem(x, 422, GUARD,
                    "the groups lose their offsets, and the IDs can no longer repeat a commit; to "
                    "proceed, accept " GUARD);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->question.unused = (struct api_unused){arena_copy(&p->arena, principal), for_ms, deletes};
    p->on_gathered = on_all;
    if (api_scope_node(x)) {
        api_ask(x, p);
        return;
    }
    api_gather_all(x, p, x->call->path, x->call->query);
    for (size_t i = 0; i < p->parts_n; i++)
        p->part[i].remove = deletes;
}
