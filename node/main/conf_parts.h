/* The settings of the log store and the group coordinators, in the forms that they take. */
#ifndef MAIN_CONF_PARTS_H
#define MAIN_CONF_PARTS_H

#include "broker/broker.h"
#include "main/conf.h"

struct store_config store_config_of(const struct config *c, uint64_t seed);
struct group_config groups_config_of(const struct config *c);

#endif
