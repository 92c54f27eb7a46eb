#include "catalogue/masks/view_personal.h"

#include "access/rules.h"
#include "base/check.h"
#include "base/json.h"
#include "base/outline.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/internal.h"
#include "policy/limits.h"

#include <stdio.h>

const struct view_topic *view_contract_origin(const struct view *v, const struct view_topic *t)
{
    if (t && view_is_derived(t)) {
        const struct view_topic *live = view_topic_live(v, t->parent.topic);
        const struct view_topic *kept =
            t->kept_until_ms || !live ? view_topic_kept(v, t->parent.topic) : NULL;
        t = kept ? kept : live;
    }
    return t && t->contract ? t : NULL;
}

const struct view_topic *view_mask_origin(const struct view *v, const struct view_topic *t)
{
    t = view_contract_origin(v, t);
    return t && contract_masks(t->contract) ? t : NULL;
}

bool view_would_not_mask(const struct view *v, const struct contract *k)
{
    return contract_masks(k) && !v->access;
}

void view_decide_clearance(const struct access_question *q, const struct view_topic *t,
                           struct access_answer *out)
{
    struct access_question about = *q;
    struct access_answer own;
    about.name = view_is_derived(t) ? t->parent.topic : view_topic_name(t);
    access_decide_clearance(&about, out);
    if (!out->allowed || !view_is_derived(t))
        return;
    about.name = view_topic_name(t);
    about.bounds = NULL;
    access_decide_clearance(&about, &own);
    if (!own.allowed && own.why == ACCESS_BY_GRANT)
        *out = own;
}

bool view_is_cleared_api(const struct access_question *q, const struct view_topic *t)
{
    ASSERT(t);
    struct access_answer answer;
    if (!q->rules)
        return true;
    view_decide_clearance(q, t, &answer);
    return answer.allowed;
}

bool view_is_cleared(const struct view *v, const struct caller *c, const struct view_topic *t)
{
    struct access_question q;
    return view_question_of(v, c, &q) && view_is_cleared_api(&q, t);
}

bool view_team_is_cleared(const struct view *v, struct slice team, const struct view_topic *t)
{
    char principal[sizeof "team:" + POLICY_NAME_MAX];
    ASSERT(team.n <= POLICY_NAME_MAX);
    (void)snprintf(principal, sizeof principal, "team:%.*s", SLICE_FMT(team));
    const struct access_question q = {
        .principal = slice_str(principal), .rules = v->access, .view = v};
    return view_is_cleared_api(&q, t);
}

struct slice personal_path_in_metadata(const struct personal *p, struct slice metadata,
                                       struct arena *a)
{
    const struct outliner wanted = {.tag = p->tags.item, .tags_n = p->tags.n};
    struct json_doc doc = {0};
    struct slice path = SLICE_NULL;
    bool is_object = metadata.n > 0 && json_parse(&doc, metadata, NULL, NULL) == 0 &&
                     json_type(&doc, 0) == JSON_OBJECT;
    uint32_t tags = is_object ? json_get(&doc, 0, "tags") : JSON_NONE;
    if (tags != JSON_NONE && json_type(&doc, tags) == JSON_OBJECT)
        for (uint32_t i = json_first(&doc, tags); i != JSON_NONE && !path.p;
             i = json_sibling(&doc, tags, i + 1))
            if (outline_lists_tag(&wanted, &doc, i + 1))
                path = slice_str(json_cstr(&doc, i, a));
    json_free(&doc);
    return path;
}
