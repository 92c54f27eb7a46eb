#include "documents/schema_update.h"

#include "base/ascii_space.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/text_encoding.h"
#include "documents/bundle.h"
#include "documents/limits.h"
#include "documents/yaml_edit.h"
#include "os/files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const struct json_limits update_limits = {.max_depth = 512};

struct contract_edit {
    struct schema_update *update;
    const char *file;
    size_t found_n;
    struct arena arena;
};

/* ---- Files ---- */

/* A symbolic link stays one, and the file keeps its permissions. */
static int replace_file(const char *path, struct slice text, struct err *err)
{
    struct bytes temporary = {0};
    struct stat status;
    char *real = realpath(path, NULL);
    if (real == NULL || stat(real, &status) != 0 || access(real, W_OK) != 0) {
        int rc = err_set(err, ERR_IO, "cannot write %s: %s", path, strerror(errno));
        free(real);
        return rc;
    }
    bytes_printf(&temporary, "%s.XXXXXX", real);
    (void)bytes_cstr(&temporary);
    int fd = mkstemp((char *)temporary.p);
    bool is_written = fd >= 0 && fchmod(fd, status.st_mode & ACCESSPERMS) == 0 &&
                      file_write_all(fd, text) && fsync(fd) == 0 &&
                      rename(bytes_cstr(&temporary), real) == 0;
    int rc = is_written ? 0 : err_set(err, ERR_IO, "cannot write %s: %s", path, strerror(errno));
    if (fd >= 0)
        (void)close(fd);
    if (fd >= 0 && !is_written)
        (void)unlink(bytes_cstr(&temporary));
    bytes_free(&temporary);
    free(real);
    return rc;
}

/* The byte order mark of UTF-8 stays. A file in another encoding becomes UTF-8 if it changes. */
static int read_for_edit(const char *path, struct bytes *text, struct err *err)
{
    int rc = file_read(path, DOCUMENTS_FILE_MAX_BYTES, text, err);
    struct slice rest = bytes_slice(text);
    return rc != 0 || (text_take_mark(&rest) && utf8_valid(rest)) ? rc
                                                                  : text_decode(path, text, err);
}

static void put_with_line_ends_of(struct slice old, struct slice text, struct bytes *out)
{
    const uint8_t *end = slice_find(old, '\n');
    bool has_returns = end != NULL && end > old.p && end[-1] == '\r';
    for (size_t i = 0; i < text.n; i++) {
        if (has_returns && text.p[i] == '\n' && (i == 0 || text.p[i - 1] != '\r'))
            bytes_add_u8(out, '\r');
        bytes_add_u8(out, text.p[i]);
    }
}

/* With a NULL `change`, the schema is the file's whole text. */
static int edit_file(struct schema_update *u, const char *path, bool is_schema, yaml_change change,
                     void *arg, struct err *err)
{
    struct bytes old = {0}, text = {0};
    int rc = read_for_edit(path, &old, err);
    if (rc == 0 && change != NULL)
        rc = yaml_edit(path, bytes_slice(&old), is_schema, change, arg, &text, err);
    else if (rc == 0)
        put_with_line_ends_of(bytes_slice(&old), u->schema, &text);
    if (rc == 0 && !slice_eq(bytes_slice(&old), bytes_slice(&text))) {
        rc = replace_file(path, bytes_slice(&text), err);
        u->is_changed = rc == 0;
    }
    bytes_free(&old);
    bytes_free(&text);
    return rc;
}

/* ---- A schema in a file of its own ---- */

static int change_schema(void *arg, struct slice json, struct bytes *changed, struct err *err)
{
    const struct schema_update *u = arg;
    (void)json;
    (void)err;
    bytes_add_slice(changed, u->schema);
    return 0;
}

/* Avro's comments are not YAML's, so such a file is replaced as a whole. */
static int update_schema_file(struct schema_update *u, struct err *err)
{
    const char *path = bytes_cstr(&u->file);
    bool is_text = u->format == SCHEMA_PROTOBUF ||
                   (u->format == SCHEMA_AVRO && !path_ends_with(path, ".yaml") &&
                    !path_ends_with(path, ".yml"));
    return edit_file(u, path, true, is_text ? NULL : change_schema, u, err);
}

/* ---- A schema in the contract ---- */

/* Appends the document with this member of an object set to a JSON value. */
static void put_with_member(const struct json_doc *d, uint32_t object, const char *name,
                            struct slice value, struct bytes *out)
{
    uint32_t old = json_find(d, object, name);
    struct slice replaced =
        old != JSON_NONE ? json_verbatim(d, old) : slice_of(slice_end(json_raw(d, object)) - 1, 0);
    bytes_add(out, d->text.p, (size_t)(replaced.p - d->text.p));
    if (old == JSON_NONE)
        bytes_printf(out, "%s\"%s\":", d->node[object].count > 0 ? "," : "", name);
    bytes_add_slice(out, value);
    bytes_add_slice(out, slice_from(d->text, (size_t)(slice_end(replaced) - d->text.p)));
}

static bool has_schema_already(const struct schema_update *u, struct slice stated)
{
    return u->format == SCHEMA_PROTOBUF ? slice_eq(ascii_trim(stated), ascii_trim(u->schema))
                                        : json_texts_equal(stated, u->schema, &update_limits);
}

static int change_topic(struct contract_edit *x, const struct json_doc *d, uint32_t topic,
                        struct bytes *changed, struct err *err)
{
    struct schema_update *u = x->update;
    uint32_t value = json_find(d, topic, "value");
    const char *format = json_get_cstr(d, value, "format", &x->arena);
    const char *drafted = schema_format_name(u->format);
    struct slice stated = json_string_or_null(d, json_find(d, value, "schema"), &x->arena);
    if (*format && strcmp(format, drafted) != 0 &&
        (u->format != SCHEMA_JSON || strcmp(format, "msgpack") != 0))
        return err_set(err, ERR_INVALID,
                       "%s: %s has value.format: %s, but the new schema is for %s", x->file,
                       u->topic, format, drafted);
    if (stated.p != NULL && path_is_meant(stated)) {
        path_beside(x->file, stated, &u->file);
        return 0;
    }
    if (stated.p != NULL && has_schema_already(u, stated))
        return 0;
    struct bytes schema = {0};
    struct json_writer w;
    json_writer_init(&w, &schema);
    if (u->format == SCHEMA_PROTOBUF)
        json_put_string(&w, u->schema);
    else
        json_put_raw(&w, u->schema);
    if (json_type(d, value) == JSON_OBJECT)
        put_with_member(d, value, "schema", bytes_slice(&schema), changed);
    else
        put_with_member(d, topic, "value",
                        slice_str(arena_printf(&x->arena, "{\"format\":\"%s\",\"schema\":%s}",
                                               drafted, bytes_cstr(&schema))),
                        changed);
    bytes_free(&schema);
    return 0;
}

static bool is_contract_of(const struct json_doc *d, uint32_t node, const char *topic)
{
    return json_string_is(d, json_find(d, node, "kind"), SLICE_LIT("Topic")) &&
           json_string_is(d, json_find(d, node, "name"), slice_str(topic));
}

/* JSON may have a list of documents, or an export. */
static int change_contract(void *arg, struct slice json, struct bytes *changed, struct err *err)
{
    struct contract_edit *x = arg;
    struct json_doc d = {0};
    int rc = json_parse(&d, json, &update_limits, err);
    uint32_t topic = rc == 0 && is_contract_of(&d, 0, x->update->topic) ? 0 : JSON_NONE;
    if (rc == 0)
        JSON_EACH (item, &d, json_type(&d, 0) == JSON_ARRAY ? 0 : json_find(&d, 0, "documents"))
            topic = is_contract_of(&d, item, x->update->topic) ? item : topic;
    if (topic != JSON_NONE && x->found_n++ == 0)
        rc = change_topic(x, &d, topic, changed, err);
    json_free(&d);
    return rc;
}

int schema_update_apply(struct schema_update *u, const char *contract_file, struct err *err)
{
    struct contract_edit x = {.update = u, .file = contract_file};
    arena_init(&x.arena, 0);
    int rc = edit_file(u, contract_file, false, change_contract, &x, err);
    if (rc == 0 && x.found_n == 0)
        rc = err_set(err, ERR_NOT_FOUND,
                     "%s has %s as an AsyncAPI channel, and not as a contract; change its schema "
                     "there",
                     contract_file, u->topic);
    if (rc == 0 && u->file.n > 0)
        rc = update_schema_file(u, err);
    else
        bytes_add_str(&u->file, contract_file);
    arena_free(&x.arena);
    return rc;
}
