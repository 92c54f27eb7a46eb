/* How much of each limit (limits.def) is used, and when it will be reached. */
#ifndef DOCTOR_USAGE_H
#define DOCTOR_USAGE_H

#include "catalogue/view.h"

enum usage_limit {
#define LIMIT(key, ...) USAGE_##key,
#include "doctor/limits.def"
#undef LIMIT
    USAGE_LIMITS
};

struct usage_row {
    const char *name;
    enum { USAGE_OF_CLUSTER, USAGE_OF_NODE } scope;
    enum { USAGE_IN_COUNT, USAGE_IN_BYTES } unit;
    const char *what, *command;
};
const struct usage_row *usage_row(enum usage_limit limit);

struct usage {
    int64_t used, most; /* most 0: it is not known, or does not apply */
    int64_t margin;     /* it is nearly reached if no more is left; 0: a fifth of `most` */
};
bool usage_is_near(struct usage u);
/* Sets the limits of the cluster. */
void usage_of_catalogue(const struct view *v, uint64_t state_bytes, int64_t now_ms,
                        struct usage out[USAGE_LIMITS]);
struct usage usage_of_disk(int64_t size_bytes, int64_t free_bytes, int64_t free_min_bytes);

/* Each level keeps TREND_SAMPLES samples, TREND_FACTOR times as far apart as the level before it.
 * The last level spans a week. */
enum { TREND_STEP_MS = 10000, TREND_SAMPLES = 16, TREND_FACTOR = 8, TREND_LEVELS = 5 };
/* A rate is extrapolated over at most TREND_REACH times the time for which it was observed. */
enum { TREND_SPAN_MIN_MS = 60000, TREND_REACH = 30, TREND_HORIZON_DAYS = 30 };

/* The history of one limit's use. Zero-initialize it. Times are those of a monotonic clock. */
struct trend {
    struct trend_level {
        struct trend_sample {
            int64_t time_ms, used;
        } sample[TREND_SAMPLES]; /* the oldest first */
        size_t n;
    } level[TREND_LEVELS];
};

struct trend_estimate {
    int64_t left_ms;     /* until the limit is reached; -1: there is no steady growth */
    int64_t observed_ms; /* the time on which this is based */
    bool is_soon;        /* within the reach of that time, and within the horizon */
};

void trend_add(struct trend *t, int64_t used, int64_t now_ms);
struct trend_estimate trend_estimate(const struct trend *t, struct usage u, int64_t now_ms);

#endif
