/* Private to the room. Objects and who owns them:
 *
 *   link ── peers ── lane[2] ── dialler, out (our connection to it), in (its connection to us)
 *        └─ connections: all there are, also those that have not proven who they are
 *        └─ calls, answers
 *
 * All of it belongs to the loop's thread. The only thing that nng's threads touch is the queue of
 * finished operations in struct link (io.c). A closed object stays until its operations have come
 * back, and is freed at the end of a turn (link_turn), never inside a callback. */
#ifndef LINK_INTERNAL_H
#define LINK_INTERNAL_H

#include "address/address.h"
#include "link/frame.h"
#include "link/link.h"

#include <nng/nng.h>
#include <nng/supplemental/tls/tls.h>

enum {
    LINK_LANES = 2,
    LINK_ADDRESS = 255, /* besides enum link_kind: where a node is reached, for us only */
    LINK_TICK_MS = 250,
    LINK_PING_TICKS = 2,        /* of rest before a dialled connection is asked whether it lives */
    LINK_PONG_TICKS = 6,        /* without a sign of life: dead. 2 s at most after a cable is cut */
    LINK_IDLE_TICKS = 12,       /* an accepted connection without its pings */
    LINK_HANDSHAKE_TICKS = 8,   /* to prove who it is */
    LINK_REST_TICKS = 40,       /* between the pings of a resting connection */
    LINK_REST_IDLE_TICKS = 120, /* LINK_IDLE_TICKS for it: the dialler must give up first */
    LINK_AWAKE_TICKS = 32,      /* without resting after FRAME_PONG_WAKE: outlasts LINK_TAKEN_MAX */
    LINK_SLOW_MAX_TICKS = 12,   /* of a peer's measured delay, by which timeouts are extended */
    LINK_STALLS_MAX = 3,        /* doublings of the handshake's timeout and of the pause after it */
    LINK_HANDSHAKES_MAX = 8, /* outgoing ones in progress, of those begun within the next limit */
    LINK_HANDSHAKE_FRESH_MS = 1000,
    LINK_STRANGERS_MAX = 16,  /* accepted handshakes beyond one for each lane of each peer */
    LINK_LATE_MS = 5000,      /* after a late tick, the node counts as overloaded this long */
    LINK_DIAL_MS = 700,       /* a new SYN so often, whatever TCP's back-off has come to */
    LINK_DIAL_LONG_MS = 3000, /* each fourth round of a name's addresses: slow networks */
    LINK_SEARCH_MS = 1000,    /* between look-ups of a peer's name, while it is dialled */
    LINK_DIAL_FRESH_MS = 300, /* an attempt that is not given up when the peer shows up */
    LINK_REDIAL_MIN_MS = 50,
    LINK_REDIAL_MAX_MS = 200,   /* when nobody listens there */
    LINK_REDIAL_SLOW_MS = 1000, /* when it refuses us: a handshake costs milliseconds */
    LINK_TAKEN_MAX = 9,         /* refusals running, 3 to 6 s: longer than a dead process can seem
                                 * to live */
    LINK_GRACE_MS = 400,        /* a call waits for a connection so long */
    LINK_GRACE_MORE_MS = 50,    /* and while one is being made */
    LINK_BURY_MS = 100,         /* nng may still be inside a dialler's cancel function */
    LINK_CALLER_MS = 5000,
    LINK_PORT_TRIES = 32,       /* for a free port that is free at all addresses of a name */
    LINK_ACCEPT_PAUSE_MS = 100, /* after accept failed, for want of descriptors say */
    LINK_CONNS_MAX = 2 * LINK_LANES * LINK_PEERS_MAX + 64,
    LINK_ANSWERS_MAX = 8192,          /* received calls that wait for our answer */
    LINK_FAST_QUEUE_BYTES = 8 << 20,  /* to be sent, for each connection; one message is taken */
    LINK_BULK_QUEUE_BYTES = 16 << 20, /* whatever its size when nothing else waits */
    LINK_WAITING_BYTES = 16 << 20,    /* bodies of calls that wait for a connection */
    LINK_READ_BYTES = 16 << 10,       /* a connection's buffer at rest: one TLS record */
    LINK_READ_MAX_BYTES = 256 << 10,  /* and while it is busy, if no message needs more */
    LINK_KEEP_BYTES = 64 << 10,       /* a send buffer that is larger is freed when empty */
};

/* One operation of nng's that is under way at most once; its end is a turn of the loop. */
struct link_io {
    struct link *l;
    nng_aio *aio;
    void (*done)(struct link_io *io); /* on the loop's thread */
    void *owner;
    struct link_io *next; /* in the queue of finished ones */
    bool busy;
};
void link_io_init(struct link_io *io, struct link *l, void (*done)(struct link_io *), void *owner);
void link_io_free(struct link_io *io); /* not busy */
/* Marks it busy; nng's function is called next, with io->aio. */
void link_io_begin(struct link_io *io, nng_duration timeout_ms);

enum conn_state {
    CONN_CHALLENGE, /* dialled: waits for the challenge */
    CONN_WELCOME,   /* dialled: waits for the welcome */
    CONN_HELLO,     /* accepted: waits for the hello */
    CONN_REFUSED,   /* accepted: told so; the other side closes */
    CONN_OPEN,
    CONN_CLOSED, /* waits for its operations, then it is freed */
};

struct peer;
struct conn {
    struct link *l;
    struct conn *next;
    uint64_t id; /* never used again, so that calls and answers can name it */
    nng_stream *stream;
    struct link_io rx, tx;
    enum conn_state state;
    bool dialled;
    enum link_lane lane;
    struct peer *peer; /* dialled: its target; accepted: NULL before its hello is proven */
    char remote[64];
    uint8_t challenge[FRAME_NONCE_BYTES];
    struct frame_hello hello;
    struct frame_session send, receive;
    uint8_t *in; /* received and not yet taken */
    size_t in_n, in_cap;
    size_t read; /* size of the buffer, if no frame needs more */
    size_t need; /* bytes that the frame at the start of `in` needs */
    struct bytes pending, flight;
    bool unsent; /* in the link's list of those with something to send */
    struct conn *next_unsent;
    size_t flight_done;
    unsigned ticks;         /* since the last sign of life */
    unsigned blocked_ticks; /* since the write that is under way began */
    unsigned ping_ticks;    /* since the last ping */
    unsigned awake_ticks;   /* dialled: it does not propose to rest for this many more */
    bool ping_out;
    bool offers_rest; /* dialled: FRAME_PING_REST is the last frame that it has sent */
    bool rests;       /* both ends have agreed on rare pings */
    bool hurried;     /* accepted among too many others, so its handshake gets no extra time */
    bool ended;       /* its socket is closed, but what was received may not have been taken yet */
};

struct lane {
    struct peer *peer;
    enum link_lane lane;
    struct link_io dial;
    nng_stream_dialer *dialer; /* NULL: made at the next attempt */
    struct address dialled;    /* that it is for */
    struct conn *out, *in;
    int64_t dial_at_ms, dialled_ms; /* when next, and when last */
    unsigned attempts, refusals;    /* since it was last open; attempts: over all addresses */
    unsigned stalls;                /* handshakes that took too long since it was last open */
    bool complained;                /* logged once for each outage */
    bool nameless;                  /* it has waited for the first answer to its name */
};

struct peer {
    struct link *l;
    struct peer *next; /* of those removed, which wait for their operations */
    int32_t node_id;
    char address[LINK_ADDRESS_MAX + 1]; /* that is dialled */
    char given[LINK_ADDRESS_MAX + 1];   /* by link_set_peer; it may have told another since */
    struct addresses found;        /* of `address`: the last answer, the one that works first */
    struct address_search *search; /* of its name, under way; NULL: none */
    int64_t search_at_ms;          /* when its name may be looked up again */
    char search_why[160];          /* why the last one had no answer; "": it had */
    uint64_t incarnation;          /* 0: not known yet */
    uint64_t stranger;             /* the last other incarnation that was refused, logged once */
    uint64_t life;                 /* of the process that last connected to this one */
    unsigned slow_ticks;           /* its recent delay in handshakes and pongs */
    bool may_rest;                 /* link_peer.may_rest */
    unsigned taken;                /* FRAME_TAKEN, so many times running */
    uint8_t public[32], key[FRAME_KEY_BYTES];
    nng_tls_config *tls; /* NULL in plain mode */
    struct lane lane[LINK_LANES];
    bool removed;
    bool timed_out; /* the fast lane did, and has not been connected since */
};

struct former {
    int32_t node_id;
    enum link_refusal why;
    uint8_t public[32], key[FRAME_KEY_BYTES];
};

struct call {
    struct call *prev, *next; /* by age */
    uint64_t id;
    int32_t node;
    enum link_lane lane;
    enum link_method method;
    uint64_t conn; /* 0: waits for a connection */
    int64_t deadline_ms, grace_ms, timeout_ms;
    struct bytes body; /* while it waits */
    link_done done;
    void *arg;
    enum err_code code; /* of a failed one */
    char why[128];
};

struct link_answer {
    struct link_answer *prev, *next;
    uint64_t conn, call;
};

struct door {
    nng_stream_listener *listener;
    struct link_io accept;
    int64_t accept_at_ms;
};

struct buried {
    struct buried *next;
    nng_stream_dialer *dialer;
    int64_t due_ms;
};

struct link {
    uv_loop_t *loop;
    const struct link_identity *identity;
    uint64_t life; /* of this process: tells it from another one of the same data folder */
    struct link_hooks hooks;
    bool plain, closing, freed;
    int port;
    char address[LINK_ADDRESS_MAX + 1]; /* as peers are told; "": they are not */

    uv_mutex_t lock; /* over the two below */
    struct link_io *finished, **finished_end;
    uv_async_t async;
    uv_timer_t timer;
    uv_prepare_t prepare; /* runs while `unsent` is not empty */
    uv_timer_cb on_timer;
    uv_prepare_cb on_prepare;
    struct conn *unsent;
    int64_t timer_at_ms, tick_at_ms;
    int64_t late_until_ms; /* LINK_LATE_MS */

    struct door door[ADDRESSES_MAX]; /* one for each address that it listens at */
    size_t doors;
    nng_tls_config *tls; /* of the listeners */

    struct peer *peer[LINK_PEERS_MAX];
    size_t peers;
    struct peer *removed;
    struct former former[LINK_FORMER_MAX];
    size_t formers;
    struct conn *conns;
    size_t conns_n, conns_max, closed_n;
    uint64_t last_conn;
    struct buried *buried;

    struct call *calls, *calls_last; /* under way, by age */
    struct call **call_slot;         /* by id; NULL: free */
    size_t calls_n, call_slots;
    uint64_t call_serial;
    size_t waiting_bytes;
    struct call *failed, **failed_end; /* to be told at the end of the turn */
    struct link_answer *answers;
    size_t answers_n;

    uint32_t own_address; /* link_own_address */
    struct link_stats stats;
    int32_t caller; /* link_unknown_caller */
    int64_t called_ms;
    int64_t complained_ms; /* refusals are logged once a second */
    void (*closed)(void *arg);
    void *closed_arg;
    unsigned handles;
};

/* turn.c */
int64_t link_now(const struct link *l);
void link_wake_at(struct link *l, int64_t when_ms); /* a timer's turn then, or earlier */
void link_wake(struct link *l);                     /* a turn soon */
void link_flush_soon(struct link *l);               /* link_conn_flush before the loop waits */
struct peer *link_peer_find(const struct link *l, int32_t node_id);
void link_complain(struct link *l, const char *remote, int32_t node, const char *why);

/* pace.c: timeouts and rates that adapt to an overload, so that it does not sustain itself. */
void pace_note_tick(struct link *l, int64_t now_ms);
void pace_note_delay(struct peer *p, unsigned ticks); /* of a handshake or a pong */
void pace_note_failed_handshake(const struct conn *dialled);
unsigned pace_timeout_ticks(const struct conn *c); /* of its handshake, or of its silence */
/* Shortens the accepted handshakes if there are more than the peers can account for. */
void pace_hurry_strangers(struct link *l);
size_t pace_free_handshakes(const struct link *l); /* that may begin now */
nng_duration pace_dial_timeout_ms(const struct lane *lane, size_t round);
int64_t pace_pause_ms(const struct lane *lane); /* before the next attempt */

/* resolve.c: the addresses of a peer's name, and which of them is dialled. */
void where_begin(struct peer *p); /* `address` is new: what was found before is of another */
/* That lane's next address; NULL: its name has no answer yet, and is being looked up. */
const struct address *where_next(struct lane *lane);
bool where_more(const struct lane *lane); /* others are left to try before it rests */
/* It has connected from there: better than nothing while its name has no answer. */
void where_heard(struct peer *p, nng_stream *from);
/* An answer has come and is taken. first: there was none before. */
bool where_take(struct peer *p, bool *first);
void where_end(struct peer *p);

/* url.c */
enum { LINK_URL_BYTES = ADDRESS_TEXT_BYTES + 16 };
/* The URL at which nng listens on the address, or connects to it. */
void link_url(const struct link *l, const struct address *at, char out[LINK_URL_BYTES]);

/* tls.c. *out NULL in plain mode. */
int link_tls_listener(struct link *l, nng_tls_config **out, struct err *err);
int link_tls_dialer(struct link *l, int32_t node_id, nng_tls_config **out, struct err *err);

/* peer.c */
void link_peers_tick(struct link *l);              /* dials what is due */
void link_peer_lost(struct conn *c, bool refused); /* a connection of the peer was closed */
/* It has just connected to us: it can be reached, so what still waits for it is dialled now. */
void link_peer_is_there(struct peer *p, const struct conn *from);
/* Where nodes are reached is told over a new connection, and taken from one. */
void link_peer_tell_addresses(struct conn *to);
void link_peer_take_address(struct conn *from, struct slice body);
void link_peer_take_answers(struct link *l); /* where names have new ones */
void link_peer_free_removed(struct link *l);
void link_peer_remove(struct peer *p);
/* Whether the peer may be of this incarnation; pins the first one. */
bool link_peer_accepts(struct peer *p, uint64_t incarnation);

/* conn.c */
/* Takes the stream. peer: dialled; NULL: accepted. */
struct conn *link_conn_new(struct link *l, nng_stream *stream, struct peer *peer,
                           enum link_lane lane);
/* why: for the log; refused: one side did not want the other. */
void link_conn_flush(struct link *l); /* sends what the turn has put */
void link_conn_close(struct conn *c, const char *why, bool refused);
bool link_conn_put(struct conn *c, const struct frame *f); /* false: its queue is full */
void link_conn_send_bytes(struct conn *c, const void *p, size_t n);
void link_conns_tick(struct link *l);
/* Ends the rest of an open connection, so that its state is known within LINK_PONG_TICKS. */
void link_conn_wake(struct conn *c);
/* nng's TLS forgets an end of the stream that it meets while no read is under way: asks the socket.
 * false: it is closed now. */
bool link_conn_check(struct conn *c);
void link_conn_free_closed(struct link *l);
struct conn *link_conn_find(struct link *l, uint64_t id);
size_t link_conn_body_max(const struct conn *c);

/* hello.c: the first three messages of a connection. 0: more bytes are needed; else how many were
 * taken. It may close the connection. */
void link_hello_start(struct conn *c);
size_t link_hello_take(struct conn *c, struct slice in);

/* call.c */
void link_call_answered(struct conn *c, const struct frame *f);
void link_call_received(struct conn *c, const struct frame *f);
void link_call_conn_open(struct conn *c);
void link_call_conn_lost(struct conn *c);
bool link_call_awaits(const struct conn *c); /* a response on it */
void link_call_tick(struct link *l);
void link_call_tell_failed(struct link *l);
void link_call_fail_all(struct link *l, const char *why);
void link_call_free_answers(struct link *l);

#endif
