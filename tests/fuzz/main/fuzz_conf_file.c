/* A node's configuration file. The node and writ check-config agree on whether it can be read. */
#include "base/check.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "main/conf_key.h"

static struct slice input;

int __wrap_file_read_text(const char *path, size_t most, struct bytes *out, struct err *err)
{
    if (strcmp(path, "input") != 0 || input.n > most)
        return err_set(err, ERR_IO, "%s: cannot be read", path);
    bytes_add_slice(out, input);
    return text_decode(path, out, err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct config *c = MEM_NEW(struct config);
    struct conf_problems all = {0};
    struct err err = {0};
    input = slice_of(data, size);
    conf_defaults(c);
    conf_load_all(c, "input", &all);
    conf_defaults(c);
    int rc = conf_load(c, "input", &err);
    ASSERT((rc == 0) == (all.n == 0));
    if (rc != 0)
        ASSERT(strncmp(err.msg, "input:", 6) == 0);
    else if (conf_check(c, &err) != 0)
        ASSERT(err.msg[0] != '\0');
    bytes_free(&all.text);
    bytes_free(&all.keys);
    mem_free(c);
    return 0;
}
