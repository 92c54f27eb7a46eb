/* writ client-config: the settings with which an application connects. */
#ifndef CLI_CLIENT_CONFIG_H
#define CLI_CLIENT_CONFIG_H

#include "cli/internal.h"

extern const struct cli_option cli_client_config_options[];

#endif
