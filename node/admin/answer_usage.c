/* This node's account of usage, for the node that adds up all of them. */
#include "admin/ask.h"

#include "broker/accounting.h"

int answer_usage(struct ask *a, struct broker *b, struct err *err)
{
    (void)err;
    accounting_write_usage(b, a->question->name, &a->reply->body);
    return 0;
}
