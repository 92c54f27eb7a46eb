/* /v1/adoptions: contracts for the topics that have none, made from their subjects and settings. */
#include "api/internal.h"

#include "base/mem.h"
#include "catalogue/adoption.h"

#include <stdlib.h>

struct names {
    struct slice *item;
    size_t n, cap;
};

static int compare_names(const void *a, const void *b)
{
    return slice_cmp(*(const struct slice *)a, *(const struct slice *)b);
}

static void add_name(struct names *list, struct slice name)
{
    MEM_ROOM(list->item, list->n, list->cap, 64);
    list->item[list->n++] = name;
}

static const struct view_topic *living(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(v, name);
    return t && !t->deleted ? t : NULL;
}

/* Sorted. A connector that waits for its topic has already registered the schemas, so a subject
 * without a topic counts too. */
static void collect(const struct view *v, struct slice prefix, struct names *out)
{
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (slice_starts(t->name, prefix) && !t->contract && !t->internal &&
            !view_is_quarantine(t) && !view_is_ladder(t))
            add_name(out, t->name);
    }
    for (size_t i = view_subject_find(v, SLICE_LIT(""), prefix); i < view_subjects_n(v); i++) {
        const struct view_subject *s = view_subject_at(v, i);
        struct slice name;
        bool is_key;
        if (s->context.n || !slice_starts(s->name, prefix))
            break;
        if (s->living_n && adoption_topic_of(s->context, s->name, &name, &is_key) && !is_key &&
            slice_starts(name, prefix) && !living(v, name))
            add_name(out, name);
    }
    if (out->n)
        qsort(out->item, out->n, sizeof *out->item, compare_names);
}

static void put_adoption(struct api_ctx *x, struct slice name, struct json_writer *w)
{
    struct adoption of = adoption_of(x->view, name, x->arena);
    of.team = api_query(x, "team");
    of.mode = api_query(x, "mode");
    json_begin_object(w);
    json_name(w, "name");
    json_put_string(w, name);
    json_member_bool(w, "exists", living(x->view, name) != NULL);
    json_name(w, "document");
    adoption_write(x->view, &of, x->arena, w);
    json_end_object(w);
}

void api_list_adoptions(struct api_ctx *x)
{
    struct slice cursor, last = SLICE_NULL, topic = api_query(x, "topic");
    struct slice prefix = topic.p ? topic : api_query(x, "prefix");
    struct names names = {0};
    struct json_writer w;
    int32_t limit;
    bool more = false, all = api_sees_all_topics(x);
    if (!api_page(x, &limit, &cursor))
        return;
    collect(x->view, prefix.p ? prefix : SLICE_LIT(""), &names);
    api_begin_list(x, &w);
    for (size_t i = 0; i < names.n && !more; i++) {
        struct slice name = names.item[i];
        if ((cursor.p && slice_cmp(name, cursor) <= 0) || (topic.p && !slice_eq(name, topic)) ||
            (!all && !api_sees_topic(x, name)))
            continue;
        more = limit-- == 0;
        if (!more) {
            put_adoption(x, name, &w);
            last = name;
        }
    }
    json_end_array(&w);
    json_name(&w, "next");
    if (more)
        json_put_string(&w, last);
    else
        json_put_null(&w);
    json_end_object(&w);
    mem_free(names.item);
}
