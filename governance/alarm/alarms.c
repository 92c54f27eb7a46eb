#include "alarm/table.h"

#include "base/mem.h"

#include <stdio.h>

enum {
#define ALARM_LEAD(name, ...) LEAD_##name,
#include "alarm/rows.h"
};

static const struct alarm_lead leads[] = {
#define ALARM_LEAD(name, ...) {__VA_ARGS__},
#include "alarm/rows.h"
};

static const struct {
    const char *name;
    enum { SCOPE_CLUSTER, SCOPE_NODE } scope;
    int lead;
} causes[] = {
#define ALARM_TEXT(cause, scope, lead, format) {#cause, SCOPE_##scope, LEAD_##lead},
#include "alarm/rows.h"
    {NULL, SCOPE_NODE, LEAD_LOG},
};

/* Each alarm is followed by an empty row for each of its causes. */
static const struct declaration {
    const char *name, *severity, *remedy;
} declarations[] = {
#define ALARM(name, severity, remedy) {#name, #severity, remedy},
#define ALARM_TEXT(...)               {0},
#include "alarm/rows.h"
};

static struct declaration declaration_of(enum alarm_cause cause)
{
    for (size_t i = 0, last = 0, seen = 0; i < sizeof declarations / sizeof *declarations; i++)
        if (declarations[i].name)
            last = i;
        else if (seen++ == cause)
            return declarations[last];
    return (struct declaration){0};
}

const char *alarm_name(enum alarm_cause cause)
{
    return declaration_of(cause).name;
}

const struct alarm_lead *alarm_lead_of(const char *cause)
{
    size_t i = 0;
    while (i < ALARM_UNKNOWN && strcmp(causes[i].name, cause) != 0)
        i++;
    return &leads[causes[i].lead];
}

static void add_copy(struct alarms *out, enum alarm_cause cause, const char *text,
                     const char *subject)
{
    MEM_ROOM(out->item, out->n, out->cap, 4);
    out->item[out->n++] = (struct alarm){cause, mem_strdup(text), mem_strdup(subject)};
}

void alarm_add(enum alarm_cause cause, const char *format, struct alarms *out, const char *text)
{
    struct bytes plain = {0}, subject = {0};
    struct json_writer w;
    json_writer_init(&w, &subject);
    json_begin_object(&w);
    for (const char *mark = format; (mark = strchr(mark, '{')) != NULL; mark++) {
        const char *open = strchr(text, '{'), *colon = open ? strchr(open, ':') : NULL;
        const char *close = colon ? strchr(colon, '}') : NULL;
        if (!close)
            break;
        struct slice value = slice_of(colon + 1, (size_t)(close - colon - 1));
        json_name_slice(&w, slice_of(open + 1, (size_t)(colon - open - 1)));
        json_put_string(&w, value);
        bytes_printf(&plain, "%.*s%.*s", (int)(open - text), text, SLICE_FMT(value));
        text = close + 1;
    }
    bytes_add_str(&plain, text);
    add_copy(out, cause, bytes_cstr(&plain), bytes_cstr(&subject) + 1);
    bytes_free(&plain);
    bytes_free(&subject);
}

void alarm_raise(enum alarm_cause cause, const char *format, struct alarms *out, ...)
{
    struct bytes text = {0};
    va_list ap;
    va_start(ap, out);
    bytes_vprintf(&text, format, ap);
    va_end(ap);
    alarm_add(cause, format, out, bytes_cstr(&text));
    bytes_free(&text);
}

void alarms_append(struct alarms *out, const struct alarms *more)
{
    for (size_t i = 0, had = out->n; i < more->n; i++) {
        const struct alarm *a = &more->item[i];
        bool is_new = true;
        for (size_t k = 0; k < had; k++)
            is_new &=
                out->item[k].cause != a->cause || strcmp(out->item[k].subject, a->subject) != 0;
        if (is_new)
            add_copy(out, a->cause, a->text, a->subject);
    }
    omissions_append(&out->omitted, &more->omitted);
}

void alarms_write_texts(const struct alarms *all, const char *member, struct json_writer *w)
{
    json_name(w, member);
    json_begin_array(w);
    for (size_t i = 0; i < all->n; i++)
        json_put_cstr(w, all->item[i].text);
    json_end_array(w);
}

void alarms_write_named(const struct alarms *all, const char *member, int32_t node,
                        struct json_writer *w)
{
    char id[12];
    (void)snprintf(id, sizeof id, "%d", node);
    json_name(w, member);
    json_begin_array(w);
    for (size_t i = 0; i < all->n; i++) {
        const struct alarm *a = &all->item[i];
        struct declaration d = declaration_of(a->cause);
        json_begin_object(w);
        json_member_cstr(w, "name", d.name);
        json_member_cstr(w, "severity", d.severity);
        json_member_cstr(w, "cause", causes[a->cause].name);
        json_name(w, "subject");
        json_begin_object(w);
        if (causes[a->cause].scope == SCOPE_NODE)
            json_member_cstr(w, "node", id);
        if (*a->subject)
            json_put_raw(w, slice_str(a->subject));
        json_end_object(w);
        json_member_cstr(w, "message", a->text);
        json_member_cstr(w, "remedy", d.remedy);
        json_end_object(w);
    }
    json_end_array(w);
}

void alarms_free(struct alarms *all)
{
    for (size_t i = 0; i < all->n; i++) {
        mem_free(all->item[i].text);
        mem_free(all->item[i].subject);
    }
    mem_free(all->item);
    omissions_free(&all->omitted);
    *all = (struct alarms){0};
}
