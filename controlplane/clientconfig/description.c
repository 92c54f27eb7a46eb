#include "clientconfig/description.h"

#include "base/json_read.h"
#include "base/json_write.h"

static const char *const certificates_names[] = {"none", "optional", "required", NULL};
static const char *const trust_names[] = {"none", "system", "private", "unknown", NULL};
static const char *const copies_names[] = {"none", "only", "mixed", NULL};
static const char *const mechanism_names[] = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN",
                                              "OAUTHBEARER", NULL};

struct connect_description connect_empty(void)
{
    return (struct connect_description){
        .authorities = "", .issuer = "", .audience = "", .scope = "", .token_endpoint = ""};
}

const char *connect_mechanism_name(enum connect_mechanism m)
{
    return mechanism_names[m];
}

const char *connect_protocol_name(struct connect_security s)
{
    if (s.mechanisms)
        return s.tls ? "SASL_SSL" : "SASL_PLAINTEXT";
    return s.tls ? "SSL" : "PLAINTEXT";
}

bool connect_security_eq(struct connect_security a, struct connect_security b)
{
    return a.tls == b.tls && a.certificates == b.certificates && a.mechanisms == b.mechanisms;
}

void connect_lower_limit(int64_t *limit_bytes, int64_t bytes)
{
    if (bytes > 0 && bytes < (*limit_bytes ? *limit_bytes : CONNECT_LARGE_BYTES))
        *limit_bytes = bytes;
}

/* ---- Choosing a listener ---- */

static bool accepts(const struct connect_listener *l, const struct connect_wish *wish)
{
    return l->is_known && l->addresses_n > 0 &&
           (!wish->listener || strcmp(l->name, wish->listener) == 0) &&
           (!wish->mechanisms || (l->security.mechanisms & wish->mechanisms)) &&
           (!wish->has_certificate || l->security.certificates != CONNECT_CERTIFICATES_NONE);
}

static bool needs_more(struct connect_security s, const struct connect_wish *wish)
{
    if (wish->has_certificate)
        return s.certificates == CONNECT_CERTIFICATES_REQUIRED && s.mechanisms && !wish->mechanisms;
    return s.certificates == CONNECT_CERTIFICATES_REQUIRED;
}

static uint64_t rank(const struct connect_listener *l, const struct connect_wish *wish)
{
    struct connect_security s = l->security;
    bool identifies = s.mechanisms || s.certificates == CONNECT_CERTIFICATES_REQUIRED;
    bool is_stated = wish->mechanisms || wish->has_certificate, suffices = !needs_more(s, wish);
    return (uint64_t)(is_stated && suffices) << 48 | (uint64_t)l->addresses_n << 3 |
           (uint64_t)s.tls << 2 | (uint64_t)identifies << 1 | suffices;
}

const struct connect_listener *connect_choose(const struct connect_description *d,
                                              const struct connect_wish *wish)
{
    const struct connect_listener *best = NULL;
    for (size_t i = 0; i < d->listeners_n; i++) {
        const struct connect_listener *l = &d->listener[i];
        if (accepts(l, wish) && (!best || rank(l, wish) > rank(best, wish)))
            best = l;
    }
    return best;
}

/* ---- Writing ---- */

static void write_listener(struct json_writer *w, const struct connect_listener *l)
{
    json_begin_object(w);
    json_member_cstr(w, "name", l->name);
    json_member_bool(w, "known", l->is_known);
    if (l->is_known) {
        json_member_cstr(w, "protocol", connect_protocol_name(l->security));
        json_member_bool(w, "tls", l->security.tls);
        json_member_cstr(w, "certificates", certificates_names[l->security.certificates]);
        json_name(w, "mechanisms");
        json_begin_array(w);
        for (unsigned m = 0; m < CONNECT_MECHANISMS; m++)
            if (l->security.mechanisms & 1U << m)
                json_put_cstr(w, mechanism_names[m]);
        json_end_array(w);
    }
    json_name(w, "addresses");
    json_begin_array(w);
    for (size_t i = 0; i < l->addresses_n; i++) {
        json_begin_object(w);
        json_member_int(w, "node", l->address[i].node);
        json_member_cstr(w, "address", l->address[i].address);
        json_member_bool(w, "primary", l->address[i].is_primary);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
}

static void write_http(struct json_writer *w, const char *name, const struct connect_http *list,
                       size_t n)
{
    json_name(w, name);
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(w);
        json_member_int(w, "node", list[i].node);
        json_member_cstr(w, "url", list[i].url);
        json_member_bool(w, "known", list[i].is_known);
        json_member_bool(w, "tls", list[i].tls);
        json_member_bool(w, "anonymous", list[i].anonymous);
        json_member_cstr(w, "certificates", certificates_names[list[i].certificates]);
        json_end_object(w);
    }
    json_end_array(w);
}

static void write_oauth(struct json_writer *w, const struct connect_description *d)
{
    json_name(w, "oauth");
    json_begin_object(w);
    json_member_cstr(w, "issuer", d->issuer);
    json_member_cstr(w, "audience", d->audience);
    json_member_text(w, "scope", slice_str(d->scope));
    json_member_text(w, "token_endpoint", slice_str(d->token_endpoint));
    json_end_object(w);
}

void connect_write(const struct connect_description *d, struct bytes *out)
{
    const struct connect_listener *best = connect_choose(d, &(struct connect_wish){0});
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "default_listener", best ? best->name : NULL);
    json_name(&w, "listeners");
    json_begin_array(&w);
    for (size_t i = 0; i < d->listeners_n; i++)
        write_listener(&w, &d->listener[i]);
    json_end_array(&w);
    write_http(&w, "events", d->events, d->events_n);
    write_http(&w, "registry", d->registry, d->registry_n);
    json_name(&w, "authority");
    json_begin_object(&w);
    json_member_cstr(&w, "trust", trust_names[d->trust]);
    json_member_text(&w, "certificates", slice_str(d->authorities));
    json_end_object(&w);
    if (*d->issuer)
        write_oauth(&w, d);
    if (d->defaults_to_murmur2)
        json_member_bool(&w, "defaults_to_murmur2", true);
    if (d->copies)
        json_member_cstr(&w, "linked_topics", copies_names[d->copies]);
    if (d->request_bytes)
        json_member_int(&w, "request_bytes", d->request_bytes);
    if (d->internal_batch_bytes)
        json_member_int(&w, "internal_batch_bytes", d->internal_batch_bytes);
    json_name(&w, "missing");
    json_begin_array(&w);
    for (size_t i = 0; i < d->missing_n; i++)
        json_put_int(&w, d->missing[i]);
    json_end_array(&w);
    json_end_object(&w);
}

/* ---- Reading ---- */

static int name_index(const struct json_doc *doc, uint32_t value, const char *const *names,
                      int otherwise)
{
    for (int i = 0; names[i] && json_type(doc, value) == JSON_STRING; i++)
        if (json_string_is(doc, value, slice_str(names[i])))
            return i;
    return otherwise;
}

static bool read_flag(const struct json_doc *doc, uint32_t object, const char *name)
{
    return json_type(doc, json_find(doc, object, name)) == JSON_TRUE;
}

static int32_t read_number(const struct json_doc *doc, uint32_t value)
{
    int64_t id = 0;
    bool valid = json_type(doc, value) == JSON_NUMBER && json_int64(doc, value, &id);
    return valid && id >= 0 && id <= INT32_MAX ? (int32_t)id : 0;
}

static enum connect_certificates read_certificates(const struct json_doc *doc, uint32_t object)
{
    return (enum connect_certificates)name_index(doc, json_find(doc, object, "certificates"),
                                                 certificates_names, CONNECT_CERTIFICATES_NONE);
}

static void *room_for(const struct json_doc *doc, uint32_t list, size_t size_bytes, struct arena *a)
{
    size_t n = json_type(doc, list) == JSON_ARRAY ? doc->node[list].count : 0;
    return arena_zalloc(a, n + 1, size_bytes);
}

static struct connect_listener read_listener(const struct json_doc *doc, uint32_t object,
                                             struct arena *a)
{
    uint32_t addresses = json_find(doc, object, "addresses");
    struct connect_listener l = {.name = json_get_cstr(doc, object, "name", a),
                                 .is_known = read_flag(doc, object, "known"),
                                 .security = {.tls = read_flag(doc, object, "tls"),
                                              .certificates = read_certificates(doc, object)},
                                 .address = room_for(doc, addresses, sizeof *l.address, a)};
    bool has_login = false;
    JSON_EACH (name, doc, json_find(doc, object, "mechanisms")) {
        int m = name_index(doc, name, mechanism_names, -1);
        l.security.mechanisms |= m < 0 ? 0 : 1U << m;
        has_login = true;
    }
    if (has_login && !l.security.mechanisms) /* it must not be taken for an open listener */
        l.is_known = false;
    JSON_EACH (item, doc, addresses)
        l.address[l.addresses_n++] =
            (struct connect_address){.node = read_number(doc, json_find(doc, item, "node")),
                                     .address = json_get_cstr(doc, item, "address", a),
                                     .is_primary = read_flag(doc, item, "primary")};
    return l;
}

static struct connect_http *read_http(const struct json_doc *doc, const char *name, size_t *n,
                                      struct arena *a)
{
    uint32_t items = json_find(doc, 0, name);
    struct connect_http *list = room_for(doc, items, sizeof *list, a);
    JSON_EACH (item, doc, items)
        list[(*n)++] = (struct connect_http){.node = read_number(doc, json_find(doc, item, "node")),
                                             .url = json_get_cstr(doc, item, "url", a),
                                             .is_known = read_flag(doc, item, "known"),
                                             .tls = read_flag(doc, item, "tls"),
                                             .anonymous = read_flag(doc, item, "anonymous"),
                                             .certificates = read_certificates(doc, item)};
    return list;
}

static bool read_defaults_to_murmur2(const struct json_doc *doc)
{
    /* A node of release 0.7.0 says it with these two members. */
    if (json_find(doc, 0, "edition") != JSON_NONE)
        return !read_flag(doc, 0, "edition_moved");
    return read_flag(doc, 0, "defaults_to_murmur2");
}

static void read_members(const struct json_doc *doc, struct arena *a, struct connect_description *d)
{
    uint32_t listeners = json_find(doc, 0, "listeners"), missing = json_find(doc, 0, "missing");
    uint32_t authority = json_find(doc, 0, "authority"), oauth = json_find(doc, 0, "oauth");
    d->listener = room_for(doc, listeners, sizeof *d->listener, a);
    JSON_EACH (item, doc, listeners)
        d->listener[d->listeners_n++] = read_listener(doc, item, a);
    d->events = read_http(doc, "events", &d->events_n, a);
    d->registry = read_http(doc, "registry", &d->registry_n, a);
    d->trust = (enum connect_trust)name_index(doc, json_find(doc, authority, "trust"), trust_names,
                                              CONNECT_TRUST_UNKNOWN);
    d->authorities = json_get_cstr(doc, authority, "certificates", a);
    d->issuer = json_get_cstr(doc, oauth, "issuer", a);
    d->audience = json_get_cstr(doc, oauth, "audience", a);
    d->scope = json_get_cstr(doc, oauth, "scope", a);
    d->token_endpoint = json_get_cstr(doc, oauth, "token_endpoint", a);
    d->defaults_to_murmur2 = read_defaults_to_murmur2(doc);
    d->copies = (enum connect_copies)name_index(doc, json_find(doc, 0, "linked_topics"),
                                                copies_names, CONNECT_COPIES_NONE);
    d->request_bytes = read_number(doc, json_find(doc, 0, "request_bytes"));
    d->internal_batch_bytes = read_number(doc, json_find(doc, 0, "internal_batch_bytes"));
    d->missing = room_for(doc, missing, sizeof *d->missing, a);
    JSON_EACH (item, doc, missing)
        d->missing[d->missing_n++] = read_number(doc, item);
}

bool connect_read(struct slice json, struct arena *a, struct connect_description *out)
{
    struct json_doc doc = {0};
    bool valid = json_parse(&doc, json, NULL, NULL) == 0 &&
                 json_type(&doc, json_find(&doc, 0, "listeners")) == JSON_ARRAY;
    *out = connect_empty();
    if (valid)
        read_members(&doc, a, out);
    json_free(&doc);
    return valid;
}
