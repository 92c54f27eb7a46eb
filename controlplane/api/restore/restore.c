/* Support for writ backup and writ restore besides the catalogue itself: a Kafka connection with
 * the caller's permissions, and the restore state, in which records are accepted at their
 * original offsets. */
#include "api/handlers.h"
#include "api/restore/restore_secrets.h"
#include "api/visible.h"
#include "base/json_write.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/restore/view_hold.h"

/* If the shell has taken over the connection, this response is discarded. */
static void on_taken(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    x->resp->status = 101;
    if (r->code)
        api_problem(x, 503, "node.busy", "%s", r->message);
}

/* The node whose broker the connection is for; 0: this one. Responds and returns -1 on failure. */
static int32_t take_broker(struct api_ctx *x)
{
    int64_t given = 0;
    if (!api_query_value(x, PARAM_NODE, &given))
        return -1;
    int32_t id = (int32_t)given;
    if (id == 0 || id == x->api->config.node_id)
        return 0;
    const struct view_node *n = view_node_by_id(x->view, id);
    if (n && !view_node_is_gone(n))
        return id;
    api_problem(x, 503, "node.unknown", "this node does not know a node %d", id);
    return -1;
}

void api_take_kafka(struct api_ctx *x)
{
    bool backup = api_query(x, "purpose").n > 0;
    bool is_link = slice_eq_str(api_query(x, "purpose"), "link");
    int64_t expires_ms = view_caller_expires_ms(x->view, &x->caller);
    if (expires_ms && x->call->now_ms >= expires_ms) { /* a request tolerates some clock skew */
        api_field(x, "WWW-Authenticate", "Bearer");
        api_problem(x, 401, "token.ended", "the token has expired: obtain a new one");
        return;
    }
    if (is_link && (!x->token || x->token->bounds.role != ACCESS_ROLE_STANDBY)) {
        api_problem(x, 403, "access.denied", "a link needs a token with the role standby");
        return;
    }
    if (backup && !is_link && !api_may_back_up(x))
        return;
    if (!slice_eq_nocase(api_header(x->call, "upgrade"), SLICE_LIT("kafka"))) {
        api_field(x, "Upgrade", "kafka");
        api_problem(x, 426, "upgrade.required",
                    "this connection must switch to the Kafka protocol: send \"Connection: "
                    "Upgrade\" and \"Upgrade: kafka\"");
        return;
    }
    /* The broker would close the connection, and could not say why. */
    if (x->view->hold.cluster == HOLD_ALL && !is_link &&
        (!recipient_of_api(x->view, &x->caller).administers ||
         view_hold_doubts_caller(x->view, &x->caller))) {
        api_problem(
            x, 403, "access.denied",
            "the cluster is held, and serves only the admin token until writ restore --open; "
            "on a node, use --data");
        return;
    }
    int32_t node = take_broker(x);
    if (node < 0)
        return;
    struct api_pending *p = api_pending_new(x);
    p->on_reply = on_taken;
    p->question.kafka = (struct api_kafka){
        .node = node, .backs_up = backup, .beyond_limit = is_link || api_is_administrator(x)};
    api_ask(x, p);
}

static void on_restore(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct json_writer w;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    if (!p->name.n) {
        x->resp->status = 204;
        return;
    }
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_string(&w, "backup", p->name);
    json_member_bool(&w, "began", r->changed); /* false: it was already in progress */
    json_end_object(&w);
}

static void ask_restore(struct api_ctx *x, struct request *r)
{
    struct api_pending *p = api_pending_new(x);
    if (r->restore.step == RESTORE_STEP_BEGIN)
        p->name = arena_copy(&p->arena, r->restore.backup_id);
    p->on_result = on_restore;
    api_ask_catalogue(x, r, p);
}

static bool take_flag(struct api_ctx *x, const struct json_doc *doc, const char *name, bool *out)
{
    uint32_t i = json_get(doc, 0, name);
    *out = json_type(doc, i) == JSON_TRUE;
    if (i == JSON_NONE || *out || json_type(doc, i) == JSON_FALSE)
        return true;
    api_problem(x, 422, "value.invalid", "\"%s\" must be true or false", name);
    return false;
}

void api_begin_restore(struct api_ctx *x)
{
    static const char *const members[] = {"backup", "clients_stay", "hold"};
    struct json_doc doc = {0};
    bool holds;
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 3) &&
        take_flag(x, &doc, "hold", &holds)) {
        uint32_t id = json_get(&doc, 0, "backup"), stay = json_get(&doc, 0, "clients_stay");
        if (json_type(&doc, id) != JSON_STRING) {
            api_problem(x, 422, "field.missing", "\"backup\" must be the backup's id, a string");
        } else if (stay != JSON_NONE && json_type(&doc, stay) != JSON_TRUE &&
                   json_type(&doc, stay) != JSON_FALSE) {
            api_problem(x, 422, "value.invalid", "\"clients_stay\" must be true or false");
        } else {
            struct request *r = api_request_new(x, REQUEST_RESTORE);
            r->restore.backup_id = arena_copy(&r->arena, json_string(&doc, id, x->arena));
            r->restore.step = RESTORE_STEP_BEGIN;
            r->restore.exclusive = json_type(&doc, stay) != JSON_TRUE;
            r->restore.holds = holds;
            ask_restore(x, r);
        }
    }
    json_free(&doc);
}

static void on_piece(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    struct json_writer w;
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    api_json(x, 200, &w);
    json_put_raw(&w, bytes_slice(&r->body));
}

void api_restore_registry(struct api_ctx *x)
{
    static const char *const members[] = {"subjects", "schema_numbers", "proposals"};
    struct json_doc doc = {0};
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 3)) {
        struct request *r = api_request_new(x, REQUEST_SUBJECT);
        struct api_pending *p = api_pending_new(x);
        r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
        r->subject->change = SUBJECT_RESTORE;
        r->subject->text = arena_copy(&r->arena, doc.text);
        p->on_result = on_piece;
        api_ask_catalogue(x, r, p);
    }
    json_free(&doc);
}

void api_save_catalogue(struct api_ctx *x)
{
    if (api_may_back_up(x) && api_may_see_all(x) && api_may_see_documents(x))
        api_ask(x, api_pending_new(x));
}

static bool take_units(struct api_ctx *x, const struct json_doc *doc, struct slice *out)
{
    uint32_t list = json_get(doc, 0, "units");
    bool good = json_type(doc, list) == JSON_ARRAY;
    for (uint32_t i = good ? json_first(doc, list) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(doc, list, i))
        good &= json_type(doc, i) == JSON_OBJECT;
    if (good)
        *out = json_raw(doc, list);
    else
        api_problem(x, 422, list == JSON_NONE ? "field.missing" : "value.invalid",
                    "\"units\" must be an array of objects, as a saved catalogue has them");
    return good;
}

void api_restore_catalogue(struct api_ctx *x)
{
    static const char *const members[] = {"units", "dry_run", "clients_stay"};
    struct json_doc doc = {0};
    struct slice units;
    bool dry_run, stay;
    if (api_may_back_up(x) && api_body(x, &doc) && api_known_members(x, &doc, 0, members, 3) &&
        take_units(x, &doc, &units) && take_flag(x, &doc, "dry_run", &dry_run) &&
        take_flag(x, &doc, "clients_stay", &stay)) {
        struct request *r = api_request_new(x, REQUEST_RESTORE);
        struct api_pending *p = api_pending_new(x);
        r->restore.step = RESTORE_STEP_UNITS;
        r->restore.units = arena_copy(&r->arena, units);
        r->dry_run = dry_run;
        r->restore.exclusive = !stay;
        p->on_result = on_piece;
        api_ask_catalogue(x, r, p);
    }
    json_free(&doc);
}

void api_note_backup(struct api_ctx *x)
{
    if (!api_may_back_up(x))
        return;
    struct request *r = api_request_new(x, REQUEST_RESTORE);
    r->restore.step = RESTORE_STEP_SAVED;
    r->restore.units = arena_copy(&r->arena, api_saved_secrets_version(x));
    ask_restore(x, r);
}

void api_end_restore(struct api_ctx *x)
{
    ask_restore(x, api_request_new(x, REQUEST_RESTORE));
}
