/* Any bytes as a request's target, and as each header field that is read before a login. */
#include "admin/passwords.h"
#include "admin/proxies.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/catalogue.h"
#include "catalogue/development.h"
#include "console/serve.h"
#include "events/loop/state.h"
#include "http/parse.h"

static void check_route(struct slice path)
{
    struct slice param[ROUTE_PARAMS_MAX] = {0};
    char allowed[64];
    struct http_request head = {.method = SLICE_LIT("GET"), .path = path};
    if (!routes_find(&head, param, allowed))
        return;
    for (size_t i = 0; i < ROUTE_PARAMS_MAX; i++)
        ASSERT(param[i].n < path.n && !slice_find(param[i], '/'));
}

static void check_target(struct slice target)
{
    size_t cap = target.n + 4, n;
    char *path = mem_alloc(cap);
    struct slice query;
    if (http_path_clean(target, path, cap, &n, &query)) {
        ASSERT(n + query.n <= target.n);
        ASSERT(!strstr(path, "//") && !strstr(path, "/../") && !strchr(path, '\\'));
        check_route(slice_of(path, n));
    }
    mem_free(path);
}

static struct caller forwarded_caller(struct slice list)
{
    static struct proxies proxies;
    struct http_field field = {SLICE_LIT("x-forwarded-for"), list};
    struct http_request request = {.field = &field, .fields_n = 1, .peer = SLICE_LIT("10.0.0.1:1")};
    struct caller caller = {0};
    ASSERT(proxies_parse("10.0.0.0/8", &proxies, NULL) == 0);
    proxies_set_address(&proxies, &request, &caller);
    return caller;
}

/* Whatever a client wrote, the entry that a trusted proxy appended decides. */
static void check_forwarded_for(struct slice list)
{
    struct bytes appended = {0};
    ASSERT(forwarded_caller(list).address[0]);
    bytes_add_slice(&appended, list);
    bytes_add_str(&appended, ",192.0.2.1");
    ASSERT(strcmp(forwarded_caller(bytes_slice(&appended)).address, "192.0.2.1:0") == 0);
    bytes_free(&appended);
}

static void check_console(struct slice path, struct slice field)
{
    struct console_request request = {.method = SLICE_LIT("GET"),
                                      .path = path,
                                      .accept_encoding = field,
                                      .if_none_match = field,
                                      .accept = field};
    struct console_response response = {0};
    if (console_serve(&request, &response))
        ASSERT(response.status >= 200 && response.fields_n <= CONSOLE_FIELDS_MAX);
    bytes_free(&response.body);
}

static void note_password(void *is_right, bool right, const struct caller *claimed)
{
    (void)claimed;
    *(bool *)is_right = right;
}

/* On a node of writ dev, the field must have the claimed user, and only one password is right. */
static void check_password(struct slice field)
{
    static struct development development;
    static struct catalogue *catalogue;
    static uv_loop_t loop;
    if (!catalogue) {
        ASSERT(catalogue_open(&catalogue, NULL) == 0 && uv_loop_init(&loop) == 0);
        development_init(&development, GOVERNANCE_OFF, false);
        catalogue_set_development(catalogue, &development);
    }
    const struct view *v = catalogue_view(catalogue);
    struct passwords *passwords = passwords_new();
    struct caller claimed = {0};
    struct bytes pair = {0};
    bool is_right = false;
    if (passwords_check(passwords, &loop, v, field, &claimed, note_password, &is_right) !=
        PASSWORD_ABSENT) {
        uv_run(&loop, UV_RUN_DEFAULT);
        struct slice user = caller_principal(&claimed);
        ASSERT(base64_get(slice_from(field, strlen("Basic ")), &pair));
        ASSERT(slice_starts(bytes_slice(&pair), user) && pair.p[user.n] == ':');
        /* HMAC pads its key with zero bytes, so trailing ones make no difference. */
        const char *password = bytes_cstr(&pair) + user.n + 1;
        ASSERT(!is_right || strcmp(password, DEVELOPMENT_PASSWORD) == 0);
    }
    bytes_free(&pair);
    passwords_free(passwords);
    view_unref(v);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice in = slice_of(data, size);
    check_target(in);
    check_forwarded_for(in);
    check_password(in);
    check_console(SLICE_LIT("/"), in);
    check_console(SLICE_LIT("/console/"), in);
    check_console(in, SLICE_LIT("gzip"));
    return 0;
}
