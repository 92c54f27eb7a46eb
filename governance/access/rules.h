/* Access rules, compiled from Grants, Teams and Producers, and the single function that
 * evaluates them. The rules are immutable and reference-counted, and any thread may use them.
 * While access control is on, the catalogue builds them with a view and reuses them until one of
 * those documents changes.
 *
 * In order of precedence: root may do everything. A named token is limited to its role and
 * names. While access control is off, no other caller is rejected. A Grant that denies overrides
 * those that allow; a Producer's principals may write to its topics; the members of a topic's
 * team own it. A deny to read or describe a topic also covers the topics derived from it. A team's
 * deny does not apply to administrators, operators and standbys. No allow of a Grant or token
 * opens an application's internal topic, except to those who oversee the whole cluster, and to a
 * principal of its Producer if the allow is no wider than the entry in `internal`. */
#ifndef ACCESS_RULES_H
#define ACCESS_RULES_H

#include "base/map.h"
#include "policy/access/access.h"
#include "policy/contract.h"

/* The reason for a decision. */
enum access_why {
    ACCESS_BY_ROOT,
    ACCESS_BY_TOKEN,    /* the named token's own role */
    ACCESS_BY_GRANT,    /* .rule allows or denies it */
    ACCESS_BY_PRODUCER, /* .rule is the producer */
    ACCESS_BY_TEAM,     /* .rule is the team that owns it */
    ACCESS_BY_NOTHING,  /* no rule allows it */
};

struct access_answer {
    bool allowed; /* as if access were on */
    enum access_why why;
    struct slice rule; /* valid as long as the rules; SLICE_NULL: none */
};

/* Returns the team that owns a topic or its subjects in the view; SLICE_NULL: none. *known: the
 * topic exists. */
typedef struct slice access_team_of(const struct view *v, struct slice topic, bool of_subjects,
                                    bool *known);

/* The topic from which this one is derived (a quarantine, a retry topic, dead letters); SLICE_NULL:
 * none. *hands_back: consumers write to it under their permission to read. */
typedef struct slice access_origin_of(const struct view *v, struct slice topic, bool *hands_back);

/* How a caller belongs to a team. */
enum access_affiliation { ACCESS_AS_MEMBER, ACCESS_AS_LOGIN, ACCESS_AS_TOKEN };

/* For members and logins: does the team have this permission although no rule gives it? For a
 * team's token: may it use this permission of its principal? q->view is not NULL. */
typedef bool access_team_may(const struct access_question *q, struct slice team,
                             enum access_affiliation affiliation);

/* Has a team, and not an administrator, written this deny, or requested this Grant? */
typedef bool access_is_by_team(const struct view *v, struct slice grant);

/* Whether a name is that of an application's internal topic, and whether the caller uses it. */
struct access_internal {
    struct slice team;     /* empty: it is not */
    struct slice producer; /* not empty if the caller is one of its principals, and of the team */
    bool is_member;
    /* Not 0 for any principal of that Producer: the length of the matching entry's stem. */
    size_t entry_bytes;
};
typedef struct access_internal access_internal_of(const struct view *v, struct slice topic,
                                                  struct slice principal);

struct access_builder;
struct access_builder *access_begin(access_team_of *team_of);
void access_set_origins(struct access_builder *b, access_origin_of *origin_of);
void access_set_internal_topics(struct access_builder *b, access_internal_of *internal_of);
/* For writ dev: "anonymous" gets every permission except clearance, despite any deny. */
void access_allow_anonymous(struct access_builder *b);
void access_set_team_rights(struct access_builder *b, access_team_may *team_may);
void access_set_authors(struct access_builder *b, access_is_by_team *is_by_team);
/* The new rules extend `rules`, and Teams must not be added to them. Takes a reference. If
 * `rules` has a base itself, that base is used instead, without the additions. */
void access_set_base(struct access_builder *b, const struct access_rules *rules);
/* Ignores kinds of document that do not affect access. d is borrowed until access_end. */
void access_add(struct access_builder *b, const struct document *d);
struct access_rules *access_end(struct access_builder *b); /* frees the builder */

struct access_rules *access_ref(const struct access_rules *r); /* NULL is allowed, here and below */
void access_unref(const struct access_rules *r);
size_t access_rules_n(const struct access_rules *r);
/* May the principal change permissions from at least one host, after denies are applied? */
bool access_administers(const struct access_rules *r, struct slice principal);
bool access_group_administers(const struct access_rules *r, struct slice issuer_group);
/* Is the caller an administrator or operator, who make the backups, or a standby? Ignores q->need
 * and q->name. */
bool access_runs_cluster(const struct access_question *q);
/* Is there an administrator other than root? A team counts through its members. */
bool access_has_administrator(const struct access_rules *r);
bool access_patterns_fit(const struct name_list *patterns, struct slice name);
/* The operations on a topic that this Grant alone allows or denies, as bits. */
uint32_t access_granted(const struct grant *g, struct slice topic);
/* Does this Grant give, or deny, clearance for the topic? */
bool access_grants_clearance(const struct grant *g, struct slice topic);
/* Does this Grant make its principals administrators, unless another one denies it? */
bool access_makes_administrators(const struct grant *g);
/* Returns the i-th team that the principal belongs to, or SLICE_NULL. */
struct slice access_team(const struct access_rules *r, struct slice principal, size_t i);
/* The team whose login this is (policy/access/ownership.h), or SLICE_NULL. The team's Grants apply
 * to such a login. It never has clearance, nor a permission that the team lacks, unless a Producer
 * of a topic's team lists it. Unless a Policy states `team_logins`, no principal is such a login.
 */
struct slice access_login_team(const struct access_rules *r, struct slice principal);

/* Adds the describe operations that other operations imply, as in Kafka. */
uint32_t access_with_implied(uint32_t operations);
/* Does a Grant with these hosts apply to every client that one with `others` applies to? */
bool access_hosts_cover(struct name_list hosts, struct name_list others);

/* What a Grant or Producer says about one principal or issuer's group, and one name or prefix. */
struct access_permission {
    struct slice holder, pattern;
    enum access_resource resource;
    uint32_t operations;
    struct name_list hosts;
    enum access_why by;
    bool is_issuer_group, denies;
    bool only_prefixes; /* a rule with an exact name does not count */
};
/* A rule of the same kind that names the same holder and says at least as much, or SLICE_NULL. It
 * is valid as long as the rules. `r` and `except`, a set of names of rules, may be NULL. */
struct slice access_covering_rule(const struct access_rules *r, const struct access_permission *p,
                                  const struct map *except);

/* Are all these topic names or prefixes within a named token's bounds? */
bool access_bounds_cover(const struct access_bounds *b, const struct name_list *topics);

/* Returns the topic of a registry subject. ":context:shop.orders-value" belongs to shop.orders,
 * and so does "shop.orders-value/money.proto", a file of its contract. */
struct slice access_topic_of_subject(struct slice name);

/* False if these are the bounds of another team's token. `b` may be NULL. */
bool access_bounds_admit_team(const struct access_bounds *b, struct slice team);

/* The resource type that controls access to this kind of document. */
enum access_resource access_resource_of(enum document_kind kind);

/* Decides as if access control were on. If q->rules is NULL, only root and a named token's
 * bounds allow anything. */
void access_decide(const struct access_question *q, struct access_answer *out);
/* The decision on one name. Requests are checked by view_permits, which builds on it. */
bool access_allows(const struct access_question *q);
/* May the caller see the personal data of the topic q->name unmasked? Only root and a Grant with
 * `personal: true` allow that. Decides as if access control were on, and ignores q->need. */
void access_decide_clearance(const struct access_question *q, struct access_answer *out);
/* Does a Grant deny it? That also applies to what a token's role does not cover. */
bool access_denies(const struct access_question *q);
/* Does a Grant allow this operation with `cluster: true`, as a Kafka ACL on the cluster does? Roles
 * and teams let their holders describe the cluster too, but not see every name in it. */
bool access_has_cluster_acl(const struct access_question *q);
/* Calls `visit` for each entry in the `hosts` of the Grants that apply to the caller, possibly more
 * than once. Ignores q->need, q->name and q->host. */
void access_visit_hosts(const struct access_question *q,
                        void (*visit)(void *arg, struct slice entry), void *arg);

#endif
