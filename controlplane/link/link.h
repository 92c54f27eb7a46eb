/* Messages between the nodes of a cluster, over nng: one-way messages, and calls with an answer.
 *
 * Two lanes to each peer, each with a connection of its own: fast (Raft, heartbeats, small calls)
 * and bulk (snapshot chunks, feeds, forwarded HTTP calls), so that nothing urgent waits behind a
 * transfer. Messages of one lane to one peer arrive in order, or not at all: a full or broken lane
 * drops them, which Raft and heartbeats expect and calls learn at once or by their deadline. What
 * waited when a connection broke is thrown away, so no peer ever gets what was meant for its last
 * life.
 *
 * Who speaks: nng's TLS shows that the peer has a certificate of the cluster's authority, but not
 * whose. So each connection starts with both sides proving to have the key of that pair of nodes
 * (X25519 of their link keys), their incarnations and that they mean each other, and each message
 * has a MAC of that connection (BLAKE2b keyed; link/frame.h). What does not fit the peers set by
 * link_set_peer is refused, counted and logged.
 *
 * Each node dials its peers for what it sends; answers come back on the connection of their call.
 *
 * One thread: all functions and callbacks on the loop's. nng's threads only enqueue and wake. Of
 * nng this uses the streams (nng_stream: TCP and TLS) and not the socket patterns: those of 1.5.2
 * cannot leave a half-open connection or give up a dial, replay a dead peer's queue, and stop to
 * listen after a client that hangs up at the wrong moment (docs/internals/raft.md). */
#ifndef LINK_LINK_H
#define LINK_LINK_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"
#include "link/identity.h"

#include <uv.h>

enum {
    LINK_PEERS_MAX = 100,
    LINK_FORMER_MAX = 300,
    LINK_MESSAGE_MAX = 8 << 20,      /* body of one message or answer */
    LINK_FAST_MESSAGE_MAX = 4400000, /* one Raft entry of 4 MiB and its frame */
    LINK_CALLS_MAX = 4096,           /* under way, to all peers together */
    LINK_ADDRESS_MAX = 255,
};

enum link_lane { LINK_FAST, LINK_BULK };

/* What a one-way message is; the number is on the wire. */
enum link_kind {
    LINK_RAFT = 1,       /* raft/wire.h */
    LINK_RAFT_CHUNK = 2, /* a piece of a snapshot */
    LINK_HEARTBEAT = 3,  /* placement/heartbeat.h */
    LINK_HEARTBEAT_ANSWER = 4,
    LINK_MOVED = 5,     /* from the controller: a new version; otherwise: send a heartbeat */
    LINK_GONE = 6,      /* you were removed from the cluster */
    LINK_STOPPING = 16, /* the sender is stopping in order; its broker epoch */
};

/* What is asked for in a call; the number is on the wire. */
enum link_method {
    LINK_REQUEST = 1, /* request_encode -> result_encode: to the controller */
    LINK_FEED = 2,    /* committed entries or the catalogue's image, for observers */
    LINK_HTTP = 3,    /* an admin API call to be answered by that node */
    LINK_REPORT = 4,  /* facts of that node's partitions */
    LINK_AUDIT = 5,   /* audit records of a range */
    LINK_RENEW = 6,   /* a certificate request (PEM) -> the certificate: of the controller */
    LINK_LAG = 7,     /* committed offsets of groups -> how far that node's partitions are */
    LINK_CLOCK = 8,   /* what time it is there: placement/clock.h */
    LINK_LOGS = 9,    /* log lines of the caller, to be kept as copies */
    LINK_USAGE = 16,  /* a cursor -> sizes and traffic of replicas: placement/usage.h */
};

struct link;
struct link_answer; /* what a received call must be answered with, once */

enum link_refusal {
    LINK_OTHER_FOLDER,  /* the peer knows this node with another data folder */
    LINK_OTHER_PROCESS, /* another process of this data folder, or of a copy of it, is connected to
                         * the peer and lives */
    LINK_REPLACED,      /* see link_set_former */
    LINK_REMOVED,
};

struct link_hooks {
    void *arg;
    /* A one-way message; body is borrowed for the call. Any of the hooks may be NULL: messages are
     * then dropped, calls answered ERR_UNAVAILABLE. */
    void (*message)(void *arg, int32_t from, enum link_kind kind, struct slice body);
    /* A call. Give `to` to link_answer, now or later, exactly once. */
    void (*call)(void *arg, int32_t from, enum link_method method, struct slice body,
                 struct link_answer *to);
    /* The fast lane to that peer was connected (again), or lost, also by a timeout. */
    void (*peer)(void *arg, int32_t node, bool connected);
    /* NULL allowed. That node has proven to have its key, but its data folder is another one than
     * link_set_peer said or than was seen first: it is refused until link_set_peer says otherwise.
     * Once for each such folder. */
    void (*stranger)(void *arg, int32_t node, uint64_t incarnation);
    /* NULL allowed. The peer has proven to have its key, and refuses this node for good. */
    void (*refused)(void *arg, int32_t peer, enum link_refusal why);
    /* The peer has closed the fast lane: a hint that its process has ended, not a proof. Comes for
     * each direction, so that it also follows the peer's last message. */
    void (*closed)(void *arg, int32_t node);
    /* NULL allowed. Nothing listens at the peer's address. Comes for each attempt to connect. */
    void (*absent)(void *arg, int32_t node);
};

struct link_config {
    const struct link_identity *identity; /* borrowed for the link's life */
    const char *listen; /* "host:port", all addresses of a name; port 0 picks a free one */
    bool plain;         /* without TLS: loopback tests only */
    struct link_hooks hooks;
};

/* Errors: ERR_UNAVAILABLE (the address is in use or not there yet, its name has no answer), ERR_IO
 * (cannot listen; the message names address and reason), ERR_INVALID (certificates, or plain on an
 * address that is not loopback). */
int link_open(struct link **out, uv_loop_t *loop, const struct link_config *config,
              struct err *err);
int link_port(const struct link *l);
/* Where others reach this node, "host:port" (copied): told to each peer as soon as it is connected,
 * with the addresses of others that this node has reached, so that a node which comes back at
 * another one is dialled there. */
void link_set_address(struct link *l, const char *address);
/* Ends: calls under way are answered ERR_UNAVAILABLE to their callers, peer() does not come any
 * more; closed(arg) comes from the loop when no callback will come any more, and *l is free then.
 * Received calls may still be answered until then (nobody hears it) and are freed with *l. */
void link_close(struct link *l, void (*closed)(void *arg), void *arg);

struct link_peer {
    int32_t node_id;
    const char *address;  /* "host:port"; may change (then it is dialled anew) */
    uint64_t incarnation; /* of its data folder; 0: not known yet: the first that proves to have the
                           * key is taken (the first start of a cluster) */
    uint8_t key[32];      /* its X25519 public key */
    /* The fast lane is pinged rarely while it is unused, so link_connected may be ten seconds out
     * of date. The bulk lane always behaves so. */
    bool may_rest;
};
/* Adds or changes a peer: dials it. The same again changes nothing, also when the peer itself has
 * told another address since; incarnation 0 leaves the one that was seen first; a new address, key
 * or incarnation closes its connections and dials anew.
 * ERR_LIMIT; ERR_INVALID: this node itself, not an address, not a key. */
int link_set_peer(struct link *l, const struct link_peer *p, struct err *err);
/* The key of a data folder that was a node and never will be again: whoever comes with it is told
 * why (LINK_REPLACED, LINK_REMOVED). The same again changes nothing; more than LINK_FORMER_MAX are
 * not told. */
void link_set_former(struct link *l, int32_t node_id, const uint8_t key[32], enum link_refusal why);
/* Its messages are dropped from now on, and nothing is sent. */
void link_remove_peer(struct link *l, int32_t node_id);

/* false: dropped (unknown peer, not connected, lane full, too large). */
bool link_send(struct link *l, int32_t to, enum link_lane lane, enum link_kind kind,
               struct slice body);

/* For a thread whose loop will not run again: starts writing what is queued. Call it repeatedly,
 * because a connection has one write at a time. It calls no hook. */
void link_flush(struct link *l);

/* code ERR_OK and the answer's body (borrowed), or the error (the peer's own, or ERR_UNAVAILABLE
 * when no answer came in time, the connection broke, or there is none for 400 ms; ERR_LIMIT: too
 * large) with a sentence in body. After ERR_UNAVAILABLE the call may have been carried out. Called
 * once, never from inside link_call. */
typedef void (*link_done)(void *arg, enum err_code code, struct slice body);
void link_call(struct link *l, int32_t to, enum link_lane lane, enum link_method method,
               struct slice body, int64_t timeout_ms, link_done done, void *arg);
/* Answers a received call and frees `to`. With an error code, body is a sentence. */
void link_answer(struct link *l, struct link_answer *to, enum err_code code, struct slice body);

struct link_stats {
    uint64_t sent[2], sent_bytes[2], dropped[2], received, received_bytes; /* by lane */
    uint64_t refused;    /* connections: wrong certificate, key, MAC, receiver or form, or: */
    uint64_t unfinished; /* those of `refused` that timed out, were closed or met a limit */
    uint64_t strangers;  /* connections: right key, other data folder */
    uint64_t calls, calls_failed;
    uint64_t pings, dials;
    uint32_t peers, connected;
};
void link_stats(const struct link *l, struct link_stats *out);
bool link_connected(const struct link *l, int32_t node_id);
bool link_hears(const struct link *l, int32_t node_id); /* that node is connected to this one */
/* A node that knows this data folder and is not known here has tried to connect in the last
 * seconds: its number, else -1. Its word only, for a message to people. */
int32_t link_unknown_caller(const struct link *l);
/* A digest of the IP address from which this node first reached a peer; 0: it has reached none. */
uint32_t link_own_address(const struct link *l);
/* That peer's incarnation as set or seen first; 0: not known yet, or no such peer. */
uint64_t link_incarnation(const struct link *l, int32_t node_id);

/* The node has another certificate, or trusts other authorities: connections that begin from now on
 * go by it. The key is the one that it had. From any thread; false: they do not fit together. */
bool link_renewed(const struct link_identity *id);

#endif
