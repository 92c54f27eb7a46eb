/* Dispatches calls to their handlers, and converts the catalogue's results into responses. */
#include "registry/internal.h"

#include "base/check.h"

static void (*const functions[])(struct registry_ctx *x) = {
#define REGISTRY_ROUTE(operation, ...) [REGISTRY_##operation] = registry_##operation,
#include "registry/routes.def"
#undef REGISTRY_ROUTE
};

void registry_call(const struct view *v, const struct registry_call *call, struct arena *a,
                   struct registry_answer *out)
{
    struct registry_ctx x = {.view = v, .call = call, .arena = a, .out = out};
    ASSERT(call->operation < REGISTRY_OPERATIONS);
    *out = (struct registry_answer){0};
    functions[call->operation](&x);
    ASSERT(out->status || out->change || out->is_no_lookup);
}

/* ---- Deleting ---- */

void registry_delete_subject(struct registry_ctx *x)
{
    struct registry_name name;
    const struct view_subject *s = registry_find_subject(x, &name, true);
    if (!s)
        return;
    registry_change(x, SUBJECT_DELETE, name, s, NULL);
    x->out->change->permanent = registry_flag(x, "permanent");
}

void registry_delete_version(struct registry_ctx *x)
{
    struct registry_name name;
    bool permanent = registry_flag(x, "permanent");
    const struct view_subject *s = registry_find_subject(x, &name, true);
    const struct view_version *v = s ? registry_find_version(x, s, x->call->param[1], true) : NULL;
    if (!v)
        return;
    registry_change(x, SUBJECT_DELETE, name, s, NULL);
    x->out->change->permanent = permanent;
    x->out->change->version = v->version;
}

/* ---- Results ---- */

/* Maps the catalogue's reasons to registry error codes. Other errors are mapped by their class. */
static enum registry_error code_of(const struct result *r)
{
    static const struct {
        const char *reason;
        enum registry_error code;
    } codes[] = {{"subject.unknown", SUBJECT_UNKNOWN},
                 {"subject.deleted", SUBJECT_DELETED},
                 {"subject.not-deleted", SUBJECT_NOT_DELETED},
                 {"version.unknown", VERSION_UNKNOWN},
                 {"version.deleted", VERSION_DELETED},
                 {"version.not-deleted", VERSION_NOT_DELETED},
                 {"schema.referenced", REFERENCED},
                 {"id.taken", ID_WRONG},
                 {"moves-keys", INCOMPATIBLE},
                 {"entry.too-large", SCHEMA_TOO_LARGE}};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(r->reason, codes[i].reason) == 0)
            return codes[i].code;
    if (r->code == ERR_UNAVAILABLE)
        return NO_CONTROLLER;
    return r->code == ERR_IO || r->code == ERR_CORRUPT ? STORE_FAILED : NOT_PERMITTED;
}

static int32_t number_of(const struct json_doc *doc, const char *member)
{
    int64_t v = 0;
    return json_int64(doc, json_get(doc, 0, member), &v) ? (int32_t)v : 0;
}

static void answer_registered(struct registry_ctx *x, const struct request_subject *q,
                              const struct json_doc *doc)
{
    int32_t version = number_of(doc, "subject_version");
    const struct view_subject *s = view_subject_by_name(x->view, q->context, q->subject);
    for (size_t i = 0; s && i < s->versions_n; i++)
        if (s->version[i].version == version) {
            registry_put_version(x, s, &s->version[i]);
            return;
        }
    /* The version has been deleted since, or is not in this node's view yet. */
    struct json_writer w;
    registry_json(x, &w);
    json_begin_object(&w);
    json_member_int(&w, "id", number_of(doc, "id"));
    json_member_int(&w, "version", version);
    json_end_object(&w);
}

static void answer_deleted(struct registry_ctx *x, const struct request_subject *q,
                           const struct json_doc *doc)
{
    struct json_writer w;
    registry_json(x, &w);
    if (q->version)
        json_put_int(&w, q->version);
    else
        json_put_raw(&w, json_raw(doc, json_get(doc, 0, "versions")));
}

static void answer_proposed(struct registry_ctx *x, const struct request_subject *q,
                            const struct json_doc *doc)
{
    registry_tell_proposal(x, (struct registry_name){.context = q->context, .name = q->subject},
                           number_of(doc, "proposal"));
}

void registry_result(const struct view *v, const struct request_subject *change, struct slice done,
                     const struct result *r, struct arena *a, struct registry_answer *out)
{
    struct registry_ctx x = {
        .view = v, .arena = a, .out = out, .would_resolve = change->would_resolve};
    struct json_doc doc = {0};
    *out = (struct registry_answer){0};
    if (r->code) {
        registry_fail(&x, code_of(r), "%s", r->message);
        return;
    }
    if (done.p) {
        out->status = 200;
        bytes_add_slice(&out->body, done);
        return;
    }
    int rc = json_parse(&doc, bytes_slice(&r->body), NULL, NULL);
    ASSERT(rc == 0); /* the catalogue wrote it */
    if (change->change == SUBJECT_REGISTER)
        answer_registered(&x, change, &doc);
    else if (change->change == SUBJECT_PROPOSE)
        answer_proposed(&x, change, &doc);
    else
        answer_deleted(&x, change, &doc);
    json_free(&doc);
}
