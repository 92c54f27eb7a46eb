/* Limits of the API client. */
#ifndef APICLIENT_LIMITS_H
#define APICLIENT_LIMITS_H

enum {
    CLIENT_ANSWER_MAX_BYTES = 256 * 1024 * 1024,
    CLIENT_ANSWER_HEAD_MAX_BYTES = 64 * 1024,
    CLIENT_CONNECT_TIMEOUT_MS = 5000,  /* and as long to hear that the node lives */
    CLIENT_STEP_MS = 200,              /* between two looks while an answer is waited for */
    CLIENT_ANSWER_TIMEOUT_MS = 300000, /* thousands of documents on a busy machine */
    CLIENT_SERVERS_MAX = 16,           /* in --server and WRIT_SERVER */
};

#endif
