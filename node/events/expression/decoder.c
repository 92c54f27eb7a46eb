#include "events/expression/decoder.h"

#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/frameworks.h"
#include "schema/edit.h"

static struct schema *find_earlier(void *arg, size_t i)
{
    const struct values *values = arg;
    const struct versions *v = &values->versions[0];
    return i + 1 < v->history.n ? v->find(v->arg, v->history.period[v->history.n - 2 - i].schema_id)
                                : NULL;
}

void expression_decoder_init(struct expression_decoder *d, const struct expression_topic *t)
{
    *d = (struct expression_decoder){
        .topic = *t,
        .types = {.contract = t->contract,
                  .schema = {t->values->value.schema, t->values->key.schema},
                  .earlier = find_earlier,
                  .arg = t->values,
                  .has_reason = t->kind == TOPIC_QUARANTINE || t->kind == TOPIC_RETRY ||
                                t->kind == TOPIC_DEAD_LETTERS},
        .window = t->contract ? t->contract->key.window : KEY_WINDOW_NONE};
    bytes_add_slice(&d->origin, t->origin);
    d->topic.origin = bytes_slice(&d->origin);
}

static void release_payloads(struct expression_decoder *d)
{
    schema_unref(d->record.part[0].payload.schema);
    schema_unref(d->record.part[1].payload.schema);
}

void expression_decoder_free(struct expression_decoder *d)
{
    release_payloads(d);
    bytes_free(&d->shown[0]);
    bytes_free(&d->shown[1]);
    bytes_free(&d->reason);
    bytes_free(&d->origin);
}

/* Writ appends its headers to the record's own, so the last of a name counts. */
static struct slice last_header(const struct sign_record *r, const char *name)
{
    for (size_t i = r->headers_n; i-- > 0;)
        if (slice_eq_str(r->headers[i].name, name))
            return r->headers[i].value;
    return SLICE_NULL;
}

/* In a quarantine, it is the verdict as `writ redrive` prints it: "CODE at PATH: DETAIL". */
static struct slice reason_of(struct expression_decoder *d)
{
    if (d->topic.kind != TOPIC_QUARANTINE)
        return last_header(&d->whole, ladder_header_name[LADDER_REASON]);
    struct slice path = last_header(&d->whole, quarantine_header_name[QUARANTINE_PATH]);
    struct slice detail = last_header(&d->whole, quarantine_header_name[QUARANTINE_DETAIL]);
    bytes_clear(&d->reason);
    bytes_add_slice(&d->reason, last_header(&d->whole, quarantine_header_name[QUARANTINE_CODE]));
    bytes_add_str(&d->reason, path.n > 0 ? " at " : "");
    bytes_add_slice(&d->reason, path);
    bytes_add_str(&d->reason, detail.n > 0 ? ": " : "");
    bytes_add_slice(&d->reason, detail);
    return bytes_slice(&d->reason);
}

void expression_decoder_begin(struct expression_decoder *d, const struct expression_record *r)
{
    struct values *v = d->topic.values;
    release_payloads(d);
    d->whole = values_record(v, d->topic.origin, r->wire);
    d->has[0] = d->has[1] = 0;
    d->record = (struct stored_record){.plain = {.key = d->whole.key,
                                                 .value = d->whole.value,
                                                 .headers = d->whole.headers,
                                                 .headers_n = d->whole.headers_n,
                                                 .timestamp_ms = r->time_ms,
                                                 .size_bytes = r->wire->bytes.n},
                                       .reason = d->types.has_reason ? reason_of(d) : SLICE_NULL,
                                       .partition = r->partition,
                                       .offset = r->offset};
    v->place = record_place_of(d->topic.kind, d->topic.origin, r->wire, r->partition, r->offset,
                               r->time_ms);
}

/* For a value that no version accepts: it has the schema that it names, or else the contract's. */
static bool find_invalid_payload(struct expression_decoder *d, const struct values_part *part,
                                 struct slice data, struct rule_payload *out)
{
    struct values *v = d->topic.values;
    struct slice header = judge_frame_header(&d->record.plain, part->is_key);
    *out = (struct rule_payload){0};
    out->is_framed = part->framing != FRAMING_NONE &&
                     frame_choose(part->framing, header, data, &out->frame) != FRAMING_NONE;
    if (!out->is_framed)
        out->frame = (struct frame){.payload = data};
    out->schema = out->is_framed ? v->find_schema(v->arg, &out->frame.name) : part->schema;
    return out->schema &&
           schema_is_well_formed(out->schema, out->frame, out->is_framed, v->scratch);
}

static void find_payload(struct expression_decoder *d, bool is_key)
{
    struct values *v = d->topic.values;
    const struct values_part *part = is_key ? &v->key : &v->value;
    struct sign_record r = d->whole;
    struct rule_payload found;
    if (is_key && !frameworks_strip_window(d->window, r.key, &r.key))
        return;
    if (values_find_writer(v, part, &r))
        found = v->written;
    else if (v->reading.outcome == READING_UNDECIDED ||
             !find_invalid_payload(d, part, is_key ? r.key : r.value, &found))
        return;
    d->record.part[is_key].payload = found;
    (void)schema_ref(found.schema); /* looking up the other part may evict it from a cache */
}

static void find_shown(struct expression_decoder *d, bool is_key)
{
    struct values *v = d->topic.values;
    struct slice text = SLICE_NULL;
    enum shown kind = values_show(v, is_key ? &v->key : &v->value, &d->whole, &text);
    d->record.part[is_key].is_text = kind == SHOWN_TEXT;
    if (kind != SHOWN_JSON)
        return;
    bytes_clear(&d->shown[is_key]);
    bytes_add_slice(&d->shown[is_key], text);
    d->record.part[is_key].json = bytes_slice(&d->shown[is_key]);
}

void expression_decoder_decode(struct expression_decoder *d, bool is_key, enum stored_need need)
{
    if (need == STORED_NEEDS_NOTHING || d->has[is_key] & need ||
        !(is_key ? d->whole.key : d->whole.value).p)
        return;
    d->has[is_key] |= need;
    (need == STORED_NEEDS_PAYLOAD ? find_payload : find_shown)(d, is_key);
}

void expression_decoder_prepare(struct expression_decoder *d, const struct stored_expression *e)
{
    expression_decoder_decode(d, false, stored_expression_need(e, false));
    expression_decoder_decode(d, true, stored_expression_need(e, true));
}
