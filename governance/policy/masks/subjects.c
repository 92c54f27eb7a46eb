#include "policy/masks/subjects.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "policy/masks/lower_case.h"
#include "policy/name_list.h"
#include "policy/parse.h"
#include "policy/trace/correlation.h"
#include "policy/trace/trace_id.h"

/* ---- kinds and IDs ---- */

bool subject_kind_is_valid(struct slice kind)
{
    for (size_t i = 0; i < kind.n; i++) {
        uint8_t c = kind.p[i];
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '-' && c != '_' && c != '.')
            return false;
    }
    return kind.n > 0 && kind.n <= SUBJECT_KIND_MAX_BYTES;
}

bool subject_kind_ignores_case(struct slice kind)
{
    return slice_eq_str(kind, SUBJECT_KIND_EMAIL);
}

struct slice subject_canonical(struct slice kind, struct slice id, struct bytes *room)
{
    char text[TRACE_ID_SIZE];
    id = correlation_canonical(id);
    bool is_hexadecimal = id.n >= TRACE_ID_DIGITS && id.n < TRACE_ID_SIZE &&
                          slice_eq_nocase(id, trace_id_normal(id, text));
    if (id.n == 0 || !(is_hexadecimal || subject_kind_ignores_case(kind)))
        return id;
    bytes_clear(room);
    lower_case_add(room, id);
    return bytes_slice(room);
}

/* ---- places ---- */

static void add_item(struct subject_items *s, struct slice item, struct slice kind)
{
    if (s->n == INDEX_ITEMS_MAX)
        return;
    s->item[s->n] = item;
    s->kind[s->n++] = kind;
}

struct subject_items personal_subjects(const struct personal *p)
{
    struct subject_items s = {0};
    for (size_t i = 0; i < p->subject_places.n; i++)
        add_item(&s, p->subject_places.item[i], p->subject_kinds.item[i]);
    if (s.n > 0)
        return s;
    if (p->subject.n > 0)
        add_item(&s, p->subject, SLICE_NULL);
    for (size_t i = 0; i < p->former_subjects.n; i++)
        add_item(&s, p->former_subjects.item[i], SLICE_NULL);
    return s;
}

bool subject_items_have(const struct subject_items *s, struct slice item)
{
    for (size_t i = 0; i < s->n; i++)
        if (slice_eq(s->item[i], item))
            return true;
    return false;
}

unsigned subject_items_path_options(const struct subject_items *s, struct slice item)
{
    return subject_items_have_kinds(s) && subject_items_have(s, item) ? FIELD_PATH_AS_SUBJECTS
                                                                      : FIELD_PATH_AS_INDEX;
}

struct subject_items subject_items_of_kind(const struct subject_items *s, struct slice kind)
{
    struct subject_items some = {0};
    for (size_t i = 0; i < s->n; i++)
        if (kind.n == 0 || s->kind[i].n == 0 || slice_eq(s->kind[i], kind))
            add_item(&some, s->item[i], s->kind[i]);
    return some;
}

uint64_t subject_items_alike(const struct subject_items *s, uint64_t given)
{
    uint64_t alike = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (!((given & ~alike) >> i & 1))
            continue;
        for (size_t k = 0; k < s->n; k++)
            alike |= (uint64_t)slice_eq(s->kind[k], s->kind[i]) << k;
    }
    return alike;
}

struct slice subject_items_join(const struct subject_items *s, struct arena *a)
{
    const char *text = "";
    for (size_t i = 0; i < s->n; i++)
        text = arena_printf(a, "%s%s%.*s%s%.*s", text, i ? "\n" : "", SLICE_FMT(s->kind[i]),
                            s->kind[i].n ? "=" : "", SLICE_FMT(s->item[i]));
    return s->n ? slice_str(text) : SLICE_NULL;
}

/* A place that contains '=' has '/' or ':' before it, which no kind has. */
struct subject_items subject_items_split(struct slice text)
{
    struct subject_items s = {0};
    while (text.n > 0) {
        const uint8_t *end = slice_find(text, '\n');
        struct slice line = slice_of(text.p, end ? (size_t)(end - text.p) : text.n);
        const uint8_t *sign = slice_find(line, '=');
        struct slice kind = slice_of(line.p, sign ? (size_t)(sign - line.p) : 0);
        if (subject_kind_is_valid(kind))
            add_item(&s, slice_from(line, kind.n + 1), kind);
        else
            add_item(&s, line, SLICE_NULL);
        text = slice_from(text, end ? line.n + 1 : line.n);
    }
    return s;
}

/* ---- the contract ---- */

static void add_to_index(struct document_errors *errors, struct contract *c, struct slice place,
                         const char *at, struct arena *a)
{
    if (name_list_has(c->index, place))
        return;
    if (c->index.n >= INDEX_ITEMS_MAX) {
        document_errors_add(errors, VIOLATION_LIMIT, at,
                            "index and personal.subjects can name %d places together",
                            INDEX_ITEMS_MAX);
        return;
    }
    struct slice *item = arena_zalloc(a, c->index.n + 1, sizeof *item);
    for (size_t i = 0; i < c->index.n; i++)
        item[i] = c->index.item[i];
    item[c->index.n++] = place;
    c->index.item = item;
}

void subjects_read(struct document_errors *errors, struct contract *c, struct arena *a)
{
    const struct personal *p = &c->personal;
    if (p->subject_places.n == 0 && c->index.n > INDEX_PLAIN_ITEMS_MAX)
        document_errors_add(errors, VIOLATION_LIMIT, "/index", "has %zu entries; at most %d",
                            c->index.n, INDEX_PLAIN_ITEMS_MAX);
    if (p->subject_places.n > 0 && (p->subject.n > 0 || p->former_subjects.n > 0))
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/personal/subjects",
                            "replaces personal.subject and personal.former_subjects: list their "
                            "places here, and leave them out");
    for (size_t i = 0; i < p->subject_places.n; i++) {
        char at[POINTER_MAX];
        struct slice place = p->subject_places.item[i], detail;
        pointer_child(at, "/personal/subjects", place);
        if (index_item_parse(place, &detail) == INDEX_INVALID || slice_find(place, '\n'))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "the place must be key, header:NAME, or a JSON Pointer into the "
                                "value or the key, such as /customer/id or key/id");
        else if (!subject_kind_is_valid(p->subject_kinds.item[i]))
            document_errors_add(errors, VIOLATION_VALUE_INVALID, at,
                                "must be the kind of the ID: " SUBJECT_KIND_RULE);
        else
            add_to_index(errors, c, place, at, a);
    }
}
