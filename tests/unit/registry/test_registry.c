/* The schema registry as clients see it: calls at the API over the real catalogue, without HTTP. */
#include "base/mem.h"
#include "catalogue/schemas/subject.h"
#include "steps.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <time.h>

#define RECORD(fields)                                                                             \
    "{\\\"type\\\":\\\"record\\\",\\\"name\\\":\\\"Order\\\",\\\"fields\\\":[" fields "]}"
#define FIELD(name)   "{\\\"name\\\":\\\"" name "\\\",\\\"type\\\":\\\"int\\\"}"
#define DEFAULT(name) "{\\\"name\\\":\\\"" name "\\\",\\\"type\\\":\\\"int\\\",\\\"default\\\":1}"
#define SCHEMA(text)  "{\"schema\":\"" text "\"}"
static const char one[] = SCHEMA(RECORD(FIELD("a")));
static const char two[] = SCHEMA(RECORD(FIELD("a") "," DEFAULT("b")));
static const char three[] = SCHEMA(RECORD(FIELD("a") "," DEFAULT("b") "," DEFAULT("c")));
static const char breaks[] = SCHEMA(RECORD(FIELD("a") "," FIELD("c") "," FIELD("d")));

static void test_registers(void **state)
{
    static const struct step steps[] = {
        {"GET /subjects", NULL, 200, "[]"},
        {"POST /subjects/o-value/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/other/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", two, 200, "\"version\":2,\"id\":2"},
        {"POST /subjects/o-value/versions", breaks, 409, "{\"error_code\":40901,"},
        {"POST /compatibility/subjects/o-value/versions/latest", breaks, 200,
         "{\"is_compatible\":false}"},
        {"POST /compatibility/subjects/o-value/versions?verbose=true", breaks, 200, "version 2"},
        {"POST /compatibility/subjects/new/versions/latest", breaks, 200,
         "{\"is_compatible\":true}"},
        {"POST /subjects/o-value", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value", breaks, 404, "{\"error_code\":40403,"},
        {"POST /subjects/none", one, 404, "{\"error_code\":40401,"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1,2]"},
        {"GET /subjects/o-value/versions/latest", NULL, 200, "\"version\":2,\"id\":2"},
        {"GET /subjects/o-value/versions/-1", NULL, 200, "\"version\":2,\"id\":2"},
        {"GET /subjects/o-value/versions/0", NULL, 422, "{\"error_code\":42202,"},
        {"GET /subjects/o-value/versions/3", NULL, 404, "{\"error_code\":40402,"},
        {"GET /subjects/o-value/versions/1/schema", NULL, 200, "{\"type\":\"record\""},
        {"GET /schemas/ids/1/subjects", NULL, 200, "[\"o-value\",\"other\"]"},
        {"GET /schemas/ids/1/versions", NULL, 200, "{\"subject\":\"other\",\"version\":1}"},
        {"GET /schemas/ids/1?fetchMaxId=true", NULL, 200, "\"maxId\":2"},
        {"GET /schemas/ids/7", NULL, 404, "{\"error_code\":40403,"},
        {"GET /schemas/ids/x", NULL, 404, "{\"error_code\":40403,"},
        {"GET /schemas?latestOnly=true&subjectPrefix=o-", NULL, 200,
         "[{\"subject\":\"o-value\",\"version\":2"},
        {"GET /subjects?offset=1&limit=1", NULL, 200, "[\"other\"]"},
    };
    PLAY(*state, steps);
}

static void test_refuses(void **state)
{
    static const struct step steps[] = {
        {"POST /subjects/s/versions", "{", 400, "{\"error_code\":400,"},
        {"POST /subjects/s/versions", "{}", 422, "{\"error_code\":42201,"},
        {"POST /subjects/s/versions", "{\"schema\":\"{}\"}", 422, "{\"error_code\":42201,"},
        {"POST /subjects/s/versions", "{\"schema\":\"{}\",\"schemaType\":\"XML\"}", 422, "XML"},
        {"POST /subjects/s/versions", "{\"schema\":\"\\\"int\\\"\",\"id\":7}", 422,
         "{\"error_code\":42205,"},
        {"POST /subjects/s/versions",
         "{\"schema\":\"\\\"int\\\"\",\"references\":[{\"name\":\"a\",\"subject\":\"b\","
         "\"version\":1}]}",
         422, "{\"error_code\":42201,"},
        {"POST /subjects/s/versions",
         "{\"schema\":\"\\\"int\\\"\",\"ruleSet\":{\"domainRules\":[{\"name\":\"a\",\"mode\":"
         "\"UPGRADE\"}]}}",
         422, "{\"error_code\":42210,"},
        {"DELETE /subjects/s", NULL, 401, "{\"error_code\":40101,"},
        {"PUT /config", "{\"compatibility\":\"NONE\"}", 401, "{\"error_code\":40101,"},
        {"PUT /config/s", "{\"compatibility\":\"NONE\"}", 401, "{\"error_code\":40101,"},
        {"PUT /mode/s", "{\"mode\":\"IMPORT\"}", 401, "{\"error_code\":40101,"},
        {"*PUT /mode/s", "{\"mode\":\"x\"}", 422, "{\"error_code\":42204,"},
        {"*PUT /config/s", "{\"compatibility\":\"x\"}", 422, "{\"error_code\":42203,"},
        {"GET /subjects/a/b/c/d", NULL, 404, "{\"error_code\":404,"},
        {"PATCH /subjects", NULL, 405, "{\"error_code\":405,"},
        {"GET /contexts/dev/v1/topics", NULL, 404, "{\"error_code\":404,"},
        {"GET /config/s", NULL, 404, "{\"error_code\":40408,"},
        {"GET /mode/s", NULL, 404, "{\"error_code\":40409,"},
        {"GET /schemas/guids/abc", NULL, 404, "{\"error_code\":40403,"},
    };
    PLAY(*state, steps);
}

/* Softly, then for good; but not while somebody refers to it. */
static void test_deletes(void **state)
{
    static const char refers[] = "{\"schema\":\"{\\\"type\\\":\\\"record\\\",\\\"name\\\":"
                                 "\\\"Cart\\\",\\\"fields\\\":[{\\\"name\\\":\\\"o\\\","
                                 "\\\"type\\\":\\\"Order\\\"}]}\",\"references\":[{\"name\":"
                                 "\"Order\",\"subject\":\"o\",\"version\":1}]}";
    static const struct step steps[] = {
        {"POST /subjects/o/versions", one, 200, "\"id\":1"},
        {"POST /subjects/o/versions", two, 200, "\"id\":2"},
        {"POST /subjects/cart/versions", refers, 200, "\"id\":3"},
        {"GET /subjects/o/versions/1/referencedby", NULL, 200, "[3]"},
        {"*DELETE /subjects/o/versions/1", NULL, 422, "{\"error_code\":42206,"},
        {"*DELETE /subjects/o", NULL, 422, "{\"error_code\":42206,"},
        {"*DELETE /subjects/o/versions/2?permanent=true", NULL, 404, "{\"error_code\":40407,"},
        {"*DELETE /subjects/o/versions/2", NULL, 200, "2"},
        {"*DELETE /subjects/o/versions/2", NULL, 404, "{\"error_code\":40406,"},
        {"GET /subjects/o/versions/2", NULL, 404, "{\"error_code\":40402,"},
        {"GET /subjects/o/versions/2?deleted=true", NULL, 200, "\"deleted\":true"},
        {"GET /subjects/o/versions?deletedAsNegative=true", NULL, 200, "[1,-2]"},
        {"GET /schemas/ids/2", NULL, 200, "Order"},
        {"*DELETE /subjects/o/versions/2?permanent=true", NULL, 200, "2"},
        {"GET /schemas/ids/2", NULL, 404, "{\"error_code\":40403,"},
        {"*DELETE /subjects/cart", NULL, 200, "[1]"},
        {"GET /subjects", NULL, 200, "[\"o\"]"},
        {"GET /subjects?deletedOnly=true", NULL, 200, "[\"cart\"]"},
        {"*DELETE /subjects/cart", NULL, 404, "{\"error_code\":40404,"},
        {"*DELETE /subjects/cart?permanent=true", NULL, 200, "[1]"},
        {"GET /schemas/ids/1?fetchMaxId=true", NULL, 200, "\"maxId\":1"}, /* 2 and 3 are gone */
        {"*DELETE /subjects/cart?permanent=true", NULL, 404, "{\"error_code\":40401,"},
        {"*DELETE /subjects/o?permanent=true", NULL, 404, "{\"error_code\":40405,"},
        {"*DELETE /subjects/o", NULL, 200, "[1]"},
    };
    PLAY(*state, steps);
}

static void test_settings(void **state)
{
    static const struct step steps[] = {
        {"POST /subjects/o/versions", one, 200, "\"id\":1"},
        {"GET /config", NULL, 200, "{\"compatibilityLevel\":\"BACKWARD\"}"},
        /* What is in force already needs no token: some clients ask for it whenever they register.
         */
        {"PUT /config/o", "{\"compatibility\":\"BACKWARD\"}", 200,
         "{\"compatibility\":\"BACKWARD\"}"},
        {"GET /config/o?defaultToGlobal=true", NULL, 200, "BACKWARD"},
        {"*PUT /config/o", "{\"compatibility\":\"NONE\",\"alias\":\"p\"}", 200, "\"alias\":\"p\""},
        {"GET /config/o", NULL, 200, "{\"compatibilityLevel\":\"NONE\",\"alias\":\"p\"}"},
        {"POST /subjects/o/versions", breaks, 200, "\"id\":2"},
        {"*PUT /config/o", "{\"alias\":null}", 200, "{\"compatibility\":\"NONE\"}"},
        {"*DELETE /config/o", NULL, 200, "{\"compatibilityLevel\":\"NONE\"}"},
        {"*DELETE /config/o", NULL, 404, "{\"error_code\":40401,"},
        {"*PUT /mode", "{\"mode\":\"READONLY\"}", 200, "{\"mode\":\"READONLY\"}"},
        {"POST /subjects/new/versions", one, 422, "{\"error_code\":42205,"},
        {"*PUT /mode/imported", "{\"mode\":\"IMPORT\"}", 200, "{\"mode\":\"IMPORT\"}"},
        {"POST /subjects/imported/versions", one, 401, "{\"error_code\":40101,"},
        {"*POST /subjects/imported/versions",
         "{\"schema\":\"\\\"long\\\"\",\"id\":70,\"version\":5}", 200, "\"version\":5,\"id\":70"},
        {"*DELETE /mode", NULL, 200, "{\"mode\":\"READONLY\"}"},
        {"GET /mode", NULL, 200, "{\"mode\":\"READWRITE\"}"},
    };
    PLAY(*state, steps);
}

/* Slashes, colons, blanks and percent signs; contexts in the name and before the path. */
static void test_names(void **state)
{
    static const struct step steps[] = {
        {"POST /subjects/a%2Fb c:d%25/versions", one, 200, "{\"subject\":\"a/b c:d%\""},
        {"GET /subjects/a%2Fb c:d%25/versions/1", NULL, 200, "{\"subject\":\"a/b c:d%\""},
        {"POST /contexts/dev/subjects/o/versions", two, 200,
         "{\"subject\":\":.dev:o\",\"version\":1,\"id\":1"},
        {"GET /subjects/:.dev:o/versions", NULL, 200, "[1]"},
        {"GET /contexts/.dev/subjects", NULL, 200, "[\":.dev:o\"]"},
        {"GET /subjects?subjectPrefix=%3A.dev%3A", NULL, 200, "[\":.dev:o\"]"},
        {"GET /subjects?subjectPrefix=%3A*%3Ao", NULL, 200, "[\":.dev:o\"]"},
        {"GET /subjects", NULL, 200, "[\"a/b c:d%\",\":.dev:o\"]"},
        {"GET /contexts", NULL, 200, "[\".\",\".dev\"]"},
        {"GET /contexts/dev/schemas/ids/1", NULL, 200, "\\\"b\\\""},
        {"GET /schemas/ids/1?subject=:.dev:o", NULL, 200, "\\\"b\\\""},
        {"GET /schemas/ids/1", NULL, 200, "\\\"a\\\""},
        {"POST /subjects/a%0Ab/versions", one, 422, "{\"error_code\":42208,"},
    };
    PLAY(*state, steps);
}

/* Kept and returned; a client that leaves them out finds its schema all the same. */
static void test_metadata(void **state)
{
    static const char tagged[] =
        "{\"schema\":\"" RECORD(FIELD("a")) "\",\"metadata\":{\"properties\":{\"owner\":\"shop\"}},"
                                            "\"ruleSet\":{\"domainRules\":[{\"name\":\"r\","
                                            "\"kind\":\"CONDITION\",\"mode\":\"WRITE\"}]}}";
    static const struct step steps[] = {
        {"POST /subjects/o/versions", tagged, 200,
         "\"metadata\":{\"properties\":{\"owner\":\"shop\"}}"},
        {"POST /subjects/o/versions", one, 200, "\"version\":1,"},
        {"POST /subjects/o", one, 200, "\"ruleSet\":{\"domainRules\""},
        {"POST /subjects/o/versions", two, 200, "\"version\":2,"},
        {"GET /subjects/o/versions/2", NULL, 200, "\"owner\":\"shop\""},
        {"GET /subjects/o/metadata?key=owner&value=shop", NULL, 200, "\"version\":2"},
        {"GET /subjects/o/metadata?key=owner&value=else", NULL, 404, "{\"error_code\":40403,"},
        {"*POST /subjects/o/versions/2/tags",
         "{\"tagsToAdd\":[{\"schemaEntity\":{\"entityPath\":\"Order.a\"},\"tags\":[\"PII\"]}]}",
         200, "\"tags\":{\"Order.a\":[\"PII\"]}"},
        {"GET /subjects/o/versions", NULL, 200, "[1,2,3]"},
    };
    PLAY(*state, steps);
}

/* A topic with a contract: its schema is known, another one is proposed, and somebody decides. */
static void test_contract(void **state)
{
    static const char contract[] =
        "{\"documents\":[{\"kind\":\"Team\",\"name\":\"shop\"},{\"kind\":\"Topic\",\"name\":\"o\","
        "\"team\":"
        "\"shop\",\"value\":{\"format\":\"avro\",\"framing\":\"confluent\","
        "\"schema\":\"" RECORD(FIELD("a")) "\"}}]}";
    static const char policy[] = "{\"documents\":[{\"kind\":\"Policy\",\"name\":\"root\","
                                 "\"proposals\":\"compatible\"}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", contract, 200, "\"created\":2"},
        {"POST /subjects/o-value/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", two, 422, "proposal 1, for its team shop"},
        {"POST /subjects/o-value/versions", two, 422, "proposal 1,"},
        {"*DELETE /subjects/o-value", NULL, 422, "{\"error_code\":42205,"},
        {"*PUT /config/o-value", "{\"compatibility\":\"NONE\"}", 422, "{\"error_code\":42205,"},
        {"GET /associations/resources/-/o", NULL, 200, "\"subject\":\"o-value\""},
        {"GET /associations/resources/-/o?associationType=key", NULL, 200, "[]"},
        {"*GET /v1/proposals?topic=o", NULL, 200, "\"id\":1,\"topic\":\"o\",\"part\":\"value\""},
        {"*POST /v1/proposals/1/accept", "{\"dry_run\":true}", 200, "\"dry_run\":true"},
        {"*POST /v1/proposals/1/accept", NULL, 200, "\"updated\":1"},
        {"*POST /v1/proposals/1/accept", NULL, 404, "proposal.unknown"},
        {"POST /subjects/o-value/versions", two, 200, "\"version\":2,\"id\":2"},
        {"POST /subjects/o-value/versions", breaks, 422, "proposal 2,"},
        {"*POST /v1/proposals/2/refuse", NULL, 204, ""},
        {"*GET /v1/proposals", NULL, 200, "\"items\":[]"},
        /* A policy accepts what is compatible. */
        {"*POST /v1/apply", policy, 200, "\"created\":1"},
        {"POST /subjects/o-value/versions", three, 200, "\"version\":3,\"id\":3"},
        {"POST /subjects/o-value/versions", breaks, 422, "proposal 3,"},
    };
    PLAY(*state, steps);
}

/* What a policy would accept is proposed where the contract breaks a newer rule. */
static void test_contract_breaks_a_policy(void **state)
{
    static const char contract[] =
        "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","
        "\"team\":\"t\",\"value\":{\"format\":\"avro\",\"schema\":\"" RECORD(FIELD("a")) "\"}}]}";
    static const char policy[] = "{\"documents\":[{\"kind\":\"Policy\",\"name\":\"root\","
                                 "\"proposals\":\"compatible\",\"signing\":{\"required\":true}}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", contract, 200, "\"created\":2"},
        {"*POST /v1/apply", policy, 200, "\"created\":1"},
        {"POST /subjects/o-value/versions", two, 422, "proposal 1, for its team t"},
        {"*GET /v1/proposals", NULL, 200, "\"id\":1,"},
    };
    PLAY(*state, steps);
}

/* A proposed schema that refers to other subjects: the contract gets all in one text, and the
 * serializer that keeps them apart is known by it. */
static void test_contract_refers(void **state)
{
#define MONEY "{\\\"type\\\":\\\"record\\\",\\\"name\\\":\\\"Money\\\",\\\"fields\\\":[]}"
    static const char contract[] =
        "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","
        "\"team\":\"t\",\"value\":{\"format\":\"avro\",\"compatibility\":\"NONE\","
        "\"schema\":\"" RECORD(FIELD("a")) "\"}}]}";
    static const char refers[] = "{\"schema\":\"" RECORD(FIELD(
        "a") ",{\\\"name\\\":\\\"m\\\",\\\"type\\\":\\\"Money\\\"}") "\","
                                                                     "\"references\":[{\"name\":"
                                                                     "\"Money\",\"subject\":"
                                                                     "\"money\",\"version\":1}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", contract, 200, "\"created\":2"},
        {"POST /subjects/money/versions", SCHEMA(MONEY), 200, "\"version\":1"},
        {"POST /subjects/o-value/versions", refers, 422, "proposal 1"},
        {"*POST /v1/proposals/1/accept", NULL, 200, "\"updated\":1"},
        {"POST /subjects/o-value/versions", refers, 200, "\"version\":2"},
    };
#undef MONEY
    PLAY(*state, steps);
}

/* Who comes from another registry has schemas that refer to others. A contract with the same takes
 * the number: serializers go on with it. */
static void test_contract_takes_number(void **state)
{
#define MONEY(q)                                                                                   \
    "{" q "type" q ":" q "record" q "," q "name" q ":" q "Money" q "," q "fields" q ":[]}"
#define ORDER(q, type)                                                                             \
    "{" q "type" q ":" q "record" q "," q "name" q ":" q "Order" q "," q "fields" q ":[{" q        \
    "name" q ":" q "m" q "," q "type" q ":" type "}]}"
    static const char refers[] =
        "{\"schema\":\"" ORDER("\\\"", "\\\"Money\\\"") "\",\"references\":[{\"name\":\"Money\","
                                                        "\"subject\":\"money\",\"version\":1}]}";
#define CONTRACT(about)                                                                            \
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","       \
    "\"team\":"                                                                                    \
    "\"t\",\"description\":\"" about                                                               \
    "\",\"value\":{\"format\":\"avro\",\"schema\":" ORDER("\"", MONEY("\"")) "}}]}"
    static const struct step steps[] = {
        {"POST /subjects/money/versions", "{\"schema\":\"" MONEY("\\\"") "\"}", 200, "\"id\":1"},
        {"POST /subjects/o-value/versions", refers, 200, "\"version\":1,\"id\":2"},
        {"*POST /v1/apply", CONTRACT("a"), 200, "\"created\":2"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1]"},
        {"*POST /v1/apply", CONTRACT("b"), 200, "\"updated\":1"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1]"},
        {"POST /subjects/o-value/versions", refers, 200, "\"version\":1,\"id\":2"},
    };
#undef CONTRACT
#undef ORDER
#undef MONEY
    PLAY(*state, steps);
}

/* A contract's Protobuf schema has what it imports in its text; clients get files of their own, of
 * the same version. */
static void test_contract_files(void **state)
{
#define FILE_(name) "\\n//// file common/" name ".proto\\n"
#define CONTRACT(field)                                                                            \
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","       \
    "\"team\":\"t\",\"value\":{\"format\":\"protobuf\",\"schema\":\""                              \
    "import public \\\"common/a.proto\\\"; message O { optional A a = 1; }" FILE_(                 \
        "a") "import \\\"common/b.proto\\\"; message A { optional B b = 1; }" FILE_("b") "message" \
                                                                                         " B "     \
                                                                                         "{"       \
                                                                                         " " field \
                                                                                         " }\"}}]" \
                                                                                         "}"
    static const char whole[] =
        "{\"schemaType\":\"PROTOBUF\",\"schema\":\"import public \\\"common/a.proto\\\"; message O "
        "{ "
        "optional A a = 1; }\",\"references\":[{\"name\":\"common/a.proto\",\"subject\":"
        "\"o-value/common/a.proto\",\"version\":1}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", CONTRACT(""), 200, "\"created\":2"},
        {"GET /subjects/o-value/versions/latest", NULL, 200,
         "\"references\":[{\"name\":\"common/a.proto\",\"subject\":\"o-value/common/a.proto\","
         "\"version\":1}],\"schema\":\"import public \\\"common/a.proto\\\"; message O { optional "
         "A a = "
         "1; }\"}"},
        {"GET /schemas/ids/1", NULL, 200, "\"subject\":\"o-value/common/a.proto\""},
        {"GET /schemas/ids/1/schema", NULL, 200, "message O { optional A a = 1; }"},
        /* A file that others import needs no message. */
        {"POST /subjects/e/versions",
         "{\"schemaType\":\"PROTOBUF\",\"schema\":\"enum E { A = 0; }\"}", 200, "\"version\":1"},
        {"POST /subjects/e/versions",
         "{\"schemaType\":\"PROTOBUF\",\"schema\":\"enum E { A = 0; B = 1; }\"}", 200,
         "\"version\":2"},
        {"GET /subjects/o-value%2Fcommon%2Fa.proto/versions/1", NULL, 200,
         "\"subject\":\"o-value/common/b.proto\",\"version\":1"},
        {"GET /subjects/o-value%2Fcommon%2Fa.proto/versions/1/referencedby", NULL, 200, "[1]"},
        {"GET /subjects/o-value%2Fcommon%2Fb.proto/versions/1/referencedby", NULL, 200, "[2]"},
        {"POST /subjects/o-value/versions", whole, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value%2Fcommon%2Fb.proto/versions", whole, 422, "the topic o imports"},
        {"*DELETE /subjects/o-value%2Fcommon%2Fb.proto", NULL, 422, "{\"error_code\":42205,"},
        /* Another text in a file is another version of all. */
        {"*POST /v1/apply", CONTRACT("optional int32 n = 1;"), 200, "\"updated\":1"},
        {"GET /subjects/o-value/versions/2", NULL, 200, "a.proto\",\"version\":2}]"},
        {"GET /subjects/o-value/versions/1", NULL, 200, "a.proto\",\"version\":1}]"},
        {"GET /subjects/o-value%2Fcommon%2Fa.proto/versions/2", NULL, 200, "\"version\":2}]"},
        {"*DELETE /v1/topics/o?accept=loses-records", NULL, 204, ""},
        {"GET /subjects", NULL, 200, "[\"e\"]"},
        {"GET /schemas/ids/1", NULL, 200, "a.proto\",\"version\":1}]"},
    };
#undef CONTRACT
#undef FILE_
    PLAY(*state, steps);
}

/* The thread that answers has other callers: a look-up costs no multiple of the versions that
 * differ in their metadata, nor of the rules. */
static void test_costs(void **state)
{
    struct bytes body = {0};
    clock_t begin = clock();
    bytes_add_str(
        &body, "{\"schema\":\"{\\\"type\\\":\\\"enum\\\",\\\"name\\\":\\\"E\\\",\\\"symbols\\\":[");
    for (int i = 0; i < 30000; i++)
        bytes_printf(&body, "%s\\\"S%d\\\"", i ? "," : "", i);
    bytes_add_str(&body, "]}\"}");
    assert_int_equal(calls_send(*state, "POST /subjects/large/versions", bytes_cstr(&body)), 200);
    clock_t once = clock() - begin;
    for (int i = 0; i < 300; i++) {
        char small[100];
        (void)snprintf(small, sizeof small, "{\"schema\":\"\\\"int\\\"\",\"metadata\":{\"n\":%d}}",
                       i);
        assert_int_equal(calls_send(*state, "POST /subjects/m/versions", small), 200);
    }
    begin = clock();
    expect(*state, "POST /subjects/m", bytes_cstr(&body), 404, "40403");
    assert_speed(clock() - begin < 60 * once);
    bytes_clear(&body);
    bytes_add_str(&body,
                  "{\"schema\":\"\\\"int\\\"\",\"ruleSet\":{\"domainRules\":[{\"name\":\"a\"}");
    for (int i = 0; i < 500; i++)
        bytes_printf(&body, ",{\"name\":\"r%d\"}", i);
    bytes_add_str(&body, "]}}");
    expect(*state, "POST /subjects/m", bytes_cstr(&body), 422, "at most 500 rules");
    bytes_free(&body);
}

/* A pattern that repeats is short and takes long to compile: thousands of them need the token. */
static void test_long_patterns(void **state)
{
    struct bytes body = {0};
    bytes_add_str(&body, "{\"schemaType\":\"JSON\",\"schema\":\"{\\\"patternProperties\\\":{");
    for (int i = 0; i < 1000; i++)
        bytes_printf(&body, "%s\\\"^%d(a|b){1,99}(a|b){1,99}(a|b){1,99}\\\":{}", i ? "," : "", i);
    bytes_add_str(&body, "}}\"}");
    expect(*state, "POST /subjects/p/versions", bytes_cstr(&body), 422, "would take too long");
    expect(*state, "*POST /subjects/p/versions", bytes_cstr(&body), 200, "\"version\":1");
    bytes_free(&body);
}

/* Who has no token can register large schemas; nobody makes the node hold them all at once. */
static void test_large(void **state)
{
    struct bytes body = {0};
    bytes_add_str(&body, "{\"schema\":\"{\\\"type\\\":\\\"string\\\",\\\"doc\\\":\\\"");
    bytes_reserve(&body, 1 << 20);
    memset(body.p + body.n, 'x', 1 << 20);
    body.n += 1 << 20;
    bytes_add_str(&body, "\\\"}\"}");
    for (int i = 0; i < 17; i++) {
        char line[60];
        (void)snprintf(line, sizeof line, "POST /subjects/s%d/versions", i);
        assert_int_equal(calls_send(*state, line, bytes_cstr(&body)), 200);
    }
    expect(*state, "GET /schemas", NULL, 422, "request fewer at once");
    assert_int_equal(calls_send(*state, "GET /schemas?offset=10&limit=2", NULL), 200);
    bytes_free(&body);
}

/* Compiled, a schema may be a thousand times as long as its text: of what anybody registers none is
 * kept, or a few hundred small calls would fill the memory. */
static void test_keeps_nothing(void **state)
{
    struct calls *w = *state;
    const struct step steps[] = {{"POST /subjects/o/versions", one, 200, "\"id\":1"},
                                 {"POST /subjects/o/versions", two, 200, "\"id\":2"},
                                 {"POST /subjects/o/versions", three, 200, "\"id\":3"}};
    PLAY(w, steps);
    const struct view *v = catalogue_view(w->catalogue);
    for (int32_t id = 1; id <= 3; id++)
        assert_null(schema_leaf(v, SLICE_NULL, id)->compiled[0]);
    view_unref(v);
}

#define PROTO(option)                                                                              \
    "{\"schemaType\":\"PROTOBUF\",\"schema\":\"syntax='proto3'; import 'confluent/meta.proto';"    \
    " message K { string id = 1 " option "; }\"}"
#define DOC        "[(confluent.field_meta) = {doc: 'x'}]"
#define AT(type)   "{\\\"name\\\":\\\"at\\\",\\\"type\\\":" type "}"
#define TIME(unit) "{\\\"type\\\":\\\"long\\\",\\\"logicalType\\\":\\\"timestamp-" unit "\\\"}"

#define CONTRACT_OF(fields)                                                                        \
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","       \
    "\"team\":\"t\","                                                                              \
    "\"value\":{\"format\":\"avro\",\"compatibility\":\"BACKWARD_TRANSITIVE\",\"schema\":"         \
    "\"" RECORD(fields) "\"}}]}"

/* What was stored at the level of release 0.2.0 is legacy, and what came later is not. */
static void test_legacy_versions(void **state)
{
    static const struct step first[] = {
        {"POST /subjects/old/versions", PROTO(""), 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", SCHEMA(RECORD(AT("\\\"long\\\""))), 200, "\"id\":2"},
        {"POST /subjects/o-value/versions", SCHEMA(RECORD(AT(TIME("millis")))), 200, "\"id\":3"}};
    static const struct step last[] = {
        {"POST /subjects/old/versions", PROTO(DOC), 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/new/versions", PROTO(DOC), 200, "\"version\":2,\"id\":4"},
        {"*POST /v1/apply", CONTRACT_OF(AT(TIME("micros"))), 422, "breaks-schema"},
        {"*POST /v1/apply", CONTRACT_OF(AT(TIME("millis")) "," DEFAULT("b")), 200, ""}};
    struct calls *w = *state;
    PLAY(w, first);
    calls_end_legacy(w);
    expect(w, "POST /subjects/new/versions", PROTO(""), 200, "\"version\":1,\"id\":1");
    PLAY(w, last);
    const struct view *v = catalogue_view(w->catalogue);
    const struct view_subject *s = view_subject_by_name(v, SLICE_NULL, SLICE_LIT("o-value"));
    assert_true(s->versions_n == 3 && s->version[2].since == 1);
    view_unref(v);
}

/* What running serializers ask needs no worker. Whatever compares schemas does. */
static void test_lookups(void **state)
{
    static const struct {
        struct step step;
        bool is_lookup;
    } steps[] = {
        {{"POST /subjects/s/versions", one, 200, "\"id\":1"}, false},
        {{"POST /subjects/s/versions", one, 200, "\"id\":1"}, true},
        {{"POST /subjects/s/versions", breaks, 409, ""}, false},
        {{"POST /compatibility/subjects/s/versions/latest", two, 200, "true"}, false},
        {{"POST /subjects/s", one, 200, "\"id\":1"}, true},
        {{"POST /subjects/s", two, 404, ""}, true},
        {{"GET /subjects/s/versions/latest", NULL, 200, "\"id\":1"}, true},
        {{"GET /contexts/dev/subjects", NULL, 200, "[]"}, true},
        {{"GET /schemas/ids/1", NULL, 200, "Order"}, true},
        {{"GET /schemas", NULL, 200, "Order"}, false},
        {{"*GET /v1/topics", NULL, 200, "items"}, false},
    };
    struct calls *w = *state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        play(w, &steps[i].step, 1);
        if (w->was_lookup != steps[i].is_lookup)
            fail_msg("step %zu, %s", i, steps[i].step.line);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REGISTRY_TEST(test_registers),       REGISTRY_TEST(test_lookups),
        REGISTRY_TEST(test_refuses),         REGISTRY_TEST(test_deletes),
        REGISTRY_TEST(test_settings),        REGISTRY_TEST(test_names),
        REGISTRY_TEST(test_metadata),        REGISTRY_TEST(test_contract_breaks_a_policy),
        REGISTRY_TEST(test_contract),        REGISTRY_TEST(test_large),
        REGISTRY_TEST(test_long_patterns),   REGISTRY_TEST(test_keeps_nothing),
        REGISTRY_TEST(test_contract_refers), REGISTRY_TEST(test_costs),
        REGISTRY_TEST(test_contract_files),  REGISTRY_TEST(test_contract_takes_number),
        REGISTRY_TEST(test_legacy_versions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
