/* Access control endpoints: the on/off switch, and a dry run that lists the recent operations that
 * the rules would deny. */
#include "access/rules.h"
#include "access/seen.h"
#include "api/access/explanation.h"
#include "api/access/internal.h"
#include "api/access/remedy.h"
#include "api/access/self_service.h"
#include "api/access/sessions.h"
#include "api/visible.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "base/json_write.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/saturate.h"
#include "catalogue/access/team_names.h"
#include "catalogue/webhooks/webhooks.h"

#include <stdlib.h>

/* ---- the on/off switch ---- */

/* `who` is a principal as written in a Grant. */
static bool administers(const struct view *v, const struct access_rules *rules, struct slice who)
{
    static const struct slice team = SLICE_LIT("team:");
    if (!slice_starts(who, team))
        return access_administers(rules, who);
    const struct view_document *d =
        view_document_by_name(v, DOCUMENT_TEAM, slice_of(who.p + team.n, who.n - team.n));
    for (size_t i = 0; d && i < d->document->team.members.n; i++)
        if (access_administers(rules, d->document->team.members.item[i]))
            return true;
    return false;
}

void api_put_administrators(struct api_ctx *x, const struct access_rules *rules,
                            struct json_writer *w)
{
    struct map told;
    map_init(&told, be64_get(x->api->config.token_sha256));
    json_begin_array(w);
    for (size_t i = 0; i < x->view->documents_n; i++) {
        const struct view_document *d = view_document_at(x->view, i);
        const struct grant *g = &d->document->grant;
        if (d->kind != DOCUMENT_GRANT || !access_makes_administrators(g))
            continue;
        for (size_t k = 0; k < g->principals.n; k++)
            if (!map_put(&told, g->principals.item[k], x) &&
                administers(x->view, rules, g->principals.item[k]))
                json_put_string(w, g->principals.item[k]);
        for (size_t k = 0; k < g->issuer_groups.n; k++) {
            struct slice group = g->issuer_groups.item[k];
            const char *text = arena_printf(x->arena, "issuer group %.*s", SLICE_FMT(group));
            if (!map_put(&told, slice_str(text), x) && access_group_administers(rules, group))
                json_put_cstr(w, text);
        }
    }
    json_end_array(w);
    map_free(&told);
}

static void put_unchecked(struct api_ctx *x, struct json_writer *w)
{
    enum { TOLD_MAX = 1000 };
    struct view_unchecked u;
    struct viewer viewer = api_viewer(x);
    bool users = viewer.all_documents ||
                 api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_SECRET}, SLICE_NULL);
    size_t at = 0;
    json_begin_array(w);
    for (size_t n = 0; n < TOLD_MAX && view_next_unchecked(x->view, &at, &u); n++) {
        if (u.is_user ? !users : api_sees_named(&viewer, DOCUMENT_GRANT, u.name) == VISIBLE_NOT)
            continue;
        json_begin_object(w);
        json_member_cstr(w, "kind", u.is_user ? "User" : "Grant");
        json_member_text(w, "name", u.name);
        json_member_text(w, "by", u.by);
        json_member_time(w, "updated_at", u.updated_ms);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_access(struct api_ctx *x)
{
    struct json_writer w;
    struct access_rules *rules = view_access_rules(x->view);
    size_t grants = 0;
    for (size_t i = 0; i < x->view->documents_n; i++)
        grants += view_document_at(x->view, i)->kind == DOCUMENT_GRANT;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_cstr(&w, "access", x->view->access ? "on" : "off");
    json_member_int(&w, "grants", (int64_t)grants);
    json_member_bool(&w, "administrator", access_has_administrator(rules));
    json_name(&w, "administrators");
    api_put_administrators(x, rules, &w);
    json_name(&w, "unchecked");
    put_unchecked(x, &w);
    json_end_object(&w);
    access_unref(rules);
}

void api_get_access(struct api_ctx *x)
{
    put_access(x);
}

static void on_switched(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    put_access(x);
}

void api_put_access(struct api_ctx *x)
{
    /* The members after "accept" are ignored, so that the response to a GET can be put back. */
    static const char *const members[] = {"access",        "accept",         "grants",
                                          "administrator", "administrators", "unchecked"};
    struct json_doc doc = {0};
    if (api_body(x, &doc) &&
        api_known_members(x, &doc, 0, members, sizeof members / sizeof *members)) {
        uint32_t value = json_get(&doc, 0, "access");
        bool on = json_string_is(&doc, value, SLICE_LIT("on"));
        if (!on && !json_string_is(&doc, value, SLICE_LIT("off"))) {
            api_problem(x, 422, "value.invalid", "\"access\" must be \"on\" or \"off\"");
        } else {
            struct request *r = api_request_new(x, REQUEST_ACCESS);
            r->access.enforce = on;
            if (api_take_guards(x, &doc, json_get(&doc, 0, "accept"), r)) {
                struct api_pending *p = api_pending_new(x);
                p->on_result = on_switched;
                api_ask_catalogue(x, r, p);
            } else {
                request_free(r);
            }
        }
    }
    json_free(&doc);
}

/* ---- the dry run ---- */

struct deed {
    struct access_question q;
    int64_t times;
    struct slice last; /* RFC 3339, so it sorts bytewise */
    struct access_answer answer;
};

static bool read_deed(struct api_ctx *x, const struct json_doc *doc, uint32_t item, struct deed *d)
{
    *d = (struct deed){.q = {.principal = json_get_string(doc, item, "principal", x->arena),
                             .name = json_get_string(doc, item, "name", x->arena),
                             .host = json_get_string(doc, item, "host", x->arena),
                             .view = x->view},
                       .last = json_get_string(doc, item, "last", x->arena)};
    struct slice digests = json_get_string(doc, item, "group_digests", x->arena);
    struct issuer_groups groups;
    if (digests.n && issuer_groups_read(digests, &groups))
        d->q.issuer_groups = arena_copy(x->arena, issuer_groups_digests(&groups));
    return access_operation_parse(json_get_string(doc, item, "operation", x->arena),
                                  &d->q.need.operation) &&
           access_resource_parse(json_get_string(doc, item, "resource", x->arena),
                                 &d->q.need.resource) &&
           json_int64(doc, json_get(doc, item, "times"), &d->times);
}

/* Denied operations, merged across hosts and nodes: one entry per principal, operation and
 * resource. */
struct deeds {
    struct deed *item;
    size_t n, cap;
    struct map by_key; /* key -> index in item, plus one */
};

static struct slice deed_key(struct api_ctx *x, const struct deed *d,
                             enum access_operation operation)
{
    return slice_str(arena_printf(x->arena, "%d %d %d %.*s\n%.*s", operation, d->q.need.resource,
                                  d->q.name.p != NULL, SLICE_FMT(d->q.principal),
                                  SLICE_FMT(d->q.name)));
}

static void add_deed(struct api_ctx *x, struct deeds *all, const struct deed *d)
{
    struct slice key = deed_key(x, d, d->q.need.operation);
    uintptr_t at = (uintptr_t)map_get(&all->by_key, key);
    if (!at) {
        MEM_ROOM(all->item, all->n, all->cap, 64);
        all->item[all->n++] = *d;
        map_put(&all->by_key, key, (void *)(uintptr_t)all->n);
        return;
    }
    struct deed *known = &all->item[at - 1];
    known->times = saturated_sum(known->times, d->times);
    if (slice_cmp(known->last, d->last) < 0)
        known->last = d->last;
}

/* Clients describe what they read or write, and those permissions imply it. Returns how many
 * operations that only describe are left. Nothing can be added afterwards. */
static size_t drop_implied_describes(struct api_ctx *x, struct deeds *all)
{
    size_t kept = 0, describes = 0;
    for (size_t i = 0; i < all->n; i++) {
        const struct deed *d = &all->item[i];
        if (d->q.need.operation == ACCESS_DESCRIBE &&
            (map_get(&all->by_key, deed_key(x, d, ACCESS_READ)) ||
             map_get(&all->by_key, deed_key(x, d, ACCESS_WRITE))))
            continue;
        describes += access_only_describes(d->q.need);
        all->item[kept++] = *d;
    }
    all->n = kept;
    return describes;
}

static int compare_deeds(const void *a, const void *b)
{
    const struct deed *x = a, *y = b;
    int cmp = slice_cmp(x->q.principal, y->q.principal);
    return cmp ? cmp : (x->times < y->times) - (x->times > y->times);
}

static void put_deed(struct api_ctx *x, struct viewer *s, struct json_writer *w,
                     const struct deed *d)
{
    json_begin_object(w);
    json_member_text(w, "principal", d->q.principal);
    json_member_cstr(w, "operation", access_operation_name(d->q.need.operation));
    json_member_cstr(w, "resource", access_resource_name(d->q.need.resource));
    json_member_string_if(w, "name", d->q.name.p != NULL, d->q.name);
    json_member_int(w, "times", d->times);
    json_member_text(w, "last", d->last);
    json_member_cstr(w, "why", api_decision_text(x, s, &d->answer));
    const char *remedy = api_login_remedy(x, &d->q, &d->answer);
    if (remedy)
        json_member_cstr(w, "remedy", remedy);
    json_end_object(w);
}

/* Webhooks read as the gateway, so they are not among the clients' operations. */
static void put_blocked_webhooks(struct api_ctx *x, struct viewer *s,
                                 const struct access_rules *rules, struct json_writer *w)
{
    size_t from = 0, n = view_documents_of(x->view, DOCUMENT_WEBHOOK, &from), told = 0;
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(x->view, i)->document;
        const struct webhook *hook = &d->webhook;
        const struct view_topic *t = view_topic_by_name(x->view, hook->topic);
        if (!t || t->deleted || viewer_sees_document(s, d) == VISIBLE_NOT ||
            view_team_would_read(x->view, rules, view_topic_team(x->view, t), hook->team,
                                 hook->topic))
            continue;
        if (told++ == 0) {
            json_name(w, "webhooks");
            json_begin_array(w);
        }
        json_begin_object(w);
        json_member_text(w, "name", hook->name);
        json_member_text(w, "team", hook->team);
        json_member_text(w, "topic", hook->topic);
        json_end_object(w);
    }
    if (told > 0)
        json_end_array(w);
}

static void on_deeds(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    enum { TOLD_MAX = 1000 };
    struct access_rules *rules = view_access_rules(x->view);
    struct viewer viewer = api_viewer(x);
    struct deeds refused = {0};
    struct deed d;
    size_t seen = 0;
    struct slice anonymous = SLICE_NULL; /* time of the last anonymous operation */
    (void)p;
    map_init(&refused.by_key, be64_get(x->api->config.token_sha256));
    for (size_t i = 0; i < n; i++) {
        struct json_doc doc = {0};
        uint32_t list = api_part_parse(&part[i], &doc) ? json_get(&doc, 0, "items") : JSON_NONE;
        uint32_t item = json_first_item(&doc, list);
        for (; item != JSON_NONE; item = json_sibling(&doc, list, item)) {
            if (!read_deed(x, &doc, item, &d))
                continue;
            d.q.rules = rules;
            access_decide(&d.q, &d.answer);
            api_decide_alternatives(x, &d.q, &d.answer);
            seen += !access_only_describes(d.q.need);
            if (slice_eq_str(d.q.principal, "anonymous") && slice_cmp(anonymous, d.last) < 0)
                anonymous = d.last;
            if (!d.answer.allowed)
                add_deed(x, &refused, &d);
        }
        json_free(&doc);
    }
    seen += drop_implied_describes(x, &refused);
    if (refused.n)
        qsort(refused.item, refused.n, sizeof *refused.item, compare_deeds);
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_cstr(&w, "access", x->view->access ? "on" : "off");
    json_member_int(&w, "seen", (int64_t)seen);
    json_member_int(&w, "refused", (int64_t)refused.n);
    json_member_text(&w, "anonymous_last", anonymous);
    json_name(&w, "items");
    json_begin_array(&w);
    for (size_t i = 0; i < refused.n && i < TOLD_MAX; i++)
        put_deed(x, &viewer, &w, &refused.item[i]);
    json_end_array(&w);
    put_blocked_webhooks(x, &viewer, rules, &w);
    api_put_missing(&w, part, n);
    json_end_object(&w);
    map_free(&refused.by_key);
    mem_free(refused.item);
    access_unref(rules);
}

/* A member who can set a login's password could learn the same by logging in with it. */
static bool is_of_managed_login(const struct api_ctx *x, const struct access_question *q)
{
    const struct access_question describe =
        api_access_question(x, (struct access_need){ACCESS_DESCRIBE, q->need.resource}, q->name);
    return api_is_signed_in(x) && api_manages_login(x, q->principal) &&
           !(q->name.p && access_denies(&describe));
}

/* A caller sees its own operations, and those of its teams' logins. If it may describe Grants, it
 * also sees what others did to resources that it may describe. A token is limited by its role and
 * names. */
static bool sees_deed(const struct api_ctx *x, const struct access_question *q, bool sees_nameless)
{
    if (x->caller.via != CALLER_NAMED_TOKEN && slice_eq(q->principal, x->principal))
        return true;
    if (is_of_managed_login(x, q))
        return true;
    return api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GRANT}, SLICE_NULL) &&
           (q->name.p
                ? api_sees(x, (struct access_need){ACCESS_DESCRIBE, q->need.resource}, q->name)
                : sees_nameless);
}

/* Every node is queried on the caller's behalf, so all results of a dry run are filtered here. */
static void on_own_deeds(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    /* Only a rule for all topics matches the empty name. */
    bool sees_nameless = api_sees_topic(x, SLICE_LIT(""));
    struct bytes list = {0};
    struct json_doc doc = {0};
    struct json_writer w;
    struct deed d;
    (void)p;
    bytes_add_u8(&list, '[');
    bytes_add_slice(&list, bytes_slice(&r->body));
    api_set_locked(x->api, true);
    if (x->api->seen)
        access_seen_write_json(x->api->seen, r->body.n > 0, &list);
    api_set_locked(x->api, false);
    bytes_add_u8(&list, ']');
    if (json_parse(&doc, bytes_slice(&list), NULL, NULL) == 0) {
        api_begin_list(x, &w);
        for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i))
            if (read_deed(x, &doc, i, &d) && sees_deed(x, &d.q, sees_nameless))
                json_put_raw(&w, json_verbatim(&doc, i));
        api_end_list(&w);
    } else {
        api_problem(x, 500, "internal", "the list of client operations is too large or malformed");
    }
    json_free(&doc);
    bytes_free(&list);
}

void api_preview_access(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    if (api_scope_node(x)) {
        api_set_locked(x->api, true);
        if (x->api->seen)
            access_seen_forget_old(x->api->seen, x->call->now_ms);
        api_set_locked(x->api, false);
        p->on_reply = on_own_deeds;
        api_ask(x, p);
        return;
    }
    p->on_gathered = on_deeds;
    api_gather_all(x, p, SLICE_LIT("/v1/access/preview"), SLICE_NULL);
}
