#include "main/start_steps.h"

#include "address/address.h"
#include "base/log.h"
#include "base/mem.h"
#include "main/conf_host.h"
#include "main/conf_parts.h"
#include "main/log_file.h"
#include "os/clock.h"

#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

enum { PAUSE_MS = 200, REMIND_MS = 60000, ADDRESS_BYTES = 256 };

static bool stop_is_wanted(void *arg)
{
    sigset_t set;
    (void)arg;
    return sigpending(&set) == 0 && (sigismember(&set, SIGTERM) || sigismember(&set, SIGINT));
}

static int check_closed(const void *settings, bool has_access_control, struct err *err)
{
    return conf_check_closed(settings, has_access_control, err);
}

static int choose_production(const void *settings, struct link_production *out, struct err *err)
{
    const struct config *c = settings;
    out->is_on = c->form_production;
    return out->is_on ? conf_first_administrator(c, out, err) : 0;
}

/* ---- A cluster forms once (identity/formed.h) ---- */

static bool has_data(const struct config *c)
{
    char cluster_id[FOLDER_CLUSTER_ID_MAX + 1], path[CONFIG_TEXT_MAX + sizeof CLUSTER_FILE + 1];
    int64_t node = 0;
    folder_peek(c->data, &node, cluster_id);
    (void)snprintf(path, sizeof path, "%s/" CLUSTER_FILE, c->data);
    return node != 0 || access(path, F_OK) == 0;
}

/* Fails if a node without cluster-nodes would create its cluster a second time. A bundle of another
 * cluster is a decision for that one, and identity_open rejects a bundle that cannot be read. */
static int check_first_formation(const struct node *n, struct err *why)
{
    const struct config *c = &n->config;
    if (*c->join || has_data(c))
        return 0;
    if (!*c->bundle) /* identity_open rejects an empty directory if cluster-id is set */
        return *c->cluster_id ? 0 : formed_check_absent(&n->formed, "", why);
    struct link_bundle *bundle = MEM_NEW(struct link_bundle);
    int rc = 0;
    if (cluster_file_read(c->bundle, bundle, why) == 0)
        rc = formed_check_absent(&n->formed, bundle->identity.cluster_id, why);
    sodium_memzero(bundle, sizeof *bundle);
    mem_free(bundle);
    return rc;
}

/* Creates nothing in the data directory, so the node continues when its disk is mounted. */
static int await_data(const struct node *n, struct err *err)
{
    struct err why;
    for (int pauses = 0; check_first_formation(n, &why) != 0; pauses++) {
        if (stop_is_wanted(NULL))
            return err_set(err, ERR_UNAVAILABLE, "stopped while waiting for the data directory");
        pauses %= REMIND_MS / PAUSE_MS;
        if (pauses == 0)
            log_event(LOG_WARN, "main", "waiting for the data directory",
                      LOG_T("data", n->config.data), LOG_T("why", why.msg));
        clock_pause_ms(PAUSE_MS);
    }
    return 0;
}

/* At every start, so that a cluster of an earlier release gets its record too. */
static void record_formation(const struct node *n)
{
    struct err err;
    if (formed_store(&n->formed, n->bundle->identity.cluster_id, &err) != 0)
        log_event(LOG_WARN, "main", "the cluster is not recorded outside the data directory",
                  LOG_T("why", err.msg),
                  LOG_T("do", "let the node write there, and restart it; with the Helm chart, "
                              "nothing, because a job writes the record"));
}

/* ---- The step ---- */

int start_identity(struct node *n, struct err *err)
{
    const struct config *c = &n->config;
    char log_name[256];
    log_place_name(c, log_name);
    formed_locate(&n->formed, c->first_file, c->cluster_secret_file);
    int rc;
    if (*c->cluster_nodes) {
        struct discovery_config discovery;
        conf_discovery(c, &discovery);
        discovery.formed = &n->formed;
        rc = discovery_start(&n->discovery, &discovery, err);
    } else {
        rc = await_data(n, err);
    }
    if (rc)
        return rc;
    struct identity_wants wants = {.data = c->data,
                                   .bundle = c->bundle,
                                   .join = c->join,
                                   .join_token = c->join_token,
                                   .join_token_file = c->join_token_file,
                                   .join_ca = c->join_ca,
                                   .admin_token_file = c->admin_token_file,
                                   .discovery = n->discovery,
                                   .cluster_id = c->cluster_id,
                                   .peer_listen = c->peer_listen,
                                   .peer_advertise = c->peer_advertise,
                                   .log_name = log_name,
                                   .node = c->node,
                                   .new_cluster = c->new_cluster,
                                   .settings = c,
                                   .check_closed = check_closed,
                                   .choose_production = choose_production};
    rc = identity_open(&wants, &n->folder, n->bundle, n->peers, stop_is_wanted, NULL, err);
    if (!rc)
        record_formation(n);
    return rc;
}

/* ---- The tier store's lease ---- */

static bool uses_lease(const struct config *c)
{
    return *c->tier_store && !c->borrowed;
}

struct tier_config start_tier_config(const struct node *n)
{
    struct tier_config tier = conf_tier(&n->config);
    if (uses_lease(&n->config)) {
        tier.directory = folder_raft_id(&n->folder);
        tier.run = n->runs.run;
        tier.runs_n = RUNS_MAX;
    }
    return tier;
}

/* The host by which other nodes, or else clients, know the node. The machine's own host name would
 * not do, because that of a container changes whenever it is created again. */
static void add_own_host(const struct node *n, struct bytes *out)
{
    const struct config *c = &n->config;
    const char *peer = *c->peer_advertise ? c->peer_advertise : c->peer_listen;
    char host[ADDRESS_BYTES];
    bool is_named = address_split(peer, host, &(int){0}) && *host && !conf_is_any_host(host);
    bytes_add_str(out, is_named ? host : n->kafka_host);
}

void start_tier_run(struct node *n)
{
    struct bytes place = {0};
    if (!uses_lease(&n->config))
        return;
    add_own_host(n, &place);
    bytes_printf(&place, ":%s", n->folder.path);
    runs_file_extend(n->folder.dir_fd, bytes_slice(&place), &n->runs);
    bytes_free(&place);
}
