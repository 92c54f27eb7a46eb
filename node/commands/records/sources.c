#include "commands/records/sources.h"

#include "base/codec.h"
#include "base/mem.h"

enum { KEYS_MAX = 1000 }; /* further keys are fetched each time */

/* kid is PRODUCER/KEY. Fetches the key itself, which is public, because the user may lack
 * permission to see the Producer. */
static void ask(const struct cli *c, struct signer_key *out)
{
    const char *slash = strchr(out->kid, '/');
    struct bytes path = {0};
    struct answer a = {0};
    size_t n = 0;
    if (slash == NULL)
        return;
    char *producer = mem_strndup(out->kid, (size_t)(slash - out->kid));
    bytes_add_str(&path, "/v1/producers");
    path_add(&path, producer);
    bytes_add_str(&path, "/keys");
    path_add(&path, slash + 1);
    out->known = answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 && a.status == 200 &&
                 base64url_get(slice_str(answer_text(a.json, "public_key")), out->key.public_key,
                               sizeof out->key.public_key, &n) &&
                 n == sizeof out->key.public_key;
    (void)time_parse(slice_str(answer_text(a.json, "not_before")), &out->key.not_before_ms);
    (void)time_parse(slice_str(answer_text(a.json, "not_after")), &out->key.not_after_ms);
    if (time_parse(slice_str(answer_text(a.json, "revoked_at")), &out->key.revoked_at_ms))
        out->key.state = KEY_REVOKED;
    mem_free(producer);
    bytes_free(&path);
    answer_free(&a);
}

static const struct signer_key *cached_key(struct sources *s, const char *kid)
{
    for (size_t i = 0; i < s->keys_n; i++)
        if (strcmp(s->key[i].kid, kid) == 0)
            return &s->key[i];
    if (s->keys_n == KEYS_MAX)
        s->keys_n--;
    MEM_ROOM(s->key, s->keys_n, s->keys_cap, 8);
    struct signer_key *k = &s->key[s->keys_n++];
    *k = (struct signer_key){0};
    (void)snprintf(k->kid, sizeof k->kid, "%s", kid);
    ask(s->named.c, k);
    return k;
}

const struct producer_key *sources_find_key(void *arg, const char *kid)
{
    const struct signer_key *k = cached_key(arg, kid);
    return k->known ? &k->key : NULL;
}

static struct schema *find_version(void *arg, int32_t id)
{
    return named_find(arg, &(struct frame_name){.id = id}).schema;
}

static void take_versions(struct values *v, const struct json_doc *topic, const struct contract *k)
{
    for (int is_key = 0; is_key < 2; is_key++)
        v->versions[is_key] =
            (struct versions){.history = schema_history_read(topic, is_key, &v->histories),
                              .current = is_key ? v->key.schema : v->value.schema,
                              .type = is_key ? SLICE_NULL : k->type,
                              .find = find_version,
                              .arg = v->arg};
}

/* A contract written by a later release may use features unknown to this one. Values are then
 * shown as if the topic had no contract. */
static struct document *take_contract(struct values *v, struct slice answer)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct document *d = NULL;
    if (json_parse(&doc, answer, &values_limits, NULL) == 0) {
        uint32_t node = json_get(&doc, 0, "document");
        if (json_type(&doc, node) == JSON_OBJECT)
            d = document_parse_response(&doc, node, &errors);
        if (d != NULL) {
            v->value.framing = d->topic.value.framing;
            v->key.framing = d->topic.key.framing;
            if (document_compile(d, &v->value.schema, &errors) != 0)
                v->value.schema = NULL;
            if (document_compile_key(d, &v->key.schema, &errors) != 0)
                v->key.schema = NULL;
            take_versions(v, &doc, &d->topic);
        }
        if (errors.n > 0)
            (void)fprintf(stderr,
                          "writ: the contract's schema cannot be compiled by this program, so "
                          "values are shown without it: %s\n",
                          errors.item[0].detail);
    }
    document_errors_free(&errors);
    json_free(&doc);
    return d;
}

static struct schema *find_schema(void *arg, const struct frame_name *name)
{
    return named_find(arg, name).schema;
}

static void drop_contract(struct sources *s, struct values *v)
{
    values_forget_versions(v);
    schema_unref(v->value.schema);
    schema_unref(v->key.schema);
    v->value.schema = v->key.schema = NULL;
    s->key_identity = 0;
    if (s->document)
        document_free(s->document);
}

static void take_response(struct sources *s, struct values *v, struct slice response)
{
    if (slice_eq(response, bytes_slice(&s->response)))
        return;
    drop_contract(s, v);
    bytes_clear(&s->response);
    bytes_add_slice(&s->response, response);
    s->document = take_contract(v, response);
    if (s->document)
        s->named.options.unknown_fields = s->document->topic.value.unknown_fields == UNKNOWN_ACCEPT;
}

void sources_refresh(struct sources *s, struct values *v)
{
    const struct contract *k = s->document ? &s->document->topic : NULL;
    struct answer a = {0};
    bool depends =
        k &&
        ((k->value.framing == FRAMING_NONE && schema_is_needed_to_decode(k->value.format)) ||
         (k->key.framing == FRAMING_NONE && schema_is_needed_to_decode(contract_key_schema(k))));
    if (depends && answer_any(s->named.c, "GET", bytes_cstr(&s->path), NULL, &a) == 0 &&
        a.status == 200)
        take_response(s, v, bytes_slice(&a.body));
    answer_free(&a);
}

int sources_open(struct sources *s, struct values *v, const struct cli *c, struct slice topic,
                 bool may_lack)
{
    char *name = mem_strndup((const char *)topic.p, topic.n);
    struct bytes path = {0};
    struct answer a = {0};
    *s = (struct sources){.named.c = c};
    values_init(v, find_schema, &s->named);
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, name);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    bool lacks = rc == 0 && a.status == 404 && may_lack;
    if (rc == 0 && a.status == 404 && !lacks)
        rc = answer_known(c, "topics", name);
    if (rc == 0 && a.status / 100 != 2 && !lacks)
        rc = answer_tell(&a);
    if (rc == 0 && a.status / 100 == 2)
        take_response(s, v, bytes_slice(&a.body));
    answer_free(&a);
    s->path = path;
    mem_free(name);
    return rc;
}

struct key_rules sources_key_rules(struct sources *s, const struct values *v, struct slice key)
{
    struct key_rules rules = {.contract = s->document ? &s->document->topic : NULL,
                              .schema = v->key.schema};
    struct frame_name name = {0};
    if (!rules.contract || !rules.schema || v->key.framing != FRAMING_CONFLUENT ||
        !frame_has_prefix(key, &name.id))
        return rules;
    if (s->key_identity == 0)
        s->key_identity =
            named_identity(schema_format_of(rules.schema), rules.contract->key.schema_text);
    if (named_find(&s->named, &name).identity == s->key_identity)
        rules.schema_id = name.id;
    return rules;
}

void sources_close(struct sources *s, struct values *v)
{
    drop_contract(s, v);
    values_free(v);
    named_free(&s->named);
    mem_free(s->key);
    bytes_free(&s->path);
    bytes_free(&s->response);
}

static bool guid_parse(struct slice text, uint8_t guid[16])
{
    uint8_t hex[32];
    size_t n = 0;
    for (size_t i = 0; i < text.n && n < sizeof hex; i++)
        if (text.p[i] != '-')
            hex[n++] = text.p[i];
    return hex_get(slice_of(hex, n), guid, 16, &n) && n == 16;
}

int64_t sources_find_version(struct sources *s, const char *topic, bool is_key, int64_t version,
                             struct frame_name *name)
{
    struct arena arena = {0};
    struct json_doc doc = {0};
    struct bytes path = {0};
    int64_t id = 0;
    bytes_add_str(&path, "/subjects");
    path_add(&path, topic);
    bytes_printf(&path, "-%s/versions/%s", is_key ? "key" : "value",
                 version ? arena_printf(&arena, "%lld", (long long)version) : "latest");
    bool ok = named_ask(&s->named, bytes_cstr(&path), NULL, &arena, &doc) &&
              json_int64(&doc, json_get(&doc, 0, "id"), &id) &&
              json_int64(&doc, json_get(&doc, 0, "version"), &version) &&
              guid_parse(json_string(&doc, json_get(&doc, 0, "guid"), &arena), name->guid);
    name->id = (int32_t)id;
    json_free(&doc);
    arena_free(&arena);
    bytes_free(&path);
    return ok ? version : 0;
}

int sources_find_current(struct sources *s, const char *topic, bool is_key, struct frame_name *name)
{
    if (sources_find_version(s, topic, is_key, 0, name))
        return 0;
    return cli_fail(
        CLI_REFUSED,
        "the ID of the contract's schema cannot be read from /subjects/%s-%s/versions/latest",
        topic, is_key ? "key" : "value");
}
