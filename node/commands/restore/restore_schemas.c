/* Finds the schemas that the saved records of the selected topics name. Files are read until no
 * subject is left to find, also those that an interrupted restore has loaded already. */
#include "commands/restore/restore.h"

#include "schema/frame.h"

static void select_named(struct archive *a, const struct wire_record *record, bool is_key)
{
    struct slice data = is_key ? record->key : record->value, header = SLICE_NULL;
    struct frame frame = {0};
    if (data.p == NULL)
        return;
    (void)wire_record_header_find(record, is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER, &header);
    /* The framing at the time of writing is unknown, so both the header and the prefix count. */
    if (frame_choose(FRAMING_HEADER, header, data, &frame) == FRAMING_HEADER)
        archive_select_schema(a, &frame.name);
    if (frame_choose(FRAMING_CONFLUENT, header, data, &frame) == FRAMING_CONFLUENT)
        archive_select_schema(a, &frame.name);
}

static void select_in_batches(struct archive *a, struct slice left)
{
    struct bytes scratch = {0};
    struct wire_batch b;
    for (; left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
         left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n)) {
        struct wire_record_iter records;
        struct wire_record record;
        struct err ignored;
        if (wire_record_iter_open(&records, &b, RECORDS_MAX_BYTES, NULL, &scratch, &ignored) != 0)
            continue;
        while (wire_record_next(&records, &record, &ignored) == 1) {
            select_named(a, &record, true);
            select_named(a, &record, false);
        }
    }
    bytes_free(&scratch);
}

int restore_select_schemas(struct restore *r)
{
    struct progress progress;
    struct err err;
    uint64_t files = 0;
    int rc = 0;
    bool searches = !r->dry_run && archive_omits_subjects_without_topic(r->saved.archive);
    if (!searches)
        return 0;
    progress_start(&progress, "finding the schemas of the records");
    for (size_t i = 0; i < r->m.topics_n; i++) {
        const struct manifest_topic *t = &r->m.topic[i];
        bool is_selected = view_topic_by_name(r->saved.view, slice_str(t->name)) != NULL;
        for (size_t k = 0; k < t->partitions_n && is_selected; k++) {
            const struct manifest_partition *p = &t->partition[k];
            for (size_t c = 0; c < p->chunks_n && searches && rc == 0; c++) {
                bytes_clear(&r->l.data);
                /* A damaged file is reported when its topic is restored. */
                rc = parts_batches(r->l.location, p, &p->chunk[c], &(struct salvage){0}, &r->l.data,
                                   &err);
                if (rc == 0)
                    select_in_batches(r->saved.archive, bytes_slice(&r->l.data));
                searches = archive_omits_subjects_without_topic(r->saved.archive);
                progress_step(&progress, ++files, 0);
            }
        }
    }
    progress_end(&progress);
    return rc != 0 ? parts_fail(&err) : 0;
}
