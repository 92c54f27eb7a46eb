/* What one person or team cannot do alone: losing records where a policy asks for a second person
 * (deletion.approval), and opening another team's topics. Such a change becomes a row that waits:
 * the call as it came. Who agrees has it made again, judged anew, in the name of who asked. */
#include "catalogue/plan_consent.h"

#include "catalogue/document_row.h"
#include "catalogue/plan_quarantine.h"

#include <inttypes.h>

enum { LIFETIME_MS = 7 * 24 * 3600 * 1000 };

/* --- what needs it -------------------------------------------------------------------------------
 */

/* One more thing that nobody has agreed to yet. */
static void wait_for(struct plan *p, struct slice team, const char *what)
{
    bytes_printf(&p->waits, "%s%s", p->waits.n ? "\n" : "", what);
    if (!p->waits_team.n)
        p->waits_team = team;
}

static bool agrees(const struct plan *p, struct slice team)
{
    const struct consent *c = &p->r->consent;
    return c->change && (c->may_all || plan_is_member(p, team, c->principal));
}

/* By the policies as they are, too: a request does not free itself by bringing others. */
bool consent_for_loss(struct plan *p, struct slice topic)
{
    p->policies_checked = true;
    return policy_resolve(p->v->policy, p->v->policies_n, topic).deletion_approval == 1 ||
           policy_resolve(p->policy, p->policies_n, topic).deletion_approval == 1;
}

static void ask_second(struct plan *p, enum document_kind kind, struct slice name,
                       struct slice team, const char *what)
{
    plan_impact(p, "needs-consent", kind, name, -1,
                "a policy requires a second person: this change waits for approval");
    if (!agrees(p, team) || slice_eq(p->r->consent.principal, p->r->principal))
        wait_for(p, team, what);
}

void consent_ask_second(struct plan *p, const struct view_topic *t, const char *what)
{
    struct slice name = view_topic_name(t);
    if (consent_for_loss(p, name))
        ask_second(p, DOCUMENT_TOPIC, name, t->contract ? t->contract->team : SLICE_NULL,
                   arena_printf(&p->arena, "%s %.*s", what, SLICE_FMT(name)));
}

/* Does a topic's name begin so, or that of a deleted one that is kept? */
static bool has_topics(const struct view *v, struct slice prefix)
{
    size_t first = view_topic_find(v, prefix);
    bool found = first < v->topics_n && slice_starts(view_topic_at(v, first)->name, prefix);
    for (size_t i = v->topics_n; i < v->topics_all_n && !found; i++)
        found = slice_starts(view_topic_name(view_topic_at(v, i)), prefix);
    return found;
}

/* Where a second person is asked for, are names with this policy's prefix to be less safe? */
static void ask_weakened(struct plan *p, const struct policy *at)
{
    struct policy was = policy_resolve(p->v->policy, p->v->policies_n, at->prefix);
    if (was.deletion_approval != 1)
        return;
    struct policy now = policy_resolve(p->policy, p->policies_n, at->prefix);
    bool shorter = was.deletion_grace_ms > 0 && now.deletion_grace_ms < was.deletion_grace_ms;
    if ((now.deletion_approval != 1 || shorter) && has_topics(p->v, at->prefix))
        ask_second(p, DOCUMENT_POLICY, at->name, SLICE_NULL,
                   arena_printf(&p->arena, "%s for the topics %.*s*",
                                now.deletion_approval != 1 ? "remove the second-person requirement"
                                                           : "shorten the grace period",
                                SLICE_FMT(at->prefix)));
}

/* What holds for a name holds for the longest prefix that it has among the policies, old and new:
 * so looking at these is looking at all names. */
void consent_ask_policies(struct plan *p)
{
    if (!p->policies_moved || p->out->violations.n)
        return;
    for (size_t i = 0; i < p->v->policies_n; i++)
        ask_weakened(p, p->v->policy[i]);
    for (size_t i = 0; i < p->policies_n; i++) {
        const struct view_document *old =
            view_document_by_name(p->v, DOCUMENT_POLICY, p->policy[i]->name);
        if (!old || !slice_eq(old->document->policy.prefix, p->policy[i]->prefix))
            ask_weakened(p, p->policy[i]);
    }
}

struct opening {
    struct plan *p;
    enum document_kind kind;
    struct slice name, team; /* of the document */
    const struct name_list *was;
    const char *verb; /* "opens"; of a Grant that denies, "closes": also the code of its impact */
};

static bool covered(const struct name_list *patterns, struct slice topic)
{
    for (size_t i = 0; patterns && i < patterns->n; i++)
        if (policy_grant_covers(patterns->item[i], topic))
            return true;
    return false;
}

/* Does the team bring a topic of this name, or beginning of names, in the same set? */
static bool brings_own(const struct opening *o, struct slice pattern)
{
    const struct request *r = o->p->r;
    enum { LOOK_MAX = 1000 };
    for (size_t i = 0; i < r->documents_n && i < LOOK_MAX; i++) {
        const struct document *d = r->documents[i].document;
        if (d->kind == DOCUMENT_TOPIC && policy_grant_covers(pattern, d->name) &&
            (slice_eq(d->topic.team, o->team) || plan_is_member(o->p, d->topic.team, r->principal)))
            return true;
    }
    return false;
}

/* A topic without a contract, or that is still to come, has no team that could agree. */
static void opens_nobodys(const struct opening *o, struct slice topic)
{
    struct plan *p = o->p;
    if (p->r->owner_checked && !(p->r->consent.change && p->r->consent.may_all) &&
        !covered(o->was, topic) && !brings_own(o, topic))
        wait_for(p, SLICE_NULL,
                 arena_printf(&p->arena, "%s %.*s %s %.*s, which no team owns",
                              document_kind_name(o->kind), SLICE_FMT(o->name), o->verb,
                              SLICE_FMT(topic)));
}

/* Of another team? Its owners agree, unless they ask for it themselves. */
static void opens(const struct opening *o, const struct view_topic *t)
{
    struct plan *p = o->p;
    struct slice team = t->contract ? t->contract->team : quarantine_team(p, t);
    if (!team.n)
        opens_nobodys(o, t->name);
    if (!team.n || slice_eq(team, o->team) || covered(o->was, t->name))
        return;
    plan_impact(p, o->verb, o->kind, o->name, -1, "%s %.*s, a topic of the team %.*s", o->verb,
                SLICE_FMT(t->name), SLICE_FMT(team));
    if (p->r->owner_checked && !plan_is_member(p, team, p->r->principal) && !agrees(p, team))
        wait_for(p, team,
                 arena_printf(&p->arena, "%s %.*s %s %.*s of the team %.*s",
                              document_kind_name(o->kind), SLICE_FMT(o->name), o->verb,
                              SLICE_FMT(t->name), SLICE_FMT(team)));
}

/* A beginning of names also opens topics that are still to come. Of who has none there it is news.
 */
static void opens_later(const struct opening *o, struct slice pattern, bool own)
{
    struct plan *p = o->p;
    if (own || covered(o->was, pattern) || brings_own(o, pattern))
        return;
    struct slice begin = slice_of(pattern.p, pattern.n - 1);
    plan_impact(p, arena_printf(&p->arena, "%s-later", o->verb), o->kind, o->name, -1,
                "%s every future topic%s", o->verb,
                begin.n
                    ? arena_printf(&p->arena, " whose name begins with \"%.*s\"", SLICE_FMT(begin))
                    : "");
    if (p->r->owner_checked && !(p->r->consent.change && p->r->consent.may_all))
        wait_for(p, SLICE_NULL,
                 arena_printf(&p->arena, "%s %.*s %s every future topic named %.*s",
                              document_kind_name(o->kind), SLICE_FMT(o->name), o->verb,
                              SLICE_FMT(pattern)));
}

static void ask_owners(const struct opening *o, const struct name_list *topics)
{
    struct plan *p = o->p;
    for (size_t i = 0; i < topics->n; i++) {
        struct slice pattern = topics->item[i];
        bool prefix = pattern.n && pattern.p[pattern.n - 1] == '*', own = false, found = false;
        struct slice begin = slice_of(pattern.p, pattern.n - prefix);
        for (size_t k = view_topic_find(p->v, begin); k < p->v->topics_n; k++) {
            const struct view_topic *t = view_topic_at(p->v, k);
            if (prefix ? !slice_starts(t->name, begin) : !slice_eq(t->name, begin))
                break;
            own |= t->contract && (slice_eq(t->contract->team, o->team) ||
                                   plan_is_member(p, t->contract->team, p->r->principal));
            found = true;
            opens(o, t);
        }
        if (!prefix && !found)
            opens_nobodys(o, pattern);
        if (prefix)
            opens_later(o, pattern, own);
    }
}

void consent_ask_owners(struct plan *p, enum document_kind kind, struct slice name,
                        struct slice team, const struct name_list *topics,
                        const struct name_list *was)
{
    ask_owners(&(struct opening){p, kind, name, team, was, "opens"}, topics);
}

/* Groups and transactional ids have no owners but by name: they begin with the team's. */
static bool are_own(struct plan *p, const struct name_list *names)
{
    for (size_t i = 0; i < names->n; i++) {
        bool own = false;
        for (size_t k = 0; k < p->v->documents_n && !own; k++) {
            const struct view_document *d = view_document_at(p->v, k);
            own = d->kind == DOCUMENT_TEAM && slice_starts(names->item[i], d->name) &&
                  plan_is_member(p, d->name, p->r->principal);
        }
        if (!own)
            return false;
    }
    return true;
}

/* Others are about the whole cluster, or about all topics. */
static bool is_narrow(const struct grant *g)
{
    return g->topics.n + g->groups.n + g->transactional_ids.n && !g->cluster &&
           (g->role == ACCESS_ROLE_NONE || g->role == ACCESS_ROLE_OWNER ||
            g->role == ACCESS_ROLE_PRODUCER || g->role == ACCESS_ROLE_CONSUMER);
}

/* Is it about topics that are not there, or about others' groups? A topic's owners may take back
 * what was allowed with their topic, groups included, but not what was denied. */
static bool is_beyond_teams(struct plan *p, const struct grant *g)
{
    for (size_t i = 0; i < g->topics.n; i++) {
        struct slice pattern = g->topics.item[i];
        bool prefix = pattern.n && pattern.p[pattern.n - 1] == '*';
        size_t first = view_topic_find(p->v, slice_of(pattern.p, pattern.n - prefix));
        if (first >= p->v->topics_n ||
            !policy_grant_covers(pattern, view_topic_at(p->v, first)->name))
            return true;
    }
    return (!g->topics.n || g->deny) &&
           !(are_own(p, &g->groups) && are_own(p, &g->transactional_ids));
}

bool consent_owns_grant(struct plan *p, const struct grant *g)
{
    if (!is_narrow(g) || is_beyond_teams(p, g))
        return false;
    for (size_t i = 0; i < p->v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        struct slice team = t->contract ? t->contract->team : quarantine_team(p, t);
        if (covered(&g->topics, t->name) && !plan_is_member(p, team, p->r->principal))
            return false;
    }
    return true;
}

void consent_refuse_grant(struct plan *p, int index, const struct grant *g)
{
    if (!p->r->owner_checked)
        return;
    if (is_narrow(g))
        plan_violation(p, index, "owner.required", "",
                       "the Grant %.*s covers resources that belong to no team of %.*s: only their "
                       "owners or an administrator may delete it",
                       SLICE_FMT(g->name), SLICE_FMT(p->r->principal));
    else
        plan_violation(p, index, "owner.required", "",
                       "the Grant %.*s covers more than topics, groups and transactional ids: only "
                       "an administrator may create, change or delete it",
                       SLICE_FMT(g->name));
}

/* A Grant that is others' is replaced: whose it was agrees, also where it says nothing any more. */
static void ask_former_owners(struct plan *p, const struct grant *now, const struct grant *was)
{
    if (is_beyond_teams(p, was))
        wait_for(
            p, SLICE_NULL,
            arena_printf(
                &p->arena,
                "Grant %.*s covered future topics, or groups or transactional ids of other teams",
                SLICE_FMT(was->name)));
    for (size_t i = 0; i < p->v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        struct slice team = t->contract ? t->contract->team : quarantine_team(p, t);
        if (covered(&was->topics, t->name) && !plan_is_member(p, team, p->r->principal) &&
            !agrees(p, team))
            wait_for(p, team,
                     arena_printf(&p->arena, "Grant %.*s %s %.*s", SLICE_FMT(was->name),
                                  covered(&now->topics, t->name) ? "replaces its rules for"
                                  : was->deny                    ? "no longer closes"
                                                                 : "no longer opens",
                                  SLICE_FMT(t->name)));
    }
}

void consent_ask_grant(struct plan *p, int index, const struct grant *now, const struct grant *was)
{
    bool may = p->r->consent.change && p->r->consent.may_all;
    if (p->r->owner_checked && !may && (!is_narrow(now) || (was && !is_narrow(was)))) {
        consent_refuse_grant(p, index, is_narrow(now) ? was : now);
        return;
    }
    if (p->r->owner_checked && !may && was && !consent_owns_grant(p, was))
        ask_former_owners(p, now, was);
    const struct opening o = {
        .p = p, .kind = DOCUMENT_GRANT, .name = now->name, .verb = now->deny ? "closes" : "opens"};
    ask_owners(&o, &now->topics);
    if (p->r->owner_checked && !may &&
        !(are_own(p, &now->groups) && are_own(p, &now->transactional_ids)))
        wait_for(p, SLICE_NULL,
                 arena_printf(&p->arena,
                              "Grant %.*s covers groups or transactional ids whose names do not "
                              "begin with the team's name",
                              SLICE_FMT(now->name)));
}

/* --- waiting -------------------------------------------------------------------------------------
 */

static bool may_wait(struct plan *p)
{
    const struct request *r = p->r;
    if (r->consent.change)
        outcome_set(p->out, ERR_DENIED, "change.other-person",
                    "%.*s cannot approve this: it needs an authorized person other than %.*s. %.*s",
                    SLICE_FMT(r->consent.principal), SLICE_FMT(r->principal),
                    SLICE_FMT(bytes_slice(&p->waits)));
    else if (!r->call.n)
        outcome_set(
            p->out, ERR_DENIED, "change.needs-consent",
            "this change needs approval, but it is too large or was sent in a way that cannot "
            "wait: use writ apply or writ delete, with fewer documents at once. %.*s",
            SLICE_FMT(bytes_slice(&p->waits)));
    else if (view_changes_n(p->v) >= CATALOGUE_CHANGES_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.changes",
                    "%d changes are already pending: accept or reject some", CATALOGUE_CHANGES_MAX);
    return p->out->code == ERR_OK;
}

/* Nothing of the plan is done but this. */
static void put_change(struct plan *p)
{
    struct row next, row = row_new(TABLE_CHANGE);
    bool found = meta_get(p->c, "next_change_id", &next);
    int64_t id = found ? next.cell[META_NUMBER].i : 1;
    uint64_t rev = found ? next.rev : 0;
    size_t part_bytes = p->facts.part_bytes;
    facts_free(&p->facts);
    p->facts = (struct facts){.part_bytes = part_bytes};
    next = meta_row(META_KEY_NEXT_CHANGE_ID, id + 1, SLICE_LIT(""));
    facts_put(&p->facts, &next, rev);
    row.cell[CHANGE_ID].i = id;
    row.cell[CHANGE_KIND].b = slice_str(p->action);
    row.cell[CHANGE_PRINCIPAL].b = p->r->principal;
    row.cell[CHANGE_TEAM].b = p->waits_team.n ? p->waits_team : SLICE_LIT("");
    row.cell[CHANGE_CREATED].i = p->r->now_ms;
    row.cell[CHANGE_EXPIRES].i = p->r->now_ms + LIFETIME_MS;
    row.cell[CHANGE_REQUEST].b = p->r->call;
    row.cell[CHANGE_SUMMARY].b = bytes_slice(&p->waits);
    facts_put(&p->facts, &row, 0);
    bytes_clear(&p->changes);
    bytes_clear(&p->same);
    bytes_clear(&p->impact);
    bytes_clear(&p->detail);
    bytes_printf(&p->detail, ",\"waits\":");
    struct json_writer w;
    json_writer_init(&w, &p->detail);
    json_put_string(&w, bytes_slice(&p->waits));
    p->next_schema_id = 0;
    p->policies_moved = p->policies_checked = p->strict = false;
    p->accepted = SLICE_NULL;
    p->action = "change.ask";
    p->target = slice_str(arena_printf(&p->arena, "Change/%" PRId64, id));
    p->first_producer_id = id;
    p->message = arena_printf(&p->arena,
                              "nothing has changed yet: this is pending as change %" PRId64
                              " until someone else approves it (writ change accept %" PRId64 ")",
                              id, id);
}

/* It is done, and waits no more; the audit record has both names. */
static void end_change(struct plan *p)
{
    const struct consent *c = &p->r->consent;
    const struct view_change *v = view_change_by_id(p->v, c->change);
    struct row row = row_new(TABLE_CHANGE);
    struct json_writer w;
    if (!v) {
        outcome_set(p->out, ERR_NOT_FOUND, "change.unknown", "change %d no longer exists",
                    c->change);
        return;
    }
    if (!agrees(p, v->team)) { /* also when it would need nobody by now */
        outcome_set(p->out, ERR_DENIED, "change.other-person",
                    "%.*s is not an approver of change %d", SLICE_FMT(c->principal), c->change);
        return;
    }
    row.cell[CHANGE_ID].i = c->change;
    facts_delete(&p->facts, &row, v->rev);
    bytes_printf(&p->detail, ",\"change\":%d,\"accepted_by\":", c->change);
    json_writer_init(&w, &p->detail);
    json_put_string(&w, c->principal);
}

bool consent_settle(struct plan *p)
{
    if (p->r->dry_run || p->out->violations.n)
        return true;
    if (p->waits.n && may_wait(p))
        put_change(p);
    else if (!p->waits.n && p->r->consent.change)
        end_change(p);
    return p->out->code == ERR_OK;
}

/* --- requests ------------------------------------------------------------------------------------
 */

static void take_away(struct plan *p, const struct view_change *v)
{
    struct row row = row_new(TABLE_CHANGE);
    row.cell[CHANGE_ID].i = v->id;
    facts_delete(&p->facts, &row, v->rev);
}

/* By who asked for it, who is asked, or an administrator. */
void decide_change_refuse(struct plan *p)
{
    const struct view_change *v = view_change_by_id(p->v, p->r->count);
    p->action = "change.refuse";
    if (!v) {
        outcome_set(p->out, ERR_NOT_FOUND, "change.unknown", "there is no change %d", p->r->count);
        return;
    }
    if (!slice_eq(v->principal, p->r->principal))
        plan_owner(p, -1, v->team);
    take_away(p, v);
    p->target = slice_str(arena_printf(&p->arena, "Change/%d", v->id));
}

void changes_expire(struct plan *p)
{
    for (size_t i = 0; i < view_changes_n(p->v); i++)
        if (view_change_at(p->v, i)->expires_ms <= p->r->now_ms)
            take_away(p, view_change_at(p->v, i));
}
