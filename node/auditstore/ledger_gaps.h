/* The periods for which a ledger is incomplete: one for each cause, from its first loss to its
 * last. They are kept in the ledger's file. */
#ifndef AUDITSTORE_LEDGER_GAPS_H
#define AUDITSTORE_LEDGER_GAPS_H

#include "base/slice.h"

struct sqlite3;
struct sqlite3_stmt;

/* These numbers are stored. */
enum ledger_gap_cause {
    LEDGER_EXPIRED, /* by ledger-rows or ledger-time */
    LEDGER_DROPPED, /* could not be queued or written, or lost in a crash */
    LEDGER_LOST,    /* the file was damaged or deleted, or an earlier release wrote it */
    LEDGER_UNREAD,  /* NOTE_UNREAD */
    LEDGER_GAP_CAUSES,
};

/* Zero-initialize it. Both ends are included; until_ms 0: there is no gap. */
struct ledger_gaps {
    _Atomic int64_t from_ms[LEDGER_GAP_CAUSES], until_ms[LEDGER_GAP_CAUSES];
    _Atomic bool changed; /* since they were saved */
};

/* From any thread. */
void ledger_gaps_add(struct ledger_gaps *g, enum ledger_gap_cause cause, int64_t time_ms);
void ledger_gaps_add_before(struct ledger_gaps *g, enum ledger_gap_cause cause, int64_t time_ms);
/* Adds the stored gaps. `is_replacement`: an earlier file existed, and is gone. */
bool ledger_gaps_open(struct ledger_gaps *g, struct sqlite3 *db, bool is_replacement,
                      int64_t started_ms);
void ledger_gaps_save(struct ledger_gaps *g, struct sqlite3 *db);
/* Keeps rows_max rows of a table with a dense id and time_ms, and none from before before_ms unless
 * that is 0. Returns the id up to which rows are gone. */
int64_t ledger_gaps_trim(struct ledger_gaps *g, struct sqlite3 *db, const char *table,
                         int64_t rows_max, int64_t before_ms);

/* Runs a statement with at most one parameter. Returns its first number, or -1. */
int64_t ledger_ask_number(struct sqlite3 *db, const char *sql, int64_t arg);
void ledger_bind_slice(struct sqlite3_stmt *s, int at, struct slice text); /* borrows the text */
struct slice ledger_column_slice(struct sqlite3_stmt *s, int column);
bool ledger_execute(struct sqlite3_stmt *s); /* runs and resets a statement that returns no rows */

#endif
