#include "otlp/settings.h"

#include "base/arena.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/version.h"
#include "httpclient/url.h"
#include "otlp/encode.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/utsname.h>
#include <unistd.h>

static const struct {
    const char *name, *upper, *interval;
    int interval_ms;
} signals[OTLP_SIGNALS] = {{"traces", "TRACES", "OTEL_BSP_SCHEDULE_DELAY", 1000},
                           {"metrics", "METRICS", "OTEL_METRIC_EXPORT_INTERVAL", 60000},
                           {"logs", "LOGS", "OTEL_BLRP_SCHEDULE_DELAY", 1000}};

const char *otlp_signal_name(enum otlp_signal signal)
{
    return signals[signal].name;
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

static const char *of_signal(const char *prefix, enum otlp_signal signal, const char *option)
{
    char name[80];
    (void)snprintf(name, sizeof name, "%s_%s_%s", prefix, signals[signal].upper, option);
    return variable(name);
}

static const char *option(enum otlp_signal signal, const char *ending)
{
    char name[80];
    const char *own = of_signal("OTEL_EXPORTER_OTLP", signal, ending);
    (void)snprintf(name, sizeof name, "OTEL_EXPORTER_OTLP_%s", ending);
    return own != NULL ? own : variable(name);
}

static bool is(const char *value, const char *word)
{
    return value != NULL && strcasecmp(value, word) == 0;
}

static void warn(enum otlp_signal signal, const char *why)
{
    log_event(LOG_WARN, "otlp", "invalid OpenTelemetry setting",
              LOG_T("signal", signals[signal].name), LOG_T("why", why));
}

static int milliseconds(enum otlp_signal signal, const char *value, int otherwise)
{
    char *end;
    if (value == NULL)
        return otherwise;
    long ms = strtol(value, &end, 10);
    if (*end == '\0' && ms > 0 && ms <= INT32_MAX)
        return (int)ms;
    warn(signal, "a timeout or interval is not a positive number of milliseconds; it is ignored");
    return otherwise;
}

static struct slice trimmed(const char *p, size_t n)
{
    for (; n > 0 && (*p == ' ' || *p == '\t'); n--)
        p++;
    while (n > 0 && (p[n - 1] == ' ' || p[n - 1] == '\t'))
        n--;
    return slice_of(p, n);
}

/* Takes the next pair of "a=b,c=d", with its value percent-decoded. An entry that is no pair has
 * an empty name. */
static bool take_pair(const char **list, struct arena *a, struct slice *name, struct slice *value)
{
    const char *p = *list != NULL ? *list + strspn(*list, ", ") : "";
    size_t n = strcspn(p, ","), at = strcspn(p, ",=");
    *list = p + n;
    *name = trimmed(p, at < n ? at : 0);
    *value = at < n ? percent_decode(trimmed(p + at + 1, n - at - 1), false, a) : SLICE_NULL;
    return n > 0;
}

static bool has_pair(const char *list, struct arena *a, struct slice wanted)
{
    struct slice name, value;
    while (take_pair(&list, a, &name, &value))
        if (slice_eq(name, wanted))
            return true;
    return false;
}

static bool is_printable(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < ' ' || s.p[i] == 0x7f)
            return false;
    return true;
}

static void read_headers(enum otlp_signal signal, struct otlp_target *t)
{
    const char *list = option(signal, "HEADERS");
    struct slice name, value;
    struct arena a;
    arena_init(&a, 0);
    bytes_printf(&t->fields, "Content-Type: application/x-protobuf\r\n%s",
                 t->gzip ? "Content-Encoding: gzip\r\n" : "");
    while (take_pair(&list, &a, &name, &value)) {
        if (name.n > 0 && is_printable(name) && is_printable(value))
            bytes_printf(&t->fields, "%.*s: %.*s\r\n", SLICE_FMT(name), SLICE_FMT(value));
        else
            warn(signal, "an entry of HEADERS is not NAME=VALUE; it is ignored");
    }
    arena_free(&a);
}

bool otlp_read_target(enum otlp_signal signal, struct otlp_target *out)
{
    const char *url = option(signal, "ENDPOINT"), *protocol = option(signal, "PROTOCOL");
    const char *exporters = of_signal("OTEL", signal, "EXPORTER");
    const char *compression = option(signal, "COMPRESSION");
    struct web_url parsed;
    if (url == NULL || is(variable("OTEL_SDK_DISABLED"), "true") ||
        (exporters != NULL && strcasestr(exporters, "otlp") == NULL))
        return false;
    if (strstr(url, "://") == NULL || web_url_parse(&parsed, url, NULL) != 0) {
        warn(signal, "ENDPOINT is not a URL such as http://localhost:4318; nothing is exported");
        return false;
    }
    if (is(protocol, "grpc")) {
        warn(signal, "PROTOCOL must be http/protobuf, usually on port 4318; nothing is exported");
        return false;
    }
    if (protocol != NULL && !is(protocol, "http/protobuf"))
        warn(signal, "PROTOCOL is not supported; http/protobuf is used");
    if (compression != NULL && !is(compression, "gzip") && !is(compression, "none"))
        warn(signal, "COMPRESSION must be gzip or none; it is ignored");
    if (option(signal, "CLIENT_CERTIFICATE") != NULL)
        warn(signal, "CLIENT_CERTIFICATE is not supported; it is ignored");
    bytes_add_str(&out->url, url);
    bool is_base = of_signal("OTEL_EXPORTER_OTLP", signal, "ENDPOINT") == NULL;
    if (is_base && strstr(url, "/v1/traces") != NULL)
        warn(signal, "OTEL_EXPORTER_OTLP_ENDPOINT must not contain /v1/traces, which is appended");
    if (is_base)
        bytes_printf(&out->url, "%sv1/%s", url[strlen(url) - 1] == '/' ? "" : "/",
                     signals[signal].name);
    out->gzip = is(compression, "gzip");
    out->authorities = option(signal, "CERTIFICATE");
    out->timeout_ms = milliseconds(signal, option(signal, "TIMEOUT"), 10000);
    out->interval_ms =
        milliseconds(signal, variable(signals[signal].interval), signals[signal].interval_ms);
    read_headers(signal, out);
    return true;
}

void otlp_read_resource(int32_t node_id, const char *cluster_id, struct bytes *out)
{
    const char *list = variable("OTEL_RESOURCE_ATTRIBUTES"),
               *service = variable("OTEL_SERVICE_NAME");
    char instance[128];
    struct utsname system = {0};
    (void)snprintf(instance, sizeof instance, "%s/%d", cluster_id, node_id);
    (void)uname(&system);
    struct {
        const char *name;
        struct slice value;
    } own[] = {{"service.name", SLICE_LIT("writ")},
               {"service.version", slice_str(writ_version)},
               {"service.instance.id", slice_str(instance)},
               {"host.name", slice_str(system.nodename)},
               {"writ.cluster.id", slice_str(cluster_id)}};
    const size_t n = sizeof own / sizeof *own;
    struct slice name, value;
    struct arena a;
    arena_init(&a, 0);
    while (take_pair(&list, &a, &name, &value)) {
        size_t i = 0;
        while (i < n && !slice_eq_str(name, own[i].name))
            i++;
        /* Keys must be unique, so the last value of a repeated one applies. */
        if (i < n)
            own[i].value = value;
        else if (name.n > 0 && !slice_eq_str(name, "writ.node.id") && !has_pair(list, &a, name))
            encode_pair(out, 1, name, value);
    }
    own[0].value = service != NULL ? slice_str(service) : own[0].value;
    for (size_t i = 0; i < n; i++)
        encode_attribute(out, 1, own[i].name, own[i].value);
    encode_int_attribute(out, 1, "writ.node.id", node_id);
    arena_free(&a);
}
