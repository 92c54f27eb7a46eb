/* /v1/adoptions: contracts for topics that have none, derived from their subjects and settings. */
#include "api/internal.h"

#include "base/compare.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/schemas/adoption.h"
#include "catalogue/schemas/conditions.h"

#include <stdlib.h>

struct names {
    struct slice *item;
    size_t n, cap;
};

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

struct wanted {
    struct api_ctx *x;
    struct slice cursor, prefix, topic;
    size_t n; /* one more than the page holds */
};

static bool is_wanted(const struct wanted *q, struct slice name)
{
    return slice_starts(name, q->prefix) && (!q->cursor.p || slice_cmp(name, q->cursor) > 0) &&
           (!q->topic.p || slice_eq(name, q->topic)) &&
           (api_sees_all_topics(q->x) || api_sees_topic(q->x, name));
}

static bool wants_rules(struct api_ctx *x)
{
    return slice_eq_str(api_query(x, "rules"), "true");
}

/* With `rules`, a topic with a contract is listed if it is named, or if it lacks a condition. */
static bool has_draft(const struct wanted *q, const struct view_topic *t)
{
    return !t->contract ||
           (wants_rules(q->x) &&
            (q->topic.p || conditions_missing(q->x->view, t->contract, NULL, q->x->arena).n));
}

static void collect_topic(const struct wanted *q, const struct view_topic *t, struct names *out)
{
    if (t->kind == TOPIC_PLAIN && is_wanted(q, t->name) && has_draft(q, t))
        add_name(out, t->name);
}

/* A connector that waits for its topic has already registered the schemas, so a subject without a
 * topic counts too. */
static void collect_subject(const struct wanted *q, const struct view_subject *s, struct names *out)
{
    struct slice name;
    bool is_key;
    if (s->living_n && adoption_topic_of(s->context, s->name, &name, &is_key) && !is_key &&
        !living(q->x->view, name) && is_wanted(q, name))
        add_name(out, name);
}

/* Subjects do not sort exactly like their topics: "a-b-value" precedes "a-value". A topic whose
 * subject sorts too late has a name that is a prefix of the name at which the walk stopped. */
static void collect_late_subjects(const struct wanted *q, struct slice stop, struct names *out)
{
    const struct view *v = q->x->view;
    for (size_t n = 1; n <= stop.n; n++) {
        struct slice name = slice_str(arena_printf(q->x->arena, "%.*s-value", (int)n, stop.p));
        const struct view_subject *s = view_subject_by_name(v, SLICE_LIT(""), name);
        if (s && slice_cmp(name, stop) >= 0)
            collect_subject(q, s, out);
    }
}

static struct slice topic_name_at(const struct view *v, size_t i)
{
    return view_topic_at(v, i)->name;
}

/* Walks over topics and subjects together. The result is sorted, and begins with the first q->n
 * names of the list. */
static void collect(const struct wanted *q, struct names *out)
{
    const struct view *v = q->x->view;
    struct slice from = slice_cmp(q->cursor, q->prefix) > 0 ? q->cursor : q->prefix;
    size_t i = api_page_start(v, 0, v->topics_n, topic_name_at, q->cursor, q->prefix);
    size_t k = view_subject_find(v, SLICE_LIT(""), from);
    for (;;) {
        const struct view_topic *t = i < v->topics_n ? view_topic_at(v, i) : NULL;
        const struct view_subject *s = k < view_subjects_n(v) ? view_subject_at(v, k) : NULL;
        t = t && slice_starts(t->name, q->prefix) ? t : NULL;
        s = s && !s->context.n && slice_starts(s->name, q->prefix) ? s : NULL;
        if (!t && !s)
            break;
        bool topic_first = t && (!s || slice_cmp(t->name, s->name) < 0);
        if (out->n == q->n) {
            collect_late_subjects(q, topic_first ? t->name : s->name, out);
            break;
        }
        if (topic_first)
            collect_topic(q, t, out);
        else
            collect_subject(q, s, out);
        i += topic_first;
        k += !topic_first;
    }
    if (out->n)
        qsort(out->item, out->n, sizeof *out->item, compare_as_slices);
}

static void put_unenforced(struct conditions list, struct json_writer *w)
{
    json_name(w, "unenforced");
    json_begin_array(w);
    for (size_t i = 0; i < list.n; i++) {
        if (!list.item[i].obstacle)
            continue;
        json_begin_object(w);
        json_member_text(w, "name", list.item[i].rule.name);
        json_member_cstr(w, "detail", list.item[i].obstacle);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_with_rules(struct api_ctx *x, const struct view_topic *t, struct rule_list rules,
                           struct json_writer *w)
{
    struct document d = *view_topic_document(t, x->arena); /* shallow copy; never freed */
    struct bytes text = {0};
    d.topic.rules = rules;
    document_write(&d, &text);
    json_put_raw(w, bytes_slice(&text));
    bytes_free(&text);
}

static void put_adoption(struct api_ctx *x, struct slice name, struct json_writer *w)
{
    struct adoption of = adoption_of(x->view, name, x->arena);
    const struct contract *contract = of.settings->contract;
    enum rule_mode mode = adoption_rule_mode(x->view, name);
    of.team = api_query(x, "team");
    of.mode = api_query(x, "mode");
    json_begin_object(w);
    json_member_string(w, "name", name);
    json_member_bool(w, "exists", living(x->view, name) != NULL);
    if (wants_rules(x) || mode != RULE_IGNORE) {
        struct conditions list = conditions_of_topic(x->view, name, x->arena);
        of.rules = conditions_append(contract ? contract->rules : of.rules, list,
                                     mode == RULE_IGNORE ? RULE_ENFORCE : mode, x->arena);
        json_member_bool(w, "has_contract", contract != NULL);
        put_unenforced(list, w);
    }
    json_name(w, "document");
    if (contract)
        put_with_rules(x, of.settings, of.rules, w);
    else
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
    bool more = false;
    if (!api_page(x, &limit, &cursor))
        return;
    collect(
        &(struct wanted){x, cursor, prefix.p ? prefix : SLICE_LIT(""), topic, (size_t)limit + 1},
        &names);
    api_begin_list(x, &w);
    for (size_t i = 0; i < names.n && !more; i++) {
        struct slice name = names.item[i];
        more = limit-- == 0;
        if (!more) {
            put_adoption(x, name, &w);
            last = name;
        }
    }
    json_end_array(&w);
    json_member_string_if(&w, "next", more, last);
    json_end_object(&w);
    mem_free(names.item);
}
