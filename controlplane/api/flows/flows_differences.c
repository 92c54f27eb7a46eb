/* Compares the flows of a topic with the Producers that declare it and the rules that allow it.
 * The documents and tokens only suggest whom to list: the check of real requests decides. */
#include "access/rules.h"
#include "api/flows/flows.h"

#include "api/visible.h"
#include "base/mem.h"
#include "catalogue/access/access_report.h"
#include "catalogue/access/effective.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/replies/relations.h"
#include "policy/access/ownership.h"

#define BIT(operation) (UINT32_C(1) << ACCESS_##operation)

struct comparison {
    struct api_ctx *x;
    struct api_flows *all;
    const struct api_topic_flows *of;
    struct json_writer *w;
    struct json_writer differences;
    bool *documented;  /* for each flow: some document lets it write */
    bool groups_write; /* a Grant lets an issuer's group write */
    bool groups_administer;
    const char *caveat;
    struct slice *webhook; /* "team:NAME" for each webhook of the topic */
    size_t webhooks_n;
};

static bool lists(const struct name_list *principals, struct slice principal)
{
    for (size_t i = 0; i < principals->n; i++)
        if (slice_eq(principals->item[i], principal) || slice_eq_str(principals->item[i], "*"))
            return true;
    return false;
}

static bool is_member(const struct view *v, struct slice team, struct slice principal)
{
    const struct view_document *d = team.n ? view_document_by_name(v, DOCUMENT_TEAM, team) : NULL;
    return d && lists(&d->document->team.members, principal);
}

/* `entry` is one of a Grant's principals. */
static bool covers(const struct view *v, struct slice entry, struct slice principal)
{
    const struct slice prefix = SLICE_LIT("team:");
    if (slice_starts(entry, prefix) && !slice_eq(entry, principal))
        return is_member(v, slice_from(entry, prefix.n), principal) ||
               team_includes(v, slice_from(entry, prefix.n), principal);
    return slice_eq(entry, principal) || slice_eq_str(entry, "*");
}

static bool is_writing(const struct flow *f)
{
    return f->id.kind == FLOW_PRODUCER || f->id.kind == FLOW_WRITE_PERMISSION;
}

/* Key IDs are never used again, so a retired key tells a deleted Producer from its namesake. */
static bool writes_as(const struct view *v, const struct flow *f, const struct producer *p)
{
    return is_writing(f) &&
           (f->id.name.n ? slice_eq(api_flow_signer(f), p->name) && !view_retired_key(v, f->id.name)
                         : lists(&p->principals, f->id.principal));
}

const struct producer *api_flow_producer(const struct view *v, const struct flow *f)
{
    if (f->id.name.n) {
        const struct view_document *d =
            view_document_by_name(v, DOCUMENT_PRODUCER, api_flow_signer(f));
        return d && !view_retired_key(v, f->id.name) ? &d->document->producer : NULL;
    }
    size_t from = 0, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(v, i)->document->producer;
        if (writes_as(v, f, p) && view_producer_granted(p, f->id.topic))
            return p;
    }
    return NULL;
}

static void add_difference(struct comparison *c, const char *kind, struct slice name,
                           const char *operation, const char *document, const char *detail)
{
    struct json_writer *w = &c->differences;
    json_begin_object(w);
    json_member_cstr(w, "kind", kind);
    json_member_text(w, "name", name);
    json_member_cstr(w, "operation", operation);
    json_member_cstr(w, "document", document);
    json_member_cstr(w, "detail", detail);
    json_end_object(w);
}

static const char *qualified(const struct comparison *c, const char *detail)
{
    return c->caveat[0] ? arena_printf(c->x->arena, "%s%s", detail, c->caveat) : detail;
}

/* A webhook depends on the permission of its team even while it is paused. */
static void find_webhooks(struct comparison *c)
{
    const struct view *v = c->x->view;
    size_t from = 0, n = view_documents_of(v, DOCUMENT_WEBHOOK, &from), cap = 0;
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        struct slice topic = d->document->webhook.topic;
        if (!slice_eq(topic, c->of->topic->name))
            continue;
        MEM_ROOM(c->webhook, c->webhooks_n, cap, 4);
        c->webhook[c->webhooks_n++] =
            slice_str(arena_printf(c->x->arena, "team:%.*s", SLICE_FMT(d->document->webhook.team)));
    }
}

static void put_declared(struct comparison *c, const struct producer *p)
{
    bool used = false;
    for (size_t i = 0; i < c->of->n + c->of->uses_n; i++)
        if (writes_as(c->x->view, c->of->flow[i], p))
            used = c->documented[i] = true;
    /* With access control, a principal needs its permission also to send what others have signed.
     */
    for (size_t i = 0; c->x->view->access && i < c->of->n + c->of->uses_n; i++)
        used |= is_writing(c->of->flow[i]) && lists(&p->principals, c->of->flow[i]->id.principal);
    json_begin_object(c->w);
    json_member_text(c->w, "producer", p->name);
    json_member_text(c->w, "team", p->team);
    json_member_bool(c->w, "used", used);
    json_end_object(c->w);
    if (!used)
        add_difference(c, "unused_permission", p->name, "write",
                       arena_printf(c->x->arena, "Producer/%.*s", SLICE_FMT(p->name)),
                       qualified(c, "declared as a producer, but has not written"));
}

/* These roles are for applications. The others manage topics, so it is normal that they do not
 * write or read. */
static bool is_for_applications(enum access_role role)
{
    return role == ACCESS_ROLE_NONE || role == ACCESS_ROLE_PRODUCER || role == ACCESS_ROLE_CONSUMER;
}

/* May the caller of q do it from some host? */
static bool is_permitted(const struct comparison *c, struct access_question q, bool write)
{
    q.need = (struct access_need){write ? ACCESS_WRITE : ACCESS_READ, ACCESS_TOPIC};
    q.name = c->of->topic->name;
    c->all->checks_n++;
    if (effective_decide(&q).allowed)
        return true;
    const struct name_list hosts = accessor_hosts(&q, c->x->arena, &c->all->checks_n);
    for (size_t i = 1; i < hosts.n; i++) {
        q.host = hosts.item[i];
        if (effective_decide(&q).allowed)
            return true;
    }
    return false;
}

static bool accessor_is_permitted(const struct comparison *c, const struct accessor *who,
                                  bool write)
{
    struct caller caller;
    return is_permitted(c, accessor_question(c->x->view, who, SLICE_NULL, &caller), write);
}

/* May the caller know of this document, and so of those whom it names? */
static bool sees_rule(const struct comparison *c, enum access_why why, struct slice name)
{
    return viewer_sees_accessor(c->all->viewer, c->x->view,
                                &(struct accessor){.kind = ACCESSOR_ANYBODY},
                                (struct access_answer){true, why, name});
}

/* While access control is off, a Grant shows what will be allowed. */
static bool entry_is_permitted(const struct comparison *c, struct slice entry, bool write)
{
    const struct view *v = c->x->view;
    return !v->access ||
           is_permitted(c, effective_question(v, entry, (struct name_list){0}, c->x->arena), write);
}

static void put_allowed_entry(struct comparison *c, struct slice principal, bool write,
                              const char *by, struct slice name, bool used)
{
    json_begin_object(c->w);
    json_member_text(c->w, "principal", principal);
    json_member_cstr(c->w, "operation", write ? "write" : "read");
    json_member_text(c->w, by, name);
    json_member_bool(c->w, "used", used);
    json_end_object(c->w);
}

/* Notes the flows that an entry of a Grant accounts for, and returns whether it is used. */
static bool note_uses(struct comparison *c, struct slice entry, bool write)
{
    bool used = false;
    for (size_t i = 0; !write && i < c->webhooks_n; i++)
        used |= covers(c->x->view, entry, c->webhook[i]);
    for (size_t i = 0; i < c->of->n + c->of->uses_n; i++) {
        const struct flow *f = c->of->flow[i];
        if (is_writing(f) == write && covers(c->x->view, entry, f->id.principal))
            used = c->documented[i] = true;
    }
    return used;
}

static void put_granted(struct comparison *c, const struct grant *g, struct slice entry, bool write,
                        bool used)
{
    const char *operation = write ? "write" : "read";
    const bool reports_unused = !used && is_for_applications(g->role);
    const char *document = arena_printf(c->x->arena, "Grant/%.*s", SLICE_FMT(g->name));
    if (!entry_is_permitted(c, entry, write)) {
        if (reports_unused)
            add_difference(c, "unused_permission", entry, operation, document,
                           "has this Grant, but other rules make it ineffective");
        return;
    }
    put_allowed_entry(c, entry, write, "grant", g->name, used);
    if (reports_unused)
        add_difference(
            c, "unused_permission", entry, operation, document,
            qualified(c, write ? "may write, but has not written" : "may read, but has not read"));
}

/* Flows do not record an issuer's groups, so the entry has no member "used". */
static void put_issuer_group(struct comparison *c, const struct grant *g, struct slice group,
                             bool write)
{
    const struct accessor who = {.kind = ACCESSOR_GROUP, .name = group};
    if (!accessor_is_permitted(c, &who, write))
        return;
    json_begin_object(c->w);
    json_member_cstr(c->w, "principal",
                     arena_printf(c->x->arena, "issuer group %.*s", SLICE_FMT(group)));
    json_member_cstr(c->w, "operation", write ? "write" : "read");
    json_member_text(c->w, "grant", g->name);
    json_member_text(c->w, "issuer_group", group);
    json_end_object(c->w);
}

/* For a permission that no Grant states. `holder` is a pattern of principals, or "team:NAME" for
 * the members. */
static void put_implied(struct comparison *c, struct slice holder, bool write, const char *by,
                        struct slice name)
{
    struct slice team = holder;
    const bool is_team = slice_take(&team, "team:");
    bool used = false;
    for (size_t i = 0; !used && i < c->of->n + c->of->uses_n; i++) {
        const struct flow *f = c->of->flow[i];
        used = is_writing(f) == write && (is_team ? is_member(c->x->view, team, f->id.principal)
                                                  : access_pattern_fits(holder, f->id.principal));
    }
    put_allowed_entry(c, holder, write, by, name, used);
}

/* The prefixes are tested first, because that is cheap and excludes most tokens. */
static void compare_tokens(struct comparison *c)
{
    const struct view *v = c->x->view;
    struct slice topic = c->of->topic->name;
    for (size_t i = 0; i < v->tokens_n; i++) {
        const struct view_token *t = &v->token[i];
        const struct accessor who = {.kind = ACCESSOR_TOKEN, .name = t->name, .token = t};
        if (!view_token_is_good(t, c->all->now_ms) ||
            !access_bounds_cover(&t->bounds, &(struct name_list){&topic, 1}))
            continue;
        c->all->checks_n++;
        if (!viewer_sees_token(c->all->viewer, t))
            continue;
        if (accessor_is_permitted(c, &who, true))
            put_implied(c, t->principal, true, "token", t->name);
        if (accessor_is_permitted(c, &who, false))
            put_implied(c, t->principal, false, "token", t->name);
    }
}

static void compare_holder(struct comparison *c, struct slice holder, const char *by,
                           struct slice name)
{
    if (entry_is_permitted(c, holder, true))
        put_implied(c, holder, true, by, name);
    if (entry_is_permitted(c, holder, false))
        put_implied(c, holder, false, by, name);
}

/* The members and logins of the topic's team, and the application whose internal topic it is. */
static void compare_owners(struct comparison *c)
{
    const struct view *v = c->x->view;
    struct arena *a = c->x->arena;
    const struct slice team = view_topic_team(v, c->of->topic);
    const struct view_document *d = team.n ? view_document_by_name(v, DOCUMENT_TEAM, team) : NULL;
    if (!v->access || !d || !sees_rule(c, ACCESS_BY_TEAM, team))
        return;
    if (d->document->team.members.n > 0)
        compare_holder(c, slice_str(arena_printf(a, "team:%.*s", SLICE_FMT(team))), "team", team);
    if (view_team_logins_n(v, team) > 0)
        compare_holder(c, slice_str(arena_printf(a, TEAM_LOGIN_PREFIX "%.*s/*", SLICE_FMT(team))),
                       "team", team);
    const struct producer *p = view_internal_topic(v, c->of->topic->name).producer;
    if (!p || !sees_rule(c, ACCESS_BY_PRODUCER, p->name))
        return;
    for (size_t i = 0; i < p->principals.n; i++)
        compare_holder(c, p->principals.item[i], "producer", p->name);
}

static void compare_producers(struct comparison *c)
{
    size_t from = 0, n = view_documents_of(c->x->view, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(c->x->view, i)->document->producer;
        if (view_producer_granted(p, c->of->topic->name))
            put_declared(c, p);
    }
}

static void compare_grant(struct comparison *c, const struct grant *g, bool write)
{
    const bool is_visible = sees_rule(c, ACCESS_BY_GRANT, g->name);
    c->all->checks_n++;
    for (size_t i = 0; i < g->principals.n; i++) {
        const bool used = note_uses(c, g->principals.item[i], write);
        if (is_visible)
            put_granted(c, g, g->principals.item[i], write, used);
    }
    for (size_t i = 0; is_visible && i < g->issuer_groups.n; i++)
        put_issuer_group(c, g, g->issuer_groups.item[i], write);
}

static void compare_grants(struct comparison *c)
{
    size_t from = 0, n = view_documents_of(c->x->view, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(c->x->view, i)->document->grant;
        uint32_t operations = g->deny ? 0 : access_granted(g, c->of->topic->name);
        if (g->issuer_groups.n > 0 && operations & BIT(WRITE)) {
            c->groups_write |= g->role != ACCESS_ROLE_ADMINISTRATOR;
            c->groups_administer |= g->role == ACCESS_ROLE_ADMINISTRATOR;
        }
        if (operations & BIT(WRITE))
            compare_grant(c, g, true);
        if (operations & BIT(READ))
            compare_grant(c, g, false);
    }
}

static void compare_flows(struct comparison *c)
{
    struct slice team = view_topic_team(c->x->view, c->of->topic), listed = SLICE_NULL;
    bool read = c->webhooks_n > 0;
    for (size_t i = 0; i < c->of->n; i++) {
        const struct flow_id *id = &c->of->flow[i]->id;
        struct slice name = id->name.n ? id->name : id->principal;
        read |= id->kind != FLOW_PRODUCER;
        if (id->kind != FLOW_PRODUCER || c->documented[i] || slice_eq(name, listed) ||
            is_member(c->x->view, team, id->principal) ||
            team_may_write(c->x->view, id->principal, c->of->topic))
            continue;
        /* Flows do not record groups, but access control has admitted this writer. */
        if (c->groups_write && c->x->view->access)
            continue;
        add_difference(c, "undeclared_writer", name, "write", NULL,
                       c->groups_write || c->groups_administer
                           ? "writes, but is in no Producer, Grant or Team for this topic, unless "
                             "through an issuer's group"
                           : "writes, but is in no Producer, Grant or Team for this topic");
        listed = name;
    }
    if (!read)
        add_difference(c, "unread_topic", SLICE_NULL, "read", NULL,
                       qualified(c, "nobody has read this topic"));
}

static bool needs_replies(const struct view *v, const struct view_topic *t)
{
    for (size_t i = 0; i < view_relations_count(v); i++)
        if (slice_eq(view_relation_at(v, i)->reply->to, t->name))
            return true;
    return false;
}

void api_put_flow_differences(struct api_ctx *x, struct json_writer *w, struct api_flows *all,
                              const struct api_topic_flows *of, const char *caveat)
{
    struct bytes text = {0};
    struct comparison c = {.x = x, .all = all, .of = of, .w = w, .caveat = caveat};
    /* Derived topics have no documents of their own, and are often never read. */
    bool compared = !view_is_ladder(of->topic) && !view_is_quarantine(of->topic);
    c.documented = arena_zalloc(x->arena, of->n + of->uses_n + 1, sizeof *c.documented);
    json_writer_init(&c.differences, &text);
    json_begin_array(&c.differences);
    if (needs_replies(x->view, of->topic))
        json_member_bool(w, "needs_replies", true);
    json_name(w, "declared");
    json_begin_array(w);
    if (compared)
        compare_producers(&c);
    json_end_array(w);
    json_name(w, "allowed");
    json_begin_array(w);
    if (compared) {
        find_webhooks(&c);
        compare_grants(&c);
        compare_tokens(&c);
        compare_owners(&c);
        compare_flows(&c);
    }
    json_end_array(w);
    json_end_array(&c.differences);
    json_name(w, "differences");
    json_put_raw(w, bytes_slice(&text));
    bytes_free(&text);
    mem_free(c.webhook);
}
