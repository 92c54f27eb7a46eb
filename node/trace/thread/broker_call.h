#ifndef TRACER_BROKER_CALL_H
#define TRACER_BROKER_CALL_H

#include "runtime/runtime.h"

/* Runs the function on the data thread and waits for it. */
void call_broker(struct runtime *rt, void (*run)(void *arg, struct broker *b), void *arg);

#endif
