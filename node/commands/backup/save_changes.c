/* The changes of history that the cluster has recorded. */
#include "commands/backup/save.h"

#include "base/codec.h"
#include "catalogue/history/partition_history.h"
#include "cli/internal.h"
#include "commands/backup/saved.h"

enum { LINK_ASK_EVERY_MS = 2000, RESYNC_WAIT_MS = 20 * 60000, RESYNC_PAUSE_MS = 200 };

/* The result belongs to *a, which the caller frees. NULL without a standby or a response. */
static const cJSON *get_site(struct save *s, struct answer *a)
{
    (void)answer_any(s->c, "GET", "/v1/status?scope=node", NULL, a);
    return output_member(a->json, "site");
}

bool save_site_is(struct save *s, const char *role)
{
    struct answer a = {0};
    bool is = strcmp(answer_text(get_site(s, &a), "role"), role) == 0;
    answer_free(&a);
    return is;
}

static bool link_fails(struct save *s, const char *name)
{
    struct answer a = {0};
    struct bytes path = {0};
    kind_path(&path, "links", name);
    bytes_add_str(&path, "/status");
    (void)answer_any(s->c, "GET", bytes_cstr(&path), NULL, &a);
    bool fails = a.status == 404 || cJSON_IsObject(output_member(a.json, "problem"));
    bytes_free(&path);
    answer_free(&a);
    return fails;
}

bool save_copying_has_stopped(struct save *s)
{
    int64_t now_ms = clock_monotonic_ms();
    if (now_ms - s->link_asked_ms < LINK_ASK_EVERY_MS)
        return false;
    s->link_asked_ms = now_ms;
    struct answer a = {0};
    const cJSON *site = get_site(s, &a);
    const char *role = answer_text(site, "role");
    bool is_deposed = strcmp(role, "deposed") == 0;
    if (strcmp(role, "standby") != 0 || !link_fails(s, answer_text(site, "link")))
        s->link_failing_ms = 0;
    else if (s->link_failing_ms == 0)
        s->link_failing_ms = now_ms;
    answer_free(&a);
    return is_deposed ||
           (s->link_failing_ms != 0 && now_ms - s->link_failing_ms >= BOUNDS_FAILOVER_MS);
}

int save_await_resync(struct save *s)
{
    int64_t until_ms = clock_monotonic_ms() + RESYNC_WAIT_MS;
    for (bool waits = false;; waits = true) {
        struct answer a = {0};
        const cJSON *site = get_site(s, &a);
        bool is_resyncing = cJSON_IsTrue(output_member(site, "is_resyncing"));
        if (cJSON_IsObject(site))
            s->resynced_until =
                arena_strdup(&s->notes, slice_str(answer_text(site, "resynced_until")));
        bool is_unknown = waits && a.status != 200;
        answer_free(&a);
        if (!is_resyncing && !is_unknown)
            return 0;
        if (!waits)
            (void)fprintf(stderr, "Waiting for this site to catch up after its resync.\n");
        if (is_unknown || clock_monotonic_ms() >= until_ms || save_copying_has_stopped(s))
            return cli_fail(CLI_UNREACHABLE,
                            "nothing was saved, because this site may still have records that its "
                            "resync discards: see writ link status, or back up the primary");
        clock_pause_ms(RESYNC_PAUSE_MS);
    }
}

int save_check_resync(struct save *s, struct err *err)
{
    if (s->resynced_until == NULL)
        return 0;
    struct answer a = {0};
    const cJSON *site = get_site(s, &a);
    bool was_resynced = cJSON_IsTrue(output_member(site, "is_resyncing")) ||
                        strcmp(answer_text(site, "resynced_until"), s->resynced_until) > 0;
    answer_free(&a);
    return was_resynced ? err_set(err, ERR_UNAVAILABLE,
                                  "the site was resynced during this run, which may therefore "
                                  "lack records: repeat the command")
                        : 0;
}

void save_read_changes(struct save *s)
{
    histories_read(&s->histories, s->c, saved_level(&s->doc, "cluster") >= VIEW_LEVEL_FIFTH);
}

void save_rewind_offset(struct save *s, struct offset *o)
{
    struct history_list list;
    int64_t resume;
    histories_changes(&s->histories, o->topic, o->partition, &list);
    struct partition_history h = history_of(&list);
    int32_t epoch = o->queue.n > 0 ? o->leader_epoch : history_epoch_at(h, o->time_ms);
    if (o->offset > 0 && history_locate(h, o->offset, epoch, &resume) == HISTORY_REWIND)
        o->offset = resume;
}
