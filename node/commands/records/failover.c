/* The part of writ link failover that needs the Kafka protocol. */
#include "cli/links/link_site.h"
#include "commands/client/cut_transactions.h"
#include "commands/records/admin.h"
#include "commands/records/internal.h"
#include "commands/records/transactions.h"

static struct body_cut_transaction describe_cut(const struct cut_transaction *t, struct arena *a)
{
    return (struct body_cut_transaction){
        .producer_id = t->producer_id,
        .transactional_id = t->transactional_id.n > 0 ? arena_strdup(a, t->transactional_id) : NULL,
        .topic = arena_strdup(a, t->topic),
        .partition = t->partition,
        .first_offset = t->first_offset};
}

static int save_cuts(struct transactions *t, const char *directory, struct cut_transactions *cuts,
                     struct body_failover_cuts *result)
{
    struct err err = {0};
    int64_t records_n = 0;
    int rc = left_out_prepare(directory, &err);
    if (rc == 0)
        rc = left_out_save(&t->k, directory, cuts, &records_n, &err);
    if (rc != 0)
        return transactions_fail(rc, &err);
    result->is_saved = true;
    result->saved_to = directory;
    result->saved_records = records_n;
    return 0;
}

static int list_cut(const struct cli *c, struct body_failover_cuts *result, struct arena *a)
{
    struct transactions t;
    struct cut_transactions cuts = {0};
    struct err err = {0};
    int rc = transactions_open(&t, c);
    if (rc == 0)
        rc = transactions_fail(cut_transactions_list(&t.k, &t.arena, &cuts, &err), &err);
    result->is_present = rc == 0;
    result->whole_transactions = cuts.is_exact;
    for (size_t i = 0; i < cuts.n; i++)
        *BODY_ADD(&result->cut_transactions, a) = describe_cut(&cuts.item[i], a);
    if (rc == 0 && cli_value(c, "save") != NULL)
        rc = save_cuts(&t, cli_value(c, "save"), &cuts, result);
    transactions_close(&t);
    return rc;
}

int link_failover_run(struct cli *c)
{
    struct err err = {0};
    if (cli_value(c, "save") != NULL && left_out_prepare(cli_value(c, "save"), &err) != 0)
        return cli_fail(CLI_REFUSED, "%s; nothing was changed", err.msg);
    return cli_link_failover(c, list_cut);
}
