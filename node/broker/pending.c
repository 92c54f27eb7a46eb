#include "broker/state.h"

void broker_timer_set(struct broker *b, struct broker_timer *timer, int64_t wait_ms)
{
    deadlines_remove(&b->timers, &timer->due);
    deadlines_add(&b->timers, &timer->due, b->now_ms + wait_ms);
}

void broker_timer_stop(struct broker *b, struct broker_timer *timer)
{
    deadlines_remove(&b->timers, &timer->due);
}

void broker_timers_fire(struct broker *b)
{
    struct deadline *due;
    while ((due = deadlines_pop(&b->timers, b->now_ms))) {
        struct broker_timer *timer = OWNER_OF(due, struct broker_timer, due);
        timer->fire(b, timer);
    }
}

void broker_read_expect(struct broker *b, struct broker_read *read)
{
    broker_read_cancel(b, read);
    read->id = ++b->next_read_id;
    idmap_put(&b->reads, read->id, read);
}

struct effect *broker_read_begin(struct broker *b, struct broker_read *read,
                                 const struct plog_range *range)
{
    broker_read_expect(b, read);
    struct effect *e = broker_effect(b, EFFECT_READ);
    e->read_id = read->id;
    e->range = *range;
    return e;
}

void broker_read_cancel(struct broker *b, struct broker_read *read)
{
    if (read->id)
        idmap_remove(&b->reads, read->id);
    read->id = 0;
}

void broker_read_done(struct broker *b, uint64_t id, int status)
{
    struct broker_read *read = idmap_remove(&b->reads, id);
    if (!read)
        return; /* cancelled */
    read->id = 0;
    read->done(b, read, status);
}
