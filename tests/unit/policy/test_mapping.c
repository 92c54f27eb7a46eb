/* Names of certificates. The cases with a rule are those of Kafka's own documentation and tests. */
#include "policy/access/mapping.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static void check(const char *rules, const char *subject, const char *want)
{
    struct mapping *m;
    struct err err;
    char got[MAPPING_NAME_MAX + 1];
    if (mapping_new(&m, slice_str(rules), &err))
        fail_msg("%s: %s", rules, err.msg);
    int rc = mapping_apply(m, slice_str(subject), got, &err);
    if (want)
        assert_string_equal(rc ? err.msg : got, want);
    else
        assert_int_equal(rc, ERR_DENIED);
    mapping_free(m);
}

static void test_rules(void **state)
{
    (void)state;
    static const char rules[] =
        "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, "
        "RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L, "
        "RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U, DEFAULT";
    check(rules, "CN=Duke,OU=ServiceUsers,O=Org,C=US", "duke");
    check(rules, "CN=duke,OU=SME,O=mycp,L=Fulton,ST=MD,C=US", "duke@sme");
    check(rules, "cn=duke,OU=JavaSoft", "DUKE");
    check(rules, "OU=JavaSoft,O=Sun Microsystems", "OU=JavaSoft,O=Sun Microsystems");
    check("DEFAULT", "CN=a", "CN=a");
    check("RULE:^CN=(.*?),.*$/$1/", "CN=alice,O=x", "alice");
    check("RULE:^CN=(.*)$/$2-\\$1/", "CN=alice", "$2-$1"); /* no such group; an escaped sign */
    check("RULE:^CN=a\\/b$/c\\/d/", "CN=a/b", "c/d");
}

static void test_no_name(void **state)
{
    (void)state;
    char longest[MAPPING_NAME_MAX + 8] = "CN=";
    check("RULE:^CN=(.*?),.*$/$1/", "O=x", NULL);
    check("RULE:^CN=(.*)$/$1/", "CN=", NULL);
    check("RULE:^CN=(.*)$/$1/", "CN=*", NULL);
    check("RULE:^CN=(.*)$/$1/", "CN=team:shop", NULL);
    check("RULE:^CN=((.|\\n)*)$/$1/", "CN=a\nb", NULL);
    memset(longest + 3, 'x', MAPPING_NAME_MAX);
    check("RULE:^CN=(.*)$/$1/", longest, longest + 3);
    longest[3 + MAPPING_NAME_MAX] = 'x';
    check("RULE:^CN=(.*)$/$1/", longest, NULL);
    check("RULE:^(x+x+)+y$/$1/, DEFAULT", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxyx", NULL);
}

static void test_empty_subject(void **state)
{
    (void)state;
    struct mapping *m;
    struct err err;
    char got[MAPPING_NAME_MAX + 1];
    assert_int_equal(mapping_new(&m, SLICE_LIT("RULE:^(.*)$/nobody$1/"), &err), 0);
    assert_int_equal(mapping_apply(m, SLICE_NULL, got, &err), 0);
    assert_string_equal(got, "nobody");
    mapping_free(m);
}

static void test_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {"",          "RULE",       "RULE:a",      "RULE:a/b",
                                      "RULE:(/a/", "RULE:a/b/X", "RULE:a/b/LU", "DEFAULT DEFAULT",
                                      "DEFAULT,",  "default"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct mapping *m;
        struct err err;
        if (mapping_new(&m, slice_str(bad[i]), &err) != ERR_INVALID)
            fail_msg("\"%s\" was taken", bad[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rules),
        cmocka_unit_test(test_no_name),
        cmocka_unit_test(test_empty_subject),
        cmocka_unit_test(test_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
