#include "events/read/parts.h"

#include "base/mem.h"
#include "catalogue/access/view_permits.h"
#include "events/loop/state.h"

enum { REPORT_AFTER_MS = 500 };

struct read_flows {
    struct gateway *gateway;
    struct flows *unreported; /* NULL: none */
    struct gateway_timer timer;
};

static void report(void *arg)
{
    struct read_flows *r = arg;
    r->gateway->io->report_flows(r->gateway, r->unreported);
    r->unreported = NULL;
}

static void *service_open(struct gateway *g)
{
    struct read_flows *r = MEM_NEW(struct read_flows);
    r->gateway = g;
    return r;
}

static void service_close(void *state)
{
    struct read_flows *r = state;
    gateway_timer_stop(r->gateway, &r->timer);
    flows_free(r->unreported);
    mem_free(r);
}

static const struct gateway_service service = {service_open, NULL, service_close};

static void count_flow(struct gateway *g, enum flow_kind kind, const struct caller *c,
                       const struct view_topic *t, struct flow_counts counts)
{
    struct read_flows *r = gateway_service(g, &service);
    struct flow_id id = {
        .kind = kind, .topic = t->name, .topic_id = t->id.bytes, .principal = caller_principal(c)};
    if (r->unreported == NULL) {
        r->unreported = flows_new(gateway_seed(g), FLOWS_MAX, 0);
        gateway_timer_start(g, &r->timer, REPORT_AFTER_MS, report, r);
    }
    flows_count(r->unreported, &id, counts, gateway_time_ms(g));
}

void read_flows_count(struct gateway *g, const struct caller *c, const struct view_topic *t,
                      struct flow_counts counts)
{
    if (!c->credential.session) /* a person in the console is no application */
        count_flow(g, FLOW_HTTP_READER, c, t, counts);
}

void read_flows_note_use(struct gateway *g, const struct caller *c, const struct view_topic *t,
                         bool writes)
{
    struct permission_use use = view_permission_use(gateway_view(g), t, writes);
    if (use.topic != NULL && !caller_is_root(c))
        count_flow(g, use.writes ? FLOW_WRITE_PERMISSION : FLOW_READ_PERMISSION, c, use.topic,
                   (struct flow_counts){0});
}
