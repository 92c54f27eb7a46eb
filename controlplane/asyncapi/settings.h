/* The fields of a document under construction, by path ("value.format"). The first value set for
 * a path wins. */
#ifndef ASYNCAPI_SETTINGS_H
#define ASYNCAPI_SETTINGS_H

#include "base/arena.h"
#include "base/json.h"

enum { SETTINGS_MAX = 96 };

struct settings {
    struct arena *arena;
    struct {
        struct slice path, json;
    } field[SETTINGS_MAX];
    size_t n;
};

bool settings_have(const struct settings *s, const char *path);
/* Returns the field's value, without the quotes of a string, or SLICE_NULL. */
struct slice settings_word(const struct settings *s, const char *path);
bool settings_is(const struct settings *s, const char *path, const char *word);
void settings_put(struct settings *s, const char *path, struct slice json); /* copied */
void settings_put_text(struct settings *s, const char *path, struct slice text);
/* Replaces the value of a field that is set, which keeps its position. */
void settings_replace_text(struct settings *s, const char *path, struct slice text);
void settings_put_bool(struct settings *s, const char *path, bool v);
/* Copies a value from the document unchanged; does nothing if node is JSON_NONE. */
void settings_put_node(struct settings *s, const char *path, const struct json_doc *doc,
                       uint32_t node);
/* 5 -> "5ms"; -1 -> "forever". */
void settings_put_amount(struct settings *s, const char *path, const struct json_doc *doc,
                         uint32_t node, const char *unit, const char *without_end);
/* ["compact", "delete"] -> "compact,delete" */
void settings_put_words(struct settings *s, const char *path, const struct json_doc *doc,
                        uint32_t node);
/* Sets an object's members. Nested objects other than tags are flattened by one level. */
void settings_put_members(struct settings *s, const struct json_doc *doc, uint32_t object);
void settings_write(const struct settings *s, struct bytes *out);

#endif
