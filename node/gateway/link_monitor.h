/* Publishes the metrics and alarms of links once a second, so that no other thread has to wait for
 * the first loop. */
#ifndef GATEWAY_LINK_MONITOR_H
#define GATEWAY_LINK_MONITOR_H

#include "mirror/monitor.h"

struct gateway_thread;

struct link_monitor {
    struct gateway_timer timer;
    struct mirror_monitor history;
    /* Protected by gateway_threads.lock. */
    struct metric_set metrics;
    struct alarms alarms;
};

/* On the first loop. */
void link_monitor_follow_view(struct gateway_thread *g);
void link_monitor_stop(struct gateway_thread *g);
int link_monitor_report(struct gateway_thread *g, struct slice name, struct bytes *json,
                        struct err *err);

#endif
