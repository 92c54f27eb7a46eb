#include "broker/coordinators/waiting_groups.h"

#include "broker/partitions/waiting.h"

static void survey_done(struct broker *b, struct waiting_survey *s)
{
    b->coordinators.waiting.survey = NULL;
    mem_free(s);
}

/* Without coordinators nobody surveys, so the leaders have the groups' topic created. */
static void notify_from_leaders(struct broker *b)
{
    for (size_t i = 0; i < b->view->topics_n; i++) {
        const struct view_topic *v = view_topic_at(b->view, i);
        const struct topic_row *t = view_is_ladder(v) ? topic_by_id(b, v->id.bytes) : NULL;
        for (int32_t k = 0; t && k < t->partitions_n; k++)
            if (t->partition[k] && t->partition[k]->lead)
                waiting_notify(b, t->partition[k]);
    }
}

static bool has_ladder_topic(const struct view *v)
{
    for (size_t i = 0; i < v->topics_n; i++)
        if (view_is_ladder(view_topic_at(v, i)))
            return true;
    return false;
}

void waiting_groups_tick(struct broker *b)
{
    struct waiting_groups *w = &b->coordinators.waiting;
    if (!b->view || b->now_ms < w->survey_ms || w->survey ||
        !view_allows(b->view, FEATURE_WAITING_GROUPS))
        return;
    w->survey_ms = b->now_ms + WAITING_EVERY_MS;
    if (!topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC))) {
        notify_from_leaders(b);
    } else if (b->coordinators.first && has_ladder_topic(b->view)) {
        w->survey = MEM_NEW(struct waiting_survey);
        w->survey->done = survey_done;
        waiting_survey_begin(b, w->survey, SLICE_NULL, WAITING_COUNT);
    }
}

void waiting_groups_free(struct broker *b)
{
    struct waiting_survey *s = b->coordinators.waiting.survey;
    if (s) {
        waiting_survey_cancel(b, s);
        survey_done(b, s);
    }
    waiting_index_free(b);
}
