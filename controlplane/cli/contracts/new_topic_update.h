/* writ new topic -f: gives an existing contract the drafted schema. */
#ifndef CLI_CONTRACTS_NEW_TOPIC_UPDATE_H
#define CLI_CONTRACTS_NEW_TOPIC_UPDATE_H

#include "cli/internal.h"
#include "draft/draft.h"

/* Appends the contract that -f names. Returns 0, or an exit code after a message. */
int new_topic_find_contract(struct cli *c, struct bytes *json);
/* `d` has its name, source and cluster, and receives the todos of the updated contract. Returns 0,
 * or an exit code after a message. */
int new_topic_update(struct cli *c, struct draft *d);

#endif
