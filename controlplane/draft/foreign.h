/* Recognizes files that describe records in a form that `writ new topic` does not read. Taken for
 * a sample, such a file would give a contract for records that are such files. */
#ifndef DRAFT_FOREIGN_H
#define DRAFT_FOREIGN_H

#include "base/bytes.h"

/* `text` is UTF-8, and `path` is "-" for standard input. If the file is recognized, appends what it
 * is, as the rest of a sentence about it, and the command that makes `topic` from it. */
bool draft_foreign_explain(struct slice path, struct slice text, const char *topic,
                           struct bytes *out);

#endif
