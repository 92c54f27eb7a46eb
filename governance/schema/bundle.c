#include "schema/bundle.h"

#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"

#include <stdlib.h>

static int compare(const void *a, const void *b)
{
    const struct splice *x = a, *y = b;
    return (x->from > y->from) - (x->from < y->from);
}

void splice_apply(struct slice text, struct splice *list, size_t n, struct bytes *out)
{
    size_t at = 0;
    if (n > 0)
        qsort(list, n, sizeof *list, compare);
    for (size_t i = 0; i < n; i++) {
        bytes_add(out, text.p + at, list[i].from - at);
        bytes_add_slice(out, list[i].with);
        at = list[i].from + list[i].n;
    }
    while (text.n > at && text.p[text.n - 1] <= ' ')
        text.n--;
    bytes_add(out, text.p + at, text.n - at);
}

/* ---- JSON Schema ---- */

static const struct json_limits limits = {.max_depth = 256};

/* Appends a reference as a definition. Its $id is replaced with the reference's name, or added
 * if it has none. */
static bool add_definition(const struct schema_reference *ref, bool first, struct bytes *out)
{
    struct json_doc doc = {0};
    struct json_writer w;
    struct bytes name = {0}, id = {0};
    bool ok = json_parse(&doc, ref->text, &limits, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT;
    if (ok) {
        uint32_t own = json_get(&doc, 0, "$id");
        json_writer_init(&w, &name);
        json_put_string(&w, ref->name);
        bytes_printf(&id, "\"$id\":%s%s", bytes_cstr(&name), doc.node[0].count ? "," : "");
        struct splice edit = {doc.node[0].start + 1, 0, bytes_slice(&id)};
        if (json_type(&doc, own) == JSON_STRING)
            edit = (struct splice){doc.node[own].start - 1, doc.node[own].length + 2,
                                   bytes_slice(&name)};
        bytes_printf(out, "%s%s:", first ? "" : ",", bytes_cstr(&name));
        splice_apply(ref->text, &edit, 1, out);
    }
    json_free(&doc);
    bytes_free(&name);
    bytes_free(&id);
    return ok;
}

static bool json_bundle(struct slice text, const struct schema_reference *refs, size_t n,
                        struct bytes *out)
{
    struct json_doc doc = {0};
    struct bytes more = {0};
    bool ok = json_parse(&doc, text, &limits, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT;
    uint32_t dialect = ok ? json_get(&doc, 0, "$schema") : JSON_NONE;
    struct slice uri =
        json_type(&doc, dialect) == JSON_STRING ? json_raw(&doc, dialect) : SLICE_NULL;
    const char *defs = uri.n && memmem(uri.p, uri.n, "/draft-0", 8) ? "definitions" : "$defs";
    uint32_t has = ok ? json_get(&doc, 0, defs) : JSON_NONE;
    bool beside = json_type(&doc, has) == JSON_OBJECT;
    if (!beside)
        bytes_printf(&more, "\"%s\":{", defs);
    for (size_t i = 0; i < n && ok; i++)
        ok = add_definition(&refs[i], i == 0, &more);
    uint32_t at = beside ? has : 0;
    if (ok) {
        bytes_printf(&more, "%s%s", beside ? "" : "}", doc.node[at].count ? "," : "");
        struct splice edit = {doc.node[at].start + 1, 0, bytes_slice(&more)};
        splice_apply(text, &edit, 1, out);
    }
    json_free(&doc);
    bytes_free(&more);
    return ok;
}

/* ---- by format ---- */

static bool find_given(void *arg, struct slice name, struct slice *text)
{
    const struct schema_reference *ref = map_get(arg, name);
    if (ref)
        *text = ref->text;
    return ref != NULL;
}

void avro_bundle_references(struct slice text, const struct schema_reference *refs, size_t n,
                            struct bytes *out, bool *drops_tags)
{
    struct map given = {0}; /* keyed by type name */
    struct bytes name = {0};
    for (size_t i = n; i-- > 0;) {
        bytes_clear(&name);
        if (avro_type_name(refs[i].text, &name))
            map_put(&given, bytes_slice(&name), (void *)(uintptr_t)&refs[i]);
    }
    const struct avro_source source = {find_given, NULL, &given, drops_tags};
    if (!avro_bundle(text, &source, out))
        bytes_add_slice(out, text);
    map_free(&given);
    bytes_free(&name);
}

void schema_make_readable(enum schema_format format, struct slice *text,
                          struct schema_reference *refs, size_t refs_n, struct arena *a)
{
    struct bytes made = {0};
    for (size_t i = 0; format == SCHEMA_PROTOBUF && i <= refs_n; i++) {
        struct slice *one = i < refs_n ? &refs[i].text : text;
        bool packed = !slice_find(*one, ';') && !slice_find(*one, '{');
        bytes_clear(&made);
        if (packed && schema_convert(format, *one, refs, refs_n, SCHEMA_AS_TEXT, &made))
            *one = arena_copy(a, bytes_slice(&made));
    }
    bytes_free(&made);
}

bool schema_bundle(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n, struct bytes *out)
{
    if (format == SCHEMA_JSON || format == SCHEMA_MSGPACK)
        return json_bundle(text, refs, refs_n, out);
    if (format == SCHEMA_PROTOBUF) { /* the form that governance/protobuf reads */
        bytes_add_slice(out, text);
        for (size_t i = 0; i < refs_n; i++)
            bytes_printf(out, "\n//// file %.*s\n%.*s", SLICE_FMT(refs[i].name),
                         SLICE_FMT(refs[i].text));
        return true;
    }
    if (format == SCHEMA_AVRO)
        avro_bundle_references(text, refs, refs_n, out, NULL);
    return format == SCHEMA_AVRO;
}
