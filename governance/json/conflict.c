/* Describes a conflict, with its location in the text of both schemas. */
#include "json/compare.h"

#include "base/mem.h"
#include "json/extensible.h"
#include "json/limits.h"

#include <stdarg.h>
#include <stdio.h>

const struct json_doc *compare_source(struct compare *v, struct part p)
{
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};
    struct side *side = &v->side[p.side];
    uint32_t i = rule_at(v, p)->document;
    if (!side->doc)
        side->doc = mem_zalloc(side->program->sources_n, sizeof *side->doc);
    if (side->doc[i].n == 0)
        json_parse(&side->doc[i], side->program->sources[i].text, &limits, NULL);
    return &side->doc[i];
}

/* Truncates at a character boundary. */
static void copy_cut(char *out, size_t room, struct slice s)
{
    size_t n = s.n < room ? s.n : room - 1;
    while (n < s.n && n > 0 && (s.p[n] & 0xc0) == 0x80)
        n--;
    if (n > 0)
        memcpy(out, s.p, n);
    out[n] = '\0';
    if (n < s.n && n > 3 && s.p[n - 1] < 0x80 && s.p[n - 2] < 0x80 && s.p[n - 3] < 0x80)
        memcpy(out + n - 3, "...", 3);
}

static void place(struct compare *v, struct part p, const char *keyword, char path[256],
                  char text[160])
{
    const struct rule *r = rule_at(v, p);
    const struct json_doc *doc = compare_source(v, p);
    struct slice name = v->side[p.side].program->sources[r->document].name;
    struct bytes out = {0};
    uint32_t node = r->node, value = JSON_NONE;
    if (keyword && r->is_extensible && strcmp(keyword, "enum") == 0)
        value = json_extensible_list(doc, node);
    else if (keyword && json_type(doc, node) == JSON_OBJECT)
        value = json_get(doc, node, keyword);
    if (name.n > 0) {
        bytes_add_slice(&out, name);
        bytes_add_u8(&out, '#');
    }
    json_pointer(doc, value != JSON_NONE ? value : node, &out);
    copy_cut(path, 256, bytes_slice(&out));
    bytes_clear(&out);
    if (value != JSON_NONE || !keyword) {
        node = value != JSON_NONE ? value : node;
        struct slice raw = json_raw(doc, node);
        if (json_type(doc, node) == JSON_STRING)
            bytes_printf(&out, "\"%.*s\"", SLICE_FMT(raw));
        else
            json_squeeze(raw, &out);
    }
    copy_cut(text, 160, bytes_slice(&out));
    bytes_free(&out);
}

void compare_locate(struct compare *v, struct part p, char path[256])
{
    char text[160];
    place(v, p, "", path, text);
}

/* The suggested fix: `back` if the reader is the newer schema, `forth` if the writer is. */
static const char *remedy_of(const char *rule, bool forward)
{
    static const char *const later = "leave it out until all readers know it";
    static const struct {
        const char *rule, *back, *forth;
    } list[] = {
        {"required", "leave it out of required", "keep it in required"},
        {"type", "let type allow both", "keep the previous types"},
        {"enum", "keep the value", later},
        {"const", "keep the value", later},
        {SCHEMA_RULE_EXTENSIBLE, "keep the values",
         "keep enum until all readers accept other values"},
        {"additionalProperties", "describe the member, or allow others", later},
        {"unevaluatedProperties", "describe the member, or allow others", later},
        {"pattern", "keep the pattern, or allow both with anyOf", "keep the pattern"},
        {"format", "leave it out", "keep the format"},
        {"anyOf", "keep the branches, and add new ones alongside", later},
        {"oneOf", "keep the branches, and add new ones alongside", later},
        {"not", "leave it out", "keep it"},
        {"false", "allow it", later},
    };
    for (size_t i = 0; i < sizeof list / sizeof *list; i++)
        if (strcmp(list[i].rule, rule) == 0)
            return forward ? list[i].forth : list[i].back;
    return forward ? "keep it as narrow as it was" : "keep it as wide as it was";
}

static bool is_known(const struct schema_conflicts *found, const struct schema_conflict *c)
{
    for (size_t i = 0; i < found->n && i < found->cap; i++)
        if (strcmp(found->item[i].path, c->path) == 0 &&
            strcmp(found->item[i].rule, c->rule) == 0 &&
            strcmp(found->item[i].message, c->message) == 0)
            return true;
    return false;
}

/* Returns whether the conflict was counted. */
__attribute__((format(printf, 5, 0))) static bool add_conflict(struct compare *v,
                                                               const struct facts *f, struct part r,
                                                               const char *keyword, const char *fmt,
                                                               va_list ap)
{
    struct schema_conflict c = {0};
    if (!v->found || v->over)
        return false;
    if (v->found->n >= v->found->cap) {
        v->found->n++;
        return true;
    }
    snprintf(c.rule, sizeof c.rule, "%s", keyword ? keyword : "false");
    place(v, r, keyword, c.path, c.text);
    /* the first of the writer's facts is its schema at the corresponding location */
    for (uint32_t i = 0; i < f->is_n; i++) {
        if (f->is[i].side != r.side) {
            place(v, f->is[i], keyword, c.other_path, c.other_text);
            break;
        }
    }
    vsnprintf(c.message, sizeof c.message, fmt, ap);
    c.forward = v->found->forward;
    bool is_of_branch = c.forward && f->done_n > 0 && strcmp(c.rule, "required") == 0;
    snprintf(c.remedy, sizeof c.remedy, "%s",
             is_of_branch ? "require it in every branch" : remedy_of(c.rule, c.forward));
    if (is_known(v->found, &c))
        return false;
    v->found->item[v->found->n++] = c;
    return true;
}

bool conflict(struct compare *v, const struct facts *f, struct part r, const char *keyword,
              const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    (void)add_conflict(v, f, r, keyword, fmt, ap);
    va_end(ap);
    return false;
}

bool conflict_of_addition(struct compare *v, const struct facts *f, struct part r,
                          const char *keyword, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    if (add_conflict(v, f, r, keyword, fmt, ap))
        schema_conflicts_count_addition(v->found);
    va_end(ap);
    return false;
}
