/* A document as JSON, field by field from the tables. */
#include "policy/parse.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "policy/deprecation.h"
#include "policy/kept_list.h"

#define GET(type, base, offset) (*(const type *)(const void *)((const char *)(base) + (offset)))

static void write_list(struct json_writer *w, struct name_list list)
{
    json_begin_array(w);
    for (size_t i = 0; i < list.n; i++)
        json_put_string(w, list.item[i]);
    json_end_array(w);
}

/* 9999-12-31T23:59:59.999Z. An offset or a leap second can give a later time, which has no text. */
#define LAST_TIME_MS INT64_C(253402300799999)

static void write_time(struct json_writer *w, const struct field *f, int64_t ms)
{
    ms = min_i64(ms, LAST_TIME_MS);
    if (ms == 0)
        json_put_null(w);
    else
        json_put_cstr(w, f->or_date ? SUNSET_TEXT(ms) : TIME_TEXT(ms));
}

static void write_quantity(struct json_writer *w, const struct field *f, int64_t v)
{
    char text[TIME_TEXT_SIZE];
    if (v == -1 && strcmp(f->standard, "null") == 0) {
        json_put_null(w);
        return;
    }
    if (f->type == FIELD_DURATION)
        duration_text(f->may_be_forever && v == CONTRACT_PAST_FOREVER ? -1 : v, text);
    else
        size_text(v, text);
    json_put_cstr(w, text);
}

static void write_text(struct json_writer *w, const struct field *f, struct slice text)
{
    if (text.n == 0 && f->standard != NULL && strcmp(f->standard, "null") == 0)
        json_put_null(w);
    else
        json_put_string(w, text);
}

static void write_choice(struct json_writer *w, const struct field *f, int value)
{
    for (const struct field_choice *c = f->choices; c->name != NULL; c++) {
        if (c->value == value) {
            json_put_cstr(w, c->name);
            return;
        }
    }
    ASSERT(value == 0);
    json_put_null(w);
}

static void write_tags(struct json_writer *w, const struct field *f, struct name_list names,
                       struct name_list values)
{
    ASSERT(names.n == values.n);
    json_begin_object(w);
    for (size_t i = 0; i < names.n; i++) {
        json_name_slice(w, names.item[i]);
        if (f->type == FIELD_VALUES)
            json_put_raw(w, values.item[i]);
        else
            json_put_string(w, values.item[i]);
    }
    json_end_object(w);
}

static void write_public_key(struct json_writer *w, const uint8_t *key)
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(key, 32));
    json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
}

static void write_fields(struct json_writer *w, const struct field_table *t, const void *base);

static void write_object(struct json_writer *w, const struct field_table *t, const void *base)
{
    json_begin_object(w);
    write_fields(w, t, base);
    json_end_object(w);
}

static void write_objects(struct json_writer *w, const struct field_table *t, const void *items,
                          size_t n, size_t item_bytes)
{
    json_begin_array(w);
    for (size_t i = 0; i < n; i++)
        write_object(w, t, (const char *)items + i * item_bytes);
    json_end_array(w);
}

#define WRITE_OBJECTS(w, table, list)                                                              \
    write_objects(w, table, (list).item, (list).n, sizeof *(list).item)

static void write_list_of_maps(struct json_writer *w, const struct field *f, const void *base)
{
    if (f->type == FIELD_KEYS)
        write_objects(w, field_table_keys(), GET(struct producer_key *, base, f->offset),
                      GET(size_t, base, f->offset2), sizeof(struct producer_key));
    else if (f->type == FIELD_RULES)
        WRITE_OBJECTS(w, field_table_rules(), GET(struct rule_list, base, f->offset));
    else if (f->type == FIELD_READS)
        WRITE_OBJECTS(w, field_table_reads(), GET(struct producer_reads, base, f->offset));
    else
        WRITE_OBJECTS(w, &reply_table, GET(struct producer_replies, base, f->offset));
}

static void write_reply_topics(struct json_writer *w, struct reply_topics topics)
{
    json_begin_array(w);
    for (const struct reply_topic *t = topics.item; t < topics.item + topics.n; t++) {
        if (t->id.n > 0)
            write_object(w, &reply_topic_table, t);
        else
            json_put_string(w, t->topic);
    }
    json_end_array(w);
}

/* A map that may be unset begins with a required choice. */
static void write_map(struct json_writer *w, const struct field *f, const void *base)
{
    if (f->may_be_off && GET(bool, base, f->offset)) {
        json_put_cstr(w, "off");
    } else if (strcmp(f->standard, "null") == 0 && !GET(int, base, f->members->field[0].offset)) {
        json_put_null(w);
    } else {
        write_object(w, f->members, base);
    }
}

static void write_tristate(struct json_writer *w, const struct field *f, int32_t number)
{
    if (number < 0)
        json_put_null(w);
    else if (number > 1)
        json_put_cstr(w, f->third);
    else
        json_put_bool(w, number != 0);
}

static void write_value(struct json_writer *w, const struct field *f, const void *base)
{
    int32_t number;
    switch (f->type) {
    case FIELD_NAME:
    case FIELD_TEXT:
    case FIELD_CHOICE_TEXT:
    case FIELD_PATTERN:
    case FIELD_SOURCE:
        write_text(w, f, GET(struct slice, base, f->offset));
        return;
    case FIELD_BOOL:
        json_put_bool(w, GET(bool, base, f->offset));
        return;
    case FIELD_TRISTATE:
        write_tristate(w, f, GET(int32_t, base, f->offset));
        return;
    case FIELD_CHOICE:
        write_choice(w, f, GET(int, base, f->offset));
        return;
    case FIELD_CHOICE_BOOL:
        write_choice(w, f, GET(bool, base, f->offset));
        return;
    case FIELD_INT:
        number = GET(int32_t, base, f->offset);
        if (number < 0)
            json_put_null(w);
        else
            json_put_int(w, number);
        return;
    case FIELD_DURATION:
    case FIELD_SIZE:
        write_quantity(w, f, GET(int64_t, base, f->offset));
        return;
    case FIELD_TIME:
        write_time(w, f, GET(int64_t, base, f->offset));
        return;
    case FIELD_LIST:
    case FIELD_CHOICES:
    case FIELD_SOURCES:
        if (f->keeps_empty && !GET(struct name_list, base, f->offset).item)
            json_put_null(w);
        else
            write_list(w, GET(struct name_list, base, f->offset));
        return;
    case FIELD_TAGS:
    case FIELD_VALUES:
        write_tags(w, f, GET(struct name_list, base, f->offset),
                   GET(struct name_list, base, f->offset2));
        return;
    case FIELD_PUBLIC_KEY:
        write_public_key(w, (const uint8_t *)base + f->offset);
        return;
    case FIELD_KEYS:
    case FIELD_RULES:
    case FIELD_READS:
    case FIELD_REPLIES:
        write_list_of_maps(w, f, base);
        return;
    case FIELD_WITH:
        write_reply_topics(w, GET(struct reply_topics, base, f->offset));
        return;
    case FIELD_MAP:
        write_map(w, f, base);
        return;
    case FIELD_NOT_BUILT:
        break;
    }
    UNREACHABLE();
}

static int64_t unwritten_duration_ms(const struct field *f)
{
    int64_t ms;
    return duration_parse(slice_str(f->standard), &ms) ? ms : -1;
}

/* As unset as in documents that were written before the field was there. */
static bool is_unset(const struct field *f, const void *base)
{
    if (!f->later)
        return false;
    switch (f->type) {
    case FIELD_BOOL:
    case FIELD_CHOICE_BOOL:
        return !GET(bool, base, f->offset);
    case FIELD_CHOICE:
        return GET(int, base, f->offset) == 0;
    case FIELD_INT:
        return GET(int32_t, base, f->offset) == -1;
    case FIELD_TRISTATE: /* deletion.approval, which has a third value, is always written */
        return !f->third && GET(int32_t, base, f->offset) == -1;
    case FIELD_NAME:
    case FIELD_TEXT:
    case FIELD_SOURCE:
    case FIELD_CHOICE_TEXT:
        return GET(struct slice, base, f->offset).n == 0;
    case FIELD_LIST:
    case FIELD_SOURCES:
    case FIELD_CHOICES:
    case FIELD_TAGS:
    case FIELD_VALUES:
        return f->keeps_empty ? !GET(struct name_list, base, f->offset).item
                              : GET(struct name_list, base, f->offset).n == 0;
    case FIELD_RULES:
        return GET(struct rule_list, base, f->offset).n == 0;
    case FIELD_READS:
        return GET(struct producer_reads, base, f->offset).n == 0;
    case FIELD_REPLIES:
        return GET(struct producer_replies, base, f->offset).n == 0;
    case FIELD_TIME:
        return GET(int64_t, base, f->offset) == 0;
    case FIELD_DURATION:
        return GET(int64_t, base, f->offset) == unwritten_duration_ms(f);
    default:
        return GET(int64_t, base, f->offset) == -1;
    }
}

bool field_is_written(const struct field *f, const void *base)
{
    bool has_default = f->otherwise != NULL && (f->applies == NULL || f->applies(base));
    return has_default || !is_unset(f, base);
}

static bool was_written(const struct field *f, const void *base)
{
    return !is_unset(f, base);
}

static struct field_set select_fields(const struct field_table *t, const void *base,
                                      bool (*is_selected)(const struct field *, const void *))
{
    struct field_set set = {0};
    for (size_t i = 0; i < t->n; i++)
        if (t->field[i].type != FIELD_NOT_BUILT && is_selected(&t->field[i], base))
            field_set_add(&set, i);
    return set;
}

static void write_selected(struct json_writer *w, const struct field_table *t, const void *base,
                           struct field_set fields)
{
    struct slice group = SLICE_NULL; /* the open one */
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        if (!field_set_has(fields, i))
            continue;
        const char *dot = strchr(f->path, '.');
        struct slice mine = dot != NULL ? slice_of(f->path, (size_t)(dot - f->path)) : SLICE_NULL;
        if (!slice_eq(group, mine)) {
            if (group.n > 0)
                json_end_object(w);
            if (mine.n > 0) {
                json_name_slice(w, mine);
                json_begin_object(w);
            }
            group = mine;
        }
        json_name(w, dot != NULL ? dot + 1 : f->path);
        write_value(w, f, base);
    }
    if (group.n > 0)
        json_end_object(w);
}

static void write_fields(struct json_writer *w, const struct field_table *t, const void *base)
{
    write_selected(w, t, base, select_fields(t, base, field_is_written));
}

static void begin_document(struct json_writer *w, const struct document *d, struct bytes *out)
{
    json_writer_init(w, out);
    json_begin_object(w);
    json_member_cstr(w, "kind", document_kind_name(d->kind));
}

static void write_document(const struct document *d, struct field_set fields, struct bytes *out)
{
    struct json_writer w;
    begin_document(&w, d, out);
    write_selected(&w, field_table_of(d->kind), &d->topic, fields);
    json_end_object(&w);
}

void document_write(const struct document *d, struct bytes *out)
{
    write_document(d, select_fields(field_table_of(d->kind), &d->topic, field_is_written), out);
}

void write_verbatim(const struct document *d, struct bytes *out)
{
    write_document(d, select_fields(field_table_of(d->kind), &d->topic, was_written), out);
}

void write_contract_fields(const struct document *d, struct field_set fields, struct bytes *out)
{
    const struct field_table *t = field_table_of(DOCUMENT_TOPIC);
    ASSERT(d->kind == DOCUMENT_TOPIC);
    for (size_t i = 0; i < t->n; i++)
        if (field_set_has(fields, i) && t->field[i].type != FIELD_CHOICE &&
            is_unset(&t->field[i], &d->topic) && strcmp(t->field[i].standard, "null") == 0)
            field_set_remove(&fields, i); /* it would be null */
    write_document(d, fields, out);
}

/* The marker stands where release 0.7.0 writes it, so that both give a contract the same digest. */
void document_write_stored(const struct document *d, struct bytes *out)
{
    if (d->kind != DOCUMENT_TOPIC) {
        document_write(d, out);
        return;
    }
    const struct field_table *t = field_table_of(DOCUMENT_TOPIC);
    struct arena arena = {0};
    struct contract stored = d->topic; /* a shallow copy */
    stored.defaults = kept_list_stored(&d->topic, &arena);
    struct field_set head = {0}, rest = select_fields(t, &stored, field_is_written);
    struct json_writer w;
    for (size_t i = 0; i <= contract_field_index(contract_field("description")); i++) {
        field_set_add(&head, i);
        field_set_remove(&rest, i);
    }
    begin_document(&w, d, out);
    write_selected(&w, t, &stored, head);
    json_name(&w, STORED_MARKER_NAME);
    json_put_raw(&w, SLICE_LIT(STORED_MARKER_VALUE));
    write_selected(&w, t, &stored, rest);
    json_end_object(&w);
    arena_free(&arena);
}

void field_write_value(const struct field *f, const void *base, struct bytes *out)
{
    struct json_writer w;
    bytes_clear(out);
    json_writer_init(&w, out);
    write_value(&w, f, base);
}
