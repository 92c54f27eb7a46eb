/* Checks of deprecated topics. */
#include "doctor/checks.h"

#include "catalogue/readers/topic_uses.h"
#include "policy/deprecation.h"

/* NULL unless a topic of this name exists and is deprecated. */
static const struct view_topic *deprecated_topic(const struct examination *e, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(e->view, name);
    return t && !t->deleted && contract_is_deprecated(t->contract) ? t : NULL;
}

/* A prefix does not count, because its document cannot give up one topic. If the service does use
 * the topic, it is observed. */
static void add_declared_users(struct examination *e, const struct document *d)
{
    struct topic_use use, all;
    for (size_t at = 0; topic_use_next(d, &at, &use);) {
        const struct view_topic *t = deprecated_topic(e, use.pattern);
        if (!t || !topic_use_find(d, t->name, &all))
            continue;
        const char *cause =
            arena_printf(e->arena, "%s/%.*s", document_kind_name(d->kind), SLICE_FMT(d->name));
        entry_add(e, t->name, slice_str(cause), "declared: %s", topic_use_text(d, &all, e->arena))
            ->user = d;
    }
}

static bool is_same_client(const struct flow *a, const struct flow *b)
{
    return a->id.kind == b->id.kind && slice_eq(a->id.topic, b->id.topic) &&
           slice_eq(a->id.name, b->id.name) &&
           (a->id.name.n > 0 || slice_eq(a->id.principal, b->id.principal));
}

static void add_observed_user(struct examination *e, const struct flow *f, int64_t last_ms)
{
    static const char *const verbs[FLOW_TRAFFIC_KINDS] = {[FLOW_PRODUCER] = "wrote",
                                                          [FLOW_GROUP] = "read",
                                                          [FLOW_CONSUMER] = "read",
                                                          [FLOW_HTTP_READER] = "read over HTTP"};
    bool is_group = f->id.kind == FLOW_GROUP, has_name = f->id.name.n > 0;
    const char *kind = has_name ? "key" : "principal";
    struct slice name = has_name ? f->id.name : f->id.principal;
    const char *cause = arena_printf(e->arena, "%s %.*s %s", is_group ? "group" : kind,
                                     SLICE_FMT(name), verbs[f->id.kind]);
    entry_add(e, f->id.topic, slice_of(cause, strlen(cause)), "observed: the %s, last at %s", cause,
              TIME_TEXT(last_ms))
        ->group = is_group ? name : SLICE_NULL;
}

/* Anonymous clients have one entry together, because their client IDs are often random. */
static void add_observed_users(struct examination *e)
{
    for (size_t i = 0, next; i < flows_size(e->flows); i = next) {
        const struct flow *f = flows_at(e->flows, i);
        int64_t last_ms = 0;
        for (next = i; next < flows_size(e->flows); next++) {
            const struct flow *g = flows_at(e->flows, next);
            if (!is_same_client(f, g))
                break;
            if (flow_uses_deprecated_topic(g, e->view, e->now_ms) && g->last_ms > last_ms)
                last_ms = g->last_ms;
        }
        if (last_ms > 0)
            add_observed_user(e, f, last_ms);
    }
}

void check_deprecated_topics(struct examination *e)
{
    for (size_t i = 0; i < e->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(e->view, i);
        if (contract_is_deprecated(t->contract))
            entry_add(e, t->name, SLICE_NULL, "is %s", deprecation_text(t->contract, e->arena))
                ->due_ms = t->contract->deprecated.sunset_ms;
    }
    for (size_t i = 0; i < e->view->documents_n; i++)
        add_declared_users(e, view_document_at(e->view, i)->document);
    add_observed_users(e);
}

void check_sunsets(struct examination *e)
{
    for (size_t i = 0; i < e->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(e->view, i);
        if (contract_is_past_sunset(t->contract, e->now_ms))
            entry_add(e, t->name, SLICE_NULL, "its sunset was %s",
                      SUNSET_TEXT(t->contract->deprecated.sunset_ms));
    }
}

void check_successors(struct examination *e)
{
    for (size_t i = 0; i < e->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(e->view, i);
        if (!t->contract || t->contract->deprecated.successor.n == 0)
            continue;
        struct slice name = t->contract->deprecated.successor;
        const struct view_topic *next = view_topic_by_name(e->view, name);
        if (!next || next->deleted)
            entry_add(e, t->name, name, "its successor %.*s does not exist", SLICE_FMT(name))
                ->topic = name;
        else if (contract_is_deprecated(next->contract))
            entry_add(e, t->name, name, "its successor %.*s is itself %s", SLICE_FMT(name),
                      deprecation_text(next->contract, e->arena))
                ->topic = name;
    }
}
