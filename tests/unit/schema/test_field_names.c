/* The names that a field has in the versions of a schema, and which names are declared. */
#include "masks.h"

#include "schema/field_names.h"
#include "schema/mask_names.h"

#define AVRO(name, fields) "{'type':'record','name':'" name "','fields':[" fields "]}"
#define IN_LIST(fields)                                                                            \
    AVRO("R", "{'name':'l','type':['null',{'type':'array','items':" AVRO(                          \
                  "I", fields) "}]},"                                                              \
                               "{'name':'m','type':{'type':'map','values':'I'}}")

static unsigned roles_at(struct mask_case *c, const char *pointer, const char *name)
{
    struct field_names names = field_names_of(c->mask, slice_str(pointer), &c->arena);
    return field_names_roles(names, (size_t)(strrchr(pointer, '/') - pointer), slice_str(name));
}

static void test_avro_aliases(void **state)
{
    static const char *const pointers[] = {"/l/*/id", "/m/key/id", "/m/*/id"};
    struct mask_case c = {.format = SCHEMA_AVRO,
                          {IN_LIST("{'name':'old','type':'int'},{'name':'n','type':'int'}"),
                           IN_LIST("{'name':'id','type':'int','aliases':['old']}")},
                          .is_framed = true};
    (void)state;
    case_open(&c);
    for (size_t i = 0; i < sizeof pointers / sizeof *pointers; i++) {
        assert_int_equal(roles_at(&c, pointers[i], "id"), FIELD_IS_NAMED);
        assert_int_equal(roles_at(&c, pointers[i], "old"), FIELD_IS_RENAMED);
        assert_int_equal(roles_at(&c, pointers[i], "n"), FIELD_IS_BESIDE);
        assert_int_equal(roles_at(&c, pointers[i], "unknown"), 0);
    }
    assert_true(schema_mask_declares_last(c.mask, SLICE_LIT("/l/0/old")));
    assert_true(schema_mask_declares_last(c.mask, SLICE_LIT("/m/key/id")));
    assert_false(schema_mask_declares_last(c.mask, SLICE_LIT("/m/id")));
    assert_false(schema_mask_declares_last(c.mask, SLICE_LIT("/l/0/unknown")));
    case_close(&c);
}

static void test_protobuf_numbers(void **state)
{
    struct mask_case c = {.format = SCHEMA_PROTOBUF,
                          {"syntax = 'proto3'; message R { int32 n = 2; R inner = 3; }",
                           "syntax = 'proto3'; message R { int32 old = 1; }",
                           "syntax = 'proto3'; message R { int32 id = 1; }"},
                          .is_framed = true};
    (void)state;
    case_open(&c);
    assert_int_equal(roles_at(&c, "/id", "old"), FIELD_IS_RENAMED);
    assert_int_equal(roles_at(&c, "/id", "n"), FIELD_IS_INSTEAD);
    assert_int_equal(roles_at(&c, "/id", "inner"), FIELD_IS_INSTEAD | FIELD_MAY_HOLD);
    case_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_avro_aliases),
                                       cmocka_unit_test(test_protobuf_numbers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
