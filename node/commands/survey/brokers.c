#include "commands/survey/brokers.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "commands/survey/login.h"
#include "httpclient/url.h"
#include "os/clock.h"

enum {
    RATE_BYTES_PER_US = 32, /* 32 MB/s */
    REQUEST_COST_US = 200,  /* at most 5,000 requests a second */
    TIMEOUTS_MAX = 4,       /* in a row, of one kind of request */
    REFRESH_PAUSE_MS = 500,
};

struct health {
    struct err failure; /* with a code, the broker is not asked */
    bool is_final;      /* brokers_refresh keeps the failure */
    int fetch_timeouts_n, other_timeouts_n;
};

static struct health *health_of(struct brokers *b, int32_t node)
{
    struct slice key = slice_of(&node, sizeof node);
    struct health *h = map_get(&b->health, key);
    if (h == NULL)
        (void)map_put(&b->health, key, h = mem_zalloc(1, sizeof *h));
    return h;
}

static int connect_broker(void *arg, struct kafka_node *n, struct err *err)
{
    struct brokers *b = arg;
    struct health *h = health_of(b, n->id);
    int64_t began_ms = clock_monotonic_ms();
    if (h->failure.code == 0) {
        struct err failure;
        if (survey_log_in(b->settings, n, &failure) == 0)
            return 0;
        h->failure = failure;
        h->is_final = failure.code == ERR_DENIED ||
                      clock_monotonic_ms() - began_ms >= b->settings->timeout_ms;
    }
    /* A rejected login ends the search among the given addresses, so it locks no account. */
    bool is_rejected = h->failure.code == ERR_DENIED && n->is_given;
    return err_set(err, is_rejected ? ERR_DENIED : ERR_UNAVAILABLE, "%s", h->failure.msg);
}

static int add_address(struct brokers *b, const char *text, struct err *err)
{
    struct web_url url;
    const char *scheme_end = strstr(text, "://"); /* as in SASL_SSL://host:9093 */
    if (web_url_parse(&url, scheme_end != NULL ? scheme_end + 3 : text, NULL) != 0 ||
        *url.path != '\0')
        return err_set(err, ERR_INVALID, "%s is not a broker's address, such as kafka-1:9092",
                       text);
    (void)kafka_add_bootstrap(&b->k, url.host, *url.port != '\0' ? url.port : "9092");
    return 0;
}

int brokers_open(struct brokers *b, struct survey_settings *s, const char *list, struct err *err)
{
    int rc = 0;
    b->settings = s;
    kafka_open_foreign(&b->k, "survey", (struct kafka_foreign){connect_broker, b, s->timeout_ms});
    for (; rc == 0 && *(list += strspn(list, ", ")) != '\0'; list += strcspn(list, ", "))
        rc = add_address(b, arena_strdup(&s->arena, slice_of(list, strcspn(list, ", "))), err);
    if (rc == 0 && b->k.nodes_n == 0)
        rc = err_set(err, ERR_INVALID, "give a broker's address, such as kafka-1:9092");
    if (rc == 0 && kafka_metadata(&b->k, true, err) != 0)
        rc = ERR_UNAVAILABLE;
    return rc;
}

void brokers_close(struct brokers *b)
{
    for (struct map_iter it = {0}; map_next(&b->health, &it);)
        mem_free(it.value);
    map_free(&b->health);
    kafka_close(&b->k);
}

int brokers_refresh(struct brokers *b, struct err *err)
{
    for (struct map_iter it = {0}; map_next(&b->health, &it);) {
        struct health *h = it.value;
        h->failure.code = h->is_final ? h->failure.code : ERR_OK;
    }
    for (size_t i = 0; i < b->k.nodes_n; i++) /* an idle one may have been closed */
        kafka_hang_up(&b->k.node[i]);
    clock_pause_ms(REFRESH_PAUSE_MS);
    return kafka_metadata(&b->k, true, err);
}

int brokers_account(struct brokers *b, int32_t node, int16_t api, int rc, struct err *err)
{
    struct health *h = health_of(b, node);
    int *timeouts_n = api == WIRE_FETCH ? &h->fetch_timeouts_n : &h->other_timeouts_n;
    *timeouts_n = rc == 0 ? 0 : *timeouts_n + b->k.timed_out;
    if (b->k.timed_out)
        (void)err_set(err, ERR_UNAVAILABLE,
                      "broker %d did not respond within request.timeout.ms (%d)", node,
                      b->settings->timeout_ms);
    if (b->k.timed_out && *timeouts_n >= TIMEOUTS_MAX)
        *h = (struct health){.failure = *err, .is_final = true};
    if (rc != 0)
        return rc;
    /* The time since the previous response counts towards the pause, but no earlier time does. */
    int64_t now_us = clock_monotonic_ms() * 1000;
    b->paced_until_us = max_i64(
        b->paced_until_us + REQUEST_COST_US + (int64_t)b->k.frame.n / RATE_BYTES_PER_US, now_us);
    if (b->paced_until_us - now_us >= 1000)
        clock_pause_ms((b->paced_until_us - now_us) / 1000);
    return 0;
}
