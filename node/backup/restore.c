/* writ restore: documents, topics, records, groups, in this order; each step may be repeated, so a
 * restore that was killed is simply run again. Clients are let in at the end. */
#include "backup/backup.h"

#include "backup/restore.h"
#include "base/codec.h"
#include "base/mem.h"

#include "base/json.h"

enum {
    APPLY_DOCUMENTS_MAX = 1000, /* in one change */
    APPLY_BYTES = 4 << 20,
};

/* ---- documents ---- */

static bool is_there(const struct restore *r, uint32_t document)
{
    const struct json_doc *d = &r->doc, *now = &r->now;
    struct slice kind = json_raw(d, json_get(d, document, "kind"));
    struct slice name = json_raw(d, json_get(d, document, "name"));
    uint32_t list = json_get(now, 0, "documents");
    for (uint32_t i = json_first(now, list); i != JSON_NONE; i = json_sibling(now, list, i))
        if (slice_eq(json_raw(now, json_get(now, i, "kind")), kind) &&
            slice_eq(json_raw(now, json_get(now, i, "name")), name))
            return true;
    return false;
}

static int apply(struct restore *r, struct bytes *list, size_t *n)
{
    struct bytes body = {0};
    struct answer a = {0};
    int exit = 0;
    if (*n > 0) {
        bytes_printf(&body, "{\"documents\":[%.*s]}", (int)list->n, (const char *)list->p);
        exit = answer_get(r->c, "POST", "/v1/apply", &body, &a);
    }
    r->documents += exit == 0 ? *n : 0;
    *n = 0;
    bytes_clear(list);
    answer_free(&a);
    bytes_free(&body);
    return exit;
}

/* What is not there yet. Policies come last: contracts that are older than one need not agree with
 * it. */
static int apply_kind(struct restore *r, const char *kind)
{
    const struct json_doc *d = &r->doc;
    uint32_t documents = json_get(d, 0, "documents");
    struct bytes list = {0};
    size_t n = 0;
    int exit = 0;
    for (uint32_t i = json_first(d, documents); i != JSON_NONE && exit == 0;
         i = json_sibling(d, documents, i)) {
        if (!json_string_is(d, json_get(d, i, "kind"), slice_str(kind)) || is_there(r, i))
            continue;
        if (n == APPLY_DOCUMENTS_MAX || (n > 0 && list.n + json_raw(d, i).n > APPLY_BYTES))
            exit = apply(r, &list, &n);
        if (n++ > 0)
            bytes_add_u8(&list, ',');
        bytes_add_slice(&list, json_raw(d, i));
    }
    if (exit == 0)
        exit = apply(r, &list, &n);
    bytes_free(&list);
    return exit;
}

static int restore_documents(struct restore *r)
{
    static const char *const kinds[] = {"Team", "Topic", "Producer", "Policy", "Grant", "Quota"};
    struct answer now = {0};
    struct err err;
    int exit = answer_get(r->c, "GET", "/v1/catalogue", NULL, &now);
    bytes_add_slice(&r->now_text, bytes_slice(&now.body));
    answer_free(&now);
    if (exit == 0 && json_parse(&r->now, bytes_slice(&r->now_text), NULL, &err) != 0)
        exit = parts_fail(&err);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && exit == 0; i++)
        exit = apply_kind(r, kinds[i]);
    return exit;
}

/* ---- the schema registry ---- */

enum { REGISTRY_VERSIONS = 300 /* in one piece */ };

static int send_registry(struct restore *r, const char *member, struct bytes *list, size_t *n)
{
    struct bytes body = {0};
    struct answer a = {0};
    if (*n == 0)
        return 0;
    bytes_printf(&body, "{\"%s\":[%.*s]}", member, (int)list->n, (const char *)list->p);
    int exit = answer_get(r->c, "POST", "/v1/restore/registry", &body, &a);
    const cJSON *left = cJSON_GetObjectItemCaseSensitive(a.json, "left");
    r->left += exit == 0 && cJSON_IsNumber(left) ? (size_t)left->valueint : 0;
    *n = 0;
    bytes_clear(list);
    answer_free(&a);
    bytes_free(&body);
    return exit;
}

/* Before the contracts, which then find their schemas under the numbers that records name. */
static int restore_registry(struct restore *r)
{
    static const char *const members[] = {"schema_numbers", "subjects", "proposals"};
    const struct json_doc *d = &r->doc;
    struct bytes list = {0};
    int exit = 0;
    for (size_t k = 0; k < sizeof members / sizeof *members && exit == 0; k++) {
        uint32_t all = json_get(d, 0, members[k]);
        size_t n = 0;
        for (uint32_t i = json_type(d, all) == JSON_ARRAY ? json_first(d, all) : JSON_NONE;
             i != JSON_NONE && exit == 0; i = json_sibling(d, all, i)) {
            uint32_t versions = json_get(d, i, "versions");
            size_t more = versions == JSON_NONE ? 1 : d->node[versions].count + 1;
            if (n > 0 && (n + more > REGISTRY_VERSIONS || list.n + json_raw(d, i).n > APPLY_BYTES))
                exit = send_registry(r, members[k], &list, &n);
            if (n > 0)
                bytes_add_u8(&list, ',');
            n += more;
            bytes_add_slice(&list, json_raw(d, i));
        }
        if (exit == 0)
            exit = send_registry(r, members[k], &list, &n);
    }
    bytes_free(&list);
    if (r->left > 0)
        (void)fprintf(
            stderr,
            "Left out: %zu subjects of the schema registry, whose numbers belong to other "
            "schemas here.\n",
            r->left);
    return exit;
}

/* ---- users ---- */

static int restore_users(struct restore *r)
{
    enum { AT_ONCE = 500 };
    const struct json_doc *d = &r->doc;
    uint32_t all = json_get(d, 0, "users");
    uint32_t i = json_type(d, all) == JSON_ARRAY ? json_first(d, all) : JSON_NONE;
    bool some = i != JSON_NONE;
    char when[TIME_TEXT_SIZE];
    int exit = 0;
    while (i != JSON_NONE && exit == 0) {
        struct bytes body = {0};
        struct answer a = {0};
        bytes_add_str(&body, "{\"users\":[");
        for (size_t n = 0; n < AT_ONCE && i != JSON_NONE; n++, i = json_sibling(d, all, i)) {
            if (n)
                bytes_add_u8(&body, ',');
            bytes_add_slice(&body, json_raw(d, i));
        }
        bytes_add_str(&body, "]}");
        exit = answer_get(r->c, "POST", "/v1/restore/users", &body, &a);
        answer_free(&a);
        bytes_free(&body);
    }
    time_text(r->m.began_ms, when);
    if (some && exit == 0)
        (void)fprintf(stderr,
                      "Users that were removed after %s are back, with their passwords: look at "
                      "writ user list, and remove them again (writ user remove NAME).\n",
                      when);
    return exit;
}

/* Named tokens, so that programs go on. Those that are there, or were revoked here, stay as they
 * are. What was revoked after the backup, in a cluster that is lost, only people know: they are
 * told. */
static int restore_tokens(struct restore *r)
{
    const struct json_doc *d = &r->doc;
    uint32_t all = json_get(d, 0, "tokens");
    struct bytes back = {0}, gone = {0};
    char when[TIME_TEXT_SIZE];
    int exit = 0;
    for (uint32_t i = json_type(d, all) == JSON_ARRAY ? json_first(d, all) : JSON_NONE;
         i != JSON_NONE && exit == 0; i = json_sibling(d, all, i)) {
        struct bytes body = {0};
        struct answer a = {0};
        bytes_add_slice(&body, json_raw(d, i));
        exit = answer_any(r->c, "POST", "/v1/restore/tokens", &body, &a);
        bool there = strcmp(answer_text(a.json, "code"), "token.exists") == 0;
        struct bytes *list = a.status == 204 ? &back : &gone;
        struct slice name = json_raw(d, json_get(d, i, "name"));
        if (exit == 0 && a.status >= 300 && a.status != 409)
            exit = answer_tell(&a);
        else if (exit == 0 && !there)
            bytes_printf(list, "%s%.*s", list->n > 0 ? ", " : "", SLICE_FMT(name));
        answer_free(&a);
        bytes_free(&body);
    }
    time_text(r->m.began_ms, when);
    if (back.n > 0)
        (void)fprintf(
            stderr,
            "Named tokens are back as they were on %s: %s. If one was revoked after that, "
            "revoke it again (writ token revoke NAME).\n",
            when, bytes_cstr(&back));
    if (gone.n > 0)
        (void)fprintf(
            stderr, "Named tokens that are not back, since they have ended or were revoked: %s.\n",
            bytes_cstr(&gone));
    bytes_free(&back);
    bytes_free(&gone);
    return exit;
}

/* Rights count again before clients are let in. A cluster that is in use keeps what it has. */
static int restore_rights(struct restore *r)
{
    const struct json_doc *d = &r->doc;
    uint32_t rights = json_get(d, 0, "rights");
    if (cli_flag(r->c, "beside") || json_type(d, rights) != JSON_OBJECT ||
        !json_string_is(d, json_get(d, rights, "access"), SLICE_LIT("on")))
        return 0;
    struct bytes body = {0};
    struct answer a = {0};
    bytes_add_str(&body, "{\"access\":\"on\",\"accept\":[\"no-administrator\"]}");
    int exit = answer_get(r->c, "PUT", "/v1/access", &body, &a);
    answer_free(&a);
    bytes_free(&body);
    return exit;
}

/* ---- topics ---- */

/* One without a contract, with its settings. */
static int create_topic(struct kafka *k, const struct manifest_topic *t, struct err *err)
{
    enum { VERSION = 4 };
    struct wire_create_topics_request_config config[64];
    struct wire_create_topics_request_topic one = wire_create_topics_request_topic_default;
    struct wire_create_topics_request req = wire_create_topics_request_default;
    void *response = NULL;
    size_t n = t->settings_n;
    bool compact = false, marked = false;
    if (n >= sizeof config / sizeof *config)
        return err_set(err, ERR_LIMIT, "%s has too many settings", t->name);
    for (size_t i = 0; i < t->settings_n; i++) {
        config[i] = wire_create_topics_request_config_default;
        config[i].name = slice_str(t->setting[i].name);
        config[i].value = slice_str(t->setting[i].value);
        compact |= strcmp(t->setting[i].name, "cleanup.policy") == 0 &&
                   strstr(t->setting[i].value, "compact") != NULL;
        marked |= strcmp(t->setting[i].name, MANIFEST_COMPACTION) == 0;
    }
    if (compact && !marked) { /* it has kept every value, and goes on doing so */
        config[n] = wire_create_topics_request_config_default;
        config[n].name = SLICE_LIT(MANIFEST_COMPACTION);
        config[n++].value = SLICE_LIT("held");
    }
    one.name = slice_str(t->name);
    one.num_partitions = (int32_t)t->partitions_n;
    one.replication_factor = (int16_t)t->replicas;
    one.configs = config;
    one.configs_n = (int32_t)n;
    req.topics = &one;
    req.topics_n = 1;
    req.timeout_ms = 30000;
    int rc = kafka_call_any(k, WIRE_CREATE_TOPICS, VERSION, &req, &response, err);
    const struct wire_create_topics_response *r = response;
    if (rc != 0 || r->topics_n != 1)
        return rc != 0 ? rc : err_set(err, ERR_CORRUPT, "no answer for %s", t->name);
    if (r->topics[0].error_code == WIRE_E_TOPIC_ALREADY_EXISTS)
        return 0;
    rc = kafka_error(r->topics[0].error_code, "topic", one.name, -1, err);
    return rc == ERR_CONFLICT && r->topics[0].error_message.n > 0
               ? err_set(err, rc, "%s: %.*s", t->name, SLICE_FMT(r->topics[0].error_message))
               : rc;
}

/* Is it there with its partitions? Not: ERR_NOT_FOUND where nobody would make it. */
static int make_topic(struct restore *r, const struct manifest_topic *t, struct err *err)
{
    struct kafka *k = &r->l.k;
    const struct wire_metadata_response_topic *now = kafka_topic(k, slice_str(t->name));
    int64_t since_ms = 0;
    int rc = 0;
    if (now == NULL && t->governed)
        return ERR_NOT_FOUND;
    while (now == NULL) {
        rc = create_topic(k, t, err);
        if (rc == 0)
            rc = kafka_metadata(k, true, err);
        now = rc == 0 ? kafka_topic(k, slice_str(t->name)) : NULL;
        if (rc == 0 && now == NULL)
            rc = err_set(err, ERR_UNAVAILABLE, "%s is not known yet", t->name);
        if (rc != 0 && !kafka_again(k, rc, &since_ms))
            return rc;
    }
    return now->partitions_n >= (int32_t)t->partitions_n
               ? 0
               : err_set(err, ERR_CONFLICT, "%s has %d partitions, and %zu in the backup", t->name,
                         now->partitions_n, t->partitions_n);
}

static int restore_topics(struct restore *r, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    r->state = mem_zalloc(r->m.topics_n + 1, sizeof *r->state);
    r->reach.k = &r->l.k;
    do
        rc = kafka_metadata(&r->l.k, true, err);
    while (kafka_again(&r->l.k, rc, &since_ms));
    for (size_t i = 0; i < r->m.topics_n && rc == 0; i++) {
        const struct manifest_topic *t = &r->m.topic[i];
        struct err why = {.msg = "it had been deleted, with its contract"};
        if (make_topic(r, t, &why) == 0)
            r->state[i] = TOPIC_FOREIGN;
        else
            restore_failed(r, "the topic", slice_str(t->name), &why);
    }
    return rc != 0 ? rc : restore_records(r, err);
}

/* ---- the run ---- */

static int begin(struct restore *r)
{
    struct bytes body = {0};
    struct answer a = {0};
    bool beside = cli_flag(r->c, "beside");
    bytes_printf(&body, "{\"backup\":\"%s\",\"clients_stay\":%s}", r->m.id,
                 beside ? "true" : "false");
    int exit = answer_any(r->c, "POST", "/v1/restore", &body, &a);
    const char *code = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(a.json, "code"));
    if (exit == 0 && a.status / 100 != 2) {
        exit = answer_tell(&a);
        if (code != NULL && strcmp(code, "cluster.not-empty") == 0)
            (void)fprintf(stderr,
                          "  --beside restores what the cluster does not have, and lets clients "
                          "go on meanwhile\n");
    }
    answer_free(&a);
    bytes_free(&body);
    return exit;
}

static int end(struct restore *r)
{
    struct answer a = {0};
    int exit = answer_get(r->c, "DELETE", "/v1/restore", NULL, &a);
    answer_free(&a);
    return exit;
}

static int read_catalogue(struct restore *r, struct err *err)
{
    int rc = manifest_get(r->l.place, &r->m.catalogue, &r->text, err);
    return rc != 0 ? rc : json_parse(&r->doc, bytes_slice(&r->text), NULL, err);
}

static int restore_all(struct restore *r)
{
    struct err err = {0};
    int exit = kafka_open(&r->l.k, r->c);
    if (exit == 0 && (kafka_know_releases(&r->l.k, &err) || read_catalogue(r, &err)))
        exit = parts_fail(&err);
    if (exit == 0)
        exit = begin(r);
    if (exit == 0)
        exit = restore_registry(r);
    if (exit == 0)
        exit = restore_documents(r);
    if (exit == 0)
        exit = restore_users(r);
    if (exit == 0)
        exit = restore_tokens(r);
    if (exit == 0)
        exit = restore_rights(r);
    if (exit != 0)
        return exit;
    int rc = restore_topics(r, &err);
    if (rc != 0)
        return parts_fail(&err);
    exit = r->failures == 0 || cli_flag(r->c, "beside") ? end(r) : 0;
    if (exit == 0 && r->failures > 0)
        return cli_fail(CLI_REFUSED, "the restore is incomplete");
    if (exit == 0)
        (void)printf(
            "Restored: %zu documents, %zu topics with %llu new records, the offsets of %zu "
            "groups.\n",
            r->documents, r->topics, (unsigned long long)r->l.sent, r->groups);
    return exit;
}

static int read_manifest(struct restore *r, const char *where)
{
    struct err err;
    int rc = manifest_read(r->l.place, MANIFEST_DONE, &r->m, &err);
    return rc == ERR_NOT_FOUND
               ? cli_fail(CLI_REFUSED, "%s holds no backup that was finished", where)
           : rc != 0 ? parts_fail(&err)
                     : 0;
}

int restore_run(struct cli *c)
{
    struct restore r = {.c = c};
    struct err err;
    if (cli_flag(c, "give-up"))
        return end(&r);
    if (c->arguments_n == 0)
        return cli_usage(c, "from where?");
    if (place_open(c->argument[0], false, &r.l.place, &err) != 0)
        return cli_fail(err.code == ERR_INVALID ? CLI_USAGE : CLI_REFUSED, "%s", err.msg);
    manifest_init(&r.m);
    int exit = read_manifest(&r, c->argument[0]);
    if (exit == 0 && cli_value(c, "token-out") != NULL)
        exit = secrets_restore(r.l.place, &r.m, c);
    else if (exit == 0)
        exit = restore_all(&r);
    r.l.place->close(r.l.place);
    kafka_close(&r.l.k);
    manifest_free(&r.m);
    mem_free(r.state);
    json_free(&r.doc);
    json_free(&r.now);
    bytes_free(&r.text);
    bytes_free(&r.now_text);
    bytes_free(&r.l.data);
    return exit;
}
