#include "oidc/oidc.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "oidc/source.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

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
    struct jwt_terms terms; /* strings are owned */
    pthread_t thread;
    pthread_mutex_t lock; /* protects the fields below; held only briefly */
    pthread_cond_t wake;
    struct jwt_rules *rules; /* NULL: no keys yet */
    struct oidc_facts facts;
    bool wanted, stopping;
    int64_t told_ms;
    uint64_t untold;
};

static int64_t clock_ms(clockid_t clock)
{
    struct timespec t;
    (void)clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static bool is_stopping(void *arg)
{
    struct oidc *o = arg;
    pthread_mutex_lock(&o->lock);
    bool stopping = o->stopping;
    pthread_mutex_unlock(&o->lock);
    return stopping;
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
    struct source source = {o->issuer, o->keys, o->authorities, o->token_file, is_stopping, o};
    struct bytes text = {0};
    struct jwt_keys *keys = NULL;
    struct err err = {0};
    int rc = source_read(&source, &text, &err);
    if (!rc)
        rc = jwt_keys_read(bytes_slice(&text), &keys, &err);
    size_t n = rc ? 0 : jwt_keys_count(keys);
    struct jwt_rules *old = NULL, *made = rc ? NULL : jwt_rules_new(&o->terms, keys);
    pthread_mutex_lock(&o->lock);
    struct oidc_facts before = o->facts;
    (void)snprintf(o->facts.problem, sizeof o->facts.problem, "%s", rc ? err.msg : "");
    if (!rc) {
        old = o->rules;
        o->rules = made;
        o->facts.keys = n;
        o->facts.fetched_ms = clock_ms(CLOCK_REALTIME);
    }
    bool stopping = o->stopping;
    pthread_mutex_unlock(&o->lock);
    if (!stopping) /* no lock: only this thread writes the logged fields */
        tell(o, &before, &err);
    jwt_rules_drop(old);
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
    int64_t now_ms = clock_ms(CLOCK_MONOTONIC);
    pthread_mutex_lock(&o->lock);
    o->wanted = false;
    int64_t pause = pause_ms(o), next_ms = now_ms + pause,
            soonest_ms = now_ms + (pause < ASK_PAUSE_MS ? pause : ASK_PAUSE_MS);
    for (;;) {
        int64_t until_ms = o->wanted ? soonest_ms : next_ms;
        struct timespec until = {.tv_sec = until_ms / 1000, .tv_nsec = until_ms % 1000 * 1000000};
        if (o->stopping || clock_ms(CLOCK_MONOTONIC) >= until_ms)
            break;
        (void)pthread_cond_timedwait(&o->wake, &o->lock, &until);
    }
    bool stopping = o->stopping;
    pthread_mutex_unlock(&o->lock);
    return !stopping;
}

static void *run(void *arg)
{
    struct oidc *o = arg;
    do
        fetch(o);
    while (wait_for_next(o));
    return NULL;
}

/* ---- public interface ---- */

static void release(struct oidc *o)
{
    jwt_rules_drop(o->rules);
    pthread_cond_destroy(&o->wake);
    pthread_mutex_destroy(&o->lock);
    mem_free((char *)o->terms.issuer);
    mem_free((char *)o->terms.audience);
    mem_free((char *)o->terms.audience_claim);
    mem_free((char *)o->terms.claim);
    mem_free((char *)o->terms.scope);
    mem_free(o->issuer);
    mem_free(o->keys);
    mem_free(o->authorities);
    mem_free(o->token_file);
    mem_free(o);
}

int oidc_start(struct oidc **out, const struct oidc_config *c, struct err *err)
{
    pthread_condattr_t attributes;
    int rc = oidc_check_source(*c->keys ? c->keys : c->issuer, err);
    if (rc)
        return rc;
    struct oidc *o = MEM_NEW(struct oidc);
    o->issuer = mem_strdup(c->issuer);
    o->keys = mem_strdup(c->keys);
    o->authorities = mem_strdup(c->authorities ? c->authorities : "");
    o->token_file = mem_strdup(c->token_file ? c->token_file : "");
    const char *audience_claim = c->terms.audience_claim ? c->terms.audience_claim : "aud";
    o->terms = (struct jwt_terms){.issuer = mem_strdup(c->issuer),
                                  .audience = mem_strdup(c->terms.audience),
                                  .audience_claim = mem_strdup(audience_claim),
                                  .claim = mem_strdup(c->terms.claim),
                                  .scope = mem_strdup(c->terms.scope),
                                  .clock_skew_ms = c->terms.clock_skew_ms};
    pthread_mutex_init(&o->lock, NULL);
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&o->wake, &attributes);
    pthread_condattr_destroy(&attributes);
    if (pthread_create(&o->thread, NULL, run, o) != 0) {
        release(o);
        return err_set(err, ERR_IO, "cannot start a thread to fetch the issuer's keys");
    }
    *out = o;
    return 0;
}

void oidc_stop(struct oidc *o)
{
    if (!o)
        return;
    pthread_mutex_lock(&o->lock);
    o->stopping = true;
    pthread_cond_signal(&o->wake);
    pthread_mutex_unlock(&o->lock);
    /* Name resolution may block for a long time. In that case, let the process exit without
     * joining the thread. */
    struct timespec until;
    (void)clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += 2;
    if (pthread_timedjoin_np(o->thread, NULL, &until) == 0)
        release(o);
}

/* Logs at most one line per second, because a client with a bad token may retry often. */
static void tell_refused(struct oidc *o, const struct err *err)
{
    int64_t now_ms = clock_ms(CLOCK_MONOTONIC);
    pthread_mutex_lock(&o->lock);
    o->facts.refused++;
    uint64_t untold = o->untold++;
    bool now = now_ms - o->told_ms >= TELL_PAUSE_MS;
    if (now) {
        o->told_ms = now_ms;
        o->untold = 0;
    }
    pthread_mutex_unlock(&o->lock);
    if (now)
        log_event(LOG_WARN, "oidc", "a token was refused", LOG_T("why", err->msg),
                  LOG_I("others_since", untold));
}

int oidc_verify(struct oidc *o, struct slice token, int64_t now_ms, struct jwt_who *out,
                struct err *err)
{
    struct err own;
    err = err ? err : &own;
    pthread_mutex_lock(&o->lock);
    struct jwt_rules *rules = o->rules ? jwt_rules_hold(o->rules) : NULL;
    pthread_mutex_unlock(&o->lock);
    *out = (struct jwt_who){0};
    int rc = rules ? jwt_verify(rules, token, now_ms, out, err)
                   : err_set(err, ERR_UNAVAILABLE, "the issuer's keys have not been fetched yet");
    jwt_rules_drop(rules);
    if (rc)
        tell_refused(o, err);
    pthread_mutex_lock(&o->lock);
    o->facts.accepted += rc == 0;
    if (rc == ERR_NOT_FOUND && !o->wanted) {
        o->wanted = true;
        pthread_cond_signal(&o->wake);
    }
    pthread_mutex_unlock(&o->lock);
    return rc == ERR_NOT_FOUND ? (int)(err->code = ERR_DENIED) : rc;
}

void oidc_facts(struct oidc *o, struct oidc_facts *out)
{
    pthread_mutex_lock(&o->lock);
    *out = o->facts;
    pthread_mutex_unlock(&o->lock);
}
