#include "cli/contracts/export_history.h"

#include "base/codec.h"
#include "base/json_read.h"
#include "base/map.h"
#include "base/mem.h"
#include "cli/limits.h"

/* Begins the line of one subject. Its JSON follows in base64, because a schema may contain
 * characters that end a comment or that YAML does not allow. */
#define MARK "# writ-subject: "

struct selection {
    const struct json_doc *doc;
    struct map waiting; /* name -> the subject's node, until it is selected */
    uint32_t *subject;
    size_t n;
    struct arena arena;
};

static uint32_t get(const struct json_doc *doc, uint32_t i, const char *pointer)
{
    return json_at(doc, i, slice_str(pointer));
}

static struct slice text_at(struct selection *s, uint32_t of, const char *pointer)
{
    uint32_t i = get(s->doc, of, pointer);
    return json_type(s->doc, i) == JSON_STRING ? json_string(s->doc, i, &s->arena) : SLICE_LIT("");
}

static bool is_transitive(struct slice level)
{
    const struct slice end = SLICE_LIT("_TRANSITIVE");
    return level.n > end.n && slice_eq_nocase(slice_of(slice_end(level) - end.n, end.n), end);
}

static void select_subject(struct selection *s, struct slice name)
{
    const struct json_node *node = map_get(&s->waiting, name);
    if (!node)
        return;
    s->subject[s->n++] = (uint32_t)(node - s->doc->node);
    map_remove(&s->waiting, name);
}

/* A longer prefix may set another level, but selecting an extra subject is harmless. */
static void select_topics(struct selection *s)
{
    const struct json_doc *doc = s->doc;
    uint32_t list = get(doc, 0, "/documents");
    struct map prefixes = {0};
    JSON_EACH (i, doc, list)
        if (slice_eq_str(text_at(s, i, "/kind"), "Policy") &&
            is_transitive(text_at(s, i, "/compatibility")))
            map_put(&prefixes, text_at(s, i, "/prefix"), s);
    JSON_EACH (i, doc, list) {
        struct slice name = text_at(s, i, "/name");
        bool wanted = is_transitive(text_at(s, i, "/value/compatibility"));
        for (size_t n = 0; !wanted && n <= name.n; n++)
            wanted = map_get(&prefixes, slice_of(name.p, n)) != NULL;
        if (!wanted || !slice_eq_str(text_at(s, i, "/kind"), "Topic"))
            continue;
        select_subject(s, slice_str(arena_printf(&s->arena, "%.*s-value", SLICE_FMT(name))));
        select_subject(s, slice_str(arena_printf(&s->arena, "%.*s-key", SLICE_FMT(name))));
    }
    map_free(&prefixes);
}

/* Selects the referenced subjects, which the versions need in order to compile. */
static void select_references(struct selection *s, uint32_t subject)
{
    const struct json_doc *doc = s->doc;
    uint32_t versions = get(doc, subject, "/versions");
    JSON_EACH (v, doc, versions) {
        uint32_t list = get(doc, v, "/references");
        JSON_EACH (i, doc, list)
            select_subject(s, text_at(s, i, "/subject"));
    }
}

bool export_history_write(const struct json_doc *catalogue, struct bytes *yaml)
{
    struct selection s = {.doc = catalogue};
    uint32_t list = get(catalogue, 0, "/subjects");
    size_t documents_n = yaml->n;
    arena_init(&s.arena, 0);
    JSON_EACH (i, catalogue, list)
        if (text_at(&s, i, "/context").n == 0)
            map_put(&s.waiting, text_at(&s, i, "/subject"), &catalogue->node[i]);
    s.subject = mem_zalloc(s.waiting.n + 1, sizeof *s.subject);
    select_topics(&s);
    if (s.n > 0)
        bytes_add_str(yaml, "# Older versions of schemas, for writ check --against:\n");
    for (size_t i = 0; i < s.n; i++) {
        select_references(&s, s.subject[i]);
        bytes_add_str(yaml, MARK);
        base64_add(yaml, json_raw(catalogue, s.subject[i]));
        bytes_add_u8(yaml, '\n');
    }
    bool fits = s.n == 0 || yaml->n <= CLI_FILE_MAX_BYTES;
    if (!fits)
        yaml->n = documents_n;
    mem_free(s.subject);
    map_free(&s.waiting);
    arena_free(&s.arena);
    return fits;
}

bool export_history_read(struct slice yaml, struct bytes *json)
{
    const struct slice mark = SLICE_LIT(MARK);
    struct bytes subject = {0};
    size_t n = 0;
    bool ok = true;
    bytes_add_str(json, "{\"subjects\":[");
    while (yaml.n > 0 && ok) {
        const uint8_t *end = slice_find(yaml, '\n');
        struct slice line = end ? slice_of(yaml.p, (size_t)(end - yaml.p)) : yaml;
        yaml = end ? slice_of(end + 1, yaml.n - line.n - 1) : SLICE_NULL;
        if (!slice_starts(line, mark))
            continue;
        line.n -= line.p[line.n - 1] == '\r';
        bytes_clear(&subject);
        ok = base64_get(slice_of(line.p + mark.n, line.n - mark.n), &subject);
        bytes_add_str(json, n++ > 0 ? "," : "");
        bytes_add_slice(json, bytes_slice(&subject));
    }
    bytes_add_str(json, "]}");
    bytes_free(&subject);
    return ok && n > 0;
}
