#include "draft/pydantic.h"

#include <stdint.h>

static const uint8_t program_text[] = {
#include "pydantic_schema.inc"
};

struct slice draft_pydantic_program(void)
{
    return slice_of(program_text, sizeof program_text);
}
