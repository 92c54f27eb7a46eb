/* Reads the schema of a pydantic model for `writ new topic --from FILE.py:CLASS`. */
#ifndef CLI_CONTRACTS_NEW_TOPIC_MODEL_H
#define CLI_CONTRACTS_NEW_TOPIC_MODEL_H

#include "base/bytes.h"

/* Does the argument have that form, and is there no file of that name? */
bool cli_names_model(const char *from);
/* Runs python3, which imports the file. `contract` is the JSON of the one to update, or empty.
 * Returns 0, or an exit code after a message. */
int cli_read_model(const char *from, struct slice contract, struct bytes *schema);

#endif
