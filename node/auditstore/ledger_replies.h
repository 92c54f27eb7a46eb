/* The tables of the ledger's file that keep every rejected record of a topic in some Producer's
 * `with`, by the key of its reply ID. Used on the ledger's thread. */
#ifndef AUDITSTORE_LEDGER_REPLIES_H
#define AUDITSTORE_LEDGER_REPLIES_H

#include "auditstore/ledger_gaps.h"
#include "broker/trace_note.h"
#include "wire/batch.h"

#define LEDGER_BATCH_CODE "batch.rejected" /* of a record without a verdict of its own */

struct ledger_replies;
struct record_ids;

/* Borrows both arguments. NULL: it has failed. */
struct ledger_replies *ledger_replies_open(struct sqlite3 *db, struct record_ids *ids);
void ledger_replies_close(struct ledger_replies *x); /* NULL is allowed */
/* From any thread: should this NOTE_UNREAD be written? Of a flood for one topic, only one in a
 * second is. Zero-initialize *last. */
bool ledger_replies_wants_unread(const struct trace_note *note, _Atomic uint64_t *last);
/* For NOTE_REJECTED and NOTE_UNREAD. `batch` is NULL if the records cannot be read. Returns false
 * if some of the note was not written. */
bool ledger_replies_write(struct ledger_replies *x, const struct trace_note *note,
                          const struct wire_batch *batch, struct slice records);
/* Deletes everything, for the reset of writ dev. */
void ledger_replies_clear(struct ledger_replies *x);
/* As ledger_notes_trim. */
void ledger_replies_trim(struct ledger_replies *x, struct ledger_gaps *gaps, int64_t rows_max,
                         int64_t before_ms);

struct rejected_reply {
    int64_t time_ms; /* 0: there is none */
    char code[64];
    struct verdict verdict; /* its code is VERDICT_CODE_COUNT if `code` is not that of a verdict */
    bool has_unidentified;  /* a record was rejected whose ID could not be read */
};

/* Finds the newest one from from_ms on whose ID at this place has this correlation_key. Returns
 * false if the search has failed. */
bool ledger_replies_find(struct ledger_replies *x, const struct view_topic *t, struct slice place,
                         uint64_t key, int64_t from_ms, struct rejected_reply *out);
/* Between these, all queries of the ledger share one lock of its file. */
void ledger_replies_begin_reading(struct ledger_replies *x);
void ledger_replies_end_reading(struct ledger_replies *x);

#endif
