/* The listeners for Kafka clients: as the configuration has them, and as clients are told. Those
 * with TLS are the front's. */
#ifndef MAIN_LISTENERS_H
#define MAIN_LISTENERS_H

#include "base/json.h"
#include "main/conf_listener.h"
#include "runtime/runtime.h"
#include "tlsproxy/tlsproxy.h"

struct node;

/* One with TLS. */
struct tls_door {
    struct node *node;
    const struct conf_listener *set;
    uint32_t listener; /* broker_visitor.listener */
};

struct doors {
    struct tlsproxy *front; /* owned; NULL: nobody speaks TLS here */
    size_t kafka_n; /* of the front's doors, the first ones; one more may be the admin API's */
    int admin_port; /* of that one; 0: there is none */
    char *certificate_path; /* owned; of tls-certificate, if the admin API uses it; else NULL */
    struct tls_door entrance[CONF_LISTENERS_MAX];
    struct conf_listener set[CONF_LISTENERS_MAX];
    struct runtime_listener listen[CONF_LISTENERS_MAX]; /* those without TLS */
    struct broker_listener told[CONF_LISTENERS_MAX];
    char listen_host[CONF_LISTENERS_MAX][256], told_host[CONF_LISTENERS_MAX][256];
    char first_host[256];         /* of kafka-listen */
    int port[CONF_LISTENERS_MAX]; /* as they listen */
    size_t n;
    char others_told[CONF_LISTENERS_MAX * 300]; /* view_node.listeners */
};

/* That one client takes: with TLS the front has its socket and both ends of a pair. */
uint32_t doors_descriptors(const struct config *c);
/* Makes node.doors and tells the runtime where to listen, and as what. */
int doors_open(struct node *n, struct runtime_config *config, struct err *err);
/* The runtime listens: what clients are told has its ports. */
void doors_opened(struct node *n);
/* The API thread runs, the data thread runs: who comes with TLS is let in. */
void doors_let_in_admin(struct node *n);
void doors_let_in(struct node *n);
/* The admin API listens for itself. False: the front does, or does it too. */
bool doors_admin_is_plain(const struct node *n);
/* What is told of them: in the status, among its alarms, in the metrics. */
void doors_status(const struct node *n, struct json_writer *w);
void doors_alarm(const struct node *n, struct json_writer *w);
void doors_metrics(const struct node *n, struct bytes *out);
void doors_stop(struct node *n); /* nobody new */
void doors_free(struct node *n);

#endif
