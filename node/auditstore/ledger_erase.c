#include "auditstore/ledger_erase.h"

#include "auditstore/ledger_gaps.h"
#include "base/log.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/masks/view_personal.h"
#include "policy/masks/erasure_digest.h"
#include "policy/trace/correlation.h"
#include "policy/trace/trace_id.h"

#include <errno.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <unistd.h>

struct ledger_eraser {
    struct ledger *ledger;
    _Atomic int64_t sequence;
    atomic_bool is_running;
};

/* One pass over the file, for all steps above `since`. */
struct erase_pass {
    struct ledger_eraser *eraser;
    const struct view *view; /* a reference */
    int64_t since;
    struct arena arena;
    struct map starts;   /* struct plog_id -> the log start of this node's replica */
    struct map subjects; /* the key of a person's ID -> struct erased_person */
    struct map covered;  /* the ID of a topic that was searched for a person */
    struct map targeted; /* the name of a topic whose records were erased by offset */
};

/* The erasures of one person. */
struct erased_person {
    const struct view_erasure *erasure;
    const struct erased_person *next;
};

enum erased_share { ERASED_NONE, ERASED_SOME, ERASED_ALL };

#define ERASED_ATTEMPTS "erased_share(topic_id, partition, first_offset, last_offset)"

/* The reason of a batch can quote any of its records. A rejection has no offset, so after an
 * erasure by offsets no digest of a stored value may stay. An attempt can have several records. */
static const char erase_sql[] =
    "CREATE TEMP TABLE erased_rejection AS"
    " SELECT id FROM rejection CROSS JOIN rejection_key USING(id) WHERE is_subject(key, topic)"
    " UNION SELECT id FROM rejection NOT INDEXED"
    " WHERE (correlation_id <> '' AND is_subject(correlation_id, topic))"
    " OR (trace_id <> '' AND is_subject(trace_id, topic));"
    "CREATE TEMP TABLE erased_record AS"
    " SELECT batch, batch_index FROM unstored NOT INDEXED CROSS JOIN unstored_batch b ON b.id = "
    "batch"
    " WHERE is_subject(key, topic) OR is_erased_copy(topic, partition, first_offset);"
    "UPDATE unstored_batch SET detail = 'its reason was erased' WHERE NOT duplicates AND"
    " (id IN (SELECT batch FROM erased_record) OR (time_ms, topic) IN"
    " (SELECT time_ms, topic FROM rejection WHERE id IN erased_rejection));"
    "DELETE FROM unstored WHERE (batch, batch_index) IN erased_record;"
    "DELETE FROM unstored_batch WHERE id IN"
    " (SELECT batch FROM erased_record EXCEPT SELECT batch FROM unstored);"
    "DELETE FROM rejection WHERE id IN erased_rejection;"
    "DELETE FROM rejection_key WHERE id IN erased_rejection;"
    "DROP TABLE erased_rejection; DROP TABLE erased_record;"
    "DELETE FROM rejected_reply WHERE id IN (SELECT id FROM rejected_reply"
    " CROSS JOIN rejected_reply_key USING(id) WHERE is_subject(key, topic));"
    "DELETE FROM rejected_reply_key WHERE id NOT IN (SELECT id FROM rejected_reply);"
    "UPDATE rejection SET digest = zeroblob(32) WHERE outcome <> 'refused'"
    " AND digest <> zeroblob(32) AND is_targeted(topic);"
    "DELETE FROM attempt WHERE " ERASED_ATTEMPTS " = 2;"
    "UPDATE attempt SET reason = '' WHERE reason <> '' AND " ERASED_ATTEMPTS " = 1;";

/* ---- functions for those statements ---- */

static struct slice value_slice(sqlite3_value *value)
{
    const void *p = sqlite3_value_blob(value);
    return slice_of(p ? p : "", (size_t)sqlite3_value_bytes(value));
}

static bool has_subject(const struct erase_pass *pass, uint64_t key, struct slice topic)
{
    const struct erased_person *p = map_get(&pass->subjects, slice_of(&key, sizeof key));
    for (; p; p = p->next)
        for (size_t i = 0; i < p->erasure->topics_n; i++)
            if (slice_eq(p->erasure->topic[i].name, topic))
                return true;
    return false;
}

/* Takes an ID or its key, and a topic's name. */
static void sql_is_subject(sqlite3_context *c, int n, sqlite3_value **value)
{
    (void)n;
    struct erase_pass *pass = sqlite3_user_data(c);
    struct slice topic = value_slice(value[1]);
    char room[TRACE_ID_SIZE];
    if (sqlite3_value_type(value[0]) == SQLITE_INTEGER) {
        sqlite3_result_int(c, has_subject(pass, (uint64_t)sqlite3_value_int64(value[0]), topic));
        return;
    }
    struct slice id = value_slice(value[0]), normal = trace_id_normal(id, room);
    sqlite3_result_int(c,
                       (id.n && has_subject(pass, correlation_key(id, true), topic)) ||
                           (normal.n && has_subject(pass, correlation_key(normal, true), topic)));
}

/* Rows have no leader epoch, so only new steps count: their offsets may be used again later. */
static enum erased_share share_of(const struct erase_pass *pass, const struct view_topic *t,
                                  int32_t partition, int64_t first, int64_t last)
{
    const struct partition_erasures *e = t ? view_erased(t, partition) : NULL;
    enum erased_share share = ERASED_NONE;
    int64_t next = first;
    for (size_t i = e ? erasures_find(e, first) : 0; e && i < e->range_n; i++) {
        const struct erased_range *r = &e->range[i];
        if (r->first > last)
            break;
        if (r->last < first || r->sequence <= pass->since)
            continue;
        share = ERASED_SOME;
        next = r->first <= next && r->last >= next ? r->last + 1 : next;
    }
    return next > last ? ERASED_ALL : share;
}

static void sql_is_erased_copy(sqlite3_context *c, int n, sqlite3_value **value)
{
    (void)n;
    const struct erase_pass *pass = sqlite3_user_data(c);
    int64_t offset = sqlite3_value_int64(value[2]);
    const struct view_topic *t =
        offset >= 0 ? view_topic_by_name(pass->view, value_slice(value[0])) : NULL;
    sqlite3_result_int(c, share_of(pass, t, sqlite3_value_int(value[1]), offset, offset) ==
                              ERASED_ALL);
}

/* No search can tell whose records have expired, so their reasons go too. */
static void sql_erased_share(sqlite3_context *c, int n, sqlite3_value **value)
{
    (void)n;
    const struct erase_pass *pass = sqlite3_user_data(c);
    struct slice id = value_slice(value[0]);
    struct plog_id log = {.partition = sqlite3_value_int(value[1])};
    struct topic_id topic = {0};
    int64_t first = sqlite3_value_int64(value[2]);
    memcpy(topic.bytes, id.p, id.n == sizeof topic.bytes ? id.n : 0);
    memcpy(log.topic, topic.bytes, sizeof log.topic);
    const struct view_topic *t = view_topic_by_id(pass->view, &topic);
    const int64_t *start = map_get(&pass->starts, slice_of(&log, sizeof log));
    enum erased_share share =
        share_of(pass, t, log.partition, first, sqlite3_value_int64(value[3]));
    bool may_be_gone =
        !t || t->deleted || (map_get(&pass->covered, id) && (!start || first < *start));
    sqlite3_result_int(c, share == ERASED_NONE && may_be_gone ? ERASED_SOME : (int)share);
}

static void sql_is_targeted(sqlite3_context *c, int n, sqlite3_value **value)
{
    (void)n;
    const struct erase_pass *pass = sqlite3_user_data(c);
    sqlite3_result_int(c, map_get(&pass->targeted, value_slice(value[0])) != NULL);
}

/* With NULL it removes them. */
static bool functions_define(sqlite3 *db, struct erase_pass *pass)
{
    static const struct {
        const char *name;
        int arguments;
        void (*call)(sqlite3_context *c, int n, sqlite3_value **value);
    } functions[] = {{"is_subject", 2, sql_is_subject},
                     {"is_erased_copy", 3, sql_is_erased_copy},
                     {"erased_share", 4, sql_erased_share},
                     {"is_targeted", 1, sql_is_targeted}};
    bool ok = true;
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
        ok &=
            sqlite3_create_function(db, functions[i].name, functions[i].arguments, SQLITE_UTF8,
                                    pass, pass ? functions[i].call : NULL, NULL, NULL) == SQLITE_OK;
    return ok;
}

/* ---- on the ledger's thread ---- */

static void erasure_note(struct erase_pass *pass, const struct view_erasure *e)
{
    for (size_t i = 0; i < erasure_digests_n(e); i++) {
        uint64_t key = erasure_digest_ledger_key(erasure_digest_at(e, i));
        struct erased_person *person = arena_alloc(&pass->arena, sizeof *person);
        person->erasure = e;
        person->next = map_put(&pass->subjects, slice_of(&key, sizeof key), person);
    }
    for (const struct erasure_topic *t = e->topic; t != NULL && t < e->topic + e->topics_n; t++) {
        const struct view_topic *origin =
            view_contract_origin(pass->view, view_topic_by_id(pass->view, &t->id));
        if (!e->has_digest) {
            map_put(&pass->targeted, origin ? view_topic_name(origin) : t->name, pass);
            continue;
        }
        map_put(&pass->covered, slice_of(t->id.bytes, sizeof t->id.bytes), pass);
    }
}

static bool run_sql(sqlite3 *db, const char *sql)
{
    return sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK;
}

/* The file has its own sequence, because it may be older than this node's confirmation. One above
 * the view's is of a catalogue that was lost. */
static bool rows_erase(sqlite3 *db, struct erase_pass *pass)
{
    int64_t sequence = view_erasure_sequence(pass->view);
    if (!run_sql(db,
                 "CREATE TABLE IF NOT EXISTS erasure AS SELECT 0 AS sequence, 1 AS has_remains"))
        return false;
    pass->since = ledger_ask_number(db, "SELECT sequence FROM erasure", 0);
    if (pass->since == sequence)
        return true;
    pass->since = pass->since > sequence ? 0 : pass->since;
    for (size_t i = 0; i < view_erasures_n(pass->view); i++)
        if (view_erasure_at(pass->view, i)->sequence > pass->since)
            erasure_note(pass, view_erasure_at(pass->view, i));
    int before = sqlite3_total_changes(db);
    return run_sql(db, "BEGIN") && run_sql(db, erase_sql) &&
           run_sql(db, arena_printf(&pass->arena,
                                    "UPDATE erasure SET sequence = %lld,"
                                    " has_remains = has_remains OR %d; COMMIT",
                                    (long long)sequence, sqlite3_total_changes(db) != before));
}

/* Even with secure_delete, a page keeps parts of rows that have moved to another page. */
static bool remains_remove(sqlite3 *db)
{
    if (ledger_ask_number(db, "SELECT has_remains FROM erasure", 0) != 0) {
        bool ok = run_sql(db, "VACUUM") || /* there may be no directory for its temporary file */
                  run_sql(db, "PRAGMA temp_store=MEMORY; VACUUM");
        if (!ok || !run_sql(db, "UPDATE erasure SET has_remains = 0"))
            return false;
    }
    return sqlite3_wal_checkpoint_v2(db, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL) == SQLITE_OK;
}

static int file_erase(sqlite3 *db, struct erase_pass *pass, struct err *err)
{
    const char *aside =
        arena_printf(&pass->arena, "%s" LEDGER_DAMAGED_SUFFIX, sqlite3_db_filename(db, "main"));
    bool ok = functions_define(db, pass) && run_sql(db, "PRAGMA synchronous=NORMAL") &&
              rows_erase(db, pass) && remains_remove(db);
    int code = ok ? 0 : err_set(err, ERR_IO, "%s", sqlite3_errmsg(db));
    if (!sqlite3_get_autocommit(db))
        (void)run_sql(db, "ROLLBACK");
    (void)run_sql(db, "PRAGMA synchronous=OFF; PRAGMA temp_store=DEFAULT");
    (void)functions_define(db, NULL);
    if (unlink(aside) != 0 && errno != ENOENT && ok)
        code = err_set(err, ERR_IO, "cannot remove %s", aside);
    return code;
}

static void pass_free(struct erase_pass *pass)
{
    atomic_bool *is_running = &pass->eraser->is_running;
    view_unref(pass->view);
    map_free(&pass->starts);
    map_free(&pass->subjects);
    map_free(&pass->covered);
    map_free(&pass->targeted);
    arena_free(&pass->arena);
    mem_free(pass);
    *is_running = false;
}

static void pass_run(void *arg, struct ledger *l)
{
    struct erase_pass *pass = arg;
    struct err err = {0};
    sqlite3 *db;
    if (ledger_db(l, &db, &err) || file_erase(db, pass, &err))
        log_event(LOG_ERROR, "main", "an erasure cannot clean the ledger", LOG_T("why", err.msg),
                  LOG_T("advice", "ledger.db may be deleted while the node is stopped"));
    else
        pass->eraser->sequence = view_erasure_sequence(pass->view);
    pass_free(pass);
}

/* ---- on the caller's thread ---- */

struct ledger_eraser *ledger_eraser_new(struct ledger *l)
{
    struct ledger_eraser *x = MEM_NEW(struct ledger_eraser);
    x->ledger = l;
    return x;
}

void ledger_eraser_free(struct ledger_eraser *x)
{
    mem_free(x);
}

int64_t ledger_erase(void *eraser, const struct replica_list *list)
{
    struct ledger_eraser *x = eraser;
    if (x->is_running || x->sequence >= view_erasure_sequence(list->view))
        return x->sequence;
    struct erase_pass *pass = MEM_NEW(struct erase_pass);
    *pass = (struct erase_pass){.eraser = x, .view = view_ref(list->view)};
    arena_init(&pass->arena, 0);
    map_init(&pass->starts, list->store_id);
    map_init(&pass->subjects, list->store_id);
    map_init(&pass->covered, list->store_id);
    map_init(&pass->targeted, list->store_id);
    for (const struct listed_replica *r = list->replica; r != NULL && r < list->replica + list->n;
         r++) {
        int64_t *start = arena_alloc(&pass->arena, sizeof *start);
        *start = r->has_tiered ? view_tier(r->topic, r->log.id.partition).start : r->log.start;
        map_put(&pass->starts, slice_of(&r->log.id, sizeof r->log.id), start);
    }
    x->is_running = true;
    if (!ledger_run(x->ledger, pass_run, pass))
        pass_free(pass);
    return x->sequence;
}
