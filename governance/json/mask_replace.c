/* Finds the replacements that a JSON Schema accepts, and the pseudonyms. */
#include "base/mem.h"
#include "json/mask_internal.h"

/* ---- null, the default or zero ---- */

struct replacer {
    struct value_trial trial;
    struct bytes *out;
    int steps;
    bool is_partial; /* an alternative rejects what was kept last */
};

/* Keeps what was appended since `start` if it is valid under everything that is certain to apply,
 * and under all of the alternatives or at least one. */
static bool keep_if_valid(struct replacer *r, const struct subschemas *of, size_t start,
                          bool under_all)
{
    struct slice json = slice_from(bytes_slice(r->out), start);
    size_t alternatives = 0, accepting = 0;
    bool is_valid = json.n > 0;
    for (size_t i = 0; i < of->terms.n && is_valid; i++) {
        bool accepts = trial_accepts(&r->trial, of->terms.item[i] / 2, json);
        is_valid = accepts || !(of->terms.item[i] % 2 || under_all);
        alternatives += of->terms.item[i] % 2 == 0;
        accepting += of->terms.item[i] % 2 == 0 && accepts;
    }
    is_valid &= alternatives == 0 || accepting > 0;
    r->is_partial = is_valid && accepting < alternatives;
    if (!is_valid)
        r->out->n = start;
    return is_valid;
}

static bool try_text(struct replacer *r, const struct subschemas *of, struct slice json,
                     bool under_all)
{
    size_t start = r->out->n;
    bytes_add_slice(r->out, json);
    return keep_if_valid(r, of, start, under_all);
}

static enum mask_replacement put_first_valid(struct replacer *r, const struct outline *t,
                                             int depth);

/* An object with only its required members. */
static bool try_object(struct replacer *r, const struct outline *t, bool under_all, int depth)
{
    size_t start = r->out->n;
    struct json_writer w;
    json_writer_init(&w, r->out);
    json_begin_object(&w);
    for (uint32_t i = 0; i < t->n; i++) {
        if (!t->member[i].is_required)
            continue;
        json_name_slice(&w, t->member[i].name[0]);
        json_put_null(&w);
        r->out->n -= strlen("null");
        if (put_first_valid(r, t->member[i].type, depth + 1) == MASK_IMPOSSIBLE) {
            r->out->n = start;
            return false;
        }
    }
    json_end_object(&w);
    return keep_if_valid(r, t->source, start, under_all);
}

static enum mask_replacement put_first_valid(struct replacer *r, const struct outline *t, int depth)
{
    static const struct {
        uint8_t types;
        char json[6];
    } zeros[] = {
        {TYPE_INTEGER | TYPE_NUMBER, "0"}, /* first: a string may then have to be numeric */
        {TYPE_STRING, "\"\""},
        {TYPE_BOOLEAN, "false"},
        {TYPE_ARRAY, "[]"}};
    const struct subschemas *of = t->source;
    if (depth > MASK_ZERO_DEPTH_MAX || --r->steps < 0)
        return MASK_IMPOSSIBLE;
    for (int under_all = 1; under_all >= 0; under_all--) {
        if (try_text(r, of, SLICE_LIT("null"), under_all))
            return MASK_NULL;
        if (try_text(r, of, of->fallback, under_all))
            return MASK_DEFAULT;
        if (of->types & TYPE_STRING && try_text(r, of, of->neutral, under_all))
            return MASK_ZERO;
        for (size_t i = 0; i < sizeof zeros / sizeof *zeros; i++)
            if (of->types & zeros[i].types && try_text(r, of, slice_str(zeros[i].json), under_all))
                return MASK_ZERO;
        if (of->types & TYPE_OBJECT && try_object(r, t, under_all, depth))
            return MASK_ZERO;
    }
    return MASK_IMPOSSIBLE;
}

/* ---- any valid value ---- */

/* The rules that are certain to apply, and the alternatives from `first` to `end`. */
static const struct applied *select_rules(const struct terms *terms, size_t first, size_t end,
                                          struct applied *room)
{
    const struct applied *rules = NULL;
    for (size_t i = 0; i < terms->n; i++) {
        if (terms->item[i] % 2 == 0 && (i < first || i >= end))
            continue;
        room[i] = (struct applied){terms->item[i] / 2, rules};
        rules = &room[i];
    }
    return rules;
}

/* Prefers a value that all alternatives accept. Each search gets half of the remaining work. */
static bool search_value(struct replacer *r, const struct mask_target *target)
{
    const struct subschemas *of = target->type->source;
    const struct terms *terms = &of->terms;
    struct applied *room = mem_zalloc(terms->n + 1, sizeof *room);
    size_t start = r->out->n;
    int64_t left = FILL_STEPS;
    bool is_found = false;
    for (size_t i = 0; i <= terms->n && !is_found && left > 1; i++) {
        if (i > 0 && terms->item[i - 1] % 2)
            continue;
        left -= r->trial.steps = left / 2;
        target->findings->inner_used = 0;
        is_found = fill_value(&r->trial, select_rules(terms, i ? i - 1 : 0, i ? i : terms->n, room),
                              target);
        left += r->trial.steps > 0 ? r->trial.steps : 0;
    }
    mem_free(room);
    r->trial.steps = INT64_MAX;
    return is_found && keep_if_valid(r, of, start, false);
}

static void replacer_open(struct replacer *r, const void *context, struct bytes *out)
{
    *r = (struct replacer){.out = out, .steps = MASK_ZERO_STEPS};
    trial_open(&r->trial, context, out, INT64_MAX);
}

/* Where no rule applies, nothing else would parse it. */
static bool is_json(struct slice text)
{
    static const struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX};
    struct json_doc doc = {0};
    int rc = json_parse(&doc, text, &limits, NULL);
    json_free(&doc);
    return rc == 0;
}

enum mask_replacement json_mask_replace(const void *context, const struct mask_target *target,
                                        struct bytes *out)
{
    if (target->is_item && ((const struct subschemas *)target->parent->source)->has_unique_items)
        return MASK_IMPOSSIBLE; /* all items would be equal */
    struct replacer r;
    size_t start = out->n;
    enum mask_replacement found = MASK_IMPOSSIBLE;
    replacer_open(&r, context, out);
    if (!target->given.p)
        found = put_first_valid(&r, target->type, 0);
    else if (is_json(target->given) && try_text(&r, target->type->source, target->given, false))
        found = MASK_GIVEN;
    bool has_inner = target->inner_n > 0 && target->type->kind != OUTLINE_SCALAR;
    if (!target->given.p && (found == MASK_IMPOSSIBLE || (found == MASK_ZERO && has_inner))) {
        out->n = start;
        found = search_value(&r, target) ? MASK_ZERO : MASK_IMPOSSIBLE;
        target->findings->is_searched = true;
    }
    target->findings->is_partial = found != MASK_IMPOSSIBLE && r.is_partial;
    trial_close(&r.trial);
    return found;
}

/* ---- pseudonyms ---- */

struct mask_id_fit json_mask_fit_ids(const void *context, const struct mask_target *target)
{
    static const struct {
        uint8_t form;
        char id[40], pseudonym[3][MASK_ID_TEXT_SIZE];
    } probes[] = {
        {MASK_ID_TEXT,
         "\"c-1\"",
         {"\"00000000000000000000000000000000\"", "\"ffffffffffffffffffffffffffffffff\"",
          "\"0123456789abcdef0a1b2c3d4e5f6789\""}},
        {MASK_ID_DIGITS,
         "\"42\"",
         {"\"4611686018427387904\"", "\"9223372036854775807\"", "\"5000000000000000001\""}},
        {MASK_ID_UUID,
         "\"123e4567-e89b-42d3-a456-426614174000\"",
         {"\"00000000-0000-4000-8000-000000000000\"", "\"ffffffff-ffff-4fff-bfff-ffffffffffff\"",
          "\"01234567-89ab-4cde-9f01-a2b3c4d5e6f7\""}},
        {MASK_ID_ADDRESS,
         "\"a@example.com\"",
         {"\"00000000000000000000000000000000@example.com\"",
          "\"ffffffffffffffffffffffffffffffff@example.com\"",
          "\"0123456789abcdef0a1b2c3d4e5f6789@example.com\""}},
        {MASK_ID_NUMBER,
         "42",
         {"4611686018427387904", "9223372036854775807", "5000000000000000001"}},
    };
    const struct subschemas *of = target->type->source;
    struct mask_id_fit fit = {0};
    struct bytes text = {0};
    struct replacer r;
    replacer_open(&r, context, &text);
    for (size_t i = 0; i < sizeof probes / sizeof *probes; i++) {
        bool accepts = true;
        for (size_t k = 0; k < 3; k++)
            accepts &= try_text(&r, of, slice_str(probes[i].pseudonym[k]), false);
        fit.pseudonyms |= accepts ? probes[i].form : 0;
        fit.ids |= try_text(&r, of, slice_str(probes[i].id), false) ? probes[i].form : 0;
    }
    trial_close(&r.trial);
    bytes_free(&text);
    return fit;
}
