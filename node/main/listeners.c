#include "main/listeners.h"

#include "address/address.h"
#include "admin/admin.h"
#include "alarm/table.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/limits.h"
#include "main/node.h"
#include "threads/thread.h"
#include "tlsproxy/limits.h"
#include "usage/connections.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* ---- TLS listeners ---- */

/* An optional certificate replaces the login. If certificates are required, the client must log
 * in as well. */
static bool needs_login(const struct conf_listener *l, bool certified)
{
    return l->logins && !(certified && l->certificates == CERTIFICATES_OPTIONAL);
}

/* Runs on a TLS proxy thread. */
static void enter(void *arg, const struct tlsproxy_client *g)
{
    const struct tls_door *e = arg;
    struct broker_visitor visitor = {.listener = e->listener,
                                     .principal = g->principal,
                                     .login_needed = needs_login(e->set, g->principal.n > 0)};
    runtime_take_client(e->node->runtime, g->fd, g->filter, g->peer, &visitor);
}

static void enter_admin(void *arg, const struct tlsproxy_client *g)
{
    struct node *n = arg;
    admin_take(n->admin, http_client_new(g->fd, 0, g->peer, g->principal));
}

static void enter_events(void *arg, const struct tlsproxy_client *g)
{
    const struct events_listener *l = arg;
    struct http_client *client = http_client_new(g->fd, l->tag, g->peer, g->principal);
    client->filter = g->filter;
    gateway_take(l->node->events_http.gateway, client);
}

bool doors_admin_is_plain(const struct node *n)
{
    return strcmp(n->config.admin_tls, "off") == 0;
}

/* A client that also logs in reauthenticates that way, so it need not reconnect to present its
 * certificate again. */
static int64_t lifetime_ms(const struct config *c, const struct conf_listener *l)
{
    return needs_login(l, true) ? 0 : c->login_lifetime_ms;
}

static const enum tlsproxy_certificates wanted[] = {
    TLSPROXY_CERTIFICATES_NONE, TLSPROXY_CERTIFICATES_OPTIONAL, TLSPROXY_CERTIFICATES_REQUIRED};

static void add_admin(struct node *n, char host[256], struct tlsproxy_listener *out)
{
    const struct config *c = &n->config;
    enum conf_certificates certificates;
    (void)conf_certificates(slice_str(c->admin_certificates),
                            &certificates); /* already validated */
    *out = (struct tlsproxy_listener){.host = host,
                                      .whom = "the admin API",
                                      .use = SOCKETS_ADMIN,
                                      .waits = true,
                                      .plain_too = strcmp(c->admin_tls, "optional") == 0,
                                      .certificates = wanted[certificates],
                                      .lifetime_ms = c->login_lifetime_ms,
                                      .enter = enter_admin,
                                      .arg = n};
    address_split(c->admin_listen, host, &out->port);
}

static size_t add_events(struct node *n, struct tlsproxy_listener door[])
{
    struct events *e = &n->events_http;
    size_t count = 0;
    for (size_t i = 0; i < e->n; i++) {
        e->listener[i] = (struct events_listener){.node = n, .tag = (unsigned)i + 1};
        if (e->set[i].tls)
            door[count++] =
                (struct tlsproxy_listener){.host = e->set[i].host,
                                           .port = e->set[i].port,
                                           .whom = "events over HTTP",
                                           .use = SOCKETS_HTTP,
                                           .direct = true,
                                           .waits = true,
                                           .certificates = wanted[e->set[i].certificates],
                                           .lifetime_ms = n->config.login_lifetime_ms,
                                           .enter = enter_events,
                                           .arg = &e->listener[i]};
    }
    return count;
}

/* Only Kafka clients have to use the advertised host. HTTP clients can use any name of the node. */
static void set_advertised(const struct node *n, const char *advertise, struct tlsproxy_listener *l)
{
    if (!address_split(advertise, l->advertised, &(int){0}))
        (void)snprintf(l->advertised, sizeof l->advertised, "%s",
                       conf_is_any_host(l->host) ? n->kafka_host : l->host);
}

static size_t add_kafka(struct node *n, struct tlsproxy_listener door[], size_t of[])
{
    struct doors *d = n->doors;
    size_t count = 0;
    for (size_t i = 0; i < d->n; i++) {
        if (!d->set[i].tls)
            continue;
        d->entrance[i] = (struct tls_door){n, &d->set[i], (uint32_t)i + 1};
        of[count] = i;
        door[count] = (struct tlsproxy_listener){.host = d->listen_host[i],
                                                 .whom = "Kafka clients",
                                                 .direct = true,
                                                 .awaits_data = true,
                                                 .waits = true,
                                                 .certificates = wanted[d->set[i].certificates],
                                                 .lifetime_ms = lifetime_ms(&n->config, &d->set[i]),
                                                 .enter = enter,
                                                 .arg = &d->entrance[i]};
        address_split(d->set[i].listen, d->listen_host[i], &door[count].port);
        set_advertised(n, d->set[i].advertise, &door[count++]);
    }
    return count;
}

/* Symbolic links are not resolved: they often point to the current version of a certificate. */
static char *absolute(const char *path)
{
    char here[PATH_MAX], whole[PATH_MAX + CONFIG_TEXT_MAX];
    if (*path == '/' || !getcwd(here, sizeof here))
        return mem_strdup(path);
    (void)snprintf(whole, sizeof whole, "%s/%s", here, path);
    return mem_strdup(whole);
}

/* Only a bound: the servers behind the proxy decide who gives way, and must be reached for that. */
static uint32_t connections_max(const struct node *n, const struct runtime_config *config)
{
    int64_t limits = (int64_t)config->max_connections + n->events_http.max_connections;
    return (uint32_t)connections_ceiling(limits) + DESCRIPTORS_ADMIN + TLSPROXY_HANDSHAKES_MAX;
}

static int start_proxy(struct node *n, const struct runtime_config *config, struct err *err)
{
    const struct config *c = &n->config;
    struct doors *d = n->doors;
    struct tlsproxy_listener door[CONF_LISTENERS_MAX + 1 + GATEWAY_LISTENERS_MAX];
    size_t of[CONF_LISTENERS_MAX];
    char admin_host[256];
    bool admin = !doors_admin_is_plain(n);
    d->kafka_n = add_kafka(n, door, of);
    if (admin)
        add_admin(n, admin_host, &door[d->kafka_n]);
    size_t first_events = d->kafka_n + admin;
    d->tls_n = first_events + add_events(n, &door[first_events]);
    if (!d->tls_n)
        return 0;
    struct tlsproxy_config proxy = {.certificate = c->tls_certificate,
                                    .key = c->tls_key,
                                    .password_file = c->tls_key_password_file,
                                    .client_ca = c->tls_client_ca,
                                    .client_crl = c->tls_client_crl,
                                    .rules = c->certificate_principal,
                                    .door = door,
                                    .doors_n = d->tls_n,
                                    .connections_max = connections_max(n, config),
                                    .cores = config->cores};
    int rc = tlsproxy_start(&d->proxy, &proxy, err);
    for (size_t i = 0; i < d->kafka_n && !rc; i++)
        d->port[of[i]] = tlsproxy_port(d->proxy, i);
    for (size_t i = 0; i < n->events_http.n && !rc; i++)
        if (n->events_http.set[i].tls)
            n->events_http.listener[i].tls_port = tlsproxy_port(d->proxy, first_events++);
    if (admin && !rc) {
        d->admin_port = tlsproxy_port(d->proxy, d->kafka_n);
        d->certificate_path = absolute(c->tls_certificate);
    }
    return rc;
}

void doors_let_in_admin(struct node *n)
{
    for (size_t i = n->doors->kafka_n; i < n->doors->tls_n; i++)
        tlsproxy_open(n->doors->proxy, i);
}

void doors_let_in(struct node *n)
{
    for (size_t i = 0; i < n->doors->kafka_n; i++)
        tlsproxy_open(n->doors->proxy, i);
}

void doors_stop(struct node *n)
{
    if (n->doors && n->doors->proxy)
        tlsproxy_stop(n->doors->proxy);
}

void doors_join(struct node *n)
{
    if (n->doors && n->doors->proxy)
        tlsproxy_join(n->doors->proxy);
}

void doors_free(struct node *n)
{
    if (n->doors) {
        tlsproxy_free(n->doors->proxy);
        mem_free(n->doors->certificate_path);
        bytes_free(&n->doors->checked_chain);
        bytes_free(&n->doors->system_root);
    }
    mem_free(n->doors);
}

/* ---- all listeners ---- */

static void open_one(struct doors *d, size_t i, struct runtime_config *config)
{
    const struct conf_listener *l = &d->set[i];
    int port = 0;
    address_split(l->advertise, d->told_host[i], &port);
    d->told[i] = (struct broker_listener){.name = slice_str(l->name),
                                          .host = slice_str(d->told_host[i]),
                                          .port = port,
                                          .logins = l->logins,
                                          .tls = l->tls,
                                          .after_handover = l->after_handover};
    if (l->tls)
        return;
    address_split(l->listen, d->listen_host[i], &port);
    d->listen[config->listeners_n++] = (struct runtime_listener){
        .address = d->listen_host[i],
        .port = port,
        .got = &d->port[i],
        .visitor = {.listener = (uint32_t)i + 1, .login_needed = needs_login(l, false)}};
}

/* Sets up the primary address: kafka-listen, or the first other listener if that is off. `writ
 * status` shows it. */
static void open_first(struct node *n, struct runtime_config *config)
{
    const struct config *c = &n->config;
    struct doors *d = n->doors;
    const char *told = *c->kafka_advertise ? c->kafka_advertise : c->kafka_listen;
    config->kafka_address = NULL;
    if (strcmp(c->kafka_listen, "off") != 0) {
        config->kafka_address = d->first_host;
        address_split(c->kafka_listen, d->first_host, &config->kafka_port);
    } else if (!*c->kafka_advertise) {
        told = d->set[0].advertise;
    }
    address_split(told, n->kafka_host, &n->kafka_port);
    config->broker.after_handover = conf_first_after_handover(c);
    config->broker.advertised_host = slice_str(n->kafka_host);
    config->broker.advertised_port = *c->kafka_advertise ? n->kafka_port : 0; /* 0: bound port */
}

int doors_open(struct node *n, struct runtime_config *config, struct err *err)
{
    struct doors *d = n->doors = MEM_NEW(struct doors);
    int rc = conf_listeners(&n->config, d->set, &d->n, err);
    if (rc)
        return rc;
    open_first(n, config);
    for (size_t i = 0; i < d->n; i++)
        open_one(d, i, config);
    config->listener = d->listen;
    config->broker.listener = d->told;
    config->broker.listeners_n = d->n;
    return start_proxy(n, config, err);
}

void doors_opened(struct node *n)
{
    const struct config *c = &n->config;
    struct doors *d = n->doors;
    for (size_t i = 0, at = 0; i < d->n; i++) {
        if (!d->told[i].port)
            d->told[i].port = d->port[i];
        at += (size_t)snprintf(d->others_told + at, sizeof d->others_told - at, "%s %d %s\n",
                               d->set[i].name, d->told[i].port, d->told_host[i]);
    }
    if (strcmp(c->kafka_listen, "off") == 0)
        n->kafka_port = n->kafka_port ? n->kafka_port : d->told[0].port;
    else if (!*c->kafka_advertise || !n->kafka_port)
        n->kafka_port = runtime_kafka_port(n->runtime);
    address_join(n->kafka_host, n->kafka_port, n->kafka_address, sizeof n->kafka_address);
}

/* ---- status, alarms and metrics ---- */

/* Commands run with --data use these fields to verify the other nodes (apiclient/client.h). */
static void put_certificate(const struct doors *d, struct json_writer *w)
{
    uint8_t digest[TLSPROXY_DIGEST_BYTES];
    struct bytes hex = {0};
    tlsproxy_digest(d->proxy, digest);
    hex_add(&hex, slice_of(digest, sizeof digest));
    json_member_cstr(w, "tls_certificate", d->certificate_path);
    json_member_text(w, "tls_certificate_sha256", bytes_slice(&hex));
    bytes_free(&hex);
}

void doors_status(const struct node *n, struct json_writer *w)
{
    const struct doors *d = n->doors;
    char address[300];
    if (d->certificate_path)
        put_certificate(d, w);
    if (!d->n)
        return;
    json_name(w, "listeners");
    json_begin_array(w);
    for (size_t i = 0; i < d->n; i++) {
        address_join(d->told_host[i], d->told[i].port, address, sizeof address);
        json_begin_object(w);
        json_member_cstr(w, "name", d->set[i].name);
        json_member_cstr(w, "address", address);
        json_member_bool(w, "tls", d->set[i].tls);
        json_member_bool(w, "login", d->set[i].logins != 0);
        json_end_object(w);
    }
    json_end_array(w);
}

void doors_alarm(const struct node *n, struct alarms *out)
{
    const struct config *c = &n->config;
    char problem[TLSPROXY_PROBLEM_BYTES];
    int64_t now_ms = thread_wall_ms(), end_ms, due_ms;
    if (!n->doors->proxy)
        return;
    if (tlsproxy_problem(n->doors->proxy, problem)) {
        if (tlsproxy_is_holding_back(n->doors->proxy))
            ALARM_RAISE(TLS_HELD_BACK, out, problem);
        else
            ALARM_RAISE(TLS_NOT_LOADED, out, problem);
    }
    int64_t begin_ms = tlsproxy_begin_ms(n->doors->proxy);
    if (now_ms < begin_ms)
        ALARM_RAISE(CLIENT_CERTIFICATE_EARLY, out, TIME_TEXT(begin_ms), c->tls_certificate);
    tlsproxy_certificate(n->doors->proxy, &end_ms, &due_ms);
    if (now_ms >= due_ms)
        ALARM_RAISE(CLIENT_CERTIFICATE_ENDS, out, now_ms < end_ms ? "ends" : "has ended",
                    TIME_TEXT(end_ms), c->tls_certificate);
    tlsproxy_lists(n->doors->proxy, &end_ms, &due_ms);
    if (now_ms >= due_ms)
        ALARM_RAISE(REVOCATION_LIST_ENDS, out, now_ms < end_ms ? "ends" : "has ended",
                    TIME_TEXT(end_ms), c->tls_client_crl);
}

void doors_metrics(const struct node *n, struct metric_set *out)
{
    if (n->doors->proxy)
        tlsproxy_metrics(n->doors->proxy, out);
}
