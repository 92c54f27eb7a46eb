#include "cli/contracts/contracts.h"

struct slice import_producer_of(void *context, struct slice name)
{
    struct import_producers *p = context;
    struct bytes path = {0};
    struct json_doc doc = {0};
    struct answer a = {0};
    struct slice producer = SLICE_NULL;
    bytes_add_str(&path, "/v1/producers");
    path_add(&path, arena_strdup(&p->arena, name));
    if (p->status == 0)
        p->status = answer_any(p->c, "GET", bytes_cstr(&path), NULL, &a);
    /* The plan reports any problem that repeats itself. */
    if (p->status == 0 && (a.status == 429 || a.status >= 500))
        p->status = answer_tell(&a);
    if (p->status == 0 && a.status == 200 &&
        json_parse(&doc, bytes_slice(&a.body), NULL, NULL) == 0 &&
        json_type(&doc, json_get(&doc, 0, "document")) == JSON_OBJECT)
        producer = arena_copy(&p->arena, json_raw(&doc, json_get(&doc, 0, "document")));
    json_free(&doc);
    answer_free(&a);
    bytes_free(&path);
    return producer;
}
