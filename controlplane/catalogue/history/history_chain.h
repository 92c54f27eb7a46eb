/* A partition's history in the form that travels with its copies (docs/internals/history.md).
 *
 * The first step of a chain stands for the creation of the topic. Each further step is a change of
 * history, whose parent is the step before it. */
#ifndef CATALOGUE_HISTORY_CHAIN_H
#define CATALOGUE_HISTORY_CHAIN_H

#include "catalogue/history/partition_history.h"

enum {
    HISTORY_INHERITED_MAX = 16, /* steps that a restore keeps, with the first one and its own */
    HISTORY_STEPS_MAX = HISTORY_INHERITED_MAX + HISTORY_CHANGES_MAX,
    HISTORY_ID_LEAST = 16, /* lower numbers are no IDs */
    HISTORY_UNKNOWN = -1,
};

struct history_step {
    uint64_t id;
    int64_t offset; /* it has the records of its parent below this offset */
    /* It has none of them from `offset` on. An election can keep more than it can prove. */
    bool is_exact;
};

struct history_chain {
    struct history_step step[HISTORY_STEPS_MAX];
    int32_t n; /* 0: the history is unknown */
};

/* The offset below which two histories have the same records. It is INT64_MAX for equal ones, and
 * HISTORY_UNKNOWN if they have no step in common. Disks that are put back from snapshots repeat a
 * history with other records, so a caller that can read the records also checks the last batch. */
int64_t history_agreement(const struct history_chain *a, const struct history_chain *b);

/* The ID of the step under which the record at this offset was first written, or 0 if that is not
 * certain. The same holds for all further offsets below *end. */
uint64_t history_writer(const struct history_chain *c, int64_t offset, int64_t *end);

enum history_match { HISTORY_MAY_DIFFER, HISTORY_SAME_RECORD, HISTORY_OTHER_RECORD };
/* Does `c` have the record that was written at this offset under the step `writer`, which may be 0?
 * Both must stem from the same topic. The result holds for all further offsets below *end. */
enum history_match history_match(const struct history_chain *c, uint64_t writer, int64_t offset,
                                 int64_t *end);
bool history_includes(const struct history_chain *c, uint64_t id);

/* ---- making chains ---- */

struct topic_id;

/* The ID of the step with which a topic was created or restored. */
uint64_t history_topic_id(const struct topic_id *topic);
static inline bool history_stems_from(const struct history_chain *c, const struct topic_id *origin)
{
    return c->n > 0 && c->step[0].id == history_topic_id(origin);
}

/* `topic` and `origin` are the history_topic_id of view_topic.id and .origin. */
void history_chain_of(struct partition_history h, uint64_t topic, uint64_t origin,
                      struct history_chain *out);
void view_history_chain(const struct view_topic *t, int32_t partition, struct history_chain *out);
/* For the histories of one topic at two sites, where only their own changes can differ. */
void history_chain_within_topic(struct partition_history h, struct history_chain *out);
/* Continues a saved history with its restore as `topic`. Beyond HISTORY_INHERITED_MAX, the oldest
 * changes are merged. */
void history_chain_restore(struct history_chain *c, uint64_t topic, int64_t saved_end);

/* The text has "ID:OFFSET" for each step, with a "!" if it is exact, and commas between them.
 * Any other text is read as an unknown history. */
void history_chain_write(const struct history_chain *c, struct bytes *out);
void history_chain_read(struct slice text, struct history_chain *out);
struct json_writer;
void history_chain_write_json(const struct history_chain *c, struct json_writer *w); /* an array */

enum { HISTORY_ID_DIGITS = 16 };
void history_id_write(uint64_t id, struct bytes *out); /* in hexadecimal */
bool history_id_take(struct slice *text, uint64_t *out);

#endif
