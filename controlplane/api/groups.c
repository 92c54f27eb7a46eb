/* Consumer groups. Each node knows those that it coordinates: all nodes are asked. */
#include "api/standby/site_status.h"
#include "api/visible.h"

#include "api/accepts_loss.h"
#include "api/group_unknown.h"
#include "api/problem.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "catalogue/access/view_permits.h"
#include "policy/delivery/http_workers.h"
#include "policy/plan_code.h"
#include "policy/webhooks/webhook_group.h"

#include <inttypes.h>
#include <stdlib.h>

struct item {
    struct slice name, json;
    size_t at; /* as it came */
};
struct items {
    struct item *item;
    size_t n, cap;
};

static int by_name(const void *a, const void *b)
{
    const struct item *x = a, *y = b;
    int order = slice_cmp(x->name, y->name);
    return order ? order : (x->at > y->at) - (x->at < y->at);
}

/* A state that does not exist would find no groups, as if there were none. Case does not count, for
 * states as for types: so Kafka's tools take them. */
bool api_group_state_ok(struct api_ctx *x)
{
    const struct parameter *p = parameter_of(PARAM_STATE);
    struct slice want = api_query(x, "state");
    if (!want.p)
        return true;
    for (size_t i = 0; i < p->choices_n; i++)
        if (slice_eq_nocase(want, slice_str(p->choices[i])))
            return true;
    api_problem(x, 400, "query.invalid",
                "unknown consumer group state \"%.*s\"; the states are: %s",
                (int)(want.n > 64 ? 64 : want.n), (const char *)want.p,
                parameter_choices(PARAM_STATE, ", ", x->arena));
    return false;
}

static bool is_text(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                    const char *name, struct slice want)
{
    uint32_t i = json_get(doc, object, name);
    if (!want.p)
        return true;
    struct slice is =
        json_type(doc, i) == JSON_STRING ? json_string(doc, i, x->arena) : SLICE_LIT("");
    return slice_eq_nocase(is, want);
}

static void put_item(struct api_ctx *x, struct items *l, struct slice name, struct slice json)
{
    if (l->n == l->cap) {
        size_t cap = l->cap ? 2 * l->cap : 64;
        struct item *more = arena_alloc(x->arena, cap * sizeof *more);
        if (l->n)
            memcpy(more, l->item, l->n * sizeof *more);
        l->item = more;
        l->cap = cap;
    }
    l->item[l->n] = (struct item){name, json, l->n};
    l->n++;
}

/* Those of a JSON array that the query asks for. */
static void take_items(struct api_ctx *x, const struct json_doc *doc, uint32_t list,
                       struct slice cursor, struct items *l)
{
    struct slice prefix = api_query(x, "prefix"), state = api_query(x, "state"),
                 type = api_query(x, "protocol_type");
    if (json_type(doc, list) != JSON_ARRAY)
        return;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t at = json_type(doc, i) == JSON_OBJECT ? json_get(doc, i, "name") : JSON_NONE;
        if (json_type(doc, at) != JSON_STRING)
            continue;
        struct slice name = json_string(doc, at, x->arena);
        if (api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, name) &&
            slice_starts(name, prefix) && (!cursor.p || slice_cmp(name, cursor) > 0) &&
            is_text(x, doc, i, "state", state) && is_text(x, doc, i, "protocol_type", type))
            put_item(x, l, name, json_raw(doc, i));
    }
}

/* A page of them. While a group moves from one coordinator to another both may tell of it: the
 * first counts. `part` NULL: of this node alone. */
static void answer_page(struct api_ctx *x, struct items *l, int32_t limit, bool more,
                        const struct api_part *part, size_t parts_n)
{
    struct json_writer w;
    struct slice last = SLICE_NULL;
    if (l->n)
        qsort(l->item, l->n, sizeof *l->item, by_name);
    api_begin_list(x, &w);
    for (size_t i = 0; i < l->n; i++) {
        if (last.p && slice_eq(last, l->item[i].name))
            continue;
        if (limit-- == 0) {
            more = true;
            break;
        }
        json_put_raw(&w, l->item[i].json);
        last = l->item[i].name;
    }
    json_end_array(&w);
    json_name(&w, "next");
    if (more && last.p)
        json_put_string(&w, last);
    else
        json_put_null(&w);
    api_put_missing(&w, part, parts_n);
    json_end_object(&w);
}

/* The shell's reply is an array of groups that are coordinated here. */
static void on_own_groups(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 8};
    struct items l = {0};
    if (json_parse(&doc, bytes_slice(&r->body), &limits, NULL) == 0) {
        /* The call is gone: what it asked was kept. */
        struct api_call call = {.query = p->name};
        x->call = &call;
        take_items(x, &doc, 0, p->item, &l);
        answer_page(x, &l, p->limit, false, NULL, 0);
        x->call = NULL;
    } else {
        api_problem(x, 500, "internal", "the list of groups is too large or malformed");
    }
    json_free(&doc);
}

/* Pages of all nodes: each tells as many as are asked for, so the first ones of all are there. */
static void on_all_groups(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                          size_t n)
{
    struct json_doc *doc = arena_zalloc(x->arena, n + 1, sizeof *doc);
    struct api_call call = {.query = SLICE_NULL};
    struct items l = {0};
    bool more = false;
    x->call = &call;
    for (size_t i = 0; i < n; i++) {
        if (!api_part_parse(&part[i], &doc[i]))
            continue;
        take_items(x, &doc[i], json_get(&doc[i], 0, "items"), SLICE_NULL, &l);
        more |= json_type(&doc[i], json_get(&doc[i], 0, "next")) == JSON_STRING;
    }
    answer_page(x, &l, p->limit, more, part, n);
    x->call = NULL;
    for (size_t i = 0; i < n; i++)
        json_free(&doc[i]);
}

bool api_groups_page_sees(const void *page, struct slice name)
{
    const struct api_ctx *x = ((const struct api_groups_page *)page)->asker;
    return api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, name);
}

static struct slice keep_query(struct api_ctx *x, struct api_pending *p, const char *name)
{
    struct slice value = api_query(x, name);
    return value.n ? arena_copy(&p->arena, value) : value.p ? SLICE_LIT("") : SLICE_NULL;
}

/* One more than the page holds, which shows whether there is a next page. */
static void ask_for_page(struct api_ctx *x, struct api_pending *p)
{
    p->question.groups =
        (struct api_groups_page){.after = p->item,
                                 .prefix = keep_query(x, p, "prefix"),
                                 .state = keep_query(x, p, "state"),
                                 .protocol_type = keep_query(x, p, "protocol_type"),
                                 .limit = (size_t)p->limit + 1,
                                 .asker = api_keep_asker(x, p)};
    p->on_reply = on_own_groups;
    api_ask(x, p);
}

void api_list_groups(struct api_ctx *x)
{
    if (!site_knows_groups(x) || !api_group_state_ok(x))
        return;
    struct api_pending *p = api_pending_new(x);
    struct slice cursor;
    if (!api_page(x, &p->limit, &cursor)) {
        api_pending_free(p);
        return;
    }
    p->name = arena_copy(&p->arena, x->call->query);
    p->item = cursor.p ? arena_copy(&p->arena, cursor) : SLICE_NULL;
    if (!api_scope_node(x)) {
        p->on_gathered = on_all_groups;
        api_gather_all(x, p, x->call->path, x->call->query);
        return;
    }
    ask_for_page(x, p);
}

static bool has_hidden_offsets(struct api_ctx *x, struct slice group)
{
    struct json_doc doc = {0};
    bool is_hidden = false;
    uint32_t list = !api_sees_all_topics(x) && json_parse(&doc, group, NULL, NULL) == 0
                        ? json_get(&doc, 0, "offsets")
                        : JSON_NONE;
    for (uint32_t i = list == JSON_NONE ? list : json_first(&doc, list);
         i != JSON_NONE && !is_hidden; i = json_sibling(&doc, list, i))
        is_hidden = !api_sees_topic(x, json_get_text(&doc, i, "topic", x->arena));
    json_free(&doc);
    return is_hidden;
}

static void put_group(struct api_ctx *x, struct slice group)
{
    struct json_writer w;
    if (has_hidden_offsets(x, group))
        group = slice_str(arena_printf(x->arena, "{\"offsets_hidden\":true,%.*s",
                                       SLICE_FMT(slice_from(group, 1))));
    api_json(x, 200, &w);
    api_put_without_topics(x, &w, group);
}

static void on_own_group(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    put_group(x, bytes_slice(&r->body));
}

static bool coordinator_denies(const struct api_part *part, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (part[i].status == 404 && part[i].body.n > 0 &&
            memmem(part[i].body.p, part[i].body.n, API_GROUP_UNKNOWN, strlen(API_GROUP_UNKNOWN)))
            return true;
    return false;
}

/* Nobody has it: is that certain? */
static void answer_nobody(struct api_ctx *x, const struct api_pending *p,
                          const struct api_part *part, size_t n)
{
    struct bytes silent = {0};
    int width = (int)(p->name.n > 250 ? 250 : p->name.n);
    for (size_t i = 0; i < n; i++)
        if (part[i].status != 404)
            bytes_printf(&silent, "%s%d", silent.n ? ", " : "", part[i].node);
    if (silent.n && !coordinator_denies(part, n))
        api_problem(x, 503, "group.unavailable",
                    "the group %.*s was not found, but node %s could not be checked: its "
                    "coordinator may be starting; try again",
                    width, (const char *)p->name.p, bytes_cstr(&silent));
    else
        api_problem(x, 404, "group.unknown", "there is no consumer group %.*s", width,
                    (const char *)p->name.p);
    bytes_free(&silent);
}

static void on_group(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (part[i].status != 200)
            continue;
        put_group(x, bytes_slice(&part[i].body));
        return;
    }
    answer_nobody(x, p, part, n);
}

static struct api_pending *group_pending(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, api_group_name(x));
    p->question.name = p->name;
    return p;
}

void api_get_group(struct api_ctx *x)
{
    if (!site_knows_groups(x))
        return;
    struct api_pending *p = group_pending(x);
    p->on_reply = on_own_group;
    p->on_gathered = on_group;
    if (api_scope_node(x))
        api_ask(x, p);
    else
        api_gather_all(x, p, x->call->path, x->call->query);
}

static void answer_deleted(struct api_ctx *x)
{
    x->resp->status = 204;
}

/* Returns the first of the group's retry and dead-letter topics whose records the caller may not
 * delete at once, or NULL. The rule is that of Kafka's DeleteRecords. */
static const struct view_topic *find_protected_topic(struct api_ctx *x, struct slice group)
{
    for (size_t i = 0; i < x->view->topics_n; i++) {
        char room[LADDER_NAME_SIZE];
        const struct view_topic *t = view_topic_at(x->view, i);
        if (view_is_ladder(t) && slice_eq(ladder_group(&t->parent, room), group) &&
            (view_deletion_needs_approval(x->view, t->name) ||
             !api_sees(x, (struct access_need){ACCESS_DELETE, ACCESS_TOPIC}, t->name)))
            return t;
    }
    return NULL;
}

/* `t` is the result of find_protected_topic. */
static const char *discard_advice(const struct view *v, const struct view_topic *t)
{
    if (!t)
        return "To delete them with the group, accept loses-records";
    if (view_deletion_needs_approval(v, t->name))
        return "Discarding them needs an approval: first empty the group's retry and dead-letter "
               "topics with writ topic cut TOPIC --before end";
    return "Discarding them needs the permission to delete the group's retry and dead-letter "
           "topics";
}

static void refuse_loss(struct api_ctx *x, const struct api_pending *p, struct slice counts)
{
    api_problem(x, 422, plan_code_name(GUARD_LOSES_RECORDS),
                "records wait for the group %.*s (retries: up to %" PRIu64
                ", dead letters: up to %" PRIu64 "). To keep them, use writ group rename. %.*s",
                (int)(p->name.n > 250 ? 250 : p->name.n), (const char *)p->name.p,
                be64_get(counts.p), be64_get(counts.p + sizeof(uint64_t)), SLICE_FMT(p->item));
}

static void refuse_workers(struct api_ctx *x, const struct api_pending *p, int64_t wait_ms)
{
    struct json_writer w;
    api_begin_problem(x, 409, "group.not-empty",
                      slice_str(http_workers_refusal(p->name, wait_ms, x->arena)), &w);
    json_member_int(&w, "wait_ms", wait_ms);
    json_end_object(&w);
}

static void on_own_deleted(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    if (r->body.n == 2 * sizeof(uint64_t))
        refuse_loss(x, p, bytes_slice(&r->body));
    else if (r->body.n == sizeof(uint64_t))
        refuse_workers(x, p, (int64_t)be64_get(r->body.p));
    else
        answer_deleted(x);
}

/* Passes on the coordinator's refusal to lose records. Returns false if there is none. */
static bool relay_guard(struct api_ctx *x, const struct api_part *part, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct json_doc doc = {0};
        bool is_guard =
            part[i].status == 422 && json_parse(&doc, bytes_slice(&part[i].body), NULL, NULL) == 0;
        if (is_guard) {
            struct slice detail = json_get_text(&doc, 0, "detail", x->arena);
            api_problem(x, 422, plan_code_name(GUARD_LOSES_RECORDS), "%.*s", SLICE_FMT(detail));
        }
        json_free(&doc);
        if (is_guard)
            return true;
    }
    return false;
}

static void on_deleted(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                       size_t n)
{
    bool busy = false, done = false, is_unconfirmed = false;
    int64_t wait_ms = 0;
    for (size_t i = 0; i < n; i++) {
        wait_ms = max_i64(wait_ms, http_workers_wait_ms(bytes_slice(&part[i].body)));
        done |= part[i].status == 204;
        busy |= part[i].status == 409;
        is_unconfirmed |= part[i].status == 503;
    }
    if (done)
        answer_deleted(x);
    else if (wait_ms > 0)
        refuse_workers(x, p, wait_ms);
    else if (busy &&
             view_document_by_name(x->view, DOCUMENT_WEBHOOK, webhook_name_of_group(p->name)))
        api_problem(x, 409, "group.not-empty",
                    "the group has members, or belongs to a webhook, which would send its records "
                    "again: delete the webhook first, or move it with writ group reset");
    else if (busy)
        api_problem(x, 409, "group.not-empty",
                    "the group has members: stop them, or wait until their sessions have expired "
                    "(writ describe group lists them)");
    else if (relay_guard(x, part, n))
        return;
    else if (is_unconfirmed && !coordinator_denies(part, n))
        api_problem(x, 503, "group.unavailable",
                    "the deletion is not confirmed, because the group's coordinator or a leader of "
                    "its retry and dead-letter topics is unavailable; try again");
    else
        answer_nobody(x, p, part, n);
}

void api_delete_group(struct api_ctx *x)
{
    if (!site_knows_groups(x))
        return;
    struct api_pending *p = group_pending(x);
    p->on_reply = on_own_deleted;
    p->on_gathered = on_deleted;
    if (api_scope_node(x)) {
        const struct view_topic *protected = find_protected_topic(x, p->name);
        p->item = slice_str(discard_advice(x->view, protected));
        p->question.group_deletion = (struct api_group_deletion){
            .name = p->name, .discards = api_accepts_loss(x) && !protected};
        api_ask(x, p);
        return;
    }
    api_gather_all(x, p, x->call->path, x->call->query);
    for (size_t i = 0; i < p->parts_n; i++)
        p->part[i].remove = true;
}
