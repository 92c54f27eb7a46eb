/* What a view says about the pair of sites. */
#include "catalogue/access/tokens.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/site_rows.h"

const struct view_document *view_site_link(const struct view *v)
{
    size_t first = 0, n = view_documents_of(v, DOCUMENT_LINK, &first);
    for (size_t i = first; i < first + n; i++)
        if (view_document_at(v, i)->document->link.source.kind == LINK_KIND_WRIT)
            return view_document_at(v, i);
    return NULL;
}

enum meta_key link_pin_key(const struct view *v, struct slice link)
{
    const struct view_document *site = view_site_link(v);
    return site && slice_eq(site->name, link) ? META_KEY_LINK_PARTNER : META_KEY_LINK_SOURCE;
}

struct view_link view_link_of(const struct view *v, struct slice name)
{
    return (struct view_link){link_meta_content(v, META_KEY_LINK_SECRET, name),
                              link_meta_content(v, link_pin_key(v, name), name), name};
}

bool view_has_standby_token(const struct view *v)
{
    for (size_t i = 0; i < v->tokens_n; i++)
        if (v->token[i].bounds.role == ACCESS_ROLE_STANDBY)
            return true;
    return false;
}

bool view_has_partner(const struct view *v)
{
    return view_has_standby_token(v) || v->site.version > 0 || view_site_link(v);
}

const char *site_role_name(enum site_role role)
{
    static const char *const names[SITE_ROLES] = {
        [SITE_PRIMARY] = "primary",   [SITE_PREPARING] = "preparing",
        [SITE_DRAINING] = "draining", [SITE_FROZEN] = "frozen",
        [SITE_STANDBY] = "standby",   [SITE_TAKING_OVER] = "taking-over",
        [SITE_DEPOSED] = "deposed"};
    return (unsigned)role < SITE_ROLES ? names[role] : "unknown";
}

const char *view_site_rejection(const struct view *v, struct arena *a)
{
    const struct view_document *d = view_site_link(v);
    enum site_role role = v->site.status.role;
    struct slice other = d ? d->document->link.source.servers.item[0] : SLICE_LIT("the other site");
    if (role == SITE_TAKING_OVER)
        return "this site is about to become the primary: try again";
    if (site_role_leads(role))
        return arena_printf(a, "a switchover to %.*s is in progress: try again, at the new primary",
                            SLICE_FMT(other));
    return arena_printf(a, "this site is %s and accepts no changes: the primary is %.*s",
                        role == SITE_STANDBY ? "a standby" : "a former primary", SLICE_FMT(other));
}
