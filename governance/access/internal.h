/* Declarations private to the access module. */
#ifndef ACCESS_INTERNAL_H
#define ACCESS_INTERNAL_H

#include "access/rules.h"
#include "base/arena.h"
#include "base/map.h"
#include "policy/access/issuer_groups.h"

#include <stdatomic.h>

/* Maps resource types to indexes into a subject's parts. */
enum { PARTS = 4 + 9 };
static inline unsigned part_of(enum access_resource resource)
{
    return resource >= ACCESS_TEAM ? 4 + resource - ACCESS_TEAM : resource - ACCESS_TOPIC;
}

/* Clearance is compiled as an operation on topics that no role, team or ACL includes. */
enum { OPERATION_PERSONAL = ACCESS_OPERATIONS_END };

/* One name or prefix of one rule, for one principal. */
struct item {
    struct slice text; /* without the '*' */
    bool prefix;
    bool deny;
    bool is_acl; /* from a Grant's operations, not from a role */
    /* A prefix of groups from an access request, which their owners have never approved. It does
     * not match the groups of a team whose name is longer. */
    bool stops_at_teams;
    enum access_why why;
    uint32_t operations; /* bit mask */
    /* One more than the index of the nearest earlier item in this part that may match a name
     * starting with this item's text; 0: none. */
    uint32_t up;
    struct slice rule;
    const struct slice *host; /* any host if hosts_n is 0 */
    size_t hosts_n;
};

struct part {
    struct item *item; /* sorted by text */
    size_t n;
    uint32_t operations; /* union of the allowed operations */
    bool denies;
    bool has_hosts;
};

/* Returns one more than the index of the last item that sorts at or before the name. */
size_t part_find(const struct part *p, struct slice name);

/* The key of an issuer's group among the subjects. No principal begins with these two bytes. */
enum { GROUP_KEY_BYTES = 2 + ISSUER_GROUP_BYTES };
static inline struct slice issuer_group_key(const uint8_t *digest, uint8_t key[GROUP_KEY_BYTES])
{
    key[0] = 0;
    key[1] = 0xff;
    memcpy(key + 2, digest, ISSUER_GROUP_BYTES);
    return slice_of(key, GROUP_KEY_BYTES);
}

/* Ends the key "team:name" of the subject that holds what the team's Producers let its logins
 * write. If the login of another team follows, the subject holds what they let that one write. No
 * principal contains this character. */
#define TEAM_PRODUCERS_MARK "\n"

/* The rules of a principal, of "*", of "team:name" or of an issuer's group. */
struct subject {
    struct part part[PARTS];
    struct subject **team; /* its teams, which may have no rules of their own */
    struct slice *team_name;
    size_t teams_n, teams_cap;
    bool is_team; /* a Team of this name exists */
};

struct access_rules {
    _Atomic uint32_t refs;
    access_team_of *team_of;
    access_origin_of *origin_of;
    access_internal_of *internal_of;
    access_team_may *team_may;
    access_is_by_team *is_by_team;
    struct arena arena;
    struct map subjects;
    struct subject *everybody; /* "*"; or NULL */
    size_t items_n;
    bool has_team_logins;      /* a Policy states `team_logins`; kept with the teams */
    bool allows_anonymous;     /* access_allow_anonymous; kept with the teams */
    struct access_rules *base; /* counted reference; holds the teams and has no base; or NULL */
};

static inline const struct access_rules *with_teams(const struct access_rules *r)
{
    return r->base ? r->base : r;
}

#endif
