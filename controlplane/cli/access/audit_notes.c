#include "cli/access/audit_notes.h"

#include "audit/audit.h"
#include "audit/effects.h"
#include "base/json_value.h"
#include "cli/terminal.h"
#include "policy/access/caller.h"

struct entries {
    struct json_doc doc;
    struct arena arena;
    struct slice target; /* of the search; may be empty */
};

/* Returns the first entry, or JSON_NONE. */
static uint32_t entries_open(struct entries *e, struct slice text)
{
    arena_init(&e->arena, 0);
    return json_parse(&e->doc, text, AUDIT_JSON_LIMITS, NULL) == 0 ? json_first_item(&e->doc, 0)
                                                                   : JSON_NONE;
}

static void entries_close(struct entries *e)
{
    json_free(&e->doc);
    arena_free(&e->arena);
}

static struct slice text_of(struct entries *e, uint32_t object, const char *name)
{
    uint32_t i = json_get(&e->doc, object, name);
    return json_type(&e->doc, i) == JSON_NUMBER ? json_raw(&e->doc, i)
                                                : json_get_text(&e->doc, object, name, &e->arena);
}

/* ", approved by a, b", or "". */
static const char *approvers_text(struct entries *e, uint32_t detail)
{
    const struct json_doc *doc = &e->doc;
    struct slice last = text_of(e, detail, "accepted_by");
    uint32_t list = json_get(doc, detail, "approvers");
    const char *others = "";
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (!json_string_is(doc, i, last))
            others = arena_printf(&e->arena, "%s%s, ", others, json_cstr(doc, i, &e->arena));
    return last.n > 0 ? arena_printf(&e->arena, ", approved by %s%.*s", others, SLICE_FMT(last))
                      : "";
}

/* A refused call does not record the token's name. */
static const char *token_text(struct entries *e, uint32_t entry)
{
    uint32_t by = json_get(&e->doc, json_get(&e->doc, entry, "detail"), "by");
    struct slice token = text_of(e, by, "token");
    if (token.n > 0)
        return arena_printf(&e->arena, " with the token %.*s", SLICE_FMT(token));
    return slice_eq_str(text_of(e, entry, "via"), caller_via_name(CALLER_NAMED_TOKEN))
               ? " with a token"
               : "";
}

/* Scripts select the columns of a pipe's table, so there the details follow on standard error. */
static bool names_people_in_table(void)
{
    return terminal_columns() > 0;
}

/* An approval runs the request again, so its record has the requester as its principal. */
static const char *people_text(struct entries *e, uint32_t entry)
{
    uint32_t detail = json_get(&e->doc, entry, "detail");
    struct slice principal = text_of(e, entry, "principal");
    if (slice_eq_str(text_of(e, entry, "action"), "change.approve"))
        return arena_strdup(&e->arena, text_of(e, detail, "accepted_by"));
    return names_people_in_table() ? arena_printf(&e->arena, "%.*s%s%s", SLICE_FMT(principal),
                                                  token_text(e, entry), approvers_text(e, detail))
                                   : arena_strdup(&e->arena, principal);
}

static void write_with_people(struct entries *e, uint32_t entry, struct json_writer *w)
{
    const struct json_doc *doc = &e->doc;
    json_begin_object(w);
    json_member_cstr(w, "principal", people_text(e, entry));
    for (uint32_t i = json_first(doc, entry); i != JSON_NONE; i = json_sibling(doc, entry, i + 1))
        if (!json_string_is(doc, i, SLICE_LIT("principal"))) {
            json_name(w, json_cstr(doc, i, &e->arena));
            json_put_raw(w, json_verbatim(doc, i + 1));
        }
    json_end_object(w);
}

void audit_notes_name_people(struct slice entries, struct bytes *out)
{
    struct entries e = {0};
    struct bytes array = {0};
    struct json_writer w;
    bytes_printf(&array, "[%.*s]", SLICE_FMT(entries));
    uint32_t i = entries_open(&e, bytes_slice(&array));
    if (i == JSON_NONE) {
        bytes_add_slice(out, bytes_slice(&array));
    } else {
        json_writer_init(&w, out);
        json_begin_array(&w);
        for (; i != JSON_NONE; i = json_sibling(&e.doc, 0, i))
            write_with_people(&e, i, &w);
        json_end_array(&w);
    }
    entries_close(&e);
    bytes_free(&array);
}

/* `title` is "Kind/name". */
static bool is_target(const struct entries *e, struct slice title)
{
    const uint8_t *slash = slice_find(title, '/');
    return slice_eq(title, e->target) ||
           (slash && slice_eq(slice_from(title, (size_t)(slash - title.p) + 1), e->target));
}

static bool has_access_of(struct entries *e, uint32_t detail, struct slice title)
{
    const struct json_doc *doc = &e->doc;
    uint32_t list = json_get(doc, detail, "access");
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (json_string_is(doc, json_get(doc, i, "document"), title))
            return true;
    return false;
}

/* The documents for which the entry has no sentences, as when access control was off. */
static void print_documents(struct entries *e, uint32_t detail, struct slice seq)
{
    const struct json_doc *doc = &e->doc;
    uint32_t list = json_get(doc, detail, "documents");
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        bool exists = json_type(doc, json_get(doc, i, "new")) == JSON_OBJECT;
        uint32_t d = json_get(doc, i, exists ? "new" : "old");
        struct slice kind = text_of(e, d, "kind"), name = text_of(e, d, "name");
        struct slice title =
            slice_str(arena_printf(&e->arena, "%.*s/%.*s", SLICE_FMT(kind), SLICE_FMT(name)));
        if ((is_target(e, title) || audit_document_covers(doc, d, e->target, &e->arena)) &&
            !has_access_of(e, detail, title))
            (void)fprintf(stderr, "%.*s: %s %.*s\n", SLICE_FMT(seq), exists ? "applied" : "deleted",
                          SLICE_FMT(json_raw(doc, d)));
    }
}

static void print_people(struct entries *e, uint32_t entry, bool is_search)
{
    uint32_t detail = json_get(&e->doc, entry, "detail");
    struct slice seq = text_of(e, entry, "seq"), change = text_of(e, detail, "change");
    const char *token = token_text(e, entry), *approvers = approvers_text(e, detail);
    if (token[0] != '\0' && !names_people_in_table())
        (void)fprintf(stderr, "%s:%s\n", seq.n > 0 ? arena_strdup(&e->arena, seq) : "-", token);
    if (approvers[0] != '\0' && (is_search || !names_people_in_table()))
        (void)fprintf(stderr, "%.*s: change %.*s%s\n", SLICE_FMT(seq), SLICE_FMT(change),
                      approvers);
}

static void print_effects(struct entries *e, uint32_t entry)
{
    const struct json_doc *doc = &e->doc;
    uint32_t detail = json_get(doc, entry, "detail"), list = json_get(doc, detail, "access");
    struct slice seq = text_of(e, entry, "seq");
    bool wants_all = e->target.n == 0 || slice_starts(e->target, SLICE_LIT("Change/"));
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice text = text_of(e, i, "text"), title = text_of(e, i, "document");
        if (wants_all || is_target(e, title) ||
            audit_pattern_covers(text_of(e, i, "name"), e->target))
            (void)fprintf(stderr, "%.*s: %.*s (%.*s)\n", SLICE_FMT(seq), SLICE_FMT(text),
                          SLICE_FMT(title));
    }
    print_documents(e, detail, seq);
    uint32_t token = json_get(doc, detail, "token");
    if (json_type(doc, token) == JSON_OBJECT)
        (void)fprintf(stderr, "%.*s: token %.*s\n", SLICE_FMT(seq),
                      SLICE_FMT(json_raw(doc, token)));
    if (json_get(doc, detail, "access_omitted") != JSON_NONE ||
        json_get(doc, detail, "documents_omitted") != JSON_NONE)
        (void)fprintf(stderr, "%.*s: and more; see -o json\n", SLICE_FMT(seq));
}

void audit_notes_print_people(struct slice entries)
{
    struct entries e = {0};
    (void)fflush(stdout);
    for (uint32_t i = entries_open(&e, entries); i != JSON_NONE; i = json_sibling(&e.doc, 0, i))
        print_people(&e, i, false);
    entries_close(&e);
}

void audit_notes_print(const struct cli *c, struct slice entries)
{
    struct entries e = {.target = slice_str(cli_value(c, "target"))};
    if (e.target.n == 0 && !cli_value(c, "principal") && !cli_value(c, "action")) {
        audit_notes_print_people(entries);
        return;
    }
    (void)fflush(stdout);
    for (uint32_t i = entries_open(&e, entries); i != JSON_NONE; i = json_sibling(&e.doc, 0, i)) {
        print_people(&e, i, true);
        print_effects(&e, i);
    }
    if (slice_take(&e.target, "Topic/"))
        (void)fprintf(stderr, "To include who was given access, use --target %.*s.\n",
                      SLICE_FMT(e.target));
    entries_close(&e);
}
