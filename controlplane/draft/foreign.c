#include "draft/foreign.h"

#include "base/ascii_space.h"
#include "base/json_read.h"
#include "base/shell_word.h"
#include "draft/source.h"

/* A file that is one JSON value, or else may be YAML. */
struct foreign_file {
    struct slice text;
    struct json_doc doc;
    bool is_json;
};

static struct slice take_text_line(struct slice *rest)
{
    const uint8_t *end = slice_find(*rest, '\n');
    struct slice line = slice_of(rest->p, end ? (size_t)(end - rest->p) : rest->n);
    *rest = slice_from(*rest, line.n + (end != NULL));
    return line;
}

static size_t identifier_length(struct slice s)
{
    size_t n = 0;
    while (n < s.n && (s.p[n] == '_' || ((s.p[n] | 0x20) >= 'a' && (s.p[n] | 0x20) <= 'z') ||
                       (n > 0 && s.p[n] >= '0' && s.p[n] <= '9')))
        n++;
    return n;
}

static void skip_quote(struct slice *s)
{
    if (!slice_take(s, "\""))
        (void)slice_take(s, "'");
}

/* ---- Documents in JSON or YAML ---- */

/* The source of a member of the root, or SLICE_NULL. Of YAML it is only the rest of the line, which
 * also works for documents that Writ's own reader of YAML rejects. */
static struct slice root_member(const struct foreign_file *f, const char *name)
{
    if (f->is_json) {
        uint32_t node = json_find(&f->doc, 0, name);
        return node == JSON_NONE ? SLICE_NULL : json_verbatim(&f->doc, node);
    }
    for (struct slice rest = f->text; rest.n > 0;) {
        struct slice line = take_text_line(&rest);
        skip_quote(&line);
        if (!slice_take(&line, name))
            continue;
        skip_quote(&line);
        if (slice_take(&line, ":"))
            return ascii_trim(line);
    }
    return SLICE_NULL;
}

static bool root_has_container(const struct foreign_file *f, const char *name)
{
    struct slice value = root_member(f, name);
    return value.p && (value.n == 0 || slice_find(SLICE_LIT("{[#&"), (char)value.p[0]));
}

static bool root_has_version(const struct foreign_file *f, const char *name)
{
    struct slice value = root_member(f, name);
    skip_quote(&value);
    (void)slice_take(&value, "v");
    return slice_take_int(&value, INT32_MAX) >= 0 && slice_take(&value, ".");
}

static bool root_has_kind(const struct foreign_file *f, const char *kind)
{
    struct slice value = root_member(f, "kind");
    skip_quote(&value);
    return slice_take(&value, kind) && identifier_length(value) == 0;
}

/* A record can have one member of such a name, so each kind needs at least two. */
static bool is_api_document(const struct foreign_file *f, const char *standard)
{
    return root_has_version(f, standard) &&
           (root_has_container(f, "info") || root_has_container(f, "channels") ||
            root_has_container(f, "components"));
}

/* ODCS 3 and 2, and the Data Contract Specification that preceded it. */
static bool is_data_contract(const struct foreign_file *f)
{
    if (root_has_version(f, "dataContractSpecification"))
        return root_has_container(f, "info") || root_has_container(f, "models");
    if (!root_has_kind(f, "DataContract"))
        return false;
    return root_has_container(f, "schema") || root_has_container(f, "dataset") ||
           (root_has_version(f, "apiVersion") && root_member(f, "version").p &&
            root_member(f, "status").p);
}

static void put_apply_commands(struct slice path, const char *options, struct bytes *out)
{
    static const char *const commands[] = {"plan", "apply"};
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        bytes_printf(out, "\n  writ %s -f ", commands[i]);
        shell_add_word(out, path);
        bytes_add_str(out, options);
    }
}

static void put_draft_command(const char *topic, const char *from, struct bytes *out)
{
    bytes_add_str(out, "writ new topic ");
    shell_add_word(out, slice_str(topic));
    bytes_printf(out, " --from %s", from);
}

static bool explain_document(const struct foreign_file *f, struct slice path, const char *topic,
                             struct bytes *out)
{
    if (is_api_document(f, "asyncapi")) {
        bytes_add_str(out, "is an AsyncAPI document, not a sample record. It needs no draft, "
                           "because these commands make a topic of each channel:");
        put_apply_commands(path, " --team TEAM", out);
    } else if (root_has_kind(f, "Topic") && root_member(f, "name").p && root_member(f, "team").p &&
               root_has_container(f, "value")) {
        bytes_add_str(out, "is already a contract, not a sample record. To create its topic:");
        put_apply_commands(path, "", out);
    } else if (is_data_contract(f)) {
        bytes_add_str(out, "is a data contract (ODCS), not a sample record. Export its schema as "
                           "JSON Schema, as `datacontract export` does, and then run:\n  ");
        put_draft_command(topic, "SCHEMA.json", out);
    } else if (is_api_document(f, "openapi") || is_api_document(f, "swagger")) {
        bytes_add_str(out, "is an OpenAPI document, not a sample record. Save the schema of the "
                           "records in a file of its own, and then run:\n  ");
        put_draft_command(topic, "SCHEMA.json", out);
    } else {
        return false;
    }
    return true;
}

/* ---- Python ---- */

/* The last class of the module, which is usually the one that uses the others. */
static struct slice last_class_name(struct slice text)
{
    struct slice found = SLICE_NULL;
    while (text.n > 0) {
        struct slice line = take_text_line(&text);
        size_t n = slice_take(&line, "class ") ? identifier_length(line) : 0;
        if (n > 0 && n < line.n && slice_find(SLICE_LIT("(:["), (char)line.p[n]))
            found = slice_of(line.p, n);
    }
    return found;
}

/* A cell of CSV may contain a program, but the first row does not begin as one. */
static bool begins_as_python(struct slice text)
{
    static const char *const starts[] = {"import ", "from ", "class ", "#", "@", "\"\"\"", "'''"};
    text = ascii_trim(text);
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
        if (slice_starts(text, slice_str(starts[i])))
            return true;
    return false;
}

static void explain_python(struct slice path, struct slice model, const char *topic,
                           struct bytes *out)
{
    struct bytes from = {0};
    path = draft_has_ending(path, ".py") ? path : SLICE_LIT("FILE.py");
    model = model.n > 0 ? model : SLICE_LIT("CLASS");
    bytes_printf(&from, "%.*s:%.*s", SLICE_FMT(path), SLICE_FMT(model));
    bytes_add_str(out, "is Python source, not a sample record. For a pydantic model, name its "
                       "class. The command then imports the file:\n  ");
    put_draft_command(topic, "", out);
    shell_add_word(out, bytes_slice(&from));
    bytes_free(&from);
}

bool draft_foreign_explain(struct slice path, struct slice text, const char *topic,
                           struct bytes *out)
{
    static const struct json_limits limits = {.max_depth = 256, .allow_duplicates = true};
    struct foreign_file f = {.text = text};
    struct slice model = last_class_name(text);
    if (draft_source_is_named(path))
        return false;
    if (draft_has_ending(path, ".py") || draft_has_ending(path, ".pyi") ||
        (model.n > 0 && begins_as_python(text))) {
        explain_python(path, model, topic, out);
        return true;
    }
    f.is_json = json_parse(&f.doc, text, &limits, NULL) == 0;
    bool is_foreign = explain_document(&f, path, topic, out);
    json_free(&f.doc);
    return is_foreign;
}
