/* Every route by real rules: who has no grant is refused and nobody is asked to do anything; who
 * has one of what the route declares gets through. The cases are the route table itself. */
#include "access/rules.h"
#include "api/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>

static const struct access_rules *rules;

/* As if whoever calls were no administrator, and access on. */
static bool decide(const struct access_question *q)
{
    struct access_question by_rules = *q;
    by_rules.principal = SLICE_LIT("alice");
    by_rules.root = false;
    by_rules.bounds = NULL;
    by_rules.rules = rules;
    return access_allows(&by_rules);
}

/* A grant of the operation on all there is, of what lies behind it too; 0: of nothing. */
static struct access_rules *rules_for(int operation, const struct api_route *route)
{
    /* A backup is for who runs the cluster: its handler asks for more. */
    enum access_resource resource = route->need.resource;
    bool inner = resource == ACCESS_SECRET || resource == ACCESS_AUDIT ||
                 !strcmp(route->operation, "exportUsers");
    struct access_builder *b = access_begin(NULL);
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct document *d = NULL;
    char json[300];
    if (operation) {
        snprintf(json, sizeof json,
                 "{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"alice\"],\"topics\":[\"*\"],"
                 "\"groups\":[\"*\"],\"cluster\":true,\"operations\":[\"%s\"%s]}",
                 access_operation_name((enum access_operation)operation),
                 inner && operation != ACCESS_ALTER       ? ",\"alter\""
                 : !inner && operation == ACCESS_DESCRIBE ? ",\"describe_configs\""
                                                          : "");
        assert_int_equal(json_parse(&doc, slice_str(json), NULL, NULL), 0);
        d = document_parse(&doc, 0, &errors);
        assert_non_null(d);
        access_add(b, d);
    }
    struct access_rules *made = access_end(b);
    document_free(d);
    json_free(&doc);
    return made;
}

/* The route's path with a word for each parameter. */
static void fill(const char *pattern, char *path, size_t room)
{
    size_t n = 0;
    for (const char *p = pattern; *p && n + 3 < room; p++) {
        if (*p != '{') {
            path[n++] = *p;
            continue;
        }
        n += (size_t)snprintf(path + n, room - n, "1");
        p = strchr(p, '}');
    }
    path[n] = 0;
}

/* Was it refused for lack of rights? A route may need the admin token in addition. */
static bool is_denied(const struct view *view, const struct api_route *route, int operation)
{
    struct access_rules *made = rules_for(operation, route);
    struct api_config config = {.node_id = 1, .allows = decide};
    struct api *api = api_new(&config);
    struct api_outcome out;
    char path[128];
    fill(route->path, path, sizeof path);
    struct api_call c = {.method = slice_str(route->method),
                         .path = slice_str(path),
                         .body = SLICE_LIT("{}"),
                         .controller = 1};
    rules = made;
    api_call(api, view, &c, &out);
    rules = NULL;
    bool denied = out.next == API_ANSWERED && out.response.status == 403 &&
                  strstr(bytes_cstr(&out.response.body), "\"code\":\"access.denied\"") &&
                  !strstr(bytes_cstr(&out.response.body), "only the admin token");
    if (denied)
        assert_true(!out.pending && !out.request);
    api_response_free(&out.response);
    if (out.next == API_CATALOGUE)
        request_free(out.request);
    if (out.pending)
        api_pending_free(out.pending);
    api_free(api);
    access_unref(made);
    return denied;
}

static void test_every_route(void **state)
{
    size_t n;
    const struct api_route *route = api_routes(&n);
    struct catalogue *catalogue;
    (void)state;
    assert_int_equal(catalogue_open(&catalogue, NULL), 0);
    const struct view *view = catalogue_view(catalogue);
    for (size_t i = 0; i < n; i++) {
        if (!is_denied(view, &route[i], 0))
            fail_msg("%s %s does not refuse who has no right", route[i].method, route[i].path);
        if (is_denied(view, &route[i], (int)route[i].need.operation))
            fail_msg("%s %s refuses who has the right", route[i].method, route[i].path);
    }
    view_unref(view);
    catalogue_close(catalogue);
}

/* Nodes belong to no team: the catalogue must not ask an operator for one. */
static void test_operator(void **state)
{
    static const char grant[] = "{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"alice\"],"
                                "\"role\":\"operator\"}";
    struct api_config config = {.node_id = 1, .allows = decide};
    struct api_call c = {
        .method = SLICE_LIT("DELETE"), .path = SLICE_LIT("/v1/restore"), .controller = 1};
    struct document_errors errors = {0};
    struct view view = {.version = 1};
    struct json_doc doc = {0};
    struct api_outcome out;
    (void)state;
    struct access_builder *b = access_begin(NULL);
    assert_int_equal(json_parse(&doc, slice_str(grant), NULL, NULL), 0);
    struct document *d = document_parse(&doc, 0, &errors);
    access_add(b, d);
    struct access_rules *made = access_end(b);
    struct api *api = api_new(&config);
    rules = made;
    api_call(api, &view, &c, &out);
    rules = NULL;
    assert_int_equal(out.next, API_CATALOGUE);
    assert_false(out.request->owner_checked);
    request_free(out.request);
    api_pending_free(out.pending);
    api_free(api);
    access_unref(made);
    document_free(d);
    json_free(&doc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_route),
                                       cmocka_unit_test(test_operator)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
