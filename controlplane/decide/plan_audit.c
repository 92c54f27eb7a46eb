#include "decide/plan_audit.h"

#include "base/check.h"
#include "base/json_write.h"
#include "policy/masks/personal.h"

/* For each kind, so that many contracts do not displace the Grants of the same request. */
enum { DOCUMENTS_MAX_BYTES = 256 << 10 };

void plan_set_action(struct plan *p, const char *action)
{
    p->action = action;
}

void plan_set_target(struct plan *p, struct slice target)
{
    p->target = target;
}

void plan_add_detail(struct plan *p, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&p->detail, fmt, ap);
    va_end(ap);
}

void plan_detail_writer(struct plan *p, struct json_writer *w)
{
    json_writer_init(w, &p->detail);
}

void plan_remove_detail(struct plan *p, size_t from, size_t to)
{
    ASSERT(from <= to && to <= p->detail.n);
    memmove(p->detail.p + from, p->detail.p + to, p->detail.n - to);
    p->detail.n -= to - from;
}

void plan_audit_ended_change(struct plan *p, int32_t id)
{
    bytes_printf(&p->ended_changes, "%s%d", p->ended_changes.n ? "," : "", id);
}

void plan_audit_add(struct bytes *list, struct slice text)
{
    struct json_writer w;
    if (list->n > 0)
        bytes_add_u8(list, ',');
    json_writer_init(&w, list);
    json_put_string(&w, text);
}

static void put_names(struct json_writer *w, const char *member, struct name_list names)
{
    json_name(w, member);
    json_begin_array(w);
    for (size_t i = 0; i < names.n; i++)
        json_put_string(w, names.item[i]);
    json_end_array(w);
}

/* Only the fields that decide access. Others can be large, or secret, as a Webhook's URL. */
static void write_access_fields(const struct document *d, struct bytes *out)
{
    struct json_writer w;
    if (!d) {
        bytes_add_str(out, "null");
        return;
    }
    if (d->kind == DOCUMENT_GRANT) {
        struct document grant = *d;
        grant.grant.description = SLICE_NULL;
        document_write(&grant, out);
        return;
    }
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "kind", document_kind_name(d->kind));
    json_member_string(&w, "name", d->name);
    if (d->kind == DOCUMENT_TEAM) {
        put_names(&w, "members", d->team.members);
    } else if (d->kind == DOCUMENT_PRODUCER) {
        json_member_string(&w, "team", d->producer.team);
        put_names(&w, "principals", d->producer.principals);
        put_names(&w, "topics", d->producer.topics);
    } else if (d->kind == DOCUMENT_WEBHOOK) {
        json_member_string(&w, "team", d->webhook.team);
        json_member_string(&w, "topic", d->webhook.topic);
    } else {
        json_member_string(&w, "team", d->topic.team);
        json_member_bool(&w, "masked", contract_masks(&d->topic));
    }
    json_end_object(&w);
}

void plan_audit_document(struct plan *p, const struct document *old, const struct document *now)
{
    const struct document *d = now ? now : old;
    struct bytes before = {0}, after = {0};
    if (!d || d->kind == DOCUMENT_POLICY || d->kind == DOCUMENT_QUOTA || d->kind == DOCUMENT_LINK)
        return;
    /* A plan omits the old form of a document that its requester may not see. */
    const struct view_document *hidden =
        old || d->kind == DOCUMENT_TOPIC ? NULL : view_document_by_name(p->v, d->kind, d->name);
    write_access_fields(hidden ? hidden->document : old, &before);
    write_access_fields(now, &after);
    size_t size = p->audited_documents_bytes[d->kind] + before.n + after.n;
    bool differs = !slice_eq(bytes_slice(&before), bytes_slice(&after));
    if (differs && size <= DOCUMENTS_MAX_BYTES) {
        p->audited_documents_bytes[d->kind] = size;
        bytes_printf(&p->audited_documents, "%s{\"old\":%s,\"new\":%s}",
                     p->audited_documents.n > 0 ? "," : "", bytes_cstr(&before),
                     bytes_cstr(&after));
    } else if (differs) {
        p->audited_documents_omitted++;
    }
    bytes_free(&before);
    bytes_free(&after);
}

void plan_audit_discard(struct plan *p)
{
    bytes_clear(&p->detail);
    bytes_clear(&p->audited_documents);
    bytes_clear(&p->ended_changes);
    p->audited_documents_omitted = 0;
}

static void write_list(const char *member, struct slice list, struct bytes *out)
{
    if (list.n > 0)
        bytes_printf(out, ",\"%s\":[%.*s]", member, SLICE_FMT(list));
}

void plan_audit_write(const struct plan *p, struct bytes *out)
{
    write_list("approvers", bytes_slice(&p->approvers), out);
    write_list("topics_of_approval", bytes_slice(&p->need_topics), out);
    write_list("ended_changes", bytes_slice(&p->ended_changes), out);
    write_list("documents", bytes_slice(&p->audited_documents), out);
    if (p->audited_documents_omitted > 0)
        bytes_printf(out, ",\"documents_omitted\":%zu", p->audited_documents_omitted);
    if (p->access_report.n > 0) /* its members join the detail's */
        bytes_printf(out, ",%.*s", (int)p->access_report.n - 2, p->access_report.p + 1);
}
