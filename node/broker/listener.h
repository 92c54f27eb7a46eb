/* What the broker knows of the listeners by which clients come, and of who comes. */
#ifndef BROKER_LISTENER_H
#define BROKER_LISTENER_H

#include "base/slice.h"
#include "policy/caller.h"

/* How clients may log in (SASL), as bits. */
enum login_mechanism {
    LOGIN_PLAIN = 1,
    LOGIN_SCRAM_SHA_256 = 2,
    LOGIN_SCRAM_SHA_512 = 4,
    LOGIN_OAUTHBEARER = 8,
};

/* One of the setting `listener`. The first listener of a node (kafka-listen) has none: it is plain
 * and offers no login. */
struct broker_listener {
    struct slice name; /* the same on all nodes: clients are told its address of each of them */
    struct slice host; /* as clients are told */
    int32_t port;
    unsigned logins; /* LOGIN_*: what SaslHandshake offers; 0: nobody logs in */
    bool tls;
};

/* Who has come (EVENT_CONN_OPEN). All zero: anonymous, by the first listener. */
struct broker_visitor {
    uint32_t listener;      /* 0: the first; else broker_config.listener[listener - 1] */
    struct slice principal; /* that its certificate stands for; SLICE_NULL: it has shown none */
    bool login_needed;      /* nothing is served before it has logged in */
    /* Of a connection that the admin listener hands over: */
    const struct caller
        *caller;       /* who has authenticated there; NULL: it came by another listener */
    bool backs_up;     /* it reads everything, as long as it may operate the cluster */
    bool beyond_limit; /* max-connections does not keep it out */
};

#endif
