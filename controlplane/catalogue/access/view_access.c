/* Builds the access rules from the documents of a view. */
#include "access/rules.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/joins.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/config.h"
#include "catalogue/development.h"
#include "catalogue/leaf.h"
#include "catalogue/standby/copied.h"
#include "policy/access/ownership.h"
#include "policy/name_list.h"

/* Also covers soft-deleted topics, so that their team is told that the topic is deleted rather
 * than that permission is denied. */
static struct slice team_of(const struct view *v, struct slice topic, bool of_subjects, bool *known)
{
    const struct view_topic *t = v ? view_topic_by_name(v, topic) : NULL;
    *known = t && !t->deleted;
    if (v && !*known)
        t = view_topic_kept(v, topic);
    if (!t || (of_subjects && config_own_number(t, CONFIG_SUBJECTS_UNOWNED)))
        return SLICE_NULL;
    return view_topic_team(v, t);
}

static struct slice origin_of(const struct view *v, struct slice topic, bool *hands_back)
{
    struct view_resolved r = view_resolve(v, topic);
    *hands_back = r.hands_back;
    return r.parent.topic;
}

static size_t entry_bytes_of(const struct producer *p, struct slice topic)
{
    for (size_t i = 0; i < p->internal.n; i++)
        if (access_pattern_fits(p->internal.item[i], topic))
            return pattern_stem(p->internal.item[i]).n;
    return 0;
}

/* Anybody can be listed in a Producer, so only the team's own principals gain by that. Others, such
 * as the users of a migrated application, also need a Grant for just these topics. */
static struct access_internal internal_of(const struct view *v, struct slice topic,
                                          struct slice principal)
{
    struct internal_topic t = view_internal_topic(v, topic);
    /* A login has nothing that its own team lacks, even if another Team lists it. */
    struct slice of_login = team_login_team(principal);
    if (t.team.n == 0 || (of_login.n > 0 && !slice_eq(of_login, t.team) && view_has_team_logins(v)))
        return (struct access_internal){.team = t.team};
    bool is_listed = t.producer && name_list_has(t.producer->principals, principal);
    bool is_application = is_listed && team_includes(v, t.team, principal);
    bool is_member = view_team_has_member(v, t.team, principal);
    return (struct access_internal){t.team, is_application ? t.producer->name : SLICE_NULL,
                                    is_member, is_listed ? entry_bytes_of(t.producer, topic) : 0};
}

static bool is_by_team(const struct view *v, struct slice grant)
{
    return view_is_by_team(v, DOCUMENT_GRANT, grant);
}

struct access_builder *view_access_begin(void)
{
    struct access_builder *b = access_begin(team_of);
    access_set_origins(b, origin_of);
    access_set_internal_topics(b, internal_of);
    access_set_team_rights(b, team_rights_allow);
    access_set_authors(b, is_by_team);
    return b;
}

struct access_rules *view_access_rules(const struct view *v)
{
    struct access_builder *b = view_access_begin();
    struct arena a = {0};
    if (v->development)
        access_allow_anonymous(b);
    for (size_t i = 0; i < v->documents_n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        access_add(b, d);
        if (v->development && d->kind == DOCUMENT_PRODUCER)
            development_add_grants(b, &d->producer, &a);
    }
    struct access_rules *rules = access_end(b);
    arena_free(&a);
    return rules;
}

static bool is_unchecked(const struct view *v, struct slice by, uint64_t version)
{
    return by.n && version > v->access_version;
}

bool view_next_unchecked(const struct view *v, size_t *at, struct view_unchecked *out)
{
    size_t users = view_credentials_n(v);
    for (size_t i; (i = (*at)++) < v->documents_n + users;) {
        if (i < v->documents_n) {
            const struct view_document *d = view_document_at(v, i);
            *out = (struct view_unchecked){false, d->name, d->unchecked, d->updated_ms};
            if (d->kind == DOCUMENT_GRANT && is_unchecked(v, d->unchecked, d->version))
                return true;
            continue;
        }
        const struct view_credential *k = view_credential_at(v, i - v->documents_n);
        *out = (struct view_unchecked){true, k->user, k->unchecked, k->updated_ms};
        if (is_unchecked(v, k->unchecked, k->rev))
            return true;
    }
    return false;
}

static bool is_about_rights(enum document_kind kind)
{
    return kind == DOCUMENT_TEAM || kind == DOCUMENT_PRODUCER || kind == DOCUMENT_GRANT ||
           kind == DOCUMENT_POLICY;
}

/* Updates full->recent for one changed document. Returns false if the base rules must be rebuilt
 * instead. */
static bool note_recent(struct view_full *full, const struct view *old,
                        const struct touched_name *name)
{
    const struct view_document *was = view_document_by_name(old, name->kind, name->name);
    const struct view_document *is = view_document_by_name(&full->v, name->kind, name->name);
    size_t at = 0;
    while (at < full->recent_n && full->recent[at] != was)
        at++;
    if (name->kind == DOCUMENT_TEAM || name->kind == DOCUMENT_POLICY ||
        (was && at == full->recent_n) || at == VIEW_RECENT_MAX)
        return false;
    if (was)
        full->recent[at] = full->recent[--full->recent_n];
    if (is)
        full->recent[full->recent_n++] = is;
    return true;
}

struct access_rules *build_rules(struct view_full *full, const struct view_full *old,
                                 const struct touched *t)
{
    const struct access_rules *before = old->parts.access;
    bool touched = false, fits = before != NULL;
    memcpy(full->recent, old->recent, sizeof full->recent);
    full->recent_n = old->recent_n;
    for (size_t i = 0; fits && i < t->names_n; i++) {
        if (!is_about_rights(t->name[i].kind))
            continue;
        touched = true;
        fits = note_recent(full, &old->v, &t->name[i]);
    }
    if (!fits || (touched && full->v.development)) { /* writ dev has further Grants */
        full->recent_n = 0;
        return view_access_rules(&full->v);
    }
    if (!touched)
        return access_ref(before);
    struct access_builder *b = view_access_begin();
    access_set_base(b, before);
    for (size_t i = 0; i < full->recent_n; i++)
        access_add(b, full->recent[i]->document);
    return access_end(b);
}

void build_access(struct catalogue *c, struct view_full *full, const struct view_full *old,
                  const struct touched *t)
{
    struct row row;
    full->v.access_version = meta_get(c, "access", &row) ? row.rev : 0;
    if (full->v.access_version && slice_eq_str(row.cell[META_CONTENT].b, ACCESS_COPIED))
        full->v.access_version--;
    if (meta_number(c, "access", 0))
        full->parts.access = build_rules(full, old, t);
    full->v.access = full->parts.access;
}
