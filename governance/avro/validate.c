/* Validates a binary value against its schema, using one frame per open record, array or map. */
#include "avro/edit.h"
#include "avro/internal.h"
#include "avro/reader.h"

#include "base/json.h"
#include "base/mem.h"

#include <stdarg.h>
#include <stdio.h>

struct frame {
    const struct avro_type *type;
    uint64_t index;       /* of the next field or item */
    uint64_t left;        /* items left in the current block */
    const uint8_t *block; /* end of the block, if it declares a size */
    struct slice key;     /* key of the current map entry */
};

struct avro_scratch {
    struct frame frame[AVRO_VALUE_DEPTH_MAX];
};

struct run {
    struct reader r;
    const uint8_t *start;
    const struct avro_schema *schema;
    struct frame *frame;
    uint32_t frames_n;
    int64_t steps; /* remaining work budget */
    enum schema_verdict verdict;
    struct schema_problem *problem;
    bool ignores_logical;
};

static void put_path(const struct run *v, struct bytes *out)
{
    for (uint32_t i = 0; i < v->frames_n; i++) {
        const struct frame *f = &v->frame[i];
        if (f->index == 0)
            break; /* the error is in the container itself */
        if (f->type->kind == AVRO_RECORD) {
            bytes_printf(out, "/%.*s", SLICE_FMT(f->type->field[f->index - 1].name));
        } else if (f->type->kind == AVRO_ARRAY) {
            bytes_printf(out, "/%llu", (unsigned long long)(f->index - 1));
        } else {
            bytes_add_u8(out, '/');
            json_pointer_escape(f->key, out);
        }
    }
}

/* Records the error with its location in the value and in the schema. Returns false. */
static bool fail(struct run *v, enum schema_verdict verdict, const struct avro_type *t,
                 const char *rule, const char *fmt, ...)
    __attribute__((cold, format(printf, 5, 6)));

static bool fail(struct run *v, enum schema_verdict verdict, const struct avro_type *t,
                 const char *rule, const char *fmt, ...)
{
    v->verdict = verdict;
    if (v->problem == NULL)
        return false;
    char message[160];
    struct bytes path = {0}, place = {0};
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    put_path(v, &path);
    avro_place(v->schema, t, &place);
    avro_problem(v->problem, &path, rule);
    snprintf(v->problem->message, sizeof v->problem->message, "%s (byte %zu; in the schema %s)",
             message, (size_t)(v->r.p - v->start), bytes_cstr(&place));
    bytes_free(&path);
    bytes_free(&place);
    return false;
}

__attribute__((cold)) static bool broken(struct run *v, const struct avro_type *t)
{
    const char *kind = avro_kind_names[t->kind];
    if (v->r.p == v->r.end)
        return fail(v, SCHEMA_MALFORMED, t, kind, "the value ends before its %s", kind);
    return fail(v, SCHEMA_MALFORMED, t, kind, "is not a valid %s, or the value ends within it",
                kind);
}

static bool check_logical(struct run *v, const struct avro_type *t, int64_t number,
                          struct slice bytes)
{
    const char *why = logical_check(t, number, bytes);
    return why == NULL || v->ignores_logical ||
           fail(v, SCHEMA_INVALID, t, "logicalType", "%s", why);
}

static bool check_text(struct run *v, const struct avro_type *t, struct slice text)
{
    return is_ascii(text) || utf8_valid(text) ||
           fail(v, SCHEMA_MALFORMED, t, "string", "is not UTF-8 text");
}

/* Validates a value that is not a container. */
static bool judge_scalar(struct run *v, const struct avro_type *t)
{
    int64_t number = 0;
    struct slice bytes = SLICE_NULL;
    bool ok = true;
    switch ((enum avro_kind)t->kind) {
    case AVRO_BOOLEAN:
        ok = v->r.p < v->r.end && *v->r.p <= 1;
        v->r.p += ok;
        break;
    case AVRO_INT:
        ok = read_int(&v->r, &number);
        break;
    case AVRO_LONG:
        ok = read_long(&v->r, &number);
        break;
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        ok = read_bytes(&v->r, t->kind == AVRO_FLOAT ? 4 : 8, &bytes);
        break;
    case AVRO_BYTES:
    case AVRO_STRING:
        ok = read_sized(&v->r, &bytes);
        break;
    case AVRO_FIXED:
        ok = read_bytes(&v->r, t->n, &bytes);
        break;
    case AVRO_ENUM:
        ok = read_int(&v->r, &number);
        if (ok && (number < 0 || number >= t->n))
            return fail(v, SCHEMA_MALFORMED, t, "enum",
                        "symbol %lld is out of range (there are %u)", (long long)number, t->n);
        break;
    default:
        break;
    }
    if (!ok)
        return broken(v, t);
    if (t->kind == AVRO_STRING && !check_text(v, t, bytes))
        return false;
    return t->logical == LOGICAL_NONE || check_logical(v, t, number, bytes);
}

/* Fast path for the most common short encodings. False: use judge_scalar. */
static inline bool judge_short(struct run *v, const struct avro_type *t)
{
    const uint8_t *p = v->r.p;
    size_t left = (size_t)(v->r.end - p), n = 1;
    if (left < 8 || t->logical != LOGICAL_NONE)
        return false;
    switch ((enum avro_kind)t->kind) {
    case AVRO_NULL:
        return true;
    case AVRO_INT:
    case AVRO_LONG:
        if (*p >= 0x80)
            return false;
        break;
    case AVRO_DOUBLE:
        n = 8;
        break;
    case AVRO_STRING:
        n = 1 + (size_t)*p / 2;
        if ((*p & 0x81) != 0 || n > left || !is_ascii(slice_of(p + 1, n - 1)))
            return false;
        break;
    default:
        return false;
    }
    v->r.p = p + n;
    return true;
}

/* Reads a union's index and returns that branch, or NULL on error. */
static const struct avro_type *branch(struct run *v, const struct avro_type *t)
{
    int64_t i;
    if (!read_int(&v->r, &i)) {
        broken(v, t);
        return NULL;
    }
    if (i >= 0 && i < t->n)
        return t->part[i];
    fail(v, SCHEMA_MALFORMED, t, "union", "branch %lld is out of range (there are %u)",
         (long long)i, t->n);
    return NULL;
}

static bool next_block(struct run *v, struct frame *f)
{
    int64_t size;
    uint64_t index = f->index;
    f->index = 0; /* attribute errors to the array, not its last item */
    if (f->block != NULL && f->block != v->r.p)
        return fail(v, SCHEMA_MALFORMED, f->type, "block",
                    "a block's size differs from its declared size");
    if (!read_block(&v->r, &f->left, &size))
        return broken(v, f->type);
    if (size > v->r.end - v->r.p)
        return fail(v, SCHEMA_MALFORMED, f->type, "block", "a block is longer than the value");
    f->block = size < 0 ? NULL : v->r.p + size;
    f->index = index;
    return true;
}

static bool next_key(struct run *v, struct frame *f)
{
    uint64_t index = f->index;
    f->index = 0;
    if (!read_sized(&v->r, &f->key))
        return broken(v, f->type);
    if (!check_text(v, f->type, f->key))
        return false;
    f->index = index;
    return true;
}

/* Validates a record's fields up to the next one that needs a frame, and returns its type. */
static const struct avro_type *next_field(struct run *v, struct frame *f)
{
    const struct avro_type *t = f->type;
    while (f->index < t->n) {
        const struct avro_type *part = t->part[f->index++];
        if (part->kind == AVRO_UNION && (part = branch(v, part)) == NULL)
            return NULL;
        if (part->kind >= AVRO_RECORD)
            return part;
        if (!judge_short(v, part) && !judge_scalar(v, part))
            return NULL;
    }
    return NULL;
}

/* Returns the type of the frame's next value, or NULL at its end or on error. */
static const struct avro_type *next_part(struct run *v, struct frame *f)
{
    const struct avro_type *t = f->type;
    if (t->kind == AVRO_RECORD)
        return next_field(v, f);
    if (f->left == 0 && (!next_block(v, f) || f->left == 0))
        return NULL;
    if (t->kind == AVRO_MAP && !next_key(v, f))
        return NULL;
    f->left--;
    f->index++;
    return t->part[0];
}

static bool open_frame(struct run *v, const struct avro_type *t)
{
    if (v->frames_n == AVRO_VALUE_DEPTH_MAX)
        return fail(v, SCHEMA_INVALID, t, "limit", "nests deeper than %d", AVRO_VALUE_DEPTH_MAX);
    v->steps -= t->n;
    v->frame[v->frames_n++] = (struct frame){.type = t};
    return true;
}

static bool judge_all(struct run *v, const struct avro_type *t)
{
    while (t != NULL) {
        if (--v->steps < 0)
            return fail(v, SCHEMA_INVALID, t, "limit", "has too many values for its length");
        if (t->kind == AVRO_UNION && (t = branch(v, t)) == NULL)
            return false;
        if (!(t->kind < AVRO_RECORD ? judge_scalar(v, t) : open_frame(v, t)))
            return false;
        t = NULL;
        while (t == NULL && v->frames_n > 0) {
            t = next_part(v, &v->frame[v->frames_n - 1]);
            if (v->verdict != SCHEMA_VALID)
                return false;
            if (t == NULL)
                v->frames_n--;
        }
    }
    return v->r.p == v->r.end || fail(v, SCHEMA_MALFORMED, v->schema->root, "malformed",
                                      "%zu bytes follow the value", (size_t)(v->r.end - v->r.p));
}

static struct run run_for(const struct avro_schema *s, struct slice value,
                          struct avro_scratch *scratch, struct schema_problem *problem)
{
    return (struct run){
        .r = {value.p, slice_end(value)},
        .start = value.p,
        .schema = s,
        .frame = scratch->frame,
        .steps = AVRO_STEPS_BASE + (int64_t)value.n * AVRO_STEPS_PER_BYTE,
        .problem = problem,
    };
}

static enum schema_verdict judge_value(const struct avro_schema *s, struct slice value,
                                       struct avro_scratch *scratch, struct schema_problem *problem)
{
    struct run v = run_for(s, value, scratch, problem);
    judge_all(&v, s->root);
    return v.verdict;
}

bool avro_is_well_formed(const struct avro_schema *s, struct slice value,
                         struct avro_scratch *scratch)
{
    struct run v = run_for(s, value, scratch, NULL);
    v.ignores_logical = true;
    return judge_all(&v, s->root);
}

/* If an invalid value results from a common mistake, returns a description of it; otherwise
 * NULL. */
static const char *mistaken(const struct avro_schema *s, struct slice value,
                            struct avro_scratch *scratch)
{
    /* Prefixes that serializers put before a value: their first bytes and total length. */
    static const struct {
        struct slice start;
        size_t n;
        const char *what;
    } prefixes[] = {
        {SLICE_LIT("\0"), 5,
         "begins with a schema registry id; the contract expects only the value"},
        {SLICE_LIT("\xc3\x01"), 10,
         "begins with a schema's fingerprint (single-object encoding); the contract expects only "
         "the value"},
    };
    static const struct json_limits limits = {.max_nodes = 10000};
    struct json_doc doc = {0};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (value.n > prefixes[i].n && slice_starts(value, prefixes[i].start) &&
            judge_value(s, slice_of(value.p + prefixes[i].n, value.n - prefixes[i].n), scratch,
                        NULL) == SCHEMA_VALID)
            return prefixes[i].what;
    if (slice_starts(value, SLICE_LIT("Obj\x01")))
        return "is an Avro container file with an embedded schema; the contract expects only the "
               "value";
    bool is_json = value.n > 1 && (value.p[0] == '{' || value.p[0] == '[') &&
                   json_parse(&doc, value, &limits, NULL) == 0;
    json_free(&doc);
    return is_json ? "is JSON text, not Avro's binary encoding" : NULL;
}

/* A prefix may be misread as a field that violates its logical type, so SCHEMA_INVALID is also
 * checked for common mistakes. */
enum schema_verdict avro_judge(const struct avro_schema *s, struct slice value,
                               struct avro_scratch *scratch, struct schema_problem *problem)
{
    enum schema_verdict verdict = judge_value(s, value, scratch, problem);
    if (verdict == SCHEMA_VALID || (verdict == SCHEMA_MALFORMED && problem == NULL))
        return verdict;
    const char *what = mistaken(s, value, scratch);
    if (what == NULL)
        return verdict;
    if (problem != NULL) {
        *problem = (struct schema_problem){.rule = "malformed"};
        snprintf(problem->message, sizeof problem->message, "%s", what);
    }
    return SCHEMA_MALFORMED;
}

struct avro_scratch *avro_scratch_new(void)
{
    return MEM_NEW(struct avro_scratch);
}

void avro_scratch_free(struct avro_scratch *scratch)
{
    mem_free(scratch);
}
