#include "api/standby/site_status.h"
#include "api/bodies.h"
#include "catalogue/standby/checkpoint.h"
#include "catalogue/standby/site_addresses.h"

bool site_is_reported(const struct view *v)
{
    return v && (v->site.status.role != SITE_PRIMARY || view_site_link(v));
}

/* A site without a checkpoint has copied nothing, or has handed over complete logs. */
bool site_has_caught_up(const struct view *v)
{
    const struct site_checkpoint *c = view_checkpoint(v);
    return c->state == CHECKPOINT_NONE ? v->site.status.has_yielded : c->is_exact;
}

void site_describe(const struct view *v, struct arena *a, struct body_site *out)
{
    const struct site_status *s = &v->site.status;
    const struct view_document *link = view_site_link(v);
    bool is_switching = s->wants_to_lead || (site_role_leads(s->role) && s->role != SITE_PRIMARY);
    *out = (struct body_site){.is_present = true,
                              .role = site_role_name(s->role),
                              .term = s->term,
                              .accepts_writes = site_accepts_writes(&v->site),
                              .has_yielded = s->has_yielded,
                              .is_resyncing = s->role == SITE_STANDBY && s->resynced_ms > 0 &&
                                              view_checkpoint(v)->state == CHECKPOINT_AWAITED,
                              .resynced_until = body_time_if(a, s->resynced_ms > 0, s->resynced_ms),
                              .version = (int64_t)v->site.version,
                              .since = body_time_if(a, v->site.changed_ms > 0, v->site.changed_ms),
                              .link = link ? link->name : SLICE_NULL,
                              .max_pause_seconds =
                                  is_switching ? (double)site_max_pause_ms(s) / 1000 : -1,
                              .has_handed_over = site_has_handed_over(&v->site)};
    for (struct slice list = view_site_addresses(v), address;
         site_addresses_take_client(&list, &address);)
        *BODY_ADD(&out->shared_addresses, a) = address;
}

void site_put_members(struct json_writer *w, const struct view *v)
{
    struct arena arena = {0};
    struct body_site site;
    site_describe(v, &arena, &site);
    body_write_members(w, BODY_VALUE(site, &site));
    arena_free(&arena);
}

bool site_knows_groups(struct api_ctx *x)
{
    if (!x->view || site_originates(&x->view->site))
        return true;
    enum site_role role = x->view->site.status.role;
    if (site_role_has_other_primary(role))
        api_problem(x, 409, "site.standby",
                    "groups and queues are unknown here, because they are served only by the "
                    "primary site");
    else
        api_problem(x, 503, "site.switching",
                    "groups and queues are unknown while the site changes its role: try again");
    return false;
}

static void on_copy_described(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    struct json_writer w;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_json(x, 200, &w);
    json_put_raw(&w, bytes_slice(&r->body));
}

void api_get_standby_copy(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->on_result = on_copy_described;
    api_ask_catalogue(x, api_request_new(x, REQUEST_SITE_LEASE), p);
}
