#include "events/record_condition.h"

#include "base/mem.h"
#include "events/record_ids.h"
#include "events/value.h"
#include "policy/frameworks.h"
#include "policy/masks/subjects.h"

struct record_condition {
    const struct view *view;
    const struct view_topic *topic;
    struct slice expression;
    /* Set on first use. */
    struct contract contract;  /* that describes the records; a topic without one has bytes */
    struct record_ids *reader; /* only for its decoder, which keeps the schemas that frames name */
    struct rule_condition *compiled;
};

struct record_condition *record_condition_new(const struct view *v, const struct view_topic *t,
                                              struct slice expression)
{
    struct record_condition *c = MEM_NEW(struct record_condition);
    c->view = v;
    c->topic = t;
    c->expression = expression;
    return c;
}

void record_condition_free(struct record_condition *c)
{
    if (!c)
        return;
    rule_condition_free(c->compiled);
    record_ids_free(c->reader);
    mem_free(c);
}

static void compile_condition(struct record_condition *c)
{
    const struct view_topic *origin = record_ids_origin(c->view, c->topic);
    c->contract = origin->contract
                      ? *origin->contract
                      : (struct contract){.name = origin->name, .key.format = KEY_BYTES};
    c->reader = record_ids_new();
    record_ids_select_items(c->reader, c->view, c->topic, &(struct subject_items){0});
    const struct values *v = record_ids_values(c->reader);
    c->compiled = rule_condition_new(&c->contract, v->value.schema, v->key.schema, c->expression);
}

/* Finds the schema that wrote a part which the expression reads, and takes a reference to it. */
static bool find_payload(struct record_condition *c, struct sign_record r, bool is_key,
                         struct rule_payload *out)
{
    struct values *v = record_ids_values(c->reader);
    if (!rule_condition_reads(c->compiled, is_key) || !(is_key ? r.key : r.value).p)
        return true;
    if (is_key && !frameworks_strip_window(c->contract.key.window, r.key, &r.key))
        return false;
    if (!values_find_writer(v, is_key ? &v->key : &v->value, &r))
        return false;
    *out = v->written;
    (void)schema_ref(out->schema);
    return true;
}

enum condition_result record_condition_test(struct record_condition *c, int32_t partition,
                                            const struct wire_batch *b, const struct wire_record *r)
{
    if (!c->compiled)
        compile_condition(c);
    struct values *v = record_ids_values(c->reader);
    const struct sign_record whole = values_record(v, SLICE_NULL, r);
    struct judge_record rec = {.key = r->key,
                               .value = r->value,
                               .headers = whole.headers,
                               .headers_n = whole.headers_n,
                               .timestamp_ms = wire_record_visible_time(b, r),
                               .size_bytes = r->key.n + r->value.n};
    for (size_t i = 0; i < rec.headers_n; i++)
        rec.size_bytes += rec.headers[i].name.n + rec.headers[i].value.n;
    v->place = record_place_of(c->topic->kind, c->contract.name, r, partition,
                               wire_record_offset(b, r), rec.timestamp_ms);
    struct rule_payload payload[2] = {0};
    enum verdict_code code =
        find_payload(c, whole, false, &payload[0]) && find_payload(c, whole, true, &payload[1])
            ? rule_condition_test(c->compiled, &rec, payload)
            : VERDICT_RULE_ERROR;
    schema_unref(payload[0].schema);
    schema_unref(payload[1].schema);
    return code == VERDICT_ACCEPTED      ? CONDITION_TRUE
           : code == VERDICT_RULE_FAILED ? CONDITION_FALSE
                                         : CONDITION_FAILED;
}
