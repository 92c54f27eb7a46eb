#include "decide/standby/standby.h"

#include "catalogue/links/link_rows.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/site_addresses.h"
#include "decide/decisions.h"

void decide_site_addresses(struct plan *p)
{
    const struct view_document *link = view_site_link(p->v);
    struct slice list = p->r->site.data.n > 0 ? p->r->site.data : SLICE_LIT("");
    if (!link || list.n > SITE_ADDRESSES_MAX_BYTES || slice_find(list, 0)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "the list of addresses is invalid, or this site has no Link");
        return;
    }
    if (slice_eq(list, view_site_addresses(p->v)))
        return;
    struct row r =
        link_meta_row(META_KEY_LINK_ADDRESSES, SLICE_LIT(SITE_ADDRESSES_ROW), list, &p->arena);
    facts_put_any(&p->facts, &r);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Link/%.*s", SLICE_FMT(link->name))));
}

static bool joins_sites(const struct document *d)
{
    return d->kind == DOCUMENT_LINK && d->link.source.kind == LINK_KIND_WRIT;
}

/* Returns the first server of the Link that leads to this site, or an empty slice.
 *
 * A Link that is applied alone to a site without one sets up a pair. Names that once led here may
 * have been given to the new partner, and a new standby may advertise names that still lead to its
 * primary. */
static struct slice find_own_server(const struct plan *p, const struct document *d)
{
    const struct view *v = p->v;
    const struct name_list *servers = &d->link.source.servers;
    bool sets_up = p->apply->documents_n == 1 && !view_site_link(v);
    bool is_new_standby = site_copies(&v->site) && v->site.copied_from == 0 &&
                          v->site.status.term == 0 && !site_has_handed_over(&v->site);
    if (!joins_sites(d) || (sets_up && is_new_standby))
        return SLICE_NULL;
    for (size_t i = 0; i < servers->n; i++) {
        struct slice url = servers->item[i];
        if ((site_has_admin_address(v, url) || (!sets_up && site_is_reached_by(v, url))) &&
            !site_link_has_server(v, url))
            return url;
    }
    return SLICE_NULL;
}

bool plan_skips_link(struct plan *p, int index, const struct document *d)
{
    struct slice server = find_own_server(p, d);
    bool exists = view_document_by_name(p->v, DOCUMENT_LINK, d->name) != NULL;
    if (server.n == 0)
        return false;
    if (!exists && p->apply->documents_n == 1) {
        plan_violation(p, index, VIOLATION_LINK_SELF, "/source/servers",
                       "%.*s leads to this site; apply this Link at the other site",
                       SLICE_FMT(server));
        return true;
    }
    if (exists)
        plan_change(p, "unchanged", DOCUMENT_LINK, d->name, NULL, NULL);
    plan_impact(p, IMPACT_LINK_OWN_SITE, DOCUMENT_LINK, d->name, -1,
                "it is skipped, because %.*s leads to this site%s", SLICE_FMT(server),
                view_site_link(p->v) ? "; this site keeps its own Link to the other" : "");
    return true;
}

bool plan_keeps_site_link(const struct plan *p, const struct view_document *d)
{
    bool has_skipped = false;
    if (d != view_site_link(p->v))
        return false;
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *given = p->apply->documents[i].document;
        if (joins_sites(given) && find_own_server(p, given).n == 0)
            return false; /* that Link replaces it */
        has_skipped |= joins_sites(given);
    }
    return has_skipped;
}
