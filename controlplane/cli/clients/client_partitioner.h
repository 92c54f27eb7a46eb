/* The partitioner that writ client-config puts into the settings. */
#ifndef CLI_CLIENT_PARTITIONER_H
#define CLI_CLIENT_PARTITIONER_H

#include "policy/contract.h"

struct cli;

/* Finds the one that the topics of --topic state, which may be none. Returns 0, or an exit code
 * after printing why these topics cannot share the settings. */
int client_partitioner_find(const struct cli *c, bool is_for_jvm, enum contract_partitioner *out);

#endif
