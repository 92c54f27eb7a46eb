/* Reports that once-memory is full. */
#include "broker/partitions/once/once_memory.h"

#include "base/log.h"

const struct topic_row *once_memory_largest_topic(const struct broker *b)
{
    const struct topic_row *largest = NULL;
    for (const struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m;
         m = LIST_NEXT(m, link))
        if (!largest || m->partition->topic->once.bytes > largest->once.bytes)
            largest = m->partition->topic;
    return largest;
}

const struct topic_row *once_memory_full_topic(const struct broker *b, int64_t since_ms)
{
    for (const struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m;
         m = LIST_NEXT(m, link)) {
        const struct topic_row *t = m->partition->topic;
        if (t->once_full_ms && t->once_full_ms >= since_ms)
            return t;
    }
    return NULL;
}

void once_memory_note_full(struct broker *b, struct topic_row *t)
{
    t->once_full_ms = b->now_ms;
    if (t->once_logged_ms && b->now_ms - t->once_logged_ms < BROKER_ONCE_COMPLAIN_MS)
        return;
    t->once_logged_ms = b->now_ms;
    const struct txn_once_budget *budget = &b->partitions.once.budget;
    struct share *s = budget->refusing ? budget->refusing : budget->share;
    const struct holder *largest = share_largest(s);
    log_event(LOG_WARN, "broker", "once-memory is full", LOG_S("topic", t->name),
              LOG_I("topic_bytes", t->once.bytes), LOG_T("limit", share_name(s)),
              LOG_I("used_bytes", share_used(s)), LOG_I("limit_bytes", share_limit(s)),
              LOG_S("largest_holder", largest ? largest->name : SLICE_LIT("")),
              LOG_S("largest_topic", once_memory_largest_topic(b)->name),
              LOG_T("do", "see the alarm WritOnceMemoryFull"));
}
