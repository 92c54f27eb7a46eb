/* Helpers for the tests of masks. In all texts, a single quote stands for a double one. */
#ifndef TESTS_SCHEMA_MASKS_H
#define TESTS_SCHEMA_MASKS_H

#include "base/codec.h"
#include "schema/mask.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define MARKER "SECRET"

enum { CASE_VERSIONS_MAX = 4, CASE_ITEMS_MAX = 64 };

struct mask_case {
    enum schema_format format;
    const char *version[CASE_VERSIONS_MAX];
    const char *fields, *tags; /* separated by spaces; "value" is the empty pointer */
    const char *replaced, *replacement;
    bool is_framed, accepts_unknown, needs_declaration;
    const char *show;       /* NULL: the mask is not closed */
    const char *pseudonyms; /* their kind is "person" */

    struct arena arena;
    struct schema *schema[CASE_VERSIONS_MAX];
    size_t n;
    struct schema_mask *mask;
    struct schema_scratch *scratch;
    struct mask_ids ids;
    struct bytes out;
};

static inline struct slice requoted(struct mask_case *c, const char *text)
{
    char *copy = arena_strdup(&c->arena, slice_str(text));
    for (char *p = copy; (p = strchr(p, '\'')) != NULL;)
        *p = '"';
    return slice_str(copy);
}

static inline size_t split_items(const char *text, struct slice out[CASE_ITEMS_MAX])
{
    size_t n = 0;
    for (const char *p = text ? text : ""; *p; n++) {
        assert_true(n < CASE_ITEMS_MAX);
        out[n] = slice_of(p, strcspn(p, " "));
        p += out[n].n + (p[out[n].n] != 0);
        if (slice_eq_str(out[n], "value"))
            out[n].n = 0;
    }
    return n;
}

/* A number N becomes 1000 + N, and another ID "p-" and its length. */
static inline void make_test_pseudonym(const uint8_t *secret, struct slice kind, struct slice id,
                                       struct mask_pseudonym *out)
{
    int64_t number = slice_to_int(id, INT32_MAX);
    (void)secret, (void)kind;
    out->form = number < 0 ? MASK_ID_TEXT : MASK_ID_DIGITS;
    out->number = number < 0 ? id.n : 1000 + (uint64_t)number;
    out->text_n = (size_t)snprintf((char *)out->text, sizeof out->text, "%s%d",
                                   number < 0 ? "p-" : "", (int)out->number);
}

static inline void case_open(struct mask_case *c)
{
    struct slice pointer[CASE_ITEMS_MAX], tag[CASE_ITEMS_MAX], replaced[CASE_ITEMS_MAX];
    struct slice shown[CASE_ITEMS_MAX], place[CASE_ITEMS_MAX], kind[CASE_ITEMS_MAX];
    for (size_t i = 0; i < CASE_ITEMS_MAX; i++)
        kind[i] = SLICE_LIT("person");
    c->ids.make = make_test_pseudonym;
    struct slice json = requoted(c, c->replacement ? c->replacement : "");
    for (; c->n < CASE_VERSIONS_MAX && c->version[c->n]; c->n++) {
        struct schema_problem problem;
        struct schema_options options = {.check_formats = true,
                                         .unknown_fields = c->accepts_unknown};
        if (schema_compile(c->format, requoted(c, c->version[c->n]), NULL, 0, &options,
                           &c->schema[c->n], &problem, NULL))
            fail_msg("version %zu: %s %s", c->n, problem.path, problem.message);
    }
    c->mask =
        schema_mask_new(c->schema, c->n,
                        &(struct schema_marks){.pointer = pointer,
                                               .pointers_n = split_items(c->fields, pointer),
                                               .tag = tag,
                                               .tags_n = split_items(c->tags, tag),
                                               .replace_pointer = replaced,
                                               .replace_json = &json,
                                               .replacements_n = split_items(c->replaced, replaced),
                                               .is_framed = c->is_framed,
                                               .is_closed = c->show != NULL,
                                               .needs_declaration = c->needs_declaration,
                                               .shown = shown,
                                               .shown_n = split_items(c->show, shown),
                                               .pseudonym_pointer = place,
                                               .pseudonym_kind = kind,
                                               .pseudonyms_n = split_items(c->pseudonyms, place)});
    c->scratch = schema_scratch_new();
}

static inline void case_close(struct mask_case *c)
{
    schema_mask_free(c->mask);
    for (size_t i = 0; i < c->n; i++)
        schema_unref(c->schema[i]);
    schema_scratch_free(c->scratch);
    bytes_free(&c->out);
    arena_free(&c->arena);
}

static inline bool has_marker(struct slice s)
{
    return s.n > 0 && memmem(s.p, s.n, MARKER, strlen(MARKER)) != NULL;
}

static inline struct slice case_output(const struct mask_case *c)
{
    return c->out.n ? bytes_slice(&c->out) : SLICE_LIT("");
}

/* Masks a payload into c->out. A framed one gets the message index in a header. */
static inline enum mask_outcome case_mask(struct mask_case *c, size_t version, struct slice payload)
{
    struct slice index = SLICE_LIT("\0");
    bytes_clear(&c->out);
    enum mask_outcome outcome =
        c->is_framed
            ? schema_mask_framed(c->mask, version, &index, &payload, &c->ids, c->scratch, &c->out)
            : schema_mask_bare(c->mask, 0, payload, &c->ids, c->scratch, &c->out);
    if (outcome != MASK_DONE)
        assert_int_equal(c->out.n, 0);
    return outcome;
}

static inline struct slice case_encode(struct mask_case *c, size_t version, const char *json)
{
    struct bytes payload = {0};
    struct schema_problem problem;
    if (schema_encode(c->schema[version], requoted(c, json), &payload, &problem) != SCHEMA_VALID)
        fail_msg("%s: %s %s", json, problem.path, problem.message);
    struct slice copy = payload.n ? arena_copy(&c->arena, bytes_slice(&payload)) : SLICE_LIT("");
    bytes_free(&payload);
    return copy;
}

/* The payload as JSON, in the case's arena. */
static inline struct slice case_print(struct mask_case *c, size_t version, struct slice payload)
{
    struct bytes text = {0};
    if (c->format != SCHEMA_JSON)
        assert_true(schema_print(c->schema[version], payload, c->scratch, &text));
    struct slice copy = arena_copy(&c->arena, text.n ? bytes_slice(&text) : payload);
    bytes_free(&text);
    return copy;
}

/* The result is valid, lacks the marker, and is the expected value. */
static inline void expect_payload(struct mask_case *c, size_t version, struct slice payload,
                                  const char *expected)
{
    assert_int_equal(case_mask(c, version, payload), MASK_DONE);
    assert_int_equal(schema_validate(c->schema[version], case_output(c), c->scratch, NULL),
                     SCHEMA_VALID);
    struct slice got = case_print(c, version, case_output(c));
    struct slice wanted = case_print(c, version, case_encode(c, version, expected));
    if (!json_texts_equal(got, wanted, &(struct json_limits){.max_depth = 512}))
        fail_msg("got %.*s\nnot %.*s", SLICE_FMT(got), SLICE_FMT(wanted));
    assert_false(has_marker(case_output(c)));
}

static inline void expect_masked(struct mask_case *c, size_t version, const char *json,
                                 const char *expected)
{
    expect_payload(c, version, case_encode(c, version, json), expected);
}

#endif
