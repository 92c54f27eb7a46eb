/* Releases before 0.5.0 report only sentences. This is the one place that reads them: it matches
 * them against the formats of the table, which yields their causes and subjects. */
#include "alarm/table.h"

#include "base/json_read.h"

static const struct wording {
    enum alarm_cause cause;
    const char *format;
} wordings[] = {
#define ALARM_TEXT(cause, scope, lead, format) {ALARM_##cause, format},
#define ALARM_FORMERLY(cause, format)          {ALARM_##cause, format},
#include "alarm/rows.h"
    {ALARM_UNKNOWN, "%s"},
};

/* A string argument ends where the words begin that follow it in the format. */
static size_t string_length(const char *text, const char *rest)
{
    rest += *rest == '}';
    size_t n = strlen(text), words = strcspn(rest, "%{");
    if (!rest[words])
        return n > words ? n - words : 0;
    const char *end = memmem(text, n, rest, words);
    return end ? (size_t)(end - text) : n;
}

/* If it matches, *marked is the text with the format's labels and braces. */
static bool matches(const char *f, const char *text, struct bytes *marked)
{
    bytes_clear(marked);
    while (*f) {
        size_t n = *f == '{' ? strcspn(f, "%") : 1;
        if (*f == '%') {
            f += strcspn(f, "sdu") + 1;
            n = f[-1] == 's' ? string_length(text, f) : strspn(text, "-0123456789");
            bytes_add(marked, text, n);
            text += n;
        } else if (*f == '{' || *f == '}' || *f == *text++) {
            bytes_add(marked, f, n);
            f += n;
        } else {
            return false;
        }
    }
    return !*text;
}

void alarms_read_older(struct alarms *out, const struct json_doc *doc, uint32_t texts)
{
    struct bytes marked = {0};
    struct arena a;
    arena_init(&a, 0);
    JSON_EACH (item, doc, texts) {
        const char *text = json_type(doc, item) == JSON_STRING ? json_cstr(doc, item, &a) : "";
        const struct wording *w = wordings;
        while (!matches(w->format, text, &marked)) /* the last one matches everything */
            w++;
        alarm_add(w->cause, w->format, out, bytes_cstr(&marked));
    }
    arena_free(&a);
    bytes_free(&marked);
}
