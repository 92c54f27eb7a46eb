#include "cli/contracts/contracts.h"

#include "cli/contracts/edition_choice.h"

/* Returns whether the resource exists. The plan reports any problem that repeats itself. */
static bool ask_for(struct import_edition *e, const char *path, struct answer *a)
{
    *a = (struct answer){0};
    if (e->status == 0)
        e->status = answer_any(e->c, "GET", path, NULL, a);
    if (e->status == 0 && (a->status == 429 || a->status >= 500))
        e->status = answer_tell(a);
    return e->status == 0 && a->status == 200;
}

static enum edition edition_of_new_topics(struct import_edition *e)
{
    struct answer a = {0};
    if (!e->knows_default && cli_value(e->c, "edition") != NULL)
        (void)edition_parse(slice_str(cli_value(e->c, "edition")), &e->of_new_topics);
    else if (!e->knows_default && ask_for(e, "/v1/session", &a))
        e->of_new_topics = cli_edition_of(a.json);
    e->knows_default = true;
    answer_free(&a);
    return e->of_new_topics;
}

static enum edition ask_edition(struct import_edition *e, struct slice topic)
{
    struct bytes name = {0}, path = {0};
    struct answer a;
    enum edition edition;
    bytes_add_slice(&name, topic);
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, bytes_cstr(&name));
    bool exists = ask_for(e, bytes_cstr(&path), &a);
    const cJSON *contract = cJSON_GetObjectItemCaseSensitive(a.json, "document");
    const cJSON *first = cJSON_GetObjectItemCaseSensitive(a.json, "default_edition");
    if (!exists)
        edition = edition_of_new_topics(e);
    else if (cJSON_IsNumber(first))
        edition = (enum edition)first->valueint;
    else
        edition = cli_edition_of(contract);
    answer_free(&a);
    bytes_free(&name);
    bytes_free(&path);
    return edition;
}

enum edition import_edition_of(void *context, struct slice topic)
{
    struct import_edition *e = context;
    enum edition *known = map_get(&e->known, topic);
    if (known == NULL) {
        known = arena_alloc(&e->arena, sizeof *known);
        *known = ask_edition(e, topic);
        map_put(&e->known, topic, known);
    }
    return *known;
}

struct slice import_producer_of(void *context, struct slice name)
{
    struct import_edition *e = context;
    struct bytes path = {0};
    struct json_doc doc = {0};
    struct answer a;
    struct slice producer = SLICE_NULL;
    bytes_add_str(&path, "/v1/producers");
    path_add(&path, arena_strdup(&e->arena, name));
    if (ask_for(e, bytes_cstr(&path), &a) &&
        json_parse(&doc, bytes_slice(&a.body), NULL, NULL) == 0 &&
        json_type(&doc, json_get(&doc, 0, "document")) == JSON_OBJECT)
        producer = arena_copy(&e->arena, json_raw(&doc, json_get(&doc, 0, "document")));
    json_free(&doc);
    answer_free(&a);
    bytes_free(&path);
    return producer;
}

void import_edition_free(struct import_edition *e)
{
    map_free(&e->known);
    arena_free(&e->arena);
}
