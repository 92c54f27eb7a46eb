/* Counts the records of dead-letter topics, of quarantines, or of one topic. Each node counts in
 * the partitions that it leads, and the node that responds adds the counts. The lists have no
 * reasons, because a reason can quote its record. Clients read them from the records, where
 * permissions, masks and erasures apply. */
#include "api/activity.h"
#include "api/bodies.h"
#include "api/count_rows.h"
#include "api/masks/clearance.h"

#include "base/codec.h"
#include "base/compare.h"
#include "base/map.h"
#include "base/saturate.h"
#include "catalogue/access/team_quotas.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/groups/view_groups.h"

#include <inttypes.h>
#include <stdlib.h>

struct counted_topic {
    const struct view_topic *topic;
    struct slice group; /* of dead letters, as is the following */
    const char *reasons;
    int64_t number[COUNT_ROW_NUMBERS];
};

struct count_query {
    struct listing listing;
    struct activity_names names;
    struct counted_topic *item; /* in the order of their names */
    size_t n;
};

static bool is_selected(struct api_ctx *x, const struct count_query *q, struct slice team,
                        const struct counted_topic *d)
{
    struct slice name = q->names.of_groups ? d->group : d->topic->parent.topic;
    if (q->names.n > 0 &&
        !bsearch(&name, q->names.name, q->names.n, sizeof name, compare_as_slices))
        return false;
    return team.n == 0 || slice_eq(team, view_topic_team(x->view, d->topic)) ||
           slice_eq(team, view_charged_team(x->view, d->topic));
}

static const char *reasons_of(const struct api_ctx *x, const struct view_topic *t, bool may_read)
{
    enum disclosure d = may_read ? api_disclose(x, t, PURPOSE_READ) : DISCLOSURE_DENIED;
    if (d == DISCLOSURE_DENIED)
        return "denied";
    return view_lacks_clearance(x->view, &x->caller, t) ? "masked" : "readable";
}

/* The caller learns of the topics that it may describe or read. */
static void select_kept_topics(struct api_ctx *x, enum topic_kind kind, struct arena *a,
                               struct count_query *q)
{
    const struct access_need read = {ACCESS_READ, ACCESS_TOPIC};
    struct slice team = api_query(x, "team");
    size_t most = 0;
    for (size_t i = 0; i < x->view->topics_n; i++)
        most += view_topic_at(x->view, i)->kind == kind;
    q->item = arena_zalloc(a, most + 1, sizeof *q->item);
    for (size_t i = 0; i < x->view->topics_n; i++) {
        char room[LADDER_NAME_SIZE];
        struct counted_topic d = {.topic = view_topic_at(x->view, i)};
        if (d.topic->kind != kind || d.topic->deleted)
            continue;
        d.group = kind == TOPIC_DEAD_LETTERS ? ladder_group(&d.topic->parent, room) : SLICE_LIT("");
        if (!is_selected(x, q, team, &d))
            continue;
        bool may_read = view_permits_client(x->view, &x->caller, read, d.topic->name);
        if (!may_read && !api_sees_topic(x, d.topic->name))
            continue;
        d.group = arena_copy(a, d.group);
        d.reasons = reasons_of(x, d.topic, may_read);
        q->item[q->n++] = d;
    }
}

static void add_count_rows(const struct map *by_name, struct slice rows)
{
    const size_t numbers_bytes = sizeof(int64_t) * COUNT_ROW_NUMBERS;
    while (rows.n > 0 && rows.n >= 1 + rows.p[0] + numbers_bytes) {
        struct slice name = slice_of(rows.p + 1, rows.p[0]);
        struct counted_topic *d = map_get(by_name, name);
        for (size_t i = 0; d && i < COUNT_ROW_NUMBERS; i++)
            d->number[i] = saturated_sum(d->number[i],
                                         (int64_t)be64_get(name.p + name.n + sizeof(int64_t) * i));
        rows = slice_from(rows, 1 + name.n + numbers_bytes);
    }
}

static bool may_be_more(const struct counted_topic *d)
{
    return d->number[COUNT_ROW_PARTITIONS] < d->topic->partitions_n;
}

/* While a leadership moves, two nodes can report the same partition. */
static bool may_be_fewer(const struct counted_topic *d)
{
    return d->number[COUNT_ROW_IS_UPPER_BOUND] > 0 ||
           d->number[COUNT_ROW_PARTITIONS] > d->topic->partitions_n;
}

static const char *accuracy_of(bool more, bool fewer)
{
    if (more)
        return fewer ? "estimate" : "at-least";
    return fewer ? "at-most" : "exact";
}

static int by_most_records(const void *a, const void *b)
{
    const struct counted_topic *x = a, *y = b;
    int64_t of_x = x->number[COUNT_ROW_RECORDS], of_y = y->number[COUNT_ROW_RECORDS];
    return of_x != of_y ? (of_x < of_y) - (of_x > of_y) : slice_cmp(x->topic->name, y->topic->name);
}

static struct body_dead_letters dead_body(struct api_ctx *x, const struct counted_topic *d)
{
    const struct view_topic *t = d->topic;
    const struct view_document *webhook = view_group_webhook(x->view, d->group, t->parent.topic);
    return (struct body_dead_letters){
        .name = arena_strdup(x->arena, t->name),
        .topic = arena_strdup(x->arena, t->parent.topic),
        .group = d->group,
        .webhook = webhook ? webhook->name : SLICE_NULL,
        .records = d->number[COUNT_ROW_RECORDS],
        .accuracy = accuracy_of(may_be_more(d), may_be_fewer(d)),
        .revision = arena_printf(x->arena, "%" PRIx64 "-%" PRIx64 "-%" PRIx64,
                                 be64_get(t->id.bytes), (uint64_t)d->number[COUNT_ROW_BOUNDS],
                                 (uint64_t)d->number[COUNT_ROW_RECORDS]),
        .reasons = d->reasons};
}

static struct body_record_count count_body(struct api_ctx *x, const struct counted_topic *d)
{
    return (struct body_record_count){.name = arena_strdup(x->arena, d->topic->name),
                                      .records = d->number[COUNT_ROW_RECORDS],
                                      .accuracy = accuracy_of(may_be_more(d), may_be_fewer(d))};
}

static void add_parts(struct count_query *q, const struct api_part *part, size_t parts_n)
{
    struct map by_name;
    map_init(&by_name, 0);
    for (size_t i = 0; i < q->n; i++)
        map_put(&by_name, q->item[i].topic->name, &q->item[i]);
    for (size_t i = 0; i < parts_n; i++)
        if (part[i].status == 200)
            add_count_rows(&by_name, slice_of(part[i].body.p, part[i].body.n));
    map_free(&by_name);
}

struct count_page {
    size_t end; /* of the items on the page */
    const char *next, *accuracy;
    int64_t records; /* of all pages */
};

/* Sorts the items. */
static struct count_page page_of_counts(struct api_ctx *x, struct count_query *q)
{
    const size_t end = q->listing.skip + q->listing.limit;
    struct count_page page = {.end = end < q->n ? end : q->n,
                              .next = end < q->n ? arena_printf(x->arena, "%zu", end) : NULL};
    bool more = false, fewer = false;
    for (const struct counted_topic *d = q->item; d < q->item + q->n; d++) {
        more |= may_be_more(d);
        fewer |= may_be_fewer(d);
        page.records = saturated_sum(page.records, d->number[COUNT_ROW_RECORDS]);
    }
    page.accuracy = accuracy_of(more, fewer);
    qsort(q->item, q->n, sizeof *q->item, by_most_records);
    return page;
}

/* A topic is left out only if it is known to be empty. */
static void on_dead_letters(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                            size_t parts_n)
{
    struct count_query *q = p->state;
    size_t n = 0;
    add_parts(q, part, parts_n);
    for (const struct counted_topic *d = q->item; d < q->item + q->n; d++)
        if (d->number[COUNT_ROW_RECORDS] > 0 || may_be_more(d))
            q->item[n++] = *d;
    q->n = n;
    const struct count_page page = page_of_counts(x, q);
    struct body_dead_letters_list list = {.next = page.next,
                                          .total = (int64_t)q->n,
                                          .records = page.records,
                                          .accuracy = page.accuracy,
                                          .missing = api_missing_nodes(x, part, parts_n)};
    for (size_t i = q->listing.skip; i < page.end; i++)
        *BODY_ADD(&list.items, x->arena) = dead_body(x, &q->item[i]);
    api_respond(x, 200, BODY_VALUE(dead_letters_list, &list));
}

static void on_quarantines(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                           size_t parts_n)
{
    struct count_query *q = p->state;
    add_parts(q, part, parts_n);
    const struct count_page page = page_of_counts(x, q);
    struct body_quarantine_list list = {.next = page.next,
                                        .total = (int64_t)q->n,
                                        .records = page.records,
                                        .accuracy = page.accuracy,
                                        .missing = api_missing_nodes(x, part, parts_n)};
    for (size_t i = q->listing.skip; i < page.end; i++)
        *BODY_ADD(&list.items, x->arena) = count_body(x, &q->item[i]);
    api_respond(x, 200, BODY_VALUE(quarantine_list, &list));
}

static void on_topic_count(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                           size_t parts_n)
{
    struct count_query *q = p->state;
    add_parts(q, part, parts_n);
    struct body_record_count count = count_body(x, q->item);
    api_respond(x, 200, BODY_VALUE(record_count, &count));
}

static void request_counts(struct api_ctx *x, struct api_pending *p, const struct count_query *q)
{
    struct bytes names = {0};
    for (size_t i = 0; i < q->n; i++)
        bytes_printf(&names, "%.*s\n", SLICE_FMT(q->item[i].topic->name));
    p->question.name = arena_copy(&p->arena, bytes_slice(&names));
    p->takes_body = true;
    bytes_free(&names);
    api_ask(x, p);
}

/* The caller has set p->on_gathered. */
static void gather_counts(struct api_ctx *x, struct api_pending *p, const struct count_query *q)
{
    if (activity_is_part(x)) {
        p->on_gathered = NULL;
        request_counts(x, p, q);
    } else if (q->n == 0) { /* no node needs to be asked */
        p->on_gathered(x, p, NULL, 0);
        api_pending_free(p);
    } else {
        p->question.view = view_ref(x->view); /* the items point into it */
        api_gather_all(x, p, x->call->path, x->call->query);
    }
}

static void list_kept_records(struct api_ctx *x, enum topic_kind kind)
{
    struct api_pending *p = api_pending_new(x);
    struct count_query *q = p->state = arena_zalloc(&p->arena, 1, sizeof *q);
    if (!listing_read_page(x, &q->listing) || !activity_read_names(x, &p->arena, &q->names)) {
        api_pending_free(p);
        return;
    }
    select_kept_topics(x, kind, &p->arena, q);
    p->on_gathered = kind == TOPIC_DEAD_LETTERS ? on_dead_letters : on_quarantines;
    gather_counts(x, p, q);
}

void api_list_dead_letters(struct api_ctx *x)
{
    list_kept_records(x, TOPIC_DEAD_LETTERS);
}

void api_list_quarantines(struct api_ctx *x)
{
    list_kept_records(x, TOPIC_QUARANTINE);
}

void api_count_records(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    if (!t)
        return;
    struct api_pending *p = api_pending_new(x);
    struct count_query *q = p->state = arena_zalloc(&p->arena, 1, sizeof *q);
    q->item = arena_zalloc(&p->arena, 1, sizeof *q->item);
    q->item[q->n++].topic = t;
    p->on_gathered = on_topic_count;
    gather_counts(x, p, q);
}
