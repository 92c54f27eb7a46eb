/* Decides whether a principal may perform an operation. */
#include "access/internal.h"

#include "policy/access/host.h"
#include "policy/access/ownership.h"
#include "policy/limits.h"

#include <stdio.h>

#define BIT(operation) (UINT32_C(1) << (operation))

struct slice access_topic_of_subject(struct slice name)
{
    if (name.n > 1 && name.p[0] == ':') {
        const uint8_t *end = memchr(name.p + 1, ':', name.n - 1);
        if (end)
            name = slice_of(end + 1, name.n - (size_t)(end + 1 - name.p));
    }
    static const char *const ends[] = {"-value", "-key"};
    const uint8_t *file = name.n ? memchr(name.p, '/', name.n) : NULL;
    size_t to = file ? (size_t)(file - name.p) : name.n;
    for (size_t i = 0; i < 2; i++) {
        size_t n = strlen(ends[i]);
        if (to > n && memcmp(name.p + to - n, ends[i], n) == 0)
            return slice_of(name.p, to - n);
    }
    return name;
}

/* Normalizes the request. Permissions on a topic extend to its subjects. The level and mode of a
 * context or of the whole registry bind every team, so changing them counts as changing a
 * policy. */
static struct access_question settled(const struct access_question *q)
{
    struct access_question out = *q;
    if (q->need.resource == ACCESS_SUBJECT) {
        out.need.resource = ACCESS_TOPIC;
        out.name = q->name.p ? access_topic_of_subject(q->name) : SLICE_NULL;
        if (!out.name.n &&
            (q->need.operation == ACCESS_ALTER || q->need.operation == ACCESS_DELETE))
            out.need = (struct access_need){ACCESS_ALTER, ACCESS_POLICY};
    }
    if (part_of(out.need.resource) >= PARTS)
        out.need.resource = ACCESS_CLUSTER;
    return out;
}

static bool is_from(const struct item *it, struct slice host)
{
    for (size_t i = 0; i < it->hosts_n; i++)
        if (host_matches(it->host[i], host))
            return true;
    return it->hosts_n == 0;
}

size_t part_find(const struct part *p, struct slice name)
{
    size_t from = 0, to = p->n;
    while (from < to) {
        size_t mid = from + (to - from) / 2;
        if (slice_cmp(p->item[mid].text, name) <= 0)
            from = mid + 1;
        else
            to = mid;
    }
    return from;
}

static bool team_exists(const struct access_rules *r, struct slice team);

static bool begins_with_longer_team(const struct access_rules *r, struct slice name, size_t than)
{
    for (size_t n = than + 1; n <= name.n && n <= POLICY_NAME_MAX; n++)
        if (team_exists(r, slice_of(name.p, n)))
            return true;
    return false;
}

bool access_runs_cluster(const struct access_question *q)
{
    struct access_question alter = *q;
    alter.need = (struct access_need){ACCESS_ALTER, ACCESS_CLUSTER};
    alter.name = SLICE_NULL;
    return (q->bounds && q->bounds->role == ACCESS_ROLE_STANDBY) || access_allows(&alter);
}

/* For an item whose name and host match. */
static bool is_exempt(const struct item *it, const struct access_question *q)
{
    bool may_spare = it->deny && q->need.resource != ACCESS_CLUSTER;
    if (!it->stops_at_teams && !may_spare)
        return false;
    /* A Grant of an earlier release has no author, and keeps its meaning. */
    if (!q->view || !q->rules->is_by_team || !q->rules->is_by_team(q->view, it->rule))
        return false;
    if (it->stops_at_teams)
        return begins_with_longer_team(q->rules, q->name, it->text.n);
    return access_runs_cluster(q);
}

/* Returns the first matching deny or, failing that, a matching allow. A deny that does not
 * include reading counts only if its text has at least `least` bytes. */
static const struct item *search(const struct part *p, const struct access_question *q,
                                 size_t least)
{
    const struct item *found = NULL;
    uint32_t bit = BIT(q->need.operation);
    for (size_t k = part_find(p, q->name); k > 0; k = p->item[k - 1].up) {
        const struct item *it = &p->item[k - 1];
        if (!(it->operations & bit) || (found && !it->deny) ||
            !(it->prefix ? slice_starts(q->name, it->text) : slice_eq(q->name, it->text)) ||
            !is_from(it, q->host) || is_exempt(it, q))
            continue;
        if (it->deny && it->text.n < least && !(it->operations & BIT(ACCESS_READ)))
            continue;
        if (it->deny)
            return it;
        found = it;
        if (!p->denies)
            break;
    }
    return found;
}

enum {
    TEAM_KEY_BYTES = sizeof "team:" TEAM_PRODUCERS_MARK + POLICY_NAME_MAX + POLICY_PRINCIPAL_MAX
};

/* The key of a team among the subjects. The name has at most POLICY_NAME_MAX bytes. */
static struct slice team_key(struct slice team, const char *mark, char room[TEAM_KEY_BYTES])
{
    (void)snprintf(room, TEAM_KEY_BYTES, "team:%.*s%s", SLICE_FMT(team), mark);
    return slice_str(room);
}

static bool team_exists(const struct access_rules *r, struct slice team)
{
    char room[TEAM_KEY_BYTES];
    const struct subject *s = map_get(&with_teams(r)->subjects, team_key(team, "", room));
    return s && s->is_team;
}

struct slice access_login_team(const struct access_rules *r, struct slice principal)
{
    struct slice team = team_login_team(principal);
    return r && team.n && with_teams(r)->has_team_logins && team_exists(r, team) ? team
                                                                                 : SLICE_NULL;
}

/* The parts that apply to a principal are its own, those of "*", its teams and its groups. Those
 * of a team also apply to its logins. */
enum { TEAMS_MAX = 65, SOURCES_MAX = 2 * (3 + TEAMS_MAX + ISSUER_GROUPS_MAX) };

static size_t sources(const struct access_question *q, const struct part *out[SOURCES_MAX])
{
    const struct slice team = SLICE_LIT("team:");
    const struct access_rules *set = with_teams(q->rules),
                              *added = q->rules->base ? q->rules : NULL;
    const struct subject *own = map_get(&set->subjects, q->principal), *more;
    unsigned part = part_of(q->need.resource);
    size_t n = 0;
    if (own)
        out[n++] = &own->part[part];
    if (added && (more = map_get(&added->subjects, q->principal)))
        out[n++] = &more->part[part];
    if (set->everybody)
        out[n++] = &set->everybody->part[part];
    if (added && added->everybody)
        out[n++] = &added->everybody->part[part];
    for (size_t i = 0; own && i < own->teams_n && i < TEAMS_MAX; i++) {
        struct slice name = own->team_name[i]; /* points into "team:name" */
        out[n++] = &own->team[i]->part[part];
        if (added && (more = map_get(&added->subjects, slice_of(name.p - team.n, name.n + team.n))))
            out[n++] = &more->part[part];
    }
    struct slice of_login = access_login_team(q->rules, q->principal);
    if (of_login.n) {
        char room[TEAM_KEY_BYTES];
        struct slice key = team_key(of_login, "", room);
        if ((more = map_get(&set->subjects, key)))
            out[n++] = &more->part[part];
        if (added && (more = map_get(&added->subjects, key)))
            out[n++] = &more->part[part];
    }
    for (size_t at = 0; at < q->issuer_groups.n; at += ISSUER_GROUP_BYTES) {
        uint8_t room[GROUP_KEY_BYTES];
        struct slice key = issuer_group_key(q->issuer_groups.p + at, room);
        if ((more = map_get(&set->subjects, key)))
            out[n++] = &more->part[part];
        if (added && (more = map_get(&added->subjects, key)))
            out[n++] = &more->part[part];
    }
    return n;
}

static const struct item *search_all(const struct access_question *q,
                                     const struct part *const *source, size_t n, size_t least)
{
    const struct item *found = NULL;
    for (size_t i = 0; i < n; i++) {
        if (!source[i]->n || (found && !source[i]->denies))
            continue;
        const struct item *it = search(source[i], q, least);
        if (it && it->deny)
            return it;
        found = found ? found : it;
    }
    return found;
}

/* A derived topic holds its origin's records, so a deny to read or describe the origin covers it
 * too. Handing a record back for retry is part of reading: it is blocked only by a deny that
 * specifically targets the retry topics, not by a prefix that happens to cover them ("*",
 * "shop.*", "shop.orders.*"). */
static const struct item *search_named(const struct access_question *q,
                                       const struct part *const *source, size_t n)
{
    enum { INHERITED = BIT(ACCESS_READ) | BIT(ACCESS_DESCRIBE) | BIT(ACCESS_DESCRIBE_CONFIGS) };
    struct access_question origin = *q;
    bool denies = false, hands_back = false;
    for (size_t i = 0; i < n; i++)
        denies |= source[i]->denies;
    origin.name = denies && q->need.resource == ACCESS_TOPIC && q->view && q->rules->origin_of
                      ? q->rules->origin_of(q->view, q->name, &hands_back)
                      : SLICE_NULL;
    const struct item *it = origin.name.p && INHERITED & BIT(q->need.operation)
                                ? search_all(&origin, source, n, 0)
                                : NULL;
    if (it && it->deny)
        return it;
    hands_back &= q->need.operation == ACCESS_WRITE;
    return search_all(q, source, n, hands_back ? origin.name.n + 2 : 0);
}

/* Is the operation permitted on any resource of this type? It is if some allow is not overridden
 * by a deny. */
static const struct item *search_any(const struct access_question *q,
                                     const struct part *const *source, size_t n)
{
    const struct item *denied = NULL;
    for (size_t i = 0; i < n; i++) {
        if (!(source[i]->operations & BIT(q->need.operation)))
            continue;
        for (size_t k = 0; k < source[i]->n; k++) {
            const struct item *it = &source[i]->item[k];
            if (it->deny || !(it->operations & BIT(q->need.operation)) || !is_from(it, q->host))
                continue;
            struct access_question one = *q;
            one.name = it->text;
            const struct item *answer = search_all(&one, source, n, 0);
            if (answer && !answer->deny)
                return answer;
            denied = denied ? denied : answer;
        }
    }
    return denied;
}

/* The permissions that team members have without a Grant. asked: the resource before settled()
 * normalized it. */
static bool by_team(const struct access_question *q, enum access_resource asked,
                    struct access_answer *out)
{
    const struct subject *own = map_get(&with_teams(q->rules)->subjects, q->principal);
    enum access_resource resource = q->need.resource;
    bool known = true, is_topic = resource == ACCESS_TOPIC;
    if (!own || !own->teams_n || resource == ACCESS_GROUP || resource == ACCESS_TRANSACTIONAL_ID ||
        !(access_role_operations(ACCESS_ROLE_OWNER, resource) & BIT(q->need.operation)))
        return false;
    struct slice team = is_topic && q->name.p && q->rules->team_of
                            ? q->rules->team_of(q->view, q->name, asked == ACCESS_SUBJECT, &known)
                            : SLICE_NULL;
    /* A contract for a new topic names its team, which the catalogue checks. A subject names no
     * team, so without a topic no team owns it. */
    bool is_new = !known && asked == ACCESS_TOPIC && q->need.operation == ACCESS_ALTER;
    bool any = !is_topic || !q->name.p || is_new;
    for (size_t i = 0; i < own->teams_n; i++) {
        if (!any && !slice_eq(team, own->team_name[i]))
            continue;
        *out = (struct access_answer){true, ACCESS_BY_TEAM, own->team_name[i]};
        return true;
    }
    return false;
}

static bool team_may(const struct access_question *q, struct slice team,
                     enum access_affiliation affiliation)
{
    return q->view && q->rules->team_may && q->rules->team_may(q, team, affiliation);
}

/* The further permissions of members and logins, which depend on the team's topics. Those of
 * members do not extend to subjects. */
static bool by_team_rights(const struct access_question *q, enum access_resource asked,
                           struct access_answer *out)
{
    struct slice team = access_login_team(q->rules, q->principal);
    bool allowed = team.n && team_may(q, team, ACCESS_AS_LOGIN);
    for (size_t i = 0; !allowed && (team = access_team(q->rules, q->principal, i)).p; i++)
        allowed = asked != ACCESS_SUBJECT && team_may(q, team, ACCESS_AS_MEMBER);
    if (allowed)
        *out = (struct access_answer){true, ACCESS_BY_TEAM, team};
    return allowed;
}

static void by_rules(const struct access_question *q, enum access_resource asked,
                     struct access_answer *out)
{
    const struct part *source[SOURCES_MAX];
    size_t n = sources(q, source);
    bool named = q->name.p || q->need.resource == ACCESS_CLUSTER ||
                 q->need.resource >= ACCESS_TEAM; /* these have no per-name rules */
    const struct item *it = named ? search_named(q, source, n) : search_any(q, source, n);
    if (it)
        *out = (struct access_answer){!it->deny, it->why, it->rule};
    else if (!by_team(q, asked, out) && !by_team_rights(q, asked, out))
        *out = (struct access_answer){.why = ACCESS_BY_NOTHING};
}

/* ---- the limits of a team's login ---- */

/* A login is for a service: it sends and receives records, and manages nothing. */
static bool is_for_services(struct access_need need)
{
    uint32_t operations = access_role_operations(ACCESS_ROLE_PRODUCER, need.resource) |
                          access_role_operations(ACCESS_ROLE_CONSUMER, need.resource) |
                          (need.resource == ACCESS_TOPIC ? BIT(ACCESS_CREATE) : 0);
    return operations & BIT(need.operation);
}

/* A group or transactional ID belongs to the team with the longest name that it begins with. */
static bool is_named_after(const struct access_rules *r, struct slice name, struct slice team)
{
    return slice_starts(name, team) && !begins_with_longer_team(r, name, team.n);
}

static bool is_given_to(struct access_question q, struct slice team, const char *mark)
{
    const struct part *source[SOURCES_MAX];
    char room[TEAM_KEY_BYTES];
    q.principal = team_key(team, mark, room);
    q.issuer_groups = SLICE_NULL;
    const struct item *it = search_named(&q, source, sources(&q, source));
    return it && !it->deny;
}

/* The members know the login's password, so no rule may give it more than the team has. The
 * exception is a Producer by which a topic's own team has chosen this login. */
static bool is_within_team(const struct access_question *q, enum access_resource asked,
                           struct slice team)
{
    enum access_resource resource = q->need.resource;
    bool known;
    if (!is_for_services(q->need))
        return false;
    if (!q->name.p || resource == ACCESS_CLUSTER || resource >= ACCESS_TEAM ||
        is_given_to(*q, team, ""))
        return true;
    if (resource != ACCESS_TOPIC)
        return is_named_after(q->rules, q->name, team) || team_may(q, team, ACCESS_AS_LOGIN);
    if (q->need.operation == ACCESS_CREATE && team_may(q, team, ACCESS_AS_LOGIN))
        return true;
    struct slice owner = q->rules->team_of
                             ? q->rules->team_of(q->view, q->name, asked == ACCESS_SUBJECT, &known)
                             : SLICE_NULL;
    if (slice_eq(owner, team) || is_given_to(*q, team, TEAM_PRODUCERS_MARK))
        return true;
    char mark[sizeof TEAM_PRODUCERS_MARK + POLICY_PRINCIPAL_MAX];
    int n = snprintf(mark, sizeof mark, TEAM_PRODUCERS_MARK "%.*s", SLICE_FMT(q->principal));
    return owner.n > 0 && n < (int)sizeof mark && is_given_to(*q, owner, mark);
}

/* ---- the limits of a named token ---- */

static bool fits_bounds(const struct access_bounds *b, struct slice name)
{
    for (size_t i = 0; i < b->topics_n; i++)
        if (access_pattern_fits(b->topics[i], name))
            return true;
    return b->topics_n == 0;
}

bool access_bounds_cover(const struct access_bounds *b, const struct name_list *topics)
{
    for (size_t i = 0; i < topics->n; i++)
        if (!fits_bounds(b, topics->item[i]))
            return false;
    return true;
}

bool access_bounds_admit_team(const struct access_bounds *b, struct slice team)
{
    return !b || !b->team.n || slice_eq(b->team, team);
}

/* Restricts the role of a token that is limited to certain names. */
static bool is_within_names(const struct access_bounds *b, const struct access_question *q)
{
    switch (q->need.resource) {
    case ACCESS_TOPIC:
    case ACCESS_GROUP:
    case ACCESS_TRANSACTIONAL_ID:
        return !q->name.p || fits_bounds(b, q->name);
    case ACCESS_PRODUCER: /* the caller checks its topics: access_bounds_cover */
    case ACCESS_WEBHOOK:
        return true;
    case ACCESS_AUDIT: /* these cover all topics and principals */
    case ACCESS_SECRET:
        return false;
    default:
        return q->need.operation == ACCESS_DESCRIBE ||
               q->need.operation == ACCESS_DESCRIBE_CONFIGS ||
               q->need.operation == ACCESS_IDEMPOTENT_WRITE;
    }
}

static bool is_within(const struct access_bounds *b, const struct access_question *q)
{
    enum access_role role = b->role;
    if (role == ACCESS_ROLE_ADMINISTRATOR && b->topics_n)
        role = ACCESS_ROLE_OWNER; /* or it could create itself an unrestricted token */
    if (!(access_role_operations(role, q->need.resource) & BIT(q->need.operation)))
        return false;
    return b->topics_n == 0 || is_within_names(b, q);
}

enum access_resource access_resource_of(enum document_kind kind)
{
    static const enum access_resource resources[DOCUMENT_KINDS] = {
        [DOCUMENT_TOPIC] = ACCESS_TOPIC,       [DOCUMENT_TEAM] = ACCESS_TEAM,
        [DOCUMENT_PRODUCER] = ACCESS_PRODUCER, [DOCUMENT_POLICY] = ACCESS_POLICY,
        [DOCUMENT_GRANT] = ACCESS_GRANT,       [DOCUMENT_QUOTA] = ACCESS_QUOTA,
        [DOCUMENT_WEBHOOK] = ACCESS_WEBHOOK,   [DOCUMENT_LINK] = ACCESS_POLICY};
    return resources[kind];
}

/* A team's token may create a topic that does not exist, but the subjects of that name are not its
 * team's. */
static bool changes_foreign_subject(const struct access_question *q, enum access_resource asked)
{
    bool known;
    return asked == ACCESS_SUBJECT && q->need.operation != ACCESS_DESCRIBE &&
           q->need.operation != ACCESS_DESCRIBE_CONFIGS &&
           !(q->name.p && q->rules->team_of &&
             slice_eq(q->rules->team_of(q->view, q->name, true, &known), q->bounds->team));
}

/* ---- the internal topics of applications ---- */

static struct access_internal internal_of(const struct access_question *q)
{
    bool applies = q->need.resource == ACCESS_TOPIC && q->name.n > 0 && q->view && q->rules &&
                   q->rules->internal_of;
    return applies ? q->rules->internal_of(q->view, q->name, q->principal)
                   : (struct access_internal){0};
}

static bool also_allows(struct access_question q, enum access_operation operation,
                        enum access_resource resource, struct slice name)
{
    q.need = (struct access_need){operation, resource};
    q.name = name;
    return access_allows(&q);
}

/* Administrators keep their permissions. Those who view the cluster and all its topics still
 * describe an internal topic, because metrics and exports would otherwise be denied to them. */
static bool oversees(const struct access_question *q)
{
    enum access_operation operation = q->need.operation;
    if (operation != ACCESS_DESCRIBE && operation != ACCESS_DESCRIBE_CONFIGS)
        return also_allows(*q, ACCESS_ALTER, ACCESS_POLICY, SLICE_NULL);
    return also_allows(*q, ACCESS_ALTER, ACCESS_POLICY, SLICE_NULL) ||
           (also_allows(*q, ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER, SLICE_NULL) &&
            also_allows(*q, operation, ACCESS_TOPIC, SLICE_LIT("")));
}

/* NULL: there is none. */
static const struct item *find_narrow_allow(const struct access_question *q, size_t least_bytes)
{
    const struct part *source[SOURCES_MAX];
    for (size_t i = least_bytes > 0 && !q->bounds ? sources(q, source) : 0; i-- > 0;) {
        const struct item *it = search(source[i], q, 0);
        if (it && !it->deny && it->text.n >= least_bytes)
            return it;
    }
    return NULL;
}

/* ---- the decision ---- */

/* What the principal may do, apart from the limits of a token. */
static void decide_for_principal(const struct access_question *q, enum access_resource asked,
                                 struct access_internal internal, struct access_answer *out)
{
    by_rules(q, asked, out);
    if (!out->allowed && out->why == ACCESS_BY_GRANT)
        return;
    struct slice team = access_login_team(q->rules, q->principal);
    if (internal.is_member)
        *out = (struct access_answer){true, ACCESS_BY_TEAM, internal.team};
    else if (internal.producer.n)
        *out = (struct access_answer){true, ACCESS_BY_PRODUCER, internal.producer};
    else if (team.n && out->allowed && !is_within_team(q, asked, team))
        *out = (struct access_answer){.why = ACCESS_BY_NOTHING};
}

void access_decide(const struct access_question *question, struct access_answer *out)
{
    struct access_question q = settled(question);
    *out = (struct access_answer){.allowed = true, .why = ACCESS_BY_ROOT};
    if (q.root || (q.rules && with_teams(q.rules)->allows_anonymous && !q.bounds &&
                   slice_eq_str(q.principal, "anonymous")))
        return;
    *out = (struct access_answer){.why = q.bounds ? ACCESS_BY_TOKEN : ACCESS_BY_NOTHING};
    if (q.bounds && !is_within(q.bounds, &q))
        return;
    struct access_internal internal = internal_of(&q);
    if (q.rules)
        decide_for_principal(&q, question->need.resource, internal, out);
    if (q.bounds && (out->allowed || out->why != ACCESS_BY_GRANT)) {
        /* Unlike other tokens, that of a team has no permission that its principal lacks. */
        bool allowed =
            !q.bounds->team.n || (out->allowed && team_may(&q, q.bounds->team, ACCESS_AS_TOKEN) &&
                                  !changes_foreign_subject(&q, question->need.resource));
        *out = (struct access_answer){.allowed = allowed, .why = ACCESS_BY_TOKEN};
    }
    if (!out->allowed || !internal.team.n || internal.is_member || internal.producer.n)
        return;
    const struct item *narrow = find_narrow_allow(&q, internal.entry_bytes);
    if (narrow)
        *out = (struct access_answer){true, narrow->why, narrow->rule};
    else if (!oversees(&q))
        *out = (struct access_answer){.why = ACCESS_BY_NOTHING};
}

bool access_allows(const struct access_question *q)
{
    struct access_answer answer;
    if (q->root || (!q->bounds && !q->rules))
        return true;
    if (q->bounds && !q->rules) {
        struct access_question alone = settled(q);
        return !q->bounds->team.n && is_within(q->bounds, &alone);
    }
    access_decide(q, &answer);
    return answer.allowed;
}

void access_decide_clearance(const struct access_question *question, struct access_answer *out)
{
    const struct part *source[SOURCES_MAX];
    struct access_question q = *question;
    q.need = (struct access_need){(enum access_operation)OPERATION_PERSONAL, ACCESS_TOPIC};
    *out = (struct access_answer){.allowed = q.root,
                                  .why = q.root ? ACCESS_BY_ROOT : ACCESS_BY_NOTHING};
    /* Only administrators decide who is cleared, and a team decides who knows its logins. */
    if (q.root || !q.rules || access_login_team(q.rules, q.principal).n)
        return;
    const struct item *it = search_all(&q, source, sources(&q, source), 0);
    if (q.bounds && (q.bounds->team.n || !fits_bounds(q.bounds, q.name)))
        out->why = ACCESS_BY_TOKEN;
    else if (it)
        *out = (struct access_answer){!it->deny, it->why, it->rule};
}

bool access_denies(const struct access_question *q)
{
    struct access_question unbounded = *q;
    struct access_answer answer;
    unbounded.bounds = NULL;
    access_decide(&unbounded, &answer);
    return !answer.allowed && answer.why == ACCESS_BY_GRANT;
}

bool access_has_cluster_acl(const struct access_question *q)
{
    const struct part *source[SOURCES_MAX];
    bool applies = q->rules && q->need.resource == ACCESS_CLUSTER &&
                   !(q->bounds && q->bounds->team.n) &&
                   !access_login_team(q->rules, q->principal).n;
    size_t n = applies ? sources(q, source) : 0;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < source[i]->n; k++) {
            const struct item *it = &source[i]->item[k];
            if (it->is_acl && !it->deny && it->operations & BIT(q->need.operation) &&
                is_from(it, q->host))
                return true;
        }
    return false;
}

/* A Grant that covers any other type of resource also covers the cluster or its Policies. */
void access_visit_hosts(const struct access_question *question,
                        void (*visit)(void *arg, struct slice entry), void *arg)
{
    static const enum access_resource resources[] = {ACCESS_TOPIC, ACCESS_GROUP, ACCESS_CLUSTER,
                                                     ACCESS_TRANSACTIONAL_ID, ACCESS_POLICY};
    const struct part *source[SOURCES_MAX];
    struct access_question q = *question;
    for (size_t r = 0; q.rules && r < sizeof resources / sizeof *resources; r++) {
        q.need.resource = resources[r];
        for (size_t i = sources(&q, source); i-- > 0;)
            for (size_t k = 0; source[i]->has_hosts && k < source[i]->n; k++)
                for (size_t h = 0; h < source[i]->item[k].hosts_n; h++)
                    visit(arg, source[i]->item[k].host[h]);
    }
}

/* ---- administrators ---- */

/* Checks the permissions that are needed to apply any Grant. */
static bool may_change_rights(struct access_question q)
{
    static const struct access_need needs[] = {{ACCESS_ALTER, ACCESS_POLICY},
                                               {ACCESS_ALTER, ACCESS_GRANT},
                                               {ACCESS_DESCRIBE, ACCESS_CLUSTER}};
    for (size_t i = 0; i < sizeof needs / sizeof *needs; i++) {
        q.need = needs[i];
        if (!access_allows(&q))
            return false;
    }
    return true;
}

/* Tests each host that the item names or, if it names none, a host that no rule names. */
static bool administers_by(struct access_question q, const struct item *it)
{
    if (it->deny || !(it->operations & BIT(ACCESS_ALTER)))
        return false;
    for (size_t i = 0; i < it->hosts_n; i++) {
        q.host = it->host[i];
        if (!host_why_unmatched(q.host) && may_change_rights(q))
            return true;
    }
    return it->hosts_n == 0 && may_change_rights(q);
}

bool access_administers(const struct access_rules *r, struct slice principal)
{
    struct access_question q = {
        .principal = principal, .need = {ACCESS_ALTER, ACCESS_POLICY}, .rules = r};
    const struct part *source[SOURCES_MAX];
    size_t n = r ? sources(&q, source) : 0;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < source[i]->n; k++)
            if (administers_by(q, &source[i]->item[k]))
                return true;
    return false;
}

bool access_group_administers(const struct access_rules *r, struct slice issuer_group)
{
    uint8_t digest[ISSUER_GROUP_BYTES], key[GROUP_KEY_BYTES];
    issuer_group_digest(issuer_group, digest);
    return access_administers(r, issuer_group_key(digest, key));
}

bool access_has_administrator(const struct access_rules *r)
{
    for (const struct access_rules *layer = r; layer; layer = layer->base)
        for (struct map_iter it = {0}; map_next(&layer->subjects, &it);)
            if (!slice_starts(it.key, SLICE_LIT("team:")) && access_administers(r, it.key))
                return true;
    return false;
}
