/* Limits of the store's shell. Those that an operator can set are in main/conf_table.h. */
#ifndef TIERSTORE_LIMITS_H
#define TIERSTORE_LIMITS_H

enum {
    TIERSTORE_STALL_MS = 10000,       /* without progress */
    TIERSTORE_OPERATION_MS = 600000,  /* with progress */
    TIERSTORE_WATCH_MS = 250,         /* between two checks of these deadlines */
    TIERSTORE_STOP_S = 1,             /* for threads that hang in a system call */
    TIERSTORE_SMALL_BYTES = 64 << 10, /* up to this, an operation overtakes the large ones */
    TIERSTORE_KEYS_MS = 1000,         /* between two looks at the credentials */

    TIERSTORE_REQUESTS = 256,           /* to a bucket: the broker's, and blocking calls */
    TIERSTORE_RESPONSE_BYTES = 8 << 20, /* of a listing or an error */
    TIERSTORE_LIST_PAGES = 100,         /* in a row that contain none of our names */
    TIERSTORE_WHOLE_LIST_PAGES = 100000,
    TIERSTORE_ERROR_BYTES = 1 << 20, /* of an error, where a whole object may have fewer */
    TIERSTORE_HEAD_BYTES = 64,       /* that are enough to recognize a web page */
    TIERSTORE_HASH_THREADS = 4,      /* in each direction, and at most one for each core */

    TIERSTORE_READ_THREADS = 16, /* for a directory, whose latency may be that of a network */
    TIERSTORE_WRITE_THREADS = 8,
    TIERSTORE_OTHER_THREADS = 4,
    TIERSTORE_PIECE_BYTES = 1 << 20, /* of one read or write; each counts as progress */
    TIERSTORE_CREATE_TRIES = 8,      /* while deletions remove the empty directories of a PUT */
    TIERSTORE_STALE_S = 900,         /* the age of a temporary file that no PUT can still use */
    TIERSTORE_CLEAN_MS = 300000,     /* between two searches for such files */
};

#endif
