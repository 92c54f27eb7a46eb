/* Reports to the audit log that a browser has read records. The read does not wait for the entry,
 * so records can be inspected without a controller; the node's log then has the read. */
#include "admin/internal.h"

#include "base/log.h"
#include "base/map.h"
#include "base/mem.h"
#include "threads/thread.h"

/* Two readers in one slot only cause further entries. */
enum { SLOTS = 1024, EVERY_MS = 15 * 60 * 1000, RETRY_MS = 5000 };

struct audited {
    uint64_t hash;
    int64_t until_ms;
};

/* This is not part of struct admin, because a result can arrive after that has been freed. */
static struct audited recent[SLOTS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int64_t monotonic_ms(void)
{
    return (int64_t)(thread_clock_ns() / 1000000);
}

/* Returns false if the same read has been audited recently. */
static bool is_due(uint64_t hash)
{
    struct audited *slot = &recent[hash % SLOTS];
    pthread_mutex_lock(&lock);
    bool due = slot->hash != hash || monotonic_ms() >= slot->until_ms;
    if (due)
        *slot = (struct audited){hash, monotonic_ms() + EVERY_MS};
    pthread_mutex_unlock(&lock);
    return due;
}

/* On the control thread. `arg` is the slot. After a failure, a later read tries again. */
static void on_recorded(void *arg, struct result *result)
{
    struct audited *slot = arg;
    if (result->code) {
        log_event(LOG_WARN, "main", "a read of records is not in the audit log",
                  LOG_T("why", result->message));
        pthread_mutex_lock(&lock);
        slot->until_ms = monotonic_ms() + RETRY_MS;
        pthread_mutex_unlock(&lock);
    }
    result_free(result);
    mem_free(result);
}

void admin_audit_read(struct admin *a, const struct caller *c, struct slice topic,
                      struct slice correlation_id)
{
    uint64_t hash = hash_bytes(topic, hash_bytes(caller_principal(c), c->credential.session));
    if (!is_due(hash))
        return;
    struct request *r = request_new(REQUEST_RECORDS_READ);
    log_event(LOG_INFO, "main", "records read in a session", LOG_S("topic", topic),
              LOG_S("principal", caller_principal(c)), LOG_S("correlation_id", correlation_id));
    r->name = arena_copy(&r->arena, topic);
    r->caller = *c;
    r->principal = arena_copy(&r->arena, caller_principal(c));
    r->correlation_id = arena_copy(&r->arena, correlation_id);
    r->now_ms = thread_time_ms();
    control_ask(a->control, r, on_recorded, &recent[hash % SLOTS]);
}

void flight_audit_reads(const struct flight *f, struct slice topics)
{
    if (!f->is_browser || !topics.n)
        return;
    struct caller reader = f->caller;
    reader.credential.session = f->session;
    while (topics.n) {
        size_t n = (size_t)(slice_find(topics, '\n') - topics.p);
        admin_audit_read(f->admin, &reader, slice_of(topics.p, n), slice_str(f->correlation_id));
        topics = slice_of(topics.p + n + 1, topics.n - n - 1);
    }
}
