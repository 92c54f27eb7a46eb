#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* timegm, strptime */
#endif
#include "writ_keys.h"

#include "writ_scan.h"

#include <curl/curl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { ANSWER_MAX = 1 << 20, KEYS_MAX = 256, SERVERS_MAX = 16, AGAIN_MS = 1000 };

struct key {
    char id[WRIT_KID_SIZE];
    unsigned char public_key[32];
    int64_t not_before_ms, not_after_ms, revoked_at_ms; /* 0: none */
};

struct producer {
    char name[WRIT_KID_SIZE];
    struct key *key;
    size_t keys_n;
    int64_t asked_ms, missed_ms; /* missed: asked again for a key that was not there */
};

struct writ_keys {
    char *server[SERVERS_MAX];
    char *ca_file; /* NULL: the system's authorities */
    struct curl_slist *fields;
    CURL *curl;
    struct writ_keys_settings set;
    struct producer *producer;
    size_t producers_n;
    char fault[512], kid[WRIT_KID_SIZE];
    enum writ_status why; /* no key was found */
};

struct writ_keys *writ_keys_new(const struct writ_keys_settings *settings)
{
    struct writ_keys *k = calloc(1, sizeof *k);
    if (k == NULL)
        return NULL;
    k->set = *settings;
    k->set.max_age_ms = settings->max_age_ms ? settings->max_age_ms : 60000;
    k->set.timeout_ms = settings->timeout_ms ? settings->timeout_ms : 5000;
    k->set.most = settings->most ? settings->most : 1000;
    k->set.servers = NULL;
    int good = (k->producer = calloc(k->set.most, sizeof *k->producer)) != NULL &&
               (k->curl = curl_easy_init()) != NULL;
    for (size_t i = 0; good && i < SERVERS_MAX && settings->servers[i] != NULL; i++)
        good = (k->server[i] = strdup(settings->servers[i])) != NULL;
    if (good && settings->token != NULL) {
        char *field = malloc(strlen(settings->token) + sizeof "Authorization: Bearer ");
        if (field != NULL)
            k->fields = curl_slist_append(
                NULL, strcat(strcpy(field, "Authorization: Bearer "), settings->token));
        free(field);
        good = k->fields != NULL;
    }
    if (good)
        return k;
    writ_keys_free(k);
    return NULL;
}

int writ_keys_ca_file(struct writ_keys *k, const char *path)
{
    char *copy = strdup(path);
    if (copy == NULL)
        return 0;
    free(k->ca_file);
    k->ca_file = copy;
    return 1;
}

void writ_keys_free(struct writ_keys *k)
{
    if (k == NULL)
        return;
    for (size_t i = 0; i < SERVERS_MAX; i++)
        free(k->server[i]);
    for (size_t i = 0; i < k->producers_n; i++)
        free(k->producer[i].key);
    free(k->producer);
    free(k->ca_file);
    curl_slist_free_all(k->fields);
    curl_easy_cleanup(k->curl);
    free(k);
}

const char *writ_keys_fault(const struct writ_keys *k)
{
    return k->fault;
}

/* What a server answers: at most ANSWER_MAX bytes, with a NUL behind them. */
struct answer {
    char *p;
    size_t n;
};

static size_t take(char *p, size_t one, size_t n, void *arg)
{
    struct answer *a = arg;
    char *more = a->n + one * n < ANSWER_MAX ? realloc(a->p, a->n + one * n + 1) : NULL;
    if (more == NULL)
        return 0; /* libcurl ends the transfer */
    a->p = more;
    memcpy(a->p + a->n, p, one * n);
    a->n += one * n;
    a->p[a->n] = '\0';
    return one * n;
}

/* "2026-12-01T00:00:00.000Z" or null. */
static int take_time(struct scan *s, int64_t *ms)
{
    char *text;
    struct tm t = {0};
    *ms = 0;
    if (scan_take(s, 'n'))
        return strncmp(s->p, "ull", 3) == 0 && (s->p += 3);
    if (!scan_string(s, &text))
        return 0;
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &t);
    if (rest == NULL)
        return 0;
    *ms = (int64_t)timegm(&t) * 1000;
    if (*rest++ == '.')
        for (int64_t unit = 100; unit > 0 && *rest >= '0' && *rest <= '9'; unit /= 10)
            *ms += unit * (*rest++ - '0');
    return 1;
}

static int take_key(struct scan *s, struct key *key)
{
    char *name, *text;
    int ok = scan_take(s, '{'), has = 0;
    do {
        ok = ok && scan_string(s, &name) && scan_take(s, ':');
        if (ok && strcmp(name, "id") == 0)
            ok = scan_string(s, &text) && strlen(text) < sizeof key->id &&
                 (has |= 1, strcpy(key->id, text));
        else if (ok && strcmp(name, "public_key") == 0)
            ok = scan_string(s, &text) && (has |= 2) &&
                 sodium_base642bin(key->public_key, sizeof key->public_key, text, strlen(text),
                                   NULL, &(size_t){0}, NULL,
                                   sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0;
        else if (ok && strcmp(name, "not_before") == 0)
            ok = take_time(s, &key->not_before_ms);
        else if (ok && strcmp(name, "not_after") == 0)
            ok = take_time(s, &key->not_after_ms);
        else if (ok && strcmp(name, "revoked_at") == 0)
            ok = take_time(s, &key->revoked_at_ms);
        else
            ok = ok && scan_skip(s);
    } while (ok && scan_take(s, ','));
    return ok && has == 3 && scan_take(s, '}');
}

/* {"items": [...], ...} */
static int take_keys(char *text, struct producer *p)
{
    struct scan s = {text, 0};
    char *name;
    int ok = text != NULL && scan_take(&s, '{') && scan_string(&s, &name) &&
             strcmp(name, "items") == 0 && scan_take(&s, ':') && scan_take(&s, '[');
    if (!ok || scan_take(&s, ']'))
        return ok;
    do {
        struct key *more =
            p->keys_n < KEYS_MAX ? realloc(p->key, (p->keys_n + 1) * sizeof *more) : NULL;
        if (more == NULL)
            return 0;
        p->key = more;
        more[p->keys_n] = (struct key){0};
        ok = take_key(&s, &more[p->keys_n++]);
    } while (ok && scan_take(&s, ','));
    return ok && scan_take(&s, ']');
}

static int ask_server(struct writ_keys *k, const char *server, struct producer *p)
{
    char url[1024], why[CURL_ERROR_SIZE] = "";
    struct answer answer = {0};
    long status = 0;
    size_t n = strlen(server);
    n -= n > 0 && server[n - 1] == '/';
    int size = snprintf(url, sizeof url, "%.*s/v1/producers/%s/keys", (int)n, server, p->name);
    if (size < 0 || (size_t)size >= sizeof url)
        return 0;
    curl_easy_reset(k->curl); /* what it has connected stays */
    curl_easy_setopt(k->curl, CURLOPT_URL, url);
    curl_easy_setopt(k->curl, CURLOPT_HTTPHEADER, k->fields);
    curl_easy_setopt(k->curl, CURLOPT_TIMEOUT_MS, k->set.timeout_ms);
    curl_easy_setopt(k->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(k->curl, CURLOPT_ERRORBUFFER, why);
    curl_easy_setopt(k->curl, CURLOPT_WRITEFUNCTION, take);
    curl_easy_setopt(k->curl, CURLOPT_WRITEDATA, &answer);
    if (k->ca_file != NULL) {
        curl_easy_setopt(k->curl, CURLOPT_CAINFO, k->ca_file);
        curl_easy_setopt(k->curl, CURLOPT_CAPATH, NULL);
    }
    CURLcode rc = curl_easy_perform(k->curl);
    curl_easy_getinfo(k->curl, CURLINFO_RESPONSE_CODE, &status);
    int ok = rc == CURLE_OK && (status == 404 || (status == 200 && take_keys(answer.p, p)));
    if (!ok)
        snprintf(k->fault, sizeof k->fault, "%.100s: status %ld %s", server, status,
                 rc == CURLE_OK ? ""
                 : why[0]       ? why
                                : curl_easy_strerror(rc));
    free(answer.p);
    return ok;
}

/* Asks for a producer's keys and remembers them in place of the older ones, or of the oldest. */
static struct producer *ask(struct writ_keys *k, const char *name, int64_t now_ms,
                            int64_t missed_ms)
{
    struct producer new = {.asked_ms = now_ms, .missed_ms = missed_ms};
    int ok = 0;
    strcpy(new.name, name);
    strcpy(k->fault, "no server was named");
    for (size_t i = 0; !ok && i < SERVERS_MAX && k->server[i] != NULL; i++) {
        free(new.key);
        new.key = NULL;
        new.keys_n = 0;
        ok = ask_server(k, k->server[i], &new);
    }
    if (!ok) {
        free(new.key);
        return NULL;
    }
    size_t at = 0, oldest = 0;
    for (; at < k->producers_n && strcmp(k->producer[at].name, name) != 0; at++)
        if (k->producer[at].asked_ms < k->producer[oldest].asked_ms)
            oldest = at;
    if (at == k->producers_n)
        at = k->producers_n < k->set.most ? k->producers_n++ : oldest;
    free(k->producer[at].key);
    k->producer[at] = new;
    return &k->producer[at];
}

static const struct key *key_of(const struct producer *p, const char *id)
{
    for (size_t i = 0; i < p->keys_n; i++)
        if (strcmp(p->key[i].id, id) == 0)
            return &p->key[i];
    return NULL;
}

static const struct key *find(struct writ_keys *k, const char *name, const char *id)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    int64_t now_ms = (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
    struct producer *p = NULL;
    for (size_t i = 0; i < k->producers_n && p == NULL; i++)
        if (strcmp(k->producer[i].name, name) == 0)
            p = &k->producer[i];
    if (p == NULL || now_ms - p->asked_ms >= k->set.max_age_ms)
        p = ask(k, name, now_ms, now_ms - AGAIN_MS);
    else if (key_of(p, id) == NULL && now_ms - p->missed_ms >= AGAIN_MS) /* it may be new */
        p = ask(k, name, now_ms, now_ms);
    k->why = p == NULL ? WRIT_UNAVAILABLE : WRIT_KEY_UNKNOWN;
    return p == NULL ? NULL : key_of(p, id);
}

static const unsigned char *find_valid(void *arg, const char *kid, int64_t iat_ms)
{
    static const char chars[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
    struct writ_keys *k = arg;
    char name[WRIT_KID_SIZE];
    size_t n = strspn(kid, chars);
    strcpy(k->kid, kid);
    k->why = WRIT_KEY_UNKNOWN;
    if (n == 0 || kid[n] != '/' || kid[n + 1] == '\0' || kid[n + 1 + strspn(kid + n + 1, chars)])
        return NULL;
    memcpy(name, kid, n);
    name[n] = '\0';
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return NULL;
    const struct key *key = find(k, name, kid + n + 1);
    if (key == NULL)
        return NULL;
    if (key->revoked_at_ms != 0 && iat_ms >= key->revoked_at_ms)
        k->why = WRIT_KEY_REVOKED;
    else if (iat_ms < key->not_before_ms || (key->not_after_ms != 0 && iat_ms > key->not_after_ms))
        k->why = WRIT_KEY_INACTIVE;
    else
        return key->public_key;
    return NULL;
}

enum writ_status writ_keys_verify(struct writ_keys *k, const struct writ_record *r,
                                  char kid[WRIT_KID_SIZE])
{
    const struct writ_bytes *signature = NULL;
    size_t found = 0;
    if (kid != NULL)
        kid[0] = '\0';
    for (size_t i = 0; i < r->headers_n; i++)
        if (strcmp(r->headers[i].name, WRIT_SIGNATURE_HEADER) == 0)
            signature = &r->headers[i].value, found++;
    if (found != 1)
        return found ? WRIT_DUPLICATE : WRIT_MISSING;
    k->kid[0] = '\0';
    enum writ_status status = writ_verify(r, signature->p, signature->n, find_valid, k);
    if (kid != NULL)
        strcpy(kid, k->kid);
    return status == WRIT_KEY_UNKNOWN ? k->why : status;
}
