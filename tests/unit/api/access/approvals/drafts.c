#include "drafts.h"

#include "base/random.h"
#include "policy/name_list.h"

enum { LIST_MAX = 12 };

static size_t below(const struct drafting *d, size_t n)
{
    return (size_t)random_below(d->random, n);
}

static bool one_in(const struct drafting *d, size_t n)
{
    return below(d, n) == 0;
}

static const char *some_team(const struct drafting *d)
{
    return team_names[one_in(d, 5) ? below(d, BILLING_EU) : d->team];
}

static const char *some_member(const struct drafting *d)
{
    return person_names[SAM + below(d, APP + 1 - SAM)];
}

static const char *some_writer(const struct drafting *d)
{
    return person_names[SAM + below(d, GUEST - SAM)];
}

static const char *some_principal(const struct drafting *d)
{
    if (one_in(d, 12))
        return one_in(d, 2) ? "*" : person_names[ADA];
    return one_in(d, 2) ? arena_printf(d->arena, "team:%s", some_team(d)) : some_writer(d);
}

static const char *some_topics(const struct drafting *d)
{
    const char *name = topic_names[one_in(d, 5) ? below(d, TOPIC_NAMES) : d->topic];
    if (one_in(d, 40))
        return one_in(d, 2) ? "*" : "s*";
    return one_in(d, 4) ? arena_printf(d->arena, "%.*s*", (int)strlen(name) - 1, name) : name;
}

static const char *some_groups(const struct drafting *d)
{
    if (one_in(d, 3))
        return group_names[below(d, GROUP_NAMES)];
    return arena_printf(d->arena, "%s-*", some_team(d));
}

/* Adds the item to a copy of the list, or removes one other than the first `fixed`. */
static struct name_list edited(const struct drafting *d, struct name_list list, const char *item,
                               size_t fixed)
{
    struct name_list out = {arena_zalloc(d->arena, list.n + 1, sizeof *out.item), 0};
    bool removes = name_list_has_str(list, item) || list.n > fixed + below(d, 4);
    size_t gone = removes && list.n > fixed ? fixed + below(d, list.n - fixed) : list.n;
    for (size_t i = 0; i < list.n; i++)
        if (i != gone)
            out.item[out.n++] = list.item[i];
    if (!name_list_has_str(out, item) && (!removes || (out.n == 0 && !one_in(d, 8))))
        out.item[out.n++] = slice_str(item);
    return out;
}

/* A JSON member with a leading comma, or nothing if the list is empty. */
static const char *member(const struct drafting *d, const char *name, struct name_list list)
{
    const char *items = "";
    for (size_t i = 0; i < list.n; i++)
        items =
            arena_printf(d->arena, "%s%s\"%.*s\"", items, i ? "," : "", SLICE_FMT(list.item[i]));
    return list.n ? arena_printf(d->arena, ",\"%s\":[%s]", name, items) : "";
}

static const struct document *existing(const struct drafting *d, enum document_kind kind,
                                       const char *name)
{
    const struct view_document *found = view_document_by_name(d->now->view, kind, slice_str(name));
    return found ? found->document : NULL;
}

static struct draft finish(const struct drafting *d, enum document_kind kind, const char *list,
                           const char *name, const char *members)
{
    return (struct draft){arena_printf(d->arena, "/v1/%s/%s", list, name),
                          arena_printf(d->arena, "{\"kind\":\"%s\",\"name\":\"%s\"%s}",
                                       document_kind_name(kind), name, members)};
}

static void choose_operations(const struct drafting *d, struct grant *g)
{
    static const enum access_role roles[] = {ACCESS_ROLE_CONSUMER, ACCESS_ROLE_PRODUCER,
                                             ACCESS_ROLE_OWNER};
    static const char *const operations[] = {"read", "read", "write", "describe", "alter", "all"};
    g->role = one_in(d, 3) ? roles[below(d, 3)] : ACCESS_ROLE_NONE;
    g->operation_names = g->role == ACCESS_ROLE_NONE
                             ? edited(d, g->operation_names, operations[below(d, 6)], 0)
                             : (struct name_list){0};
}

static void edit_grant(const struct drafting *d, struct grant *g)
{
    switch (below(d, 14)) {
    case 0:
        g->groups = edited(d, g->groups, some_groups(d), 0);
        break;
    case 1:
        g->transactional_ids = edited(d, g->transactional_ids, some_groups(d), 0);
        break;
    case 2:
        g->hosts = edited(d, g->hosts, host_names[below(d, HOSTS)], 0);
        break;
    case 3:
        g->issuer_groups = edited(d, g->issuer_groups, "analysts", 0);
        break;
    case 4:
        g->deny = !g->deny;
        break;
    case 5:
        g->personal = !g->personal;
        break;
    case 6:
    case 7:
        choose_operations(d, g);
        break;
    case 8:
    case 9:
        g->topics = edited(d, g->topics, some_topics(d), 0);
        break;
    case 10:
        g->description = g->description.n ? SLICE_NULL : SLICE_LIT("edited");
        break;
    default:
        g->principals = edited(d, g->principals, some_principal(d), 0);
    }
}

static struct grant new_grant(const struct drafting *d)
{
    struct grant g = {0};
    g.principals = edited(d, g.principals, some_principal(d), 0);
    g.topics = edited(d, g.topics, some_topics(d), 0);
    g.deny = one_in(d, d->is_administrator ? 2 : 5);
    g.personal = one_in(d, d->is_administrator ? 2 : 12);
    if (!g.personal || one_in(d, 4))
        choose_operations(d, &g);
    if (g.role == ACCESS_ROLE_CONSUMER)
        g.groups = edited(d, g.groups, some_groups(d), 0);
    if (one_in(d, 3))
        edit_grant(d, &g);
    return g;
}

struct draft draft_grant(const struct drafting *d)
{
    const char *team = some_team(d);
    const char *name = arena_printf(d->arena, "%s.g%zu", team, below(d, 3));
    const struct document *old = existing(d, DOCUMENT_GRANT, name);
    struct grant g;
    if (old && !one_in(d, 5)) {
        g = old->grant;
        edit_grant(d, &g);
    } else {
        g = new_grant(d);
    }
    const char *role =
        g.role ? arena_printf(d->arena, ",\"role\":\"%s\"", access_role_name(g.role)) : "";
    return finish(d, DOCUMENT_GRANT, "grants", name,
                  arena_printf(d->arena, "%s%s%s%s%s%s%s%s%s%s%s",
                               member(d, "principals", g.principals),
                               member(d, "issuer_groups", g.issuer_groups), role,
                               member(d, "operations", g.operation_names),
                               member(d, "topics", g.topics), member(d, "groups", g.groups),
                               member(d, "transactional_ids", g.transactional_ids),
                               member(d, "hosts", g.hosts), g.deny ? ",\"effect\":\"deny\"" : "",
                               g.personal ? ",\"personal\":true" : "",
                               g.description.n ? ",\"description\":\"edited\"" : ""));
}

static struct draft draft_producer(const struct drafting *d)
{
    const char *team = some_team(d);
    const char *name = arena_printf(d->arena, "%s.p%zu", team, below(d, 2));
    const struct document *old = existing(d, DOCUMENT_PRODUCER, name);
    struct producer p = old ? old->producer : (struct producer){0};
    size_t edit = below(d, 6);
    if (!old || edit < 2)
        p.topics = edited(d, p.topics, some_topics(d), 0);
    if (!old || edit > 0)
        p.principals = edited(d, p.principals, some_writer(d), 0);
    return finish(d, DOCUMENT_PRODUCER, "producers", name,
                  arena_printf(d->arena, ",\"team\":\"%s\"%s%s", team,
                               member(d, "topics", p.topics),
                               member(d, "principals", p.principals)));
}

struct draft draft_webhook(const struct drafting *d)
{
    const char *team = team_names[d->team];
    const char *name = arena_printf(d->arena, "%s-w%zu", team, d->topic);
    return finish(
        d, DOCUMENT_WEBHOOK, "webhooks", name,
        arena_printf(d->arena,
                     ",\"team\":\"%s\",\"topic\":\"%s\",\"url\":\"https://r%zu.example/\"", team,
                     topic_names[d->topic], below(d, 3)));
}

struct draft draft_topic(const struct drafting *d)
{
    const struct observed_topic *t = &d->now->topic[d->topic];
    const char *team = one_in(d, 5) ? team_names[below(d, BILLING_EU)] : team_names[t->owner];
    bool keeps_mask = t->exists && one_in(d, 3);
    bool is_masked = keeps_mask ? t->is_masked : !one_in(d, 4);
    int kind = keeps_mask ? t->kind : (int)below(d, KINDS + 2) - 2;
    const char *pseudonyms =
        kind < 0 ? ""
                 : arena_printf(d->arena, ",\"pseudonyms\":{\"/email\":\"%s\"}", kind_names[kind]);
    const char *mask =
        is_masked ? arena_printf(d->arena, ",\"personal\":{\"mode\":\"mask\",\"show\":[\"/id\"]%s}",
                                 pseudonyms)
                  : "";
    const char *access = d->topic == 1 ? ",\"access\":\"listed\"" : "";
    return finish(d, DOCUMENT_TOPIC, "topics", topic_names[d->topic],
                  arena_printf(d->arena,
                               ",\"team\":\"%s\",\"replicas\":1%s%s,\"value\":{\"format\":\"json\","
                               "\"schema\":" COMPANY_SCHEMA "}",
                               team, access, mask));
}

static struct draft draft_team(const struct drafting *d)
{
    const char *name = d->is_administrator && one_in(d, 2) ? team_names[BILLING_EU] : some_team(d);
    const struct document *old = existing(d, DOCUMENT_TEAM, name);
    enum company_team team = team_of(slice_str(name));
    const char *who = some_member(d);
    /* The creator of the team's token stays, because the token would end with the membership. */
    struct name_list members = {arena_zalloc(d->arena, LIST_MAX, sizeof *members.item), 0};
    members.item[members.n++] = slice_str(person_names[FIRST_WITNESS + team]);
    if ((size_t)team < TOKENS)
        members.item[members.n++] = slice_str(person_names[token_creators[team]]);
    size_t fixed = members.n;
    for (size_t i = 0; old && i < old->team.members.n; i++)
        if (!name_list_has(members, old->team.members.item[i]))
            members.item[members.n++] = old->team.members.item[i];
    return finish(d, DOCUMENT_TEAM, "teams", name,
                  member(d, "members", edited(d, members, who, fixed)));
}

struct draft draft_any(const struct drafting *d)
{
    static struct draft (*const makers[])(const struct drafting *) = {
        draft_grant,    draft_grant, draft_grant, draft_grant,   draft_producer,
        draft_producer, draft_topic, draft_topic, draft_webhook, draft_team};
    return makers[below(d, sizeof makers / sizeof *makers)](d);
}
