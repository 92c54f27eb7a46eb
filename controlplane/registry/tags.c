/* POST .../tags: creates a version of the same schema with different tags, metadata or rules.
 * Tags are stored in the metadata, where clients expect them ("tags": {"Order.email": ["PII"]}). */
#include "registry/internal.h"

/* Tags of one path, before they are written. */
struct tags {
    struct slice path;
    struct slice *tag;
    size_t n;
};

enum { TAGGED_MAX = 1000, TAGS_MAX = 64 };

struct tagging {
    struct registry_ctx *x;
    struct tags *item;
    size_t n;
};

static struct tags *tags_of(struct tagging *t, struct slice path)
{
    for (size_t i = 0; i < t->n; i++)
        if (slice_eq(t->item[i].path, path))
            return &t->item[i];
    if (t->n == TAGGED_MAX)
        return NULL;
    t->item[t->n].path = path;
    t->item[t->n].tag = arena_zalloc(t->x->arena, TAGS_MAX, sizeof(struct slice));
    return &t->item[t->n++];
}

static bool change_tag(struct tagging *t, struct slice path, struct slice tag, bool remove)
{
    struct tags *of = tags_of(t, path);
    size_t i = 0;
    while (of && i < of->n && !slice_eq(of->tag[i], tag))
        i++;
    if (!of || (!remove && i == TAGS_MAX))
        return false;
    if (remove && i < of->n)
        of->tag[i] = of->tag[--of->n];
    else if (!remove && i == of->n)
        of->tag[of->n++] = tag;
    return true;
}

static bool change_tags(struct tagging *t, const struct json_doc *doc, struct slice path,
                        uint32_t list, bool remove)
{
    bool good = json_type(doc, list) == JSON_ARRAY;
    for (uint32_t i = good ? json_first(doc, list) : JSON_NONE; good && i != JSON_NONE;
         i = json_sibling(doc, list, i))
        good =
            json_type(doc, i) == JSON_STRING &&
            change_tag(t, path, arena_copy(t->x->arena, json_string(doc, i, t->x->arena)), remove);
    return good;
}

/* [{"schemaEntity":{"entityPath":"Order.email",..},"tags":["PII"]}] */
static bool change_entities(struct tagging *t, const struct json_doc *doc, const char *member,
                            bool remove)
{
    uint32_t list = json_get(doc, 0, member);
    bool good = json_type(doc, list) == JSON_ARRAY || json_type(doc, list) == JSON_NULL;
    for (uint32_t i = json_first_item(doc, list); good && i != JSON_NONE;
         i = json_sibling(doc, list, i)) {
        uint32_t entity =
            json_type(doc, i) == JSON_OBJECT ? json_get(doc, i, "schemaEntity") : JSON_NONE;
        uint32_t path =
            json_type(doc, entity) == JSON_OBJECT ? json_get(doc, entity, "entityPath") : JSON_NONE;
        good = json_type(doc, path) == JSON_STRING &&
               change_tags(t, doc, arena_copy(t->x->arena, json_string(doc, path, t->x->arena)),
                           json_get(doc, i, "tags"), remove);
    }
    return good;
}

static void put_tags(struct json_writer *w, const struct tagging *t)
{
    json_name(w, "tags");
    json_begin_object(w);
    for (size_t i = 0; i < t->n; i++) {
        if (!t->item[i].n)
            continue;
        json_name_slice(w, t->item[i].path);
        json_begin_array(w);
        for (size_t k = 0; k < t->item[i].n; k++)
            json_put_string(w, t->item[i].tag[k]);
        json_end_array(w);
    }
    json_end_object(w);
}

/* Returns the metadata with the requested tag changes applied. */
static struct slice tagged(struct registry_ctx *x, const struct json_doc *sent,
                           struct slice metadata, bool *good)
{
    struct tagging t = {.x = x};
    struct json_doc old = {0};
    struct bytes text = {0}, out = {0};
    struct json_writer w;
    t.item = arena_zalloc(x->arena, TAGGED_MAX, sizeof *t.item);
    *good = json_parse(&old, metadata.n ? metadata : SLICE_LIT("{}"), NULL, NULL) == 0;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    for (uint32_t i = *good ? json_first(&old, 0) : JSON_NONE; i != JSON_NONE;) {
        uint32_t value = json_sibling(&old, 0, i);
        bool tags =
            json_string_is(&old, i, SLICE_LIT("tags")) && json_type(&old, value) == JSON_OBJECT;
        for (uint32_t k = tags ? json_first(&old, value) : JSON_NONE; *good && k != JSON_NONE;) {
            uint32_t list = json_sibling(&old, value, k);
            *good = change_tags(&t, &old, json_string(&old, k, x->arena), list, false);
            k = json_sibling(&old, value, list);
        }
        if (!tags) {
            json_name_slice(&w, json_string(&old, i, x->arena));
            json_put_raw(&w, json_verbatim(&old, value));
        }
        i = json_sibling(&old, 0, value);
    }
    *good = *good && change_entities(&t, sent, "tagsToAdd", false) &&
            change_entities(&t, sent, "tagsToRemove", true);
    put_tags(&w, &t);
    json_end_object(&w);
    json_text_canonical(bytes_slice(&text), NULL, &out);
    struct slice result = arena_copy(x->arena, bytes_slice(&out));
    bytes_free(&text);
    bytes_free(&out);
    json_free(&old);
    return result;
}

void registry_add_tags(struct registry_ctx *x)
{
    struct registry_name name;
    struct json_doc doc = {0};
    bool is_key, good = true;
    const struct view_subject *s = registry_find_subject(x, &name, false);
    const struct view_version *v = s ? registry_find_version(x, s, x->call->param[1], false) : NULL;
    if (!v)
        return;
    if (view_subject_topic(x->view, name.context, name.name, &is_key)) {
        registry_fail(x, NOT_PERMITTED,
                      "The versions of a contract's schema are changed by applying "
                      "the contract");
        return;
    }
    struct registration r = {.format = v->schema->format,
                             .text = view_schema_text(v->schema, x->arena),
                             .reference = (struct view_reference *)v->schema->reference,
                             .references_n = v->schema->references_n,
                             .metadata = v->schema->metadata,
                             .rules = v->schema->rules};
    struct registration sent = {0};
    if (registry_body(x, &doc) && registry_read_metadata(x, &doc, &sent)) {
        r.metadata = tagged(x, &doc, sent.metadata.n ? sent.metadata : r.metadata, &good);
        r.rules = sent.rules.n ? sent.rules : r.rules;
        if (json_get(&doc, 0, "rulesToMerge") != JSON_NONE ||
            json_get(&doc, 0, "rulesToRemove") != JSON_NONE)
            registry_fail(x, RULES_WRONG,
                          "Send the whole ruleSet instead of rulesToMerge and "
                          "rulesToRemove");
        else if (!good)
            registry_fail(x, SCHEMA_WRONG,
                          "Tags must be lists like "
                          "[{\"schemaEntity\":{\"entityPath\":\"Order.email\"},\"tags\":[\"PII\"]}]"
                          ", with at most %d for one path",
                          TAGS_MAX);
        else
            registry_change(x, SUBJECT_REGISTER, name, s, &r);
    }
    json_free(&doc);
}
