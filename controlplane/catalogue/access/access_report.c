#include "catalogue/access/access_report.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/team_names.h"
#include "policy/access/ownership.h"
#include "policy/name_list.h"

#include <stdio.h>

enum { OPERATIONS = TOPIC_MAY_READ | TOPIC_MAY_WRITE | TOPIC_MAY_ALTER };

/* ---- what the viewer may know ---- */

static bool may_describe(const struct viewer *viewer, enum access_resource resource)
{
    return viewer_may(viewer, (struct access_need){ACCESS_DESCRIBE, resource}, SLICE_NULL);
}

/* Members manage their team's tokens and logins, but their own tokens do not. */
static bool manages_credential(const struct viewer *viewer, struct slice name)
{
    const struct access_question *q = &viewer->caller;
    return !q->bounds && access_login_team(q->rules, q->principal).n == 0 &&
           view_team_has_member(q->view, team_login_team(name), q->principal);
}

bool viewer_sees_token(const struct viewer *viewer, const struct view_token *t)
{
    return viewer->caller.bounds == &t->bounds || may_describe(viewer, ACCESS_SECRET) ||
           manages_credential(viewer, t->name);
}

static enum document_kind kind_of_rule(struct access_answer reason)
{
    if (reason.why == ACCESS_BY_TEAM)
        return DOCUMENT_TEAM;
    return reason.why == ACCESS_BY_PRODUCER ? DOCUMENT_PRODUCER : DOCUMENT_GRANT;
}

/* NULL: there is no such document, or it is hidden. */
static const struct document *visible_rule(struct viewer *viewer, const struct view *v,
                                           struct access_answer reason)
{
    const enum document_kind kind = kind_of_rule(reason);
    const struct view_document *d =
        reason.rule.n > 0 ? view_document_by_name(v, kind, reason.rule) : NULL;
    if (!d || !may_describe(viewer, access_resource_of(kind)) ||
        viewer_sees_document(viewer, d->document) == VISIBLE_NOT)
        return NULL;
    return d->document;
}

/* A rule for "*" or for a team also applies to names that only hidden documents and the list of
 * users contain. */
static bool sees_name(const struct viewer *viewer, const struct view *v, const struct accessor *who,
                      const struct document *rule)
{
    if (who->kind == ACCESSOR_GROUP)
        return rule && rule->kind == DOCUMENT_GRANT &&
               name_list_has(rule->grant.issuer_groups, who->name);
    if (who->kind != ACCESSOR_PRINCIPAL || slice_eq_str(who->name, "anonymous"))
        return true;
    if (rule && rule->kind == DOCUMENT_GRANT && name_list_has(rule->grant.principals, who->name))
        return true;
    if (rule && rule->kind == DOCUMENT_PRODUCER &&
        name_list_has(rule->producer.principals, who->name))
        return true;
    if (access_team(v->access, who->name, 0).p && may_describe(viewer, ACCESS_TEAM))
        return true;
    return manages_credential(viewer, who->name);
}

bool viewer_sees_accessor(struct viewer *viewer, const struct view *v, const struct accessor *who,
                          struct access_answer reason)
{
    if (who->kind == ACCESSOR_ROOT)
        return true;
    if (who->kind == ACCESSOR_TOKEN)
        return viewer_sees_token(viewer, who->token);
    if (who->kind == ACCESSOR_WEBHOOK)
        return may_describe(viewer, ACCESS_WEBHOOK) &&
               viewer_sees_document(viewer, who->webhook) != VISIBLE_NOT;
    if (who->kind == ACCESSOR_PRINCIPAL && slice_eq(who->name, viewer->caller.principal))
        return true;
    const struct document *rule = visible_rule(viewer, v, reason);
    if (!rule && reason.rule.n > 0)
        return false;
    return may_describe(viewer, ACCESS_SECRET) || sees_name(viewer, v, who, rule);
}

/* ---- rows ---- */

struct builder {
    struct accessors *all;
    struct viewer *viewer;
    struct access_report report;
    struct report_row *last;
    struct map rows; /* the members of a row that its accessors share -> the row */
};

static void set_reason(const struct builder *b, struct report_row *row, const struct accessor *who,
                       struct access_answer reason)
{
    row->name = who->name;
    if (who->kind == ACCESSOR_TOKEN) {
        row->kind = "Token";
    } else if (who->kind == ACCESSOR_WEBHOOK) {
        row->kind = "Webhook";
    } else if (visible_rule(b->viewer, b->all->view, reason)) {
        row->kind = document_kind_name(kind_of_rule(reason));
        row->name = reason.rule;
    } else {
        row->kind = "Cluster";
        row->name = SLICE_LIT("");
    }
}

/* Returns false if the viewer may not see it. */
static bool add_entry(struct builder *b, const struct accessor *who, struct access_answer reason,
                      struct report_row wanted)
{
    struct arena *a = b->viewer->arena;
    char key[sizeof "Producer 255 1 1 1 1 " + 2 * (size_t)CALLER_PRINCIPAL_MAX];
    if (!viewer_sees_accessor(b->viewer, b->all->view, who, reason))
        return false;
    set_reason(b, &wanted, who, reason);
    (void)snprintf(key, sizeof key, "%s %u %d %d %d %d %.*s %.*s", wanted.kind, wanted.permits,
                   who->kind == ACCESSOR_ROOT, wanted.is_exception, wanted.depends_on_host,
                   wanted.depends_on_groups, SLICE_FMT(wanted.name), SLICE_FMT(wanted.through));
    struct report_row *row = map_get(&b->rows, slice_str(key));
    if (!row) {
        row = arena_alloc(a, sizeof *row);
        *row = wanted;
        *(b->last ? &b->last->next : &b->report.first) = row;
        b->last = row;
        map_put(&b->rows, slice_str(key), row);
    }
    struct report_entry *entry = arena_zalloc(a, 1, sizeof *entry);
    entry->who = who;
    *(row->last ? &row->last->next : &row->first) = entry;
    row->last = entry;
    return true;
}

/* Does the accessor's class have all that it has of `wanted`? */
static bool is_as_general(const struct accessor *who, uint32_t wanted)
{
    return who->general &&
           (who->permits.somewhere & wanted & ~who->general->permits.everywhere) == 0;
}

/* Names are worth listing even then, but a class adds nothing to a wider one with the same result.
 */
static bool is_redundant(const struct accessor *who, uint32_t wanted)
{
    return who->kind != ACCESSOR_PRINCIPAL && who->general &&
           ((who->permits.somewhere ^ who->general->permits.somewhere) & wanted) == 0 &&
           ((who->permits.everywhere ^ who->general->permits.everywhere) & wanted) == 0;
}

/* What some accessor of the kinds from `first` to `last` may do. */
static uint32_t permits_of_kinds(const struct accessors *all, enum accessor_kind first,
                                 enum accessor_kind last)
{
    uint32_t bits = 0;
    for (const struct accessor *who = all->item; who < all->item + all->n; who++)
        if (who->kind >= first && who->kind <= last)
            bits |= who->permits.somewhere;
    return bits;
}

/* A row for a class would seem to include those of its members who have less. Anybody who logs in
 * can be in an issuer's group, but a deny still applies then. Returns what the accessor lacks. */
static uint32_t exception_of(const struct topic_permits *own, const struct topic_permits *general,
                             uint32_t of_groups)
{
    uint32_t denied = own->denied;
    if (denied & (TOPIC_MAY_READ | TOPIC_IS_CLEARED))
        denied |= TOPIC_SEES_VALUES;
    return (general->somewhere | (denied & of_groups)) & ~own->somewhere;
}

static void add_exception(struct builder *b, const struct accessor *who, uint32_t lacks,
                          struct access_answer denial)
{
    if (lacks != 0)
        (void)add_entry(b, who, denial,
                        (struct report_row){.permits = lacks, .is_exception = true});
}

/* ---- who may use a topic ---- */

static bool is_same_reason(struct access_answer a, struct access_answer b)
{
    return a.why == b.why && slice_eq(a.rule, b.rule);
}

/* An accessor gets one row for each rule that gives it something. */
static void add_permits(struct builder *b, const struct accessor *who)
{
    const struct topic_permits *p = &who->permits;
    const uint32_t reads = p->somewhere & TOPIC_MAY_READ ? TOPIC_SEES_VALUES : 0;
    const struct {
        uint32_t bit, with;
        struct access_answer reason;
    } part[] = {{TOPIC_MAY_READ, reads, p->read},
                {TOPIC_MAY_WRITE, 0, p->write},
                {TOPIC_MAY_ALTER, 0, p->alter},
                {TOPIC_MAY_COPY, TOPIC_SEES_VALUES, p->copy}};
    enum { PARTS_N = sizeof part / sizeof *part };
    uint32_t left = p->somewhere;
    bool is_hidden = false;
    for (size_t i = 0; i < PARTS_N; i++) {
        uint32_t bits = 0;
        for (size_t k = i; left & part[i].bit && k < PARTS_N; k++)
            if (left & part[k].bit && is_same_reason(part[i].reason, part[k].reason))
                bits |= (part[k].bit | part[k].with) & p->somewhere;
        left &= ~bits;
        const struct report_row row = {.permits = bits,
                                       .depends_on_host = (bits & ~p->everywhere) != 0};
        if (bits != 0 && !add_entry(b, who, part[i].reason, row))
            is_hidden = true;
    }
    if (is_hidden && !is_as_general(who, OPERATIONS | TOPIC_MAY_COPY | TOPIC_SEES_VALUES))
        b->report.hidden_n++;
}

struct access_report access_report_permits(struct accessors *all, struct viewer *viewer,
                                           const struct view_topic *t)
{
    struct builder b = {.all = all, .viewer = viewer};
    accessors_check(all, t);
    for (const struct accessor *who = all->item; who < all->item + all->n; who++)
        if (!is_redundant(who, OPERATIONS | TOPIC_MAY_COPY | TOPIC_SEES_VALUES))
            add_permits(&b, who);
    const uint32_t of_groups = permits_of_kinds(all, ACCESSOR_GROUP, ACCESSOR_GROUP);
    for (const struct accessor *who = all->item; who < all->item + all->n; who++)
        if (who->general)
            add_exception(&b, who,
                          exception_of(&who->permits, &who->general->permits, of_groups) &
                              (OPERATIONS | TOPIC_MAY_COPY),
                          who->permits.denial);
    map_free(&b.rows);
    return b.report;
}

/* ---- who sees real values ---- */

/* Clearance and the permission to read can come from different Grants, and only the issuer knows
 * who gets both: a cleared name may be in a group that reads, and a reader in a cleared group. */
static bool may_see_through_groups(const struct accessor *who, uint32_t of_logins,
                                   uint32_t of_groups)
{
    const struct topic_permits *p = &who->permits;
    if (!(p->somewhere & TOPIC_IS_CLEARED) || p->denied & TOPIC_MAY_READ)
        return false;
    if (who->kind == ACCESSOR_GROUP)
        return (of_logins & TOPIC_LACKS_CLEARANCE) != 0;
    return (who->kind == ACCESSOR_PRINCIPAL || who->kind == ACCESSOR_ANYBODY) &&
           !slice_eq_str(who->name, "anonymous") && of_groups & TOPIC_MAY_READ;
}

static struct access_answer reason_for_values(const struct topic_permits *p)
{
    if (p->somewhere & TOPIC_IS_CLEARED)
        return p->clearance;
    return p->somewhere & TOPIC_MAY_READ ? p->read : p->copy;
}

/* What is known of an accessor from the topics so far. */
struct values_seen {
    struct topic_permits permits; /* the union of `somewhere` and of `denied`, and one denial */
    bool is_listed;
};

/* `seen` has an item for each accessor. */
static void add_values_of(struct builder *b, const struct view_topic *t, bool is_derived,
                          struct values_seen *seen)
{
    struct accessors *all = b->all;
    accessors_check(all, t);
    const uint32_t of_logins = permits_of_kinds(all, ACCESSOR_PRINCIPAL, ACCESSOR_ANYBODY);
    const uint32_t of_groups = permits_of_kinds(all, ACCESSOR_GROUP, ACCESSOR_GROUP);
    /* The name of a derived topic can be hidden although its parent's is not. */
    struct slice through = is_derived ? view_topic_name(t) : SLICE_LIT("");
    if (is_derived && !viewer_sees_topic(b->viewer, through))
        through = SLICE_LIT("a derived topic");
    for (size_t i = 0; i < all->n; i++) {
        const struct accessor *who = &all->item[i];
        const struct topic_permits *p = &who->permits;
        const bool sees = p->somewhere & TOPIC_SEES_VALUES;
        if (seen[i].permits.denied == 0)
            seen[i].permits.denial = p->denial;
        seen[i].permits.denied |= p->denied;
        const bool has_seen = seen[i].permits.somewhere & TOPIC_SEES_VALUES;
        seen[i].permits.somewhere |= p->somewhere;
        if (has_seen)
            continue;
        if (!sees && (seen[i].is_listed || !may_see_through_groups(who, of_logins, of_groups)))
            continue;
        seen[i].is_listed = true;
        if (is_redundant(who, TOPIC_SEES_VALUES | TOPIC_IS_CLEARED))
            continue;
        const struct report_row row = {
            .permits = p->somewhere & (TOPIC_MAY_READ | TOPIC_MAY_COPY | TOPIC_SEES_VALUES),
            .depends_on_host = sees && !(p->everywhere & TOPIC_SEES_VALUES),
            .depends_on_groups = !sees,
            .through = through};
        if (!add_entry(b, who, reason_for_values(p), row) &&
            !is_as_general(who, TOPIC_SEES_VALUES | TOPIC_IS_CLEARED))
            b->report.hidden_n++;
    }
}

static void add_exceptions_from_values(struct builder *b, const struct values_seen *seen)
{
    const struct accessors *all = b->all;
    uint32_t of_groups = 0;
    for (size_t i = 0; i < all->n; i++)
        if (all->item[i].kind == ACCESSOR_GROUP)
            of_groups |= seen[i].permits.somewhere;
    for (size_t i = 0; i < all->n; i++) {
        const struct accessor *who = &all->item[i];
        if (!who->general)
            continue;
        const struct topic_permits *general = &seen[who->general - all->item].permits;
        add_exception(b, who,
                      exception_of(&seen[i].permits, general, of_groups) & TOPIC_SEES_VALUES,
                      seen[i].permits.denial);
    }
}

struct access_report access_report_values(struct accessors *all, struct viewer *viewer,
                                          const struct view_topic *const *topic, size_t n)
{
    ASSERT(n > 0);
    struct builder b = {.all = all, .viewer = viewer};
    struct values_seen *seen = mem_zalloc(all->n, sizeof *seen);
    for (size_t i = 0; i < n; i++)
        add_values_of(&b, topic[i], i > 0, seen);
    add_exceptions_from_values(&b, seen);
    mem_free(seen);
    map_free(&b.rows);
    return b.report;
}

/* ---- text ---- */

const char *report_row_text(const struct view *v, const struct report_row *row, struct arena *a)
{
    struct bytes text = {0};
    for (const struct report_entry *e = row->first; e; e = e->next)
        bytes_printf(&text, "%s%s", e == row->first ? "" : ", ", accessor_text(v, e->who, a));
    if ((row->permits & (OPERATIONS | TOPIC_MAY_COPY)) == TOPIC_MAY_COPY)
        bytes_add_str(&text, " by copying the records");
    if (row->through.n > 0)
        bytes_printf(&text, " in %.*s", SLICE_FMT(row->through));
    if (row->depends_on_host)
        bytes_add_str(&text, ", depending on the host");
    if (row->depends_on_groups)
        bytes_add_str(&text, " if another Grant lets them read");
    const char *result = arena_strdup(a, bytes_slice(&text));
    bytes_free(&text);
    return result;
}
