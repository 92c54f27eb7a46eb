/* The input is a YAML text, a NUL, and the JSON that each of its documents shall become. An edit
 * checks its own result, so this looks for memory errors, and for edits that do not settle. */
#include "base/check.h"
#include "base/codec.h"
#include "documents/yaml_edit.h"

static int change_to(void *arg, struct slice json, struct bytes *changed, struct err *err)
{
    (void)json;
    (void)err;
    bytes_add_slice(changed, *(const struct slice *)arg);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = slice_of(data, size);
    const uint8_t *end = slice_find(text, '\0');
    if (end == NULL || !utf8_valid(text))
        return 0;
    text.n = (size_t)(end - data);
    struct slice wanted = slice_of(end + 1, size - text.n - 1);
    struct bytes once = {0}, twice = {0};
    struct err err = {0};
    if (yaml_edit("a", text, size % 2, change_to, &wanted, &once, &err) == 0 && once.n > 0) {
        ASSERT(yaml_edit("a", bytes_slice(&once), size % 2, change_to, &wanted, &twice, &err) == 0);
        ASSERT(slice_eq(bytes_slice(&once), bytes_slice(&twice)));
    }
    bytes_free(&once);
    bytes_free(&twice);
    return 0;
}
