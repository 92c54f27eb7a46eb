/* writ erase and writ personal export. */
#ifndef CLI_ERASE_H
#define CLI_ERASE_H

struct cli;

int cli_erase(struct cli *c);
int cli_personal_export(struct cli *c);

#endif
