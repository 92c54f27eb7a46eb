/* The inside of net: connections, listeners, the nodes that are dialled, and who is served when. */
#ifndef NET_CONN_H
#define NET_CONN_H

#include "address/address.h"
#include "net/fair.h"
#include "net/filtered.h"
#include "net/limits.h"
#include "net/net.h"

/* Bytes in memory, a file range, or both: a range that is also in the log's tail. */
struct out_part {
    struct buf *buf;           /* owned, or NULL */
    struct fdcache_file *file; /* owned reference, or NULL */
    const uint8_t *p;          /* in buf */
    uint64_t position;         /* in file */
    uint64_t tail_until_ms;    /* with both: when buf is to be released */
    size_t n;
    uint64_t warm_to; /* of a file range: up to here it was in the page cache just now */
};

enum conn_kind {
    CONN_CLIENT,
    CONN_REPLICA, /* accepted on the replica port */
    CONN_DIALLED, /* to the replica port of another node: requests out, answers in */
};

/* See split.h. */
enum conn_half { HALF_BOTH, HALF_SOCKET, HALF_ADMISSION };

struct conn {
    struct net *net;
    struct split *split; /* NULL with HALF_BOTH */
    enum conn_half half;
    enum conn_kind kind;
    const char *why;   /* of a dead one: why; NULL: ordinary */
    int32_t node;      /* PEER_*, or the node at the other end */
    struct peer *peer; /* DIALLED; NULL when the peer has given it up */
    uint64_t id;
    int fd;
    uv_poll_t poll;
    uint8_t armed;   /* events that poll waits for */
    uint8_t head[4]; /* of a frame, as far as it has come */
    uint8_t head_n;
    bool stalled;    /* waits for the budget */
    bool held;       /* not read from: unanswered requests, queued answers, its turn */
    bool blocked;    /* the socket took less than there is */
    bool closing;    /* close when the queue is empty */
    bool warming;    /* a cold range is being read in; nothing is sent until it is there */
    bool draining;   /* our side is shut; input is thrown away until the peer closes */
    bool dead;       /* poll handle is closing; only memory is left */
    bool dirty;      /* on the net's list for the next turn */
    bool greeted;    /* the handler has been told of it */
    bool login;      /* it must log in first: its frames are small, and may be of any form */
    bool requested;  /* REPLICA: its first frame has arrived */
    bool connecting; /* DIALLED: connect is under way */
    bool proving;    /* the TLS handshake is under way */
    bool hung_up;    /* the peer has closed its side */
    bool again;      /* the next turn reads on: bytes have been taken from the socket already */
    struct tls_session *tls;                /* between nodes; owned; NULL: plain */
    struct filtered *filtered;              /* a client's TLS; owned; NULL: plain */
    char *from;                             /* REPLICA, while proving: its address; owned */
    struct conn *older_proof, *newer_proof; /* REPLICA, while proving */
    struct conn *dirty_next;
    struct lane *lane; /* it waits there, and nothing more is taken from it; or NULL */
    struct conn *lane_prev, *lane_next;
    struct buf *waiting; /* whole, in the lane; owned */
    uint32_t turn_aside; /* requests that it may have served at once, being served */

    /* Of split connections */
    bool asks_for_lane; /* for the body of a large request */
    bool at_eof;        /* it has hung up, and all of its input has been read */

    struct buf *frame;       /* being received; owned; n bytes of frame_bytes are there */
    uint32_t frame_bytes;    /* between frames, of the last one */
    uint64_t frame_began_ms; /* loop time */
    uint64_t frame_ended_ms; /* of the last one */
    uint64_t reported_ms;    /* DIALLED: when the handler was last told that a frame is arriving */
    uint64_t stalled_ms;     /* since when the budget has let it read nothing; 0: it does */
    struct buf *rest;        /* read, but more frames than one turn takes; owned */
    size_t rest_at;          /* taken from it */
    uint32_t chunk_bytes;    /* most that one read brings besides the frame being received */
    uint32_t turn_frames;    /* delivered since the last turn */

    struct out_part *out; /* ring */
    uint32_t out_first, out_n, out_cap;
    size_t out_bytes;     /* in memory; ranges of files do not count */
    uint64_t active_ms;   /* last read, or last write progress */
    uint64_t progress_ms; /* last write progress while something is queued */
    uint64_t cold_ns;     /* since when what is queued has waited for the disk; 0: it has not */

    /* Of the other end, for the log. */
    char address[ADDRESS_TEXT_BYTES];
};

/* Connections that wait for their turn. */
struct lane {
    struct conn *first, *last;
};

struct listener;

/* One of the addresses at which a listener is reached. */
struct door {
    struct listener *listener;
    int fd;
    uv_poll_t poll;
};

/* Where connections of one kind come in. */
struct listener {
    struct net *net;
    enum conn_kind kind;
    const char *whom; /* for messages */
    struct door door[ADDRESSES_MAX];
    size_t doors; /* 0: off */
    int port;
    uv_timer_t again;              /* accepts again after the kernel had no room */
    struct broker_visitor visitor; /* who comes here */
};

/* Another node that has been dialled once. What is sent before the connection stands waits here. */
struct peer {
    struct net *net;
    struct peer *next;
    int32_t node;
    char host[PEER_HOST_BYTES];
    int port;
    struct addresses found; /* the last answer to its name; what worked last is first */
    size_t tried;           /* of them, by this dial */
    struct address dialled;
    struct address_search *search; /* of its name, under way; NULL: none */
    uint64_t search_at_ms;         /* when it may be looked up again; UINT64_MAX: it is a number */
    struct conn *conn;             /* being connected, or open */
    bool open;
    struct out_part *waiting; /* owned array */
    uint32_t waiting_n;
    uint32_t unanswered;  /* requests sent or waiting */
    uint64_t deadline_ms; /* of dialling; 0: none */
    bool lost;            /* the handler must be told; what is sent until then is lost too */
    bool dropped;         /* the handler must be told that its own close is done */
    unsigned stalls;      /* handshakes that timed out since the last prompt one */
    bool unreachable;     /* the last attempt failed, and the log knows */
    uint64_t logged_ms;   /* when the log was last told of a loss */
};

/* Loop times that all threads share. */
struct net_times {
    _Atomic uint64_t progress_ms; /* bytes arrived for a large frame that has its whole buffer */
    _Atomic uint64_t refused_logged_ms; /* the last line about a refused frame */
};

/* The connections of one loop. That of a network thread has no handler, files, listeners, peers or
 * lanes. */
struct net {
    struct net_threads *threads; /* NULL: there are none; owned by the data thread */
    struct net_thread *self;     /* NULL on the data thread */
    struct net_times *times;     /* owned by the data thread */
    uv_loop_t *loop;
    struct net_config config;
    struct net_handler handler;
    uv_poll_cb on_ready; /* of each connection */
    struct fdcache files;
    struct net_stats stats;
    uint64_t swept_ms;
    uint32_t resumptions; /* of the connections that wait for memory */

    struct conn **slot; /* by the low bits of the id */
    uint32_t slots_n, slots_cap;
    uint32_t *free_slot;
    uint32_t free_n, free_cap;
    uint64_t next_serial;

    struct listener clients, replicas;
    struct listener further[NET_LISTENERS_MAX]; /* of clients too */
    size_t further_n;
    uint32_t replicas_max;
    bool paused;                              /* clients are not read from */
    bool halted;                              /* nobody is, and no node is dialled */
    struct conn *oldest_proof, *newest_proof; /* accepted connections in the handshake */
    uint32_t proofs_n;
    uint64_t proof_logged_ms; /* the last line about a failed one, and how many had none since */
    uint32_t proofs_unlogged;
    uv_timer_t sweep;
    uv_timer_t certificates;    /* active between the slices of a pass */
    uint32_t certificates_slot; /* where the pass continues */

    struct peer *peers;
    uint32_t peers_n;
    uv_timer_t dialling; /* active while a dial is under way */
    uv_async_t searched; /* a name has an answer */

    struct fair fair;
    uint64_t granted;  /* the connection whose large request is let in; 0: none */
    struct lane heavy; /* lane.c */
    struct lane aside; /* aside.c */
    struct lane rare;
    uv_timer_t lane_timer, rare_timer;
    uint64_t cpu_ns, cpu_at_ms; /* of this thread, at the begin of this turn or a little earlier */

    struct conn *dirty;
    uint64_t *closed; /* ids to tell */
    size_t closed_n, closed_cap;
    uint64_t queued_parts;

    uint8_t *buffer; /* NET_LOOP_BUFFER_BYTES, shared */
    struct filtered_scratch filtering;
};

/* In layers: a file calls those whose sections stand above its own. */

/* ---- conn.c: a connection as such ---- */
uint32_t conn_slot(uint64_t id);
struct conn *conn_find(const struct net *n, uint64_t id); /* NULL: it is dead */
/* Makes a connection of this descriptor. NULL: the kernel has no room, and it is closed. */
struct conn *conn_new(struct net *n, int fd, enum conn_kind kind, int32_t node);
/* Adds a socket half to the loop of a network thread. False: the kernel has no room. */
bool conn_attach(struct net *n, struct conn *c);
/* Small answers at once, dead peers noticed, kernel memory bounded. */
void conn_set_options(int fd, enum conn_kind kind);
/* For a standby or a backup. A connection carries one send buffer in each round trip, so the kernel
 * is left to enlarge that buffer. */
void conn_set_distant_options(int fd);
/* Tells the handler of it. */
void conn_greet(struct conn *c, struct slice peer, const struct broker_visitor *visitor);
/* Turns a connection of the replica listener into that of a client, with a new ID. */
void conn_become_client(struct conn *c, const struct broker_visitor *visitor);
void conn_mark(struct conn *c); /* looked at in the next turn */
void conn_arm(struct conn *c);  /* makes poll wait for what is wanted */
void conn_push(struct conn *c, struct out_part part);
static inline struct out_part *conn_out(struct conn *c, uint32_t i) /* of what is to be sent */
{
    return &c->out[(c->out_first + i) & (c->out_cap - 1)];
}
void out_part_release(const struct out_part *o);
void conn_pop(struct conn *c);
/* before NULL: first. */
void lane_insert(struct lane *l, struct conn *c, struct conn *before);
void lane_leave(struct conn *c); /* its turn has come, or it is dead */
void conn_proof_ended(struct conn *c);
/* From now on it is dead. The next turn tells whoever counted on it, and buries it. `why` must last
 * until then; NULL: ordinary. */
void conn_kill(struct conn *c, const char *why);
/* A frame is larger than its sender may make it. The client is not told, and most come again with
 * the same: so the log says it, once a second. */
void conn_refuse_frame(struct conn *c, uint32_t size, const char *why);
void conn_bury(struct conn *c);

/* ---- proof.c: who is at the other end ---- */
/* The time that an accepted connection gets for its handshake. */
uint64_t conn_proof_timeout_ms(const struct net *n);
/* Whether a connection that is not established yet may exceed its timeout. */
bool conn_is_progressing(const struct conn *c);
/* Begins the handshake. `from` is copied; NULL when dialled. */
void conn_prove(struct conn *c, const char *from);
bool conn_prove_on(struct conn *c); /* true: it is proven */

/* ---- conn_write.c ---- */
/* Sends what the socket takes. */
void conn_write(struct conn *c);

/* ---- peer.c: nodes that are dialled ---- */
/* The dialled connection has been made; it can be written to. */
void peer_connected(struct conn *c);
void peer_proven(struct conn *c);
/* The dialled connection is dead. */
void peer_conn_gone(struct conn *c);
void peer_receiving(const struct conn *c); /* more of a long response has arrived */
/* An answer has come. False: nothing was asked. */
bool peer_answered(struct conn *c);
void peer_tell_lost(struct net *n); /* tells the handler */
void peer_init(struct net *n);
void peer_free_all(struct net *n);

/* ---- lane.c: requests that wait for their turn ---- */
void lane_init(struct net *n);
void lane_note_cpu(struct net *n);
/* A whole request of a client: to the handler, now or when its turn comes. Takes the reference. */
void lane_deliver(struct conn *c, struct buf *frame);
/* The first bytes of such a request have come: perhaps the rest must wait. */
void lane_wait_begun(struct conn *c, uint32_t size, int16_t api_key);
/* If a large request of it was let in, it has come, or never will. */
void lane_arrived(struct conn *c);
/* The request goes to the handler, and what it took is noted. */
void lane_give(struct conn *c, struct buf *frame);
/* A request of it has taken so long: if that was heavy, it rests. */
void lane_charge(struct conn *c, uint64_t took_ns, size_t size, int16_t api_key);

/* ---- conn_read.c ---- */
void conn_read(struct conn *c);
/* Passes on a complete frame, and takes the reference. */
void conn_deliver(struct conn *c, struct buf *frame);
/* After a lane: takes the requests that were read already, before the loop can notice that the peer
 * has closed the connection. */
void conn_read_rest(struct conn *c);
/* Reads on after something was in the way. */
void conn_resume(struct conn *c);
/* The budget that its frames stand on. */
struct budget *conn_budget(struct conn *c);
/* Too much is unanswered or unsent to read on; share 2: half of the limits, to begin again. */
bool conn_overfull(struct conn *c, unsigned share);
/* There is input that poll does not know of. */
bool conn_buffered(const struct conn *c);

/* ---- aside.c: requests other than Produce and Fetch ---- */
/* Serves those that wait, until the slice ends. */
void aside_serve(struct net *n);
/* More of them can be served at once. */
bool aside_is_waiting(const struct net *n);

/* ---- listen.c ---- */
/* No more than there may be of this kind. */
bool listen_is_full(const struct net *n, enum conn_kind kind);
void listen_refuse(struct net *n, enum conn_kind kind, int fd); /* counts it; -1: it has none */
void listen_init(struct listener *l, struct net *n, enum conn_kind kind, const char *whom);
void listen_pause(struct listener *l, bool paused);

/* ---- timeouts.c ---- */
enum { SWEEP_MS = 1000 };
/* Closes connections that hold memory for which others wait. */
void timeouts_relieve_memory(struct net *n, uint64_t now_ms);
void timeouts_sweep(struct net *n, uint64_t now_ms);
/* The socket half has reached the idle timeout. */
void timeouts_close_if_idle(struct conn *c);
/* Tells the other threads whether connections of this loop wait for memory. */
void timeouts_share_stalled(const struct net *n);

/* ---- certificates.c ---- */
void certificates_sweep(struct net *n);

/* ---- loop.c: the connections of one loop, on any thread ---- */
struct net *loop_new(uv_loop_t *loop, const struct net_config *config, struct net_times *times);
void loop_close_timers(struct net *n);
void loop_free(struct net *n);
void loop_on_poll(uv_poll_t *h, int status, int events);
/* The peer has closed its side. What it has sent is still read. */
void loop_note_hangup(struct conn *c);
/* Serves the marked connections that are alive, and ends the others. */
void loop_turn(struct net *n, void (*serve)(struct conn *c));
void loop_serve(struct conn *c); /* writes, and reads on if it had to wait */
/* Frees a dead connection. An admission half first waits for the end of its socket half. */
void loop_bury(struct conn *c);
void loop_kill_all(struct net *n);
void loop_warmed(struct conn *c);
void loop_close_readers(struct net *n, const char *path, uint64_t below);
void loop_resume_stalled(struct net *n);
void loop_rearm(struct net *n); /* after `paused` or `halted` has changed */

#endif
