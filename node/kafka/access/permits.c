/* Decides which topics Kafka requests may create and change. */
#include "kafka/access/checks.h"

#include "catalogue/access/view_permits.h"
#include "kafka/access/access.h"
#include "policy/policy.h"

bool topic_may_be_created(const struct broker *b, struct slice name)
{
    return view_name_ungoverned(b->view, name) || view_adopting(b->view, name);
}

bool topic_is_of_own_group(const struct broker *b, const struct request_row *row, struct slice name)
{
    struct view_resolved r = view_resolve(b->view, name);
    if (!r.hands_back)
        return false;
    return topic_name_valid(name) && access_would_hand_back(b, row, &r.parent, name);
}

struct request *topic_request_for_group(const struct broker *b, struct slice name)
{
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = arena_copy(&r->arena, name);
    r->topic.partitions = view_resolve(b->view, name).is_offered ? REQUEST_GROUP_TOPIC : 1;
    r->topic.replicas = 1; /* the contract decides both numbers */
    return r;
}

bool topic_admin_refused(const struct broker *b, struct slice name, const char *verb,
                         struct arena *a, const char **message)
{
    const struct view_topic *t = view_topic_by_name(b->view, name);
    if (view_name_internal(name)) {
        *message = arena_printf(a, "topic %.*s is internal", SLICE_FMT(name));
        return true;
    }
    if (t && !t->deleted && t->contract) {
        *message = arena_printf(a, "topic %.*s has a contract: %s", SLICE_FMT(name), verb);
        return true;
    }
    if (topic_may_be_created(b, name) || view_ladder_is_wanted(b->view, name) ||
        view_ladder_returns(b->view, name))
        return false;
    *message = arena_printf(a, "topics named like %.*s need a contract: %s", SLICE_FMT(name), verb);
    return true;
}

bool topic_needs_second(const struct broker *b, struct slice name)
{
    return view_deletion_needs_approval(b->view, name);
}

bool topic_name_valid(struct slice name)
{
    if (name.n == 0 || name.n > BROKER_TOPIC_NAME_MAX || slice_eq_str(name, ".") ||
        slice_eq_str(name, ".."))
        return false;
    for (size_t i = 0; i < name.n; i++) {
        uint8_t c = name.p[i];
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              c == '.' || c == '_' || c == '-'))
            return false;
    }
    return true;
}
