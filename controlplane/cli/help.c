/* What --help prints, and the completion scripts: made of the table of commands. */
#include "cli/command_words.h"
#include "cli/commands.h"
#include "cli/display.h"
#include "cli/kinds.h"
#include "cli/terminal.h"

#include <ctype.h>

enum { HELP_WIDTH = 80, HELP_WIDTH_MAX = 100, HELP_INDENT = 30, HELP_NARROW = 60 };

static size_t help_width(void)
{
    size_t columns = terminal_columns();
    return columns == 0 ? HELP_WIDTH : columns < HELP_WIDTH_MAX ? columns : HELP_WIDTH_MAX;
}

/* A row of two columns. If the left one is too wide, the right one starts on the next line. */
static void put_row(FILE *out, const char *left, const char *about)
{
    size_t width = help_width(), indent = width < HELP_NARROW ? 6 : HELP_INDENT;
    if (strlen(left) + 4 > indent)
        (void)fprintf(out, "  %s\n%*s", left, (int)indent, "");
    else
        (void)fprintf(out, "  %-*s", (int)indent - 2, left);
    display_wrap(out, slice_str(about), indent, width);
}

static void put_text(FILE *out, const char *text)
{
    while (*text != '\0') {
        size_t n = strcspn(text, "\n");
        if (text[0] == ' ')
            (void)fprintf(out, "%.*s\n", (int)n, text);
        else
            display_wrap(out, slice_of(text, n), 0, help_width());
        text += n + (text[n] == '\n');
    }
}

static void put_options(FILE *out, const struct cli_option *o)
{
    for (; o != NULL && o->name != NULL; o++) {
        char left[64], letter[8] = "";
        if (o->letter != 0)
            (void)snprintf(letter, sizeof letter, "-%c, ", o->letter);
        (void)snprintf(left, sizeof left, "%s--%s%s%s", letter, o->name,
                       o->value != NULL ? " " : "", o->value != NULL ? o->value : "");
        put_row(out, left, o->about);
    }
}

static void put_command(FILE *out, const struct cli_command *k)
{
    char left[96];
    (void)snprintf(left, sizeof left, "%s%s%s", k->path, k->arguments[0] != '\0' ? " " : "",
                   k->arguments);
    put_row(out, left, k->about);
}

void cli_help_command(const struct cli_command *command, FILE *out)
{
    struct bytes text = {0};
    bool options = command->options != NULL || command->formats;
    bytes_printf(&text, "Usage: writ %s%s%s%s\n\n%c%s.\n\n%s", command->path,
                 command->arguments[0] != '\0' ? " " : "", command->arguments,
                 options || command->remote ? " [options]" : "", toupper(command->about[0]),
                 command->about + 1, command->more);
    put_text(out, bytes_cstr(&text));
    bytes_free(&text);
    if (options)
        (void)fputs("\nOptions:\n", out);
    put_options(out, command->options);
    if (command->formats)
        put_options(out, cli_format_options);
    if (command->remote) {
        (void)fputs("\nConnection options:\n", out);
        put_options(out, cli_remote_options);
    }
}

/* The commands that a new user needs first, in the order of their use. */
static void put_first_commands(FILE *out)
{
    static const char *const first[] = {"dev",           "init",   "serve", "context",
                                        "whoami",        "apply",  "send",  "read",
                                        "client-config", "status", "doctor"};
    (void)fputs("\nStart here:\n", out);
    for (size_t i = 0; i < sizeof first / sizeof *first; i++) {
        const struct cli_command *found = command_by_path(first[i]);
        for (const struct cli_section *const *s = cli_sections; *s != NULL; s++)
            for (const struct cli_command *k = (*s)->builtin; k != NULL && k->path != NULL; k++)
                found = strcmp(k->path, first[i]) == 0 ? k : found;
        if (found != NULL)
            put_command(out, found);
    }
    put_text(out, "\nTo look around, run writ topic list, writ topic describe NAME or writ group "
                  "list. The kind and the verb can be in either order. All commands follow.\n");
}

void cli_help(FILE *out)
{
    put_text(out, "Usage: writ COMMAND [arguments] [options]\n");
    put_first_commands(out);
    for (const struct cli_section *const *s = cli_sections; *s != NULL; s++) {
        (void)fprintf(out, "\n%s:\n", (*s)->title);
        for (const struct cli_command *k = (*s)->builtin; k != NULL && k->path != NULL; k++)
            put_command(out, k);
        for (size_t i = 0; i < (*s)->n; i++)
            put_command(out, &(*s)->commands[i]);
    }
    put_text(
        out,
        "\nRun 'writ COMMAND --help' for the options and examples of a command.\n"
        "Exit codes: 0 success, 1 rejected or different, 2 usage error, 3 node unavailable.\n");
}

/* Introductions to the commands that share a first word. */
static const struct {
    const char *word, *more;
} groups[] = {
    {"node", "Three or five nodes (voters) vote on changes to the catalogue. Any number of "
             "additional nodes (observers) can hold partitions too. You can send these commands to "
             "any node. writ init creates the first voters of a new cluster.\n\n"
             "To add a node, run writ node add and start the node with the token. Replicas move to "
             "it automatically, and writ node promote makes it a voter.\n\n"
             "To remove a node, run writ node remove. The node is drained, leaves the cluster and "
             "exits. Until it is empty, writ node undrain cancels the removal.\n\n"
             "If a node has lost its disk, run writ node replace and start the node with the token "
             "and an empty data directory.\n\n"
             "To stop a node for maintenance, send it SIGTERM and start it again later. It does "
             "not need to be drained.\n"},
    {"topic", "Topics are created and changed with writ apply. These commands cover other "
              "operations on a topic.\n"},
    {"group", "To list, inspect or delete consumer groups, use writ get groups, writ describe "
              "group and writ delete group.\n"},
    {"proposal",
     "When an application registers a schema that is not in the topic's contract, the schema "
     "becomes a proposal. The team that owns the topic accepts or rejects it.\n"},
    {"key", "An application signs records with a secret key, and the cluster stores the public "
            "key. Add a new key before you revoke the old one. Revocation is permanent.\n"},
};

void cli_help_kind(const char *word, FILE *out)
{
    for (size_t i = 0; i < COMMAND_KIND_VERBS_N; i++)
        if (command_kind_has_verb(word, i))
            (void)fprintf(out, "  writ %s %s%s\n", word, command_kind_verbs[i],
                          i > 0 ? " NAME" : "");
}

bool cli_help_group(const struct cli_command *list, size_t n, const char *word, FILE *out)
{
    size_t i = 0, length = strlen(word);
    while (i < n && (strncmp(list[i].path, word, length) != 0 || list[i].path[length] != ' '))
        i++;
    bool has_own = i < n;
    if (!has_own && kind_named(word) == NULL)
        return false;
    for (size_t k = 0; k < sizeof groups / sizeof groups[0]; k++)
        if (strcmp(groups[k].word, word) == 0) {
            put_text(out, groups[k].more);
            (void)fputc('\n', out);
        }
    (void)fputs("Commands:\n", out);
    for (i = 0; i < n; i++)
        if (strcspn(list[i].path, " ") == length && strncmp(list[i].path, word, length) == 0)
            put_command(out, &list[i]);
    if (has_own && kind_named(word) != NULL)
        (void)fputs("\nAs for every kind:\n", out);
    cli_help_kind(word, out);
    (void)fprintf(out, "\nRun 'writ %s COMMAND --help' for details.\n", word);
    return true;
}

/* ---- Completion ---- */

/* One list for all shells, a line for each word that may follow: "what stands before|word|about".
 * Each script looks the first one or two words up in it. */
static void put_line(const char *before, size_t before_n, const char *dashes, const char *word,
                     size_t word_n, const char *about)
{
    (void)printf("%.*s|%s%.*s|", (int)before_n, before, dashes, (int)word_n, word);
    for (; *about != '\0'; about++) /* the list stands in single quotes */
        (void)fputs(*about == '\'' ? "'\"'\"'" : (char[]){*about, '\0'}, stdout);
    (void)putchar('\n');
}

static void put_words(const struct cli_command *k, const struct cli_option *list)
{
    for (; list != NULL && list->name != NULL; list++)
        put_line(k->path, strlen(k->path), "--", list->name, strlen(list->name), list->about);
}

static bool is_first_of_group(const struct cli_command *list, size_t i)
{
    size_t n = strcspn(list[i].path, " ");
    for (size_t k = 0; k < i; k++)
        if (strncmp(list[k].path, list[i].path, n) == 0 && strchr(" ", list[k].path[n]) != NULL)
            return false;
    return true;
}

static void put_list(const struct cli_command *list, size_t n)
{
    static const char *const kinds[] = {"topic", "team",    "producer", "policy", "grant",
                                        "quota", "webhook", "link",     "node",   "group"};
    for (const struct cli_section *const *s = cli_sections; *s != NULL; s++)
        for (const struct cli_command *k = (*s)->builtin; k != NULL && k->path != NULL; k++)
            put_line("", 0, "", k->path, strlen(k->path), k->about);
    for (size_t j = 0; j < sizeof kinds / sizeof *kinds; j++)
        for (size_t i = 0; i < COMMAND_KIND_VERBS_N; i++)
            if (command_kind_has_verb(kinds[j], i))
                put_line(kinds[j], strlen(kinds[j]), "", command_kind_verbs[i],
                         strlen(command_kind_verbs[i]), "");
    for (size_t i = 0; i < n; i++) {
        const struct cli_command *k = &list[i];
        size_t first = strcspn(k->path, " ");
        if (is_first_of_group(list, i))
            put_line("", 0, "", k->path, first, k->path[first] == '\0' ? k->about : "...");
        if (k->path[first] != '\0')
            put_line(k->path, first, "", k->path + first + 1, strlen(k->path) - first - 1,
                     k->about);
        put_line(k->path, strlen(k->path), "", "--help", 6, "show help for this command");
        put_words(k, k->options);
        put_words(k, k->formats ? cli_format_options : NULL);
        put_words(k, k->remote ? cli_remote_options : NULL);
        for (size_t j = 0; strncmp(k->arguments, "KIND", 4) == 0 && j < 6; j++)
            put_line(k->path, strlen(k->path), "", kinds[j], strlen(kinds[j]), "");
    }
}

static const struct {
    const char *name, *head, *foot;
} shells[] = {
    {"bash", "_writ_list='\n",
     "'\n"
     "_writ() {\n"
     "    local current=${COMP_WORDS[COMP_CWORD]} at='' before word about\n"
     "    COMPREPLY=()\n"
     "    ((COMP_CWORD < 2)) || at=${COMP_WORDS[1]}\n"
     "    ((COMP_CWORD < 3)) || [[ $_writ_list != *$'\\n'\"$at ${COMP_WORDS[2]}|\"* ]] ||\n"
     "        at+=\" ${COMP_WORDS[2]}\"\n"
     "    while IFS='|' read -r before word about; do\n"
     "        [[ $before != \"$at\" || -z $word || $word != \"$current\"* ]] || "
     "COMPREPLY+=(\"$word\")\n"
     "    done <<<\"$_writ_list\"\n"
     "    [[ -z $at || $current == -* ]] || while read -r word; do\n"
     "        COMPREPLY+=(\"$word\")\n"
     "    done < <(compgen -f -- \"$current\")\n"
     "}\n"
     "complete -o filenames -F _writ writ\n"},
    {"zsh", "#compdef writ\n_writ_list='\n",
     "'\n"
     "_writ() {\n"
     "    local at='' line\n"
     "    local -a part found\n"
     "    (( CURRENT < 3 )) || at=$words[2]\n"
     "    (( CURRENT < 4 )) || [[ $_writ_list != *$'\\n'\"$at $words[3]|\"* ]] || at+=\" "
     "$words[3]\"\n"
     "    for line in ${(f)_writ_list}; do\n"
     "        part=(\"${(@s:|:)line}\")\n"
     "        [[ $part[1] != $at ]] || found+=(\"$part[2]:$part[3]\")\n"
     "    done\n"
     "    _describe writ found\n"
     "    [[ -z $at || $PREFIX == -* ]] || _files\n"
     "}\n"
     "if [[ $funcstack[1] == _writ ]]; then _writ \"$@\"; else compdef _writ writ; fi\n"},
    {"fish", "set -g __writ_list '\n",
     "'\n"
     "function __writ_words\n"
     "    set -l typed (commandline -opc)\n"
     "    set -l list (string split \\n -- $__writ_list)\n"
     "    set -l at \"$typed[2]\"\n"
     "    if set -q typed[3]; and string match -q -- \"$at $typed[3]|*\" $list\n"
     "        set at \"$at $typed[3]\"\n"
     "    end\n"
     "    for line in $list\n"
     "        set -l part (string split -m 2 '|' -- $line)\n"
     "        test \"$part[1]\" = \"$at\" -a -n \"$part[2]\"; and printf '%s\\t%s\\n' $part[2] "
     "\"$part[3]\"\n"
     "    end\n"
     "end\n"
     "complete -c writ -a '(__writ_words)'\n"},
};

int cli_completion(const struct cli *c, const struct cli_command *list, size_t n)
{
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++)
        if (strcmp(c->argument[0], shells[i].name) == 0) {
            (void)fputs(shells[i].head, stdout);
            put_list(list, n);
            (void)fputs(shells[i].foot, stdout);
            return CLI_DONE;
        }
    return cli_usage(c, "for bash, zsh and fish, not for %s", c->argument[0]);
}
