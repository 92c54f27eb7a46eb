/* Finds the comments, the order and the spelling of the declarations in a valid .proto text. */
#include "fields/tree.h"

#include "schema/files.h"

#include <ctype.h>

struct source_scan {
    struct field_tree *t;
    struct map *types;
    struct slice rest;
    struct proto_declaration *on_this_line; /* the last statement, if it ended on this line */
};

struct source_scope {
    const char *name; /* full; "" in a file without a package */
    struct proto_declaration *last;
};

static bool is_name_byte(uint8_t c)
{
    return isalnum(c) || c == '_' || c == '.';
}

/* Takes a comment, a string, a name or one other byte from a text that is not empty. */
static struct slice take_source_token(struct slice *rest)
{
    struct slice s = *rest;
    size_t n = 1;
    if (slice_starts(s, SLICE_LIT("//"))) {
        while (n < s.n && s.p[n] != '\n')
            n++;
    } else if (slice_starts(s, SLICE_LIT("/*"))) {
        const uint8_t *end = memmem(s.p + 2, s.n - 2, "*/", 2);
        n = end != NULL ? (size_t)(end - s.p) + 2 : s.n;
    } else if (s.p[0] == '"' || s.p[0] == '\'') {
        while (n < s.n && s.p[n] != s.p[0])
            n += s.p[n] == '\\' ? 2 : 1;
        n = n < s.n ? n + 1 : s.n;
    }
    while (is_name_byte(s.p[0]) && n < s.n && is_name_byte(s.p[n]))
        n++;
    *rest = slice_from(s, n);
    return slice_of(s.p, n);
}

static struct slice strip(struct slice s, const char *leading, const char *trailing)
{
    while (s.n > 0 && strchr(leading, s.p[0]) != NULL)
        s = slice_from(s, 1);
    while (s.n > 0 && strchr(trailing, s.p[s.n - 1]) != NULL)
        s.n--;
    return s;
}

static void add_comment(struct field_tree *t, struct proto_declaration *d, struct slice text)
{
    static const char space[] = " \t\r\n";
    bool is_block = text.p[1] == '*';
    text = is_block ? strip(slice_of(text.p + 1, text.n - 2), "*", "*") : strip(text, "/", "");
    while (text.n > 0 && fields_spend(t->f, 1)) {
        const uint8_t *end = slice_find(text, '\n');
        size_t n = end != NULL ? (size_t)(end - text.p) : text.n;
        struct slice line = strip(slice_of(text.p, n), space, space);
        if (line.n > 0)
            text_list_add(t, &d->comments, arena_strdup(&t->f->arena, line));
        text = strip(slice_from(text, n), space, "");
        (void)slice_take(&text, "*");
    }
}

/* Returns the byte that ends the statement. The end of the text counts as '}'. */
static uint8_t read_statement(struct source_scan *s, struct proto_declaration *d,
                              struct text_list *words)
{
    int brackets = 0;
    while (s->rest.n > 0 && fields_spend(s->t->f, 1)) {
        struct slice token = take_source_token(&s->rest);
        uint8_t first = token.p[0];
        brackets += (first == '[') - (first == ']');
        if (first == '\n') {
            s->on_this_line = NULL;
        } else if (first == '/' && token.n > 1) {
            add_comment(s->t, s->on_this_line != NULL ? s->on_this_line : d, token);
        } else if (brackets == 0 && (first == ';' || first == '{' || first == '}')) {
            s->on_this_line = d;
            return first;
        } else if (isgraph(first)) {
            text_list_add(s->t, words, arena_strdup(&s->t->f->arena, token));
        }
    }
    return '}';
}

static bool word_is(struct text_list words, size_t i, const char *word)
{
    return i < words.n && strcmp(words.item[i], word) == 0;
}

static void declare(struct source_scan *s, struct source_scope *scope, struct proto_declaration *d,
                    struct text_list words)
{
    size_t equals = 1, to_type = word_is(words, 1, "<") ? 3 : 2;
    while (equals < words.n && !word_is(words, equals, "="))
        equals++;
    if (equals >= words.n || word_is(words, 0, "option"))
        return;
    d->name = words.item[equals - 1];
    d->type = equals >= to_type ? words.item[equals - to_type] : "";
    for (size_t i = equals; i < words.n; i++)
        d->is_deprecated |= word_is(words, i, "deprecated") && word_is(words, i + 2, "true");
    if (scope->last != NULL)
        scope->last->next = d;
    else
        (void)map_put(s->types, slice_str(scope->name), d);
    scope->last = d;
}

/* Declares nothing if `scope` is NULL. Returns the package that the block names, or "". */
static const char *read_block(struct source_scan *s, struct source_scope *scope, size_t depth)
{
    struct field_tree *t = s->t;
    for (uint8_t end = 0; end != '}' && depth < TREE_NESTING_MAX;) {
        struct proto_declaration *d = arena_zalloc(&t->f->arena, 1, sizeof *d);
        struct text_list words = {0};
        end = read_statement(s, d, &words);
        bool is_type =
            word_is(words, words.n - 2, "message") || word_is(words, words.n - 2, "enum");
        if (end == '{' && scope != NULL && is_type) {
            const char *prefix = *scope->name != '\0' ? tree_concat(t, scope->name, ".") : "";
            struct source_scope inner = {.name = tree_concat(t, prefix, words.item[words.n - 1])};
            (void)read_block(s, &inner, depth + 1);
        } else if (end == '{') {
            (void)read_block(s, word_is(words, 0, "oneof") ? scope : NULL, depth + 1);
        } else if (scope != NULL && depth > 0) {
            declare(s, scope, d, words);
        } else if (scope == NULL && depth == 0 && word_is(words, 0, "package")) {
            return text_list_join(t, (struct text_list){words.item + 1, words.n - 1}, "");
        }
    }
    return "";
}

void proto_source_read(struct field_tree *t, struct map *types)
{
    size_t n = schema_files(t->f->schema, NULL, 0);
    struct schema_file *file = arena_zalloc(&t->f->arena, n, sizeof *file);
    (void)schema_files(t->f->schema, file, n);
    for (size_t i = 0; i < n; i++) {
        /* The package may be named after the types. */
        struct source_scan first = {.t = t, .types = types, .rest = file[i].text}, second = first;
        struct source_scope package = {.name = read_block(&first, NULL, 0)};
        (void)read_block(&second, &package, 0);
    }
}
