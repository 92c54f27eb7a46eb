#include "policy/masks/undeclared.h"

#include "policy/delivery/dead_letters.h"
#include "policy/delivery/failure_headers.h"
#include "policy/kept_list.h"
#include "policy/masks/personal.h"
#include "policy/trace/id_headers.h"

bool contract_hides_undeclared(const struct contract *c)
{
    return contract_masks(c) && !personal_is_closed(&c->personal) && !contract_keeps_undeclared(c);
}

bool contract_limits_key(const struct contract *c)
{
    return contract_hides_undeclared(c) && c->key.schema_text.n > 0;
}

/* A reader needs these to decode a record, to trace it, to reply to it or to retry it. Those that
 * have an application's own data, such as baggage and ce_subject, are not among them. */
static bool is_standard_header(struct slice name)
{
    static const char *const names[] = {
        FRAME_VALUE_HEADER, FRAME_KEY_HEADER, "content-type",
        /* CloudEvents */
        "ce_specversion", "ce_source", "ce_type", "ce_time", "ce_dataschema", "ce_datacontenttype",
        /* Spring */
        "__TypeId__", "__KeyTypeId__", "__ContentTypeId__", "kafka_replyTopic",
        "kafka_replyPartition",
        /* the rest of a trace's context */
        "tracestate", "ce_tracestate", "x-b3-spanid", "x-b3-parentspanid", "x-b3-sampled",
        "x-datadog-parent-id", "x-datadog-sampling-priority"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (field_names_alike(name, slice_str(names[i])))
            return true;
    return id_header_kind(name) != HEADER_OTHER || slice_starts(name, SLICE_LIT("writ-")) ||
           dead_letters_is_own_header(name) || failure_header_is_known(name);
}

/* A list in which a contract names headers. */
struct header_source {
    struct name_list list;
    bool has_items; /* such as "header:NAME"; otherwise it has names */
};

enum { HEADER_SOURCES = 6 };

static void list_sources(const struct contract *c, struct slice *once,
                         struct header_source out[HEADER_SOURCES])
{
    *once = c->once.header;
    out[0] = (struct header_source){c->headers_required, false};
    out[1] = (struct header_source){c->signing.headers, false};
    out[2] = (struct header_source){{once, c->once.id == ONCE_HEADER}, false};
    out[3] = (struct header_source){c->index, true};
    out[4] = (struct header_source){c->personal.pseudonym_places, true};
    out[5] = (struct header_source){c->personal.show, true};
}

/* SLICE_NULL: the item is not a header. */
static struct slice header_at(const struct header_source *source, size_t i)
{
    struct slice name = source->list.item[i];
    return !source->has_items || slice_take(&name, "header:") ? name : SLICE_NULL;
}

static bool declares_header(const struct contract *c, struct slice name)
{
    struct header_source sources[HEADER_SOURCES];
    struct slice once;
    list_sources(c, &once, sources);
    for (const struct header_source *s = sources; s < sources + HEADER_SOURCES; s++)
        for (size_t i = 0; i < s->list.n; i++)
            if (name.n > 0 && slice_eq_nocase(header_at(s, i), name))
                return true;
    return false;
}

bool contract_hides_undeclared_header(const struct contract *c, struct slice name)
{
    return contract_hides_undeclared(c) && !declares_header(c, name) && !is_standard_header(name);
}

bool contract_hides_header(const struct contract *c, struct slice name)
{
    return personal_marks_header(&c->personal, name) || contract_hides_undeclared_header(c, name);
}

struct slice contract_find_shown_header(const struct contract *was, const struct contract *now)
{
    struct header_source sources[HEADER_SOURCES];
    struct slice once;
    list_sources(now, &once, sources);
    for (const struct header_source *s = sources; s < sources + HEADER_SOURCES; s++) {
        for (size_t i = 0; i < s->list.n; i++) {
            struct slice name = header_at(s, i);
            if (name.p && contract_hides_undeclared_header(was, name) &&
                (!contract_hides_header(now, name) || personal_header_kind(&now->personal, name).p))
                return name;
        }
    }
    return SLICE_NULL;
}
