#include "json/record_types.h"

#include "base/json_write.h"
#include "base/mem.h"
#include "json/internal.h"
#include "json/limits.h"
#include "json/targets.h"

#include <stdatomic.h>

enum { TITLE_REFERENCES_MAX = 8 }; /* followed from a branch to its title */

static const struct json_limits title_limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};

/* The last two point into the program's text. */
struct titled_branch {
    struct slice title;
    struct slice branch;     /* the item of the list */
    struct slice definition; /* the subschema with the title: the item, or what it refers to */
};

struct json_titles {
    struct arena arena;
    struct slice own;
    struct slice keyword; /* from the name of oneOf or anyOf to the end of its array */
    struct titled_branch *item;
    size_t n; /* 0: the schema is not a list */
};

void json_titles_free(struct json_titles *t)
{
    if (t != NULL)
        arena_free(&t->arena);
    mem_free(t);
}

/* ---- Titles ---- */

static struct slice text_member_of(const struct json_doc *d, uint32_t node, const char *name,
                                   struct arena *a)
{
    uint32_t i = json_type(d, node) == JSON_OBJECT ? json_get(d, node, name) : JSON_NONE;
    return json_type(d, i) == JSON_STRING && json_raw(d, i).n > 0
               ? arena_copy(a, json_string(d, i, a))
               : SLICE_NULL;
}

static struct titled_branch read_titled_branch(struct json_targets *targets, uint32_t node,
                                               struct arena *a)
{
    const struct json_doc *d = targets->doc;
    struct titled_branch b = {.branch = json_verbatim(d, node)};
    for (size_t hops = 0; node != JSON_NONE && hops <= TITLE_REFERENCES_MAX; hops++) {
        b.title = text_member_of(d, node, "title", a);
        b.definition = json_verbatim(d, node);
        node = b.title.p == NULL ? json_targets_of(targets, node) : JSON_NONE;
    }
    return b;
}

/* A record is validated by its writer's schema, so the root of a list must not assert anything that
 * its branches may lack. Its `type` is part of each comparison. Returns the array, or JSON_NONE. */
static uint32_t find_title_list(const struct json_doc *d)
{
    static const char *const allowed[] = {"$schema",  "$id",         "id",    "title",
                                          "type",     "description", "$defs", "definitions",
                                          "$comment", "examples"};
    uint32_t list = JSON_NONE;
    for (uint32_t i = json_first(d, 0); i != JSON_NONE; i = json_sibling(d, 0, i + 1)) {
        struct slice name = json_raw(d, i);
        bool is_allowed = slice_starts(name, SLICE_LIT("x-"));
        for (size_t k = 0; k < sizeof allowed / sizeof *allowed; k++)
            is_allowed |= slice_eq_str(name, allowed[k]);
        if (list == JSON_NONE && (slice_eq_str(name, "oneOf") || slice_eq_str(name, "anyOf")))
            list = i + 1;
        else if (!is_allowed)
            return JSON_NONE;
    }
    return json_type(d, list) == JSON_ARRAY ? list : JSON_NONE;
}

static void read_titles(const struct json_program *p, const struct json_doc *d,
                        struct json_titles *t)
{
    uint32_t list = find_title_list(d);
    t->own = text_member_of(d, 0, "title", &t->arena);
    if (list == JSON_NONE)
        return;
    const uint8_t *name = json_verbatim(d, list - 1).p;
    t->keyword = slice_of(name, (size_t)(slice_end(json_raw(d, list)) - name));
    t->item = arena_zalloc(&t->arena, d->node[list].count + 1, sizeof *t->item);
    struct json_targets targets = {.doc = d, .program = p};
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        t->item[t->n] = read_titled_branch(&targets, i, &t->arena);
        if (t->item[t->n++].title.p == NULL) {
            t->n = 0;
            break;
        }
    }
    json_targets_free(&targets);
}

static const struct json_titles *titles_of(const struct json_program *p)
{
    _Atomic(struct json_titles *) *kept = &((struct json_program *)(uintptr_t)p)->titles;
    struct json_titles *t = atomic_load_explicit(kept, memory_order_acquire), *other = NULL;
    struct json_doc d = {0};
    if (t != NULL)
        return t;
    t = MEM_NEW(struct json_titles);
    if (json_parse(&d, p->sources[0].text, &title_limits, NULL) == 0 &&
        json_type(&d, 0) == JSON_OBJECT)
        read_titles(p, &d, t);
    json_free(&d);
    if (atomic_compare_exchange_strong(kept, &other, t))
        return t;
    json_titles_free(t); /* another thread was faster */
    return other;
}

struct slice json_listed_type(const struct json_program *list, size_t i)
{
    const struct json_titles *t = titles_of(list);
    if (t->n == 0)
        return i == 0 ? t->own : SLICE_NULL;
    return i < t->n ? t->item[i].title : SLICE_NULL;
}

struct slice json_own_type(const struct json_program *p)
{
    return titles_of(p)->own;
}

static const struct titled_branch *branch_titled(const struct json_titles *t, struct slice title)
{
    for (size_t i = 0; i < t->n; i++)
        if (slice_eq(t->item[i].title, title))
            return &t->item[i];
    return NULL;
}

/* ---- Comparing and replacing ---- */

static void put_replacing(struct slice text, struct slice part, struct slice with,
                          struct bytes *out)
{
    bytes_add(out, text.p, (size_t)(part.p - text.p));
    bytes_add_slice(out, with);
    bytes_add(out, slice_end(part), (size_t)(slice_end(text) - slice_end(part)));
}

/* The list with only this branch, so that its references still resolve. NULL: it is invalid. */
static struct json_program *compile_branch(const struct json_program *list,
                                           const struct titled_branch *b)
{
    struct schema_reference *refs = mem_zalloc(list->sources_n, sizeof *refs);
    struct bytes keyword = {0}, text = {0};
    struct json_program *made = NULL;
    for (uint32_t i = 1; i < list->sources_n; i++)
        refs[i - 1] = (struct schema_reference){list->sources[i].name, list->sources[i].text};
    bytes_printf(&keyword, "\"allOf\":[%.*s]", SLICE_FMT(b->branch));
    put_replacing(list->sources[0].text, titles_of(list)->keyword, bytes_slice(&keyword), &text);
    if (json_program_compile(bytes_slice(&text), refs, list->sources_n - 1, &list->options, &made,
                             NULL, NULL) != 0)
        made = NULL;
    bytes_free(&keyword);
    bytes_free(&text);
    mem_free(refs);
    return made;
}

static bool program_fits(const struct json_program *listed, const struct json_program *writer,
                         bool exactly)
{
    const struct json_program *a = listed, *b = writer;
    return json_program_takes(a, b, exactly, NULL) &&
           (!exactly || json_program_takes(b, a, true, NULL));
}

bool json_type_fits(const struct json_program *list, const struct json_program *writer,
                    bool exactly)
{
    const struct json_titles *t = titles_of(list);
    if (t->n == 0)
        return slice_eq(t->own, json_own_type(writer)) && program_fits(list, writer, exactly);
    const struct titled_branch *b = branch_titled(t, json_own_type(writer));
    struct json_program *part = b != NULL ? compile_branch(list, b) : NULL;
    bool fits = part != NULL && program_fits(part, writer, exactly);
    json_program_free(part);
    return fits;
}

/* Writes the members of `doc`, after the identifiers that replace its own. */
static void put_identified(struct json_writer *w, const struct json_doc *doc, struct slice id,
                           struct slice anchor, struct arena *a)
{
    json_begin_object(w);
    if (id.p != NULL)
        json_member_text(w, "$id", id);
    if (anchor.p != NULL)
        json_member_text(w, "$anchor", anchor);
    for (uint32_t i = json_first(doc, 0); i != JSON_NONE; i = json_sibling(doc, 0, i + 1)) {
        struct slice name = json_string(doc, i, a);
        if (slice_eq_str(name, "$id") || (anchor.p != NULL && slice_eq_str(name, "$anchor")))
            continue;
        json_name_slice(w, name);
        json_put_raw(w, json_verbatim(doc, i + 1));
    }
    json_end_object(w);
}

/* The new definition keeps the $id and the anchor by which the list refers to it. It needs some $id
 * to have its own dialect, and so that references that begin with # do not start at the list. An
 * anchor of the list must stay outside of that $id, so it gets a subschema of its own. */
static void put_definition(const struct titled_branch *old, struct slice newer, struct bytes *out)
{
    struct json_doc was = {0}, now = {0};
    struct arena a = {0};
    struct json_writer w;
    (void)json_parse(&was, old->definition, &title_limits, NULL); /* both have compiled */
    (void)json_parse(&now, newer, &title_limits, NULL);
    const struct slice old_id = text_member_of(&was, 0, "$id", &a);
    const struct slice anchor = text_member_of(&was, 0, "$anchor", &a);
    const bool is_id_anchor = slice_starts(old_id, SLICE_LIT("#")); /* as in draft 7 */
    const bool has_anchor_of_list = is_id_anchor || (old_id.p == NULL && anchor.p != NULL);
    struct slice id =
        old_id.p != NULL && !is_id_anchor ? old_id : text_member_of(&now, 0, "$id", &a);
    if (id.p == NULL && (json_get(&now, 0, "$schema") != JSON_NONE ||
                         memmem(newer.p, newer.n, "\"$ref\"", strlen("\"$ref\"")) != NULL))
        id = slice_str(arena_printf(&a, "type-%08x.json", (unsigned)hash_string(old->title)));
    json_writer_init(&w, out);
    if (has_anchor_of_list && id.p != NULL) {
        json_begin_object(&w);
        json_member_text(&w, is_id_anchor ? "$id" : "$anchor", is_id_anchor ? old_id : anchor);
        json_member_text(&w, "title", old->title);
        json_name(&w, "allOf");
        json_begin_array(&w);
        put_identified(&w, &now, id, SLICE_NULL, &a);
        json_end_array(&w);
        json_end_object(&w);
    } else {
        put_identified(&w, &now, is_id_anchor ? old_id : id, anchor, &a);
    }
    arena_free(&a);
    json_free(&was);
    json_free(&now);
}

bool json_replace_type(const struct json_program *list, const struct json_program *writer,
                       struct bytes *out)
{
    const struct titled_branch *b = branch_titled(titles_of(list), json_own_type(writer));
    struct bytes definition = {0};
    if (b == NULL)
        return false;
    put_definition(b, writer->sources[0].text, &definition);
    put_replacing(list->sources[0].text, b->definition, bytes_slice(&definition), out);
    bytes_free(&definition);
    return true;
}
