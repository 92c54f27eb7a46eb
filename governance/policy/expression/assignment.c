#include "policy/expression/assignment.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "base/value_place.h"
#include "cel/literals.h"
#include "cel/paths.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "sign/sign.h"

#include <sodium.h>

enum { LITERAL_DIGEST_BYTES = 8 };

static int check_header(struct slice name, struct err *err)
{
    if (name.n == 0 || !utf8_valid(name))
        return err_set(err, ERR_INVALID, "header: must be followed by a name");
    bool is_own = name.n >= strlen("writ-") &&
                  slice_eq_nocase(slice_of(name.p, strlen("writ-")), SLICE_LIT("writ-"));
    if (is_own || slice_starts(name, SLICE_LIT("__")) ||
        slice_eq_nocase(name, SLICE_LIT(SIGN_HEADER_NAME)))
        return err_set(err, ERR_INVALID,
                       "Writ's own headers, schema IDs and signatures cannot be set");
    return 0;
}

int assignment_parse(struct slice text, struct assignment *out, struct err *err)
{
    const uint8_t *equals = slice_find(text, '=');
    if (!equals)
        return err_set(err, ERR_INVALID, "write POINTER=EXPRESSION, such as /currency=\"EUR\"");
    out->pointer = slice_of(text.p, (size_t)(equals - text.p));
    out->expression = slice_from(text, out->pointer.n + 1);
    while (out->pointer.n > 0 && out->pointer.p[out->pointer.n - 1] == ' ')
        out->pointer.n--;
    out->header = out->pointer;
    if (slice_take(&out->header, "header:"))
        return check_header(out->header, err);
    out->header = SLICE_NULL;
    if (!field_path_is_valid(out->pointer) || (out->pointer.n > 0 && !utf8_valid(out->pointer)))
        return err_set(err, ERR_INVALID,
                       "the part before the first = must be a JSON Pointer into the value, such as "
                       "/customer/id, or header:NAME");
    if (field_path_depth(out->pointer) > PLACE_DEPTH_MAX)
        return err_set(err, ERR_INVALID, "a pointer has at most %d levels", PLACE_DEPTH_MAX);
    return 0;
}

struct item_listing {
    struct arena *arena;
    expression_item_seen *seen;
    void *arg;
};

static void list_header(const struct item_listing *l, struct slice name)
{
    l->seen(l->arg, slice_str(arena_printf(l->arena, "header:%.*s", SLICE_FMT(name))));
}

/* A name that cannot be printed stands for the whole of its variable. */
static void list_item(void *arg, const struct cel_path *path)
{
    const struct item_listing *l = arg;
    struct slice pointer = slice_find(path->pointer, '\0') ? SLICE_LIT("") : path->pointer;
    if (slice_eq_str(path->variable, "value")) {
        l->seen(l->arg, pointer.n > 0 ? pointer : SLICE_LIT("value"));
    } else if (slice_eq_str(path->variable, "key")) {
        l->seen(l->arg, slice_str(arena_printf(l->arena, "key%.*s", SLICE_FMT(pointer))));
    } else if (slice_eq_str(path->variable, "headers")) {
        struct field_step step = field_path_read(pointer.n > 0 ? pointer : SLICE_LIT("/*"), 0);
        list_header(l, field_step_name(&step, l->arena));
    } else if (slice_eq_str(path->variable, "reason")) {
        list_header(l, slice_str(ladder_header_name[LADDER_REASON]));
        list_header(l, slice_str(quarantine_header_name[QUARANTINE_PATH]));
        list_header(l, slice_str(quarantine_header_name[QUARANTINE_DETAIL]));
    }
}

bool expression_list_items(struct slice expression, struct arena *a, expression_item_seen *seen,
                           void *arg)
{
    return (expression.n == 0 || utf8_valid(expression)) &&
           cel_list_paths(expression, a, list_item, &(struct item_listing){a, seen, arg});
}

static void add_digest(void *arg, struct slice literal, struct bytes *out)
{
    const struct slice *salt = arg;
    uint8_t digest[crypto_generichash_BYTES_MIN];
    (void)crypto_generichash(digest, sizeof digest, literal.p, literal.n, salt->p, salt->n);
    bytes_add_u8(out, '#');
    hex_add(out, slice_of(digest, LITERAL_DIGEST_BYTES));
}

struct slice expression_with_digests(struct slice expression,
                                     const uint8_t salt[EXPRESSION_SALT_BYTES], struct arena *a)
{
    struct slice key = slice_of(salt, EXPRESSION_SALT_BYTES);
    struct bytes text = {0};
    cel_replace_literals(expression, add_digest, &key, &text);
    struct slice result = text.n > 0 ? arena_copy(a, bytes_slice(&text)) : SLICE_LIT("");
    bytes_free(&text);
    return result;
}

/* Returns false if the step's text may be data of a record. */
static bool follow_declared(const struct cel_type **t, struct slice name)
{
    const char *hidden = NULL;
    enum cel_kind kind = (*t)->kind;
    const struct cel_field *f = kind == CEL_MESSAGE ? cel_type_field(*t, name) : NULL;
    if (kind == CEL_MESSAGE && !f)
        f = cel_type_visible_field(*t, name, &hidden);
    *t = f ? f->type : kind == CEL_LIST || kind == CEL_MAP ? (*t)->element : CEL_T(DYN);
    return f || slice_eq_str(name, "*") || (kind == CEL_LIST && place_step_index(name) >= 0);
}

struct slice pointer_with_digests(const struct cel_type *root, struct slice pointer,
                                  const uint8_t salt[EXPRESSION_SALT_BYTES], struct arena *a)
{
    struct slice key = slice_of(salt, EXPRESSION_SALT_BYTES);
    struct bytes text = {0};
    for (const struct cel_type *t = root; pointer.n > 0;) {
        struct field_step step = field_path_read(pointer, FIELD_PATH_AS_FILTER);
        struct slice name = field_step_name(&step, a);
        if (follow_declared(&t, name)) {
            bytes_add_slice(&text, step.raw);
        } else {
            bytes_add_u8(&text, '/');
            add_digest(&key, name, &text);
        }
        pointer = step.rest;
    }
    struct slice result = text.n > 0 ? arena_copy(a, bytes_slice(&text)) : SLICE_LIT("");
    bytes_free(&text);
    return result;
}
