/* For rooms above that carry out commands of this room's table, because they need more than the
 * admin API: the parsed command line, which node with which token, answers, progress, messages. */
#ifndef CLI_TOOL_H
#define CLI_TOOL_H

#include "cli/client.h"
#include "cli/context.h"
#include "cli/internal.h"

struct cli_tool {
    const char *path; /* of the command, before whose `run` in the table this one goes */
    int (*run)(struct cli *c);
};

/* argv as main got it: argv[1] names the command. Returns the exit code: 0 done, 1 refused or
 * differs, 2 usage, 3 cannot reach. */
int cli_main_with(int argc, char **argv, const struct cli_tool *tool, size_t tools_n);

/* Is the output for a person: with --readable, or a table on a terminal? */
bool cli_is_readable(const struct cli *c);

#endif
