#include "audit/terms.h"

#include "base/codec.h"
#include "base/map.h"

int64_t audit_term(enum audit_term_kind kind, struct slice text)
{
    return (int64_t)hash_bytes(text, kind);
}

static struct slice member_text(const struct json_doc *doc, uint32_t entry, const char *name,
                                struct arena *a)
{
    uint32_t i = json_get(doc, entry, name);
    return json_type(doc, i) == JSON_STRING   ? json_string(doc, i, a)
           : json_type(doc, i) == JSON_NUMBER ? json_raw(doc, i)
                                              : SLICE_LIT("");
}

/* Removes the text up to the next name of a Producer, and returns that name. */
static struct slice next_producer(struct slice *text)
{
    struct slice prefix = SLICE_LIT(AUDIT_PRODUCER_PREFIX);
    const uint8_t *at = memmem(text->p, text->n, prefix.p, prefix.n);
    if (at == NULL)
        return SLICE_NULL;
    *text = slice_of(at + prefix.n, text->n - (size_t)(at - text->p) - prefix.n);
    const uint8_t *end = slice_find(*text, '"');
    return end != NULL ? slice_of(text->p, (size_t)(end - text->p)) : SLICE_NULL;
}

void audit_list_terms(struct slice line, bool is_copied,
                      void (*found)(void *arg, int64_t term, int64_t time_ms), void *arg)
{
    struct json_doc doc = {0};
    struct arena a;
    int64_t time_ms = 0;
    arena_init(&a, 0);
    uint32_t entry = json_parse(&doc, line, AUDIT_JSON_LIMITS, NULL) == 0 ? 0 : JSON_NONE;
    struct slice id = member_text(&doc, entry, "correlation_id", &a);
    struct slice action = member_text(&doc, entry, "action", &a);
    struct slice version = member_text(&doc, entry, "catalogue_version", &a);
    struct slice time = member_text(&doc, entry, "time", &a);
    (void)time_parse(time, &time_ms);
    found(arg, is_copied ? audit_term(AUDIT_BY_TIME, time) : audit_term(AUDIT_BY_VERSION, version),
          time_ms);
    if (id.n > 0)
        found(arg, audit_term(AUDIT_BY_CORRELATION_ID, id), time_ms);
    if (slice_eq_str(action, "redrive"))
        found(arg, audit_term(AUDIT_BY_REDRIVE, member_text(&doc, entry, "target", &a)), time_ms);
    if (slice_eq_str(action, AUDIT_ACTION_ROTATE) || slice_eq_str(action, AUDIT_ACTION_RECOVER) ||
        slice_eq_str(action, AUDIT_ACTION_FAILOVER))
        found(arg, audit_term(AUDIT_BY_ACTION, action), time_ms);
    for (struct slice name; (name = next_producer(&line)).p != NULL;)
        found(arg, audit_term(AUDIT_BY_PRODUCER, name), time_ms);
    json_free(&doc);
    arena_free(&a);
}
