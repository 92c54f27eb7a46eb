#include "history.h"

#include "catalogue/access/tokens.h"
#include "catalogue/erasure/erasure_report.h"
#include "catalogue/internal.h"

#include <stdio.h>

unsigned pick(struct world *w, unsigned n)
{
    return (unsigned)(world_random(w) % n);
}

static const char *const teams[] = {"t", "u", "v"};
static const char *const topics[] = {"shop.a", "shop.b", "shop_b", "off.x", "host", "z"};
static const char *const producers[] = {"p", "q"};

static void add_topic(struct world *w, struct bytes *b)
{
    static const char *const values[] = {
        "{\"format\":\"bytes\"}",
        "{\"format\":\"json\",\"schema\":{\"type\":\"object\"}}",
        "{\"format\":\"json\",\"schema\":{\"type\":\"object\",\"required\":[\"a\"]},"
        "\"examples\":[{\"a\":1}]}",
        "{\"format\":\"json\",\"schema\":{\"type\":\"object\"},\"examples\":[{},{\"b\":\"\\u00e4\"}"
        "]}",
    };
    bytes_printf(b,
                 "{\"kind\":\"Topic\",\"name\":\"%s\",\"team\":\"%s\",\"value\":%s,"
                 "\"partitions\":%u,\"retention\":{\"time\":\"%ud\"},\"mode\":\"%s\"}",
                 topics[pick(w, 6)], teams[pick(w, 3)], values[pick(w, 4)], 1 + pick(w, 4),
                 1 + pick(w, 3), pick(w, 4) ? "enforce" : "off");
}

static void add_producer(struct world *w, struct bytes *b)
{
    char key[64];
    bytes_printf(b, "{\"kind\":\"Producer\",\"name\":\"%s\",\"team\":\"%s\",\"topics\":[\"%s\"]",
                 producers[pick(w, 2)], teams[pick(w, 3)], topics[pick(w, 6)]);
    if (pick(w, 2))
        bytes_printf(b, ",\"keys\":[{\"id\":\"k%u\",\"public_key\":\"%s\"}]", pick(w, 30),
                     world_key(pick(w, 100), key));
    bytes_add_str(b, "}");
}

static struct request *random_apply(struct world *w)
{
    struct bytes b = {0};
    unsigned n = 1 + pick(w, 4);
    bytes_add_str(&b, "[");
    for (unsigned i = 0; i < n; i++) {
        if (i)
            bytes_add_str(&b, ",");
        switch (pick(w, 5)) {
        case 0:
            bytes_printf(&b, "{\"kind\":\"Team\",\"name\":\"%s\",\"contact\":\"%u\"}",
                         teams[pick(w, 3)], pick(w, 3));
            break;
        case 1:
            add_producer(w, &b);
            break;
        case 2:
            bytes_printf(&b,
                         "{\"kind\":\"Policy\",\"name\":\"off\",\"prefix\":\"off.\","
                         "\"governance\":\"%s\"}",
                         pick(w, 3) ? "off" : "on");
            break;
        default:
            add_topic(w, &b);
            break;
        }
    }
    bytes_add_str(&b, "]");
    struct request *r = world_documents(w, bytes_cstr(&b));
    bytes_free(&b);
    if (pick(w, 8) == 0) {
        r->apply.prune = true;
        r->apply.prune_scope = request_text(r, "shop");
    }
    return r;
}

static struct request *random_kafka(struct world *w)
{
    static const enum request_kind kinds[] = {REQUEST_TOPIC_CREATE, REQUEST_TOPIC_CREATE,
                                              REQUEST_TOPIC_DELETE, REQUEST_PARTITIONS_ADD,
                                              REQUEST_CONFIG_SET};
    struct request *r = world_request(w, kinds[pick(w, 5)]);
    r->name = request_text(r, topics[3]);
    r->topic.partitions = 1 + (int32_t)pick(w, 6);
    r->topic.replicas = 1;
    struct view_config *config = arena_zalloc(&r->arena, 1, sizeof *config);
    config->name = request_text(r, "retention.bytes");
    if (pick(w, 3))
        config->value = request_text(r, pick(w, 2) ? "1000" : "-1");
    r->topic.config = config;
    r->topic.config_n = pick(w, 2);
    return r;
}

static struct request *random_key(struct world *w)
{
    char id[16];
    struct request *r = world_request(w, pick(w, 2) ? REQUEST_KEY_ADD : REQUEST_KEY_REVOKE);
    r->name = request_text(r, producers[pick(w, 2)]);
    snprintf(id, sizeof id, "k%u", pick(w, 30));
    r->key.id = request_text(r, id);
    r->key.reason = request_text(r, "why");
    world_key_bytes(pick(w, 100), r->key.public_key);
    return r;
}

/* Of subjects that contracts have, had, or never have. */
static struct request *random_subject(struct world *w)
{
    static const char *const subjects[] = {"shop.a-value", "shop.b-value", "x", "y", "off.x-value"};
    static const char *const texts[] = {"true", "{\"type\":\"object\"}", "{\"required\":[\"a\"]}",
                                        "{ \"type\": \"object\" }", "false"};
    static const enum subject_change changes[] = {
        SUBJECT_REGISTER, SUBJECT_REGISTER, SUBJECT_REGISTER, SUBJECT_PROPOSE, SUBJECT_DELETE,
        SUBJECT_DELETE,   SUBJECT_CONFIG,   SUBJECT_MODE,     SUBJECT_REFUSE};
    struct request *r = world_request(w, REQUEST_SUBJECT);
    struct request_subject *s = r->subject = arena_zalloc(&r->arena, 1, sizeof *s);
    s->change = changes[pick(w, 9)];
    s->context = pick(w, 4) ? SLICE_NULL : SLICE_LIT("dev");
    s->subject = request_text(r, subjects[pick(w, 5)]);
    s->format = SCHEMA_JSON;
    s->text = request_text(r, texts[pick(w, 5)]);
    s->permanent = pick(w, 2);
    s->force = pick(w, 2);
    s->remove = pick(w, 3) > 0;
    s->level = (int32_t)pick(w, 7);
    s->mode = pick(w, 3) ? SUBJECT_READWRITE : SUBJECT_IMPORT;
    const struct view *v = catalogue_view(w->a);
    const struct view_subject *is = view_subject_by_name(v, s->context, s->subject);
    bool import = view_subject_mode(v, s->context, s->subject) == SUBJECT_IMPORT;
    s->judged = is ? is->rev : 0;
    view_unref(v);
    if (import || s->change == SUBJECT_REFUSE)
        s->id = 1 + (int32_t)pick(w, 12);
    if (import || s->change == SUBJECT_DELETE)
        s->version = (int32_t)pick(w, 4);
    if (s->change == SUBJECT_REGISTER && pick(w, 4) == 0) {
        struct view_reference *ref = arena_zalloc(&r->arena, 1, sizeof *ref);
        *ref = (struct view_reference){SLICE_LIT("r"), request_text(r, subjects[2]), 1};
        s->reference = ref;
        s->references_n = 1;
    }
    return r;
}

struct request *random_request(struct world *w)
{
    struct request *r;
    if (pick(w, 3) == 0)
        return random_subject(w);
    switch (pick(w, 10)) {
    case 0:
    case 1:
        return random_kafka(w);
    case 2:
        return random_key(w);
    case 3:
        r = world_request(w, REQUEST_DELETE);
        r->deletion.kind = (enum document_kind)pick(w, 4);
        r->name = request_text(r, r->deletion.kind == DOCUMENT_TOPIC      ? topics[pick(w, 6)]
                                  : r->deletion.kind == DOCUMENT_TEAM     ? teams[pick(w, 3)]
                                  : r->deletion.kind == DOCUMENT_PRODUCER ? producers[pick(w, 2)]
                                                                          : "off");
        break;
    case 4:
        r = world_request(w, REQUEST_PRODUCER_IDS);
        r->producer_ids.count = 10;
        break;
    default:
        r = random_apply(w);
        break;
    }
    if (pick(w, 2)) {
        r->accept.item = arena_zalloc(&r->arena, 1, sizeof *r->accept.item);
        r->accept.item[r->accept.n++] = request_text(r, "loses-records");
    }
    r->dry_run = pick(w, 10) == 0;
    if (pick(w, 10) == 0)
        r->idempotency_key = request_text(r, pick(w, 2) ? "one" : "two");
    return r;
}

/* ---- permissions, derived topics and soft deletion ---- */

struct request *accepting(struct request *r)
{
    static const char *const guards[] = {"loses-records", "no-administrator", "unchecked-changes"};
    r->accept.item = arena_zalloc(&r->arena, 3, sizeof *r->accept.item);
    for (size_t i = 0; i < 3; i++)
        r->accept.item[r->accept.n++] = slice_str(guards[i]);
    return r;
}

struct request *named(struct world *w, enum request_kind kind, const char *name,
                      const char *setting, const char *value)
{
    struct request *r = accepting(world_request(w, kind));
    struct view_config *config = arena_zalloc(&r->arena, 1, sizeof *config);
    r->name = request_text(r, name);
    if (setting)
        *config = (struct view_config){request_text(r, setting), request_text(r, value)};
    if (kind == REQUEST_GROUP_SETTINGS)
        r->group = (struct request_group){.config = config, .config_n = 1};
    else if (kind == REQUEST_TOPIC_CREATE || kind == REQUEST_CONFIG_SET)
        r->topic = (struct request_topic){1, 1, .config = config, .config_n = setting != NULL};
    else if (kind == REQUEST_DELETE)
        r->deletion.kind = DOCUMENT_TOPIC;
    return r;
}

static struct request *random_document(struct world *w)
{
    static const char *const documents[] = {
        "[" TEAM("t") "," BYTES_TOPIC("m", ",\"mode\":\"quarantine\"") "]",
        "[" TEAM("t") "," BYTES_TOPIC("m", ",\"retry\":[\"1s\",\"1m\"]") "]",
        "[" TEAM("t") "," JSON_TOPIC("m", "{\"type\":\"array\"}", ",\"retry\":[\"5s\"]") "]",
        "[" TEAM("t") "," BYTES_TOPIC("m", ",\"retention\":{\"cleanup\":\"compact\"}") "]",
        "[{\"kind\":\"Policy\",\"name\":\"m\",\"prefix\":\"m\",\"deletion\":{\"grace\":\"1h\"}}]",
        "[{\"kind\":\"Policy\",\"name\":\"m\",\"prefix\":\"m\",\"formats\":[\"avro\"]}]",
        "[{\"kind\":\"Policy\",\"name\":\"m\",\"prefix\":\"m\"}]",
        "[{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"a\"],\"role\":\"viewer\"}]",
        "[{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"*\",\"fetch\":\"1MB\"}]",
    };
    return accepting(world_documents(w, documents[pick(w, sizeof documents / sizeof *documents)]));
}

static struct request *random_secret(struct world *w)
{
    const char *name = pick(w, 2) ? "ada" : "bob";
    if (pick(w, 2)) {
        struct request *r = world_request(w, REQUEST_CREDENTIALS);
        struct request_credential *k = arena_zalloc(&r->arena, 1, sizeof *k);
        *k = (struct request_credential){.user = slice_str(name), .remove = pick(w, 4) == 0};
        k->keys = (struct scram_keys){.hash = pick(w, 2) ? SCRAM_SHA_256 : SCRAM_SHA_512,
                                      .iterations = 4096,
                                      .salt_n = 16,
                                      .stored_key = {(uint8_t)pick(w, 256)}};
        r->credentials.item = k;
        r->credentials.n = 1;
        return r;
    }
    struct request *r =
        named(w, pick(w, 3) ? REQUEST_TOKEN_ADD : REQUEST_TOKEN_REVOKE, name, NULL, NULL);
    struct view_config *config = arena_zalloc(&r->arena, 2, sizeof *config);
    config[0] = (struct view_config){SLICE_LIT(TOKEN_SET_PRINCIPAL), slice_str(name)};
    config[1] = (struct view_config){SLICE_LIT(TOKEN_SET_ROLE), SLICE_LIT("viewer")};
    r->token.config = config;
    r->token.config_n = 2;
    r->token.digest = slice_of(r->random, VIEW_TOKEN_DIGEST_BYTES);
    return r;
}

struct request *erasure_confirmation(struct world *w, int32_t node, enum erasure_part part)
{
    const struct view *v = cat_view(w->a);
    struct request *r = world_request(w, REQUEST_ERASURE_CONFIRM);
    r->erasure = (struct request_erasure){.node_id = node,
                                          .broker_epoch = view_node_by_id(v, node)->broker_epoch,
                                          .part = part,
                                          .sequence = view_erasure_sequence(v)};
    return r;
}

void dump_erasures(const struct view *v, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_array(&w);
    for (size_t i = 0; i < view_erasures_n(v); i++) {
        json_begin_object(&w);
        erasure_put_summary(&w, view_erasure_at(v, i));
        erasure_put_topics(&w, view_erasure_at(v, i));
        json_end_object(&w);
    }
    json_end_array(&w);
}

/* Begins an erasure or extends one. */
static struct request *random_erasure(struct world *w)
{
    const struct view *v = cat_view(w->a);
    size_t n = view_erasures_n(v);
    struct request *r =
        accepting(world_request(w, n && pick(w, 2) ? REQUEST_ERASURE_EXTEND : REQUEST_ERASE));
    struct erased_range *range = arena_zalloc(&r->arena, 1, sizeof *range);
    struct erasure_partition *p = arena_zalloc(&r->arena, 1, sizeof *p);
    struct erasure_topic *t = arena_zalloc(&r->arena, 1, sizeof *t);
    range->first = pick(w, 50);
    range->last = range->first + pick(w, 3);
    *p = (struct erasure_partition){(int32_t)pick(w, 2),          60, 1, range, pick(w, 4) > 0,
                                    .start = {1, 2, range->first}};
    *t = (struct erasure_topic){.partition = p, .partitions_n = 1};
    if (v->topics_all_n)
        t->id = view_topic_at(v, pick(w, (unsigned)v->topics_all_n))->id;
    r->erasure = (struct request_erasure){.has_digest = pick(w, 2), .topic = t, .topics_n = 1};
    r->erasure.id = n ? view_erasure_at(v, pick(w, (unsigned)n))->id : 0;
    return r;
}

struct request *any_request(struct world *w)
{
    struct request *r;
    switch (pick(w, 20)) {
    case 0:
    case 1:
    case 2:
        return random_document(w);
    case 3:
        return random_secret(w);
    case 4:
        return named(w, REQUEST_TOPIC_CREATE, pick(w, 2) ? "m.dead.g" : "plain", NULL, NULL);
    case 5:
        return named(w, REQUEST_CONFIG_SET, "m.quarantine", "retention.ms", "12345");
    case 6:
        return named(w, REQUEST_GROUP_SETTINGS, "g", "consumer.session.timeout.ms", "7000");
    case 7:
        return named(w, pick(w, 2) ? REQUEST_DELETE : REQUEST_UNDELETE, "m", NULL, NULL);
    case 8:
        r = accepting(world_request(w, REQUEST_ACCESS));
        r->access.enforce = pick(w, 2);
        return r;
    case 9:
        return random_erasure(w);
    default:
        return random_request(w);
    }
}
