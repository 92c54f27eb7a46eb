/* Interface for higher modules that implement commands of this module's table because they need
 * more than the admin API. It provides the parsed command line, the target node and token,
 * responses, progress bars and messages. */
#ifndef CLI_TOOL_H
#define CLI_TOOL_H

#include "apiclient/client.h"
#include "cli/context.h"
#include "cli/internal.h"

struct cli_tool {
    const char *path; /* command whose `run` in the table this overrides */
    int (*run)(struct cli *c);
};

/* Takes main's argv, in which argv[1] names the command. Returns the exit code: 0 success, 1
 * rejected or different, 2 usage error, 3 unreachable. */
int cli_main_with(int argc, char **argv, const struct cli_tool *tool, size_t tools_n);

#endif
