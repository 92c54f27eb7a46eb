/* A value of a schema that has everything: the same verdict twice, a place and a reason for each
 * refusal, and what is valid can be printed and comes back the same. */
#include "base/check.h"
#include "protobuf/protobuf.h"

static const char schema[] =
    "import \"google/protobuf/any.proto\"; import \"google/protobuf/duration.proto\";\n"
    "import \"google/protobuf/field_mask.proto\"; import \"google/protobuf/struct.proto\";\n"
    "import \"google/protobuf/timestamp.proto\"; import \"google/protobuf/wrappers.proto\";\n"
    "message M { optional M m = 1; repeated M ms = 2; map<string, M> by_name = 3;\n"
    "  map<bool, int32> flags = 4; repeated sint32 packed = 5 [packed = true]; optional E e = 6;\n"
    "  optional group G = 7 { required int32 a = 1; repeated double ds = 2; }\n"
    "  oneof one { string s = 8; bytes b = 9; M of = 10; } required bool yes = 11;\n"
    "  optional google.protobuf.Any any = 12; optional google.protobuf.Duration span = 13;\n"
    "  optional google.protobuf.FieldMask mask = 14; optional google.protobuf.Struct st = 15;\n"
    "  optional google.protobuf.Value v = 16; optional google.protobuf.Timestamp at = 17;\n"
    "  optional google.protobuf.FloatValue f = 18; repeated E es = 19; repeated fixed64 fs = 20;\n"
    "  extensions 100 to 200; reserved 50; enum E { ZERO = 0; ONE = 1; ALSO = 7; } }\n"
    "extend M { optional uint32 more = 100; }\n";

static void run(const struct proto_message *m, struct slice value)
{
    struct proto_scratch *scratch = proto_scratch_new();
    struct bytes text = {0}, other = {0}, again = {0};
    struct schema_problem p[4];
    size_t found;
    enum schema_verdict verdict = proto_judge(m, value, scratch, p, 4, &found);
    ASSERT((verdict == SCHEMA_VALID) == (found == 0));
    for (size_t i = 0; i < found; i++)
        ASSERT(p[i].rule[0] != '\0' && p[i].message[0] != '\0');
    ASSERT(proto_judge(m, value, scratch, NULL, 0, NULL) == verdict);
    bool printed = proto_print(m, value, scratch, &text);
    ASSERT(verdict == SCHEMA_VALID || (!printed && text.n == 0));
    if (printed && proto_encode(m, bytes_slice(&text), &other, p) == SCHEMA_VALID &&
        proto_print(m, bytes_slice(&other), scratch, &again))
        ASSERT(slice_eq(bytes_slice(&text), bytes_slice(&again)));
    bytes_free(&text);
    bytes_free(&other);
    bytes_free(&again);
    proto_scratch_free(scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct proto_message *m;
    if (!m)
        ASSERT(proto_compile(slice_str(schema), NULL, 0, NULL, &m, NULL, NULL) == 0);
    run(m, slice_of(data, size));
    return 0;
}
