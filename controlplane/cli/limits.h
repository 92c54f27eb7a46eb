/* Limits of the command line. */
#ifndef CLI_LIMITS_H
#define CLI_LIMITS_H

#include "apiclient/limits.h"
#include "documents/limits.h"

enum {
    CLI_COMMANDS_MAX = 256,
    CLI_ARGUMENTS_MAX = 8,
    CLI_OPTIONS_MAX = 256, /* given on one command line */
    CLI_HEADERS_MAX = 64,  /* --header */
    CLI_FILE_MAX_BYTES = DOCUMENTS_FILE_MAX_BYTES,
    CLI_VALUE_MAX_BYTES = 64 * 1024 * 1024, /* a record's value on standard input */
    CLI_KEY_FILE_MAX_BYTES = 4096,
    CLI_PAGES_MAX = 100000,
    CLI_PAGE_ITEMS = 1000, /* asked for at once: the API's limit */
    CLI_TABLE_ITEMS = 100, /* of a ledger, when nobody says how many */
    CLI_FOLLOW_PAUSE_MS = 500,
    CLI_JOB_PAUSE_MS = 300,
    CLI_JOB_TIMEOUT_MS = 600000, /* default of --timeout */
    CLI_MOVED_MAX_MS = 10000,    /* a 503 to a change of membership is asked again */
    CLI_SILENCE_MAX_MS = 30000,  /* while a cluster looks for a controller */
};

#endif
