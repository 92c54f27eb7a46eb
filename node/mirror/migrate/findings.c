#include "mirror/migrate/findings.h"

#include "base/mem.h"

struct finding_group {
    enum finding_severity severity;
    const char *code;
    const char **detail;
    size_t n;
};

static struct finding_group *group_of(struct findings *f, enum finding_severity severity,
                                      const char *code)
{
    for (size_t i = 0; i < f->groups_n; i++)
        if (f->group[i].severity == severity && strcmp(f->group[i].code, code) == 0)
            return &f->group[i];
    MEM_ROOM(f->group, f->groups_n, f->groups_cap, 8);
    f->group[f->groups_n] = (struct finding_group){
        severity, code, arena_zalloc(f->arena, f->per_code_max, sizeof(char *)), 0};
    return &f->group[f->groups_n++];
}

void findings_add(struct findings *f, enum finding_severity severity, const char *code,
                  const char *detail)
{
    char *text = arena_strdup(f->arena, slice_str(detail));
    for (char *c = text; *c; c++) /* it quotes the source, and is shown on terminals */
        if ((uint8_t)*c < ' ')
            *c = '?';
    if (map_put(&f->by_detail, slice_str(text), text) != NULL)
        return;
    struct finding_group *g = group_of(f, severity, code);
    if (g->n < f->per_code_max)
        g->detail[g->n] = text;
    g->n++;
}

static void write_group(const struct findings *f, const struct finding_group *g,
                        struct json_writer *w)
{
    for (size_t i = 0; i < g->n && i <= f->per_code_max; i++) {
        json_begin_object(w);
        json_member_cstr(w, "severity", g->severity == FINDING_ERROR ? "error" : "warning");
        json_member_cstr(w, "code", g->code);
        json_member_cstr(w, "detail",
                         i < f->per_code_max
                             ? g->detail[i]
                             : arena_printf(f->arena, "and %zu more of this kind", g->n - i));
        json_end_object(w);
    }
}

void findings_write(const struct findings *f, struct json_writer *w)
{
    json_begin_array(w);
    for (unsigned severity = 0; severity < FINDING_SEVERITIES; severity++)
        for (size_t i = 0; i < f->groups_n; i++)
            if (f->group[i].severity == severity)
                write_group(f, &f->group[i], w);
    json_end_array(w);
}

void findings_free(struct findings *f)
{
    map_free(&f->by_detail);
    mem_free(f->group);
}
