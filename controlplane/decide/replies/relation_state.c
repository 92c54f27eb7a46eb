#include "decide/replies/relation_state.h"

#include "base/minmax.h"
#include "catalogue/document_row.h"
#include "catalogue/links/links.h"
#include "catalogue/replies/relation_rows.h"
#include "decide/decisions.h"

#include <stdlib.h>

/* A serial is the catalogue's version at which its row began, followed by a count of saves. A row
 * is deleted only with a new version, so a serial never repeats. */
static uint64_t first_serial(const struct plan *p)
{
    return p->v->version << 32;
}

static void delete_row(struct plan *p, uint64_t key)
{
    struct row row = relation_row(&(struct view_relation){.key = key}, &p->arena);
    facts_delete_any(&p->facts, &row);
}

/* Replaces the stored part of `was`, unless that or its Producer has changed meanwhile. */
static void put_row(struct plan *p, const struct view_relation *was,
                    const struct view_relation *now)
{
    struct row producer = document_row(DOCUMENT_PRODUCER, was->service->name);
    struct row row = relation_row(now, &p->arena);
    facts_check(&p->facts, &producer, rows_rev(&p->c->rows, &producer));
    facts_put(&p->facts, &row, view_relation_rev(was));
}

/* ---- Declarations ---- */

/* The index of a live topic in the view, or topics_n. */
static size_t topic_index(const struct view *v, struct slice name)
{
    size_t i = view_topic_find(v, name);
    return i < v->topics_n && slice_eq(view_topic_at(v, i)->name, name) ? i : v->topics_n;
}

/* The highest high watermarks that a partition's replicas have reported; -1: there is none. That of
 * a follower or a new leader can lie below acknowledged records, so it is not exact. */
struct reported_end {
    int64_t exact, any;
};

/* By the topic's index and the partition. A topic without a report has NULL. */
static struct reported_end *const *reported_ends(struct plan *p)
{
    struct reported_end **all = p->reported_ends;
    if (all)
        return all;
    all = arena_zalloc(&p->arena, p->v->topics_n + 1, sizeof(struct reported_end *));
    for (size_t i = 0; p->report_known && i < p->report.partitions_n; i++) {
        const struct report_partition *x = &p->report.partition[i];
        size_t at = topic_index(p->v, x->topic);
        int32_t n = at < p->v->topics_n ? view_topic_at(p->v, at)->partitions_n : 0;
        if (x->partition < 0 || x->partition >= n)
            continue;
        size_t size = (size_t)n * sizeof **all;
        if (!all[at])
            all[at] = memset(arena_alloc(&p->arena, size), 0xff, size);
        struct reported_end *end = &all[at][x->partition];
        end->any = max_i64(end->any, x->high_watermark);
        if (x->leads && !x->has_stale_watermark)
            end->exact = max_i64(end->exact, x->high_watermark);
    }
    return p->reported_ends = all;
}

/* Appends the places of one topic to `starts`, as far as the change has room for them. It does no
 * harm to read replies from an earlier offset. */
static void add_starts(struct plan *p, const struct view_topic *t, bool has_replies,
                       struct bytes *starts)
{
    const struct reported_end *end = reported_ends(p)[topic_index(p->v, t->name)];
    for (int32_t i = 0; end && i < t->partitions_n; i++) {
        struct relation_place place = {t->id, i, has_replies ? end[i].any : end[i].exact};
        if (place.offset < 0 || p->relation_starts_n == RELATION_STARTS_MAX)
            continue;
        p->relation_starts_n++;
        bytes_add(starts, &place, sizeof place);
    }
}

static void declare(struct plan *p, uint64_t key, const struct reply *reply)
{
    struct view_relation stored = {
        .key = key, .serial = first_serial(p), .declared_ms = p->r->now_ms};
    struct bytes starts = {0};
    for (size_t i = 0; i <= reply->with.n; i++) {
        const struct view_topic *t = view_topic_live(p->v, reply_topic_at(reply, i).topic);
        if (!t)
            continue;
        add_starts(p, t, i > 0, &starts);
        stored.declared_ms = max_i64(stored.declared_ms, t->created_ms + 1);
    }
    stored.start = (const void *)starts.p;
    stored.starts_n = starts.n / sizeof *stored.start;
    struct row row = relation_row(&stored, &p->arena);
    facts_put_any(&p->facts, &row);
    bytes_free(&starts);
}

static bool declares(const struct producer *p, uint64_t key)
{
    for (size_t i = 0; p && i < p->replies.n; i++)
        if (relation_key(p->name, &p->replies.item[i]) == key)
            return true;
    return false;
}

void relations_follow_producer(struct plan *p, const struct producer *was,
                               const struct producer *now)
{
    for (size_t i = 0; was && i < was->replies.n; i++) {
        uint64_t key = relation_key(was->name, &was->replies.item[i]);
        if (!declares(now, key))
            delete_row(p, key); /* even if there is none yet: a save may come before the entry */
    }
    for (size_t i = 0; now && i < now->replies.n; i++) {
        uint64_t key = relation_key(now->name, &now->replies.item[i]);
        if (!declares(was, key))
            declare(p, key, &now->replies.item[i]);
    }
}

/* A former primary forgets its progress, which would be outdated when it takes over again. */
void relations_follow_copy(struct plan *p)
{
    if (p->r->kind != REQUEST_SITE_COPY || p->facts.ops_n == 0)
        return;
    for (size_t i = 0; i < view_relations_count(p->v); i++)
        if (view_relation_rev(view_relation_at(p->v, i)) != 0)
            delete_row(p, view_relation_at(p->v, i)->key);
}

/* ---- Saves and dismissals ---- */

static bool may_store(struct plan *p)
{
    if (!site_copies(&p->v->site))
        return true;
    outcome_set(p->out, ERR_CONFLICT, "site.standby", "%s", view_site_rejection(p->v, &p->arena));
    return false;
}

static int compare_places(const void *a, const void *b)
{
    const struct relation_place *x = a, *y = b;
    int order = memcmp(&x->topic, &y->topic, sizeof x->topic);
    order = order ? order : (x->partition > y->partition) - (x->partition < y->partition);
    return order ? order : (x->offset > y->offset) - (x->offset < y->offset);
}

/* Replaces the places that the save accounts for, which it sorts, by those that remain. */
static void keep_unaccounted(struct plan *p, const struct view_relation *was,
                             struct view_relation *save)
{
    struct relation_place *left = arena_zalloc(&p->arena, was->dismissed_n + 1, sizeof *left);
    size_t n = 0;
    qsort((void *)save->dismissed, save->dismissed_n, sizeof *left, compare_places);
    for (size_t i = 0; i < was->dismissed_n; i++)
        if (!bsearch(&was->dismissed[i], save->dismissed, save->dismissed_n, sizeof *left,
                     compare_places))
            left[n++] = was->dismissed[i];
    save->dismissed = left;
    save->dismissed_n = n;
}

/* A request is sent again if its response was lost. */
static bool is_repeated(const struct view_relation *was, uint64_t serial, struct slice bookmark)
{
    return (serial ? was->serial == serial + 1 : (uint32_t)was->serial == 1) &&
           slice_eq(was->bookmark, bookmark);
}

void decide_relation_save(struct plan *p)
{
    const struct request_relation *r = &p->r->relation;
    const struct view_relation *was = view_relation_by_key(p->v, r->key);
    struct view_relation now = {.key = r->key};
    plan_set_action(p, ""); /* it has no audit record */
    if (!relation_read_content(r->data, &p->arena, &now)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the progress is malformed or too large");
    } else if (!was) {
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "the relation is no longer declared");
    } else if (was->serial != r->serial) {
        if (!is_repeated(was, r->serial, now.bookmark))
            outcome_set(p->out, ERR_CONFLICT, "if-version",
                        "the relation was saved or declared again meanwhile");
    } else if (may_store(p)) {
        now.serial = (was->serial ? was->serial : first_serial(p)) + 1;
        now.declared_ms = was->declared_ms;
        now.starts_n = 0;
        keep_unaccounted(p, was, &now);
        put_row(p, was, &now);
    }
}

static void dismiss_in(struct plan *p, const struct view_relation *was,
                       const struct relation_place *place)
{
    struct view_relation now = *was;
    for (size_t i = 0; i < was->dismissed_n; i++)
        if (compare_places(&was->dismissed[i], place) == 0)
            return;
    if (was->dismissed_n == RELATION_DISMISSED_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.dismissals",
                    "%d dismissed records of %.*s wait for the node that checks them, which is the "
                    "limit: try again later, and see with writ overdue that it is checking",
                    RELATION_DISMISSED_MAX, SLICE_FMT(was->reply->to));
        return;
    }
    struct relation_place *all = arena_zalloc(&p->arena, was->dismissed_n + 1, sizeof *all);
    for (size_t i = 0; i < was->dismissed_n; i++)
        all[i] = was->dismissed[i];
    all[now.dismissed_n++] = *place;
    now.dismissed = all;
    put_row(p, was, &now);
}

static bool is_blank(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] > ' ')
            return false;
    return true;
}

static bool replies_to(const struct producer *service, struct slice topic)
{
    for (size_t i = 0; i < service->replies.n; i++)
        if (slice_eq(service->replies.item[i].to, topic))
            return true;
    return false;
}

/* Returns the record's topic, or rejects the request. */
static const struct view_topic *check_dismissal(struct plan *p)
{
    const struct request *r = p->r;
    const struct request_dismissal *d = &r->dismissal;
    const struct view_document *service = view_document_by_name(p->v, DOCUMENT_PRODUCER, r->name);
    const struct view_topic *t = view_topic_live(p->v, d->topic);
    if (is_blank(r->reason))
        outcome_set(p->out, ERR_INVALID, "value.invalid", "a dismissal needs a reason");
    else if (!service)
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no Producer %.*s",
                    SLICE_FMT(r->name));
    else if (!plan_owner(p, -1, service->document->producer.team))
        return NULL;
    else if (!replies_to(&service->document->producer, d->topic))
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "%.*s declares no replies to %.*s",
                    SLICE_FMT(r->name), SLICE_FMT(d->topic));
    else if (!t || d->partition < 0 || d->partition >= t->partitions_n || d->offset < 0)
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no record %.*s/%d@%lld",
                    SLICE_FMT(d->topic), d->partition, (long long)d->offset);
    else if (may_store(p))
        return t;
    return NULL;
}

void decide_overdue_dismiss(struct plan *p)
{
    const struct request_dismissal *d = &p->r->dismissal;
    const struct view_topic *t = check_dismissal(p);
    struct json_writer w;
    if (!t)
        return;
    size_t from, n = view_relations_of(p->v, p->r->name, &from);
    for (size_t i = from; i < from + n; i++)
        if (slice_eq(view_relation_at(p->v, i)->reply->to, d->topic))
            dismiss_in(p, view_relation_at(p->v, i),
                       &(struct relation_place){t->id, d->partition, d->offset});
    plan_set_action(p, "overdue.dismiss");
    /* A proof of a signed record would include every audit record that targets its Producer. */
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(d->topic))));
    plan_add_detail(p, ",\"service\":");
    plan_detail_writer(p, &w);
    json_put_string(&w, p->r->name);
    plan_add_detail(p, ",\"partition\":%d,\"offset\":%lld", d->partition, (long long)d->offset);
}
