#include "main/status_site.h"

#include "api/standby/site_status.h"

enum { SWITCH_STUCK_MS = 60000 }; /* as in alarms.yaml */

void status_site_write(struct json_writer *w, const struct view *v)
{
    if (!site_is_reported(v))
        return;
    json_name(w, "site");
    json_begin_object(w);
    site_put_members(w, v);
    json_end_object(w);
}

void status_site_alarms(struct json_writer *w, const struct view *v, int64_t now_ms)
{
    if (!v)
        return;
    if (site_accepts_writes(&v->site)) {
        if (view_has_standby_token(v) && !view_site_link(v))
            json_put_cstr(w, "this site has a token for a standby but no Link to it, and cannot "
                             "tell whether it copies: apply the Link, or revoke the token");
    } else if (v->site.status.role == SITE_DEPOSED)
        json_put_cstr(w, "there were two primaries, and this site has stopped accepting writes: "
                         "point its clients at the other site, and run writ link resync here");
    else if (!view_site_link(v))
        json_put_cstr(w, "this site copies nothing: apply a Link to the primary, and see writ "
                         "link status");
    else if (!site_copies(&v->site) && now_ms - v->site.changed_ms > SWITCH_STUCK_MS)
        json_put_cstr(w, "a switchover or failover has held up writes for more than a minute: see "
                         "writ link status");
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
