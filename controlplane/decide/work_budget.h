/* The budget of work for planning an apply. The thread that decides also sends heartbeats, so an
 * apply is planned in steps, and is rejected if one step or all of them would take too long.
 *
 * Every loop whose length is a product of the request's size and another size spends from it. One
 * pass over the catalogue does not, so that a large catalogue cannot prevent a small change. Work
 * is counted and not timed, so a request has the same result on every machine. */
#ifndef DECIDE_WORK_BUDGET_H
#define DECIDE_WORK_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Prices. One unit takes about 10 ns. */
enum {
    WORK_COMPARISON = 1,     /* of two names */
    WORK_LOOKUP = 10,        /* in a map or a sorted list */
    WORK_CHECK = 60,         /* of a permission; also the formatting and storing of one item */
    WORK_SCHEMA_BYTE = 4,    /* to compile and search it */
    WORK_MATCHED_TOPIC = 50, /* to report what a prefix of a Grant or Producer does to it */
    WORK_DOCUMENT = 50 * 1000,

    WORK_STEP_DOCUMENTS_MAX = 16,     /* a step pauses after their work at the latest */
    WORK_STEP_MAX = 30 * 1000 * 1000, /* less than the shortest election timeout */
    WORK_TOTAL_MAX = 500 * 1000 * 1000,
};

/* If it is zero-initialized, it has no limit and requests no pause. */
struct work_budget {
    bool is_limited;
    bool is_exceeded; /* the plan is incomplete, and must be discarded */
    uint64_t spent;
    uint64_t step_began, step_length;
    bool has_paused; /* the last function that was called has work left */
};

/* Limits the budget, and begins a step that should end after the work of so many documents. */
static inline void work_begin_step(struct work_budget *w, size_t documents)
{
    w->is_limited = true;
    w->step_began = w->spent;
    w->step_length = (documents < WORK_STEP_DOCUMENTS_MAX ? documents : WORK_STEP_DOCUMENTS_MAX) *
                     (uint64_t)WORK_DOCUMENT;
}

/* Returns false once the budget is exceeded. The caller may then stop with any result. */
static inline bool work_spend(struct work_budget *w, uint64_t units)
{
    w->spent += units;
    w->is_exceeded |=
        w->is_limited && (w->spent > WORK_TOTAL_MAX || w->spent - w->step_began > WORK_STEP_MAX);
    return !w->is_exceeded;
}

/* Exceeds the budget now if work that later steps will spend does not fit. */
static inline void work_expect(struct work_budget *w, uint64_t units)
{
    w->is_exceeded |= w->is_limited && w->spent + units > WORK_TOTAL_MAX;
}

/* Likewise for work that this step will spend. */
static inline void work_expect_in_step(struct work_budget *w, uint64_t units)
{
    w->is_exceeded |= w->is_limited && w->spent - w->step_began + units > WORK_STEP_MAX;
}

static inline bool work_step_is_over(const struct work_budget *w)
{
    return w->is_limited && (w->is_exceeded || w->spent - w->step_began >= w->step_length);
}

/* For a function that can resume. If this returns true, it returns at once, and is called again in
 * the next step. */
static inline bool work_pauses(struct work_budget *w)
{
    return w->has_paused = work_step_is_over(w);
}

#endif
