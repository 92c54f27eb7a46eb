/* Enables compaction for a topic that was created before compaction was supported. */
#include "api/internal.h"

#include "catalogue/config.h"

void api_compact_topic(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    if (!t)
        return;
    if (t->cleanup == CLEANUP_DELETE || t->internal) {
        api_problem(x, 409, "topic.not-compact",
                    "%.*s is not a compacted topic: set cleanup.policy, or retention.cleanup in "
                    "its contract",
                    SLICE_FMT(t->name));
        return;
    }
    if (t->compaction.on) {
        api_answer_resource(x, DOCUMENT_TOPIC, t->name, 200);
        return;
    }
    struct request *r = api_request_new(x, REQUEST_CONFIG_SET);
    struct view_config *mark = arena_alloc(&r->arena, sizeof *mark);
    *mark = (struct view_config){SLICE_LIT(CONFIG_COMPACTION), SLICE_LIT("on")};
    r->name = arena_copy(&r->arena, t->name);
    r->topic.config = mark;
    r->topic.config_n = 1;
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, t->name);
    p->on_result = api_on_topic_result;
    api_ask_catalogue(x, r, p);
}
