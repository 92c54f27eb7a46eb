/* Finds the records that --where selects, and applies --set to them. */
#include "commands/records/redrive/state.h"

#include "base/minmax.h"
#include "commands/records/redrive/edit.h"
#include "commands/records/redrive/parts.h"

void redrive_scan_note_staying(struct redrive_scan *s, int64_t offset)
{
    s->first_staying = s->has_staying ? min_i64(s->first_staying, offset) : offset;
    s->has_staying = true;
}

int64_t redrive_scan_new_start(const struct redrive_scan *s, int64_t end)
{
    return s->has_staying ? min_i64(s->first_staying, end) : end;
}

static int scan_record(struct redrive_scan *s, const struct wire_batch *batch,
                       const struct wire_record *record, int64_t offset, struct err *err)
{
    struct redrive *r = s->r;
    struct wire_record corrected;
    struct err why;
    s->stored = record;
    enum redrive_edit_result result =
        r->edit == NULL ? REDRIVE_EDIT_SELECTED
                        : redrive_edit_select(r->edit, slice_str(r->source), r->partition.index,
                                              batch, record, &why);
    if (result == REDRIVE_EDIT_SELECTED && redrive_holds_back(r, batch, record)) {
        redrive_scan_note_staying(s, offset);
        return 0;
    }
    if (result == REDRIVE_EDIT_SELECTED && !r->corrects)
        return s->take(s->arg, batch, record, offset, err);
    if (result == REDRIVE_EDIT_SELECTED && redrive_edit_correct(r->edit, &corrected, &why) == 0)
        return s->take(s->arg, batch, &corrected, offset, err);
    redrive_scan_note_staying(s, offset);
    if (result == REDRIVE_EDIT_UNSELECTED) {
        r->counts.unselected++;
    } else {
        r->counts.seen++;
        redrive_refusals_add(&r->counts.refused, slice_str(why.msg), 1);
    }
    return 0;
}

static int scan_batch(void *arg, const struct wire_batch *batch, int64_t first, int64_t end,
                      bool *waits, struct err *err)
{
    struct redrive_scan *s = arg;
    struct wire_record_iter it;
    struct wire_record record;
    (void)end;
    *waits = s->waits;
    if (batch == NULL || s->waits)
        return 0;
    int rc = wire_record_iter_open(&it, batch, REDRIVE_RECORDS_MAX_BYTES, NULL, &s->plain, err);
    while (rc == 0 && (rc = wire_record_next(&it, &record, err)) == 1) {
        int64_t offset = wire_record_offset(batch, &record);
        rc = 0;
        /* The leader that has sent it may not know yet that it is resolved. */
        if (offset >= first && !offset_set_has(&s->r->partition.state.offsets, offset))
            rc = scan_record(s, batch, &record, offset, err);
    }
    return rc;
}

int redrive_scan(struct redrive_scan *s, int64_t end, struct err *err)
{
    int rc = redrive_read(s->r, &s->next, end, scan_batch, s, err);
    bytes_free(&s->plain);
    return rc;
}
