#include "cli/bodies.h"

int answer_send_any(const struct cli *c, const char *method, const char *path,
                    struct body_value body, struct answer *out)
{
    struct bytes text = {0};
    body_append(&text, body);
    int rc = answer_any(c, method, path, &text, out);
    bytes_free(&text);
    return rc;
}

int answer_send(const struct cli *c, const char *method, const char *path, struct body_value body,
                struct answer *out)
{
    int rc = answer_send_any(c, method, path, body, out);
    return rc != 0 ? rc : answer_check(out);
}

static cJSON *tree_of_body(struct body_value body)
{
    struct bytes text = {0};
    body_append(&text, body);
    cJSON *tree = cJSON_Parse(bytes_cstr(&text));
    bytes_free(&text);
    return tree;
}

/* The tree spells numbers and escapes as released commands do. */
int output_body(const struct cli *c, struct body_value body)
{
    cJSON *tree = tree_of_body(body);
    char *text = cJSON_PrintUnformatted(tree);
    int rc = output_value(c, slice_str(text));
    cJSON_free(text);
    cJSON_Delete(tree);
    return rc;
}

void cells_add_body(struct cells *c, struct body_value array)
{
    cJSON *rows = tree_of_body(array);
    cells_add(c, rows);
    cJSON_Delete(rows);
}

void output_body_table(struct body_value array, const struct column *columns, size_t n)
{
    struct cells c = {.column = columns, .columns_n = n};
    cells_add_body(&c, array);
    cells_print(&c);
}

struct slice output_merged(struct slice object, struct body_value more, struct arena *a)
{
    cJSON *tree = cJSON_Parse(arena_strdup(a, object)), *added = tree_of_body(more);
    for (cJSON *m; tree != NULL && (m = cJSON_DetachItemFromArray(added, 0)) != NULL;) {
        cJSON *old = cJSON_GetObjectItemCaseSensitive(tree, m->string);
        if (old != NULL)
            cJSON_ReplaceItemViaPointer(tree, old, m);
        else
            cJSON_AddItemToArray(tree, m); /* it keeps its name */
    }
    char *text = cJSON_PrintUnformatted(tree);
    struct slice merged = arena_copy(a, slice_str(text != NULL ? text : "null"));
    cJSON_free(text);
    cJSON_Delete(added);
    cJSON_Delete(tree);
    return merged;
}

const char *output_escaped(struct arena *a, struct slice text)
{
    struct bytes cell = {0};
    output_cell(&(cJSON){.type = cJSON_String, .valuestring = arena_strdup(a, text)}, "", &cell);
    const char *escaped = arena_strdup(a, bytes_slice(&cell));
    bytes_free(&cell);
    return escaped;
}

void cli_label_changes(struct answer *plan, const struct map *labels)
{
    cJSON *change;
    cJSON_ArrayForEach(change, output_member(plan->json, "changes"))
    {
        const char *label = map_get(labels, slice_str(answer_text(change, "name")));
        if (label != NULL)
            cJSON_ReplaceItemInObjectCaseSensitive(change, "name", cJSON_CreateString(label));
    }
}
