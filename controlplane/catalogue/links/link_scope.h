/* Which Grants, Quotas and subjects a link owns, and which of them still follow its source. The
 * nodes that run the link, the decisions and the export all ask here.
 * docs/internals/standby.md gives the reasons. */
#ifndef CATALOGUE_LINK_SCOPE_H
#define CATALOGUE_LINK_SCOPE_H

#include "catalogue/links/links.h"

/* The name of the Link for which this Grant or Quota was created; empty if there is none. A standby
 * and a restored cluster can have the name without the Link. */
struct slice view_link_owner(const struct view *v, enum document_kind kind, struct slice name);
enum { LINK_OWNER_HANDED_OVER = 1 }; /* the number in the row of the owner */
/* Has the document's owner stopped following it for good? */
bool view_link_has_handed_over(const struct view *v, enum document_kind kind, struct slice name);
/* The Link that owns the document, if it lists the document's kind in `follow`; otherwise NULL. */
const struct link_document *view_following_owner(const struct view *v, enum document_kind kind,
                                                 struct slice name);
struct slice view_link_registry_secret(const struct view *v, struct slice link); /* may be empty */
/* A link that follows ACLs copies nothing while they would not be enforced. */
static inline bool link_awaits_access(const struct view *v, const struct link_document *l)
{
    return !v->access && link_follows(l, LINK_ACLS);
}

enum link_relation {
    LINK_RELATION_NONE,     /* there is no such topic, or it does not come from this link */
    LINK_RELATION_FOLLOWED, /* its rules follow the source */
    LINK_RELATION_SETTLED,  /* they stay as they are: it is promoted, or can be undeleted */
};
enum link_relation link_relation_of(const struct view_topic *t, struct slice link); /* t: or NULL */
enum link_relation link_relation_named(const struct view *v, struct slice link, struct slice topic);
/* Has the link promoted topics, and no others? */
bool link_is_finished(const struct view *v, struct slice link);
/* The topic here whose keys or values the subject describes, or NULL. */
const struct view_topic *link_subject_topic(const struct view *v, struct slice context,
                                            struct slice subject);
/* False for the subjects of a topic whose relation is not LINK_RELATION_FOLLOWED. */
bool link_follows_subject(const struct view *v, struct slice link, struct slice context,
                          struct slice subject);

/* It borrows from the view and from the arena of link_scope_of. */
struct link_scope {
    const struct view *view;
    const struct link_document *link;
    const struct view_document **owned; /* Grants and Quotas */
    size_t owned_n;
    bool is_finished;
    /* Those whom the owned Grants allow something on a followed topic, and on a settled one. */
    struct name_list staying, settled; /* sorted */
};

struct link_scope *link_scope_of(const struct view *v, const struct link_document *l,
                                 struct arena *a);
/* Changes whenever an owned document of this kind is added, changed or removed. */
uint64_t link_scope_revision(const struct link_scope *s, enum document_kind kind);
/* False once all topics that the principal may use are promoted. */
bool link_scope_follows_principal(const struct link_scope *s, struct slice principal);
/* For a Grant or Quota that the link owns or is about to create. */
bool link_scope_follows(const struct link_scope *s, const struct document *d);
/* Lists the documents that moved applications rely on, and that are not marked as handed over yet.
 * `groups` are those that the Link selects from now on. */
size_t link_due_for_handover(const struct view *v, const struct link_document *l,
                             const struct name_list *groups, struct arena *a,
                             const struct view_document ***out);

/* Patterns are names, or prefixes that end in '*'. */
bool link_pattern_contains(struct slice outer, struct slice inner);
bool link_patterns_contain(const struct name_list *outer, struct slice inner);
bool link_patterns_overlap(struct slice a, struct slice b);

/* How the names of the documents that the link creates begin. */
struct slice link_name_prefix(struct slice link, struct arena *a);
/* Was this owned Grant created by writ link import? */
bool link_grant_is_imported(const struct document *d);
/* The topic of an owned Grant that the link has created itself; empty if it is about none. */
struct slice link_grant_topic(const struct document *d);

/* The scopes of all links, each built when it is first needed. Set `view` and `arena`. */
struct link_scopes {
    const struct view *view;
    struct arena *arena;
    struct link_scope *item[LINKS_MAX];
};
/* The Link that keeps this document of the view equal to its source now, or NULL. */
const struct link_document *link_scopes_follower(struct link_scopes *all, const struct document *d);
/* The same for a new Grant or Quota, by its name. It may be an old copy of one that the link has
 * removed. */
const struct link_document *link_scopes_claimant(struct link_scopes *all, const struct document *d);

#endif
