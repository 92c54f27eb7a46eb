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
    struct survey_finding *f = &x->finding[code];
    if (r != NULL && x->counted[code] == r)
        return;
    x->counted[code] = r;
    f->count++;
    if (r != NULL && f->at_n < SURVEY_POSITIONS_MAX)
        f->at[f->at_n++] = (struct survey_position){r->partition, r->offset};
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
    analysis_count(x, code, &x->record[i]);
    if (x->state[i] != RECORD_INVALID)
        x->state[i] =
            survey_codes[code].level == SURVEY_LEVEL_INVALID ? RECORD_INVALID : RECORD_UNUSUAL;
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
