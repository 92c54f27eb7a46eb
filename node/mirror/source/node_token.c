#include "mirror/source/node_token.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "events/loop/state.h"
#include "mirror/source/bearer.h"

/* A token is only read when a connection needs one. */
enum {
    TOKEN_KEEP_MIN_MS = 1000,  /* also for a file, which is cheap to read */
    TOKEN_KEEP_MAX_MS = 60000, /* of a command's token */
    TOKEN_RETRY_MS = 5000,     /* after a command has failed, or its token was rejected */
};

struct node_token {
    struct gateway *gateway;
    const struct link_token_setting *setting;
    struct bytes token, ca;
    uint64_t version;
    int64_t read_ms, stale_ms;
    int64_t expires_ms; /* Unix time; 0: unknown */
    bool is_reading, is_rejected;
    struct err failure; /* of the last read; its code is 0 after a success */
};

static void *open_tokens(struct gateway *g)
{
    struct node_token *all = mem_zalloc(g->config.link_tokens_n + 1, sizeof *all);
    for (size_t i = 0; i < g->config.link_tokens_n; i++)
        all[i] = (struct node_token){.gateway = g, .setting = &g->config.link_token[i]};
    return all;
}

static void close_tokens(void *state)
{
    for (struct node_token *t = state; t->setting; t++) {
        bytes_free(&t->token);
        bytes_free(&t->ca);
    }
    mem_free(state);
}

static const struct gateway_service tokens_service = {.open = open_tokens, .close = close_tokens};

/* ---- Where a token may go ---- */

static bool lists_server(const char *list, struct slice server)
{
    for (size_t n; *list; list += n + (list[n] == ',')) {
        n = strcspn(list, ",");
        if (slice_eq_nocase(slice_of(list, n), server))
            return true;
    }
    return false;
}

/* The author of a Link chooses all of these. The brokers that an allowed server advertises are
 * trusted as that server is. */
static const char *find_mismatch(const struct link_token_setting *s,
                                 const struct link_source *source)
{
    for (size_t i = 0; i < source->servers.n; i++)
        if (!lists_server(s->servers, source->servers.item[i]))
            return "source.servers has a server that is not in servers=";
    if (source->tls.is_off && !s->allows_plaintext)
        return "source.tls is off, which needs tls=off";
    if (source->tls.ca.n > 0 && !s->ca_file)
        return "source.tls.ca is set, which needs ca=FILE";
    return NULL;
}

struct node_token *node_token_find(struct gateway *g, struct slice link,
                                   const struct link_source *source, const char **mismatch)
{
    *mismatch = NULL;
    for (size_t i = 0; i < g->config.link_tokens_n; i++) {
        if (!slice_eq_str(link, g->config.link_token[i].link))
            continue;
        *mismatch = find_mismatch(&g->config.link_token[i], source);
        return *mismatch ? NULL : (struct node_token *)gateway_service(g, &tokens_service) + i;
    }
    return NULL;
}

/* ---- Reading ---- */

static int64_t retry_ms(const struct node_token *t)
{
    return t->read_ms + (t->setting->command ? TOKEN_RETRY_MS : TOKEN_KEEP_MIN_MS);
}

static void keep_token(struct node_token *t, struct bearer got, struct slice ca)
{
    int64_t keep_ms = t->setting->command ? TOKEN_KEEP_MAX_MS : 0;
    if (got.expires_ms)
        keep_ms = min_i64(keep_ms, (got.expires_ms - gateway_time_ms(t->gateway)) / 2);
    bytes_clear(&t->token);
    bytes_add_slice(&t->token, got.token);
    bytes_clear(&t->ca);
    bytes_add_slice(&t->ca, ca);
    t->version++;
    t->expires_ms = got.expires_ms;
    t->stale_ms = t->read_ms + max_i64(keep_ms, TOKEN_KEEP_MIN_MS);
    t->is_rejected = false;
    t->failure.code = ERR_OK;
}

/* No message quotes the text, which may be a secret. */
static void on_token_read(void *arg, const struct link_token_text *text)
{
    struct node_token *t = arg;
    struct arena a;
    arena_init(&a, 0);
    struct bearer got = bearer_parse(text->token, gateway_time_ms(t->gateway), &a);
    t->is_reading = false;
    t->read_ms = gateway_now_ms(t->gateway);
    t->stale_ms = retry_ms(t);
    if (text->err)
        t->failure = *text->err;
    else if (got.token.n == 0)
        (void)err_set(&t->failure, ERR_INVALID,
                      "the token %s gives neither a token nor JSON with an access_token",
                      t->setting->command ? "command" : "file");
    else
        keep_token(t, got, text->ca);
    arena_free(&a);
}

/* While a new token cannot be had, the previous one is used as long as it may be valid. */
struct node_token_value node_token_get(struct node_token *t)
{
    struct gateway *g = t->gateway;
    if (!t->is_reading && gateway_now_ms(g) >= t->stale_ms) {
        t->is_reading = true;
        g->io->read_link_token(g, t->setting, on_token_read, t);
    }
    bool may_be_valid =
        t->version > 0 && !t->is_rejected && (!t->expires_ms || gateway_time_ms(g) < t->expires_ms);
    if (t->failure.code ? may_be_valid : !t->is_reading)
        return (struct node_token_value){NODE_TOKEN_READY, bytes_slice(&t->token),
                                         bytes_slice(&t->ca), t->version, NULL};
    if (!t->is_reading)
        return (struct node_token_value){.state = NODE_TOKEN_FAILED, .why = t->failure.msg};
    return (struct node_token_value){.state = NODE_TOKEN_PENDING,
                                     .why = t->failure.code ? t->failure.msg
                                            : t->setting->command
                                                ? "the token command is still running"
                                                : "the token file is still being read"};
}

void node_token_renew_by(struct node_token *t, uint64_t version, int64_t renew_ms)
{
    if (version == t->version && !t->failure.code)
        t->stale_ms = min_i64(t->stale_ms, max_i64(renew_ms, t->read_ms + TOKEN_KEEP_MIN_MS));
}

void node_token_note_rejected(struct node_token *t, uint64_t version)
{
    if (version != t->version)
        return;
    t->is_rejected = true;
    t->stale_ms = min_i64(t->stale_ms, retry_ms(t));
}
