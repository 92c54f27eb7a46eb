#include "objectstore/tier/keys_thread.h"

#include "base/log.h"
#include "base/mem.h"
#include "objectstore/s3/credentials.h"
#include "objectstore/tier/internal.h"
#include "objectstore/tier/limits.h"
#include "os/clock.h"
#include "threads/worker.h"

struct keys_thread {
    struct worker worker;
    struct s3_credentials credentials;
    struct inbox *inbox;
    int kind;
    struct keys_report sent;
    bool for_node;
    bool is_failing; /* and that has been logged */
};

void keys_report_free(struct keys_report *r)
{
    if (r != NULL)
        s3_keys_clear(&r->keys);
    mem_free(r);
}

static bool is_stopping(void *arg)
{
    const struct keys_thread *t = arg;
    return t->worker.stopping;
}

/* Operations report the failures that stop them. This one would otherwise be silent until then. */
static void log_renewal(struct keys_thread *t, bool is_usable)
{
    const struct err *failure = &t->credentials.failure;
    if (t->for_node && failure->code != ERR_OK && is_usable && !t->is_failing && !is_stopping(t))
        log_event(LOG_WARN, "tierstore",
                  "the store's credentials cannot be renewed; the previous ones remain in use",
                  LOG_T("why", failure->msg));
    t->is_failing = failure->code != ERR_OK;
}

static void renew(struct keys_thread *t)
{
    struct s3_credentials *c = &t->credentials;
    struct keys_report *r = MEM_NEW(struct keys_report);
    if (c->source == S3_SOURCE_NONE)
        (void)err_set(&r->failure, ERR_DENIED, TIERSTORE_NO_CREDENTIALS);
    else if (s3_credentials_renew(c, clock_now_ms(), &r->failure) == 0)
        s3_keys_copy(&r->keys, &c->keys);
    log_renewal(t, r->failure.code == ERR_OK);
    if (s3_keys_equal(&r->keys, &t->sent.keys) &&
        strcmp(r->failure.msg, t->sent.failure.msg) == 0) {
        keys_report_free(r);
        return;
    }
    if (t->for_node && c->source == S3_SOURCE_FILE && t->sent.keys.access_key != NULL)
        log_event(LOG_INFO, "tierstore", "the store's credentials have changed",
                  LOG_T("file", c->file));
    s3_keys_copy(&t->sent.keys, &r->keys);
    t->sent.failure = r->failure;
    inbox_send(t->inbox, t->kind, 0, r);
}

static void *keys_main(void *arg)
{
    struct keys_thread *t = arg;
    bool changes =
        t->credentials.source != S3_SOURCE_NONE && t->credentials.source != S3_SOURCE_VARIABLES;
    if (t->for_node)
        thread_yield_to_others();
    do
        renew(t);
    while (changes &&
           worker_wait(&t->worker, thread_clock_ns() + TIERSTORE_KEYS_MS * UINT64_C(1000000)));
    return NULL;
}

bool keys_thread_stop(struct keys_thread *t, int timeout_s)
{
    if (!worker_stop_within(&t->worker, timeout_s))
        return false;
    worker_free(&t->worker);
    s3_credentials_free(&t->credentials);
    s3_keys_clear(&t->sent.keys);
    mem_free(t);
    return true;
}

int keys_thread_start(struct keys_thread **out, const struct keys_source *source,
                      struct inbox *inbox, int kind, struct err *err)
{
    struct keys_thread *t = MEM_NEW(struct keys_thread);
    t->inbox = inbox;
    t->kind = kind;
    t->for_node = source->for_node;
    if (*source->command != '\0')
        s3_credentials_init_command(&t->credentials, source->command);
    else
        s3_credentials_init(&t->credentials, source->file, source->region);
    t->credentials.stopped = is_stopping;
    t->credentials.stopped_arg = t;
    worker_init(&t->worker, 0);
    int rc = worker_start(&t->worker, "writ-tier-keys", keys_main, t, err);
    if (rc != 0)
        (void)keys_thread_stop(t, 0);
    else
        *out = t;
    return rc;
}
