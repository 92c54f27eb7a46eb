/* Pending work that names its own continuation: timers and reads of cold ranges. Each is embedded
 * in its owner, which must cancel it before it frees itself. */
#ifndef BROKER_PENDING_H
#define BROKER_PENDING_H

#include "log/store.h"
#include "timer/deadline.h"

struct broker;
struct effect;

/* The struct of this type in which `field` is embedded at `pointer`. */
#define OWNER_OF(pointer, type, field) ((type *)(void *)((char *)(pointer)-offsetof(type, field)))

static inline int64_t earlier_ms(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

struct broker_timer {
    struct deadline due;
    void (*fire)(struct broker *b, struct broker_timer *timer);
};

/* Starts the timer, or moves it if it is running. */
void broker_timer_set(struct broker *b, struct broker_timer *timer, int64_t wait_ms);
void broker_timer_stop(struct broker *b, struct broker_timer *timer); /* it need not be running */
void broker_timers_fire(struct broker *b);                            /* all that are due */

static inline bool broker_timer_is_set(const struct broker_timer *timer)
{
    return timer->due.place != 0;
}

struct broker_read {
    uint64_t id; /* 0: not pending */
    void (*done)(struct broker *b, struct broker_read *read, int status);
};

/* Emits EFFECT_READ and returns it, so that the caller can set its options. */
struct effect *broker_read_begin(struct broker *b, struct broker_read *read,
                                 const struct plog_range *range);
/* Makes it pending without an effect. The caller arranges for broker_read_done. */
void broker_read_expect(struct broker *b, struct broker_read *read);
void broker_read_cancel(struct broker *b, struct broker_read *read); /* it need not be pending */
void broker_read_done(struct broker *b, uint64_t id, int status);

#endif
