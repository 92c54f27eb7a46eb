/* DeleteTopics (20): topics without contract, and adopted internal topics of Kafka Streams. */
#include "catalogue/view_defaults.h"
#include "kafka/access/checks.h"
#include "kafka/admin.h"
#include "kafka/handlers.h"

static int32_t delete_count(const struct request_row *row)
{
    const struct wire_delete_topics_request *req = row->request;
    return row->header.api_version >= 6 ? req->topics_n : req->topic_names_n;
}

/* What item i is called in the request: clients look for that in the answer, also in a refusal. */
static void delete_name(const struct request_row *row, int32_t i, struct admin_item *item)
{
    const struct wire_delete_topics_request *req = row->request;
    if (row->header.api_version < 6) {
        item->name = req->topic_names[i];
        return;
    }
    item->name = req->topics[i].name;
    memcpy(item->id.bytes, req->topics[i].topic_id, sizeof item->id.bytes);
}

static void delete_topics_finish(struct broker *b, struct request_row *row)
{
    const struct admin_work *work = row->work;
    struct wire_delete_topics_response resp = wire_delete_topics_response_default;
    resp.responses_n = (int32_t)work->n;
    resp.responses = arena_alloc(&row->arena, work->n * sizeof *resp.responses);
    for (uint32_t i = 0; i < work->n; i++) {
        struct wire_delete_topics_response_topic *o = &resp.responses[i];
        *o = wire_delete_topics_response_topic_default;
        o->name = work->item[i].name;
        memcpy(o->topic_id, work->item[i].id.bytes, sizeof o->topic_id);
        o->error_code = work->item[i].error;
        o->error_message = text_or_null(work->item[i].message);
    }
    row_answer(b, row, &resp);
}

/* An id is no secret; the name that belongs to it is, for who may not describe the topic. Such a
 * refusal names the topic as the request does. */
static int16_t delete_refused(const struct broker *b, const struct request_row *row, bool by_id,
                              struct slice name)
{
    if (!name.p) /* an id that no topic has */
        return 0;
    int16_t refused = by_id ? access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, name) : 0;
    return refused ? refused : access_refused(b, row, ACCESS_DELETE, ACCESS_TOPIC, name);
}

static void delete_one(struct broker *b, struct request_row *row, uint32_t i)
{
    struct admin_work *work = row->work;
    struct admin_item *item = &work->item[i];
    const char *message = NULL;
    bool by_id = row->header.api_version >= 6 && !item->name.p;
    const struct topic_row *t =
        by_id ? topic_by_id_live(b, item->id.bytes) : topic_by_name(b, item->name);
    int16_t refused = delete_refused(b, row, by_id, t ? t->name : item->name);
    if (refused) {
        admin_settle(row, i, refused,
                     access_denial_text(b, row, (struct access_need){ACCESS_DELETE, ACCESS_TOPIC}));
        return;
    }
    if (!t) {
        admin_settle(row, i, by_id ? WIRE_E_UNKNOWN_TOPIC_ID : WIRE_E_UNKNOWN_TOPIC_OR_PARTITION,
                     "no such topic");
        return;
    }
    item->name = arena_copy(&row->arena, t->name); /* the topic is gone when we answer */
    struct topic_id id = t->id;
    if ((t->view->contract || t->view->internal) && !view_topic_is_resettable(t->view) &&
        topic_admin_refused(b, t->name, "delete it with: writ delete topic NAME", &row->arena,
                            &message)) {
        admin_settle(row, i, WIRE_E_POLICY_VIOLATION, message);
        item->id = id;
        return;
    }
    struct request *r = request_new(REQUEST_TOPIC_DELETE);
    r->name = arena_copy(&r->arena, t->name);
    admin_ask(b, row, i, r);
    item->id = id;
}

static void delete_topics_begin(struct broker *b, struct request_row *row)
{
    int32_t n = delete_count(row);
    struct admin_work *work = admin_begin(row, (uint32_t)(n > 0 ? n : 0), delete_topics_finish);
    for (int32_t i = 0; i < n; i++) {
        delete_name(row, i, &work->item[i]);
        const char *message = NULL;
        int16_t error = admin_check_number(n, &message);
        if (error)
            admin_settle(row, (uint32_t)i, error, message);
        else
            delete_one(b, row, (uint32_t)i);
    }
    const struct wire_delete_topics_request *req = row->request;
    admin_wait(b, row, req->timeout_ms);
}

const struct handler handler_delete_topics = {
    .begin = delete_topics_begin,
    .expire = admin_expire,
};
