#include "broker/accounting.h"

#include "broker/state.h"

struct account *broker_account(const struct broker *b)
{
    return b->account;
}
