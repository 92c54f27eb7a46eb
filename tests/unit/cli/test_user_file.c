/* The formats of writ user import. */
#include "catalogue/limits.h"
#include "cli/access/access.h"
#include "cli/access/user_file.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

_Static_assert((int)USER_IMPORT_CREDENTIALS_MAX == (int)CATALOGUE_CREDENTIALS_MAX,
               "a dry run applies the catalogue's limit");

/* For the password "pencil" and the salt "salt", computed with Python's hashlib. */
#define SALTED     "CZdWTykpIycTEmmAN7awoGqL5/vZEkgIR8WhrOS40cc="
#define STORED     "u+iLs9qG4xpz8n4iBFJlze/fVOjP2jhqQIXx/NAiFSQ="
#define SERVER     "elQh4wT48epeZpwXBxlihIdim+BEkjp3sUAFd/ICyyI="
#define STORED_HEX "bbe88bb3da86e31a73f27e22045265cdefdf54e8cfda386a4085f1fcd0221524"
#define SERVER_HEX "7a5421e304f8f1ea5e669c170719628487629be044923a77b1400577f202cb22"
#define PAIRS      "salt=c2FsdA==,stored_key=" STORED ",server_key=" SERVER ",iterations=4096"
#define SHELL                                                                                      \
    "ScramCredentialData(salt=73616c74, storedKey=" STORED_HEX ", serverKey=" SERVER_HEX           \
    ", iterations=4096)"
#define RECORD(name, salt)                                                                         \
    "| offset: 5 payload: "                                                                        \
    "{\"type\":\"USER_SCRAM_CREDENTIAL_RECORD\",\"version\":0,\"data\":{\"name\":\"" name          \
    "\",\"mechanism\":1,\"salt\":\"" salt "\",\"storedKey\":\"" STORED                             \
    "\",\"serverKey\":\"" SERVER "\",\"iterations\":4096}}\n"
#define REMOVAL(name)                                                                              \
    "| offset: 6 payload: "                                                                        \
    "{\"type\":\"REMOVE_USER_SCRAM_CREDENTIAL_RECORD\",\"data\":{\"name\":\"" name                 \
    "\",\"mechanism\":1}}\n"

static bool has_password(const struct user_credential *c, const char *password)
{
    return c->is_set && (c->password.n > 0 ? slice_eq_str(c->password, password)
                                           : scram_password_is(&c->keys, slice_str(password)));
}

static void test_each_format_gives_the_password(void **state)
{
    static const char *const texts[] = {
        "name,password\r\na b,pencil\r\n",
        "User;Password\n\"a b\";\"pencil\"",
        "KafkaServer {\n x.PlainLoginModule required username=\"u\" password=\"user_x=y\"\n"
        " // user_old=\"x\"\n /* user_older=\"x\" */ \"user_a b\" = \"pencil\";\n};\n"
        "Other { x.PlainLoginModule required \\\n 'user_a b'=pencil; };",
        "Server { x.DigestLoginModule required user_super=\"x\"; };\n"
        "KafkaServer { x.PlainLoginModule required password=\";\" \"user_a b\"=pencil; };\n"
        "QuorumServer { x.DigestLoginModule required user_peer=\"x\"; };",
        "# comment\nSCRAM-SHA-256=[name=a b,password=pencil]\n",
        "SCRAM-SHA-256=[name=\"a b\",salt=\"c2FsdA==\",saltedpassword=\"" SALTED "\"]",
        "Warning: --zookeeper is deprecated\nConfigs for user-principal 'quota' are a=1\n"
        "Configs for user-principal 'a b' are x_rate=1,SCRAM-SHA-256=" PAIRS ",y_rate=2\n",
        "a b {\"version\":1,\"config\":{\"SCRAM-SHA-256\":\"" PAIRS "\"}}",
        "/config/users/a%20b {\"config\":{\"SCRAM-SHA-256\":\"" PAIRS "\"}}",
        "a b " SHELL,
        "/image/scram/SCRAM-SHA-256/a b " SHELL,
        "Dumping 0.log\nbaseOffset: 0\n" RECORD("a b", "b2xk") RECORD("a b", "c2FsdA==") REMOVAL(
            "x") "| offset: 7 payload: {\"type\":\"CONFIG_RECORD\",\"v\":\"" REMOVAL("a b")};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct user_list list = {0};
        struct err err;
        if (user_list_read(&list, "f", slice_str(texts[i]), &err) != 0)
            fail_msg("text %zu: %s", i, err.msg);
        assert_int_equal(list.n, 1);
        assert_true(slice_eq_str(list.user[0]->name, "a b"));
        assert_true(has_password(&list.user[0]->credential[SCRAM_SHA_256], "pencil"));
        user_list_free(&list);
    }
}

static void test_a_removed_credential_is_not_imported(void **state)
{
    struct user_list list = {0};
    (void)state;
    assert_int_equal(user_list_read(&list, "f", slice_str(RECORD("a", "c2FsdA==")), NULL), 0);
    assert_int_equal(user_list_read(&list, "g", slice_str(REMOVAL("a")), NULL), 0);
    assert_false(list.user[0]->credential[SCRAM_SHA_256].is_set);
    user_list_free(&list);
}

static void test_errors_name_the_line_and_no_secret(void **state)
{
    static const char *const cases[][2] = {
        {"a,pencil", "f:1: this is no format"},
        {"name,password\na,pencil\na,pencil", "f:3: the user has been given before"},
        {"name,password\na,pencil,b", "f:2: a row must have"},
        {"name,password\nteam:a,pencil", "f:2: a user name"},
        {"PlainLoginModule\nuser_a=\"pencil\\n\"", "f:2: the password is incomplete"},
        {"PlainLoginModule user_a=", "f:1: the password is incomplete"},
        {"SCRAM-SHA-256=[name=a,password=pencil,b]", "f:1: expected"},
        {"SCRAM-SHA-256=[name=a,password=pencil,iterations=0]", "f:1: the number of iterations"},
        {"SCRAM-SHA-512=[name=a," PAIRS "]", "f:1: the salt or a key"},
        {"SCRAM credential configs for user-principal 'a' are SCRAM-SHA-512=iterations=4096",
         "f:1: the credential has neither"},
        {SHELL, "f:1: the line must begin"},
        {"a ScramCredentialData(salt=[redacted], iterations=[redacted])", "f:1: the salt or a key"},
        {"Dumping 0.log\n| payload: {\"type\":\"USER_SCRAM_CREDENTIAL_RECORD\",",
         "f:2: the record is incomplete"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct user_list list = {0};
        struct err err;
        assert_int_equal(user_list_read(&list, "f", slice_str(cases[i][0]), &err), ERR_INVALID);
        if (!slice_starts(slice_str(err.msg), slice_str(cases[i][1])) || strstr(err.msg, "pencil"))
            fail_msg("case %zu: %s", i, err.msg);
        user_list_free(&list);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_format_gives_the_password),
        cmocka_unit_test(test_a_removed_credential_is_not_imported),
        cmocka_unit_test(test_errors_name_the_line_and_no_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
