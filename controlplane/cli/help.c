/* What --help prints, and the completion scripts: made of the table of commands. */
#include "cli/internal.h"

static void put_option(FILE *out, const struct cli_option *o)
{
    char left[64], letter[8] = "";
    if (o->letter != 0)
        (void)snprintf(letter, sizeof letter, "-%c, ", o->letter);
    (void)snprintf(left, sizeof left, "%s--%s%s%s", letter, o->name, o->value != NULL ? " " : "",
                   o->value != NULL ? o->value : "");
    (void)fprintf(out, "  %-26s %s\n", left, o->about);
}

static void put_options(FILE *out, const struct cli_option *list)
{
    for (; list != NULL && list->name != NULL; list++)
        put_option(out, list);
}

void cli_help_command(const struct cli_command *command, FILE *out)
{
    (void)fprintf(out, "writ %s%s%s: %s\n\n%s", command->path,
                  command->arguments[0] != '\0' ? " " : "", command->arguments, command->about,
                  command->more);
    if (command->options == NULL && !command->formats && !command->remote)
        return;
    (void)fputs("\nOptions:\n", out);
    put_options(out, command->options);
    if (command->formats)
        put_options(out, cli_format_options);
    if (command->remote)
        put_options(out, cli_remote_options);
}

void cli_help(const struct cli_command *list, size_t n, FILE *out)
{
    (void)fputs(
        "Usage: writ COMMAND [arguments] [options]\n\n"
        "The node itself:\n"
        "  init                       makes the bundles of a new cluster's first nodes\n"
        "  serve                      runs a node; writ serve --help lists its settings\n"
        "  check-config FILE          reads a configuration and says what is wrong with it\n"
        "  version                    this program's version\n\n"
        "Talking to a node (or to nobody):\n",
        out);
    for (size_t i = 0; i < n; i++) {
        char left[64];
        (void)snprintf(left, sizeof left, "%s %s", list[i].path, list[i].arguments);
        (void)fprintf(out, "  %-26s %s\n", left, list[i].about);
    }
    (void)fputs(
        "\nwrit COMMAND --help teaches one. Exit codes: 0 done, 1 refused or differs, 2 wrong "
        "usage,\n3 cannot reach the node.\n",
        out);
}

/* How the commands of a word belong together. */
static const struct {
    const char *word, *more;
} groups[] = {
    {"node",
     "Three or five nodes vote on the catalogue; any number of further ones (observers) hold\n"
     "partitions as they do. The commands work at any node of the cluster.\n"
     "\n"
     "A new cluster: writ init makes a bundle for each of the first voters. Later:\n"
     "  to add a node      writ node add, then start it with the token; replicas come to it by\n"
     "                     themselves; writ node promote makes it a voter\n"
     "  to take one out    writ node remove: it is drained, leaves the voters and stops. Until it\n"
     "                     is empty, writ node undrain takes that back\n"
     "  its disk is lost   writ node replace, then start it with the token on an empty folder\n"
     "  to stop one for a while (an upgrade, a new disk controller) end its process with SIGTERM\n"
     "                     and start it again: nothing has to be drained for that\n"},
    {"topic",
     "A topic is what its contract says (writ apply); here is what an operator does with one\n"
     "beside that.\n"},
    {"proposal",
     "An application that registers a schema which a topic's contract does not have proposes it.\n"
     "The topic's team accepts it or refuses it.\n"},
    {"key", "An application's keys: it signs with the secret half, the cluster has the public\n"
            "ones. A new key is added before the old one is revoked; a revoked one stays so.\n"},
};

bool cli_help_group(const struct cli_command *list, size_t n, const char *word, FILE *out)
{
    size_t k = 0, i = 0, length = strlen(word);
    while (i < n && (strncmp(list[i].path, word, length) != 0 || list[i].path[length] != ' '))
        i++;
    if (i == n)
        return false;
    while (k < sizeof groups / sizeof groups[0] && strcmp(groups[k].word, word) != 0)
        k++;
    if (k < sizeof groups / sizeof groups[0])
        (void)fprintf(out, "%s\n", groups[k].more);
    (void)fputs("Commands:\n", out);
    for (i = 0; i < n; i++) {
        char left[64];
        size_t first = strcspn(list[i].path, " ");
        if (strncmp(list[i].path, word, first) != 0 || word[first] != '\0')
            continue;
        (void)snprintf(left, sizeof left, "%s %s", list[i].path, list[i].arguments);
        (void)fprintf(out, "  %-26s %s\n", left, list[i].about);
    }
    (void)fprintf(out, "\nwrit %s COMMAND --help teaches one.\n", word);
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
    static const char *const own[][2] = {
        {"init", "makes the bundles of a new cluster"},
        {"serve", "runs a node"},
        {"check-config", "says what is wrong with a configuration"},
        {"version", "this program's version"}};
    static const char *const kinds[] = {"topic", "team",  "producer", "policy",
                                        "grant", "quota", "node",     "group"};
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++)
        put_line("", 0, "", own[i][0], strlen(own[i][0]), own[i][1]);
    for (size_t i = 0; i < n; i++) {
        const struct cli_command *k = &list[i];
        size_t first = strcspn(k->path, " ");
        if (is_first_of_group(list, i))
            put_line("", 0, "", k->path, first, k->path[first] == '\0' ? k->about : "...");
        if (k->path[first] != '\0')
            put_line(k->path, first, "", k->path + first + 1, strlen(k->path) - first - 1,
                     k->about);
        put_line(k->path, strlen(k->path), "", "--help", 6, "what it does, and its options");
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
