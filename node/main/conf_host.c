#include "main/conf_host.h"

#include "address/address.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "identity/secret_file.h"
#include "main/conf_key.h"
#include "main/conf_parts.h"
#include "os/resources.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/utsname.h>

enum {
    FORMATION_PORT = 9592,
    ADDRESS_BYTES = 256,
    DEFAULTS_NEED_MIB = 1024, /* the default budgets, the rest of the node and some page cache */
    CONNECTION_BYTES = 8 << 10,
    TLS_CONNECTION_BYTES = 48 << 10,
};

struct conf_host conf_this_host(void)
{
    struct conf_host host = {.variable = getenv,
                             .memory_limit_bytes = resources_limits("").memory_bytes};
    struct utsname system;
    if (uname(&system) == 0)
        (void)snprintf(host.name, sizeof host.name, "%s", system.nodename);
    return host;
}

const struct conf_key *conf_key_named(const char *key)
{
    const struct conf_key *k = conf_keys;
    while (k->key == NULL || strcmp(k->key, key) != 0)
        k++;
    return k;
}

static bool is_given(const struct config *c, const char *key)
{
    return c->given[conf_key_named(key) - conf_keys];
}

bool conf_next_item(const char **rest, const char *separators, struct slice *out)
{
    while (**rest != '\0' && (**rest == ' ' || strchr(separators, **rest) != NULL))
        (*rest)++;
    *out = slice_of(*rest, strcspn(*rest, separators));
    *rest += out->n;
    while (out->n > 0 && out->p[out->n - 1] == ' ')
        out->n--;
    return out->n > 0;
}

/* ---- The named nodes ---- */

static bool parse_name(struct slice item, struct discovery_address *out)
{
    char text[ADDRESS_BYTES + 8];
    if (item.n >= ADDRESS_BYTES - 8 || slice_find(item, '/') != NULL)
        return false;
    (void)snprintf(text, sizeof text, "%.*s", SLICE_FMT(item));
    if (slice_find(item, ':') == NULL || item.p[item.n - 1] == ']')
        (void)snprintf(text, sizeof text, "%.*s:%d", SLICE_FMT(item), FORMATION_PORT);
    return address_split(text, out->host, &out->port) && out->port != 0 &&
           !conf_is_any_host(out->host);
}

static int parse_names(const struct config *c, struct discovery_config *out, struct err *err)
{
    const char *rest = c->cluster_nodes;
    out->named_n = 0;
    for (struct slice item; conf_next_item(&rest, ", \n", &item); out->named_n++) {
        if (out->named_n == FORMATION_NODES_MAX)
            return err_set(err, ERR_INVALID, "cluster-nodes: more than %d names",
                           FORMATION_NODES_MAX);
        struct discovery_address *a = &out->named[out->named_n];
        if (!parse_name(item, a))
            return err_set(err, ERR_INVALID, "cluster-nodes: \"%.*s\" is not HOST or HOST:PORT",
                           SLICE_FMT(item));
        for (size_t i = 0; i < out->named_n; i++)
            if (strcasecmp(out->named[i].host, a->host) == 0 && out->named[i].port == a->port)
                return err_set(err, ERR_INVALID, "cluster-nodes: %.*s appears twice",
                               SLICE_FMT(item));
    }
    return out->named_n > 0 ? 0 : err_set(err, ERR_INVALID, "cluster-nodes: there is no name");
}

/* ---- The node's ID ---- */

static int take_ordinal(struct config *c, const char *host, struct err *err)
{
    size_t end = strcspn(host, "."), start = end;
    while (start > 0 && isdigit((unsigned char)host[start - 1]))
        start--;
    if (start == end || end - start > 6 || start == 0 || host[start - 1] != '-')
        return err_set(err, ERR_INVALID,
                       "node-from-hostname: the host name %s does not end in a hyphen and a number",
                       host);
    c->node = strtol(host + start, NULL, 10) + 1;
    return 0;
}

/* Is one name the other, or the other with a domain? */
static bool is_same_host(const char *a, const char *b)
{
    size_t n = strlen(a) < strlen(b) ? strlen(a) : strlen(b);
    return n > 0 && strncasecmp(a, b, n) == 0 && (a[n] == b[n] || a[n] == '.' || b[n] == '.');
}

static void find_own_position(struct config *c, const struct discovery_config *d, const char *host)
{
    size_t matches = 0, position = 0;
    for (size_t i = 0; i < d->named_n; i++) {
        if (is_same_host(d->named[i].host, host)) {
            matches++;
            position = i;
        }
    }
    if (matches == 1)
        c->node = (int64_t)position + 1;
}

static int take_from_names(struct config *c, const char *host, struct err *err)
{
    struct discovery_config *d = MEM_NEW(struct discovery_config);
    int rc = parse_names(c, d, err), port = FORMATION_PORT;
    if (rc == 0 && c->node == 0)
        find_own_position(c, d, *c->advertise_host != '\0' ? c->advertise_host : host);
    if (rc == 0 && c->node > 0 && (size_t)c->node <= d->named_n) {
        const struct discovery_address *own = &d->named[c->node - 1];
        port = own->port;
        if (*c->advertise_host == '\0')
            (void)snprintf(c->advertise_host, sizeof c->advertise_host, "%s", own->host);
    }
    if (*c->formation_listen == '\0') {
        char at[ADDRESS_BYTES] = "*";
        if (*c->peer_listen != '\0')
            (void)address_split(c->peer_listen, at, &(int){0});
        address_join(at, port, c->formation_listen, sizeof c->formation_listen);
    }
    mem_free(d);
    return rc;
}

/* ---- Listeners ---- */

static void advertise(const struct config *c, const char *key, int default_port,
                      char listen[ADDRESS_BYTES], char advertised[ADDRESS_BYTES])
{
    char host[ADDRESS_BYTES];
    int port = 0;
    if (default_port != 0 && (!is_given(c, key) || *listen == '\0'))
        address_join("*", default_port, listen, ADDRESS_BYTES);
    if (*advertised == '\0' && address_split(listen, host, &port) && conf_is_any_host(host))
        address_join(c->advertise_host, port, advertised, ADDRESS_BYTES);
}

static int take_advertise_host(struct config *c, struct err *err)
{
    bool has_peers = *c->cluster_nodes != '\0' || *c->join != '\0';
    const char *colon = strchr(c->advertise_host, ':');
    if (strpbrk(c->advertise_host, "/[] ") != NULL || conf_is_any_host(c->advertise_host) ||
        (colon != NULL && strchr(colon + 1, ':') == NULL))
        return err_set(err, ERR_INVALID,
                       "advertise-host: \"%s\" is not a host name or address without a port",
                       c->advertise_host);
    advertise(c, "kafka-listen", 9092, c->kafka_listen, c->kafka_advertise);
    advertise(c, "admin-listen", 9192, c->admin_listen, c->admin_advertise);
    advertise(c, "peer-listen", has_peers ? 9292 : 0, c->peer_listen, c->peer_advertise);
    advertise(c, "replica-listen", has_peers ? 9392 : 0, c->replica_listen, c->replica_advertise);
    return 0;
}

/* ---- Memory ---- */

static void scale(const struct config *c, const char *key, int64_t limit_mib, int64_t least,
                  int64_t *budget)
{
    int64_t scaled = *budget / DEFAULTS_NEED_MIB * limit_mib;
    if (least < conf_key_named(key)->least)
        least = conf_key_named(key)->least;
    if (!is_given(c, key) && least < *budget)
        *budget = scaled > least ? scaled : least;
}

static void fit_memory(struct config *c, int64_t limit_bytes)
{
    int64_t mib = limit_bytes >> 20;
    c->memory_limit_bytes = limit_bytes;
    if (!c->memory_from_cgroup || limit_bytes == 0 || mib >= DEFAULTS_NEED_MIB)
        return;
    scale(c, "memory", mib, 2 * c->request_max_bytes, &c->memory_bytes);
    scale(c, "replay-memory", mib, 0, &c->replay_memory_bytes);
    scale(c, "once-memory", mib, 0, &c->once_memory_bytes);
    scale(c, "compaction-memory", mib, 0, &c->compaction_memory_bytes);
    scale(c, "tier-cache", mib, 0, &c->tier_cache_bytes);
}

static void fit_tier_cache(struct config *c)
{
    int64_t most = max_i64(c->memory_bytes / 4, conf_key_named("tier-cache")->least);
    if (is_given(c, "memory") && !is_given(c, "tier-cache"))
        c->tier_cache_bytes = min_i64(c->tier_cache_bytes, most);
}

static struct memory_setting setting(const struct config *c, const char *key, int64_t bytes)
{
    return (struct memory_setting){bytes, is_given(c, key)};
}

struct memory_settings conf_memory_settings(const struct config *c)
{
    int64_t each = strstr(c->listener, " tls=on") ? TLS_CONNECTION_BYTES : CONNECTION_BYTES;
    return (struct memory_settings){
        .requests = setting(c, "memory", c->memory_bytes),
        .compaction = setting(c, "compaction-memory", c->compaction_memory_bytes),
        .tier_cache = setting(c, "tier-cache", *c->tier_store ? c->tier_cache_bytes : 0),
        .request_max_bytes = c->request_max_bytes,
        .connection_bytes = is_given(c, "max-connections") ? 0 : each};
}

/* Lowers the defaults at the start, so that the doctor and the log have those in force. */
static void fit_memory_limit(struct config *c)
{
    if (c->memory_total_bytes == 0)
        return;
    struct memory_settings s = conf_memory_settings(c);
    struct memory_plan plan = memory_divide(&s, c->memory_total_bytes, 0);
    c->memory_bytes = plan.requests_bytes;
    c->max_connections = min_i64(c->max_connections, plan.connections_n);
}

int conf_check_memory(const struct config *c, struct err *err)
{
    struct memory_settings s = conf_memory_settings(c);
    int64_t least = memory_least_total(&s);
    if (c->memory_total_bytes == 0 || c->memory_total_bytes >= least)
        return 0;
    return err_set(err, ERR_INVALID,
                   "memory-limit must be at least %lldMiB with these settings; raise it, or lower "
                   "request-max%s%s%s",
                   (long long)(least >> 20), s.requests.is_given ? " or memory" : "",
                   s.compaction.is_given ? " or compaction-memory" : "",
                   s.tier_cache.is_given && s.tier_cache.bytes ? " or tier-cache" : "");
}

void conf_memory_warnings(const struct config *c, struct bytes *out)
{
    if (c->memory_total_bytes == 0)
        return;
    if (c->memory_limit_bytes > 0 && c->memory_total_bytes > c->memory_limit_bytes)
        bytes_printf(out, "memory-limit: it exceeds the limit of the cgroup, %lldMiB\n",
                     (long long)(c->memory_limit_bytes >> 20));
    struct memory_settings s = conf_memory_settings(c);
    struct memory_plan plan = memory_divide(&s, c->memory_total_bytes, 0);
    int64_t state = memory_state_ceiling(&plan, 0);
    const struct {
        const char *key;
        int64_t bytes;
    } table[] = {{"replay-memory", c->replay_memory_bytes},
                 {"once-memory", c->once_memory_bytes},
                 {"group-memory", c->group_memory_bytes}};
    for (size_t i = 0; i < sizeof table / sizeof *table; i++)
        if (is_given(c, table[i].key) && table[i].bytes > state)
            bytes_printf(out,
                         "%s: it cannot be reached, because memory-limit leaves less than %lldMiB "
                         "for the state of clients\n",
                         table[i].key, (long long)(state >> 20) + 1);
}

int conf_derive(struct config *c, const struct conf_host *host, struct err *err)
{
    int rc = 0;
    if (c->node == 0 && c->node_from_hostname)
        rc = take_ordinal(c, host->name, err);
    if (rc == 0 && *c->cluster_nodes != '\0')
        rc = take_from_names(c, host->name, err);
    if (rc == 0 && *c->advertise_host != '\0')
        rc = take_advertise_host(c, err);
    fit_memory(c, host->memory_limit_bytes);
    fit_tier_cache(c);
    fit_memory_limit(c);
    return rc;
}

/* ---- Formation ---- */

static const char *peer_address(const struct config *c)
{
    return *c->peer_advertise != '\0' ? c->peer_advertise : c->peer_listen;
}

int conf_check_formation(const struct config *c, struct err *err)
{
    char host[ADDRESS_BYTES];
    int port = 0;
    if (strcmp(c->form_cluster, "on") != 0 && strcmp(c->form_cluster, "off") != 0 &&
        strcmp(c->form_cluster, "restore") != 0 && strcmp(c->form_cluster, "standby") != 0)
        return err_set(err, ERR_INVALID, "form-cluster: \"%s\" is not on, off, restore or standby",
                       c->form_cluster);
    if ((*c->cluster_nodes == '\0') != (*c->cluster_secret_file == '\0'))
        return err_set(err, ERR_INVALID,
                       "cluster-nodes and cluster-secret-file must be set together");
    if (*c->cluster_nodes == '\0')
        return strcmp(c->form_cluster, "on") == 0
                   ? 0
                   : err_set(err, ERR_INVALID, "form-cluster needs cluster-nodes");
    if (*c->bundle != '\0' || *c->join != '\0' || c->new_cluster)
        return err_set(err, ERR_INVALID,
                       "cluster-nodes cannot be combined with bundle, join or new-cluster");
    if (c->initial_voters % 2 == 0)
        return err_set(err, ERR_INVALID, "initial-voters must be 1, 3, 5 or 7");
    if (c->node == 0)
        return err_set(err, ERR_INVALID,
                       "cluster-nodes: this host's name does not identify one of the names; set "
                       "node or node-from-hostname");
    if (!address_split(peer_address(c), host, &port) || port == 0 || conf_is_any_host(host))
        return err_set(err, ERR_INVALID,
                       "cluster-nodes: the other nodes need this node's address; set "
                       "advertise-host, or peer-listen with a port");
    return 0;
}

void conf_discovery(const struct config *c, struct discovery_config *out)
{
    struct err err;
    (void)parse_names(c, out, &err);
    (void)address_split(c->formation_listen, out->listen.host, &out->listen.port);
    out->voters_n = formation_voters(out->named_n, (size_t)c->initial_voters);
    out->node = (int32_t)c->node;
    out->data = c->data;
    out->secret_file = c->cluster_secret_file;
    out->peer_address = peer_address(c);
    out->cluster_id = c->cluster_id;
    out->may_form = *c->cluster_id == '\0' && strcmp(c->form_cluster, "off") != 0;
    out->await_restore = strcmp(c->form_cluster, "restore") == 0;
    out->is_standby = strcmp(c->form_cluster, "standby") == 0;
    conf_production(c, out);
    out->refusal = (struct err){0};
    if (out->may_form && conf_check_closed(c, c->form_production, &out->refusal) != 0)
        out->may_form = false;
}

void conf_secret_warnings(const struct config *c, struct bytes *out)
{
    uint8_t secret[FORMATION_KEY_BYTES];
    struct err err;
    if (*c->cluster_secret_file != '\0' &&
        secret_file_key(c->cluster_secret_file, secret, &err) != 0)
        bytes_printf(out, "%s\n", err.msg);
    if (*c->admin_token_file != '\0' &&
        secret_file_admin_token(c->admin_token_file, secret, &err) != 0)
        bytes_printf(out, "%s\n", err.msg);
    sodium_memzero(secret, sizeof secret);
}
