#include "auditstore/audit_index.h"

#include "auditstore/ledger.h"
#include "base/compare.h"
#include "base/mem.h"
#include "policy/trace/trace_id.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { INDEX_STEP_BYTES = 1 << 20 }; /* of the log, in one transaction */

/* Each copied log has its own tables. Its number replaces the @ in their names. */
static const char index_tables[] =
    "CREATE TABLE IF NOT EXISTS audit_entry@(seq INTEGER PRIMARY KEY, end_at INTEGER, hash BLOB);"
    "CREATE TABLE IF NOT EXISTS audit_term@(term INTEGER, seq INTEGER, time_ms INTEGER,"
    " PRIMARY KEY(term, seq)) WITHOUT ROWID;";

/* The entries beyond ?1 that have one of the terms ?2 to ?5. Unlike IN, UNION needs no sorting. */
#define WITH_TERM(n, beyond)                                                                       \
    "SELECT seq FROM audit_term@ WHERE term = ?" #n " AND seq " beyond " ?1"
#define WITH_ANY_TERM(beyond)                                                                      \
    WITH_TERM(2, beyond)                                                                           \
    " UNION " WITH_TERM(3, beyond) " UNION " WITH_TERM(4, beyond) " UNION " WITH_TERM(5, beyond)
_Static_assert(TRACE_ID_SPELLINGS == 4, "WITH_ANY_TERM has one parameter for each spelling");

enum index_query { PUT_ENTRY, PUT_TERM, GET_ENTRY, LIST_UP, PAGE_UP, PAGE_DOWN, INDEX_QUERIES };
static const char *const index_sql[INDEX_QUERIES] = {
    [PUT_ENTRY] = "INSERT INTO audit_entry@ VALUES(?,?,?)",
    [PUT_TERM] = "INSERT OR IGNORE INTO audit_term@ VALUES(?,?,?)",
    [GET_ENTRY] = "SELECT * FROM audit_entry@ WHERE seq <= ? ORDER BY seq DESC LIMIT 1",
    [LIST_UP] = "SELECT seq, time_ms FROM audit_term@ WHERE term = ? AND seq > ? ORDER BY seq",
    [PAGE_UP] = WITH_ANY_TERM(">") " ORDER BY seq",
    [PAGE_DOWN] = WITH_ANY_TERM("<") " ORDER BY seq DESC",
};

/* The end of an entry, in the chain and in the file. */
struct chain_position {
    struct audit_head head;
    int64_t offset;
};

struct audit_index {
    struct ledger *ledger;
    size_t copy;
    char sql[2 * sizeof index_tables];
    sqlite3 *db;
    sqlite3_stmt *query[INDEX_QUERIES];
    FILE *log;
    char *buffer; /* of getline */
    size_t buffer_bytes;
    struct slice line;
    struct chain_position end;
    bool failed;
    bool stale; /* the file is not the one that was indexed */
};

static sqlite3_stmt *index_bind(struct audit_index *x, enum index_query id, int64_t first,
                                int64_t second)
{
    sqlite3_stmt *s = x->query[id];
    sqlite3_reset(s);
    sqlite3_bind_int64(s, 1, first);
    if (sqlite3_bind_parameter_count(s) > 1)
        sqlite3_bind_int64(s, 2, second);
    return s;
}

/* Returns whether there is a row. */
static bool index_step(struct audit_index *x, sqlite3_stmt *s)
{
    int rc = x->failed ? SQLITE_ABORT : sqlite3_step(s);
    x->failed = rc != SQLITE_ROW && rc != SQLITE_DONE;
    return rc == SQLITE_ROW;
}

static const char *index_name_tables(struct audit_index *x, const char *sql)
{
    size_t n = 0;
    for (; *sql != '\0'; sql++)
        if (*sql != '@')
            x->sql[n++] = *sql;
        else if (x->copy > 0)
            n += (size_t)snprintf(x->sql + n, sizeof x->sql - n, "_%zu", x->copy);
    x->sql[n] = '\0';
    return x->sql;
}

static void index_exec(struct audit_index *x, const char *sql)
{
    x->failed =
        x->failed || sqlite3_exec(x->db, index_name_tables(x, sql), NULL, NULL, NULL) != SQLITE_OK;
}

/* Of the last indexed entry up to seq. */
static struct chain_position index_position(struct audit_index *x, uint64_t seq)
{
    struct chain_position at = {0};
    sqlite3_stmt *s = index_bind(x, GET_ENTRY, (int64_t)seq, 0);
    if (index_step(x, s) && sqlite3_column_bytes(s, 2) == AUDIT_HASH_BYTES) {
        at.head.seq = (uint64_t)sqlite3_column_int64(s, 0);
        at.offset = sqlite3_column_int64(s, 1);
        memcpy(at.head.hash, sqlite3_column_blob(s, 2), AUDIT_HASH_BYTES);
    }
    sqlite3_reset(s);
    return at;
}

/* A line without its newline is still being written. */
static bool index_next_line(struct audit_index *x)
{
    ssize_t n = getline(&x->buffer, &x->buffer_bytes, x->log);
    x->failed |= ferror(x->log) != 0;
    if (n <= 0 || x->buffer[n - 1] != '\n')
        return false;
    x->line = slice_of(x->buffer, (size_t)n - 1);
    return true;
}

/* Sets x->line to an indexed entry. */
static bool index_read(struct audit_index *x, uint64_t seq, struct audit_head *before)
{
    struct chain_position from = index_position(x, seq - 1), to = index_position(x, seq);
    *before = from.head;
    x->stale |= fseeko(x->log, from.offset, SEEK_SET) != 0 || !index_next_line(x) ||
                audit_check(&from.head, x->line, NULL) != 0 ||
                memcmp(from.head.hash, to.head.hash, AUDIT_HASH_BYTES) != 0;
    return !x->stale && !x->failed;
}

void audit_index_reset(struct ledger *l, size_t copy)
{
    struct audit_index x = {.copy = copy};
    struct err err;
    if (ledger_db(l, &x.db, &err) != 0)
        return;
    index_exec(&x, "BEGIN; DELETE FROM audit_entry@; DELETE FROM audit_term@; COMMIT");
    if (x.failed)
        sqlite3_exec(x.db, "ROLLBACK", NULL, NULL, NULL);
}

static void index_open(struct audit_index *x, struct ledger *l, int dir_fd, size_t copy)
{
    struct audit_head before;
    struct err err;
    int fd = openat(dir_fd, AUDITLOG_PATH, O_RDONLY | O_CLOEXEC);
    *x = (struct audit_index){.ledger = l, .copy = copy, .log = fd >= 0 ? fdopen(fd, "r") : NULL};
    if (fd >= 0 && x->log == NULL)
        close(fd);
    x->failed = x->log == NULL || ledger_db(l, &x->db, &err) != 0;
    index_exec(x, index_tables);
    for (size_t i = 0; i < INDEX_QUERIES && !x->failed; i++)
        x->failed = sqlite3_prepare_v2(x->db, index_name_tables(x, index_sql[i]), -1, &x->query[i],
                                       NULL) != SQLITE_OK;
    if (!x->failed)
        x->end = index_position(x, INT64_MAX);
    if (x->end.head.seq > 0) /* this also positions the file for index_extend */
        x->failed = !index_read(x, x->end.head.seq, &before);
}

/* Returns whether the results can be used. */
static bool index_close(struct audit_index *x)
{
    for (size_t i = 0; i < INDEX_QUERIES; i++)
        sqlite3_finalize(x->query[i]);
    if (x->log != NULL)
        (void)fclose(x->log);
    free(x->buffer);
    if (x->stale)
        audit_index_reset(x->ledger, x->copy);
    return !x->failed && !x->stale;
}

/* ---- Indexing ---- */

static void index_put_term(void *arg, int64_t term, int64_t time_ms)
{
    struct audit_index *x = arg;
    sqlite3_stmt *s = index_bind(x, PUT_TERM, term, (int64_t)x->end.head.seq);
    sqlite3_bind_int64(s, 3, time_ms);
    (void)index_step(x, s);
}

/* Returns whether another step may find more entries. */
static bool index_extend(struct audit_index *x)
{
    int64_t limit = x->end.offset + INDEX_STEP_BYTES;
    index_exec(x, "BEGIN");
    if (x->failed)
        return false;
    while (!x->failed && x->end.offset < limit && index_next_line(x)) {
        x->failed = audit_check(&x->end.head, x->line, NULL) != 0;
        x->end.offset += (int64_t)x->line.n + 1;
        sqlite3_stmt *s = index_bind(x, PUT_ENTRY, (int64_t)x->end.head.seq, x->end.offset);
        sqlite3_bind_blob(s, 3, x->end.head.hash, AUDIT_HASH_BYTES, SQLITE_STATIC);
        (void)index_step(x, s);
        audit_list_terms(x->line, x->copy > 0, index_put_term, x);
    }
    index_exec(x, "COMMIT");
    if (x->failed)
        sqlite3_exec(x->db, "ROLLBACK", NULL, NULL, NULL);
    return !x->failed && x->end.offset >= limit;
}

static bool index_open_current(struct audit_index *x, struct ledger *l, int dir_fd, size_t copy)
{
    index_open(x, l, dir_fd, copy);
    while (index_extend(x))
        continue;
    return !x->failed;
}

struct refresh {
    int data_fd;
    struct audit_copies copies; /* that are left; the cluster's own log comes last */
};

static void task_refresh(void *arg, struct ledger *l)
{
    struct refresh *r = arg;
    size_t copy = r->copies.n;
    struct audit_index x;
    struct err err;
    int fd = copy > 0 ? audit_site_open(r->data_fd, r->copies.copy[copy - 1].name, &err) : -1;
    index_open(&x, l, copy > 0 ? fd : r->data_fd, copy);
    bool more = index_extend(&x);
    (void)index_close(&x);
    if (fd >= 0)
        close(fd);
    if (!more && copy > 0)
        r->copies.n--;
    if ((!more && copy == 0) || !ledger_run(l, task_refresh, r))
        mem_free(r);
}

void audit_index_refresh(struct ledger *l, int dir_fd, const struct view *v)
{
    struct refresh *r = MEM_NEW(struct refresh);
    r->data_fd = dir_fd;
    view_audit_copies(v, &r->copies);
    if (!ledger_run(l, task_refresh, r))
        mem_free(r);
}

/* ---- Queries ---- */

/* Returns the cursor of the next page, or -1. */
static int64_t index_page(struct audit_index *x, const struct auditlog_query *q, struct bytes *out)
{
    int64_t last = q->after >= 0 || q->ascending ? q->after : INT64_MAX;
    sqlite3_stmt *s = index_bind(x, q->ascending ? PAGE_UP : PAGE_DOWN, last, 0);
    const struct trace_id_spellings *ids = q->correlation_ids;
    for (size_t i = 0; i < ids->n; i++) /* the others are NULL, which matches nothing */
        sqlite3_bind_int64(s, 2 + (int)i, audit_term(AUDIT_BY_CORRELATION_ID, ids->id[i]));
    struct audit_head before;
    for (int32_t n = 0; !x->stale && index_step(x, s);) {
        if (n == q->limit || out->n > AUDITLOG_PAGE_MAX_BYTES)
            return last;
        last = sqlite3_column_int64(s, 0);
        if (!index_read(x, (uint64_t)last, &before) || !auditlog_matches(x->line, q))
            continue;
        if (n++ > 0)
            bytes_add_u8(out, ',');
        bytes_add_slice(out, x->line);
    }
    return -1;
}

int audit_index_find(struct ledger *l, int dir_fd, const struct auditlog_query *q,
                     struct bytes *out, int64_t *next, struct err *err)
{
    if (q->correlation_ids && q->correlation_ids->n > 0) {
        struct audit_index x;
        size_t before = out->n;
        if (index_open_current(&x, l, dir_fd, q->copy))
            *next = index_page(&x, q, out);
        if (index_close(&x))
            return 0;
        out->n = before;
    }
    return auditlog_find(dir_fd, q, out, next, err);
}

int audit_index_find_copied(struct ledger *l, int data_fd, const struct audit_copies *all,
                            const struct auditlog_query *q, struct bytes *out, int64_t *next,
                            struct err *err)
{
    if (q->copy == 0)
        return audit_index_find(l, data_fd, q, out, next, err);
    int fd = audit_site_open(data_fd, all->copy[q->copy - 1].name, err);
    if (fd < 0)
        return ERR_UNAVAILABLE;
    int rc = audit_index_find(l, fd, q, out, next, err);
    close(fd);
    return rc;
}

/* Writes at most s->limit numbers to out, and returns their count. */
static size_t index_look_up(struct audit_index *x, struct audit_selection *s,
                            const struct audit_lookup *lookup, uint64_t *out)
{
    sqlite3_stmt *list = index_bind(x, LIST_UP, lookup->term, 0);
    size_t n = 0;
    while (index_step(x, list)) {
        uint64_t seq = (uint64_t)sqlite3_column_int64(list, 0);
        if (seq > s->last_seq || sqlite3_column_int64(list, 1) < lookup->since_ms)
            continue;
        if (n < s->limit)
            out[n++] = seq;
        else
            s->omitted++;
    }
    return n;
}

bool audit_index_select(struct ledger *l, int dir_fd, struct audit_selection *s)
{
    uint64_t *seq = mem_zalloc(s->lookups_n * s->limit + 1, sizeof *seq);
    struct audit_index x;
    struct audit_head before;
    struct err err;
    size_t n = 0;
    if (index_open_current(&x, l, dir_fd, s->copy))
        s->head = index_position(&x, s->last_seq).head;
    for (size_t i = 0; i < s->lookups_n && !x.failed; i++)
        n += index_look_up(&x, s, &s->lookup[i], seq + n);
    qsort(seq, n, sizeof *seq, compare_as_u64);
    for (size_t i = 0; i < n && !x.failed; i++)
        if (i == 0 || seq[i] != seq[i - 1])
            x.failed =
                !index_read(&x, seq[i], &before) || s->take(s->arg, &before, x.line, &err) != 0;
    mem_free(seq);
    return index_close(&x);
}
