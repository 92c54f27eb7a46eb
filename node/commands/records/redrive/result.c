/* What writ redrive prints at its end, and its exit code. */
#include "commands/records/redrive/state.h"

#include "base/json_write.h"

#include <inttypes.h>

static uint64_t written(const struct redrive *r)
{
    return r->seen - r->refused.n - r->left_out - r->repeats;
}

static bool keeps_some(const struct redrive *r)
{
    return r->left_out > 0 && (r->superseded.keeps || r->letters.keeps);
}

static void print_json(const struct redrive *r)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_string(&w, "topic", r->to_queue ? slice_str(r->c->argument[0]) : r->topic);
    json_member_bool(&w, "dry_run", r->is_dry_run);
    json_member_int(&w, "accepted", (int64_t)written(r));
    json_member_int(&w, "refused", (int64_t)r->refused.n);
    if (r->left_out > 0)
        json_member_int(&w, "superseded", (int64_t)r->left_out);
    if (keeps_some(r))
        json_member_int(&w, "kept", (int64_t)r->left_out);
    if (r->repeats > 0)
        json_member_int(&w, "repeats", (int64_t)r->repeats);
    if (r->undecided > 0)
        json_member_int(&w, "undecided", (int64_t)r->undecided);
    json_name(&w, "reasons");
    json_begin_array(&w);
    for (size_t i = 0; i < r->refused.reasons_n; i++) {
        json_begin_object(&w);
        json_member_int(&w, "records", (int64_t)r->refused.reason[i].n);
        json_member_cstr(&w, "why", r->refused.reason[i].text);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
    (void)output_value(r->c, bytes_slice(&text));
    bytes_free(&text);
}

void redrive_print_result(const struct redrive *r)
{
    if (r->c->format != CLI_TABLE) {
        print_json(r);
        return;
    }
    (void)printf("%" PRIu64 " record%s %s ", written(r), written(r) == 1 ? "" : "s",
                 r->is_dry_run ? "would go" : "went");
    if (r->to_queue)
        (void)printf("back to the group %s", r->group);
    else
        (void)printf("into %.*s", SLICE_FMT(r->topic));
    if (r->refused.n > 0)
        (void)printf(", %" PRIu64 " %s refused:", r->refused.n,
                     r->is_dry_run       ? "would still be"
                     : r->refused.n == 1 ? "is still"
                                         : "are still");
    (void)printf("\n");
    for (size_t i = 0; i < r->refused.reasons_n; i++)
        (void)printf("%8" PRIu64 "  %s\n", r->refused.reason[i].n, r->refused.reason[i].text);
    if (keeps_some(r))
        (void)printf("%" PRIu64 " %s in the %s, because the key has been written or "
                     "deleted since; --overwrite writes them too\n",
                     r->left_out,
                     r->is_dry_run      ? "would stay"
                     : r->left_out == 1 ? "stays"
                                        : "stay",
                     r->group != NULL ? "dead-letter topic" : "quarantine");
    else if (r->left_out > 0)
        (void)printf("%" PRIu64
                     " %s left out, because the key has been written or deleted since%s\n",
                     r->left_out,
                     r->is_dry_run      ? "would be"
                     : r->left_out == 1 ? "was"
                                        : "were",
                     r->is_dry_run ? "; --overwrite writes them too" : "");
    if (keeps_some(r) && !r->superseded.of_changes && !r->letters.of_changes)
        (void)printf("Discarding them needs an approval: writ topic cut %s --before end\n",
                     r->source);
    if (r->repeats > 0)
        (void)printf("%" PRIu64
                     " %s left out, because the topic already has a record with the same id\n",
                     r->repeats, r->repeats == 1 ? "was" : "were");
    if (r->undecided > 0)
        (void)printf("Up to %" PRIu64
                     " more are waiting for an open transaction; run this command again later\n",
                     r->undecided);
}

/* Returns the exit code. The work is done when nothing that was there at the start remains. A
 * superseded or repeated record that was removed needs nothing more. */
int redrive_fail_if_incomplete(const struct redrive *r)
{
    uint64_t kept = keeps_some(r) ? r->left_out : 0;
    if (r->is_dry_run || r->refused.n + kept + r->undecided == 0)
        return 0;
    return cli_fail(CLI_REFUSED,
                    "the redrive is incomplete, and records remain in %s: %" PRIu64
                    " refused, %" PRIu64 " superseded, %" PRIu64 " behind an open transaction",
                    r->source, r->refused.n, kept, r->undecided);
}
