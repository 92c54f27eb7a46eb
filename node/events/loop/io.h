/* Everything that the gateway's core needs from its shell. node/gateway implements it with sockets
 * and threads, and the cluster simulator from a seed. Unless stated otherwise, a function is called
 * on the loop's thread, and invokes no callback before it returns. */
#ifndef EVENTS_LOOP_IO_H
#define EVENTS_LOOP_IO_H

#include "base/buf.h"
#include "events/http/exchange.h"
#include "events/loop/scratch.h"

struct catalogue_call;
struct endpoint_response;
struct exchange_state;
struct flows;
struct frames;
struct http_conn;
struct link_token_setting;
struct registry_get;
struct request;
struct result;
struct send_input;
struct send_record;
struct webhook_message;
struct webhook_post;
struct webhook_signature;
struct upstream;

enum upstream_failure {
    UPSTREAM_BROKEN, /* any other cause */
    UPSTREAM_TLS_FAILED,
    UPSTREAM_TOKEN_REJECTED,
};

/* Never called from within a function of the table. Each may close the connection. */
struct upstream_handler {
    void (*opened)(void *arg);
    void (*frame)(void *arg, struct buf *frame); /* without its length; borrowed */
    /* Must close the connection. */
    void (*failed)(void *arg, enum upstream_failure cause, const char *why);
    /* Optional. `data` replaces `frame`, and receives the bytes as they arrive; borrowed. */
    void (*data)(void *arg, struct slice data);
    void (*sent)(void *arg);                   /* nothing is left to send */
    void (*upgraded)(void *arg, int32_t node); /* this node has accepted; `opened` follows */
    void (*partial)(void *arg);                /* more of an incomplete frame has arrived */
};

/* WebSocket framing (RFC 6455). The first two functions finish the exchange if they fail. */
struct frames_io {
    bool (*check_handshake)(struct exchange *x);
    /* Responds 101. `reader` must pass its input to `receive`, which calls on_message; that must
     * not finish the exchange. on_failure reports that are_closed has become true without any
     * input. */
    struct frames *(*open)(struct exchange *x, exchange_reader *reader,
                           void (*on_message)(struct exchange *x, struct slice text),
                           void (*on_failure)(struct exchange *x));
    void (*receive)(struct frames *f, struct slice input);
    void (*send)(struct frames *f, struct slice text);
    void (*ping)(struct frames *f);
    void (*close)(struct frames *f, uint16_t code, const char *reason);
    /* Either side has closed, or the client has broken the protocol. */
    bool (*are_closed)(const struct frames *f);
    void (*free)(struct frames *f);
};

/* `error` says why there is no status. */
typedef void webhook_post_done(void *arg, struct endpoint_response response, const char *error);

/* A broker of another cluster. */
struct foreign_broker {
    struct slice host;
    int32_t port;
    const struct link_tls *tls;
    struct slice key_pem; /* of tls->certificate */
    /* With a token, the address is that of an admin listener of a Writ cluster. The connection is
     * upgraded to the Kafka protocol, and leads to `node`; -1: to the node that responds. */
    struct slice token;
    int32_t node;
};

/* A GET request to the schema registry of a link's source. */
struct registry_request {
    const char *url;
    struct slice fields;          /* header lines, each ending in CRLF */
    struct slice authorities_pem; /* empty: those of the system */
};
/* If the status is 0, `error` says why there is no response. */
typedef void registry_get_done(void *arg, int status, struct slice body, const char *error);

typedef void catalogue_done(void *arg, const struct result *result);

/* What the files or the command of a setting link-token gave. Valid during the callback. */
struct link_token_text {
    const struct err *err; /* NULL: success */
    struct slice token, ca;
};
typedef void link_token_done(void *arg, const struct link_token_text *text);

struct gateway_io {
    /* As the functions of loop.h with these names. */
    int64_t (*now_ms)(const struct gateway *g);
    int64_t (*time_ms)(const struct gateway *g);
    bool (*doubts_time)(const struct gateway *g);
    void (*random)(struct gateway *g, void *out, size_t n);
    void (*work)(struct gateway *g, void (*work)(void *arg), void (*done)(void *arg), void *arg);

    /* As in shared.h. They are not called if the node has one loop. */
    struct {
        void (*lock)(const struct gateway *g);
        void (*unlock)(const struct gateway *g);
        void (*post)(struct gateway *from, struct gateway *to, void (*task)(void *arg), void *arg);
    } loops;

    struct scratch_io scratch;

    /* The rest of the node. */
    bool (*has_lease)(const struct gateway *g);
    struct { /* of a standby; the times are on the clock of the broker's boot_ms */
        int64_t (*now_ms)(const struct gateway *g);
        void (*extend)(struct gateway *g, int64_t until_ms);
        bool (*is_valid)(const struct gateway *g);
    } site_lease;
    bool (*broker_runs)(const struct gateway *g);
    void (*change_catalogue)(struct gateway *g, struct request *request); /* takes it */
    void (*report_flows)(struct gateway *g, struct flows *flows);         /* takes them */
    /* Tells traces of a rejected record that no broker sees. r NULL: records that were not read. */
    void (*note_rejected)(struct gateway *g, const struct send_input *in,
                          const struct send_record *r);
    void (*audit_read)(struct exchange *x, struct slice topic);
    /* Sets the caller and calls exchange_logged_in, or finishes the exchange; now or later. */
    void (*log_in)(struct exchange_state *r, struct slice authorization, struct slice bearer);
    /* May the caller keep its connection? If not, this finishes the exchange. NULL: it may. */
    bool (*admit)(struct exchange_state *r);

    /* `ask` takes the request. `done` runs once, in bounded time, unless the call is cancelled. */
    struct {
        struct catalogue_call *(*ask)(struct gateway *g, struct request *request,
                                      catalogue_done *done, void *arg);
        void (*cancel)(struct catalogue_call *call);
    } catalogue;

    /* A connection to a broker, on behalf of a caller. `send` copies a frame with its length. */
    struct {
        struct upstream *(*open)(struct gateway *g, int32_t node, const struct caller *caller,
                                 const struct upstream_handler *handler, void *arg);
        /* Copies `to`. */
        struct upstream *(*open_foreign)(struct gateway *g, const struct foreign_broker *to,
                                         const struct upstream_handler *handler, void *arg);
        void (*send)(struct upstream *u, struct slice bytes);
        void (*close)(struct upstream *u);
    } upstream;

    /* A client's connection, as in http/stream.h. */
    struct {
        bool (*is_congested)(const struct gateway *g);
        uint64_t (*length)(const struct http_conn *c);
        bool (*will_wait)(struct http_conn *c);
        void (*read)(struct http_conn *c, uint64_t max_bytes);
        void (*pause)(struct http_conn *c, bool paused);
        void (*begin)(struct http_conn *c, const struct http_response *r, int64_t length);
        void (*write)(struct http_conn *c, struct slice bytes);
        bool (*is_writable)(struct http_conn *c);
        void (*end)(struct http_conn *c);
        void (*cut)(struct http_conn *c);
    } http;
    const struct frames_io *frames;

    /* A request to a webhook's endpoint. The message's body is borrowed until the request ends; all
     * else is copied. `done` runs once unless the request is cancelled. */
    struct webhook_post *(*post)(struct gateway *g, const struct webhook *w,
                                 const struct webhook_message *m,
                                 const struct webhook_signature *signature, webhook_post_done *done,
                                 void *arg);
    void (*cancel_post)(struct webhook_post *p);

    /* `done` runs once, before the gateway's services are closed. */
    void (*read_link_token)(struct gateway *g, const struct link_token_setting *setting,
                            link_token_done *done, void *arg);

    /* `get` copies the request. `done` runs once, in bounded time, unless it is cancelled. */
    struct {
        struct registry_get *(*get)(struct gateway *g, const struct registry_request *r,
                                    registry_get_done *done, void *arg);
        void (*cancel)(struct registry_get *get);
    } registry;
};

#endif
