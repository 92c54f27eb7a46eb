/* writ redrive sends the records to the brokers itself. This endpoint writes an audit log entry
 * before it starts, and checks the guard of a correction. */
#include "api/bodies.h"
#include "api/masks/clearance.h"
#include "base/codec.h"
#include "catalogue/masks/view_assignment.h"
#include "policy/masks/personal.h"
#include "schema/cursor.h"

#include <sodium.h>

enum { AUDITED_EXPRESSION_MAX_BYTES = 2000 };

/* The values of the audit entry, which decide_redrive reads. */
struct expression_audit {
    struct api_ctx *x;
    const struct view_topic *topic;
    struct view_config *value;
    size_t n;
    uint8_t salt[EXPRESSION_SALT_BYTES];
    bool has_digests;
    struct schema_types *types; /* of a topic with personal data; may be NULL */
};

static void add_value(struct expression_audit *a, const char *name, struct slice text)
{
    if (text.n > AUDITED_EXPRESSION_MAX_BYTES) {
        int n = AUDITED_EXPRESSION_MAX_BYTES;
        while (n > 0 && (text.p[n] & 0xC0) == 0x80) /* inside a character */
            n--;
        text = slice_str(arena_printf(a->x->arena, "%.*s...", n, (const char *)text.p));
    }
    a->value[a->n++] = (struct view_config){slice_str(name), text};
}

/* The literals of a whole value are a record's data in any topic. */
static struct slice audited_text(struct expression_audit *a, struct slice expression, bool is_whole)
{
    if (!is_whole && !contract_has_personal_data(a->topic->contract))
        return expression;
    a->has_digests = true;
    return expression_with_digests(expression, a->salt, a->x->arena);
}

/* The key of a map can be personal data too. */
static struct slice audited_pointer(struct expression_audit *a, struct slice pointer)
{
    if (!contract_has_personal_data(a->topic->contract))
        return pointer;
    const struct cel_type *root = a->types ? schema_types_root(a->types) : CEL_T(DYN);
    return pointer_with_digests(root, pointer, a->salt, a->x->arena);
}

static struct slice audited_item(struct expression_audit *a, struct slice item)
{
    if (slice_starts(item, SLICE_LIT("key/")))
        return SLICE_LIT("key");
    return item.p[0] == '/' ? audited_pointer(a, item) : item;
}

/* Returns false after responding with the problem. */
static bool add_assignment(struct expression_audit *a, struct slice text)
{
    struct api_ctx *x = a->x;
    struct assignment s;
    struct err err = {0};
    if (assignment_parse(text, &s, &err) != 0) {
        api_problem(x, 422, "value.invalid", "set: %s", err.msg);
        return false;
    }
    struct slice shown = audited_text(a, s.expression, s.pointer.n == 0);
    struct slice pointer = s.header.p ? s.pointer : audited_pointer(a, s.pointer);
    add_value(a, "set",
              slice_str(arena_printf(x->arena, "%.*s=%.*s", SLICE_FMT(pointer), SLICE_FMT(shown))));
    struct slice hidden = view_assignment_reveals(x->view, a->topic, &s, x->arena);
    if (hidden.p)
        add_value(a, "reveals", audited_item(a, hidden));
    return true;
}

static bool read_expressions(struct expression_audit *a)
{
    struct api_ctx *x = a->x;
    struct json_doc doc = {0};
    const struct body_redrive_expressions *given =
        api_body(x, &doc) ? API_READ(x, &doc, redrive_expressions) : NULL;
    bool ok = given && given->set.n <= ASSIGNMENTS_MAX;
    if (given && !ok)
        api_problem(x, 422, "value.invalid", "set has at most %d items", ASSIGNMENTS_MAX);
    /* The salt is published, and the call's random bytes may also become a secret. */
    (void)crypto_generichash(a->salt, sizeof a->salt, x->call->random, sizeof x->call->random, NULL,
                             0);
    a->value = arena_zalloc(x->arena, 2 * ASSIGNMENTS_MAX + 2, sizeof *a->value);
    struct schema *schema = NULL;
    if (contract_has_personal_data(a->topic->contract) && view_topic_schema(a->topic, &schema) &&
        schema && schema_format_of(schema) != SCHEMA_BYTES)
        a->types = schema_types_new(schema, false);
    if (ok && given->where.n > 0)
        add_value(a, "where", audited_text(a, given->where, false));
    for (size_t i = 0; ok && i < given->set.n; i++)
        ok = add_assignment(a, given->set.item[i]);
    if (ok && a->has_digests) {
        uint8_t *salt = arena_alloc(x->arena, 2 * EXPRESSION_SALT_BYTES);
        hex_put(salt, slice_of(a->salt, EXPRESSION_SALT_BYTES));
        add_value(a, "salt", slice_of(salt, 2 * EXPRESSION_SALT_BYTES));
    }
    schema_types_free(a->types);
    json_free(&doc);
    return ok;
}

static struct request *request_with_expressions(const struct expression_audit *a)
{
    struct request *r = api_request_new(a->x, REQUEST_REDRIVE_EDIT);
    struct view_config *value = arena_zalloc(&r->arena, a->n, sizeof *value);
    for (size_t i = 0; i < a->n; i++)
        value[i] = (struct view_config){a->value[i].name, arena_copy(&r->arena, a->value[i].value)};
    r->audit = (struct request_audit){value, a->n};
    api_take_accept(a->x, r);
    return r;
}

void api_begin_redrive(struct api_ctx *x)
{
    struct slice name = x->param[0], group = api_query(x, "group");
    struct expression_audit audit = {.x = x, .topic = view_topic_by_name(x->view, name)};
    if (!api_gets_real_data(x, name, PURPOSE_COMPARE))
        return;
    if (group.p) { /* redrive the group's dead letters */
        const struct view_topic *dead = view_dead_letters(x->view, name, group);
        if (!dead) {
            api_problem(x, 404, "topic.unknown", "this group has no dead letters of %.*s",
                        SLICE_FMT(name));
            return;
        }
        name = dead->name;
    }
    /* Without a contract, the catalogue rejects the request. */
    if (x->call->body.n > 0 && audit.topic && audit.topic->contract && !read_expressions(&audit))
        return;
    struct request *r =
        audit.n > 0 ? request_with_expressions(&audit) : api_request_new(x, REQUEST_REDRIVE);
    struct api_pending *p = api_pending_new(x);
    r->name = arena_copy(&r->arena, name);
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}
