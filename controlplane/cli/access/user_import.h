/* writ user import. */
#ifndef CLI_USER_IMPORT_H
#define CLI_USER_IMPORT_H

#include "cli/internal.h"

/* The catalogue's limit, which a dry run must apply to all of its requests together. */
enum { USER_IMPORT_CREDENTIALS_MAX = 20000 };

#endif
