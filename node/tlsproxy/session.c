#include "tlsproxy/session.h"

#include "base/mem.h"
#include "threads/thread.h"
#include "tlsproxy/limits.h"
#include "tlsproxy/trust.h"

#include <openssl/err.h>
#include <stdatomic.h>

struct tls_session {
    struct filter filter; /* must be first */
    struct tls_sessions *all;
    struct passage *passage; /* owned; it has no socket any more */
    struct scratch scratch;  /* `input` and `sealed`, during a call */
    bool output_ended;
    unsigned key_updates_n; /* during a call */
};

/* ---- Data ---- */

/* Makes OpenSSL append to `wire`, after what the handshake left unsent. */
static void begin_call(struct tls_session *t, const struct bytes *wire)
{
    struct backlog *unsent = &t->passage->out;
    t->scratch.sealed = *wire;
    if (unsent->n) {
        bytes_add(&t->scratch.sealed, unsent->p + unsent->at, unsent->n);
        mem_free(unsent->p);
        *unsent = (struct backlog){0};
    }
    ERR_clear_error();
}

static void end_call(struct tls_session *t, struct bytes *wire)
{
    *wire = t->scratch.sealed;
    t->scratch = (struct scratch){0};
}

/* A KeyUpdate has 27 bytes and costs a key derivation, so a flood would hold the server's thread.
 */
static void on_message(int is_sent, int version, int type, const void *p, size_t n, SSL *ssl,
                       void *arg)
{
    struct tls_session *t = arg;
    (void)version, (void)p, (void)n, (void)ssl;
    if (!is_sent && type == SSL3_RT_HANDSHAKE && ++t->key_updates_n > TLSPROXY_KEY_UPDATES_MAX)
        t->scratch.input.n = 0;
}

/* Reads until OpenSSL needs more input, so that no plaintext stays in its buffer. */
static enum filter_input decrypt(struct tls_session *t, struct slice in, struct bytes *plain)
{
    SSL *ssl = t->passage->ssl;
    size_t got = 0;
    t->scratch.input = in;
    t->key_updates_n = 0;
    do {
        plain->n += got;
        bytes_reserve(plain, SSL3_RT_MAX_PLAIN_LENGTH);
    } while (SSL_read_ex(ssl, plain->p + plain->n, plain->cap - plain->n, &got) == 1);
    int error = SSL_get_error(ssl, 0);
    if (error == SSL_ERROR_WANT_READ)
        return t->key_updates_n > TLSPROXY_KEY_UPDATES_MAX ? FILTER_INPUT_FAILED
                                                           : FILTER_INPUT_OPEN;
    if (error == SSL_ERROR_ZERO_RETURN)
        return FILTER_INPUT_ENDED;
    t->output_ended = true; /* with an alert */
    ERR_clear_error();
    return FILTER_INPUT_FAILED;
}

static enum filter_input decode(struct filter *f, struct slice in, struct bytes *plain,
                                struct bytes *wire)
{
    struct tls_session *t = (struct tls_session *)f;
    struct passage *s = t->passage;
    enum filter_input result = s->client_ended ? FILTER_INPUT_ENDED : FILTER_INPUT_OPEN;
    size_t before = plain->n;
    begin_call(t, wire);
    if (s->in.n) {
        bytes_add(plain, s->in.p, s->in.n);
        mem_free(s->in.p);
        s->in = (struct backlog){0};
    }
    if (s->early.n) {
        result = decrypt(t, slice_of(s->early.p, s->early.n), plain);
        mem_free(s->early.p);
        s->early = (struct backlog){0};
    }
    if (result == FILTER_INPUT_OPEN && in.n)
        result = decrypt(t, in, plain);
    end_call(t, wire);
    atomic_fetch_add_explicit(&s->door->stats->in_bytes, plain->n - before, memory_order_relaxed);
    return result;
}

static bool encode(struct filter *f, struct slice plain, struct bytes *wire)
{
    struct tls_session *t = (struct tls_session *)f;
    size_t written;
    begin_call(t, wire);
    bool ok = SSL_write_ex(t->passage->ssl, plain.p, plain.n, &written) == 1;
    end_call(t, wire);
    if (!ok) {
        t->output_ended = true;
        ERR_clear_error();
        return false;
    }
    atomic_fetch_add_explicit(&t->passage->door->stats->out_bytes, plain.n, memory_order_relaxed);
    return true;
}

static void end(struct filter *f, struct bytes *wire)
{
    struct tls_session *t = (struct tls_session *)f;
    if (t->output_ended)
        return;
    t->output_ended = true;
    begin_call(t, wire);
    SSL_shutdown(t->passage->ssl);
    ERR_clear_error();
    end_call(t, wire);
}

/* ---- The client's certificate ---- */

/* Returns a reference to the newest store, or NULL if this period's revalidations are used up. The
 * limit lets the server's thread serve its clients in between. */
static X509_STORE *take_turn(struct tls_sessions *all, uint64_t now_ms, uint64_t *edition)
{
    X509_STORE *store = NULL;
    pthread_mutex_lock(&all->lock);
    if (now_ms - all->period_ms >= TLSPROXY_REVALIDATION_MS) {
        all->period_ms = now_ms;
        all->revalidated_n = 0;
    }
    if (all->revalidated_n < TLSPROXY_REVALIDATIONS_MAX) {
        all->revalidated_n++;
        store = all->store;
        X509_STORE_up_ref(store);
        *edition = atomic_load(&all->edition);
    }
    pthread_mutex_unlock(&all->lock);
    return store;
}

static bool is_trusted(struct tls_session *t, uint64_t now_ms)
{
    struct passage *s = t->passage;
    if (s->edition >= atomic_load(&t->all->edition))
        return true;
    X509_STORE *store = take_turn(t->all, now_ms, &s->edition);
    bool trusted = !store || trust_holds(store, s->ssl);
    X509_STORE_free(store);
    return trusted;
}

static enum filter_verdict check(struct filter *f)
{
    struct tls_session *t = (struct tls_session *)f;
    if (!t->passage->until_ms) /* it presented no certificate */
        return FILTER_VALID;
    uint64_t now_ms = thread_clock_ns() / 1000000;
    if (!is_trusted(t, now_ms)) {
        atomic_fetch_add(&t->all->revoked_n, 1);
        return FILTER_REVOKED;
    }
    if (now_ms >= t->passage->until_ms)
        return FILTER_EXPIRED;
    return t->passage->edition < atomic_load(&t->all->edition) ? FILTER_UNCHECKED : FILTER_VALID;
}

/* ---- Lifecycle ---- */

static void destroy(struct filter *f)
{
    struct tls_session *t = (struct tls_session *)f;
    passage_free(t->passage);
    mem_free(t);
}

void tls_session_enter(struct tls_sessions *all, struct passage *s)
{
    static const struct filter_methods methods = {decode, encode, end, check, destroy};
    struct tls_session *t = MEM_NEW(struct tls_session);
    *t = (struct tls_session){.filter = {&methods}, .all = all, .passage = s};
    s->scratch = &t->scratch;
    SSL_set_msg_callback(s->ssl, on_message);
    SSL_set_msg_callback_arg(s->ssl, t);
    const struct tlsproxy_listener *listener = &s->door->is;
    struct tlsproxy_client client = {.fd = passage_take_socket(s),
                                     .filter = &t->filter,
                                     .peer = slice_str(s->peer),
                                     .principal =
                                         *s->principal ? slice_str(s->principal) : SLICE_NULL};
    listener->enter(listener->arg, &client);
}

void tls_sessions_init(struct tls_sessions *all)
{
    pthread_mutex_init(&all->lock, NULL);
}

void tls_sessions_free(struct tls_sessions *all)
{
    X509_STORE_free(all->store);
    pthread_mutex_destroy(&all->lock);
}

void tls_sessions_trust(struct tls_sessions *all, X509_STORE *store, uint64_t edition)
{
    X509_STORE_up_ref(store);
    pthread_mutex_lock(&all->lock);
    X509_STORE_free(all->store);
    all->store = store;
    atomic_store(&all->edition, edition);
    pthread_mutex_unlock(&all->lock);
}
