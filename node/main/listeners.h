/* The listeners for Kafka clients, as configured and as advertised. The TLS proxy handles those
 * that use TLS. */
#ifndef MAIN_LISTENERS_H
#define MAIN_LISTENERS_H

#include "alarm/alarms.h"
#include "base/json.h"
#include "base/metrics.h"
#include "events/loop/limits.h"
#include "main/conf_listener.h"
#include "runtime/runtime.h"
#include "tlsproxy/tlsproxy.h"

struct node;

/* A TLS listener. */
struct tls_door {
    struct node *node;
    const struct conf_listener *set;
    uint32_t listener; /* broker_visitor.listener */
};

struct doors {
    struct tlsproxy *proxy; /* owned; NULL if no listener uses TLS */
    size_t kafka_n;         /* Kafka TLS listeners; the admin API's may follow them */
    size_t tls_n;           /* all of them; the events listeners come last */
    int admin_port;         /* port of the admin API's TLS listener; 0: none */
    char *certificate_path; /* owned; tls-certificate if the admin API uses it, else NULL */
    struct bytes checked_chain, system_root; /* owned; the cache of connection.c */
    struct tls_door entrance[CONF_LISTENERS_MAX];
    struct conf_listener set[CONF_LISTENERS_MAX];
    struct runtime_listener listen[CONF_LISTENERS_MAX]; /* listeners without TLS */
    struct broker_listener told[CONF_LISTENERS_MAX];
    char listen_host[CONF_LISTENERS_MAX][256], told_host[CONF_LISTENERS_MAX][256];
    char first_host[256];         /* host of kafka-listen */
    int port[CONF_LISTENERS_MAX]; /* bound ports */
    size_t n;
    char others_told[(CONF_LISTENERS_MAX + GATEWAY_LISTENERS_MAX) * 320]; /* view_node.listeners */
};

/* Creates node.doors and fills in the runtime's listen and advertised addresses. */
int doors_open(struct node *n, struct runtime_config *config, struct err *err);
/* Call once the runtime is listening, to put the bound ports into the advertised addresses. */
void doors_opened(struct node *n);
/* Start accepting TLS clients. Call these once the API thread and the data thread, respectively,
 * are running. */
void doors_let_in_admin(struct node *n);
void doors_let_in(struct node *n);
/* True if the admin API listens on its own socket; false if the TLS proxy accepts its
 * connections, including any plaintext ones. */
bool doors_admin_is_plain(const struct node *n);
/* Report the listeners in the node's status, alarms and metrics. */
void doors_status(const struct node *n, struct json_writer *w);
void doors_alarm(const struct node *n, struct alarms *out);
void doors_metrics(const struct node *n, struct metric_set *out);
void doors_stop(struct node *n); /* stops accepting TLS clients */
void doors_join(struct node *n); /* no client is passed to a server after this */
void doors_free(struct node *n); /* after the servers, which hold TLS sessions */

#endif
