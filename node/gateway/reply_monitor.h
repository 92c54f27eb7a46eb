/* Runs the checking of replies on the first loop, and publishes its counts to other threads. */
#ifndef GATEWAY_REPLY_MONITOR_H
#define GATEWAY_REPLY_MONITOR_H

#include "events/loop/loop.h"

struct gateway_thread;

struct reply_monitor {
    struct gateway_timer timer;
    struct metric_set metrics; /* protected by gateway_threads.lock */
    struct bytes unanswered;   /* likewise; see replies_report */
};

void reply_monitor_follow_view(struct gateway_thread *g);
void reply_monitor_stop(struct gateway_thread *g);

#endif
