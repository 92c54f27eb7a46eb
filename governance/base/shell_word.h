/* Quoting for commands that a person pastes into a POSIX shell. */
#ifndef BASE_SHELL_WORD_H
#define BASE_SHELL_WORD_H

#include "base/bytes.h"

/* Appends the word, in single quotes unless the shell would leave it as it is. */
void shell_add_word(struct bytes *out, struct slice word);

#endif
