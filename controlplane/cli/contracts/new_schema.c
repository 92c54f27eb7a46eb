/* writ new schema: prints the JSON Schema for editors. */
#include "cli/internal.h"

#include "draft/editor_schema.h"

int cli_new_schema(struct cli *c)
{
    struct bytes text = {0};
    (void)c;
    editor_schema_write(&text);
    (void)puts(bytes_cstr(&text));
    bytes_free(&text);
    return CLI_DONE;
}
