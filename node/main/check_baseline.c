#include "main/check.h"

#include "base/json_read.h"
#include "base/json_write.h"
#include "base/map.h"
#include "policy/defaults.h"
#include "policy/plan_code.h"
#include "policy/stated.h"

#include <stdio.h>

/* The parser checks how fields go together only after it has accepted each of them. */
enum { ROUNDS_MAX = 4 };

static const struct json_limits limits = {.max_depth = 256};

struct dropping {
    bool is_export;
    struct map checked; /* by key_of: the replicas that it states, as an int64_t; 0: none */
    struct arena arena;
    size_t documents_n; /* that have lost something */
    const char *first;
};

static struct slice key_of(const struct json_doc *doc, uint32_t node, struct arena *a)
{
    return slice_str(arena_printf(a, "%s %s", json_get_cstr(doc, node, "kind", a),
                                  json_get_cstr(doc, node, "name", a)));
}

static void index_request(struct slice request, struct map *out, struct arena *a)
{
    struct json_doc doc = {0};
    bool ok = json_parse(&doc, request, &limits, NULL) == 0;
    uint32_t list = ok ? json_get(&doc, 0, "documents") : JSON_NONE;
    JSON_EACH (i, &doc, list) {
        int64_t *replicas = arena_zalloc(a, 1, sizeof *replicas);
        (void)json_int64(&doc, json_find(&doc, i, "replicas"), replicas);
        map_put(out, key_of(&doc, i, a), replicas);
    }
    json_free(&doc);
}

void baseline_add(struct bytes *baseline, struct slice documents)
{
    struct bytes all = {0};
    struct json_doc doc = {0};
    struct map added = {0};
    struct arena a;
    arena_init(&a, 0);
    bytes_printf(&all, "{\"documents\":[%.*s]}", SLICE_FMT(documents));
    index_request(bytes_slice(&all), &added, &a);
    all.n -= strlen("]}");
    if (baseline->n > 0 && json_parse(&doc, bytes_slice(baseline), &limits, NULL) == 0) {
        uint32_t list = json_get(&doc, 0, "documents");
        JSON_EACH (i, &doc, list)
            if (!map_get(&added, key_of(&doc, i, &a)))
                bytes_printf(&all, "%s%.*s", all.p[all.n - 1] == '[' ? "" : ",",
                             SLICE_FMT(json_verbatim(&doc, i)));
    }
    bytes_add_str(&all, "]}");
    json_free(&doc);
    map_free(&added);
    arena_free(&a);
    bytes_free(baseline);
    *baseline = all;
}

static void write_without(struct json_writer *w, const struct json_doc *doc, uint32_t node,
                          const bool *is_dropped, struct arena *a)
{
    if (json_type(doc, node) == JSON_ARRAY) {
        json_begin_array(w);
        JSON_EACH (i, doc, node)
            if (!is_dropped[i])
                write_without(w, doc, i, is_dropped, a);
        json_end_array(w);
    } else if (json_type(doc, node) == JSON_OBJECT) {
        json_begin_object(w);
        for (uint32_t i = json_first(doc, node); i != JSON_NONE;
             i = json_sibling(doc, node, i + 1)) {
            if (is_dropped[i + 1])
                continue;
            json_name_slice(w, json_string(doc, i, a));
            write_without(w, doc, i + 1, is_dropped, a);
        }
        json_end_object(w);
    } else {
        json_put_raw(w, json_verbatim(doc, node));
    }
}

/* A stored default, such as "value.accept", would supply the field /value/accept again. */
static bool mark_defaults(const struct json_doc *doc, const char *pointer, bool *is_dropped,
                          struct arena *a)
{
    uint32_t stored = json_get(doc, 0, "policy_defaults");
    char *path = arena_strdup(a, slice_str(pointer + 1)), *slash = strchr(path, '/');
    bool has_marked = false;
    if (slash)
        *slash = '.';
    for (uint32_t i = json_type(doc, stored) == JSON_OBJECT ? json_first(doc, stored) : JSON_NONE;
         i != JSON_NONE; i = json_sibling(doc, stored, i + 1)) {
        struct slice name = json_string(doc, i, a);
        if (slice_take(&name, path) && (name.n == 0 || name.p[0] == '.'))
            has_marked = is_dropped[i + 1] = true;
    }
    return has_marked;
}

/* Without one of a Policy's values, the check would pass what that value forbids. */
static bool is_unknown(const struct dropping *d, const struct json_doc *doc, const char *code)
{
    return plan_code_is(code, VIOLATION_FIELD_UNKNOWN) ||
           (d->is_export && plan_code_is(code, VIOLATION_VALUE_INVALID) &&
            !json_string_is(doc, json_get(doc, 0, "kind"), SLICE_LIT("Policy")));
}

/* Until 0.8.0, an export had a contract's stored text, with all these fields and without `access`.
 */
static bool is_stored_contract(const struct json_doc *doc)
{
    static const char *const always[] = {"/event",  "/value/formats", "/value/framing", "/headers",
                                         "/limits", "/flush",         "/mode",          "/tags"};
    for (size_t i = 0; i < sizeof always / sizeof *always; i++)
        if (json_at(doc, 0, slice_str(always[i])) == JSON_NONE)
            return false;
    return json_get(doc, 0, "access") == JSON_NONE &&
           json_at(doc, 0, SLICE_LIT("/policy_defaults/access")) == JSON_NONE;
}

/* Such a contract keeps values that the team's file does not state, here as in its cluster. */
static void read_as_stored(struct bytes *text)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    bool is_stored =
        json_parse(&doc, bytes_slice(text), &limits, NULL) == 0 && is_stored_contract(&doc);
    struct document *d = is_stored ? document_parse_stored(&doc, 0, &errors) : NULL;
    if (d != NULL) {
        struct bytes exported = {0};
        contract_read_stated(&d->topic, SLICE_NULL, DEFAULT_REPLICAS);
        document_write_export(d, &exported);
        bytes_free(text);
        *text = exported;
    }
    document_free(d);
    json_free(&doc);
    document_errors_free(&errors);
}

/* An export does not say how many replicas its cluster has chosen. A lower number than the default
 * may therefore be no change, and only the cluster can tell. */
static void assume_replicas(struct bytes *text, int64_t replicas)
{
    struct json_doc doc = {0};
    bool is_unknown = json_parse(&doc, bytes_slice(text), &limits, NULL) == 0 &&
                      json_string_is(&doc, json_find(&doc, 0, "kind"), SLICE_LIT("Topic")) &&
                      json_get(&doc, 0, "replicas") == JSON_NONE &&
                      json_get(&doc, 0, "min_insync_replicas") == JSON_NONE;
    json_free(&doc);
    if (!is_unknown || replicas < 1 || replicas >= DEFAULT_REPLICAS)
        return;
    text->n -= strlen("}");
    bytes_printf(text, ",\"replicas\":%d}", (int)replicas);
}

static bool is_of_removed_field(const char *pointer)
{
    static const char *const fields[] = {"/edition", "/safeguards", "/behaviour"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        struct slice rest = slice_str(pointer);
        if (slice_take(&rest, fields[i]) && (rest.n == 0 || rest.p[0] == '/'))
            return true;
    }
    return false;
}

static void drop_removed(struct dropping *d, struct bytes *text)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct bytes rest = {0};
    struct json_writer w;
    if (json_parse(&doc, bytes_slice(text), &limits, NULL) == 0)
        document_free(document_parse_with_defaults(&doc, 0, &(struct defaults_source){0}, &errors));
    bool *is_dropped = errors.n ? arena_zalloc(&d->arena, doc.n, sizeof *is_dropped) : NULL;
    for (size_t i = 0; i < errors.n; i++) {
        const char *pointer = errors.item[i].pointer;
        uint32_t at =
            is_of_removed_field(pointer) ? json_at(&doc, 0, slice_str(pointer)) : JSON_NONE;
        if (at != JSON_NONE)
            is_dropped[at] = true;
    }
    if (errors.n > 0) {
        json_writer_init(&w, &rest);
        write_without(&w, &doc, 0, is_dropped, &d->arena);
        bytes_free(text);
        *text = rest;
    }
    json_free(&doc);
    document_errors_free(&errors);
}

/* Replaces the text of one document. It becomes empty if nothing of it can be used. Returns whether
 * it has changed. */
static bool drop_once(struct dropping *d, struct bytes *text, bool has_lost_fields)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    bool has_dropped = false, is_unusable = false;
    if (json_parse(&doc, bytes_slice(text), &limits, NULL) == 0)
        document_free(document_parse_with_defaults(&doc, 0, &(struct defaults_source){0}, &errors));
    bool *is_dropped = errors.n ? arena_zalloc(&d->arena, doc.n, sizeof *is_dropped) : NULL;
    for (size_t i = 0; i < errors.n; i++) {
        const struct document_error *e = &errors.item[i];
        is_unusable |=
            plan_code_is(e->code, VIOLATION_KIND_UNKNOWN) ||
            (has_lost_fields && d->is_export && plan_code_is(e->code, VIOLATION_FIELD_MISSING));
        if (!is_unknown(d, &doc, e->code) || e->pointer[0] == '\0')
            continue;
        uint32_t at = json_at(&doc, 0, slice_str(e->pointer));
        if (at != JSON_NONE)
            has_dropped = is_dropped[at] = true;
        has_dropped |= mark_defaults(&doc, e->pointer, is_dropped, &d->arena);
    }
    if (has_dropped || is_unusable) {
        struct bytes rest = {0};
        struct json_writer w;
        json_writer_init(&w, &rest);
        if (!is_unusable)
            write_without(&w, &doc, 0, is_dropped, &d->arena);
        if (!d->first)
            d->first = arena_printf(&d->arena, "%s of %.*s", errors.item[0].pointer,
                                    SLICE_FMT(key_of(&doc, 0, &d->arena)));
        bytes_free(text);
        *text = rest;
    }
    json_free(&doc);
    document_errors_free(&errors);
    return has_dropped || is_unusable;
}

static void put_documents(struct dropping *d, const struct json_doc *doc, struct bytes *out)
{
    uint32_t list = json_get(doc, 0, "documents");
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "documents");
    json_begin_array(&w);
    JSON_EACH (i, doc, list) {
        const int64_t *replicas = map_get(&d->checked, key_of(doc, i, &d->arena));
        bool is_checked = replicas != NULL;
        int round = 0;
        bytes_clear(&text);
        bytes_add_slice(&text, json_verbatim(doc, i));
        if (d->is_export)
            read_as_stored(&text);
        if (d->is_export && is_checked)
            assume_replicas(&text, *replicas);
        drop_removed(d, &text);
        while (!is_checked && round < ROUNDS_MAX && text.n > 0 && drop_once(d, &text, round > 0))
            round++;
        d->documents_n += round > 0;
        if (text.n > 0)
            json_put_raw(&w, bytes_slice(&text));
    }
    json_end_array(&w);
    json_end_object(&w);
    bytes_free(&text);
}

void baseline_drop_unknown(struct bytes *baseline, struct slice checked, bool is_export)
{
    struct dropping d = {.is_export = is_export};
    struct json_doc doc = {0};
    struct bytes rest = {0};
    arena_init(&d.arena, 0);
    index_request(checked, &d.checked, &d.arena);
    if (json_parse(&doc, bytes_slice(baseline), &limits, NULL) == 0)
        put_documents(&d, &doc, &rest);
    if (d.documents_n > 0) {
        (void)fprintf(stderr,
                      "writ: note: the check ignores what this release does not know in %zu other "
                      "document%s, such as %s\n",
                      d.documents_n, d.documents_n == 1 ? "" : "s", d.first);
    }
    if (rest.n > 0) {
        bytes_clear(baseline);
        bytes_add_slice(baseline, bytes_slice(&rest));
    }
    bytes_free(&rest);
    json_free(&doc);
    map_free(&d.checked);
    arena_free(&d.arena);
}
