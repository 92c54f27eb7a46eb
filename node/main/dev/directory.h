/* The directory of writ dev. It has the node's data in "node", its object store in "tier", its log,
 * and the file "writ-dev", which marks the directory and lists the documents that came from files.
 */
#ifndef MAIN_DEV_DIRECTORY_H
#define MAIN_DEV_DIRECTORY_H

#include "base/bytes.h"
#include "base/err.h"

enum { DEV_PATH_BYTES = 900 }; /* with a file's name, it fits into a setting */

struct dev_directory {
    char path[DEV_PATH_BYTES]; /* absolute; empty unless it is open */
    bool is_temporary;
    int mark_fd; /* locked */
};

/* `given` NULL: a new temporary directory. Fails if another writ dev uses the directory, or if it
 * has files that writ dev did not create. Call dev_directory_close in any case. */
int dev_directory_open(struct dev_directory *d, const char *given, struct err *err);
void dev_directory_close(struct dev_directory *d); /* removes a temporary one */

/* The list of documents, as lines. */
int dev_directory_load(const struct dev_directory *d, struct bytes *out, struct err *err);
int dev_directory_store(const struct dev_directory *d, struct slice list, struct err *err);

/* For writ serve: fails if the data directory belongs to writ dev. */
int dev_directory_refuse(const char *data, struct err *err);

#endif
