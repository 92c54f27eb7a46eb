/* Makes the node of writ dev match its files, also where production would refuse the change: guards
 * are reported and overridden, and a topic that cannot change in place is created again. */
#ifndef MAIN_DEV_APPLY_H
#define MAIN_DEV_APPLY_H

#include "catalogue/development.h"
#include "main/dev/directory.h"
#include "main/dev/files.h"

struct dev_applier {
    const struct cli *c; /* connected to the node as root */
    const struct dev_directory *directory;
    const struct development *development;
    FILE *out;        /* for what has changed; errors go to standard error */
    bool has_applied; /* the first result is only counted */
    struct bytes off; /* owned; dev_request.off, as last reported */
};

enum dev_applied {
    DEV_APPLIED,
    DEV_REFUSED,     /* the reasons have been printed */
    DEV_WOULD_PRUNE, /* nothing was done, because the files lack a document and !may_prune */
};

enum dev_applied dev_apply(struct dev_applier *a, const struct dev_files *files, bool may_prune);

#endif
