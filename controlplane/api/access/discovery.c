/* The contracts that a Policy with `discoverable` opens to everyone who is signed in. */
#include "api/access/self_service.h"

#include "access/rules.h"
#include "catalogue/schemas/record_subjects.h"
#include "catalogue/schemas/subjects.h"
#include "policy/access/ownership.h"

bool api_is_signed_in(const struct api_ctx *x)
{
    return x->view->access && caller_has_entered(&x->caller) && x->caller.via != CALLER_NAMED_TOKEN;
}

static bool is_undenied(const struct api_ctx *x, enum access_resource resource, struct slice name)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_DESCRIBE, resource}, name);
    return !access_denies(&q);
}

static bool is_open_contract(const struct api_ctx *x, const struct view_topic *t)
{
    return t && t->contract && !t->deleted && !t->kept_until_ms &&
           policy_is_discoverable(x->view->policy, x->view->policies_n, t->name) &&
           is_undenied(x, ACCESS_TOPIC, t->name);
}

bool api_discovers_topic(const struct api_ctx *x, struct slice name)
{
    return api_is_signed_in(x) && is_open_contract(x, view_topic_by_name(x->view, name));
}

bool api_discovers_subject(const struct api_ctx *x, struct slice subject)
{
    struct type_users users = {.view = x->view, .subject = subject};
    bool is_key = false;
    if (!api_is_signed_in(x) || !is_undenied(x, ACCESS_SUBJECT, subject))
        return false;
    if (is_open_contract(x, view_subject_topic(x->view, SLICE_LIT(""), subject, &is_key)) ||
        is_open_contract(x, view_subject_file_topic(x->view, SLICE_LIT(""), subject)))
        return true;
    while (record_type_name_is_valid(subject) && type_users_next(&users))
        if (is_open_contract(x, users.topic))
            return true;
    return false;
}

bool api_discovers_any(const struct api_ctx *x)
{
    const struct view *v = x->view;
    for (size_t i = 0; api_is_signed_in(x) && i < v->policies_n; i++) {
        struct slice prefix = v->policy[i]->prefix;
        if (v->policy[i]->discoverable != 1)
            continue;
        for (size_t k = view_topic_find(v, prefix);
             k < v->topics_n && slice_starts(view_topic_at(v, k)->name, prefix); k++)
            if (is_open_contract(x, view_topic_at(v, k)))
                return true;
    }
    return false;
}

static bool may_describe_topic(const struct api_ctx *x, struct slice name)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC}, name);
    return x->api->config.allows(&q);
}

bool api_sees_contract(const struct api_ctx *x, struct slice name)
{
    return may_describe_topic(x, name) || api_discovers_topic(x, name);
}

bool api_only_discovers(const struct api_ctx *x, struct slice name)
{
    return api_discovers_topic(x, name) && !may_describe_topic(x, name);
}
