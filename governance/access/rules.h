/* The rules of who may do what, compiled from documents (Grants, Teams, Producers), and the one
 * function that decides by them. Immutable once made and reference-counted: the catalogue makes
 * them with a view, while access is on, and shares them until one of the documents changes; any
 * thread may ask.
 *
 * In this order: root may everything. A named token does not do more than its role and names. While
 * access is off, nobody else is refused. A Grant that denies wins over those that allow; a
 * Producer's principals write its topics; the members of a topic's team own it. A deny to read or
 * describe a topic also covers the topics that are derived from it. */
#ifndef ACCESS_RULES_H
#define ACCESS_RULES_H

#include "policy/access.h"
#include "policy/contract.h"

/* Why it is so. */
enum access_why {
    ACCESS_BY_ROOT,
    ACCESS_BY_TOKEN,    /* the named token's own role */
    ACCESS_BY_GRANT,    /* .rule allows or denies it */
    ACCESS_BY_PRODUCER, /* .rule is the producer */
    ACCESS_BY_TEAM,     /* .rule is the team that owns it */
    ACCESS_BY_NOTHING,  /* no rule says that it may */
};

struct access_answer {
    bool allowed; /* as if access were on */
    enum access_why why;
    struct slice rule; /* as long as the rules; SLICE_NULL: none */
};

/* The team that answers for a topic or for its subjects, by the view; SLICE_NULL: nobody.
 * *known: the topic exists. */
typedef struct slice access_team_of(const struct view *v, struct slice topic, bool of_subjects,
                                    bool *known);

/* The topic from which this one is derived (a quarantine, a retry topic, dead letters); SLICE_NULL:
 * none. *hands_back: consumers write to it under their permission to read. */
typedef struct slice access_origin_of(const struct view *v, struct slice topic, bool *hands_back);

struct access_builder;
struct access_builder *access_begin(access_team_of *team_of);
void access_set_origins(struct access_builder *b, access_origin_of *origin_of);
/* The new rules are these and what is added, which must not be Teams. Takes a reference. If `rules`
 * were made in this way, their own base counts instead, without their additions. */
void access_set_base(struct access_builder *b, const struct access_rules *rules);
/* Kinds of documents that say nothing of it are ignored. Borrowed until access_end. */
void access_add(struct access_builder *b, const struct document *d);
struct access_rules *access_end(struct access_builder *b); /* frees the builder */

struct access_rules *access_ref(const struct access_rules *r); /* NULL is allowed, here and below */
void access_unref(const struct access_rules *r);
size_t access_rules_n(const struct access_rules *r);
/* May it change who may do what, from some host, whatever is denied to it? */
bool access_administers(const struct access_rules *r, struct slice principal);
/* Is there such a one, besides root? A team counts by its members. */
bool access_has_administrator(const struct access_rules *r);
/* Are the principals of this Grant such, unless another one denies it? */
bool access_makes_administrators(const struct grant *g);
/* Teams that the principal belongs to: the i-th, or SLICE_NULL. */
struct slice access_team(const struct access_rules *r, struct slice principal, size_t i);

/* Are all these topics, or beginnings of names, among those of a named token? */
bool access_bounds_cover(const struct access_bounds *b, const struct name_list *topics);

/* What rights over such a document are about. */
enum access_resource access_resource_of(enum document_kind kind);

/* As if access were on; question.rules NULL: nothing but root and a named token's bounds allow. */
void access_decide(const struct access_question *q, struct access_answer *out);
/* May it? What requests and routes ask. */
bool access_allows(const struct access_question *q);
/* Does a Grant allow this operation with `cluster: true`, as a Kafka ACL on the cluster does? Roles
 * and teams let their holders describe the cluster too, but not see every name in it. */
bool access_has_cluster_acl(const struct access_question *q);

#endif
