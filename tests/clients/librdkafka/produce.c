#include "program.h"
#include "writ_sign.h"

#include <sodium.h>

static void on_report(rd_kafka_t *rk, const rd_kafka_message_t *m, void *opaque)
{
    (void)rk;
    (void)opaque;
    struct outcome *o = m->_private;
    o->err = m->err;
    /* rd_kafka_message_errstr has the broker's words, but 2.15.1 frees them too early. */
    if (m->err)
        snprintf(o->text, sizeof(o->text), "%s: %s", rd_kafka_err2name(m->err),
                 rd_kafka_err2str(m->err));
}

static bool send_one(struct told *t, rd_kafka_t *rk, const char *topic, int partition,
                     const struct record *r, struct outcome *o)
{
    rd_kafka_headers_t *headers = rd_kafka_headers_new(2);
    if (r->header)
        rd_kafka_header_add(headers, "n", -1, r->value, -1);
    if (r->signature)
        rd_kafka_header_add(headers, WRIT_SIGNATURE_HEADER, -1, r->signature, -1);
    rd_kafka_resp_err_t e = rd_kafka_producev(
        rk, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(partition),
        RD_KAFKA_V_KEY(r->key, r->key ? strlen(r->key) : 0),
        RD_KAFKA_V_VALUE(r->value, strlen(r->value)), RD_KAFKA_V_TIMESTAMP(r->time_ms),
        RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_OPAQUE(o),
        RD_KAFKA_V_END);
    NEED(t, !e, "cannot send: %s", rd_kafka_err2str(e));
    return true;
}

bool send_all(struct told *t, const char *topic, int partition, const struct record *r, int n,
              const char *codec, bool idempotent, struct outcome *outcomes)
{
    const char *pairs[] = {"linger.ms", outcomes ? "300" : "20", "compression.type",
                           codec,       "enable.idempotence",    idempotent ? "true" : "false",
                           NULL};
    rd_kafka_conf_t *conf = settings(pairs);
    struct outcome *all = outcomes ? outcomes : calloc((size_t)n, sizeof(*all));
    rd_kafka_conf_set_dr_msg_cb(conf, on_report);
    rd_kafka_t *rk = client(RD_KAFKA_PRODUCER, conf);
    bool good = true;
    for (int i = 0; i < n && good; i++)
        good = send_one(t, rk, topic, partition, &r[i], &all[i]);
    if (outcomes)
        rd_kafka_poll(rk, 400); /* linger: one batch */
    rd_kafka_resp_err_t e = rd_kafka_flush(rk, 60000);
    if (good && e) {
        snprintf(t->text, DETAIL, "%d records have no report after 60 s", rd_kafka_outq_len(rk));
        good = false;
    }
    for (int i = 0; i < n && good && !outcomes; i++)
        if (all[i].err) {
            snprintf(t->text, DETAIL, "record %d: %s", i, all[i].text);
            good = false;
        }
    rd_kafka_destroy(rk);
    if (!outcomes)
        free(all);
    return good;
}

void relay(const char *topic)
{
    enum { VALUES_MAX = 100 };
    const char *pairs[] = {"enable.idempotence", "true", "batch.num.messages", "1", NULL};
    const char *none[] = {NULL};
    rd_kafka_conf_t *conf = settings(getenv("CLIENTS_DEFAULTS") ? none : pairs);
    rd_kafka_conf_set_dr_msg_cb(conf, on_report);
    rd_kafka_t *rk = client(RD_KAFKA_PRODUCER, conf);
    char line[4096];
    while (fgets(line, sizeof(line), stdin)) {
        struct outcome said[VALUES_MAX];
        struct told t;
        int n = 0;
        for (char *v = strtok(line, " \n"); v && n < VALUES_MAX; v = strtok(NULL, " \n"), n++) {
            said[n].err = RD_KAFKA_RESP_ERR__FAIL; /* until its report comes */
            send_one(&t, rk, topic, 0, &(struct record){.value = v}, &said[n]);
        }
        rd_kafka_flush(rk, -1);
        printf("relayed");
        for (int i = 0; i < n; i++)
            printf(said[i].err ? " failed" : " stored");
        printf("\n");
        fflush(stdout);
    }
    rd_kafka_destroy(rk);
}

bool read_all(struct told *t, const char *topic, int partition, int64_t offset, int n,
              bool (*each)(struct told *, const rd_kafka_message_t *, int, void *), void *arg)
{
    const char *pairs[] = {"group.id", "none", "enable.auto.commit", "false", NULL};
    rd_kafka_t *rk = client(RD_KAFKA_CONSUMER, settings(pairs));
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, topic, partition)->offset = offset;
    rd_kafka_assign(rk, list);
    rd_kafka_topic_partition_list_destroy(list);
    bool good = true;
    for (int i = 0; i < n && good; i++) {
        rd_kafka_message_t *m = rd_kafka_consumer_poll(rk, TIMEOUT_MS);
        if (!m || m->err) {
            snprintf(t->text, DETAIL, "record %d of %d: %s", i, n,
                     m ? rd_kafka_message_errstr(m) : "nothing came in 30 s");
            good = false;
        } else {
            good = each(t, m, i, arg);
        }
        if (m)
            rd_kafka_message_destroy(m);
    }
    rd_kafka_consumer_close(rk);
    rd_kafka_destroy(rk);
    return good;
}

int64_t end_of(const char *topic, int partition)
{
    static const char *const none[] = {NULL};
    int64_t low = -1, high = -1;
    rd_kafka_t *rk = client(RD_KAFKA_PRODUCER, settings(none));
    rd_kafka_query_watermark_offsets(rk, topic, partition, &low, &high, TIMEOUT_MS);
    rd_kafka_destroy(rk);
    return high;
}

static bool same_text(const void *got, size_t n, const char *want)
{
    return want ? got && n == strlen(want) && memcmp(got, want, n) == 0 : n == 0;
}

static bool same(struct told *t, const rd_kafka_message_t *m, int i, void *arg)
{
    const struct record *want = (const struct record *)arg + i;
    rd_kafka_headers_t *headers = NULL;
    const void *value = NULL;
    size_t size = 0;
    NEED(t, same_text(m->key, m->key_len, want->key), "record %d has another key", i);
    NEED(t, same_text(m->payload, m->len, want->value), "record %d has another value", i);
    bool has = !rd_kafka_message_headers(m, &headers) &&
               !rd_kafka_header_get_last(headers, "n", &value, &size);
    NEED(t, has == want->header && (!has || same_text(value, size, want->value)),
         "record %d has other headers", i);
    return true;
}

/* The records of a step; they live for ever. */
static struct record *some_records(int n)
{
    struct record *r = calloc((size_t)n, sizeof(*r));
    for (int i = 0; i < n; i++) {
        if (i % 7 && asprintf(&r[i].key, "key-%d", i) < 0)
            exit(1);
        if (asprintf(&r[i].value, "value %d %.*s", i, i % 90,
                     "some words that are longer and longer, and then shorter again, "
                     "so that a codec has work") < 0)
            exit(1);
        r[i].header = i % 2;
    }
    return r;
}

bool step_codec(struct told *t, const char *codec)
{
    char suffix[40];
    snprintf(suffix, sizeof(suffix), "codec-%s", codec);
    const char *topic = name_of(suffix);
    struct record *r = some_records(records);
    if (!create_topic(t, topic, 1, NULL, NULL) ||
        !send_all(t, topic, 0, r, records, codec, false, NULL) ||
        !read_all(t, topic, 0, 0, records, same, r))
        return false;
    snprintf(t->text, DETAIL, "%d records", records);
    return true;
}

bool step_idempotent(struct told *t)
{
    const char *topic = name_of("idempotent");
    struct record *r = some_records(records * 5);
    if (!create_topic(t, topic, 1, NULL, NULL) ||
        !send_all(t, topic, 0, r, records * 5, "none", true, NULL) ||
        !read_all(t, topic, 0, 0, records * 5, same, r))
        return false;
    NEED(t, end_of(topic, 0) == records * 5, "more records are stored than were sent");
    snprintf(t->text, DETAIL, "%d records, each once and in order", records * 5);
    return true;
}

static bool is_42(struct told *t, const rd_kafka_message_t *m, int i, void *arg)
{
    rd_kafka_timestamp_type_t type;
    (void)i;
    NEED(t, rd_kafka_message_timestamp(m, &type) == *(int64_t *)arg, "the record has another time");
    return true;
}

bool step_time(struct told *t)
{
    static const char *const none[] = {NULL};
    const char *topic = name_of("time");
    struct record *r = some_records(100);
    int64_t start = now_ms() - 600000, wanted = start + 42000;
    for (int i = 0; i < 100; i++)
        r[i].time_ms = start + i * 1000;
    if (!create_topic(t, topic, 1, NULL, NULL) ||
        !send_all(t, topic, 0, r, 100, "none", false, NULL))
        return false;
    rd_kafka_t *rk = client(RD_KAFKA_PRODUCER, settings(none));
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(list, topic, 0)->offset = start + 41500;
    rd_kafka_resp_err_t e = rd_kafka_offsets_for_times(rk, list, TIMEOUT_MS);
    int64_t found = list->elems[0].offset;
    rd_kafka_topic_partition_list_destroy(list);
    rd_kafka_destroy(rk);
    NEED(t, !e, "%s", rd_kafka_err2str(e));
    NEED(t, found == 42, "offset 42 is the first after the time, not %lld", (long long)found);
    if (!read_all(t, topic, 0, found, 1, is_42, &wanted))
        return false;
    snprintf(t->text, DETAIL, "offset 42 of 100 found and read");
    return true;
}

static unsigned char public_key[32], secret_key[64];

/* The key file is a JWK: {"kty":"OKP",...,"d":"base64url of the seed"}. */
static bool read_key(struct told *t)
{
    char text[2000], seed_text[64];
    unsigned char seed[32];
    size_t n;
    FILE *f = fopen(getenv("CLIENTS_KEY_FILE"), "r");
    NEED(t, f, "the key file cannot be read");
    text[fread(text, 1, sizeof(text) - 1, f)] = 0;
    fclose(f);
    char *d = strstr(text, "\"d\"");
    NEED(t, d && sscanf(d, "\"d\" : \"%63[^\"]", seed_text) == 1, "no secret key in the file");
    NEED(t,
         sodium_init() >= 0 &&
             !sodium_base642bin(seed, sizeof(seed), seed_text, strlen(seed_text), NULL, &n, NULL,
                                sodium_base64_VARIANT_URLSAFE_NO_PADDING) &&
             n == 32,
         "the secret key cannot be read");
    crypto_sign_seed_keypair(public_key, secret_key, seed);
    return true;
}

static const unsigned char *find_key(void *arg, const char *kid, int64_t iat_ms)
{
    (void)arg;
    (void)iat_ms;
    return strcmp(kid, "clients/k1") == 0 ? public_key : NULL;
}

static bool verified(struct told *t, const rd_kafka_message_t *m, int i, void *arg)
{
    rd_kafka_headers_t *headers;
    const void *signature;
    size_t n;
    struct writ_record w = {
        .topic = arg, .key = {m->key, m->key_len}, .value = {m->payload, m->len}};
    NEED(t,
         !rd_kafka_message_headers(m, &headers) &&
             !rd_kafka_header_get_last(headers, WRIT_SIGNATURE_HEADER, &signature, &n),
         "record %d came without its signature", i);
    NEED(t, writ_verify(&w, signature, n, find_key, NULL) == WRIT_OK, "record %d does not verify",
         i);
    return true;
}

bool step_signed(struct told *t)
{
    enum { N = 20 };
    const char *topic = getenv("CLIENTS_SIGNED_TOPIC");
    struct record r[N] = {0};
    struct outcome said[1] = {0};
    if (!topic) {
        snprintf(t->text, DETAIL, "no contracts here");
        t->skipped = true;
        return true;
    }
    if (!read_key(t))
        return false;
    for (int i = 0; i < N; i++) {
        char *signature = malloc(WRIT_SIGNATURE_SIZE);
        r[i].key = (char *)prefix;
        if (asprintf(&r[i].value, "{\"id\":\"o-%d\",\"total\":%d}", i, i) < 0)
            return false;
        struct writ_record w = {.topic = topic,
                                .key = {r[i].key, strlen(r[i].key)},
                                .value = {r[i].value, strlen(r[i].value)}};
        NEED(t, writ_sign(&w, "clients/k1", secret_key, NULL, 0, signature) == WRIT_OK,
             "cannot sign");
        r[i].signature = signature;
    }
    int64_t before = end_of(topic, 0);
    if (!send_all(t, topic, 0, r, N, "none", false, NULL) ||
        !read_all(t, topic, 0, before, N, verified, (void *)topic))
        return false;
    r[0].signature = NULL;
    if (!send_all(t, topic, 0, r, 1, "none", false, said))
        return false;
    NEED(t, said[0].err, "an unsigned record is accepted");
    snprintf(t->text, DETAIL, "%d accepted and verified; unsigned: %s", N, said[0].text);
    return true;
}

/* One record; or what an application is told of why it is not let in. */
bool step_enter(struct told *t)
{
    struct record r = {.value = "{\"id\":\"o-1\",\"total\":1}"};
    struct outcome o = {0};
    if (!send_all(t, getenv("CLIENTS_ENTER_TOPIC"), 0, &r, 1, "none", false, &o))
        return false;
    NEED(t, !o.err, "%.300s | %.300s", last_error, o.text);
    return true;
}

bool step_refusal(struct told *t)
{
    const char *topic = getenv("CLIENTS_PLAIN_TOPIC");
    struct record r[3] = {{.key = "k", .value = "{\"id\":\"o-1\",\"total\":1}"},
                          {.key = "k", .value = "{\"id\":\"o-2\",\"total\":-5}"},
                          {.key = "k", .value = "{\"id\":\"o-3\",\"total\":3}"}};
    struct outcome said[3] = {0};
    if (!topic) {
        snprintf(t->text, DETAIL, "no contracts here");
        t->skipped = true;
        return true;
    }
    if (!send_all(t, topic, 0, r, 3, "none", false, said))
        return false;
    NEED(t, said[1].err, "the order with a negative total is accepted");
    snprintf(t->text, DETAIL, "bad record: %s; others of its batch: %s", said[1].text,
             said[0].text);
    r[1] = r[2];
    struct told again;
    NEED(t, send_all(&again, topic, 0, r, 2, "none", false, NULL), "the good ones alone: %.600s",
         again.text);
    return true;
}

static bool same_value(struct told *t, const rd_kafka_message_t *m, int i, void *arg)
{
    const char *want = arg;
    (void)i;
    NEED(t, same_text(m->payload, m->len, want), "another record is read than %s", want);
    return true;
}

bool step_quarantine(struct told *t)
{
    enum { ORDERS = 7 };
    static const int batch[] = {3, 1, 2, 1}, total[ORDERS] = {1, -5, 3, -1, 5, -1, 7};
    static const int read[][2] = {{0, 0}, {1, 2}, {3, 4}, {5, 6}}; /* from there on: which one */
    const char *topic = getenv("CLIENTS_SPLIT_TOPIC");
    char value[ORDERS][64];
    if (!topic) {
        snprintf(t->text, DETAIL, "no contracts here");
        t->skipped = true;
        return true;
    }
    int64_t begin = end_of(topic, 0);
    for (int i = 0, sent = 0; i < 4; sent += batch[i++]) {
        struct record r[3] = {{0}};
        struct outcome said[3] = {0};
        for (int k = 0; k < batch[i]; k++) {
            r[k].value = value[sent + k];
            snprintf(r[k].value, sizeof(value[0]), "{\"id\":\"o-%d\",\"total\":%d}", sent + k,
                     total[sent + k]);
        }
        if (!send_all(t, topic, 0, r, batch[i], "none", false, said))
            return false;
        for (int k = 0; k < batch[i]; k++)
            NEED(t, !said[k].err, "the producer hears of an error: %s", said[k].text);
    }
    for (size_t i = 0; i < sizeof(read) / sizeof(read[0]); i++)
        if (!read_all(t, topic, 0, begin + read[i][0], 1, same_value, value[read[i][1]]))
            return false;
    snprintf(t->text, DETAIL,
             "no error for the producer; consumers read the good records, also from an empty "
             "offset on");
    return true;
}

static bool add_value(struct told *t, const rd_kafka_message_t *m, int i, void *arg)
{
    (void)i, (void)arg;
    size_t n = strlen(t->text);
    snprintf(t->text + n, DETAIL - n, "%.*s", (int)m->len, (const char *)m->payload);
    return true;
}

bool step_gaps(struct told *t)
{
    const char *list = getenv("CLIENTS_GAPS");
    char topic[250];
    int offset, count, used;
    t->skipped = !list;
    NEED(t, list, "no contracts here");
    while (sscanf(list, " %249[^:]:%d:%d%n", topic, &offset, &count, &used) == 3) {
        if (!read_all(t, topic, 0, offset, count, add_value, NULL))
            return false;
        list += used;
        size_t n = strlen(t->text);
        snprintf(t->text + n, DETAIL - n, "%s", *list ? "," : "");
    }
    return true;
}
