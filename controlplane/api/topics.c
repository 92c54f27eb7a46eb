/* Topics: lists, one topic, its earlier contracts. */
#include "api/internal.h"

#include "api/access/self_service.h"
#include "base/codec.h"
#include "catalogue/history/history_chain.h"

static struct slice topic_name_at(const struct view *v, size_t i)
{
    return view_topic_at(v, i)->name;
}

/* A page of the topics that the query selects and that `wanted` accepts, if it is not NULL. */
static void list_topics(struct api_ctx *x, bool (*sees)(const struct api_ctx *x, struct slice name),
                        bool (*wanted)(const struct view_topic *t),
                        void (*write)(struct api_ctx *x, struct json_writer *w,
                                      const struct view_topic *t))
{
    int32_t limit;
    struct slice cursor, prefix = api_query(x, "prefix"), team = api_query(x, "team"),
                         mode = api_query(x, "mode");
    if (!api_page(x, &limit, &cursor))
        return;
    struct json_writer w;
    api_begin_list(x, &w);
    const struct view_topic *last = NULL;
    bool more = false, all = api_sees_all_topics(x);
    size_t start = api_page_start(x->view, 0, x->view->topics_n, topic_name_at, cursor, prefix);
    for (size_t i = start; i < x->view->topics_n && !more; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (!slice_starts(t->name, prefix))
            break;
        if (t->deleted || (team.p && !(t->contract && slice_eq(t->contract->team, team))) ||
            (mode.p && !slice_eq_str(mode, api_topic_mode(t))) || (wanted && !wanted(t)) ||
            (!all && !sees(x, t->name)))
            continue;
        more = limit-- == 0;
        if (!more) {
            write(x, &w, t);
            last = t;
        }
    }
    json_end_array(&w);
    json_name(&w, "next");
    if (more)
        json_put_string(&w, last->name);
    else
        json_put_null(&w);
    json_end_object(&w);
}

void api_list_topics(struct api_ctx *x)
{
    list_topics(x, api_sees_contract, NULL, api_write_topic);
}

static bool has_history(const struct view_topic *t)
{
    return t->history != NULL;
}

static void put_chain(struct json_writer *w, const struct view_topic *t, int32_t partition)
{
    struct history_chain chain;
    view_history_chain(t, partition, &chain);
    json_name(w, "chain");
    history_chain_write_json(&chain, w);
}

static void write_histories(struct api_ctx *x, struct json_writer *w, const struct view_topic *t)
{
    (void)x;
    json_begin_object(w);
    json_member_text(w, "topic", t->name);
    json_name(w, "id");
    api_put_topic_id(w, &t->id);
    json_name(w, "origin");
    api_put_topic_id(w, &t->origin);
    json_name(w, "partitions");
    json_begin_array(w);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        if (view_history(t, i).n == 0)
            continue;
        json_begin_object(w);
        json_member_int(w, "partition", i);
        api_put_history(w, view_history(t, i));
        put_chain(w, t, i);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
}

void api_list_histories(struct api_ctx *x)
{
    list_topics(x, api_sees_topic, has_history, write_histories);
}

void api_get_topic(struct api_ctx *x)
{
    api_get_document(x, DOCUMENT_TOPIC);
}

void api_put_topic(struct api_ctx *x)
{
    api_put_document(x, DOCUMENT_TOPIC);
}

void api_delete_topic(struct api_ctx *x)
{
    api_delete_document(x, DOCUMENT_TOPIC);
}

const struct view_topic *api_topic_or_404(struct api_ctx *x)
{
    const struct view_topic *t = view_topic_by_name(x->view, x->param[0]);
    if (t && !t->deleted)
        return t;
    api_problem(x, 404, t ? "topic.deleted" : "topic.unknown", "there is no topic %.*s%s",
                (int)(x->param[0].n > 250 ? 250 : x->param[0].n), (const char *)x->param[0].p,
                t ? "; it was deleted" : "");
    return NULL;
}

void api_on_list_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    struct json_writer w;
    api_begin_list(x, &w);
    if (r->body.n)
        json_put_raw(&w, bytes_slice(&r->body));
    api_end_list(&w);
}

/* Asks the running node about the topic of the path; the answer is a list. */
void api_ask_topic(struct api_ctx *x)
{
    if (!api_topic_or_404(x))
        return;
    struct api_pending *p = api_pending_new(x);
    p->question.name = arena_copy(&p->arena, x->param[0]);
    p->on_reply = api_on_list_reply;
    api_ask(x, p);
}

/* ---- deleted ones that are kept ---- */

void api_list_deleted_topics(struct api_ctx *x)
{
    struct slice prefix = api_query(x, "prefix");
    struct json_writer w;
    api_begin_list(x, &w);
    for (size_t i = x->view->topics_n; i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (!slice_starts(view_topic_name(t), prefix) || !api_sees_topic(x, view_topic_name(t)))
            continue;
        json_begin_object(&w);
        json_name(&w, "name");
        json_put_string(&w, view_topic_name(t));
        json_name(&w, "topic_id");
        api_put_topic_id(&w, &t->id);
        json_name(&w, "team");
        if (t->contract)
            json_put_string(&w, t->contract->team);
        else
            json_put_null(&w);
        json_member_int(&w, "partitions", t->partitions_n);
        json_member_time(&w, "deleted_at", t->updated_ms);
        json_name(&w, "deleted_by");
        json_put_string(&w, view_topic_kept_by(t));
        json_member_time(&w, "kept_until", t->kept_until_ms);
        json_end_object(&w);
    }
    api_end_list(&w);
}

void api_on_topic_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code)
        api_problem_result(x, r);
    else
        api_answer_resource(x, DOCUMENT_TOPIC, p->name, 200);
}

/* The topic, with the member `impact` if the plan has any. */
static void on_undeleted(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct json_doc plan = {0};
    struct bytes *body = &x->resp->body;
    api_on_topic_result(x, p, r);
    if (x->resp->status == 200 && json_parse(&plan, bytes_slice(&r->body), NULL, NULL) == 0) {
        uint32_t impact = json_get(&plan, 0, "impact");
        if (json_type(&plan, impact) == JSON_ARRAY && json_first(&plan, impact) != JSON_NONE) {
            body->n--; /* the closing brace */
            bytes_printf(body, ",\"impact\":%.*s}", SLICE_FMT(json_raw(&plan, impact)));
        }
    }
    json_free(&plan);
}

void api_undelete_topic(struct api_ctx *x)
{
    struct request *r = api_request_new(x, REQUEST_UNDELETE);
    struct api_pending *p = api_pending_new(x);
    r->name = arena_copy(&r->arena, x->param[0]);
    p->name = arena_copy(&p->arena, x->param[0]);
    p->on_result = on_undeleted;
    api_ask_catalogue(x, r, p);
}
