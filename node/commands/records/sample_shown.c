/* Each record is masked as a node would mask it. A scalar that both copies have at the same place
 * is visible, and one that only the real record has is hidden. */
#include "commands/records/internal.h"

#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/masks/view_mask.h"
#include "policy/frameworks.h"
#include "policy/masks/hidden_headers.h"
#include "policy/masks/personal.h"
#include "schema/mask_names.h"
#include "schema/plain.h"

enum {
    HIDDEN_MIN_BYTES = 3,         /* a shorter value occurs by chance */
    SHOWN_PLACES_MAX = 50,        /* that are named */
    SHOWN_MASKS_MAX = 64,         /* one for each schema that records have */
    COMPARED_MAX_BYTES = 1 << 28, /* for one record */
};

struct sampled_text {
    struct slice place, text; /* the place can contain keys of maps, so it is never printed */
};

struct sampled_texts {
    struct sampled_text *item;
    size_t n, cap;
};

struct shown_place {
    struct slice place, source; /* in `names`; the source is the hidden place of the first record */
    uint64_t records, last;     /* `last` is the number of the record that was counted last */
    size_t source_bytes;
    int32_t partition;
    int64_t offset;
};

struct shown_sample {
    const struct contract *contract;
    struct takens *takens;
    struct schema_scratch *scratch;
    struct {
        const struct schema *schema;
        bool is_key;
        struct schema_mask *mask; /* owned */
    } masks[SHOWN_MASKS_MAX];
    size_t masks_n;
    struct shown_place place[SHOWN_PLACES_MAX];
    size_t places_n;
    bool has_more_places;
    uint64_t records, skipped;
    struct arena names;
    /* Of the current record. */
    struct arena arena;
    struct sampled_texts real, masked;
    const struct schema_mask *mask[2]; /* of the value and the key; may be NULL */
};

/* ---- the texts of a record ---- */

/* Each text has a copy of its place, so a small record can have very large texts. */
static bool has_room(const struct shown_sample *s)
{
    return s->arena.used_bytes < COMPARED_MAX_BYTES;
}

static void add_text(struct shown_sample *s, struct sampled_texts *to, struct slice place,
                     struct slice text)
{
    if (text.n < HIDDEN_MIN_BYTES || !has_room(s))
        return;
    MEM_ROOM(to->item, to->n, to->cap, 64);
    to->item[to->n++] = (struct sampled_text){
        arena_copy(&s->arena, place.n ? place : SLICE_LIT("value")), arena_copy(&s->arena, text)};
}

/* The parser has limited the depth. A name that no schema would have is probably the key of a map,
 * and thus a value itself. */
static void add_json_texts(struct shown_sample *s, struct sampled_texts *to,
                           const struct json_doc *d, uint32_t node, struct bytes *place)
{
    enum json_type type = json_type(d, node);
    size_t n = place->n;
    if (type == JSON_STRING || type == JSON_NUMBER)
        add_text(s, to, bytes_slice(place),
                 type == JSON_STRING ? json_string(d, node, &s->arena) : json_raw(d, node));
    for (uint32_t i = type >= JSON_ARRAY ? json_first(d, node) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(d, node, i)) {
        const char *name = type == JSON_OBJECT ? json_cstr(d, i++, &s->arena) : "*";
        bool is_data = strpbrk(name, "@ +") || (name[0] >= '0' && name[0] <= '9');
        bytes_add_u8(place, '/');
        json_pointer_escape(slice_str(name), place);
        if (is_data)
            add_text(s, to, bytes_slice(place), slice_str(name));
        add_json_texts(s, to, d, i, place);
        place->n = n;
    }
}

static const struct schema_mask *mask_for(struct shown_sample *s, bool is_key,
                                          struct schema *schema)
{
    struct schema *version[] = {schema, s->takens->part[is_key].schema};
    for (size_t i = 0; i < s->masks_n; i++)
        if (s->masks[i].schema == schema && s->masks[i].is_key == is_key)
            return s->masks[i].mask;
    if (s->masks_n == SHOWN_MASKS_MAX)
        return NULL;
    s->masks[s->masks_n].schema = schema;
    s->masks[s->masks_n].is_key = is_key;
    return s->masks[s->masks_n++].mask = view_mask_of_versions(s->contract, is_key, version,
                                                               version[0] == version[1] ? 1 : 2);
}

/* `f` is consumed. */
static bool add_payload_texts(struct shown_sample *s, struct sampled_texts *to, bool is_key,
                              const struct schema *schema, struct frame f, bool is_framed)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct bytes json = {0}, place = {0};
    struct json_doc d = {0};
    bytes_add_str(&place, is_key ? "key" : "");
    bool is_printed = schema && schema_print_plain(schema, is_framed ? frame_index(&f) : NULL,
                                                   &f.payload, s->scratch, &json);
    bool is_read =
        !schema || json_parse(&d, is_printed ? bytes_slice(&json) : f.payload, &limits, NULL) == 0;
    if (!schema)
        add_text(s, to, bytes_slice(&place), f.payload);
    else if (is_read)
        add_json_texts(s, to, &d, 0, &place);
    json_free(&d);
    bytes_free(&json);
    bytes_free(&place);
    return is_read;
}

/* Returns false if the data has a schema that is not known. */
static bool find_schema(struct shown_sample *s, const struct reader_record *r, bool is_key,
                        struct frame *f, struct schema **schema, bool *is_framed)
{
    const struct contract *k = s->contract;
    enum framing framing = is_key ? k->key.framing : k->value.framing;
    struct slice header = SLICE_NULL, data = f->payload;
    char why[1];
    *schema = s->takens->part[is_key].schema;
    (void)wire_record_header_find(&r->wire, is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER,
                                  &header);
    *is_framed = *schema && framing != FRAMING_NONE &&
                 frame_read(framing, is_key, header, data, f, why, sizeof why);
    if (*is_framed) {
        struct judge_named named = {.index = *frame_index(f)};
        takens_find(s->takens, is_key, &f->name, &named);
        return (*schema = named.schema) != NULL;
    }
    for (size_t i = 0; *schema; *schema = takens_older(s->takens, is_key, i++))
        if (schema_validate(*schema, data, s->scratch, NULL) == SCHEMA_VALID)
            return true;
    return s->takens->part[is_key].schema == NULL;
}

/* Returns false if the data cannot be masked, so that a node would withhold the record. */
static bool add_part_texts(struct shown_sample *s, const struct reader_record *r, bool is_key)
{
    const struct personal *p = &s->contract->personal;
    struct frame f = {.payload = is_key ? r->wire.key : r->wire.value};
    struct schema *schema;
    struct bytes out = {0};
    bool is_framed;
    if (!f.payload.p)
        return true;
    if (is_key)
        (void)frameworks_strip_window(s->contract->key.window, f.payload, &f.payload);
    if (!find_schema(s, r, is_key, &f, &schema, &is_framed) ||
        !add_payload_texts(s, &s->real, is_key, schema, f, is_framed))
        return false;
    const struct schema_mask *mask = s->mask[is_key] = mask_for(s, is_key, schema);
    if (is_key && personal_drops_key(p))
        return true;
    if (is_key && !personal_masks_key(p))
        return add_payload_texts(s, &s->masked, is_key, schema, f, is_framed);
    struct frame read = f;
    bool is_masked = mask && (is_framed ? schema_mask_framed(mask, 0, frame_index(&read),
                                                             &read.payload, NULL, s->scratch, &out)
                                        : schema_mask_bare(mask, 0, f.payload, NULL, s->scratch,
                                                           &out)) == MASK_DONE;
    f.payload = out.n ? bytes_slice(&out) : SLICE_LIT("");
    is_masked = is_masked && add_payload_texts(s, &s->masked, is_key, schema, f, is_framed);
    bytes_free(&out);
    return is_masked;
}

static void add_header_texts(struct shown_sample *s, const struct reader_record *r)
{
    const struct contract *k = s->contract;
    struct wire_header_iter it;
    struct wire_record_header h;
    for (wire_header_iter_init(&it, &r->wire); wire_header_next(&it, &h);) {
        struct slice place = slice_str(arena_printf(&s->arena, "header:%.*s", SLICE_FMT(h.key)));
        if (!utf8_valid(h.value) || header_confirms_guess(k, h.key))
            continue;
        add_text(s, &s->real, place, h.value);
        if (!personal_marks_header(&k->personal, h.key) && !header_may_quote_record(h.key))
            add_text(s, &s->masked, place, h.value);
    }
}

/* ---- comparing them ---- */

/* Has `*` in place of every name that neither the schema nor the contract declares. */
static struct slice printed_place(struct shown_sample *s, struct slice place)
{
    struct slice pointer = place;
    bool is_key = slice_take(&pointer, "key");
    if (!slice_starts(pointer, SLICE_LIT("/")))
        return place;
    const char *printed = is_key ? "key" : "";
    for (size_t from = 0, end = 1; from < pointer.n; from = end++) {
        while (end < pointer.n && pointer.p[end] != '/')
            end++;
        bool is_declared =
            s->mask[is_key] && schema_mask_declares_last(s->mask[is_key], slice_of(pointer.p, end));
        struct slice step = is_declared ? slice_of(pointer.p + from, end - from) : SLICE_LIT("/*");
        printed = arena_printf(&s->arena, "%s%.*s", printed, SLICE_FMT(step));
    }
    return slice_str(printed);
}

static void count_place(struct shown_sample *s, const struct reader_record *r, struct slice place,
                        const struct sampled_text *source)
{
    struct shown_place *p = s->place;
    while (p < s->place + s->places_n && !slice_eq(p->place, place))
        p++;
    if (p == s->place + SHOWN_PLACES_MAX) {
        s->has_more_places = true;
        return;
    }
    if (p == s->place + s->places_n) {
        s->places_n++;
        *p = (struct shown_place){.place = arena_copy(&s->names, place)};
    }
    if (source->text.n > p->source_bytes) { /* the longest match is the least accidental */
        p->source = arena_copy(&s->names, printed_place(s, source->place));
        p->source_bytes = source->text.n;
        p->partition = r->partition;
        p->offset = r->offset;
    }
    p->records += p->last != s->records;
    p->last = s->records;
}

static struct slice identity_of(struct shown_sample *s, const struct sampled_text *t)
{
    return slice_str(
        arena_printf(&s->arena, "%.*s\n%.*s", SLICE_FMT(t->place), SLICE_FMT(t->text)));
}

/* Moves the visible texts to the front of `real`, and returns their number. */
static size_t sort_out_visible(struct shown_sample *s)
{
    struct map masked = {0};
    size_t n = 0;
    for (size_t i = 0; i < s->masked.n; i++)
        map_put(&masked, identity_of(s, &s->masked.item[i]), s);
    for (size_t i = 0; i < s->real.n; i++) {
        struct sampled_text t = s->real.item[i];
        if (!map_get(&masked, identity_of(s, &t)))
            continue;
        s->real.item[i] = s->real.item[n];
        s->real.item[n++] = t;
    }
    map_free(&masked);
    return n;
}

static bool compare_texts(struct shown_sample *s, const struct reader_record *r)
{
    size_t visible_n = sort_out_visible(s), compared = 0;
    for (size_t k = visible_n; k < s->real.n; k++)
        s->real.item[k].text = sample_fold(s->real.item[k].text, &s->arena);
    for (size_t i = 0; i < visible_n && compared < COMPARED_MAX_BYTES; i++) {
        const struct sampled_text *shown = &s->real.item[i];
        struct sample_forms forms = sample_forms_of(shown->text, &s->arena);
        struct slice place = SLICE_NULL;
        compared += forms.n * shown->text.n * (s->real.n - visible_n);
        for (size_t k = visible_n; k < s->real.n && compared < COMPARED_MAX_BYTES; k++)
            if (sample_forms_contain(&forms, s->real.item[k].text)) {
                place = place.p ? place : printed_place(s, shown->place);
                count_place(s, r, place, &s->real.item[k]);
            }
    }
    return compared < COMPARED_MAX_BYTES;
}

/* ---- the sample ---- */

struct shown_sample *shown_sample_new(const struct contract *k, struct takens *takens)
{
    if (!contract_masks(k) || !personal_has_lists(&k->personal))
        return NULL;
    struct shown_sample *s = MEM_NEW(struct shown_sample);
    s->contract = k;
    s->takens = takens;
    s->scratch = schema_scratch_new();
    return s;
}

void shown_sample_add(struct shown_sample *s, const struct reader_record *r)
{
    s->records++;
    s->real.n = s->masked.n = 0;
    add_header_texts(s, r);
    s->skipped += !add_part_texts(s, r, false) || !add_part_texts(s, r, true) || !has_room(s) ||
                  !compare_texts(s, r);
    arena_reset(&s->arena);
}

void shown_sample_tell(const struct shown_sample *s, struct bytes *out)
{
    for (const struct shown_place *p = s->place; p != NULL && p < s->place + s->places_n; p++)
        bytes_printf(out,
                     "%.*s is visible, and contains a hidden value in %llu of the last %llu "
                     "records, such as that of %.*s at partition %d, offset %lld\n",
                     SLICE_FMT(p->place), (unsigned long long)p->records,
                     (unsigned long long)s->records, SLICE_FMT(p->source), p->partition,
                     (long long)p->offset);
    if (s->has_more_places)
        bytes_add_str(out, "further visible places contain hidden values\n");
    if (s->skipped > 0)
        bytes_printf(out,
                     "%llu of the last %llu records were not searched for hidden values, because "
                     "they cannot be masked or are too large\n",
                     (unsigned long long)s->skipped, (unsigned long long)s->records);
}

void shown_sample_free(struct shown_sample *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->masks_n; i++)
        schema_mask_free(s->masks[i].mask);
    schema_scratch_free(s->scratch);
    arena_free(&s->names);
    arena_free(&s->arena);
    mem_free(s->real.item);
    mem_free(s->masked.item);
    mem_free(s);
}
