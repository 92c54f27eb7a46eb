/* Validates values that name no schema by the topic's subject, TOPIC-value. Nothing tells which
 * version a producer has, so a value is valid if any recent version accepts it. */
#include "survey/internal.h"

enum { VERSIONS_MAX = 32, NAMED_VALUES_MAX = 50 };

struct subject {
    struct analysis *x;
    struct writer *version[VERSIONS_MAX]; /* the latest first */
    size_t versions_n;
    bool lacks_versions; /* some could not be read */
};

static void find_earlier_versions(struct subject *s)
{
    struct analysis *x = s->x;
    for (int32_t back = 1; back < x->latest_version && back < VERSIONS_MAX; back++) {
        struct writer *w = writers_find_version(x, x->latest_version - back);
        if (w != NULL && w->compiled != NULL)
            s->version[s->versions_n++] = w;
        else
            s->lacks_versions |= w == NULL || w->source->status != SURVEY_SCHEMA_UNKNOWN;
    }
}

static bool is_accepted(const struct subject *s, size_t from, struct slice payload)
{
    for (size_t k = from; k < s->versions_n; k++)
        if (schema_validate(s->version[k]->compiled, payload, s->x->survey->scratch, NULL) ==
            SCHEMA_VALID)
            return true;
    return false;
}

bool subject_declares(struct analysis *x, const char *pointer)
{
    struct bytes declared = {0};
    if (pointer[0] == '/')
        writer_put_pointer(&(struct written_type){.writer = x->latest}, slice_str(pointer),
                           &declared);
    bool declares = pointer[0] == '/' && slice_eq_str(bytes_slice(&declared), pointer);
    bytes_free(&declared);
    return declares;
}

/* If no value is valid, they may all be faulty, or be in an envelope as Connect's are. */
static bool declares_most_members(struct analysis *x)
{
    struct json_doc doc = {0};
    struct bytes pointer = {0};
    size_t n = 0, declared_n = 0;
    for (size_t i = 0, values_n = 0; i < x->records_n && values_n < NAMED_VALUES_MAX; i++) {
        if (x->json[i].p == NULL || json_parse(&doc, x->json[i], NULL, NULL) != 0 ||
            json_type(&doc, 0) != JSON_OBJECT)
            continue;
        values_n++;
        for (uint32_t k = json_first(&doc, 0); k != JSON_NONE; k = json_sibling(&doc, 0, k + 1)) {
            bytes_clear(&pointer);
            bytes_add_u8(&pointer, '/');
            json_pointer_escape(json_string(&doc, k, &x->arena), &pointer);
            declared_n += subject_declares(x, bytes_cstr(&pointer));
            n++;
        }
    }
    bytes_free(&pointer);
    json_free(&doc);
    return declared_n * 2 > n;
}

static void mark_invalid(struct analysis *x, size_t i)
{
    struct schema_problem problem = {0};
    enum schema_verdict verdict =
        schema_validate(x->latest->compiled, x->payload[i], x->survey->scratch, &problem);
    writer_mark_invalid(x, i, verdict == SCHEMA_INVALID ? FOUND_INVALID : FOUND_UNDECODABLE,
                        &(struct written_type){.writer = x->latest},
                        verdict == SCHEMA_INVALID ? &problem : NULL);
}

/* Sets valid[i], and returns whether the subject describes the values. Some binary data is valid
 * Avro or Protobuf by chance, and so is an empty value. */
static bool validate_values(struct subject *s, bool *valid)
{
    struct analysis *x = s->x;
    size_t n = 0, valid_n = 0;
    bool has_asked = false;
    for (size_t i = 0; i < x->records_n; i++) {
        if (x->payload[i].p == NULL)
            continue;
        valid[i] = is_accepted(s, 0, x->payload[i]);
        if (!valid[i] && !has_asked) {
            has_asked = true;
            find_earlier_versions(s);
            valid[i] = is_accepted(s, 1, x->payload[i]);
        }
        n += x->payload[i].n > 0;
        valid_n += x->payload[i].n > 0 && valid[i];
    }
    if (x->latest->source->format == SCHEMA_JSON)
        return valid_n > 0 || declares_most_members(x);
    return valid_n * 2 > n || (valid_n >= USUAL_RECORDS_MIN && valid_n * 4 >= n);
}

void subject_examine_values(struct analysis *x)
{
    if (x->latest == NULL || x->is_internal || x->framing != FRAMING_NONE)
        return;
    struct subject s = {.x = x, .version = {x->latest}, .versions_n = 1};
    bool *valid = arena_zalloc(&x->arena, x->records_n + 1, sizeof *valid);
    x->follows_subject = x->latest->compiled != NULL && validate_values(&s, valid);
    for (size_t i = 0; i < x->records_n; i++) {
        if (x->payload[i].p == NULL)
            continue;
        if (!x->follows_subject)
            analysis_skip(x, i, x->latest->compiled ? UNCHECKED_SUBJECT : UNCHECKED_SCHEMA);
        else if (valid[i])
            x->state[i] = RECORD_VALID;
        else if (s.lacks_versions)
            analysis_skip(x, i, UNCHECKED_SCHEMA);
        else if (x->state[i] != RECORD_UNCHECKED) /* unless it names another schema */
            mark_invalid(x, i);
    }
}
