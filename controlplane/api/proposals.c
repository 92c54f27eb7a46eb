/* /v1/proposals: schemas that registry clients tried to register for a topic that has a
 * contract. Accepting one applies the contract with that schema, under the usual rules. */
#include "api/internal.h"
#include "catalogue/masks/added_fields.h"
#include "policy/masks/personal.h"

#include "base/codec.h"
#include "base/json_read.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/schemas/subjects.h"
#include "policy/plan_code.h"
#include "registry/registry.h"

static const struct view_proposal *asked_for(struct api_ctx *x)
{
    int64_t id = slice_to_int(x->param[0], INT32_MAX);
    const struct view_proposal *p = id > 0 ? view_proposal_by_id(x->view, (int32_t)id) : NULL;
    if (p && api_sees_topic(x, p->topic))
        return p;
    api_problem(x, 404, "proposal.unknown",
                "there is no such proposal: it was accepted or rejected, or never existed");
    return NULL;
}

static void put_proposal(struct json_writer *w, const struct view_proposal *p)
{
    json_member_int(w, "id", p->id);
    json_member_string(w, "topic", p->topic);
    json_member_cstr(w, "part", p->is_key ? "key" : "value");
    json_member_cstr(w, "format", schema_format_name(p->format));
    json_member_text(w, "client", p->client);
    json_member_text(w, "principal", p->principal);
    json_member_time(w, "first_at", p->first_ms);
    json_member_time(w, "last_at", p->last_ms);
    json_member_int(w, "times", p->times);
}

void api_list_proposals(struct api_ctx *x)
{
    struct slice topic = api_query(x, "topic");
    struct json_writer w;
    api_begin_list(x, &w);
    for (size_t i = 0, n = view_proposals_n(x->view); i < n; i++) {
        const struct view_proposal *p = view_proposal_at(x->view, i);
        if ((topic.p && !slice_eq(p->topic, topic)) || !api_sees_topic(x, p->topic))
            continue;
        json_begin_object(&w);
        put_proposal(&w, p);
        json_end_object(&w);
    }
    api_end_list(&w);
}

void api_get_proposal(struct api_ctx *x)
{
    const struct view_proposal *p = asked_for(x);
    struct json_writer w;
    if (!p)
        return;
    api_json(x, 200, &w);
    json_begin_object(&w);
    put_proposal(&w, p);
    json_name(&w, "schema");
    if (p->format == SCHEMA_PROTOBUF)
        json_put_string(&w, api_whole_schema(x, p->format, view_proposal_text(p, x->arena),
                                             p->reference, p->references_n));
    else
        json_put_raw(&w, view_proposal_text(p, x->arena));
    json_end_object(&w);
}

/* ---- Deciding ---- */

static void put_member(struct json_writer *w, const struct json_doc *doc, uint32_t name,
                       uint32_t value)
{
    json_name_slice(w, json_raw(doc, name));
    json_put_raw(w, json_verbatim(doc, value));
}

/* Writes the contract's value or key section with the proposed schema. */
static void put_part(struct json_writer *w, const struct json_doc *doc, uint32_t part,
                     struct slice text)
{
    json_begin_object(w);
    for (uint32_t i = json_first(doc, part); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, part, i);
        if (!json_string_is(doc, i, SLICE_LIT("schema")))
            put_member(w, doc, i, value);
        i = json_sibling(doc, part, value);
    }
    json_member_string(w, "schema", text);
    json_end_object(w);
}

static void put_contract(const struct document *d, bool is_key, struct slice schema,
                         struct bytes *out)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct json_writer w;
    document_write(d, &text);
    json_writer_init(&w, out);
    json_begin_object(&w);
    if (json_parse(&doc, bytes_slice(&text), NULL, NULL) == 0)
        for (uint32_t i = json_first(&doc, 0); i != JSON_NONE;) {
            uint32_t value = json_sibling(&doc, 0, i);
            if (json_string_is(&doc, i, is_key ? SLICE_LIT("key") : SLICE_LIT("value"))) {
                json_name_slice(&w, json_raw(&doc, i));
                put_part(&w, &doc, value, schema);
            } else {
                put_member(&w, &doc, i, value);
            }
            i = json_sibling(&doc, 0, value);
        }
    json_end_object(&w);
    json_free(&doc);
    bytes_free(&text);
}

struct slice api_whole_schema(struct api_ctx *x, enum schema_format format, struct slice text,
                              const struct view_reference *refs, size_t refs_n)
{
    return view_schema_whole(x->view, format, text, refs, refs_n, x->arena);
}

static bool prepare_contract(struct api_ctx *x, struct request *r, const struct document *d,
                             bool is_key, struct slice schema, struct document_errors *errors)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    put_contract(d, is_key, schema, &text);
    r->apply.documents = MEM_NEW(struct request_document);
    r->apply.documents_n = 1;
    bool good = json_parse(&doc, bytes_slice(&text), NULL, NULL) == 0 &&
                api_prepare_document(x, &doc, 0, "", &r->apply.documents[0], errors);
    json_free(&doc);
    bytes_free(&text);
    return good;
}

/* An application's schema does not decide what readers may see, so a masked topic gets a mark for
 * each field that the schema adds. The contract then says what stays hidden. */
bool api_put_schema(struct api_ctx *x, struct request *r, const struct document *d, bool is_key,
                    struct slice schema, struct document_errors *errors)
{
    const struct view_topic *t = view_topic_by_name(x->view, d->name);
    struct document marked = *d;
    r->apply.made_of = t->version;
    if (!is_key && contract_masks(t->contract)) {
        struct request *trial = api_request_new(x, REQUEST_APPLY);
        bool is_valid = prepare_contract(x, trial, d, false, schema, errors);
        if (is_valid)
            marked.topic.personal.fields =
                added_fields_mark(t, &d->topic, trial->apply.documents[0].schema, x->arena);
        request_free(trial);
        if (!is_valid)
            return false;
    }
    return prepare_contract(x, r, &marked, is_key, schema, errors);
}

/* Parses the optional body: {"accept":[..],"dry_run":true}. */
static bool take_options(struct api_ctx *x, struct request *r)
{
    static const char *const members[] = {"accept", "dry_run"};
    struct json_doc doc = {0};
    bool good = true;
    if (x->call->body.n) {
        good = api_body(x, &doc) && api_known_members(x, &doc, 0, members, 2) &&
               api_take_guards(x, &doc, json_get(&doc, 0, "accept"), r);
        uint32_t dry = good ? json_get(&doc, 0, "dry_run") : JSON_NONE;
        r->dry_run = json_type(&doc, dry) == JSON_TRUE;
        if (dry != JSON_NONE && !r->dry_run && json_type(&doc, dry) != JSON_FALSE) {
            api_problem(x, 400, "value.invalid", "\"dry_run\" must be true or false");
            good = false;
        }
    }
    json_free(&doc);
    return good;
}

/* If the schema cannot go into the contract without other edits, also report its
 * incompatibilities, in the registry's wording. */
static void add_conflicts(struct api_ctx *x, const struct view_proposal *p, struct slice schema,
                          struct document_errors *errors)
{
    struct bytes body = {0};
    struct json_doc doc = {0};
    struct json_writer w;
    struct registry_answer answer;
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_member_string(&w, "schema", schema);
    json_member_cstr(&w, "schemaType", schema_format_name(p->format));
    json_end_object(&w);
    const char *part = p->is_key ? "key" : "value";
    struct registry_call call = {
        .operation = REGISTRY_check_subject,
        .param = {slice_str(arena_printf(x->arena, "%.*s-%s", SLICE_FMT(p->topic), part))},
        .query = SLICE_LIT("verbose=true"),
        .body = bytes_slice(&body)};
    registry_call(x->view, &call, x->arena, &answer);
    bool told = json_parse(&doc, bytes_slice(&answer.body), NULL, NULL) == 0;
    uint32_t list = told ? json_get(&doc, 0, "messages") : JSON_NONE;
    JSON_EACH (i, &doc, list)
        document_errors_add(errors, VIOLATION_SCHEMA_INCOMPATIBLE,
                            p->is_key ? "/key/schema" : "/value/schema", "%s",
                            json_cstr(&doc, i, x->arena));
    json_free(&doc);
    bytes_free(&answer.body);
    bytes_free(&body);
}

static void on_accepted(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    api_put_plan(x, r, p->dry_run);
}

static void ask_to_accept(struct api_ctx *x, struct request *r, const struct view_proposal *p)
{
    struct api_pending *pending = api_pending_new(x);
    pending->dry_run = r->dry_run;
    pending->on_result = on_accepted;
    r->apply.proposal = p->id;
    api_ask_catalogue(x, r, pending);
}

void api_accept_proposal(struct api_ctx *x)
{
    const struct view_proposal *p = asked_for(x);
    const struct view_topic *t = p ? view_topic_by_name(x->view, p->topic) : NULL;
    const struct document *d = t && !t->deleted ? view_topic_document(t, x->arena) : NULL;
    struct document_errors errors = {0};
    if (!p)
        return;
    if (!d) {
        api_problem(x, 409, "proposal.unknown", "the topic no longer has a contract");
        return;
    }
    struct request *r = api_request_new(x, REQUEST_APPLY);
    struct slice schema = api_whole_schema(x, p->format, view_proposal_text(p, x->arena),
                                           p->reference, p->references_n);
    if (!p->is_key)
        schema = registry_with_type(x->view, t, schema, x->arena);
    bool good = api_may_write(x, d) && take_options(x, r);
    if (good && !api_put_schema(x, r, d, p->is_key, schema, &errors)) {
        add_conflicts(x, p, schema, &errors);
        api_problem_list(x, 422, "document.refused",
                         "nothing was changed: with this schema the contract violates the listed "
                         "rules. Edit the contract and the schema together, then apply them",
                         &errors);
        good = false;
    }
    if (good)
        ask_to_accept(x, r, p);
    else
        request_free(r);
    document_errors_free(&errors);
}

void api_refuse_proposal(struct api_ctx *x)
{
    const struct view_proposal *p = asked_for(x);
    const struct view_topic *t = p ? view_topic_by_name(x->view, p->topic) : NULL;
    const struct document *d = t ? view_topic_document(t, x->arena) : NULL;
    if (!p || (d && !api_may_write(x, d)))
        return;
    struct request *r = api_request_new(x, REQUEST_SUBJECT);
    struct api_pending *pending = api_pending_new(x);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_REFUSE;
    r->subject->id = p->id;
    r->subject->level = -1;
    pending->on_result = api_no_content;
    api_ask_catalogue(x, r, pending);
}
