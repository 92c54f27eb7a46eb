/* The client and the commands against a server that answers what the test tells it. */
#include "apiclient/client.h"
#include "cli/internal.h"
#include "cli/upgrade/waiting.h"
#include "cli_help.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ANSWERS_MAX = 8 };

/* Answers one connection after the other with answer[i], and keeps what it was asked. To the
 * question whether it lives it says so. */
static struct {
    int fd, port;
    pthread_t thread;
    const char *answer[ANSWERS_MAX];
    size_t n;
    char asked[ANSWERS_MAX][8192];
} server;

static size_t body_left(const char *asked)
{
    const char *end = strstr(asked, "\r\n\r\n"), *length = strstr(asked, "Content-Length: ");
    if (end == NULL)
        return 1;
    size_t want = length != NULL ? (size_t)atoi(length + 16) : 0, have = strlen(end + 4);
    return want > have ? want - have : 0;
}

static void *serve(void *arg)
{
    (void)arg;
    for (size_t i = 0; i < server.n;) {
        int fd = accept(server.fd, NULL, NULL);
        char *asked = server.asked[i];
        size_t n = 0;
        while (fd >= 0 && n + 1 < sizeof server.asked[i] && body_left(asked) > 0) {
            ssize_t got = recv(fd, asked + n, sizeof server.asked[i] - 1 - n, 0);
            if (got <= 0)
                break;
            n += (size_t)got;
            asked[n] = '\0';
        }
        if (strncmp(asked, "GET /healthz ", 13) == 0) {
            (void)send(fd, "HTTP/1.1 200 OK\r\n\r\n", 19, MSG_NOSIGNAL);
            memset(asked, 0, n);
        } else {
            (void)send(fd, server.answer[i], strlen(server.answer[i]), MSG_NOSIGNAL);
            i++;
        }
        (void)close(fd);
    }
    return NULL;
}

static void start(size_t n, ...)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t a_n = sizeof a;
    char url[64];
    va_list ap;
    memset(server.asked, 0, sizeof server.asked);
    server.n = n;
    va_start(ap, n);
    for (size_t i = 0; i < n; i++)
        server.answer[i] = va_arg(ap, const char *);
    va_end(ap);
    server.fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(server.fd, (struct sockaddr *)&a, sizeof a), 0);
    assert_int_equal(listen(server.fd, 8), 0);
    assert_int_equal(getsockname(server.fd, (struct sockaddr *)&a, &a_n), 0);
    server.port = ntohs(a.sin_port);
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%d", server.port);
    assert_int_equal(setenv("WRIT_SERVER", url, 1), 0);
    assert_int_equal(pthread_create(&server.thread, NULL, serve, NULL), 0);
}

static void stop(void)
{
    assert_int_equal(pthread_join(server.thread, NULL), 0);
    (void)close(server.fd);
}

/* One call, one answer. */
static void one(const char *answer, const char *words, int rc, const char *out, const char *err)
{
    start(1, answer);
    help_expect(words, rc, out, err);
    stop();
}

/* A whole answer; valid until eight more were made. */
static const char *reply(const char *status, const char *body)
{
    static char text[ANSWERS_MAX][2048];
    static size_t next;
    char *out = text[next++ % ANSWERS_MAX];
    (void)snprintf(out, sizeof text[0], "HTTP/1.1 %s\r\ncontent-length: %zu\r\n\r\n%s", status,
                   strlen(body), body);
    return out;
}

static int enter(void **state)
{
    (void)state;
    help_folder_enter();
    return 0;
}

static int leave(void **state)
{
    (void)state;
    help_folder_leave();
    return 0;
}

#define TEAM                                                                                       \
    "{\"kind\":\"Team\",\"name\":\"orders\",\"version\":9007199254740993,"                         \
    "\"document\":{\"contact\":\"a\\u001b[31m\",\"members\":[\"x\",\"y\"]}}"

static void test_lists(void **state)
{
    (void)state;
    start(2, reply("200 OK", "{\"items\":[" TEAM "],\"next\":\"orders\"}"),
          reply("200 OK", "{\"items\":[],\"next\":null}"));
    help_expect("get teams --prefix a/b", 0, "orders  a\\x1b[31m  x,y", "");
    stop();
    assert_non_null(strstr(server.asked[0], "GET /v1/teams?prefix=a%2Fb HTTP/1.1\r\n"));
    assert_non_null(strstr(server.asked[1], "GET /v1/teams?prefix=a%2Fb&cursor=orders HTTP/1.1"));

    /* For programs the node's own text: no number is rounded. */
    start(3, reply("200 OK", "{\"items\":[" TEAM "],\"next\":\"orders\"}"),
          reply("200 OK", "{\"items\":[],\"next\":null}"),
          reply("403 Forbidden", "{}")); /* to /v1/usage */
    help_expect("get teams -o json", 0, "[" TEAM "]\n", "");
    stop();
    one(reply("200 OK", "{\"items\":[],\"next\":null}"), "get topics", 0, "", "No topics.");
    one(reply("200 OK", "{\"name\":\"a b\" }"), "get team a%2", 0, "a b", "");
    assert_non_null(strstr(server.asked[0], "GET /v1/teams/a%252 HTTP/1.1"));
}

#define GROUP                                                                                      \
    "{\"name\":\"g\",\"state\":\"Stable\",\"lag\":3,\"lag_seconds\":97780212.5,\"uncommitted\":0}"

/* Part of a list does not pass for all of it. */
static void test_missing_nodes(void **state)
{
    (void)state;
    start(2, reply("200 OK", "{\"items\":[" GROUP "],\"next\":\"g\",\"missing\":[2,3]}"),
          reply("200 OK", "{\"items\":[],\"next\":null,\"missing\":[2,3]}"));
    struct outcome o = help_run("get groups", NULL, 0);
    stop();
    assert_int_equal(o.rc, 0);
    assert_non_null(strstr(bytes_cstr(&o.out), " 97780212.5 "));
    assert_string_equal(bytes_cstr(&o.err),
                        "No answer from node 2,3: the results may be incomplete.\n");
    outcome_free(&o);
    one(reply("200 OK", "{\"items\":[],\"next\":null,\"missing\":[2]}"), "get groups -o json", 0,
        "[]", "No answer from node 2");
}

static void test_group(void **state)
{
    static const char stuck[] =
        "{\"name\":\"g\",\"state\":\"Stable\",\"lag\":null,\"lag_seconds\":null,"
        "\"uncommitted\":1,\"lag_unknown\":0,\"members\":[],\"offsets\":[{\"topic\":\"t\","
        "\"partition\":0,\"committed\":null,\"end\":7,\"lag\":null,\"client_id\":\"c\"}]}";
    (void)state;
    one(reply("200 OK", stuck), "describe group g", 0, "\nLag          -\nWaiting for  -\n", "");
    one(reply("200 OK", stuck), "describe group ..", 0, "", "");
    assert_non_null(strstr(server.asked[0], "GET /v1/groups/-?group=.. HTTP/1.1\r\n"));
    one(reply("200 OK", stuck), "describe group g", 0, "\nNothing is committed for 1 partitions",
        "");
    static const char outside[] =
        "{\"offsets\":[{\"committed\":1,\"start\":6,\"end\":10},"
        "{\"committed\":500,\"start\":0,\"end\":10},{\"committed\":10,\"start\":10,\"end\":10},"
        "{\"committed\":null,\"start\":6,\"end\":10},{\"committed\":3,\"start\":null,\"end\":null}]"
        "}";
    one(reply("200 OK", outside), "describe group g", 0, "",
        "in 1 of the partitions, offsets were deleted");
    one(reply("200 OK", outside), "describe group g", 0, "",
        "in 1 of the partitions, the committed offset is beyond");
}

static void test_problems(void **state)
{
    (void)state;
    one(reply("404 Not Found", "{\"status\":404,\"code\":\"resource.unknown\",\"detail\":\"no\"}"),
        "get team x", 1, "", "writ: no (resource.unknown)");
    one(reply("401 Unauthorized", "{\"code\":\"token\",\"detail\":\"a token is\"}"), "get team x",
        1, "", "--token-file");
    one(reply("503 Busy", "{\"code\":\"away\",\"detail\":\"no leader\"}"), "get team x", 3, "",
        "no leader");
    one(reply("500 Oops", "oops"), "get team x", 3, "", "returned status 500");
    one(reply("200 OK", "oops"), "get team x", 3, "", "not JSON");
    one(reply("200 OK", "{}[]"), "get team x", 3, "", "not JSON");
}

static void test_broken_answers(void **state)
{
    (void)state;
    one("", "status", 3, "", "without a response");
    one("", "status", 3, "", "not its Kafka address");
    one("hello", "status", 3, "", "admin address");
    one("SSH-2.0-x\r\n\r\n", "status", 3, "", "admin address");
    one("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n{}", "status", 3, "", "truncated");
    one("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n{}", "status", 3, "", "truncated");
#define CHUNKED "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    one("HTTP/1.1 103 Early Hints\r\n\r\n" CHUNKED
        "5;x=y\r\n{\"a\":\r\nA\r\n123456789}\r\n0\r\nTrailer: x\r\n\r\n",
        "status -o json", 0, "{\"a\":123456789}", "");
    one("HTTP/1.0 200 OK\r\n\r\n{\"a\":1}", "status -o json", 0, "{\"a\":1}", "");
    one(CHUNKED "2\r\n{}\r\n", "status", 3, "", "truncated");
    one(CHUNKED "ffffffffffffffffff\r\n{}\r\n0\r\n\r\n", "status", 3, "", "truncated");
    one(CHUNKED "1\r\n{}\r\n0\r\n\r\n", "status", 3, "", "admin address");
    one("HTTP/1.1 200 OK\r\nContent-Length: 99999999999999999999\r\n\r\n{}", "status", 3, "",
        "truncated");
    /* Nobody listens where the last server was. */
    help_expect("status", 3, "", "Connection refused");
    help_expect("status --server http://no.such.host.invalid", 3, "", "cannot reach");
}

static const char plan_refused[] =
    "{\"version\":3,\"changed\":false,\"changes\":[],\"violations\":[{\"code\":\"policy.naming\","
    "\"pointer\":\"/documents/1/name\",\"detail\":\"does not match\"}],\"impact\":[]}";
static const char plan_done[] =
    "{\"version\":4,\"changed\":true,\"summary\":{\"created\":1,\"updated\":1,\"deleted\":0,"
    "\"unchanged\":7},\"changes\":[{\"action\":\"create\",\"kind\":\"Team\",\"name\":\"a\","
    "\"fields\":[]},{\"action\":\"update\",\"kind\":\"Team\",\"name\":\"b\",\"fields\":[{"
    "\"pointer\":"
    "\"/"
    "contact\",\"old\":\"x\",\"new\":null}]},{\"action\":\"unchanged\",\"kind\":\"Team\",\"name\":"
    "\"c\",\"fields\":[]}],\"violations\":[],\"impact\":[]}";
static const char plan_same[] =
    "{\"version\":4,\"changed\":false,\"summary\":{\"created\":0},\"changes\":[],"
    "\"violations\":[],\"impact\":[]}";

#define NONE "{\"items\":[],\"next\":null}"

/* The plan, then the topics of both teams and the producers. */
static void diff(const char *plan, const char *topics, int rc, const char *out)
{
    start(4, reply("200 OK", plan), reply("200 OK", topics), reply("200 OK", NONE),
          reply("200 OK", NONE));
    help_expect("diff -f c.yaml", rc, out, "");
    stop();
    assert_non_null(strstr(server.asked[1], "GET /v1/topics?team=a "));
    assert_non_null(strstr(server.asked[2], "GET /v1/topics?team=b "));
    assert_non_null(strstr(server.asked[3], "GET /v1/producers "));
}

static void test_changes(void **state)
{
    (void)state;
    help_file("c.yaml", "kind: Team\nname: a\n---\nkind: Team\nname: b\n");
    one(reply("200 OK", plan_done), "plan -f c.yaml", 0,
        "create Team a\nupdate Team b\n  /contact: \"x\" -> null\n1 to create, 1 to update, "
        "0 to delete, 7 unchanged (catalogue version 4).\n",
        "");
    assert_non_null(strstr(server.asked[0], "POST /v1/plan HTTP/1.1\r\n"));
    assert_non_null(strstr(server.asked[0],
                           "\r\n\r\n{\"documents\":[{\"kind\":\"Team\",\"name\":\"a\"},"
                           "{\"kind\":\"Team\",\"name\":\"b\"}],\"prune\":false,\"accept\":[]}"));
    one(reply("200 OK", plan_done),
        "apply -f c.yaml --if-version 3 --prune --scope x. --accept loses-records", 0,
        "Applied: 1 created", "");
    assert_non_null(strstr(server.asked[0], "],\"prune\":true,\"scope\":\"x.\",\"accept\":"
                                            "[\"loses-records\"],\"if_version\":3}"));
    one(reply("200 OK", "{\"version\":4,\"changed\":true,\"repeated\":true}"), "apply -f c.yaml", 0,
        "Applied: all documents; the catalogue's version is 4.\n", "");
    diff(plan_done, NONE, 1, "create Team a");
    diff(plan_same, NONE, 0, "Nothing to change");
    diff(plan_same,
         "{\"items\":[{\"name\":\"a.old\",\"document\":{\"team\":\"a\"}}],\"next\":null}", 1,
         "only in the cluster: Topic a.old\n");
    diff(plan_refused, NONE, 4, "");
    one(reply("200 OK", plan_same), "apply -f c.yaml", 0,
        "Nothing to change: the catalogue already matches (version 4).", "");
    one(reply("200 OK", plan_refused), "plan -f c.yaml", 1, "",
        "c.yaml:5 /name: does not match (policy.naming)");
    one(reply("422 No",
              "{\"detail\":\"broken\",\"code\":\"document.refused\",\"errors\":[{\"code\":"
              "\"x\",\"pointer\":\"/documents/0/kind\",\"detail\":\"why\"}]}"),
        "apply -f c.yaml", 1, "", "c.yaml:1 /kind: why (x)");
    one(reply("412 No", "{\"detail\":\"moved\",\"code\":\"if-version\"}"), "apply -f c.yaml", 1, "",
        "moved (if-version)");
    one("HTTP/1.1 204 No Content\r\nContent-Length: 0\r\n\r\n", "delete topic a.b --accept x", 0,
        "Deleted Topic a.b.", "");
    assert_non_null(
        strstr(server.asked[0], "DELETE /v1/topics/a.b?accept=x&report=true HTTP/1.1\r\n"));
}

static void test_tokens(void **state)
{
    const char *empty = reply("200 OK", "{}");
    char text[256];
    (void)state;
    help_file("token", "secret-1\n");
    one(empty, "status --token-file token", 0, "", "");
    assert_non_null(strstr(server.asked[0], "\r\nAuthorization: Bearer secret-1\r\n"));
    assert_int_equal(setenv("WRIT_TOKEN", "secret-2", 1), 0);
    one(empty, "status", 0, "", "");
    assert_non_null(strstr(server.asked[0], "\r\nAuthorization: Bearer secret-2\r\n"));
    /* A token cannot smuggle a header. */
    assert_int_equal(setenv("WRIT_TOKEN", "a\r\nX", 1), 0);
    help_expect("status", 2, "", "more than a token");
    assert_int_equal(setenv("WRIT_TOKEN", "a\r\nX: y", 1), 0); /* a name and a password */
    one(empty, "status", 0, "", "");
    assert_non_null(strstr(server.asked[0], "\r\nAuthorization: Basic YQ0KWDogeQ==\r\n"));
    assert_int_equal(unsetenv("WRIT_TOKEN"), 0);

    /* The context file's token goes to the context file's server and to no other. */
    assert_int_equal(system("mkdir -p .config/writ"), 0);
    help_file(".config/writ/context.json", "{\"server\":\"http://elsewhere:1\",\"token\":\"s3\"}");
    one(empty, "status", 0, "", "");
    assert_null(strstr(server.asked[0], "Authorization"));
    start(1, empty);
    (void)snprintf(text, sizeof text, "{\"server\":\"http://127.0.0.1:%d\",\"token\":\"s3\"}",
                   server.port);
    help_file(".config/writ/context.json", text);
    assert_int_equal(unsetenv("WRIT_SERVER"), 0);
    help_expect("status", 0, "", "");
    stop();
    assert_non_null(strstr(server.asked[0], "\r\nAuthorization: Bearer s3\r\n"));
    help_file(".config/writ/context.json", "{");
    help_expect("status", 2, "", "is not JSON");
}

static void test_targets(void **state)
{
    static const struct {
        const char *text, *host, *port;
    } good[] = {{"a", "a", "9192"},         {"a:1", "a", "1"},
                {"http://a:1/", "a", "1"},  {"[::1]:8080", "::1", "8080"},
                {"https://a", "a", "9192"}, {"http://[fe80::1]", "fe80::1", "9192"}};
    static const char *const bad[] = {"",           ":1",      "a:",   "a:123456",
                                      "a:x",        "http://", "[::1", "[::1]x:1",
                                      "http://a/b", "u:p@a",   "[]:1"};
    struct client_target t;
    struct err err;
    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_int_equal(client_target_parse(&t, good[i].text, &err), 0);
        assert_string_equal(t.host, good[i].host);
        assert_string_equal(t.port, good[i].port);
        assert_string_equal(t.name, ""); /* what another server's certificate was expected to say */
        (void)snprintf(t.name, sizeof t.name, "elsewhere");
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (client_target_parse(&t, bad[i], &err) == 0)
            fail_msg("accepted %s", bad[i]);
    }
}

static void test_lists_never_downgrade(void **state)
{
    static const struct {
        const char *list, *tls;
    } cases[] = {{"https://a,b", "11"},
                 {"https://a:1,b:2,[::1]:3", "111"},
                 {"http://a,b,https://c,d", "0011"},
                 {"https://a,http://b,c", "101"},
                 {"a,b", "00"}};
    struct client_target t = {0};
    struct err err;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        size_t n = strlen(cases[i].tls);
        assert_int_equal(client_target_parse(&t, cases[i].list, &err), 0);
        assert_int_equal(client_target_count(&t), n);
        for (size_t k = 0; k < 2 * n; k++) { /* twice round the list */
            assert_int_equal(t.tls, cases[i].tls[k % n] == '1');
            assert_true(client_target_next(&t));
        }
    }
}

static int list_nodes(void *of, const char *method, const char *path, const struct bytes *body,
                      struct answer *out)
{
    (void)of, (void)method, (void)body;
    assert_string_equal(path, "/v1/nodes");
    out->status = 200;
    bytes_add_str(&out->body, "{\"items\":[{\"id\":1,\"admin\":\"http://a:1\"},"
                              "{\"id\":2,\"admin\":\"http://b:1\"},"
                              "{\"id\":3,\"admin\":\"https://c:1\"},"
                              "{\"id\":4,\"admin\":\"http://d:1\",\"state\":\"gone\"}]}");
    return 0;
}

/* Nodes with admin-tls: optional advertise http://. */
static void test_failover_never_downgrades(void **state)
{
    static const char *const cases[][2] = {{"https://a:1", "https://b:1,https://c:1"},
                                           {"https://a:1,x", "https://x,https://b:1,https://c:1"},
                                           {"http://a:1", "http://b:1,https://c:1"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct client_target t = {0};
        struct cli c = {.target = &t, .instead = list_nodes};
        struct err err;
        assert_int_equal(client_target_parse(&t, cases[i][0], &err), 0);
        node_know_others(&c, "1");
        assert_string_equal(t.others, cases[i][1]);
    }
}

/* In the field Host an IPv6 address has its brackets; without them a node refuses the request. */
static void test_ipv6(void **state)
{
    char url[64];
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    (void)state;
    if (fd < 0)
        skip(); /* a machine without it */
    (void)close(fd);
    start(1, reply("200 OK", "{\"items\":[],\"next\":null}"));
    (void)snprintf(url, sizeof url, "http://[::ffff:127.0.0.1]:%d", server.port);
    assert_int_equal(setenv("WRIT_SERVER", url, 1), 0);
    help_expect("get topics", 0, "", "No topics.");
    stop();
    (void)snprintf(url, sizeof url, "\r\nHost: [::ffff:127.0.0.1]:%d\r\n", server.port);
    assert_non_null(strstr(server.asked[0], url));
}

static void test_ledgers(void **state)
{
    (void)state;
    one(reply("200 OK",
              "{\"items\":[{\"id\":7,\"time\":\"T\",\"topic\":\"t\",\"code\":\"payload.invalid\","
              "\"path\":\"/a\",\"detail\":\"d\"}],\"next\":null}"),
        "rejections --topic t --key-id a/b --limit 5", 0, "payload.invalid", "");
    assert_non_null(
        strstr(server.asked[0], "GET /v1/rejections?topic=t&key_id=a%2Fb&limit=5 HTTP"));
    one(reply("200 OK", "{\"ok\":false   }"), "audit verify", 1, "ALTERED", "");
    start(2, reply("200 OK", "{\"ok\":true    }"),
          reply("200 OK", "{\"nodes\":[{\"node\":1,\"alarms\":[\"fire\"]},{\"node\":2,\"admin\":"
                          "\"http://b\",\"catalogue\":{\"audit_damaged\":true}}]}"));
    help_expect("audit verify", 0, "intact",
                "node 2 reports a damaged one: run writ audit verify --server http://b\n");
    stop();
    /* Following: the newest first page is turned round, then what comes after the largest number.
     * Refusals are a list of their own. */
    const char *none = reply("200 OK", "{\"items\":[],\"next\":null}");
    start(5, reply("200 OK", "{\"items\":[{\"seq\":2},{\"seq\":1}],\"next\":null}"), none,
          reply("200 OK", "{\"items\":[{\"seq\":3}],\"next\":null}"), none,
          reply("503 Busy", "{\"code\":\"away\",\"detail\":\"no leader\"}"));
    help_expect("audit --follow -o json", 3, "{\"seq\":1}\n{\"seq\":2}\n{\"seq\":3}\n",
                "no leader");
    stop();
    assert_non_null(strstr(server.asked[0], "GET /v1/audit?limit=10&own=false "));
    assert_non_null(strstr(server.asked[1], "GET /v1/audit/refused?limit=10 "));
    assert_non_null(strstr(server.asked[2], "own=false&order=asc&cursor=2 "));
    assert_non_null(strstr(server.asked[4], "cursor=3 "));
}

static void test_elect(void **state)
{
    (void)state;
    one(reply("200 OK", "{\"leader\":2,\"elected\":true}"),
        "topic elect shop.orders 0 --unclean --accept loses-records", 0, "is now led by node 2",
        "");
    assert_non_null(strstr(server.asked[0], "POST /v1/topics/shop.orders/partitions/0/elect"
                                            "?unclean=true&accept=loses-records HTTP"));
    /* The refusal is followed by what each replica has. */
    start(2, reply("422 No", "{\"code\":\"loses-records\",\"detail\":\"Node 1 would lead\"}"),
          reply("200 OK", "{\"items\":[{\"partition\":0,\"replicas\":[1,2],\"isr\":[2],"
                          "\"elr\":[],\"ends\":[7,null]}]}"));
    help_expect("topic elect shop.orders 0 --unclean", 1, "", "node 1: its log ends at 7");
    stop();
    assert_non_null(strstr(server.asked[1], "GET /v1/topics/shop.orders/partitions HTTP"));
    help_expect("topic elect shop.orders x", 2, "", "a partition must be a number");
}

/* It says what it has ended, which the node tells before. */
static void undrain(const char *before, const char *role, const char *out)
{
    char after[64];
    (void)snprintf(after, sizeof after, "{\"role\":\"%s\"}", role);
    start(2, reply("200 OK", before), reply("200 OK", after));
    help_expect("node undrain 4", 0, out, "");
    stop();
    assert_non_null(strstr(server.asked[1], "POST /v1/nodes/4/undrain HTTP"));
}

static void test_nodes(void **state)
{
    const char *job = reply("202 Accepted", "{\"id\":\"drain-3\",\"ended\":false}");
    (void)state;
    one(job, "node drain 3", 0, "being drained", "");
    assert_non_null(strstr(server.asked[0], "POST /v1/nodes/3/drain HTTP"));
    help_expect("node drain x", 2, "", "a node id must be a number");
    help_expect("node drain 3 --wait --timeout soon", 2, "", "");
    /* Waiting: over a job under way and a cluster without controller, until it has ended. */
    start(4, job, reply("200 OK", "{\"id\":\"drain-3\",\"total\":4,\"done\":1,\"ended\":false}"),
          reply("503 Busy", "{\"code\":\"controller.unknown\",\"detail\":\"no\"}"),
          reply("200 OK", "{\"id\":\"drain-3\",\"total\":4,\"done\":4,\"ended\":true}"));
    help_expect("node drain 3 --wait", 0, "no longer holds any replicas", "");
    stop();
    assert_non_null(strstr(server.asked[3], "GET /v1/jobs/drain-3 HTTP"));
    /* A forgotten removal has succeeded when the node has gone. */
    start(4, reply("202 Accepted", "{\"id\":\"remove-4\"}"), reply("200 OK", "{\"items\":[]}"),
          reply("404 Not Found", "{\"code\":\"job.unknown\",\"detail\":\"no\"}"),
          reply("200 OK", "{\"id\":4,\"state\":\"gone\"}"));
    help_expect("node remove 4 --wait", 0, "has left the cluster", "");
    stop();
    start(3, job, reply("200 OK", "{\"id\":\"drain-3\",\"ended\":false}"),
          reply("200 OK", "{\"id\":\"drain-3\",\"ended\":false}"));
    help_expect("node drain 3 --wait --timeout 200ms", 1, "", "still in progress");
    stop();
    one(reply("409 Conflict", "{\"code\":\"node.gone\",\"detail\":\"gone\"}"), "node remove 4", 1,
        "", "node.gone");
    one(reply("201 Created",
              "{\"token\":\"a.b.c\",\"node\":4,\"expires_at\":\"2026-11-25T10:00:00.000Z\"}"),
        "node add --lifetime 2h --node 4", 0, "a.b.c\n", "--node 4");
    assert_non_null(strstr(server.asked[0], "{\"lifetime\":\"2h\",\"node\":4}"));
    one(reply("201 Created", "{\"token\":\"a.b.c\",\"node\":3,\"expires_at\":\"T\"}"),
        "node replace 3", 0, "a.b.c\n", "--node 3");
    assert_non_null(strstr(server.asked[0], "POST /v1/nodes/3/replace HTTP"));
    start(2, reply("200 OK", "{}"), reply("200 OK", "{\"nodes\":{\"voters\":3}}"));
    help_expect("node promote 4", 0, "Node 4 is a voter.\n", "");
    stop();
    start(2, reply("200 OK", "{}"), reply("200 OK", "{\"nodes\":{\"voters\":4}}"));
    help_expect("node promote 4", 0, "4 voters, which tolerate no more failures than 3", "");
    stop();
    undrain("{\"draining\":true,\"removing\":false}", "voter", "Node 4 may hold replicas again.\n");
    undrain("{\"draining\":true,\"removing\":true}", "voter", "its removal is cancelled");
    undrain("{\"draining\":false,\"removing\":false}", "voter", "nothing has changed");
    undrain("{\"draining\":true,\"removing\":true}", "observer",
            "writ node promote 4 makes it a voter");
    /* What keeps a job is told while it is waited for. */
    start(3, reply("202 Accepted", "{\"id\":\"drain-3\",\"ended\":false}"),
          reply("200 OK",
                "{\"id\":\"drain-3\",\"total\":4,\"done\":1,\"ended\":false,\"stuck\":true,"
                "\"message\":\"3 have nowhere to go\"}"),
          reply("200 OK", "{\"id\":\"drain-3\",\"total\":4,\"done\":4,\"ended\":true}"));
    help_expect("node drain 3 --wait", 0, "no longer holds any replicas",
                "waiting: 3 have nowhere to go");
    stop();
    help_expect("node --help", 0, "To add a node", "");
    help_expect("help node", 0, "node promote ID", "");
    help_expect("--help", 0, "init ", "");
}

static void test_several_servers(void **state)
{
    char list[200];
    (void)state;
    start(1, reply("200 OK", "{\"items\":[{\"id\":1}],\"next\":null}"));
    (void)snprintf(list, sizeof list, "http://127.0.0.1:1,127.0.0.1:%d", server.port);
    assert_int_equal(setenv("WRIT_SERVER", list, 1), 0);
    help_expect("node list", 0, "ID", "");
    stop();
    help_expect("node list", 3, "", "cannot reach http://127.0.0.1:1");
    assert_int_equal(setenv("WRIT_SERVER", "127.0.0.1:1,:x", 1), 0);
    help_expect("node list", 2, "", "not a server");
}

/* A stopped process: the kernel takes the connections, nobody accepts them. */
/* One that has just started knows nothing yet, and says so: the next one is asked. */
static void test_starting_server(void **state)
{
    char list[160];
    (void)state;
    start(2,
          reply("503 Service Unavailable", "{\"code\":\"starting\",\"detail\":\"no catalogue\"}"),
          reply("200 OK", "{\"items\":[],\"next\":null}"));
    (void)snprintf(list, sizeof list, "127.0.0.1:%d,127.0.0.1:%d", server.port, server.port);
    assert_int_equal(setenv("WRIT_SERVER", list, 1), 0);
    help_expect("get topics", 0, "", "");
    stop();
    one(reply("503 Service Unavailable", "{\"code\":\"starting\",\"detail\":\"no catalogue\"}"),
        "get topics", CLI_UNREACHABLE, "", "no catalogue");
}

static void test_frozen_server(void **state)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t a_n = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    char list[200];
    (void)state;
    assert_int_equal(bind(fd, (struct sockaddr *)&a, sizeof a), 0);
    assert_int_equal(listen(fd, 8), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &a_n), 0);
    /* A list of two pages: the frozen server is tried once. */
    start(2, reply("200 OK", "{\"items\":[" TEAM "],\"next\":\"orders\"}"),
          reply("200 OK", "{\"items\":[],\"next\":null}"));
    (void)snprintf(list, sizeof list, "127.0.0.1:%d,127.0.0.1:%d", ntohs(a.sin_port), server.port);
    assert_int_equal(setenv("WRIT_SERVER", list, 1), 0);
    int64_t from_ms = clock_monotonic_ms();
    help_expect("get teams", 0, "orders", "");
    assert_speed(clock_monotonic_ms() - from_ms < 2 * CLIENT_CONNECT_TIMEOUT_MS);
    stop();
    help_expect("get teams", 3, "", "its process may be suspended");
    (void)close(fd);
}

static void test_status(void **state)
{
    (void)state;
    one(reply("200 OK",
              "{\"cluster_id\":\"c1\",\"controller\":2,\"digests_agree\":false,\"missing\":[3],"
              "\"nodes\":[{\"node\":1,\"ready\":true,\"alarms\":[\"fire\",\"water\"],"
              "\"reasons\":[]},{\"node\":2,\"ready\":false,\"alarms\":[\"water\"],"
              "\"reasons\":[\"asleep\"]}]}"),
        "status", 0,
        "Cluster c1, controller: node 2\n"
        "ALARM: nodes have different contents at the same catalogue version\n"
        "No answer from node 3\nALARM on node 1: fire\n"
        "ALARM on node 1, 2: water\nNode 2 is not ready: asleep\n",
        "");
#define AT(node, version, digest)                                                                  \
    "{\"node\":" node ",\"role\":\"r\",\"raft\":{\"applied_index\":0},\"catalogue\":{"             \
    "\"version\":" version ",\"enforced_version\":3,\"applied_index\":7,\"digest\":\"" digest      \
    "\"}}"
    /* Observers have no Raft log, and a catalogue. */
    one(reply("200 OK",
              "{\"nodes\":[" AT("1", "3", "aa") "," AT("2", "3", "aa") "," AT("3", "4", "bb") "]}"),
        "status", 0,
        "1     -      r     3        3         7        agrees  -       -     -      -      -      "
        "  -\n"
        "2     -      r     3        3         7        agrees  -       -     -      -      -      "
        "  -\n"
        "3     -      r     4        3         7        -       -       -     -      -      -      "
        "  -\n",
        "");
    one(reply("200 OK", "{\"nodes\":[" AT("1", "3", "aa") "," AT("2", "3", "ab") "]}"), "status", 0,
        "2     -      r     3        3         7        DIFFERS", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_lists, enter, leave),
        cmocka_unit_test_setup_teardown(test_missing_nodes, enter, leave),
        cmocka_unit_test_setup_teardown(test_group, enter, leave),
        cmocka_unit_test_setup_teardown(test_problems, enter, leave),
        cmocka_unit_test_setup_teardown(test_broken_answers, enter, leave),
        cmocka_unit_test_setup_teardown(test_changes, enter, leave),
        cmocka_unit_test_setup_teardown(test_tokens, enter, leave),
        cmocka_unit_test_setup_teardown(test_targets, enter, leave),
        cmocka_unit_test(test_lists_never_downgrade),
        cmocka_unit_test(test_failover_never_downgrades),
        cmocka_unit_test_setup_teardown(test_ipv6, enter, leave),
        cmocka_unit_test_setup_teardown(test_ledgers, enter, leave),
        cmocka_unit_test_setup_teardown(test_elect, enter, leave),
        cmocka_unit_test_setup_teardown(test_nodes, enter, leave),
        cmocka_unit_test_setup_teardown(test_several_servers, enter, leave),
        cmocka_unit_test_setup_teardown(test_starting_server, enter, leave),
        cmocka_unit_test_setup_teardown(test_frozen_server, enter, leave),
        cmocka_unit_test_setup_teardown(test_status, enter, leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
