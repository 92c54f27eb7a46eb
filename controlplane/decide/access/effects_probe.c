/* Compares the results of the brokers' checks in the two views. */
#include "decide/access/effects.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/access_report.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/masks/view_personal.h"
#include "decide/access/approval.h"
#include "decide/access/owners.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"
#include "policy/access/issuer_groups.h"
#include "policy/access/ownership.h"

enum {
    READS = 1U << ACCESS_READ,
    DESCRIBES = 1U << ACCESS_DESCRIBE | 1U << ACCESS_DESCRIBE_CONFIGS,
};

/* ---- the list ---- */

static uint32_t *shown_operations(struct effects *x, const struct access_item *s)
{
    struct slice key =
        slice_str(arena_printf(&x->p->arena, "%d %d %d %.*s\n%.*s", s->direction, s->holder_kind,
                               s->resource, SLICE_FMT(s->holder), SLICE_FMT(s->name)));
    uint32_t *bits = map_get(&x->operations, key);
    if (!bits) {
        bits = arena_zalloc(&x->p->arena, 1, sizeof *bits);
        map_put(&x->operations, key, bits);
    }
    return bits;
}

void effects_add(struct effects *x, const struct access_item *s, bool waits)
{
    ASSERT(s->change);
    MEM_ROOM(x->waits, x->shown.n, x->waits_cap, 16);
    MEM_ROOM(x->shown.item, x->shown.n, x->shown.cap, 16);
    x->waits[x->shown.n] = waits;
    x->shown.item[x->shown.n++] = *s;
    *shown_operations(x, s) |= s->operations;
}

static void add_impact(struct effects *x, enum plan_code code, const struct access_item *s,
                       const char *remedy)
{
    if (approval_shows(x->p, s))
        plan_impact(x->p, code, s->change->kind, s->change->name, -1, "%s%s",
                    approval_item_text(x->p, s), remedy);
}

/* ---- sampling ---- */

/* The results for one holder, on the names that a name or prefix stands for. */
struct samples {
    uint32_t had, has; /* on some name */
    uint32_t lacks;    /* in the second view, on some name */
    uint32_t gained, lost;
    uint32_t gained_surely;             /* without the right to submit a first contract */
    struct access_answer allow, denial; /* in the second view */
    bool is_complete;
};

static struct effective access_with_clearance(struct access_question q, const struct access_item *s,
                                              struct slice name)
{
    struct effective e = effective_access(q, s->resource, name, s->operations);
    if (!(s->operations & OPERATION_UNMASKED))
        return e;
    const struct access_answer clearance = access_clearance_on(&q, name);
    if (s->operations == OPERATION_UNMASKED || (clearance.allowed && e.operations == 0))
        e.allow = clearance;
    if ((e.operations | OPERATION_UNMASKED) == s->operations)
        e.denial = clearance;
    e.operations |= clearance.allowed ? OPERATION_UNMASKED : 0;
    return e;
}

static void sample_name(struct effects *x, const struct access_item *s, struct name_list hosts,
                        struct slice name, struct samples *a)
{
    a->is_complete &= x->samples_left > 0;
    if (x->samples_left == 0)
        return;
    x->samples_left--;
    struct access_question q = effective_question(x->before, s->holder, hosts, &x->p->arena);
    uint8_t digest[ISSUER_GROUP_BYTES];
    if (s->holder_kind == HOLDER_ISSUER_GROUP) {
        issuer_group_digest(s->holder, digest);
        q.issuer_groups = slice_of(digest, sizeof digest);
        q.principal = SLICE_LIT("*");
    }
    const struct effective was = access_with_clearance(q, s, name);
    q.view = x->after;
    q.rules = x->after->access;
    const struct effective now = access_with_clearance(q, s, name);
    if (!a->has)
        a->allow = now.allow;
    if (!a->lacks)
        a->denial = now.denial;
    a->had |= was.operations;
    a->has |= now.operations;
    a->lacks |= s->operations & ~now.operations;
    a->gained |= now.operations & ~was.operations;
    /* Any member may submit a first contract, and only its plan checks the owner. */
    bool is_future = s->resource == ACCESS_TOPIC && !view_topic_live(x->after, name);
    const uint32_t sure = ~(is_future ? 1U << ACCESS_ALTER : 0);
    a->gained_surely |= now.operations & ~was.operations & sure;
    a->lost |= was.operations & ~now.operations & sure;
}

/* No document has a name with the last character, so these stand for future names. */
static void sample_future_names(struct effects *x, const struct access_item *s,
                                struct name_list hosts, struct slice stem, struct samples *a)
{
    sample_name(x, s, hosts, slice_str(arena_printf(&x->p->arena, "%.*s\1", SLICE_FMT(stem))), a);
    if (s->resource != ACCESS_TOPIC)
        sample_name(x, s, hosts, slice_str(arena_printf(&x->p->arena, "%.*s-\1", SLICE_FMT(stem))),
                    a);
}

/* Those that match a pattern in the second view. Of a prefix, only those that the requester may
 * see. */
struct matching_topics {
    struct name_list all, masked;
};

/* Hidden topics use up no samples, so each pattern is searched once for all its holders. */
static const struct matching_topics *topics_matching(struct effects *x, struct slice pattern)
{
    struct arena *a = &x->p->arena;
    struct matching_topics *m = map_get(&x->patterns, pattern);
    if (m)
        return m;
    size_t n = 0, at = 0;
    while (owners_next_topic(x->p, x->after, pattern, &at))
        n++;
    m = arena_zalloc(a, 1, sizeof *m);
    m->all.item = arena_zalloc(a, n + 1, sizeof *m->all.item);
    m->masked.item = arena_zalloc(a, n + 1, sizeof *m->masked.item);
    at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(x->p, x->after, pattern, &at));) {
        if (pattern_is_prefix(pattern) && !plan_shows_topic(x->p, t->name))
            continue;
        m->all.item[m->all.n++] = t->name;
        if (view_mask_origin(x->after, t))
            m->masked.item[m->masked.n++] = t->name;
    }
    map_put(&x->patterns, pattern, m);
    return m;
}

static void sample_prefix(struct effects *x, const struct access_item *s, struct name_list hosts,
                          struct samples *a)
{
    const struct slice stem = pattern_stem(s->name);
    const struct team *team;
    sample_future_names(x, s, hosts, stem, a);
    for (size_t i = 0; s->resource != ACCESS_TOPIC && a->is_complete &&
                       (team = team_with_prefix(x->after, stem, i));
         i++)
        sample_future_names(x, s, hosts, team->name, a);
    if (s->resource != ACCESS_TOPIC || !a->is_complete)
        return;
    const struct name_list topics = topics_matching(x, s->name)->all;
    for (size_t i = 0; i < topics.n && a->is_complete; i++)
        sample_name(x, s, hosts, topics.item[i], a);
}

static struct name_list hosts_of(const struct access_item *s)
{
    return s->rule && s->rule->kind == DOCUMENT_GRANT ? s->rule->grant.hosts
                                                      : (struct name_list){0};
}

/* Puts the same questions to both views, for each host of the rule. The caller has checked
 * may_sample. */
static struct samples sample(struct effects *x, const struct access_item *s)
{
    ASSERT(s->holder_kind < HOLDER_KEYS && s->resource != ACCESS_CLUSTER);
    const struct name_list hosts = hosts_of(s);
    struct samples a = {.is_complete = true};
    for (size_t i = 0; i == 0 || i < hosts.n; i++) {
        const struct name_list host = hosts.n ? (struct name_list){&hosts.item[i], 1} : hosts;
        if (pattern_is_prefix(s->name))
            sample_prefix(x, s, host, &a);
        else
            sample_name(x, s, host, s->name, &a);
    }
    return a;
}

/* A plan must not let its requester test the permissions of others on hidden names. */
static bool may_sample(struct plan *p, const struct access_item *s)
{
    if (s->holder_kind >= HOLDER_KEYS || s->resource == ACCESS_CLUSTER)
        return false;
    if (s->holder_kind == HOLDER_PRINCIPAL && owners_has_principal(p, s->holder))
        return true;
    if (viewer_sees_pattern(plan_viewer(p), s->resource, s->name))
        return true;
    return s->resource == ACCESS_TOPIC && plan_document(p, DOCUMENT_TOPIC, s->name);
}

/* Describing accompanies the other operations, so it counts only where it stands alone. */
static bool matters(uint32_t part, uint32_t whole)
{
    if (whole & ~(uint32_t)DESCRIBES)
        return (part & ~(uint32_t)DESCRIBES) != 0;
    return part != 0;
}

/* ---- reasons and remedies ---- */

static const char *allow_text(struct plan *p, struct access_answer a)
{
    if (a.why == ACCESS_BY_TEAM)
        return arena_printf(&p->arena, " through the rights of the team %.*s", SLICE_FMT(a.rule));
    return approval_rule_text(p, a.why == ACCESS_BY_PRODUCER ? DOCUMENT_PRODUCER : DOCUMENT_GRANT,
                              a.rule);
}

static struct slice team_of_holder(const struct effects *x, struct slice holder)
{
    return slice_take(&holder, "team:") ? holder : access_login_team(x->after->access, holder);
}

static bool is_login(const struct effects *x, const struct access_item *s)
{
    return access_login_team(x->after->access, s->holder).n > 0;
}

static bool is_internal(const struct effects *x, const struct access_item *s)
{
    return s->resource == ACCESS_TOPIC && view_internal_topic(x->after, s->name).team.n > 0;
}

static const char *denial_text(const struct effects *x, const struct access_item *s,
                               struct access_answer a)
{
    if (a.why == ACCESS_BY_GRANT)
        return ", because of a deny";
    if (is_internal(x, s))
        return ", while this internal topic has no contract";
    return is_login(x, s) ? ", because a login has no more than its team" : "";
}

static const char *remedy_text(struct effects *x, const struct access_item *s)
{
    const struct slice team = team_of_holder(x, s->holder);
    if (is_internal(x, s) || s->operations & OPERATION_UNMASKED)
        return "";
    if (team.n == 0)
        return "; if that is needed, give it with a Grant";
    bool writes = s->resource == ACCESS_TOPIC && s->operations & 1U << ACCESS_WRITE;
    return arena_printf(&x->p->arena, "; if that is needed, give it to team:%.*s with a Grant%s",
                        SLICE_FMT(team),
                        writes ? "; a login can write if a Producer of its own team, or of the "
                                 "topic's, lists it"
                               : "");
}

static bool holder_includes(const struct effects *x, struct slice holder, struct slice principal)
{
    return slice_take(&holder, "team:") ? team_includes(x->after, holder, principal)
                                        : slice_eq(holder, principal);
}

static const char *token_text(struct plan *p, const struct view_token *t)
{
    return viewer_sees_token(plan_viewer(p), t)
               ? arena_printf(&p->arena, "the token %.*s", SLICE_FMT(t->name))
               : "an API token";
}

static bool token_reads(struct effects *x, const struct view_token *t, struct slice topic)
{
    const struct accessor who = {.kind = ACCESSOR_TOKEN, .name = t->name, .token = t};
    struct caller caller;
    const struct access_question q = accessor_question(x->after, &who, SLICE_NULL, &caller);
    return effective_access(q, ACCESS_TOPIC, topic, READS).operations != 0;
}

/* An API token needs no Grant, so it can outlast its principal's permission to read. Returns the
 * reason of the loss `s`, with the first such token. */
static const char *reason_with_token(struct effects *x, const struct access_item *s)
{
    if (s->resource != ACCESS_TOPIC || s->holder_kind != HOLDER_PRINCIPAL ||
        !(s->operations & READS))
        return s->reason;
    for (size_t i = 0; i < x->after->tokens_n; i++) {
        const struct view_token *t = &x->after->token[i];
        if (!holder_includes(x, s->holder, t->principal) || !view_token_is_good(t, x->p->r->now_ms))
            continue;
        const struct name_list topics = topics_matching(x, s->name)->all;
        bool reads = false;
        for (size_t k = 0; k < topics.n && !reads && x->samples_left > 0; k++, x->samples_left--)
            reads = token_reads(x, t, topics.item[k]);
        if (!reads)
            continue;
        return arena_printf(&x->p->arena, "%s, but still reads with %s", s->reason ? s->reason : "",
                            token_text(x->p, t));
    }
    return s->reason;
}

static void add_loss(struct effects *x, struct access_item s, bool is_stated)
{
    s.direction = DIRECTION_LOSES;
    s.reason = reason_with_token(x, &s);
    effects_add(x, &s, false);
    if (!is_stated)
        add_impact(x, IMPACT_ACCESS_LOST, &s, remedy_text(x, &s));
}

/* ---- implied items ---- */

/* The operations that have a meaning on the resource. */
static uint32_t operations_on(enum access_resource resource)
{
    if (resource == ACCESS_TOPIC)
        return access_role_operations(ACCESS_ROLE_OWNER, resource) &
               ~(1U << ACCESS_IDEMPOTENT_WRITE);
    return resource == ACCESS_GROUP ? READS | 1U << ACCESS_DELETE : 1U << ACCESS_WRITE;
}

void effects_probe(struct effects *x, struct access_item s, bool is_stated)
{
    struct plan *p = x->p;
    if (!work_spend(p->work, WORK_CHECK))
        return;
    const char *key = arena_printf(&p->arena, "%d %d %.*s\n%.*s\n%.*s", s.holder_kind, s.resource,
                                   SLICE_FMT(s.holder), SLICE_FMT(s.name),
                                   SLICE_FMT(hosts_of(&s).n ? s.rule->name : SLICE_LIT("")));
    if (map_put(&x->probed, slice_str(key), x) || !may_sample(p, &s))
        return;
    s.cause = CAUSE_ALLOW;
    s.reason = "";
    s.operations = operations_on(s.resource);
    const struct samples a = sample(x, &s);
    (void)plan_examines(p, IMPACT_ACCESS_LOST, a.is_complete);
    s.direction = DIRECTION_GAINS;
    s.operations = a.gained & ~*shown_operations(x, &s);
    if (matters(s.operations & a.gained_surely, a.gained_surely))
        effects_add(x, &s, false);
    s.direction = DIRECTION_LOSES;
    s.operations = a.lost & ~*shown_operations(x, &s);
    if (matters(s.operations, a.lost))
        add_loss(x, s, is_stated);
}

void effects_probe_logins(struct effects *x, struct access_item s, bool is_stated)
{
    struct slice team = s.holder;
    if (!slice_take(&team, "team:") || x->samples_left == 0 ||
        view_team_logins_n(x->before, team) == 0)
        return;
    s.holder = slice_str(arena_printf(&x->p->arena, TEAM_LOGIN_PREFIX "%.*s/*", SLICE_FMT(team)));
    effects_probe(x, s, is_stated);
}

/* ---- written items ---- */

static bool keys_may_write(const struct view *v, const struct access_item *s)
{
    const struct view_document *d = view_document_by_name(v, DOCUMENT_PRODUCER, s->holder);
    return d && view_producer_granted(&d->document->producer, s->name);
}

/* When a Producer changes its team, the keys are others' but write the same topics. */
static void add_keys(struct effects *x, struct access_item s, bool waits)
{
    if (keys_may_write(x->before, &s) && keys_may_write(x->after, &s))
        s.direction = DIRECTION_KEEPS;
    if (waits || *shown_operations(x, &s) == 0)
        effects_add(x, &s, waits);
}

/* A written gain is reported as far as the holder then has it. If it has none of it, the item says
 * why. */
static void add_gain(struct effects *x, struct access_item s, const struct samples *a, bool waits)
{
    ASSERT(a->is_complete);
    if (matters(a->has, s.operations)) {
        s.operations = a->has;
    } else {
        s.direction = DIRECTION_LACKS;
        s.reason = denial_text(x, &s, a->denial);
    }
    effects_add(x, &s, waits);
    if (s.direction == DIRECTION_LACKS && s.cause == CAUSE_ALLOW && is_login(x, &s) &&
        a->denial.why != ACCESS_BY_GRANT && !is_internal(x, &s))
        add_impact(x, IMPACT_ACCESS_IDLE, &s, remedy_text(x, &s));
}

/* A written loss is reported as far as the holder then lacks it. If it lacks none of it, the item
 * names the rule by which it keeps it. */
static void add_ended(struct effects *x, struct access_item s, const struct samples *a, bool waits)
{
    ASSERT(a->is_complete && s.direction == DIRECTION_LOSES);
    if (matters(a->lacks, s.operations)) {
        s.operations = a->lacks;
        s.reason = matters(a->has & a->lacks, a->lacks) && s.cause == CAUSE_ALLOW
                       ? ", except where it has other access"
                       : NULL;
        s.reason = reason_with_token(x, &s);
    } else {
        s.direction = DIRECTION_KEEPS;
        s.reason = allow_text(x->p, a->allow);
        s.operations = a->has;
    }
    effects_add(x, &s, waits);
    if (a->has) /* a team's logins have fewer rights than its members */
        effects_probe_logins(x, s, true);
}

/* What is written as kept can be partly lost, as when a topic moves to another team. That part is
 * an item of its own. */
static void add_kept(struct effects *x, struct access_item s, const struct samples *a, bool waits)
{
    ASSERT(a->is_complete && s.direction == DIRECTION_KEEPS);
    const struct access_item written = s;
    s.operations = a->has;
    if (matters(a->has, written.operations))
        effects_add(x, &s, waits);
    else if (s.rule == s.change->now)
        add_gain(x, written, a, waits);
    s.operations = a->lost & ~a->has;
    s.reason = denial_text(x, &s, a->denial);
    if (matters(s.operations, written.operations))
        add_loss(x, s, a->denial.why == ACCESS_BY_GRANT);
}

static bool has_range(struct name_list hosts)
{
    for (size_t i = 0; i < hosts.n; i++)
        if (slice_find(hosts.item[i], '/'))
            return true;
    return false;
}

/* The end of a deny releases whatever any rule allows, so samples would understate it. Nor can they
 * prove that a range of hosts keeps its access. */
static bool can_be_sampled(const struct access_item *s)
{
    return (s->cause == CAUSE_ALLOW || s->cause == CAUSE_OWNERSHIP) &&
           !(s->direction == DIRECTION_LOSES && has_range(hosts_of(s)));
}

/* Samples correct an item only if they are complete. They never change whether it needs approval.
 */
void effects_add_written(struct effects *x, struct access_item s, bool waits)
{
    if (s.holder_kind == HOLDER_KEYS) {
        add_keys(x, s, waits);
        return;
    }
    struct samples a = {0};
    if (x->samples_left > 0 && can_be_sampled(&s) && may_sample(x->p, &s))
        a = sample(x, &s);
    if (!a.is_complete)
        effects_add(x, &s, waits);
    else if (s.direction == DIRECTION_GAINS)
        add_gain(x, s, &a, waits);
    else if (s.direction == DIRECTION_LOSES)
        add_ended(x, s, &a, waits);
    else
        add_kept(x, s, &a, waits);
}

/* ---- clearance ---- */

/* Clearance and the permission to read come from different Grants, so each can outlast the other.
 * Returns whether that is so for this holder. */
static bool add_clearance_of(struct effects *x, struct access_item s, bool waits)
{
    ASSERT(s.direction == DIRECTION_GAINS || s.direction == DIRECTION_LOSES);
    struct plan *p = x->p;
    const bool gains = s.direction == DIRECTION_GAINS;
    s.operations = READS | OPERATION_UNMASKED;
    const struct samples a = sample(x, &s);
    if (!(a.had & a.has & OPERATION_UNMASKED) || !((gains ? a.gained : a.lost) & READS))
        return false;
    s.operations = OPERATION_UNMASKED;
    s.reason = allow_text(p, sample(x, &s).allow);
    if (gains) {
        s.cause = CAUSE_CLEARANCE;
        s.operations |= READS;
    } else {
        s.cause = CAUSE_ALLOW;
        s.direction = DIRECTION_KEEPS;
    }
    if (*shown_operations(x, &s) & OPERATION_UNMASKED)
        return true;
    effects_add(x, &s, waits);
    add_impact(x, IMPACT_PERSONAL_CLEARS, &s,
               gains ? "" : ", and sees its personal data if it may ever read it again");
    if (gains && waits && p->waits.n > 0)
        waiting_add_remark(p, "%s", approval_item_text(p, &s));
    return true;
}

static void add_clearance_of_each(struct effects *x, struct access_item s, struct name_list all,
                                  bool waits)
{
    for (size_t i = 0; i < all.n && x->samples_left > 0; i++) {
        s.holder = all.item[i];
        (void)add_clearance_of(x, s, waits);
    }
}

/* If the holder as a whole has no clearance, those whom it includes may have their own. */
static void add_clearance_on(struct effects *x, struct access_item s, bool waits)
{
    struct slice name = s.holder;
    if (add_clearance_of(x, s, waits))
        return;
    const struct view_document *team =
        slice_take(&name, "team:") ? view_document_by_name(x->after, DOCUMENT_TEAM, name) : NULL;
    if (team)
        add_clearance_of_each(x, s, team->document->team.members, waits);
    if (!slice_eq_str(s.holder, "*"))
        return;
    size_t from = 0;
    const size_t n = view_documents_of(x->after, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n && work_spend(x->p->work, 2 * WORK_COMPARISON); i++) {
        const struct grant *g = &view_document_at(x->after, i)->document->grant;
        if (access_grants_clearance(g, s.name))
            add_clearance_of_each(x, s, g->principals, waits);
    }
}

void effects_add_clearance(struct effects *x)
{
    for (size_t i = 0, n = x->shown.n; i < n && x->samples_left > 0; i++) {
        struct access_item s = x->shown.item[i];
        if (s.resource != ACCESS_TOPIC || !(s.operations & READS) ||
            (s.direction != DIRECTION_GAINS && s.direction != DIRECTION_LOSES) ||
            !may_sample(x->p, &s))
            continue;
        const struct name_list masked = topics_matching(x, s.name)->masked;
        for (size_t k = 0; k < masked.n && x->samples_left > 0; k++) {
            s.name = masked.item[k];
            add_clearance_on(x, s, x->waits[i]);
        }
        if (x->samples_left > 0)
            x->samples_left--; /* the search for its topics counts too */
    }
}

/* ---- API tokens ---- */

static struct accessor accessor_of_token(struct effects *x, const struct view *v,
                                         const struct view_token *t)
{
    struct accessor who = {.kind = ACCESSOR_TOKEN, .name = t->name, .token = t};
    struct caller caller;
    const struct access_question q = accessor_question(v, &who, SLICE_NULL, &caller);
    who.hosts = accessor_hosts(&q, &x->p->arena, &(size_t){0});
    return who;
}

/* The bits of enum topic_permit that hold from some host. */
static uint32_t permits_on(const struct view *v, struct accessor *who, struct slice name)
{
    const struct view_topic *t = view_topic_live(v, name);
    if (!t)
        return 0;
    accessor_check(v, who, t);
    return who->permits.somewhere;
}

/* The topics on which a token gains the same. */
struct token_gain {
    struct slice first;
    size_t n;
};

static void add_token_gain(struct effects *x, struct access_item s, const struct view_token *t,
                           struct token_gain gain, bool waits)
{
    struct arena *a = &x->p->arena;
    if (gain.n == 0)
        return;
    const char *others =
        gain.n > 1 ? arena_printf(a, " and %zu more topic%s", gain.n - 1, gain.n > 2 ? "s" : "")
                   : "";
    if (viewer_sees_token(plan_viewer(x->p), t))
        s.holder = t->principal;
    s.direction = DIRECTION_GAINS;
    s.resource = ACCESS_TOPIC;
    s.name = gain.first;
    s.reason = arena_printf(a, "%s with %s", others, token_text(x->p, t));
    /* Several items can lead to the same gain, and hidden tokens must not be counted. */
    if (!map_put(&x->probed, slice_str(approval_item_text(x->p, &s)), x))
        effects_add(x, &s, waits);
}

/* Returns false if the samples did not suffice. */
static bool add_gains_of_token(struct effects *x, struct access_item s, const struct view_token *t,
                               struct name_list topics, bool waits)
{
    struct accessor was = accessor_of_token(x, x->before, t);
    struct accessor now = accessor_of_token(x, x->after, t);
    struct token_gain reads = {0}, unmasked = {0};
    size_t i = 0;
    for (; i < topics.n && now.hosts.n + was.hosts.n <= x->samples_left; i++) {
        struct slice name = topics.item[i];
        if (!access_bounds_cover(&t->bounds, &(struct name_list){&name, 1}))
            continue;
        x->samples_left -= now.hosts.n + was.hosts.n;
        const uint32_t has = permits_on(x->after, &now, name);
        const uint32_t gained = has & ~permits_on(x->before, &was, name);
        const bool unmasks = gained & TOPIC_SEES_VALUES && has & TOPIC_IS_CLEARED;
        struct token_gain *gain = unmasks ? &unmasked : &reads;
        if ((unmasks || gained & TOPIC_MAY_READ) && gain->n++ == 0)
            gain->first = name;
    }
    s.operations = READS;
    s.cause = CAUSE_ALLOW;
    add_token_gain(x, s, t, reads, waits);
    s.operations = READS | OPERATION_UNMASKED;
    s.cause = CAUSE_CLEARANCE;
    add_token_gain(x, s, t, unmasked, waits);
    return i == topics.n;
}

/* A token's role replaces the rules that allow, so it gains only by clearance and by the end of a
 * deny. Returns the topics on which the item can have that effect. */
static struct name_list topics_opened_to_tokens(struct effects *x, const struct access_item *s)
{
    const bool clears = s->operations & OPERATION_UNMASKED;
    if (s->holder_kind != HOLDER_PRINCIPAL)
        return (struct name_list){0};
    if (s->cause == CAUSE_MEMBERSHIP && clears)
        return topics_matching(x, SLICE_LIT("*"))->masked;
    if (s->resource != ACCESS_TOPIC || s->direction != DIRECTION_GAINS || !may_sample(x->p, s))
        return (struct name_list){0};
    if (s->cause == CAUSE_DENY)
        return topics_matching(x, s->name)->all;
    return clears ? topics_matching(x, s->name)->masked : (struct name_list){0};
}

void effects_add_tokens(struct effects *x)
{
    bool is_complete = true;
    for (size_t i = 0, n = x->after->tokens_n > 0 ? x->shown.n : 0; i < n && is_complete; i++) {
        const struct access_item s = x->shown.item[i];
        const struct name_list topics = topics_opened_to_tokens(x, &s);
        if (topics.n > 0 && !work_spend(x->p->work, x->after->tokens_n * 2 * WORK_COMPARISON))
            return;
        for (size_t k = 0; topics.n > 0 && k < x->after->tokens_n && is_complete; k++) {
            const struct view_token *t = &x->after->token[k];
            if (view_token_is_good(t, x->p->r->now_ms) &&
                (slice_eq_str(s.holder, "*") || holder_includes(x, s.holder, t->principal)))
                is_complete = add_gains_of_token(x, s, t, topics, x->waits[i]);
        }
    }
    if (!is_complete)
        (void)plan_examines(x->p, IMPACT_PERSONAL_CLEARS, false);
}
