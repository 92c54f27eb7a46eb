/* Channels of a document as topics: what is taken over, and what is said about the rest. */
#include "asyncapi/read.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* The only topic as the document makes it, and all notes; with ' for ". */
static void expect(const char *channel, const char *topic, const char *notes)
{
    struct bytes text = {0}, told = {0}, found = {0};
    struct json_doc doc = {0};
    struct asyncapi_reading r;
    bytes_printf(
        &text,
        "{'asyncapi':'3.0.0','channels':{'c':%s},'components':{'schemas':{'S':{'type':'object',"
        "'properties':{'s':{'$ref':'#/components/schemas/S'}}}}}}",
        channel);
    for (size_t i = 0; i < text.n; i++)
        text.p[i] = text.p[i] == '\'' ? '"' : text.p[i];
    assert_int_equal(json_parse(&doc, bytes_slice(&text), NULL, NULL), 0);
    asyncapi_read(&doc, "t", &r);
    for (size_t i = 0; i < r.notes_n; i++)
        bytes_printf(&told, "%s%s", r.note[i].text, r.note[i].refused ? "!" : ";");
    if (r.topics_n)
        bytes_add_slice(&found, r.topic[0].json);
    for (size_t i = 0; i < found.n; i++)
        found.p[i] = found.p[i] == '"' ? '\'' : found.p[i];
    assert_string_equal(bytes_cstr(&found), topic);
    assert_string_equal(bytes_cstr(&told), notes);
    asyncapi_reading_free(&r);
    json_free(&doc);
    bytes_free(&text);
    bytes_free(&told);
    bytes_free(&found);
}

#define SCHEMA "http://json-schema.org/draft-07/schema#"

static void test_values(void **state)
{
    (void)state;
    /* A schema that refers to itself elsewhere comes along, once. */
    expect(
        "{'messages':{'m':{'payload':{'type':'array','items':{'$ref':'#/components/schemas/S'}}}}}",
        "{'kind':'Topic','name':'c','value':{'format':'json','schema':'{\\'$schema\\':\\'" SCHEMA
        "\\',\\'definitions\\':{\\'S\\':{\\'type\\':\\'object\\',\\'properties\\':{\\'s\\':{\\'$"
        "ref\\':\\'#/"
        "definitions/S\\'}}}},\\'type\\':\\'array\\',\\'items\\':{\\'$ref\\':\\'#/definitions/"
        "S\\'},\\'x-writ-messages\\':[{\\'name\\':\\'m\\'}]}'},'tags':{},"
        "'team':'t'}",
        "");
    expect("{'messages':{'m':{'payload':{'$ref':'other.yaml'}}}}",
           "{'kind':'Topic','name':'c','value':{'format':'bytes'},'tags':{},'team':'t'}",
           "\"other.yaml\" is not a file that can be read!there is no payload here, so any bytes "
           "are accepted;");
}

static void test_rest(void **state)
{
    (void)state;
    expect("{'tags':[{'name':'a:1'},{'name':'a:2'},{'name':'team:x'}],'x-writ':{'value':{'format':'"
           "bytes'}},"
           "'bindings':{'kafka':{'topic':'k','topicConfiguration':{'retention.ms':5}},'amqp':{}}}",
           "{'kind':'Topic','name':'k','value':{'format':'bytes'},'team':'x','tags':{'a':'1'},'"
           "retention':{'time'"
           ":'5ms'}}",
           "a second tag a is not imported;amqp is not imported: contracts have no equivalent;");
    expect("{'x-writ':{'value':{'format':'bytes'},'retention':{'local':'2d'}},"
           "'bindings':{'kafka':{'topicConfiguration':{'retention.ms':-1}}}}",
           "{'kind':'Topic','name':'c','value':{'format':'bytes'},"
           "'retention':{'local':'2d','time':'forever'},'tags':{},'team':'t'}",
           "");
    expect("{'address':null}", "",
           "this channel is not imported: its address is null, so it names no topic;");
    expect("{'address':'a.{b}'}", "",
           "a.{b} is not imported: a channel with parameters stands for many topics; choose them "
           "with --parameter NAME=VALUE;");
}

/* More messages than a contract can take; in AsyncAPI 2 the last one stands elsewhere. */
static void test_many_messages(void **state)
{
    (void)state;
#define EIGHT "{},{},{},{},{},{},{},{}"
    expect("{'publish':{'message':{'oneOf':[" EIGHT "," EIGHT "," EIGHT "," EIGHT "," EIGHT
           "," EIGHT "," EIGHT "," EIGHT "]}},'subscribe':{'message':{'name':'last'}}}",
           "{'kind':'Topic','name':'c','value':{'format':'bytes'},'tags':{},'team':'t'}",
           "65 messages: a topic can have at most 64!there is no payload here, so any bytes are "
           "accepted;");
#undef EIGHT
}

#define AVRO(schema) "'payload':{'schemaFormat':'avro','schema':" schema "}"
#define TOPIC(value, rest)                                                                         \
    "{'kind':'Topic','name':'c','value':{" value "}," rest "'tags':{},'team':'t'}"
#define INT          "'format':'avro','schema':'\\'int\\''"
#define BOUND(kafka) "{" AVRO("'int'") ",'bindings':{'kafka':{" kafka "}}}"
#define NO_FRAMING   "the location of the schema ID cannot be imported: "
#define STATE_IT                                                                                   \
    ". State value.framing in the channel's x-writ, or value.format: bytes to accept any value!"

static void test_framing(void **state)
{
    (void)state;
    expect("{'messages':{'m':" BOUND(
               "'schemaIdLocation':'payload','schemaIdPayloadEncoding':'confluent'") "}}",
           TOPIC(INT ",'framing':'confluent'", ""), "");
    expect("{'messages':{'m':" BOUND(
               "'schemaIdLocation':'header','schemaLookupStrategy':'RecordNameStrategy'") "}}",
           TOPIC(INT ",'framing':'header'", ""),
           "schemaLookupStrategy is not imported: the subject is named after the topic, because "
           "not every payload is a record or has a title;");
    expect("{'messages':{'m':" BOUND("'schemaIdPayloadEncoding':'apicurio-new'") "}}",
           TOPIC(INT, ""),
           NO_FRAMING "only the framings of Confluent's serializers are supported" STATE_IT);
    expect("{'messages':{'m':" BOUND("") ",'n':" BOUND("'schemaIdLocation':'header'") "}}",
           TOPIC(INT, ""),
           NO_FRAMING "the messages differ in this, but a topic has one framing" STATE_IT
                      "the messages m and n cannot always be told apart; give each a different "
                      "const in a member or a header;");
    expect("{'messages':{'m':{'bindings':{'kafka':{'schemaIdLocation':'header'}}}}}",
           TOPIC("'format':'bytes'", ""),
           "there is no payload here, so any bytes are accepted;"
           "the location of the schema ID is not imported: the values have no schema;");
}

static void test_traits(void **state)
{
    (void)state;
    expect("{'x-t':{'name':'Lost','headers':{'required':['trace']},'correlationId':{}},"
           "'messages':{'m':{" AVRO("'int'") ",'name':'Own','traits':["
                                             "{'headers':{'required':['earlier']},'summary':'Says'}"
                                             ",{'$ref':'#/channels/c/x-t'},"
                                             "{'bindings':{'kafka':{'schemaIdLocation':'header','"
                                             "key':{'type':'string'}}}}]}}}",
           TOPIC(INT ",'framing':'header'", "'type':'Own','headers':{'required':['trace']},'key':{'"
                                            "format':'string'},'description':'Says',"),
           "correlationId is not imported: contracts have no equivalent;");
}

static void test_references_in_other_formats(void **state)
{
    (void)state;
#define NO_ID                                                                                      \
    "these Avro values carry no schema ID, so no field can be added later. For a new topic, add "  \
    "schemaIdLocation: payload to each message's Kafka binding; otherwise state value.framing: "   \
    "none in x-writ;"
#define X "{'$ref':'#/channels/c/x-s'}"
    expect("{'x-s':{'schemaFormat':'avro','schema':'int'},'messages':{'m':{" AVRO(
               "{'$ref':'#/channels/c/x-s/schema'}") "}}}",
           TOPIC(INT, ""), NO_ID);
    expect("{'x-s':{'schemaFormat':'avro','schema':'int'},'messages':{'m':{" AVRO(X) "}}}",
           TOPIC(INT, ""), NO_ID);
    /* A named type is defined once, though it refers to itself. */
    expect("{'x-s':{'type':'record','name':'R','namespace':'n','fields':[{'type':['null'," X
           "]}]},'messages':{'m':{" AVRO(X) "}}}",
           TOPIC("'format':'avro','schema':'{\\'type\\':\\'record\\',\\'name\\':\\'R\\',\\'"
                 "namespace\\':\\'n\\',\\'fields\\':[{\\'type\\':[\\'null\\',\\'n.R\\']}],"
                 "\\'x-writ-messages\\':[{\\'name\\':\\'m\\',\\'schema\\':\\'n.R\\'}]}'",
                 ""),
           NO_ID);
#define TIMES_64(s) TIMES_4(TIMES_4(TIMES_4(s)))
#define TIMES_4(s)  s s s s
    expect("{'x-s':[" X "],'messages':{'m':{" AVRO(X) "}}}",
           TOPIC("'format':'avro','schema':'" TIMES_64("[") "[null]" TIMES_64("]") "'", ""),
           "this Avro schema expands without end or is too large with its references!" NO_ID);
    expect("{'x-s':'message M {}','messages':{'m':{'payload':{'schemaFormat':'protobuf','schema':" X
           "}}}}",
           TOPIC("'format':'protobuf','schema':'// x-writ-messages: "
                 "[{\\'name\\':\\'m\\',\\'schema\\':\\'M\\'}]\\nmessage M {}'",
                 ""),
           "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_values),        cmocka_unit_test(test_rest),
        cmocka_unit_test(test_many_messages), cmocka_unit_test(test_framing),
        cmocka_unit_test(test_traits),        cmocka_unit_test(test_references_in_other_formats),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
