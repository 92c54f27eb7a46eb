/* In some seeds of --link, the link follows ACLs and schemas (invariants 250 and 251). The source
 * lets one user read, and replaces it again and again. Each record names a schema, and now and then
 * a new one is registered. */
#include "harness/moving.h"

#include "access/acl.h"
#include "catalogue/links/link_scope.h"
#include "catalogue/schemas/subjects.h"
#include "harness/guest.h"
#include "harness/tagged.h"

enum { READERS_MAX = 256, TAGS_PER_SCHEMA = 250, RECENT_TAGS = 30 };
enum { FIRST_SCHEMA_ID = 10000 }; /* other workloads register schemas before the link exists */

static struct moving_rules {
    struct moving *moving;
    int reader;                     /* the user "r" and this number may read */
    int32_t first_tag[READERS_MAX]; /* that was written while it could */
    int64_t acls_fail_until_us, registry_fails_until_us, access_us;
    bool has_access;
    bool keeps_up; /* a recent record has been copied, so a new ACL would have to hurry */
    struct followed_topic {
        int reader; /* that the committed Grants have named last */
        bool was_settled;
    } topic[MODEL_TOPICS];
} rules;

static bool sometimes(struct cluster *c, uint64_t n)
{
    return !c->ending && cluster_random(c, n) == 0;
}

int32_t rules_schema_of_tag(int32_t tag)
{
    return rules.moving && tag > 0 && tag < MOVING_LOCAL_TAG
               ? FIRST_SCHEMA_ID + tag / TAGS_PER_SCHEMA
               : 0;
}

/* ---- The source ---- */

void rules_add_acl(struct wire_describe_acls_response *r, struct arena *a)
{
    if (!rules.moving)
        return;
    struct wire_describe_acls_response_acl *acl = arena_alloc(a, sizeof *acl);
    *acl = (struct wire_describe_acls_response_acl){
        slice_str(arena_printf(a, "User:r%d", rules.reader)), SLICE_LIT("*"), ACCESS_READ,
        ACL_ALLOW};
    r->resources[r->resources_n++] = (struct wire_describe_acls_response_resource){
        ACCESS_TOPIC, SLICE_LIT("*"), ACL_PATTERN_LITERAL, acl, 1};
    if (rules.moving->source.cluster->now_us < rules.acls_fail_until_us)
        *r =
            (struct wire_describe_acls_response){.error_code = WIRE_E_CLUSTER_AUTHORIZATION_FAILED};
}

/* There is one subject, whose version numbers are the IDs. */
static const char *registry_body(struct cluster *c, struct slice path)
{
    int32_t last = rules_schema_of_tag(rules.moving->source.tags_n);
    if (slice_take(&path, "/subjects?"))
        return last > 0 ? "[\"events\"]" : "[]";
    if (slice_take(&path, "/subjects/events/versions/") || slice_take(&path, "/schemas/ids/")) {
        int id = (int)slice_take_int(&path, INT32_MAX);
        if (slice_starts(path, SLICE_LIT("/versions")))
            return quoted(c, "[{'subject':'events','version':%d}]", id);
        return id > last
                   ? NULL
                   : quoted(c, "{'id':%d,'schemaType':'JSON','schema':'{\\'minLength\\':%d}'}", id,
                            id);
    }
    if (last == 0 || !slice_starts(path, SLICE_LIT("/subjects/events/versions")))
        return NULL;
    const char *list = quoted(c, "[%d", FIRST_SCHEMA_ID);
    for (int32_t version = FIRST_SCHEMA_ID + 1; version <= last; version++)
        list = quoted(c, "%s,%d", list, version);
    return quoted(c, "%s]", list);
}

static struct sim_registry_reply serve_registry(struct cluster *c, const char *url)
{
    static const int failures[] = {0, 404, 429, 503};
    struct slice path = slice_str(url);
    int64_t delay_ms = cluster_between(c, 1, sometimes(c, 20) ? 1500 : 20);
    if (c->now_us < rules.registry_fails_until_us)
        return (struct sim_registry_reply){failures[rules.registry_fails_until_us % 4], "",
                                           delay_ms};
    (void)slice_take(&path, "https://registry.example");
    const char *body = registry_body(c, path);
    return (struct sim_registry_reply){body ? 200 : 404, body ? body : "{\"error_code\":40401}",
                                       delay_ms};
}

/* The seed decides, without a random number, so that the other seeds keep their histories. */
void rules_open(struct moving *m)
{
    static const bool follows[16] = {[4] = true, [7] = true, [9] = true, [12] = true};
    struct cluster *c = m->source.cluster;
    rules = (struct moving_rules){.moving = follows[c->options.seed % 16] ? m : NULL};
    if (!rules.moving)
        return;
    rules.access_us = c->now_us + cluster_between(c, 0, 1500000);
    for (int i = 0; i < MODEL_TOPICS; i++)
        rules.topic[i].reader = -1;
    sim_gateway_set_registry(c, serve_registry);
}

const char *rules_link_members(void)
{
    return rules.moving ? ",'registry':'https://registry.example','follow':['acls','schemas'],"
                          "'shared':{'users':['anonymous']}"
                        : "";
}

/* ---- Checks ---- */

/* The user whom the link's Grants let read the topic; -1: there is none. */
static int granted_reader(const struct moving_topic *t)
{
    const struct view *v = rules.moving->view;
    struct cluster *c = rules.moving->source.cluster;
    size_t first, n = view_documents_of(v, DOCUMENT_GRANT, &first);
    int reader = -1;
    for (size_t i = first; i < first + n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        struct slice topic = link_grant_topic(d);
        if (view_link_owner(v, d->kind, d->name).n == 0)
            continue;
        if (!slice_starts(topic, SLICE_LIT("t.k.")) || slice_find(topic, '*') || d->grant.deny)
            cluster_violation(c, "the link has created the Grant %.*s", SLICE_FMT(d->name));
        for (size_t k = 0; slice_eq_str(topic, t->name) && k < d->grant.principals.n; k++) {
            struct slice user = d->grant.principals.item[k];
            if (!slice_take(&user, "r"))
                continue;
            if (reader >= 0)
                cluster_violation(c, "two users may read %s", t->name);
            reader = (int)slice_to_int(user, READERS_MAX);
        }
    }
    return reader;
}

void rules_check_record(const struct moving_topic *t, int32_t tag)
{
    int32_t id = rules_schema_of_tag(tag);
    if (id == 0)
        return;
    struct cluster *c = rules.moving->source.cluster;
    int reader = granted_reader(t);
    rules.keeps_up |= tag + RECENT_TAGS > rules.moving->source.tags_n;
    if (reader < 0 || (reader < rules.reader && tag >= rules.first_tag[reader + 1]))
        cluster_violation(c, "%s gets record %d before an older ACL", t->name, tag);
    if (!view_schema_by_id(rules.moving->view, SLICE_LIT(""), id))
        cluster_violation(c, "%s gets record %d before its schema %d", t->name, tag, id);
}

static void check_grants(const struct moving_topic *t, struct followed_topic *known)
{
    struct cluster *c = rules.moving->source.cluster;
    int reader = granted_reader(t);
    bool is_promoted = t->copy.status.state == LINK_PROMOTED;
    if (!rules.moving->view->access)
        cluster_violation(c, "%s is copied while access control is off", t->name);
    if (reader < known->reader)
        cluster_violation(c, "a revoked user may read %s again", t->name);
    if (reader != known->reader && is_promoted && known->was_settled)
        cluster_violation(c, "the Grants of %s change after its promotion", t->name);
    *known = (struct followed_topic){reader, is_promoted};
}

void rules_tick(void)
{
    struct moving *m = rules.moving;
    if (!m)
        return;
    struct cluster *c = m->source.cluster;
    if (!rules.has_access && c->now_us >= rules.access_us) {
        rules.has_access = access_turn_on(c);
        rules.access_us = c->now_us + 300000;
    }
    if (rules.reader + 1 < READERS_MAX && sometimes(c, rules.keeps_up ? 5 : 400)) {
        rules.first_tag[++rules.reader] = m->source.tags_n + 1;
        rules.keeps_up = false;
    }
    if (sometimes(c, 1500))
        rules.acls_fail_until_us = c->now_us + cluster_between(c, 0, 2000000);
    if (sometimes(c, 1500))
        rules.registry_fails_until_us = c->now_us + cluster_between(c, 0, 2000000);
    for (int i = 0; i < MODEL_TOPICS; i++)
        if (m->topic[i].view)
            check_grants(&m->topic[i], &rules.topic[i]);
}

const char *rules_left_over(const struct moving_topic *t)
{
    if (!rules.moving || link_relation_of(t->view, t->view->link->link) != LINK_RELATION_FOLLOWED)
        return NULL;
    return granted_reader(t) == rules.reader ? NULL : "its Grants differ from the source's ACLs";
}
