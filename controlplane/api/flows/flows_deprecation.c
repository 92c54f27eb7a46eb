/* The documents that still use a deprecated topic. */
#include "api/flows/flows.h"

#include "api/visible.h"
#include "catalogue/readers/topic_uses.h"
#include "policy/deprecation.h"

void api_put_deprecation(struct api_ctx *x, struct json_writer *w, struct viewer *viewer,
                         const struct view_topic *t)
{
    if (!contract_is_deprecated(t->contract))
        return;
    int64_t hidden = 0;
    json_name(w, "deprecated");
    json_begin_object(w);
    deprecation_put_members(w, t->contract);
    json_name(w, "documents");
    json_begin_array(w);
    for (size_t i = 0; i < x->view->documents_n; i++) {
        const struct document *d = view_document_at(x->view, i)->document;
        struct topic_use use;
        if (!topic_use_find(d, t->name, &use))
            continue;
        if (viewer_sees_user(viewer, d))
            topic_use_put(w, d, &use);
        else
            hidden++;
    }
    json_end_array(w);
    json_member_int(w, "documents_hidden", hidden);
    json_end_object(w);
}
