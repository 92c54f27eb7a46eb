/* Exports the `replies` of Producers: an operation for each topic of `with`, the correlation IDs of
 * messages, and the rest of each Producer, without which an import would empty it. */
#include "asyncapi/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/field_path.h"
#include "base/json_read.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "policy/trace/index.h"

void asyncapi_services_open(struct asyncapi_services *s, const struct view *v,
                            const struct asyncapi_scope *scope)
{
    struct json_doc doc = {0};
    *s = (struct asyncapi_services){.view = v, .scope = scope};
    if (scope->services.n == 0 || json_parse(&doc, scope->services, NULL, NULL) != 0) {
        json_free(&doc);
        return;
    }
    s->item = mem_zalloc(doc.node[0].count + 1, sizeof *s->item);
    JSON_EACH (i, &doc, 0) {
        struct document_errors errors = {0};
        struct document *d = document_parse(&doc, json_get(&doc, i, "document"), &errors);
        document_errors_free(&errors);
        if (!d)
            continue;
        s->item[s->n++] =
            (struct asyncapi_service){d, json_type(&doc, json_get(&doc, i, "whole")) == JSON_TRUE};
        for (size_t k = 0; k < d->producer.replies.n; k++) {
            struct reply *r = &d->producer.replies.item[k];
            for (size_t at = 0; asyncapi_reply_channel(s, r, 0) && at <= r->with.n; at++)
                if (!map_get(&s->id_by_topic, reply_topic_at(r, at).topic))
                    map_put(&s->id_by_topic, reply_topic_at(r, at).topic,
                            at > 0 && r->with.item[at - 1].id.n > 0 ? &r->with.item[at - 1].id
                                                                    : &r->id);
        }
    }
    json_free(&doc);
}

void asyncapi_services_close(struct asyncapi_services *s)
{
    for (size_t i = 0; i < s->n; i++)
        document_free(s->item[i].document);
    mem_free(s->item);
    map_free(&s->id_by_topic);
}

const struct view_topic *asyncapi_reply_channel(const struct asyncapi_services *s,
                                                const struct reply *r, size_t i)
{
    const struct view_topic *t = view_topic_by_name(s->view, reply_topic_at(r, i).topic);
    return t && !t->deleted && asyncapi_includes(s->scope, t) ? t : NULL;
}

/* AsyncAPI has no expression for a place in the key. */
void asyncapi_put_correlation_id(struct json_writer *w, const struct asyncapi_services *s,
                                 struct slice topic)
{
    const struct slice *id = map_get(&s->id_by_topic, topic);
    struct slice detail;
    enum index_source source = id ? index_item_parse(*id, &detail) : INDEX_INVALID;
    if (source != INDEX_VALUE && source != INDEX_HEADER)
        return;
    struct bytes location = {0};
    bytes_add_str(&location, source == INDEX_VALUE ? ASYNCAPI_IN_PAYLOAD : ASYNCAPI_IN_HEADER);
    for (size_t i = 0; i < detail.n; i++) {
        struct slice escape = source == INDEX_HEADER ? field_path_escape(detail.p[i]) : SLICE_NULL;
        bytes_add_slice(&location, escape.n > 0 ? escape : slice_of(detail.p + i, 1));
    }
    json_name(w, "correlationId");
    json_begin_object(w);
    json_member_string(w, "location", bytes_slice(&location));
    json_end_object(w);
    bytes_free(&location);
}

void asyncapi_put_reply_terms(struct json_writer *w, const struct reply *r)
{
    char within[TIME_TEXT_SIZE];
    duration_text(r->within_ms, within);
    json_member_cstr(w, "x-writ-within", within);
    json_member_string(w, "x-writ-id", r->id);
    json_name(w, "x-writ-with");
    json_begin_array(w);
    for (const struct reply_topic *t = r->with.item; t < r->with.item + r->with.n; t++) {
        if (t->id.n == 0) {
            json_put_string(w, t->topic);
            continue;
        }
        json_begin_object(w);
        json_member_string(w, "topic", t->topic);
        json_member_string(w, "id", t->id);
        json_end_object(w);
    }
    json_end_array(w);
    if (r->when.n > 0)
        json_member_string(w, "x-writ-when", r->when);
}

static void put_producer(struct json_writer *w, const struct asyncapi_services *s,
                         const struct document *d)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct arena a = {0};
    document_write(d, &text);
    int rc = json_parse(&doc, bytes_slice(&text), NULL, NULL);
    ASSERT(rc == 0);
    json_begin_object(w);
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i + 1)) {
        const struct reply *r = d->producer.replies.item;
        json_name_slice(w, json_string(&doc, i, &a));
        if (!json_string_is(&doc, i, SLICE_LIT("replies"))) {
            json_put_raw(w, json_verbatim(&doc, i + 1));
            continue;
        }
        json_begin_array(w);
        JSON_EACH (k, &doc, i + 1)
            json_put_raw(w,
                         asyncapi_reply_channel(s, r++, 0) ? SLICE_LIT("null") : json_raw(&doc, k));
        json_end_array(w);
    }
    json_end_object(w);
    arena_free(&a);
    json_free(&doc);
    bytes_free(&text);
}

bool asyncapi_put_producers(struct json_writer *w, const struct asyncapi_services *s)
{
    bool has_any = false;
    json_begin_object(w);
    for (const struct asyncapi_service *x = s->item; s->n > 0 && x < s->item + s->n; x++) {
        const struct producer *p = &x->document->producer;
        bool has_operation = false;
        for (size_t i = 0; i < p->replies.n; i++)
            has_operation |= asyncapi_reply_channel(s, &p->replies.item[i], 0) != NULL;
        if (!has_operation)
            continue;
        has_any = true;
        json_name_slice(w, p->name);
        if (x->is_whole && (!s->scope->team.p || slice_eq(s->scope->team, p->team)))
            put_producer(w, s, x->document);
        else
            json_put_null(w);
    }
    json_end_object(w);
    return has_any;
}
