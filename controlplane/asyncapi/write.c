/* Writes the AsyncAPI document part by part, so that only the current part is in memory twice. */
#include "asyncapi/internal.h"

#include "asyncapi/servers.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "base/version.h"
#include "base/yaml.h"

#include <openssl/evp.h>
#include <stdio.h>

struct document_writer {
    enum asyncapi_form form;
    struct bytes *out;
    struct bytes part; /* JSON */
    struct json_doc doc;
    bool first;
};

/* Appends JSON without whitespace. A contract keeps schemas and examples as they were written,
 * over many lines. */
static void add_compact(struct bytes *out, struct slice json)
{
    bool inside = false; /* inside a string */
    bytes_reserve(out, json.n);
    uint8_t *to = out->p + out->n;
    for (size_t i = 0; i < json.n; i++) {
        uint8_t c = json.p[i];
        if (inside && c == '\\')
            *to++ = json.p[i++];
        else if (c == '"')
            inside = !inside;
        if (inside || !(c == ' ' || c == '\n' || c == '\r' || c == '\t'))
            *to++ = json.p[i];
    }
    out->n = (size_t)(to - out->p);
}

/* Emits the current part as a member of the root (depth 0) or of one of its groups. */
static void put_part(struct document_writer *d, unsigned depth, struct slice name)
{
    static const struct json_limits limits = {.max_depth = ASYNCAPI_DEPTH_MAX + 16};
    if (d->form == ASYNCAPI_JSON) {
        struct json_writer w;
        json_writer_init(&w, d->out);
        w.depth = 1;
        w.need_comma = !d->first;
        json_name_slice(&w, name);
        add_compact(d->out, bytes_slice(&d->part));
    } else if (!json_parse(&d->doc, bytes_slice(&d->part), &limits, NULL)) {
        yaml_write_member(&d->doc, 0, name, depth, d->out);
    }
    d->first = false;
    bytes_clear(&d->part);
}

static void begin_group(struct document_writer *d, const char *name)
{
    if (d->form == ASYNCAPI_JSON)
        bytes_printf(d->out, ",\"%s\":{", name);
    else
        bytes_printf(d->out, "%s:\n", name);
    d->first = true;
}

static void end_group(struct document_writer *d)
{
    if (d->form == ASYNCAPI_JSON)
        bytes_add_u8(d->out, '}');
    else if (d->first) { /* an empty group */
        d->out->n--;
        bytes_add_str(d->out, " {}\n");
    }
    d->first = false;
}

bool asyncapi_includes(const struct asyncapi_scope *s, const struct view_topic *t)
{
    struct slice begin = s->topic;
    bool prefix = begin.n && begin.p[begin.n - 1] == '*';
    if (!t->contract || (s->team.p && !slice_eq(s->team, t->contract->team)))
        return false;
    begin.n -= prefix;
    return !begin.p || (prefix ? slice_starts(t->name, begin) : slice_eq(t->name, begin));
}

static void put_text(struct document_writer *d, const char *name, const char *text)
{
    struct json_writer w;
    json_writer_init(&w, &d->part);
    json_put_cstr(&w, text);
    put_part(d, 0, slice_str(name));
}

static void put_head(struct document_writer *d, const struct view *v, int64_t changed_ms)
{
    char text[160];
    struct json_writer w;
    put_text(d, "asyncapi", "3.0.0");
    (void)snprintf(text, sizeof text, "urn:writ:%.*s", SLICE_FMT(v->cluster_id));
    put_text(d, "id", text);
    json_writer_init(&w, &d->part);
    json_begin_object(&w);
    (void)snprintf(text, sizeof text, "Topics of Writ cluster %.*s", SLICE_FMT(v->cluster_id));
    json_member_cstr(&w, "title", text);
    json_member_cstr(&w, "version", changed_ms ? TIME_TEXT(changed_ms) : "0");
    json_member_cstr(
        &w, "description",
        "The topics that have a contract. The version is the time of the last change.");
    json_end_object(&w);
    put_part(d, 0, SLICE_LIT("info"));
    put_text(d, "defaultContentType", "application/json");
}

static void put_servers_and_components(struct document_writer *d, const struct view *v,
                                       const struct asyncapi_scope *scope)
{
    struct connect_description cluster;
    struct json_writer w;
    struct arena a;
    arena_init(&a, 0);
    (void)connect_read(scope->connection, &a, &cluster);
    json_writer_init(&w, &d->part);
    unsigned schemes = asyncapi_put_servers(&w, &cluster);
    put_part(d, 0, SLICE_LIT("servers"));
    json_writer_init(&w, &d->part);
    json_begin_object(&w);
    if (schemes)
        asyncapi_put_components(&w, &cluster, schemes);
    struct asyncapi_names names = {.w = &w};
    for (size_t i = 0; i < v->topics_n; i++)
        if (asyncapi_includes(scope, view_topic_at(v, i)))
            asyncapi_names_add(&names, view_topic_at(v, i));
    bool has_names = asyncapi_names_finish(&names);
    json_end_object(&w);
    if (schemes || has_names)
        put_part(d, 0, SLICE_LIT("components"));
    bytes_clear(&d->part);
    arena_free(&a);
}

/* A writer or reader that the nodes have seen, or a service that declares to read. */
struct observed {
    struct slice kind, name;
    struct slice services; /* JSON; may be empty */
    struct slice reader;   /* JSON: the declaration; empty: it was seen */
};

/* Clients choose these names, so they are reduced to safe characters and kept unique by a hash. */
static void add_observed_id(struct bytes *id, struct slice topic, const struct observed *o)
{
    bytes_add_u8(id, '.');
    for (size_t i = 0; i < o->name.n && i < 64; i++) {
        uint8_t c = o->name.p[i];
        bool safe = (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '.';
        bytes_add_u8(id, safe ? c : '-');
    }
    bytes_printf(id, "-%08x",
                 (uint32_t)hash_bytes(o->name, hash_bytes(o->kind, hash_bytes(topic, 0))));
}

static void put_message_references(struct json_writer *w, const struct view_topic *t)
{
    struct asyncapi_listed listed;
    struct arena a;
    arena_init(&a, 0);
    asyncapi_list_messages(&view_topic_document(t, &a)->topic, &a, &listed);
    json_name(w, "messages");
    json_begin_array(w);
    for (size_t i = 0; i < listed.n; i++) {
        json_begin_object(w);
        json_member_cstr(w, "$ref",
                         arena_printf(&a, "#/channels/%.*s/messages/%.*s", SLICE_FMT(t->name),
                                      SLICE_FMT(listed.message[i].key)));
        json_end_object(w);
    }
    json_end_array(w);
    json_free(&listed.doc);
    arena_free(&a);
}

static void put_channel_reference(struct json_writer *w, const struct view_topic *t)
{
    struct bytes to = {0};
    json_name(w, "channel");
    json_begin_object(w);
    bytes_printf(&to, "#/channels/%.*s", SLICE_FMT(t->name));
    json_member_text(w, "$ref", bytes_slice(&to));
    json_end_object(w);
    put_message_references(w, t);
    bytes_free(&to);
}

/* `o` is NULL for the two operations that every topic has. */
static void put_operation(struct document_writer *d, const struct view *v,
                          const struct view_topic *t, const char *action, const struct observed *o)
{
    struct slice topic = t->name;
    struct bytes name = {0};
    struct json_writer w;
    json_writer_init(&w, &d->part);
    json_begin_object(&w);
    json_member_cstr(&w, "action", action);
    asyncapi_put_deprecation_summary(&w, t->contract);
    put_channel_reference(&w, t);
    asyncapi_put_tags(&w, v, t->contract);
    bytes_printf(&name, "%s.%.*s", action, SLICE_FMT(topic));
    if (o)
        add_observed_id(&name, topic, o);
    if (o && o->reader.n) {
        json_member_text(&w, "title", o->name);
        json_name(&w, "x-writ-reader");
        json_put_raw(&w, o->reader);
    } else if (o) {
        json_member_text(&w, "title", o->name);
        json_name(&w, "x-writ-observed");
        json_begin_object(&w);
        json_member_text(&w, "kind", o->kind);
        json_member_text(&w, "name", o->name);
        json_end_object(&w);
    }
    if (o && o->services.n) {
        json_name(&w, "x-writ-services");
        json_put_raw(&w, o->services);
    }
    json_end_object(&w);
    put_part(d, 1, bytes_slice(&name));
    bytes_free(&name);
}

/* A `reply` has one channel, so each exported topic of `with` gets an operation. If there is none,
 * the reply has no channel. */
static void put_reply(struct document_writer *d, const struct asyncapi_services *s,
                      const struct producer *service, size_t index)
{
    const struct reply *r = &service->replies.item[index];
    const struct view_topic *to = asyncapi_reply_channel(s, r, 0);
    struct bytes name = {0};
    for (size_t i = 1; to && i <= r->with.n; i++) {
        const struct view_topic *with = asyncapi_reply_channel(s, r, i);
        struct json_writer w;
        if (!with && (name.n > 0 || i < r->with.n))
            continue;
        json_writer_init(&w, &d->part);
        json_begin_object(&w);
        json_member_cstr(&w, "action", "receive");
        json_member_string(&w, "title", service->name);
        put_channel_reference(&w, to);
        json_name(&w, "reply");
        json_begin_object(&w);
        if (with)
            put_channel_reference(&w, with);
        asyncapi_put_reply_terms(&w, r);
        json_end_object(&w);
        json_member_string(&w, "x-writ-service", service->name);
        json_end_object(&w);
        bytes_clear(&name);
        bytes_printf(&name, "reply.%.*s.%zu.%zu", SLICE_FMT(service->name), index + 1, i);
        put_part(d, 1, bytes_slice(&name));
    }
    bytes_free(&name);
}

/* Ends the group "operations". */
static void put_services(struct document_writer *d, const struct asyncapi_services *s)
{
    struct json_writer w;
    for (size_t i = 0; i < s->n; i++)
        for (size_t k = 0; k < s->item[i].document->producer.replies.n; k++)
            put_reply(d, s, &s->item[i].document->producer, k);
    end_group(d);
    json_writer_init(&w, &d->part);
    if (asyncapi_put_producers(&w, s))
        put_part(d, 0, SLICE_LIT(ASYNCAPI_PRODUCERS));
    bytes_clear(&d->part);
}

static void put_observed(struct document_writer *d, const struct view *v,
                         const struct asyncapi_scope *scope, const struct json_doc *doc)
{
    struct arena a;
    uint32_t list = json_get(doc, 0, "flows");
    arena_init(&a, 0);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t name = json_get(doc, i, "name"), services = json_get(doc, i, "services");
        uint32_t reader = json_get(doc, i, "reader");
        const struct view_topic *t =
            view_topic_by_name(v, json_raw(doc, json_get(doc, i, "topic")));
        if (!t || !asyncapi_includes(scope, t) || json_type(doc, name) != JSON_STRING)
            continue;
        struct observed o = {json_raw(doc, json_get(doc, i, "kind")), json_string(doc, name, &a),
                             services == JSON_NONE ? SLICE_NULL : json_raw(doc, services),
                             reader == JSON_NONE ? SLICE_NULL : json_raw(doc, reader)};
        put_operation(d, v, t, slice_eq_str(o.kind, "producer") ? "send" : "receive", &o);
        arena_reset(&a);
    }
    arena_free(&a);
}

static int64_t last_change(const struct view *v, const struct asyncapi_scope *scope)
{
    int64_t last = 0;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (asyncapi_includes(scope, t) && t->updated_ms > last)
            last = t->updated_ms;
    }
    return last;
}

void asyncapi_write(const struct view *v, const struct asyncapi_scope *scope,
                    enum asyncapi_form form, struct bytes *out)
{
    struct document_writer d = {.form = form, .out = out, .first = true};
    bytes_add_str(out, form == ASYNCAPI_JSON ? "{" : "");
    put_head(&d, v, last_change(v, scope));
    put_servers_and_components(&d, v, scope);
    struct json_doc deprecations = {0};
    bool has_users =
        scope->deprecations.n && !json_parse(&deprecations, scope->deprecations, NULL, NULL);
    struct asyncapi_services services;
    asyncapi_services_open(&services, v, scope);
    begin_group(&d, "channels");
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        struct json_writer w;
        if (!asyncapi_includes(scope, t))
            continue;
        json_writer_init(&w, &d.part);
        asyncapi_put_channel(&w, v, t, has_users ? &deprecations : NULL, &services);
        put_part(&d, 1, t->name);
    }
    json_free(&deprecations);
    end_group(&d);
    begin_group(&d, "operations");
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (asyncapi_includes(scope, t)) {
            put_operation(&d, v, t, "send", NULL);
            put_operation(&d, v, t, "receive", NULL);
        }
    }
    struct json_doc observed = {0};
    bool has_observed = scope->observed.n && !json_parse(&observed, scope->observed, NULL, NULL);
    if (has_observed)
        put_observed(&d, v, scope, &observed);
    put_services(&d, &services);
    asyncapi_services_close(&services);
    uint32_t missing = has_observed ? json_get(&observed, 0, "missing") : JSON_NONE;
    if (missing != JSON_NONE && json_first(&observed, missing) != JSON_NONE) {
        bytes_add_slice(&d.part, json_raw(&observed, missing));
        put_part(&d, 0, SLICE_LIT("x-writ-missing-nodes"));
    }
    json_free(&observed);
    bytes_add_str(out, form == ASYNCAPI_JSON ? "}" : "");
    bytes_free(&d.part);
    json_free(&d.doc);
}

/* ---- Digest of the document's inputs ---- */

static void hash(EVP_MD_CTX *c, struct slice s)
{
    uint64_t n = s.n;
    EVP_DigestUpdate(c, &n, sizeof n);
    EVP_DigestUpdate(c, s.p, s.n);
}

static void hash_policy_rules(EVP_MD_CTX *c, const struct view *v)
{
    size_t from, n = view_documents_of(v, DOCUMENT_POLICY, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        if (!d->document->policy.rules.n)
            continue;
        hash(c, d->name);
        hash(c, slice_of(&d->version, sizeof d->version));
        hash(c, slice_of(&d->updated_ms, sizeof d->updated_ms));
    }
}

void asyncapi_tag(const struct view *v, const struct asyncapi_scope *scope, enum asyncapi_form form,
                  char tag[ASYNCAPI_TAG_SIZE])
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    struct bytes text = {0};
    EVP_MD_CTX *c = EVP_MD_CTX_new();
    EVP_DigestInit_ex(c, EVP_sha256(), NULL);
    hash(c, slice_str(writ_version)); /* another release may write it differently */
    hash(c, slice_str(writ_build));
    hash(c, v->cluster_id);
    hash(c, scope->observed);
    hash(c, scope->deprecations);
    hash(c, scope->services);
    hash(c, slice_of(&v->level, sizeof v->level));
    hash(c, slice_of(&form, sizeof form));
    hash_policy_rules(c, v);
    hash(c, scope->connection);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (!asyncapi_includes(scope, t))
            continue;
        const struct view_document *team =
            view_document_by_name(v, DOCUMENT_TEAM, t->contract->team);
        hash(c, t->name);
        hash(c, slice_of(&t->version, sizeof t->version));
        if (team)
            hash(c, team->document->team.contact);
    }
    EVP_DigestFinal_ex(c, digest, NULL);
    EVP_MD_CTX_free(c);
    hex_add(&text, slice_of(digest, (ASYNCAPI_TAG_SIZE - 1) / 2));
    memcpy(tag, text.p, text.n);
    tag[text.n] = '\0';
    bytes_free(&text);
}
