/* The settings that the gateway's core applies. */
#ifndef EVENTS_LOOP_CONFIG_H
#define EVENTS_LOOP_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

/* One value of the setting events-listen. */
struct gateway_listener {
    const char *host;    /* NULL: connections arrive through gateway_take, because they use TLS */
    int port;            /* 0: a free one */
    bool anonymous;      /* requests without a credential are served */
    const char *origins; /* see events/http/origins.h */
};

struct gateway_settings {
    int32_t node_id, default_replicas;
    bool lease_checked;
    bool is_borrowed; /* the temporary node of an offline command, which contacts nobody */
    int64_t login_lifetime_ms, idempotency_window_ms;
    uint32_t max_connections, max_streams_per_principal;
};

#endif
