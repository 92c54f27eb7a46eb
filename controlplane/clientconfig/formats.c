#include "clientconfig/formats.h"

#include "base/codec.h"
#include "policy/partitioner.h"

enum {
    KCAT_LINE_MAX_BYTES = 510, /* it reads lines into 512 bytes, with the newline and a NUL */
    JSON_FORM_VERSION = 1,
};

/* ---- Java and its frameworks ---- */

/* Properties files are read as ISO 8859-1, so all other characters are written as UTF-16. */
static size_t add_unicode_escape(struct bytes *out, const uint8_t *p, const uint8_t *end)
{
    size_t n = *p < 0x80 ? 1 : utf8_sequence(p, end);
    uint32_t point = n <= 1 ? *p : *p & (0x7fU >> n);
    for (size_t i = 1; i < n; i++)
        point = point << 6 | (p[i] & 0x3fU);
    if (point > 0xffff)
        bytes_printf(out, "\\u%04x\\u%04x", 0xd7c0 + (point >> 10), 0xdc00 + (point & 0x3ff));
    else
        bytes_printf(out, "\\u%04x", point);
    return n > 0 ? n : 1;
}

static void add_property_value(struct bytes *out, struct slice value, bool is_spring)
{
    for (size_t i = 0; i < value.n;) {
        uint8_t c = value.p[i];
        bool is_outer_space = c == ' ' && (i == 0 || i + 1 == value.n);
        if (c != '\n' && (c < ' ' || c > '~' || is_outer_space)) {
            i += add_unicode_escape(out, value.p + i, slice_end(value));
            continue;
        }
        i++;
        if (c == '\n')
            bytes_add_str(out, i < value.n ? "\\n\\\n  " : "\\n");
        else if (c == '\\')
            bytes_add_str(out, "\\\\");
        else if (is_spring && c == '$' && i < value.n && value.p[i] == '{')
            bytes_add_str(out, "$${writ.empty:}"); /* an empty placeholder splits "${" */
        else
            bytes_add_u8(out, c);
    }
}

static void add_spring_name(struct bytes *out, const char *name)
{
    if (strcmp(name, "bootstrap.servers") == 0)
        bytes_add_str(out, "spring.kafka.bootstrap-servers");
    else if (strcmp(name, "security.protocol") == 0)
        bytes_add_str(out, "spring.kafka.security.protocol");
    else if (strcmp(name, "isolation.level") == 0) /* Spring's default would override a property */
        bytes_add_str(out, "spring.kafka.consumer.isolation-level");
    else
        bytes_printf(out, "spring.kafka.properties.%s", name);
}

struct properties_section {
    enum connect_format format;
    unsigned parts;
    const char *prefix;
};

/* Streams passes settings without a prefix to all its clients. A Connect worker uses them only for
 * its group and its own topics: the connectors' clients inherit nothing but the servers.
 * Connect turns idempotence off. Streams keeps it on, and with transactions warns if it is set. */
static const struct properties_section properties_sections[] = {
    {CONNECT_JAVA, CONNECT_PARTS_OF_JAVA, ""},
    {CONNECT_SPRING, CONNECT_PARTS_OF_JAVA, ""},
    {CONNECT_STREAMS, CONNECT_PARTS_OF_JAVA, ""},
    {CONNECT_STREAMS, CONNECT_PART_LARGE_REQUESTS, "producer."},
    {CONNECT_STREAMS, CONNECT_PART_INTERNAL_TOPICS, "topic."},
    {CONNECT_WORKER, CONNECT_PART_SERVERS | CONNECT_PART_CONNECTION | CONNECT_PART_CONSUMER, ""},
    {CONNECT_WORKER, CONNECT_PART_CONNECTION | CONNECT_PART_PRODUCER, "producer."},
    {CONNECT_WORKER, CONNECT_PART_IDEMPOTENCE | CONNECT_PART_LARGE_REQUESTS, "producer."},
    {CONNECT_WORKER, CONNECT_PART_CONNECTION | CONNECT_PART_CONSUMER, "consumer."},
    {CONNECT_WORKER, CONNECT_PART_CONNECTION, "admin."},
    {CONNECT_WORKER, CONNECT_PART_REGISTRY, "key.converter."},
    {CONNECT_WORKER, CONNECT_PART_REGISTRY, "value.converter."},
};

static void add_properties(const struct connect_client *c, const struct properties_section *section,
                           struct arena *a, struct bytes *out)
{
    bool is_spring = section->format == CONNECT_SPRING;
    struct connect_settings s = {0};
    connect_java_settings(c, section->parts, a, &s);
    for (size_t i = 0; i < s.n; i++) {
        if (is_spring)
            add_spring_name(out, s.item[i].name);
        else
            bytes_printf(out, "%s%s", section->prefix, s.item[i].name);
        bytes_add_u8(out, '=');
        add_property_value(out, slice_str(s.item[i].value), is_spring);
        bytes_add_u8(out, '\n');
    }
}

/* ---- librdkafka and kcat ---- */

/* Readers of these files remove white space around a value, and know no escapes. */
static bool fits_line(struct slice value)
{
    for (size_t i = 0; i < value.n; i++)
        if (value.p[i] == '\n' || value.p[i] == '\r')
            return false;
    return value.n == 0 || (value.p[0] > ' ' && value.p[value.n - 1] > ' ');
}

/* A client needs only one of the servers, and learns the others from it. */
static struct slice first_servers(struct slice all, size_t most_bytes)
{
    if (all.n <= most_bytes)
        return all;
    while (most_bytes > 0 && all.p[most_bytes] != ',')
        most_bytes--;
    return slice_of(all.p, most_bytes);
}

static int add_lines(const struct connect_client *c, bool is_kcat, struct arena *a,
                     struct bytes *out, struct err *err)
{
    struct connect_settings s = {0};
    connect_librdkafka_settings(c, a, &s);
    for (size_t i = 0; i < s.n; i++) {
        const char *name = s.item[i].name;
        struct slice value = slice_str(s.item[i].value);
        size_t most_bytes = KCAT_LINE_MAX_BYTES - strlen(name) - 1;
        if (is_kcat && strcmp(name, CONNECT_SETUP_TIMEOUT) == 0)
            continue;
        if (is_kcat && strcmp(name, "bootstrap.servers") == 0)
            value = first_servers(value, most_bytes);
        if (!fits_line(value))
            return err_set(err, ERR_INVALID,
                           "this format cannot hold the value of %s, which begins or ends with "
                           "white space or has a line break; change it, or use the format json",
                           name);
        if (is_kcat && value.n > most_bytes)
            return err_set(err, ERR_INVALID, "kcat cannot read a %s of more than %zu bytes", name,
                           most_bytes);
        bytes_printf(out, "%s=%.*s\n", name, SLICE_FMT(value));
    }
    if (is_kcat)
        bytes_add_str(out, "isolation.level=" CONNECT_ISOLATION "\n");
    return 0;
}

/* ---- JSON ---- */

static void put_settings(struct json_writer *w, const char *name, const struct connect_settings *s)
{
    json_name(w, name);
    json_begin_object(w);
    for (size_t i = 0; i < s->n; i++)
        json_member_cstr(w, s->item[i].name, s->item[i].value);
    json_end_object(w);
}

static void put_sasl(struct json_writer *w, const struct connect_client *c)
{
    bool oauth = connect_uses_oauth(c);
    json_name(w, "sasl");
    if (!c->logs_in) {
        json_put_null(w);
        return;
    }
    json_begin_object(w);
    json_member_cstr(w, "mechanism", connect_mechanism_name(c->mechanism));
    json_member_cstr(w, oauth ? "client_id" : "username", c->user);
    json_member_cstr(w, oauth ? "client_secret" : "password", c->password);
    if (oauth) {
        json_member_cstr(w, "token_endpoint", c->token_endpoint);
        json_member_cstr(w, "scope", c->scope);
    }
    json_end_object(w);
}

static void put_http(struct json_writer *w, const struct connect_client *c, struct arena *a)
{
    const struct connect_description *d = c->cluster;
    json_name(w, "http");
    json_begin_object(w);
    json_name(w, "admin");
    json_begin_array(w);
    for (size_t i = 0; i < d->registry_n; i++)
        json_put_cstr(w, connect_registry_url(c, &d->registry[i], a));
    json_end_array(w);
    json_name(w, "events");
    json_begin_array(w);
    for (size_t i = 0; i < d->events_n; i++)
        json_put_cstr(w, d->events[i].url);
    json_end_array(w);
    json_member_cstr(w, "token", c->http_token);
    json_end_object(w);
}

/* Keyword arguments. aiokafka may ask a silent node for metadata after a request to it has timed
 * out, so it gets half the timeout of the others. Without idempotence, records would expire with
 * it. A member keeps its partitions if its session outlasts the search for the new coordinator. */
static void put_aiokafka(struct json_writer *w)
{
    enum { TIMEOUT_MS = 5000, SESSION_MS = 20000, FETCH_BYTES = 8 << 20 };
    json_name(w, "aiokafka");
    json_begin_object(w);
    json_name(w, "producer");
    json_begin_object(w);
    json_member_int(w, "request_timeout_ms", TIMEOUT_MS);
    json_member_bool(w, "enable_idempotence", true);
    json_end_object(w);
    json_name(w, "consumer");
    json_begin_object(w);
    json_member_int(w, "request_timeout_ms", TIMEOUT_MS);
    json_member_int(w, "session_timeout_ms", SESSION_MS);
    json_member_int(w, "fetch_max_bytes", FETCH_BYTES);
    json_member_cstr(w, "isolation_level", CONNECT_ISOLATION);
    json_end_object(w);
    json_end_object(w);
}

static void add_json(const struct connect_client *c, struct arena *a, struct bytes *out)
{
    struct connect_security used = {.tls = c->listener->security.tls, .mechanisms = c->logs_in};
    struct connect_settings librdkafka = {0}, registry = {0};
    struct connect_client inlined = *c; /* so that this part can be moved to another machine */
    struct json_writer w;
    inlined.authorities_file = NULL;
    connect_librdkafka_settings(&inlined, a, &librdkafka);
    connect_registry_settings(c, a, &registry);
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "version", JSON_FORM_VERSION);
    json_member_cstr(&w, "listener", c->listener->name);
    json_name(&w, "bootstrap_servers");
    json_begin_array(&w);
    for (size_t i = 0; i < c->listener->addresses_n; i++)
        json_put_cstr(&w, c->listener->address[i].address);
    json_end_array(&w);
    json_member_cstr(&w, "security_protocol", connect_protocol_name(used));
    json_name(&w, "tls");
    json_begin_object(&w);
    json_member_cstr(&w, "ca_pem", c->authorities);
    json_member_cstr(&w, "certificate_file", c->certificate_file);
    json_member_cstr(&w, "key_file", c->key_file);
    json_end_object(&w);
    put_sasl(&w, c);
    put_http(&w, c, a);
    json_member_cstr(&w, "partitioner", partitioner_name(c->partitioner));
    json_member_cstr(&w, "isolation_level", CONNECT_ISOLATION);
    put_settings(&w, "librdkafka", &librdkafka);
    put_aiokafka(&w);
    put_settings(&w, "schema_registry", &registry);
    json_end_object(&w);
    bytes_add_u8(out, '\n');
}

int connect_format(const struct connect_client *c, enum connect_format format, struct arena *a,
                   struct bytes *out, struct err *err)
{
    if (format == CONNECT_JSON) {
        add_json(c, a, out);
        return 0;
    }
    bytes_add_str(out, "# Written by writ client-config for the listener ");
    add_property_value(out, slice_str(c->listener->name), false);
    bytes_add_str(out, ".\n");
    if (format == CONNECT_LIBRDKAFKA || format == CONNECT_KCAT)
        return add_lines(c, format == CONNECT_KCAT, a, out, err);
    for (size_t i = 0; i < sizeof properties_sections / sizeof *properties_sections; i++)
        if (properties_sections[i].format == format)
            add_properties(c, &properties_sections[i], a, out);
    return 0;
}
