#include "main/report.h"

#include "address/address.h"
#include "admin/admin.h"
#include "base/json_write.h"
#include "clientconfig/description.h"
#include "disk/volume.h"
#include "doctor/node_report.h"
#include "main/conf_parts.h"
#include "main/connection.h"
#include "main/expiries.h"
#include "main/node.h"
#include "threads/thread.h"

enum { REPORTED_LISTENERS_MAX = CONF_LISTENERS_MAX + GATEWAY_LISTENERS_MAX + 4 };

/* Kafka listeners have the names that clients see, and the others that of their setting. */
static size_t list_listeners(const struct node *n, struct arena *a,
                             struct reported_listener out[REPORTED_LISTENERS_MAX])
{
    const struct config *c = &n->config;
    size_t count = 0;
    struct connect_description d = connect_empty();
    connection_describe_kafka(n, a, &d);
    for (const struct connect_listener *l = d.listener; l < d.listener + d.listeners_n; l++)
        out[count++] = (struct reported_listener){l->name, l->address[0].address, !l->security.tls,
                                                  l->security.mechanisms == 0 &&
                                                      l->security.certificates !=
                                                          CONNECT_CERTIFICATES_REQUIRED};
    out[count++] = (struct reported_listener){"admin-listen", c->admin_listen,
                                              strcmp(c->admin_tls, "on") != 0, false};
    for (size_t i = 0; i < n->events_http.n; i++) {
        const struct conf_events *l = &n->events_http.set[i];
        char address[300];
        address_join(l->host, l->port, address, sizeof address);
        out[count++] = (struct reported_listener){
            i == 0 ? "events-listen" : arena_printf(a, "events-listen-%zu", i + 1),
            arena_strdup(a, slice_str(address)), !l->tls,
            l->anonymous && l->certificates != CERTIFICATES_REQUIRED};
    }
    if (n->linked)
        out[count++] = (struct reported_listener){"replica-listen", n->replica_address,
                                                  !c->cluster_tls, false};
    return count;
}

void report_node(void *node, struct json_writer *w)
{
    struct node *n = node;
    struct reported_listener listeners[REPORTED_LISTENERS_MAX];
    struct arena a;
    arena_init(&a, 0);
    json_name(w, "settings");
    json_begin_array(w);
    conf_report(&n->config, w);
    json_end_array(w);
    json_name(w, "listeners");
    json_begin_array(w);
    for (size_t i = 0, count = list_listeners(n, &a, listeners); i < count; i++)
        node_report_listener(w, &listeners[i]);
    json_end_array(w);
    json_name(w, "expiries");
    json_begin_array(w);
    expiries_visit(n, node_report_expiry, w);
    json_end_array(w);
    gateway_put_unanswered(n->events_http.gateway, w);
    arena_free(&a);
}

static void measure_gateway(const struct node *n, struct usage out[USAGE_LIMITS])
{
    struct metric_set set = {0};
    gateway_metrics(n->events_http.gateway, &set);
    for (struct metric_reader r = {.set = &set}; metric_next(&r);)
        while (metric_next_sample(&r))
            if (strcmp(r.metric.name, "writ_events_connections") == 0)
                out[USAGE_EVENTS_CONNECTIONS].used = (int64_t)r.value;
            else if (strcmp(r.metric.name, "writ_events_streams") == 0)
                out[USAGE_EVENTS_STREAMS].used = (int64_t)r.value;
    metric_set_free(&set);
    out[USAGE_EVENTS_CONNECTIONS].most = n->events_http.max_connections;
    out[USAGE_EVENTS_STREAMS].most = n->config.events_max_streams;
}

void report_usage(void *node, struct usage out[USAGE_LIMITS])
{
    struct node *n = node;
    const struct config *c = &n->config;
    const struct view *v = admin_view(n->admin);
    struct control_facts facts;
    struct volume_space disk;
    control_facts(n->control, &facts);
    usage_of_catalogue(v, facts.state_bytes, thread_time_ms(), out);
    view_unref(v);
    if (volume_measure(n->folder.dir_fd, &disk))
        out[USAGE_DISK] = usage_of_disk((int64_t)(disk.total_bytes - disk.reserved_bytes),
                                        (int64_t)disk.free_bytes, c->free_space_min_bytes);
    if (n->events_http.gateway)
        measure_gateway(n, out);
    out[USAGE_KAFKA_CONNECTIONS].most = n->max_connections;
    out[USAGE_REPLAY_MEMORY].most = c->replay_memory_bytes;
    out[USAGE_ONCE_MEMORY].most = c->once_memory_bytes;
    out[USAGE_GROUP_MEMORY].most = c->group_memory_bytes;
}
