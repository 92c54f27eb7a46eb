/* Contract fields that were added after the first release. Nodes of that release exit if a
 * stored document has an unknown field, but they keep and display tags. The catalogue therefore
 * stores these fields in one tag, which newer releases convert back. If none of them is set,
 * there is no tag, and the document has the same text in every release. */
#include "policy/parse.h"

#include "base/codec.h"
#include "policy/limits.h"

#include <stdio.h>

#define LATER_TAG "writ.timestamp" /* "source=append", "past=7d", or both, space-separated */

static const char *const sources[] = {
    [TIMESTAMP_CREATE] = "source=create", [TIMESTAMP_APPEND] = "source=append"};

static bool is_set(const struct contract *c)
{
    return c->timestamp.source != TIMESTAMP_UNSET || c->timestamp.past_ms >= 0;
}

static bool take_word(struct contract *c, struct slice word)
{
    int64_t past_ms;
    for (int i = TIMESTAMP_CREATE; i <= TIMESTAMP_APPEND; i++) {
        if (slice_eq_str(word, sources[i])) {
            c->timestamp.source = (enum contract_timestamp)i;
            return true;
        }
    }
    if (!slice_starts(word, SLICE_LIT("past=")) ||
        !duration_parse(slice_of(word.p + 5, word.n - 5), &past_ms) || past_ms < 0)
        return false;
    c->timestamp.past_ms = past_ms;
    return true;
}

static bool take_words(struct contract *c, struct slice text)
{
    for (size_t from = 0, at = 0; at <= text.n; at++) {
        if (at < text.n && text.p[at] != ' ')
            continue;
        if (!take_word(c, slice_of(text.p + from, at - from)))
            return false;
        from = at + 1;
    }
    return true;
}

void later_read(struct parse *p, struct contract *c)
{
    for (size_t i = 0; i < c->tag_names.n; i++) {
        if (!slice_eq_str(c->tag_names.item[i], LATER_TAG))
            continue;
        /* The document's own fields take precedence over the tag. */
        if (!is_set(c) && !take_words(c, c->tag_values.item[i]))
            parse_invalid(p, "/tags/" LATER_TAG, "is reserved: use the field timestamp");
        c->tag_names.n--;
        c->tag_values.n--;
        for (size_t k = i; k < c->tag_names.n; k++) {
            c->tag_names.item[k] = c->tag_names.item[k + 1];
            c->tag_values.item[k] = c->tag_values.item[k + 1];
        }
        break;
    }
    if (is_set(c) && c->tag_names.n == POLICY_TAGS_MAX)
        document_errors_add(p->errors, VIOLATION_LIMIT, "/tags",
                            "has %d entries; at most %d with timestamp", POLICY_TAGS_MAX,
                            POLICY_TAGS_MAX - 1);
}

static struct slice later_text(const struct contract *c, char out[64])
{
    char past[TIME_TEXT_SIZE] = "";
    const char *source = c->timestamp.source ? sources[c->timestamp.source] : "";
    if (c->timestamp.past_ms >= 0)
        duration_text(c->timestamp.past_ms, past);
    int n = snprintf(out, 64, "%s%s%s%s", source, source[0] && past[0] ? " " : "",
                     past[0] ? "past=" : "", past);
    return slice_of(out, (size_t)n);
}

bool document_is_stored_form(struct slice text)
{
    static const char tag[] = "\"" LATER_TAG "\":";
    return text.n > 0 && memmem(text.p, text.n, tag, sizeof tag - 1) != NULL;
}

bool document_write_stored(const struct document *d, struct bytes *out)
{
    if (d->kind != DOCUMENT_TOPIC || !is_set(&d->topic) || d->topic.edition != EDITION_NONE)
        return false;
    char text[64];
    struct slice name[POLICY_TAGS_MAX], value[POLICY_TAGS_MAX];
    struct document stored = {.kind = d->kind, .name = d->name, .topic = d->topic};
    size_t n = 0, k = 0;
    for (; k < d->topic.tag_names.n &&
           slice_cmp(d->topic.tag_names.item[k], SLICE_LIT(LATER_TAG)) < 0;
         k++, n++) {
        name[n] = d->topic.tag_names.item[k];
        value[n] = d->topic.tag_values.item[k];
    }
    name[n] = SLICE_LIT(LATER_TAG);
    value[n++] = later_text(&d->topic, text);
    for (; k < d->topic.tag_names.n; k++, n++) {
        name[n] = d->topic.tag_names.item[k];
        value[n] = d->topic.tag_values.item[k];
    }
    stored.topic.tag_names = (struct name_list){name, n};
    stored.topic.tag_values = (struct name_list){value, n};
    stored.topic.timestamp.source = TIMESTAMP_UNSET;
    stored.topic.timestamp.past_ms = -1;
    document_write(&stored, out);
    return true;
}

static bool ends_in(struct slice pointer, const char *path, size_t n)
{
    if (pointer.n <= n || pointer.p[pointer.n - n - 1] != '/')
        return false;
    for (size_t i = 0; i < n; i++)
        if (pointer.p[pointer.n - n + i] != (path[i] == '.' ? '/' : path[i]))
            return false;
    return true;
}

bool document_knows_field(struct slice detail, struct slice pointer)
{
    if (slice_take(&pointer, "/documents/"))
        while (pointer.n > 0 && pointer.p[0] != '/')
            pointer = slice_from(pointer, 1);
    for (int k = 0; k < DOCUMENT_KINDS; k++) {
        const struct field_table *t = field_table_of((enum document_kind)k);
        for (size_t i = 0; slice_starts(detail, slice_str(t->title)) && i < t->n; i++) {
            const char *path = t->field[i].path;
            size_t n = pointer.n - 1;
            if ((n == strlen(path) || n == strcspn(path, ".")) && ends_in(pointer, path, n))
                return true;
        }
    }
    return false;
}

bool document_field_is_later(struct slice pointer)
{
    for (int k = 0; k < DOCUMENT_KINDS; k++) {
        const struct field_table *t = field_table_of((enum document_kind)k);
        for (size_t i = 0; i < t->n; i++) {
            const char *path = t->field[i].path;
            if (t->field[i].later && (ends_in(pointer, path, strlen(path)) ||
                                      ends_in(pointer, path, strcspn(path, "."))))
                return true;
        }
    }
    return false;
}
