/* Times, sizes, addresses and URLs, as they appear in flags, documents and records. What is
 * accepted can be printed and read again, and addresses mean what they mean to the C library. */
#include "base/check.h"
#include "base/codec.h"
#include "base/ip.h"
#include "base/mem.h"
#include "base/uri.h"
#include "httpclient/proxy.h"
#include "policy/webhooks/destination.h"
#include "protovalidate/addresses.h"

#include <arpa/inet.h>

#define YEAR_10000_MS INT64_C(253402300800000)

static void check_quantities(struct slice s, const char *text)
{
    char printed[TIME_TEXT_SIZE];
    int64_t n, again;
    if (duration_parse(s, &n)) {
        duration_text(n, printed);
        ASSERT(duration_parse(slice_str(printed), &again) && again == n);
    }
    if (size_parse(s, &n)) {
        size_text(n, printed);
        ASSERT(size_parse(slice_str(printed), &again) && again == n);
    }
    if (time_parse(s, &n) && n >= 0 && n < YEAR_10000_MS)
        ASSERT(time_parse(slice_str(time_text(n, printed)), &again) && again == n);
    if (time_read(text, 0, false, &n))
        ASSERT(time_read(text, 0, true, &again) && again >= n);
}

static void check_addresses(struct slice s, const char *text)
{
    uint8_t ours[IP_V6_BYTES], theirs[IP_V6_BYTES];
    char room[HOST_TEXT_BYTES];
    struct host host, again;
    if (ip_parse_v4(s, ours))
        ASSERT(inet_pton(AF_INET, text, theirs) == 1 && memcmp(ours, theirs, 4) == 0);
    if (ip_parse_v6(s, ours))
        ASSERT(inet_pton(AF_INET6, text, theirs) == 1 && memcmp(ours, theirs, sizeof ours) == 0);
    if (host_parse(s, &host))
        ASSERT(host_parse(host_normalize(s, room), &again) && host.bits == again.bits &&
               memcmp(host.byte, again.byte, sizeof host.byte) == 0);
    ASSERT(pv_is_ip(s, 0) == (pv_is_ip(s, 4) || pv_is_ip(s, 6)));
    ASSERT(!pv_is_ip_prefix(s, 0, true) || pv_is_ip_prefix(s, 0, false));
    ASSERT(!pv_is_hostname(s) || pv_is_host_and_port(s, false));
    ASSERT(!pv_is_email(s) || slice_find(s, '@') != NULL);
}

/* `other` is a second text: a list for no_proxy, and a reference relative to the URL. */
static void check_urls(struct slice s, const char *text, const char *other)
{
    struct destination_url destination;
    struct web_url url;
    struct slice decoded;
    struct arena a;
    char name[WEB_TOLD_BYTES];
    arena_init(&a, 0);
    bool is_url = web_url_parse(&url, text, NULL) == 0;
    if (is_url && destination_parse(s, &destination) == NULL)
        ASSERT(
            slice_eq_str(destination.host, url.host)); /* the guard checks what is connected to */
    if (is_url && proxy_is_bypassed(&url, ""))
        ASSERT(proxy_is_bypassed(&url, other));
    else if (is_url)
        (void)proxy_is_bypassed(&url, other);
    proxy_name(text, name);
    ASSERT(!pv_is_uri(s, false) || pv_is_uri(s, true));
    if (uri_decode(s, &a, &decoded))
        ASSERT(decoded.n == percent_decode(s, false, &a).n);
    ASSERT(uri_resolve(s, slice_str(other), &a).n <= s.n + strlen(other) + 1);
    arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = slice_find(slice_of(data, size), '\n');
    size_t n = end ? (size_t)(end - data) : size;
    uint8_t *exact = mem_alloc(n); /* so that a read beyond the text is noticed */
    char *text = mem_strndup((const char *)data, n);
    char *other = mem_strndup((const char *)data + n + (end != NULL), size - n - (end != NULL));
    memcpy(exact, data, n);
    check_quantities(slice_of(exact, n), text);
    check_addresses(slice_of(exact, n), text);
    check_urls(slice_of(exact, n), text, other);
    mem_free(exact);
    mem_free(text);
    mem_free(other);
    return 0;
}
