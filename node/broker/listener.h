/* The broker's description of client listeners and of new connections. */
#ifndef BROKER_LISTENER_H
#define BROKER_LISTENER_H

#include "base/slice.h"
#include "catalogue/standby/site.h"
#include "policy/access/caller.h"

/* How clients may log in (SASL), as bits. */
enum login_mechanism {
    LOGIN_PLAIN = 1,
    LOGIN_SCRAM_SHA_256 = 2,
    LOGIN_SCRAM_SHA_512 = 4,
    LOGIN_OAUTHBEARER = 8,
};

/* One entry of the setting `listener`. A node's first listener (kafka-listen) has no entry: it
 * is plaintext and offers no login. */
struct broker_listener {
    struct slice name; /* the same on all nodes; selects the addresses that clients get */
    struct slice host; /* as advertised to clients */
    int32_t port;
    unsigned logins; /* LOGIN_* offered by SaslHandshake; 0: no login */
    bool tls;
    enum after_handover after_handover;
};

enum { BROKER_REQUEST_ID_SIZE = 64 };

/* A new connection (EVENT_CONN_OPEN). All zero means anonymous, on the first listener. */
struct broker_visitor {
    uint32_t listener;      /* 0: the first; else broker_config.listener[listener - 1] */
    struct slice principal; /* from its certificate; SLICE_NULL: none presented */
    bool login_needed;      /* nothing is served before it has logged in */
    /* For a connection that the admin listener hands over: */
    const struct caller *caller; /* as authenticated there; NULL: another listener */
    bool by_gateway;   /* `caller` is an HTTP client of the gateway, and an ordinary client here */
    bool backs_up;     /* may read everything while it may operate the cluster */
    bool beyond_limit; /* exempt from max-connections */
    char request_id[BROKER_REQUEST_ID_SIZE]; /* of the request that opened it; "": unknown */
};

#endif
