/* GET /v1/topics/{name}/rights: who may read and write a topic, and why. */
#include "api/access/topic_permissions.h"

#include "api/visible.h"
#include "base/json_write.h"
#include "catalogue/masks/view_personal.h"

/* The name as a Grant would write it; SLICE_NULL: the accessor does not log in by a name. */
static struct slice principal_of(struct api_ctx *x, const struct accessor *who)
{
    if (who->kind == ACCESSOR_TEAM_LOGINS)
        return slice_str(accessor_text(x->view, who, x->arena));
    return who->kind == ACCESSOR_PRINCIPAL || who->kind == ACCESSOR_ANYBODY ? who->name
                                                                            : SLICE_NULL;
}

void api_put_report_row(struct api_ctx *x, struct json_writer *w, const struct report_row *row)
{
    json_member_cstr(w, "who", report_row_text(x->view, row, x->arena));
    json_name(w, "principals");
    json_begin_array(w);
    for (const struct report_entry *e = row->first; e; e = e->next) {
        const struct slice principal = principal_of(x, e->who);
        if (principal.p)
            json_put_string(w, principal);
    }
    json_end_array(w);
    json_name(w, "issuer_groups");
    json_begin_array(w);
    for (const struct report_entry *e = row->first; e; e = e->next)
        if (e->who->kind == ACCESSOR_GROUP)
            json_put_string(w, e->who->name);
    json_end_array(w);
    json_member_cstr(w, "effect", row->is_exception ? "deny" : "allow");
    if (row->permits & TOPIC_MAY_COPY)
        json_member_bool(w, "copy", true);
    if (row->depends_on_host)
        json_member_bool(w, "some_hosts", true);
}

void api_put_report_omissions(struct api_ctx *x, struct json_writer *w, const char *name,
                              const struct accessors *all, const struct access_report *report)
{
    const char *hidden = NULL;
    const char *unchecked = "possibly others, because Grants name too many hosts to check them all";
    if (report->hidden_n > 0)
        hidden = arena_printf(x->arena, "%zu more that you may not view", report->hidden_n);
    if (hidden && !all->is_complete)
        json_member_cstr(w, name, arena_printf(x->arena, "%s, and %s", hidden, unchecked));
    else
        json_member_cstr(w, name, all->is_complete ? hidden : unchecked);
}

static void put_row(struct api_ctx *x, struct json_writer *w, const struct report_row *row,
                    bool is_masked)
{
    json_begin_object(w);
    json_name(w, "document");
    json_begin_object(w);
    json_member_cstr(w, "kind", row->kind);
    json_member_string(w, "name", row->name);
    json_end_object(w);
    api_put_report_row(x, w, row);
    json_member_bool(w, "write", row->permits & TOPIC_MAY_WRITE);
    json_member_bool(w, "read", row->permits & TOPIC_MAY_READ);
    json_member_bool(w, "alter", row->permits & TOPIC_MAY_ALTER);
    if (is_masked && row->permits & TOPIC_SEES_VALUES)
        json_member_bool(w, "unmasked", true);
    json_end_object(w);
}

void api_get_topic_rights(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    struct json_writer w;
    if (!t)
        return;
    struct viewer viewer = api_viewer(x);
    struct accessors all = accessors_of(x->view, x->call->now_ms, x->arena);
    const struct access_report report = access_report_permits(&all, &viewer, t);
    api_begin_list(x, &w);
    for (const struct report_row *row = report.first; row; row = row->next)
        put_row(x, &w, row, view_mask_origin(x->view, t) != NULL);
    json_end_array(&w);
    api_put_report_omissions(x, &w, "others", &all, &report);
    json_member_cstr(&w, "access", x->view->access ? "on" : "off");
    json_name(&w, "next");
    json_put_null(&w);
    json_end_object(&w);
}
