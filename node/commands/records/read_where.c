#include "commands/records/read_where.h"

#include <inttypes.h>

int read_where_open(struct read_where *w, struct printer *p)
{
    const struct document *d = p->sources.document;
    const struct expression_topic topic = {&p->values, d ? &d->topic : NULL, p->origin,
                                           printer_topic_kind(p)};
    struct err err = {0};
    for (size_t i = 0; cli_value_at(p->c, "where", i); i++) {
        struct slice text = slice_str(cli_value_at(p->c, "where", i));
        if (selection_add(&w->selection, &topic, text, &err) != 0)
            return cli_fail(CLI_USAGE, "--where: %s", err.msg);
    }
    return 0;
}

bool read_where_test(struct read_where *w, const struct reader_record *r)
{
    const struct expression_record record = {&r->wire, r->partition, r->offset, r->time_ms};
    const char *why = NULL;
    enum selection_result result =
        w->selection ? selection_test(w->selection, &record, &why) : SELECTION_YES;
    if (result != SELECTION_FAILED || w->failed[w->is_searching]++ > 0)
        return result == SELECTION_YES;
    bytes_clear(&w->first);
    bytes_printf(&w->first, "writ: --where fails at partition %d, offset %" PRId64 ": %s\n",
                 r->partition, r->offset, why);
    if (!w->is_searching)
        (void)fputs(bytes_cstr(&w->first), stderr);
    return false;
}

int read_where_close(struct read_where *w, bool found_too_few, int rc)
{
    uint64_t failed = w->failed[false];
    if (found_too_few && w->failed[true] > failed) {
        if (failed == 0)
            (void)fputs(bytes_cstr(&w->first), stderr);
        failed = w->failed[true];
    }
    selection_free(w->selection);
    bytes_free(&w->first);
    if (failed == 0)
        return rc;
    int refused = cli_fail(CLI_REFUSED,
                           "%" PRIu64 " record%s left out because --where failed; has(value.NAME) "
                           "tests whether a field is present",
                           failed, failed == 1 ? " was" : "s were");
    return rc != 0 ? rc : refused;
}
