/* The planted bugs of --backup. */
#include "harness/backups.h"

#include "catalogue/restore/archive.h"
#include "commands/backup/cut_log.h"
#include "commands/backup/erasing.h"
#include "commands/backup/location/adapter.h"
#include "commands/backup/parts.h"
#include "decide/recovery/recover.h"
#include "harness/cluster_plant.h"

const struct cluster_plant backups_plants[] = {
    {PLANT_DELETED_TOPIC_FORGOTTEN, "160", "a run removes a deleted topic from the backup"},
    {PLANT_END_TAKEN_EARLY, "161", "a run stops before the end of a partition"},
    {PLANT_RESTORE_OMITS_BATCH, "162", "a restore omits the first batch of a file"},
    {PLANT_DROPPED_WRITE_BELIEVED, "161", "a run does not read back what it has written"},
    {PLANT_STORE_NOT_CHECKED, "160", "a run does not notice that the store has gone back"},
    {PLANT_RECOVERY_HOLDS_NOTHING, "162", "producers take the saved offsets after a recovery"},
    {PLANT_BACKUP_KEEPS_ERASED, "163", "a run leaves erased records in the files"},
    {PLANT_RESTORE_RETURNS_ERASED, "164", "a restore does not leave erased records out"},
    {PLANT_RESTORE_WITHOUT_ACCESS, "165", "a restore leaves access control off"},
    {PLANT_HISTORY_FORGOTTEN, "160", "a run replaces the earlier history of a partition"},
    {PLANT_LOST_DECISION_AWAITED, "161", "a run withholds a transaction whose decision is lost"},
    {0},
};

static bool has_backup_plant(enum backups_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(bool, cli_flag, const struct cli *c, const char *name)
{
    return __real_cli_flag(c, name) ||
           (has_backup_plant(PLANT_DELETED_TOPIC_FORGOTTEN) && !strcmp(name, "forget-deleted")) ||
           (has_backup_plant(PLANT_HISTORY_FORGOTTEN) && !strcmp(name, "forget-lost"));
}

WRAPPED(int, bounds_ask, struct reach *r, struct bound *b, size_t n, enum bound_kind kind,
        struct err *err)
{
    int rc = __real_bounds_ask(r, b, n, kind, err);
    for (size_t i = 0; i < n && kind == BOUND_END && has_backup_plant(PLANT_END_TAKEN_EARLY); i++)
        if (process_runs_command("backup") && !view_name_internal(b[i].topic))
            b[i].offset[kind] -= (b[i].offset[kind] - b[i].offset[BOUND_START]) / 2;
    return rc;
}

WRAPPED(int, parts_batches, struct location *location, const struct manifest_partition *p,
        const struct manifest_chunk *c, struct salvage *salvage, struct bytes *out, struct err *err)
{
    size_t from = out->n;
    struct wire_batch b;
    int rc = __real_parts_batches(location, p, c, salvage, out, err);
    if (rc != 0 || !has_backup_plant(PLANT_RESTORE_OMITS_BATCH) ||
        !process_runs_command("restore") ||
        wire_batch_parse(slice_from(bytes_slice(out), from), &b, NULL))
        return rc;
    wire_batch_put_empty(out->p + from, b.base_offset, wire_batch_last_offset(&b),
                         b.partition_leader_epoch);
    memmove(out->p + from + WIRE_BATCH_HEADER_BYTES, out->p + from + b.bytes.n,
            out->n - from - b.bytes.n);
    out->n -= b.bytes.n - WIRE_BATCH_HEADER_BYTES;
    return 0;
}

WRAPPED(int, location_confirm_written, struct adapter *a, struct err *err)
{
    bool is_skipped =
        has_backup_plant(PLANT_STORE_NOT_CHECKED) || has_backup_plant(PLANT_DROPPED_WRITE_BELIEVED);
    return is_skipped ? 0 : __real_location_confirm_written(a, err);
}

WRAPPED(int, recover_catalogue, struct catalogue *c, const struct recovery *r,
        struct request *request, struct bytes *audit_line, struct err *err)
{
    struct recovery plan = *r;
    plan.awaits_restore &= !has_backup_plant(PLANT_RECOVERY_HOLDS_NOTHING);
    return __real_recover_catalogue(c, &plan, request, audit_line, err);
}

WRAPPED(int, erasing_filter, struct erasing *e, struct bytes *batches, bool matches_subjects,
        struct err *err)
{
    bool is_skipped = has_backup_plant(
        process_runs_command("restore") ? PLANT_RESTORE_RETURNS_ERASED : PLANT_BACKUP_KEEPS_ERASED);
    return is_skipped ? 0 : __real_erasing_filter(e, batches, matches_subjects, err);
}

WRAPPED(enum archive_piece, archive_next, struct archive *a, struct bytes *out)
{
    enum archive_piece piece = __real_archive_next(a, out);
    static const char on[] = "[\"access\",1";
    uint8_t *row = out->n > 0 ? memmem(out->p, out->n, on, strlen(on)) : NULL;
    if (row && has_backup_plant(PLANT_RESTORE_WITHOUT_ACCESS))
        row[strlen(on) - 1] = '0';
    return piece;
}

WRAPPED(bool, cut_log_has_decision, const struct cut_log *c, int64_t producer_id, int64_t number)
{
    return has_backup_plant(PLANT_LOST_DECISION_AWAITED) ||
           __real_cut_log_has_decision(c, producer_id, number);
}
