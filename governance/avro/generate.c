/* Writes Avro values. A counterexample is the smallest value that follows a route from the root to
 * the pair of types in a conflict. */
#include "avro/generate.h"

#include "avro/internal.h"
#include "avro/meaning.h"
#include "base/decimal.h"
#include "base/map.h"
#include "base/mem.h"

enum { GENERATED_DEPTH_MAX = 100, DECIMAL_DIGITS_GENERATED_MAX = 200, VARIANTS_MAX = 64 };

#define NO_PART UINT32_MAX

/* Each step is the index of a field, a branch or a symbol, or 0 for an item. */
struct route {
    uint32_t step[GENERATED_DEPTH_MAX + 1];
    uint32_t n;
};

/* The records that are being written as small as possible. None needs to contain itself. */
struct open_record {
    const struct avro_type *type;
    const struct open_record *outer;
};

struct value_writer {
    const struct avro_schema *schema;
    struct generation *g;
    struct bytes *out;
    const struct open_record *open;
    const struct avro_type *unit; /* its highest number is replaced with 1; may be NULL */
    uint32_t depth;
};

static bool write_value(struct value_writer *w, const struct avro_type *t);

static bool is_unit(const struct value_writer *w, const struct avro_type *t)
{
    return t == w->unit && w->g->style == GENERATION_HIGHEST;
}

/* Dates and timestamps are within the years 1 to 9999, which consumers can represent. */
static int64_t choose_integer(struct value_writer *w, const struct avro_type *t)
{
    const struct avro_clock *clock = readable_clock(w->schema, t);
    int64_t high = t->kind == AVRO_INT ? INT32_MAX : INT64_MAX, low = -high - 1, per_second = 1;
    if (is_unit(w, t))
        return 1;
    if (!clock)
        return generation_integer(w->g, low, high);
    if (clock->shape == CLOCK_DATE)
        return generation_integer(w->g, -719162, 2932896);
    for (int i = 0; i < clock->digits; i++)
        per_second *= 10;
    int64_t first = clock->shape == CLOCK_TIME ? 0 : INT64_C(-62135596800);
    int64_t end = clock->shape == CLOCK_TIME ? 86400 : INT64_C(253402300800);
    return generation_integer(w->g, first >= low / per_second ? first * per_second : low,
                              end <= high / per_second ? end * per_second - 1 : high);
}

static void write_decimal(struct value_writer *w, const struct avro_type *t)
{
    enum generation_style style = w->g->style;
    uint32_t most =
        t->precision < DECIMAL_DIGITS_GENERATED_MAX ? t->precision : DECIMAL_DIGITS_GENERATED_MAX;
    struct bytes text = {0};
    struct slice unscaled = SLICE_NULL;
    struct arena a;
    arena_init(&a, 0);
    if (is_unit(w, t)) {
        bytes_add_u8(&text, '1');
    } else if (style == GENERATION_LOWEST || style == GENERATION_HIGHEST) {
        bytes_add_str(&text, style == GENERATION_LOWEST ? "-" : "");
        for (uint32_t i = 0; i < most; i++)
            bytes_add_u8(&text, '9');
    } else {
        int64_t limit = 1;
        for (uint32_t i = 0; i < most && i < 18; i++)
            limit *= 10;
        bytes_printf(&text, "%lld", (long long)generation_integer(w->g, 1 - limit, limit - 1));
    }
    struct decimal d = decimal_of(bytes_slice(&text));
    (void)decimal_unscaled(&d, 0, &a, &unscaled);
    for (size_t n = unscaled.n; t->kind == AVRO_FIXED && n < t->n; n++)
        bytes_add_u8(w->out, d.negative && d.n > 0 ? 0xff : 0);
    if (t->kind == AVRO_FIXED)
        bytes_add_slice(w->out, unscaled);
    else
        encode_sized(w->out, unscaled);
    arena_free(&a);
    bytes_free(&text);
}

static void write_text(struct value_writer *w, const struct avro_type *t)
{
    struct bytes text = {0};
    if (t->logical == LOGICAL_UUID && t->kind == AVRO_STRING) {
        for (const char *c = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx"; *c; c++)
            bytes_add_u8(&text,
                         (uint8_t)(*c == 'x' ? "0123456789abcdef"[generation_pick(w->g, 16)] : *c));
    } else if (t->kind == AVRO_STRING) {
        generation_text(w->g, &text);
    } else {
        for (uint32_t n = t->kind == AVRO_FIXED ? t->n : generation_count(w->g); n > 0; n--)
            bytes_add_u8(&text, (uint8_t)generation_integer(w->g, 0, UINT8_MAX));
    }
    if (t->kind == AVRO_FIXED)
        bytes_add_slice(w->out, bytes_slice(&text));
    else
        encode_sized(w->out, bytes_slice(&text));
    generation_charge(w->g, text.n / 16);
    bytes_free(&text);
}

static bool write_record(struct value_writer *w, const struct avro_type *t)
{
    struct open_record open = {t, w->open};
    bool is_written = true;
    for (const struct open_record *o = w->open; o; o = o->outer)
        if (o->type == t)
            return false;
    if (w->g->style == GENERATION_SMALLEST)
        w->open = &open;
    for (uint32_t i = 0; i < t->n && is_written; i++)
        is_written = write_value(w, t->part[i]);
    w->open = open.outer;
    return is_written;
}

static void write_map_key(struct value_writer *w, uint32_t index)
{
    struct bytes key = {0};
    generation_text(w->g, &key);
    bytes_printf(&key, "%c", 'a' + (int)index);
    encode_sized(w->out, bytes_slice(&key));
    bytes_free(&key);
}

/* Each item is a block of its own, so one that cannot be written is simply left out. */
static void write_items(struct value_writer *w, const struct avro_type *t)
{
    for (uint32_t i = 0, n = generation_count(w->g); i < n; i++) {
        size_t start = w->out->n;
        encode_long(w->out, 1);
        if (t->kind == AVRO_MAP)
            write_map_key(w, i);
        if (!write_value(w, t->part[0]))
            w->out->n = start;
    }
    encode_long(w->out, 0);
}

static bool write_union(struct value_writer *w, const struct avro_type *t)
{
    uint32_t first = t->n ? generation_pick(w->g, t->n) : 0;
    for (uint32_t i = 0; i < t->n && w->g->style == GENERATION_SMALLEST; i++)
        first = t->part[i]->kind == AVRO_NULL ? i : first;
    for (uint32_t i = 0; i < t->n && w->g->steps >= 0; i++) {
        size_t start = w->out->n;
        encode_long(w->out, (first + i) % t->n);
        if (write_value(w, t->part[(first + i) % t->n]))
            return true;
        w->out->n = start;
    }
    return false;
}

static bool write_kind(struct value_writer *w, const struct avro_type *t)
{
    switch ((enum avro_kind)t->kind) {
    case AVRO_BOOLEAN:
        bytes_add_u8(w->out, (uint8_t)generation_pick(w->g, 2));
        return true;
    case AVRO_INT:
    case AVRO_LONG:
        encode_long(w->out, choose_integer(w, t));
        return true;
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        generation_float(w->g, t->kind == AVRO_FLOAT ? 4 : 8, w->out);
        return true;
    case AVRO_BYTES:
    case AVRO_STRING:
    case AVRO_FIXED:
        if (t->kind == AVRO_FIXED && t->n > GENERATION_BYTES_MAX)
            return false;
        (t->logical == LOGICAL_DECIMAL ? write_decimal : write_text)(w, t);
        return true;
    case AVRO_ENUM:
        encode_long(w->out, t->n ? generation_pick(w->g, t->n) : 0);
        return t->n > 0;
    case AVRO_RECORD:
        return write_record(w, t);
    case AVRO_ARRAY:
    case AVRO_MAP:
        write_items(w, t);
        return true;
    case AVRO_UNION:
        return write_union(w, t);
    case AVRO_NULL:
    case AVRO_KINDS:
        break;
    }
    return true;
}

static bool write_value(struct value_writer *w, const struct avro_type *t)
{
    if (w->depth == GENERATED_DEPTH_MAX || w->out->n > GENERATION_BYTES_MAX ||
        !generation_charge(w->g, 1 + w->depth / 8))
        return false;
    /* A union or a list is half a level, as most of them only wrap a record. */
    enum generation_style style = generation_enter(w->g, w->depth / 2, w->out->n);
    if (w->g->steps < GENERATION_STEPS / 2)
        w->g->style = GENERATION_SMALLEST; /* values such as null take work but no bytes */
    w->depth++;
    bool is_written = write_kind(w, t);
    w->depth--;
    w->g->style = style;
    return is_written;
}

bool avro_generate(const struct avro_schema *s, struct generation *g, struct bytes *out)
{
    return write_value(&(struct value_writer){.schema = s, .g = g, .out = out}, s->root);
}

/* ---- counterexamples ---- */

/* Everything is as small as possible, except that the end of the route has the given style. */
static bool write_along(struct value_writer *w, const struct avro_type *t,
                        const struct route *route, uint32_t at, enum generation_style style)
{
    bool is_written = true;
    if (at == route->n) {
        w->g->style = style;
        is_written = write_value(w, t);
        w->g->style = GENERATION_SMALLEST;
        return is_written;
    }
    uint32_t step = route->step[at];
    if (t->kind == AVRO_RECORD) {
        for (uint32_t i = 0; i < t->n && is_written; i++)
            is_written = i == step ? write_along(w, t->part[i], route, at + 1, style)
                                   : write_value(w, t->part[i]);
        return is_written;
    }
    bool is_list = t->kind == AVRO_ARRAY || t->kind == AVRO_MAP;
    encode_long(w->out, is_list ? 1 : step);
    if (t->kind == AVRO_MAP)
        write_map_key(w, 0);
    is_written = t->kind == AVRO_ENUM || write_along(w, t->part[step], route, at + 1, style);
    if (is_list)
        encode_long(w->out, 0);
    return is_written;
}

/* A type of the reader, and the type of the writer whose values it gets. */
struct type_pair {
    const struct avro_type *r, *w;
    const struct avro_type *written; /* `w`, or the union that has it */
    uint32_t parent, step;           /* step: NO_PART if only the reader's type has changed */
};

struct pair_search {
    const struct avro_schema *reader, *writer;
    const struct schema_conflict *conflict;
    bool by_position, is_unframed;
    const struct avro_type *unit; /* see value_writer */
    struct generation *g;
    struct type_pair *pair; /* in breadth-first order */
    uint32_t pairs_n, pairs_cap;
    struct map seen;
};

static void add_type_pair(struct pair_search *s, struct type_pair p)
{
    const struct avro_type *key[] = {p.r, p.w};
    if (!p.r || !generation_charge(s->g, 2) || map_put(&s->seen, slice_of(key, sizeof key), s))
        return;
    p.written = p.written ? p.written : p.w;
    MEM_ROOM(s->pair, s->pairs_n, s->pairs_cap, 64);
    s->pair[s->pairs_n++] = p;
}

/* A reader's branch of the same name counts too, because the conflict may be why it cannot read. */
static const struct avro_type *reading_branch(const struct pair_search *s, struct type_pair p)
{
    const struct avro_type *branch = resolve_type(s->reader, p.r, p.written, p.w);
    for (uint32_t i = 0; !branch && i < p.r->n; i++)
        if (p.r->part[i]->kind == p.w->kind && slice_eq(p.r->part[i]->name, p.w->name))
            branch = p.r->part[i];
    return branch;
}

static void add_inner_pairs(struct pair_search *s, uint32_t at)
{
    struct type_pair p = s->pair[at];
    const struct avro_type *r = p.r, *w = p.w;
    if (s->by_position || w->kind == AVRO_ARRAY || w->kind == AVRO_MAP) {
        for (uint32_t i = 0; r->kind == w->kind && w->kind >= AVRO_RECORD && i < r->n && i < w->n;
             i++)
            add_type_pair(s, (struct type_pair){r->part[i], w->part[i], NULL, at, i});
    }
    if (s->by_position)
        return;
    if (w->kind == AVRO_UNION) {
        for (uint32_t i = 0; i < w->n; i++)
            add_type_pair(s, (struct type_pair){r, w->part[i], w, at, i});
    } else if (r->kind == AVRO_UNION && generation_charge(s->g, r->n / 8)) {
        add_type_pair(s, (struct type_pair){reading_branch(s, p), w, NULL, at, NO_PART});
    } else if (r->kind == AVRO_RECORD && w->kind == AVRO_RECORD) {
        for (uint32_t i = 0; i < r->n && s->g->steps >= 0; i++) {
            uint32_t k = resolve_field(s->reader, r, i, w);
            generation_charge(s->g, k == i ? 0 : w->n / 64);
            if (k < w->n)
                add_type_pair(s, (struct type_pair){r->part[i], w->part[k], NULL, at, k});
        }
    }
}

struct type_location {
    uint32_t document, node;
};

/* The inverse of avro_place. */
static struct type_location location_of(const struct avro_schema *s, const char *text)
{
    for (uint32_t i = 0; i < s->documents_n; i++) {
        struct slice path = slice_str(text);
        if (i + 1 < s->documents_n) {
            if (!slice_starts(path, s->names[i]) || text[s->names[i].n] != '#')
                continue;
            path = slice_from(path, s->names[i].n + 1);
        }
        return (struct type_location){i, path.n == 1 ? 0 : json_at(&s->documents[i], 0, path)};
    }
    return (struct type_location){0, JSON_NONE};
}

static bool is_located(const struct avro_type *t, struct type_location at)
{
    return t->document == at.document && t->node == at.node;
}

/* Returns the conflict's pair of types, or NULL, in which case the route stays empty. */
static const struct type_pair *find_route(struct pair_search *s, struct route *out)
{
    struct type_location r = location_of(s->reader, s->conflict->path);
    struct type_location w = location_of(s->writer, s->conflict->other_path);
    uint32_t at = 0;
    add_type_pair(s, (struct type_pair){s->reader->root, s->writer->root, NULL, 0, NO_PART});
    for (; at < s->pairs_n && !(is_located(s->pair[at].r, r) && is_located(s->pair[at].w, w)); at++)
        add_inner_pairs(s, at);
    if (at == s->pairs_n)
        return NULL;
    out->n = 0;
    for (uint32_t i = at; i > 0; i = s->pair[i].parent)
        out->n += s->pair[i].step != NO_PART;
    if (out->n > GENERATED_DEPTH_MAX) {
        out->n = 0;
        return NULL;
    }
    for (uint32_t i = at, k = out->n; i > 0; i = s->pair[i].parent)
        if (s->pair[i].step != NO_PART)
            out->step[--k] = s->pair[i].step;
    return &s->pair[at];
}

/* The symbol or branch that the conflict's message names, or NO_PART. */
static uint32_t named_part(const struct schema_conflict *c, const struct avro_type *w)
{
    const char *word = strstr(c->message, w->kind == AVRO_ENUM ? "the symbol " : "the branch ");
    if (!word || (w->kind != AVRO_ENUM && w->kind != AVRO_UNION))
        return NO_PART;
    word += strlen("the symbol ");
    struct slice name = slice_of(word, strcspn(word, ", "));
    for (uint32_t i = 0; i < w->n; i++)
        if (slice_eq(w->kind == AVRO_ENUM ? w->symbol[i] : avro_branch_name(w->part[i]), name))
            return i;
    return NO_PART;
}

/* Without the writer's schema, does the reader reject the bytes, or read them as another value?
 * The order of a record's fields is no part of its value. */
static bool fails_to_decode(const struct avro_schema *reader, const struct avro_schema *writer,
                            struct slice value, struct counterexample *out)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct avro_scratch *scratch = avro_scratch_new();
    struct bytes written = {0}, read = {0};
    struct schema_problem why = {0};
    bool is_rejected = avro_judge(reader, value, scratch, &why) != SCHEMA_VALID;
    bool differs = !is_rejected && avro_print_plain(writer, value, scratch, &written) &&
                   avro_print_plain(reader, value, scratch, &read) &&
                   !slice_eq(bytes_slice(&written), bytes_slice(&read)) &&
                   !json_texts_equal(bytes_slice(&written), bytes_slice(&read), &limits);
    if (differs) {
        counterexample_set_readings(out, bytes_slice(&written), bytes_slice(&read));
    } else if (is_rejected) {
        out->rejection = why;
        out->is_misread = false;
    }
    bytes_free(&written);
    bytes_free(&read);
    avro_scratch_free(scratch);
    return is_rejected || differs;
}

/* Under schema resolution, every value that reaches the conflict's types shows it. */
static bool try_route(struct pair_search *s, const struct route *route, enum generation_style style,
                      struct counterexample *out)
{
    struct avro_scratch *scratch = avro_scratch_new();
    struct bytes value = {0};
    struct value_writer w = {.schema = s->writer, .g = s->g, .out = &value, .unit = s->unit};
    bool is_found =
        write_along(&w, s->writer->root, route, 0, style) &&
        generation_charge(s->g, 10 + value.n) &&
        avro_judge(s->writer, bytes_slice(&value), scratch, NULL) == SCHEMA_VALID &&
        (!s->is_unframed || fails_to_decode(s->reader, s->writer, bytes_slice(&value), out)) &&
        avro_print(s->writer, bytes_slice(&value), scratch, &out->json);
    bytes_free(&value);
    avro_scratch_free(scratch);
    return is_found;
}

/* Schema resolution ignores logical types, so the reader gives the number its own meaning. */
static void explain_meaning(const struct pair_search *s, const struct type_pair *pair,
                            struct counterexample *out)
{
    struct avro_schema reader = *s->reader, writer = *s->writer;
    struct bytes value = {0};
    struct value_writer w = {.schema = s->writer, .g = s->g, .out = &value, .unit = s->unit};
    bool has_same_encoding = pair->r->kind != AVRO_FLOAT && pair->r->kind != AVRO_DOUBLE;
    reader.root = pair->r;
    writer.root = pair->w;
    out->is_misread = true;
    if (has_same_encoding && write_along(&w, pair->w, &(struct route){0}, 0, GENERATION_HIGHEST))
        (void)fails_to_decode(&reader, &writer, bytes_slice(&value), out);
    if (!out->is_misread) /* the reason would give a position within this part alone */
        out->rejection = (struct schema_problem){0};
    bytes_free(&value);
}

/* Zero means the same in every scale and unit, and the highest value may overflow in another. Only
 * a lower precision needs that one. */
static bool try_meaning(struct pair_search *s, const struct type_pair *pair,
                        const struct route *route, struct counterexample *out)
{
    const struct avro_type *r = pair->r, *w = pair->w;
    bool loses_digits =
        r->meaning == w->meaning && r->scale == w->scale && r->precision < w->precision;
    s->unit = loses_digits ? NULL : w;
    bool is_found = try_route(s, route, GENERATION_HIGHEST, out);
    if (is_found && !s->is_unframed)
        explain_meaning(s, pair, out);
    s->unit = NULL;
    return is_found;
}

/* The node of the value at the end of the route, in Avro's JSON encoding. */
static uint32_t node_along(const struct json_doc *doc, const struct avro_type *t,
                           const struct route *route)
{
    uint32_t node = 0;
    for (uint32_t i = 0; i < route->n && node != JSON_NONE; i++) {
        uint32_t step = route->step[i];
        if (t->kind == AVRO_RECORD)
            node = json_get_slice(doc, node, t->field[step].name);
        else if (t->kind == AVRO_ARRAY)
            node = json_first(doc, node);
        else /* the only member of a map or a union, which follows its name */
            node = json_first(doc, node) + 1;
        t = t->part[step];
    }
    return node;
}

/* Appends an object that has only this member, within another if `nested` is set. */
static void put_field_reading(struct slice name, const struct avro_type *nested, uint32_t inner,
                              struct slice json, struct bytes *out)
{
    bytes_printf(out, "{\"%.*s\":", SLICE_FMT(name));
    if (nested)
        bytes_printf(out, "{\"%.*s\":", SLICE_FMT(nested->field[inner].name));
    json_squeeze(json, out);
    bytes_add_str(out, nested ? "}}" : "}");
}

static struct slice default_text(const struct avro_schema *s, const struct avro_type *t, uint32_t i)
{
    return json_verbatim(&s->documents[t->document], t->field[i].standard);
}

/* Removes the member with this value from the compact JSON that `doc` has parsed. */
static void remove_member(const struct json_doc *doc, uint32_t value, struct bytes *json)
{
    size_t start = (size_t)(json_verbatim(doc, value - 1).p - json->p);
    size_t end = (size_t)(slice_end(json_verbatim(doc, value)) - json->p);
    if (json->p[end] == ',')
        end++;
    else if (json->p[start - 1] == ',')
        start--;
    memmove(json->p + start, json->p + end, json->n - end);
    json->n -= end - start;
}

/* A record without the field shows two defaults. One with a value shows a rename, unless that is
 * the reader's default. */
static bool try_misread_field(struct pair_search *s, const struct type_pair *pair,
                              struct route route, struct counterexample *out)
{
    static const struct json_limits limits = {.max_depth = 512};
    const struct record_pair records = {s->reader, s->writer, pair->r, pair->w};
    const bool is_renamed = strcmp(s->conflict->rule, SCHEMA_RULE_RENAMED) == 0;
    struct misread_field field;
    struct json_doc doc = {0};
    struct bytes written = {0}, read = {0};
    bool is_found = false;
    s->is_unframed = false;
    if (route.n + 3 >= GENERATED_DEPTH_MAX ||
        !avro_find_misread_field(&records, s->conflict, &field))
        return false;
    const struct avro_type *t = pair->w->part[field.written];
    if (field.read_nested && resolve_field(s->reader, pair->r, field.read, pair->w) == pair->w->n)
        field.read_nested = NULL; /* the whole record is absent */
    const struct slice absent = field.read_nested
                                    ? default_text(s->reader, field.read_nested, field.inner)
                                    : default_text(s->reader, pair->r, field.read);
    route.step[route.n++] = field.written;
    if (field.written_nested) {
        if (t->kind == AVRO_UNION)
            route.step[route.n++] = t->part[0]->kind == AVRO_NULL;
        route.step[route.n++] = field.inner;
        t = field.written_nested->part[field.inner];
    }
    if (is_renamed && t->kind == AVRO_UNION && t->n > 1)
        route.step[route.n++] = t->part[0]->kind == AVRO_NULL;
    for (uint32_t i = 0; i < GENERATION_EDGE_CASES && !is_found; i++) {
        bytes_clear(&out->json);
        if (!try_route(s, &route, i == 0 ? GENERATION_SMALLEST : GENERATION_RANDOM, out) ||
            json_parse(&doc, bytes_slice(&out->json), &limits, NULL) != 0)
            continue;
        uint32_t node = node_along(&doc, s->writer->root, &route);
        struct slice meant = is_renamed ? json_verbatim(&doc, node)
                                        : default_text(s->writer, pair->w, field.written);
        is_found = !json_texts_equal(meant, absent, &limits);
        if (!is_found)
            continue;
        put_field_reading(pair->w->field[field.written].name, field.written_nested, field.inner,
                          meant, &written);
        put_field_reading(pair->r->field[field.read].name, field.read_nested, field.inner, absent,
                          &read);
        counterexample_set_readings(out, bytes_slice(&written), bytes_slice(&read));
        if (!is_renamed)
            remove_member(&doc, node, &out->json);
    }
    if (!is_found)
        bytes_clear(&out->json);
    bytes_free(&written);
    bytes_free(&read);
    json_free(&doc);
    return is_found;
}

/* The route ends with the symbol that the reader replaces with its default. */
static bool try_misread_symbol(struct pair_search *s, const struct type_pair *pair,
                               const struct route *route, struct counterexample *out)
{
    const struct json_doc *doc = &s->reader->documents[pair->r->document];
    const uint32_t symbol = named_part(s->conflict, pair->w);
    struct bytes written = {0};
    s->is_unframed = false;
    if (symbol == NO_PART || !try_route(s, route, GENERATION_SMALLEST, out))
        return false;
    bytes_printf(&written, "\"%.*s\"", SLICE_FMT(pair->w->symbol[symbol]));
    counterexample_set_readings(out, bytes_slice(&written),
                                json_verbatim(doc, json_get(doc, pair->r->node, "default")));
    bytes_free(&written);
    return true;
}

static bool try_conflict(struct pair_search *s, const struct type_pair *pair,
                         const struct route *route, struct counterexample *out)
{
    if (strcmp(s->conflict->rule, SCHEMA_RULE_DEFAULT) == 0 ||
        strcmp(s->conflict->rule, SCHEMA_RULE_RENAMED) == 0)
        return try_misread_field(s, pair, *route, out);
    if (strcmp(s->conflict->rule, AVRO_RULE_SYMBOL) == 0)
        return try_misread_symbol(s, pair, route, out);
    if (strcmp(s->conflict->rule, "logicalType") == 0)
        return try_meaning(s, pair, route, out);
    if (strcmp(s->conflict->rule, "aliases") == 0 && !s->is_unframed)
        return false; /* the result depends on the reader's library */
    bool is_number = pair->w->kind == AVRO_LONG;
    return try_route(s, route, GENERATION_SMALLEST, out) ||
           (s->is_unframed && is_number && try_route(s, route, GENERATION_HIGHEST, out));
}

void avro_find_counterexample(const struct avro_schema *reader, const struct avro_schema *writer,
                              const struct schema_conflict *conflict, bool by_position,
                              bool is_unframed, struct generation *g, struct counterexample *out)
{
    struct pair_search s = {.reader = reader,
                            .writer = writer,
                            .conflict = conflict,
                            .by_position = by_position,
                            .is_unframed = by_position || is_unframed,
                            .g = g};
    struct route route = {0};
    const struct type_pair *pair = conflict ? find_route(&s, &route) : NULL;
    uint32_t part = pair ? named_part(conflict, pair->w) : NO_PART;
    if (part != NO_PART)
        route.step[route.n++] = part;
    bool is_found = pair && try_conflict(&s, pair, &route, out);
    for (uint32_t i = 0; s.is_unframed && !is_found && i < VARIANTS_MAX && g->steps >= 0; i++) {
        route.n = i < VARIANTS_MAX / 2 ? route.n : 0; /* the following fields may show it */
        is_found = try_route(&s, &route, GENERATION_RANDOM, out);
    }
    out->result = is_found       ? COUNTEREXAMPLE_FOUND
                  : g->steps < 0 ? COUNTEREXAMPLE_WORK_LIMIT
                                 : COUNTEREXAMPLE_NONE;
    mem_free(s.pair);
    map_free(&s.seen);
}
