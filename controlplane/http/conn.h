/* One HTTP connection (internal to the room): states, deadlines, one request at a time, one
 * response write in flight. Freed only in its close callback. */
#ifndef HTTP_CONN_H
#define HTTP_CONN_H

#include "address/address.h"
#include "address/filter.h"
#include "http/parse.h"
#include "http/stream.h"

#include <sys/queue.h>

enum http_conn_state {
    HTTP_CONN_IDLE, /* nothing of a request has come */
    HTTP_CONN_HEAD,
    HTTP_CONN_BODY,
    HTTP_CONN_HANDLING, /* the handler has it; reading is paused */
    HTTP_CONN_WRITING,
    HTTP_CONN_STREAMING, /* the response has begun (stream.h) */
    HTTP_CONN_LINGER, /* half-closed: the rest is read and dropped, so that no RST eats the answer
                       */
    HTTP_CONN_CLOSED,
};

/* The current request and response of a server with http_limits.streams. */
struct http_stream {
    void *owner;
    bool reads_body, paused, body_read;
    uint64_t body_left; /* until the limit */
    bool chunked, discards, upgraded, ended, wants_room;
    uint64_t missing; /* of the declared length of the response */
    struct bytes queued;
    size_t chunk_at; /* in `queued`, of the data of the open chunk; 0: none is open */
};

struct http_conn {
    uv_tcp_t tcp;
    uv_write_t write;
    uv_shutdown_t shutdown;
    struct http_server *server; /* borrows */
    struct http_conn *next, *prev;
    uint32_t slot;
    uint32_t generation;
    enum http_conn_state state;
    bool reading, close_after, head_method;
    bool identifying; /* http_limits.identify has the head, and the body is unread */
    bool known;       /* its result for the current request */
    struct http_parser parser;
    struct bytes body;
    struct bytes pending;  /* input read but not parsed: the next pipelined request */
    struct bytes out;      /* the response being written */
    struct filter *filter; /* owned; NULL: none */
    struct bytes wire;     /* the filter's output that is not in `out` yet */
    uint64_t expired_ms;   /* since when the filter is expired; 0: it is not */
    char peer[64];
    char principal[HTTP_PRINCIPAL_MAX + 1]; /* "": none */
    struct bytes path;
    unsigned tag;
    bool has_moved;   /* within its group */
    bool is_placed;   /* it has moved here for its next request */
    bool may_wait;    /* the response may take indefinitely long */
    bool half_closed; /* the client has ended its input */
    struct http_placement placement;
    struct http_place *place; /* owned; NULL without http_limits.admission */
    struct http_stream stream;
    size_t counted_bytes; /* in http_totals.queued_bytes */
    bool marked;
    TAILQ_ENTRY(http_conn) next_marked;
    uint64_t deadline_ms;
    uint64_t progress_ms;
    size_t progress_left;
    uint64_t linger_end_ms;
};

struct http_listener {
    uv_tcp_t tcp;
    unsigned tag;
    struct http_listener *next;
};

struct http_server {
    uv_loop_t *loop;
    struct http_listener *listeners;
    int port;
    uv_timer_t sweep;
    struct http_limits limits;
    http_handler handler;
    void *arg;
    struct http_conn *conns;
    struct http_conn **slot; /* max_connections */
    uint32_t *free_slot;
    uint32_t free_n;
    uint32_t next_generation;
    unsigned conns_n;
    size_t bodies_bytes;
    struct http_totals own_totals;  /* limits.totals, unless it is in a group */
    TAILQ_HEAD(, http_conn) marked; /* for http_server_flush */
    size_t marked_n;
    bool stopping;
    uint64_t stop_deadline_ms;
    unsigned open_handles;
    void (*stopped)(void *arg);
    void *stopped_arg;
    struct bytes decoded; /* read_buf after a filter */
    char read_buf[65536]; /* emptied before the read callback returns */
};

/* NULL: it was closed. The caller sets `peer`, and then calls http_conn_take_place. */
struct http_conn *http_conn_accept(struct http_server *s, struct http_listener *listener);
void http_conn_receive(struct http_conn *c, struct slice in);            /* bytes from the socket */
void http_conn_adopt(struct http_server *s, struct http_client *client); /* takes it */
void http_conn_answer(struct http_conn *c, struct http_response *r);
void http_conn_read_body(struct http_conn *c, bool known);
int http_conn_take(struct http_conn *c, const char *protocol, const char *fields); /* http_take */
void http_conn_close(struct http_conn *c); /* NULL is allowed */
/* Called every sweep with the loop's time. */
void http_conn_check_deadline(struct http_conn *c, uint64_t now_ms);
void http_server_handle_closed(struct http_server *s);
void http_server_start_sweep(struct http_server *s);

/* For stream.c. */
void http_conn_begin_body(struct http_conn *c);
void http_conn_resume_input(struct http_conn *c);
void http_conn_send(struct http_conn *c); /* `out`, which is empty again when it has been sent */
void http_conn_finish_response(struct http_conn *c);

static inline void http_conn_mark(struct http_conn *c)
{
    if (c->marked || c->state == HTTP_CONN_CLOSED)
        return;
    c->marked = true;
    c->server->marked_n++;
    TAILQ_INSERT_TAIL(&c->server->marked, c, next_marked);
}

static inline void http_conn_unmark(struct http_conn *c)
{
    if (!c->marked)
        return;
    c->marked = false;
    c->server->marked_n--;
    TAILQ_REMOVE(&c->server->marked, c, next_marked);
}

/* filter.c, for a connection with a filter. After false, the caller closes the connection. */
bool http_filter_decode(struct http_conn *c, struct slice *in); /* valid until the next call */
bool http_filter_encode(struct http_conn *c);                   /* replaces `out` */
bool http_filter_send_now(struct http_conn *c, struct slice plain);
void http_filter_end(struct http_conn *c); /* what the socket does not accept stays in `wire` */
bool http_filter_check(struct http_conn *c, uint64_t now_ms);
bool http_filter_check_moved(struct http_conn *c);
void http_conn_stop_reading(struct http_conn *c); /* conn.c */

/* admission.c. The first two return another connection that the caller must close, or NULL. */
struct http_conn *http_conn_take_place(struct http_conn *c); /* it is new, or has moved here */
struct http_conn *http_conn_admit(struct http_conn *c, struct slice principal, struct slice host);
struct http_place *http_conn_give_place(struct http_conn *c); /* for a move */
void http_place_free(struct http_place *p);                   /* NULL is allowed */
void http_conn_note_busy(const struct http_conn *c, bool is_busy);
void http_conn_note_leaving(const struct http_conn *c);
bool http_conn_is_displaced(const struct http_conn *c); /* by another thread: it must be closed */
/* Counts a connection that is not moving in the totals. False: the server is full. */
bool http_server_count_in(struct http_server *s);

/* response.c. A negative length is unknown. */
void http_conn_put_head(const struct http_conn *c, const struct http_response *r, int64_t length,
                        struct bytes *out);

#endif
