/* The addresses on which this node listens, and those that it advertises. */
#include "main/advertise.h"

#include "address/address.h"
#include "admin/admin.h"
#include "main/listeners.h"
#include "main/node.h"

#include <stdio.h>

/* Returns the address by which other nodes know this one: the latest from the catalogue, or the
 * original from the bundle, or "" if unknown. With peer-advertise the former may be a
 * forwarder's, so the bundle's is preferred. */
static const char *known_address(const struct node *n)
{
    const struct link_bundle *b = n->bundle;
    const char *last = "", *first = "";
    for (size_t i = 0; i < n->peers->n; i++)
        if (n->peers->peer[i].node_id == b->identity.node_id)
            last = n->peers->peer[i].address;
    for (size_t i = 0; i < b->voters_n; i++)
        if (b->voter[i].node_id == b->identity.node_id)
            first = b->voter[i].address;
    return !*last || (*first && *n->config.peer_advertise) ? first : last;
}

bool reach_has_others(const struct node *n)
{
    bool others = n->bundle->voters_n > 1;
    for (size_t i = 0; i < n->peers->n; i++)
        others = others || n->peers->peer[i].node_id != n->bundle->identity.node_id;
    return others;
}

/* Uses the peer-listen setting, or else the address by which other nodes know this one. */
void reach_peer_listen(const struct node *n, char out[300])
{
    *out = 0;
    if (n->linked)
        snprintf(out, 300, "%s", *n->config.peer_listen ? n->config.peer_listen : known_address(n));
}

/* A cluster member must always be reachable by the others, but the address that they know may
 * not belong to this machine. */
int reach_check(const struct node *n, struct err *err)
{
    char host[256];
    int port;
    struct addresses at;
    struct address_doors doors;
    struct err why;
    const char *known = known_address(n);
    if (!n->linked || *n->config.peer_listen)
        return 0;
    if (!address_split(known, host, &port))
        return err_set(err, ERR_INVALID,
                       "peer-listen is missing: node %d belongs to a cluster, and the other nodes "
                       "must reach it (as when it joined)",
                       n->bundle->identity.node_id);
    int rc = address_find(host, 0, &at, &why);
    if (!rc)
        rc = address_listen(&at, 1, &doors, &why);
    if (!rc)
        address_close(&doors);
    return rc ? err_set(err, why.code,
                        "peer-listen is missing, and the address by which the other nodes know "
                        "this one (%s) does not belong to this machine: %s",
                        known, why.msg)
              : 0;
}

void reach_replica_listen(const struct node *n, char host[256], int *port)
{
    char peer[300];
    int unused;
    *host = 0;
    if (*n->config.replica_listen) {
        address_split(n->config.replica_listen, host, port);
    } else if (n->linked) {
        reach_peer_listen(n, peer);
        address_split(peer, host, &unused);
        *port = 0;
    }
}

void reach_set_replica(struct node *n, const char *listen)
{
    if (*n->config.replica_advertise) {
        address_split(n->config.replica_advertise, n->replica_host, &n->replica_port);
    } else {
        snprintf(n->replica_host, sizeof n->replica_host, "%s", listen);
        n->replica_port = 0;
        if (conf_is_any_host(listen)) /* wildcard: use the host of peer-advertise */
            address_split(n->config.peer_advertise, n->replica_host, &(int){0});
    }
    if (!n->replica_port) /* no advertised port: use the listening one */
        n->replica_port = runtime_replica_port(n->runtime);
    address_join(n->replica_host, n->replica_port, n->replica_address, sizeof n->replica_address);
}

static void write_url(const struct node *n, const char *host, int port, char out[300])
{
    const char *scheme = strcmp(n->config.admin_tls, "on") == 0 ? "https://" : "http://";
    size_t length = strlen(scheme);
    memcpy(out, scheme, length + 1);
    address_join(host, port, out + length, 300 - length);
}

/* Sets the admin URLs for remote clients and for local tools. A wildcard listener is advertised
 * with the host at which Kafka clients reach the node. */
void reach_set_admin(struct node *n)
{
    const struct config *c = &n->config;
    char host[256];
    int port = 0;
    address_split(c->admin_listen, host, &port);
    bool all = conf_is_any_host(host);
    port = n->doors->admin_port ? n->doors->admin_port : admin_port(n->admin);
    write_url(n, !all ? host : strchr(host, ':') ? "::1" : "127.0.0.1", port, n->admin_local);
    int told = 0;
    if (*c->admin_advertise)
        address_split(c->admin_advertise, host, &told);
    write_url(n, all && !*c->admin_advertise ? n->kafka_host : host, told ? told : port,
              n->admin_url);
}
