#include "events/strays.h"

#include "base/mem.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/schemas/schema_history.h"

void strays_free(struct strays *s)
{
    mem_free(s->item);
    mem_free(s->miss);
    arena_free(&s->arena);
}

void strays_select(struct strays *s, const struct view *v, const struct view_topic *origin,
                   const struct subject_items *subjects)
{
    if (s->names)
        arena_reset(&s->arena);
    s->names = NULL;
    s->view = v;
    s->origin = origin;
    s->subjects = subjects;
}

uint64_t strays_digest(const struct view *v, const struct view_topic *origin, uint64_t digest)
{
    const struct contract *c = origin->contract;
    if (!c || c->personal.subject_places.n == 0 ||
        (!schema_is_needed_to_decode(c->value.format) &&
         !schema_is_needed_to_decode(contract_key_schema(c))))
        return digest;
    return digest + view_renames_digest(v, origin);
}

static unsigned roles_of_member(struct strays *s, struct stray_miss at, struct slice name)
{
    if (!s->names)
        s->names = arena_zalloc(&s->arena, s->subjects->n, sizeof *s->names);
    struct field_names *names = &s->names[at.place];
    if (!names->item && s->origin->contract)
        *names = view_field_names(s->view, s->origin, s->subjects->item[at.place], &s->arena);
    return field_names_roles(*names, at.step, name);
}

/* A name that also means another field is not followed, as that could erase another's record. */
uint32_t strays_find_renamed(struct strays *s, const struct json_doc *doc, struct stray_miss at)
{
    for (uint32_t i = json_first(doc, at.node); i != JSON_NONE;
         i = json_sibling(doc, at.node, i + 1))
        if (roles_of_member(s, at, json_raw(doc, i)) == FIELD_IS_RENAMED)
            return i + 1;
    return JSON_NONE;
}

void strays_add(struct strays *s, struct slice text, uint64_t places)
{
    MEM_ROOM(s->item, s->n, s->cap, 8);
    s->item[s->n++] = (struct stray){text, places};
}

void strays_note_miss(struct strays *s, struct stray_miss at)
{
    MEM_ROOM(s->miss, s->misses_n, s->misses_cap, 8);
    s->miss[s->misses_n++] = at;
}

/* A field that is declared beside the missing one is not that field. So a valid record without an
 * optional ID has no strays. */
static void mark_strays(struct strays *s, const struct json_doc *doc, struct stray_miss at,
                        uint64_t *places)
{
    const uint64_t bit = UINT64_C(1) << at.place;
    if (json_type(doc, at.node) != JSON_OBJECT) {
        places[at.node] |= bit;
        return;
    }
    for (uint32_t i = json_first(doc, at.node); i != JSON_NONE;
         i = json_sibling(doc, at.node, i + 1)) {
        unsigned roles = roles_of_member(s, at, json_raw(doc, i));
        if (!(roles & FIELD_IS_BESIDE) || (roles & (FIELD_IS_RENAMED | FIELD_MAY_HOLD)))
            places[i + 1] |= bit;
    }
}

bool stray_is_blank(const struct json_doc *doc, uint32_t node)
{
    enum json_type type = json_type(doc, node);
    if (type == JSON_ARRAY || type == JSON_OBJECT)
        return json_first(doc, node) == JSON_NONE;
    return type == JSON_NULL || (type == JSON_STRING && json_raw(doc, node).n == 0);
}

void strays_settle(struct strays *s, const struct json_doc *doc, uint64_t wanted, struct arena *a)
{
    uint64_t *places = NULL; /* for each node, so that it is copied only once */
    for (size_t i = 0; i < s->misses_n; i++) {
        if (!(wanted >> s->miss[i].place & 1))
            continue;
        places = places ? places : arena_zalloc(a, doc->n, sizeof *places);
        mark_strays(s, doc, s->miss[i], places);
    }
    s->misses_n = 0;
    for (uint32_t i = 0; places && i < doc->n; i++) {
        enum json_type type = json_type(doc, i);
        if (places[i] == 0 || stray_is_blank(doc, i))
            continue;
        if (type == JSON_STRING)
            strays_add(s, arena_copy(a, json_string(doc, i, a)), places[i]);
        else if (type == JSON_NUMBER || type == JSON_ARRAY || type == JSON_OBJECT)
            strays_add(s, arena_copy(a, json_raw(doc, i)), places[i]);
    }
}
