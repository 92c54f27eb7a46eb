/* `--link`: topics move in from a model of Kafka, and back to it (invariants 95 to 101). */
#ifndef HARNESS_MOVING_H
#define HARNESS_MOVING_H

#include "harness/kafka_model.h"
#include "harness/table.h"

#include "catalogue/links/links.h"

enum { MOVING_LOCAL_TAG = 100000 }; /* records from this tag on were produced here */

/* What is committed in this cluster. */
struct moving_partition {
    int64_t base, end; /* as in the source's log; `end` begins at 0 */
    struct moving_record {
        int32_t tag; /* 0: none */
        enum model_fate fate;
        bool is_returned;
    } record[MODEL_OFFSETS_MAX];
    int64_t returned; /* the revert has passed the records below this offset */
    int64_t gaps_n;
    int64_t overtaken_us; /* when the source first deleted uncopied records; 0: never */
    struct moving_position {
        bool is_own; /* the group has committed here */
        int64_t offset, seen_us;
        int64_t first_us; /* when its first commit was seen */
    } position[MODEL_GROUPS];
};

/* A resync begins a new one. */
struct moving_copy {
    struct topic_id id;
    struct link_status status;
    int64_t entered_us[LINK_STATES]; /* for the last time */
    struct moving_partition partition[MODEL_PARTITIONS_MAX];
};

struct moving_topic {
    int index;
    const char *name;
    const struct view_topic *view; /* as committed; NULL: it is not linked yet */
    struct moving_copy copy;
    /* When the source's records or partitions were last changed, except by a revert. It is delayed
     * until all brokers know of the change. */
    int64_t changed_us;

    /* The operator's plan. */
    int64_t quiet_us, promote_us; /* quiet: the source's applications stop */
    int64_t stay_us;              /* from the promotion to a revert; 0: there is none */
    bool forces, is_written_late;
    bool moves_late; /* no group moves before the promotion */
    bool has_reader; /* a group has tried to commit here */
    int64_t command_us;
    struct link_handover handover;

    int64_t written_us, longest_quiet_us; /* at the source; the latter since the request */
    bool has_producer;                    /* a client has tried to write here */
    bool was_reverting;                   /* in any copy */

    struct table_writer writer;
    struct table_txn txn;
    struct line committer;
};

struct moving {
    struct kafka_model source; /* the first member */
    const struct view *view;
    struct moving_topic topic[MODEL_TOPICS];
    bool has_losses; /* at the source */
    bool hands_over; /* producers wait, and promotions have the options for them */
    unsigned denials, merges;
    int64_t apply_us;
    unsigned seals_n; /* that the operator has seen */
    int32_t tags_n;
    unsigned entered[LINK_STATES], copied, returned;
};

/* ---- moving_check.c ---- */

/* NULL: the node does not serve, or does not know this copy yet. */
const struct topic_row *moving_row_at(const struct sim_node *n, const struct moving_topic *t);
void moving_check_states(struct moving *m); /* also updates the views */
void moving_check_logs(struct moving *m, const struct sim_node *n);
void moving_check_offsets(struct moving *m, struct moving_topic *t);
/* As an operator does for whom a revert waits: no group stays further ahead at the source. */
void moving_reset_source(struct moving *m, const struct moving_topic *t);
void moving_check_produced(struct kafka_model *source, int topic, int32_t partition, int32_t tag);
void moving_check_committed(struct kafka_model *source, int topic, int32_t partition, int group);
bool moving_is_prefix(const struct moving_topic *t, int32_t partition, struct model_log *l);
/* What the link has yet to do in the topic's state; NULL: nothing. */
const char *moving_left_over(struct moving *m, struct moving_topic *t);

/* ---- moving_handover.c ---- */

void handover_plan(struct moving *m, struct moving_topic *t);
/* Does the operator repeat or cancel the topic's promotion now? */
bool handover_interrupts(struct moving *m, const struct moving_topic *t);
void handover_fill_command(struct moving *m, const struct moving_topic *t, struct request *r);
bool handover_allows_write(struct moving *m, const struct moving_topic *t); /* at the source */
void handover_note_write(struct moving *m, struct moving_topic *t);
/* The response is NULL if the connection was lost. */
void handover_check_response(struct moving *m, struct moving_topic *t,
                             const struct wire_produce_response *r);
void handover_check_state(struct moving *m, struct moving_topic *t, const struct link_status *old);
/* For a group's position at the source after a revert that has merged. */
void handover_check_position(struct moving *m, const struct moving_topic *t, int32_t partition,
                             int group);
const char *handover_left_over(struct moving *m, const struct moving_topic *t); /* NULL: nothing */

/* ---- moving_rules.c. These do nothing in seeds whose link follows no rules. ---- */

void rules_open(struct moving *m);
const char *rules_link_members(void); /* for quoted(), each after a comma */
void rules_tick(void);
void rules_check_record(const struct moving_topic *t, int32_t tag); /* it is committed here */
const char *rules_left_over(const struct moving_topic *t);

extern const struct cluster_plant moving_plants[];

#endif
