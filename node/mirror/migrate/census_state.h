/* The state that the files census*.c share. Each part asks in one step and reads in the next. All
 * memory is the task's, except that of the maps. */
#ifndef MIRROR_CENSUS_STATE_H
#define MIRROR_CENSUS_STATE_H

#include "base/json.h"
#include "base/map.h"
#include "mirror/bounds.h"
#include "mirror/migrate/census.h"

enum {
    CENSUS_INTERVAL_MS = 2000, /* between the two samples of the source */
    CENSUS_TIMEOUT_MS = 50000,
    CENSUS_REQUESTS_MAX = 64,  /* that share one census */
    CENSUS_GROUPS_MAX = 10000, /* that are examined, in both clusters together */
};

/* Why the result may lack groups. */
enum census_gap {
    CENSUS_GAP_SOURCE,
    CENSUS_GAP_SOURCE_GROUPS,
    CENSUS_GAP_SOURCE_OFFSETS,
    CENSUS_GAP_LOCAL_GROUPS,
    CENSUS_GAP_SHARE_GROUPS,
    CENSUS_GAP_LIMIT,
    CENSUS_GAPS
};

/* One group's offsets in a partition; -1: none. */
struct census_position {
    int64_t source, here;
    int64_t own; /* `here`, if the group has committed it itself */
};

struct census_topic {
    struct slice name;
    const struct view_topic *view;                     /* NULL: it is selected, but not linked */
    const struct wire_metadata_response_topic *source; /* NULL: it was not listed */
    struct bound **source_end[2];       /* of each sample, by the source's partition; may be NULL */
    struct bound **local_end, **newest; /* by partition; may be NULL */
    struct census_topic *next;

    /* While a group is compared: */
    const struct census_group *reader;
    struct census_position *position; /* by partition */
    struct census_topic *next_read;
};

struct census_group {
    struct slice id;
    const struct wire_list_groups_response_group *at_source, *here; /* NULL: it was not listed */
    const struct wire_describe_groups_response_group *described;    /* at the source, or NULL */
    int32_t coordinator;                                            /* at the source */
    const struct task_reply *source_offsets[2];                     /* of each sample, or NULL */
    const struct task_reply *local_offsets, *own_offsets;
    struct census_group *next;
};

struct census {
    struct census **slot;
    struct census_request request[CENSUS_REQUESTS_MAX];
    size_t requests_n;
    const struct view *view; /* a reference; the next two are borrowed from it */
    struct slice name;
    const struct link_document *link;
    struct task task;
    struct gateway_timer timeout;

    struct {
        size_t count;
        struct mirror_problem cause; /* of the first; it may have no code */
    } gap[CENSUS_GAPS];
    const struct task_reply *metadata;
    struct map topics_by_name, groups_by_id;
    struct census_topic *topics;
    struct census_group *groups;
    struct bounds source_ends[2], local_ends, newest;
    struct task_reply **lists, **descriptions; /* by broker of the source, and later by node */
};

static inline void census_note_gap(struct census *c, enum census_gap gap,
                                   const struct mirror_problem *cause)
{
    if (c->gap[gap].count++ == 0 && cause)
        c->gap[gap].cause = *cause;
}

/* Writes nothing if the problem has no code. */
static inline void census_write_problem(struct json_writer *w, const struct mirror_problem *p)
{
    if (!p->code)
        return;
    json_member_cstr(w, "problem", p->code);
    json_member_cstr(w, "cause", p->detail);
}

/* census_topics.c. `m` is NULL if the source has not responded. */
void census_find_topics(struct census *c, const struct wire_metadata_response *m);
void census_ask_source_ends(struct census *c, int sample);
void census_ask_local_ends(struct census *c);
/* The highest offset that the link will store for a group in this partition. */
int64_t census_offset_limit(const struct census_topic *t, int32_t partition);
void census_write_topics(struct census *c, struct json_writer *w);

/* census_groups.c, in the order of the steps */
void census_list_source_groups(struct census *c, const struct wire_metadata_response *m);
void census_ask_source_offsets(struct census *c, const struct wire_metadata_response *m);
void census_repeat_source_offsets(struct census *c, const struct wire_metadata_response *m);
void census_list_local_groups(struct census *c);
void census_ask_local_offsets(struct census *c);
bool census_has_members(const struct wire_list_groups_response_group *listed); /* NULL: false */

/* census_compare.c */
void census_write_groups(struct census *c, struct json_writer *w);

#endif
