/* Determines whether a printed key is stored with the same bytes when it is sent again. */
#ifndef COMMANDS_KEY_COPY_H
#define COMMANDS_KEY_COPY_H

#include "commands/records/sources.h"

/* `kind` and `text` are the result of values_show for the key `stored`. The destination is assumed
 * to have the current contract of the source. */
bool key_copy_is_exact(struct sources *s, const struct values *v, struct slice stored,
                       enum shown kind, struct slice text);

#endif
