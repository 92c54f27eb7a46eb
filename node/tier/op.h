/* Operations on the object store, as values. The broker emits them (EFFECT_TIER). A shell executes
 * each once, in any order and many at a time, and returns it (EVENT_TIER_DONE). The broker does
 * the retrying, so the shell's duty is only to end every operation in bounded time. */
#ifndef TIER_OP_H
#define TIER_OP_H

#include "base/buf.h"

enum {
    TIER_NAME_MAX = 256,
    TIER_MESSAGE_MAX = 400,
    TIER_OP_DIGEST_BYTES = 32,
    TIER_LIST_NAMES = 1000, /* in one response */
    TIER_OPS_MAX = 128,     /* that a broker has in flight */
};

enum tier_op_kind {
    TIER_OP_GET,    /* size_bytes at position; a size of 0 only tests that the object exists */
    TIER_OP_PUT,    /* atomic, and durable when it completes; a repetition has the same body */
    TIER_OP_DELETE, /* succeeds if there is no such object */
    TIER_OP_LIST,   /* the objects whose names begin with `name`, which ends in a slash */
    TIER_OP_KINDS,
};

/* After any failure, a PUT or a DELETE may still take effect. */
enum tier_status {
    TIER_OK,
    TIER_MISSING,     /* GET: there is no such object */
    TIER_DAMAGED,     /* GET: the object is too short, or the digest differs */
    TIER_UNAVAILABLE, /* no connection, or a server error */
    TIER_SLOW,        /* the deadline has passed, or the store throttles requests */
    TIER_DENIED,      /* credentials or a permission */
    TIER_FULL,
    TIER_STATUSES,
};

struct tier_op {
    uint64_t id;
    enum tier_op_kind kind;
    /* Relative to the store's prefix. Letters, digits, and "-_./"; no part is empty or begins with
     * a dot, but one may begin with a hyphen. */
    char name[TIER_NAME_MAX];
    char after[TIER_NAME_MAX];            /* LIST: only names above this one; "" for all */
    uint64_t position;                    /* GET */
    uint32_t size_bytes;                  /* GET */
    uint8_t digest[TIER_OP_DIGEST_BYTES]; /* GET: the SHA-256 of the range */
    /* Owned. PUT: the object. GET: the shell stores the range here. LIST: the shell stores up to
     * TIER_LIST_NAMES whole names in byte order, each followed by a newline. */
    struct buf *body;

    /* The result. */
    enum tier_status status;
    char message[TIER_MESSAGE_MAX]; /* after a failure: the cause, for an operator; no secrets */
    bool has_more;                  /* LIST */
};

struct tier_op *tier_op_new(enum tier_op_kind kind, const char *name);
void tier_op_free(struct tier_op *op); /* NULL is allowed */

void tier_op_fail(struct tier_op *op, enum tier_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The shell calls this on each operation before it returns it, on a thread other than the broker's.
 * A GET whose body has the wrong size or digest fails with TIER_DAMAGED. */
void tier_op_verify(struct tier_op *op);

const char *tier_op_kind_name(enum tier_op_kind kind); /* "get", "put", ... */
const char *tier_status_name(enum tier_status status); /* "ok", "missing", ... */

#endif
