/* The broker's parts of memory-limit (usage/memory_plan.h). */
#ifndef BROKER_BUDGETS_H
#define BROKER_BUDGETS_H

#include <stdint.h>

struct broker;
struct memory_plan;

struct broker_budgets {
    /* The limit of broker.memory, with the state that has no holder; 0: none. It is raised up to
     * state_most_bytes if a failover or a restart has brought more state than that. */
    int64_t state_bytes, state_most_bytes;
    uint64_t decoded_bytes;
};

void broker_budgets_init(struct broker *b);
void broker_set_memory(struct broker *b, const struct memory_plan *plan);
/* Keeps the limit of broker.memory up to date with the state that has no holder. */
void broker_budgets_step(struct broker *b);

#endif
