#include "main/status_parts.h"

#include "alarm/table.h"
#include "api/standby/site_status.h"
#include "catalogue/standby/site_addresses.h"
#include "clientconfig/description.h"
#include "main/listeners.h"
#include "main/node.h"

enum { SWITCH_STUCK_MS = ALARM_SITE_SWITCH_MINUTES * 60000 };

static void put_closed_listeners(struct json_writer *w, const struct node *n, const struct view *v)
{
    const struct doors *d = n->doors;
    const struct events *e = &n->events_http;
    json_name(w, "closed_listeners");
    json_begin_array(w);
    if (strcmp(n->config.kafka_listen, "off") != 0 &&
        site_refuses_kafka(v, conf_first_after_handover(&n->config), SLICE_LIT("")))
        json_put_cstr(w, CONNECT_FIRST_LISTENER);
    for (size_t i = 0; i < d->n; i++)
        if (site_refuses_kafka(v, d->set[i].after_handover, slice_str(d->set[i].name)))
            json_put_cstr(w, d->set[i].name);
    for (size_t i = 0; i < e->n; i++)
        if (site_refuses_events(v, e->set[i].after_handover, slice_str(e->listener[i].url)))
            json_put_cstr(w, e->listener[i].url);
    json_end_array(w);
}

void status_site_write(struct json_writer *w, const struct node *n, const struct view *v)
{
    if (!site_is_reported(v))
        return;
    json_name(w, "site");
    json_begin_object(w);
    site_put_members(w, v);
    put_closed_listeners(w, n, v);
    json_end_object(w);
}

void status_site_alarms(struct alarms *out, const struct view *v, int64_t now_ms)
{
    if (!v)
        return;
    if (site_accepts_writes(&v->site)) {
        if (view_has_standby_token(v) && !view_site_link(v))
            ALARM_RAISE(PRIMARY_WITHOUT_LINK, out);
    } else if (v->site.status.role == SITE_DEPOSED)
        ALARM_RAISE(SITE_DEPOSED, out);
    else if (!view_site_link(v))
        ALARM_RAISE(STANDBY_WITHOUT_LINK, out);
    else if (!site_copies(&v->site) && now_ms - v->site.changed_ms > SWITCH_STUCK_MS)
        ALARM_RAISE(SITE_SWITCH_STUCK, out);
}

void status_site_add_role(const struct view *v, struct metric_set *out)
{
    if (site_is_reported(v) || (v && view_has_standby_token(v)))
        METRIC_ADD(out, 1, slice_str(site_role_name(v->site.status.role)));
}

void status_site_add_term(const struct view *v, struct metric_set *out)
{
    const struct view_document *link = v ? view_site_link(v) : NULL;
    if (link)
        METRIC_ADD(out, v->site.status.term, link->name);
}
