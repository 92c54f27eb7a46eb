/* writ personal list. */
#ifndef CLI_PERSONAL_H
#define CLI_PERSONAL_H

struct cli;

int cli_personal_list(struct cli *c);

#endif
