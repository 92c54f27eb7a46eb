#include "auditstore/ledger_gaps.h"

#include "base/minmax.h"

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>

enum { BEGINNING_MS = 1, SQL_BYTES = 160 };

int64_t ledger_ask_number(sqlite3 *db, const char *sql, int64_t arg)
{
    sqlite3_stmt *s = NULL;
    int64_t v = -1;
    if (sqlite3_prepare_v2(db, sql, -1, &s, NULL) == SQLITE_OK) {
        sqlite3_bind_int64(s, 1, arg);
        if (sqlite3_step(s) == SQLITE_ROW && sqlite3_column_type(s, 0) == SQLITE_INTEGER)
            v = sqlite3_column_int64(s, 0);
    }
    sqlite3_finalize(s);
    return v;
}

void ledger_bind_slice(sqlite3_stmt *s, int at, struct slice text)
{
    sqlite3_bind_text(s, at, text.n ? (const char *)text.p : "", (int)text.n, SQLITE_STATIC);
}

struct slice ledger_column_slice(sqlite3_stmt *s, int column)
{
    const unsigned char *text = sqlite3_column_text(s, column);
    return slice_of(text, (size_t)sqlite3_column_bytes(s, column));
}

bool ledger_execute(sqlite3_stmt *s)
{
    bool ok = sqlite3_step(s) == SQLITE_DONE;
    sqlite3_reset(s);
    return ok;
}

void ledger_gaps_add(struct ledger_gaps *g, enum ledger_gap_cause cause, int64_t time_ms)
{
    if (time_ms <= 0)
        return;
    int64_t from = g->from_ms[cause], until = g->until_ms[cause];
    while ((!from || time_ms < from) &&
           !atomic_compare_exchange_weak(&g->from_ms[cause], &from, time_ms))
        ;
    while (time_ms > until && !atomic_compare_exchange_weak(&g->until_ms[cause], &until, time_ms))
        ;
    g->changed = true;
}

void ledger_gaps_add_before(struct ledger_gaps *g, enum ledger_gap_cause cause, int64_t time_ms)
{
    if (time_ms > 0)
        ledger_gaps_add(g, cause, BEGINNING_MS);
    ledger_gaps_add(g, cause, time_ms);
}

/* An earlier release kept no gaps, and no IDs of the records that it rejected with their batch. */
static void infer(struct ledger_gaps *g, sqlite3 *db)
{
    static const char oldest[] =
        "SELECT time_ms FROM rejection WHERE id > 1 AND id = (SELECT min(id) FROM rejection)";
    static const char of_batch[] = "SELECT time_ms FROM rejection WHERE neighbours > 0 OR"
                                   " (batch_index < 0 AND partition >= 0) ORDER BY id DESC LIMIT 1";
    ledger_gaps_add_before(g, LEDGER_EXPIRED, ledger_ask_number(db, oldest, 0));
    ledger_gaps_add_before(g, LEDGER_LOST, ledger_ask_number(db, of_batch, 0));
}

bool ledger_gaps_open(struct ledger_gaps *g, sqlite3 *db, bool is_replacement, int64_t started_ms)
{
    if (is_replacement)
        ledger_gaps_add_before(g, LEDGER_LOST, started_ms);
    if (ledger_ask_number(db, "SELECT count(*) FROM gap", 0) < 0)
        infer(g, db);
    if (sqlite3_exec(db,
                     "CREATE TABLE IF NOT EXISTS gap(cause INTEGER PRIMARY KEY, from_ms INTEGER,"
                     " until_ms INTEGER)",
                     NULL, NULL, NULL) != SQLITE_OK)
        return false;
    for (enum ledger_gap_cause c = 0; c < LEDGER_GAP_CAUSES; c++) {
        ledger_gaps_add(g, c, ledger_ask_number(db, "SELECT from_ms FROM gap WHERE cause = ?", c));
        ledger_gaps_add(g, c, ledger_ask_number(db, "SELECT until_ms FROM gap WHERE cause = ?", c));
    }
    ledger_gaps_save(g, db);
    return true;
}

void ledger_gaps_save(struct ledger_gaps *g, sqlite3 *db)
{
    char sql[SQL_BYTES];
    if (!atomic_exchange(&g->changed, false))
        return;
    for (int c = 0; c < LEDGER_GAP_CAUSES; c++) {
        (void)snprintf(sql, sizeof sql, "REPLACE INTO gap VALUES(%d,%lld,%lld)", c,
                       (long long)g->from_ms[c], (long long)g->until_ms[c]);
        if (g->until_ms[c] && sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
            g->changed = true;
    }
}

static int64_t ask_table(sqlite3 *db, const char *what, const char *table, const char *which,
                         int64_t arg)
{
    char sql[SQL_BYTES];
    (void)snprintf(sql, sizeof sql, "%s FROM %s %s", what, table, which);
    return ledger_ask_number(db, sql, arg);
}

int64_t ledger_gaps_trim(struct ledger_gaps *g, sqlite3 *db, const char *table, int64_t rows_max,
                         int64_t before_ms)
{
    int64_t last = ask_table(db, "SELECT max(id)", table, "", 0), id = last - rows_max;
    if (before_ms > 0) {
        int64_t kept =
            ask_table(db, "SELECT id", table, "WHERE time_ms >= ? ORDER BY id LIMIT 1", before_ms);
        id = max_i64(id, kept >= 0 ? kept - 1 : last);
    }
    if (id <= 0)
        return 0;
    ledger_gaps_add_before(g, LEDGER_EXPIRED,
                           ask_table(db, "SELECT max(time_ms)", table, "WHERE id <= ?", id));
    ask_table(db, "DELETE", table, "WHERE id <= ?", id);
    return id;
}
