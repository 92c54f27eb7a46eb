/* The long texts of a contract: its schema and examples. A node holds every contract of the
 * cluster but uses few of them. These texts therefore stay compressed, as they are stored, until
 * they are needed, and a schema is compiled when the first record must be validated against it. */
#include "catalogue/leaf.h"
#include "catalogue/view_defaults.h"
#include "policy/stated.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "policy/limits.h"
#include "schema/comparisons.h"

#include <stdatomic.h>

static struct slice contract_schema_text(const struct leaf_body *b, struct arena *a)
{
    struct slice text = text_unpack(&b->schema_text, a);
    return document_join(b->document, text, SLICE_NULL, a)->topic.value.schema_text;
}

/* --- reuse of compiled schemas --- */

static bool same_use(const struct contract *a, const struct contract *b)
{
    return a->value.format == b->value.format && a->value.check_formats == b->value.check_formats &&
           (a->value.format != SCHEMA_PROTOBUF ||
            (a->value.unknown_fields == b->value.unknown_fields && slice_eq(a->type, b->type) &&
             a->value.subjects == b->value.subjects));
}

static struct schema *schema_in_view(struct catalogue *c, const struct leaf_body *b)
{
    const struct view_topic *old = c->view ? view_topic_row(cat_view(c), b->name) : NULL;
    struct leaf_body *was = old ? leaf_of(old)->body : NULL;
    struct schema *s = was ? atomic_load(&was->schema) : NULL;
    return s && slice_eq(was->schema_text.packed, b->schema_text.packed) &&
                   same_use(&was->document->topic, &b->document->topic)
               ? schema_ref(s)
               : NULL;
}

static struct schema *schema_prepared(struct catalogue *c, const struct leaf_body *b,
                                      struct slice digest, const struct request *prepared)
{
    if (!prepared || prepared->kind != REQUEST_APPLY || !prepared->apply.documents_n)
        return NULL;
    if (!c->prepared.n) {
        map_init(&c->prepared, be64_get(prepared->random));
        for (size_t i = 0; i < prepared->apply.documents_n; i++) {
            const struct request_document *d = &prepared->apply.documents[i];
            if (d->schema && d->document && d->document->kind == DOCUMENT_TOPIC)
                map_put(&c->prepared, d->document->name, (void *)(uintptr_t)d);
        }
    }
    const struct request_document *d = map_get(&c->prepared, b->name);
    if (!d || !same_use(&d->document->topic, &b->document->topic))
        return NULL;
    if (d->prepared)
        return slice_eq(slice_of(d->prepared->schema.digest, DIGEST_BYTES), digest)
                   ? schema_ref(schema_without_comparisons(d->schema))
                   : NULL;
    struct slice text = contract_schema_text(b, &c->scratch);
    return slice_eq(text, d->document->topic.value.schema_text)
               ? schema_ref(schema_without_comparisons(d->schema))
               : NULL;
}

static struct schema *schema_decided(struct catalogue *c, const struct leaf_body *b)
{
    const struct contract *k = &b->document->topic;
    uint8_t key[DIGEST_BYTES];
    if (k->value.format == SCHEMA_PROTOBUF)
        return NULL; /* it also depends on the contract's type */
    if (c->compiled_n)
        schema_key(k->value.format, contract_schema_text(b, &c->scratch), key);
    for (size_t i = 0; i < c->compiled_n; i++)
        if (memcmp(c->compiled[i].key, key, sizeof key) == 0 &&
            c->compiled[i].check_formats == k->value.check_formats)
            return schema_ref(c->compiled[i].schema);
    return NULL;
}

struct schema *schema_at_hand(struct catalogue *c, const struct leaf_body *b, struct slice digest,
                              const struct request *prepared)
{
    if (!b->document || b->document->topic.value.format == SCHEMA_BYTES)
        return NULL;
    struct schema *s = schema_in_view(c, b);
    if (!s)
        s = schema_prepared(c, b, digest, prepared);
    return s ? s : schema_decided(c, b);
}

/* --- unpacking and compiling on demand --- */

const struct document *view_topic_document(const struct view_topic *t, struct arena *a)
{
    const struct leaf_body *b = leaf_of(t)->body;
    if (!b->document)
        return NULL;
    return document_join(b->document, text_unpack(&b->schema_text, a), text_unpack(&b->examples, a),
                         a);
}

void view_topic_read_stated(const struct view *v, const struct view_topic *t, struct contract *c)
{
    const struct defaults_source source = view_defaults(v);
    contract_read_stated(c, leaf_of(t)->body->stated, defaults_replicas(&source, t->name, c));
}

void view_topic_export(const struct view *v, const struct view_topic *t, struct bytes *out)
{
    struct arena a;
    arena_init(&a, 0);
    struct document d = *view_topic_document(t, &a);
    view_topic_read_stated(v, t, &d.topic);
    /* Otherwise an older contract would get the exported Policies' defaults in another cluster. */
    if (view_has_default(v, d.name, NULL))
        defaults_pin(&d.topic);
    document_write_export(&d, out);
    arena_free(&a);
}

static struct schema *compile(const struct leaf_body *b, bool is_key, struct err *err)
{
    struct arena a;
    arena_init(&a, 0);
    const struct contract *k = &b->document->topic;
    struct schema_options options = contract_schema_options(k, is_key);
    struct schema_problem problem;
    struct schema *made = NULL;
    enum schema_format format = is_key ? contract_key_schema(k) : k->value.format;
    struct slice text = is_key ? k->key.schema_text : contract_schema_text(b, &a);
    if (schema_compile(format, text, NULL, 0, &options, &made, &problem, err))
        made = NULL;
    arena_free(&a);
    return made;
}

/* The controller compiled the schema before proposing it, so the failure is specific to this
 * binary. */
static void tell_broken(struct leaf_body *b, const struct err *err)
{
    if (!atomic_exchange(&b->broken, true))
        log_event(LOG_ERROR, "catalogue", "the schema of a contract does not compile",
                  LOG_S("topic", b->name), LOG_T("why", err->msg),
                  LOG_T("so", "no record of the topic is accepted here"),
                  LOG_T("do", "apply the contract with a schema that writ plan accepts"));
}

static bool compiled_once(struct leaf_body *b, bool is_key, struct schema **out)
{
    _Atomic(struct schema *) *kept = is_key ? &b->key_schema : &b->schema;
    if (atomic_load_explicit(&b->broken, memory_order_relaxed))
        return false;
    struct err err = {0};
    struct schema *made = compile(b, is_key, &err), *other = NULL;
    if (!made) {
        tell_broken(b, &err);
        return false;
    }
    if (!atomic_compare_exchange_strong(kept, &other, made)) {
        schema_unref(made); /* another thread was faster */
        made = other;
    }
    *out = made;
    return true;
}

bool view_topic_schema(const struct view_topic *t, struct schema **out)
{
    struct leaf_body *b = leaf_of(t)->body;
    *out = atomic_load_explicit(&b->schema, memory_order_acquire);
    if (*out || !b->document || b->document->topic.value.format == SCHEMA_BYTES)
        return true;
    return compiled_once(b, false, out);
}

bool view_topic_key_schema(const struct view_topic *t, struct schema **out)
{
    struct leaf_body *b = leaf_of(t)->body;
    *out = atomic_load_explicit(&b->key_schema, memory_order_acquire);
    if (*out || !b->document || contract_key_schema(&b->document->topic) == SCHEMA_BYTES)
        return true;
    return compiled_once(b, true, out);
}

bool view_topic_check(const struct view_topic *t)
{
    struct leaf_body *b = leaf_of(t)->body;
    for (int is_key = 0; b->document && is_key < 2; is_key++) {
        const struct contract *k = &b->document->topic;
        struct err err = {0};
        if ((is_key ? contract_key_schema(k) : k->value.format) == SCHEMA_BYTES ||
            atomic_load_explicit(is_key ? &b->key_schema : &b->schema, memory_order_relaxed))
            continue;
        struct schema *made = compile(b, is_key, &err);
        if (!made) {
            tell_broken(b, &err);
            return false;
        }
        schema_unref(made);
    }
    return true;
}

bool view_topic_is_broken(const struct view_topic *t)
{
    return atomic_load_explicit(&leaf_of(t)->body->broken, memory_order_relaxed);
}
