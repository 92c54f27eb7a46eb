#include "cli/subjects_file.h"

#include "base/map.h"
#include "base/mem.h"
#include "documents/text.h"
#include "policy/erasure_digest.h"

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t';
}

/* Files that were concatenated can have a byte order mark on any line. */
static struct slice trim_line(struct slice line)
{
    (void)slice_take(&line, "\xEF\xBB\xBF");
    while (line.n > 0 && is_blank(line.p[0]))
        line = slice_from(line, 1);
    while (line.n > 0 && is_blank(line.p[line.n - 1]))
        line.n--;
    return line;
}

static int add_ids(struct subjects_file *f, const char *name, struct map *seen, struct err *err)
{
    struct slice text = bytes_slice(&f->text);
    for (size_t from = 0, at = 0; from < text.n; from = ++at) {
        while (at < text.n && text.p[at] != '\n' && text.p[at] != '\r')
            at++;
        struct slice id = trim_line(slice_of(text.p + from, at - from));
        if (id.n > ERASURE_SUBJECT_MAX_BYTES)
            return err_set(err, ERR_INVALID,
                           "%s:%zu: an ID has at most %d bytes; put one on each line", name,
                           text_line(text, from), ERASURE_SUBJECT_MAX_BYTES);
        if (id.n == 0 || map_put(seen, id, f))
            continue;
        MEM_ROOM(f->id, f->n, f->cap, 64);
        f->id[f->n++] = id;
    }
    return 0;
}

int subjects_file_parse(struct subjects_file *f, const char *name, struct err *err)
{
    struct map seen;
    map_init(&seen, 0);
    int rc = text_decode(name, &f->text, err);
    if (rc == 0)
        rc = add_ids(f, name, &seen, err);
    map_free(&seen);
    if (rc == 0 && f->n == 0)
        return err_set(err, ERR_INVALID, "%s has no ID", name);
    if (rc == 0 && f->n > ERASURE_PEOPLE_MAX)
        return err_set(err, ERR_LIMIT,
                       "%s has %zu different IDs, and one erasure can have %d: split the file",
                       name, f->n, ERASURE_PEOPLE_MAX);
    return rc;
}

void subjects_file_free(struct subjects_file *f)
{
    bytes_free(&f->text);
    mem_free(f->id);
    *f = (struct subjects_file){0};
}
