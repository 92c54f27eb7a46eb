/* Kafka's ACL requests: created, found by filters, deleted; what stands in other documents stays.
 */
#include "access/acl.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct wire_create_acls_request_creation acl(int8_t resource, const char *name,
                                                    int8_t pattern, const char *who, int8_t op)
{
    return (struct wire_create_acls_request_creation){.resource_type = resource,
                                                      .resource_name = slice_str(name),
                                                      .resource_pattern_type = pattern,
                                                      .principal = slice_str(who),
                                                      .host = SLICE_LIT("*"),
                                                      .operation = op,
                                                      .permission_type = ACL_ALLOW};
}

static struct wire_create_acls_response *
create(struct world *w, uint64_t c, struct wire_create_acls_request_creation *list, int32_t n)
{
    struct wire_create_acls_request req = {.creations = list, .creations_n = n};
    struct wire_create_acls_response *r = world_call(w, c, WIRE_CREATE_ACLS, 3, &req);
    assert_int_equal(r->results_n, n);
    return r;
}

/* "2/3:t User:a 3;" of each that a filter finds. */
static void finds(struct world *w, uint64_t c, const char *name, int8_t pattern, const char *wanted)
{
    struct wire_describe_acls_request req = {.resource_type_filter = ACL_ANY,
                                             .resource_name_filter = slice_str(name),
                                             .pattern_type_filter = pattern,
                                             .operation = ACL_ANY,
                                             .permission_type = ACL_ANY};
    struct wire_describe_acls_response *r = world_call(w, c, WIRE_DESCRIBE_ACLS, 3, &req);
    struct bytes text = {0};
    assert_int_equal(r->error_code, 0);
    for (int32_t i = 0; i < r->resources_n; i++)
        for (int32_t k = 0; k < r->resources[i].acls_n; k++)
            bytes_printf(&text, "%d/%d:%.*s %.*s %d;", r->resources[i].resource_type,
                         r->resources[i].pattern_type, SLICE_FMT(r->resources[i].resource_name),
                         SLICE_FMT(r->resources[i].acls[k].principal),
                         r->resources[i].acls[k].operation);
    assert_string_equal(text.n ? bytes_cstr(&text) : "", wanted);
    bytes_free(&text);
}

static void test_acls(void **state)
{
    (void)state;
    struct world *w = world_new(&(struct world_options){.seed = 4, .governance_off = true});
    uint64_t c = world_connect(w);
    struct wire_create_acls_request_creation list[] = {
        acl(ACCESS_TOPIC, "shop.", ACL_PATTERN_PREFIXED, "User:a", ACCESS_READ),
        acl(ACCESS_TOPIC, "shop.x", ACL_PATTERN_LITERAL, "User:b", ACCESS_WRITE),
        acl(ACCESS_TOPIC, "shop.x", ACL_PATTERN_LITERAL, "User:b", ACCESS_WRITE), /* twice */
        acl(ACCESS_GROUP, "*", ACL_PATTERN_LITERAL, "User:*", ACCESS_READ),
        acl(ACCESS_TOPIC, "x", ACL_PATTERN_LITERAL, "Role:b", ACCESS_READ),
    };
    finds(w, c, NULL, ACL_ANY, "");
    struct wire_create_acls_response *made = create(w, c, list, 5);
    for (int i = 0; i < 5; i++)
        assert_int_equal(made->results[i].error_code, i == 4 ? WIRE_E_INVALID_REQUEST : 0);
    create(w, c, list, 1); /* it is there */
    finds(w, c, NULL, ACL_ANY, "2/3:shop.x User:b 4;2/4:shop. User:a 3;3/3:* User:* 3;");
    finds(w, c, "shop.x", ACL_PATTERN_LITERAL, "2/3:shop.x User:b 4;");
    finds(w, c, "shop.x", ACL_PATTERN_MATCH,
          "2/3:shop.x User:b 4;2/4:shop. User:a 3;3/3:* User:* 3;");
    finds(w, c, "shop.y", ACL_PATTERN_MATCH, "2/4:shop. User:a 3;3/3:* User:* 3;");

    struct wire_delete_acls_request_filter filter[] = {
        {.resource_type_filter = ACCESS_TOPIC,
         .pattern_type_filter = ACL_ANY,
         .operation = ACL_ANY,
         .permission_type = ACL_ANY,
         .principal_filter = SLICE_LIT("User:a")},
        {.resource_type_filter = ACCESS_TOPIC}, /* no operation */
    };
    struct wire_delete_acls_request del = {.filters = filter, .filters_n = 2};
    struct wire_delete_acls_response *gone = world_call(w, c, WIRE_DELETE_ACLS, 3, &del);
    assert_int_equal(gone->filter_results[0].error_code, 0);
    assert_int_equal(gone->filter_results[0].matching_acls_n, 1);
    assert_int_equal(gone->filter_results[0].matching_acls[0].error_code, 0);
    assert_int_equal(gone->filter_results[1].error_code, WIRE_E_INVALID_REQUEST);
    finds(w, c, NULL, ACL_ANY, "2/3:shop.x User:b 4;3/3:* User:* 3;");
    world_free(w);
}

/* As a member of some team: it gives rights over its topics, and is no administrator. */
static bool is_member(const struct access_question *q)
{
    return q->need.resource != ACCESS_POLICY;
}

static bool says(struct slice message, const char *words)
{
    return message.n && memmem(message.p, message.n, words, strlen(words));
}

static void test_members_give_what_is_theirs(void **state)
{
    (void)state;
    struct world *w =
        world_new(&(struct world_options){.seed = 5, .governance_off = true, .access = is_member});
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "bank", 1);
    struct wire_create_acls_request_creation list[] = {
        acl(ACCESS_CLUSTER, ACL_CLUSTER_NAME, ACL_PATTERN_LITERAL, "User:eve", ACL_OPERATION_ALL),
        acl(ACCESS_TOPIC, "bank", ACL_PATTERN_LITERAL, "User:eve", ACCESS_READ),
        acl(ACCESS_GROUP, "*", ACL_PATTERN_LITERAL, "User:eve", ACCESS_READ)};
    for (int i = 0; i < 3; i++) {
        const struct wire_create_acls_response_result *o = create(w, c, &list[i], 1)->results;
        assert_int_equal(o->error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
        assert_true(says(o->error_message, i ? "needs approval" : "only an administrator"));
    }
    finds(w, c, NULL, ACL_ANY, "");
    world_apply(w, "[{\"kind\":\"Grant\",\"name\":\"acl.x\",\"principals\":[\"eve\"],"
                   "\"operations\":[\"read\"],\"topics\":[\"bank\"]}]");
    struct wire_delete_acls_request_filter all = {.resource_type_filter = ACL_ANY,
                                                  .pattern_type_filter = ACL_ANY,
                                                  .operation = ACL_ANY,
                                                  .permission_type = ACL_ANY};
    struct wire_delete_acls_request del = {.filters = &all, .filters_n = 1};
    struct wire_delete_acls_response *kept = world_call(w, c, WIRE_DELETE_ACLS, 3, &del);
    assert_int_equal(kept->filter_results[0].error_code, WIRE_E_CLUSTER_AUTHORIZATION_FAILED);
    assert_true(says(kept->filter_results[0].error_message, "only their owners"));
    finds(w, c, NULL, ACL_ANY, "2/3:bank User:eve 3;");
    world_free(w);
}

static void test_a_deletion_beyond_the_limit_says_so(void **state)
{
    enum { MOST = 1000 };
    static struct wire_create_acls_request_creation list[MOST + 1];
    static char name[MOST + 1][16];
    (void)state;
    struct world *w =
        world_new(&(struct world_options){.seed = 4, .governance_off = true, .unchecked = true});
    uint64_t c = world_connect(w);
    for (int i = 0; i <= MOST; i++) {
        (void)snprintf(name[i], sizeof name[i], "t%d", i);
        list[i] = acl(2, name[i], 3, "User:a", 3);
    }
    assert_int_equal(create(w, c, list, MOST)->results[0].error_code, 0);
    assert_int_equal(create(w, c, list + MOST, 1)->results[0].error_code, 0);
    struct wire_delete_acls_request_filter all = {.resource_type_filter = ACL_ANY,
                                                  .pattern_type_filter = ACL_ANY,
                                                  .operation = ACL_ANY,
                                                  .permission_type = ACL_ANY};
    struct wire_delete_acls_request req = {.filters = &all, .filters_n = 1};
    struct wire_delete_acls_response *r = world_call(w, c, WIRE_DELETE_ACLS, 3, &req);
    assert_int_equal(r->filter_results[0].matching_acls_n, MOST + 1);
    assert_true(says(r->filter_results[0].matching_acls[MOST].error_message, "at most 1000 ACLs"));
    (void)world_call(w, c, WIRE_DELETE_ACLS, 3, &req);
    finds(w, c, NULL, ACL_ANY, "");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_acls),
                                       cmocka_unit_test(test_a_deletion_beyond_the_limit_says_so),
                                       cmocka_unit_test(test_members_give_what_is_theirs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
