/* A non-blocking socket whose bytes pass through a filter, which is a client's TLS session. It
 * belongs to one thread at a time. It has buffers of its own only while plaintext is unread or
 * ciphertext is unsent. */
#ifndef NET_FILTERED_H
#define NET_FILTERED_H

#include "address/filter.h"

#include <sys/uio.h>

/* Working memory that the sockets of one thread share. Zero-initialize. */
struct filtered_scratch {
    struct bytes input, output;
};

struct filtered {
    struct filter *filter; /* owned */
    int fd;
    struct bytes unread;  /* plaintext; about two TLS records at most */
    struct bytes unsent;  /* ciphertext */
    size_t encoded_bytes; /* of the plaintext whose filtered_send is incomplete */
    size_t excess_bytes;  /* of recent ciphertext, beyond twice its plaintext */
    enum filter_input input;
    bool has_certificate;
    uint64_t expired_ms; /* from this loop time on, the socket is not read; 0: it is */
};

/* Takes the filter. The descriptor remains the caller's. */
struct filtered *filtered_new(struct filter *filter, int fd);
void filtered_free(struct filtered *f); /* ends the output first; NULL is allowed */
void filtered_scratch_free(struct filtered_scratch *scratch);

/* As recvmsg. It can leave bytes in `unread`, which poll does not report. */
ssize_t filtered_receive(struct filtered *f, struct filtered_scratch *scratch,
                         const struct iovec *part, int parts_n);
/* As send, but all or nothing, and for at most NET_FILTER_BYTES. After EAGAIN, call
 * filtered_resume until that returns the size of `plain`. With `has_more`, the last packet waits
 * to be filled by the next call. */
ssize_t filtered_send(struct filtered *f, struct filtered_scratch *scratch, struct slice plain,
                      bool has_more);
ssize_t filtered_resume(struct filtered *f);
/* Tells the peer that nothing more follows, if the socket has room for that. */
void filtered_end(struct filtered *f);

#endif
