#include "trace/thread/erasing.h"

#include "base/backoff.h"
#include "base/log.h"
#include "broker/erasure_parts.h"
#include "threads/worker.h"
#include "trace/thread/broker_call.h"

enum { PAUSE_FIRST_MS = 20, PAUSE_MOST_MS = 5000 };

static void confirm_parts(void *arg, struct broker *b)
{
    const struct erasing *x = arg;
    broker_confirm_erasure(b, ERASURE_INDEX, x->index);
    broker_confirm_erasure(b, ERASURE_LEDGER, x->ledger);
}

/* The list has none of the segments that the confirmed steps have replaced. */
static bool index_erase(struct search_state *s)
{
    bool ok = true;
    for (size_t i = 0; i < s->list.n; i++) {
        const struct listed_replica *listed = &s->list.replica[i];
        if (!replica_is_indexed(listed))
            continue;
        struct index_replica r = search_state_replica(s, i);
        index_keep(s->index, &r);
        if (view_erased(listed->topic, listed->log.id.partition))
            ok &= index_trim(s->index, &r);
    }
    ok &= index_sweep_all(s->index);
    if (!ok)
        log_event(LOG_ERROR, "trace", "an erasure cannot remove a file of the index",
                  LOG_T("directory", INDEX_DIRECTORY));
    return ok;
}

uint64_t erasing_work(struct erasing *x, struct search_state *s, const struct tracer_config *config)
{
    int64_t sequence = x->sequence, logs = x->logs;
    if (x->ledger >= sequence && x->index == logs)
        return WORKER_FOREVER;
    if (sequence != x->seen_sequence || logs != x->seen_logs)
        x->pause_ms = 0;
    else if (thread_clock_ns() < x->next_ns)
        return x->next_ns;
    x->seen_sequence = sequence;
    x->seen_logs = logs;
    if (search_state_refresh(s)) {
        x->ledger = config->erase_ledger(config->arg, &s->list);
        if (x->index != logs && index_erase(s))
            x->index = logs;
        call_broker(s->runtime, confirm_parts, x);
    }
    x->pause_ms = backoff_next_ms(x->pause_ms, PAUSE_FIRST_MS, PAUSE_MOST_MS);
    return x->next_ns = thread_clock_ns() + (uint64_t)x->pause_ms * 1000000;
}
