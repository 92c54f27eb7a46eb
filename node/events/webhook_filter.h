/* The filter that a webhook's document describes. */
#ifndef EVENTS_WEBHOOK_FILTER_H
#define EVENTS_WEBHOOK_FILTER_H

#include "catalogue/view.h"
#include "events/filter.h"

int webhook_filter(const struct webhook *w, struct arena *a, struct filter *out, struct err *err);

#endif
