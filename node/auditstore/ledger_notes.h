/* The tables of the ledger's file that only traces read: records that were not stored and have no
 * rejection of their own, and the failed attempts of queues. Used on the ledger's thread. */
#ifndef AUDITSTORE_LEDGER_NOTES_H
#define AUDITSTORE_LEDGER_NOTES_H

#include "auditstore/ledger_gaps.h"
#include "base/json.h"
#include "broker/trace_note.h"

enum { LEDGER_RECORD_ATTEMPTS_MAX = 100 }; /* the newest so many of a record are reported */

struct ledger_notes;
struct ledger_query;

/* SQL for the time that ledger_query.creations, in this parameter, has for the column `topic`. */
#define LEDGER_CREATED_SQL(list)                                                                   \
    "CAST(substr(" list ", instr(" list                                                            \
    ", char(10) || topic || ' ') + length(topic) + 2, 20) AS INTEGER)"

struct ledger_notes *ledger_notes_open(struct sqlite3 *db, int32_t node_id); /* NULL: failed */
void ledger_notes_close(struct ledger_notes *n);                             /* NULL is allowed */
struct ledger_replies *ledger_notes_replies(const struct ledger_notes *n);
/* Returns false if some of the note was not written. */
bool ledger_notes_write(struct ledger_notes *n, const struct trace_note *note);
/* Keeps rows_max rows in each table, and none from before before_ms unless that is 0. */
void ledger_notes_trim(struct ledger_notes *n, struct ledger_gaps *gaps, int64_t rows_max,
                       int64_t before_ms);

/* Like ledger_find in ascending order, by the ID, the topics and the times. False: it failed. */
bool ledger_notes_find(struct ledger_notes *n, const struct ledger_query *q, struct bytes *out,
                       int64_t *next);
/* Writes an object for each failed attempt at a record from since_ms on, and counts it off *room.
 * Returns false if some are left out. */
bool ledger_notes_put_attempts(struct ledger_notes *n, const struct topic_id *topic,
                               int32_t partition, int64_t offset, int64_t since_ms, size_t *room,
                               struct json_writer *w);
/* Finds the newest failed attempt of one of these groups at the record note->first, from
 * note->time_ms on. Sets the note's time, group and detail, with texts in the arena. */
bool ledger_notes_last_attempt(struct ledger_notes *n, const struct name_list *groups,
                               struct arena *a, struct trace_note *note);

#endif
