/* Tells on standard error which objects keep the results of an earlier release. */
#ifndef CLI_BEHAVIOUR_H
#define CLI_BEHAVIOUR_H

#include "base/slice.h"

/* For the response that describes a topic, a webhook or a group. */
void cli_tell_behaviour(struct slice response);

#endif
