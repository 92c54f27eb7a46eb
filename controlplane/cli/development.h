#ifndef CLI_DEVELOPMENT_H
#define CLI_DEVELOPMENT_H

#include <stdbool.h>

struct cli;

/* Asks whether the server is writ dev. Returns 0, or an exit code after printing the error. */
int cli_is_development(const struct cli *c, bool *is_development);

#endif
