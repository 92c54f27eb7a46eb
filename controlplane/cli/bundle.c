#include "cli/bundle.h"

#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

void path_beside(const char *file, struct slice relative, struct bytes *out)
{
    const char *slash = strrchr(file, '/');
    if (relative.p[0] != '/' && slash != NULL)
        bytes_add(out, file, (size_t)(slash - file) + 1);
    bytes_add_slice(out, slice_starts(relative, SLICE_LIT("./"))
                             ? slice_of(relative.p + 2, relative.n - 2)
                             : relative);
}

void bundles_add(struct bundles *b, const char *pointer, const char *file)
{
    MEM_ROOM(b->item, b->n, b->cap, 4);
    b->item[b->n++] = (struct bundled){mem_strdup(pointer), mem_strdup(file)};
}

/* Is the place in the message this pointer, or below it? */
static const char *place_in(const char *message, const char *pointer)
{
    const char *at = strstr(message, pointer);
    return at != NULL && strchr("/: ),", at[strlen(pointer)]) != NULL ? at : NULL;
}

void bundles_put_message(const struct bundles *b, const char *message, struct bytes *out)
{
    const struct bundled *best = NULL;
    for (size_t i = 0; i < b->n; i++)
        if (place_in(message, b->item[i].pointer) != NULL &&
            (best == NULL || strlen(best->pointer) < strlen(b->item[i].pointer)))
            best = &b->item[i];
    const char *at = best != NULL ? place_in(message, best->pointer) : message;
    bytes_add(out, message, (size_t)(at - message));
    if (best != NULL) {
        at += strlen(best->pointer);
        bytes_printf(out, "%s%s", best->file, *at == '/' ? " " : "");
    }
    bytes_add_str(out, at);
}

void bundles_free(struct bundles *b)
{
    for (size_t i = 0; i < b->n; i++) {
        mem_free(b->item[i].pointer);
        mem_free(b->item[i].file);
    }
    mem_free(b->item);
    *b = (struct bundles){0};
}
