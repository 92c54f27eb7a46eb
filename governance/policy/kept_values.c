#include "policy/kept_values.h"

#include "base/check.h"
#include "base/codec.h"
#include "policy/defaults.h"
#include "policy/delivery/retry.h"
#include "policy/kept_list.h"
#include "policy/parse.h"
#include "protovalidate/protovalidate.h"
#include "schema/gaps.h"

#include <stdio.h>

/* What becomes of an earlier default in a stored contract. */
enum treatment {
    KEEP,             /* it stays until the contract states another value */
    WITH_NEXT_CHANGE, /* it stays until anything in the contract changes */
    AT_ONCE,          /* today's default harms no client, and replaces it */
};

/* What the risk of a kept value depends on. */
struct circumstances {
    const struct contract *c;
    const struct schema *value, *key; /* may be NULL */
    int32_t nodes_n;
};

struct earlier_default {
    const char *path, *value;
    enum treatment (*treat)(const struct contract *c, struct slice schema);
    const char *line;                              /* that ends a risk */
    const char *risk;                              /* NULL: the value is no risk */
    bool (*matters)(const struct circumstances *); /* NULL: the risk always exists */
    bool is_not_of_policies; /* a null in `policy_defaults` never selected this value */
};

/* ---- Treatments ---- */

static enum treatment keep(const struct contract *c, struct slice schema)
{
    (void)c, (void)schema;
    return KEEP;
}

static enum treatment with_next_change(const struct contract *c, struct slice schema)
{
    (void)c, (void)schema;
    return WITH_NEXT_CHANGE;
}

static enum treatment at_once(const struct contract *c, struct slice schema)
{
    (void)c, (void)schema;
    return AT_ONCE;
}

static bool is_json_schema(enum schema_format format)
{
    return format == SCHEMA_JSON || format == SCHEMA_MSGPACK;
}

static bool contains(struct slice text, const char *word)
{
    return text.n > 0 && memmem(text.p, text.n, word, strlen(word)) != NULL;
}

/* The schema is not compiled yet, so this errs towards yes. A metaschema has formats too. */
static bool may_use_formats(enum schema_format format, struct slice text)
{
    return is_json_schema(format) &&
           (contains(text, "format") ||
            (contains(text, "$ref") && contains(text, "json-schema.org")));
}

static enum treatment treat_formats(const struct contract *c, struct slice schema)
{
    enum schema_format key = contract_key_schema(c);
    bool accepts_others = c->value.accept != ACCEPT_LATEST &&
                          (is_json_schema(c->value.format) || is_json_schema(key));
    bool is_used = accepts_others || may_use_formats(c->value.format, schema) ||
                   may_use_formats(key, c->key.schema_text);
    return is_used ? KEEP : WITH_NEXT_CHANGE;
}

static enum treatment treat_fallback(const struct contract *c, struct slice schema)
{
    (void)schema;
    return c->value.accept == ACCEPT_LATEST ? AT_ONCE : KEEP;
}

/* This comes before the row of `queue.dead_letters`, and so sees only a stated value. */
static enum treatment treat_derived(const struct contract *c, struct slice schema)
{
    (void)schema;
    bool has_some = c->mode == MODE_QUARANTINE || c->retry.n > 0 || contract_has_dead_letters(c);
    return has_some ? KEEP : AT_ONCE;
}

/* ---- Risks ---- */

static bool has_room(const struct circumstances *x)
{
    return x->nodes_n >= DEFAULT_REPLICAS;
}

static bool lacks_format_checks(enum schema_format format, const struct schema *s)
{
    return is_json_schema(format) && (s == NULL || schema_gap(s, JSON_GAP_FORMAT_UNASSERTED));
}

static bool has_formats(const struct circumstances *x)
{
    return lacks_format_checks(x->c->value.format, x->value) ||
           lacks_format_checks(contract_key_schema(x->c), x->key);
}

static bool has_options(const struct circumstances *x)
{
    return x->value == NULL || protovalidate_compare(x->value, NULL, SLICE_NULL) != 0;
}

static bool has_json(const struct circumstances *x)
{
    return is_json_schema(x->c->value.format) || is_json_schema(contract_key_schema(x->c));
}

static bool has_partitions(const struct circumstances *x)
{
    return x->c->partitions > 1;
}

static const struct earlier_default rows[KEPT_VALUES_MAX] = {
    {"replicas", "1", .treat = keep, .risk = "one disk holds the only copy of a record",
     .line = "replicas: 3", .matters = has_room},
    {"min_insync_replicas", "1", .treat = keep,
     .risk = "a record can be acknowledged while only one node has it",
     .line = "min_insync_replicas: 2"},
    {"value.formats", "annotate", .treat = treat_formats,
     .risk = "the keyword format of the schema is not checked", .line = "value: {formats: assert}",
     .matters = has_formats},
    {"value.compatibility", "NONE", .treat = with_next_change,
     .risk = "any change of the schema is accepted", .line = "value: {compatibility: FULL}"},
    {"value.accept", "latest", .treat = keep,
     .risk = "a new schema version can stop the running producers",
     .line = "value: {accept: compatible}"},
    {"value.fallback", "older", .treat = treat_fallback,
     .risk = "a record that violates the latest schema is stored if an older version accepts it",
     .line = "value: {fallback: none}", .matters = has_json},
    {"value.protovalidate", "ignore", .treat = keep,
     .risk = "the schema's buf.validate options are not checked",
     .line = "value: {protovalidate: enforce}", .matters = has_options},
    {"key.partitioner", "any", .treat = keep,
     .risk = "different clients can put one key into different partitions",
     .line = "key: {partitioner: murmur2}", .matters = has_partitions},
    {"derived_topics", "listed", .treat = treat_derived,
     .risk = "subscriptions by pattern also get quarantined records, retries and dead letters",
     .line = "derived_topics: unlisted"},
    {"signing.foreign", NULL, .treat = at_once},
    /* Unset meant that a webhook retries for ever. `drop` would discard its records instead. */
    {"queue.dead_letters", NULL, .treat = at_once},
    {"access", "listed", .treat = keep, .is_not_of_policies = true},
};

/* ---- The list `policy_defaults` ---- */

static const char *json_of(const struct earlier_default *row, struct arena *a)
{
    return contract_field(row->path)->type == FIELD_INT ? row->value
                                                        : arena_printf(a, "\"%s\"", row->value);
}

static bool is_value_of(const struct earlier_default *row, struct slice json)
{
    if (json.n >= 2 && json.p[0] == '"')
        json = slice_of(json.p + 1, json.n - 2);
    return row->value != NULL && slice_eq_str(json, row->value);
}

static bool has_value_of(const struct earlier_default *row, const struct contract *c)
{
    struct bytes json = {0};
    field_write_value(contract_field(row->path), c, &json);
    bool has = is_value_of(row, bytes_slice(&json));
    bytes_free(&json);
    return has;
}

static const struct earlier_default *row_of_entry(struct slice path, struct slice json)
{
    for (const struct earlier_default *row = rows; row < rows + KEPT_VALUES_MAX; row++)
        if (slice_eq_str(path, row->path) && is_value_of(row, json))
            return row;
    return NULL;
}

bool kept_value_is_entry(struct slice path, struct slice json)
{
    return row_of_entry(path, json) != NULL || kept_value_is_undeclared(path, json);
}

bool kept_value_has_ended(const struct contract *c, struct slice path, struct slice json)
{
    const struct earlier_default *row = row_of_entry(path, json);
    if (kept_value_is_undeclared(path, json))
        return !contract_masks_without_show(c);
    return row != NULL && !has_value_of(row, c);
}

/* ---- Reading a stored contract ---- */

/* A text with the marker got an earlier default only where a Policy had withdrawn its own. */
static bool has_earlier_default(const struct parse *p, const struct contract *c,
                                const struct earlier_default *row)
{
    const struct field *f = contract_field(row->path);
    struct slice entry = contract_default_entry(c, row->path);
    bool is_withdrawn = slice_eq_str(entry, "null");
    bool policy_had_other = entry.n > 0 && !is_withdrawn && !is_value_of(row, entry);
    if (p->has_marker ? !is_withdrawn || row->is_not_of_policies : policy_had_other)
        return false;
    if (f->applies != NULL && !f->applies(c))
        return false;
    /* The fields of the first release were always written, and later ones only if they were set. */
    return f->later ? !contract_states(c, f) : has_value_of(row, c);
}

/* Without the marker, a text did not have the value `forever` that a Policy had supplied. */
static void read_past(const struct parse *p, struct contract *c)
{
    c->timestamp.had_past_default = p->has_marker;
    if (c->timestamp.past_ms < 0 && c->timestamp.source != TIMESTAMP_APPEND &&
        slice_eq_str(contract_default_entry(c, "timestamp.past"), "\"forever\""))
        c->timestamp.past_ms = CONTRACT_PAST_FOREVER;
}

void kept_values_read(struct parse *p, struct contract *c)
{
    read_past(p, c);
    if (contract_masks_without_show(c) &&
        !slice_eq_str(contract_default_entry(c, KEPT_MASK_PATH), "null"))
        kept_list_put(&c->defaults, KEPT_MASK_PATH, KEPT_MASK_JSON, p->arena);
    for (const struct earlier_default *row = rows; row < rows + KEPT_VALUES_MAX; row++) {
        const struct field *f = contract_field(row->path);
        if (!has_earlier_default(p, c, row))
            continue;
        switch (row->treat(c, p->cut ? p->schema : c->value.schema_text)) {
        case KEEP:
            parse_set_text(p, f, c, row->value);
            kept_list_put(&c->defaults, row->path, json_of(row, p->arena), p->arena);
            break;
        case WITH_NEXT_CHANGE:
            field_set_add(&c->provisional, contract_field_index(f));
            break;
        case AT_ONCE:
            parse_set_text(p, f, c, f->standard);
            break;
        }
    }
}

bool contract_has_provisional(const struct contract *c, const char *path)
{
    return field_set_has(c->provisional, contract_field_index(contract_field(path)));
}

size_t contract_kept_values(const struct contract *c, const struct schema *value,
                            const struct schema *key, int32_t nodes_n,
                            struct kept_value out[KEPT_VALUES_MAX])
{
    const struct circumstances x = {c, value, key, nodes_n};
    size_t n = 0;
    for (const struct earlier_default *row = rows; row < rows + KEPT_VALUES_MAX; row++) {
        const struct field *f = contract_field(row->path);
        bool is_kept = is_value_of(row, contract_default_entry(c, row->path)) ||
                       contract_has_provisional(c, row->path);
        if (!is_kept || !row->risk || (f->applies && !f->applies(c)) ||
            (row->matters && !row->matters(&x)))
            continue;
        ASSERT(has_value_of(row, c));
        out[n] = (struct kept_value){.path = row->path, .value = row->value, .risk = row->risk};
        (void)snprintf(out[n++].line, KEPT_LINE_SIZE, "%s", row->line);
    }
    ASSERT(n < KEPT_VALUES_MAX); /* some rows have no risk */
    if (contract_keeps_undeclared(c))
        out[n++] = (struct kept_value){
            KEPT_MASK_PATH, KEPT_MASK_VALUE,
            "readers without clearance see headers that the contract does not declare",
            "personal: {show: [value, key, attachments]}"};
    return n;
}
