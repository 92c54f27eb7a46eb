/* The inside of the store. Unless a comment says otherwise, only the store's thread uses it. */
#ifndef TIERSTORE_STATE_H
#define TIERSTORE_STATE_H

#include "httpclient/outgoing.h"
#include "objectstore/s3/address.h"
#include "objectstore/s3/keys.h"
#include "objectstore/tier/directory.h"
#include "objectstore/tier/keys_thread.h"
#include "objectstore/tier/names.h"
#include "objectstore/tier/tierstore.h"
#include "threads/inbox.h"
#include "threads/worker.h"

#include <sys/queue.h>

enum { MESSAGE_JOB, MESSAGE_RAN, MESSAGE_KEYS, MESSAGE_STOP };

/* Each has its own threads, so that uploads cannot hold up downloads. */
enum lane_kind { LANE_DOWN, LANE_UP, LANE_OTHER, LANES };

enum job_state {
    JOB_THROTTLED, /* waits for start_ms */
    JOB_QUEUED,    /* waits for a thread of its lane */
    JOB_RUNNING,   /* that thread owns `op` and the digests */
    JOB_UNSIGNED,  /* waits for the first credentials */
    JOB_SENT,      /* `transfer` is in flight */
};

struct job;
typedef void job_step(struct job *j);

struct job {
    TAILQ_ENTRY(job) link;
    struct tierstore *store;
    enum job_state state;
    /* A thread may hang while it works on an operation. It works on this copy, so that the
     * original can return at the deadline. */
    struct tier_op op;
    struct tier_op *original; /* NULL: it has returned */
    tierstore_done *done;
    void *arg;
    int64_t start_ms;
    struct progress progress;
    job_step *run, *then; /* on a thread of the lane; afterwards on the store's */

    /* For a bucket. */
    struct transfer *transfer;
    uint64_t transferred_bytes;
    bool has_md5, sends_md5;
    bool is_object;   /* GET: the response had the marks of a store */
    bool is_checking; /* PUT, DELETE: the request is a GET that tests the outcome */
    struct buf *copy; /* receives its body */
    uint8_t sha256[TIER_OP_DIGEST_BYTES], md5[16];
    struct bytes continuation;
    unsigned pages;
    bool tests_order; /* LIST: the request in flight is that of begin_listing */
    bool scans;       /* LIST: reads all pages, because the store does not sort them */
    struct name_list scanned;
};

struct lane {
    struct tierstore *store;
    struct worker worker; /* of pointers to jobs, each of which finds an idle thread */
    unsigned threads, threads_max, running;
    int64_t progress_ms; /* of any of its jobs; those in its queue wait as long as there is some */
    int64_t free_ns, small_free_ns; /* when the rate allows the next operation */
};

struct bucket {
    struct s3_address address;
    char *credentials_file, *credentials_command, *encryption;
    struct outgoing *client;
    struct keys_thread *keys_thread;
    struct keys_report *keys; /* owned; NULL before the first */
    bool needs_md5;
    enum { ORDER_UNKNOWN, ORDER_SORTED, ORDER_UNSORTED } order; /* of its listings */
};

struct tierstore {
    /* Any thread may use these, the last three under the lock. */
    pthread_mutex_t lock;
    pthread_cond_t executed;
    bool started, stopped;

    pthread_t thread;
    uv_loop_t loop;
    struct inbox inbox;
    uv_timer_t timer;
    TAILQ_HEAD(, job) jobs; /* in order of arrival, until they return */
    struct lane lane[LANES];
    bool hangs; /* a thread was left behind, so nothing may be freed */

    /* Constant. */
    char *location;
    uint64_t rate_bytes;
    int stall_ms;
    bool read_only, for_backup;
    struct bucket *bucket; /* NULL: the store is the directory */
    struct directory directory;
};

#endif
