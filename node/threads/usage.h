/* The processor time of each thread of this process, including those that libraries start. */
#ifndef THREADS_USAGE_H
#define THREADS_USAGE_H

#include "base/metrics.h"

/* Adds a sample in seconds for each thread. Its label is the thread's name without "writ-". Later
 * threads of the same name get "/2", "/3" and so on. Adds nothing if /proc is not mounted. */
void thread_usage_report(struct metric_set *out);

#endif
