/* The configuration file: one YAML mapping of plain values, read as libyaml's events so that each
 * message has its line. */
#include "main/conf_key.h"

#include "base/mem.h"
#include "main/conf_removed.h"
#include "os/files.h"

#include <stdio.h>
#include <yaml.h>

enum { KEYS_MAX = 256, FILE_MAX_BYTES = 1 << 20 };

struct reader {
    yaml_parser_t parser;
    yaml_event_t event;
    bool have_event;
    const char *path;
    struct err *err;
    struct conf_problems *problems; /* not NULL: errors are noted here, and reading goes on */
};

/* After an error: 0 when it has been noted, and the rest is to be read. */
static int note(struct reader *r, int rc)
{
    if (!rc || !r->problems)
        return rc;
    bytes_printf(&r->problems->text, "%s\n", r->err->msg);
    r->problems->n++;
    return 0;
}

static int bad(struct reader *r, const char *what)
{
    return err_set(r->err, ERR_INVALID, "%s:%zu: %s", r->path, r->event.start_mark.line + 1, what);
}

static int repeated(struct reader *r, const char *key)
{
    return err_set(r->err, ERR_INVALID, "%s:%zu: this key appears twice: %.60s", r->path,
                   r->event.start_mark.line + 1, key);
}

static int next(struct reader *r)
{
    if (r->have_event)
        yaml_event_delete(&r->event);
    r->have_event = false;
    if (!yaml_parser_parse(&r->parser, &r->event))
        return err_set(r->err, ERR_INVALID, "%s:%zu: %s", r->path, r->parser.problem_mark.line + 1,
                       r->parser.problem ? r->parser.problem : "not YAML");
    r->have_event = true;
    return 0;
}

static struct slice scalar(const yaml_event_t *e)
{
    return slice_of(e->data.scalar.value, e->data.scalar.length);
}

/* Over a list or a mapping, to its end. */
static int skip_value(struct reader *r)
{
    int depth = 0, rc = 0;
    do {
        yaml_event_type_t type = r->event.type;
        depth += type == YAML_SEQUENCE_START_EVENT || type == YAML_MAPPING_START_EVENT;
        depth -= type == YAML_SEQUENCE_END_EVENT || type == YAML_MAPPING_END_EVENT;
        if (depth)
            rc = next(r);
    } while (!rc && depth);
    return rc;
}

static bool is_list(const char *key)
{
    for (size_t i = 0; i < conf_keys_n; i++)
        if (conf_keys[i].key && conf_keys[i].type == CONFIG_LIST && !strcmp(conf_keys[i].key, key))
            return true;
    return false;
}

static int read_value(struct reader *r, struct config *c, const char *key, size_t line);

/* Its texts, one after the other. */
static int read_list(struct reader *r, struct config *c, const char *key)
{
    int rc = next(r);
    while (!rc && r->event.type != YAML_SEQUENCE_END_EVENT) {
        rc = r->event.type == YAML_SCALAR_EVENT
                 ? read_value(r, c, key, r->event.start_mark.line + 1)
                 : bad(r, "each list item must be plain text");
        if (!rc)
            rc = next(r);
    }
    return rc;
}

static int read_value(struct reader *r, struct config *c, const char *key, size_t line)
{
    struct err err;
    if (r->event.type == YAML_SEQUENCE_START_EVENT && is_list(key))
        return read_list(r, c, key);
    if (r->event.type != YAML_SCALAR_EVENT) {
        int rc = note(r, bad(r, "a value must be plain text, not a list or a mapping"));
        return rc ? rc : skip_value(r);
    }
    char place[CONFIG_TEXT_MAX];
    (void)snprintf(place, sizeof place, "%s:%zu", r->path, line);
    if (conf_drop_removed(c, place, key, scalar(&r->event)))
        return 0;
    int rc = conf_set(c, slice_str(key), scalar(&r->event), &err);
    if (rc)
        err_set(r->err, err.code, "%s: %s", place, err.msg);
    if (rc && r->problems)
        bytes_printf(&r->problems->keys, " %s ", key);
    return note(r, rc);
}

static int read_pair(struct reader *r, struct config *c, char **seen, size_t *seen_n)
{
    if (r->event.type != YAML_SCALAR_EVENT)
        return bad(r, "a key must be plain text");
    struct slice key = scalar(&r->event);
    int rc = 0;
    for (size_t i = 0; i < *seen_n && !rc; i++)
        if (slice_eq_str(key, seen[i]) && (rc = note(r, repeated(r, seen[i]))))
            return rc;
    if (*seen_n == KEYS_MAX)
        return bad(r, "too many keys");
    char *name = mem_strndup((const char *)key.p, key.n);
    seen[(*seen_n)++] = name;
    size_t line = r->event.start_mark.line + 1;
    rc = next(r);
    return rc ? rc : read_value(r, c, name, line);
}

static int read_mapping(struct reader *r, struct config *c)
{
    char *seen[KEYS_MAX];
    size_t seen_n = 0;
    int rc = next(r);
    while (!rc && r->event.type != YAML_MAPPING_END_EVENT) {
        rc = read_pair(r, c, seen, &seen_n);
        if (!rc)
            rc = next(r);
    }
    for (size_t i = 0; i < seen_n; i++)
        mem_free(seen[i]);
    return rc;
}

/* STREAM-START, then nothing or one DOCUMENT with one MAPPING, STREAM-END. */
static int read_stream(struct reader *r, struct config *c)
{
    int rc = next(r);
    if (!rc)
        rc = next(r);
    if (rc || r->event.type == YAML_STREAM_END_EVENT)
        return rc;
    rc = next(r);
    if (rc)
        return rc;
    if (r->event.type != YAML_MAPPING_START_EVENT)
        return bad(r, "the file must be lines of key: value");
    rc = read_mapping(r, c);
    if (!rc)
        rc = next(r);
    if (!rc)
        rc = next(r);
    if (!rc && r->event.type != YAML_STREAM_END_EVENT)
        return bad(r, "the file must be one document");
    return rc;
}

/* `kafka-listen: [::1]:9092` and `*:9092` are a list and a reference to YAML, and an address to the
 * person who wrote it. How many bytes of the line are such a value, which stands at its end. */
static size_t bare_address(struct slice line, size_t *at)
{
    static const char of_addresses[] = "0123456789abcdefABCDEFghijklmnopqrstuvwxyz[]:.%*-_,";
    const char *p = (const char *)line.p, *colon = memchr(p, ':', line.n);
    size_t i = colon ? (size_t)(colon - p) + 1 : line.n, n = 0;
    if (!line.n || *p == ' ' || *p == '#' || i == line.n || p[i] != ' ')
        return 0;
    while (i < line.n && p[i] == ' ')
        i++;
    if (i == line.n || (p[i] != '[' && p[i] != '*'))
        return 0;
    bool port = false;
    for (; i + n < line.n && p[i + n] && strchr(of_addresses, p[i + n]); n++)
        port |= n && p[i + n - 1] == ':' && p[i + n] >= '0' && p[i + n] <= '9';
    size_t rest = i + n;
    while (rest < line.n && (p[rest] == ' ' || p[rest] == '\r'))
        rest++;
    *at = i;
    return port && (rest == line.n || (p[rest] == '#' && rest > i + n)) ? n : 0;
}

static void quote_addresses(struct slice in, struct bytes *out)
{
    while (in.n) {
        const uint8_t *end = memchr(in.p, '\n', in.n);
        struct slice line = slice_of(in.p, end ? (size_t)(end - in.p) : in.n);
        size_t at = 0, n = bare_address(line, &at);
        bytes_add(out, line.p, at);
        if (n)
            bytes_printf(out, "\"%.*s\"", (int)n, (const char *)line.p + at);
        bytes_add(out, line.p + at + n, line.n - at - n);
        if (end)
            bytes_add_u8(out, '\n');
        in = slice_of(line.p + line.n + (end != NULL), in.n - line.n - (end != NULL));
    }
}

/* problems NULL: ends with the first one. */
static int parse(struct config *c, const char *path, struct slice text,
                 struct conf_problems *problems, struct err *err)
{
    struct reader r = {.path = path, .err = err, .problems = problems};
    if (!yaml_parser_initialize(&r.parser))
        return err_set(err, ERR_IO, "%s: out of memory", path);
    yaml_parser_set_input_string(&r.parser, text.n ? text.p : (const uint8_t *)"", text.n);
    int rc = read_stream(&r, c);
    if (r.have_event)
        yaml_event_delete(&r.event);
    yaml_parser_delete(&r.parser);
    return rc;
}

static int load(struct config *c, const char *path, struct conf_problems *problems, struct err *err)
{
    struct bytes text = {0}, quoted = {0};
    int rc = file_read_text(path, FILE_MAX_BYTES, &text, err);
    if (!rc) {
        quote_addresses(bytes_slice(&text), &quoted);
        rc = parse(c, path, bytes_slice(&quoted), problems, err);
    }
    bytes_free(&text);
    bytes_free(&quoted);
    return rc;
}

int conf_load(struct config *c, const char *path, struct err *err)
{
    if (*c->first_file == '\0')
        (void)snprintf(c->first_file, sizeof c->first_file, "%s", path);
    return load(c, path, NULL, err);
}

void conf_load_all(struct config *c, const char *path, struct conf_problems *out)
{
    struct err err;
    if (!load(c, path, out, &err))
        return;
    bytes_printf(&out->text, "%s\n", err.msg);
    out->n++;
    out->cut = true;
}
