/* Connections on a libuv loop: raw non-blocking sockets, frames in, answers out. It knows
 * frames (4 bytes of length, then that many bytes) and nothing of what is in them.
 *
 * Memory is bounded from the first byte: small frames are copied out of one buffer that all
 * connections of the loop share; a frame's own buffer grows by what came, not by what was promised,
 * and stands on the budget; a connection that finds the budget empty, has too many requests
 * unanswered, or does not read its answers is not read from; the answers in memory of all
 * connections together are bounded too. Deadlines: a frame that was begun must arrive at a least
 * rate, a queue of answers must shrink, an idle connection is closed after a while.
 *
 * Three kinds: clients; other nodes that have come to the replica port; and the replica ports of
 * other nodes, dialled for what the broker sends there. Nodes stand beside the clients: memory of
 * their own, no part in the limits that clients fill, no end for being idle.
 *
 * The functions and the handler belong to one thread, the data thread. Callbacks only enqueue;
 * net_turn sends what was queued. With net_config.threads, network threads read and write the
 * sockets of established connections (split.h). */
#ifndef NET_NET_H
#define NET_NET_H

#include "broker/broker.h"
#include "disk/fdcache.h"
#include "net/budget.h"
#include "net/tls.h"

#include <uv.h>

struct filter;
struct net;

struct net_handler {
    void *arg;
    /* node: PEER_CLIENT, PEER_UNPROVEN, or whose certificate was shown (broker/broker.h). */
    void (*opened)(void *arg, uint64_t conn, int32_t node, struct slice peer,
                   const struct broker_visitor *visitor);
    void (*request)(void *arg, uint64_t conn, struct buf *frame); /* takes the reference */
    void (*closed)(void *arg, uint64_t conn);
    uint32_t (*pending)(void *arg, uint64_t conn); /* unanswered, or BROKER_CONN_PAUSED */
    /* The peer has closed its side, and requests may still follow. May be NULL. */
    void (*hung_up)(void *arg, uint64_t conn);
    /* A client's request has held the thread for so long. NULL: nobody wants to know. */
    void (*took)(void *arg, uint64_t conn, uint64_t took_ns);
    /* Finds bytes of a file range in memory, as store_tail_find does. May be NULL. */
    size_t (*tail)(void *arg, const struct fdcache_file *file, uint64_t position, size_t *size,
                   struct slice *out, size_t out_max);
    /* Used instead with network threads, as store_tail_ref. May be NULL. */
    struct buf_slice (*tail_ref)(void *arg, const struct fdcache_file *file, uint64_t position,
                                 size_t size);
    /* Bring this range into the page cache, then call net_warmed. */
    void (*warm)(void *arg, uint64_t conn, const char *path, uint64_t position, size_t n);
    /* A file that had to be read from the disk is sent from on: this is in the page cache, and what
     * follows may be read ahead. May be NULL. */
    void (*follow)(void *arg, const char *path, uint64_t position, size_t n);
    /* Nobody minds what the kernel reads ahead for who is sent old records, as far as is known
     * since the last warm or follow. May be NULL: somebody does. */
    bool (*idle)(void *arg);
    /* One answer of a node that was dialled; takes the reference. */
    void (*response)(void *arg, int32_t node, struct buf *frame);
    /* More of a response has arrived that began at least PEER_RECEIVING_MS ago. May be NULL. */
    void (*receiving)(void *arg, int32_t node);
    /* All that was sent to the node before this call and has no answer yet gets none. */
    void (*peer_closed)(void *arg, int32_t node);
    /* Asked at the idle timeout, which starts again if this returns true. May be NULL. */
    bool (*in_use)(void *arg, uint64_t conn);
};

struct net_config {
    uint32_t max_connections; /* a bound only: the handler decides who gives way below it */
    uint32_t max_frame_bytes;
    uint32_t max_pending;      /* requests of one connection that wait for answers */
    uint64_t max_out_bytes;    /* answers in memory of all: above, whoever has some waits */
    uint32_t frame_timeout_ms; /* grace before the least rate counts */
    uint32_t idle_timeout_ms;
    uint32_t write_timeout_ms;     /* without any progress */
    uint32_t connect_timeout_ms;   /* to another node; 0: PEER_CONNECT_MS */
    uint32_t handshake_timeout_ms; /* with another node; 0: NET_PROOF_MS */
    struct budget *budget;         /* of clients' requests; borrowed */
    struct budget *replica_budget; /* of what other nodes send; borrowed, may be the same */
    uint32_t answer_max_bytes;     /* of a dialled node */
    struct tls *tls;               /* of connections between nodes; borrowed; NULL: plain */
    int dir_fd;                    /* of the data folder, for file ranges; borrowed */
    unsigned threads; /* network threads, at most CORES_LOOPS_MAX; started on first use */
    /* Called by a network thread for each frame, as broker_inspect. May be NULL. */
    struct batch_notes *(*inspect)(struct slice frame, bool is_response);
};

struct net_stats {
    uint64_t accepted, refused, closed_by_limit, requests, in_bytes, out_bytes, file_bytes;
    uint64_t queued_bytes; /* answers in memory */
    uint64_t warmed_bytes; /* of file ranges that were not in the page cache */
    uint64_t heavy;        /* requests that took long, so that others had to wait (fair.h) */
    uint32_t open, stalled, resting;
    /* Between nodes, both directions; not in the numbers above, except requests and warmed. */
    uint64_t replica_accepted, replica_refused, replica_in_bytes, replica_out_bytes;
    uint64_t handshakes_failed, handshakes_rejected;
    uint64_t peer_dials, peer_failures; /* connections tried; lost, or not made */
    uint32_t replica_open, peer_open;
};

void net_new(struct net **out, uv_loop_t *loop, const struct net_config *config,
             const struct net_handler *handler);
/* address "0.0.0.0" or a name: at all its addresses; port 0 picks a free one. ERR_UNAVAILABLE: it
 * is in use or not there yet. */
int net_listen(struct net *n, const char *address, int port, struct err *err);
/* Further ones; who comes there is that visitor. *got: its port. */
int net_listen_too(struct net *n, const char *address, int port, struct broker_visitor visitor,
                   int *got, struct err *err);
/* The same for other nodes. Without TLS on a loopback address only (ERR_INVALID). */
int net_listen_replicas(struct net *n, const char *address, int port, struct err *err);
int net_port(const struct net *n);
int net_replica_port(const struct net *n);
void net_stop_listening(struct net *n);
/* Takes over a connected socket, as accept does; 0 when there is no room for it, and it is closed.
 * Also takes `filter`, its TLS session, which may be NULL. */
uint64_t net_adopt(struct net *n, int fd, struct filter *filter, struct slice peer,
                   const struct broker_visitor *visitor);
/* Within net_handler.request or .response: what `inspect` returned for the frame, or NULL. */
const struct batch_notes *net_frame_notes(const struct net *n);
/* It has logged in, as it had to (broker_visitor.login_needed). */
void net_admit(struct net *n, uint64_t conn);

/* Queues parts for a connection; the references in them are taken. A connection that has gone eats
 * them. */
void net_send(struct net *n, uint64_t conn, const struct send_part *part, size_t parts_n);
/* Closes after what was queued before has gone. */
void net_close(struct net *n, uint64_t conn, const char *why);
/* Closes at once, and counts the connection as refused. */
void net_refuse(struct net *n, uint64_t conn);
/* Ends the connections that still have to be sent bytes of this file below a position. */
void net_close_readers(struct net *n, const char *path, uint64_t below);
/* Every network thread has done so. Until then, those bytes must stay in the file. */
bool net_readers_closed(const struct net *n);
/* Work for a batch of this connection, of so many bytes and good signatures, has taken so long
 * elsewhere, for nothing: when it was heavy the connection rests like one whose request held the
 * data thread. */
void net_charge(struct net *n, uint64_t conn, uint64_t took_ns, size_t size, size_t signed_n);
/* What kept the connection from being read from is over. */
void net_resume(struct net *n, uint64_t conn);
/* A range that was asked for by `warm` is in the page cache, or cannot be. */
void net_warmed(struct net *n, uint64_t conn);
/* Closes the files from which nothing is being sent: a removed one keeps its space until then. */
void net_close_files(struct net *n);
/* Closes the connections of nodes whose keys are no longer accepted (tls_set_key_check). */
void net_check_node_keys(struct net *n);
bool net_is_node(const struct net *n, uint64_t conn); /* a follower, not a client */
/* Since when the answers that it is being sent have waited for the disk, thread_clock_ns; 0: they
 * have not. A client's patience is for the whole answer, however many ranges that has. */
uint64_t net_cold_since_ns(const struct net *n, uint64_t conn);
/* Sends one request to the replica port of a node, which is dialled if need be. The references in
 * the parts are taken; file ranges are not allowed. answered: one answer will come. An address that
 * is not the connection's makes a new connection; if there were requests without answers,
 * peer_closed is told and this one is lost with them. */
void net_peer_send(struct net *n, int32_t node, struct slice host, int port,
                   const struct send_part *part, size_t parts_n, bool answered);
/* Ends the connection to the node. peer_closed follows, unless something is sent before it. A TLS
 * handshake goes on, without the requests that waited for it. */
void net_peer_close(struct net *n, int32_t node, const char *why);
/* While paused no client is read from or accepted; what is queued still goes out. */
void net_pause(struct net *n, bool paused);
/* For the end: nothing is read from anyone, nodes that were dialled are left, none is dialled. */
void net_halt(struct net *n);
/* Bytes came back to a budget: connections that waited go on. */
void net_budget_returned(struct net *n);
/* Serves requests that were set aside, sends what was queued since the last turn, goes on with
 * connections that had to wait for it, and tells the handler what has closed. looked: the loop has
 * looked at the sockets since the last turn. True: there is more for a next turn, which must come
 * without waiting for the world. */
bool net_turn(struct net *n, bool looked);
/* After the turns and before the loop polls: passes their output to the network threads. True:
 * input from those is waiting, so the loop must not sleep. */
bool net_flush(struct net *n);
/* From any thread: when the longest current turn of a network thread began, by thread_clock_ns.
 * 0: all are waiting for work. */
uint64_t net_busy_since_ns(const struct net *n);
/* Requests wait for the next look at the sockets, which must not wait for anything itself. */
bool net_has_waiting(const struct net *n);
/* Nothing is queued for sending. */
bool net_drained(const struct net *n);

const struct net_stats *net_stats(const struct net *n);
/* Ends the network threads, without calling the handler. Only net_shutdown may follow. */
void net_stop_threads(struct net *n);
/* Closes all; the loop must run once more before net_free. */
void net_shutdown(struct net *n);
void net_free(struct net *n);

#endif
