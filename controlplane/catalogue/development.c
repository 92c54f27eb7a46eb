#include "catalogue/development.h"

#include "access/rules.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/view.h"
#include "policy/replies/reply_fields.h"
#include "policy/webhooks/destination.h"

#define SALT "writ development"

enum { ITERATIONS = 4096 }; /* the fewest that clients accept */

/* PBKDF2 of DEVELOPMENT_PASSWORD with these parameters, which would take a tenth of the start. */
static const char *const salted_hex[] = {
    "35df79978b952ea70012b3328d9fa30a824913a01bcf77e79b41b45209256344",
    ("cf0540fcefe8708d6e51ed5eb41f9a7624b2ab38f106251351d9b5e59d34c6c0"
     "a4cbe3801822dabcb6b6d652e229120b5913dcead8189fdaf0a1206d42611981")};

void development_init(struct development *d, enum governance governance, bool outbound)
{
    *d = (struct development){
        .governance = governance, .outbound = outbound, .retry_delay_max_ms = -1};
    for (size_t i = 0; i < 2; i++) {
        struct view_credential *k = &d->credential[i];
        k->rev = 1;
        k->keys = (struct scram_keys){.hash = i == 0 ? SCRAM_SHA_256 : SCRAM_SHA_512,
                                      .iterations = ITERATIONS,
                                      .salt = SALT,
                                      .salt_n = sizeof SALT - 1};
        uint8_t salted[SCRAM_KEY_MAX];
        size_t n = 0;
        bool ok = hex_get(slice_str(salted_hex[i]), salted, sizeof salted, &n) &&
                  scram_keys_of_salted(&k->keys, slice_of(salted, n));
        ASSERT(ok);
    }
}

const struct view_credential *view_login_credential(const struct view *v, struct slice user,
                                                    enum scram_hash hash)
{
    const struct development *d = v->development;
    if (!d || view_credential(v, user, SCRAM_SHA_256) || view_credential(v, user, SCRAM_SHA_512))
        return view_credential(v, user, hash);
    return &d->credential[hash == SCRAM_SHA_512];
}

bool development_enter(const struct view *v, struct caller *c)
{
    const struct slice name = SLICE_LIT("anonymous");
    const struct view_credential *k =
        v->development ? view_login_credential(v, name, SCRAM_SHA_256) : NULL;
    if (!k || !caller_enter(c, CALLER_PLAIN, name))
        return false;
    c->credential = (struct caller_credential){.rev = k->rev, .hash = SCRAM_SHA_256};
    return true;
}

static void add_grant(struct access_builder *b, struct grant g, struct name_list principals,
                      struct name_list groups, struct arena *a)
{
    struct document *d = arena_zalloc(a, 1, sizeof *d);
    g.principals = principals;
    g.groups = groups;
    *d = (struct document){.kind = DOCUMENT_GRANT, .name = g.name, .grant = g};
    access_add(b, d);
}

/* The team gets what an access request would give it. Its logins never have more than that, and
 * other principals also get the groups that the Producer lists. */
void development_add_grants(struct access_builder *b, const struct producer *p, struct arena *a)
{
    struct producer_reads reads = producer_all_reads(p, a);
    if (reads.n == 0)
        return;
    struct slice *topic = arena_zalloc(a, reads.n, sizeof *topic);
    struct slice *name = arena_zalloc(a, 2, sizeof *name);
    for (size_t i = 0; i < reads.n; i++)
        topic[i] = reads.item[i].topic;
    name[0] = slice_str(arena_printf(a, "team:%.*s", SLICE_FMT(p->team)));
    name[1] = slice_str(arena_printf(a, "%.*s*", SLICE_FMT(p->team)));
    const struct name_list team = {&name[0], 1}, groups_of_team = {&name[1], 1};
    const char *title = arena_printf(a, "that writ dev assumes for %.*s", SLICE_FMT(p->name));
    const struct grant g = {
        .name = slice_str(title), .role = ACCESS_ROLE_CONSUMER, .topics = {topic, reads.n}};
    add_grant(b, g, team, groups_of_team, a);
    add_grant(b, g, p->principals, groups_of_team, a);
    add_grant(b, g, p->principals, p->groups, a);
}

#define TO_READ  "list the topic in \"reads\" of the service's Producer, or add a Grant"
#define TO_WRITE "list the topic and the principal in a Producer"

const char *development_remedy(const struct access_question *q)
{
    enum access_operation operation = q->need.operation;
    bool is_topic = q->need.resource == ACCESS_TOPIC;
    if (access_denies(q))
        return "change the Grant that denies it";
    if (is_topic && operation == ACCESS_READ)
        return TO_READ;
    if (is_topic && operation == ACCESS_WRITE)
        return TO_WRITE;
    if (is_topic && operation == ACCESS_DESCRIBE)
        return "to read, " TO_READ "; to write, " TO_WRITE;
    if (is_topic && operation == ACCESS_CREATE)
        return "add a Topic document, or list the topic in \"internal\" of the service's Producer";
    bool is_named = q->need.resource == ACCESS_GROUP || q->need.resource == ACCESS_TRANSACTIONAL_ID;
    if (is_named && access_login_team(q->rules, q->principal).n > 0)
        return "use a name that begins with the team's name, or add a Grant for the team";
    return "add a Grant for the principal";
}

int64_t development_retry_delay_ms(const struct development *d, int64_t delay_ms)
{
    return d && d->retry_delay_max_ms >= 0 ? min_i64(delay_ms, d->retry_delay_max_ms) : delay_ms;
}

static bool is_local_host(struct slice host)
{
    return slice_eq_nocase(host, SLICE_LIT("localhost")) ||
           host_matches(SLICE_LIT("127.0.0.0/8"), host) || host_matches(SLICE_LIT("::1"), host);
}

bool development_is_local(struct slice authority)
{
    return is_local_host(authority) || is_local_host(access_host(authority));
}

static bool is_local_url(struct slice text)
{
    struct destination_url url;
    return destination_parse(text, &url) == NULL && is_local_host(url.host);
}

bool development_runs_webhook(const struct development *d, const struct webhook *w)
{
    return !d || d->outbound || is_local_url(w->url);
}

bool development_runs_link(const struct development *d, const struct link_document *l)
{
    if (!d || d->outbound)
        return true;
    for (size_t i = 0; i < l->source.servers.n; i++)
        if (!development_is_local(l->source.servers.item[i]))
            return false;
    return l->source.kind == LINK_KIND_KAFKA && (l->registry.n == 0 || is_local_url(l->registry));
}
