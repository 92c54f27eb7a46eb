/* writ delete unused: the groups and transactional IDs that a principal has left behind. */
#ifndef CLI_UNUSED_H
#define CLI_UNUSED_H

struct cli;

int cli_delete_unused(struct cli *c);

#endif
