/* Applies a division of memory-limit to the runtime and the broker. */
#ifndef RUNTIME_MEMORY_H
#define RUNTIME_MEMORY_H

#include "usage/memory_plan.h"

struct runtime;

/* From any thread, after runtime_run. The plan is copied. */
void runtime_set_memory(struct runtime *rt, const struct memory_plan *plan);

#endif
