/* A survey's connections. A broker that fails costs its timeout a few times, and not for each of
 * its topics. */
#ifndef COMMANDS_SURVEY_BROKERS_H
#define COMMANDS_SURVEY_BROKERS_H

#include "base/map.h"
#include "commands/client/kafka.h"
#include "commands/survey/settings.h"

struct brokers {
    struct kafka k;
    struct survey_settings *settings; /* borrowed */
    struct map health;                /* by node ID */
    int64_t paced_until_us;
};

/* Connects to the first of HOST:PORT,... that responds, and loads the metadata. ERR_INVALID: the
 * list is malformed. Call brokers_close in any case. */
int brokers_open(struct brokers *b, struct survey_settings *s, const char *list, struct err *err);
void brokers_close(struct brokers *b);
/* Reloads the metadata after a pause, and tries brokers again that had refused the connection. */
int brokers_refresh(struct brokers *b, struct err *err);
/* Call it after each ListOffsets and Fetch, with its result, which it returns. It pauses to limit
 * the rate, and counts timeouts. */
int brokers_account(struct brokers *b, int32_t node, int16_t api, int rc, struct err *err);

#endif
