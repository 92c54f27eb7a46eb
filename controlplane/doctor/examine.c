#include "doctor/checks.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/shell_word.h"
#include "flows/encoding.h"

#include <stdlib.h>

static void merge_reported_flows(struct examination *e)
{
    e->flows = flows_new((uint64_t)e->now_ms, SIZE_MAX, e->now_ms);
    for (size_t i = 0; i < e->nodes_n; i++) {
        struct slice text = slice_str(json_get_cstr(&e->node[i].report, 0, "flows", e->arena));
        uint8_t *encoded = arena_alloc(e->arena, text.n + 1);
        size_t n = 0;
        if (base64url_get(text, encoded, text.n, &n))
            (void)flows_decode(slice_of(encoded, n), e->flows, NULL);
    }
    flows_sort(e->flows);
}

static int compare_objects(const struct finding_entry *a, const struct finding_entry *b)
{
    int order = slice_cmp(a->name, b->name);
    return order != 0 ? order : slice_cmp(a->cause, b->cause);
}

static int compare_entries(const void *left, const void *right)
{
    const struct finding_entry *a = left, *b = right;
    int order = compare_objects(a, b);
    return order != 0 ? order : strcmp(a->detail, b->detail);
}

/* Sorts the entries of the current finding, removes repeated ones, and looks for acceptances. */
static void settle_entries(struct examination *e, size_t from)
{
    size_t end = e->n, accepted_n;
    if (end == from)
        return;
    (void)view_acceptances(e->view, &accepted_n);
    qsort(e->entry + from, end - from, sizeof *e->entry, compare_entries);
    e->n = from;
    for (size_t i = from; i < end; i++) {
        struct finding_entry entry = e->entry[i];
        if (e->n > from && compare_objects(&entry, &e->entry[e->n - 1]) == 0)
            continue;
        if (accepted_n > 0) {
            const struct view_acceptance *a = view_acceptance_of(
                e->view, acceptance_key(e->row->code, finding_object_name(e->row->object),
                                        entry.name, e->arena));
            entry.acceptance = a && acceptance_covers(a, entry.cause) ? a : NULL;
        }
        e->entry[e->n++] = entry;
    }
}

void examine(struct examination *e)
{
    static void (*const checks[FINDINGS])(struct examination *) = {
#define FINDING(check, ...) check,
#include "doctor/findings.def"
#undef FINDING
    };
    merge_reported_flows(e);
    for (size_t i = 0; i < FINDINGS; i++) {
        size_t from = e->n;
        e->row = finding_at(i);
        checks[i](e);
        settle_entries(e, from);
    }
}

void examination_free(struct examination *e)
{
    flows_free(e->flows);
    mem_free(e->entry);
}

const char *finding_entry_command(const struct finding_entry *entry, struct arena *a)
{
    struct bytes out = {0};
    for (struct slice rest = slice_str(entry->command); rest.n > 0;) {
        if (slice_take(&rest, "{name}")) {
            shell_add_word(&out, entry->name);
        } else if (slice_take(&rest, "{cause}")) {
            shell_add_word(&out, entry->cause);
        } else {
            bytes_add_u8(&out, rest.p[0]);
            rest = slice_from(rest, 1);
        }
    }
    const char *command = arena_strdup(a, bytes_slice(&out));
    bytes_free(&out);
    return command;
}
