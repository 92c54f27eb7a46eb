#include "api/handlers.h"

#include "access/rules.h"
#include "api/access/self_service.h"
#include "api/masks/clearance.h"
#include "base/check.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/view_permits.h"

struct check {
    struct api_ctx *x;
    struct access_need need;
    struct slice name, topic;
};

static const char *route_denial(struct check c)
{
    return api_denial(c.x, c.need, c.name);
}

/* For what the gateway or a broker authorizes. */
static const char *client_denial(struct check c)
{
    return view_permits_client(c.x->view, &c.x->caller, c.need, c.name)
               ? NULL
               : api_lacks(c.x, c.need, c.name);
}

static struct slice owning_team(struct check c)
{
    const struct view *v = c.x->view;
    if (c.need.resource == ACCESS_TOPIC) {
        const struct view_topic *t = view_topic_by_name(v, c.name);
        if (t && c.need.operation == ACCESS_DELETE)
            return team_for_deletion(v, t, c.x->principal);
        return t ? view_topic_team(v, t) : SLICE_NULL;
    }
    bool is_webhook = c.need.resource == ACCESS_WEBHOOK;
    const struct view_document *d =
        view_document_by_name(v, is_webhook ? DOCUMENT_WEBHOOK : DOCUMENT_PRODUCER, c.name);
    if (!d)
        return SLICE_NULL;
    return is_webhook ? d->document->webhook.team : d->document->producer.team;
}

static const char *owner_denial(struct check c)
{
    const char *why = route_denial(c);
    if (why || !c.name.n || !api_checks_owner(c.x))
        return why;
    struct slice team = owning_team(c);
    if (!team.n || view_team_has_member(c.x->view, team, c.x->principal))
        return NULL;
    return arena_printf(c.x->arena, "%.*s is not a member of the team that owns %.*s",
                        SLICE_FMT(c.x->principal), SLICE_FMT(c.name));
}

/* Does a Policy give the team any names? Otherwise only administrators create its topics. */
static bool team_has_prefix(const struct view *v, struct slice team)
{
    for (size_t i = 0; i < v->policies_n; i++)
        if (slice_eq(v->policy[i]->owner, team) || slice_eq(v->policy[i]->adopt.team, team))
            return true;
    return false;
}

/* The name is not known yet, so only the token's role and the membership of a team count. */
static const char *creation_denial(struct check c)
{
    const struct access_bounds *b = api_bounds(c.x);
    if (b && !(access_role_operations(b->role, ACCESS_TOPIC) & 1U << ACCESS_ALTER))
        return api_lacks(c.x, c.need, SLICE_NULL);
    if (!api_checks_owner(c.x))
        return NULL;
    size_t from = 0, n = view_documents_of(c.x->view, DOCUMENT_TEAM, &from);
    bool is_member = false;
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(c.x->view, i);
        if (!team_has_member(&d->document->team, c.x->principal))
            continue;
        if (!c.x->view->access || team_has_prefix(c.x->view, d->name))
            return NULL;
        is_member = true;
    }
    if (is_member)
        return arena_printf(c.x->arena,
                            "no team of %.*s owns a prefix, which a new topic needs: ask an "
                            "administrator for a Policy with \"owner\"",
                            SLICE_FMT(c.x->principal));
    return arena_printf(c.x->arena, "%.*s is not a member of a team, which a new topic needs",
                        SLICE_FMT(c.x->principal));
}

static const char *offsets_denial(struct check c)
{
    const char *why = route_denial(c);
    if (why || !c.topic.n)
        return why;
    return client_denial(
        (struct check){.x = c.x, .need = {ACCESS_READ, ACCESS_TOPIC}, .name = c.topic});
}

static const char *queue_denial(struct check c)
{
    const struct access_question q = api_access_question(c.x, c.need, c.name);
    return c.x->view->access && view_is_own_webhook_api(&q, c.name, c.topic) ? NULL
                                                                             : offsets_denial(c);
}

static const char *reset_denial(struct check c)
{
    const struct access_question q = api_access_question(c.x, c.need, c.name);
    return !c.topic.n && view_is_own_webhook_group_api(&q, c.name) ? NULL : queue_denial(c);
}

static const char *topic_redrive_denial(struct check c)
{
    const char *why = owner_denial(c);
    return why ? why : api_clearance_denial(c.x, c.name);
}

static const char *redrive_denial(struct check c)
{
    const struct access_question q = api_access_question(c.x, c.need, c.topic);
    const struct view_topic *dead =
        c.name.n && c.topic.n ? view_dead_letters(c.x->view, c.topic, c.name) : NULL;
    c.name = c.topic;
    return dead && view_may_redrive_own_api(&q, dead->name) ? api_clearance_denial(c.x, c.topic)
                                                            : topic_redrive_denial(c);
}

static const char *approval_denial(struct check c)
{
    const char *why = api_denial(c.x, c.need, SLICE_NULL);
    return why ? why : api_decision_denial(c.x, c.name, true);
}

static const char *refusal_denial(struct check c)
{
    const char *why = api_denial(c.x, c.need, SLICE_NULL);
    const char *of_change = api_decision_denial(c.x, c.name, false);
    /* A requester can withdraw an access request without that permission. */
    return why && (of_change || !api_is_signed_in(c.x)) ? why : of_change;
}

/* One row for each choice of PARAM_CHECKED_ACTION. The first is the default. */
static const struct {
    const char *name;
    struct access_need need;
    const char *(*denial)(struct check c);
} actions[] = {
    {"topic.create", {ACCESS_ALTER, ACCESS_TOPIC}, creation_denial},
    {"topic.edit", {ACCESS_ALTER, ACCESS_TOPIC}, owner_denial},
    {"topic.delete", {ACCESS_DELETE, ACCESS_TOPIC}, owner_denial},
    {"topic.read", {ACCESS_READ, ACCESS_TOPIC}, client_denial},
    {"topic.send", {ACCESS_WRITE, ACCESS_TOPIC}, client_denial},
    {"topic.redrive", {ACCESS_ALTER, ACCESS_TOPIC}, topic_redrive_denial},
    {"group.reset", {ACCESS_READ, ACCESS_GROUP}, reset_denial},
    {"group.delete", {ACCESS_DELETE, ACCESS_GROUP}, offsets_denial},
    {"group.records", {ACCESS_READ, ACCESS_GROUP}, queue_denial},
    {"group.redrive", {ACCESS_ALTER, ACCESS_TOPIC}, redrive_denial},
    {"webhook.edit", {ACCESS_ALTER, ACCESS_WEBHOOK}, owner_denial},
    {"producer.edit", {ACCESS_ALTER, ACCESS_PRODUCER}, owner_denial},
    {"node.drain", {ACCESS_ALTER, ACCESS_CLUSTER}, route_denial},
    {"audit.verify", {ACCESS_DESCRIBE, ACCESS_AUDIT}, route_denial},
    {"change.accept", {ACCESS_DESCRIBE, ACCESS_CLUSTER}, approval_denial},
    {"change.refuse", {ACCESS_DESCRIBE, ACCESS_CLUSTER}, refusal_denial},
    {"overdue.dismiss", {ACCESS_ALTER, ACCESS_PRODUCER}, owner_denial},
};

const char *api_producer_denial(struct api_ctx *x, struct slice name)
{
    return owner_denial(
        (struct check){.x = x, .need = {ACCESS_ALTER, ACCESS_PRODUCER}, .name = name});
}

/* An approved request would neither override a deny, nor be accepted from a team's login. */
static bool may_request_reading(const struct api_ctx *x, struct slice topic)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, topic);
    return topic.n && api_discovers_topic(x, topic) && !access_denies(&q) &&
           !access_login_team(q.rules, q.principal).n;
}

void api_check_action(struct api_ctx *x)
{
    struct slice action = api_query(x, "action");
    size_t i = sizeof actions / sizeof actions[0];
    ASSERT(i == parameter_of(PARAM_CHECKED_ACTION)->choices_n);
    do
        i--;
    while (i > 0 && !slice_eq_nocase(action, slice_str(actions[i].name)));
    const char *why = actions[i].denial(
        (struct check){x, actions[i].need, api_query(x, "name"), api_query(x, "topic")});
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_bool(&w, "allowed", !why);
    json_member_cstr(&w, "reason", why);
    if (why && strcmp(actions[i].name, "topic.read") == 0 &&
        may_request_reading(x, api_query(x, "name")))
        json_member_bool(&w, "may_request", true);
    json_end_object(&w);
}
