/* The nodes enforce most features, whatever the client is. The tables here cover the commands that
 * do part of the work themselves. */
#include "api/handlers.h"

#include "catalogue/access/view_permits.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/features_used.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/restore/archive.h"

enum command { COMMAND_BACKUP, COMMAND_RESTORE, COMMAND_REDRIVE };

/* Every release of a command requests one of its operations before it changes anything. */
static const struct operation {
    const char *id;
    enum command command;
    const char *action;
} operations[] = {
    {"exportUsers", COMMAND_BACKUP, "back up this cluster"},
    {"noteBackup", COMMAND_BACKUP, "back up this cluster"},
    {"beginRestore", COMMAND_RESTORE, "restore into this cluster"},
    {"restoreCatalogue", COMMAND_RESTORE, "restore into this cluster"},
    {"beginRedrive", COMMAND_REDRIVE, "redrive this topic"},
};

struct finding {
    const char *fact;      /* NULL: the feature is not in use */
    enum view_level least; /* preset from the rule */
};

static void find_erasures(struct api_ctx *x, struct finding *f)
{
    if (view_erasures_n(x->view) > 0)
        f->fact = "records have been erased";
}

static void find_masks(struct api_ctx *x, struct finding *f)
{
    for (size_t i = 0; !f->fact && i < x->view->topics_n; i++)
        if (view_mask_origin(x->view, view_topic_at(x->view, i)))
            f->fact = "topics mask personal data";
}

static void find_saved_masks(struct api_ctx *x, struct finding *f)
{
    if (archive_request_has_masks(x->call->body, x->arena))
        f->fact = "topics of the backup mask personal data";
}

static void find_sites(struct api_ctx *x, struct finding *f)
{
    if (x->view->site.status.term > 0 || x->view->site.status.role != SITE_PRIMARY)
        f->fact = "the cluster is one of a pair of sites";
}

static void find_partition(struct api_ctx *x, struct finding *f,
                           bool (*matches)(struct partition_history h), const char *state)
{
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        for (int32_t k = 0; t->history && !t->internal && !f->fact && k < t->partitions_n; k++)
            if (matches(view_history(t, k)))
                f->fact = arena_printf(x->arena, "%.*s/%d %s", SLICE_FMT(t->name), k, state);
    }
}

/* A restore gives the topic another ID, which every release detects. */
static bool reuses_offsets(struct partition_history h)
{
    for (int32_t i = 0; i < h.n; i++)
        if (h.change[i].cause != HISTORY_BY_RESTORE)
            return true;
    return false;
}

static void find_reused_offsets(struct api_ctx *x, struct finding *f)
{
    find_partition(x, f, reuses_offsets, "may have used offsets twice");
}

static bool is_refilling(struct partition_history h)
{
    return h.refilling;
}

static void find_refill(struct api_ctx *x, struct finding *f)
{
    find_partition(x, f, is_refilling, "is being refilled");
}

static void find_adopted_changes(struct api_ctx *x, struct finding *f)
{
    const struct view_topic *t = view_topic_by_name(x->view, x->param[0]);
    const struct policy *p = view_adopting(x->view, x->param[0]);
    if (t && t->contract && t->contract->event == CONTRACT_CHANGE && p && p->adopt.event.n > 0)
        f->fact = "\"adopt.event\" of a Policy declares that its records are changes";
}

static void find_approval(struct api_ctx *x, struct finding *f)
{
    const struct view_topic *t = view_topic_by_name(x->view, x->param[0]);
    if (t && view_redrive_keeps(x->view, t))
        f->fact = "a Policy requires an approval for deleting its records";
}

static void find_newest_feature(struct api_ctx *x, struct finding *f)
{
    struct feature_use use = view_newest_feature(x->view);
    f->least = use.level;
    if (use.description)
        f->fact = arena_printf(x->arena, "a newer feature is in use (%s%s%.*s: %s)", use.kind,
                               use.name.n > 0 ? " " : "", SLICE_FMT(use.name), use.description);
}

static const struct rule {
    enum command command;
    void (*find)(struct api_ctx *x, struct finding *f);
    enum view_level least; /* of the command; `find` may lower it */
    const char *harm;      /* what an older command would do */
} rules[] = {
    {COMMAND_BACKUP, find_erasures, VIEW_LEVEL_FOURTH, "keep them in the backup"},
    {COMMAND_BACKUP, find_sites, VIEW_LEVEL_FOURTH, "overlook a failover or a resync"},
    {COMMAND_BACKUP, find_reused_offsets, VIEW_LEVEL_FOURTH, "mix its old and new records"},
    {COMMAND_BACKUP, find_newest_feature, VIEW_LEVEL_LAST,
     "replace its last backup with one that it cannot restore"},
    {COMMAND_RESTORE, find_erasures, VIEW_LEVEL_FOURTH, "bring them back"},
    {COMMAND_RESTORE, find_masks, VIEW_LEVEL_FOURTH, "not check that saved records stay masked"},
    {COMMAND_RESTORE, find_saved_masks, VIEW_LEVEL_FOURTH, "not check that they stay masked"},
    {COMMAND_RESTORE, find_refill, VIEW_LEVEL_FOURTH, "open it to clients before it is complete"},
    {COMMAND_REDRIVE, find_adopted_changes, VIEW_LEVEL_FOURTH,
     "write old changes after newer ones"},
    {COMMAND_REDRIVE, find_approval, VIEW_LEVEL_SIXTH, "discard superseded records"},
};

enum view_level api_command_level(const struct api_ctx *x)
{
    struct slice agent = api_header(x->call, "user-agent");
    enum view_level level = VIEW_LEVEL_LAST;
    if (slice_take(&agent, "writ/"))
        (void)level_of_release(agent, &level);
    return level;
}

/* The message names the rule that needs the latest release, so that one upgrade is enough. */
static bool may_run(struct api_ctx *x, const struct operation *o, enum view_level level)
{
    struct finding highest = {.least = level};
    const char *harm = NULL;
    for (const struct rule *r = rules; r < rules + sizeof rules / sizeof rules[0]; r++) {
        struct finding f = {.least = r->least};
        if (r->command == o->command && r->least > highest.least)
            r->find(x, &f);
        if (f.fact && f.least > highest.least) {
            highest = f;
            harm = r->harm;
        }
    }
    if (harm)
        api_problem(x, 409, "command.older",
                    "writ %s cannot %s: %s, and that release would %s. This needs writ %s or "
                    "later; install writ %s where this command runs",
                    level_release(level), o->action, highest.fact, harm,
                    level_release(highest.least), level_release(VIEW_LEVEL_LAST));
    return !harm;
}

bool api_command_is_recent(struct api_ctx *x)
{
    enum view_level level = api_command_level(x);
    for (size_t i = 0; level < VIEW_LEVEL_LAST && i < sizeof operations / sizeof operations[0]; i++)
        if (strcmp(x->route->operation, operations[i].id) == 0)
            return may_run(x, &operations[i], level);
    return true;
}
