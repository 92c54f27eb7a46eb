/* Connections that are split between the data thread and a network thread.
 *
 * Each half is a struct conn with the same ID, in the struct net of its own thread. The socket half
 * reads, writes and keeps the timeouts. The admission half decides when a frame reaches the
 * handler. It outlives the socket half, and frees the descriptor, the TLS session and struct split
 * only after MAIL_ENDED. */
#ifndef NET_SPLIT_H
#define NET_SPLIT_H

#include "net/mailbox.h"
#include "threads/cores.h"

enum split_hold {
    HOLD_NONE,
    HOLD_RESTING, /* in the lane of heavy requests */
    HOLD_FULL,    /* conn_overfull */
};

/* Totals of arrivals. They wrap around. */
struct split_count {
    uint32_t frames, bytes;
};

struct split {
    /* Both halves. One that waits sets its `wants` flag and checks again. The other changes the
     * state, and then posts a message if it finds the flag. */
    _Atomic uint32_t credited_frames, credited_bytes;
    atomic_int hold;
    atomic_bool was_throttled;     /* within NET_THROTTLED_MS */
    _Atomic uint64_t unsent_bytes; /* in memory, including those in a mailbox */
    atomic_bool wants_credit, wants_written;

    /* The socket half */
    struct split_count passed;

    /* The admission half */
    struct net_thread *thread;
    struct arrival *queue; /* owned; waiting from `first` to `n` */
    uint32_t first, n, cap;
    uint64_t throttled_ms;
    struct split_count taken;
    uint64_t taken_ms; /* when one was last taken, or arrived in an empty queue */
    bool ready;        /* in net_threads.ready */
    bool close_posted;
    bool finishing; /* its last request was served in the previous turn */
    bool ended;     /* MAIL_ENDED has arrived */
    bool abandoned; /* it is dead and waits for that */
};

/* What a network thread reports after each turn. */
struct net_report {
    struct net_stats stats;
    uint64_t received; /* messages */
    bool is_drained;
};

struct net_thread {
    /* The data thread */
    bool started;
    pthread_t id;
    struct mail_list down;
    uint64_t posted;         /* messages */
    uint32_t clients, nodes; /* connections */

    /* The network thread */
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t more;
    struct net *net;
    struct mail_list up;
    uint64_t received;
    bool stopping;

    /* Any thread */
    struct mailbox mailbox;
    struct net_report report; /* under the mailbox's lock */
    _Atomic uint64_t busy_ns; /* when its turn began; 0: it polls */
};

/* A loop's connections that wait for memory. */
struct net_pressure {
    _Atomic uint64_t stalled_until_ms; /* UINT64_MAX while there are some */
    _Atomic uint64_t victim_bytes;     /* of the frame that it would drop; 0: none */
};

struct net_threads {
    struct net_thread thread[CORES_LOOPS_MAX];

    /* The data thread */
    uint64_t *ready; /* owned; connections with arrivals that can be served, in order */
    size_t ready_n, ready_cap;
    uint32_t unconfirmed;            /* MAIL_CLOSE_READERS without a response */
    uint64_t retry_ms;               /* no thread is started before then */
    const struct batch_notes *notes; /* of the frame that is being delivered */
    bool stopped;
    struct net_stats total;

    /* Any thread */
    struct mailbox mailbox;                            /* of the data thread */
    struct net_pressure pressure[CORES_LOOPS_MAX + 1]; /* the last is the data thread's */
    _Atomic uint64_t relieved_ms;  /* when a connection was last closed to free memory */
    _Atomic uint64_t unsent_bytes; /* of all split clients */
    atomic_uint to_wake;           /* a bit for each thread that has been posted to */
    atomic_bool disk_is_idle;      /* net_handler.idle */
};

/* ---- split.c: what the halves share ---- */
/* A message to the other half, which is posted at the end of the turn. */
struct mail *split_mail(const struct conn *c, enum mail_kind kind);
/* Responses in memory: of this connection, and of all clients of the node. */
uint64_t split_unsent_bytes(const struct conn *c);
uint64_t split_all_unsent_bytes(const struct net *n);
void split_count_unsent(const struct conn *c, int64_t bytes);
/* The others are for the socket half. */
void split_pass_frame(struct conn *c, struct buf *frame); /* takes the reference */
void split_ask_for_lane(struct conn *c, uint32_t size, int16_t api_key);
uint32_t split_in_transit(const struct conn *c); /* arrivals */
/* Whether a frame of this size must stay in the kernel until all earlier ones have been taken.
 * False for a connection that is not split. */
bool split_is_narrow(const struct conn *c, uint32_t frame_bytes);
/* As conn_overfull. If it returns true, MAIL_CREDIT will follow. */
bool split_lacks_credit(struct conn *c, unsigned share);
/* It waits for the data thread, which is not the client's fault. */
bool split_is_delayed(const struct conn *c);
void split_note_written(const struct conn *c, size_t bytes);

/* ---- admission.c: the admission half ---- */
void admission_push(struct conn *c, struct arrival a);
/* Gives arrivals to the handler or a lane, as conn_read does with a socket. */
void admission_take(struct conn *c);
/* Serves the connections that have arrivals, for at most NET_ROUND_NS. */
void admission_round(struct net *n);
/* Passes on its output, returns credit, and ends it after its last request. */
void admission_turn(struct conn *c);
void admission_discard(struct conn *c); /* the arrivals */

/* ---- net_thread.c: a network thread ---- */
/* False if the system lacks the resources. */
bool net_thread_start(struct net *n, unsigned index);
void net_thread_free(struct net_thread *t); /* after all have been joined */

/* ---- dispatch.c: the network threads, as the data thread uses them ---- */
void dispatch_init(struct net *n);
/* Splits the connection if it is established and at a point where that is possible. */
void dispatch_split(struct conn *c);
void dispatch_receive(struct net *n);
/* These do nothing without network threads. */
void dispatch_broadcast(struct net *n, enum mail_kind kind);
void dispatch_close_readers(struct net *n, const char *path, uint64_t below);
void dispatch_stop(struct net *n); /* when all connections are dead */
void dispatch_free(struct net *n);

#endif
