/* The inside of a struct location. Its files call downwards: adapter.c, adapter_overlap.c,
 * adapter_confirm.c, adapter_write.c, adapter_read.c, adapter_request.c. */
#ifndef BACKUP_ADAPTER_H
#define BACKUP_ADAPTER_H

#include "base/map.h"
#include "commands/backup/manifest.h"
#include "tier/op.h"

enum {
    LOCATION_AWAY_MAX_MS = 120000, /* of retries */
    LOCATION_AWAY_REPORTED_MS = 3000,
    LOCATION_PAUSE_FIRST_MS = 200,
    LOCATION_PAUSE_MAX_MS = 3000,

    LOCATION_WRITES_MAX = 32,            /* in flight, with removals */
    LOCATION_WRITE_BYTES = 96 << 20,     /* that they hold; a single one may have more */
    LOCATION_READ_BACK_BYTES = 16 << 10, /* at the start of a file of location_put_later */
    LOCATION_READS_MAX = 32,             /* ahead of the caller */
    LOCATION_READ_BYTES = 96 << 20,      /* that they hold */
    LOCATION_SKIP_BYTES = 4 << 20, /* that the caller may skip without ending the read-ahead */
    LOCATION_REQUESTS_MAX = LOCATION_WRITES_MAX + LOCATION_READS_MAX + 1,
};

enum location_role {
    ROLE_FREE,
    ROLE_AWAITED, /* by location_execute */
    ROLE_WRITE,
    ROLE_READ_BACK, /* the second step of a write */
    ROLE_REMOVAL,
    ROLE_READ_AHEAD,
    ROLE_ABANDONED, /* a read that nobody will use; freed when it returns */
};

struct location_request {
    enum location_role role;
    struct tier_op *op; /* the executor owns it until it has returned */
    bool has_returned;
    char name[FILE_NAME_BYTES];
    uint64_t size_bytes; /* of the file */
    struct buf *data;    /* of a write, until it is confirmed; owned */
    size_t expected;     /* of a read: its index in `expected` */
};

/* The contents of a file at some time. */
struct location_version {
    char sha256[DIGEST_TEXT_BYTES]; /* "": the file does not exist */
    char etag[TIER_ETAG_MAX];
};

struct location_guard {
    const char *name;
    struct location_version known; /* what this process last read or wrote */
};

struct location_expected {
    size_t index;
    uint64_t size_bytes, before_bytes; /* the second is the sum over all earlier files */
    char name[];
};

struct location_written {
    uint8_t first_byte;
    char name[];
};

struct adapter {
    struct location location;
    struct tier_executor *executor;
    char *where; /* owned; for messages */
    bool is_bucket, writes;
    struct location_request request[LOCATION_REQUESTS_MAX]; /* by the ID of the operation */
    struct err failure;         /* of an overlapping write; it is permanent */
    struct err removal_failure; /* of an overlapping removal, until it is returned */

    /* What is known about a bucket. */
    bool is_away; /* the retries ran out, so the next request is tried only once */
    bool is_probed;
    bool is_conditional; /* it honours If-Match */
    bool is_readable;    /* these credentials can read objects, so 403 means "no such object" */
    bool names_missing;  /* it has reported a missing object with one of S3's codes */
    bool has_manifest;
    struct location_guard guard[LOCATION_GUARDS_MAX];
    size_t guards_n;
    struct map written; /* since the last guarded write: name -> struct location_written, owned */

    /* Reading ahead. */
    struct location_expected **expected; /* owned */
    size_t expected_n, expected_cap;
    struct map expected_by_name;
    size_t next_wanted, next_unrequested, window;
};

/* ---- adapter_request.c ---- */

/* Takes the operation. */
struct location_request *location_start(struct adapter *a, enum location_role role,
                                        struct tier_op *op);
/* Blocks until one more request has returned. */
void location_await_any(struct adapter *a);
void location_release(struct location_request *r);
/* Executes the operation once; it remains the caller's. Errors: ERR_NOT_FOUND, ERR_CONFLICT if a
 * condition does not hold, ERR_UNSUPPORTED if the store does not implement the request,
 * ERR_UNAVAILABLE if another attempt may succeed, ERR_DENIED for any other rejection by a bucket,
 * and ERR_IO for one by the file system. */
int location_execute(struct adapter *a, struct tier_op *op, struct err *err);
/* Repeats the attempt while a bucket is unavailable. */
typedef int location_attempt(struct adapter *a, void *arg, struct err *err);
int location_retry(struct adapter *a, location_attempt *attempt, void *arg, struct err *err);

/* ---- adapter_read.c ---- */

struct location_reading {
    const char *name;
    uint64_t most_bytes;
    const char *sha256; /* that the file must have; NULL: any */
    /* The result. */
    struct buf *body; /* the caller frees it; also with ERR_CORRUPT for a wrong digest */
    struct location_version version;
};

struct tier_op *location_new_read(const char *name, uint64_t most_bytes);
/* One attempt each. */
int location_try_read(struct adapter *a, void *reading, struct err *err);
int location_try_version(struct adapter *a, const char *name, struct location_version *out,
                         struct err *err);
/* ERR_UNAVAILABLE if something other than the store may have reported that the operation's object
 * is missing. */
int location_believe_missing(struct adapter *a, const struct tier_op *op, struct err *err);
/* Sets *names (for buf_unref) to the lines of a listing. */
int location_read_names(struct adapter *a, const char *directory, struct buf **names,
                        struct err *err);

/* ---- adapter_write.c ---- */

struct location_guard *location_guard_of(struct adapter *a, const char *name); /* NULL: none */
struct tier_op *location_new_write(const char *name, struct buf *data);
/* These block, and retry. The first does nothing unless it is a writer's first call on a bucket. */
int location_probe(struct adapter *a, struct err *err);
int location_write(struct adapter *a, const char *name, struct buf *data, struct err *err);
int location_delete(struct adapter *a, const char *name, struct err *err);

/* ---- adapter_confirm.c ---- */

void location_note_written(struct adapter *a, const char *name, const struct buf *data);
void location_forget_written(struct adapter *a, const char *name);
void location_forget_all_written(struct adapter *a);
/* After location_flush: fails unless the bucket still has the files that were noted. */
int location_confirm_written(struct adapter *a, struct err *err);

/* ---- adapter_overlap.c ---- */

/* Waits for an overlapping write or removal of this file. */
int location_await_name(struct adapter *a, const char *name, struct err *err);
/* The file, if it was read ahead; otherwise NULL. Also starts further reads. */
struct buf *location_take_expected(struct adapter *a, const char *name);

#endif
