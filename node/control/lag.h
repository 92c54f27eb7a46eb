/* How far consumer groups are behind: the tables of one look at it, and their forms. Pure.
 *
 * A *lag* is what the groups of one node (or one group) have committed, and for each of these
 * partitions how far its leader is. lag_poll.c fills it: the rows come from the data thread, the
 * rest from the leaders. */
#ifndef CONTROL_LAG_H
#define CONTROL_LAG_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/map.h"
#include "base/metrics.h"
#include "base/slice.h"
#include "flows/health.h"

enum {
    LAG_ROWS_MAX = 100000,  /* committed offsets in one look; those beyond are counted */
    LAG_GROUPS_MAX = 10000, /* groups with series of their own */
    LAG_SERIES_MAX = 10000, /* partitions with series of their own; a group that does not fit has
                             * one for all its partitions */
    LAG_TIMES_MAX = 4096,   /* records whose times one question may look up at a leader */
};

enum lag_room { LAG_GROUPS, LAG_ROWS, LAG_ROOMS };

/* The groups of one principal (lag_division.h). */
struct lag_holder {
    uint64_t needs[LAG_ROOMS], has[LAG_ROOMS]; /* with and without what was left out */
    uint64_t series;
};

struct lag_group {
    uint32_t holder; /* index */
    bool is_folded;  /* its holder has no series left for its partitions */
    bool is_dormant; /* group_fact.is_dormant: lists show its lag, but it has no series */
    struct slice id, protocol_type;
    const char *state; /* static */
    uint32_t members;
    uint32_t first_row, rows_n; /* its rows are together */
};
struct lag_topic {
    struct slice name;
    uint8_t id[16];
    int64_t retention_ms; /* set if it has a queue */
};
struct lag_row {
    uint32_t group, topic; /* indexes */
    int32_t partition;
    int32_t leader;               /* node; -1: none */
    int64_t offset, committed_ms; /* offset -1: none is committed */
    bool is_reset;                /* with `moved`: as in group_offset_fact */
    int64_t moved;
    bool is_queue;       /* of a share group: `offset` is the first unfinished one, */
    int64_t finished;    /* and so many later records are finished */
    int64_t advanced_ms; /* when a share group was last seen to finish records; 0: never */
    bool has_webhook, had_webhook; /* on this topic */
    bool was_intact; /* a queue that had lost nothing when its leader last responded */
    int64_t lost_ms; /* when it was first seen to have lost records after that; 0: never */
    bool known;      /* the leader has answered: */
    int64_t start, end;
    int64_t first, time_ms; /* the first record that was not read, and its time; -1: not known */
};

struct lag {
    struct arena arena;
    struct lag_group *group;
    struct lag_topic *topic;
    struct lag_row *row;
    size_t groups_n, groups_cap, topics_n, topics_cap, rows_n, rows_cap;
    uint64_t groups_left_out, rows_left_out; /* by the limits above */
    struct map groups;                       /* id -> index + 1 */
    struct lag_holder *holder;
    size_t holders_n, holders_cap;
    struct map holders; /* name -> index + 1 */
    uint32_t adding;    /* the holder of the groups that are added next */
    bool skips;         /* the last group was left out, and so are its rows */
    bool is_divided;
    size_t dormant_n;               /* groups, including those left out */
    uint64_t holder_max[LAG_ROOMS]; /* if so */
    struct map topics;              /* name -> index + 1 */
};
struct lag *lag_new(void);
void lag_free(struct lag *l); /* NULL allowed */

void lag_set_holder(struct lag *l, struct slice name); /* of the groups that are added next */
/* Texts are copied. A group comes before its rows. False: beyond the limit, left out. */
bool lag_add_group(struct lag *l, struct slice id, struct slice protocol_type, const char *state,
                   size_t members);
void lag_set_dormant(struct lag *l); /* the group that was added, or left out, last */
const struct lag_group *lag_find_group(const struct lag *l, struct slice id); /* NULL: none */
/* The index of a topic, or of a new one with this id. */
uint32_t lag_add_topic(struct lag *l, struct slice name, const uint8_t id[16]);
bool lag_add_row(struct lag *l, uint32_t topic, int32_t partition, int32_t leader, int64_t offset,
                 int64_t committed_ms);
/* Times that the look before has found out are not asked for again, and losses are kept. Both walks
 * tell a group's rows in the same order, so that one pass finds most. */
void lag_remember(struct lag *l, const struct lag *before);
/* A share group has no commits. Compares its progress with that of the previous measurement. */
void lag_note_progress(struct lag *l, const struct lag *before, int64_t now_ms);

/* A position that only consumers advance. Resets leave it where it is. */
int64_t lag_consumed(const struct lag_row *r);
/* Records that are not read, and for how long the first of them waits; -1: not known. */
int64_t lag_records(const struct lag_row *r);
int64_t lag_ms(const struct lag_row *r, int64_t now_ms);
/* Records of a partition for which the group has never committed an offset. Its lag is not known
 * then: a group that begins at the end has read all, one that begins at the start may be stuck
 * there. */
int64_t lag_uncommitted(const struct lag_row *r);

/* ---- between nodes; big-endian, a byte for the form in front ---- */

struct lag_ask {
    uint8_t topic[16];
    int32_t partition;
    int64_t offset, time_of; /* the record whose time is known, -1: none */
};
struct lag_told {
    bool known;
    int64_t start, end, first, time_ms; /* as in struct lag_row */
};
/* The rows of one leader, in their order; *n: how many. */
void lag_encode_asks(const struct lag *l, int32_t leader, struct bytes *out, size_t *n);
bool lag_asks_ok(struct slice in, size_t *n); /* whole, and of this form */
struct lag_ask lag_ask_at(struct slice in, size_t i);
void lag_begin_told(struct bytes *out);
void lag_add_told(struct bytes *out, const struct lag_told *t);
/* The answer to lag_encode_asks of this leader: fills the rows. False: not one, or of others. */
bool lag_take_told(struct lag *l, int32_t leader, struct slice in);

/* ---- what is told ---- */

/* unknown_total: partitions that no leader has answered for, ever. */
void lag_metrics(const struct lag *l, int64_t now_ms, int64_t round_ms, uint64_t unknown_total,
                 struct metric_set *out);
/* Of a group: all records that are not read, and for how long the oldest of them waits, as far as
 * it is known; -1 instead of a 0 that is not certain. */
struct lag_sums {
    int64_t records, ms;
    uint64_t unknown;     /* partitions left out, because their leader has not answered */
    uint64_t uncommitted; /* the same, because of lag_uncommitted */
    int64_t uncommitted_records;
    bool has_recent_commit, has_recent_reset, has_webhook, is_out_of_range, is_dormant;
};
struct lag_sums lag_sum(const struct lag *l, const struct lag_group *g, int64_t now_ms);
/* `s` is NULL if the group has not been measured. */
struct health lag_health(const struct lag_sums *s, const char *state, size_t members,
                         bool has_controller);
/* "lag", "lag_seconds", "behind", "uncommitted" and "uncommitted_records"; NULL: not known. */
void lag_put_sums(struct json_writer *w, const struct lag_sums *s);
/* The first queue whose oldest unfinished record has used this much of the retention time, or NULL.
 * One that has lost records is skipped: a forgotten group never expires, and would be found
 * forever. */
const struct lag_row *lag_find_at_risk(const struct lag *l, int64_t percent, int64_t now_ms);
/* Notes the queues that have begun to lose records since their leaders last responded. */
void lag_note_losses(struct lag *l, int64_t now_ms);
/* The first queue whose loss was noted after this time, or NULL. */
const struct lag_row *lag_find_loss(const struct lag *l, int64_t after_ms);
/* The number of queues that either of the two searches would accept. */
size_t lag_count_backlogs(const struct lag *l, int64_t after_ms, int64_t percent, int64_t now_ms);
/* Rows that no leader has answered for. */
size_t lag_unknown(const struct lag *l);

#endif
