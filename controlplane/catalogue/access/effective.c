#include "catalogue/access/effective.h"

#include "catalogue/access/disclosure.h"
#include "catalogue/access/view_permits.h"
#include "policy/access/ownership.h"

struct access_question effective_question(const struct view *v, struct slice principal,
                                          struct name_list hosts, struct arena *a)
{
    struct slice team = principal, host = hosts.n ? hosts.item[0] : SLICE_NULL;
    const uint8_t *length = slice_find(host, '/');
    if (slice_take(&team, "team:"))
        principal = slice_str(arena_printf(a, TEAM_ANY_MEMBER "%.*s", SLICE_FMT(team)));
    if (length)
        host.n = (size_t)(length - host.p);
    return (struct access_question){
        .principal = principal, .host = host, .rules = v->access, .view = v};
}

struct check {
    struct access_question question;
    struct access_answer last;
};

static bool check_allows(void *arg, struct access_need need, struct slice name)
{
    struct check *x = arg;
    x->question.need = need;
    x->question.name = name;
    access_decide(&x->question, &x->last);
    if (!x->question.rules)
        x->last.allowed = access_allows(&x->question);
    return x->last.allowed;
}

static bool check_denies(void *arg, struct access_need need, struct slice name)
{
    const struct check *x = arg;
    return !check_allows(arg, need, name) && x->last.why == ACCESS_BY_GRANT;
}

/* The admin listener needs a login, except on a node of writ dev. */
static bool reaches_admin_listener(const struct access_question *q)
{
    return q->bounds || q->view->development || !slice_eq_str(q->principal, "anonymous");
}

struct access_answer effective_decide(const struct access_question *q)
{
    struct check x = {.question = *q};
    const struct permit_rules rules = {check_allows, check_denies, &x, q->principal};
    struct view_resolved topic = {0};
    if (q->need.resource == ACCESS_TOPIC)
        topic = view_resolve(q->view, q->name);
    /* Only the admin listener and the gateway serve the store of a topic's attachments. */
    enum permit_path path = topic.kind == TOPIC_OBJECT_STORE ? PERMIT_OWN : PERMIT_CLIENT;
    bool is_allowed = view_permits(q->view, path, &rules, q->need, q->name);
    const struct access_answer first = x.last;
    if (!is_allowed && q->need.operation == ACCESS_READ && topic.kind == TOPIC_DEAD_LETTERS &&
        reaches_admin_listener(q) && view_permits_redrive_of_all(&rules, &topic, q->need, q->name))
        return x.last;
    if (first.allowed != is_allowed)
        return (struct access_answer){.allowed = is_allowed, .why = ACCESS_BY_NOTHING};
    return first;
}

/* A backup needs the permission to alter the cluster, and none to read the topic. */
struct access_answer effective_copy(const struct access_question *q)
{
    struct check x = {.question = *q};
    if (q->bounds && q->bounds->role == ACCESS_ROLE_STANDBY)
        return (struct access_answer){.allowed = true, .why = ACCESS_BY_TOKEN};
    if (!reaches_admin_listener(q) ||
        !check_allows(&x, (struct access_need){ACCESS_ALTER, ACCESS_CLUSTER}, SLICE_NULL))
        return (struct access_answer){.why = ACCESS_BY_NOTHING};
    const struct access_answer allow = x.last;
    if (!check_allows(&x, (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC}, SLICE_NULL))
        return (struct access_answer){.why = ACCESS_BY_NOTHING}; /* it cannot connect */
    const bool administers =
        check_allows(&x, (struct access_need){ACCESS_ALTER, ACCESS_POLICY}, SLICE_NULL);
    if (view_backup_obeys_denies(q->view, q->name, q->bounds != NULL, administers) &&
        check_denies(&x, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, q->name))
        return x.last;
    return allow;
}

struct effective effective_access(struct access_question q, enum access_resource resource,
                                  struct slice name, uint32_t wanted)
{
    struct effective e = {0};
    q.name = name;
    for (enum access_operation o = ACCESS_READ; o < ACCESS_OPERATIONS_END; o++) {
        if (!(wanted & 1U << o))
            continue;
        q.need = (struct access_need){o, resource};
        const struct access_answer decision = effective_decide(&q);
        if (decision.allowed && e.operations == 0)
            e.allow = decision;
        if (!decision.allowed && (wanted & ((1U << o) - 1)) == e.operations)
            e.denial = decision;
        e.operations |= decision.allowed ? 1U << o : 0;
    }
    return e;
}
