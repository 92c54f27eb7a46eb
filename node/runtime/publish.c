#include "runtime/publish.h"

#include "broker/accounting.h"
#include "runtime/runtime.h"
#include "usage/report.h"

static void attach_report(void *report, struct broker *b)
{
    if (b)
        account_attach(broker_account(b), report);
    else
        account_report_free(report);
}

void runtime_publish_account(struct runtime *rt, struct account *a)
{
    if (runtime_runs(rt))
        runtime_ask_broker(rt, attach_report, account_report_new(a, ACCOUNT_WITH_LINES));
}
