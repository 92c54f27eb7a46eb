#include "auditstore/ledger_notes.h"

#include "auditstore/ledger.h"
#include "auditstore/ledger_replies.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "broker/progress.h"
#include "events/record_ids.h"
#include "policy/trace/correlation.h"
#include "policy/trace/trace_id.h"

#include <sqlite3.h>

enum {
    BATCH_KEYS_MAX = 100000,
    RECORDS_MAX_BYTES = 16 << 20, /* of a decompressed batch */
    ATTEMPT_OFFSETS = 64,         /* of one row, which bounds the range that a lookup reads */
};

static const char notes_schema[] =
    "CREATE TABLE IF NOT EXISTS unstored_batch(id INTEGER PRIMARY KEY AUTOINCREMENT,"
    " time_ms INTEGER, partition INTEGER, principal TEXT, detail TEXT, topic TEXT, client_id TEXT,"
    " contract_version INTEGER, duplicates INTEGER);"
    "CREATE TABLE IF NOT EXISTS unstored(id INTEGER PRIMARY KEY AUTOINCREMENT, time_ms INTEGER,"
    " key INTEGER, batch INTEGER, batch_index INTEGER, first_offset INTEGER);"
    "CREATE UNIQUE INDEX IF NOT EXISTS unstored_by_key ON unstored(key, batch, batch_index);"
    "CREATE TABLE IF NOT EXISTS attempt(id INTEGER PRIMARY KEY, time_ms INTEGER,"
    " partition INTEGER, principal TEXT, reason TEXT, topic_id BLOB, group_id TEXT,"
    " outcome INTEGER, first_offset INTEGER, last_offset INTEGER);"
    "CREATE INDEX IF NOT EXISTS attempt_by_offset"
    " ON attempt(topic_id, partition, first_offset, last_offset);";

enum note_statement {
    ADD_BATCH,
    ADD_KEY,
    ADD_ENTRY_KEY,
    ADD_ATTEMPT,
    FIND_ENTRIES,
    FIND_RECORDS,
    FIND_ATTEMPTS,
    NOTE_STATEMENTS
};

static const char *const note_sql[NOTE_STATEMENTS] = {
    [ADD_BATCH] = "INSERT INTO unstored_batch VALUES(NULL,?,?,?,?,?,?,?,?,?)",
    [ADD_KEY] = "INSERT OR IGNORE INTO unstored VALUES(NULL,?,?,?,?,?)",
    [ADD_ENTRY_KEY] = "INSERT OR IGNORE INTO rejection_key VALUES(?,?)",
    [ADD_ATTEMPT] = "INSERT INTO attempt VALUES(NULL,?,?,?,?,?,?,?,?,?)",
    [FIND_ENTRIES] = ("SELECT batch_index, id FROM rejection NOT INDEXED"
                      " WHERE id > (SELECT max(id) FROM rejection) - ? AND time_ms = ?"
                      " AND partition = ? AND topic = ? ORDER BY batch_index"),
    [FIND_RECORDS] =
        ("SELECT min(u.id), u.time_ms, partition, batch_index, contract_version,"
         " first_offset, duplicates, topic, detail, principal, client_id"
         " FROM unstored u INDEXED BY unstored_by_key"
         " CROSS JOIN unstored_batch b ON b.id = batch"
         " WHERE key IN (?1,?6) AND u.time_ms >= ?3 AND u.time_ms < ?4"
         " AND (?5 = '' OR instr(?5, char(10) || topic || char(10)) > 0)"
         " AND (?7 = '' OR topic_created_ms = " LEDGER_CREATED_SQL(
             "?7") ")"
                   " AND batch >= coalesce((SELECT batch FROM unstored WHERE id = ?2), 0)"
                   " GROUP BY batch, batch_index HAVING min(u.id) > ?2 ORDER BY batch, "
                   "batch_index"),
    [FIND_ATTEMPTS] = ("SELECT time_ms, outcome, group_id, reason, principal FROM attempt"
                       " WHERE partition = ?1 AND first_offset BETWEEN ?2 AND ?3"
                       " AND last_offset >= ?3 AND time_ms >= ?4 AND topic_id = ?6"
                       " ORDER BY id DESC LIMIT ?5"),
};

struct ledger_notes {
    sqlite3 *db;
    int32_t node_id;
    sqlite3_stmt *statement[NOTE_STATEMENTS];
    struct record_ids *ids;
    struct ledger_replies *replies;
};

struct ledger_notes *ledger_notes_open(sqlite3 *db, int32_t node_id)
{
    struct ledger_notes *n = MEM_NEW(struct ledger_notes);
    *n = (struct ledger_notes){.db = db, .node_id = node_id, .ids = record_ids_new()};
    bool ok = sqlite3_exec(db, notes_schema, NULL, NULL, NULL) == SQLITE_OK;
    /* This fails where the column exists. */
    (void)sqlite3_exec(db, "ALTER TABLE unstored_batch ADD COLUMN topic_created_ms INTEGER", NULL,
                       NULL, NULL);
    for (size_t i = 0; ok && i < NOTE_STATEMENTS; i++)
        ok = sqlite3_prepare_v2(db, note_sql[i], -1, &n->statement[i], NULL) == SQLITE_OK;
    n->replies = ok ? ledger_replies_open(db, n->ids) : NULL;
    if (n->replies)
        return n;
    ledger_notes_close(n);
    return NULL;
}

void ledger_notes_close(struct ledger_notes *n)
{
    if (!n)
        return;
    for (size_t i = 0; i < NOTE_STATEMENTS; i++)
        sqlite3_finalize(n->statement[i]);
    ledger_replies_close(n->replies);
    record_ids_free(n->ids);
    mem_free(n);
}

struct ledger_replies *ledger_notes_replies(const struct ledger_notes *n)
{
    return n->replies;
}

static void bind_numbers(sqlite3_stmt *s, int at, const int64_t *number, size_t n)
{
    for (size_t i = 0; i < n; i++)
        sqlite3_bind_int64(s, at++, number[i]);
}

#define BIND_NUMBERS(s, at, ...)                                                                   \
    bind_numbers(s, at, (const int64_t[]){__VA_ARGS__},                                            \
                 sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

/* ---- Writing ---- */

/* The first four columns of a batch and of an attempt. */
static void bind_note(sqlite3_stmt *s, const struct trace_note *note)
{
    BIND_NUMBERS(s, 1, note->time_ms, note->partition);
    ledger_bind_slice(s, 3, note->principal);
    ledger_bind_slice(s, 4, note->detail);
}

static bool write_attempt(struct ledger_notes *n, const struct trace_note *note)
{
    sqlite3_stmt *s = n->statement[ADD_ATTEMPT];
    bool ok = true;
    bind_note(s, note);
    sqlite3_bind_blob(s, 5, &note->topic->id, sizeof note->topic->id, SQLITE_STATIC);
    ledger_bind_slice(s, 6, note->group);
    for (int64_t first = note->first; ok && first <= note->last; first += ATTEMPT_OFFSETS) {
        BIND_NUMBERS(s, 7, note->outcome, first, min_i64(first + ATTEMPT_OFFSETS - 1, note->last));
        ok = ledger_execute(s);
    }
    return ok;
}

struct batch_writer {
    struct ledger_notes *notes;
    const struct trace_note *note;
    int64_t row; /* of the batch, which is written with its first ID; until then 0 */
    size_t keys_n;
};

static bool write_batch_row(struct batch_writer *w)
{
    const struct trace_note *note = w->note;
    sqlite3_stmt *s = w->notes->statement[ADD_BATCH];
    bind_note(s, note);
    ledger_bind_slice(s, 5, note->topic->name);
    ledger_bind_slice(s, 6, note->client_id);
    BIND_NUMBERS(s, 7, (int64_t)note->topic->version, note->kind == NOTE_DUPLICATES,
                 note->topic->created_ms);
    w->row = ledger_execute(s) ? sqlite3_last_insert_rowid(w->notes->db) : 0;
    return w->row != 0;
}

/* `entry` is the record's own rejection, which then gets the IDs, or 0. */
static bool write_ids(struct batch_writer *w, const struct wire_record *r, int64_t entry,
                      int64_t first_offset)
{
    const struct record_id *id;
    size_t n = record_ids_read(w->notes->ids, r, &id);
    sqlite3_stmt *s = w->notes->statement[entry ? ADD_ENTRY_KEY : ADD_KEY];
    bool ok = n == 0 || entry || w->row || write_batch_row(w);
    for (size_t i = 0; ok && i < n; i++) {
        if (entry)
            BIND_NUMBERS(s, 1, entry, (int64_t)correlation_key(id[i].text, id[i].is_content));
        else
            BIND_NUMBERS(s, 1, w->note->time_ms, (int64_t)correlation_key(id[i].text, true), w->row,
                         r->index, first_offset);
        ok = ++w->keys_n <= BATCH_KEYS_MAX && ledger_execute(s);
    }
    return ok;
}

static bool write_records(struct batch_writer *w, const struct wire_batch *batch,
                          struct slice records)
{
    const struct trace_note *note = w->note;
    sqlite3_stmt *entries = w->notes->statement[FIND_ENTRIES];
    struct wire_record_iter it;
    struct wire_record r;
    size_t next = 0;
    BIND_NUMBERS(entries, 1, note->entries_n, note->time_ms, note->partition);
    ledger_bind_slice(entries, 4, note->topic->name);
    bool ok = true, has_entry = note->entries_n > 0 && sqlite3_step(entries) == SQLITE_ROW;
    wire_record_iter_init(&it, records, batch, false);
    while (ok && wire_record_next(&it, &r, NULL) == 1) {
        int64_t entry = 0;
        if (has_entry && sqlite3_column_int(entries, 0) == r.index) {
            entry = sqlite3_column_int64(entries, 1);
            has_entry = sqlite3_step(entries) == SQLITE_ROW;
        }
        if (note->records_n == 0)
            ok = write_ids(w, &r, entry, -1);
        else if (next < note->records_n && note->record[next].index == r.index)
            ok = write_ids(w, &r, entry, note->record[next++].first_offset);
    }
    sqlite3_reset(entries);
    return ok;
}

static bool write_unstored(struct ledger_notes *n, const struct trace_note *note)
{
    struct batch_writer w = {.notes = n, .note = note};
    struct wire_batch batch;
    struct bytes plain = {0};
    struct slice records = SLICE_NULL;
    struct err err;
    int code = wire_batch_parse(note->batch, &batch, &err);
    if (!code)
        code = wire_batch_records(&batch, RECORDS_MAX_BYTES, NULL, &plain, &records, &err);
    bool ok = code != ERR_LIMIT; /* a malformed batch has no records to miss */
    bool has_replies = note->verdicts_n == 0 ||
                       ledger_replies_write(n->replies, note, code ? NULL : &batch, records);
    bool is_for_traces = !code && !note->is_only_for_replies;
    record_ids_select(n->ids, note->view, note->topic);
    /* A key may have been converted before the value failed, so both readings count. */
    for (int as_json = 0; is_for_traces && ok && as_json <= (int)note->is_json; as_json++) {
        record_ids_expect_json(n->ids, as_json);
        ok = write_records(&w, &batch, records);
    }
    record_ids_select(n->ids, NULL, NULL);
    bytes_free(&plain);
    return ok && has_replies;
}

bool ledger_notes_write(struct ledger_notes *n, const struct trace_note *note)
{
    if (note->kind == NOTE_UNREAD)
        return ledger_replies_write(n->replies, note, NULL, SLICE_NULL);
    return note->kind == NOTE_ATTEMPT ? write_attempt(n, note) : write_unstored(n, note);
}

void ledger_notes_trim(struct ledger_notes *n, struct ledger_gaps *gaps, int64_t rows_max,
                       int64_t before_ms)
{
    ledger_replies_trim(n->replies, gaps, rows_max, before_ms);
    ledger_gaps_trim(gaps, n->db, "attempt", rows_max, before_ms);
    if (ledger_gaps_trim(gaps, n->db, "unstored", rows_max, before_ms) > 0)
        ledger_ask_number(n->db,
                          "DELETE FROM unstored_batch WHERE id <"
                          " coalesce((SELECT batch FROM unstored ORDER BY id LIMIT 1), ?)",
                          INT64_MAX);
}

/* ---- Reading ---- */

/* With all the members of a rejection. */
static void put_unstored(const struct ledger_notes *n, sqlite3_stmt *s, struct bytes *out)
{
    static const char *const numbers[] = {"batch_index", "contract_version", "first_offset"};
    static const char *const texts[] = {"topic", "detail", "principal", "client_id"};
    static const char *const empty[] = {"path", "rule", "key_id", "correlation_id", "digest"};
    bool is_duplicate = sqlite3_column_int(s, 6) != 0;
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "id", sqlite3_column_int64(s, 0));
    json_member_time(&w, "time", sqlite3_column_int64(s, 1));
    json_member_int(&w, "node", n->node_id);
    json_member_cstr(&w, "code", is_duplicate ? "record.duplicate" : "batch.rejected");
    json_member_cstr(&w, "outcome", is_duplicate ? "duplicate" : "refused");
    json_member_int(&w, "partition", sqlite3_column_int64(s, 2)); /* -1: none was chosen */
    json_member_int(&w, "count", 1);
    json_member_int(&w, "neighbours", 0);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        json_member_known(&w, numbers[i], sqlite3_column_int64(s, 3 + (int)i));
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        json_member_string(&w, texts[i], ledger_column_slice(s, 7 + (int)i));
    }
    for (size_t i = 0; i < sizeof empty / sizeof *empty; i++)
        json_member_cstr(&w, empty[i], "");
    json_end_object(&w);
}

bool ledger_notes_find(struct ledger_notes *n, const struct ledger_query *q, struct bytes *out,
                       int64_t *next)
{
    sqlite3_stmt *s = n->statement[FIND_RECORDS];
    char room[TRACE_ID_SIZE];
    struct slice normal = trace_id_normal(q->correlation_id, room);
    int64_t last = -1;
    int step;
    BIND_NUMBERS(s, 1, (int64_t)correlation_key(q->correlation_id, true), q->after, q->since_ms,
                 q->until_ms ? q->until_ms : INT64_MAX);
    ledger_bind_slice(s, 5, q->topics);
    ledger_bind_slice(s, 7, q->creations);
    BIND_NUMBERS(s, 6, (int64_t)correlation_key(normal.n ? normal : q->correlation_id, true));
    for (int32_t i = 0; (step = sqlite3_step(s)) == SQLITE_ROW && i < q->limit; i++) {
        bytes_add_str(out, i ? "," : "");
        put_unstored(n, s, out);
        last = sqlite3_column_int64(s, 0);
    }
    *next = step == SQLITE_ROW ? last : -1;
    sqlite3_reset(s);
    return step == SQLITE_ROW || step == SQLITE_DONE;
}

static const char *attempt_outcome_name(int outcome)
{
    if (outcome == TRACE_OUTCOME_LOCK_EXPIRED)
        return "lock-expired";
    return outcome == TRACE_OUTCOME_REJECTED ? "rejected" : "released";
}

bool ledger_notes_put_attempts(struct ledger_notes *n, const struct topic_id *topic,
                               int32_t partition, int64_t offset, int64_t since_ms, size_t *room,
                               struct json_writer *w)
{
    sqlite3_stmt *s = n->statement[FIND_ATTEMPTS];
    int64_t most = min_i64((int64_t)*room, LEDGER_RECORD_ATTEMPTS_MAX);
    int step;
    BIND_NUMBERS(s, 1, partition, offset - ATTEMPT_OFFSETS + 1, offset, since_ms, most + 1);
    sqlite3_bind_blob(s, 6, topic, sizeof *topic, SQLITE_STATIC);
    for (; (step = sqlite3_step(s)) == SQLITE_ROW && most > 0; most--, --*room) {
        json_begin_object(w);
        json_member_time(w, "time", sqlite3_column_int64(s, 0));
        json_member_cstr(w, "outcome", attempt_outcome_name(sqlite3_column_int(s, 1)));
        json_member_text(w, "group", ledger_column_slice(s, 2));
        json_member_text(w, "reason", ledger_column_slice(s, 3));
        json_member_text(w, "principal", ledger_column_slice(s, 4));
        json_end_object(w);
    }
    sqlite3_reset(s);
    return step == SQLITE_DONE;
}

bool ledger_notes_last_attempt(struct ledger_notes *n, const struct name_list *groups,
                               struct arena *a, struct trace_note *note)
{
    sqlite3_stmt *s = n->statement[FIND_ATTEMPTS];
    bool is_found = false;
    BIND_NUMBERS(s, 1, note->partition, note->first - ATTEMPT_OFFSETS + 1, note->first,
                 note->time_ms, LEDGER_RECORD_ATTEMPTS_MAX);
    sqlite3_bind_blob(s, 6, &note->topic->id, sizeof note->topic->id, SQLITE_STATIC);
    while (!is_found && sqlite3_step(s) == SQLITE_ROW)
        is_found = progress_lists_group(groups, ledger_column_slice(s, 2));
    if (is_found) {
        bool has_expired = sqlite3_column_int(s, 1) == TRACE_OUTCOME_LOCK_EXPIRED;
        note->time_ms = sqlite3_column_int64(s, 0);
        note->group = arena_copy(a, ledger_column_slice(s, 2));
        note->detail = arena_copy(a, ledger_column_slice(s, 3));
        if (note->detail.n == 0 && has_expired)
            note->detail = SLICE_LIT("its lock has expired");
    }
    sqlite3_reset(s);
    return is_found;
}
