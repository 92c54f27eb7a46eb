/* A log file inside the data folder: it is opened first, so that it tells of all that follows. */
#ifndef MAIN_LOG_FILE_H
#define MAIN_LOG_FILE_H

#include "main/conf.h"

/* Makes the data folder, and one of the log's own in it, if log-file lies there and they are
 * missing. What cannot be made is told by who needs it. */
void log_place_make(const struct config *c);
/* The entry of the data folder that is the log's; "": it lies elsewhere. */
void log_place_name(const struct config *c, char out[256]);

#endif
