/* Building blocks that the parsers of all forms share. */
#include "events/send/parse.h"

#include "base/calendar.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/poison.h"
#include "base/text_encoding.h"

#define BROKEN_STRING "a string with invalid UTF-8, a control character or an invalid escape"

static struct slice format_text(struct arena *a, const char *format, va_list ap)
{
    struct bytes text = {0};
    bytes_vprintf(&text, format, ap);
    struct slice copy = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

bool send_reject(struct send_request *r, int status, const char *code, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    r->problem = (struct send_problem){
        .status = status, .code = slice_str(code), .detail = format_text(&r->arena, format, ap)};
    va_end(ap);
    r->open_n = 0;
    return false;
}

struct send_problem send_key_reused(void)
{
    return (struct send_problem){
        .status = 422,
        .code = SLICE_LIT("idempotency.key-reused"),
        .detail = SLICE_LIT("this Idempotency-Key was already used for a different request")};
}

void send_fail(struct send_parser *p, struct send_record *r, const char *code, struct slice path,
               const char *format, ...)
{
    if (r->state != SEND_WAITING)
        return;
    struct send_problem *problem = arena_zalloc(p->arena, 1, sizeof *problem);
    va_list ap;
    va_start(ap, format);
    problem->status = 422;
    problem->code = slice_str(code);
    problem->path = arena_copy(p->arena, path);
    problem->detail = format_text(p->arena, format, ap);
    va_end(ap);
    r->problem = problem;
    r->state = SEND_FAILED;
}

void send_describe_failed(const struct send_record *r, struct bytes *batch, struct bytes *reason)
{
    struct wire_batch_builder bb;
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    wire_batch_builder_add(&bb, 0, r->key.bytes, r->value.bytes, r->header, r->headers_n);
    (void)wire_batch_builder_finish(&bb, batch, NULL); /* only a codec can fail */
    wire_batch_builder_free(&bb);
    bytes_printf(reason, "%.*s: %.*s", SLICE_FMT(r->problem->code), SLICE_FMT(r->problem->detail));
}

void send_fail_member(struct send_parser *p, struct send_record *r, const char *member,
                      const char *what)
{
    send_fail(p, r, "record.invalid", SLICE_NULL, "\"%s\" must be %s", member, what);
}

static struct slice pair_find(const struct wire_record_header *pair, size_t n, const char *name)
{
    struct slice wanted = slice_str(name);
    for (size_t i = 0; i < n; i++)
        if (slice_eq(pair[i].key, wanted))
            return pair[i].value.p ? pair[i].value : SLICE_LIT("");
    return SLICE_NULL;
}

struct slice send_field(const struct send_parser *p, const char *lower_name)
{
    return pair_find(p->in->field, p->in->fields_n, lower_name);
}

struct slice send_query(const struct send_parser *p, const char *name)
{
    return pair_find(p->in->query, p->in->query_n, name);
}

bool send_is_json_type(struct slice type)
{
    enum { SUFFIX_BYTES = 5 };
    const uint8_t *end = slice_find(type, ';');
    type.n = end ? (size_t)(end - type.p) : type.n;
    while (type.n > 0 && type.p[type.n - 1] == ' ')
        type.n--;
    if (type.n < SUFFIX_BYTES)
        return false;
    struct slice suffix = slice_of(type.p + type.n - SUFFIX_BYTES, SUFFIX_BYTES);
    return slice_eq_nocase(suffix, SLICE_LIT("/json")) ||
           slice_eq_nocase(suffix, SLICE_LIT("+json"));
}

struct send_record *send_add_record(struct send_parser *p)
{
    struct send_request *q = p->request;
    if (q->records_n == SEND_RECORDS_MAX) {
        send_reject(q, 413, "records.too-many", "a request may have at most %d records",
                    SEND_RECORDS_MAX);
        return NULL;
    }
    if (q->records_n == q->records_cap) {
        q->records_cap = q->records_cap ? 4 * q->records_cap : 1;
        q->record = mem_realloc(q->record, q->records_cap * sizeof *q->record);
    }
    POISON_MOVE(q->record, q->records_cap);
    q->record[q->records_n] = p->defaults;
    return &q->record[q->records_n++];
}

void send_add_header(struct send_parser *p, struct send_record *r, struct slice name,
                     struct slice value)
{
    size_t n = r->headers_n;
    if (n == SEND_HEADERS_MAX) {
        send_fail(p, r, "headers.too-many", SLICE_NULL, "a record may have at most %d headers",
                  SEND_HEADERS_MAX);
        return;
    }
    if ((n & (n - 1)) == 0) { /* 0, 1, 2, 4, ...: full */
        struct wire_record_header *more = arena_alloc(p->arena, (n ? 2 * n : 1) * sizeof *more);
        for (size_t i = 0; i < n; i++)
            more[i] = r->header[i];
        r->header = more;
    }
    r->header[r->headers_n++] = (struct wire_record_header){name.p ? name : SLICE_LIT(""), value};
}

struct wire_record_header *send_find_header(const struct send_record *r, struct slice name)
{
    for (size_t i = 0; i < r->headers_n; i++)
        if (slice_eq(r->header[i].key, name))
            return &r->header[i];
    return NULL;
}

/* Duplicate names are left to the contract, as they are for Kafka clients. */
static int parse_json(struct send_parser *p, struct slice text)
{
    static const struct json_limits limits = {
        .max_depth = SEND_DEPTH_MAX, .max_nodes = SEND_JSON_VALUES_MAX, .allow_duplicates = true};
    return json_parse(&p->doc, text, &limits, NULL);
}

static int parse_records(struct send_parser *p, struct slice text)
{
    int code = parse_json(p, text);
    p->broken = code == ERR_INVALID ? broken_text_mask(text, p->arena) : (struct broken_text){0};
    p->had_broken |= p->broken.masked.p != NULL;
    return p->broken.masked.p ? parse_json(p, p->broken.masked) : code;
}

static const char *why_not_json(struct send_parser *p)
{
    return arena_printf(p->arena, "is not JSON: %s at byte %u", p->doc.error, p->doc.error_offset);
}

const char *send_parse_json(struct send_parser *p, struct slice text)
{
    return parse_json(p, text) == 0 ? NULL : why_not_json(p);
}

const char *send_parse_records(struct send_parser *p, struct slice text)
{
    return parse_records(p, text) == 0 ? NULL : why_not_json(p);
}

bool send_parse_body(struct send_parser *p)
{
    (void)text_take_mark(&p->body);
    int code = parse_records(p, p->body);
    if (code == ERR_LIMIT)
        return send_reject(p->request, 413, "body.too-complex",
                           "the body may nest %d levels deep and hold %d JSON values",
                           SEND_DEPTH_MAX, SEND_JSON_VALUES_MAX);
    return code == 0 ||
           send_reject(p->request, 400, "body.malformed", "the body is not JSON: %s at byte %u",
                       p->doc.error, p->doc.error_offset);
}

struct slice send_base64(struct send_parser *p, struct slice text)
{
    struct bytes decoded = {0};
    struct slice result = SLICE_NULL;
    if (base64_get(text, &decoded))
        result = decoded.n ? arena_copy(p->arena, bytes_slice(&decoded)) : SLICE_LIT("");
    bytes_free(&decoded);
    return result;
}

struct slice send_member_base64(struct send_parser *p, struct send_record *r, uint32_t object,
                                const char *name)
{
    uint32_t node = json_get(&p->doc, object, name);
    struct slice decoded = SLICE_NULL;
    if (json_type(&p->doc, node) == JSON_STRING)
        decoded = send_base64(p, json_string(&p->doc, node, p->arena));
    if (!decoded.p && json_type(&p->doc, node) != JSON_NULL)
        send_fail_member(p, r, name, "a string in base64, with padding");
    return decoded;
}

void send_member_partition(struct send_parser *p, struct send_record *r, uint32_t object,
                           const char *name)
{
    uint32_t node = json_get(&p->doc, object, name);
    int64_t v;
    if (json_int64(&p->doc, node, &v) && v >= 0 && v <= INT32_MAX)
        r->partition = (int32_t)v;
    else if (json_type(&p->doc, node) != JSON_NULL)
        send_fail_member(p, r, name, "the number of a partition");
}

void send_member_time(struct send_parser *p, struct send_record *r, uint32_t object,
                      const char *name)
{
    uint32_t node = json_get(&p->doc, object, name);
    enum json_type type = json_type(&p->doc, node);
    int64_t ms = -1;
    bool ok = type == JSON_STRING ? time_parse_lenient(json_string(&p->doc, node, p->arena), &ms)
                                  : json_int64(&p->doc, node, &ms);
    if (ok && ms >= 0)
        r->time_ms = ms;
    else if (type != JSON_NULL)
        send_fail_member(p, r, name,
                         "a time such as 2026-01-31T09:30:00Z, or milliseconds since 1970");
}

/* Only one of two members with the same name would count. Large objects are not examined. */
static bool has_repeated_name(const struct json_doc *doc, uint32_t object)
{
    enum { MEMBERS_MAX = 32 };
    uint32_t end = doc->node[object].count <= MEMBERS_MAX ? doc->node[object].next : 0;
    for (uint32_t i = object + 1; i < end; i = doc->node[i + 1].next)
        for (uint32_t k = object + 1; k < i; k = doc->node[k + 1].next)
            if (doc->node[i].count == doc->node[k].count &&
                slice_eq(json_raw(doc, i), json_raw(doc, k)))
                return true;
    return false;
}

/* Gives a key or value in JSON its broken strings back, and returns the number of such bytes. */
static size_t restore_data(const struct send_parser *p, struct send_data *d)
{
    if (d->form == FORM_BYTES || d->form == FORM_TEXT)
        return 0;
    size_t n = broken_text_count(&p->broken, d->bytes);
    d->bytes = broken_text_restore(&p->broken, d->bytes);
    return n;
}

/* A broken key or value is validated as if it had come alone. No masked text may be stored. */
static void restore_record(struct send_parser *p, struct send_record *r, uint32_t node)
{
    size_t restored_n = restore_data(p, &r->key) + restore_data(p, &r->value);
    if (broken_text_count(&p->broken, json_raw(&p->doc, node)) > restored_n)
        send_fail(p, r, "record.invalid", SLICE_NULL, "the record has " BROKEN_STRING);
}

bool send_read_record(struct send_parser *p, uint32_t node, send_record_reader *read)
{
    struct send_record *r = send_add_record(p);
    if (!r)
        return false;
    if (json_type(&p->doc, node) != JSON_OBJECT)
        send_fail(p, r, "record.invalid", SLICE_NULL, "a record must be a JSON object");
    else if (has_repeated_name(&p->doc, node))
        send_fail(p, r, "record.invalid", SLICE_NULL, "the record has the same member twice");
    else
        read(p, r, node);
    if (p->broken.masked.p)
        restore_record(p, r, node);
    return true;
}

bool send_read_records(struct send_parser *p, uint32_t array, send_record_reader *read)
{
    if (json_type(&p->doc, array) != JSON_ARRAY)
        return send_reject(p->request, 422, "body.invalid", "the records must be a JSON array");
    if (broken_text_count(&p->broken, p->doc.text) >
        broken_text_count(&p->broken, json_raw(&p->doc, array)))
        return send_reject(p->request, 400, "body.malformed",
                           "the body is not JSON: outside its records, it has " BROKEN_STRING);
    for (uint32_t i = json_first(&p->doc, array); i != JSON_NONE;
         i = json_sibling(&p->doc, array, i))
        if (!send_read_record(p, i, read))
            return false;
    return true;
}

bool send_read_text(struct send_parser *p, struct slice text, send_record_reader *read)
{
    const char *why = send_parse_records(p, text);
    if (!why)
        return send_read_record(p, 0, read);
    struct send_record *r = send_add_record(p);
    if (r)
        send_fail(p, r, "record.invalid", SLICE_NULL, "the record %s", why);
    return r != NULL;
}
