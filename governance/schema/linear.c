#include "schema/linear.h"

#include "schema/compiled.h"
#include "json/linear.h"

bool schema_is_linear(const struct schema *s)
{
    return schema_format_of(s) == SCHEMA_JSON && json_program_is_linear(schema_compiled(s));
}
