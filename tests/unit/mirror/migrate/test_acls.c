/* Imported ACLs never permit more than they did at the source. */
#include "mirror/migrate/acls.h"

#include "mirror/migrate/denials.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct acl on_topic(int8_t permission, const char *principal, int8_t operation,
                           const char *prefix)
{
    return (struct acl){ACCESS_TOPIC,      ACL_PATTERN_PREFIXED, operation,     permission,
                        slice_str(prefix), slice_str(principal), SLICE_LIT("*")};
}

/* How many Grants come of this ACL and one that lets alice read the topics with the prefix shop. */
static size_t grants_with(struct acl other)
{
    const struct acl both[] = {on_topic(ACL_ALLOW, "User:alice", ACCESS_READ, "shop"), other};
    struct wire_describe_acls_response_acl entry[2];
    struct wire_describe_acls_response_resource resource[2];
    for (size_t i = 0; i < 2; i++) {
        const struct acl *a = &both[i];
        entry[i] = (struct wire_describe_acls_response_acl){a->principal, a->host, a->operation,
                                                            a->permission};
        resource[i] = (struct wire_describe_acls_response_resource){a->resource, a->name,
                                                                    a->pattern, &entry[i], 1};
    }
    struct wire_describe_acls_response response = {.resources = resource, .resources_n = 2};
    struct arena arena = {0};
    struct findings findings = {.arena = &arena, .per_code_max = 1};
    struct converted_acl *out;
    size_t n = mirror_convert_acls(&response, &findings, &out);
    assert_int_equal(findings.groups_n, n < 2);
    findings_free(&findings);
    arena_free(&arena);
    return n;
}

static void test_wider_allows_are_left_out(void **state)
{
    (void)state;
    struct acl acl = on_topic(ACL_ALLOW, "User:*", ACL_OPERATION_ALL, "a");
    assert_int_equal(grants_with(acl), 2);
    acl.host = SLICE_LIT("192.0.2.0/24");
    assert_int_equal(grants_with(acl), 1);
    const char *const hosts[] = {"192.0.2.1", "2001:db8:0:0:0:0:0:1", "2001:db8::1",
                                 "::ffff:192.0.2.1", "0:0:0:0:0:ffff:c000:201"};
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        acl.host = slice_str(hosts[i]);
        assert_int_equal(grants_with(acl), i < 2 ? 2 : 1);
    }
    assert_int_equal(grants_with(on_topic(ACL_ALLOW, "User:anonymous", ACCESS_READ, "a")), 1);
    assert_int_equal(grants_with(on_topic(ACL_ALLOW, "Team:shop", ACCESS_READ, "a")), 1);
    acl = on_topic(ACL_ALLOW, "User:bob", ACCESS_DESCRIBE, ACL_CLUSTER_NAME);
    acl.resource = ACCESS_CLUSTER;
    acl.pattern = ACL_PATTERN_LITERAL;
    assert_int_equal(grants_with(acl), 2);
    acl.operation = ACCESS_ALTER;
    assert_int_equal(grants_with(acl), 1);
    acl.permission = ACL_DENY;
    assert_int_equal(grants_with(acl), 2);
}

static void test_a_lost_deny_takes_its_allows_along(void **state)
{
    (void)state;
    assert_int_equal(grants_with(on_topic(ACL_DENY, "User:alice", ACCESS_READ, "shop.pay")), 2);
    assert_int_equal(grants_with(on_topic(ACL_DENY, "Group:x", ACCESS_READ, "shop.pay")), 0);
    assert_int_equal(grants_with(on_topic(ACL_DENY, "Group:x", ACCESS_DESCRIBE, "s")), 0);
    assert_int_equal(grants_with(on_topic(ACL_DENY, "Group:x", ACCESS_WRITE, "shop")), 1);
    assert_int_equal(grants_with(on_topic(ACL_DENY, "Group:x", ACCESS_READ, "bank")), 1);
    assert_int_equal(grants_with(on_topic(ACL_DENY, "User:anonymous", ACCESS_READ, "shop")), 1);
}

static void test_the_denials_of_a_link_are_not_imported(void **state)
{
    (void)state;
    struct wire_describe_acls_response_acl entry[] = {
        {SLICE_LIT(DENIAL_EVERYONE), SLICE_LIT("*"), ACCESS_WRITE, ACL_DENY},
        {SLICE_LIT(DENIAL_EVERYONE), SLICE_LIT("*"), ACCESS_READ, ACL_DENY},
        {SLICE_LIT(DENIAL_MARKER), SLICE_LIT("*"), ACCESS_WRITE, ACL_DENY}};
    struct wire_describe_acls_response_resource on = {ACCESS_TOPIC, SLICE_LIT("shop"),
                                                      ACL_PATTERN_LITERAL, entry, 3};
    struct wire_describe_acls_response response = {.resources = &on, .resources_n = 1};
    struct arena arena = {0};
    struct findings findings = {.arena = &arena, .per_code_max = 1};
    struct converted_acl *out;
    assert_int_equal(mirror_convert_acls(&response, &findings, &out), 1);
    assert_int_equal(out->acl.operation, ACCESS_READ);
    on.acls_n = 2; /* without the marker, the denial is an administrator's */
    assert_int_equal(mirror_convert_acls(&response, &findings, &out), 2);
    findings_free(&findings);
    arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_wider_allows_are_left_out),
        cmocka_unit_test(test_a_lost_deny_takes_its_allows_along),
        cmocka_unit_test(test_the_denials_of_a_link_are_not_imported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
