/* HTTP basic authentication for the admin API, against the SCRAM credentials that Kafka clients
 * use. Checking a password costs a millisecond by design, so it is done on another thread, and a
 * correct password is cached until it changes. */
#include "admin/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "broker/login_guard.h"
#include "catalogue/users.h"
#include "threads/thread.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <sys/random.h>

enum {
    CHECKS_MAX = 16,     /* in progress; further calls get 503 */
    REMEMBERED_MAX = 64, /* users */
    PAIR_MAX = 1024,     /* bytes of "user:password" */
};

struct remembered {
    char user[CALLER_NAME_MAX + 1];
    uint64_t rev;
    uint8_t digest[SHA256_DIGEST_LENGTH];
};

struct basic {
    struct remembered user[REMEMBERED_MAX];
    size_t next; /* the next slot to overwrite */
    unsigned checks;
    uint8_t secret[32]; /* for digests and nonexistent users' keys */
    struct login_guard guard;
};

struct check {
    uv_work_t work;
    struct flight *flight;
    struct bytes call, password;
    struct scram_keys keys;
    struct remembered user;
    struct caller caller;
    bool right, counted; /* counted: by the guard */
    bool upgrades;       /* to Kafka; forwarded calls omit this header */
};

struct basic *basic_new(void)
{
    struct basic *b = MEM_NEW(struct basic);
    ssize_t got = getrandom(b->secret, sizeof b->secret, 0);
    ASSERT(got == sizeof b->secret);
    got = getrandom(&b->guard.seed, sizeof b->guard.seed, 0);
    ASSERT(got == sizeof b->guard.seed);
    return b;
}

void basic_free(struct basic *b)
{
    OPENSSL_cleanse(b, sizeof *b);
    mem_free(b);
}

static struct slice field_of(const struct api_call *call, struct slice name)
{
    for (size_t i = 0; i < call->fields_n; i++)
        if (slice_eq(call->field[i].name, name))
            return call->field[i].value;
    return SLICE_NULL;
}

/* Decodes "user:password". Returns false if the call has none. */
static bool read_pair(const struct api_call *call, struct bytes *pair, struct slice *user,
                      struct slice *password)
{
    struct slice scheme = SLICE_LIT("basic "), field = field_of(call, SLICE_LIT("authorization"));
    if (field.n < scheme.n || field.n > PAIR_MAX ||
        !slice_eq_nocase(slice_of(field.p, scheme.n), scheme) ||
        !base64_get(slice_of(field.p + scheme.n, field.n - scheme.n), pair))
        return false;
    const uint8_t *colon = pair->n ? memchr(pair->p, ':', pair->n) : NULL;
    if (!colon)
        return false;
    *user = slice_of(pair->p, (size_t)(colon - pair->p));
    *password = slice_of(colon + 1, pair->n - user->n - 1);
    return caller_name_ok(*user);
}

static void digest_of(const struct basic *b, struct slice pair, uint8_t out[SHA256_DIGEST_LENGTH])
{
    struct bytes text = {0};
    bytes_add(&text, b->secret, sizeof b->secret);
    bytes_add_slice(&text, pair);
    SHA256(text.p, text.n, out);
    OPENSSL_cleanse(text.p, text.n);
    bytes_free(&text);
}

static bool is_remembered(const struct basic *b, const struct remembered *u)
{
    for (size_t i = 0; i < REMEMBERED_MAX; i++)
        if (b->user[i].rev == u->rev && strcmp(b->user[i].user, u->user) == 0 &&
            CRYPTO_memcmp(b->user[i].digest, u->digest, sizeof u->digest) == 0)
            return true;
    return false;
}

/* On a thread of libuv's pool. */
static void on_work(uv_work_t *work)
{
    struct check *k = work->data;
    k->right = scram_password_is(&k->keys, bytes_slice(&k->password)) && k->user.rev != 0;
}

static void go_on(struct check *k)
{
    struct api_field field[API_PASSED_FIELDS + 1];
    struct api_call call;
    bool ok = api_call_decode(bytes_slice(&k->call), &call, field);
    ASSERT(ok);
    if (k->upgrades)
        field[call.fields_n++] = (struct api_field){SLICE_LIT("upgrade"), SLICE_LIT("kafka")};
    call.passed_on = false;
    call.caller = k->caller;
    flight_begin(k->flight, &call);
}

static int64_t now_ms(void)
{
    return (int64_t)(thread_clock_ns() / 1000000);
}

static struct slice host_of(const struct caller *c)
{
    return access_host(slice_str(c->address));
}

/* Rejects the call. The caller counts as unauthenticated, whatever name it claimed. */
static void refuse(struct flight *f, const struct caller *c, int status, const char *code,
                   const char *detail)
{
    struct api_response r;
    api_refuse(status, code, detail, &r);
    f->challenge = "Basic realm=\"writ\", charset=\"UTF-8\"";
    f->caller = *c;
    f->caller.via = CALLER_LISTENER;
    flight_finish(f, &r);
}

static void on_checked(uv_work_t *work, int status)
{
    struct check *k = work->data;
    struct admin *a = k->flight->admin;
    struct basic *b = a->basic;
    b->checks--;
    guard_ended(&b->guard, host_of(&k->caller), caller_principal(&k->caller), now_ms(), k->counted,
                k->right);
    if (!status && k->right && !a->stopping) {
        b->user[b->next++ % REMEMBERED_MAX] = k->user;
        if (k->flight->head_only)
            flight_read_body(k->flight, true);
        else
            go_on(k);
    } else {
        refuse(k->flight, &k->caller, 401, "password.wrong",
               "there is no such user, or the password is wrong");
    }
    if (k->password.n)
        OPENSSL_cleanse(k->password.p, k->password.n);
    bytes_free(&k->password);
    bytes_free(&k->call);
    mem_free(k);
}

/* Applies the rate limit to cached passwords too. Otherwise guessing would be unthrottled. */
static bool has_turn(struct basic *b, const struct caller *c)
{
    bool counted;
    if (!guard_begins(&b->guard, host_of(c), caller_principal(c), now_ms(), &counted))
        return false;
    guard_ended(&b->guard, host_of(c), caller_principal(c), now_ms(), counted, true);
    return true;
}

/* keys is also given for a nonexistent user, so that timing does not reveal who exists. */
static void begin_check(struct flight *f, const struct api_call *call, struct slice password,
                        const struct remembered *u, const struct scram_keys *keys,
                        const struct caller *caller)
{
    struct basic *b = f->admin->basic;
    bool counted;
    if (b->checks >= CHECKS_MAX) {
        refuse(f, caller, 503, "busy", "too many passwords are being checked: try again");
        return;
    }
    if (!guard_begins(&b->guard, host_of(caller), caller_principal(caller), now_ms(), &counted)) {
        refuse(f, caller, 429, "password.often",
               "too many failed logins for this user or from this address: try again later");
        return;
    }
    struct check *k = MEM_NEW(struct check);
    k->work.data = k;
    k->flight = f;
    k->keys = *keys;
    k->user = *u;
    k->caller = *caller;
    k->counted = counted;
    k->upgrades = slice_eq_nocase(field_of(call, SLICE_LIT("upgrade")), SLICE_LIT("kafka"));
    bytes_add_slice(&k->password, password);
    api_call_encode(call, &call->caller, SLICE_NULL, &k->call);
    b->checks++;
    int rc = uv_queue_work(&f->admin->loop, &k->work, on_work, on_checked);
    ASSERT(rc == 0);
}

bool basic_check(struct flight *f, struct api_call *call, const struct view *v)
{
    struct basic *b = f->admin->basic;
    struct bytes pair = {0};
    struct slice user, password;
    struct remembered u = {0};
    struct scram_keys keys;
    bool waits = false;
    if (view_credentials_n(v) > 0 && read_pair(call, &pair, &user, &password) &&
        !api_knows_caller(f->admin->api, v, call)) {
        const struct view_credential *k = view_credential(v, user, SCRAM_SHA_256);
        enum caller_via via = k ? CALLER_SCRAM_SHA_256 : CALLER_SCRAM_SHA_512;
        k = k ? k : view_credential(v, user, SCRAM_SHA_512);
        struct caller caller = call->caller;
        (void)caller_enter(&caller, via, user);
        snprintf(u.user, sizeof u.user, "%.*s", SLICE_FMT(user));
        u.rev = caller.credential.rev = k ? k->rev : 0;
        caller.credential.hash = k ? (int)k->keys.hash : 0;
        digest_of(b, bytes_slice(&pair), u.digest);
        if (k && is_remembered(b, &u) && has_turn(b, &caller)) {
            call->caller = caller;
        } else {
            if (k)
                keys = k->keys;
            else
                scram_keys_of_nobody(&keys, SCRAM_SHA_256, slice_of(b->secret, sizeof b->secret),
                                     user);
            begin_check(f, call, password, &u, &keys, &caller);
            waits = true;
        }
    }
    if (pair.n)
        OPENSSL_cleanse(pair.p, pair.n);
    bytes_free(&pair);
    return waits;
}
