/* Operations on the object store, as values. The broker emits them (EFFECT_TIER). A shell executes
 * each once, in any order and many at a time, and returns it (EVENT_TIER_DONE). The broker does
 * the retrying, so the shell's duty is only to end every operation in bounded time.
 *
 * Backups use the same operations, through commands/backup/location/location.h. */
#ifndef TIER_OP_H
#define TIER_OP_H

#include "base/buf.h"
#include "base/err.h"

enum {
    TIER_NAME_MAX = 256,    /* of the broker's names */
    TIER_OP_NAME_MAX = 512, /* of any name */
    TIER_ETAG_MAX = 200,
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

/* A PUT whose condition does not hold fails with TIER_DENIED and the cause ERR_CONFLICT. A store
 * may also ignore conditions, as a directory does. */
enum tier_condition {
    TIER_ALWAYS,
    TIER_IF_ABSENT,
    TIER_IF_MATCH, /* the object has the version `etag` */
};

/* The details of a failure, for a caller that words its own messages. All of them are optional. */
struct tier_cause {
    enum err_code error;
    int os_error;                /* an errno value */
    int http_status;             /* of the store's response */
    char code[64];               /* of S3, in that response */
    char text[TIER_MESSAGE_MAX]; /* the store's message, or the reason without the store's name */
};

struct tier_op {
    uint64_t id;
    enum tier_op_kind kind;
    /* Relative to the store's prefix. Letters, digits, and "-_./"; no part is empty or begins with
     * a dot, but one may begin with a hyphen. A backup's names may be any line of text. */
    char name[TIER_OP_NAME_MAX];
    char after[TIER_NAME_MAX];            /* LIST: only names above this one; "" for all */
    uint64_t position;                    /* GET */
    uint32_t size_bytes;                  /* GET */
    uint8_t digest[TIER_OP_DIGEST_BYTES]; /* GET: the SHA-256 of the range */
    uint32_t unverified_bytes;            /* GET: the digest omits so many at the range's start */
    bool is_footer;                       /* GET: the digest is that of an object's footer */
    /* Owned. PUT: the object. GET: the shell stores the range here. LIST: the shell stores up to
     * TIER_LIST_NAMES whole names in byte order, each followed by a newline. */
    struct buf *body;

    /* Only backups use these. */
    /* GET: the whole object, without a digest. One of more than size_bytes fails with TIER_DAMAGED
     * and the cause ERR_LIMIT. LIST: all names at once, in any order. */
    bool is_whole;
    enum tier_condition condition; /* PUT */
    /* PUT: instead of a body, the object that gets `name` as its second name. That fails if the
     * name exists, and always in a bucket. */
    char source[TIER_OP_NAME_MAX];
    /* The shell stores the object's version here after a GET or a PUT; "": the store has none. */
    char etag[TIER_ETAG_MAX];

    /* The result. */
    enum tier_status status;
    char message[TIER_MESSAGE_MAX]; /* after a failure: the cause, for an operator; no secrets */
    struct tier_cause cause;
    uint64_t object_bytes; /* GET with a size of 0: the size of the object */
    bool has_more;         /* LIST */
    bool was_corrected;    /* GET: the stored footer is damaged, but the body is right */
    bool was_read_back;    /* PUT: the shell has read the whole object again, and compared it */
};

struct tier_op *tier_op_new(enum tier_op_kind kind, const char *name);
void tier_op_free(struct tier_op *op); /* NULL is allowed */

void tier_op_fail(struct tier_op *op, enum tier_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Like tier_op_fail, and also sets the cause. */
void tier_op_fail_with(struct tier_op *op, enum tier_status status, enum err_code error,
                       const char *text);
/* The shell calls this on each operation before it returns it, on a thread other than the broker's.
 * A GET whose body has the wrong size or digest fails with TIER_DAMAGED, unless it is a footer
 * that can be corrected. */
void tier_op_verify(struct tier_op *op);

/* Executes operations for a caller that blocks, such as a backup. objectstore/tier/executor.h has
 * the one for real stores, and the simulator has another. */
struct tier_executor {
    /* Takes the operation, and need not wait for it. Any number may be in flight. */
    void (*start)(struct tier_executor *e, struct tier_op *op);
    /* Blocks until any operation in flight has its result and has passed tier_op_verify, and
     * returns it to the caller. At least one must be in flight. */
    struct tier_op *(*next)(struct tier_executor *e);
    /* A monotonic clock, for the pauses between attempts. */
    int64_t (*now_ms)(struct tier_executor *e);
    void (*pause)(struct tier_executor *e, int64_t ms);
    /* Also frees the operations that `next` has not returned. */
    void (*close)(struct tier_executor *e);
};

const char *tier_op_kind_name(enum tier_op_kind kind); /* "get", "put", ... */
const char *tier_status_name(enum tier_status status); /* "ok", "missing", ... */

#endif
