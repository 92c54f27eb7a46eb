/* The rejection ledger: DIR/ledger.db, an SQLite file of what was refused, bounded by rows and age.
 * It is a convenience, not a record of law: it may be deleted at any time, and a flood of refusals
 * that its thread cannot follow is counted instead of stored. The thread also runs other reading
 * work that would hold a loop (audit searches). */
#ifndef AUDITSTORE_LEDGER_H
#define AUDITSTORE_LEDGER_H

#include "base/metrics.h"
#include "broker/broker.h"

enum { LEDGER_QUEUE_MAX = 20000, LEDGER_TASKS_MAX = 1000 };
/* Quarantined records with an ID have an entry each, and arrive by the batch. */
enum { LEDGER_QUEUE_QUARANTINED_MAX = 200000 };
/* Of the notes that wait: their batches' bytes, and the second number for each record. */
enum { LEDGER_QUEUE_NOTES_MAX_BYTES = 16 << 20, LEDGER_NOTED_RECORD_BYTES = 256 };

#define LEDGER_DAMAGED_SUFFIX ".damaged" /* of a file that was set aside */

struct ledger;

struct ledger_config {
    const char *path; /* of ledger.db; copied */
    int32_t node_id;
    int64_t rows_max, age_max_ms;
};

int ledger_start(struct ledger **out, const struct ledger_config *config, struct err *err);
/* From any thread; copies. */
void ledger_add(struct ledger *l, const struct rejection *r);
/* From any thread; copies. A note with entries_n must come from the thread that added those. */
void ledger_add_note(struct ledger *l, const struct trace_note *note);

struct ledger_query {
    struct slice topic, code, principal, key_id, correlation_id; /* NULL p: any */
    struct slice topics; /* one of these, each between line ends; NULL p: any */
    /* "TOPIC CREATED_MS" between newlines for each of `topics`: the entries of earlier topics with
     * these names are left out. NULL p: they are included. */
    struct slice creations;
    int64_t since_ms, until_ms; /* 0: open */
    int64_t after;              /* -1: none */
    bool ascending;
    bool by_content; /* correlation_id may also be an ID from the record's key or value */
    int32_t limit;
};
/* On the ledger's thread only (from a task): what was added before the task was given is in. Adds
 * JSON objects, comma-separated; *next: the cursor that goes on, or -1. */
int ledger_find(struct ledger *l, const struct ledger_query *q, struct bytes *out, int64_t *next,
                struct err *err);
/* Runs a task on the ledger's thread, after what was added before. False: too many wait. */
bool ledger_run(struct ledger *l, void (*task)(void *arg, struct ledger *l), void *arg);

/* For those who keep something else in its file (refusals.h), on its thread: opened if need be. */
struct sqlite3;
int ledger_db(struct ledger *l, struct sqlite3 **out, struct err *err);
struct ledger_notes *ledger_notes(struct ledger *l);     /* NULL: the file cannot be opened */
int64_t ledger_kept_from_ms(const struct ledger *l);     /* by age_max_ms; at least 1 */
const struct ledger_gaps *ledger_gaps(struct ledger *l); /* complete once the file is open */
struct refusals;
struct refusals *ledger_refusals(struct ledger *l);

struct ledger_facts {
    uint64_t written, dropped, failed;
};
void ledger_facts(struct ledger *l, struct ledger_facts *out);
void ledger_metrics(const struct ledger *l, struct metric_set *out);
void ledger_stop(struct ledger *l); /* writes what waits, joins, frees */

#endif
