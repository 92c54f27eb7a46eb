/* The settings that the gateway's core applies. */
#ifndef EVENTS_LOOP_CONFIG_H
#define EVENTS_LOOP_CONFIG_H

#include "catalogue/standby/site.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One value of the setting events-listen. */
struct gateway_listener {
    const char *host;    /* NULL: connections arrive through gateway_take, because they use TLS */
    int port;            /* 0: a free one */
    bool anonymous;      /* requests without a credential are served */
    const char *origins; /* see events/http/origins.h */
    const char *url;     /* as advertised; it must be filled in before the first view */
    enum after_handover after_handover;
};

/* One value of the setting link-token. */
struct link_token_setting {
    const char *link;
    const char *servers; /* to which the token may be sent, separated by commas */
    const char *ca_file; /* NULL: the system's authorities */
    bool allows_plaintext;
    const char *file, *command; /* one of them is NULL */
};

struct gateway_settings {
    int32_t node_id, default_replicas;
    bool lease_checked;
    bool is_borrowed; /* the temporary node of an offline command, which contacts nobody */
    int64_t login_lifetime_ms, idempotency_window_ms;
    uint32_t max_connections, max_streams_per_principal;
    const struct link_token_setting *link_token; /* borrowed */
    size_t link_tokens_n;
};

#endif
