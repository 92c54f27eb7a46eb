/* Prints the console's lib/bodies.ts. A node serves the console of its own release, so a member is
 * optional there only if the writer can leave it out. */
#include "base/map.h"
#include "bodies/bodies.h"

#include <stdio.h>

static void add_type(struct bytes *out, const struct body_row *row)
{
    static const char *const names[] = {
        [BODY_TEXT] = "string",   [BODY_SLICE] = "string",    [BODY_INTEGER] = "number",
        [BODY_NUMBER] = "number", [BODY_BOOLEAN] = "boolean", [BODY_JSON] = "unknown"};
    const char *choices = row->choices;
    if (choices) {
        for (struct slice choice; body_take_choice(&choices, &choice);)
            bytes_printf(out, "\"%.*s\"%s", SLICE_FMT(choice), *choices ? " | " : "");
    } else if (row->is_large) {
        bytes_add_str(out, "Num");
    } else if (row->type) {
        add_type(out, row->type());
    } else if (row->kind == BODY_OBJECT) {
        body_add_type_name(out, row);
    } else {
        bytes_add_str(out, names[row->kind]);
    }
    bytes_add_str(out, row->kind == BODY_LIST ? "[]" : "");
    bytes_add_str(out, row->is_nullable ? " | null" : "");
}

static void add_members(struct bytes *out, const struct body_row *type)
{
    for (const struct body_row *m = type + 1; m->name; m++) {
        if (m->is_embedded) {
            add_members(out, m->type());
            continue;
        }
        bytes_printf(out, "  %s%s: ", m->name,
                     m->is_omitted_if_unset || m->condition_offset ? "?" : "");
        add_type(out, m);
        bytes_add_str(out, ";\n");
    }
}

static void add_interfaces(struct bytes *out, const struct body_row *row, struct map *added)
{
    while (row->type)
        row = row->type();
    if (row->kind != BODY_OBJECT || map_put(added, slice_str(row->name), added))
        return;
    for (const struct body_row *m = row + 1; m->name; m++)
        add_interfaces(out, m, added);
    bytes_add_str(out, "\nexport interface ");
    body_add_type_name(out, row);
    bytes_add_str(out, " {\n");
    add_members(out, row);
    bytes_add_str(out, "}\n");
}

int main(void)
{
    struct bytes out = {0};
    struct map added;
    map_init(&added, 0);
    bytes_add_str(&out,
                  "// Generated from controlplane/bodies by the build target docs. Do not edit.\n"
                  "import type { Num } from \"./json\";\n");
    for (size_t i = 0; body_types[i]; i++)
        if (body_types[i]()->is_for_console)
            add_interfaces(&out, body_types[i](), &added);
    (void)fputs(bytes_cstr(&out), stdout);
    map_free(&added);
    bytes_free(&out);
    return 0;
}
