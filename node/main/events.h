/* Connects the gateway, which serves events over HTTP, to the rest of the node. */
#ifndef MAIN_EVENTS_H
#define MAIN_EVENTS_H

#include "base/json.h"
#include "gateway/gateway.h"
#include "main/conf_events.h"
#include "main/conf_link.h"

struct node;

struct events_listener {
    struct node *node;
    unsigned tag; /* http_client.tag */
    int tls_port; /* set by listeners.c */
    char url[300];
};

struct events {
    struct gateway_threads *gateway;
    struct conf_events set[GATEWAY_LISTENERS_MAX];
    struct events_listener listener[GATEWAY_LISTENERS_MAX];
    size_t n;
    uint32_t max_connections;
    struct conf_link_tokens link_tokens;
};

/* The file descriptors that events-max-connections needs. */
uint64_t events_descriptors(const struct config *c);
/* Reads the settings and shares the `available` descriptors between Kafka clients and the gateway
 * (address/sockets.h). Returns the most that Kafka clients can have. */
uint32_t events_prepare(struct node *n, uint64_t available, uint32_t kafka_wants);
/* After the runtime and the TLS listeners. */
int events_open(struct node *n, unsigned cores, struct err *err);
void events_relay(void *node, const struct relayed_client *client); /* admin_hooks.relay_kafka */
bool events_lacks_lease(void *node);                                /* admin_hooks.lacks_lease */
bool events_has_site_lease(void *node);                             /* admin_hooks.has_site_lease */
void events_status(const struct node *n, struct json_writer *w);

#endif
