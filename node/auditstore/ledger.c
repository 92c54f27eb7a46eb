/* The rejection ledger: an SQLite file and its thread. */
#include "auditstore/ledger.h"

#include "auditstore/ledger_crash.h"
#include "auditstore/ledger_notes.h"
#include "auditstore/ledger_replies.h"
#include "auditstore/refusals.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "policy/trace/correlation.h"
#include "policy/trace/trace_id.h"
#include "threads/worker.h"
#include "wire/batch.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    TEXTS = 9,
    TEXT_MAX = 1000, /* bytes of one field; longer ones are cut */
    AGE_EVERY_MS = 60000,
    BATCH_WAIT_MS = 10, /* refusals come in bursts: let some gather */
};

/* The text columns, in the order of the table. */
enum text { TOPIC, PATH, RULE, DETAIL, KEY_ID, PRINCIPAL, CLIENT_ID, CORRELATION_ID, TRACE_ID };

static const char *const outcomes[] = {[REJECTION_REFUSED] = "refused",
                                       [REJECTION_SHADOW] = "shadow",
                                       [REJECTION_QUARANTINED] = "quarantined"};

struct item {
    atomic_uint *queued_n;                     /* the count of its kind */
    void (*task)(void *arg, struct ledger *l); /* NULL: a rejection */
    void *arg;
    unsigned weight;         /* in that count */
    struct trace_note *note; /* owned, with its contents behind it; in place of a rejection */
    struct rejection rejection;
    char text[]; /* the slices' bytes */
};

struct ledger {
    struct ledger_config config;
    char path[4200];
    sqlite3 *db; /* opened with the first need */
    sqlite3_stmt *insert, *insert_key;
    int64_t rows_from, aged_ms;
    bool broken;
    struct worker worker; /* of pointers to struct item */
    atomic_uint rows_n, quarantined_n, tasks_n, notes_bytes;
    _Atomic uint64_t written, dropped, failed;
    struct refusals *refusals;  /* owned */
    struct ledger_notes *notes; /* owned, while the file is open */
    struct ledger_gaps gaps;
    struct ledger_crash crash;
    int64_t started_ms;
    bool lost_file;
    _Atomic uint64_t unbroken_n;  /* rejections queued since the last one that was dropped */
    _Atomic uint64_t last_unread; /* see ledger_replies_wants_unread */
};

static const char schema[] =
    "PRAGMA journal_mode=WAL;"
    "PRAGMA synchronous=OFF;"  /* survives the process, not the machine: it may be lost */
    "PRAGMA secure_delete=ON;" /* an erasure cannot find the remains of expired rows */
    "PRAGMA cache_size=-512;"
    "PRAGMA wal_autocheckpoint=500;"
    "PRAGMA journal_size_limit=4194304;"
    "CREATE TABLE IF NOT EXISTS rejection(id INTEGER PRIMARY KEY AUTOINCREMENT, time_ms INTEGER,"
    " partition INTEGER, batch_index INTEGER, code TEXT, contract_version INTEGER, digest BLOB,"
    " count INTEGER, topic TEXT, path TEXT, rule TEXT, detail TEXT, key_id TEXT, principal TEXT,"
    " client_id TEXT, correlation_id TEXT, outcome TEXT NOT NULL DEFAULT 'refused');"
    "CREATE INDEX IF NOT EXISTS by_topic ON rejection(topic, id);"
    "CREATE INDEX IF NOT EXISTS by_correlation ON rejection(correlation_id, id)"
    " WHERE correlation_id <> '';"
    "CREATE TABLE IF NOT EXISTS rejection_key(id INTEGER, key INTEGER, PRIMARY KEY(id, key))"
    " WITHOUT ROWID;"
    "CREATE INDEX IF NOT EXISTS by_key ON rejection_key(key);";

static int fail(struct ledger *l, const char *what, struct err *err)
{
    int code = l->db ? sqlite3_errcode(l->db) & 0xff : SQLITE_NOMEM, error = 0;
    if (code == SQLITE_FULL || code == SQLITE_NOMEM)
        error = code == SQLITE_FULL ? ENOSPC : ENOMEM;
    else if (code == SQLITE_IOERR || code == SQLITE_CANTOPEN)
        error = sqlite3_system_errno(l->db);
    return err_set(err, ERR_IO, "ledger: cannot %s: %s", what,
                   error ? strerror(error) : sqlite3_errmsg(l->db));
}

static void close_db(struct ledger *l)
{
    sqlite3_finalize(l->insert);
    sqlite3_finalize(l->insert_key);
    ledger_notes_close(l->notes);
    l->notes = NULL;
    sqlite3_close(l->db);
    l->insert = l->insert_key = NULL;
    l->db = NULL;
}

/* Leaves an empty file beside the ledger, by which its deletion is noticed. Returns whether that
 * file existed. */
static bool mark_used(const struct ledger *l)
{
    char mark[4300];
    const char *slash = strrchr(l->path, '/');
    if (!slash) /* SQLite's :memory: */
        return false;
    (void)snprintf(mark, sizeof mark, "%.*sledger-used", (int)(slash + 1 - l->path), l->path);
    bool existed = access(mark, F_OK) == 0;
    int fd = existed ? -1 : open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    if (fd >= 0)
        close(fd);
    return existed;
}

static int try_open(struct ledger *l, struct err *err)
{
    if (sqlite3_open(l->path, &l->db) != SQLITE_OK)
        return fail(l, "open its file", err);
    chmod(l->path, 0640);
    sqlite3_busy_timeout(l->db, 1000);
    bool is_new = ledger_ask_number(l->db, "SELECT count(*) FROM sqlite_master", 0) == 0;
    if (sqlite3_exec(l->db, schema, NULL, NULL, NULL) != SQLITE_OK)
        return fail(l, "create its table", err);
    l->lost_file |= mark_used(l) && is_new;
    /* A file of an earlier release lacks these columns; where they exist this fails. */
    (void)sqlite3_exec(l->db,
                       "ALTER TABLE rejection ADD COLUMN outcome TEXT NOT NULL DEFAULT 'refused'",
                       NULL, NULL, NULL);
    (void)sqlite3_exec(l->db,
                       "ALTER TABLE rejection ADD COLUMN neighbours INTEGER NOT NULL DEFAULT 0",
                       NULL, NULL, NULL);
    (void)sqlite3_exec(l->db,
                       "ALTER TABLE rejection ADD COLUMN trace_id TEXT NOT NULL DEFAULT '';"
                       "CREATE INDEX by_trace ON rejection(trace_id, id) WHERE trace_id <> ''",
                       NULL, NULL, NULL);
    (void)sqlite3_exec(
        l->db, "ALTER TABLE rejection ADD COLUMN topic_created_ms INTEGER NOT NULL DEFAULT 0", NULL,
        NULL, NULL);
    if (sqlite3_prepare_v2(l->db,
                           "INSERT INTO rejection(time_ms,partition,batch_index,code,"
                           "contract_version,digest,count,topic,path,rule,detail,key_id,principal,"
                           "client_id,correlation_id,trace_id,outcome,neighbours,topic_created_ms) "
                           "VALUES(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)",
                           -1, &l->insert, NULL) != SQLITE_OK ||
        sqlite3_prepare_v2(l->db, "INSERT OR IGNORE INTO rejection_key VALUES(?,?)", -1,
                           &l->insert_key, NULL) != SQLITE_OK)
        return fail(l, "prepare", err);
    l->notes = ledger_notes_open(l->db, l->config.node_id);
    if (!l->notes || !ledger_gaps_open(&l->gaps, l->db, l->lost_file, l->started_ms))
        return fail(l, "create its tables", err);
    return 0;
}

/* A damaged file is set aside: the ledger is rebuilt by what comes. */
static int open_db(struct ledger *l, struct err *err)
{
    if (l->db)
        return 0;
    int rc = try_open(l, err);
    if (!rc)
        return 0;
    int code = l->db ? sqlite3_errcode(l->db) & 0xff : 0;
    close_db(l);
    if (code != SQLITE_NOTADB && code != SQLITE_CORRUPT)
        return rc;
    char aside[4300];
    (void)snprintf(aside, sizeof aside, "%s" LEDGER_DAMAGED_SUFFIX, l->path);
    log_event(LOG_ERROR, "main", "ledger is damaged, a new one is made", LOG_T("why", err->msg),
              LOG_T("kept", aside));
    (void)rename(l->path, aside);
    l->lost_file = true;
    rc = try_open(l, err);
    if (rc)
        close_db(l);
    return rc;
}

int ledger_db(struct ledger *l, sqlite3 **out, struct err *err)
{
    int rc = open_db(l, err);
    *out = l->db;
    return rc;
}

struct refusals *ledger_refusals(struct ledger *l)
{
    return l->refusals;
}

struct ledger_notes *ledger_notes(struct ledger *l)
{
    struct err err;
    return open_db(l, &err) ? NULL : l->notes;
}

int64_t ledger_kept_from_ms(const struct ledger *l)
{
    return max_i64(thread_wall_ms() - l->config.age_max_ms, 1);
}

const struct ledger_gaps *ledger_gaps(struct ledger *l)
{
    return &l->gaps;
}

/* ---- Writing ---- */

static struct slice *text_of(struct rejection *r, enum text i)
{
    struct slice *const at[TEXTS] = {&r->topic,     &r->path,           &r->rule,
                                     &r->detail,    &r->key_id,         &r->principal,
                                     &r->client_id, &r->correlation_id, &r->trace_id};
    return at[i];
}

static void insert_keys(struct ledger *l, struct slice keys)
{
    int64_t id = sqlite3_last_insert_rowid(l->db), key;
    for (size_t at = 0; at + sizeof key <= keys.n; at += sizeof key) {
        memcpy(&key, keys.p + at, sizeof key);
        sqlite3_bind_int64(l->insert_key, 1, id);
        sqlite3_bind_int64(l->insert_key, 2, key);
        sqlite3_step(l->insert_key);
        sqlite3_reset(l->insert_key);
    }
}

static bool insert_row(struct ledger *l, struct rejection *r)
{
    sqlite3_stmt *s = l->insert;
    sqlite3_reset(s);
    sqlite3_bind_int64(s, 1, r->time_ms);
    sqlite3_bind_int(s, 2, r->partition);
    sqlite3_bind_int(s, 3, r->batch_index);
    sqlite3_bind_text(s, 4, verdict_code_name(r->code), -1, SQLITE_STATIC);
    sqlite3_bind_int64(s, 5, (int64_t)r->contract_version);
    sqlite3_bind_blob(s, 6, r->digest, sizeof r->digest, SQLITE_STATIC);
    sqlite3_bind_int64(s, 7, r->count);
    for (int i = 0; i < TEXTS; i++) {
        struct slice *t = text_of(r, (enum text)i);
        sqlite3_bind_text(s, 8 + i, t->n ? (const char *)t->p : "", (int)t->n, SQLITE_STATIC);
    }
    sqlite3_bind_text(s, 8 + TEXTS, outcomes[r->outcome], -1, SQLITE_STATIC);
    sqlite3_bind_int64(s, 9 + TEXTS, r->neighbours);
    sqlite3_bind_int64(s, 10 + TEXTS, r->topic_created_ms);
    if (sqlite3_step(s) != SQLITE_DONE) {
        l->failed++;
        return false;
    }
    insert_keys(l, r->id_keys);
    l->written++;
    return true;
}

static void trim(struct ledger *l)
{
    int64_t steady_ms = thread_steady_ms(), before_ms = 0, now_ms, or_ms;
    thread_time_at(thread_boot_ms(), &now_ms, &or_ms);
    /* Nothing goes by a clock that may be wrong. */
    if (!or_ms && steady_ms - l->aged_ms >= AGE_EVERY_MS) {
        l->aged_ms = steady_ms;
        before_ms = now_ms - l->config.age_max_ms;
    }
    int64_t id = ledger_gaps_trim(&l->gaps, l->db, "rejection", l->config.rows_max, before_ms);
    if (id > 0)
        ledger_ask_number(l->db, "DELETE FROM rejection_key WHERE id <= ?", id);
    ledger_notes_trim(l->notes, &l->gaps, l->config.rows_max, before_ms);
}

static void note_dropped(struct ledger *l, struct item **item, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        ledger_gaps_add(&l->gaps, LEDGER_DROPPED,
                        item[i]->note ? item[i]->note->time_ms : item[i]->rejection.time_ms);
}

static void write_rows(struct ledger *l, struct item **item, unsigned n)
{
    struct err err;
    if (open_db(l, &err)) {
        if (!l->broken)
            log_event(LOG_ERROR, "main", "ledger cannot be written", LOG_T("why", err.msg));
        l->broken = true;
        for (unsigned i = 0; i < n; i++)
            l->failed += !item[i]->note;
        note_dropped(l, item, n);
        return;
    }
    l->broken = false;
    sqlite3_exec(l->db, "BEGIN", NULL, NULL, NULL);
    for (unsigned i = 0; i < n; i++)
        if (!(item[i]->note ? ledger_notes_write(l->notes, item[i]->note)
                            : insert_row(l, &item[i]->rejection)))
            note_dropped(l, item + i, 1);
    trim(l);
    ledger_gaps_save(&l->gaps, l->db);
    if (sqlite3_exec(l->db, "COMMIT", NULL, NULL, NULL) != SQLITE_OK) {
        log_event(LOG_ERROR, "main", "ledger commit failed", LOG_T("why", sqlite3_errmsg(l->db)));
        sqlite3_exec(l->db, "ROLLBACK", NULL, NULL, NULL);
        note_dropped(l, item, n);
    }
}

static void free_item(struct item *item)
{
    if (item->note)
        view_unref(item->note->view);
    mem_free(item->note);
    mem_free(item);
}

/* taken_n: entries that have left the queue, and are not written yet. */
static void mark_waiting(struct ledger *l, size_t taken_n)
{
    ledger_crash_set_waiting(&l->crash, taken_n || l->rows_n || l->quarantined_n || l->notes_bytes);
}

/* Rows up to the next task are one transaction. */
static void work_off(struct ledger *l, struct item **item, size_t n)
{
    size_t taken_n = 0;
    for (size_t i = 0; i < n; i++) {
        *item[i]->queued_n -= item[i]->weight;
        taken_n += !item[i]->task;
    }
    mark_waiting(l, taken_n);
    for (size_t i = 0; i < n;) {
        unsigned rows = 0;
        while (i + rows < n && !item[i + rows]->task)
            rows++;
        if (rows)
            write_rows(l, item + i, rows);
        else
            item[i]->task(item[i]->arg, l);
        for (size_t end = i + (rows ? rows : 1); i < end; i++)
            free_item(item[i]);
        taken_n -= rows;
        mark_waiting(l, taken_n);
    }
}

static void save_gaps(void *arg, struct ledger *l)
{
    struct err err;
    (void)arg;
    if (l->gaps.changed && open_db(l, &err) == 0)
        ledger_gaps_save(&l->gaps, l->db);
}

static void *ledger_main(void *arg)
{
    struct ledger *l = arg;
    struct bytes batch = {0};
    thread_yield_to_others();
    if (ledger_crash_open(&l->crash, l->path)) {
        ledger_gaps_add_before(&l->gaps, LEDGER_DROPPED, l->started_ms);
        save_gaps(NULL, l);
        if (!l->gaps.changed)
            ledger_crash_clear(&l->crash);
    }
    while (worker_wait(&l->worker, WORKER_FOREVER)) {
        mark_waiting(l, 0);
        if (!l->tasks_n)
            worker_pause(&l->worker, thread_clock_ns() + BATCH_WAIT_MS * UINT64_C(1000000));
        (void)worker_take_all(&l->worker, 0, &batch);
        work_off(l, (void *)batch.p, batch.n / sizeof(struct item *));
        bytes_free(&batch);
    }
    save_gaps(NULL, l);
    close_db(l);
    if (l->gaps.changed) /* the next run must report what could not be saved */
        ledger_crash_set_waiting(&l->crash, true);
    else
        ledger_crash_clear(&l->crash);
    return NULL;
}

/* Frees the item if it is not queued. */
static bool push(struct ledger *l, struct item *i, atomic_uint *n, unsigned max)
{
    i->queued_n = n;
    i->weight = i->weight ? i->weight : 1;
    if (atomic_fetch_add(n, i->weight) < max && worker_push(&l->worker, &i, sizeof(struct item *)))
        return true;
    *n -= i->weight;
    free_item(i);
    return false;
}

void ledger_add(struct ledger *l, const struct rejection *r)
{
    struct rejection copy = *r;
    size_t n = r->id_keys.n;
    for (int i = 0; i < TEXTS; i++) {
        struct slice *t = text_of(&copy, (enum text)i);
        t->n = t->n > TEXT_MAX ? TEXT_MAX : t->n;
        n += t->n;
    }
    struct item *item = mem_zalloc(1, sizeof *item + n);
    char *at = item->text;
    item->rejection = copy;
    for (int i = 0; i < TEXTS; i++) {
        struct slice *t = text_of(&item->rejection, (enum text)i);
        if (t->n)
            memcpy(at, t->p, t->n);
        t->p = (const uint8_t *)at;
        at += t->n;
    }
    if (r->id_keys.n)
        item->rejection.id_keys.p = memcpy(at, r->id_keys.p, r->id_keys.n);
    if (r->outcome == REJECTION_QUARANTINED
            ? push(l, item, &l->quarantined_n, LEDGER_QUEUE_QUARANTINED_MAX)
            : push(l, item, &l->rows_n, LEDGER_QUEUE_MAX)) {
        l->unbroken_n++;
        return;
    }
    l->unbroken_n = 0;
    l->dropped++;
    ledger_gaps_add(&l->gaps, LEDGER_DROPPED, r->time_ms);
}

static struct trace_note *copy_note(struct trace_note note)
{
    enum { PARTS = 7 };
    struct slice verdicts = slice_of(note.verdict, note.verdicts_n * sizeof *note.verdict);
    struct slice records = slice_of(note.record, note.records_n * sizeof *note.record);
    struct slice *part[PARTS] = {&records,        &verdicts,    &note.batch,    &note.group,
                                 &note.client_id, &note.detail, &note.principal};
    size_t size = sizeof note;
    for (size_t i = 0; i < PARTS; i++)
        size += part[i]->n;
    struct trace_note *copy = mem_alloc(size);
    uint8_t *at = (uint8_t *)(copy + 1);
    for (size_t i = 0; i < PARTS; at += part[i++]->n)
        part[i]->p = part[i]->n ? memcpy(at, part[i]->p, part[i]->n) : at;
    *copy = note;
    copy->buf = NULL;
    copy->record = (const void *)(copy + 1);
    copy->verdict = (const void *)verdicts.p;
    copy->view = view_ref(note.view);
    return copy;
}

static unsigned weigh_note(const struct trace_note *note)
{
    struct wire_batch batch;
    bool has_batch = note->batch.n && wire_batch_parse(note->batch, &batch, NULL) == 0;
    int64_t records_n = max_i64(has_batch ? batch.records_count : 0, 1);
    size_t bytes = note->batch.n + note->detail.n + note->group.n + note->client_id.n +
                   note->verdicts_n * sizeof *note->verdict;
    return (unsigned)min_i64((int64_t)bytes + records_n * LEDGER_NOTED_RECORD_BYTES,
                             LEDGER_QUEUE_NOTES_MAX_BYTES);
}

void ledger_add_note(struct ledger *l, const struct trace_note *note)
{
    bool is_unread = note->kind == NOTE_UNREAD;
    bool is_missing = !is_unread || ledger_replies_wants_unread(note, &l->last_unread);
    if (is_missing && l->notes_bytes + note->batch.n < LEDGER_QUEUE_NOTES_MAX_BYTES) {
        struct item *item = MEM_NEW(struct item);
        item->note = copy_note(*note);
        item->weight = weigh_note(note);
        if (note->entries_n > l->unbroken_n) /* earlier rows may belong to another batch */
            item->note->entries_n = (uint32_t)l->unbroken_n;
        is_missing = !push(l, item, &l->notes_bytes, LEDGER_QUEUE_NOTES_MAX_BYTES);
    }
    bool was_saved = !l->gaps.changed;
    ledger_gaps_add(&l->gaps, LEDGER_UNREAD, is_unread ? note->time_ms : 0);
    ledger_gaps_add(&l->gaps, LEDGER_DROPPED, is_missing ? note->time_ms : 0);
    if (was_saved && (is_unread || is_missing))
        (void)ledger_run(l, save_gaps, NULL);
}

bool ledger_run(struct ledger *l, void (*task)(void *arg, struct ledger *l), void *arg)
{
    struct item *item = MEM_NEW(struct item);
    item->task = task;
    item->arg = arg;
    if (!push(l, item, &l->tasks_n, LEDGER_TASKS_MAX))
        return false;
    worker_wake(&l->worker); /* ends the pause for more rows */
    return true;
}

/* ---- Reading ---- */

static void add_filter(struct bytes *sql, const char *column, struct slice v)
{
    if (v.p)
        bytes_printf(sql, " AND %s = ?", column);
}

static void bind_filter(sqlite3_stmt *s, int *at, struct slice v)
{
    if (v.p)
        sqlite3_bind_text(s, (*at)++, (const char *)v.p, (int)v.n, SQLITE_STATIC);
}

/* An id is found as the ledger shows it, as the record had it, and by its traceparent or trace id.
 */
static void bind_correlation(sqlite3_stmt *s, int *at, struct slice id, bool by_content)
{
    char stored[CORRELATION_ID_BYTES], room[TRACE_ID_SIZE];
    struct slice normal = trace_id_normal(id, room);
    normal = normal.n ? normal : id;
    struct slice trace = correlation_trace_id(id);
    correlation_text(id, stored);
    bind_filter(s, at, id);
    sqlite3_bind_text(s, (*at)++, stored, -1, SQLITE_TRANSIENT);
    for (int column = 0; column < 2; column++) {
        bind_filter(s, at, trace.p ? trace : id);
        sqlite3_bind_text(s, (*at)++, (const char *)normal.p, (int)normal.n, SQLITE_TRANSIENT);
    }
    sqlite3_bind_int64(s, (*at)++, (int64_t)correlation_key(normal, false));
    sqlite3_bind_int64(s, (*at)++, (int64_t)correlation_key(normal, by_content));
    sqlite3_bind_int64(s, (*at)++, (int64_t)correlation_key(correlation_canonical(id), false));
    sqlite3_bind_int64(s, (*at)++, (int64_t)correlation_key(correlation_canonical(id), by_content));
}

static sqlite3_stmt *prepare_find(struct ledger *l, const struct ledger_query *q)
{
    const struct slice value[] = {q->topic, q->code, q->principal, q->key_id};
    static const char *const column[] = {"topic", "code", "principal", "key_id"};
    struct bytes sql = {0};
    bytes_add_str(&sql,
                  "SELECT id,time_ms,partition,batch_index,code,contract_version,digest,count,"
                  "topic,path,rule,detail,key_id,principal,client_id,correlation_id,outcome,"
                  "neighbours FROM rejection WHERE time_ms >= ? AND time_ms < ?");
    bytes_printf(&sql, " AND id %s ?", q->ascending ? ">" : "<");
    for (size_t i = 0; i < sizeof column / sizeof *column; i++)
        add_filter(&sql, column[i], value[i]);
    if (q->correlation_id.n)
        bytes_add_str(&sql, " AND id IN (SELECT id FROM rejection WHERE correlation_id <> ''"
                            " AND correlation_id IN (?,?,?,?) UNION SELECT id FROM rejection"
                            " WHERE trace_id <> '' AND trace_id IN (?,?)"
                            " UNION SELECT id FROM rejection_key WHERE key IN (?,?,?,?))");
    else if (q->correlation_id.p)
        bytes_add_str(&sql, " AND correlation_id = ''");
    if (q->topics.p)
        bytes_add_str(&sql, " AND instr(?, char(10) || topic || char(10)) > 0");
    /* An entry of an earlier release has only its time. One for an unknown topic belongs to none,
     * and tells the owner who tried the name too early. */
    if (q->creations.p)
        bytes_add_str(
            &sql,
            " AND (code = 'topic.unknown' OR CASE topic_created_ms"
            " WHEN 0 THEN time_ms >= " LEDGER_CREATED_SQL(
                ":creations") " ELSE topic_created_ms = " LEDGER_CREATED_SQL(":creations") " END)");
    bytes_printf(&sql, " ORDER BY id %s LIMIT ?", q->ascending ? "ASC" : "DESC");
    sqlite3_stmt *s = NULL;
    if (sqlite3_prepare_v2(l->db, bytes_cstr(&sql), -1, &s, NULL) == SQLITE_OK) {
        int at = 1;
        sqlite3_bind_int64(s, at++, q->since_ms);
        sqlite3_bind_int64(s, at++, q->until_ms ? q->until_ms : INT64_MAX);
        sqlite3_bind_int64(s, at++, q->after >= 0 ? q->after : q->ascending ? 0 : INT64_MAX);
        for (size_t i = 0; i < sizeof column / sizeof *column; i++)
            bind_filter(s, &at, value[i]);
        if (q->correlation_id.n)
            bind_correlation(s, &at, q->correlation_id, q->by_content);
        bind_filter(s, &at, q->topics);
        bind_filter(s, &at, q->creations);
        sqlite3_bind_int(s, at, q->limit + 1); /* one more, to know whether there is a next page */
    }
    bytes_free(&sql);
    return s;
}

static void put_row(struct ledger *l, sqlite3_stmt *s, struct bytes *out)
{
    static const struct {
        const char *name;
        int column;
    } number[] = {{"partition", 2},
                  {"batch_index", 3},
                  {"contract_version", 5},
                  {"count", 7},
                  {"neighbours", 17}},
      text[] = {{"code", 4},       {"topic", 8},      {"path", 9},
                {"rule", 10},      {"detail", 11},    {"key_id", 12},
                {"principal", 13}, {"client_id", 14}, {"correlation_id", 15},
                {"outcome", 16}};
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "id");
    json_put_int(&w, sqlite3_column_int64(s, 0));
    json_member_time(&w, "time", sqlite3_column_int64(s, 1));
    json_name(&w, "node");
    json_put_int(&w, l->config.node_id);
    for (size_t i = 0; i < sizeof number / sizeof *number; i++) {
        json_name(&w, number[i].name);
        json_put_int(&w, sqlite3_column_int64(s, number[i].column));
    }
    for (size_t i = 0; i < sizeof text / sizeof *text; i++) {
        json_name(&w, text[i].name);
        json_put_string(&w, slice_of(sqlite3_column_text(s, text[i].column),
                                     (size_t)sqlite3_column_bytes(s, text[i].column)));
    }
    struct bytes hex = {0};
    hex_add(&hex, slice_of(sqlite3_column_blob(s, 6), (size_t)sqlite3_column_bytes(s, 6)));
    json_name(&w, "digest");
    json_put_string(&w, bytes_slice(&hex));
    bytes_free(&hex);
    json_end_object(&w);
}

int ledger_find(struct ledger *l, const struct ledger_query *q, struct bytes *out, int64_t *next,
                struct err *err)
{
    *next = -1;
    int rc = open_db(l, err);
    if (rc)
        return rc;
    sqlite3_stmt *s = prepare_find(l, q);
    if (!s)
        return fail(l, "search", err);
    int32_t n = 0;
    int64_t last = -1;
    int step;
    while ((step = sqlite3_step(s)) == SQLITE_ROW) {
        if (n == q->limit) {
            *next = last;
            break;
        }
        if (n++)
            bytes_add_u8(out, ',');
        put_row(l, s, out);
        last = sqlite3_column_int64(s, 0);
    }
    rc = step == SQLITE_ROW || step == SQLITE_DONE ? 0 : fail(l, "search", err);
    sqlite3_finalize(s);
    return rc;
}

/* ---- Life ---- */

int ledger_start(struct ledger **out, const struct ledger_config *config, struct err *err)
{
    struct ledger *l = MEM_NEW(struct ledger);
    l->config = *config;
    l->started_ms = thread_wall_ms();
    (void)snprintf(l->path, sizeof l->path, "%s", config->path);
    l->refusals = refusals_new(l, config->node_id);
    worker_init(&l->worker, WORKER_UNLIMITED);
    int rc = worker_start(&l->worker, "writ-ledger", ledger_main, l, err);
    if (rc) {
        ledger_stop(l);
        return rc;
    }
    *out = l;
    return 0;
}

void ledger_facts(struct ledger *l, struct ledger_facts *out)
{
    *out = (struct ledger_facts){.written = l->written, .dropped = l->dropped, .failed = l->failed};
}

void ledger_stop(struct ledger *l)
{
    worker_stop(&l->worker);
    worker_free(&l->worker);
    refusals_free(l->refusals);
    mem_free(l);
}

void ledger_metrics(const struct ledger *l, struct metric_set *out)
{
#include "auditstore/metrics.def"
}
