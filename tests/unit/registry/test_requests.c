/* Malformed bodies of registrations, and registrations of the record types that a contract lists.
 */
#include "steps.h"

/* In bodies, a single quote stands for a double one, and a backquote for an escaped one. */
static void play_requoted(struct calls *w, const struct step *step, size_t n)
{
    for (; n > 0; n--, step++) {
        struct bytes body = {0};
        for (const char *p = step->body ? step->body : ""; *p != '\0'; p++)
            if (*p == '`' || *p == '\'')
                bytes_add_str(&body, *p == '`' ? "\\\"" : "\"");
            else
                bytes_add_u8(&body, (uint8_t)*p);
        expect(w, step->line, step->body ? bytes_cstr(&body) : NULL, step->status, step->part);
        bytes_free(&body);
    }
}

#define REGISTER          "POST /subjects/s/versions"
#define INT_WITH(members) "{'schema':'`int`'," members "}"

static void test_malformed_bodies(void **state)
{
    static const struct step steps[] = {
        {REGISTER, "[]", 400, "must be a JSON object"},
        {REGISTER, "{'schema':1}", 422, "must be strings"},
        {REGISTER, INT_WITH("'references':{}"), 422, "references must be a list"},
        {REGISTER, INT_WITH("'references':[{'name':'a'}]"), 422, "A reference needs"},
        {REGISTER, INT_WITH("'references':[{'name':'a','subject':'b','version':1}]"), 422, "42201"},
        {REGISTER, INT_WITH("'metadata':[]"), 422, "metadata must be an object"},
        {REGISTER, INT_WITH("'version':1.5"), 422, "whole numbers"},
        {REGISTER, INT_WITH("'ruleSet':{'domainRules':{}}"), 422, "rules must be lists"},
        {REGISTER, INT_WITH("'ruleSet':{'domainRules':[{}]}"), 422, "each rule needs a name"},
        {REGISTER, INT_WITH("'ruleSet':{'domainRules':[{'name':'a'},{'name':'a'}]}"), 422,
         "same name"},
        {"GET /subjects", NULL, 200, "[]"},
        {REGISTER, "{'schema':'/* a comment */`int`'}", 200, "\"id\":1"},
        {"GET /schemas/ids/1/schema", NULL, 200, "\"int\""},
    };
    play_requoted(*state, steps, sizeof steps / sizeof *steps);
}

#define TYPE(name, more)                                                                           \
    "{`type`:`record`,`name`:`" name "`,`fields`:[{`name`:`a`,`type`:`int`}" more "]}"
#define OPTIONAL_FIELD      ",{`name`:`b`,`type`:`int`,`default`:0}"
#define REQUIRED_FIELD      ",{`name`:`c`,`type`:`int`}"
#define OF_TYPE(name, more) "{'schema':'" TYPE(name, more) "'}"
#define LISTING(topic)                                                                             \
    "{'kind':'Topic','name':'" topic                                                               \
    "','team':'t','value':{'format':'avro','framing':'confluent',"                                 \
    "'subjects':'record','schema':'[" TYPE("A", "") "," TYPE("B", "") "]'}}"

static void test_versions_of_record_types(void **state)
{
    static const struct step steps[] = {
        {"*POST /v1/apply",
         "{'documents':[{'kind':'Team','name':'t'}," LISTING("o") "," LISTING(
             "p") ","
                  "{'kind':'Policy','name':'root','proposals':'compatible'}]}",
         200, "\"created\":4"},
        {"POST /subjects/A", OF_TYPE("A", ""), 200, "\"id\":"},
        {"POST /subjects/A", OF_TYPE("A", ""), 200, "\"id\":"},
        {"POST /subjects/A", OF_TYPE("A", OPTIONAL_FIELD), 404, "\"error_code\":404"},
        /* Both contracts take a compatible version at once. */
        {"POST /subjects/A/versions", OF_TYPE("A", OPTIONAL_FIELD), 200, "\"id\":"},
        {"GET /subjects/o-value/versions/latest", NULL, 200, "default"},
        {"GET /subjects/p-value/versions/latest", NULL, 200, "default"},
        {"POST /subjects/A", OF_TYPE("A", OPTIONAL_FIELD), 200, "\"id\":"},
        {"POST /subjects/o-B/versions", OF_TYPE("B", REQUIRED_FIELD), 422, "proposal"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1,2]"},
    };
    play_requoted(*state, steps, sizeof steps / sizeof *steps);
}

int main(void)
{
    const struct CMUnitTest tests[] = {REGISTRY_TEST(test_malformed_bodies),
                                       REGISTRY_TEST(test_versions_of_record_types)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
