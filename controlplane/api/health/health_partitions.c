/* GET /v1/status/partitions: the partitions that have a problem, the most urgent first. */
#include "api/activity.h"
#include "api/health/health.h"

struct affected_list {
    struct listing listing;
    const struct api_ctx *asker;
    int64_t node; /* only partitions with a replica there; -1: all */
    size_t total;
};

static void add_affected(struct json_writer *w, struct affected_list *l,
                         const struct health_reach *r, const struct view_topic *t,
                         enum health_state state)
{
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct view_partition *p = &t->partition[i];
        if (health_of_partition(r, t, i).state != state ||
            (l->node >= 0 && !view_ids_have(p->replicas, p->replicas_n, (int32_t)l->node)))
            continue;
        size_t place = l->total++;
        if (place < l->listing.skip || place >= l->listing.skip + l->listing.limit)
            continue;
        json_begin_object(w);
        json_member_text(w, "topic", view_topic_name(t));
        json_member_cstr(w, "kind",
                         t->internal                      ? "internal"
                         : t->kept_until_ms || t->deleted ? "deleted"
                                                          : "topic");
        json_member_int(w, "partition", i);
        json_member_int(w, "leader", p->leader);
        health_put_partition(w, r, t, i);
        json_end_object(w);
    }
}

static void on_affected(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                        size_t n)
{
    struct affected_list *l = p->state;
    struct health_reach reach = health_reach(x, part, n);
    health_read_disks(&reach);
    bool sees_all = api_sees_all_topics(l->asker);
    struct json_writer w;
    api_begin_list(x, &w);
    for (enum health_state state = HEALTH_CRITICAL; health_is_problem(state); state--)
        for (int internal = 0; internal <= 1; internal++)
            for (size_t i = 0; i < x->view->topics_all_n; i++) {
                const struct view_topic *t = view_topic_at(x->view, i);
                if (t->internal == internal && listing_finds(&l->listing, view_topic_name(t)) &&
                    (sees_all || api_sees_topic(l->asker, view_topic_name(t))))
                    add_affected(&w, l, &reach, t, state);
            }
    listing_end(&l->listing, &w, l->total, part, n);
}

void api_list_affected_partitions(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    struct affected_list *l = p->state = arena_zalloc(&p->arena, 1, sizeof *l);
    l->node = -1;
    if (!api_query_value(x, PARAM_NODE, &l->node) ||
        !listing_read(x, PARAM_TOPIC_SORT, 1, &p->arena, &l->listing)) {
        api_pending_free(p);
        return;
    }
    l->asker = api_keep_asker(x, p);
    p->on_gathered = on_affected;
    api_gather_all(x, p, SLICE_LIT("/v1/status"), SLICE_NULL);
}
