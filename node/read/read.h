/* writ read: people and programs look into a topic, whatever its format. docs/reference/cli.md has
 * its options, docs/internals/read.md says how it finds the last records. */
#ifndef READ_READ_H
#define READ_READ_H

#include "cli/tool.h"

int read_run(struct cli *c);
/* writ redrive: what a topic has refused is judged once more, and goes into it if it may. */
int redrive_run(struct cli *c);

#endif
