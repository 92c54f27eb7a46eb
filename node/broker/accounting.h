/* What the node reports about its account of usage. Call these on the data thread. */
#ifndef BROKER_ACCOUNTING_H
#define BROKER_ACCOUNTING_H

struct account;
struct broker;

struct account *broker_account(const struct broker *b);

#endif
