/* What writ link resync must know of the other site, for which only the nodes have a token. */
#include "base/codec.h"
#include "catalogue/standby/site_histories.h"
#include "mirror/migrate/inspection.h"
#include "mirror/standby/site_ends.h"

static struct task_reply *ask_site(struct inspection *x, int32_t broker,
                                   enum wire_site_subject subject)
{
    struct wire_site_request *body = TASK_NEW(&x->task, struct wire_site_request, 1);
    *body = wire_site_request_default;
    body->subject = (int8_t)subject;
    body->cluster_id = x->view->cluster_id;
    return task_ask_source(&x->task, broker, WIRE_SITE, body);
}

void inspect_ask_histories(struct inspection *x, const struct wire_metadata_response *metadata)
{
    struct inspection_replies *all = &x->histories;
    all->item = TASK_NEW(&x->task, struct inspection_reply, metadata->brokers_n + 1);
    all->item[all->n++].reply = ask_site(x, SOURCE_ANY_BROKER, WIRE_SITE_HISTORIES);
    for (int32_t i = 0; x->view->site.status.role == SITE_DEPOSED && i < metadata->brokers_n; i++)
        all->item[all->n++].reply = ask_site(x, metadata->brokers[i].node_id, WIRE_SITE_CUTS);
}

static bool has_all_replies(struct inspection *x)
{
    struct mirror_problem problem;
    struct json_doc doc = {0};
    for (size_t i = 0; i < x->histories.n; i++) {
        if (!site_reply_problem(x->histories.item[i].reply, &problem))
            continue;
        FINDINGS_ERROR(&x->findings, problem.code, "%s", problem.detail);
        return false;
    }
    const struct wire_site_response *r = x->histories.item->reply->response;
    bool is_valid =
        r->role >= 0 && r->role < SITE_ROLES && json_parse(&doc, r->page, NULL, NULL) == 0;
    json_free(&doc);
    if (!is_valid)
        FINDINGS_ERROR(&x->findings, "link.source", "the other site's response is malformed");
    return is_valid;
}

/* Only a partition's leader reports its cut transactions. */
static bool has_all_cuts(struct inspection *x)
{
    if (x->view->site.status.role != SITE_DEPOSED)
        return true;
    struct site_ends e = {.reply = TASK_NEW(&x->task, const struct task_reply *, x->histories.n)};
    for (size_t i = 1; i < x->histories.n; i++)
        e.reply[e.replies_n++] = x->histories.item[i].reply;
    site_ends_read(&e, &x->task);
    if (e.problem.code)
        FINDINGS_ERROR(&x->findings, e.problem.code,
                       "the other site cannot list the transactions that the failover cut: %s",
                       e.problem.detail);
    return !e.problem.code;
}

static void put_cuts(const struct inspection *x, struct json_writer *w)
{
    json_name(w, "cuts");
    json_begin_array(w);
    for (size_t i = 1; i < x->histories.n; i++) {
        const struct wire_site_response *r = x->histories.item[i].reply->response;
        for (int32_t k = 0; k < r->cuts_n; k++) {
            json_begin_object(w);
            json_member_text(w, "topic", r->cuts[k].topic);
            json_member_int(w, "partition", r->cuts[k].partition);
            json_member_int(w, "producer_id", r->cuts[k].producer_id);
            json_member_int(w, "first_offset", r->cuts[k].first_offset);
            json_end_object(w);
        }
    }
    json_end_array(w);
}

static int64_t reported_start(const struct wire_site_response_end *e)
{
    return e->start_offset;
}

static int64_t reported_end(const struct wire_site_response_end *e)
{
    return e->end_offset;
}

static int64_t reported_emptied_below(const struct wire_site_response_end *e)
{
    return e->emptied_below;
}

static int64_t reported_unchanged_below(const struct wire_site_response_end *e)
{
    return e->unchanged_below;
}

/* The offsets above 0, by "ID/PARTITION". Only a deposed site has asked for them. */
static void put_log_offsets(const struct inspection *x, const char *member,
                            int64_t (*offset_of)(const struct wire_site_response_end *e),
                            struct json_writer *w)
{
    struct bytes name = {0};
    json_name(w, member);
    json_begin_object(w);
    for (size_t i = 1; i < x->histories.n; i++) {
        const struct wire_site_response *r = x->histories.item[i].reply->response;
        for (int32_t k = 0; k < r->ends_n; k++) {
            bytes_clear(&name);
            base64url_add(&name, slice_of(r->ends[k].topic_id, sizeof r->ends[k].topic_id));
            bytes_printf(&name, "/%d", r->ends[k].partition);
            if (offset_of(&r->ends[k]) > 0)
                json_member_int(w, bytes_cstr(&name), offset_of(&r->ends[k]));
        }
    }
    json_end_object(w);
    bytes_free(&name);
}

/* A retained topic is left out, because a resync does not change it. */
static void put_deleted_topics(const struct view *v, struct json_writer *w)
{
    struct bytes id = {0};
    json_name(w, "deleted_topics");
    json_begin_object(w);
    for (size_t i = v->topics_n; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (t->is_retained)
            continue;
        bytes_clear(&id);
        base64url_add(&id, slice_of(t->id.bytes, sizeof t->id.bytes));
        json_member_text(w, bytes_cstr(&id), view_topic_name(t));
    }
    json_end_object(w);
    bytes_free(&id);
}

static void begin_site(struct json_writer *w, const char *name, enum site_role role, int64_t term)
{
    json_name(w, name);
    json_begin_object(w);
    json_member_cstr(w, "role", site_role_name(role));
    json_member_int(w, "term", term);
    json_name(w, "histories");
}

void inspect_write_histories(struct inspection *x, struct json_writer *w)
{
    const struct view_site *site = &x->view->site;
    begin_site(w, "local", site->status.role, site->status.term);
    view_put_site_histories(x->view, w);
    put_deleted_topics(x->view, w);
    json_member_int(w, "site_version", (int64_t)site->version);
    json_member_int(w, "resynced_ms", site->status.resynced_ms);
    json_end_object(w);
    if (x->histories.n == 0 || !has_all_replies(x) || !has_all_cuts(x))
        return;
    const struct wire_site_response *r = x->histories.item->reply->response;
    begin_site(w, "partner", (enum site_role)r->role, r->term);
    json_put_raw(w, r->page);
    put_log_offsets(x, "starts", reported_start, w);
    put_log_offsets(x, "ends", reported_end, w);
    put_log_offsets(x, "emptied_below", reported_emptied_below, w);
    put_log_offsets(x, "unchanged_below", reported_unchanged_below, w);
    json_end_object(w);
    put_cuts(x, w);
}
