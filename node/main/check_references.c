#include "main/check_references.h"

#include "base/map.h"
#include "base/mem.h"
#include "policy/contract.h"
#include "schema/bundle.h"

#include <stdio.h>

static const struct json_limits limits = {.max_depth = 128};

struct side {
    struct bytes *request;
    struct json_doc doc;
    uint32_t list; /* JSON_NONE if there are no documents */
};

static void open_side(struct side *s, struct bytes *request)
{
    *s = (struct side){.request = request, .list = JSON_NONE};
    if (request->n > 0 && json_parse(&s->doc, bytes_slice(request), &limits, NULL) == 0)
        s->list = json_get(&s->doc, 0, "documents");
}

static uint32_t first_of(const struct side *s)
{
    return s->list == JSON_NONE ? JSON_NONE : json_first(&s->doc, s->list);
}

/* Returns NULL if the document is not a contract with a schema, or if it is invalid, which
 * validation reports later. */
static struct document *contract_at(const struct side *s, uint32_t i)
{
    struct document_errors errors = {0};
    struct document *d = document_parse(&s->doc, i, &errors);
    document_errors_free(&errors);
    if (d != NULL && d->kind == DOCUMENT_TOPIC && d->topic.value.format != SCHEMA_BYTES)
        return d;
    document_free(d);
    return NULL;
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
    open_side(&side[0], before);
    open_side(&side[1], now);
    for (size_t i = 0; i < 2; i++)
        find_referring(&side[i], &names);
    for (size_t i = 0; i < 2; i++) {
        replace(&side[i], &names, side[i].request == now, &arena);
        json_free(&side[i].doc);
    }
    map_free(&names);
    arena_free(&arena);
}
