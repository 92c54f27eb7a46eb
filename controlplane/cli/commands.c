/* Joins the sections of the command table. */
#include "cli/commands.h"

#include <assert.h>

static int completion(struct cli *c)
{
    size_t n;
    const struct cli_command *list = cli_commands(&n);
    return cli_completion(c, list, n);
}

static const struct cli_command builtin[] = {
    {.path = "version", .arguments = "", .about = "print the version of this program"},
    {0},
};

static const struct cli_command commands[] = {
    {"completion", "bash", 1, 1, NULL, false, false, completion,
     "print a completion script for bash, zsh or fish", "  source <(writ completion bash)\n"},
};

static const struct cli_section other = CLI_SECTION("Other", commands, builtin);

const struct cli_section *const cli_sections[] = {
    &cli_contracts, &cli_records, &cli_consumers, &cli_access, &cli_personal, &cli_cluster,
    &cli_backup,    &cli_links,   &cli_contexts,  &other,      NULL};

const struct cli_command *cli_commands(size_t *n)
{
    static struct cli_command all[CLI_COMMANDS_MAX];
    *n = 0;
    for (const struct cli_section *const *s = cli_sections; *s != NULL; s++) {
        assert(*n + (*s)->n <= CLI_COMMANDS_MAX);
        memcpy(all + *n, (*s)->commands, (*s)->n * sizeof all[0]);
        *n += (*s)->n;
    }
    return all;
}
