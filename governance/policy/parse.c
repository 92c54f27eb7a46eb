/* A document's JSON -> struct, driven by the field tables. Every field of a table is set exactly
 * once: from the document, or from its default. */
#include "policy/parse.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "policy/attachments.h"
#include "policy/delivery/retry.h"
#include "policy/deprecation.h"
#include "policy/foreign_signature.h"
#include "policy/masks/personal.h"
#include "policy/name_list.h"
#include "policy/trace/index.h"
#include "schema/bundle.h"

#include <stdio.h>

/* The part of path below the group: path "value.format", group "value" -> "format"; NULL when the
 * field is not directly there. */
static const char *leaf_in(const char *path, const char *group, size_t group_n)
{
    if (group_n > 0) {
        if (strncmp(path, group, group_n) != 0 || path[group_n] != '.')
            return NULL;
        path += group_n + 1;
    }
    return path;
}

static bool are_alike(struct slice given, struct slice known, unsigned distance)
{
    return distance <= (given.n > known.n ? given.n : known.n) / 2 || slice_starts(given, known) ||
           (given.n > 0 && slice_starts(known, given));
}

static void unknown_field(struct parse *p, const struct field_table *t, const char *group,
                          const char *pointer, struct slice name)
{
    if (p->errors->n == DOCUMENT_ERRORS_MAX) {
        p->errors->omitted++;
        return; /* no name is looked for that nobody would read */
    }
    const char *best = "kind";
    size_t best_n = 4;
    unsigned least = group[0] == '\0' && field_table_has_kind(t)
                         ? text_distance(name, SLICE_LIT("kind"))
                         : UINT32_MAX;
    for (size_t i = 0; i < t->n; i++) {
        const char *path = t->field[i].path;
        const char *leaf = leaf_in(path, group, strlen(group));
        if (leaf == NULL || t->field[i].type == FIELD_NOT_BUILT)
            continue;
        const char *dot = strchr(leaf, '.');
        size_t n = dot != NULL ? (size_t)(dot - leaf) : strlen(leaf);
        unsigned d = text_distance(name, slice_of(leaf, n));
        if (d < least) {
            least = d;
            best = leaf;
            best_n = n;
        }
    }
    /* Right name, wrong place: "schema" beside "value" rather than in it. */
    for (size_t i = 0; least > 1 && i < t->n; i++) {
        const char *path = t->field[i].path;
        const char *dot = strrchr(path, '.');
        if (slice_eq_str(name, dot != NULL ? dot + 1 : path)) {
            best = path;
            best_n = strlen(path);
            least = 0;
        }
    }
    bool is_at_top = group[0] != '\0' && slice_eq(name, slice_of(best, best_n));
    int shown = (int)(name.n < 60 ? name.n : 60);
    if (group[0] == '\0' && slice_eq_str(name, "document"))
        document_errors_add(p->errors, VIOLATION_FIELD_UNKNOWN, pointer,
                            "%s has no field \"document\"; of the output of writ get, apply only "
                            "that part, or use writ export",
                            t->title);
    else if (is_at_top)
        document_errors_add(p->errors, VIOLATION_FIELD_UNKNOWN, pointer,
                            "%s has no field \"%.*s\" here; it belongs at the top level", t->title,
                            shown, (const char *)name.p);
    else if (are_alike(name, slice_of(best, best_n), least))
        document_errors_add(p->errors, VIOLATION_FIELD_UNKNOWN, pointer,
                            "%s has no field \"%.*s\"; did you mean \"%.*s\"?", t->title, shown,
                            (const char *)name.p, (int)best_n, best);
    else
        document_errors_add(p->errors, VIOLATION_FIELD_UNKNOWN, pointer, "%s has no field \"%.*s\"",
                            t->title, shown, (const char *)name.p);
}

enum { NOT_A_FIELD = -1, IS_A_GROUP = -2 };

/* Documents of the catalogue have their fields in the table's order, so the next one is looked at
 * first. */
static int field_find(const struct field_table *t, const char *group, struct slice name,
                      size_t *next)
{
    for (size_t k = 0; k < t->n; k++) {
        size_t i = (*next + k) % t->n;
        const char *leaf = leaf_in(t->field[i].path, group, strlen(group));
        if (leaf == NULL)
            continue;
        if (slice_eq_str(name, leaf) && strchr(leaf, '.') == NULL) {
            *next = i + 1;
            return (int)i;
        }
        if (group[0] == '\0' && strncmp(leaf, (const char *)name.p, name.n) == 0 &&
            leaf[name.n] == '.') {
            *next = i;
            return IS_A_GROUP;
        }
    }
    return NOT_A_FIELD;
}

static void parse_members(struct parse *p, const struct field_table *t, void *base, uint32_t node,
                          const char *group, const char *pointer, bool *seen, size_t *next)
{
    for (uint32_t i = json_first(p->doc, node); i != JSON_NONE;
         i = json_sibling(p->doc, node, p->doc->node[i].next)) {
        struct slice name = json_string(p->doc, i, p->arena);
        uint32_t value = p->doc->node[i].next;
        char at[POINTER_MAX];
        pointer_child(at, pointer, name);
        if (group[0] == '\0' && slice_eq_str(name, "kind") && field_table_has_kind(t))
            continue;
        /* A NUL inside the name would end the comparison early. */
        int found = slice_find(name, 0) != NULL || name.n == 0 ? NOT_A_FIELD
                                                               : field_find(t, group, name, next);
        if (found == NOT_A_FIELD && group[0] == '\0' && removed_field_is(t, name)) {
            removed_field_read(p, t, name, at, value);
        } else if (found == NOT_A_FIELD) {
            unknown_field(p, t, group, at, name);
        } else if (found != IS_A_GROUP) {
            seen[found] = true;
            if (t == field_table_of(DOCUMENT_TOPIC) && json_type(p->doc, value) != JSON_NULL)
                field_set_add(&((struct contract *)base)->stated, (size_t)found);
            parse_set_field(p, &t->field[found], base, at, value);
        } else if (json_type(p->doc, value) == JSON_OBJECT) {
            char inner[32];
            ASSERT(name.n < sizeof inner);
            (void)snprintf(inner, sizeof inner, "%.*s", SLICE_FMT(name));
            parse_members(p, t, base, value, inner, at, seen, next);
        } else if (json_type(p->doc, value) != JSON_NULL) {
            parse_invalid(p, at, "must be a map");
        }
    }
}

static void pointer_of_path(char out[POINTER_MAX], const char *base, const char *path)
{
    const char *dot = strchr(path, '.');
    if (dot == NULL) {
        pointer_child(out, base, slice_str(path));
        return;
    }
    char group[POINTER_MAX];
    pointer_child(group, base, slice_of(path, (size_t)(dot - path)));
    pointer_child(out, group, slice_str(dot + 1));
}

void parse_some_fields(struct parse *p, const struct field_table *t, void *base, uint32_t node,
                       const char *pointer)
{
    bool seen[FIELDS_MAX] = {0};
    size_t next = 0;
    parse_members(p, t, base, node, "", pointer, seen, &next);
}

void parse_fields(struct parse *p, const struct field_table *t, void *base, uint32_t node,
                  const char *pointer)
{
    bool seen[FIELDS_MAX] = {0};
    size_t next = 0;
    parse_members(p, t, base, node, "", pointer, seen, &next);
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        if (seen[i] || f->type == FIELD_NOT_BUILT)
            continue;
        if (f->standard != NULL) {
            parse_set_default(p, f, base);
            continue;
        }
        char at[POINTER_MAX];
        pointer_of_path(at, pointer, f->path);
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, at, "\"%s\" is required", f->path);
    }
}

/* A default for this field does not apply to the contract. */
static void note_meaningless(struct parse *p, bool is_meaningless, const char *pointer)
{
    struct meaningless *found = p->meaningless;
    if (is_meaningless && found && found->n < sizeof found->pointer / sizeof *found->pointer)
        found->pointer[found->n++] = pointer;
}

static void parse_meaningless(struct parse *p, const char *pointer, const char *what)
{
    note_meaningless(p, true, pointer);
    parse_invalid(p, pointer, what);
}

/* The checks of these groups reject such fields with messages of their own. */
static void note_meaningless_details(struct parse *p, const struct contract *c)
{
    static const char *const personal[] = {"/personal/fields",         "/personal/tags",
                                           "/personal/show",           "/personal/pseudonyms",
                                           "/personal/subject",        "/personal/subjects",
                                           "/personal/former_subjects"};
    bool lacks_once = c->once.id == ONCE_NONE && !c->once.header.n && !c->signing.replay;
    for (size_t i = 0; i < sizeof personal / sizeof *personal; i++)
        note_meaningless(p, c->personal.mode == PERSONAL_NONE, personal[i]);
    note_meaningless(p, c->personal.mode != PERSONAL_MASK, "/personal/replace");
    note_meaningless(p, c->once.id != ONCE_NONE && c->once.id != ONCE_HEADER, "/once/header");
    note_meaningless(p, lacks_once, "/once");
    note_meaningless(p, !attachments_are_stored(c), "/attachments/unused");
    note_meaningless(p, c->value.framing == FRAMING_NONE, "/value/subjects");
}

static void check_key(struct parse *p, const struct contract *c)
{
    enum schema_format format = contract_key_schema(c);
    if (format != SCHEMA_BYTES && c->key.schema_text.n == 0)
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, "/key/schema",
                            "format %s needs a schema", schema_format_name(format));
    if (format == SCHEMA_BYTES && c->key.schema_text.n > 0)
        parse_meaningless(p, "/key/schema",
                          "needs a key.format that has schemas, such as json or avro");
    if (format == SCHEMA_BYTES && c->key.framing != FRAMING_NONE)
        parse_meaningless(p, "/key/framing", "names a schema; give key.schema, or leave it out");
    if (format == SCHEMA_BYTES && c->key.examples.n > 0)
        parse_meaningless(p, "/key/examples", "are validated against key.schema, which is not set");
}

static void check_compaction(struct parse *p, const struct contract *c)
{
    int64_t min_ms = c->compaction.min_lag_ms, max_ms = c->compaction.max_lag_ms;
    if (c->retention.cleanup == CLEANUP_DELETE &&
        (min_ms >= 0 || max_ms >= 0 || c->compaction.delete_retention_ms >= 0 ||
         c->compaction.dirty_percent >= 0))
        parse_meaningless(p, "/compaction", "has no meaning unless retention.cleanup has compact");
    else if (max_ms >= 0 && min_ms > max_ms)
        parse_invalid(p, "/compaction", "min_lag is longer than max_lag");
}

/* Java's parser allows comments in an Avro schema, but most clients cannot read them. */
static void blank_comments(struct parse *p, enum schema_format format, struct slice *text)
{
    if (format != SCHEMA_AVRO || !text->n || !slice_find(*text, '/'))
        return;
    char *plain = arena_strdup(p->arena, *text);
    avro_blank_comments((uint8_t *)plain, text->n);
    *text = slice_of(plain, text->n);
}

/* The defaults that depend on the cluster or on other fields. */
static void adapt_defaults(struct parse *p, struct contract *c)
{
    const struct field_table *t = field_table_of(DOCUMENT_TOPIC);
    if (p->default_replicas > 0 && !contract_states(c, contract_field("replicas")))
        c->replicas = p->default_replicas;
    for (const struct field *f = t->field; f < t->field + t->n; f++)
        if (f->applies != NULL && !contract_states(c, f) && !f->applies(c))
            parse_set_text(p, f, c, f->otherwise);
}

static void check_topic(struct parse *p, struct contract *c)
{
    if (c->timestamp.past_ms == CONTRACT_PAST_FOREVER && c->timestamp.source == TIMESTAMP_APPEND)
        c->timestamp.past_ms = -1;
    timestamp_tag_read(p, c);
    defaults_check_stored(p, c);
    note_meaningless_details(p, c);
    blank_comments(p, c->value.format, &c->value.schema_text);
    blank_comments(p, contract_key_schema(c), &c->key.schema_text);
    if (c->timestamp.source == TIMESTAMP_APPEND && c->timestamp.past_ms >= 0)
        parse_meaningless(
            p, "/timestamp/past",
            "has no meaning with source append: the records' own timestamps are not kept");
    check_key(p, c);
    once_read(p->errors, c);
    if (p->form == PARSE_FILE)
        adapt_defaults(p, c);
    if (c->signing.foreign == FOREIGN_IGNORE && !foreign_signature_may_be_ignored(c))
        parse_meaningless(p, "/signing/foreign",
                          "cannot be ignore with signing.required or once.id: signature, which "
                          "need each record's own signature");
    ladder_check(p->errors, c);
    attachments_check(p->errors, c);
    index_items_check(p->errors, c);
    subjects_read(p->errors, c, p->arena);
    personal_check(p->errors, c);
    check_compaction(p, c);
    bool has_schema = c->value.schema_text.n > 0;
    if (c->value.format != SCHEMA_BYTES && !has_schema && !p->cut)
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, "/value/schema",
                            "format %s needs a schema", schema_format_name(c->value.format));
    if (c->value.format == SCHEMA_BYTES && has_schema)
        parse_meaningless(p, "/value/schema",
                          "format bytes has no schema; leave it out or use format json");
    if (c->value.format == SCHEMA_BYTES && c->value.framing != FRAMING_NONE)
        parse_meaningless(p, "/value/framing",
                          "names a schema, and format bytes has none; leave it out");
    if (c->value.subjects == SUBJECTS_RECORD &&
        (c->value.framing == FRAMING_NONE || c->value.format == SCHEMA_MSGPACK))
        parse_invalid(p, "/value/subjects",
                      "record needs a value.framing, and the format avro, protobuf or json");
    if (c->value.format != SCHEMA_PROTOBUF && c->value.protovalidate != RULE_IGNORE)
        parse_meaningless(p, "/value/protovalidate",
                          "has no meaning unless the format is protobuf");
    if (c->min_insync_replicas > c->replicas)
        document_errors_add(p->errors, VIOLATION_VALUE_INVALID, "/min_insync_replicas",
                            "is %d, more than the %d replicas", c->min_insync_replicas,
                            c->replicas);
    if (c->flush == FLUSH_REPLICATED && c->min_insync_replicas < 2)
        parse_invalid(p, "/flush", "replicated requires min_insync_replicas of 2 or more");
}

static void check_deprecated(struct parse *p, uint32_t node, const struct contract *c)
{
    uint32_t given = json_get(p->doc, node, "deprecated");
    if (given != JSON_NONE && json_type(p->doc, given) == JSON_OBJECT && !contract_is_deprecated(c))
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, "/deprecated",
                            "needs a successor, a sunset or both");
    if (slice_eq(c->deprecated.successor, c->name))
        parse_invalid(p, "/deprecated/successor", "must be another topic");
}

static void check_internal(struct parse *p, const struct producer *producer)
{
    for (size_t i = 0; i < producer->internal.n; i++) {
        struct slice name = producer->internal.item[i];
        char at[POINTER_MAX];
        pointer_item(at, "/internal", (uint32_t)i);
        bool is_prefix = name.n > 2 && slice_eq_str(slice_from(name, name.n - 2), "-*");
        name.n -= is_prefix ? 2 : 0;
        if (!field_name_valid(name))
            parse_invalid(p, at, "must be a topic name, or one of the groups followed by -*");
        else if (is_prefix && !name_list_has(producer->groups, name))
            parse_invalid(p, at,
                          "must be one of the groups followed by -*: add that name to groups");
    }
}

static void check_producer(struct parse *p, const struct producer *producer)
{
    check_internal(p, producer);
    check_replies(p, &producer->replies);
    for (size_t i = 0; i < producer->topics.n; i++) {
        struct slice name = producer->topics.item[i];
        char at[POINTER_MAX];
        pointer_item(at, "/topics", (uint32_t)i);
        struct slice stem = name;
        if (stem.p[stem.n - 1] == '*')
            stem.n--;
        if (stem.n > 0 && !field_name_valid(stem))
            parse_invalid(p, at, "must be a topic name, or a prefix that ends in *");
    }
    for (size_t i = 0; i < producer->groups.n; i++) {
        struct slice name = producer->groups.item[i];
        char at[POINTER_MAX];
        pointer_item(at, "/groups", (uint32_t)i);
        if (slice_find(slice_of(name.p, name.n - 1), '*'))
            parse_invalid(p, at, "must be a group name, or a prefix that ends in *");
    }
}

static void check_policy(struct parse *p, const struct policy *policy)
{
    if (policy->prefix.n > 0 && !field_name_valid(policy->prefix))
        parse_invalid(p, "/prefix", "must be a topic name prefix, without *");
    for (size_t i = 0; i < policy->required_fields.n; i++) {
        char at[POINTER_MAX];
        pointer_item(at, "/required", (uint32_t)i);
        if (policy->required_fields.item[i].p[0] != '/')
            parse_invalid(p, at, "must be a JSON Pointer such as /description");
    }
    if (policy->retention_min_ms >= 0 && policy->retention_max_ms >= 0 &&
        policy->retention_min_ms > policy->retention_max_ms)
        parse_invalid(p, "/retention", "min is longer than max");
    if (!policy->adopt.team.n &&
        (policy->adopt.compatibility.n || policy->adopt.mode.n || policy->adopt.accept.n ||
         policy->adopt.event.n || policy->adopt.rules.n))
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, "/adopt/team",
                            "adopt needs the team that owns the contracts");
}

bool document_kind_parse(struct slice name, enum document_kind *out)
{
    for (unsigned k = 0; k < DOCUMENT_KINDS; k++) {
        if (slice_eq_str(name, document_kind_name((enum document_kind)k))) {
            *out = (enum document_kind)k;
            return true;
        }
    }
    return false;
}

static bool ends_in(struct slice pointer, const char *path, size_t n)
{
    if (pointer.n <= n || pointer.p[pointer.n - n - 1] != '/')
        return false;
    for (size_t i = 0; i < n; i++)
        if (pointer.p[pointer.n - n + i] != (path[i] == '.' ? '/' : path[i]))
            return false;
    return true;
}

bool document_knows_field(struct slice detail, struct slice pointer)
{
    if (slice_take(&pointer, "/documents/"))
        while (pointer.n > 0 && pointer.p[0] != '/')
            pointer = slice_from(pointer, 1);
    for (int k = 0; k < DOCUMENT_KINDS; k++) {
        const struct field_table *t = field_table_of((enum document_kind)k);
        for (size_t i = 0; slice_starts(detail, slice_str(t->title)) && i < t->n; i++) {
            const char *path = t->field[i].path;
            size_t n = pointer.n - 1;
            if ((n == strlen(path) || n == strcspn(path, ".")) && ends_in(pointer, path, n))
                return true;
        }
    }
    return false;
}

#define KINDS "Topic, Team, Producer, Policy, Grant, Quota, Webhook or Link"

static bool parse_kind(struct parse *p, uint32_t node, enum document_kind *kind)
{
    if (json_type(p->doc, node) != JSON_OBJECT) {
        parse_invalid(p, "", "a document must be a map with kind and name");
        return false;
    }
    uint32_t member = json_get(p->doc, node, "kind");
    if (member == JSON_NONE) {
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, "/kind",
                            "\"kind\" is required: " KINDS);
        return false;
    }
    if (json_type(p->doc, member) != JSON_STRING) {
        parse_invalid(p, "/kind", "must be " KINDS);
        return false;
    }
    struct slice name = json_string(p->doc, member, p->arena);
    if (document_kind_parse(name, kind))
        return true;
    const char *nearest = NULL;
    unsigned least = UINT32_MAX;
    for (unsigned k = 0; k < DOCUMENT_KINDS; k++) {
        const char *known = document_kind_name((enum document_kind)k);
        unsigned d = text_distance(name, slice_str(known));
        if (d < least) {
            least = d;
            nearest = known;
        }
    }
    document_errors_add(p->errors, VIOLATION_KIND_UNKNOWN, "/kind",
                        "no kind \"%.*s\"; did you mean \"%s\"? (" KINDS ")",
                        (int)(name.n < 60 ? name.n : 60), (const char *)name.p, nearest);
    return false;
}

static void check_document(struct parse *p, uint32_t node, struct document *d)
{
    switch (d->kind) {
    case DOCUMENT_TOPIC:
        d->name = d->topic.name;
        check_topic(p, &d->topic);
        check_deprecated(p, node, &d->topic);
        if (p->form == PARSE_STORED)
            kept_values_read(p, &d->topic);
        if (p->form != PARSE_VERBATIM)
            defaults_prune(&d->topic);
        if (p->form != PARSE_FILE)
            d->topic.stated = (struct field_set){0}; /* see contract_read_stated */
        break;
    case DOCUMENT_TEAM:
        d->name = d->team.name;
        break;
    case DOCUMENT_PRODUCER:
        d->name = d->producer.name;
        check_producer(p, &d->producer);
        break;
    case DOCUMENT_POLICY:
        d->name = d->policy.name;
        defaults_read(p, json_get(p->doc, node, "defaults"), &d->policy);
        check_policy(p, &d->policy);
        check_destinations(p, &d->policy.webhooks);
        break;
    case DOCUMENT_GRANT:
        d->name = d->grant.name;
        check_grant(p, &d->grant);
        break;
    case DOCUMENT_QUOTA:
        d->name = d->quota.name;
        check_quota(p, &d->quota);
        break;
    case DOCUMENT_WEBHOOK:
        d->name = d->webhook.name;
        check_webhook(p, &d->webhook);
        break;
    case DOCUMENT_LINK:
        d->name = d->link.name;
        check_link(p, &d->link);
        break;
    case DOCUMENT_KINDS:
        break;
    }
}

struct document *parse_document(const struct parse *how, uint32_t node)
{
    /* Errors of its own, so that a full list of the caller's cannot hide one. */
    struct document_errors own = {0};
    struct document *d = MEM_NEW(struct document);
    arena_init(&d->arena, 0);
    struct parse p = *how;
    p.arena = &d->arena;
    p.errors = &own;
    if (parse_kind(&p, node, &d->kind)) {
        parse_fields(&p, field_table_of(d->kind), &d->topic, node, "");
        if (own.n == 0)
            check_document(&p, node, d);
    }
    if (own.n > 0) {
        document_errors_append(how->errors, &own);
        document_free(d);
        d = NULL;
    }
    document_errors_free(&own);
    return d;
}

struct document *document_parse(const struct json_doc *doc, uint32_t node,
                                struct document_errors *errors)
{
    return parse_document(&(struct parse){.doc = doc, .errors = errors}, node);
}

struct document *document_parse_response(const struct json_doc *doc, uint32_t node,
                                         struct document_errors *errors)
{
    return parse_document(&(struct parse){.doc = doc, .errors = errors, .form = PARSE_RESPONSE},
                          node);
}

/* What stands in a text that document_write made. */
static struct slice source_of(struct slice text, struct arena *a)
{
    struct json_doc doc = {0};
    int rc = json_parse(&doc, text, NULL, NULL);
    ASSERT(rc == 0);
    struct parse p = {.doc = &doc, .arena = a};
    struct slice out = parse_source(&p, 0);
    json_free(&doc);
    return out;
}

static struct name_list sources_of(struct slice text, struct arena *a)
{
    struct json_doc doc = {0};
    int rc = json_parse(&doc, text, NULL, NULL);
    ASSERT(rc == 0 && json_type(&doc, 0) == JSON_ARRAY);
    struct parse p = {.doc = &doc, .arena = a};
    struct name_list list = {arena_zalloc(a, doc.node[0].count + 1, sizeof *list.item), 0};
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i))
        list.item[list.n++] = parse_source(&p, i);
    json_free(&doc);
    return list;
}

struct document *document_join(const struct document *cut, struct slice schema,
                               struct slice examples, struct arena *a)
{
    struct document *d = arena_alloc(a, sizeof *d);
    ASSERT(cut->kind == DOCUMENT_TOPIC);
    *d = *cut;
    d->arena = (struct arena){0};
    if (schema.n > 0)
        d->topic.value.schema_text = source_of(schema, a);
    if (examples.n > 0)
        d->topic.value.examples = sources_of(examples, a);
    return d;
}

void document_free(struct document *d)
{
    if (d == NULL)
        return;
    arena_free(&d->arena);
    mem_free(d);
}
