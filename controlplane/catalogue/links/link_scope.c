#include "catalogue/links/link_scope.h"

#include "access/acl.h"
#include "catalogue/access/team_names.h"
#include "catalogue/links/link_rows.h"

#include <stdlib.h>

const struct link_document *view_following_owner(const struct view *v, enum document_kind kind,
                                                 struct slice name)
{
    struct slice owner = view_link_owner(v, kind, name);
    const struct view_document *d = owner.n ? view_document_by_name(v, DOCUMENT_LINK, owner) : NULL;
    enum link_rule rule = kind == DOCUMENT_GRANT ? LINK_ACLS : LINK_QUOTAS;
    return d && link_follows(&d->document->link, rule) ? &d->document->link : NULL;
}

struct slice view_link_registry_secret(const struct view *v, struct slice link)
{
    return link_meta_content(v, META_KEY_LINK_REGISTRY_SECRET, link);
}

/* ---- Topics and subjects ---- */

enum link_relation link_relation_of(const struct view_topic *t, struct slice link)
{
    if (!t || !t->link || (t->link->link.n > 0 && !slice_eq(t->link->link, link)))
        return LINK_RELATION_NONE;
    enum link_state state = t->link->status.state;
    bool has_moved = state == LINK_SEALED || state == LINK_PROMOTED || state == LINK_REVERTING;
    return has_moved || t->kept_until_ms || t->link->link.n == 0 ? LINK_RELATION_SETTLED
                                                                 : LINK_RELATION_FOLLOWED;
}

static const struct view_topic *live_or_kept(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_live(v, name);
    return t ? t : view_topic_kept(v, name);
}

enum link_relation link_relation_named(const struct view *v, struct slice link, struct slice topic)
{
    return link_relation_of(live_or_kept(v, topic), link);
}

bool link_is_finished(const struct view *v, struct slice link)
{
    bool has_promoted = false;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        enum link_relation relation = link_relation_of(t, link);
        if (relation == LINK_RELATION_FOLLOWED)
            return false;
        has_promoted |= relation == LINK_RELATION_SETTLED && t->link->link.n > 0;
    }
    return has_promoted;
}

const struct view_topic *link_subject_topic(const struct view *v, struct slice context,
                                            struct slice subject)
{
    static const char *const suffixes[] = {"-value", "-key"};
    const uint8_t *file = slice_find(subject, '/');
    if (file)
        subject.n = (size_t)(file - subject.p);
    for (size_t i = 0; context.n == 0 && i < sizeof suffixes / sizeof *suffixes; i++) {
        size_t n = strlen(suffixes[i]);
        if (subject.n > n && slice_eq_str(slice_from(subject, subject.n - n), suffixes[i]))
            return live_or_kept(v, slice_of(subject.p, subject.n - n));
    }
    return NULL;
}

bool link_follows_subject(const struct view *v, struct slice link, struct slice context,
                          struct slice subject)
{
    const struct view_topic *t = link_subject_topic(v, context, subject);
    return !t || link_relation_of(t, link) == LINK_RELATION_FOLLOWED;
}

/* ---- Patterns ---- */

bool link_pattern_contains(struct slice outer, struct slice inner)
{
    return pattern_is_prefix(outer) ? slice_starts(pattern_stem(inner), pattern_stem(outer))
                                    : slice_eq(outer, inner);
}

bool link_patterns_contain(const struct name_list *outer, struct slice inner)
{
    for (size_t i = 0; i < outer->n; i++)
        if (link_pattern_contains(outer->item[i], inner))
            return true;
    return false;
}

bool link_patterns_overlap(struct slice a, struct slice b)
{
    return link_pattern_contains(a, b) || link_pattern_contains(b, a);
}

/* ---- Documents ---- */

struct slice link_name_prefix(struct slice link, struct arena *a)
{
    enum { LINK_PART_BYTES = 32 };
    link.n = link.n < LINK_PART_BYTES ? link.n : LINK_PART_BYTES;
    return slice_str(arena_printf(a, "link.%.*s.", SLICE_FMT(link)));
}

bool link_grant_is_imported(const struct document *d)
{
    return d->kind == DOCUMENT_GRANT && slice_starts(d->name, SLICE_LIT(ACL_GRANT_PREFIX));
}

struct slice link_grant_topic(const struct document *d)
{
    return d->kind == DOCUMENT_GRANT && d->grant.topics.n == 1 && !link_grant_is_imported(d)
               ? d->grant.topics.item[0]
               : SLICE_LIT("");
}

typedef enum link_relation relation_function(const struct view_topic *t, struct slice link);

static bool covers_relation(const struct link_scope *s, struct slice pattern,
                            relation_function *relation_of, enum link_relation wanted)
{
    for (size_t i = view_topic_find(s->view, pattern_stem(pattern)); i < s->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(s->view, i);
        if (!access_pattern_fits(pattern, t->name))
            break;
        if (relation_of(t, s->link->name) == wanted)
            return true;
    }
    return false;
}

static int compare_principals(const void *a, const void *b)
{
    return slice_cmp(*(const struct slice *)a, *(const struct slice *)b);
}

static struct name_list allowed_on(const struct link_scope *s, relation_function *relation_of,
                                   enum link_relation relation, struct arena *a)
{
    struct map seen = {0};
    struct name_list list = {0};
    for (size_t i = 0; i < s->owned_n; i++) {
        const struct grant *g = &s->owned[i]->document->grant;
        if (s->owned[i]->kind != DOCUMENT_GRANT || g->deny || g->topics.n == 0 ||
            !covers_relation(s, g->topics.item[0], relation_of, relation))
            continue;
        for (size_t k = 0; k < g->principals.n; k++)
            map_put(&seen, g->principals.item[k], &g->principals.item[k]);
    }
    list.item = arena_zalloc(a, seen.n + 1, sizeof *list.item);
    for (struct map_iter it = {0}; map_next(&seen, &it);)
        list.item[list.n++] = *(const struct slice *)it.value;
    qsort(list.item, list.n, sizeof *list.item, compare_principals);
    map_free(&seen);
    return list;
}

struct link_scope *link_scope_of(const struct view *v, const struct link_document *l,
                                 struct arena *a)
{
    struct link_scope *s = arena_zalloc(a, 1, sizeof *s);
    *s = (struct link_scope){.view = v, .link = l, .is_finished = link_is_finished(v, l->name)};
    s->owned = arena_zalloc(a, v->documents_n + 1, sizeof(struct view_document *));
    for (size_t i = 0; i < v->documents_n; i++) {
        const struct view_document *d = view_document_at(v, i);
        if (slice_eq(view_link_owner(v, d->kind, d->name), l->name))
            s->owned[s->owned_n++] = d;
    }
    s->staying = allowed_on(s, link_relation_of, LINK_RELATION_FOLLOWED, a);
    s->settled = allowed_on(s, link_relation_of, LINK_RELATION_SETTLED, a);
    return s;
}

uint64_t link_scope_revision(const struct link_scope *s, enum document_kind kind)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < s->owned_n; i++)
        if (s->owned[i]->kind == kind)
            sum += hash_bytes(s->owned[i]->name, s->owned[i]->version);
    return sum >> 1; /* it is sent as a JSON integer */
}

static bool has_principal(const struct name_list *list, struct slice principal)
{
    return bsearch(&principal, list->item, list->n, sizeof *list->item, compare_principals) != NULL;
}

bool link_scope_follows_principal(const struct link_scope *s, struct slice principal)
{
    return !s->is_finished &&
           (!has_principal(&s->settled, principal) || has_principal(&s->staying, principal));
}

bool link_scope_follows(const struct link_scope *s, const struct document *d)
{
    struct slice topic = link_grant_topic(d);
    if (s->is_finished || view_link_has_handed_over(s->view, d->kind, d->name))
        return false;
    if (d->kind == DOCUMENT_QUOTA) /* "*" is the default here, and everybody in a Grant */
        return slice_eq_str(d->quota.principal, "*") ||
               link_scope_follows_principal(s, d->quota.principal);
    if (topic.n > 0)
        return link_relation_named(s->view, s->link->name, topic) != LINK_RELATION_SETTLED;
    return d->grant.topics.n > 0 || d->grant.principals.n != 1 ||
           link_scope_follows_principal(s, d->grant.principals.item[0]);
}

/* The promotion of a sealed topic can still be given up, unless it is forced. */
static enum link_relation lasting_relation_of(const struct view_topic *t, struct slice link)
{
    enum link_relation relation = link_relation_of(t, link);
    if (relation != LINK_RELATION_SETTLED)
        return relation;
    const struct link_status *s = &t->link->status;
    if (s->state == LINK_SEALED)
        return s->is_forced ? LINK_RELATION_SETTLED : LINK_RELATION_FOLLOWED;
    return s->state == LINK_REVERTED ? LINK_RELATION_NONE : LINK_RELATION_SETTLED;
}

static bool is_due_for_handover(const struct link_scope *s, const struct document *d,
                                const struct name_list *groups)
{
    const struct grant *g = d->kind == DOCUMENT_GRANT ? &d->grant : NULL;
    if (!link_follows(s->link, g ? LINK_ACLS : LINK_QUOTAS) ||
        (g && (g->topics.n > 0 || g->principals.n != 1)) ||
        view_link_has_handed_over(s->view, d->kind, d->name))
        return false;
    struct slice who = g ? g->principals.item[0] : d->quota.principal;
    bool uses_promoted = who.n == 0 || slice_eq_str(who, "*") || has_principal(&s->settled, who) ||
                         has_principal(&s->settled, SLICE_LIT("*"));
    bool is_deselected = g && g->groups.n > 0 &&
                         link_patterns_contain(&s->link->groups, g->groups.item[0]) &&
                         !link_patterns_contain(groups, g->groups.item[0]);
    return uses_promoted && (is_deselected || !link_scope_follows(s, d));
}

size_t link_due_for_handover(const struct view *v, const struct link_document *l,
                             const struct name_list *groups, struct arena *a,
                             const struct view_document ***out)
{
    if (l->follow.n == 0 ||
        !covers_relation(&(struct link_scope){.view = v, .link = l}, SLICE_LIT("*"),
                         lasting_relation_of, LINK_RELATION_SETTLED))
        return 0;
    struct link_scope *s = link_scope_of(v, l, a);
    size_t n = 0;
    s->is_finished &=
        !covers_relation(s, SLICE_LIT("*"), lasting_relation_of, LINK_RELATION_FOLLOWED);
    s->staying = allowed_on(s, lasting_relation_of, LINK_RELATION_FOLLOWED, a);
    s->settled = allowed_on(s, lasting_relation_of, LINK_RELATION_SETTLED, a);
    *out = arena_zalloc(a, s->owned_n + 1, sizeof(struct view_document *));
    for (size_t i = 0; i < s->owned_n; i++)
        if (is_due_for_handover(s, s->owned[i]->document, groups))
            (*out)[n++] = s->owned[i];
    return n;
}

static bool is_followed_by(struct link_scopes *all, const struct link_document *l,
                           const struct document *d)
{
    size_t i = 0;
    while (i < LINKS_MAX - 1 && all->item[i] && all->item[i]->link != l)
        i++;
    if (!all->item[i] || all->item[i]->link != l)
        all->item[i] = link_scope_of(all->view, l, all->arena);
    return link_scope_follows(all->item[i], d);
}

const struct link_document *link_scopes_follower(struct link_scopes *all, const struct document *d)
{
    const struct link_document *l = view_following_owner(all->view, d->kind, d->name);
    return l && is_followed_by(all, l, d) ? l : NULL;
}

const struct link_document *link_scopes_claimant(struct link_scopes *all, const struct document *d)
{
    size_t first = 0, n = view_documents_of(all->view, DOCUMENT_LINK, &first);
    for (size_t i = first; i < first + n; i++) {
        const struct link_document *l = &view_document_at(all->view, i)->document->link;
        if (link_follows(l, d->kind == DOCUMENT_GRANT ? LINK_ACLS : LINK_QUOTAS) &&
            slice_starts(d->name, link_name_prefix(l->name, all->arena)) &&
            is_followed_by(all, l, d))
            return l;
    }
    return NULL;
}
