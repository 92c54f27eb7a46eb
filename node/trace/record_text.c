#include "trace/record_text.h"

#include "events/value.h"

/* Returns its values_warning. */
static const char *put_decoded(struct json_writer *w, struct values *v, bool is_key,
                               const struct sign_record *record, struct arena *a)
{
    struct slice text = SLICE_NULL;
    enum shown kind = values_show(v, is_key ? &v->key : &v->value, record, &text);
    values_put(w, is_key ? "key" : "value", kind, text);
    return values_warning(v, a);
}

void record_text_write(struct record_ids *x, const struct record_text *r, struct bytes *out)
{
    struct values *v = record_ids_values(x);
    struct sign_record record = values_record(v, SLICE_NULL, r->record);
    struct json_writer w;
    struct arena a;
    arena_init(&a, 0);
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_text(&w, "topic", view_topic_name(r->topic));
    if (r->topic->kept_until_ms)
        json_member_bool(&w, "topic_deleted", true);
    json_member_int(&w, "partition", r->partition);
    json_member_int(&w, "offset", r->offset);
    json_member_time(&w, "time", r->time_ms);
    if (r->transaction)
        json_member_cstr(&w, "transaction", r->transaction);
    const char *of_key = put_decoded(&w, v, true, &record, &a);
    values_put_headers(&w, &record);
    const char *of_value = put_decoded(&w, v, false, &record, &a);
    if (!record.value.p)
        json_member_bool(&w, "tombstone", true);
    values_put_warnings(&w, of_key, of_value);
    json_end_object(&w);
    arena_free(&a);
}
