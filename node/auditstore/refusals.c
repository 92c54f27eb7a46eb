/* Rejected changes and logins, buffered here and written by the ledger thread. */
#include "auditstore/refusals.h"

#include "audit/actions.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/mem.h"
#include "policy/trace/trace_id.h"

#include <pthread.h>
#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

enum { TEXTS = 9, TEXT_MAX = 400, PAUSE_US = 20000 };

/* The value of the column `code` for a change that succeeded. */
static const char done_code[] = "(done)";

/* The text columns, in table order. Entries are merged if all columns before DETAIL are equal. */
enum text { PRINCIPAL, VIA, ADDRESS, ACTION, TARGET, CODE, DETAIL, REASON, CORRELATION_ID };

struct waiting {
    char text[TEXTS][TEXT_MAX + 1];
    int64_t first_ms, last_ms, times;
};

struct refusals {
    struct ledger *ledger;
    int32_t node_id;
    pthread_mutex_t lock;
    struct waiting *waiting; /* REFUSALS_WAITING_MAX; NULL while there is none */
    size_t n;
    bool asked; /* a task to write them is queued */
};

struct refusals *refusals_new(struct ledger *l, int32_t node_id)
{
    struct refusals *r = MEM_NEW(struct refusals);
    r->ledger = l;
    r->node_id = node_id;
    pthread_mutex_init(&r->lock, NULL);
    return r;
}

void refusals_free(struct refusals *r)
{
    if (!r)
        return;
    pthread_mutex_destroy(&r->lock);
    mem_free(r->waiting);
    mem_free(r);
}

/* ---- Writing ---- */

static const char table[] =
    "CREATE TABLE IF NOT EXISTS refusal(id INTEGER PRIMARY KEY AUTOINCREMENT, bucket INTEGER,"
    " principal TEXT, via TEXT, address TEXT, action TEXT, target TEXT, code TEXT, detail TEXT,"
    " reason TEXT, correlation_id TEXT, first_ms INTEGER, last_ms INTEGER, times INTEGER,"
    " UNIQUE(bucket, principal, via, address, action, target, code))";

static const char insert[] =
    "INSERT INTO refusal(principal,via,address,action,target,code,detail,reason,correlation_id,"
    "bucket,first_ms,last_ms,times) VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?) ON CONFLICT DO UPDATE SET"
    " times=times+excluded.times, last_ms=excluded.last_ms";

static int64_t number(sqlite3 *db, const char *sql, int64_t arg)
{
    sqlite3_stmt *s = NULL;
    int64_t v = 0;
    if (sqlite3_prepare_v2(db, sql, -1, &s, NULL) == SQLITE_OK) {
        sqlite3_bind_int64(s, 1, arg);
        if (sqlite3_step(s) == SQLITE_ROW)
            v = sqlite3_column_int64(s, 0);
    }
    sqlite3_finalize(s);
    return v;
}

/* Turns the entry into the catch-all "(others)", used when there are too many distinct ones. */
static void make_common(struct waiting *w)
{
    static const char others[] = "(others)";
    for (int i = 0; i < TEXTS; i++)
        w->text[i][0] = 0;
    memcpy(w->text[PRINCIPAL], others, sizeof others);
}

static void write_all(sqlite3 *db, struct waiting *w, size_t n)
{
    sqlite3_stmt *s = NULL;
    sqlite3_exec(db, "BEGIN", NULL, NULL, NULL);
    sqlite3_exec(db, table, NULL, NULL, NULL);
    if (sqlite3_prepare_v2(db, insert, -1, &s, NULL) == SQLITE_OK)
        for (size_t i = 0; i < n; i++) {
            int64_t bucket = w[i].last_ms / REFUSALS_BUCKET_MS;
            if (number(db, "SELECT count(*) FROM refusal WHERE bucket=?", bucket) >=
                REFUSALS_BUCKET_MAX)
                make_common(&w[i]);
            for (int k = 0; k < TEXTS; k++)
                sqlite3_bind_text(s, k + 1, w[i].text[k], -1, SQLITE_STATIC);
            const int64_t numbers[] = {bucket, w[i].first_ms, w[i].last_ms, w[i].times};
            for (int k = 0; k < 4; k++)
                sqlite3_bind_int64(s, TEXTS + 1 + k, numbers[k]);
            sqlite3_step(s);
            sqlite3_reset(s);
        }
    sqlite3_finalize(s);
    number(db, "DELETE FROM refusal WHERE id <= (SELECT max(id) FROM refusal) - ? RETURNING 1",
           REFUSALS_ROWS_MAX);
    sqlite3_exec(db, "COMMIT", NULL, NULL, NULL);
}

/* On the ledger's thread. */
static int take(struct refusals *r, struct err *err, sqlite3 **db)
{
    struct waiting *w = NULL;
    size_t n;
    int rc = ledger_db(r->ledger, db, err);
    pthread_mutex_lock(&r->lock);
    n = r->n;
    if (n) {
        w = r->waiting;
        r->waiting = NULL;
    }
    r->n = 0;
    r->asked = false;
    pthread_mutex_unlock(&r->lock);
    if (!rc && n)
        write_all(*db, w, n);
    mem_free(w);
    return rc;
}

static void task(void *arg, struct ledger *l)
{
    struct err err;
    sqlite3 *db;
    (void)l;
    take(arg, &err, &db);
    usleep(PAUSE_US); /* lets a burst accumulate */
}

static void put(char out[TEXT_MAX + 1], struct slice s)
{
    size_t n = s.n < TEXT_MAX ? s.n : TEXT_MAX;
    for (size_t i = 0; i < n; i++) /* a NUL byte would end it */
        out[i] = s.p[i] ? (char)s.p[i] : ' ';
    out[n] = 0;
}

static bool same(const struct waiting *a, const struct waiting *b)
{
    for (int i = 0; i < DETAIL; i++)
        if (strcmp(a->text[i], b->text[i]) != 0)
            return false;
    return true;
}

/* Finds or adds the buffered entry in which w is counted. */
static struct waiting *place_of(struct refusals *r, struct waiting *w)
{
    if (r->n >= REFUSALS_WAITING_MAX - 1) /* the last entry is for all others */
        make_common(w);
    for (size_t i = 0; i < r->n; i++)
        if (same(&r->waiting[i], w))
            return &r->waiting[i];
    if (!r->waiting)
        r->waiting = mem_zalloc(REFUSALS_WAITING_MAX, sizeof *r->waiting);
    ASSERT(r->n < REFUSALS_WAITING_MAX);
    r->waiting[r->n] = *w;
    return &r->waiting[r->n++];
}

/* The column `action` has "ACTION REQUEST", or only the request, as release 0.7.0 stores it. */
void refusals_add(struct refusals *r, const struct refusal *refusal)
{
    const struct slice action = audit_action_of_request(refusal->action);
    char both[128];
    (void)snprintf(both, sizeof both, "%.*s %.*s", SLICE_FMT(action), SLICE_FMT(refusal->action));
    const struct slice stored = slice_eq(action, refusal->action) ? action : slice_str(both);
    const struct slice text[TEXTS] = {
        refusal->principal,     refusal->via,  refusal->address, stored,
        refusal->target,        refusal->code, refusal->detail,  refusal->reason,
        refusal->correlation_id};
    struct waiting w = {.first_ms = refusal->time_ms};
    for (int i = 0; i < TEXTS; i++)
        put(w.text[i], text[i]);
    if (refusal->done)
        put(w.text[CODE], slice_str(done_code));
    pthread_mutex_lock(&r->lock);
    struct waiting *at = place_of(r, &w);
    at->times++;
    at->last_ms = refusal->time_ms;
    bool ask = !r->asked;
    r->asked = true;
    pthread_mutex_unlock(&r->lock);
    if (ask && !ledger_run(r->ledger, task, r)) {
        pthread_mutex_lock(&r->lock);
        r->asked = false; /* the next one tries again */
        pthread_mutex_unlock(&r->lock);
    }
}

/* ---- Reading ---- */

/* The SQL function attempts(request, action). */
static void sql_attempts(sqlite3_context *context, int n, sqlite3_value **argument)
{
    const char *request = (const char *)sqlite3_value_text(argument[0]);
    const char *action = (const char *)sqlite3_value_text(argument[1]);
    const char *space = request ? strchr(request, ' ') : NULL;
    (void)n;
    if (space)
        request = space + 1;
    sqlite3_result_int(context, request && action &&
                                    audit_request_attempts(slice_str(request), slice_str(action)));
}

static sqlite3_stmt *prepare_find(sqlite3 *db, const struct refusals_query *q)
{
    /* A target without a kind matches any kind, as in the audit log. */
    bool bare = q->target.n && !memchr(q->target.p, '/', q->target.n);
    bool is_prefix =
        q->principal.n > 2 && slice_eq_str(slice_from(q->principal, q->principal.n - 2), "/*");
    const char *const condition[] = {
        is_prefix ? "instr(principal, ?) = 1" : "principal = ?", "attempts(action, ?)",
        bare ? "substr(target, instr(target, '/') + 1) = ?" : "target = ?"};
    const struct slice value[] = {is_prefix ? slice_of(q->principal.p, q->principal.n - 1)
                                            : q->principal,
                                  q->action, q->target};
    struct trace_id_spellings ids;
    trace_id_spell(q->correlation_id, &ids);
    struct bytes sql = {0};
    sqlite3_stmt *s = NULL;
    bytes_printf(&sql,
                 "SELECT principal,via,address,action,target,code,detail,reason,correlation_id,id,"
                 "first_ms,last_ms,times FROM refusal WHERE last_ms >= ? AND first_ms < ? AND id %s"
                 " ?",
                 q->ascending ? ">" : "<");
    for (int i = 0; i < 3; i++)
        if (value[i].p)
            bytes_printf(&sql, " AND %s", condition[i]);
    if (q->correlation_id.p) {
        bytes_add_str(&sql, ids.n > 0 ? " AND correlation_id IN (?" : " AND correlation_id IN (''");
        for (size_t i = 1; i < ids.n; i++)
            bytes_add_str(&sql, ",?");
        bytes_add_u8(&sql, ')');
    }
    bytes_printf(&sql, " ORDER BY id %s LIMIT ?", q->ascending ? "ASC" : "DESC");
    sqlite3_create_function(db, "attempts", 2, SQLITE_UTF8, NULL, sql_attempts, NULL, NULL);
    if (sqlite3_prepare_v2(db, bytes_cstr(&sql), -1, &s, NULL) == SQLITE_OK) {
        int at = 1;
        sqlite3_bind_int64(s, at++, q->since_ms);
        sqlite3_bind_int64(s, at++, q->until_ms ? q->until_ms : INT64_MAX);
        sqlite3_bind_int64(s, at++, q->after >= 0 ? q->after : q->ascending ? 0 : INT64_MAX);
        for (int i = 0; i < 3; i++)
            if (value[i].p)
                sqlite3_bind_text(s, at++, (const char *)value[i].p, (int)value[i].n,
                                  SQLITE_STATIC);
        for (size_t i = 0; i < ids.n; i++)
            sqlite3_bind_text(s, at++, (const char *)ids.id[i].p, (int)ids.id[i].n,
                              SQLITE_TRANSIENT);
        sqlite3_bind_int(s, at, q->limit + 1);
    }
    bytes_free(&sql);
    return s;
}

static struct slice column_text(sqlite3_stmt *s, int i)
{
    const unsigned char *text = sqlite3_column_text(s, i);
    return slice_of(text, (size_t)sqlite3_column_bytes(s, i));
}

static void put_row(const struct refusals *r, sqlite3_stmt *s, struct bytes *out)
{
    static const char *const names[TEXTS] = {"principal", "via",    "address",
                                             "action",    "target", "code",
                                             "detail",    "reason", "correlation_id"};
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "id", sqlite3_column_int64(s, TEXTS));
    json_member_time(&w, "time", sqlite3_column_int64(s, TEXTS + 1));
    json_member_int(&w, "node", r->node_id);
    bool done = slice_eq_str(column_text(s, CODE), done_code);
    json_member_cstr(&w, "result", done ? "done" : "refused");
    for (int i = 0; i < TEXTS; i++) {
        struct slice text = done && i == CODE ? SLICE_LIT("") : column_text(s, i);
        const uint8_t *space = i == ACTION ? slice_find(text, ' ') : NULL;
        if (space)
            text.n = (size_t)(space - text.p);
        json_member_text(&w, names[i], text);
    }
    json_member_int(&w, "times", sqlite3_column_int64(s, TEXTS + 3));
    json_member_time(&w, "last_at", sqlite3_column_int64(s, TEXTS + 2));
    json_end_object(&w);
}

int refusals_find(struct refusals *r, const struct refusals_query *q, struct bytes *out,
                  int64_t *next, struct err *err)
{
    sqlite3 *db;
    *next = -1;
    int rc = take(r, err, &db);
    if (rc)
        return rc;
    sqlite3_exec(db, table, NULL, NULL, NULL);
    sqlite3_stmt *s = prepare_find(db, q);
    if (!s)
        return err_set(err, ERR_IO, "ledger: cannot search: %s", sqlite3_errmsg(db));
    int32_t n = 0;
    int64_t last = -1;
    while (sqlite3_step(s) == SQLITE_ROW) {
        if (n == q->limit) {
            *next = last;
            break;
        }
        if (n++)
            bytes_add_u8(out, ',');
        put_row(r, s, out);
        last = sqlite3_column_int64(s, TEXTS);
    }
    sqlite3_finalize(s);
    return 0;
}
