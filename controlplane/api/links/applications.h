/* Where the applications of a link's topics run, and what their owners should do next. The states
 * are described in docs/reference/links.md. */
#ifndef API_APPLICATIONS_H
#define API_APPLICATIONS_H

#include "base/arena.h"
#include "base/json.h"
#include "bodies/bodies.h"
#include "catalogue/view.h"
#include "flows/flows.h"

enum {
    APPLICATIONS_WRITING_MS = 10000, /* a topic with a younger record is still being written */
    APPLICATIONS_ATTEMPT_MS = 30000, /* a producer that tried longer ago is no longer waiting */
    APPLICATIONS_NAMES_IN_TEXT = 3,
    APPLICATIONS_PATTERNS_MAX = 100, /* in one command */
};

enum moving_group_state {
    MOVING_GROUP_UNKNOWN,
    MOVING_GROUP_BOTH,
    MOVING_GROUP_DIVERGED,
    MOVING_GROUP_UNSELECTED,
    MOVING_GROUP_SOURCE,
    MOVING_GROUP_STOPPED,
    MOVING_GROUP_READY,
    MOVING_GROUP_MOVED,
};

/* Of one producer that this cluster has seen, or of all producers of a topic. */
enum producers_state {
    PRODUCERS_UNKNOWN,
    PRODUCERS_BOTH,
    PRODUCERS_SOURCE,
    PRODUCERS_REJECTED,
    PRODUCERS_WAITING,
    PRODUCERS_QUIET,
    PRODUCERS_MOVED,
};

/* Why something is not known. The cause may name servers, topics and groups of the source. */
struct moving_problem {
    const char *code, *cause; /* "": there is none */
};

struct moving_producer {
    const struct flow *flow;
    enum producers_state state;
};

struct moving_topic {
    struct slice name, team;       /* the team may be empty */
    const struct topic_link *link; /* NULL: the link has not created it */
    bool is_listed;                /* the caller may see it, and it matches the filters */
    bool has_grown, is_behind;     /* at the source; and the copy of what the source had */
    int64_t newest_age_ms;         /* -1: unknown */
    struct moving_problem problem;
    struct moving_producer *producer;
    size_t producers_n;
    enum producers_state producers;
    bool awaits_groups; /* one of its groups may still depend on the source */
};

struct moving_group {
    struct slice name;
    struct moving_topic **topic; /* sorted by name */
    size_t topics_n;
    int64_t other_topics; /* that it reads at the source, and that no link has brought here */
    bool is_visible, is_selected;
    bool runs_at_source, runs_here;
    bool is_self_assigned;   /* it has never had members at the source */
    bool has_committed_here; /* so the link no longer copies that offset */
    bool has_other_offsets;  /* of its own here, for topics that are not in `topic` */
    bool is_source_ahead;    /* of an offset that it has committed here */
    bool is_pending;         /* some offsets here are not those of the source yet */
    bool is_abandoned;       /* and the link will not copy them */
    struct moving_problem problem;
    enum moving_group_state state;
};

struct moving_gap {
    const char *name;
    struct moving_problem problem;
};

/* It borrows from the census, the view and the flows. All other memory is in the arena. */
struct applications {
    struct arena *arena;
    struct slice link;
    bool producers_wait;
    bool lacks_flows;           /* a node has not reported its producers */
    struct moving_topic *topic; /* sorted by name */
    struct moving_group *group; /* likewise */
    struct moving_gap *gap;     /* why groups may be missing */
    size_t topics_n, groups_n, gaps_n;
};

/* One team's listed topics, and the visible groups that read them. Both are sorted by name. */
struct moving_team {
    struct slice name;
    struct moving_topic **topic;
    struct moving_group **group;
    size_t topics_n, groups_n;
};

/* applications_read.c: takes the topics, groups and gaps from the result of a census
 * (mirror/migrate/census.h). What the catalogue, the flows and the caller add is left out. */
void applications_read(struct applications *a, const struct json_doc *census);

/* applications_states.c */
bool moving_topic_is(const struct moving_topic *t, enum link_state state);
bool moving_topic_is_written(const struct moving_topic *t); /* at the source */
/* Sets the topic's producers from its flows, of which those of other kinds are ignored. */
void applications_take_flows(const struct applications *a, struct moving_topic *t,
                             const struct flow *const *flow, size_t n, int64_t now_ms);
/* Sets the states of all topics and groups. */
void applications_assess(struct applications *a);
const char *moving_group_state_name(enum moving_group_state state);
const char *producers_state_name(enum producers_state state);

/* applications_steps.c: the steps are in a->arena. */
void applications_add_steps(const struct applications *a, const struct moving_team *team,
                            struct body_link_step_array *next);
void applications_add_last_step(const struct applications *a, struct body_link_step_array *next);

#endif
