#include "defaults_help.h"

#include "policy/defaults.h"
#include "policy/stated.h"
#include "policy_help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { TEXT_SIZE = 8192 };

const char *quoted(const char *text)
{
    static char out[TEXT_SIZE];
    assert_true(strlen(text) < sizeof out);
    for (size_t i = 0; i <= strlen(text); i++)
        out[i] = (char)(text[i] == '\'' ? '"' : text[i]);
    return out;
}

void set_policy(struct cluster *c, size_t i, const char *text)
{
    document_free(c->document[i]);
    c->document[i] = help_document(quoted(text));
    c->policy[i] = &c->document[i]->policy;
    c->n = i + 1;
}

static const struct contract *stored(const void *arg, struct slice topic)
{
    const struct cluster *c = arg;
    return c->stored && slice_eq(c->stored->name, topic) ? &c->stored->topic : NULL;
}

static struct defaults_source source_of(const struct cluster *c)
{
    return (struct defaults_source){c->policy, c->n, stored, c, .nodes_n = c->nodes_n};
}

static const struct contract *store(struct cluster *c, const char *text, struct slice stated)
{
    const struct defaults_source source = source_of(c);
    struct json_doc doc = {0};
    assert_int_equal(json_parse(&doc, slice_str(text), NULL, NULL), 0);
    document_free(c->stored);
    c->stored = document_parse_stored(&doc, 0, &c->errors);
    json_free(&doc);
    assert_non_null(c->stored);
    struct contract *k = &c->stored->topic;
    contract_read_stated(k, stated, defaults_replicas(&source, k->name, k));
    return k;
}

const struct contract *set_stored(struct cluster *c, const char *text)
{
    return store(c, quoted(text), SLICE_NULL);
}

const struct contract *apply(struct cluster *c, const char *text)
{
    const struct defaults_source source = source_of(c);
    struct json_doc doc = {0};
    assert_int_equal(json_parse(&doc, slice_str(quoted(text)), NULL, NULL), 0);
    struct document *d = document_parse_with_defaults(&doc, 0, &source, &c->errors);
    json_free(&doc);
    if (!d)
        return NULL;
    const struct contract *old = stored(c, d->name);
    c->is_changed = !old || !contract_restates(&d->topic, old);
    if (c->is_changed) {
        struct bytes written = {0}, stated = {0};
        document_write_stored(d, &written);
        contract_write_stated(&d->topic, old, &stated);
        assert_true(
            contract_restates(&d->topic, store(c, bytes_cstr(&written), bytes_slice(&stated))));
        bytes_free(&written);
        bytes_free(&stated);
    }
    c->stored->topic.supplied = arena_copy(&c->stored->arena, d->topic.supplied);
    document_free(d);
    return &c->stored->topic;
}

const char *exported(const struct cluster *c)
{
    static char out[TEXT_SIZE];
    struct bytes text = {0};
    document_write_export(c->stored, &text);
    assert_true(text.n < sizeof out);
    (void)snprintf(out, sizeof out, "%s", bytes_cstr(&text));
    bytes_free(&text);
    return out;
}

void assert_stable(struct cluster *c, const char *file)
{
    struct bytes complete = {0};
    document_write(c->stored, &complete);
    const char *const texts[] = {file, bytes_cstr(&complete), exported(c)};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (!apply(c, texts[i]) || c->is_changed)
            fail_msg("%s is rejected, or changes %s", texts[i], bytes_cstr(&complete));
        assert_int_equal(c->stored->topic.supplied.n, 0);
    }
    bytes_free(&complete);
}

void release(struct cluster *c)
{
    for (size_t i = 0; i < POLICIES; i++)
        document_free(c->document[i]);
    document_free(c->stored);
    document_errors_free(&c->errors);
}
