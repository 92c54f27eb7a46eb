/* Support for a log file inside the data directory. The log is opened first, so that it covers
 * the rest of startup. */
#ifndef MAIN_LOG_FILE_H
#define MAIN_LOG_FILE_H

#include "main/conf.h"

/* If log-file is in the data directory, creates that directory and the log's subdirectory as
 * needed. Failures are reported later, by the code that needs the directory. */
void log_place_make(const struct config *c);
/* Gets the name of the data directory's entry that holds the log, or "" if the log is elsewhere. */
void log_place_name(const struct config *c, char out[256]);

#endif
