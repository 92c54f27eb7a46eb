#include "admin/passwords.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "broker/sessions/login_guard.h"
#include "catalogue/access/users.h"
#include "catalogue/development.h"
#include "threads/thread.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <sys/random.h>

enum {
    CHECKS_MAX = 16,   /* in progress */
    CACHED_MAX = 4096, /* passwords */
    PAIR_MAX = 1024,   /* bytes of "user:password" */
};

struct cached {
    uint64_t rev;
    uint8_t digest[SHA256_DIGEST_LENGTH]; /* of the secret, the user and the password */
};

struct passwords {
    pthread_mutex_t lock; /* for checks, guard and cache */
    unsigned checks;
    uint8_t secret[32]; /* for digests and nonexistent users' keys */
    struct login_guard guard;
    struct cached *cache; /* CACHED_MAX; allocated on first use */
};

struct check {
    uv_work_t work;
    struct passwords *passwords;
    struct bytes password;
    struct scram_keys keys;
    struct cached entry;
    struct caller caller;
    bool right, counted; /* counted: by the guard */
    password_checked *done;
    void *arg;
};

struct passwords *passwords_new(void)
{
    struct passwords *p = MEM_NEW(struct passwords);
    pthread_mutex_init(&p->lock, NULL);
    ssize_t got = getrandom(p->secret, sizeof p->secret, 0);
    ASSERT(got == sizeof p->secret);
    got = getrandom(&p->guard.seed, sizeof p->guard.seed, 0);
    ASSERT(got == sizeof p->guard.seed);
    return p;
}

void passwords_free(struct passwords *p)
{
    if (p->cache)
        OPENSSL_cleanse(p->cache, CACHED_MAX * sizeof *p->cache);
    mem_free(p->cache);
    pthread_mutex_destroy(&p->lock);
    OPENSSL_cleanse(p, sizeof *p);
    mem_free(p);
}

static void wipe(struct bytes *b)
{
    if (b->n)
        OPENSSL_cleanse(b->p, b->n);
    bytes_free(b);
}

/* Decodes "user:password". Returns false if the field has none. */
static bool read_pair(const struct view *v, struct slice field, struct bytes *pair,
                      struct slice *user, struct slice *password)
{
    struct slice scheme = SLICE_LIT("basic ");
    if (field.n < scheme.n || field.n > PAIR_MAX ||
        !slice_eq_nocase(slice_of(field.p, scheme.n), scheme) ||
        !base64_get_secret(slice_of(field.p + scheme.n, field.n - scheme.n), pair))
        return false;
    const uint8_t *colon = slice_find(bytes_slice(pair), ':');
    if (!colon)
        return false;
    /* An issuer's principals can have colons, and writ dev has only passwords. */
    const struct slice end = SLICE_LIT(":" DEVELOPMENT_PASSWORD);
    if (v->development && pair->n > end.n &&
        slice_eq(slice_from(bytes_slice(pair), pair->n - end.n), end))
        colon = pair->p + pair->n - end.n;
    *user = slice_of(pair->p, (size_t)(colon - pair->p));
    *password = slice_of(colon + 1, pair->n - user->n - 1);
    return caller_name_ok(*user);
}

static struct cached entry_of(const struct passwords *p, struct slice pair, uint64_t rev)
{
    struct cached entry = {.rev = rev};
    struct bytes text = {0};
    bytes_reserve(&text, sizeof p->secret + pair.n);
    bytes_add(&text, p->secret, sizeof p->secret);
    bytes_add_slice(&text, pair);
    SHA256(text.p, text.n, entry.digest);
    wipe(&text);
    return entry;
}

static struct cached *place_of(struct passwords *p, const struct cached *entry)
{
    if (!p->cache)
        p->cache = mem_zalloc(CACHED_MAX, sizeof *p->cache);
    return &p->cache[be32_get(entry->digest) % CACHED_MAX];
}

static int64_t now_ms(void)
{
    return (int64_t)(thread_clock_ns() / 1000000);
}

static struct slice host_of(const struct caller *c)
{
    return access_host(slice_str(c->address));
}

/* On a thread of libuv's pool. */
static void on_work(uv_work_t *work)
{
    struct check *k = work->data;
    k->right = scram_password_is(&k->keys, bytes_slice(&k->password)) && k->entry.rev != 0;
}

static void on_checked(uv_work_t *work, int status)
{
    struct check *k = work->data;
    struct passwords *p = k->passwords;
    pthread_mutex_lock(&p->lock);
    p->checks--;
    guard_ended(&p->guard, host_of(&k->caller), caller_principal(&k->caller), now_ms(), k->counted,
                k->right);
    if (k->right)
        *place_of(p, &k->entry) = k->entry;
    pthread_mutex_unlock(&p->lock);
    k->done(k->arg, status == 0 && k->right, &k->caller);
    wipe(&k->password);
    mem_free(k);
}

/* The rate limit applies to cached passwords too. Otherwise guessing would be unthrottled. */
static bool is_cached(struct passwords *p, const struct cached *entry, const struct caller *c)
{
    bool counted;
    if (entry->rev == 0 || CRYPTO_memcmp(place_of(p, entry), entry, sizeof *entry) != 0 ||
        !guard_begins(&p->guard, host_of(c), caller_principal(c), now_ms(), &counted))
        return false;
    guard_ended(&p->guard, host_of(c), caller_principal(c), now_ms(), counted, true);
    return true;
}

static enum password_result begin_check(struct check *k, uv_loop_t *loop,
                                        const struct view_credential *credential,
                                        struct slice password)
{
    struct passwords *p = k->passwords;
    struct slice user = caller_principal(&k->caller);
    if (p->checks >= CHECKS_MAX)
        return PASSWORD_BUSY;
    if (!guard_begins(&p->guard, host_of(&k->caller), user, now_ms(), &k->counted))
        return PASSWORD_THROTTLED;
    /* A nonexistent user is checked too, so that timing does not reveal who exists. */
    if (credential)
        k->keys = credential->keys;
    else
        scram_keys_of_nobody(&k->keys, SCRAM_SHA_256, slice_of(p->secret, sizeof p->secret), user);
    struct check *pending = MEM_NEW(struct check);
    *pending = *k;
    pending->work.data = pending;
    bytes_add_slice(&pending->password, password);
    p->checks++;
    int rc = uv_queue_work(loop, &pending->work, on_work, on_checked);
    ASSERT(rc == 0);
    return PASSWORD_PENDING;
}

enum password_result passwords_check(struct passwords *p, uv_loop_t *loop, const struct view *v,
                                     struct slice authorization, struct caller *claimed,
                                     password_checked *done, void *arg)
{
    struct bytes pair = {0};
    struct slice user, password;
    enum password_result result = PASSWORD_ABSENT;
    if ((view_credentials_n(v) > 0 || v->development) &&
        read_pair(v, authorization, &pair, &user, &password)) {
        const struct view_credential *k = view_login_credential(v, user, SCRAM_SHA_256);
        (void)caller_enter(claimed, k ? CALLER_SCRAM_SHA_256 : CALLER_SCRAM_SHA_512, user);
        k = k ? k : view_login_credential(v, user, SCRAM_SHA_512);
        claimed->credential.rev = k ? k->rev : 0;
        claimed->credential.hash = k ? (int)k->keys.hash : 0;
        struct check check = {.passwords = p,
                              .entry = entry_of(p, bytes_slice(&pair), claimed->credential.rev),
                              .caller = *claimed,
                              .done = done,
                              .arg = arg};
        pthread_mutex_lock(&p->lock);
        result = is_cached(p, &check.entry, claimed) ? PASSWORD_RIGHT
                                                     : begin_check(&check, loop, k, password);
        pthread_mutex_unlock(&p->lock);
    }
    wipe(&pair);
    return result;
}
