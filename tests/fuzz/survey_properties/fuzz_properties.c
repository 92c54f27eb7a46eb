/* A client's properties file: as the survey's settings, and each of its values as a JAAS entry. All
 * results must be UTF-8. No file that it names can be read. */
#include "base/check.h"
#include "base/codec.h"
#include "base/text_encoding.h"
#include "commands/survey/properties.h"
#include "commands/survey/settings.h"

static struct slice input;

int __wrap_file_read(const char *path, size_t most, struct bytes *out, struct err *err)
{
    (void)most, (void)out;
    return err_set(err, ERR_IO, "%s: cannot be read", path);
}

int __wrap_file_read_text(const char *path, size_t most, struct bytes *out, struct err *err)
{
    (void)most;
    bytes_add_slice(out, input);
    return text_decode(path, out, err);
}

static void read_settings(void)
{
    struct survey_settings settings;
    struct err err = {0};
    ASSERT(survey_settings_read(&settings, "input", NULL, &err) == 0 || err.msg[0] != '\0');
    survey_settings_free(&settings);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct property *last = NULL, *options = NULL;
    struct bytes text = {0};
    struct arena arena;
    struct err err;
    input = slice_of(data, size);
    read_settings();
    arena_init(&arena, 0);
    if (__wrap_file_read_text("input", size, &text, &err) == 0)
        (void)properties_parse(bytes_slice(&text), &arena, &last, NULL);
    for (const struct property *p = last; p != NULL; p = p->earlier) {
        ASSERT(utf8_valid(slice_str(p->name)) && utf8_valid(slice_str(p->value)));
        (void)properties_parse_jaas(p->value, &arena, &options, NULL);
        for (const struct property *o = options; o != NULL; o = o->earlier)
            ASSERT(utf8_valid(slice_str(o->name)) && utf8_valid(slice_str(o->value)));
    }
    arena_free(&arena);
    bytes_free(&text);
    return 0;
}
