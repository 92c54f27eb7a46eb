/* From the words of a command line to the function that carries it out. */
#include "base/codec.h"
#include "cli/command_words.h"
#include "cli/context.h"
#include "cli/internal.h"
#include "cli/kinds.h"
#include "cli/links/standby_copy.h"
#include "cli/terminal.h"
#include "cli/tool.h"

#include <sodium.h>

static size_t first_word(const char *path)
{
    return strcspn(path, " ");
}

/* Writ's command for a word that other brokers' tools use, or NULL. */
static const char *equivalent(const char *word)
{
    static const struct {
        const char *word, *command;
    } known[] = {
        {"create", "apply -f FILE"},
        {"alter", "apply -f FILE"},
        {"edit", "apply -f FILE"},
        {"list", "get KIND"},
        {"ls", "get KIND"},
        {"produce", "send"},
        {"publish", "send"},
        {"consume", "read"},
        {"subscribe", "read"},
        {"start", "serve"},
        {"run", "serve"},
        {"cluster", "status"},
        {"describe", "describe KIND NAME"},
        {"delete", "delete KIND NAME"},
    };
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (strcmp(known[i].word, word) == 0)
            return known[i].command;
    return NULL;
}

static void require_subcommand(int argc, char **argv)
{
    (void)fprintf(stderr, "writ: %s requires a subcommand%s%s\n", argv[1],
                  argc > 2 ? "; unknown subcommand: " : "", argc > 2 ? argv[2] : "");
}

/* argv[1] is no command, or the first half of one. */
static int unknown(int argc, char **argv)
{
    size_t n;
    const struct cli_command *list = cli_commands(&n);
    const char *nearest = NULL;
    unsigned least = 3; /* a word that differs more is not a misspelling */
    bool half = false;
    if (argv[1][0] == '-' && argc > 2)
        return cli_fail(CLI_USAGE,
                        "unknown command %s; options follow the command: writ COMMAND %s", argv[1],
                        argv[1]);
    for (size_t i = 0; i < n; i++) {
        size_t first = first_word(list[i].path);
        unsigned d = text_distance(slice_str(argv[1]), slice_of(list[i].path, first));
        if (strncmp(list[i].path, argv[1], first) == 0 && argv[1][first] == '\0') {
            if (!half)
                require_subcommand(argc, argv);
            (void)fprintf(stderr, "  writ %s %s\n", list[i].path, list[i].arguments);
            half = true;
        } else if (d < least) {
            least = d;
            nearest = list[i].path;
        }
    }
    const struct kind *kind = kind_named(argv[1]);
    if (kind != NULL) {
        if (!half)
            require_subcommand(argc, argv);
        cli_help_kind(argv[1], stderr);
    }
    if (half || kind != NULL) {
        if (argc > 2 && kind != NULL && kind->document && equivalent(argv[2]) != NULL)
            (void)fprintf(stderr, "Did you mean writ %s?\n", equivalent(argv[2]));
        return CLI_USAGE;
    }
    if (strcmp(argv[1], "login") == 0 || strcmp(argv[1], "logout") == 0)
        return cli_fail(
            CLI_USAGE,
            "unknown command %s; each command takes a token or user:password from "
            "--token-file FILE or WRIT_TOKEN, and writ context add stores one. A node's "
            "own token is in the file \"token\" of its data directory.",
            argv[1]);
    if (equivalent(argv[1]) != NULL)
        nearest = equivalent(argv[1]);
    if (nearest == NULL)
        return cli_fail(CLI_USAGE, "unknown command %s; run 'writ --help' for a list.", argv[1]);
    return cli_fail(CLI_USAGE,
                    "unknown command %s; did you mean writ %s? Run 'writ --help' for a list.",
                    argv[1], nearest);
}

static bool wants_help(int argc, char **argv)
{
    for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return true;
    }
    return false;
}

/* A tool may do more than the command of that name does here. */
static int run(struct cli *c, const struct cli_tool *tool, size_t tools_n)
{
    for (size_t i = 0; i < tools_n; i++)
        if (strcmp(tool[i].path, c->command->path) == 0)
            return tool[i].run(c);
    if (c->command->run != NULL)
        return c->command->run(c);
    return cli_fail(CLI_USAGE, "this command is available only in the full writ program");
}

int cli_main_with(int argc, char **argv, const struct cli_tool *tool, size_t tools_n)
{
    struct client_target target = {0};
    struct cli c = {.target = &target};
    size_t n;
    const struct cli_command *list = cli_commands(&n);
    terminal_guard();
    client_set_wait_hook(progress_waiting);
    if (argc < 2) {
        cli_help(stderr);
        return CLI_USAGE;
    }
    bool general = strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0 ||
                   strcmp(argv[1], "help") == 0;
    if (general && argc == 2) {
        cli_help(stdout);
        return CLI_DONE;
    }
    if (general) { /* writ help key new */
        argv++;
        argc--;
    }
    const struct command_match match = command_match(argv + 1, (size_t)argc - 1);
    int words = match.words;
    c.command = match.command;
    if (match.kind != NULL)
        c.argument[c.arguments_n++] = match.kind;
    if (c.command == NULL && (general || wants_help(argc - 2, argv + 2)) &&
        cli_help_group(list, n, argv[1], stdout))
        return CLI_DONE;
    if (c.command == NULL)
        return unknown(argc, argv);
    if (general || wants_help(argc - 1 - words, argv + 1 + words)) {
        cli_help_command(c.command, stdout);
        return CLI_DONE;
    }
    if (sodium_init() < 0)
        return cli_fail(CLI_USAGE, "cannot initialise the random number generator");
    int rc = cli_parse(&c, argc - 1 - words, argv + 1 + words);
    if (rc == 0)
        rc = run(&c, tool, tools_n);
    if ((fflush(stdout) != 0 || terminal_output_is_lost()) && rc == CLI_DONE)
        rc = cli_fail(CLI_REFUSED, "the output could not be written");
    standby_copy_await(&target);
    return rc;
}
