#include "policy/subjects.h"

#include "policy/correlation.h"
#include "policy/parse.h"
#include "policy/trace_id.h"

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

/* For the Latin, Greek and Cyrillic letters that take two bytes of UTF-8 in both cases. */
static unsigned lower_letter(unsigned c)
{
    static const struct {
        uint16_t first, last, step;
        int16_t distance;
    } capitals[] = {
        {0xc0, 0xd6, 1, 32},     {0xd8, 0xde, 1, 32},   {0x100, 0x12e, 2, 1},
        {0x132, 0x136, 2, 1},    {0x139, 0x147, 2, 1},  {0x14a, 0x176, 2, 1},
        {0x178, 0x178, 1, -121}, {0x179, 0x17d, 2, 1},  {0x218, 0x21a, 2, 1},
        {0x386, 0x386, 1, 38},   {0x388, 0x38a, 1, 37}, {0x38c, 0x38c, 1, 64},
        {0x38e, 0x38f, 1, 63},   {0x391, 0x3a1, 1, 32}, {0x3a3, 0x3ab, 1, 32},
        {0x3c2, 0x3c2, 1, 1},    {0x400, 0x40f, 1, 80}, {0x410, 0x42f, 1, 32},
        {0x490, 0x4be, 2, 1},
    };
    for (size_t i = 0; i < sizeof capitals / sizeof *capitals; i++)
        if (c >= capitals[i].first && c <= capitals[i].last &&
            (c - capitals[i].first) % capitals[i].step == 0)
            return (unsigned)((int)c + capitals[i].distance);
    return c;
}

static struct slice lower_text(struct slice text, struct bytes *room)
{
    bytes_clear(room);
    bytes_add_slice(room, text);
    for (size_t i = 0; i < room->n; i++) {
        uint8_t *p = room->p + i;
        if (p[0] >= 'A' && p[0] <= 'Z') {
            p[0] |= 0x20;
        } else if (p[0] >= 0xc2 && p[0] <= 0xdf && i + 1 < room->n && (p[1] & 0xc0) == 0x80) {
            unsigned lower = lower_letter((p[0] & 0x1fU) << 6 | (p[1] & 0x3fU));
            p[0] = (uint8_t)(0xc0 | lower >> 6);
            p[1] = (uint8_t)(0x80 | (lower & 0x3f));
        }
    }
    return bytes_slice(room);
}

struct slice subject_canonical(struct slice kind, struct slice id, struct bytes *room)
{
    char text[TRACE_ID_SIZE];
    id = correlation_canonical(id);
    bool is_hexadecimal = id.n >= TRACE_ID_DIGITS && id.n < TRACE_ID_SIZE &&
                          slice_eq_nocase(id, trace_id_normal(id, text));
    return id.n > 0 && (is_hexadecimal || subject_kind_ignores_case(kind)) ? lower_text(id, room)
                                                                           : id;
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

struct subject_items subject_items_of_kind(const struct subject_items *s, struct slice kind)
{
    struct subject_items some = {0};
    for (size_t i = 0; i < s->n; i++)
        if (kind.n == 0 || s->kind[i].n == 0 || slice_eq(s->kind[i], kind))
            add_item(&some, s->item[i], s->kind[i]);
    return some;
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
    for (size_t i = 0; i < c->index.n; i++)
        if (slice_eq(c->index.item[i], place))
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
