/* Bundles the Avro types that a schema uses from other files. */
#include "base/json.h"
#include "documents/bundle.h"

static const struct json_limits limits = {.max_depth = 256};

struct search {
    struct nearby types;
    struct bundle_contract contract;
    struct bundles *made;
    int rc;
    struct err *err;
};

/* Indexes every named type below the top level, which is either a type or a list of types. */
static void index_inner(struct nearby *n, const char *path, struct slice text)
{
    struct bytes spelled = {0}, name = {0};
    struct json_doc doc = {0};
    avro_spell_out(text, &spelled);
    bool parsed = json_parse(&doc, bytes_slice(&spelled), &limits, NULL) == 0;
    uint32_t listed = parsed ? json_first_item(&doc, 0) : JSON_NONE;
    for (uint32_t i = 1; parsed && i < doc.n; i++) {
        bytes_clear(&name);
        if (avro_defines_type(&doc, i) && avro_type_name(json_raw(&doc, i), &name))
            nearby_add(n, path, bytes_slice(&name), json_raw(&doc, i), i != listed);
        listed = i == listed ? json_sibling(&doc, 0, i) : listed;
    }
    json_free(&doc);
    bytes_free(&spelled);
    bytes_free(&name);
}

/* A file that is not JSON is indexed without a name. */
static void index_file(struct nearby *n, const char *path)
{
    struct bytes text = {0}, name = {0};
    struct err err = {0};
    bool read = bundle_read(path, BUNDLE_AVRO, &text, NULL, &err) == 0;
    if (!read || avro_type_name(bytes_slice(&text), &name))
        nearby_add(n, path, bytes_slice(&name), bytes_slice(&text), false);
    if (read)
        index_inner(n, path, bytes_slice(&text));
    bytes_free(&text);
    bytes_free(&name);
}

static struct slice last_part(struct slice name)
{
    const uint8_t *dot = name.n > 0 ? memrchr(name.p, '.', name.n) : NULL;
    return dot == NULL ? name : slice_of(dot + 1, name.n - (size_t)(dot + 1 - name.p));
}

/* Does a text that is not valid JSON contain "name": "TYPE"? */
static bool seems_to_have(struct slice text, struct slice type)
{
    static const char word[] = "\"name\"";
    const uint8_t *p = text.p, *end = slice_end(text);
    while (p < end && (p = memmem(p, (size_t)(end - p), word, sizeof word - 1)) != NULL) {
        p += sizeof word - 1;
        while (p < end && (*p <= ' ' || *p == ':'))
            p++;
        const uint8_t *close =
            end - p > 1 && *p == '"' ? memchr(p + 1, '"', (size_t)(end - p) - 1) : NULL;
        if (close != NULL &&
            slice_eq(last_part(slice_of(p + 1, (size_t)(close - p) - 1)), last_part(type)))
            return true;
    }
    return false;
}

/* A type may be missing because its file has a syntax error. If so, report that error rather
 * than the missing type. */
static void refuse_unread(struct search *s, struct slice type)
{
    for (size_t i = 0; i < s->types.n && s->rc == 0; i++) {
        const struct nearby_item *item = &s->types.item[i];
        struct bytes text = {0};
        if (item->name.n == 0 && item->text.n > 0 && seems_to_have(item->text, type))
            s->rc = bundle_read(item->file, BUNDLE_AVRO, &text, NULL, s->err);
        bytes_free(&text);
    }
}

static bool is_in_references(const struct bundle_contract *c, struct slice name)
{
    return c->doc != NULL && json_type(c->doc, c->references) == JSON_OBJECT &&
           json_get_slice(c->doc, c->references, name) != JSON_NONE;
}

static bool find_type(void *arg, struct slice name, struct slice *text)
{
    struct search *s = arg;
    struct nearby_item item = {0};
    if (is_in_references(&s->contract, name))
        return false; /* the node embeds it */
    if (s->rc == 0 && name.n > 0)
        s->rc = nearby_find(&s->types, name, &item, s->err);
    if (item.file == NULL)
        refuse_unread(s, name);
    *text = item.text;
    return item.file != NULL;
}

static void note_place(void *arg, struct slice name, struct slice pointer)
{
    struct search *s = arg;
    struct nearby_item item;
    struct bytes where = {0};
    (void)nearby_find(&s->types, name, &item, NULL);
    bytes_add_slice(&where, pointer);
    bundles_add(s->made, bytes_cstr(&where), item.file);
    bytes_free(&where);
}

int bundle_avro(const char *file, struct bundle_contract contract, struct bytes *text,
                struct bundles *made, struct err *err)
{
    static const char *const endings[] = {".avsc", NULL};
    struct search s = {.types = {.file = file, .endings = endings, .index = index_file},
                       .contract = contract,
                       .made = made,
                       .err = err};
    bool drops_tags = false;
    const struct avro_source source = {find_type, note_place, &s, &drops_tags};
    struct bytes out = {0};
    if (avro_bundle(bytes_slice(text), &source, &out)) {
        bytes_clear(text);
        bytes_add_slice(text, bytes_slice(&out));
    }
    if (s.rc == 0 && drops_tags && contract.uses_tags)
        s.rc = err_set(err, ERR_INVALID, "%s: " AVRO_DROPS_TAGS_MESSAGE, file);
    nearby_free(&s.types);
    bytes_free(&out);
    return s.rc;
}
