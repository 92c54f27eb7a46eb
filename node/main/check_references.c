#include "main/check.h"

#include "base/json_read.h"
#include "base/map.h"
#include "base/mem.h"
#include "policy/defaults.h"
#include "policy/policy.h"
#include "schema/bundle.h"

#include <stdio.h>

static const struct json_limits limits = {.max_depth = 128};

struct side {
    struct bytes *request;
    struct json_doc doc;
    uint32_t list;        /* JSON_NONE if there are no documents */
    struct map contracts; /* by name, owned; only for the current state */
    struct document **policies;
    size_t policies_n;
    struct defaults_source defaults;
};

static uint32_t first_of(const struct side *s)
{
    return s->list == JSON_NONE ? JSON_NONE : json_first(&s->doc, s->list);
}

/* Returns NULL if the document is of another kind, or if it is invalid, which validation reports
 * later. */
static struct document *document_at(const struct side *s, uint32_t i, const char *kind)
{
    struct document_errors errors = {0};
    struct document *d = json_string_is(&s->doc, json_find(&s->doc, i, "kind"), slice_str(kind))
                             ? document_parse_with_defaults(&s->doc, i, &s->defaults, &errors)
                             : NULL;
    document_errors_free(&errors);
    return d;
}

/* Returns NULL unless the document is a valid contract with a schema. */
static struct document *contract_at(const struct side *s, uint32_t i)
{
    struct document *d = document_at(s, i, "Topic");
    if (d != NULL && d->topic.value.format != SCHEMA_BYTES)
        return d;
    document_free(d);
    return NULL;
}

static const struct contract *stored_contract(const void *contracts, struct slice topic)
{
    const struct document *d = map_get(contracts, topic);
    return d ? &d->topic : NULL;
}

/* `before` is the current state, or NULL if this is it. */
static void open_side(struct side *s, struct bytes *request, const struct side *before,
                      struct arena *a)
{
    *s = (struct side){.request = request, .list = JSON_NONE};
    if (request->n > 0 && json_parse(&s->doc, bytes_slice(request), &limits, NULL) == 0)
        s->list = json_get(&s->doc, 0, "documents");
    size_t most = (s->list == JSON_NONE ? 0 : s->doc.node[s->list].count) + 1;
    s->policies = (struct document **)arena_zalloc(a, most, sizeof(void *));
    const struct policy **all = (const struct policy **)arena_zalloc(
        a, most + (before ? before->policies_n : 0), sizeof(void *));
    for (uint32_t i = first_of(s); i != JSON_NONE; i = json_sibling(&s->doc, s->list, i)) {
        struct document *d = document_at(s, i, "Policy");
        if (d) {
            all[s->policies_n] = &d->policy;
            s->policies[s->policies_n++] = d;
        }
    }
    s->defaults = (struct defaults_source){.policies = all, .policies_n = s->policies_n};
    if (before) {
        s->defaults.policies_n = policies_add_others(all, s->policies_n, before->defaults.policies,
                                                     before->defaults.policies_n);
        s->defaults.stored = stored_contract;
        s->defaults.arg = &before->contracts;
    }
    for (uint32_t i = first_of(s); !before && i != JSON_NONE;
         i = json_sibling(&s->doc, s->list, i)) {
        struct document *d = document_at(s, i, "Topic");
        if (d && !map_get(&s->contracts, d->name))
            map_put(&s->contracts, d->name, d);
        else
            document_free(d);
    }
}

static void close_side(struct side *s)
{
    for (struct map_iter it = {0}; map_next(&s->contracts, &it);)
        document_free(it.value);
    map_free(&s->contracts);
    for (size_t i = 0; i < s->policies_n; i++)
        document_free(s->policies[i]);
    json_free(&s->doc);
}

static void find_referring(const struct side *s, struct map *names)
{
    for (uint32_t i = first_of(s); i != JSON_NONE; i = json_sibling(&s->doc, s->list, i)) {
        struct document *d = contract_at(s, i);
        if (d != NULL && d->topic.value.references.n > 0)
            map_put(names, d->name, names);
        document_free(d);
    }
}

/* Detects schema errors that do not depend on the registry. Replacing the schema must not hide
 * them. */
static bool is_at_fault(const struct document *d)
{
    const struct contract *k = &d->topic;
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct schema *schema = NULL;
    bool fault = k->value.references.n == 0
                     ? document_compile(d, &schema, &errors) != 0
                     : k->value.format != SCHEMA_PROTOBUF &&
                           json_parse(&doc, k->value.schema_text, &limits, NULL) != 0;
    schema_unref(schema);
    json_free(&doc);
    document_errors_free(&errors);
    return fault;
}

/* A policy may require examples, so keep one if the contract had any. */
static void empty_schema(struct contract *k)
{
    static const char *const empty[] = {
        [SCHEMA_JSON] = "{}",
        [SCHEMA_AVRO] = "{\"type\":\"record\",\"name\":\"Value\",\"fields\":[]}",
        [SCHEMA_PROTOBUF] = "syntax = \"proto3\"; message Value {}",
        [SCHEMA_MSGPACK] = "{}",
    };
    k->value.schema_text = slice_str(empty[k->value.format]);
    if (k->value.examples.n > 0) {
        k->value.examples.n = 1;
        k->value.examples.item[0] = SLICE_LIT("{}");
    }
}

static void tell(const struct document *d)
{
    (void)fprintf(stderr,
                  d->topic.value.references.n > 0
                      ? "not validated: Topic %.*s: the value's schema, examples and "
                        "compatibility: resolving value.references requires a cluster\n"
                      : "not validated: Topic %.*s: the compatibility of the value's schema: "
                        "resolving the previous value.references requires a cluster\n",
                  SLICE_FMT(d->name));
}

static void replace(struct side *s, const struct map *names, bool tells, struct arena *a)
{
    struct splice *list = NULL;
    struct bytes text = {0};
    size_t n = 0, cap = 0;
    for (uint32_t i = first_of(s); i != JSON_NONE; i = json_sibling(&s->doc, s->list, i)) {
        struct document *d = contract_at(s, i);
        if (d != NULL && map_get(names, d->name) != NULL) {
            if (!is_at_fault(d)) {
                if (tells)
                    tell(d);
                empty_schema(&d->topic);
            }
            d->topic.value.reference_names.n = d->topic.value.references.n = 0;
            defaults_pin(&d->topic);
            document_write(d, &text);
            MEM_ROOM(list, n, cap, 8);
            list[n++] = (struct splice){s->doc.node[i].start, s->doc.node[i].length,
                                        arena_copy(a, bytes_slice(&text))};
            bytes_clear(&text);
        }
        document_free(d);
    }
    if (n > 0) {
        splice_apply(bytes_slice(s->request), list, n, &text);
        bytes_clear(s->request);
        bytes_add_slice(s->request, bytes_slice(&text));
    }
    bytes_free(&text);
    mem_free(list);
}

void stand_in_put(struct bytes *before, struct bytes *now)
{
    struct side side[2];
    struct map names = {0};
    struct arena arena;
    arena_init(&arena, 0);
    open_side(&side[0], before, NULL, &arena);
    open_side(&side[1], now, &side[0], &arena);
    for (size_t i = 0; i < 2; i++)
        find_referring(&side[i], &names);
    for (size_t i = 0; i < 2; i++)
        replace(&side[i], &names, side[i].request == now, &arena);
    for (size_t i = 0; i < 2; i++)
        close_side(&side[i]);
    map_free(&names);
    arena_free(&arena);
}
