#include "oidc/oidc.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "oidc/source.h"
#include "threads/worker.h"

#include <stdio.h>
#include <string.h>

enum {
    REFRESH_MS = 300000, /* an issuer revokes a key by omitting it */
    FILE_REFRESH_MS = 10000,
    RETRY_MS = 10000,
    FIRST_RETRY_MS = 1000, /* while there are no keys, so nobody can log in */
    ASK_PAUSE_MS = 5000,   /* minimum between fetches for unknown keys */
    TELL_PAUSE_MS = 1000,  /* minimum between logs of rejected tokens */
};

struct oidc {
    char *issuer, *keys, *authorities, *token_file;
    struct jwt_terms terms;  /* strings are owned */
    atomic_bool wanted;      /* a token has named an unknown key */
    struct worker worker;    /* its lock protects the fields below */
    struct jwt_rules *rules; /* NULL: no keys yet */
    struct oidc_facts facts;
    int64_t told_ms;
    uint64_t untold;
};

static bool is_stopping(void *arg)
{
    struct oidc *o = arg;
    return o->worker.stopping;
}

/* ---- fetcher thread ---- */

static void tell(const struct oidc *o, const struct oidc_facts *before, const struct err *err)
{
    if (*o->facts.problem && strcmp(before->problem, o->facts.problem) != 0)
        log_event(LOG_WARN, "oidc", "the issuer's keys could not be fetched",
                  LOG_T("issuer", o->issuer), LOG_T("why", err->msg), LOG_I("keys", o->facts.keys));
    else if (!*o->facts.problem && (*before->problem || before->keys != o->facts.keys))
        log_event(LOG_INFO, "oidc", "the issuer's keys are here", LOG_T("issuer", o->issuer),
                  LOG_I("keys", o->facts.keys));
}

static void fetch(struct oidc *o)
{
    struct bytes text = {0}, endpoint = {0};
    struct source source = {o->issuer,   o->keys, o->authorities, o->token_file,
                            is_stopping, o,       &endpoint};
    struct jwt_keys *keys = NULL;
    struct err err = {0};
    int rc = source_read(&source, &text, &err);
    if (!rc)
        rc = jwt_keys_read(bytes_slice(&text), &keys, &err);
    size_t n = rc ? 0 : jwt_keys_count(keys);
    struct jwt_rules *old = NULL, *made = rc ? NULL : jwt_rules_new(&o->terms, keys);
    pthread_mutex_lock(&o->worker.lock);
    struct oidc_facts before = o->facts;
    (void)snprintf(o->facts.problem, sizeof o->facts.problem, "%s", rc ? err.msg : "");
    if (!rc) {
        old = o->rules;
        o->rules = made;
        o->facts.keys = n;
        if (endpoint.n < sizeof o->facts.token_endpoint)
            memcpy(o->facts.token_endpoint, bytes_cstr(&endpoint), endpoint.n + 1);
        o->facts.fetched_ms = thread_wall_ms();
    }
    pthread_mutex_unlock(&o->worker.lock);
    if (!o->worker.stopping) /* no lock: only this thread writes the logged fields */
        tell(o, &before, &err);
    jwt_rules_drop(old);
    bytes_free(&endpoint);
    bytes_free(&text);
}

static int64_t pause_ms(const struct oidc *o)
{
    if (*o->facts.problem)
        return o->rules ? RETRY_MS : FIRST_RETRY_MS;
    return source_is_file(o->keys) ? FILE_REFRESH_MS : REFRESH_MS;
}

/* Waits until the next fetch is due or a token names an unknown key. Returns false if the thread
 * must exit. */
static bool wait_for_next(struct oidc *o)
{
    uint64_t since_ns = thread_clock_ns(), until_ns;
    do {
        int64_t ms = o->wanted ? min_i64(pause_ms(o), ASK_PAUSE_MS) : pause_ms(o);
        until_ns = since_ns + (uint64_t)ms * 1000000;
    } while (worker_wait(&o->worker, until_ns) && thread_clock_ns() < until_ns);
    return !o->worker.stopping;
}

static void *run(void *arg)
{
    struct oidc *o = arg;
    do {
        o->wanted = false; /* a key that is named from now on may be newer than this fetch */
        fetch(o);
    } while (wait_for_next(o));
    return NULL;
}

/* ---- public interface ---- */

static void release(struct oidc *o)
{
    jwt_rules_drop(o->rules);
    worker_free(&o->worker);
    mem_free((char *)o->terms.issuer);
    mem_free((char *)o->terms.audience);
    mem_free((char *)o->terms.audience_claim);
    mem_free((char *)o->terms.claim);
    mem_free((char *)o->terms.scope);
    mem_free((char *)o->terms.groups_claim);
    mem_free(o->issuer);
    mem_free(o->keys);
    mem_free(o->authorities);
    mem_free(o->token_file);
    mem_free(o);
}

int oidc_start(struct oidc **out, const struct oidc_config *c, struct err *err)
{
    int rc = oidc_check_source(*c->keys ? c->keys : c->issuer, err);
    if (rc)
        return rc;
    struct oidc *o = MEM_NEW(struct oidc);
    o->issuer = mem_strdup(c->issuer);
    o->keys = mem_strdup(c->keys);
    o->authorities = mem_strdup(c->authorities ? c->authorities : "");
    o->token_file = mem_strdup(c->token_file ? c->token_file : "");
    const char *audience_claim = c->terms.audience_claim ? c->terms.audience_claim : "aud";
    const char *groups_claim = c->terms.groups_claim ? c->terms.groups_claim : "";
    o->terms = (struct jwt_terms){.issuer = mem_strdup(c->issuer),
                                  .audience = mem_strdup(c->terms.audience),
                                  .audience_claim = mem_strdup(audience_claim),
                                  .claim = mem_strdup(c->terms.claim),
                                  .scope = mem_strdup(c->terms.scope),
                                  .groups_claim = mem_strdup(groups_claim),
                                  .clock_skew_ms = c->terms.clock_skew_ms};
    worker_init(&o->worker, 0);
    if (worker_start(&o->worker, "writ-oidc", run, o, NULL) != 0) {
        release(o);
        return err_set(err, ERR_IO, "cannot start a thread to fetch the issuer's keys");
    }
    *out = o;
    return 0;
}

void oidc_stop(struct oidc *o)
{
    /* Name resolution may block for a long time. In that case, let the process exit without
     * joining the thread. */
    if (o && worker_stop_within(&o->worker, 2))
        release(o);
}

/* Logs at most one line per second, because a client with a bad token may retry often. */
static void tell_refused(struct oidc *o, const struct err *err)
{
    int64_t now_ms = (int64_t)(thread_clock_ns() / 1000000);
    pthread_mutex_lock(&o->worker.lock);
    o->facts.refused++;
    uint64_t untold = o->untold++;
    bool now = now_ms - o->told_ms >= TELL_PAUSE_MS;
    if (now) {
        o->told_ms = now_ms;
        o->untold = 0;
    }
    pthread_mutex_unlock(&o->worker.lock);
    if (now)
        log_event(LOG_WARN, "oidc", "a token was refused", LOG_T("why", err->msg),
                  LOG_I("others_since", untold));
}

static struct jwt_rules *hold_rules(struct oidc *o, struct jwt_who *out, struct err *err)
{
    pthread_mutex_lock(&o->worker.lock);
    struct jwt_rules *rules = o->rules ? jwt_rules_hold(o->rules) : NULL;
    pthread_mutex_unlock(&o->worker.lock);
    if (!rules) {
        *out = (struct jwt_who){0};
        err_set(err, ERR_UNAVAILABLE, "the issuer's keys have not been fetched yet");
    }
    return rules;
}

static int end_check(struct oidc *o, struct jwt_rules *rules, int rc, struct jwt_who *out,
                     struct err *err)
{
    out->has_unknown_key = rc == ERR_NOT_FOUND;
    jwt_rules_drop(rules);
    pthread_mutex_lock(&o->worker.lock);
    o->facts.accepted += rc == 0;
    pthread_mutex_unlock(&o->worker.lock);
    if (rc == ERR_NOT_FOUND && !atomic_exchange(&o->wanted, true))
        worker_wake(&o->worker);
    return rc == ERR_NOT_FOUND ? (int)(err->code = ERR_DENIED) : rc;
}

int oidc_verify(struct oidc *o, struct slice token, int64_t now_ms, struct jwt_who *out,
                struct err *err)
{
    struct err own;
    err = err ? err : &own;
    struct jwt_rules *rules = hold_rules(o, out, err);
    int rc = rules ? jwt_verify(rules, token, now_ms, out, err) : ERR_UNAVAILABLE;
    if (rc)
        tell_refused(o, err);
    return end_check(o, rules, rc, out, err);
}

int oidc_verify_id(struct oidc *o, struct slice token, const char *client_id, int64_t now_ms,
                   struct jwt_who *out, struct err *err)
{
    struct jwt_rules *rules = hold_rules(o, out, err);
    int rc = rules ? jwt_verify_id(rules, token, client_id, now_ms, out, err) : ERR_UNAVAILABLE;
    return end_check(o, rules, rc, out, err);
}

void oidc_facts(struct oidc *o, struct oidc_facts *out)
{
    pthread_mutex_lock(&o->worker.lock);
    *out = o->facts;
    pthread_mutex_unlock(&o->worker.lock);
}

static void add_tokens(const struct oidc_facts *f, struct metric_set *out)
{
    METRIC_ADD(out, f->accepted, SLICE_LIT("accepted"));
    METRIC_ADD(out, f->refused, SLICE_LIT("refused"));
}

void oidc_metrics(struct oidc *o, struct metric_set *out)
{
    struct oidc_facts f;
    oidc_facts(o, &f);
    int64_t age_s = f.fetched_ms ? (thread_wall_ms() - f.fetched_ms + 500) / 1000 : 0;
#include "oidc/metrics.def"
}
