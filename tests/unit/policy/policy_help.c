#include "policy_help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* What a JSON Schema cannot say: it compares fields, counts bytes, or computes. */
static bool beyond_schema(const struct document_error *e)
{
    static const char *const details[] = {"answer itself",     "of this list twice",
                                          "the same to, with", "more than the",
                                          "min is longer",     "later than not_before",
                                          "no meaning with",   "is reserved",
                                          "has the same id",   "not a safe Ed25519",
                                          "must be at ",       "regular expression",
                                          "leave it out",      "requires min_insync_replicas",
                                          "bytes long",        "\"kind\" is",
                                          "no kind",           "must be a map with kind"};
    if (strncmp(e->pointer, "/once/", 6) == 0 || strstr(e->detail, "once.") != NULL)
        return true; /* its fields hang on one another */
    if (strncmp(e->pointer, "/personal", 9) == 0 || strstr(e->detail, "list only topics") != NULL)
        return true; /* likewise */
    for (size_t i = 0; i < sizeof details / sizeof details[0]; i++)
        if (strstr(e->detail, details[i]) != NULL)
            return true;
    return false;
}

/* document_describe must allow what document_parse takes, and nothing else that it can tell. */
static void check_description(struct slice json, const struct document *d, enum document_kind kind,
                              const struct document_errors *errors)
{
    struct bytes text = {0};
    struct json_writer w;
    struct schema *schema = NULL;
    struct schema_options options = {0};
    struct schema_problem problem = {.path = ""};
    struct err err = {0};
    json_writer_init(&w, &text);
    document_describe(kind, false, &w);
    if (schema_compile(SCHEMA_JSON, bytes_slice(&text), NULL, 0, &options, &schema, &problem,
                       &err) != 0)
        fail_msg("the description is no schema: %s at %s", err.msg, problem.path);
    struct schema_scratch *scratch = schema_scratch_new();
    bool allowed = schema_validate(schema, json, scratch, &problem) == SCHEMA_VALID;
    if (d != NULL && !allowed)
        fail_msg("taken, but the description says: %s %s: %.*s", problem.path, problem.message,
                 SLICE_FMT(json));
    bool told = errors->n == 0;
    for (size_t i = 0; i < errors->n; i++)
        told |= beyond_schema(&errors->item[i]);
    if (d == NULL && allowed && !told)
        fail_msg("the description allows what is refused (%s): %.*s", errors->item[0].detail,
                 SLICE_FMT(json));
    schema_scratch_free(scratch);
    schema_unref(schema);
    bytes_free(&text);
}

struct document *help_parse(const char *json, struct document_errors *errors)
{
    struct json_doc doc = {0};
    struct err err = {0};
    if (json_parse(&doc, slice_str(json), NULL, &err) != 0)
        fail_msg("the test's own JSON: %s in %s", err.msg, json);
    struct document *d = document_parse(&doc, 0, errors);
    enum document_kind kind;
    uint32_t name = json_type(&doc, 0) == JSON_OBJECT ? json_get(&doc, 0, "kind") : JSON_NONE;
    if (json_type(&doc, name) == JSON_STRING && document_kind_parse(json_raw(&doc, name), &kind))
        check_description(slice_str(json), d, kind, errors);
    json_free(&doc);
    return d;
}

struct document *help_document(const char *json)
{
    struct document_errors errors = {0};
    struct document *d = help_parse(json, &errors);
    if (d == NULL)
        fail_msg("refused: %s at %s: %s", errors.item[0].code, errors.item[0].pointer,
                 errors.item[0].detail);
    assert_int_equal(errors.n, 0);
    document_errors_free(&errors);
    return d;
}

void help_refused(const char *json, const char *code, const char *pointer, const char *part)
{
    struct document_errors errors = {0};
    struct document *d = help_parse(json, &errors);
    if (d != NULL)
        fail_msg("accepted: %s", json);
    for (size_t i = 0; i < errors.n; i++) {
        if (errors.n != 1 || strcmp(errors.item[i].code, code) != 0 ||
            strcmp(errors.item[i].pointer, pointer) != 0 ||
            strstr(errors.item[i].detail, part) == NULL)
            fail_msg("error %zu of %zu: %s at %s: %s (wanted %s at %s: %s)", i, errors.n,
                     errors.item[i].code, errors.item[i].pointer, errors.item[i].detail, code,
                     pointer, part);
    }
    document_errors_free(&errors);
}
