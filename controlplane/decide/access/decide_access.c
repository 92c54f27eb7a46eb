/* Decides changes to permissions: grants, and turning access control on or off. */
#include "access/rules.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/name_summary.h"
#include "catalogue/access/team_policies.h"
#include "catalogue/access/view_permits.h"
#include "decide/decisions.h"
#include "decide/links/link_rules.h"
#include "decide/masks/plan_personal.h"
#include "decide/plan_caller.h"

#include <stdlib.h>

static const enum meta_key row_key = META_KEY_ACCESS;

/* Parses a document from a Kafka request. Returns NULL if invalid, with the reason in *errors or
 * *err. */
static struct document *parse_document(struct slice json, struct document_errors *errors,
                                       struct err *err)
{
    struct json_doc doc = {0};
    struct document *d =
        json_parse(&doc, json, NULL, err) == 0 ? document_parse(&doc, 0, errors) : NULL;
    json_free(&doc);
    return d;
}

static bool stays(struct plan *p, const struct view_document *d)
{
    const struct request *r = p->r;
    bool in_grants = r->kind == REQUEST_GRANTS && r->grants.kind == d->kind;
    for (size_t i = 0; in_grants && i < r->grants.n; i++)
        if (slice_eq(r->grants.item[i].name, d->name))
            return false;
    return !(r->kind == REQUEST_DELETE && r->deletion.kind == d->kind &&
             slice_eq(r->name, d->name)) &&
           !plan_document(p, d->kind, d->name) && !plan_goes(p, d->kind, d->name);
}

static bool names_administrators(enum document_kind kind)
{
    return kind == DOCUMENT_GRANT || kind == DOCUMENT_TEAM;
}

/* The catalogue does not know who is in an issuer's group, so it has to assume. */
enum { ASSUME_NOBODY_ALLOWED = 1, ASSUME_EVERYBODY_DENIED = 2 };

static void add_assuming(struct plan *p, struct access_builder *b, const struct document *d,
                         unsigned assumptions)
{
    if (d->kind == DOCUMENT_GRANT && d->grant.issuer_groups.n > 0 &&
        assumptions & (d->grant.deny ? ASSUME_EVERYBODY_DENIED : ASSUME_NOBODY_ALLOWED)) {
        struct document *copy = arena_alloc(&p->arena, sizeof *copy);
        *copy = *d;
        copy->grant.issuer_groups.n = 0;
        if (d->grant.deny) {
            struct slice *everybody = arena_alloc(&p->arena, sizeof *everybody);
            *everybody = SLICE_LIT("*");
            copy->grant.principals = (struct name_list){everybody, 1};
        }
        d = copy;
    }
    access_add(b, d);
}

static bool ends_with_administrator(struct access_rules *rules)
{
    bool has = access_has_administrator(rules);
    access_unref(rules);
    return has;
}

static bool had_named_administrator(struct plan *p)
{
    struct access_builder *b = access_begin(NULL);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (names_administrators(d->kind))
            add_assuming(p, b, d->document, ASSUME_NOBODY_ALLOWED);
    }
    return ends_with_administrator(access_end(b));
}

static struct access_rules *rules_after(struct plan *p, struct access_builder *b,
                                        unsigned assumptions)
{
    const struct request *r = p->r;
    size_t acls_n = r->kind == REQUEST_GRANTS ? r->grants.n : 0;
    struct document **acl = arena_zalloc(&p->arena, acls_n + 1, sizeof(struct document *));
    for (size_t i = 0; i < acls_n; i++) {
        struct document_errors errors = {0};
        acl[i] = r->grants.item[i].value.p ? parse_document(r->grants.item[i].value, &errors, NULL)
                                           : NULL;
        if (acl[i])
            access_add(b, acl[i]);
        document_errors_free(&errors);
    }
    for (size_t i = 0; i < p->apply->documents_n; i++)
        if (names_administrators(p->apply->documents[i].document->kind))
            add_assuming(p, b, p->apply->documents[i].document, assumptions);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (names_administrators(d->kind) && stays(p, d)) /* its deny was accepted earlier */
            add_assuming(p, b, d->document, assumptions & ASSUME_NOBODY_ALLOWED);
    }
    for (size_t i = 0; i < p->policies_n; i++)
        access_add(b, &(struct document){.kind = DOCUMENT_POLICY, .policy = *p->policy[i]});
    struct access_rules *rules = access_end(b);
    for (size_t i = 0; i < acls_n; i++)
        document_free(acl[i]);
    return rules;
}

struct access_rules *plan_access_rules(struct plan *p)
{
    return rules_after(p, view_access_begin(), 0);
}

/* After the change, would the documents allow anyone other than root to change them? */
static bool has_administrator(struct plan *p, unsigned assumptions)
{
    return ends_with_administrator(rules_after(p, access_begin(NULL), assumptions));
}

static void guard(struct plan *p)
{
    if (has_administrator(p, ASSUME_NOBODY_ALLOWED | ASSUME_EVERYBODY_DENIED))
        return;
    if (!has_administrator(p, 0))
        plan_guard(
            p, -1, GUARD_NO_ADMINISTRATOR, "",
            "no Grant makes anyone an administrator, or another Grant denies it: permissions could "
            "be changed only with the admin token or with access to a node's data directory");
    else if (!has_administrator(p, ASSUME_EVERYBODY_DENIED))
        plan_guard(p, -1, GUARD_NO_ADMINISTRATOR, "",
                   "a Grant denies administration to an issuer's group: check that some "
                   "administrator is not in that group");
    else if (had_named_administrator(p))
        plan_guard(p, -1, GUARD_NO_ADMINISTRATOR, "",
                   "only an issuer's groups would be administrators: check that one of their "
                   "members can sign in and administer");
}

/* Access is on: who could change it then? */
void grants_settle(struct plan *p)
{
    if (p->grants_moved && access_has_administrator(p->v->access))
        guard(p);
}

/* A prune scope must not reveal the names that it matches, even to a plan-only token. */
static bool is_hidden(struct plan *p, enum document_kind kind, struct slice name)
{
    if (kind == DOCUMENT_TOPIC)
        return !plan_shows_topic(p, name);
    const struct document *d = view_document_by_name(p->v, kind, name)->document;
    return viewer_sees_document(plan_viewer(p), d) == VISIBLE_NOT;
}

/* A rejection would reveal that a hidden name has the prefix. The names of Producers are public,
 * as part of their key IDs. Whether one exact name is taken is no secret either, because applying a
 * document of that name shows it. */
bool plan_prune_skips(struct plan *p, enum document_kind kind, struct slice name)
{
    return kind != DOCUMENT_PRODUCER && !slice_eq(name, p->apply->prune_scope) &&
           is_hidden(p, kind, name);
}

bool plan_may_prune(struct plan *p, enum document_kind kind, struct slice name)
{
    const struct view_token *t = plan_token(p);
    const struct access_need need = {ACCESS_DELETE, access_resource_of(kind)};
    bool hidden = is_hidden(p, kind, name);
    if (hidden && !slice_eq(name, p->apply->prune_scope)) {
        if (mark_once(&p->reported_hidden_prune))
            plan_violation(
                p, -1, VIOLATION_ACCESS_DENIED, "",
                "the scope %.*s includes Producers that %.*s may not view or delete: use "
                "a longer prefix",
                SLICE_FMT(p->apply->prune_scope), SLICE_FMT(p->r->principal));
        return false;
    }
    /* While access control is off, ownership is not checked, so a token is limited only by topic
     * names. */
    bool held = !t || p->v->access || kind == DOCUMENT_TOPIC ||
                (t->bounds.role == ACCESS_ROLE_ADMINISTRATOR && !t->bounds.topics_n);
    if (t && kind == DOCUMENT_PRODUCER)
        held &= access_bounds_cover(
            &t->bounds, &view_document_by_name(p->v, kind, name)->document->producer.topics);
    plan_set_about(
        p, arena_printf(&p->arena, "the %s %.*s", document_kind_name(kind), SLICE_FMT(name)));
    bool is_own = kind == DOCUMENT_POLICY &&
                  !team_policy_refusal(&plan_viewer(p)->caller, name, NULL, &p->arena);
    if (!hidden && (is_own || (p->r->dry_run && t && view_token_only_looks(t)) ||
                    (held && viewer_may(plan_viewer(p), need, name))))
        return true;
    plan_violation(p, -1, VIOLATION_ACCESS_DENIED, "",
                   "%.*s lacks the permission to delete %s, which is not in the documents",
                   SLICE_FMT(p->r->principal), p->about);
    return false;
}

/* "ada, team:pay and 3 more" */
static const char *some_of(struct arena *a, const struct name_list *names)
{
    struct name_summary summary = {.arena = a, .shown_max = 3};
    for (size_t i = 0; i < names->n; i++)
        name_summary_add(&summary, names->item[i]);
    return name_summary_text(&summary);
}

static const char *grantees_of(struct arena *a, const struct grant *g)
{
    const char *principals = some_of(a, &g->principals);
    return g->issuer_groups.n
               ? arena_printf(a, "%s%sthe issuer's groups %s", principals,
                              *principals ? " and " : "", some_of(a, &g->issuer_groups))
               : principals;
}

/* A document that names a given topic pattern. */
struct opener {
    size_t at; /* index among the view's documents */
    const struct opener *next;
};

/* Indexes documents by topic pattern, since there may be thousands of both new topics and
 * documents. */
static void load_openers(struct plan *p)
{
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        const struct name_list *topics = d->kind == DOCUMENT_PRODUCER ? &d->producer.topics
                                         : d->kind == DOCUMENT_GRANT && !d->grant.deny
                                             ? &d->grant.topics
                                             : NULL;
        for (size_t k = 0; topics && k < topics->n; k++) {
            struct opener *o = arena_alloc(&p->arena, sizeof *o);
            o->at = i;
            o->next = map_put(&p->openers, topics->item[k], o);
        }
    }
    p->openers_known = true;
}

static int by_place(const void *a, const void *b)
{
    size_t x = *(const size_t *)a, y = *(const size_t *)b;
    return (x > y) - (x < y);
}

/* Returns sorted document indexes, one per pattern that matches the topic. The caller frees
 * them. */
static size_t *openers_of(struct plan *p, struct slice topic, size_t *n)
{
    uint8_t *prefix = arena_alloc(&p->arena, topic.n + 1);
    size_t *at = NULL, cap = 0;
    if (!p->openers_known)
        load_openers(p);
    *n = 0;
    for (size_t i = 0; i <= topic.n + 1; i++) {
        if (i <= topic.n)
            prefix[i] = '*';
        struct slice pattern = i <= topic.n ? slice_of(prefix, i + 1) : topic;
        for (const struct opener *o = map_get(&p->openers, pattern); o; o = o->next) {
            MEM_ROOM(at, *n, cap, 8);
            at[(*n)++] = o->at;
        }
        if (i < topic.n)
            prefix[i] = topic.p[i];
    }
    if (*n)
        qsort(at, *n, sizeof *at, by_place);
    return at;
}

void plan_tell_opened(struct plan *p, const struct contract *k)
{
    enum { TOPICS_MAX = 500, WRITE = 1 << ACCESS_WRITE, READ = 1 << ACCESS_READ };
    /* every document might match every topic */
    if (!plan_examines(p, IMPACT_OPENED_BY, p->created <= TOPICS_MAX))
        return;
    size_t n, *at = openers_of(p, k->name, &n);
    for (size_t i = 0;
         i < n && plan_examines(p, IMPACT_OPENED_BY, p->impacts < CATALOGUE_IMPACTS_MAX); i++) {
        if (i && at[i] == at[i - 1])
            continue;
        const struct document *d = view_document_at(p->v, at[i])->document;
        const struct grant *g = &d->grant;
        uint32_t may = 0;
        if (d->kind == DOCUMENT_PRODUCER && !slice_eq(d->producer.team, k->team))
            may = WRITE;
        else if (d->kind == DOCUMENT_GRANT)
            may = g->role ? access_role_operations(g->role, ACCESS_TOPIC) : g->operations;
        if (!(may & (WRITE | READ)) || plan_document(p, d->kind, d->name) ||
            plan_goes(p, d->kind, d->name))
            continue;
        /* Unless a Producer names the principals, a contract accepts only signed records from
         * them. */
        bool by_signature = d->kind == DOCUMENT_GRANT && plan_is_judged(p, k);
        const char *write = by_signature ? "write signed records to" : "write";
        const char *both = by_signature ? "read it, and write signed records to" : "write and read";
        const char *who = d->kind == DOCUMENT_GRANT  ? grantees_of(&p->arena, g)
                          : d->producer.principals.n ? some_of(&p->arena, &d->producer.principals)
                                                     : "the holders of its keys";
        plan_impact(p, IMPACT_OPENED_BY, DOCUMENT_TOPIC, k->name, -1,
                    "the %s %.*s lets %s %s it from the start", document_kind_name(d->kind),
                    SLICE_FMT(d->name), who,
                    !(may & READ)    ? write
                    : !(may & WRITE) ? "read"
                                     : both);
    }
    mem_free(at);
}

struct slice plan_unchecked(const struct plan *p)
{
    bool checked = p->v->access || p->r->caller.via != CALLER_LISTENER;
    return checked ? SLICE_LIT("") : p->r->principal;
}

/* While access control was off, any Kafka client could have set an administrator's password. */
static void guard_unchecked(struct plan *p)
{
    enum { NAMED = 3 };
    struct view_unchecked u;
    const char *named = "";
    size_t n = 0;
    for (size_t at = 0; view_next_unchecked(p->v, &at, &u); n++)
        if (n < NAMED)
            named = arena_printf(&p->arena, "%s%s%s/%.*s by %.*s", named, n ? ", " : "",
                                 u.is_user ? "User" : "Grant", SLICE_FMT(u.name), SLICE_FMT(u.by));
    if (n)
        plan_guard(p, -1, GUARD_UNCHECKED_CHANGES, "",
                   "%zu grant%s or password%s changed while access was off (writ access status "
                   "lists them): %s%s",
                   n, n == 1 ? "" : "s", n == 1 ? " was" : "s were", named,
                   n > NAMED ? ", ..." : "");
}

/* request.enable: on or off. */
void decide_access(struct plan *p)
{
    struct row now;
    bool found = meta_get(p->c, meta_name(row_key), &now),
         on = found && now.cell[META_NUMBER].i != 0;
    plan_set_action(p, p->r->access.enforce ? "access.on" : "access.off");
    if (!plan_owner(p, -1, SLICE_NULL) || on == p->r->access.enforce)
        return;
    if (p->r->access.enforce) {
        guard(p);
        guard_unchecked(p);
    } else {
        personal_check_access_off(p);
        link_rules_access_ends(p);
    }
    struct row row = meta_row(row_key, p->r->access.enforce, SLICE_LIT(""));
    facts_put(&p->facts, &row, found ? now.rev : 0);
    plan_set_target(p, SLICE_LIT("Access/cluster"));
}

static void put_document(struct plan *p, struct slice json)
{
    struct document_errors errors = {0};
    struct err err = {0};
    struct document *d = parse_document(json, &errors, &err);
    if (d && d->kind == p->r->grants.kind)
        plan_grant(p, -1, d);
    else if (p->out->code == ERR_OK)
        outcome_set(p->out, ERR_INVALID, "document.refused", "%s",
                    errors.n ? errors.item[0].detail : err.msg);
    document_errors_free(&errors);
    document_free(d);
}

/* request.config holds each document's name and its text, or no text to delete it. */
void decide_grants(struct plan *p)
{
    const struct request *r = p->r;
    plan_set_action(p, "delete");
    for (size_t i = 0; i < r->grants.n; i++) {
        const struct view_document *d =
            view_document_by_name(p->v, r->grants.kind, r->grants.item[i].name);
        bool repeated = false;
        for (size_t k = 0; k < i && !repeated; k++)
            repeated = slice_eq(r->grants.item[k].name, r->grants.item[i].name);
        if (repeated)
            continue;
        if (r->grants.item[i].value.p) {
            plan_set_action(p, "apply");
            put_document(p, r->grants.item[i].value);
        } else if (d) {
            plan_mark_gone(p, d->kind, d->name);
            plan_document_delete(p, -1, d);
        }
    }
}
