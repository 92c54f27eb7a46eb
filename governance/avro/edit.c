/* Walks the writer's type and the target's together, and copies the bytes that mean the same in
 * both. All edits are made in one pass, because the target may need several new fields at once. The
 * recursion is bounded by the depth of the value and of the defaults. */
#include "avro/edit.h"

#include "avro/cursor_internal.h"
#include "avro/reader.h"
#include "base/check.h"

struct datum_editor {
    const struct avro_edits *edits;
    struct arena arena;
    struct bytes *out;
    struct err *err;
};

/* A written value, or a default of the target. */
struct datum {
    const struct avro_schema *schema;
    const struct avro_type *type; /* NULL: there is none */
    struct slice bytes;
};

/* The edits that lead to one part of the value, or into it. */
struct edit_set {
    uint64_t bits;      /* by their index */
    size_t depth;       /* of the part */
    struct slice field; /* the last field on the way, for messages */
};

static int edit_datum(struct datum_editor *e, const struct avro_type *t, struct datum from,
                      struct edit_set set);

/* ---- sets of edits ---- */

static const struct value_edit *first_edit(const struct datum_editor *e, uint64_t bits)
{
    return &e->edits->item[__builtin_ctzll(bits)];
}

/* The edit of the part itself, or NULL. It is the only one in the set. */
static const struct value_edit *own_edit(const struct datum_editor *e, struct edit_set set)
{
    return set.bits && first_edit(e, set.bits)->path.n == set.depth ? first_edit(e, set.bits)
                                                                    : NULL;
}

/* Those whose next step is the name or, if that is SLICE_NULL, the index. */
static struct edit_set edits_at(const struct datum_editor *e, struct edit_set set,
                                struct slice name, int64_t index)
{
    struct edit_set part = {0, set.depth + 1, set.field};
    for (uint64_t rest = set.bits; rest; rest &= rest - 1) {
        struct slice step = first_edit(e, rest)->path.step[set.depth];
        if (name.p ? slice_eq(step, name) : place_step_index(step) == index)
            part.bits |= rest & (0 - rest);
    }
    return part;
}

static uint64_t without_removals(const struct datum_editor *e, uint64_t bits)
{
    for (uint64_t rest = bits; rest; rest &= rest - 1)
        if (first_edit(e, rest)->removes)
            bits &= ~(rest & (0 - rest));
    return bits;
}

static bool is_removal(const struct datum_editor *e, struct edit_set set)
{
    const struct value_edit *own = own_edit(e, set);
    return own && own->removes;
}

/* ---- reading and writing ---- */

static struct datum take_datum(const struct datum *in, const struct avro_type *t, struct reader *r)
{
    struct datum part = {in->schema, t, slice_of(r->p, (size_t)(avro_skip(t, r->p) - r->p))};
    r->p = slice_end(part.bytes);
    return part;
}

/* Advances to the next item of an array or map. *left starts as 0. */
static bool has_next_item(struct reader *r, uint64_t *left)
{
    int64_t size;
    if (*left == 0 && (!read_block(r, left, &size) || *left == 0))
        return false;
    --*left;
    return true;
}

static struct datum without_union(struct datum d)
{
    struct reader r = {d.bytes.p, slice_end(d.bytes)};
    int64_t branch = 0;
    if (!d.type || d.type->kind != AVRO_UNION)
        return d;
    (void)read_int(&r, &branch);
    return take_datum(&d, d.type->part[branch], &r);
}

/* Makes one block of the items that were written from `start` on. */
static void end_items(struct bytes *out, size_t start, int64_t n)
{
    uint8_t count[10];
    size_t count_n = n > 0 ? varint_put(count, zigzag_encode(n)) : 0;
    bytes_reserve(out, count_n + 1);
    memmove(out->p + start + count_n, out->p + start, out->n - start);
    memcpy(out->p + start, count, count_n);
    out->n += count_n;
    encode_long(out, 0);
}

static bool convert_json(struct datum_editor *e, const struct avro_type *t, struct slice json,
                         struct schema_problem *problem)
{
    struct avro_schema of_type = *e->edits->target;
    of_type.root = t;
    const struct conversion c = {.json = json, .out = e->out, .problem = problem};
    return avro_from_json(&of_type, &c) == SCHEMA_VALID;
}

static struct datum default_of(struct datum_editor *e, const struct avro_type *record, uint32_t i)
{
    const struct avro_schema *s = e->edits->target;
    struct bytes bytes = {0};
    struct encoder encoder = {.schema = s,
                              .doc = &s->documents[record->document],
                              .arena = &e->arena,
                              .out = &bytes,
                              .is_default = true,
                              .steps = AVRO_ENCODE_STEPS};
    struct datum d = {0};
    if (record->field[i].standard != JSON_NONE &&
        encode_value(&encoder, record->part[i], record->field[i].standard))
        d = (struct datum){s, record->part[i],
                           bytes.n ? arena_copy(&e->arena, bytes_slice(&bytes)) : SLICE_LIT("")};
    bytes_free(&bytes);
    return d;
}

static int fail_to_resolve(struct datum_editor *e, struct edit_set set)
{
    return err_set(e->err, ERR_INVALID,
                   "the current schema cannot hold what the record has in %s%.*s; set it too",
                   set.field.n ? "the field " : "its value", SLICE_FMT(set.field));
}

/* ---- scalars of another version ---- */

static bool has_unit(const struct avro_schema *s, const struct avro_type *t)
{
    return t->kind == AVRO_INT || t->kind == AVRO_LONG ? readable_clock(s, t) != NULL
                                                       : readable_is_decimal_bytes(t);
}

/* Would the same bytes be another time or another decimal? */
static bool changes_unit(const struct datum_editor *e, const struct avro_type *t, struct datum from)
{
    const struct avro_schema *s = e->edits->target;
    if (!has_unit(s, t) || !has_unit(from.schema, from.type))
        return false;
    if (readable_is_decimal_bytes(t))
        return t->meaning != from.type->meaning || t->scale != from.type->scale;
    const struct avro_clock *now = readable_clock(s, t);
    const struct avro_clock *was = readable_clock(from.schema, from.type);
    return !was || now->shape != was->shape || now->digits != was->digits;
}

static bool convert_unit(struct datum_editor *e, const struct avro_type *t, struct datum from)
{
    struct reader r = {from.bytes.p, slice_end(from.bytes)};
    struct bytes json = {0};
    bool ok = readable_put(from.schema, from.type, &r, &json) &&
              convert_json(e, t, bytes_slice(&json), NULL);
    bytes_free(&json);
    return ok;
}

static bool convert_symbol(struct datum_editor *e, const struct avro_type *t, struct datum from)
{
    int64_t written = 0;
    (void)read_int(&(struct reader){from.bytes.p, slice_end(from.bytes)}, &written);
    for (uint32_t i = 0; i < t->n; i++) {
        if (slice_eq(t->symbol[i], from.type->symbol[written])) {
            encode_long(e->out, i);
            return true;
        }
    }
    return false;
}

/* From an int, a long or a float to a wider floating-point type. */
static void promote_number(struct datum_editor *e, const struct avro_type *t, struct datum from)
{
    union {
        float value;
        uint32_t bits;
    } narrow = {0};
    union {
        double value;
        uint64_t bits;
    } wide = {0};
    int64_t whole = 0;
    if (from.type->kind == AVRO_FLOAT) {
        narrow.bits = __builtin_bswap32(be32_get(from.bytes.p));
        wide.value = (double)narrow.value;
    } else {
        (void)read_long(&(struct reader){from.bytes.p, slice_end(from.bytes)}, &whole);
        narrow.value = (float)whole;
        wide.value = (double)whole;
    }
    if (t->kind == AVRO_FLOAT)
        bytes_add_be32(e->out, __builtin_bswap32(narrow.bits));
    else
        bytes_add_be64(e->out, __builtin_bswap64(wide.bits));
}

static bool resolve_scalar(struct datum_editor *e, const struct avro_type *t, struct datum from)
{
    if (t->kind == AVRO_ENUM)
        return convert_symbol(e, t, from);
    if (changes_unit(e, t, from))
        return convert_unit(e, t, from);
    if (t->kind != from.type->kind && (t->kind == AVRO_FLOAT || t->kind == AVRO_DOUBLE))
        promote_number(e, t, from);
    else
        bytes_add_slice(e->out, from.bytes);
    return true;
}

/* ---- records ---- */

static bool takes_null(const struct avro_type *t)
{
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++)
        if (t->part[i]->kind == AVRO_NULL)
            return true;
    return t->kind == AVRO_NULL;
}

/* A field that is removed becomes null or, if it cannot, gets its default. */
static int edit_record_field(struct datum_editor *e, const struct avro_type *t, uint32_t i,
                             struct datum from, struct edit_set set)
{
    set.field = t->field[i].name;
    if (is_removal(e, set) && !takes_null(t->part[i])) {
        from.type = NULL;
        set.bits = 0;
    }
    if (!from.type && !own_edit(e, set))
        from = default_of(e, t, i);
    if (!from.type && !own_edit(e, set) && !without_removals(e, set.bits))
        return err_set(e->err, ERR_INVALID, "the field %.*s has no default, and needs a value",
                       SLICE_FMT(set.field));
    return edit_datum(e, t->part[i], from, set);
}

/* `written` has the fields that the target has not taken. */
static int check_dropped_fields(struct datum_editor *e, const struct avro_type *w,
                                const struct datum *written, struct edit_set set)
{
    for (uint32_t k = 0; k < w->n; k++) {
        if (!written[k].type || without_union(written[k]).type->kind == AVRO_NULL ||
            is_removal(e, edits_at(e, set, w->field[k].name, -1)))
            continue;
        return err_set(e->err, ERR_INVALID,
                       "the record has the field %.*s, which the current schema lacks; to drop "
                       "it, set it to null",
                       SLICE_FMT(w->field[k].name));
    }
    return 0;
}

static int edit_record(struct datum_editor *e, const struct avro_type *t, struct datum from,
                       struct edit_set set)
{
    const struct avro_type *w = from.type;
    uint32_t written_n = w ? w->n : 0;
    struct datum *written = arena_zalloc(&e->arena, 2 * (size_t)written_n + 1, sizeof *written);
    struct datum *dropped = written + written_n;
    struct reader r = {from.bytes.p, slice_end(from.bytes)};
    uint64_t unused = without_removals(e, set.bits);
    int rc = 0;
    for (uint32_t k = 0; k < written_n; k++)
        written[k] = dropped[k] = take_datum(&from, w->part[k], &r);
    for (uint32_t i = 0; i < t->n && rc == 0; i++) {
        struct edit_set part = edits_at(e, set, t->field[i].name, -1);
        uint32_t k = !w ? 0 : w == t ? i : resolve_field(e->edits->target, t, i, w);
        rc = edit_record_field(e, t, i, k < written_n ? written[k] : (struct datum){0}, part);
        if (k < written_n)
            dropped[k].type = NULL;
        unused &= ~part.bits;
    }
    if (rc == 0 && unused)
        return value_edit_fail(first_edit(e, unused), "is not a field of the record's schema",
                               e->err);
    return rc == 0 && w ? check_dropped_fields(e, w, dropped, set) : rc;
}

/* ---- arrays and maps ---- */

static int edit_array(struct datum_editor *e, const struct avro_type *t, struct datum from,
                      struct edit_set set)
{
    struct reader r = {from.bytes.p, slice_end(from.bytes)};
    uint64_t left = 0, unused = set.bits;
    size_t start = e->out->n;
    int64_t n = 0;
    int rc = 0;
    for (; rc == 0 && from.type && has_next_item(&r, &left); n++) {
        struct edit_set part = edits_at(e, set, SLICE_NULL, n);
        rc = edit_datum(e, t->part[0], take_datum(&from, from.type->part[0], &r), part);
        unused &= ~part.bits;
    }
    end_items(e->out, start, n);
    return rc == 0 && unused ? value_edit_lacks_item(first_edit(e, unused), e->err) : rc;
}

static int edit_map(struct datum_editor *e, const struct avro_type *t, struct datum from,
                    struct edit_set set)
{
    struct reader r = {from.bytes.p, slice_end(from.bytes)};
    uint64_t left = 0, unused = without_removals(e, set.bits);
    size_t start = e->out->n;
    int64_t n = 0;
    int rc = 0;
    while (rc == 0) {
        struct slice key = SLICE_NULL;
        struct datum value = {0};
        if (from.type && has_next_item(&r, &left) && read_sized(&r, &key)) {
            value = take_datum(&from, from.type->part[0], &r);
        } else if (unused) {
            from.type = NULL;
            key = first_edit(e, unused)->path.step[set.depth];
        } else {
            break;
        }
        struct edit_set part = edits_at(e, set, key, -1);
        unused &= ~part.bits;
        if (is_removal(e, part))
            continue;
        encode_sized(e->out, key);
        rc = edit_datum(e, t->part[0], value, part);
        n++;
    }
    end_items(e->out, start, n);
    return rc;
}

/* ---- any value ---- */

/* The type, or its first branch, in which the edits can create their fields. */
static const struct avro_type *type_to_create(const struct datum_editor *e,
                                              const struct avro_type *t, struct edit_set set)
{
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++) {
        const struct avro_type *branch = t->part[i];
        bool fits = branch->kind == AVRO_MAP;
        for (uint32_t k = 0; branch->kind == AVRO_RECORD && k < branch->n; k++)
            fits |= edits_at(e, set, branch->field[k].name, -1).bits != 0;
        if (fits)
            return branch;
    }
    return t->kind == AVRO_UNION ? NULL : t;
}

static int edit_datum(struct datum_editor *e, const struct avro_type *t, struct datum from,
                      struct edit_set set)
{
    const struct value_edit *own = own_edit(e, set);
    struct schema_problem problem;
    if (own)
        return convert_json(e, t, own->json, &problem)
                   ? 0
                   : value_edit_fail(own, problem.message, e->err);
    if (!set.bits && from.type == t) {
        bytes_add_slice(e->out, from.bytes);
        return 0;
    }
    const struct avro_type *written = from.type, *chosen;
    uint64_t setting = without_removals(e, set.bits);
    from = without_union(from);
    if (setting && (!from.type || from.type->kind == AVRO_NULL)) {
        from = (struct datum){0};
        chosen = type_to_create(e, t, set);
    } else {
        ASSERT(from.type);
        chosen = written == t ? from.type : resolve_type(e->edits->target, t, written, from.type);
    }
    if (setting && (chosen ? chosen->kind < AVRO_RECORD : !from.type))
        return value_edit_lacks_object(first_edit(e, setting), e->err);
    if (!chosen)
        return fail_to_resolve(e, set);
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++)
        if (t->part[i] == chosen)
            encode_long(e->out, i);
    if (chosen->kind == AVRO_RECORD)
        return edit_record(e, chosen, from, set);
    if (chosen->kind >= AVRO_ARRAY)
        return (chosen->kind == AVRO_MAP ? edit_map : edit_array)(e, chosen, from, set);
    return resolve_scalar(e, chosen, from) ? 0 : fail_to_resolve(e, set);
}

int avro_edit(const struct avro_edits *edits, struct slice value, struct bytes *out,
              struct err *err)
{
    ASSERT(edits->n > 0 && edits->n <= VALUE_EDITS_MAX);
    struct datum_editor e = {.edits = edits, .out = out, .err = err};
    struct datum from = {edits->writer, edits->writer->root, value.p ? value : SLICE_LIT("")};
    struct edit_set all = {.bits = UINT64_MAX >> (VALUE_EDITS_MAX - edits->n)};
    int rc = edit_datum(&e, edits->target->root, from, all);
    arena_free(&e.arena);
    return rc;
}
