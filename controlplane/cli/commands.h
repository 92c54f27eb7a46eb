/* The table of commands, in the sections that `writ --help` shows. Dispatch, help, completion, the
 * manual page and docs/reference/cli.md all follow from it.
 *
 * A summary is a lowercase imperative phrase. In a description, a line that starts with two spaces
 * is an example and is printed as it is; other lines are wrapped to the width of the terminal. */
#ifndef CLI_COMMANDS_H
#define CLI_COMMANDS_H

#include "cli/internal.h"

/* Each section declares its handlers with this type, and tests/layer checks their definitions. */
typedef int cli_handler(struct cli *c);

struct cli_section {
    const char *title;
    const struct cli_command *commands;
    size_t n;
    const struct cli_command *builtin; /* listed first; main() runs them. Ends with a NULL path. */
};

extern const struct cli_section cli_contracts, cli_records, cli_consumers, cli_access, cli_cluster,
    cli_backup, cli_links, cli_personal, cli_contexts;
extern const struct cli_section *const cli_sections[]; /* ends with NULL */

/* clang-format off */
#define END_OF_OPTIONS {NULL, 0, NULL, NULL}
/* For the commands that can read the data directory of a stopped node. */
#define TIER_OPTIONS \
    {"tier-store", 0, "STORE", "with --data of a stopped node: also read its tier from here"}, \
    {"tier-endpoint", 0, "URL", "for that store, as in the node's settings"}, \
    {"tier-region", 0, "REGION", "likewise"}, \
    {"tier-credentials-file", 0, "FILE", "likewise"}, \
    {"tier-credentials-command", 0, "CMD", "likewise"}, \
    {"tier-addressing", 0, "STYLE", "likewise"}, \
    {"tier-encryption", 0, "KEY", "likewise"}
/* For the commands that use a backup's location. */
#define S3_OPTIONS \
    {"s3-credentials-command", 0, "CMD", "for s3://: a command that prints keys, like credential_process"}, \
    {"s3-addressing", 0, "STYLE", "for s3://: path, or virtual to name the bucket in the host"}, \
    {"s3-encryption", 0, "KEY", "for s3://: encrypt uploads with AES256, aws:kms or a KMS key"}
#define CLI_SECTION(title, rows, builtin) {title, rows, sizeof(rows) / sizeof((rows)[0]), builtin}
/* clang-format on */

#endif
