#include "broker/coordinators/waiting_groups.h"

static void survey_done(struct broker *b, struct waiting_survey *s)
{
    b->coordinators.waiting.survey = NULL;
    mem_free(s);
}

static bool has_retry_topics(const struct view *v)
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
    if (b->coordinators.first && has_retry_topics(b->view)) {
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
