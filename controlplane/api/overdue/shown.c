/* Writes the list, with no more than a trace would show to the caller. */
#include "api/overdue/internal.h"

#include "api/masks/clearance.h"
#include "base/saturate.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/replies/relation_access.h"
#include "policy/delivery/quarantine.h"

enum hidden { HIDES_RELATIONS, HIDES_RECORDS, HIDES_IDS, HIDES_REASONS, HIDES_GROUPS, HIDDEN_N };

static const char *const hidden_texts[HIDDEN_N] = {
    [HIDES_RELATIONS] = "the replies of services and topics that you may not describe",
    [HIDES_RECORDS] = "overdue records that you may not read, or that a masked field has selected",
    [HIDES_IDS] = "IDs in masked fields, which need a Grant with personal: true",
    [HIDES_REASONS] = "reasons and verdicts from topics that you may not read, or that are masked",
    [HIDES_GROUPS] = "the names of groups that you may not describe",
};

struct listing {
    struct api_ctx *x;
    struct viewer viewer;
    struct body_overdue_list list;
    bool hides[HIDDEN_N];
};

static bool may_read(const struct viewer *viewer, struct slice topic)
{
    return viewer_may(viewer, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, topic);
}

static bool is_cleared(const struct api_ctx *x, struct slice topic)
{
    return api_disclose(x, view_topic_by_name(x->view, topic), PURPOSE_QUOTE) == DISCLOSURE_REAL;
}

bool overdue_sees_service(struct viewer *viewer, struct slice service)
{
    return view_document_by_name(viewer->caller.view, DOCUMENT_PRODUCER, service) &&
           viewer_may(viewer, (struct access_need){ACCESS_DESCRIBE, ACCESS_PRODUCER}, service) &&
           api_sees_named(viewer, DOCUMENT_PRODUCER, service) != VISIBLE_NOT;
}

bool overdue_matches(struct overdue_filter filter, const struct view_relation *r)
{
    return (!filter.service.n || slice_eq(filter.service, r->service->name)) &&
           (!filter.topic.n || slice_eq(filter.topic, r->reply->to));
}

bool overdue_sees_counts(struct viewer *viewer, const struct view_relation *r)
{
    return viewer_sees_topic(viewer, r->reply->to) &&
           overdue_sees_service(viewer, r->service->name);
}

/* That a record is listed reveals that `when` holds for it. */
bool overdue_sees_records(struct api_ctx *x, const struct viewer *viewer,
                          const struct view_relation *r)
{
    const struct view_topic *t = view_topic_by_name(x->view, r->reply->to);
    const struct view_topic *masked = view_mask_origin(x->view, t);
    if (!may_read(viewer, r->reply->to))
        return false;
    if (!masked || r->reply->when.n == 0 || !view_lacks_clearance(x->view, &x->caller, t))
        return true;
    struct view_mask *mask = view_mask_open(x->view, masked);
    bool is_hidden = relation_condition_is_hidden(r->reply, mask, x->arena);
    view_mask_close(mask);
    return !is_hidden;
}

/* ---- relations ---- */

static struct body_overdue_relation unreported(struct listing *l, const struct view_relation *r,
                                               int32_t node)
{
    struct api_ctx *x = l->x;
    struct err err;
    struct body_overdue_relation out = {
        .state = "unavailable", .overdue = -1, .unknown = -1, .pending = -1, .without_id = -1};
    if (view_relation_check(x->view, r, &err) != 0) {
        out.state = "stopped";
        out.why = arena_printf(x->arena, "%s", err.msg);
    } else if (!viewer_sees_topic(&l->viewer, r->reply->to)) {
        out.why = "you may not describe its topic";
    } else if (node < 0) {
        out.why = "no node is available to check it";
    } else {
        out.why = arena_printf(x->arena, "node %d, which checks it, did not respond", node);
    }
    return out;
}

static void add_known(int64_t *sum, int64_t count)
{
    *sum = saturated_sum(*sum, count > 0 ? count : 0);
}

static void add_relation(struct listing *l, const struct view_relation *r,
                         const struct body_overdue_status *reported)
{
    struct api_ctx *x = l->x;
    int32_t node = view_relation_node(x->view, r);
    struct body_overdue_relation out = reported ? reported->status : unreported(l, r, node);
    out.parsed = (struct body_source){0};
    const char **nullable[] = {&out.why, &out.since, &out.began, &out.checked};
    for (size_t i = 0; i < sizeof nullable / sizeof *nullable; i++)
        if (*nullable[i] && **nullable[i] == '\0') /* as null is read */
            *nullable[i] = NULL;
    out.service = r->service->name;
    out.team = r->service->team;
    out.to = r->reply->to;
    out.with = (struct body_slice_array){0};
    out.within_ms = r->reply->within_ms;
    out.masked = relation_is_masked(x->view, r);
    out.node = node;
    for (size_t i = 0; i < r->reply->with.n; i++)
        if (viewer_sees_topic(&l->viewer, r->reply->with.item[i].topic))
            *BODY_ADD(&out.with, x->arena) = r->reply->with.item[i].topic;
    if (out.with.n < r->reply->with.n) {
        l->hides[HIDES_RELATIONS] = true;
        if (out.why && (reported || strcmp(out.state, "stopped") == 0))
            out.why = "the reason may name a topic that you may not describe";
    }
    l->hides[HIDES_RECORDS] |= out.overdue > 0 && !overdue_sees_records(x, &l->viewer, r);
    l->list.complete &= reported && !reported->lacks_records && strcmp(out.state, "checking") == 0;
    add_known(&l->list.overdue, out.overdue);
    add_known(&l->list.unknown, out.unknown);
    add_known(&l->list.pending, out.pending);
    add_known(&l->list.without_id, out.without_id);
    *BODY_ADD(&l->list.relations, x->arena) = out;
}

/* ---- records ---- */

/* The ledger has no personal data in the verdicts of a masked topic, but a quarantine does. */
static void show_verdict(struct listing *l, const struct body_overdue_clue *c,
                         struct body_overdue_item *item)
{
    const struct view_topic *t = view_topic_by_name(l->x->view, c->topic);
    struct slice topic = c->topic;
    bool is_quarantined = t && view_is_quarantine(t) && quarantine_name(c->topic, &topic);
    enum disclosure disclosed = api_disclose(l->x, t, PURPOSE_QUOTE);
    if (!may_read(&l->viewer, topic) || !may_read(&l->viewer, c->topic) ||
        (disclosed != DISCLOSURE_REAL &&
         (disclosed != DISCLOSURE_MASKED || is_quarantined || c->is_id_masked))) {
        l->hides[HIDES_REASONS] = true;
        return;
    }
    item->verdict = (struct body_overdue_verdict){
        .is_present = true, .topic = topic, .code = c->code, .path = c->path, .detail = c->reason};
    item->reason = slice_str(arena_printf(
        l->x->arena, "%s by %.*s: %.*s%s%.*s: %.*s", is_quarantined ? "quarantined" : "rejected",
        SLICE_FMT(topic), SLICE_FMT(c->code), c->path.n ? " at " : "", SLICE_FMT(c->path),
        SLICE_FMT(c->reason)));
}

static bool may_describe_group(const struct listing *l, struct slice group)
{
    return viewer_may(&l->viewer, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, group);
}

/* The name of a copy's topic contains its group. A reason is a consumer's own text, which may quote
 * the record. */
static void show_group(struct listing *l, const struct body_overdue_clue *c,
                       struct body_overdue_item *item)
{
    bool describes = may_describe_group(l, c->group);
    bool sees_clue = c->topic.n ? may_read(&l->viewer, c->topic) : describes;
    if (describes || sees_clue)
        item->group = c->group;
    else
        l->hides[HIDES_GROUPS] = true;
    if (sees_clue && is_cleared(l->x, c->topic.n ? c->topic : item->topic))
        item->reason = c->reason;
    else
        l->hides[HIDES_REASONS] |= c->reason.n > 0;
}

static struct slice one_line(struct slice text, const char *doubt, struct arena *a)
{
    struct bytes line = {0};
    for (size_t i = 0; i < text.n; i++)
        bytes_add_u8(&line, text.p[i] < ' ' ? ' ' : text.p[i]);
    if (doubt)
        bytes_printf(&line, "%snot certain: %s", line.n ? "; " : "", doubt);
    struct slice copy = arena_copy(a, bytes_slice(&line));
    bytes_free(&line);
    return copy;
}

static void add_item(struct listing *l, const struct view_relation *r,
                     const struct body_overdue_record *record)
{
    struct api_ctx *x = l->x;
    const struct name_list *groups = &r->service->groups;
    struct overdue_decision d = overdue_decide_cause(
        record->clues, (unsigned)record->doubts | (groups->n == 0 ? DOUBT_NO_GROUPS : 0));
    bool cleared = is_cleared(x, r->reply->to);
    struct body_overdue_item item = {
        .service = r->service->name,
        .team = r->service->team,
        .topic = r->reply->to,
        .partition = record->at.partition,
        .offset = record->at.offset,
        .id = cleared || !record->is_id_masked ? record->id : SLICE_NULL,
        .due = body_time_if(x->arena, true, record->at.due_ms),
        .cause = overdue_cause_name(d.cause),
        .certain = !d.doubt,
        .trace_id = cleared || !record->is_trace_id_masked ? record->trace_id : SLICE_NULL};
    l->hides[HIDES_IDS] |= item.id.n < record->id.n || item.trace_id.n < record->trace_id.n;
    if (d.cause == OVERDUE_REPLY_REJECTED)
        show_verdict(l, d.clue, &item);
    else if (d.clue)
        show_group(l, d.clue, &item);
    else if (groups->n == 1 && !slice_find(groups->item[0], '*') &&
             may_describe_group(l, groups->item[0]))
        item.group = groups->item[0];
    item.reason = one_line(item.reason, d.doubt, x->arena);
    if (l->list.items.n == 0 ||
        !slice_eq(l->list.items.item[l->list.items.n - 1].topic, item.topic))
        bytes_printf(&x->resp->topics_read, "%.*s\n", SLICE_FMT(item.topic));
    *BODY_ADD(&l->list.items, x->arena) = item;
}

static bool is_own_service(struct listing *l, const struct producer *service)
{
    return viewer_is_member(&l->viewer, service->team) &&
           overdue_sees_service(&l->viewer, service->name);
}

void overdue_respond(struct api_ctx *x, struct overdue_filter filter,
                     const struct body_overdue_page *page)
{
    struct listing l = {.x = x, .viewer = api_viewer(x), .list.complete = true};
    for (size_t i = 0; i < view_relations_count(x->view); i++) {
        const struct view_relation *r = view_relation_at(x->view, i);
        if (!overdue_matches(filter, r))
            continue;
        /* A team that has lost the permission for a topic must still learn that checking stopped.
         */
        if (overdue_sees_counts(&l.viewer, r))
            add_relation(&l, r, overdue_find_status(page, r->key));
        else if (is_own_service(&l, r->service))
            add_relation(&l, r, NULL);
        else
            l.hides[HIDES_RELATIONS] = true;
    }
    if (filter.topic.n && !viewer_sees_topic(&l.viewer, filter.topic))
        l.hides[HIDES_RELATIONS] = true; /* whether or not it has any */
    BODY_EACH (record, page->records) {
        const struct view_relation *r =
            view_relation_by_key(x->view, (uint64_t)record->at.relation);
        if (r && may_read(&l.viewer, r->reply->to))
            add_item(&l, r, record);
    }
    for (size_t i = 0; i < HIDDEN_N; i++)
        if (l.hides[i])
            *BODY_ADD(&l.list.hidden, x->arena) = hidden_texts[i];
    const struct body_overdue_position *end = &page->end;
    if (end->is_present)
        l.list.next = arena_printf(x->arena, "%lld.%016llx.%lld.%lld", (long long)end->due_ms,
                                   (unsigned long long)end->relation, (long long)end->partition,
                                   (long long)end->offset);
    api_respond(x, 200, BODY_VALUE(overdue_list, &l.list));
}
