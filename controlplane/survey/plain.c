/* Examines values whose schema is not known: finds the topic's format, and the values that are not
 * in it. */
#include "base/codec.h"
#include "survey/internal.h"

enum form {
    FORM_NULL,
    FORM_EMPTY,
    FORM_JSON,      /* an object or an array */
    FORM_DEEP_JSON, /* beyond the parser's limits */
    FORM_BROKEN,    /* begins like a JSON object */
    FORM_TEXT,
    FORM_CONTROLS, /* UTF-8 with control characters */
    FORM_BINARY,
    FORMS,
};

struct value_form {
    enum form form;
    const char *fault; /* why it is malformed, if it may have been meant as JSON */
};

struct forms {
    struct analysis *x;
    struct value_form *of; /* for each record */
    size_t n[FORMS];
    size_t filled_n;  /* values that are neither null nor empty */
    size_t wrapped_n; /* values that name a schema of another registry */
};

static enum form form_of_text(struct slice value)
{
    if (!utf8_valid(value))
        return FORM_BINARY;
    for (size_t i = 0; i < value.n; i++)
        if (value.p[i] < ' ' && (value.p[i] == 0 || !strchr("\t\n\f\r\033", value.p[i])))
            return FORM_CONTROLS;
    /* So begins a Protobuf message whose first field is a string. */
    return value.n > 1 && value.p[0] == '\n' ? FORM_CONTROLS : FORM_TEXT;
}

static struct value_form form_of(struct json_doc *doc, struct slice value)
{
    static const struct json_limits lenient = {.allow_duplicates = true};
    if (value.n == 0)
        return (struct value_form){value.p ? FORM_EMPTY : FORM_NULL, syntax_fault(doc, value)};
    struct slice start = syntax_skip_space(value);
    if (start.n == 0 || (start.p[0] != '{' && start.p[0] != '['))
        return (struct value_form){form_of_text(value), NULL};
    int rc = json_parse(doc, value, NULL, NULL);
    if (rc == 0 || rc == ERR_LIMIT)
        return (struct value_form){rc == 0 ? FORM_JSON : FORM_DEEP_JSON, NULL};
    const char *fault = syntax_fault(doc, value);
    struct slice line = slice_of(value.p, doc->error_offset < value.n ? doc->error_offset : 0);
    /* Repeated names are allowed by RFC 8259, and several values are JSON Lines. */
    if (json_parse(doc, value, &lenient, NULL) == 0 ||
        (line.n > 0 && line.p[line.n - 1] == '\n' && json_parse(doc, line, NULL, NULL) == 0))
        return (struct value_form){FORM_TEXT, NULL};
    return (struct value_form){syntax_begins_like_json(value) ? FORM_BROKEN : form_of_text(value),
                               fault};
}

/* Other binary data can begin like a prefix, but then the prefixes do not recur. */
static bool has_foreign_framing(const struct analysis *x)
{
    struct map prefixes = {0};
    size_t n = 0;
    for (size_t i = 0; i < x->records_n; i++) {
        struct foreign_frame frame = foreign_frame_of(&x->record[i]);
        n += frame.is_framed;
        if (frame.is_framed)
            map_put(&prefixes, slice_of(x->record[i].value.p, frame.prefix_bytes), &n);
    }
    bool recur = n > 0 && prefixes.n <= 2 + n / 4;
    map_free(&prefixes);
    return recur;
}

static void find_forms(struct forms *f)
{
    struct analysis *x = f->x;
    struct json_doc doc = {0};
    bool is_foreign = x->framing == FRAMING_NONE && has_foreign_framing(x);
    for (size_t i = 0; i < x->records_n; i++) {
        struct foreign_frame frame = foreign_frame_of(&x->record[i]);
        if (is_foreign && frame.is_framed && x->payload[i].p != NULL) {
            x->payload[i] = slice_from(x->payload[i], frame.prefix_bytes);
            x->has_foreign_prefix |= frame.prefix_bytes > 0;
            analysis_skip(x, i, frame.reason);
            f->wrapped_n++;
        }
        f->of[i] = form_of(&doc, x->payload[i]);
        f->n[f->of[i].form]++;
        x->json[i] = f->of[i].form == FORM_JSON ? x->payload[i] : SLICE_NULL;
    }
    f->filled_n = x->records_n - f->n[FORM_NULL] - f->n[FORM_EMPTY];
    json_free(&doc);
}

/* The values whose form is among the bits of `unusual`, among those that are neither null nor
 * empty. */
static struct outliers outliers_of(const struct forms *f, unsigned unusual)
{
    struct outliers s = {0};
    for (size_t k = 0; k < f->x->records_n; k++) {
        enum form form = f->of[f->x->by_age[k]].form;
        if (form > FORM_EMPTY)
            outliers_add(&s, unusual >> form & 1);
    }
    return s;
}

/* `others` are the values that do not begin like JSON. */
static void examine_json(const struct forms *f, const struct outliers *others)
{
    struct analysis *x = f->x;
    bool is_history = outliers_are_oldest(others);
    for (size_t i = 0; i < x->records_n; i++) {
        const struct value_form *v = &f->of[i];
        if (v->form == FORM_NULL || v->form == FORM_JSON || x->state[i] == RECORD_INVALID ||
            x->state[i] == RECORD_UNUSUAL)
            continue;
        if (v->form == FORM_DEEP_JSON) {
            analysis_skip(x, i, UNCHECKED_SIZE);
        } else if (v->form < FORM_TEXT || (v->fault != NULL && !is_history)) {
            analysis_mark(x, i, FOUND_UNDECODABLE);
            analysis_detail(x, FOUND_UNDECODABLE, v->fault);
        } else if (is_history || others->n - others->outliers_n < USUAL_RECORDS_MIN) {
            analysis_skip(x, i,
                          is_history             ? UNCHECKED_FORMER
                          : v->form == FORM_TEXT ? UNCHECKED_TEXT
                                                 : UNCHECKED_BINARY);
        } else if (x->state[i] != RECORD_UNCHECKED) { /* or it names a schema of another format */
            analysis_mark(x, i, FOUND_UNUSUAL_FORMAT);
            analysis_detail(x, FOUND_UNUSUAL_FORMAT,
                            syntax_begins_like_json(x->payload[i])
                                ? "JSON with a repeated name, or several JSON values"
                                : "not a JSON object or array");
        }
    }
}

/* Nothing here is valid, because only the encoding can be checked. */
static void examine_others(const struct forms *f)
{
    struct analysis *x = f->x;
    struct outliers binary = outliers_of(f, 1U << FORM_BINARY);
    size_t text_n = f->filled_n - f->n[FORM_CONTROLS] - f->n[FORM_BINARY];
    bool reports_binary = f->n[FORM_CONTROLS] == 0 && outliers_are_unusual(&binary);
    bool is_text = reports_binary || text_n * 10 >= f->filled_n * 9;
    /* A log can have lines of text between its JSON. */
    bool has_json = f->n[FORM_JSON] >= USUAL_RECORDS_MIN;
    x->format = f->n[FORM_NULL] == x->records_n ? "unknown" : is_text ? "text" : "bytes";
    for (size_t i = 0; i < x->records_n; i++) {
        enum form form = f->of[i].form;
        bool lacks_frame =
            x->record[i].value.n == 0 && x->has_foreign_prefix && f->wrapped_n * 2 > f->filled_n;
        if (form == FORM_NULL)
            continue;
        analysis_skip(x, i, is_text && form <= FORM_TEXT ? UNCHECKED_TEXT : UNCHECKED_BINARY);
        if (lacks_frame || (form == FORM_BROKEN && has_json)) {
            analysis_mark(x, i, FOUND_UNDECODABLE);
            analysis_detail(x, FOUND_UNDECODABLE, f->of[i].fault);
        } else if (form == FORM_BINARY && reports_binary) {
            analysis_mark(x, i, FOUND_UNUSUAL_FORMAT);
            analysis_detail(x, FOUND_UNUSUAL_FORMAT, "not UTF-8 text");
        }
    }
}

/* Values are JSON if most of them are or try to be, or if all were until some time. A value that
 * ends within its first name counts if others are whole. */
static bool is_json(const struct forms *f, const struct outliers *others)
{
    size_t like_n = others->n - others->outliers_n;
    for (size_t i = 0; i < f->x->records_n && f->n[FORM_JSON] > 0; i++)
        like_n += f->of[i].form >= FORM_TEXT && f->x->payload[i].p[0] == '{';
    return like_n * 2 > f->filled_n || outliers_began_later(others);
}

void plain_examine_values(struct analysis *x)
{
    struct forms f = {.x = x, .of = arena_zalloc(&x->arena, x->records_n + 1, sizeof *f.of)};
    find_forms(&f);
    struct outliers others =
        outliers_of(&f, 1U << FORM_TEXT | 1U << FORM_CONTROLS | 1U << FORM_BINARY);
    bool has_json = is_json(&f, &others);
    for (size_t i = 0; i < x->records_n && x->is_internal; i++)
        if (x->payload[i].p != NULL)
            analysis_skip(x, i, UNCHECKED_FRAMEWORK);
    subject_examine_values(x);
    if (x->follows_subject) {
        x->format = schema_format_name(x->latest->source->format);
        has_json = x->latest->source->format == SCHEMA_JSON;
        for (size_t i = 0; i < x->records_n; i++) /* the schema may allow any JSON value */
            f.of[i].form = x->state[i] == RECORD_VALID ? FORM_NULL : f.of[i].form;
    } else if (!has_json) {
        examine_others(&f);
    }
    if (has_json) {
        x->format = "json";
        examine_json(&f, &others);
        comparison_run(x);
    }
}
