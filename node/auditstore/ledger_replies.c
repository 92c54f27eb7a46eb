#include "auditstore/ledger_replies.h"

#include "base/map.h"
#include "base/mem.h"
#include "catalogue/replies/relations.h"
#include "events/record_ids.h"
#include "policy/masks/subjects.h"
#include "policy/trace/correlation.h"

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>

enum { BATCH_KEYS_MAX = 200000, UNREAD_PERIOD_MS = 1000 };

/* A key's `place` is the hash of where its ID was read. With 0, it is one of the IDs by which an
 * erasure finds the record. unidentified_reply has the last time for each topic and place, where 0
 * stands for all places. */
static const char replies_schema[] =
    "CREATE TABLE IF NOT EXISTS rejected_reply(id INTEGER PRIMARY KEY AUTOINCREMENT,"
    " time_ms INTEGER, topic TEXT, topic_created_ms INTEGER, code TEXT, path TEXT, detail TEXT);"
    "CREATE TABLE IF NOT EXISTS rejected_reply_key(id INTEGER, key INTEGER, place INTEGER,"
    " PRIMARY KEY(id, key, place)) WITHOUT ROWID;"
    "CREATE INDEX IF NOT EXISTS reply_by_key ON rejected_reply_key(key, place, id)"
    " WHERE place <> 0;"
    "CREATE TABLE IF NOT EXISTS unidentified_reply(topic TEXT, place INTEGER, time_ms INTEGER,"
    " PRIMARY KEY(topic, place)) WITHOUT ROWID;";

enum { ADD_REPLY, ADD_KEY, ADD_UNIDENTIFIED, FIND_REPLY, FIND_UNIDENTIFIED, STATEMENTS };

static const char *const reply_sql[STATEMENTS] = {
    [ADD_REPLY] = "INSERT INTO rejected_reply VALUES(NULL,?,?,?,?,?,?)",
    [ADD_KEY] = "INSERT OR IGNORE INTO rejected_reply_key VALUES(?,?,?)",
    [ADD_UNIDENTIFIED] = ("INSERT INTO unidentified_reply VALUES(?,?,?) ON CONFLICT(topic, place)"
                          " DO UPDATE SET time_ms = max(time_ms, excluded.time_ms)"),
    [FIND_REPLY] = ("SELECT time_ms, code, path, detail FROM rejected_reply_key k"
                    " CROSS JOIN rejected_reply USING(id) WHERE topic = ? AND place = ?"
                    " AND place <> 0 AND key = ? AND topic_created_ms = ?"
                    " ORDER BY k.id DESC LIMIT 1"),
    [FIND_UNIDENTIFIED] = ("SELECT 1 FROM unidentified_reply"
                           " WHERE topic = ? AND place IN (?, 0) AND time_ms >= ?"),
};

struct ledger_replies {
    sqlite3 *db;
    struct record_ids *ids;
    sqlite3_stmt *statement[STATEMENTS];
};

struct ledger_replies *ledger_replies_open(sqlite3 *db, struct record_ids *ids)
{
    struct ledger_replies *x = MEM_NEW(struct ledger_replies);
    *x = (struct ledger_replies){.db = db, .ids = ids};
    bool ok = sqlite3_exec(db, replies_schema, NULL, NULL, NULL) == SQLITE_OK;
    for (size_t i = 0; ok && i < STATEMENTS; i++)
        ok = sqlite3_prepare_v2(db, reply_sql[i], -1, &x->statement[i], NULL) == SQLITE_OK;
    if (ok)
        return x;
    ledger_replies_close(x);
    return NULL;
}

void ledger_replies_close(struct ledger_replies *x)
{
    for (size_t i = 0; x != NULL && i < STATEMENTS; i++)
        sqlite3_finalize(x->statement[i]);
    mem_free(x);
}

static int64_t place_hash(struct slice place)
{
    return place.n > 0 ? (int64_t)(hash_bytes(place, 0) | 1) : 0;
}

/* The first two parameters of the statements about a topic and a place. */
static void bind_place(sqlite3_stmt *s, const struct view_topic *t, struct slice place)
{
    ledger_bind_slice(s, 1, t->name);
    sqlite3_bind_int64(s, 2, place_hash(place));
}

/* ---- Writing ---- */

struct reply_writer {
    struct ledger_replies *replies;
    const struct trace_note *note;
    struct subject_items places; /* of the reply IDs in the topic */
    size_t keys_n;
};

/* Returns false if there is no room for it. */
static bool add_item(struct subject_items *items, struct slice item)
{
    for (size_t i = 0; i < items->n; i++)
        if (slice_eq(items->item[i], item))
            return true;
    if (items->n == INDEX_ITEMS_MAX)
        return false;
    items->item[items->n++] = item;
    return true;
}

static bool find_places(struct reply_writer *w)
{
    const struct view *v = w->note->view;
    bool has_all = true;
    for (size_t i = 0; i < view_relations_count(v); i++) {
        const struct reply *r = view_relation_at(v, i)->reply;
        for (size_t k = 0; k < r->with.n; k++)
            if (slice_eq(r->with.item[k].topic, w->note->topic->name))
                has_all &= add_item(&w->places, reply_id_in(r, &r->with.item[k]));
    }
    return has_all;
}

static bool write_unidentified(const struct reply_writer *w, struct slice place, int64_t time_ms)
{
    sqlite3_stmt *s = w->replies->statement[ADD_UNIDENTIFIED];
    bind_place(s, w->note->topic, place);
    sqlite3_bind_int64(s, 3, time_ms);
    return ledger_execute(s);
}

/* The text about another record has only its code, so that an erasure has nothing to find in it. */
static int64_t write_reply(const struct reply_writer *w, int32_t index)
{
    const struct trace_note *note = w->note;
    const struct noted_verdict *own = NULL;
    sqlite3_stmt *s = w->replies->statement[ADD_REPLY];
    char detail[sizeof own->detail];
    for (size_t i = 0; i < note->verdicts_n && !own; i++)
        if (note->verdict[i].index == index || note->verdict[i].index < 0)
            own = &note->verdict[i];
    if (!own)
        (void)snprintf(detail, sizeof detail, "its batch was rejected because of %s (%s)",
                       note->verdicts_n > 1 ? "several invalid records" : "another record",
                       note->verdict[0].code);
    sqlite3_bind_int64(s, 1, note->time_ms);
    ledger_bind_slice(s, 2, note->topic->name);
    sqlite3_bind_int64(s, 3, note->topic->created_ms);
    ledger_bind_slice(s, 4, slice_str(own && own->code[0] ? own->code : LEDGER_BATCH_CODE));
    ledger_bind_slice(s, 5, slice_str(own ? own->path : ""));
    ledger_bind_slice(s, 6, slice_str(own ? own->detail : detail));
    return ledger_execute(s) ? sqlite3_last_insert_rowid(w->replies->db) : 0;
}

static bool write_key(struct reply_writer *w, int64_t row, const struct record_id *id,
                      struct slice place)
{
    sqlite3_stmt *s = w->replies->statement[ADD_KEY];
    sqlite3_bind_int64(s, 1, row);
    sqlite3_bind_int64(s, 2, (int64_t)correlation_key(id->text, true));
    sqlite3_bind_int64(s, 3, place_hash(place));
    return ++w->keys_n <= BATCH_KEYS_MAX && ledger_execute(s);
}

/* Writes the IDs at the places, or without `places` those of the contract. *found gets a bit for
 * each place that has one. A key may have been converted before the value failed, so both readings
 * count. */
static bool write_keys(struct reply_writer *w, int64_t row, const struct wire_record *r,
                       const struct subject_items *places, uint64_t *found)
{
    struct record_ids *ids = w->replies->ids;
    bool ok = true;
    if (places)
        record_ids_select_items(ids, w->note->view, w->note->topic, places);
    else
        record_ids_select(ids, w->note->view, w->note->topic);
    for (int as_json = 0; as_json <= (int)w->note->is_json; as_json++) {
        const struct record_id *id;
        record_ids_expect_json(ids, as_json);
        size_t n = record_ids_read(ids, r, &id);
        for (size_t i = 0; ok && i < n; i++) {
            ok = places || write_key(w, row, &id[i], SLICE_NULL);
            for (size_t k = 0; ok && places && k < places->n; k++)
                if (record_id_is_from(&id[i], places->item[k])) {
                    ok = write_key(w, row, &id[i], places->item[k]);
                    *found |= UINT64_C(1) << k;
                }
        }
    }
    return ok;
}

static bool write_record(struct reply_writer *w, const struct wire_record *r)
{
    int64_t row = write_reply(w, r->index);
    uint64_t found = 0;
    bool ok = row != 0 && write_keys(w, row, r, NULL, &found) &&
              write_keys(w, row, r, &w->places, &found);
    for (size_t k = 0; ok && k < w->places.n; k++)
        if ((found >> k & 1) == 0)
            ok = write_unidentified(w, w->places.item[k], w->note->time_ms);
    return ok;
}

bool ledger_replies_wants_unread(const struct trace_note *note, _Atomic uint64_t *last)
{
    if (!view_topic_has_replies(note->view, note->topic))
        return false;
    uint64_t period = hash_bytes(note->topic->name, (uint64_t)note->time_ms / UNREAD_PERIOD_MS);
    return note->view->development || atomic_exchange(last, period) != period;
}

bool ledger_replies_write(struct ledger_replies *x, const struct trace_note *note,
                          const struct wire_batch *batch, struct slice records)
{
    struct reply_writer w = {.replies = x, .note = note};
    bool has_places = find_places(&w), ok = true;
    if (w.places.n == 0)
        return true;
    if (note->kind == NOTE_UNREAD && !note->view->development) /* it stands for the later ones */
        return write_unidentified(&w, SLICE_NULL, note->time_ms + UNREAD_PERIOD_MS);
    if (!batch || note->verdicts_n == 0)
        return write_unidentified(&w, SLICE_NULL, note->time_ms);
    struct wire_record_iter it;
    struct wire_record r;
    size_t next = 0;
    int step = 0;
    wire_record_iter_init(&it, records, batch, false);
    while (ok && (step = wire_record_next(&it, &r, NULL)) == 1) {
        bool is_listed = next < note->records_n && note->record[next].index == r.index;
        next += is_listed;
        if (is_listed || note->records_n == 0)
            ok = write_record(&w, &r);
    }
    record_ids_select(x->ids, NULL, NULL);
    return ok && ((step == 0 && has_places) || write_unidentified(&w, SLICE_NULL, note->time_ms));
}

void ledger_replies_clear(struct ledger_replies *x)
{
    (void)sqlite3_exec(x->db,
                       "DELETE FROM rejected_reply; DELETE FROM rejected_reply_key;"
                       " DELETE FROM unidentified_reply",
                       NULL, NULL, NULL);
}

void ledger_replies_trim(struct ledger_replies *x, struct ledger_gaps *gaps, int64_t rows_max,
                         int64_t before_ms)
{
    int64_t id = ledger_gaps_trim(gaps, x->db, "rejected_reply", rows_max, before_ms);
    if (id > 0)
        ledger_ask_number(x->db, "DELETE FROM rejected_reply_key WHERE id <= ?", id);
    if (before_ms <= 0)
        return;
    ledger_gaps_add_before(
        gaps, LEDGER_EXPIRED,
        ledger_ask_number(x->db, "SELECT max(time_ms) FROM unidentified_reply WHERE time_ms < ?",
                          before_ms));
    ledger_ask_number(x->db, "DELETE FROM unidentified_reply WHERE time_ms < ?", before_ms);
}

/* ---- Reading ---- */

static void read_reply(sqlite3_stmt *s, struct rejected_reply *out)
{
    struct verdict *v = &out->verdict;
    out->time_ms = sqlite3_column_int64(s, 0);
    (void)snprintf(out->code, sizeof out->code, "%.*s", SLICE_FMT(ledger_column_slice(s, 1)));
    (void)snprintf(v->path, sizeof v->path, "%.*s", SLICE_FMT(ledger_column_slice(s, 2)));
    (void)snprintf(v->detail, sizeof v->detail, "%.*s", SLICE_FMT(ledger_column_slice(s, 3)));
    while (v->code < VERDICT_CODE_COUNT && strcmp(out->code, verdict_code_name(v->code)) != 0)
        v->code++;
}

/* A savepoint may be inside the transaction of a write. Without it, each query is only slower. */
void ledger_replies_begin_reading(struct ledger_replies *x)
{
    (void)sqlite3_exec(x->db, "SAVEPOINT reading", NULL, NULL, NULL);
}

void ledger_replies_end_reading(struct ledger_replies *x)
{
    (void)sqlite3_exec(x->db, "RELEASE reading", NULL, NULL, NULL);
}

bool ledger_replies_find(struct ledger_replies *x, const struct view_topic *t, struct slice place,
                         uint64_t key, int64_t from_ms, struct rejected_reply *out)
{
    sqlite3_stmt *s = x->statement[FIND_REPLY];
    *out = (struct rejected_reply){0};
    bind_place(s, t, place);
    sqlite3_bind_int64(s, 3, (int64_t)key);
    sqlite3_bind_int64(s, 4, t->created_ms);
    int step = sqlite3_step(s);
    bool ok = step == SQLITE_ROW || step == SQLITE_DONE;
    if (step == SQLITE_ROW && sqlite3_column_int64(s, 0) >= from_ms)
        read_reply(s, out);
    sqlite3_reset(s);
    s = x->statement[FIND_UNIDENTIFIED];
    bind_place(s, t, place);
    sqlite3_bind_int64(s, 3, from_ms);
    step = sqlite3_step(s);
    sqlite3_reset(s);
    out->has_unidentified = step == SQLITE_ROW;
    return ok && (step == SQLITE_ROW || step == SQLITE_DONE);
}
