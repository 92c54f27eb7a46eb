#include "program.h"

const char *bootstrap, *prefix;
char last_error[DETAIL];
int records;

const char *name_of(const char *suffix)
{
    char *name;
    if (asprintf(&name, "%s%s", prefix, suffix) < 0)
        exit(1);
    return name;
}

static void on_error(rd_kafka_t *rk, int err, const char *reason, void *opaque)
{
    (void)rk;
    (void)opaque;
    if (err != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) /* which says nothing of why */
        snprintf(last_error, sizeof(last_error), "%s: %s",
                 rd_kafka_err2name((rd_kafka_resp_err_t)err), reason);
}

static void give_token(rd_kafka_t *rk, const char *config, void *opaque)
{
    char why[500];
    (void)config;
    (void)opaque;
    if (rd_kafka_oauthbearer_set_token(rk, getenv("CLIENTS_TOKEN"), now_ms() + 3000000, "alice",
                                       NULL, 0, why, sizeof(why)))
        rd_kafka_oauthbearer_set_token_failure(rk, why);
}

/* How to log in (doors.py): a file of settings, as kcat reads it. */
static void log_in(rd_kafka_conf_t *conf)
{
    char line[1000], why[500];
    FILE *f = getenv("KCAT_CONFIG") ? fopen(getenv("KCAT_CONFIG"), "r") : NULL;
    while (f && fgets(line, sizeof(line), f)) {
        char *value = strchr(line, '=');
        line[strcspn(line, "\n")] = 0;
        *value++ = 0;
        if (rd_kafka_conf_set(conf, line, value, why, sizeof(why)) != RD_KAFKA_CONF_OK) {
            fprintf(stderr, "%s\n", why);
            exit(1);
        }
    }
    if (f)
        fclose(f);
    rd_kafka_conf_set_error_cb(conf, on_error);
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, give_token);
    rd_kafka_conf_enable_sasl_queue(conf, 1);
}

rd_kafka_conf_t *settings(const char *const *pairs)
{
    char why[500];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    log_in(conf);
    rd_kafka_conf_set(conf, "bootstrap.servers", bootstrap, why, sizeof(why));
    for (; *pairs; pairs += 2)
        if (rd_kafka_conf_set(conf, pairs[0], pairs[1], why, sizeof(why)) != RD_KAFKA_CONF_OK) {
            fprintf(stderr, "%s\n", why);
            exit(1);
        }
    return conf;
}

rd_kafka_t *client(rd_kafka_type_t type, rd_kafka_conf_t *conf)
{
    char why[500];
    rd_kafka_t *rk = rd_kafka_new(type, conf, why, sizeof(why));
    if (!rk) {
        fprintf(stderr, "%s\n", why);
        exit(1);
    }
    rd_kafka_error_destroy(rd_kafka_sasl_background_callbacks_enable(rk));
    return rk;
}

int64_t now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

void pause_ms(int ms)
{
    usleep((useconds_t)ms * 1000);
}

bool wait_until(bool (*done)(void *), void *arg, int timeout_s)
{
    int64_t end = now_ms() + timeout_s * 1000;
    while (!done(arg)) {
        if (now_ms() > end)
            return false;
        pause_ms(20);
    }
    return true;
}
