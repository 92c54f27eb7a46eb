/* A payload under a schema that uses every part of json/plain.h. The fast paths give the same
 * verdict and the same problems as the evaluation of a tape, in which PCRE2 matches every pattern.
 */
#include "base/check.h"
#include "json/internal.h"

enum { PROBLEMS_MAX = 4 };

static const char plain_schema[] =
    "{\"maxProperties\":9,\"properties\":{"
    "\"id\":{\"format\":\"uuid\"},"
    "\"placed\":{\"type\":\"string\",\"format\":\"date-time\"},"
    "\"state\":{\"enum\":[\"new\",\"shipped\"]},"
    "\"a name of 19 bytes.\":{\"type\":[\"boolean\",\"null\"]},"
    "\"say \\\"x\\\"\":{\"const\":\"x\"},"
    "\"fourteen bytes\":{\"exclusiveMinimum\":-3,\"exclusiveMaximum\":12345678},"
    "\"\":{\"multipleOf\":0.5},"
    "\"no\":false,"
    "\"u\":{\"oneOf\":[{\"type\":\"null\"},{\"enum\":[7,true]},"
    "{\"type\":\"object\",\"properties\":{\"t\":{\"const\":\"a\"},\"u\":{\"$ref\":\"#\"}}},"
    "{\"type\":\"object\",\"properties\":{\"t\":{\"enum\":[\"b\",1]}},\"required\":[\"t\"],"
    "\"patternProperties\":{\"^x(-y)*$\":{\"uniqueItems\":true}},\"additionalProperties\":false}]},"
    "\"c\":{\"properties\":{\"n\":{}},\"if\":{\"properties\":{\"n\":{\"minimum\":5}}},"
    "\"then\":{\"required\":[\"m\"]}},"
    "\"items\":{\"type\":\"array\",\"minItems\":1,\"maxItems\":3,\"items\":{"
    "\"type\":\"object\",\"required\":[\"sku\"],\"additionalProperties\":false,\"properties\":{"
    "\"sku\":{\"type\":\"string\",\"pattern\":\"^[A-Z]{2}-[0-9]*[0-5]?$\"},"
    "\"name\":{\"minLength\":2,\"maxLength\":5,\"pattern\":\"^.*[^a]\"},"
    "\"quantity\":{\"type\":\"integer\",\"minimum\":1,\"maximum\":500},"
    "\"price\":{\"type\":\"number\",\"minimum\":0}}}}}}";

static struct json_program *compile_plain(bool has_tables)
{
    const struct json_compile_options options = {.check_formats = true};
    struct json_program *p = NULL;
    int rc = json_program_compile(slice_str(plain_schema), NULL, 0, &options, &p, NULL, NULL);
    ASSERT(rc == 0 && p->plain_of != NULL);
    for (uint32_t i = 0; !has_tables && i < p->patterns_n; i++)
        p->patterns[i]->table = NULL;
    return p;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct json_program *fast, *general;
    static struct json_scratch_run *s;
    if (s == NULL) {
        s = json_scratch_new();
        fast = compile_plain(true);
        general = compile_plain(false);
        general->plain_of = NULL;
    }
    struct schema_problem got[PROBLEMS_MAX], expected[PROBLEMS_MAX];
    size_t got_n, expected_n;
    struct slice payload = slice_of(data, size);
    enum schema_verdict verdict = json_program_run(fast, payload, s, got, PROBLEMS_MAX, &got_n);
    ASSERT(verdict == json_program_run(general, payload, s, expected, PROBLEMS_MAX, &expected_n));
    ASSERT(got_n == expected_n);
    for (size_t i = 0; i < got_n; i++)
        ASSERT(strcmp(got[i].path, expected[i].path) == 0 &&
               strcmp(got[i].rule, expected[i].rule) == 0 &&
               strcmp(got[i].message, expected[i].message) == 0);
    return 0;
}
