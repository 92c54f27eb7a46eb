/* Finds the command that the first words of a command line name. Besides the paths in the table of
 * commands, a kind and a verb are accepted in either order, in the plural, and with common synonyms
 * of the verb. These forms apply only where the words would otherwise be a usage error. */
#ifndef CLI_COMMAND_WORDS_H
#define CLI_COMMAND_WORDS_H

#include "cli/internal.h"

struct command_match {
    const struct cli_command *command; /* NULL: there is none */
    int words;                         /* how many words name it */
    const char *kind;                  /* its first argument, if one of those words is; else NULL */
};

struct command_match command_match(char *const *word, size_t n); /* n is at least 1 */
const struct cli_command *command_by_path(const char *path);     /* NULL: there is none */

/* The verbs that every kind has. The first takes no name. */
enum { COMMAND_KIND_VERBS_N = 3 };
extern const char *const command_kind_verbs[COMMAND_KIND_VERBS_N];
/* Whether the word is a kind to which that verb applies, without a command of its own for it. */
bool command_kind_has_verb(const char *word, size_t verb);

#endif
