/* Rights: what each route declares is asked of one function, and whom that refuses changes nothing.
 * The cases are the route table itself. */
#include "api/internal.h"
#include "catalogue/catalogue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>

/* What the deciding function was asked last, and which one thing it refuses. */
static struct {
    struct access_need need, refused;
    char name[64];
    unsigned asked;
    bool all;
} seen;

static bool decide(const struct access_question *q)
{
    seen.asked++;
    seen.need = q->need;
    snprintf(seen.name, sizeof seen.name, "%.*s", (int)q->name.n,
             q->name.n ? (const char *)q->name.p : "");
    return !seen.all && (q->need.operation != seen.refused.operation ||
                         q->need.resource != seen.refused.resource);
}

/* The route's path with a word for each parameter: "n0", then "1". */
static void fill(const char *pattern, char *path, size_t room)
{
    size_t n = 0;
    unsigned params = 0;
    for (const char *p = pattern; *p && n + 3 < room; p++) {
        if (*p != '{') {
            path[n++] = *p;
            continue;
        }
        n += (size_t)snprintf(path + n, room - n, "%s", params++ ? "1" : "n0");
        p = strchr(p, '}');
    }
    path[n] = 0;
}

static void call(const char *method, const char *path, const char *body, struct api_outcome *out)
{
    struct api_config config = {.node_id = 1, .allows = decide};
    struct api *api = api_new(&config);
    struct catalogue *catalogue;
    assert_int_equal(catalogue_open(&catalogue, NULL), 0);
    const struct view *view = catalogue_view(catalogue);
    struct api_call c = {.method = slice_str(method),
                         .path = slice_str(path),
                         .body = slice_str(body),
                         .controller = 1};
    seen.asked = 0;
    api_call(api, view, &c, out);
    api_free(api);
    view_unref(view);
    catalogue_close(catalogue);
}

static void assert_denied(struct api_outcome *out)
{
    assert_int_equal(out->next, API_ANSWERED); /* nobody was asked to do anything */
    assert_null(out->pending);
    assert_null(out->request);
    assert_int_equal(out->response.status, 403);
    assert_non_null(strstr(bytes_cstr(&out->response.body), "\"code\":\"access.denied\""));
    api_response_free(&out->response);
}

static void test_every_route(void **state)
{
    size_t n;
    const struct api_route *route = api_routes(&n);
    (void)state;
    assert_true(n > 50);
    seen.all = true;
    for (size_t i = 0; i < n; i++) {
        struct api_outcome out;
        char path[128];
        fill(route[i].path, path, sizeof path);
        call(route[i].method, path, "{}", &out);
        assert_denied(&out);
        assert_int_equal(seen.asked, 1);
        assert_int_equal(seen.need.operation, route[i].need.operation);
        assert_int_equal(seen.need.resource, route[i].need.resource);
        const char *name = route[i].need.resource == ACCESS_SUBJECT ? "{subject}" : "{";
        bool named = strstr(route[i].path, name) && route[i].need.resource != ACCESS_CLUSTER &&
                     !route[i].all_names;
        assert_string_equal(seen.name, named ? "n0" : "");
        /* What changes something needs more than to look at it. */
        bool reads = !strcmp(route[i].method, "GET");
        bool signs_out = !strcmp(route[i].path, "/v1/session");
        if (!signs_out && (!strcmp(route[i].method, "PUT") || !strcmp(route[i].method, "DELETE")))
            assert_int_not_equal(route[i].need.operation, ACCESS_DESCRIBE);
        /* Some responses have secrets, and others name any topic or group. */
        bool privileged = route[i].handle == api_export_users ||
                          !strcmp(route[i].path, "/v1/restore/catalogue") ||
                          !strcmp(route[i].path, "/v1/erasures/export") ||
                          !strcmp(route[i].path, "/v1/backups/erasures") ||
                          !strcmp(route[i].path, "/v1/webhooks/{name}/secret") ||
                          !strcmp(route[i].path, "/v1/links/{name}/acls") ||
                          !strcmp(route[i].path, "/v1/links/{name}/histories") ||
                          !strcmp(route[i].path, "/v1/topics/{name}/redrive-state") ||
                          !strcmp(route[i].path, "/v1/unused") ||
                          !strcmp(route[i].path, "/v1/damage");
        if (reads && privileged)
            assert_int_equal(route[i].need.operation, ACCESS_ALTER);
        else if (!strcmp(route[i].path, "/v1/topics/{name}/statement")) /* it has a record */
            assert_int_equal(route[i].need.operation, ACCESS_READ);
        else if (reads)
            assert_int_equal(route[i].need.operation, ACCESS_DESCRIBE);
    }
    seen.all = false;
}

/* The name that counts is the one that the handler acts on. */
static void test_group_name(void **state)
{
    struct api *api;
    struct view view = {.version = 1};
    struct api_config config = {.node_id = 1, .allows = decide};
    (void)state;
    seen.all = true;
    api = api_new(&config);
    static const char *const asked[][2] = {{"", "n0"}, {"group=other", "other"}};
    for (size_t i = 0; i < 2; i++) {
        struct api_outcome out;
        struct api_call c = {.method = SLICE_LIT("DELETE"),
                             .path = SLICE_LIT("/v1/groups/n%30"),
                             .query = slice_str(asked[i][0])};
        api_call(api, &view, &c, &out);
        assert_denied(&out);
        assert_string_equal(seen.name, asked[i][1]);
    }
    api_free(api);
    seen.all = false;
}

/* A set of documents needs what each of them would need alone. */
static void test_documents(void **state)
{
    static const char set[] = "{\"documents\":[{\"kind\":\"Team\",\"name\":\"a\",\"contact\":"
                              "\"a@example.com\"}],\"prune\":true,\"scope\":\"a\"}";
    struct api_outcome out;
    (void)state;
    seen.refused = (struct access_need){ACCESS_ALTER, ACCESS_TEAM};
    call("POST", "/v1/apply", set, &out);
    assert_denied(&out);
    assert_string_equal(seen.name, "a");
    seen.refused = (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}; /* not in the set */
    call("POST", "/v1/apply", set, &out);
    assert_int_equal(out.next, API_CATALOGUE);
    request_free(out.request);
    api_pending_free(out.pending);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_route),
        cmocka_unit_test(test_group_name),
        cmocka_unit_test(test_documents),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
