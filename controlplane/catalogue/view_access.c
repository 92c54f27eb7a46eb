/* Who may do what, by the documents of a view. */
#include "access/rules.h"
#include "catalogue/internal.h"
#include "policy/quarantine.h"

struct slice view_topic_team(const struct view *v, const struct view_topic *t)
{
    struct ladder_name of;
    if (view_ladder_name(t, &of) ||
        (view_is_quarantine(t) && quarantine_name(view_topic_name(t), &of.topic))) {
        const struct view_topic *live = view_topic_live(v, of.topic);
        t = live ? live : view_topic_kept(v, of.topic);
    }
    return t && t->contract ? t->contract->team : SLICE_NULL;
}

/* Of a deleted topic that can be brought back, too: its team is told that it is deleted, and not
 * that it has no rights. */
static struct slice team_of(const struct view *v, struct slice topic, bool *known)
{
    const struct view_topic *t = v ? view_topic_by_name(v, topic) : NULL;
    *known = t && !t->deleted;
    if (v && !*known)
        t = view_topic_kept(v, topic);
    return t ? view_topic_team(v, t) : SLICE_NULL;
}

/* By what the topic is, not by its name alone. One that does not exist yet is what it would be. */
static struct slice origin_of(const struct view *v, struct slice topic, bool *hands_back)
{
    struct ladder_name l;
    *hands_back = view_ladder_origin(v, topic, &l) != NULL;
    if (*hands_back)
        return l.topic;
    if (!quarantine_name(topic, &l.topic) && !ladder_name_parse(topic, &l))
        return SLICE_NULL;
    const struct view_topic *t = view_topic_live(v, topic);
    if (t && view_ladder_name(t, &l))
        return l.topic;
    if (!quarantine_name(topic, &l.topic))
        return SLICE_NULL;
    const struct view_topic *of = view_topic_live(v, l.topic);
    return (t ? view_is_quarantine(t) : of && of->contract) ? l.topic : SLICE_NULL;
}

struct access_rules *view_access_rules(const struct view *v)
{
    struct access_builder *b = access_begin(team_of);
    access_set_origins(b, origin_of);
    for (size_t i = 0; i < v->documents_n; i++)
        access_add(b, view_document_at(v, i)->document);
    return access_end(b);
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

/* Does any of them say who may do what? */
static bool touched_rights(const struct touched *t)
{
    for (size_t i = 0; i < t->names_n; i++)
        if (t->name[i].kind == DOCUMENT_TEAM || t->name[i].kind == DOCUMENT_PRODUCER ||
            t->name[i].kind == DOCUMENT_GRANT)
            return true;
    return false;
}

void build_access(struct catalogue *c, struct view_full *full, const struct view_full *old,
                  const struct touched *t)
{
    struct access_rules *before = old->parts.access;
    struct row row;
    full->v.access_version = meta_get(c, "access", &row) ? row.rev : 0;
    if (meta_number(c, "access", 0))
        full->parts.access =
            before && !touched_rights(t) ? access_ref(before) : view_access_rules(&full->v);
    full->v.access = full->parts.access;
}
