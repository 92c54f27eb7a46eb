/* The JSON form of a topic's flows. */
#include "api/flows/flows.h"
#include "api/health/health.h"

#include "api/visible.h"
#include "base/codec.h"
#include "catalogue/access/team_rights.h"
#include "policy/webhooks/webhook_group.h"

#include <math.h>
#include <stdio.h>

enum { INSTANCES_MAX = 20 }; /* of telemetry for one flow */

static void put_rounded(struct json_writer *w, double value)
{
    json_put_double(w, fabs(value) < 1e12 ? round(value * 1000) / 1000 : value);
}

static void put_number(struct json_writer *w, const char *name, double value)
{
    json_name(w, name);
    put_rounded(w, value);
}

/* A negative value is not known. */
static void put_measured(struct json_writer *w, int64_t value, double unit)
{
    if (value < 0)
        json_put_null(w);
    else
        put_rounded(w, (double)value / unit);
}

static void put_rates(struct json_writer *w, struct flow_rates rates)
{
    put_number(w, "records_per_second", rates.records);
    put_number(w, "bytes_per_second", rates.bytes);
    put_number(w, "rejected_per_second", rates.rejected);
}

static void put_series(struct json_writer *w, const struct flow *f, int64_t now_ms)
{
    static const char *const names[] = {"records", "bytes", "rejected", "lag", "lag_seconds"};
    int64_t first = now_ms / FLOW_MINUTE_MS - FLOW_MINUTES + 1;
    json_name(w, "series");
    json_begin_object(w);
    json_member_time(w, "start", first * FLOW_MINUTE_MS);
    json_member_int(w, "step_seconds", FLOW_MINUTE_MS / 1000);
    for (size_t k = 0; k < (f->id.kind == FLOW_GROUP ? 5U : 3U); k++) {
        json_name(w, names[k]);
        json_begin_array(w);
        for (int64_t i = first; i < first + FLOW_MINUTES; i++) {
            struct flow_minute m = flow_minute_at(f, i);
            const int64_t value[] = {m.records, (int64_t)(m.bytes & INT64_MAX), m.rejected,
                                     (int64_t)m.lag_records - 1, (int64_t)m.lag_ms - 1};
            put_measured(w, value[k], k == 4 ? 1000 : 1);
        }
        json_end_array(w);
    }
    json_end_object(w);
}

static void put_telemetry(struct json_writer *w, const struct api_flows *all, const struct flow *f)
{
    const struct telemetry_client *client[INSTANCES_MAX];
    size_t n = telemetry_of(all->telemetry, &f->id, client, INSTANCES_MAX);
    json_name(w, "telemetry");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        const struct telemetry_client *c = client[i];
        char instance[2 * TELEMETRY_INSTANCE_BYTES + 1];
        for (size_t k = 0; k < sizeof c->instance; k++)
            (void)snprintf(instance + 2 * k, 3, "%02x", c->instance[k]);
        json_begin_object(w);
        json_member_cstr(w, "instance_id", instance);
        json_member_text(w, "client_id", c->client_id);
        json_member_text(w, "software", c->software);
        json_member_time(w, "time", c->time_ms);
        json_name(w, "metrics");
        json_begin_object(w);
        for (size_t k = 0; k < TELEMETRY_METRICS; k++)
            if (c->reported >> k & 1)
                put_number(w, telemetry_metrics[k].field, c->value[k]);
        json_end_object(w);
        json_end_object(w);
    }
    json_end_array(w);
}

/* The webhook that reads as the flow's group, if the caller may see it. */
static const struct webhook *webhook_of(const struct api_ctx *x, const struct api_flows *all,
                                        const struct flow *f)
{
    struct slice name = f->id.kind == FLOW_GROUP ? webhook_name_of_group(f->id.name) : SLICE_NULL;
    const struct view_document *d =
        name.n ? view_document_by_name(x->view, DOCUMENT_WEBHOOK, name) : NULL;
    if (!d || viewer_sees_document(all->viewer, d->document) == VISIBLE_NOT)
        return NULL;
    return &d->document->webhook;
}

static void put_owner(const struct api_ctx *x, struct json_writer *w, const struct flow *f,
                      const struct webhook *hook)
{
    if (f->id.kind == FLOW_PRODUCER) {
        const struct producer *p = api_flow_producer(x->view, f);
        json_member_text(w, "key_id", f->id.name);
        json_member_text(w, "producer", p ? p->name : api_flow_signer(f));
        const struct view_topic *t = view_topic_by_name(x->view, f->id.topic);
        bool is_owner = !f->id.name.n && team_may_write(x->view, f->id.principal, t);
        json_member_text(w, "team", p ? p->team : is_owner ? t->contract->team : SLICE_NULL);
    } else if (hook) {
        json_member_text(w, "team", hook->team);
        json_member_text(w, "webhook", hook->name);
    } else if (f->id.kind == FLOW_GROUP) {
        const struct team *team = team_of_name(x->view, f->id.name);
        json_member_text(w, "team", team ? team->name : SLICE_NULL);
    }
}

static void put_flow(const struct api_ctx *x, struct json_writer *w, const struct api_flows *all,
                     const struct flow *f)
{
    bool is_group = f->id.kind == FLOW_GROUP;
    /* By default a Java consumer's client ID contains its group, which the caller may not see. */
    bool shows_client =
        f->id.kind != FLOW_CONSUMER || api_sees_all_topics(x) || api_is_administrator(x);
    json_begin_object(w);
    json_member_text(w, "name", f->id.name.n ? f->id.name : f->id.principal);
    json_member_cstr(w, "identified_by", is_group ? "group" : f->id.name.n ? "key" : "principal");
    const struct webhook *hook = webhook_of(x, all, f);
    put_owner(x, w, f, hook);
    if (all->services) {
        /* All webhooks read as the same principal, so nothing can be inferred from it. */
        const struct service *s = &all->services[f->index].service;
        json_name(w, "service");
        api_put_service(x, w, hook && s->source != SERVICE_BY_DOCUMENT ? &(struct service){0} : s);
    }
    json_member_text(w, "principal", f->id.principal);
    json_member_text(w, "client_id", shows_client ? f->id.client_id : SLICE_NULL);
    json_member_bool(w, "client_id_verified", false);
    json_member_int(w, "records", (int64_t)(f->total.records & INT64_MAX));
    json_member_int(w, "bytes", (int64_t)(f->total.bytes & INT64_MAX));
    json_member_int(w, "rejected", (int64_t)(f->total.rejected & INT64_MAX));
    if (f->id.kind == FLOW_PRODUCER)
        json_member_int(w, "neighbours", (int64_t)(f->total.neighbours & INT64_MAX));
    if (f->total.neighbours > 0)
        json_member_time(w, "neighbours_last_seen", f->neighbours_ms);
    put_rates(w, flow_rates(f, all->now_ms));
    if (is_group && !api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, f->id.name))
        json_member_bool(w, "restricted", true);
    if (is_group) {
        /* Measurements stop when the group is deleted or its coordinator is down. */
        bool current = all->now_ms - f->lag.measured_ms < INT64_C(5) * FLOW_MINUTE_MS;
        json_member_known(w, "lag", current ? f->lag.records : -1);
        json_name(w, "lag_seconds");
        put_measured(w, current ? f->lag.ms : -1, 1000);
        json_member_bool(w, "behind", current && health_is_behind(f->lag.ms));
    }
    json_member_time(w, "first_seen", f->first_ms);
    json_member_time(w, "last_seen", f->last_ms);
    if (shows_client && f->id.kind != FLOW_HTTP_READER)
        put_telemetry(w, all, f);
    if (all->with_series)
        put_series(w, f, all->now_ms);
    json_end_object(w);
}

void api_put_flows(struct api_ctx *x, struct json_writer *w, const struct api_flows *all,
                   const struct api_topic_flows *of)
{
    static const char *const names[FLOW_TRAFFIC_KINDS] = {"producers", "groups", "consumers",
                                                          "http_readers"};
    struct flow_rates written = {0};
    for (size_t i = 0; i < of->n && of->flow[i]->id.kind == FLOW_PRODUCER; i++) {
        struct flow_rates rates = flow_rates(of->flow[i], all->now_ms);
        written.records += rates.records;
        written.bytes += rates.bytes;
        written.rejected += rates.rejected;
    }
    put_rates(w, written);
    for (unsigned kind = 0; kind < FLOW_TRAFFIC_KINDS; kind++) {
        json_name(w, names[kind]);
        json_begin_array(w);
        for (size_t i = 0; i < of->n; i++)
            if (of->flow[i]->id.kind == kind && api_flow_is_visible(x, of->flow[i]))
                put_flow(x, w, all, of->flow[i]);
        json_end_array(w);
    }
    bool hidden = false;
    for (size_t i = 0; i < of->n && !hidden; i++)
        hidden = !api_flow_is_visible(x, of->flow[i]);
    json_member_bool(w, "groups_hidden", hidden);
}
