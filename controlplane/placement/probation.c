#include "placement/probation.h"

#include "base/backoff.h"

static int64_t next_length_ms(const struct probation_term *t, enum probation_cause cause,
                              bool recurs, int64_t now_ms)
{
    if (cause == PROBATION_ADDRESS)
        return PROBATION_ADDRESS_MS;
    if (!recurs)
        return PROBATION_FIRST_MS;
    /* A node that keeps failing must outlast the time after which it failed before. */
    int64_t interval_ms = cause == PROBATION_ABSENCE ? now_ms - t->seen_ms : 0;
    return backoff_next_ms(max_i64(t->length_ms, interval_ms), PROBATION_FIRST_MS,
                           PROBATION_MAX_MS);
}

bool probation_note(struct probation *p, enum probation_cause cause, int64_t now_ms)
{
    struct probation_term *t = &p->term[cause];
    bool was_running = t->is_running, is_absence = cause == PROBATION_ABSENCE;
    bool recurs = t->length_ms > 0 && now_ms - t->seen_ms <= PROBATION_MEMORY_MS;
    /* An illness is seen in every heartbeat while it lasts, but each absence only once. */
    if (!was_running || is_absence)
        t->length_ms = next_length_ms(t, cause, recurs, now_ms);
    t->seen_ms = now_ms;
    t->is_running = recurs || !is_absence;
    return t->is_running && !was_running;
}

int64_t probation_left_ms(const struct probation *p, enum probation_cause cause, int64_t now_ms)
{
    const struct probation_term *t = &p->term[cause];
    return t->is_running ? max_i64(t->seen_ms + t->length_ms - now_ms, 0) : 0;
}

bool probation_review(struct probation *p, enum probation_cause cause, int64_t now_ms)
{
    if (!p->term[cause].is_running || probation_left_ms(p, cause, now_ms) > 0)
        return false;
    p->term[cause].is_running = false;
    return true;
}

bool probation_is_running(const struct probation *p)
{
    for (int cause = 0; cause < PROBATION_CAUSES; cause++)
        if (p->term[cause].is_running)
            return true;
    return false;
}

void probation_shift(struct probation *p, int64_t by_ms)
{
    for (int cause = 0; cause < PROBATION_CAUSES; cause++)
        p->term[cause].seen_ms += by_ms;
}

const char *probation_cause_name(enum probation_cause cause)
{
    static const char names[PROBATION_CAUSES][20] = {
        [PROBATION_SLOW] = "slow",
        [PROBATION_FULL] = "disk full",
        [PROBATION_ABSENCE] = "repeated absence",
        [PROBATION_ADDRESS] = "new address",
    };
    return names[cause];
}
