#include "main/start_steps.h"

#include "main/conf_host.h"
#include "main/conf_parts.h"
#include "main/log_file.h"

#include <signal.h>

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

int start_identity(struct node *n, struct err *err)
{
    const struct config *c = &n->config;
    char log_name[256];
    log_place_name(c, log_name);
    if (*c->cluster_nodes) {
        struct discovery_config discovery;
        conf_discovery(c, &discovery);
        int rc = discovery_start(&n->discovery, &discovery, err);
        if (rc)
            return rc;
    }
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
    return identity_open(&wants, &n->folder, n->bundle, n->peers, stop_is_wanted, NULL, err);
}
