/* POST /v1/topics/{topic}/commits stores a cursor as the offsets of a consumer group. */
#include "events/read/group.h"
#include "events/read/parts.h"

enum { BODY_MAX_BYTES = 32 << 10 };

struct commit {
    struct group_request request; /* must be first */
    struct cursor given;
    struct cursor_topic topic; /* the part of `given` that is committed */
    struct cursor part;
    struct read_start *lookup; /* of its deferred positions; NULL: not under way */
};

static void put_offsets(const struct commit *c, struct bytes *body)
{
    struct json_writer w;
    json_writer_init(&w, body);
    json_begin_object(&w);
    json_member_text(&w, "group", c->request.group);
    json_member_text(&w, "topic", c->request.topic[0]);
    json_name(&w, "offsets");
    json_begin_array(&w);
    for (int32_t k = 0; k < c->topic.n; k++) {
        if (c->topic.position[k].offset < 0)
            continue;
        json_begin_object(&w);
        json_member_int(&w, "partition", k);
        json_member_int(&w, "offset", c->topic.position[k].offset);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
    bytes_add_u8(body, '\n');
}

static void on_done(struct group_request *r, const struct read_problem *problem)
{
    struct commit *c = (struct commit *)r;
    struct bytes body = {0};
    struct read_problem partial;
    if (problem == NULL && cursor_count(&c->part, POSITION_DEFERRED) > 0) {
        read_problem_set(&partial, 503, "partition.unavailable",
                         "the cursor's offset in an unavailable partition is not known yet; only "
                         "the other offsets were stored, so repeat the commit");
        problem = &partial;
    }
    if (problem == NULL)
        put_offsets(c, &body);
    cursor_free(&c->given);
    if (problem == NULL)
        exchange_respond(r->exchange, 200, "application/json", &body);
    else
        read_problem_respond(r->exchange, problem);
}

static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    struct commit *c = x->state;
    struct read_problem problem;
    read_problem_interrupted(&problem, why);
    if (c->lookup != NULL)
        read_start_cancel(c->lookup);
    group_request_cancel(&c->request);
    on_done(&c->request, &problem);
}

static void on_looked_up(void *arg, const struct read_problem *problem)
{
    struct commit *c = arg;
    c->lookup = NULL;
    if (problem != NULL)
        on_done(&c->request, problem);
    else
        group_request_start(&c->request);
}

/* A group stores only offsets, and without one its next read would start at `from` again. */
static void look_up_deferred(struct commit *c, const struct view_topic *t)
{
    struct exchange *x = c->request.exchange;
    struct read_request *read = arena_zalloc(&x->arena, 1, sizeof *read);
    read->topics_n = 1;
    read->id[0] = t->id;
    read->name[0] = x->param[0];
    c->lookup = read_start_find(x, read, &c->part, 0, on_looked_up, c);
}

static bool parse_body(struct exchange *x, struct slice *group, struct slice *cursor)
{
    struct json_doc doc = {0};
    bool ok = json_parse(&doc, x->body, NULL, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT &&
              doc.node[0].count == 2 &&
              json_type(&doc, json_get(&doc, 0, "group")) == JSON_STRING &&
              json_type(&doc, json_get(&doc, 0, "cursor")) == JSON_STRING;
    if (ok) {
        *group = arena_copy(&x->arena, json_string(&doc, json_get(&doc, 0, "group"), &x->arena));
        *cursor = json_string(&doc, json_get(&doc, 0, "cursor"), &x->arena);
    }
    json_free(&doc);
    return ok && group->n > 0 && group->n <= READ_GROUP_MAX_BYTES;
}

static bool prepare(struct commit *c, const struct view_topic *t, struct read_problem *p)
{
    const struct cursor_topic *part = NULL;
    struct slice text = SLICE_NULL;
    struct err err = {0};
    if (!parse_body(c->request.exchange, &c->request.group, &text))
        read_problem_set(
            p, 400, "body.invalid",
            "the body must be {\"group\":NAME,\"cursor\":CURSOR}, with a name of 1 to %d bytes",
            READ_GROUP_MAX_BYTES);
    else if (cursor_read(text, &c->given, &err) != 0)
        read_problem_set(p, 400, "cursor.invalid", "%s", err.msg);
    else if ((part = cursor_find(&c->given, t->name)) == NULL)
        read_problem_set(p, 400, "cursor.invalid", "the cursor is for another topic");
    else if (c->given.backward)
        read_problem_set(p, 400, "cursor.invalid", "a cursor of order=newest cannot be committed");
    else if (!cursor_has_id(part, t->id.bytes) || part->n > t->partitions_n)
        read_problem_set(p, 409, "cursor.outdated",
                         "the cursor is for an earlier topic of this name");
    else
        c->topic = *part;
    return c->topic.n > 0;
}

static void commit(struct exchange *x)
{
    const struct view_topic *t = exchange_topic(x, x->param[0], ACCESS_READ);
    struct read_problem problem;
    if (t == NULL)
        return;
    struct commit *c = arena_zalloc(&x->arena, 1, sizeof *c);
    c->part = (struct cursor){.n = 1, .topic = &c->topic};
    c->request = (struct group_request){
        .exchange = x, .topic = x->param, .cursor = &c->part, .commits = true, .done = on_done};
    if (!prepare(c, t, &problem)) {
        on_done(&c->request, &problem);
        return;
    }
    c->part.stamp = c->given.stamp;
    x->state = c;
    x->on_interrupt = on_interrupt;
    if (cursor_count(&c->part, POSITION_DEFERRED) > 0)
        look_up_deferred(c, t);
    else
        group_request_start(&c->request);
}

const struct gateway_route gateway_read_commits_routes[] = {
    {&event_routes[ROUTE_COMMIT], .handle = commit, .max_body_bytes = BODY_MAX_BYTES},
    {0},
};
