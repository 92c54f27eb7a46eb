/* Collects the findings of one topic. */
#include "base/codec.h"
#include "base/minmax.h"
#include "survey/internal.h"

const struct survey_code_row survey_codes[SURVEY_CODES] = {
#define SURVEY_CODE(symbol, code, level, unit, title, consequence)                                 \
    {code, SURVEY_LEVEL_##level, unit, title, consequence},
#include "survey/codes.def"
#undef SURVEY_CODE
};

const struct survey_reason_row survey_reasons[SURVEY_REASONS] = {
#define SURVEY_REASON(symbol, code, sentence) {code, sentence},
#include "survey/reasons.def"
#undef SURVEY_REASON
};

_Static_assert(SURVEY_CODES <= 32, "a record's findings are the bits of a uint32_t");

const char *survey_keep_text(struct survey *s, struct slice text)
{
    char *copy = arena_alloc(&s->arena, text.n + 1);
    size_t n = 0;
    while (text.n > 0) {
        size_t size = utf8_sequence(text.p, slice_end(text));
        bool is_control = text.p[0] < ' ' || text.p[0] == 0x7f ||
                          (size == 2 && text.p[0] == 0xc2 && text.p[1] < 0xa0);
        if (size == 0 || is_control) {
            copy[n++] = '?';
        } else {
            memcpy(copy + n, text.p, size);
            n += size;
        }
        text = slice_from(text, max_u64(size, 1));
    }
    copy[n] = '\0';
    return copy;
}

void analysis_count(struct analysis *x, enum survey_code code, const struct survey_record *r)
{
    x->finding[code].count += r == NULL || !(x->found[r - x->record] >> code & 1);
    if (r != NULL)
        x->found[r - x->record] |= 1U << code;
}

void analysis_locate(struct analysis *x, enum survey_code code)
{
    struct survey_finding *f = &x->finding[code];
    struct outliers tally = {0};
    int64_t after_ms = 0, by_ms = 0;
    for (size_t i = 0; i < x->records_n && f->at_n < SURVEY_POSITIONS_MAX; i++)
        if (x->found[i] >> code & 1)
            f->at[f->at_n++] =
                (struct survey_position){x->record[i].partition, x->record[i].offset};
    for (size_t k = 0; k < x->records_n; k++) {
        size_t i = x->by_age[k];
        if (tally.outliers_n == 0) {
            after_ms = by_ms;
            by_ms = x->record[i].timestamp_ms;
        }
        outliers_add(&tally, x->found[i] >> code & 1);
    }
    if (survey_codes[code].level <= SURVEY_LEVEL_UNUSUAL && outliers_began_later(&tally) &&
        after_ms > 0) {
        f->began_after_ms = after_ms;
        f->began_by_ms = by_ms;
    }
}

void analysis_detail(struct analysis *x, enum survey_code code, const char *text)
{
    struct survey_finding *f = &x->finding[code];
    struct slice detail = slice_str(text);
    detail.n = min_u64(detail.n, SURVEY_DETAIL_MAX_BYTES);
    uint64_t digest = hash_bytes(detail, 0);
    for (size_t i = 0; i < f->details_n; i++)
        if (x->detail_digest[code][i] == digest)
            return;
    if (f->details_n == SURVEY_DETAILS_MAX) {
        f->has_more_details = true;
        return;
    }
    x->detail_digest[code][f->details_n] = digest;
    f->detail[f->details_n++] = survey_keep_text(x->survey, detail);
}

void analysis_mark(struct analysis *x, size_t i, enum survey_code code)
{
    enum survey_level level = survey_codes[code].level;
    if (x->is_internal)
        return;
    analysis_count(x, code, &x->record[i]);
    if (level <= SURVEY_LEVEL_UNUSUAL && x->state[i] != RECORD_INVALID)
        x->state[i] = level == SURVEY_LEVEL_INVALID ? RECORD_INVALID : RECORD_UNUSUAL;
}

void analysis_skip(struct analysis *x, size_t i, enum survey_reason reason)
{
    if (x->state[i] != RECORD_VALID)
        return;
    x->state[i] = RECORD_UNCHECKED;
    x->reason[i] = reason;
}

struct slice analysis_setting(const struct analysis *x, const char *name)
{
    for (size_t i = 0; x->topic->has_settings && i < x->topic->settings_n; i++)
        if (slice_eq_str(x->topic->setting[i].name, name))
            return x->topic->setting[i].value;
    return SLICE_NULL;
}

bool analysis_is_email(struct analysis *x, struct slice json_string)
{
    const uint8_t *at = slice_find(json_string, '@');
    /* The format also allows a host without a dot, as in "root@db1". */
    return at != NULL && slice_find(slice_from(json_string, (size_t)(at - json_string.p)), '.') &&
           schema_validate(x->survey->email, json_string, x->survey->scratch, NULL) == SCHEMA_VALID;
}

void analysis_note_email(struct analysis *x, const struct survey_record *r, const char *place)
{
    x->has_email[r - x->record] = true;
    analysis_detail(x, FOUND_EMAIL, place);
}
