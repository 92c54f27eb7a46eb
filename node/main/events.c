#include "main/events.h"

#include "address/address.h"
#include "address/sockets.h"
#include "admin/admin.h"
#include "base/check.h"
#include "base/log.h"
#include "clientconfig/merge.h"
#include "main/issuer.h"
#include "main/listeners.h"
#include "main/node.h"

#include <stdio.h>

enum { RESERVE_PART = 4 }; /* of the descriptors, for Kafka clients and for an events listener */

static uint64_t descriptors(const struct config *c, unsigned each)
{
    return (uint64_t)c->events_max_connections * each + 2ULL * GATEWAY_UPSTREAMS_MAX;
}

uint64_t events_descriptors(const struct config *c)
{
    /* A TLS client of the admin listener takes a socket and both ends of a socket pair. */
    return descriptors(c, strcmp(c->admin_tls, "off") != 0 ? 3 : 1);
}

uint32_t events_prepare(struct node *n, uint64_t available, uint32_t kafka_wants)
{
    const struct config *c = &n->config;
    struct events *e = &n->events_http;
    int rc = conf_events(c, e->set, &e->n, NULL);
    ASSERT(rc == 0); /* checked with the configuration */
    uint64_t wanted = events_descriptors(c), part = available / RESERVE_PART;
    uint64_t for_http = !e->n ? 0 : part < wanted ? part : wanted;
    uint32_t kafka =
        available - for_http < kafka_wants ? (uint32_t)(available - for_http) : kafka_wants;
    /* If Kafka clients can have all they want beside the events, all of that is reserved. */
    uint64_t spare = available > wanted ? available - wanted : 0;
    uint64_t for_kafka = spare > part ? spare : part;
    for_kafka = for_kafka < kafka ? for_kafka : kafka;
    sockets_share(available, for_kafka, for_http);
    /* A little more than the descriptors allow, so that the refusal names their limit. */
    uint64_t possible = available - for_kafka, most = possible + SOCKETS_HTTP_LEAST;
    e->max_connections = (uint32_t)c->events_max_connections;
    e->max_connections = most < e->max_connections ? (uint32_t)most : e->max_connections;
    if (e->n && possible < (uint64_t)c->events_max_connections)
        log_event(LOG_WARN, "main", "the process may open too few files for events-max-connections",
                  LOG_I("events_max_connections", c->events_max_connections),
                  LOG_I("accepted", possible),
                  LOG_I("more_files_needed", kafka_wants + descriptors(c, 1) - available),
                  LOG_T("do", "raise the limit (LimitNOFILE= of the unit, ulimit -n)"));
    return kafka;
}

static void on_bearer(void *arg, struct slice token, struct caller *c)
{
    issuer_enter(arg, token, c);
}

static void on_read(void *arg, const struct caller *c, struct slice topic, struct slice request_id)
{
    const struct node *n = arg;
    admin_audit_read(n->admin, c, topic, request_id);
}

static void on_give_back(void *arg, struct http_client *client)
{
    const struct node *n = arg;
    admin_take(n->admin, client);
}

/* A wildcard listener is advertised with the host at which Kafka clients reach the node. */
static void set_url(struct node *n, size_t i)
{
    struct events *e = &n->events_http;
    const struct conf_events *set = &e->set[i];
    char address[280];
    address_join(conf_is_any_host(set->host) ? n->kafka_host : set->host,
                 set->tls ? e->listener[i].tls_port : gateway_port(e->gateway, i), address,
                 sizeof address);
    if (*set->advertise)
        (void)snprintf(e->listener[i].url, sizeof e->listener[i].url, "%s", set->advertise);
    else
        (void)snprintf(e->listener[i].url, sizeof e->listener[i].url, "%s://%s",
                       set->tls ? "https" : "http", address);
    char *told = n->doors->others_told;
    size_t at = strlen(told);
    (void)snprintf(told + at, sizeof n->doors->others_told - at, CONNECT_EVENTS_LINE "%s\n",
                   e->listener[i].url);
}

static void ask_catalogue(void *arg, struct request *request, control_answer done, void *done_arg)
{
    struct node *n = arg;
    control_ask(n->control, request, done, done_arg);
}

int events_open(struct node *n, unsigned cores, struct err *err)
{
    const struct config *c = &n->config;
    const struct link_identity *id = &n->bundle->identity;
    struct events *e = &n->events_http;
    struct runtime_tls tls = {id->ca_cert_pem, id->cert_pem, id->key_pem};
    int rc = conf_link_tokens(c, &e->link_tokens, err);
    if (rc)
        return rc;
    struct gateway_config config = {
        .core = {.node_id = n->folder.node_id,
                 .link_token = e->link_tokens.item,
                 .link_tokens_n = e->link_tokens.n,
                 .lease_checked = n->linked,
                 .is_borrowed = c->borrowed,
                 .login_lifetime_ms = c->login_lifetime_ms,
                 .default_replicas = (int32_t)c->default_replicas,
                 .idempotency_window_ms = c->idempotency_window_ms,
                 .max_connections = e->max_connections,
                 .max_streams_per_principal = (uint32_t)c->events_max_streams},
        .cores = cores,
        .dir_fd = n->folder.dir_fd,
        .free_min_bytes = c->free_space_min_bytes,
        .runtime = n->runtime,
        .ledger = n->ledger,
        .own_token = n->folder.token,
        .admin_sha256 = n->bundle->admin_sha256,
        .trusted_proxies = c->trusted_proxies,
        .tls = c->cluster_tls ? &tls : NULL,
        .listeners_n = e->n,
        .arg = n,
        .bearer = on_bearer,
        .audit_read = on_read,
        .ask_catalogue = ask_catalogue,
        .give_back = on_give_back};
    for (size_t i = 0; i < e->n; i++) {
        const struct conf_events *set = &e->set[i];
        config.listener[i] = (struct gateway_listener){.host = set->tls ? NULL : set->host,
                                                       .port = set->port,
                                                       .anonymous = set->anonymous,
                                                       .origins = set->origins,
                                                       .url = e->listener[i].url,
                                                       .after_handover = set->after_handover};
    }
    rc = gateway_open(&e->gateway, &config, err);
    for (size_t i = 0; i < e->n && !rc; i++)
        set_url(n, i);
    return rc;
}

void events_relay(void *node, const struct relayed_client *client)
{
    const struct node *n = node;
    gateway_relay(n->events_http.gateway, client);
}

bool events_lacks_lease(void *node)
{
    const struct node *n = node;
    return n->linked && !gateway_has_lease(n->events_http.gateway);
}

bool events_has_site_lease(void *node)
{
    const struct node *n = node;
    return gateway_has_site_lease(n->events_http.gateway);
}

void events_status(const struct node *n, struct json_writer *w)
{
    const struct events *e = &n->events_http;
    if (!e->n)
        return;
    json_member_cstr(w, "events", e->listener[0].url);
    json_name(w, "events_listeners");
    json_begin_array(w);
    for (size_t i = 0; i < e->n; i++) {
        json_begin_object(w);
        json_member_cstr(w, "url", e->listener[i].url);
        json_member_bool(w, "anonymous", e->set[i].anonymous);
        json_end_object(w);
    }
    json_end_array(w);
}
