#include "catalogue/access/effective.h"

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
    return x->last.allowed;
}

static bool check_denies(void *arg, struct access_need need, struct slice name)
{
    const struct check *x = arg;
    return !check_allows(arg, need, name) && x->last.why == ACCESS_BY_GRANT;
}

struct effective effective_access(struct access_question q, enum access_resource resource,
                                  struct slice name, uint32_t wanted)
{
    struct check x = {.question = q};
    const struct permit_rules rules = {check_allows, check_denies, &x, q.principal};
    struct effective e = {0};
    for (enum access_operation o = ACCESS_READ; o < ACCESS_OPERATIONS_END; o++) {
        if (!(wanted & 1U << o))
            continue;
        bool is_allowed =
            view_permits(q.view, PERMIT_CLIENT, &rules, (struct access_need){o, resource}, name);
        if (is_allowed && e.operations == 0)
            e.allow = x.last;
        if (!is_allowed && (wanted & ((1U << o) - 1)) == e.operations)
            e.denial = x.last;
        e.operations |= is_allowed ? 1U << o : 0;
    }
    return e;
}
