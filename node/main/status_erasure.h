/* Erasures in a node's status and metrics. The view may be NULL. */
#ifndef MAIN_STATUS_ERASURE_H
#define MAIN_STATUS_ERASURE_H

#include "alarm/alarms.h"
#include "catalogue/view.h"

void status_erasure_alarm(struct alarms *out, const struct view *v, int64_t now_ms);
int64_t status_erasures_pending(const struct view *v);
int64_t status_erasures_bytes(const struct view *v);
/* The longest time that a pending erasure has been without a new step; 0: none is pending. */
int64_t status_erasure_age_s(const struct view *v, int64_t now_ms);

#endif
