/* Named contexts, the order of the settings, and the other spellings of commands. */
#include "cli/command_words.h"
#include "cli/context.h"
#include "cli_help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

enum { TEST_WORDS_MAX = 16 };

static int with_two_contexts(void **state)
{
    (void)state;
    help_folder_enter();
    assert_int_equal(unsetenv("WRIT_CA"), 0);
    help_file("t", "prod-token\n");
    help_file("ca", "authority");
    help_file("p", "secret\n");
    help_expect("context add prod --server https://a:1,b:1 --token-file t --ca ca", 0, "Stored",
                "");
    help_expect("context add dev --server d:1 --user ann --password-file p", 0, "Stored", "");
    return 0;
}

static int without_contexts(void **state)
{
    (void)state;
    help_folder_leave();
    return 0;
}

static size_t split_words(char *line, char *word[TEST_WORDS_MAX])
{
    size_t n = 0;
    char *save = NULL;
    for (char *w = strtok_r(line, " ", &save); w != NULL; w = strtok_r(NULL, " ", &save))
        word[n++] = w;
    return n;
}

/* `expected` is "HOST<SOURCE TOKEN<SOURCE AUTHORITY'S SOURCE". No node is contacted. */
static void expect_target(const char *options, const char *expected)
{
    static struct client_target t;
    struct cli c = {.command = command_by_path("whoami")};
    struct context_sources from;
    struct bytes found = {0};
    char line[200], *word[TEST_WORDS_MAX];
    (void)snprintf(line, sizeof line, "%s", options);
    memset(&t, 0, sizeof t);
    assert_int_equal(cli_parse(&c, (int)split_words(line, word), word), 0);
    assert_int_equal(context_find(&c, &t, &from), 0);
    const char *file = strrchr(from.server, '/'), *token_file = strrchr(from.token, '/');
    bytes_printf(&found, "%s<%s %s<%s %s", t.host, file != NULL ? file + 1 : from.server, t.token,
                 token_file != NULL ? token_file + 1 : from.token, from.authority);
    assert_string_equal(bytes_cstr(&found), expected);
    bytes_free(&found);
}

static void test_the_file_applies_until_a_context_is_chosen(void **state)
{
    (void)state;
    expect_target("", "127.0.0.1<default < ");
    help_file(".config/writ/context.json", "{\"server\":\"old:1\",\"token\":\"old-token\"}");
    expect_target("", "old<context.json old-token<context.json ");
    help_expect("context", 0, "context.json applies until", "");
    help_expect("context use dev", 0, "Switched to the context dev", "");
    expect_target("", "d<context dev ann:secret<context dev ");
    help_expect("context prod", 0, "Switched to the context prod", "");
    expect_target("", "a<context prod prod-token<context prod context prod");
    expect_target("--context dev", "d<context dev ann:secret<context dev ");
    help_expect("context use none", 2, "", "no context \"none\"");
    help_expect("context -o json", 0, "\"current\":\"prod\"", "");
    help_expect("context delete prod", 0, "No context is chosen", "");
    assert_int_equal(access(".config/writ/contexts/prod", F_OK), -1);
    expect_target("", "old<context.json old-token<context.json ");
}

static void test_a_credential_goes_only_to_its_servers(void **state)
{
    (void)state;
    help_file(".config/writ/context.json", "{\"token\":\"for-any-server\"}");
    help_expect("context use prod", 0, "", "");
    expect_target("--server https://b:1", "b<--server prod-token<context prod context prod");
    expect_target("--server http://a:1", "a<--server < ");
    expect_target("--server https://a:2", "a<--server < ");
    expect_target("--server https://a:1,c:1", "a<--server < ");
    expect_target("--server d:1", "d<--server < ");
    help_expect("context add prod --server e:1", 1, "", "--replace");
    help_expect("context add prod --server e:1 --replace", 0, "", "");
    expect_target("", "e<context prod < ");
    assert_int_equal(access(".config/writ/contexts/prod/token", F_OK), -1);
}

static void test_options_and_variables_take_precedence(void **state)
{
    (void)state;
    assert_int_equal(setenv("WRIT_TOKEN", "mine", 1), 0);
    help_expect("context use prod", 0, "", "WRIT_TOKEN takes precedence");
    expect_target("--ca x", "a<context prod mine<WRIT_TOKEN --ca");
    help_expect("whoami --context dev", 2, "", "WRIT_TOKEN may belong to another cluster");
    expect_target("--context dev --token-file t", "d<context dev prod-token<--token-file ");
    help_expect("context add bare --server n:1", 0, "", "WRIT_TOKEN is not stored");
    expect_target("--context bare", "n<context bare mine<WRIT_TOKEN ");
    assert_int_equal(setenv("WRIT_SERVER", "v:1", 1), 0);
    expect_target("", "v<WRIT_SERVER mine<WRIT_TOKEN ");
    expect_target("--server w:1 --token-file t", "w<--server prod-token<--token-file ");
    help_expect("context", 0, "WRIT_SERVER takes precedence over the context prod", "");
    help_expect("delete topic a --context dev", 2, "", "WRIT_SERVER takes precedence");
    help_expect("context add same", 0, "", "");
    help_expect("context add other --server o:1", 0, "", "WRIT_TOKEN is not stored");
    help_file(".config/writ/contexts/prod/context.json", "{");
    expect_target("", "v<WRIT_SERVER mine<WRIT_TOKEN ");
    assert_int_equal(unsetenv("WRIT_SERVER") + unsetenv("WRIT_TOKEN"), 0);
    help_expect("whoami", 2, "", "is damaged");
    expect_target("--context same", "v<context same mine<context same ");
    expect_target("--context other", "o<context other < ");
}

static void test_secrets_are_private_copies(void **state)
{
    struct stat st;
    (void)state;
    assert_int_equal(stat(".config/writ/contexts/prod", &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
    assert_int_equal(stat(".config/writ/contexts/prod/token", &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    help_expect("context add renewed --server r:1 --token-file t --no-copy", 0, "", "");
    help_file("t", "next");
    expect_target("--context prod", "a<context prod prod-token<context prod context prod");
    expect_target("--context renewed", "r<context renewed next<context renewed ");
    help_expect("context add ../x --server a:1", 2, "", "begins with a letter");
    help_expect("context remove ..", 2, "", "no context");
    help_expect("context add x", 2, "", "--server URL or --data DIR");
    help_expect("context add x --server a:1 --user u", 2, "", "together");
    help_expect("context add x --server a:1 --ca none", 2, "", "none: No such file");
    assert_false(context_store_has("x"));
}

static void test_kinds_and_verbs_in_either_order(void **state)
{
    static const char *const cases[][2] = {
        {"topic describe a", "describe|topic|2"},
        {"topic delete a", "delete|topic|2"},
        {"group list", "get|group|2"},
        {"list policies", "get|policies|2"},
        {"list topics", "topic list||2"},
        {"teams ls", "get|teams|2"},
        {"rm webhook a", "delete|webhook|2"},
        {"topic get a", "get|topic|2"},
        {"get users", "user list||2"},
        {"delete user a", "user remove||2"},
        {"get change 3", "change show||2"},
        {"describe proposal 3", "proposal show||2"},
        {"drain node 3", "node drain||2"},
        {"token rotate", "rotate token||2"},
        {"status link", "link status||2"},
        {"status access", "access status||2"},
        {"topic read a", "read||2"},
        {"list erasures", "erase list||2"},
        {"use context a", "context use||2"},
        {"context a", "context||1"},
        {"token delete a", "||1"},
        {"topic create a", "||1"},
        /* These had a meaning before. */
        {"get topics", "get||1"},
        {"delete node 3", "delete||1"},
        {"erase describe", "erase||1"},
        {"read topic", "read||1"},
        {"send list", "send||1"},
        {"flows topic", "flows||1"},
        {"trace status", "trace||1"},
        {"describe topic list", "describe||1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char line[64], found[64], *word[TEST_WORDS_MAX];
        (void)snprintf(line, sizeof line, "%s", cases[i][0]);
        struct command_match m = command_match(word, split_words(line, word));
        (void)snprintf(found, sizeof found, "%s|%s|%d", m.command != NULL ? m.command->path : "",
                       m.kind != NULL ? m.kind : "", m.words);
        if (strcmp(found, cases[i][1]) != 0)
            fail_msg("%s: %s", cases[i][0], found);
    }
    help_expect("--help", 0, "[options]\n\nStart here:\n  dev ", "");
    help_expect("topic describe --help", 0, "Usage: writ describe KIND NAME", "");
    help_expect("team --help", 0, "writ team delete NAME", "");
    help_expect("group", 2, "", "writ group list");
}

int main(void)
{
#define WITH_CONTEXTS(f) cmocka_unit_test_setup_teardown(f, with_two_contexts, without_contexts)
    const struct CMUnitTest tests[] = {
        WITH_CONTEXTS(test_the_file_applies_until_a_context_is_chosen),
        WITH_CONTEXTS(test_a_credential_goes_only_to_its_servers),
        WITH_CONTEXTS(test_options_and_variables_take_precedence),
        WITH_CONTEXTS(test_secrets_are_private_copies),
        WITH_CONTEXTS(test_kinds_and_verbs_in_either_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
