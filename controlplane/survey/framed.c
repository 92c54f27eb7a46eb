/* Examines values and keys that name a registered schema.
 *
 * Much binary data begins with a zero byte, as Confluent's prefix does. A record is therefore
 * reported as invalid only after the topic as a whole has shown that its records name schemas. */
#include "base/minmax.h"
#include "policy/frameworks.h"
#include "schema/record_types.h"
#include "survey/internal.h"

enum {
    NUMBER_BYTES = 8, /* of Kafka's serializers for longs and doubles */
    IDS_FEW_MAX = 32,
    DECODED_ONE_IN = 20, /* so few ciphertexts can be valid by chance */
    PRINTED_MAX_BYTES = 8 << 20,
};

#define FIRST_MESSAGE SLICE_LIT("\0") /* as a Protobuf message index */

enum outcome { UNNAMED, UNKNOWN, UNCHECKED, MALFORMED, INVALID, VALID, OUTCOMES };

struct reading {
    enum outcome outcome;
    enum framing framing;
    struct frame frame;
    struct writer *writer;
    enum survey_reason reason; /* with UNCHECKED */
    bool names_message;        /* as Apicurio does */
};

/* What the values, or the keys, of a topic look like. */
struct profile {
    size_t n, named_n, header_n;
    size_t json_n; /* with a prefix and then JSON */
    size_t outcome_n[OUTCOMES];
    int32_t id[IDS_FEW_MAX];
    size_t ids_n;
    bool has_many_ids, has_one_size;
    bool are_numbers;
};

static struct slice header_of(const struct survey_record *r, bool is_key)
{
    for (size_t i = r->headers_n; i-- > 0;)
        if (slice_eq_str(r->header[i].name, is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER))
            return r->header[i].value;
    return SLICE_NULL;
}

static enum schema_verdict validate(struct analysis *x, const struct reading *r,
                                    struct schema_problem *problem)
{
    struct frame frame = r->frame;
    return schema_validate_indexed(r->writer->compiled, SLICE_NULL, frame_index(&frame),
                                   &frame.payload, x->survey->scratch, problem);
}

static struct reading read_as(struct analysis *x, struct slice header, struct slice data)
{
    struct reading r = {.outcome = UNNAMED};
    struct slice name;
    r.framing = frame_choose(FRAMING_HEADER, header, data, &r.frame);
    if (r.framing == FRAMING_NONE)
        return r;
    r.writer = writers_find(x, &r.frame.name);
    if (r.writer == NULL || r.writer->compiled == NULL) {
        bool is_unknown = r.writer != NULL && r.writer->source->status == SURVEY_SCHEMA_UNKNOWN;
        r.outcome = is_unknown ? UNKNOWN : UNCHECKED;
        r.reason = x->survey->source.registry.by_id ? UNCHECKED_SCHEMA : UNCHECKED_NO_REGISTRY;
        return r;
    }
    r.names_message = r.writer->source->format == SCHEMA_PROTOBUF && r.frame.index.p == NULL &&
                      foreign_take_message_name(&r.frame.payload, &name);
    if (r.names_message)
        r.frame.index = foreign_message_index(r.writer->compiled, name, &x->arena);
    if (r.names_message && r.frame.index.p == NULL) {
        r.outcome = UNCHECKED;
        r.reason = UNCHECKED_APICURIO;
        return r;
    }
    enum schema_verdict verdict = validate(x, &r, NULL);
    r.outcome = verdict == SCHEMA_VALID ? VALID : verdict == SCHEMA_INVALID ? INVALID : MALFORMED;
    return r;
}

/* A stream processor may forward the header of the record that it has read, so a record with a
 * header and a prefix gets the better of the two readings. */
static struct reading read_data(struct analysis *x, struct slice header, struct slice data)
{
    struct reading first = read_as(x, header, data);
    if (header.p == NULL || first.outcome == VALID)
        return first;
    struct reading second = read_as(x, SLICE_NULL, data);
    if (second.outcome == VALID && first.outcome >= MALFORMED && first.writer != second.writer)
        x->mixes_framings = true;
    return second.outcome == VALID || first.outcome == UNNAMED ? second : first;
}

static void count_id(struct profile *c, int32_t id)
{
    for (size_t i = 0; i < c->ids_n; i++)
        if (c->id[i] == id)
            return;
    if (c->ids_n == IDS_FEW_MAX)
        c->has_many_ids = true;
    else
        c->id[c->ids_n++] = id;
}

static struct profile take_profile(const struct analysis *x, bool is_key)
{
    struct profile c = {.has_one_size = true};
    struct json_doc doc = {0};
    size_t size = 0;
    for (size_t i = 0; i < x->records_n; i++) {
        struct slice data = is_key ? x->record[i].key : x->record[i].value;
        struct frame frame;
        if (data.p == NULL)
            continue;
        c.has_one_size &= c.n++ == 0 || data.n == size;
        size = data.n;
        enum framing framing =
            frame_choose(FRAMING_CONFLUENT, header_of(&x->record[i], is_key), data, &frame);
        c.named_n += framing != FRAMING_NONE;
        c.header_n += framing == FRAMING_HEADER;
        if (framing == FRAMING_CONFLUENT) {
            count_id(&c, frame.name.id);
            c.json_n += syntax_begins_like_json(frame.payload) ||
                        (json_parse(&doc, frame.payload, NULL, NULL) == 0 &&
                         json_type(&doc, 0) >= JSON_ARRAY);
        }
    }
    c.has_many_ids |= c.ids_n > 2 + c.named_n / 4;
    c.are_numbers = c.has_one_size && size == NUMBER_BYTES && c.header_n == 0;
    json_free(&doc);
    return c;
}

/* ---- Values ---- */

static bool names_schemas(const struct analysis *x, const struct profile *c)
{
    size_t valid_n = c->outcome_n[VALID];
    size_t decoded_n = valid_n + c->outcome_n[INVALID] + c->outcome_n[MALFORMED];
    if (x->is_internal) /* Streams wraps the values of some topics in its own formats */
        return valid_n == c->n;
    if (c->are_numbers)
        return valid_n * 2 > c->n;
    if (valid_n * 2 > c->n || c->json_n * 2 > c->n)
        return true;
    /* Headers alone prove nothing, because a stream processor may have forwarded them. */
    if (x->latest != NULL)
        return valid_n * 10 >= c->n || (c->named_n * 2 > c->n && !c->has_many_ids);
    bool are_many = c->named_n * 2 > c->n || (valid_n >= USUAL_RECORDS_MIN && c->header_n == 0);
    return are_many && valid_n * 10 >= c->n && valid_n * 2 > decoded_n;
}

/* The values that name a schema are encrypted if they look so and next to none can be decoded. An
 * encrypted field can violate what its schema demands of the plain text. */
static void find_ciphertexts(struct analysis *x, struct reading *reading)
{
    struct tally {
        size_t n, valid_n, random_n;
    } tally[SURVEY_WRITERS_MAX] = {0};
    for (const struct reading *r = reading; r < reading + x->records_n; r++) {
        if (r->outcome < MALFORMED)
            continue;
        struct tally *t = &tally[r->writer - x->writer];
        t->n++;
        t->valid_n += r->outcome == VALID;
        t->random_n += r->outcome != VALID && foreign_seems_encrypted(r->frame.payload);
    }
    for (struct reading *r = reading; r < reading + x->records_n; r++) {
        if (r->outcome < MALFORMED)
            continue;
        const struct tally *t = &tally[r->writer - x->writer];
        bool is_opaque = t->valid_n * DECODED_ONE_IN <= t->n && t->random_n * 2 > t->n;
        if (is_opaque || (r->outcome == INVALID && r->writer->source->is_encrypted)) {
            r->outcome = UNCHECKED;
            r->reason = UNCHECKED_ENCRYPTED;
            x->has_ciphertext = true;
        }
    }
}

static struct written_type type_of(const struct reading *r)
{
    struct frame frame = r->frame;
    return (struct written_type){r->writer,
                                 schema_value_type(r->writer->compiled, *frame_index(&frame))};
}

static void note_emails(struct analysis *x, size_t i, const struct reading *r)
{
    struct frame frame = r->frame;
    const struct written_type type = type_of(r);
    struct bytes text = {0}, pointer = {0}, place = {0};
    struct json_doc doc = {0};
    bool is_printed = schema_print_readable(r->writer->compiled, frame_index(&frame),
                                            &frame.payload, x->survey->scratch, &text);
    if (json_parse(&doc, is_printed ? bytes_slice(&text) : r->frame.payload, NULL, NULL) != 0)
        doc.n = 0;
    for (uint32_t k = 0, found_n = 0; k < doc.n && found_n <= SURVEY_DETAILS_MAX; k++) {
        if (json_type(&doc, k) != JSON_STRING || doc.node[k].is_name ||
            !analysis_is_email(x, json_verbatim(&doc, k)))
            continue;
        found_n++;
        bytes_clear(&pointer);
        bytes_clear(&place);
        json_pointer(&doc, k, &pointer);
        writer_put_pointer(&type, slice_str(bytes_cstr(&pointer)), &place);
        analysis_note_email(x, &x->record[i], bytes_cstr(&place));
    }
    json_free(&doc);
    bytes_free(&text);
    bytes_free(&pointer);
    bytes_free(&place);
}

static void note_type(struct analysis *x, const struct reading *r)
{
    struct slice name = type_of(r).name;
    bool is_new = true;
    for (size_t i = 0; i < x->types_n; i++) {
        bool is_same = slice_eq(x->type[i].name, name);
        if (is_same && x->type[i].writer == r->writer)
            return;
        is_new &= !is_same;
    }
    if (x->types_n < SURVEY_WRITERS_MAX)
        x->type[x->types_n++] = (struct written_type){r->writer, name};
    if (is_new && name.n > 0 && x->types_n < SURVEY_WRITERS_MAX) {
        analysis_count(x, FOUND_TYPES, NULL);
        analysis_detail(x, FOUND_TYPES, arena_strdup(&x->arena, name));
    }
}

static void accept_value(struct analysis *x, size_t i, const struct reading *r)
{
    r->writer->valid_n++;
    r->writer->newest_ms = max_i64(r->writer->newest_ms, x->record[i].timestamp_ms);
    x->mixes_framings |= x->types_n > 0 && x->framing != r->framing;
    if (x->types_n == 0) {
        x->framing = r->framing;
        x->format = schema_format_name(r->writer->source->format);
    }
    x->has_foreign_prefix |= r->names_message;
    note_type(x, r);
    if (slice_find(r->frame.payload, '@'))
        note_emails(x, i, r);
}

static void mark_invalid(struct analysis *x, size_t i, const struct reading *r,
                         enum survey_code code)
{
    struct schema_problem problem = {0};
    if (r->outcome >= MALFORMED) {
        const struct written_type type = type_of(r);
        writer_mark_invalid(x, i, code, &type,
                            validate(x, r, &problem) == SCHEMA_MALFORMED ? NULL : &problem);
        return;
    }
    analysis_mark(x, i, code);
    analysis_detail(x, code,
                    r->outcome == UNNAMED ? "no schema ID"
                    : r->frame.name.id == 0
                        ? "a GUID in a header"
                        : arena_printf(&x->arena, "schema %d", r->frame.name.id));
}

/* Values without an ID are no fault if they are of another registry, or older than the IDs. Returns
 * the others as outliers. */
static struct outliers excuse_unnamed(struct analysis *x, const struct reading *reading)
{
    struct outliers unnamed = {0};
    for (size_t k = 0; k < x->records_n; k++) {
        size_t i = x->by_age[k];
        struct foreign_frame frame = foreign_frame_of(&x->record[i]);
        if (x->record[i].value.p == NULL)
            continue;
        if (reading[i].outcome == UNNAMED && frame.is_framed)
            analysis_skip(x, i, frame.reason);
        else
            outliers_add(&unnamed, reading[i].outcome == UNNAMED);
    }
    bool is_history = outliers_are_oldest(&unnamed);
    for (size_t i = 0; i < x->records_n && is_history; i++)
        if (x->record[i].value.n > 0 && reading[i].outcome == UNNAMED)
            analysis_skip(x, i, UNCHECKED_FORMER);
    return unnamed;
}

/* Schemas seldom say how a date in a string or a number is written, so valid values are compared
 * too. */
static void compare_valid_values(struct analysis *x, const struct reading *reading)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    size_t size_bytes = 0;
    for (size_t i = 0; i < x->records_n && size_bytes < PRINTED_MAX_BYTES; i++) {
        struct frame frame = reading[i].frame;
        if (reading[i].outcome != VALID)
            continue;
        bytes_clear(&text);
        bool is_printed = schema_print_indexed(reading[i].writer->compiled, frame_index(&frame),
                                               &frame.payload, x->survey->scratch, &text);
        struct slice json = is_printed ? arena_copy(&x->arena, bytes_slice(&text)) : x->payload[i];
        size_bytes += text.n;
        if (json_parse(&doc, json, NULL, NULL) == 0 && json_type(&doc, 0) >= JSON_ARRAY)
            x->json[i] = json;
    }
    json_free(&doc);
    bytes_free(&text);
    comparison_run(x);
}

static void record_outcomes(struct analysis *x, const struct reading *reading)
{
    static const enum survey_code codes[OUTCOMES] = {[UNNAMED] = FOUND_UNDECODABLE,
                                                     [UNKNOWN] = FOUND_UNKNOWN_SCHEMA,
                                                     [MALFORMED] = FOUND_UNDECODABLE,
                                                     [INVALID] = FOUND_INVALID};
    (void)excuse_unnamed(x, reading);
    for (size_t i = 0; i < x->records_n; i++) {
        const struct reading *r = &reading[i];
        if (x->record[i].value.p == NULL || x->state[i] == RECORD_UNCHECKED)
            continue;
        x->payload[i] = r->frame.payload;
        if (r->outcome >= MALFORMED && x->types_n == 0)
            x->format = schema_format_name(r->writer->source->format);
        if (r->outcome == VALID)
            accept_value(x, i, r);
        else if (r->outcome == UNCHECKED)
            analysis_skip(x, i, r->reason);
        else
            mark_invalid(x, i, r, codes[r->outcome]);
    }
    if (x->types_n > 0 && !x->is_internal)
        compare_valid_values(x, reading);
}

/* Without their schemas, values can only be compared with each other. */
static bool compare_values(struct analysis *x, const struct profile *c,
                           const struct reading *reading)
{
    bool is_json = c->json_n * 2 > c->named_n;
    bool is_certain = is_json || c->header_n * 2 > c->n;
    struct outliers all = {0};
    for (size_t k = 0; k < x->records_n; k++)
        if (x->record[x->by_age[k]].value.p != NULL)
            outliers_add(&all, reading[x->by_age[k]].outcome == UNNAMED);
    bool are_named =
        c->named_n * 10 >= c->n * 9 || outliers_began_later(&all) || outliers_are_oldest(&all);
    if (x->is_internal || c->are_numbers ||
        (is_certain ? c->named_n * 2 <= c->n && !are_named : c->has_many_ids || !are_named))
        return false;
    struct outliers unnamed = excuse_unnamed(x, reading);
    bool reports_others = outliers_are_unusual(&unnamed) && (is_json || !c->has_one_size);
    size_t json_n = 0; /* also with a header */
    x->format = "unknown";
    for (size_t i = 0; i < x->records_n; i++) {
        const struct reading *r = &reading[i];
        if (x->record[i].value.p == NULL || x->state[i] == RECORD_UNCHECKED)
            continue;
        x->payload[i] = r->frame.payload;
        json_n += syntax_begins_like_json(r->frame.payload);
        if (r->outcome != UNNAMED) {
            analysis_skip(x, i, r->reason);
        } else if (reports_others || (x->record[i].value.n == 0 && c->header_n == 0)) {
            mark_invalid(x, i, r, FOUND_UNUSUAL_FORMAT);
        } else {
            analysis_skip(x, i, is_json ? UNCHECKED_TEXT : UNCHECKED_BINARY);
        }
    }
    if (is_json || json_n * 2 > c->n)
        plain_examine_values(x);
    return true;
}

/* A topic without values is what its subject says. */
static bool follow_subject(struct analysis *x)
{
    if (x->latest == NULL || x->is_internal)
        return false;
    x->format = schema_format_name(x->latest->source->format);
    x->framing = FRAMING_CONFLUENT;
    return true;
}

bool framed_examine_values(struct analysis *x)
{
    struct profile c = take_profile(x, false);
    writers_begin(x, "value");
    if (c.n == 0 || c.named_n > 0 || !x->is_internal)
        writers_find_latest(x);
    if (c.n == 0)
        return follow_subject(x);
    if (c.named_n * 10 < c.n || (c.are_numbers && c.has_many_ids))
        return false;
    struct reading *reading = arena_zalloc(&x->arena, x->records_n, sizeof *reading);
    for (size_t i = 0; i < x->records_n; i++)
        if (x->record[i].value.p != NULL)
            reading[i] = read_data(x, header_of(&x->record[i], false), x->record[i].value);
    find_ciphertexts(x, reading);
    for (size_t i = 0; i < x->records_n; i++)
        c.outcome_n[reading[i].outcome] += x->record[i].value.p != NULL;
    x->framing = c.header_n * 2 > c.named_n ? FRAMING_HEADER : FRAMING_CONFLUENT;
    if (c.outcome_n[UNCHECKED] == c.named_n) {
        if (compare_values(x, &c, reading))
            return true;
    } else if (names_schemas(x, &c)) {
        x->format = c.json_n * 2 > c.n ? "json" : "unknown";
        record_outcomes(x, reading);
        return true;
    } else if (!x->is_internal && !c.are_numbers && !c.has_many_ids && c.header_n == 0 &&
               c.outcome_n[UNCHECKED] == 0 && c.named_n == c.n && !c.has_one_size) {
        x->finding[FOUND_PREFIX].count = c.n - c.outcome_n[VALID];
    }
    x->framing = FRAMING_NONE;
    return false;
}

/* ---- Keys ---- */

static struct reading read_key(struct analysis *x, const struct survey_record *r)
{
    struct slice header = header_of(r, true), inner;
    struct reading whole = read_data(x, header, r->key);
    for (enum contract_window w = KEY_WINDOW_TIME; w <= KEY_WINDOW_SESSION; w++)
        if ((whole.outcome == MALFORMED || whole.outcome == INVALID) &&
            frameworks_strip_window(w, r->key, &inner) &&
            read_data(x, header, inner).outcome == VALID)
            whole.outcome = VALID;
    return whole;
}

/* A draft has no window, and chooses no message of a Protobuf file. */
static void choose_key_schema(struct analysis *x, const struct reading *reading)
{
    const struct reading *first = NULL;
    for (size_t i = 0; i < x->records_n; i++) {
        const struct reading *r = &reading[i];
        if (r->outcome != VALID && r->outcome != UNCHECKED)
            continue;
        first = first ? first : r;
        if (r->outcome == UNCHECKED || r->names_message || r->writer != first->writer ||
            r->framing != first->framing || validate(x, r, NULL) != SCHEMA_VALID ||
            !slice_eq(type_of(r).name, schema_value_type(r->writer->compiled, FIRST_MESSAGE)))
            return;
    }
    if (first == NULL || first->writer->source->reuses_id)
        return;
    x->key = first->writer;
    x->key_framing = first->framing;
}

void framed_examine_keys(struct analysis *x)
{
    struct profile c = take_profile(x, true);
    bool mixes_framings = x->mixes_framings; /* that is about the values */
    if (x->is_internal || c.are_numbers || c.has_many_ids || c.named_n * 2 <= c.n)
        return;
    writers_begin(x, "key");
    struct reading *reading = arena_zalloc(&x->arena, x->records_n, sizeof *reading);
    for (size_t i = 0; i < x->records_n; i++) {
        if (x->record[i].key.p == NULL)
            continue;
        reading[i] = read_key(x, &x->record[i]);
        c.outcome_n[reading[i].outcome]++;
    }
    x->has_framed_keys = c.outcome_n[VALID] * 2 > c.n;
    if (x->has_framed_keys)
        choose_key_schema(x, reading);
    for (size_t i = 0; i < x->records_n && x->has_framed_keys; i++)
        if (x->record[i].key.p != NULL && reading[i].outcome != VALID &&
            reading[i].outcome != UNCHECKED)
            mark_invalid(x, i, &reading[i], FOUND_KEY_INVALID);
    x->mixes_framings = mixes_framings;
}
