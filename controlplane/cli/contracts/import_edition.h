/* Finds the edition under which a channel of an AsyncAPI document is imported: that of its topic
 * if the topic exists, and otherwise the one that a new topic gets. */
#ifndef CLI_IMPORT_EDITION_H
#define CLI_IMPORT_EDITION_H

#include "base/arena.h"
#include "base/map.h"
#include "cli/internal.h"
#include "policy/contract.h"

/* Set `c`, and zero-initialize the rest. */
struct import_edition {
    const struct cli *c;
    int status; /* the exit code after a message, if the cluster could not be asked */
    bool knows_default;
    enum edition of_new_topics;
    struct map known; /* by topic */
    struct arena arena;
};

/* The callback `edition_of` of struct documents; context is a struct import_edition. */
enum edition import_edition_of(void *context, struct slice topic);
void import_edition_free(struct import_edition *e);

#endif
