/* Selects what to restore, and splits it into requests that each occupy the controller only
 * briefly. The registry comes first, so that contracts find their schemas under the IDs that
 * stored records carry. Access control is switched on last. */
#include "catalogue/restore/archive_units.h"

#include "base/codec.h"
#include "catalogue/kinds.h"

#include <stdlib.h>
#include <string.h>

enum {
    PIECE_BYTES = 512 << 10,
    PIECE_UNITS = 200,
    REGISTRY_PIECE_BYTES = 4 << 20,
    REGISTRY_PIECE_VERSIONS = 300,
};

static const char *const registry_members[] = {"schema_numbers", "subjects", "proposals"};
enum { MEMBER_NUMBERS, MEMBER_SUBJECTS, MEMBER_PROPOSALS, MEMBERS_N };

/* --- order --- */

/* A topic that existed at backup time claims its name before a deleted one. A quarantine or
 * retry topic follows the topic that it belongs to. */
static size_t rank_of(const struct unit *u)
{
    size_t at = 0;
    while (state_tables[at] != u->table)
        at++;
    if (u->table == TABLE_META && meta_key_of(u->name) == META_KEY_ACCESS)
        at = TABLE_ID_END;
    return 4 * at + (u->parent.n ? 2 : 0) + u->from_definition;
}

static int by_rank(const void *a, const void *b)
{
    const struct unit *x = *(const struct unit *const *)a, *y = *(const struct unit *const *)b;
    size_t left = rank_of(x), right = rank_of(y);
    if (left != right)
        return left < right ? -1 : 1;
    return (x->position > y->position) - (x->position < y->position);
}

/* --- selection --- */

static bool is_permission(const struct unit *u)
{
    return u->table == TABLE_CREDENTIAL || u->table == TABLE_ACCESS_TOKEN ||
           u->table == TABLE_CHANGE ||
           (u->table == TABLE_DOCUMENT &&
            slice_eq_str(u->name, document_kind_name(DOCUMENT_GRANT)));
}

static bool is_selected(struct archive *a, const struct unit *u, const struct archive_selection *s)
{
    if (u->replaced || u->table == TABLE_TEXT)
        return false;
    if (!s->topic)
        return !s->no_permissions || !is_permission(u);
    if (u->table == TABLE_META)
        return state_of_meta(meta_key_of(u->name))->backup != STATE_SAVED;
    return u->table == TABLE_TOPIC &&
           (s->topic(s->arg, (const char *)u->name.p) ||
            (u->parent.n && s->topic(s->arg, arena_strdup(&a->arena, u->parent))));
}

static uint32_t first_in(const struct json_doc *d, uint32_t object, const char *name,
                         uint32_t *list)
{
    *list = json_type(d, object) == JSON_OBJECT ? json_get(d, object, name) : JSON_NONE;
    return json_first_item(d, *list);
}

static struct slice text_in(struct archive *a, uint32_t object, const char *name)
{
    const struct json_doc *d = a->doc[0];
    uint32_t i = json_type(d, object) == JSON_OBJECT ? json_get(d, object, name) : JSON_NONE;
    return json_type(d, i) == JSON_STRING ? json_string(d, i, &a->arena) : SLICE_LIT("");
}

/* TOPIC-value, TOPIC-key, TOPIC-value/FILE, or TOPIC-RECORD. */
static bool is_of_topic(const struct archive *a, struct slice subject, bool only_selected)
{
    for (size_t n = 1; n < subject.n; n++) {
        const struct unit *u =
            subject.p[n] == '-' ? archive_unit(a, TABLE_TOPIC, slice_of(subject.p, n)) : NULL;
        if (u && (u->selected || !only_selected))
            return true;
    }
    return false;
}

/* Selects the subjects that this one refers to. Returns true if any was not selected yet. */
static bool select_references(struct archive *a, uint32_t subject)
{
    const struct json_doc *d = a->doc[0];
    uint32_t versions, references;
    bool more = false;
    for (uint32_t v = first_in(d, subject, "versions", &versions); v != JSON_NONE;
         v = json_sibling(d, versions, v))
        for (uint32_t r = first_in(d, v, "references", &references); r != JSON_NONE;
             r = json_sibling(d, references, r))
            more |= map_put(&a->subjects, text_in(a, r, "subject"), a) == NULL;
    return more;
}

static bool has_subject(struct archive *a, uint32_t node)
{
    return text_in(a, node, "context").n == 0 && map_get(&a->subjects, text_in(a, node, "subject"));
}

static void select_all_references(struct archive *a)
{
    const struct json_doc *d = a->doc[0];
    uint32_t list, first = first_in(d, 0, "subjects", &list);
    for (bool more = true; more;) {
        more = false;
        for (uint32_t i = first; i != JSON_NONE; i = json_sibling(d, list, i))
            more |= has_subject(a, i) && select_references(a, i);
    }
}

static struct slice schema_key(const struct frame_name *name)
{
    return name->id != 0 ? slice_of((const uint8_t *)&name->id, sizeof name->id)
                         : slice_of(name->guid, sizeof name->guid);
}

static void note_omitted(struct archive *a, uint32_t subject)
{
    const struct json_doc *d = a->doc[0];
    char *name = arena_strdup(&a->arena, text_in(a, subject, "subject"));
    uint32_t versions;
    for (uint32_t v = first_in(d, subject, "versions", &versions); v != JSON_NONE;
         v = json_sibling(d, versions, v)) {
        struct frame_name schema = {0};
        int64_t id = 0;
        size_t n = 0;
        if (!hex_get(text_in(a, v, "guid"), schema.guid, sizeof schema.guid, &n) || n == 0 ||
            !json_int64(d, json_get(d, v, "id"), &id))
            continue;
        map_put(&a->omitted, schema_key(&schema), name);
        schema.id = (int32_t)id;
        map_put(&a->omitted, schema_key(&schema), name);
    }
}

static void select_subjects(struct archive *a)
{
    const struct json_doc *d = a->doc[0];
    uint32_t list, first = first_in(d, 0, "subjects", &list);
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(d, list, i))
        if (is_of_topic(a, text_in(a, i, "subject"), true))
            map_put(&a->subjects, text_in(a, i, "subject"), a);
    select_all_references(a);
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(d, list, i))
        if (text_in(a, i, "context").n == 0 && !has_subject(a, i) &&
            !is_of_topic(a, text_in(a, i, "subject"), false))
            note_omitted(a, i);
}

bool archive_omits_subjects_without_topic(const struct archive *a)
{
    for (struct map_iter it = {0}; map_next(&a->omitted, &it);)
        if (!map_get(&a->subjects, slice_str(it.value)))
            return true;
    return false;
}

void archive_select_schema(struct archive *a, const struct frame_name *name)
{
    const char *subject = map_remove(&a->omitted, schema_key(name));
    if (subject && !map_put(&a->subjects, slice_str(subject), a))
        select_all_references(a);
}

void archive_select(struct archive *a, const struct archive_selection *s)
{
    if (a->units_n)
        qsort(a->unit, a->units_n, sizeof(struct unit *), by_rank);
    for (size_t i = 0; i < a->units_n; i++)
        a->unit[i]->selected = is_selected(a, a->unit[i], s);
    for (size_t i = 0; i < a->units_n; i++) {
        struct unit *team = archive_unit(a, TABLE_TEAM, a->unit[i]->team);
        if (team && a->unit[i]->selected)
            team->selected = true;
    }
    a->everything = s->topic == NULL;
    map_free(&a->subjects);
    map_init(&a->subjects, 0);
    map_free(&a->omitted);
    map_init(&a->omitted, 0);
    if (!a->everything)
        select_subjects(a);
    a->member = a->next_unit = 0;
    a->next_node = 0;
    uint32_t list;
    a->next_erasures = first_in(a->doc[0], 0, "erasures", &list);
}

/* --- pieces --- */

/* Writes the next piece of the current registry member. Returns false if there is none. */
static bool next_of_member(struct archive *a, struct bytes *body)
{
    const struct json_doc *d = a->doc[0];
    uint32_t list, versions, i = first_in(d, 0, registry_members[a->member], &list);
    size_t n = 0;
    bytes_clear(body);
    bytes_printf(body, "{\"%s\":[", registry_members[a->member]);
    for (i = a->next_node ? a->next_node : i; i != JSON_NONE; i = json_sibling(d, list, i)) {
        if (!a->everything && a->member != MEMBER_NUMBERS &&
            (a->member == MEMBER_PROPOSALS || !has_subject(a, i)))
            continue;
        size_t more =
            first_in(d, i, "versions", &versions) == JSON_NONE ? 1 : d->node[versions].count + 1;
        if (n > 0 && (n + more > REGISTRY_PIECE_VERSIONS ||
                      body->n + json_raw(d, i).n > REGISTRY_PIECE_BYTES))
            break;
        bytes_add_str(body, n > 0 ? "," : "");
        bytes_add_slice(body, json_raw(d, i));
        n += more;
    }
    bytes_add_str(body, "]}");
    a->next_node = i;
    return n > 0;
}

/* A user's credentials stay in one piece, because a restore adds none to an existing user. */
static bool may_follow(const struct unit *last, const struct unit *u, size_t n, size_t bytes)
{
    if (last->table == TABLE_CREDENTIAL && u->table == last->table && slice_eq(last->name, u->name))
        return true;
    return (last->table == TABLE_META) == (u->table == TABLE_META) && n < PIECE_UNITS &&
           bytes < PIECE_BYTES;
}

static enum archive_piece next_erasures(struct archive *a, struct bytes *body)
{
    const struct json_doc *d = a->doc[0];
    if (a->next_erasures == JSON_NONE)
        return ARCHIVE_END;
    bytes_clear(body);
    bytes_printf(body, "[{\"erasures\":%.*s}]", SLICE_FMT(json_raw(d, a->next_erasures)));
    a->next_erasures = json_sibling(d, json_get(d, 0, "erasures"), a->next_erasures);
    return ARCHIVE_STATE;
}

enum archive_piece archive_next(struct archive *a, struct bytes *body)
{
    const struct unit *last = NULL;
    for (; a->member < MEMBERS_N; a->member++, a->next_node = 0)
        if (next_of_member(a, body))
            return ARCHIVE_REGISTRY;
    a->pieces++;
    bytes_clear(body);
    bytes_add_u8(body, '[');
    for (size_t n = 0; a->next_unit < a->units_n; a->next_unit++) {
        const struct unit *u = a->unit[a->next_unit];
        if (!u->selected)
            continue;
        if (last && !may_follow(last, u, n, body->n))
            break;
        archive_put_unit(a, u, body);
        last = u;
        n++;
    }
    bytes_add_u8(body, ']');
    return last ? ARCHIVE_STATE : next_erasures(a, body);
}
