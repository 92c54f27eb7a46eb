#include "policy/defaults.h"

#include "base/check.h"
#include "base/json_read.h"
#include "base/json_write.h"
#include "base/minmax.h"
#include "policy/kept_list.h"
#include "policy/limits.h"
#include "policy/parse.h"
#include "policy/partitioner.h"
#include "policy/policy.h"

#include <stdio.h>

#define STORED_FIELD "policy_defaults"

/* Leaves room for an inline schema of the greatest depth. */
static const struct json_limits limits = {.max_depth = 256};

enum entry_use {
    ENTRY_SUPPLIED,
    ENTRY_STATED,      /* the contract has a value of its own */
    ENTRY_MEANINGLESS, /* such as a setting of compaction for a topic that is not compacted */
};

struct entry {
    struct slice path, json;
    const struct policy *policy; /* NULL: it is from an earlier version of the contract */
    enum entry_use use;
};

/* Sorted by path, as a parsed `policy_defaults` is. */
struct entries {
    struct entry item[POLICY_DEFAULTS_MAX + 1]; /* one more than the parser accepts */
    size_t n;
};

/* ---- Paths ---- */

static struct slice path_group(struct slice path)
{
    const uint8_t *dot = path.n > 1 ? slice_find(slice_of(path.p, path.n - 1), '.') : NULL;
    return dot ? slice_of(path.p, (size_t)(dot - path.p)) : path;
}

/* Empty for a field at the top level. The name of a tag may contain further dots. */
static struct slice path_member(struct slice path)
{
    size_t n = path_group(path).n;
    return n < path.n ? slice_of(path.p + n + 1, path.n - n - 1) : SLICE_NULL;
}

/* The field's value in a document. A group that is not a map stands for all its fields. */
static uint32_t path_value(const struct json_doc *doc, uint32_t node, struct slice path)
{
    uint32_t group = json_get_slice(doc, node, path_group(path));
    struct slice member = path_member(path);
    return member.n && json_type(doc, group) == JSON_OBJECT ? json_get_slice(doc, group, member)
                                                            : group;
}

/* Generated clients send null for the fields that their caller has not set. */
static bool is_omitted(const struct json_doc *doc, uint32_t value)
{
    return json_type(doc, value) == JSON_NULL;
}

static void path_pointer(struct slice path, char out[POINTER_MAX])
{
    char group[POINTER_MAX];
    pointer_child(path_member(path).n ? group : out, "", path_group(path));
    if (path_member(path).n)
        pointer_child(out, group, path_member(path));
}

/* Does the pointer name the field, its group or one of its items? */
static bool path_is_at(struct slice path, const char *pointer)
{
    char own[POINTER_MAX];
    path_pointer(path, own);
    size_t a = strlen(own), b = strlen(pointer), n = a < b ? a : b;
    return n > 0 && strncmp(own, pointer, n) == 0 && (a == b || (a < b ? pointer : own)[n] == '/');
}

/* ---- The defaults of one Policy ---- */

static bool has_members(struct slice name)
{
    const struct field_table *t = field_table_of(DOCUMENT_TOPIC);
    for (size_t i = 0; i < t->n; i++) {
        struct slice path = slice_str(t->field[i].path);
        if (slice_eq(path_group(path), name))
            return path_member(path).n > 0 || t->field[i].type == FIELD_TAGS;
    }
    return false;
}

static bool may_have_default(struct slice name)
{
    return !slice_eq_str(name, "kind") && !slice_eq_str(name, "name") &&
           !slice_eq_str(name, STORED_FIELD);
}

static bool is_removed(struct slice name)
{
    return removed_field_is(field_table_of(DOCUMENT_TOPIC), name);
}

static void add_default(struct parse *p, struct defaults *to, const char *path, uint32_t value)
{
    struct bytes text = {0};
    if (to->paths.n == POLICY_DEFAULTS_MAX) {
        document_errors_add(p->errors, VIOLATION_LIMIT, "/defaults", "has more than %d fields",
                            POLICY_DEFAULTS_MAX);
        return;
    }
    json_canonical(p->doc, value, &text);
    to->paths.item[to->paths.n++] = slice_str(path);
    to->values.item[to->values.n++] = arena_copy(p->arena, bytes_slice(&text));
    bytes_free(&text);
}

static void check_as_contract(struct parse *p, uint32_t node)
{
    struct contract scratch = {0};
    parse_some_fields(p, field_table_of(DOCUMENT_TOPIC), &scratch, node, "/defaults");
}

/* Every node must be able to read the stored form, in which 1e20 takes 21 bytes. */
static void check_canonical_form(const struct parse *p, uint32_t node)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct parse stored = *p;
    stored.doc = &doc;
    json_canonical(p->doc, node, &text);
    if (json_parse(&doc, bytes_slice(&text), &limits, NULL) == 0)
        check_as_contract(&stored, 0);
    else
        parse_invalid(&stored, "/defaults", doc.error);
    json_free(&doc);
    bytes_free(&text);
}

static void forget_written(struct policy *policy, const char *name)
{
    struct name_list *names = &policy->default_names, *values = &policy->default_values;
    size_t kept = 0;
    for (size_t i = 0; i < names->n; i++) {
        if (slice_eq_str(names->item[i], name))
            continue;
        names->item[kept] = names->item[i];
        values->item[kept++] = values->item[i];
    }
    names->n = values->n = kept;
}

void defaults_read(struct parse *p, uint32_t node, struct policy *policy)
{
    struct defaults *to = &policy->defaults;
    if (json_type(p->doc, node) != JSON_OBJECT)
        return;
    check_as_contract(p, node);
    if (!p->errors->n)
        check_canonical_form(p, node);
    to->paths.item = arena_zalloc(p->arena, POLICY_DEFAULTS_MAX, sizeof *to->paths.item);
    to->values.item = arena_zalloc(p->arena, POLICY_DEFAULTS_MAX, sizeof *to->values.item);
    for (uint32_t i = json_first(p->doc, node); i != JSON_NONE && !p->errors->n;
         i = json_sibling(p->doc, node, i + 1)) {
        const char *name = json_cstr(p->doc, i, p->arena);
        if (is_removed(slice_str(name)))
            forget_written(policy, name);
        else if (!may_have_default(slice_str(name)))
            parse_invalid(p, arena_printf(p->arena, "/defaults/%s", name), "cannot have a default");
        else if (!has_members(slice_str(name)))
            add_default(p, to, name, i + 1);
        else if (json_type(p->doc, i + 1) != JSON_OBJECT)
            parse_invalid(p, arena_printf(p->arena, "/defaults/%s", name),
                          "must be a map; to withdraw defaults, set each of its fields to null");
        else
            for (uint32_t k = json_first(p->doc, i + 1); k != JSON_NONE && !p->errors->n;
                 k = json_sibling(p->doc, i + 1, k + 1))
                add_default(p, to,
                            arena_printf(p->arena, "%s.%s", name, json_cstr(p->doc, k, p->arena)),
                            k + 1);
    }
}

void defaults_check_stored(struct parse *p, struct contract *c)
{
    size_t bytes = 0;
    for (size_t i = 0; i < c->defaults.paths.n; i++)
        bytes += c->defaults.paths.item[i].n + c->defaults.values.item[i].n;
    if (bytes > POLICY_DEFAULTS_MAX_BYTES)
        document_errors_add(p->errors, VIOLATION_LIMIT, "/" STORED_FIELD,
                            "the defaults are %zu bytes long; at most %d", bytes,
                            POLICY_DEFAULTS_MAX_BYTES);
}

/* A null withdrew the default of another Policy, which leaves that of the field table. */
void defaults_prune(struct contract *c)
{
    struct defaults *list = &c->defaults;
    size_t kept = 0;
    for (size_t i = 0; i < list->paths.n; i++) {
        struct slice path = list->paths.item[i], json = list->values.item[i];
        if (slice_eq_str(json, "null") || is_removed(path_group(path)) ||
            kept_value_has_ended(c, path, json))
            continue;
        list->paths.item[kept] = path;
        list->values.item[kept++] = json;
    }
    list->paths.n = list->values.n = kept;
    if (kept == 0)
        *list = (struct defaults){0}; /* an empty map is not stored */
}

struct slice contract_default_entry(const struct contract *c, const char *path)
{
    for (size_t i = 0; i < c->defaults.paths.n; i++)
        if (slice_eq_str(c->defaults.paths.item[i], path))
            return c->defaults.values.item[i];
    return SLICE_NULL;
}

const char *defaults_standard(const char *path)
{
    const struct field *f = contract_field(path);
    bool has_one = f && f->standard && f->standard[0] != '\0' && strcmp(f->standard, "null") != 0;
    return has_one ? f->standard : NULL;
}

void defaults_pin(struct contract *c)
{
    static const struct slice none;
    if (!c->defaults.paths.item)
        c->defaults.paths.item = (struct slice *)&none; /* never written: the list is empty */
}

/* ---- The defaults of one topic ---- */

static void put_entry(struct entries *list, struct entry e)
{
    size_t at = 0;
    while (at < list->n && slice_cmp(list->item[at].path, e.path) < 0)
        at++;
    if (at < list->n && slice_eq(list->item[at].path, e.path)) {
        if (e.policy && policy_precedes(e.policy, list->item[at].policy))
            list->item[at] = e;
    } else if (list->n <= POLICY_DEFAULTS_MAX && may_have_default(path_group(e.path)) &&
               !is_removed(path_group(e.path))) {
        memmove(&list->item[at + 1], &list->item[at], (list->n++ - at) * sizeof e);
        list->item[at] = e;
    }
}

static bool has_entry(const struct entries *list, struct slice path)
{
    for (const struct entry *e = list->item; e < list->item + list->n; e++)
        if (slice_eq(e->path, path))
            return true;
    return false;
}

static void put_entries(struct entries *list, const struct defaults *of, const struct policy *from)
{
    for (size_t i = 0; i < of->paths.n; i++)
        put_entry(list, (struct entry){
                            .path = of->paths.item[i], .json = of->values.item[i], .policy = from});
}

static void resolve(const struct policy *const *policies, size_t n, struct slice topic,
                    struct entries *out)
{
    for (size_t i = 0; i < n; i++)
        if (slice_starts(topic, policies[i]->prefix))
            put_entries(out, &policies[i]->defaults, policies[i]);
}

struct slice defaults_find(const struct policy *const *policies, size_t n, struct slice topic,
                           const char *path)
{
    struct entries list;
    list.n = 0;
    resolve(policies, n, topic, &list);
    for (size_t i = 0; i < list.n; i++)
        if (!path ||
            (slice_eq_str(list.item[i].path, path) && !slice_eq_str(list.item[i].json, "null")))
            return list.item[i].json;
    return SLICE_NULL;
}

int64_t defaults_number(const struct policy *const *policies, size_t n, struct slice topic,
                        const char *path, int64_t otherwise)
{
    struct slice text = defaults_find(policies, n, topic, path);
    if (!text.n)
        return otherwise;
    const struct field *f = contract_field(path); /* a Policy has it, so the table has it too */
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct contract c = {0};
    struct arena arena;
    arena_init(&arena, 0);
    int rc = json_parse(&doc, text, NULL, NULL);
    parse_set_field(&(struct parse){.doc = &doc, .arena = &arena, .errors = &errors}, f, &c, "", 0);
    ASSERT(rc == 0 && errors.n == 0);
    json_free(&doc);
    arena_free(&arena);
    const void *value = (const char *)&c + f->offset;
    return f->type == FIELD_INT || f->type == FIELD_CHOICE ? *(const int32_t *)value
                                                           : *(const int64_t *)value;
}

/* A contract that is being completed. */
struct completion {
    const struct json_doc *doc;
    uint32_t node;
    const struct defaults_source *source;
    struct slice topic;
    const struct contract *stored; /* may be NULL */
    struct arena arena;
    struct entries list;
};

/* A file's own list replaces the topic's, or that of the Policies. It leaves their numbers of
 * replicas, which an export omits, and the values that an upgraded topic keeps. */
static void collect_given(struct completion *c, uint32_t given)
{
    const struct json_doc *doc = c->doc;
    const struct entries others = c->list;
    c->list.n = 0;
    for (uint32_t i = json_first(doc, given); i != JSON_NONE; i = json_sibling(doc, given, i + 1)) {
        struct entry e = {.path = json_string(doc, i, &c->arena),
                          .json = json_verbatim(doc, i + 1)};
        if (!is_omitted(doc, i + 1))
            put_entry(&c->list, e);
    }
    for (const struct entry *e = others.item; e < others.item + others.n; e++)
        if (!has_entry(&c->list, e->path) &&
            (field_is_count(e->path) || (c->stored && kept_value_is_entry(e->path, e->json))))
            put_entry(&c->list, *e);
}

static void collect(struct completion *c)
{
    struct entries *out = &c->list;
    uint32_t given = json_get(c->doc, c->node, STORED_FIELD);
    if (c->stored)
        put_entries(out, &c->stored->defaults, NULL);
    else
        resolve(c->source->policies, c->source->policies_n, c->topic, out);
    if (json_type(c->doc, given) == JSON_OBJECT)
        collect_given(c, given);
    for (struct entry *e = out->item; e < out->item + out->n; e++)
        e->use = !is_omitted(c->doc, path_value(c->doc, c->node, e->path)) ? ENTRY_STATED
                 : kept_value_is_undeclared(e->path, e->json)              ? ENTRY_MEANINGLESS
                                                                           : ENTRY_SUPPLIED;
}

int32_t defaults_replicas(const struct defaults_source *source, struct slice topic,
                          const struct contract *stored)
{
    if (stored && source->adds_replicas && source->adds_replicas(source->arg, topic))
        return stored->replicas;
    int32_t nodes_n = source->nodes_n;
    if (source->awaited_nodes)
        nodes_n += source->awaited_nodes(source->arg, topic);
    if (nodes_n == 0)
        return DEFAULT_REPLICAS;
    return (int32_t)min_i64(DEFAULT_REPLICAS, max_i64(nodes_n, stored ? stored->replicas : 1));
}

/* Does the field have the default of the table, since neither the file nor a Policy has a value? */
static bool has_standard(const struct contract *c, const char *path)
{
    return !contract_states(c, contract_field(path)) && contract_default_entry(c, path).n == 0;
}

/* A new topic gives JSON keys one spelling. In an existing topic that would move them, so it keeps
 * what it has. */
static void choose_key_spelling(const struct completion *c, struct contract *now)
{
    const struct defaults_source *source = c->source;
    if (contract_key_schema(now) != SCHEMA_JSON || !has_standard(now, "key.canonical"))
        return;
    if (c->stored)
        now->key.canonical = c->stored->key.canonical;
    else
        now->key.canonical = !(source->exists && source->exists(source->arg, c->topic));
}

static void choose_once(const struct completion *c, struct contract *now)
{
    if (c->stored)
        once_keep_earlier_defaults(now, c->stored, has_standard(now, "once.window"),
                                   has_standard(now, "once.replay") &&
                                       has_standard(now, "signing.replay"));
    once_cover_signatures(now, c->stored);
}

/* Two defaults would stop the producers of an existing topic, move its keys or give access to it.
 * Omitting the field does not keep its value, because the file would then mean something else on a
 * test node. */
static void check_existing_topic(const struct completion *c, const struct contract *now,
                                 struct document_errors *errors)
{
    static const struct contract without = {0};
    const struct defaults_source *source = c->source;
    if (!c->stored &&
        !(source->precedes_upgrade && source->precedes_upgrade(source->arg, c->topic)))
        return;
    const struct contract *was = c->stored ? c->stored : &without;
    if (now->key.partitioner != was->key.partitioner && has_standard(now, "key.partitioner"))
        document_errors_add(errors, VIOLATION_FIELD_MISSING, "/key/partitioner",
                            "the default could move this topic's keys and stop its "
                            "producers: state key.partitioner: %s to change nothing, or %s if all "
                            "of them use that hash",
                            was->key.partitioner ? partitioner_name(was->key.partitioner) : "any",
                            partitioner_name(now->key.partitioner));
    if (was->access == CONTRACT_ACCESS_LISTED && has_standard(now, "access"))
        document_errors_add(errors, VIOLATION_FIELD_MISSING, "/access",
                            "the default would let the topic's team and all its logins read and "
                            "write it: state access: listed to change nothing, or team");
}

/* ---- Completing a contract ---- */

/* Writes the supplied members of a group into the open object. */
static void put_supplied(struct json_writer *w, const struct entries *list, struct slice group)
{
    for (const struct entry *e = list->item; e < list->item + list->n; e++) {
        if (e->use == ENTRY_SUPPLIED && slice_eq(path_group(e->path), group)) {
            json_name_slice(w, path_member(e->path));
            json_put_raw(w, e->json);
        }
    }
}

static void put_stated(struct json_writer *w, const struct json_doc *doc, uint32_t node,
                       const struct entries *list, struct arena *a)
{
    for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i + 1)) {
        struct slice name = json_string(doc, i, a);
        if (is_omitted(doc, i + 1) || (list && slice_eq_str(name, STORED_FIELD)))
            continue;
        json_name_slice(w, name);
        if (!list || json_type(doc, i + 1) != JSON_OBJECT) {
            json_put_raw(w, json_verbatim(doc, i + 1));
            continue;
        }
        json_begin_object(w);
        put_stated(w, doc, i + 1, NULL, a);
        put_supplied(w, list, name);
        json_end_object(w);
    }
}

static void complete(const struct json_doc *doc, uint32_t node, const struct entries *list,
                     struct arena *a, struct bytes *out)
{
    struct slice written = SLICE_NULL;
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    put_stated(&w, doc, node, list, a);
    for (const struct entry *e = list->item; e < list->item + list->n; e++) {
        struct slice group = path_group(e->path);
        if (e->use != ENTRY_SUPPLIED || !is_omitted(doc, json_get_slice(doc, node, group)) ||
            (path_member(e->path).n && written.p && slice_eq(group, written)))
            continue;
        json_name_slice(&w, group);
        if (!path_member(e->path).n) {
            json_put_raw(&w, e->json);
            continue;
        }
        written = group;
        json_begin_object(&w);
        put_supplied(&w, list, group);
        json_end_object(&w);
    }
    json_name(&w, STORED_FIELD);
    json_begin_object(&w);
    for (const struct entry *e = list->item; e < list->item + list->n; e++) {
        json_name_slice(&w, e->path);
        json_put_raw(&w, e->json);
    }
    json_end_object(&w);
    json_end_object(&w);
}

/* Withdraws the defaults that have no meaning for this contract. Returns true if there were any. */
static bool withdraw(struct entries *list, const struct meaningless *found)
{
    bool any = false;
    for (struct entry *e = list->item; e < list->item + list->n; e++) {
        for (size_t i = 0; i < found->n && e->use == ENTRY_SUPPLIED; i++) {
            if (path_is_at(e->path, found->pointer[i])) {
                e->use = ENTRY_MEANINGLESS;
                any = true;
            }
        }
    }
    return any;
}

static struct document *parse_completed(const struct parse *how, uint32_t node,
                                        struct entries *list, struct arena *a)
{
    struct document_errors *errors = how->errors;
    struct json_doc whole = {0};
    struct bytes text = {0};
    struct meaningless found;
    struct document *d = NULL;
    struct parse p = *how;
    p.doc = &whole;
    p.meaningless = &found;
    do { /* each round but the last withdraws an entry */
        found.n = errors->n = errors->omitted = 0;
        bytes_clear(&text);
        complete(how->doc, node, list, a, &text);
        if (json_parse(&whole, bytes_slice(&text), &limits, NULL) == 0)
            d = parse_document(&p, 0);
        else
            document_errors_add(errors, VIOLATION_VALUE_INVALID, "/" STORED_FIELD,
                                "does not fit the contract: %s", whole.error);
    } while (!d && withdraw(list, &found));
    json_free(&whole);
    bytes_free(&text);
    return d;
}

/* The author of the contract has not written these values, and must learn who has. */
static void name_origins(const struct entries *list, struct document_errors *errors)
{
    for (struct document_error *error = errors->item; errors->n && error < errors->item + errors->n;
         error++) {
        const struct entry *e = list->item, *end = e + list->n;
        while (e < end && !(e->use == ENTRY_SUPPLIED && path_is_at(e->path, error->pointer)))
            e++;
        if (e == end)
            continue;
        size_t n = strlen(error->detail);
        struct slice name = e->policy ? e->policy->name : SLICE_LIT(STORED_FIELD);
        (void)snprintf(error->detail + n, sizeof error->detail - n,
                       "; %.*s comes from %s%.*s, unless the contract states it",
                       SLICE_FMT(e->path), e->policy ? "the Policy " : "", SLICE_FMT(name));
    }
}

/* Exports omit fields that are unset or empty. If the contract overrides a default in this way, the
 * default is not stored, because applying an export would bring it back. */
static void forget_cleared(struct document *d, const struct completion *c)
{
    struct defaults *stored = &d->topic.defaults;
    struct bytes text = {0};
    struct json_doc doc = {0};
    size_t kept = 0;
    for (size_t i = 0; i < stored->paths.n; i++) {
        struct slice path = stored->paths.item[i];
        bool is_stated = !is_omitted(c->doc, path_value(c->doc, c->node, path));
        if (is_stated && !text.n) {
            document_write(d, &text);
            int rc = json_parse(&doc, bytes_slice(&text), &limits, NULL);
            ASSERT(rc == 0);
        }
        if (is_stated && json_is_empty(&doc, path_value(&doc, 0, path)))
            continue;
        stored->paths.item[kept] = path;
        stored->values.item[kept++] = stored->values.item[i];
    }
    stored->paths.n = stored->values.n = kept;
    if (!kept)
        *stored = (struct defaults){0};
    json_free(&doc);
    bytes_free(&text);
}

/* The parser has seen the supplied values as if the author had written them. */
static void unstate_supplied(struct contract *k, struct completion *c)
{
    for (const struct entry *e = c->list.item; e < c->list.item + c->list.n; e++) {
        const struct field *f = contract_field(arena_strdup(&c->arena, e->path));
        if (f != NULL && e->use != ENTRY_STATED)
            field_set_remove(&k->stated, contract_field_index(f));
    }
    field_set_remove(&k->stated, contract_field_index(contract_field(STORED_FIELD)));
}

static void note_supplied(struct document *d, const struct entries *list)
{
    struct bytes text = {0};
    struct json_writer w;
    char pointer[POINTER_MAX];
    size_t n = 0;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (const struct entry *e = list->item; e < list->item + list->n; e++) {
        if (e->use != ENTRY_SUPPLIED || !e->policy || slice_eq_str(e->json, "null"))
            continue;
        path_pointer(e->path, pointer);
        json_begin_object(&w);
        json_member_cstr(&w, "pointer", pointer);
        json_name(&w, "value");
        json_put_raw(&w, e->json);
        json_member_string(&w, "policy", e->policy->name);
        json_end_object(&w);
        n++;
    }
    json_end_array(&w);
    d->topic.supplied = n ? arena_copy(&d->arena, bytes_slice(&text)) : SLICE_NULL;
    bytes_free(&text);
}

struct document *document_parse_with_defaults(const struct json_doc *doc, uint32_t node,
                                              const struct defaults_source *source,
                                              struct document_errors *errors)
{
    struct parse how = {.doc = doc, .errors = errors};
    if (!json_string_is(doc, json_find(doc, node, "kind"), SLICE_LIT("Topic")))
        return parse_document(&how, node);
    struct document_errors own = {0};
    struct completion c = {.doc = doc, .node = node, .source = source};
    arena_init(&c.arena, 0);
    c.topic = slice_str(json_get_cstr(doc, node, "name", &c.arena));
    c.stored = source->stored ? source->stored(source->arg, c.topic) : NULL;
    collect(&c);
    how.errors = &own;
    how.default_replicas = defaults_replicas(source, c.topic, c.stored);
    struct document *d =
        c.list.n ? parse_completed(&how, node, &c.list, &c.arena) : parse_document(&how, node);
    if (d && c.list.n) {
        forget_cleared(d, &c);
        unstate_supplied(&d->topic, &c);
        note_supplied(d, &c.list);
    }
    if (d) {
        choose_key_spelling(&c, &d->topic);
        choose_once(&c, &d->topic);
    }
    name_origins(&c.list, &own);
    if (d)
        check_existing_topic(&c, &d->topic, &own);
    if (own.n > 0) {
        document_free(d);
        d = NULL;
    }
    document_errors_append(errors, &own);
    document_errors_free(&own);
    arena_free(&c.arena);
    return d;
}
