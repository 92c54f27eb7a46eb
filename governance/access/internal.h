/* What the files of the room share. */
#ifndef ACCESS_INTERNAL_H
#define ACCESS_INTERNAL_H

#include "access/rules.h"
#include "base/arena.h"
#include "base/map.h"

#include <stdatomic.h>

/* Resources by a small number: what a subject's parts are found by. */
enum { PARTS = 4 + 8 };
static inline unsigned part_of(enum access_resource resource)
{
    return resource >= ACCESS_TEAM ? 4 + resource - ACCESS_TEAM : resource - ACCESS_TOPIC;
}

/* One name or beginning of names in one rule, for one principal. */
struct item {
    struct slice text; /* without the '*' */
    bool prefix;
    bool deny;
    bool is_acl; /* from a Grant's operations, not from a role */
    enum access_why why;
    uint32_t operations; /* bits */
    /* One more than the place of the next item, before this one in its part, that may fit a name
     * which this one's text begins; 0: none. */
    uint32_t up;
    struct slice rule;
    const struct slice *host; /* hosts_n 0: any */
    size_t hosts_n;
};

struct part {
    struct item *item; /* sorted by text */
    size_t n;
    uint32_t operations; /* that some item allows */
    bool denies;
};

/* Of a principal, of "*", or of "team:name". */
struct subject {
    struct part part[PARTS];
    struct subject **team; /* of these teams, which may have no rules of their own */
    struct slice *team_name;
    size_t teams_n, teams_cap;
};

struct access_rules {
    _Atomic uint32_t refs;
    access_team_of *team_of;
    access_origin_of *origin_of;
    struct arena arena;
    struct map subjects;
    struct subject *everybody; /* "*"; or NULL */
    size_t items_n;
    struct access_rules *base; /* a reference; it has the teams, and no base. NULL: none */
};

static inline const struct access_rules *with_teams(const struct access_rules *r)
{
    return r->base ? r->base : r;
}

#endif
