/* What a team may learn about a Link. */
#include "api/links/links.h"

#include "api/visible.h"

bool api_knows_of_link(struct api_ctx *x, const struct view_document *d)
{
    struct viewer viewer = api_viewer(x);
    bool knows = viewer_sees_document(&viewer, d->document) != VISIBLE_NOT;
    for (size_t i = 0; !knows && i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        knows = t->link && slice_eq(t->link->link, d->name) && api_sees_topic(x, t->name);
    }
    return knows;
}

bool api_link_is_closed(struct api_ctx *x, struct slice name)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, name);
    struct viewer viewer = api_viewer(x);
    if (!d || viewer_sees_document(&viewer, d->document) != VISIBLE_NOT || !api_knows_of_link(x, d))
        return false;
    api_problem(
        x, 403, "access.denied",
        "only an administrator may manage the Link %.*s, as in a promotion; for your topics, "
        "run writ link status %.*s --applications",
        SLICE_FMT(name), SLICE_FMT(name));
    return true;
}
