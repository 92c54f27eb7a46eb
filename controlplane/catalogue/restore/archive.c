/* Opens an archive and completes it. The catalogue in a backup by release 0.2.0 has documents,
 * users and tokens, but no rows. The rows are created here, so that the same restore code
 * handles both forms. */
#include "catalogue/restore/archive_units.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/document_row.h"
#include "catalogue/kinds.h"
#include "policy/delivery/quarantine.h"

struct making {
    struct archive *a;
    const struct json_doc *d; /* the old catalogue */
    struct bytes text;
    struct json_writer w;
};

static void making_begin(struct making *m, struct archive *a)
{
    *m = (struct making){.a = a, .d = a->doc[0]};
    json_writer_init(&m->w, &m->text);
    json_begin_object(&m->w);
    json_name(&m->w, "state");
    json_begin_array(&m->w);
}

static void making_end(struct making *m)
{
    json_end_array(&m->w);
    json_end_object(&m->w);
    (void)archive_add_units(m->a, bytes_slice(&m->text), SLICE_NULL, NULL);
    bytes_free(&m->text);
}

static void put_row(struct making *m, const struct row *r)
{
    saved_unit_begin(&m->w, r);
    json_end_object(&m->w);
}

static uint32_t member(const struct json_doc *d, uint32_t object, const char *name)
{
    return json_type(d, object) == JSON_OBJECT ? json_get(d, object, name) : JSON_NONE;
}

static struct slice text_at(struct making *m, uint32_t object, const char *name)
{
    uint32_t i = member(m->d, object, name);
    return json_type(m->d, i) == JSON_STRING ? json_string(m->d, i, &m->a->arena) : SLICE_LIT("");
}

static int64_t number_at(struct making *m, uint32_t object, const char *name, int64_t otherwise)
{
    uint32_t i = member(m->d, object, name);
    int64_t n;
    return i != JSON_NONE && json_int64(m->d, i, &n) ? n : otherwise;
}

static struct slice blob_at(struct making *m, uint32_t object, const char *name,
                            bool (*decode)(struct slice, uint8_t *, size_t, size_t *))
{
    struct slice text = text_at(m, object, name);
    uint8_t *blob = arena_alloc(&m->a->arena, text.n + 1);
    size_t n = 0;
    return slice_of(blob, decode(text, blob, text.n, &n) ? n : 0);
}

/* --- topics --- */

static struct row topic_row(const struct making *m, struct slice name)
{
    struct row r = row_new(TABLE_TOPIC);
    r.cell[TOPIC_NAME].b = name;
    r.cell[TOPIC_VERSION].i = 1;
    r.cell[TOPIC_CREATED].i = r.cell[TOPIC_UPDATED].i = m->a->time_ms;
    return r;
}

static void put_setting(struct making *m, struct slice name, struct slice value)
{
    struct row r = config_row(SLICE_NULL, name, value);
    saved_row_write(&m->w, &r);
}

/* Leaves the list of its settings open, for end_topic. */
static void begin_topic(struct making *m, const struct row *r, int64_t partitions, int64_t replicas)
{
    saved_unit_begin(&m->w, r);
    json_member_int(&m->w, "partitions", partitions);
    json_member_int(&m->w, "replicas", replicas);
    json_name(&m->w, table_of(TABLE_HISTORY)->name);
    json_put_raw(&m->w, SLICE_LIT("[]"));
    json_name(&m->w, table_of(TABLE_CONFIG)->name);
    json_begin_array(&m->w);
}

static void end_topic(struct making *m)
{
    json_end_array(&m->w);
    json_end_object(&m->w);
}

static const struct unit *contract_of(const struct archive *a, struct slice name)
{
    const struct unit *u = archive_unit(a, TABLE_TOPIC, name);
    return u && u->has_contract ? u : NULL;
}

static bool has_setting(const struct archive_topic *t, const char *name, const char *value)
{
    for (size_t i = 0; i < t->config_n; i++)
        if (slice_eq_str(t->config[i].name, name) && slice_eq_str(t->config[i].value, value))
            return true;
    return false;
}

/* Release 0.2.0 did not save whether a topic is a quarantine or a retry topic, so infer that
 * from its name. */
static int64_t mark_of(const struct archive *a, const struct archive_topic *t)
{
    struct ladder_name l;
    if (t->had_contract)
        return 0;
    if (quarantine_name(t->name, &l.topic) && contract_of(a, l.topic))
        return VIEW_QUARANTINE_SCHEMA_ID;
    if (ladder_name_parse(t->name, &l) && contract_of(a, l.topic) &&
        has_setting(t, "message.timestamp.type", "LogAppendTime"))
        return VIEW_LADDER_SCHEMA_ID - l.rung;
    return 0;
}

/* The old catalogue has all settings of a topic, also those that Kafka's requests do not show. */
static void take_settings(struct making *m, struct archive_topic *t)
{
    const uint32_t *node = map_get(&m->a->plain, t->name);
    uint32_t all = node ? member(m->d, *node, "configs") : JSON_NONE;
    if (json_type(m->d, all) != JSON_OBJECT || t->had_contract)
        return;
    struct view_config *list = arena_zalloc(&m->a->arena, m->d->node[all].count + 1, sizeof *list);
    t->config = list;
    t->config_n = 0;
    for (uint32_t i = json_first(m->d, all); i != JSON_NONE; i = json_sibling(m->d, all, i + 1))
        if (json_type(m->d, i + 1) == JSON_STRING)
            list[t->config_n++] = (struct view_config){json_string(m->d, i, &m->a->arena),
                                                       json_string(m->d, i + 1, &m->a->arena)};
}

bool archive_add_topic(struct archive *a, const struct archive_topic *topic)
{
    struct unit *u = archive_unit(a, TABLE_TOPIC, topic->name);
    struct archive_topic t = *topic;
    struct making m;
    if (u) {
        u->at_least = t.partitions;
        return false;
    }
    making_begin(&m, a);
    take_settings(&m, &t);
    struct row r = topic_row(&m, t.name);
    r.cell[TOPIC_SCHEMA_ID].i = mark_of(a, &t);
    begin_topic(&m, &r, t.partitions, t.replicas);
    for (size_t i = 0; i < t.config_n && !t.had_contract; i++)
        put_setting(&m, t.config[i].name, t.config[i].value);
    if (t.had_contract) /* its retention is unknown, so nothing may expire */
        put_setting(&m, SLICE_LIT("retention.ms"), SLICE_LIT("-1"));
    end_topic(&m);
    making_end(&m);
    return true;
}

/* --- the catalogue of release 0.2.0 --- */

static void put_keys(struct making *m, const struct producer *p)
{
    json_name(&m->w, table_of(TABLE_KEY)->name);
    json_begin_array(&m->w);
    for (size_t i = 0; p && i < p->keys_n; i++) {
        const struct producer_key *k = &p->key[i];
        struct row r = row_new(TABLE_KEY);
        r.cell[KEY_KID].b = slice_str(
            arena_printf(&m->a->arena, "%.*s/%.*s", SLICE_FMT(p->name), SLICE_FMT(k->id)));
        r.cell[KEY_PRODUCER].b = p->name;
        r.cell[KEY_ID].b = k->id;
        r.cell[KEY_POSITION].i = (int64_t)i;
        r.cell[KEY_PUBLIC].b = slice_of(k->public_key, sizeof k->public_key);
        r.cell[KEY_STATE].i = k->state == KEY_REVOKED;
        r.cell[KEY_NOT_BEFORE].i = k->not_before_ms;
        r.cell[KEY_NOT_AFTER].i = k->not_after_ms;
        r.cell[KEY_REVOKED_AT].i = k->revoked_at_ms;
        r.cell[KEY_REASON].b = k->reason;
        saved_row_write(&m->w, &r);
    }
    json_end_array(&m->w);
}

static bool convert_document(struct making *m, uint32_t node)
{
    struct slice name = text_at(m, node, "name");
    enum document_kind kind;
    if (!document_kind_parse(text_at(m, node, "kind"), &kind))
        return false;
    if (kind == DOCUMENT_TOPIC) {
        struct row r = topic_row(m, name);
        r.cell[TOPIC_TEAM].b = text_at(m, node, "team");
        r.cell[TOPIC_DOCUMENT].b = json_raw(m->d, node);
        begin_topic(m, &r, number_at(m, node, "partitions", 1), number_at(m, node, "replicas", 1));
        end_topic(m);
        return true;
    }
    struct row r = document_row(kind, name);
    document_row_updated(&r)->i = m->a->time_ms;
    document_row_text(&r)->b = json_raw(m->d, node);
    saved_unit_begin(&m->w, &r);
    if (kind == DOCUMENT_PRODUCER) { /* if it is not valid, the restore reports why */
        struct document_errors errors = {0};
        struct document *d = document_parse_stored(m->d, node, &errors);
        put_keys(m, d ? &d->producer : NULL);
        document_free(d);
        document_errors_free(&errors);
    }
    json_end_object(&m->w);
    return true;
}

static void convert_user(struct making *m, uint32_t node)
{
    struct row r = row_new(TABLE_CREDENTIAL);
    r.cell[CREDENTIAL_USER].b = text_at(m, node, "name");
    r.cell[CREDENTIAL_MECHANISM].i = slice_eq_str(text_at(m, node, "mechanism"), "SCRAM-SHA-512")
                                         ? SCRAM_SHA_512
                                         : SCRAM_SHA_256;
    r.cell[CREDENTIAL_ITERATIONS].i = number_at(m, node, "iterations", 0);
    r.cell[CREDENTIAL_SALT].b = blob_at(m, node, "salt", base64url_get);
    r.cell[CREDENTIAL_STORED_KEY].b = blob_at(m, node, "stored_key", base64url_get);
    r.cell[CREDENTIAL_SERVER_KEY].b = blob_at(m, node, "server_key", base64url_get);
    r.cell[CREDENTIAL_UPDATED].i = m->a->time_ms;
    put_row(m, &r);
}

static void convert_token(struct making *m, uint32_t node)
{
    struct row r = row_new(TABLE_ACCESS_TOKEN);
    struct bytes topics = {0};
    uint32_t list = member(m->d, node, "topics");
    for (uint32_t i = json_first_item(m->d, list); i != JSON_NONE; i = json_sibling(m->d, list, i))
        if (json_type(m->d, i) == JSON_STRING)
            bytes_printf(&topics, "%s%s", topics.n ? "\n" : "", json_cstr(m->d, i, &m->a->arena));
    r.cell[ACCESS_TOKEN_NAME].b = text_at(m, node, "name");
    r.cell[ACCESS_TOKEN_SHA256].b = blob_at(m, node, "sha256", hex_get);
    r.cell[ACCESS_TOKEN_PRINCIPAL].b = text_at(m, node, "principal");
    r.cell[ACCESS_TOKEN_ROLE].b = text_at(m, node, "role");
    r.cell[ACCESS_TOKEN_TOPICS].b = bytes_slice(&topics);
    r.cell[ACCESS_TOKEN_CREATED].i = m->a->time_ms;
    r.cell[ACCESS_TOKEN_EXPIRES].i = number_at(m, node, "expires_ms", 0);
    r.cell[ACCESS_TOKEN_BY].b = SLICE_LIT("admin");
    put_row(m, &r);
    bytes_free(&topics);
}

/* Adds only quarantine topics; the caller adds the others, because it knows their replicas. A
 * contract in quarantine mode needs its quarantine even if the backup has none of its records. */
static void convert_plain_topics(struct archive *a)
{
    struct making m = {.a = a, .d = a->doc[0]};
    uint32_t list = member(m.d, 0, "ungoverned_topics");
    for (uint32_t i = json_first_item(m.d, list); i != JSON_NONE; i = json_sibling(m.d, list, i)) {
        struct archive_topic t = {.name = text_at(&m, i, "name"),
                                  .partitions = (int32_t)number_at(&m, i, "partitions", 1)};
        uint32_t *node = arena_alloc(&a->arena, sizeof *node);
        struct slice parent;
        int64_t replicas = 1;
        *node = i;
        map_put(&a->plain, t.name, node);
        const struct unit *of = quarantine_name(t.name, &parent) ? contract_of(a, parent) : NULL;
        if (!of)
            continue;
        (void)json_int64(of->doc, json_get(of->doc, of->node, "replicas"), &replicas);
        t.replicas = (int32_t)replicas;
        (void)archive_add_topic(a, &t);
    }
}

static int convert(struct archive *a, struct err *err)
{
    const struct json_doc *d = a->doc[0];
    uint32_t documents = member(d, 0, "documents"), users = member(d, 0, "users");
    uint32_t tokens = member(d, 0, "tokens");
    struct row access = meta_row(META_KEY_ACCESS, 1, SLICE_LIT(""));
    struct making m;
    bool good = json_type(d, documents) == JSON_ARRAY;
    a->converted = true;
    making_begin(&m, a);
    for (uint32_t i = json_first_item(d, documents); i != JSON_NONE;
         i = json_sibling(d, documents, i))
        good = convert_document(&m, i) && good;
    for (uint32_t i = json_first_item(d, users); i != JSON_NONE; i = json_sibling(d, users, i))
        convert_user(&m, i);
    for (uint32_t i = json_first_item(d, tokens); i != JSON_NONE; i = json_sibling(d, tokens, i))
        convert_token(&m, i);
    if (slice_eq_str(text_at(&m, member(d, 0, "rights"), "access"), "on"))
        put_row(&m, &access);
    making_end(&m);
    convert_plain_topics(a);
    return good ? 0 : err_set(err, ERR_CORRUPT, "the documents of the saved catalogue are damaged");
}

/* --- the archive --- */

int archive_open(struct slice text, int64_t time_ms, struct archive **out, struct err *err)
{
    struct archive *a = MEM_NEW(struct archive);
    arena_init(&a->arena, 0);
    for (size_t i = 0; i < TABLE_ID_END; i++)
        map_init(&a->by_name[i], 0);
    map_init(&a->plain, 0);
    map_init(&a->subjects, 0);
    map_init(&a->omitted, 0);
    a->time_ms = time_ms;
    a->next_erasures = JSON_NONE;
    int rc = archive_add_units(a, text, SLICE_NULL, err);
    if (rc == 0 && json_type(a->doc[0], json_get(a->doc[0], 0, "state")) != JSON_ARRAY)
        rc = convert(a, err);
    if (rc != 0)
        archive_free(a);
    *out = rc == 0 ? a : NULL;
    return rc;
}

void archive_free(struct archive *a)
{
    if (!a)
        return;
    for (size_t i = 0; i < a->docs_n; i++)
        json_free(a->doc[i]);
    for (size_t i = 0; i < TABLE_ID_END; i++)
        map_free(&a->by_name[i]);
    map_free(&a->plain);
    map_free(&a->subjects);
    map_free(&a->omitted);
    mem_free(a->doc);
    mem_free(a->unit);
    arena_free(&a->arena);
    mem_free(a);
}

bool archive_is_converted(const struct archive *a)
{
    return a->converted;
}

bool archive_had_plain_topic(const struct archive *a, struct slice name)
{
    return map_get(&a->plain, name) != NULL;
}

/* Appends the unit as it was saved. Restore options are added when the definition is restored. */
static void put_saved(struct archive *a, const struct unit *u, struct bytes *list)
{
    archive_put_unit(a, &(struct unit){.table = u->table, .doc = u->doc, .node = u->node}, list);
}

bool archive_definition(struct archive *a, struct slice topic, struct bytes *out)
{
    const struct unit *u = archive_unit(a, TABLE_TOPIC, topic);
    if (!u)
        return false;
    const struct unit *team = archive_unit(a, TABLE_TEAM, u->team);
    const struct unit *quarantine = archive_unit(
        a, TABLE_TOPIC,
        slice_str(arena_printf(&a->arena, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(topic))));
    const struct unit *store = archive_unit(
        a, TABLE_TOPIC,
        slice_str(arena_printf(&a->arena, "%.*s" ATTACHMENT_STORE_SUFFIX, SLICE_FMT(topic))));
    struct bytes list = {0};
    a->pieces++;
    bytes_add_u8(&list, '[');
    if (team)
        put_saved(a, team, &list);
    put_saved(a, u, &list);
    if (quarantine && quarantine->parent.n)
        put_saved(a, quarantine, &list);
    if (store && store->parent.n)
        put_saved(a, store, &list);
    bytes_printf(out, "{\"state\":%.*s]}\n", SLICE_FMT(bytes_slice(&list)));
    bytes_free(&list);
    return true;
}

int archive_add_definition(struct archive *a, struct slice topic, struct slice text,
                           struct err *err)
{
    return archive_add_units(a, text, topic, err);
}

void archive_hold(struct archive *a, struct slice topic)
{
    struct unit *u = archive_unit(a, TABLE_TOPIC, topic);
    if (u)
        u->hold = true;
}

void archive_set_governance(struct archive *a, enum governance governance)
{
    struct row r = meta_row(META_KEY_GOVERNANCE,
                            (governance != GOVERNANCE_ON) + (governance == GOVERNANCE_OPTIONAL),
                            SLICE_LIT(""));
    struct making m;
    making_begin(&m, a);
    put_row(&m, &r);
    making_end(&m);
}
