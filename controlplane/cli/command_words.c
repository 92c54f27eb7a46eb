#include "cli/command_words.h"

#include "cli/kinds.h"

enum { WORD_BYTES = 32, SYNONYMS_MAX = 2 };

const char *const command_kind_verbs[COMMAND_KIND_VERBS_N] = {"list", "describe", "delete"};

/* What a verb can stand for, if the kind does not have the verb itself. Verbs with another effect,
 * such as revoke and refuse, are not synonyms of delete. */
static const struct {
    const char *typed, *meant[SYNONYMS_MAX];
} verb_synonyms[] = {
    {"list", {"get"}},      {"ls", {"list", "get"}},      {"describe", {"show", "status"}},
    {"show", {"describe"}}, {"delete", {"remove"}},       {"remove", {"delete"}},
    {"create", {"add"}},    {"rm", {"delete", "remove"}}, {"switch", {"use"}},
};

const struct cli_command *command_by_path(const char *path)
{
    size_t n;
    const struct cli_command *list = cli_commands(&n);
    for (size_t i = 0; i < n; i++)
        if (strcmp(list[i].path, path) == 0)
            return &list[i];
    return NULL;
}

static const struct cli_command *command_of_pair(const char *first, const char *second)
{
    char path[2 * WORD_BYTES];
    (void)snprintf(path, sizeof path, "%.30s %.30s", first, second);
    return command_by_path(path);
}

bool command_kind_has_verb(const char *word, size_t verb)
{
    const struct kind *k = kind_named(word);
    if (k == NULL || command_of_pair(word, command_kind_verbs[verb]) != NULL)
        return false;
    return strcmp(command_kind_verbs[verb], "delete") != 0 || strcmp(k->one, "node") != 0;
}

static bool begins_with_argument(const struct cli_command *k, const char *name)
{
    size_t n = strlen(name);
    const char *first = k->arguments + (k->arguments[0] == '[');
    return strncmp(first, name, n) == 0 && (first[n] < 'A' || first[n] > 'Z');
}

/* The noun as the table of commands has it. */
static void singular_of(const char *noun, char out[WORD_BYTES])
{
    const struct kind *k = kind_named(noun);
    size_t n = (size_t)snprintf(out, WORD_BYTES, "%.30s", k != NULL ? k->one : noun);
    if (k == NULL && n > 2 && out[n - 1] == 's' && out[n - 2] != 's')
        out[n - 1] = '\0';
    if (strcmp(out, "erasure") == 0)
        (void)snprintf(out, WORD_BYTES, "erase");
}

static struct command_match match_verb(const char *noun, const char *verb)
{
    char one[WORD_BYTES];
    singular_of(noun, one);
    const struct cli_command *k = command_of_pair(one, verb);
    if (k == NULL)
        k = command_of_pair(verb, one);
    if (k != NULL)
        return (struct command_match){.command = k, .words = 2};
    k = command_by_path(verb);
    if (k != NULL && begins_with_argument(k, "KIND") && kind_named(noun) != NULL)
        return (struct command_match){.command = k, .words = 2, .kind = noun};
    if (k != NULL && begins_with_argument(k, "TOPIC") && strcmp(one, "topic") == 0)
        return (struct command_match){.command = k, .words = 2};
    return (struct command_match){0};
}

/* `named`: a further argument follows the two words. */
static struct command_match match_synonyms(const char *noun, const char *verb, bool named)
{
    struct command_match m = match_verb(noun, verb);
    if (m.command == NULL && strcmp(verb, "get") == 0) {
        m = named ? match_verb(noun, "show") : m;
        return m.command != NULL ? m : match_verb(noun, "list");
    }
    for (size_t i = 0; i < sizeof verb_synonyms / sizeof *verb_synonyms; i++) {
        const char *const *meant = verb_synonyms[i].meant;
        if (strcmp(verb_synonyms[i].typed, verb) != 0)
            continue;
        for (size_t k = 0; m.command == NULL && k < SYNONYMS_MAX && meant[k] != NULL; k++)
            m = match_verb(noun, meant[k]);
    }
    return m;
}

/* Whether a command of one word can take this word as its first argument. The verbs of
 * `writ context` come before the names of contexts. */
static bool takes_argument(const struct cli_command *k, const char *word)
{
    if (begins_with_argument(k, "KIND"))
        return kind_named(word) != NULL;
    return k->most > 0 && strcmp(k->path, "context") != 0;
}

struct command_match command_match(char *const *word, size_t n)
{
    const struct cli_command *pair = n > 1 ? command_of_pair(word[0], word[1]) : NULL;
    const struct command_match single = {.command = command_by_path(word[0]), .words = 1};
    if (pair != NULL)
        return (struct command_match){.command = pair, .words = 2};
    if (n == 1 || (single.command != NULL && takes_argument(single.command, word[1])))
        return single;
    bool named = n > 2 && word[2][0] != '-';
    struct command_match m = match_synonyms(word[0], word[1], named);
    if (m.command == NULL)
        m = match_synonyms(word[1], word[0], named);
    return m.command != NULL ? m : single;
}
