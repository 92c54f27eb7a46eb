/* An application that writes GitHub's push events to a governed topic, with librdkafka: what it is
 * shown of an accepted record and of each refusal. Snippets between "// guide:" and "// end" stand
 * in docs/how-to/sign-records.md. Run by ./run. */
#include "writ_keys.h"
#include "writ_refusal.h"

#include <librdkafka/rdkafka.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RECORDS_MAX = 4, TIMEOUT_MS = 30000 };

static const char topic[] = "github.push", key[] = "push";
static const char *folder, *name;

struct signer {
    char kid[WRIT_KID_SIZE];
    unsigned char secret_key[64];
};
static struct signer k1;

static void fail(const char *what)
{
    fprintf(stderr, "%s\n", what);
    exit(1);
}

static struct writ_bytes load(const char *file)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", folder, file);
    FILE *f = fopen(path, "rb");
    char *text = calloc(1, 1 << 20);
    if (!f || !text)
        fail(path);
    size_t n = fread(text, 1, (1 << 20) - 1, f);
    fclose(f);
    return (struct writ_bytes){text, n};
}

/* The text behind "NAME":" in a JSON text. */
static void json_member(const char *json, const char *member, char *out, size_t size)
{
    char start[32];
    snprintf(start, sizeof start, "\"%s\"", member);
    const char *p = strstr(json, start);
    p = p ? strchr(p + strlen(start), '"') : NULL;
    size_t n = p ? strcspn(p + 1, "\"") : size;
    if (n >= size)
        fail("no such member in the value");
    memcpy(out, p + 1, n);
    out[n] = '\0';
}

static struct signer signer_of(const char *file)
{
    struct signer s;
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", folder, file);
    if (!writ_key_file(path, s.kid, s.secret_key))
        fail(path);
    return s;
}

// guide: send
/* Signs and sends a record. The result arrives in the delivery report callback. */
static rd_kafka_resp_err_t publish(rd_kafka_t *producer, const struct signer *by, const char *to,
                                   struct writ_bytes value, const char *correlation_id,
                                   void *opaque)
{
    struct writ_header id = {"correlation-id", {correlation_id, strlen(correlation_id)}};
    struct writ_record record = {
        .topic = to, .key = {key, strlen(key)}, .value = value, .headers = &id, .headers_n = 1};
    const char *cover[] = {"correlation-id"};
    char signature[WRIT_SIGNATURE_SIZE];
    if (writ_sign(&record, by->kid, by->secret_key, cover, 1, signature) != WRIT_OK)
        return RD_KAFKA_RESP_ERR__INVALID_ARG;
    return rd_kafka_producev(producer, RD_KAFKA_V_TOPIC(to), RD_KAFKA_V_KEY(key, strlen(key)),
                             RD_KAFKA_V_VALUE((void *)value.p, value.n),
                             RD_KAFKA_V_HEADER("correlation-id", correlation_id, -1),
                             RD_KAFKA_V_HEADER(WRIT_SIGNATURE_HEADER, signature, -1),
                             RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_OPAQUE(opaque),
                             RD_KAFKA_V_END);
}
// end

// guide: react
/* Returns the action for a record that failed with this error; `together` is the size of its
 * batch. The ledger has the reason (writ rejections --correlation-id ID). */
static const char *react(rd_kafka_resp_err_t err, int together)
{
    struct writ_refusal why;
    writ_refusal(&why, err, NULL, together);
    return writ_action_name(why.action);
}
// end

static rd_kafka_resp_err_t outcome[RECORDS_MAX];
static int answered;

static void on_delivery(rd_kafka_t *rk, const rd_kafka_message_t *m, void *opaque)
{
    (void)rk;
    (void)opaque;
    outcome[(intptr_t)m->_private] = m->err;
    answered++;
}

/* settings: name, value, ..., NULL; the later win. */
static rd_kafka_t *producer_new(const char *const *settings)
{
    char why[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    // guide: producer
    const char *const defaults[] = {"bootstrap.servers",
                                    getenv("GOVERNED_BOOTSTRAP"),
                                    "enable.idempotence",
                                    "true",
                                    "linger.ms",
                                    "0",
                                    NULL};
    rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    // end
    const char *const *both[] = {defaults, settings};
    for (int i = 0; i < 2; i++)
        for (const char *const *s = both[i]; *s; s += 2)
            if (rd_kafka_conf_set(conf, s[0], s[1], why, sizeof why))
                fail(why);
    rd_kafka_t *rk = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof why);
    if (!rk)
        fail(why);
    return rk;
}

static void report(const char *what, int n, int together)
{
    printf("{\"case\":\"%s\",\"what\":[", what);
    for (int i = 0; i < n; i++) {
        rd_kafka_resp_err_t e = outcome[i];
        if (e == RD_KAFKA_RESP_ERR_NO_ERROR)
            printf("%s[\"accepted\",\"\"]", i ? "," : "");
        else
            printf("%s[\"`%s` (%d): %s\",\"%s\"]", i ? "," : "", rd_kafka_err2name(e), e,
                   rd_kafka_err2str(e), react(e, together));
    }
    puts("]}");
    fflush(stdout);
}

static const char *correlation_id(const char *what)
{
    static char id[128];
    snprintf(id, sizeof id, "%s-%s", name, what);
    return id;
}

/* Sends the values without waiting in between, then waits for all reports. */
static void several(const char *what, const char *const *settings, const struct signer *by,
                    const char *to, int n, const struct writ_bytes *values)
{
    rd_kafka_t *rk = producer_new(settings);
    answered = 0;
    for (intptr_t i = 0; i < n; i++)
        if (publish(rk, by, to, values[i], correlation_id(what), (void *)i))
            fail("produce");
    rd_kafka_flush(rk, TIMEOUT_MS);
    if (answered != n)
        fail("a record without a report");
    report(what, n, settings[0] && strcmp(settings[0], "batch.num.messages") == 0 ? 1 : n);
    rd_kafka_destroy(rk);
}

static const char *const plain[] = {NULL};

static void one(const char *what, const char *key_file, const char *value_file)
{
    struct signer by = signer_of(key_file);
    struct writ_bytes value = load(value_file);
    several(what, plain, &by, topic, 1, &value);
    free((void *)value.p);
}

static void raw(rd_kafka_t *rk, struct writ_bytes value, const char *id, const char *signature,
                const char *attempt)
{
    rd_kafka_headers_t *h = rd_kafka_headers_new(4);
    rd_kafka_header_add(h, "correlation-id", -1, id, -1);
    if (signature)
        rd_kafka_header_add(h, WRIT_SIGNATURE_HEADER, -1, signature, -1);
    if (attempt)
        rd_kafka_header_add(h, "attempt", -1, attempt, -1);
    if (rd_kafka_producev(rk, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_KEY(key, strlen(key)),
                          RD_KAFKA_V_VALUE((void *)value.p, value.n),
                          RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_HEADERS(h),
                          RD_KAFKA_V_OPAQUE(NULL), RD_KAFKA_V_END))
        fail("produce");
    rd_kafka_flush(rk, TIMEOUT_MS);
}

static void unsigned_and_replayed(struct writ_bytes value)
{
    rd_kafka_t *rk = producer_new(plain);
    raw(rk, value, correlation_id("signature.missing"), NULL, NULL);
    report("signature.missing", 1, 1);
    const char *id = correlation_id("signature.replayed"), *cover[] = {"correlation-id"};
    struct writ_header h = {"correlation-id", {id, strlen(id)}};
    struct writ_record r = {
        .topic = topic, .key = {key, strlen(key)}, .value = value, .headers = &h, .headers_n = 1};
    char signature[WRIT_SIGNATURE_SIZE];
    writ_sign(&r, k1.kid, k1.secret_key, cover, 1, signature);
    raw(rk, value, id, signature, NULL);
    if (outcome[0])
        fail("the first of two with one signature is refused");
    raw(rk, value, id, signature, "2");
    report("signature.replayed", 1, 1);
    rd_kafka_destroy(rk);
}

// guide: verify
enum { HEADERS_MAX = 16 };

/* Verifies the signature of a consumed record. */
static enum writ_status verified(const rd_kafka_message_t *m, struct writ_keys *keys)
{
    struct writ_header h[HEADERS_MAX];
    rd_kafka_headers_t *all;
    size_t n = 0;
    if (rd_kafka_message_headers(m, &all) == RD_KAFKA_RESP_ERR_NO_ERROR)
        while (n < HEADERS_MAX &&
               !rd_kafka_header_get_all(all, n, &h[n].name, &h[n].value.p, &h[n].value.n))
            n++;
    struct writ_record r = {.topic = rd_kafka_topic_name(m->rkt),
                            .key = {m->key, m->key_len},
                            .value = {m->payload, m->len},
                            .headers = h,
                            .headers_n = n};
    return writ_keys_verify(keys, &r, NULL);
}
// end

static void consume(void)
{
    char why[512], ref[256];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set(conf, "bootstrap.servers", getenv("GOVERNED_BOOTSTRAP"), why, sizeof why);
    rd_kafka_conf_set(conf, "group.id", name, why, sizeof why);
    rd_kafka_conf_set(conf, "auto.offset.reset", "earliest", why, sizeof why);
    rd_kafka_t *rk = rd_kafka_new(RD_KAFKA_CONSUMER, conf, why, sizeof why);
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, topic, RD_KAFKA_PARTITION_UA);
    rd_kafka_subscribe(rk, topics);
    rd_kafka_topic_partition_list_destroy(topics);
    rd_kafka_message_t *m = NULL;
    for (int i = 0; i < 30 && !m; i++) {
        m = rd_kafka_consumer_poll(rk, 1000);
        if (m && m->err) {
            rd_kafka_message_destroy(m);
            m = NULL;
        }
    }
    struct writ_keys *keys = writ_keys_new(
        &(struct writ_keys_settings){.servers = (const char *[]){getenv("GOVERNED_ADMIN"), NULL},
                                     .token = getenv("GOVERNED_TOKEN")});
    if (!m || verified(m, keys) != WRIT_OK)
        fail("nothing came, or its signature does not hold");
    writ_keys_free(keys);
    char *text = strndup(m->payload, m->len);
    json_member(text, "ref", ref, sizeof ref);
    printf("{\"case\":\"consumed\",\"what\":[\"%s\"]}\n", ref);
    free(text);
    rd_kafka_message_destroy(m);
    rd_kafka_consumer_close(rk);
    rd_kafka_destroy(rk);
}

int main(void)
{
    folder = getenv("GOVERNED_FOLDER");
    name = getenv("GOVERNED_NAME");
    if (sodium_init() < 0 || !folder || !name)
        fail("see ./run");
    k1 = signer_of("k1.key");
    struct writ_bytes valid = load("valid.json"), invalid = load("invalid.json");
    struct writ_bytes mixed[] = {valid, invalid, valid, valid};
    one("accepted", "k1.key", "valid.json");
    one("payload.invalid", "k1.key", "invalid.json");
    unsigned_and_replayed(valid);
    one("signature.key-unknown", "stranger.key", "valid.json");
    one("signature.invalid", "forged.key", "valid.json");
    one("signature.key-revoked", "old.key", "valid.json");
    one("signature.not-granted", "other.key", "valid.json");
    one("record.too-large", "k1.key", "large.json");
    const char *const soon[] = {"topic.metadata.propagation.max.ms", "2000", NULL};
    several("unknown topic", soon, &k1, "github.unknown", 1, &valid);
    const char *const together[] = {"linger.ms", "1000", NULL};
    several("batch", together, &k1, topic, 3, mixed);
    struct writ_bytes one_large[] = {valid, load("large.json"), valid};
    several("batch, one too large", together, &k1, topic, 3, one_large);
    struct writ_bytes two_bad[] = {invalid, valid, invalid};
    several("batch, two at fault", together, &k1, topic, 3, two_bad);
    const char *const alone[] = {"batch.num.messages", "1", NULL};
    several("batch, one by one", alone, &k1, topic, 3, mixed);
    const char *const apart[] = {"batch.num.messages", "1", "enable.idempotence", "false", NULL};
    several("pipelined", apart, &k1, topic, 4, mixed);
    several("pipelined, idempotent", alone, &k1, topic, 4, mixed);
    consume();
    return 0;
}
