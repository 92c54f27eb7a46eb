#include "events/item.h"

#include "base/codec.h"
#include "catalogue/schemas/subjects.h"
#include "catalogue/view.h"

struct item_part {
    bool known;
    enum shown kind;
    struct slice text;
    const char *warning;
};

struct item {
    struct item_part key, value;
    bool has_shown_key;
    struct shown_key shown_key;
    const char *kid; /* NULL: the signature has not been checked */
    enum signer_state signer;
    struct json_doc *doc; /* of a value that is JSON; NULL: not parsed */
    bool has_had_reader;
    struct slice json; /* of the whole record; empty: not kept */
};

void item_decoder_free(struct item_decoder *d)
{
    values_free(&d->values);
    bytes_free(&d->text);
}

static struct item *item_of(struct item_ref r)
{
    if (r.record->item == NULL)
        r.record->item = arena_zalloc(&r.chunk->arena, 1, sizeof(struct item));
    return r.record->item;
}

static struct sign_record record_of(struct item_ref r)
{
    return values_record(&r.decoder->values, r.decoder->origin, &r.record->wire);
}

static const struct item_part *decode(struct item_ref r, bool is_key)
{
    struct values *v = &r.decoder->values;
    struct item_part *part = is_key ? &item_of(r)->key : &item_of(r)->value;
    if (part->known)
        return part;
    struct sign_record record = record_of(r);
    struct slice stored = is_key ? record.key : record.value;
    v->place = record_place_of(r.decoder->kind, r.decoder->origin, &r.record->wire,
                               r.chunk->partition, r.record->offset, r.record->time_ms);
    part->kind = values_show(v, is_key ? &v->key : &v->value, &record, &part->text);
    part->text = part->kind != SHOWN_JSON || slice_eq(part->text, stored)
                     ? stored
                     : arena_copy(&r.chunk->arena, part->text);
    part->warning = values_warning(v, &r.chunk->arena);
    part->known = true;
    r.decoder->decoded += !is_key;
    return part;
}

enum shown item_key(struct item_ref r, struct slice *out)
{
    const struct item_part *key = decode(r, true);
    *out = key->text;
    return key->kind;
}

static struct key_rules key_rules_of(const struct values *v)
{
    struct key_rules rules = {.schema = v->key.schema};
    if (v->topic == NULL)
        return rules;
    rules.contract = v->topic->contract;
    if (v->key.framing == FRAMING_CONFLUENT) {
        const struct view_version *current =
            view_contract_version(view_topic_subject(v->view, v->topic, true));
        rules.schema_id = current != NULL ? current->schema->id : 0;
    }
    return rules;
}

struct shown_key item_shown_key(struct item_ref r)
{
    const struct item_part *key = decode(r, true);
    struct item *item = item_of(r);
    if (!item->has_shown_key)
        item->shown_key = shown_key_of(key_rules_of(&r.decoder->values), r.record->wire.key,
                                       key->kind, key->text, &r.chunk->arena);
    item->has_shown_key = true;
    return item->shown_key;
}

enum shown item_value_text(struct item_ref r, struct slice *out)
{
    const struct item_part *value = decode(r, false);
    *out = value->text;
    return value->kind;
}

const struct json_doc *item_value(struct item_ref r)
{
    const struct item_part *value = decode(r, false);
    struct json_doc *parsed = &r.decoder->values.doc;
    struct item *item = item_of(r);
    if (item->doc != NULL || value->kind != SHOWN_JSON ||
        json_parse(parsed, value->text, &values_limits, NULL) != 0)
        return item->doc;
    size_t size = parsed->n * sizeof *parsed->node;
    item->doc = arena_alloc(&r.chunk->arena, sizeof *item->doc);
    *item->doc = (struct json_doc){
        .text = value->text, .node = arena_alloc(&r.chunk->arena, size), .n = parsed->n};
    memcpy(item->doc->node, parsed->node, size);
    return item->doc;
}

static struct slice write_item(struct item_ref r, struct item_part key, struct item_part value,
                               bool has_headers)
{
    struct item_decoder *d = r.decoder;
    struct item *item = item_of(r);
    struct sign_record record = record_of(r);
    struct json_writer w;
    if (item->kid == NULL) {
        struct signer signer;
        const struct view_topic *origin = d->values.topic;
        struct signer_place at = {d->topic, origin != NULL ? origin->contract : NULL,
                                  r.record->stamped ? r.record->time_ms : 0};
        signer_check(&record, at, d->find_key, d->values.arg, &signer);
        item->signer = signer.state;
        item->kid = signer.kid[0] ? arena_strdup(&r.chunk->arena, slice_str(signer.kid)) : "";
    }
    bytes_clear(&d->text);
    json_writer_init(&w, &d->text);
    json_begin_object(&w);
    json_member_text(&w, "topic", d->topic);
    json_member_int(&w, "partition", r.chunk->partition);
    json_member_int(&w, "offset", r.record->offset);
    json_member_time(&w, "time", r.record->time_ms);
    if (key.known)
        shown_key_put(&w, item_shown_key(r), record.key);
    else
        values_put(&w, "key", key.kind, key.text);
    record.headers_n = has_headers ? record.headers_n : 0;
    values_put_headers(&w, &record);
    signer_put(&w, item->signer, item->kid);
    values_put(&w, "value", value.kind, value.text);
    if (record.value.p == NULL)
        json_member_bool(&w, "tombstone", true);
    values_put_warnings(&w, key.warning, value.warning);
    json_end_object(&w);
    return bytes_slice(&d->text);
}

struct slice item_json(struct item_ref r)
{
    struct item *item = item_of(r);
    if (item->json.n > 0)
        return item->json;
    struct slice json = write_item(r, *decode(r, true), *decode(r, false), true);
    /* Most records have one reader, for whom a copy would only double the chunk's memory. */
    if (item->has_had_reader)
        json = item->json = arena_copy(&r.chunk->arena, json);
    item->has_had_reader = true;
    return json;
}

const char *item_warning(struct item_ref r, bool is_key)
{
    const struct item *item = r.record->item;
    return item == NULL ? NULL : is_key ? item->key.warning : item->value.warning;
}

static struct item_part as_bytes(struct slice s)
{
    return (struct item_part){.kind = s.p == NULL ? SHOWN_NULL : SHOWN_BINARY, .text = s};
}

struct slice item_json_raw(struct item_ref r)
{
    return item_json_as(r, (struct item_form){.is_raw = true});
}

struct slice item_json_as(struct item_ref r, struct item_form form)
{
    struct item_part key = as_bytes(form.without_key ? SLICE_NULL : r.record->wire.key);
    struct item_part value = as_bytes(r.record->wire.value);
    if (!form.is_raw && !form.without_key)
        key = *decode(r, true);
    if (form.value_json.p != NULL)
        value = (struct item_part){
            .kind = SHOWN_JSON, .text = form.value_json, .warning = item_of(r)->value.warning};
    else if (!form.is_raw)
        value = *decode(r, false);
    return write_item(r, key, value, !form.without_headers);
}
